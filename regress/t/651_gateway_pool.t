# 651: a pooling gateway fails no request in planned work, and serves exactly the
# roles that it may.
#
# Group: gateway
# Needs: root haproxy pgbouncer
# With: installed trixie-proxies sid-proxies

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);
use GatewayTest;

my $t = GatewayTest->new(nodes => 3, settings => { pause_wait => '5min' })->up;
$t->wait_settled;

my $file = $t->gateway_file('--pool');
like($t->refusal('plain', $t->gateway_file, "pool = true;\n"), qr/^3 .*gateway config --pool/s,
    'pooling needs the second secret');
$t->start_gateway('app', $file);
ok($t->warns('pool_roles', qr/pool_roles is empty/), 'status says that no role is served');

# --- Roles ------------------------------------------------------------------

for my $node ($t->nodes) {
	my $hba = $node->data_dir . '/pg_hba.conf';

	$t->put($hba, slurp($hba), "host all all 10.77.0.254/32 scram-sha-256\n");
	$t->order('reload', $node->name);
}
$t->scram_sql(q{CREATE ROLE "O'dd, ""one" LOGIN PASSWORD 'app'; CREATE ROLE unlisted LOGIN PASSWORD 'app';
    CREATE ROLE boss SUPERUSER LOGIN PASSWORD 'app'; CREATE ROLE web LOGIN PASSWORD 'app';
    CREATE ROLE deputy NOINHERIT LOGIN PASSWORD 'app' IN ROLE boss;
    CREATE ROLE copier REPLICATION LOGIN PASSWORD 'app'});
