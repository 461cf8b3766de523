# 221: agents, guards and whole hosts stand still for longer than the lease, and
# agents are told to end.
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
my $ledger = $t->ledger;

# --- Stopped --------------------------------------------------------------

# Freezes these processes of the primary, or all, until its lease has run out
# and another node is primary.
sub
frozen
{
	my ($before, @what) = @_;
	my $old = $t->node($before->{primary});

	$old->freeze(@what);
	$t->outlast(qw(lease detect));
	ok($t->wait_moved($before), 'another primary');
	$old->thaw;
}

$t->survives('the agent of the primary stops' => sub {
	frozen($_[0], 'agent');
});

# Nobody is left on the host to end PostgreSQL; only the seal protects.
$t->survives('agent and guard of the primary stop' => sub {
	frozen($_[0], 'agent', 'guard');
});

$t->survives('the whole host of the primary stops' => sub {
	frozen($_[0]);
});

$t->survives('the whole host of the coordinator stops' => sub {
	my ($before) = @_;
	my $node = $t->node($before->{coordinator});

	$node->freeze;
	ok($t->wait_status(sub {
		return !$_[0]{stale} &&
		    $_[0]{coordinator} ne $before->{coordinator};
	}, 60, 'another coordinator'), 'another coordinator');
	$t->outlast(qw(lease detect));
	$t->is_same_reign($before);
	$node->thaw;
});

# --- Ended ----------------------------------------------------------------

for my $name (@{$t->{names}}) {
	$t->survives("the agent of $name is told to end" => sub {
		my ($before) = @_;
		my $node = $t->node($name);

		$node->stop('agent');
		ok($t->wait_until(sub { !$node->pids('agent') }, 60,
		    'the agent to end'), 'it ends');
		ok($t->wait_until(sub { !$node->is_running }, 60,
		    'PostgreSQL to end'), 'its PostgreSQL with it');
		ok($t->wait_status(sub {
			return !$_[0]{stale} && ($_[0]{primary} // $name) ne $name;
		}, 60, 'a primary elsewhere'), 'it is not primary');
		ok($ledger->wait_more(3, 60, 'beside'), 'a client writes');
		$node->start;
	});
}

# Whoever was to take over may be the one that is gone.
$t->survives('the primary is told to end, the coordinator is cut off' => sub {
	my ($before) = @_;
	my $old = $t->node($before->{primary});
	my $lost = $t->node($before->{coordinator});
	my $log = $old->state_dir . '/failoverd.log';
	my $length = -s $log;

	# The switchover waits for its first checkpoint until the cut is made.
	$old->freeze_pids($old->answer(q{SELECT pid FROM pg_stat_activity
	    WHERE backend_type = 'checkpointer'}) || die "no checkpointer\n");
	$old->stop('agent');
	ok($t->wait_until(sub { substr(slurp($log), $length) =~
	    /event: switchover from \S+ to \S+ started/ }, 30,
	    'the hand-over to begin'), 'it begins to hand over');
	$lost->cut;
	$old->thaw;
	ok($t->wait_until(sub { !$old->pids('agent') }, 60,
	    'the agent to end'), 'it ends');
	$lost->heal;
	$old->start;
});

done_testing;
