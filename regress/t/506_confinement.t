# 506: the units are confined as far as their scores say, and what users do with
# them still works.  Root follows no link that postgres or the gateway's user has
# made.
#
# Group: packages
# Needs: root hosts

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use Host;
use HostWriter;
use Manual;

my $lan = Host::lan(main => 0, apt => 1, installed => 1);
my ($n1, $n2) = $lan->hosts(qw(n1 n2));
my $install = "make -sC $ENV{FAILOVERD_BUILD} install";
my $gateway = 'failover-gateway@sales';

sub soon { return ok($lan->wait_until($_[0], 30, $_[1]), $_[1]) }
sub fails { return ($_[0]->root($_[1]))[0] != 0 }
sub main_pid { return 0 + $_[0]->root_ok("systemctl show -P MainPID $_[1]") }

sub drop_in
{
	my ($unit, $lines) = @_;

	return $n1->root_ok("install -D -m 644 /dev/stdin /run/systemd/system/"
	    . "$unit.service.d/a.conf && systemctl daemon-reload",
	    stdin => "[Service]\n$lines\n");
}

sub crash
{
	my ($host, $unit) = @_;
	my $pid = main_pid($host, $unit);

	$host->root_ok("kill -KILL $pid");
	return $lan->await(sub {
		main_pid($host, $unit) != $pid && !fails($host, "systemctl is-active $unit");
	}, 30, "the restart of $unit");
}

# Returns what a program prints that PostgreSQL runs.
sub server_runs
{
	my ($host, $line) = @_;

	$host->postgres_ok('psql -Xq', stdin => "COPY (SELECT) TO PROGRAM '($line) >~/said 2>&1 || :'");
	return $host->postgres_ok('cat said');
}

# --- The recipe, on a running standby, and the scores -------------------------

$lan->cluster($n1, $n2);
$n1->postgres_ok(q{failoverctl hba add 'host postgres app samenet trust' --yes});
my $writer = HostWriter->start($lan, $n1, $n1, $n2);
$writer->goes_on('at first');
my ($commands) = Manual::displays('failover-install.7', 'Confinement');
$n2->root_ok($commands =~ s{/usr/share}{/usr/local/share}r);
$n2->root_ok('systemctl restart failoverd');
$lan->healthy($n1);

my %most = ($gateway => 2.1, 'failoverd-ip@10.77.0.100' => 2, 'failoverd-host' => 2.7,
    'failoverd-host@hr' => 2.7, 'failover-gateway-host@sales' => 3.5, failoverd => 4.5);
