# 522: a server that cannot be adopted is refused before anything is changed,
# with a helpful hint, both in a dry run and in a real run. If the adoption
# fails after PostgreSQL was stopped, for any reason including the death of the
# agent, PostgreSQL runs again as it did before.
#
# Group: takeover
# Needs: root hosts

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use Adoption;
use Host;
use StopPoint;

my $lan = Host::lan(main => 0);
my $n1 = $lan->host('n1');
my $dir = Adoption::DIR;
my $start = "pg_ctl -s -w -D $dir -o '-p 5433' -l /srv/pg/log start";

$n1->root_ok('install -d -o postgres -g postgres /srv/pg
    d=$(ls -d /usr/lib/postgresql/*/bin | tail -1)
    for p in initdb pg_ctl pg_controldata; do
	ln -sf $d/$p /usr/local/bin/
    done');
$n1->postgres_ok("initdb -N -A trust -D $dir >/dev/null; MINE=1 $start");

my $init = "failoverctl --yes init --adopt $dir --cluster sales --node n1 "
    . '--advertise ' . $n1->address . ' ' . $lan->timer_options;

sub init { return $n1->postgres("$init @_") }

# Returns the start time of the postmaster, which shows whether PostgreSQL was
# restarted.
sub since
{
	return ($n1->postgres("psql -p 5433 -XAtqc "
	    . "'SELECT pg_postmaster_start_time()'"))[1];
}

# --- Refusals that change nothing -------------------------------------------

my $conf = "$dir/postgresql.conf";
my @cases = (
	[ 'a typing error since the start',
	    "echo 'shared_bufers = 1GB' >>$conf", "sed -i '\$d' $conf",
	    qr/unrecognized configuration parameter "shared_bufers"/ ],
	[ 'a library that is not installed',
	    "echo \"shared_preload_libraries = 'gone'\" >>$conf",
	    "sed -i '\$d' $conf", qr/"gone", which is not installed/ ],
	[ 'a list that is too long',
	    "echo \"listen_addresses = '" . 'localhost,' x 60 . "::1'\" >>$conf",
	    "sed -i '\$d' $conf", qr/listen_addresses is longer than 511 bytes/ ],
	[ 'TLS without a certificate', "echo 'ssl = on' >>$conf",
	    "sed -i '\$d' $conf", qr/server\.crt" is not a readable certificate/ ],
	[ 'more memory than there is',
	    "echo 'shared_buffers = 7000GB' >>$conf", "sed -i '\$d' $conf",
	    qr/shared_buffers is 7168000 MB/ ],
	[ 'a mode with which it does not start', "chmod 755 $dir",
	    "chmod 700 $dir", qr/mode 0755.*chmod 700 \Q$dir\E/s ],
	[ 'an error in pg_hba.conf',
	    "echo 'host all all nowhere/99 trust' >>$dir/pg_hba.conf",
	    "sed -i '\$d' $dir/pg_hba.conf", qr/pg_hba\.conf has an error/ ],
	[ 'Patroni was not paused', "echo '{\"ttl\": 30}' "
	    . ">$dir/patroni.dynamic.json", "rm $dir/patroni.dynamic.json",
	    qr/not paused.*patronictl pause/s ],
	[ 'Patroni runs', "printf 'data_dir: $dir\\n' >/tmp/p.yml; "
	    . "cp /bin/sleep /tmp/patroni; (exec -a /tmp/patroni sh -c "
	    . "'while :; do sleep 1; done' patroni /tmp/p.yml) >/dev/null "
	    . '2>&1 & echo $! >/tmp/patroni.pid; '
	    . 'until grep -qzx /tmp/patroni /proc/$!/cmdline; do sleep 0.05; done',
	    'kill $(cat /tmp/patroni.pid)', qr/Patroni manages this/ ],
);
my $running = since();
like($running, qr/^\d{4}-/, 'a server runs');
for my $case (@cases) {
	my ($name, $break, $mend, $says) = @$case;

	$n1->postgres_ok($break);
	# A real run makes the same checks as a dry run, so only the first case
	# tries both.
	for my $option ('--dry-run', $case == $cases[0] ? '' : ()) {
		my ($exit, $out, $err) = init($option);
		is($exit, 3, "$name: refused $option");
		like($err, $says, '... with the reason');
	}
	is(since(), $running, '... and it goes on');
	$n1->postgres_ok($mend);
}
$n1->postgres_ok("echo \"listen_addresses = 'localhost'\" >>$conf");
like(join(' ', init('--pg-advertise 192.0.2.9:5433')) =~ s/\s+/ /gr, qr/^3 .*other nodes could not reach/,
    'a forwarded address, with a list that has no network');
$n1->postgres_ok("sed -i '\$d' $conf");
$n1->postgres_ok("initdb -N -D /srv/pg/other >/dev/null; pg_ctl -s -w -D \\
    /srv/pg/other -o '-p 5999 -c listen_addresses=*' -l /srv/pg/olog start");
my ($exit, $out, $err) = init('--pg-advertise ' . $n1->address . ':5999');
like($err, qr/port 5999 is in use/, 'a port that another program has');
($exit, $out, $err) = init('--pg-advertise ' . $n1->address . ':22');
like($err, qr/not allowed to listen on port 22/, 'a port that it may not have');
is(since(), $running, 'both are said before anything happens');

# A service with Restart=always would restart PostgreSQL before the guard could
# start it.
$n1->postgres_ok("pg_ctl -s -w -D /srv/pg/other stop");
$n1->root_ok('systemd-run -q --unit=db -p Restart=always --uid=postgres '
    . '$(ls -d /usr/lib/postgresql/*/bin/postgres | tail -1) '
    . '-D /srv/pg/other -p 5999');
