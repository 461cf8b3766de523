# 212: the primary is lost or cut off, with the timers that a new cluster has.
#
# Group: timers
# Needs: root machine

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FaultTest;

my $t = FaultTest->new(nodes => 3, timers => 'product')->up;
$t->ledger;

$t->survives('the host of the primary is lost' => sub {
	my ($before) = @_;
	my $old = $t->node($before->{primary});

	$old->lose_power;
	ok($t->wait_moved($before), 'another primary');
	$old->boot;
});

$t->survives('the primary is cut off' => sub {
	my ($before) = @_;
	my $old = $t->node($before->{primary});

	$old->cut;
	$t->is_deposed($before);
	$old->heal;
});

done_testing;
