# 223: the postmaster of the primary stands still while its sessions live.
#
# Its agent finds the hang only if "hang" expires before the other nodes call
# the port unreachable.  With long timers they begin a switchover instead, which
# waits for promote_timeout.
#
# Group: timers
# Needs: root machine

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FaultTest;

my $t = FaultTest->new(nodes => 3, timers => 'short')->up;
$t->ledger;

$t->survives('the postmaster stops, its sessions live' => sub {
	my ($before) = @_;
	my $old = $t->node($before->{primary});

	$old->freeze('postmaster');
	ok($t->wait_moved($before), 'another primary');
	$old->thaw;
	my $answer = $t->ctl_json('history', $before->{epoch} + 1);
	is($answer->{data}{history}[0]{cause}, 'hang', 'for that reason');
});

done_testing;
