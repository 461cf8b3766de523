# 510: the agents' sessions keep working when users change the default settings
# of all sessions or drop the database "postgres".
#
# Group: operations
# With --all: every-version

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);

my $t = FailoverdTest->new(nodes => 3)->up;
my ($psql) = sort { $b cmp $a } glob '/usr/lib/postgresql/*/bin/psql';

# Runs SQL in the given database, with the settings that ordinary users get,
# except for a statement_timeout that would cancel the test's own commands.
# Each command is a separate transaction.
sub
sql
{
	my ($name, $database, @commands) = @_;
	my $node = $t->node($name eq 'primary' ? $t->primary : $name);
	my ($exit, $out, $err) = $t->run({ timeout => 30, user => 1 }, $psql,
	    '-XAtq', '-v', 'ON_ERROR_STOP=1', '-d', 'host=' . $node->run_dir
	    . ' port=' . $node->pg_port . " user=$t->{user} dbname=$database "
	    . "options='-c statement_timeout=0'",
	    map { ('-c', $_) } @commands);

	chomp $out;
	note($err) if $exit != 0;
	return $exit == 0 ? $out : undef;
}

sub
agent_databases
{
	return sql('primary', 'template1', 'SELECT DISTINCT datname FROM '
	    . "pg_stat_activity WHERE application_name = 'failoverd' "
	    . 'ORDER BY 1') // '';
}

# Returns the names and incarnations of all nodes except the given one.
sub
incarnations
{
	my ($but) = @_;

	return join ' ', map { "$_->{name} $_->{incarnation}" }
	    grep { $_->{name} ne ($but // '') }
	    @{ $t->barrier->{nodes} };
}

$t->wait_sync('n2', 'n3') or die "not whole\n";

subtest 'defaults of every session' => sub {
	my @write = 'SET default_transaction_read_only = off';
	my $before;
	local $t->{despite} = ['read_only'];

	# A standby rejects every query in a serializable transaction.
	is(sql('n1', 'postgres',
	    "ALTER ROLE ALL SET default_transaction_isolation = serializable",
	    "ALTER DATABASE postgres SET search_path = 'nowhere'",
	    "ALTER ROLE ALL SET statement_timeout = '1ms'",
	    "ALTER ROLE ALL SET bytea_output = escape",
	    "ALTER ROLE ALL SET default_transaction_read_only = on"), '',
	    'are changed');
	for my $name (qw(n2 n3)) {
		$t->node($name)->kill9('host');
		$t->start($name);
	}
	ok($t->wait_healthy && $t->wait_sync('n2', 'n3'),
	    'a standby that starts is judged');
	$before = incarnations('n1');
	is(($t->ctl('rotate', 'replication-password'))[0], 0,
	    'the password is changed');
	$t->node('n1')->kill9('postmaster');
	ok($t->wait_status(sub { ($_[0]{primary} // 'n1') ne 'n1' &&
	    $t->is_healthy($_[0]) }, 60, 'another primary'),
	    'another one takes over, and all follow with the new password');
	is(incarnations('n1'), $before, 'no standby was copied for it');
	is(sql('primary', 'postgres', @write, 'ALTER ROLE ALL RESET ALL',
	    'ALTER DATABASE postgres RESET ALL'), '', 'and back');
};

subtest 'the database "postgres"' => sub {
	my $old = $t->node($t->primary);
	my @standbys = grep { $_->name ne $old->name }
	    map { $t->node($_) } qw(n1 n2 n3);
	my $before;

	is(sql('primary', 'template1',
	    'DROP DATABASE postgres WITH (FORCE)'), '', 'is dropped');
	is(sql('primary', 'template1', 'CREATE DATABASE app'), '',
	    'others can be created: nobody stays in template1');
	ok($t->wait_until(sub { agent_databases() eq 'app' }, 30,
	    'the agent to go there'), 'where the agent goes');
	is(sql('primary', 'app', 'REVOKE CONNECT ON DATABASE app FROM PUBLIC',
	    'CREATE TABLE rows (n int)'), '', 'only some may connect to it');
	ok($t->wait_until(sub { (sql('primary', 'app', 'SELECT '
	    . "has_database_privilege('failoverd_replication', 'app', "
	    . "'CONNECT')") // '') eq 't' }, 30, 'the right'),
	    'the replication role among them');

	# Give the old primary WAL that no other node has.
	$t->wait_coordinator_moved;
	$before = incarnations($old->name);
	is(($t->ctl('config', 'set', 'sync_leave=60s'))[0], 0, 'patience');
	$t->barrier;
	$_->freeze_postgres for @standbys;
	is(sql($old->name, 'app', 'SET synchronous_commit = local; '
	    . "CREATE TABLE only_here AS SELECT repeat('x', 1000) AS x "
	    . 'FROM generate_series(1, 40000)'), '', 'commits of its own');
	$old->kill9('host');
	$_->thaw for @standbys;
	ok($t->wait_status(sub { ($_[0]{primary} // $old->name) ne
	    $old->name }, 60, 'another primary'), 'another one takes over');
	is(($t->ctl('config', 'set', "sync_leave=$t->{settings}{sync_leave}"))[0],
	    0, 'as it was');
	$t->start($old->name);
	ok($t->wait_healthy, 'the old one is back');
	is(sql($old->name, 'app', 'SELECT count(*) FROM pg_class '
	    . "WHERE relname = 'only_here'"), '0', 'without them');
	like(slurp($old->state_dir . '/failoverd.log'),
	    qr/rewound/, 'rewound, not copied');
	is(incarnations($old->name), $before, 'nor was another node copied');

	is(sql('primary', 'template1',
	    'CREATE DATABASE postgres TEMPLATE template0'), '',
	    'it is made anew');
	ok($t->wait_until(sub { agent_databases() eq 'postgres' }, 30,
	    'the agent to come back'), 'the agent is back there') or
	    diag(sql('primary', 'template1', 'TABLE pg_stat_activity'));
	ok($t->wait_until(sub { (sql('primary', 'postgres', 'SELECT '
	    . "has_function_privilege('failoverd_replication', "
	    . "'pg_read_binary_file(text)', 'EXECUTE')") // '') eq 't' }, 30,
	    'the rights'), 'and the rights of the replication role are');
};

done_testing;
