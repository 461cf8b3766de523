# 667: a pooled transaction leaves nothing to the next client, even if the reset fails.
# The pool has one connection to the server, so each client gets that of the last.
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

my $t = GatewayTest->new(nodes => 1)->up;
my ($minor) = ($t->run({}, qw(pgbouncer --version)))[1] =~ /^PgBouncer 1\.(\d+)/;

$t->scram_sql(q{CREATE ROLE clerk ROLE app; CREATE SEQUENCE ids; GRANT ALL ON ids TO app;
    CREATE TABLE invoices (tenant) AS VALUES ('a'), ('b'); GRANT SELECT ON invoices TO app;
    ALTER TABLE invoices ENABLE ROW LEVEL SECURITY;
    CREATE POLICY own ON invoices USING (tenant = current_setting('app.tenant', true));
    ALTER ROLE app SET work_mem = '7MB'});
$t->order(qw(config set pool_roles=app --yes));
my $file = $t->gateway_file('--pool') . "pool_size = 1;\n";

sub server { return $t->query('SELECT pg_backend_pid()') }

# Each row has what a client does, a question, and its answers without and with a reset.
my @states = (
	[ q{SET app.tenant = 'b'}, 'SELECT count(*) FROM invoices', 1, 0 ],
	[ 'SET synchronous_commit = off', 'SHOW synchronous_commit', 'off', 'on' ],
	[ q{SET work_mem = '1MB'}, 'SHOW work_mem', '1MB', '7MB' ],
	[ 'CREATE TEMP TABLE draft ()', q{SELECT to_regclass('draft') IS NULL}, 'f', 't' ],
	[ 'DECLARE held CURSOR WITH HOLD FOR SELECT 1', 'SELECT count(*) FROM pg_cursors', 1, 0 ],
	[ 'LISTEN news', 'SELECT count(*) FROM pg_listening_channels()', 1, 0 ],
	[ 'SELECT pg_advisory_lock(7)', q{SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'}, 1, 0 ],
	[ q{SELECT setval('ids', 41)}, q{SELECT currval('ids')}, 41,
	    'ERROR:  currval of sequence "ids" is not yet defined in this session' ],
	[ 'SET ROLE clerk', 'SELECT current_user', 'clerk', 'app' ],
	[ q{SET search_path = ''}, 'SHOW search_path', '""', '"$user", public' ]);

# --- Each kind of state -----------------------------------------------------

$t->start_gateway('app', $file, "pool_reset = false;\n");
$t->leads_to('primary');
for my $state (@states) {
	$t->query($state->[0]);
	is($t->query($state->[1]), $state->[2], "with pool_reset = false, this stays: $state->[0]");
}
$t->logs('app', qr/RECONNECT/, sub { $t->reload('app', $file) });
my $server = server();
for my $state (@states) {
	$t->query($state->[0]);
	is($t->query($state->[1]), $state->[3], "by default, it does not: $state->[0]");
}
is(server(), $server, 'all those clients had the same connection to the server');
is($t->query(q{SET LOCAL app.tenant = 'a'; TABLE invoices}), 'a', 'SET LOCAL works');

$t->put($t->scratch('two.sql'), "SET timezone = 'Asia/Tokyo';\nSHOW timezone;\nSHOW application_name;\n");
is(($t->run({}, $t->{network}->enter('sw'), qw(psql -XAtq -f), $t->scratch('two.sql'),
    $t->conninfo('application_name=till')))[1], "Asia/Tokyo\ntill\n", 'a client keeps its time zone and name');
isnt($t->query('SHOW timezone'), 'Asia/Tokyo', '... to itself');

# --- A reset that fails -----------------------------------------------------

$t->scram_sql('REVOKE EXECUTE ON FUNCTION pg_advisory_unlock_all FROM PUBLIC');
$server = $t->query(q{SET app.tenant = 'b'; SELECT pg_backend_pid()});
is($t->query('SELECT count(*) FROM invoices'), 0, 'a reset that fails leaves nothing either');
isnt(server(), $server, '... because its session has ended');
$t->scram_sql('GRANT EXECUTE ON FUNCTION pg_advisory_unlock_all TO PUBLIC');

# --- Prepared statements ----------------------------------------------------

sub check_prepared
{
	my ($version) = @_;

	$t->query(q{PREPARE mine AS SELECT 'of b'});
	like($t->query('EXECUTE mine'), qr/"mine" does not exist/, "$version: PREPARE does not stay");
	return if $minor < 21;
	$t->put($t->scratch('one.sql'), "\\set n random(1, 9)\nSELECT :n\n");
	$server = server();
	like(join('|', ($t->run({}, $t->{network}->enter('sw'), qw(pgbench -n -M prepared -c 4 -t 20 -f),
	    $t->scratch('one.sql'), $t->conninfo))[0, 2]), qr/^0\|(?!.*ERROR)/s,
	    "... a driver's prepared statements work");
	return is(server(), $server, '... and the pool keeps its connection');
}
check_prepared("1.$minor");

# Version 1.21 has a reset of its own, which the others can run too.
my ($program) = grep { -x } map { "$_/pgbouncer" } split /:/, $ENV{PATH};
$t->stop_gateway('app');
$t->run({ user => 1 }, 'mkdir', $t->path('bin'));
if ($minor >= 21) {
	local $ENV{PATH} = $t->path('bin') . ":$ENV{PATH}";
	$t->put($t->path('bin/pgbouncer'),
	    qq{#!/bin/sh\n[ "\$1" != --version ] || exec echo PgBouncer 1.21.0\nexec $program "\$@"\n});
	chmod 0755, $t->path('bin/pgbouncer');
	$t->start_gateway('app');
	$t->leads_to('primary');
	unlike(slurp($t->path('app/pgbouncer.ini')), qr/DEALLOCATE/, '1.21 gets no DEALLOCATE ALL');
	check_prepared('1.21');
}

done_testing;
