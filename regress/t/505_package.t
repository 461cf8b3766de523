# 505: tests the life cycle of the Debian package. The package is installed on
# hosts with and without PostgreSQL, and on a witness. It is upgraded while a
# client writes, first host by host and then on all hosts at once. Its removal
# is refused, and succeeds after the commands that the refusal suggests.
# Finally, the package is purged, on two hosts as failover-install(7) describes.
#
# Group: packages
# Needs: root hosts build-essential debhelper

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use Host;
use HostClient;
use Manual;
use Package;

my ($deb, $next) = (Package::current(), Package::following());
my $lan = Host::lan(apt => 1, postgresql => 0);
my ($n1, $w1) = $lan->hosts(qw(n1 w1));
my ($n2, $n3) = $lan->hosts(qw(n2 n3), { Package::has_postgresql() });
my @data = ($n1, $n2, $n3);
my @hosts = (@data, $w1);

# Checks that an apt command succeeds, and returns its output.
sub
apt_ok
{
	my ($host, $line) = @_;
	my ($exit, $seen) = Package::apt($host, $line);

	is($exit, 0, $host->name . "# $line") or diag($seen);
	return $seen;
}

# --- Installation -----------------------------------------------------------

Package::bring($_, $deb) for @hosts;
apt_ok($_, 'apt install ./failoverd_*.deb') for @data;
apt_ok($w1, 'apt install --no-install-recommends ./failoverd_*.deb');
is($n1->root_ok('pg_lsclusters -h'), '',
    'a PostgreSQL that comes with it makes no cluster');
is(($w1->root('test -e /usr/lib/postgresql'))[0], 1, 'the witness has none');

$_->reboot for $n2, $w1;
is($_->root_ok('stat -c "%U %a" /etc/failoverd /var/lib/failoverd \
    /run/failoverd'), "postgres 755\npostgres 700\npostgres 755\n",
    $_->name . ': the directories') for $n1, $n2, $w1;
ok($lan->cluster(@hosts), 'a cluster');
is($_->root_ok('systemctl start failoverd-reboot && systemctl is-active failoverd-reboot.timer'),
    "active\n", $_->name . ' has the timer for reboots') for $n1, $w1;
my $ip_unit = 'failoverd-ip@10.77.0.100';
$_->root_ok("systemctl enable --now $ip_unit") for reverse @data;

my ($version) = $n1->postgres_ok('failoverctl -V') =~ /^failoverd ([^ ,]+)/m;
like($n1->root_ok('dpkg-query -W failoverd') =~ tr/~/-/r, qr/\t\Q$version\E-\d/,
    'the package has the version of the programs');
like($n1->postgres_ok('man failoverctl | tail -n 1'),
    qr/^failoverd \Q$version\E /, '... and so has the manual');

apt_ok($n1, 'apt install --no-install-recommends bash-completion needrestart');
like($n1->postgres_ok(q{. /usr/share/bash-completion/bash_completion
    _completion_loader failoverctl; COMP_WORDS=(failoverctl switchover n)
    COMP_CWORD=2; _failoverctl; echo "${COMPREPLY[@]}"}), qr/^n1 n2 n3$/,
    'bash completes the names of nodes');

my $client = HostClient->start($lan, $n1, @data);
$client->goes_on('a client writes');

subtest 'the log is rotated' => sub {
	my $log = '/var/lib/failoverd/postgresql.log';

	$n1->sql('SELECT before_rotation');
	$n1->root_ok('logrotate -f /etc/logrotate.d/failoverd');
	$n1->sql('SELECT after_rotation');
	like($n1->read("$log.1"), qr/before_rotation/, 'what was there is kept');
	like($n1->read($log), qr/\A(?!.*(?:before_rotation|\0)).*after_rotation/s,
	    'PostgreSQL goes on in the emptied file');
	is($n1->root_ok("stat -c '%U %a' $log.1"), "postgres 600\n",
	    'nobody else reads it');
};

# --- Upgrade ----------------------------------------------------------------

sub agent { return 0 + $_[0]->root_ok('systemctl show -P MainPID failoverd') }
sub program { return $_[0]->root_ok('readlink /proc/' . agent($_[0]) . '/exe') }