ok($lan->wait_until(sub {
	($n1->root('grep -q ready /srv/pg/other/postmaster.pid'))[0] == 0
}, 30, 'a server of a service'), 'a service runs another one');
($exit, $out, $err) = $n1->postgres('failoverctl init --dry-run --adopt '
    . '/srv/pg/other --cluster sales --node n1 --advertise ' . $n1->address);
like($err, qr/systemctl disable --now db\.service/,
    'a service that restarts it is to be ended first');

subtest 'sockets in every place, and files named on the command line' => sub {
	my $other = '/srv/pg/sockets';
	my $long = 'l' x 90;
	my ($major) = $n1->postgres_ok("cat $dir/PG_VERSION") =~ /(\d+)/;
	my $dry_run = sub {
		my ($how, $options) = @_;

		$n1->postgres_ok("pg_ctl -s -w -D $other -l $other.log "
		    . "-o '$options' start");
		my $said = join ' ', $n1->postgres("failoverctl init --dry-run "
		    . "--$how $other --cluster sales --node n1 --advertise "
		    . $n1->address);
		$n1->postgres_ok("pg_ctl -s -w -D $other stop");
		return $said;
	};

	$n1->postgres_ok("initdb -N -A trust -D $other >/dev/null; cd $other
	    mkdir 'a, b' $long; cp pg_hba.conf other.conf
	    printf 'port = 5998\\nfsync = off\\n' >>postgresql.conf");
	for my $value ('.', '"a, b", /tmp', $long, '', $major > 13 ? '@pg' : ()) {
		$n1->postgres_ok("cat >>$other/postgresql.conf",
		    stdin => "unix_socket_directories = '$value'\n");
		like($dry_run->('observe', '-F'), qr/^0 /, "'$value'");
	}
	like($dry_run->('adopt', '-k /tmp'),
	    qr/^0 .*'\/tmp' is set only on the server's command line/s, '-k');
	like($dry_run->('adopt', "-c hba_file=$other/other.conf"),
	    qr/^3 .*Add hba_file = '$other\/other.conf'/s, 'other access rules');
};

subtest 'stricter synchronous replication is kept' => sub {
	my $raised = sub {
		my $said = join(' ', init('--dry-run', @_)) =~ s/\s+/ /gr;

		return $said !~ /^0 / ? $said :
		    join ' ', $said =~ /synchronously, so (\w+) becomes (\w+)/;
	};

	is($raised->(), '', 'asynchronous replication raises nothing');
	$n1->postgres_ok("echo \"synchronous_standby_names = 's2'\" >>$conf");
	is($raised->(), 'durability required', 'one standby');
	is($raised->('--set durability=auto'), '', '... unless a value is given');
	$n1->postgres_ok("sed -i '\$s/s2/ANY 2 (a, b, c)/' $conf");
	is($raised->(), 'sync_standbys 2', 'two standbys');
	$n1->postgres_ok("sed -i '\$d' $conf; cat >$dir/patroni.dynamic.json",
	    stdin => '{"pause": true, "synchronous_mode": true, '
	    . '"synchronous_mode_strict": true}');
	is($raised->(), 'durability required', "Patroni's strict mode");
	$n1->postgres_ok("rm $dir/patroni.dynamic.json");
};

# Patroni runs on one of the server's standbys, and would promote that standby
# during the adoption.
my $n2 = $lan->host('n2');
my $mock = q(use IO::Socket::INET; my $s = IO::Socket::INET->new(LocalPort =>
    8008, Listen => 5, ReuseAddr => 1) or die; exit if fork;
    while (my $c = $s->accept) {
    sysread $c, my $line, 4096; print $c qq(HTTP/1.0 200 OK\r\n\r\n)
    . qq({"state": "running", "patroni": {"version": "3.0.2"}}); close $c });
$n2->write('/tmp/patroni.pl', $mock);
$n2->root_ok('setsid -w perl /tmp/patroni.pl >/dev/null 2>&1 </dev/null &&
    install -d -o postgres -g postgres /srv/pg');
$n1->postgres_ok("echo '{\"pause\": true}' >$dir/patroni.dynamic.json
    echo 'host replication all samenet trust' >>$dir/pg_hba.conf
    psql -p 5433 -qc \"ALTER SYSTEM SET listen_addresses = '*'\"
    MINE=1 pg_ctl -s -w -D $dir restart");
$n2->postgres_ok('d=$(ls -d /usr/lib/postgresql/*/bin | tail -1); $d/'
    . 'pg_basebackup -c fast -R -D /srv/pg/data -p 5433 -h ' . $n1->address
    . '; $d/pg_ctl -s -w -D /srv/pg/data -l /srv/pg/log start');
ok($lan->wait_until(sub { ($n1->postgres("psql -p 5433 -XAtqc 'SELECT state "
    . "FROM pg_stat_replication'"))[1] eq "streaming\n" }, 30, 'a standby'),
    'it has a standby');
($exit, $out, $err) = init('--dry-run');
like($err, qr/Patroni is running on \Q${\$n2->address}\E/,
    'another node that would be promoted is found');
$n1->postgres_ok("rm $dir/patroni.dynamic.json");
$n2->power_off;
$running = since();

# --- Failures after PostgreSQL was stopped ----------------------------------

sub is_as_before
{
	my ($what) = @_;

	isnt(since(), $running, "$what: it was restarted");
	$running = since();
	like($running, qr/^\d{4}-/, '... and runs, on its port');
	is(($n1->postgres("psql -p 5433 -XAtqc 'SELECT "
	    . "pg_is_in_recovery()'"))[1], "f\n", '... as a primary');
	like($n1->postgres_ok("tr '\\0' '\\n' </proc/\$(head -1 "
	    . "$dir/postmaster.pid)/environ"), qr/^MINE=1$/m,
	    '... in its environment');
	unlike($n1->read($conf), qr/failoverd/, '... with its own files');
}

my ($guard) = $n1->root_ok('find /usr -name failover-guard -type f') =~ /(.+)/;
$n1->root_ok("mv $guard $guard.away");
($exit, $out, $err) = init();
is($exit, 3, 'its guard cannot be started: refused');
like($err, qr/PostgreSQL is running again as before/, '... and it is said');
is_as_before('no guard');
$n1->root_ok("mv $guard.away $guard");

# Kill the agent right after PostgreSQL has stopped, before the next step of
# the adoption.
my $point = StopPoint->on_host($n1, 'adopt-stopped');
$n1->postgres_ok(": >exit; ($init; echo \$? >exit) >init.log 2>&1 &");
$point->wait_reached;
is(since(), '', 'the adoption has stopped PostgreSQL');
$point->kill9;
isnt($lan->await(sub { $n1->postgres_ok('cat exit') }, 60, 'the end of init'),
    "0\n", 'init fails when the agent is killed then');
note($n1->postgres_ok('cat init.log'));
ok($lan->wait_until(sub {
	($n1->root('test -e /var/lib/failoverd/markers/adopting'))[0] == 1;
}, 60, 'the end of the adoption'), 'the next agent undoes the adoption');
is_as_before('the agent was killed');

subtest 'an observed server keeps its durability, too' => sub {
	$n1->postgres_ok("echo \"synchronous_standby_names = 's2'\" >>$conf");
	$n1->postgres_ok($init =~ s/--adopt/--observe/r);
	like($n1->postgres_ok('failoverctl --yes adopt n1 2>&1'),
	    qr/durability=required/, 'adopt says so');
	like($n1->postgres_ok('failoverctl config export'),
	    qr/^durability = 'required'$/m, '... and sets it');
	is(($n1->postgres("timeout 60 psql -p 5433 -Xqc 'CREATE TABLE t ()'"))[0],
	    0, 'commits go on until a standby is adopted');
};

done_testing;
