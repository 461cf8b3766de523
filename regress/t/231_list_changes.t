# 231: the primary dies at each step of a change of the list of synchronous
# standbys.
#
# Group: faults
# Needs: root

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FaultTest;
use StopPoint;

my $t = FaultTest->new(nodes => 3)->up;
$t->ledger;

$t->survives('a standby and the primary at once' => sub {
	my ($before) = @_;
	my ($standby) = $t->standbys($before);

	$standby->lose_power;
	$t->node($before->{primary})->kill9('postmaster');
	$standby->boot;
	ok($t->wait_next_epoch($before), 'a primary of another epoch');
});

for my $name ('sync-list-ordered', 'sync-list-written') {
	$t->survives("a standby, and the primary at $name" => sub {
		my ($before) = @_;
		my $old = $t->node($before->{primary});
		my ($standby) = $t->standbys($before);
		my @postmaster = $old->pids('postmaster');
		my $point = StopPoint->on_node($old, $name);

		$standby->lose_power;
		$point->wait_reached;
		is(kill(KILL => @postmaster), 1, 'the postmaster is killed');
		$point->release;
		$standby->boot;
		ok($t->wait_next_epoch($before), 'a primary of another epoch');
	});
}

$t->survives('a standby, and the primary after the change' => sub {
	my ($before) = @_;
	my ($standby, $other) = $t->standbys($before);

	$standby->lose_power;
	ok($t->wait_sync($other->name), 'commits wait for the other');
	$t->node($before->{primary})->kill9('postmaster');
	$standby->boot;
	ok($t->wait_next_epoch($before), 'a primary of another epoch');
});

$t->survives('the primary, as a standby joins' => sub {
	my ($before) = @_;
	my ($standby) = $t->standbys($before);

	$standby->kill9('host');
	ok($t->wait_sync(map { $_->name } grep { $_ != $standby }
	    $t->standbys($before)), 'commits wait for the other');
	$standby->boot;
	ok($t->wait_status(sub {
		return ($standby->status($_[0])->{state} // '') eq 'streaming';
	}, 60, $standby->name . ' streaming'), 'it streams');
	$t->node($before->{primary})->lose_power;
	ok($t->wait_moved($before), 'another primary');
	$t->node($before->{primary})->boot;
});

done_testing;
