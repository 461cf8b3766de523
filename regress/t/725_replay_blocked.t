# 725: queries, a pause and a hanging restore_command hold up the replay of a
# standby that writes depend on, with durability = required and remote_apply.
#
# Group: faults
# Needs: root

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use ArchiveTest;
use Crowd;

my $t = ArchiveTest->new(settings => { durability => 'required' }, parameters => {
    max_standby_streaming_delay => -1, hot_standby_feedback => 'off',
    synchronous_commit => 'remote_apply', autovacuum => 'off' })->up;
my $tables = 0;

# Each conflict has its wait event, a reader, and what the primary does meanwhile.
my %conflict = (
	lock => [ 'relation', 'BEGIN; LOCK @ IN ACCESS SHARE MODE', 'TRUNCATE @' ],
	snapshot => [ 'Snapshot', 'BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE @',
	    'DELETE FROM @', 'VACUUM (TRUNCATE off) @' ],
	pin => [ 'Buffer', 'BEGIN; DECLARE c CURSOR FOR TABLE @; FETCH c', 'VACUUM @' ],
);

sub wait_for
{
	my ($node, $sql) = @_;

	return $t->wait_until(sub { $node->psql($sql) }, 30, $sql) || die "stopped\n";
}

sub write_alone
{
	my @statements = @_;

	return $t->sandbox_ok('psql', $t->primary, '-Xq',
	    map { ('-c', $_) } 'SET synchronous_commit = local', @statements);
}

sub block
{
	my ($kind, @standbys) = @_;
	my $table = 't' . ++$tables;
	my ($event, $reader, @writes) = map { s/@/$table/r } @{$conflict{$kind}};

	write_alone("CREATE TABLE $table AS SELECT 1 AS n",
	    "BEGIN; INSERT INTO $table VALUES (2); ROLLBACK", "INSERT INTO $table VALUES (3)");
	for my $node (@standbys) {
		wait_for($node, "SELECT n FROM $table WHERE n = 3");
		$node->sleeper($reader);
	}
	for my $write (@writes, "INSERT INTO $table VALUES (4)") {
		# An older snapshot, such as an agent's, would keep VACUUM from removing the rows.
		wait_for($t->node($t->primary), 'SELECT 1 WHERE NOT EXISTS (SELECT FROM pg_stat_activity ' .
		    'WHERE age(backend_xmin) > 0 AND pid <> pg_backend_pid())') if $write =~ /^VACUUM/;
		write_alone($write);
	}
	wait_for($_, 'SELECT pid FROM pg_stat_activity WHERE '
	    . "backend_type = 'startup' AND wait_event ~ '$event'") for @standbys;
	return;
}

sub commits
{
	my ($what) = @_;

	return ok(defined $t->psql('primary', 'CREATE TABLE t' . ++$tables . ' ()', 90),
	    "commits go on: $what") || die "stopped\n";
}

sub fail_over
{
	my ($before, $what) = @_;

	$t->node($before->{primary})->lose_power;
	$t->wait_moved($before) or die "no failover\n";
	commits($what);
	return $t->node($before->{primary})->boot;
}

my $before = $t->wait_settled;
my @standbys = $t->standbys($before);
my $bystander = q{SELECT pid FROM pg_stat_activity WHERE query = 'SELECT pg_sleep(500)'};
block('lock', @standbys);
Crowd::start($t, '/dev/null', $t->sandbox_argv('psql', $standbys[0]->name, '-c',
    'SELECT pg_sleep(500)'));
my $pid = wait_for($standbys[0], $bystander);
fail_over($before, 'a failover with locks on both standbys');
ok($t->wait_event(qr/$_->{name}: terminated read-only/), '... with an event') for @standbys;
is($standbys[0]->answer($bystander), $pid, '... and a query without the lock goes on');
$standbys[0]->answer("SELECT pg_terminate_backend($pid)");

block('snapshot', $t->standbys($before = $t->wait_settled));
is(($t->ctl('restart', $before->{primary}, '--yes'))[0], 0, 'a restart');
commits('snapshots on both standbys');
$_->answer(q{SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE wait_event = 'PgSleep'})
    for $t->standbys($before);

my ($target) = $t->standbys($t->wait_settled);
block('pin', $target);
$target->answer('SELECT pg_wal_replay_pause()');
my $log = $target->state_dir . '/failoverd.log';
my $length = -s $log;
is(($t->ctl('switchover', $target->name, '--yes'))[0], 0, 'a switchover');
commits('a buffer pin and a pause on the target');
like(substr(FailoverdTest::slurp($log), $length), qr/$_.*order: seal/s,
    "... $_ before the seal") for 'terminated read-only', 'resumed the paused';

$_->answer('SELECT pg_wal_replay_pause()') for $t->standbys($before = $t->wait_settled);
write_alone('CREATE TABLE unreplayed ()');
fail_over($before, 'a failover with both standbys paused');

# The agent's statement succeeds, but has no effect.
write_alone('ALTER FUNCTION pg_terminate_backend RENAME TO really_terminate',
    q{CREATE FUNCTION pg_catalog.pg_terminate_backend(int) RETURNS bool
    LANGUAGE sql AS 'SELECT false'});
block('snapshot', @standbys = $t->standbys($before = $t->wait_settled));
my $started = 'SELECT pg_postmaster_start_time()';
my @started = map { $_->answer($started) } @standbys;
fail_over($before, 'a failover although SQL does not end the readers');
is_deeply([ map { $_->answer($started) } @standbys ], \@started,
    '... without a restart of the standbys');
write_alone('DROP FUNCTION pg_terminate_backend(int)',
    'ALTER FUNCTION really_terminate RENAME TO pg_terminate_backend');
commits('the function is back');

my ($fed, $other) = $t->standbys($t->wait_settled);
$t->ctl(qw(config set), 'restore_command=sleep 600; false %f %p');
$fed->cut_port('pg_port');
$t->wait_until(sub {
	kill TERM => $_ for $fed->psql('SELECT pid FROM pg_stat_wal_receiver') || ();
	return grep { FailoverdTest::slurp("/proc/$_/cmdline") =~ /sleep 600/ }
	    map { Node::with_children($_) } $fed->postgres_pids;
}, 60, 'restore_command') or die "stopped\n";
$fed->heal;
$other->lose_power;
commits('restore_command hangs on the last standby');
ok($t->wait_event(qr/restore_command hangs/), '... with an event');

done_testing();
