# 659: a role that a pooling gateway no longer serves cannot log in with any password,
# and loses its sessions.  No role can do that to another.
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
my $clients = 0;

# Returns the next line of a ScramClient, which $action causes.
sub next_line
{
	my ($name, $action) = @_;
	my $from = length($t->log_of($name) // '');

	$action->();
	return $t->wait_until(sub { (substr($t->log_of($name) // '', $from) =~ /(.+)\n/)[0] },
	    30, "a line of $name");
}

sub step
{
	my ($name) = @_;

	return next_line($name, sub { $t->signal($name, 'USR1') });
}

# Returns the name of a new client, and what came of its startup message.
sub begin_login
{
	my @login = @_;
	my $name = 'client' . ++$clients;

	return $name, next_line($name, sub { $t->spawn($name, $^X, "-I$FindBin::Bin/lib",
	    qw(-MScramClient -e ScramClient::main 5432), @login) });
}

sub login
{
	my ($name, $said) = begin_login(@_);

	return $said eq 'challenged' ? step($name) : $said;
}

sub session
{
	my ($role) = @_;
	my ($name) = begin_login($role, 'app');

	is(step($name) . ' ' . step($name), "admitted $role", "$role has a session");
	return $name;
}

sub clients_of
{
	my ($role) = @_;
	my (undef, $rows) = $t->run({ user => 1 }, qw(psql -XAt -c), 'SHOW CLIENTS', '-d',
	    'dbname=pgbouncer user=pgbouncer port=5432 host=' . $t->path('app'));

	die "the console does not answer\n" if $rows !~ /\|pgbouncer\|/;
	return scalar grep { /^C\|$role\|/ } split /\n/, $rows;
}

sub wait_refused
{
	my ($role) = @_;

	return $t->wait_until(sub { $t->query('SELECT 1', "user=$role") ne '1' }, 30,
	    "the refusal of $role");
}

my $long = 'SCRAM-SHA-256$4096:' . 'A' x 2400 . '$' . join ':', ('A' x 43 . '=') x 2;
my %leaves_by = (
	a_nologin => 'ALTER ROLE a_nologin NOLOGIN',
	a_super => 'ALTER ROLE a_super SUPERUSER',
	a_null => 'SET ROLE a_null; ALTER ROLE a_null PASSWORD NULL',
	a_expired => q{ALTER ROLE a_expired VALID UNTIL '2001-01-01'},
	a_unlisted => undef,
);
my @roles = (sort(keys %leaves_by), qw(a_long a_maker all app));

$t->order(qw(hba add --yes), 'host all all 10.77.0.254/32 scram-sha-256');
$t->scram_sql(qq{CREATE ROLE "$_" LOGIN PASSWORD 'app'}) for grep { $_ ne 'app' } @roles;
$t->scram_sql(q{CREATE ROLE other LOGIN PASSWORD 'app'});
$t->order('config', 'set', 'pool_roles=' . join(',', @roles), '--yes');
$t->start_gateway('app', $t->gateway_file('--pool'));
ok($t->leads_to('primary'), 'the pool works');
is($t->query('SELECT current_user', 'user=all'), 'all', 'a role may be named "all"');
like($t->query('SELECT 1', 'user=other'), GatewayTest::NOT_SERVED, '... and admits no other');
is(login('app', ''), 'refused', 'an empty password is wrong');

# --- Roles that leave -----------------------------------------------------------

# Only from version 1.24 on can PgBouncer close a single client.
my ($minor) = ($t->run({}, qw(pgbouncer --version)))[1] =~ /^PgBouncer 1\.(\d+)/;
my $kept = $minor < 24 ? 1 : 0;
my $bystander = session('app');
$t->spawn('busy', 'psql', '-Xd', $t->conninfo, '-c', 'SELECT pg_sleep(3600)');
for my $role (sort keys %leaves_by) {
	my $idle = session($role);
	my ($half_done) = begin_login($role, '');

	$t->spawn('open', 'psql', '-Xd', $t->conninfo("user=$role"), '-c', 'BEGIN', '-c',
	    'SELECT pg_sleep(3600)');
	$t->gets(qr/^1$/, q{SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'},
	    "user=$role");
	@roles = grep { $_ ne $role } @roles;
	$leaves_by{$role} ? $t->scram_sql($leaves_by{$role}) :
	    $t->order('config', 'set', 'pool_roles=' . join(',', @roles), '--yes');
	ok($t->wait_until(sub { $t->has_ended('open') }, 30, 'the end of the transaction'),
	    '... it leaves, and its open transaction ends');
	$t->end('open');
	is(login($role, ''), 'refused', '... an empty password is refused');
	is(login($role, 'app'), 'refused', '... and so is its own');
	is(step($half_done), 'refused', '... and a login that began before');
	ok($t->wait_until(sub { clients_of($role) == $kept }, 30, "$kept clients"),
	    "... PgBouncer is left with $kept of its clients");
	is(step($idle), 'closed', '... its idle session gets no further answer');
}
is(step($bystander), 'app', 'the idle session of another role has lasted');
ok(!$t->has_ended('busy'), '... and so has its transaction');

$t->reload('app');
is(login('a_super', ''), 'refused', 'a reloaded gateway still refuses a former role');

# --- Roles that cannot be served --------------------------------------------------

$t->scram_sql('ALTER ROLE a_maker CREATEROLE');
if ($t->scram_sql('SHOW server_version_num') < 160000) {
	ok($t->warns('pool_roles', qr/"a_maker" has CREATEROLE/), 'status names CREATEROLE');
	ok(wait_refused('a_maker'), '... and the role is refused');
} else {
	is(login('a_maker', 'app'), 'admitted', 'CREATEROLE is harmless from version 16 on');
}

# PostgreSQL 18 refuses more than 512 bytes, so a superuser stores the verifier.
$t->scram_sql("UPDATE pg_authid SET rolpassword = '$long' WHERE rolname = 'a_long'");
ok($t->warns('pool_roles', qr/"a_long" has an unusual SCRAM/), 'status names a long verifier');
ok(wait_refused('a_long'), '... and the role is refused');
is(login('app', ''), 'refused', '... the roles after it keep their passwords');
is(login('app', 'app'), 'admitted', '... and are served');

$t->scram_sql(q{ALTER ROLE a_long PASSWORD 'app'});
ok($t->gets(qr/^1$/, 'SELECT 1', 'user=a_long'), 'a role can come back');

# --- What a gateway of 0.3.0 has stored ---------------------------------------------

$t->stop_gateway('app');
my $stored = $t->path('app/pool.json');
$t->put($stored, slurp($stored) =~ s/"a_long": *"\K[^"]+/$long/r);
ok($t->logs('app', qr/"a_long" is not served/, sub { $t->start_gateway('app') }),
    'the gateway checks the verifiers itself');
ok($t->leads_to('primary'), '... and serves the other roles');

done_testing;
