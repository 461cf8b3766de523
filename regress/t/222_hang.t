# 222: a PostgreSQL that lives and does not work: all of it stopped, only a
# process that others can do without, and one that holds up everybody's commits.
#
# Group: faults
# Needs: root

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use POSIX ();
use Test::More;

use FailoverdTest qw(slurp);
use FaultTest;

my $t = FaultTest->new(nodes => 3)->up->own_hosts;
my $ledger = $t->ledger;

defined $t->psql('primary', q{
	CREATE TABLE loop_rows (n bigint);
	CREATE PROCEDURE commit_for_ever() LANGUAGE plpgsql AS $$
	BEGIN
		SET synchronous_commit = local;
		FOR n IN 1 .. 1000000000 LOOP
			INSERT INTO loop_rows VALUES (n);
			COMMIT;
		END LOOP;
	END $$}, 20) or die "no procedure: $t->{psql_error}\n";

# frozen(STATUS, sub { freeze some of the node }): another primary takes over,
# and by its own agent's judgement.
sub
frozen
{
	my ($before, $freeze) = @_;
	my $old = $t->node($before->{primary});

	$freeze->($old);
	ok($t->wait_moved($before), 'another primary');
	ok($t->wait_whole, 'the frozen server is replaced without its help');
	is($old->in_recovery, 't', 'by a standby');
	$old->thaw;
	my $answer = $t->ctl_json('history', $before->{epoch} + 1);
	is($answer->{data}{history}[0]{cause}, 'hang', 'for that reason');
}

# Longer than it takes to call a silent server hung.
sub
outlast
{
	my ($before) = @_;

	$t->outlast(qw(hang detect detect));
	ok($ledger->wait_more(10, 60), 'clients write');
	$t->is_same_reign($before);
}

sub
pid_of
{
	my ($node, $what) = @_;
	my ($pid) = grep { slurp("/proc/$_/cmdline") =~ /: \Q$what\E\b/ }
	    $node->postgres_pids;

	return $pid // die "no $what\n";
}

$t->survives('all of PostgreSQL stops' => sub {
	frozen($_[0], sub { $_[0]->freeze_postgres });
});

$t->survives('the checkpointer stops' => sub {
	my ($before) = @_;
	my $node = $t->node($before->{primary});

	push @{$node->{frozen}}, pid_of($node, 'checkpointer');
	kill STOP => @{$node->{frozen}};
	outlast($before);
	$node->thaw;
});

# Caught between two writes; in the middle of one it would hold up everybody.
$t->survives('the walwriter stops' => sub {
	my ($before) = @_;
	my $node = $t->node($before->{primary});
	my $pid = pid_of($node, 'walwriter');

	ok($t->wait_until(sub {
		kill STOP => $pid;
		return 1 if ($node->psql('SELECT wait_event FROM '
		    . "pg_stat_activity WHERE pid = $pid") // '') eq
		    'WalWriterMain';
		kill CONT => $pid;
		return 0;
	}, 30, 'a moment between two writes'), 'it is stopped');
	push @{$node->{frozen}}, $pid;
	outlast($before);
	$node->thaw;
});

# What a stuck disk looks like: one process is in the middle of a write, the
# others wait for it, and every look is answered.
$t->survives('a write of the WAL does not return' => sub {
	my ($before) = @_;
	my $node = $t->node($before->{primary});
	# Long enough to be caught in the middle of one.
	$node->set_host(fsync_ms => 200);
	my $loop = fork // die "could not fork: $!\n";

	if ($loop == 0) {
		$t->forget;
		open STDOUT, '>', '/dev/null';
		open STDERR, '>', '/dev/null';
		exec $t->sandbox_argv('psql', $node->name, '-XAtqc',
		    'CALL commit_for_ever()') or POSIX::_exit(127);
	}
	my $pid = $t->wait_until(sub { $node->psql('SELECT pid FROM '
	    . "pg_stat_activity WHERE query ~ '^CALL commit_for_ever'") }, 30,
	    'the backend of the loop') or die "no loop\n";
	# Waiting for the lock of that name it would hold up nobody.
	ok($t->wait_until(sub {
		kill STOP => $pid;
		return 1 if ($node->psql("SELECT wait_event_type || ' ' || "
		    . "wait_event FROM pg_stat_activity WHERE pid = $pid")
		    // '') =~ /^IO WAL(?:Sync|Write)$/i;
		kill CONT => $pid;
		return 0;
	}, 60, 'a backend in the middle of a write'), 'it is stopped');
	push @{$node->{frozen}}, $pid;
	$node->set_host;
	ok($t->wait_moved($before), 'another primary');
	$node->thaw;
	ok($t->wait_until(sub { waitpid($loop, POSIX::WNOHANG) != 0 }, 60,
	    'the end of the loop'), 'the loop has ended');
	my $answer = $t->ctl_json('history', $before->{epoch} + 1);
	is($answer->{data}{history}[0]{cause}, 'hang', 'for that reason');
});

done_testing;
