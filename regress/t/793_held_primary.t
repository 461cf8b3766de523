# 793: a primary answers nobody by the time that another node acknowledges a commit,
# and never shows a commit that may be erased.  A false alarm costs a pause, and a
# restart of its agent nothing.
#
# Group: faults
# Needs: root

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);
use FaultTest;

my $t = FaultTest->new(nodes => 3)->up;
$t->answer('primary', 'CREATE TABLE t (n integer)');

# Returns those of the processes that are neither suspended nor gone.
sub running
{
	my (@pids) = @_;

	return grep { (eval { slurp("/proc/$_/stat") } // '') =~ /\) [RSD] / } @pids;
}

sub agent_log { my ($node) = @_; return slurp($node->state_dir . '/failoverd.log') }

sub settled
{
	my $status = $t->wait_settled;
	my $primary = $t->node($status->{primary});

	return ($status, $primary, grep { $_->name ne $primary->name } $t->nodes);
}

sub wait_commit
{
	my (@nodes) = @_;

	return $t->wait_until(sub {
		return grep { $_->psql('INSERT INTO t VALUES (0) RETURNING 1', 5) } @nodes;
	}, 60, 'a commit');
}

# The postmaster's children are listed first, because they may be gone afterwards.
sub is_silent_when_replaced
{
	my ($what, $fault) = @_;
	my (undef, $old, @others) = settled();
	my ($client) = $old->sleeper;
	my @pids = $old->postgres_pids;

	$fault->($old);
	ok(wait_commit(@others), "$what: another node commits");
	is_deeply([ running(@pids) ], [], 'no process of the old primary runs');
	kill KILL => $client;
	waitpid $client, 0;
	$old->heal;
	$old->start;
	ok($t->wait_whole, 'the cluster is whole again');
	return;
}

# Returns its client once a commit of that value waits for the standbys.
sub start_commit
{
	my ($node, $value) = @_;
	my $client = $node->background_psql("INSERT INTO t VALUES ($value)");

	ok($t->wait_until(sub { $node->psql(q{SELECT 1 FROM pg_stat_activity
	    WHERE wait_event = 'SyncRep' AND query LIKE 'INSERT%'}, 2) }, 30,
	    'a commit that waits'), 'a commit waits');
	return $client;
}

sub is_gated
{
	my ($node) = @_;

	return ok($t->wait_until(sub {
		my $rows = $node->psql('SELECT count(*) FROM t WHERE n > 0', 2);
		die "the commit is shown\n" if $rows;
		return ($t->{psql_error} // '') =~ /pg_hba.conf rejects/;
	}, 60, 'the restart gate'), 'it runs again, and refuses even the superuser');
}

# Until a moment ago, this primary was the only voter.
is_silent_when_replaced('cut off' => sub { $_[0]->cut });
is_silent_when_replaced('cut off without its agent' => sub {
	$_[0]->kill9('agent');
	$_[0]->cut;
});

subtest 'the agent of the primary is away' => sub {
	my ($before, $primary) = settled();
	my @pids = $primary->pids('postmaster');

	$primary->kill9('agent');
	$t->outlast('detect');
	is_deeply([ running(@pids) ], \@pids, 'PostgreSQL is not held');
	is($primary->psql('INSERT INTO t VALUES (0) RETURNING 1', 2), 1, 'it commits');
	$primary->start;
	$t->wait_whole;
	$t->is_same_reign($before);
};

subtest 'a false alarm' => sub {
	my ($before, $primary, @others) = settled();
	my ($client, $backend) = $primary->sleeper;
	my $length = length agent_log($primary);

	$_->freeze('agent') for @others;
	ok($t->wait_until(sub { !running($backend) }, 30, 'the hold'), 'it is held');
	$_->thaw for @others;
	ok(wait_commit($primary), 'it commits again');
	ok(scalar running($backend), 'the session has survived');
	like(substr(agent_log($primary), $length),
	    qr/PostgreSQL is held.*PostgreSQL runs again/s, 'the log has both');
	$t->is_same_reign($before);
	kill KILL => $client;
	waitpid $client, 0;
};

subtest 'a commit waits when the primary is cut off' => sub {
	my (undef, $old, @others) = settled();
	my $length = length agent_log($old);

	$old->cut_port('pg_port');
	my $client = start_commit($old, 1);
	$old->cut;
	ok(wait_commit(@others), 'another node commits');
	is_gated($old);
	like(substr(agent_log($old), $length), qr/no process left \(stopped\)/,
	    'the held server was shut down cleanly');
	kill KILL => $client;
	waitpid $client, 0;
	$old->kill9('host');
	$old->start;
	ok(-e $old->state_dir . '/markers/gate', 'the gate outlasts the agent');
	$old->heal;
	ok($t->wait_whole, 'the cluster is whole again');
	is($old->answer('SELECT count(*) FROM t WHERE n > 0'), 0, 'the row is erased');
};

subtest 'a stranger claims to be a guard' => sub {
	my (undef, undef, $voter) = settled();
	my (undef, $out) = $t->run({ timeout => 10 }, $t->{network}->enter($voter->name),
	    $^X, '-MIO::Socket::INET', '-e', q{my $s = IO::Socket::INET->new(shift) or die;
	    $s->syswrite("\3" . "\1" x 50); print $s->sysread(my $answer, 100)},
	    $voter->address . ':' . $voter->agent_port);

	is($out, 0, 'the voter hangs up without a word');
};

done_testing;