# Returns the values that an upgrade must not change: the epoch, the pids of
# the agents and the start times of PostgreSQL.
sub
lives
{
	return [ $lan->healthy($n1)->{epoch}, (map { agent($_) } @hosts),
	    map { $_->sql('SELECT pg_postmaster_start_time()') } @data ];
}
my ($before, $mark) = (lives(), $client->mark);

for my $host (reverse @hosts) {
	Package::bring($host, $next);
	unlike(apt_ok($host, 'apt install --no-install-recommends '
	    . './failoverd_*.deb'), qr/^failoverd: the agent/m,
	    '... without a complaint');
	is(program($host), "/usr/sbin/failoverd\n", '... and runs what is new');
	$client->goes_on('... and the client goes on');
}
($version) = $n1->postgres_ok('failoverctl -V') =~ /^failoverd ([^ ,]+)/m;
is_deeply([ map { $_->{agent_version} } @{$n1->status->{nodes}} ],
    [ ($version) x 4 ], "every agent is $version");
ok($lan->wait_until(sub {
	($n1->root("readlink /proc/\$(systemctl show -P MainPID $ip_unit)/exe"))[1]
	    eq "/usr/lib/failoverd/failover-ip\n";
}, 20, 'the new failover-ip'), '... and failover-ip is new too');

# Upgrade all hosts at once, as configuration management does and as unattended
# upgrades may do by chance.
$_->root_ok('systemd-run --unit=upgrade --remain-after-exit --working-directory=\
/root sh -c "dpkg -i failoverd_*.deb"') for @hosts;
for my $host (@hosts) {
	ok($lan->wait_until(sub { $host->root_ok('systemctl show -P SubState '
	    . 'upgrade') eq "exited\n" }, 60, 'dpkg'), $host->name
	    . ': installed again, on all at once');
	is(program($host), "/usr/sbin/failoverd\n", '... and runs what is new');
}
my $upgraded = Host::now();
$client->goes_on('... and the client goes on');