$t->primary_node->psql('CREATE DATABASE "my shop"', 120);
$t->order('config', 'set', q{pool_roles=app, "O'dd, ""one",boss deputy,copier,web}, '--yes');
ok($t->leads_to('primary'), 'a listed role reaches the primary');
is($t->query('SELECT current_user, current_database()', q{user='O\'dd, "one' dbname='my shop'}),
    q{O'dd, "one|my shop}, 'names stay text');
is(join(' ', slurp($t->path('app/users.txt')) =~ /^"(\w+)" /mg), 'app web',
    'the gateway has no verifier of a privileged or unlisted role');
like($t->query('SELECT 1', 'user=unlisted'), GatewayTest::NOT_SERVED, 'such a role is refused');
is($t->query('SELECT 1', 'user=unlisted port=5434'), 1, '... but has the port without pooling');
ok($t->warns('pool_roles', qr/"boss" has the rights of a superuser/), '... and status names it');
$t->scram_sql(q{ALTER ROLE web PASSWORD 'new'});
ok($t->gets(qr/^1$/, 'SELECT 1', 'user=web password=new'), 'a new password works');
like($t->query('SELECT 1', 'user=web'), qr/FATAL/, '... and the old one does not');
for ([ 'NOLOGIN', 'LOGIN' ], [ "VALID UNTIL '2001-01-01'", "VALID UNTIL 'infinity'" ]) {
	$t->scram_sql("ALTER ROLE web $_->[0]");
	ok($t->gets(GatewayTest::NOT_SERVED, 'SELECT 1', 'user=web password=new'), "$_->[0] takes effect");
	$t->scram_sql("ALTER ROLE web $_->[1]");
	ok($t->gets(qr/^1$/, 'SELECT 1', 'user=web password=new'), "$_->[1] takes effect");
}
$t->order('config', 'set', 'pool_roles=app', '--yes');

# --- TLS --------------------------------------------------------------------

$t->put($t->scratch('ca.crt'), $t->order('server-ca'));
my $verify = 'sslmode=verify-full sslrootcert=' . $t->scratch('ca.crt');
ok($t->wait_until(sub { slurp($t->path('app/pgbouncer.ini')) =~ /sslmode = verify-full/ },
    30, 'verify-full'), 'the pool verifies the servers');
ok($t->gets(qr/^t$/, 'SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()',
    "$verify port=$_"), "clients verify port $_") for 5432 .. 5434;
like($t->query('SELECT 1', "$verify host=$_ hostaddr=127.0.0.1"), qr/does not match host name/,
    "the gateway cannot pose as $_") for 'n1', '127.0.0.86';

# Each case has rules that come first, and what becomes of clients without TLS.
my $rules = slurp($t->primary_node->data_dir . '/pg_hba.conf');
my $scram = 'scram-sha-256';
for ([ "hostssl all app all $scram\nhostnossl all app all reject", 0, 0 ],
    [ "hostnossl \"my shop\" +app 10.77.0.0 255.255.0.0 reject", 1, 0 ],
    [ "host \"my shop\" app 10.77.0.0/16 $scram\nhostssl all all all $scram\n"
	. 'host all app all reject', 0, 1 ],
    [ 'hostnossl all app 10.78.0.0/16 reject', 1, 1 ]) {
	my ($first, @admits) = @$_;

	$t->put($t->primary_node->data_dir . '/pg_hba.conf', "$first\n", $rules);
	$t->order('reload');
	for my $database ('postgres', 'my shop') {
		ok($t->gets(shift @admits ? qr/^1$/ : GatewayTest::NOT_SERVED, 'SELECT 1',
		    "dbname='$database' sslmode=disable"),
		    "the pool obeys, for $database: " . $first =~ tr/\n/;/r);
	}
	is($t->query('SELECT 1', "dbname='my shop' sslmode=require"), 1, '... and admits TLS');
}
$t->scram_sql('REVOKE CONNECT ON DATABASE "my shop" FROM PUBLIC');
ok($t->gets(qr/FATAL|ERROR|timeout/, 'SELECT 1', "dbname='my shop' connect_timeout=2"),
    "the pool's open connections do not outlast REVOKE CONNECT");
$t->sql('primary', 'DROP DATABASE "my shop" WITH (FORCE)');

# --- Planned work -----------------------------------------------------------

sub switch_over
{
	$t->wait_settled;
	return $t->order('switchover', '--yes');
}

$t->start_busy_client;
is($t->failures_in(\&switch_over), 0, 'a switchover fails no request');
is($t->failures_in(sub { $t->order('restart', $t->wait_settled->{primary}, '--yes') }), 0,
    'nor does a restart of the primary');
is($t->failures_in(sub { $t->reload('app') }), 0, 'nor a reload of the gateway');
my $node = $t->wait_settled->{primary};
is($t->failures_in(sub { $t->order('maintenance', $node, 'on', '--yes') }), 0, 'nor maintenance');
$t->order('maintenance', $node, 'off');
is($t->failures_in(sub {
	my $status = $t->wait_settled;

	$node = $t->node($status->{primary});
	$node->stop('agent');
	$t->wait_moved($status);
}), 0, "nor a stop of the primary's agent");
$t->wait_until(sub { !$node->pids('agent') }, 30, 'the end of the agent');
$node->start;
$t->wait_settled;
is($t->failures_in(sub {
	$t->end('app');
	$t->gets(qr/timeout expired/, 'SELECT 1', 'port=5434 connect_timeout=2');
	$t->commits_go_on or die "the pool stands still\n";
	$t->logs('app', qr/go to primary/, sub { $t->start_gateway('app') });
}), 0, 'nor a crash of the gateway');

# A lock from outside holds a transaction open until the pause has begun.
$t->wait_settled;
$t->spawn('holder', 'psql', '-Xd', $t->conninfo('port=5434 application_name=holder'), '-c',
    'SELECT pg_advisory_lock(1), pg_sleep(3600)');
$t->gets(qr/^1$/, q{SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'});
$t->spawn('slow', 'psql', '-XAtd', $t->conninfo, '-c', q{SELECT 'done' FROM pg_advisory_xact_lock(1)});
$t->gets(qr/^2$/, q{SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'});
my $before = $t->wait_settled;
$t->logs('app', qr/PAUSE/, sub { $t->order('switchover', '--yes', '--no-wait') });
$t->outlast('detect');
$t->scram_sql(q{SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'holder'});
ok($t->wait_moved($before), 'a switchover waits for an open transaction');
is($t->log_of('slow'), "done\n", '... which ends well');

$t->start_gateway('frozen', $file, qq{listen = 6000;\npool_size = 500;\n});
ok($t->warns('pool_size', qr/may open 520 connections/), 'the pools are compared with max_connections');
$t->wait_settled;
$t->signal('frozen', 'STOP');
is($t->failures_in(\&switch_over), 0, 'a switchover does not wait for a frozen gateway');
$t->signal('frozen', 'CONT');
ok($t->leads_to('primary', 'port=6000'), '... which then finds the new primary');
$t->stop_gateway('frozen');

# --- Faults -----------------------------------------------------------------

$t->carries('postmaster killed', sub { $_[0]->kill9('postmaster') });
is($t->failures_in(sub { $t->carries('host lost', sub { $_[0]->cut; $_[0]->lose_power }) }), 1,
    '... and only the request to the lost host has failed');
kill STOP => $t->proxies('app', 'pgbouncer');
ok($t->wait_status(sub { ($_[0]{gateways}[0]{problem} // '') =~ /PgBouncer does not answer/ },
    30, 'the problem'), 'a frozen PgBouncer is reported');
kill KILL => $t->proxies('app', 'pgbouncer');
ok($t->leads_to('primary'), 'a killed PgBouncer is started again');

done_testing;