for my $unit (sort keys %most) {
	my ($score) = $n2->root_ok("systemd-analyze security $unit.service") =~
	    /Overall exposure level for \S+ ([\d.]+)/;

	cmp_ok($score // 10, '<=', $most{$unit}, "$unit has the score $score");
	is($n2->root_ok("systemd-analyze verify $unit.service 2>&1"), '',
	    '... and systemd knows every setting');
}

# --- The agent, as it comes on n1 and confined on n2 --------------------------

$_->root_ok(q{echo 'postgres ALL=NOPASSWD: ALL' >/etc/sudoers.d/postgres
    install -d -o postgres /home/space /usr/local/space}) for $n1, $n2;
is(server_runs($n1, 'sudo mount -t tmpfs none /mnt && sudo ip link set lo up'), '',
    'what the agent starts can use sudo');
ok(!fails($n1, 'mountpoint /mnt'), '... and its mounts are those of the host');
like(server_runs($n2, 'sudo true'), qr/no new privileges/, 'the drop-in forbids sudo');
for my $host ($n1, $n2) {
	my $name = $host->name;
	my $started = $host->sql('SELECT pg_postmaster_start_time()');

	is(server_runs($host, "touch /home/space/a /usr/local/space/a /tmp/a"), '',
	    "$name: PostgreSQL writes anywhere");
	ok(!fails($host, 'test -e /tmp/a'), '... and shares /tmp');
	is(server_runs($host, 'unshare -Urm mount --bind /tmp /home/space'), '',
	    '... may mount as a restore test does');
	like(server_runs($host, 'cat /proc/self/cgroup'), qr{^0::.*/pg/\d+$}m,
	    "... is in the guard's control group");
	like($host->sql('SET jit_above_cost = 0; EXPLAIN ANALYZE SELECT sum(relpages) '
	    . 'FROM pg_class'), qr/^JIT:/m, '... compiles a query');
	crash($host, 'failoverd');
	$lan->healthy($n1);
	is($host->sql('SELECT pg_postmaster_start_time()'), $started,
	    '... and outlives the agent');
}
$writer->goes_on('with a confined standby');
$writer->finish($n1);

# --- The virtual IP -----------------------------------------------------------

# Another user holds the name that failover-ip uses as a lock.
$n1->write('/srv/squat', <<'END');
use Socket;
socket S, AF_UNIX, SOCK_STREAM, 0;
bind S, pack 'S a108', AF_UNIX, "\0failover-ip 10.77.0.100" or die;
listen S, 5;
sleep;
END
$n1->root_ok('systemd-run -q --uid nobody perl /srv/squat');
$lan->await(sub { !fails($n1, 'grep @failover-ip /proc/net/unix') }, 30, 'the name');
ok(!fails($n1, 'systemctl start failoverd-ip@10.77.0.100'),
    'another user cannot keep the virtual IP from starting');
soon(sub { !fails($n2, 'pg_isready -h 10.77.0.100') }, '... and it leads to the primary');

# --- The gateway --------------------------------------------------------------

my $file = '/etc/failoverd/gateway/sales.conf';
my $state = '/home/gateway/state';

sub serves
{
	return !fails($n1, "psql -X postgresql://shop:secret\@127.0.0.1:$_[0]/postgres -c ''");
}
sub proxies { return $n1->root_ok('pgrep -u failover-gateway "haproxy|pgbouncer"') }

$n1->root_ok('apt-get -y install --no-install-recommends haproxy pgbouncer', timeout => 600);
$n1->postgres_ok(q{psql -c "CREATE ROLE shop LOGIN PASSWORD 'secret'" &&
    failoverctl hba add 'host all shop 10.77.0.0/24 scram-sha-256' &&
    failoverctl config set pool_roles=shop});
$n1->write($file, $n1->postgres_ok('failoverctl gateway config --pool')
    . qq{listen = 543;\nstate_dir = "$state";\nnane = "web";\n});
ok(fails($n1, "systemctl start $gateway"), 'a wrong key fails the start');
is($n1->root_ok("systemctl show -P ActiveState $gateway"), "failed\n", '... for good');
$n1->root_ok("sed -i /^nane/d $file; install -d -o failover-gateway /home/gateway");
ok(fails($n1, "systemctl start $gateway"), 'a low port is closed');
drop_in($gateway, 'AmbientCapabilities=CAP_NET_BIND_SERVICE');
$n1->root_ok("systemctl start $gateway");
soon(sub { serves($_) }, "the drop-in opens port $_") for 543 .. 545;

ok(!fails($n1, "runuser -u failover-gateway -- grep -q secret /run/failover-gateway/sales.conf"),
    "the gateway's user reads its files");

my $proxies = proxies();
like($n1->read("/proc/$_/status"), qr/^NoNewPrivs:\t1\nSeccomp:\t2$/m,
    'a proxy is confined') for split ' ', $proxies;
$n1->root_ok("echo typo >>$file");
crash($n1, $gateway);
soon(sub { serves(543) }, 'the gateway is back after a crash, despite a wrong file');
is(proxies(), $proxies, '... with the same proxies');

# The check of a file compares it with the head of haproxy.cfg.
$n1->root_ok("sed -i /^typo/d $file; install -m 600 $state/haproxy.cfg /srv/private
    runuser -u failover-gateway -- ln -sf /srv/private $state/haproxy.cfg
    touch -a -d 2001-01-01 /srv/private");
$n1->root("/usr/local/lib/failoverd/gateway-step copy sales; failover-gateway -t -c $file");
like($n1->root_ok('stat -c %x /srv/private'), qr/^2001/,
    "a reload reads no file of root through the gateway's link, nor does -t");
like($n1->root_ok('cat /srv/private >/dev/null; stat -c %x /srv/private'), qr/^(?!2001)/,
    '... which the time of access would show');
$n1->root_ok("systemctl stop $gateway");
soon(sub { fails($n1, 'pgrep -u failover-gateway') }, 'a stop ends the proxies');

# An installation changes the script before systemd reads the new unit.
drop_in($gateway, "ExecStartPre=\nExecStart=\n"
    . 'ExecStart=+/usr/local/lib/failoverd/gateway-step run %i');
$n1->root_ok("sed -i 's/^listen.*/listen = 6543;/' $file; systemctl start $gateway");
soon(sub { serves(6543) }, 'a unit that runs the script as root still works');

# --- Links of postgres ----------------------------------------------------------

$n1->root_ok('install -d /srv/root; echo "word = unspeakable" >/srv/root/private
    chmod 600 /srv/root/private');
$n1->postgres_ok('cd /etc/failoverd; ln -s /srv/root/private hr.conf
    ln -sfn /srv/root failoverd.conf.sample; ln -s failoverd.conf good.conf
    ln -s /srv/root/private /var/lib/failoverd/failoverd.log');
for my $command ('failoverctl status', 'failoverctl support-bundle', 'failoverd -T') {
	like(join('', $n1->root("$command -c /etc/failoverd/hr.conf")),
	    qr/\A(?!.*unspeakable).*Permission denied/s,
	    "$command as root reads no file of root through a link");
}
$n1->postgres_ok(q{cd /etc/failoverd; cp failoverd.conf it.conf
    echo 'join_secret_file = "/srv/root/private";' >>it.conf});
like(join('', $n1->root('failoverd -t -c /etc/failoverd/it.conf')), qr/Permission denied/,
    'failoverd -t as root opens no file of root that the configuration names');
ok(!fails($n1, 'failoverd -t'), '... and accepts a good one');
ok(!fails($n1, 'failoverd -T -c /etc/failoverd/good.conf'), 'other links are followed');
like($n1->root_ok('failoverctl support-bundle -o a.tar >&2 && tar -xOf a.tar'),
    qr/\A(?!.*unspeakable).*failoverd\.log: not included: Permission denied/s,
    "root's support bundle has no file of root");
like($n1->root_ok('tar -tf a.tar; stat -c %U a.tar'), qr/owned\.conf.*journal\.log.*^root$/ms,
    '... but those of the agent, and belongs to root');
$n1->postgres_ok(q{psql -qc "ALTER SYSTEM SET log_destination = syslog" -c "SELECT pg_reload_conf()"});
soon(sub { $n1->postgres('psql -c unspeakable'); $n1->root_ok('journalctl -u failoverd') =~ /unspeakable/ },
    "with log_destination = syslog, the unit's journal has statements");
like($n1->root_ok('failoverctl support-bundle -o b.tar >&2 && tar -xOf b.tar --wildcards "*/journal.log"'),
    qr/\A(?!.*unspeakable).* failoverd\[/s, "... but a bundle has only the agent's lines");
$n1->postgres_ok(q{psql -qc "ALTER SYSTEM RESET log_destination" -c "SELECT pg_reload_conf()"});

# Root has linked a directory to a place that postgres controls.
$n1->root_ok('ln -s /var/lib/postgresql/run /run/failoverd-hr');
$n1->postgres_ok('ln -s /srv/root run');
$n1->root_ok("$install && systemctl start failoverd-host\@hr");
is($n1->root_ok('find /srv/root -printf "%u %f\n"'), "root root\nroot private\n",
    'neither make install nor prepare-host follows a link');

done_testing;