# Replace libssl under the running agent, as an upgrade of OpenSSL does.
$n1->root_ok('file=$(readlink -f /usr/lib/*/libssl.so.3); cp -p $file $file.new;
    mv $file.new $file');
like(join('', ($n1->root('needrestart -l -r a'))[1, 2]),
    qr/deferred:\n(?: .*\n)*? systemctl restart failoverd\.service/,
    'needrestart leaves the service alone');

$lan->outlast('lease', $upgraded);
is_deeply(lives(), $before, 'no failover, and no process is another');
$client->none_refused($mark, 'in all this');

# --- Removal ----------------------------------------------------------------

# Checks that an apt command is refused, and returns the failoverctl commands
# that the refusal suggests.
sub
refused
{
	my ($host, $line, $why) = @_;
	my ($exit, $seen) = Package::apt($host, $line);

	isnt($exit, 0, $host->name . "# $line: refused");
	like($seen, $why, '... with the reason');
	is($host->root_ok('dpkg --verify failoverd; failoverctl -V | wc -l'),
	    "2\n", '... and the agent runs as before');
	return $seen =~ /^  (failoverctl .*)$/mg;
}

# Runs the commands as root on a terminal, and returns the output of the last
# command.
sub
type_in
{
	my ($host, @lines) = @_;
	my ($exit, $seen);

	for my $line (@lines) {
		($exit, $seen) = $host->root($line, terminal => 1,
		    stdin => "y\n");

		is($exit, 0, $host->name . "# $line") or diag($seen);
	}
	return $seen;
}

# Remove the "postgresql" metapackage. The effect is the same as when the next
# Debian release points it at another version.
like($n1->root_ok('apt-get -s remove --autoremove postgresql'),
    qr/\A(?!.*^Remv postgresql-\d).*^Remv postgresql /ms,
    'the server that came with it is not removed as unused');
$mark = $client->mark;
refused($n1, 'apt purge --autoremove failoverd', qr/member n1 of a cluster/);
is(($n1->root('test -x /usr/lib/postgresql/*/bin/postgres && apt-get check'))[0],
    0, '... and what came with it stays');
$client->goes_on('the client goes on');
$client->none_refused($mark, 'meanwhile');

type_in($n3, refused($n3, 'apt remove failoverd', qr/member n3 of a cluster/));
apt_ok($n3, 'apt remove failoverd');
apt_ok($n3, 'apt install ./failoverd_*.deb');
is($n3->root_ok('systemctl is-active failoverd.path'), "active\n",
    'installed again, it waits for a configuration');

# This cluster has a custom state directory, which can be found only by reading
# its configuration file.
my $hr = '/etc/failoverd/hr.conf';
$n3->root_ok("/usr/lib/failoverd/prepare-host hr; touch /run/failoverd-hr/in-use
    echo 'state_dir = /srv/hr' >$hr");
like((Package::apt($n3, 'apt remove failoverd'))[1],
    qr/hr\.conf.*nothing was removed/s,
    'a file with an error may be that of a member, wherever its state is');
$n3->root_ok("mv $hr .");
apt_ok($n3, 'apt remove failoverd');
$n3->root_ok("mv hr.conf $hr");

$w1->root_ok('cp -p /etc/failoverd/failoverd.conf .
    echo typo >>/etc/failoverd/failoverd.conf');
like((Package::apt($w1, 'apt remove failoverd'))[1],
    qr/failoverd\.conf.*syntax error.*nothing was removed/s,
    'a configuration with an error is named');
$w1->root_ok('cp -p failoverd.conf /etc/failoverd; systemctl stop failoverd');
like((Package::apt($w1, 'apt remove failoverd'))[1],
    qr/does not answer\. Start it: systemctl start failoverd/,
    'a member whose agent is stopped is one all the same');
$w1->root_ok('systemctl start failoverd');
$lan->healthy($n1);
type_in($w1, (refused($w1, 'apt remove failoverd', qr/member w1 /))[0]);
apt_ok($w1, 'apt remove failoverd');

# --- Purge ------------------------------------------------------------------

my ($removal) = map { s/(?= &&$|\n\z)/ --yes/mgr } Manual::displays('failover-install.7', 'Removal');
is(($n1->root($removal =~ s/NODE/n1/r))[0], 3, "the manual's recipe stops on the primary");
$client->goes_on('... and the client goes on');

my $wal = '/var/lib/failoverd/divergent/1/000000010000000000000003';
$n2->postgres_ok("mkdir -p \$(dirname $wal); echo commit >$wal");
like(type_in($n2, $removal =~ s/NODE/n2/r), qr{kept: /var/lib/failoverd/divergent},
    'purge says what it keeps');
$client->goes_on('the client goes on');
$client->finish;
is(join(';', refused($n1, 'apt remove failoverd', qr/Detach the node first/)),
    'failoverctl detach', '... and names the command');
my ($start) = type_in($n1, $removal =~ s/.*\n//r) =~ /To start PostgreSQL, run: (.*)/;

# Root has linked a state directory to a place that postgres has redirected.
$w1->root_ok('mkdir /srv/root; touch /srv/root/lock
    ln -s /var/lib/postgresql/it /var/lib/failoverd-it');
$w1->postgres_ok('ln -s /srv/root it');
apt_ok($_, 'apt purge failoverd') for $n3, $w1;
is(($w1->root('rm /srv/root/lock /var/lib/failoverd-it'))[0], 0,
    'a purge deletes no file of root through a link');
is(($n3->root("rm $hr /run/failoverd-hr/in-use && rmdir /etc/failoverd \\
    /run/failoverd-hr /var/lib/failoverd-hr"))[0], 0,
    'a cluster that came after the removal is not purged');
for my $host (@hosts) {
	$host->reboot if $host == $n2;
	is($host->root_ok('find /etc /run /usr /var/lib -xdev \
	    \( -iname "*failoverd*" -o -name "failoverctl*" \) -prune -print |
	    grep -v "^/var/lib/postgresql/"; pgrep -l failover;
	    systemctl list-units --plain --no-legend "failoverd*"'),
	    $host == $n2 ? "/var/lib/failoverd\n" : '',
	    $host->name . ': nothing is left');
}
is($n2->root_ok('find /var/lib/failoverd -type f'), "$wal\n",
    '... but WAL that a rewind has set aside');
$n1->postgres_ok($start);
cmp_ok($n1->sql('SELECT count(*) FROM ledger'), '>=', $client->mark,
    'the database starts as detach has said, and has every row');

done_testing;
