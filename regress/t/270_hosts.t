# 270: hosts whose wall clock is wrong, or is set while they are at work, and an
# old kernel.  A wall clock decides nothing.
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

use constant {
	HOUR => 3600,
	YEAR => 365 * 86400,
};

my $t = FaultTest->new(nodes => 3)->up->own_hosts;
my $ledger = $t->ledger;

# What its PostgreSQL takes for the time of day, against our own.
sub
ahead
{
	my ($node) = @_;

	my $there = $node->answer(
	    'SELECT extract(epoch FROM clock_timestamp())');

	return int(($there // 0) - time);
}

# --- The wall clock -------------------------------------------------------

for my $hours (1, -1) {
	$t->survives("the wall clock of the primary is set by $hours h" => sub {
		my ($before) = @_;
		my $node = $t->node($before->{primary});

		$node->set_host(ahead_s => $hours * HOUR);
		cmp_ok(abs(ahead($node) - $hours * HOUR), '<', 60, 'it is');
		$t->outlast('lease');
		ok($ledger->wait_more(20, 60), 'the clients write');
		$t->is_same_reign($before);
		$node->set_host;
	});
}

$t->survives('all wall clocks, and the primary dies' => sub {
	my ($before) = @_;
	my @ahead = (HOUR, -HOUR, 2 * HOUR);

	$_->set_host(ahead_s => shift @ahead) for $t->nodes;
	$t->node($before->{primary})->kill9('postmaster');
	ok($t->wait_moved($before), 'another primary');
	$_->set_host for $t->nodes;
});

# Whoever of the two takes over is six years away from the other.
$t->survives('one standby is three years ahead, one behind' => sub {
	my ($before) = @_;
	my $old = $t->node($before->{primary});
	my %years;
	local $t->{despite} = [qw(clock certificate)];

	for my $node ($t->standbys($before)) {
		my $years = $years{$node->name} = %years ? -3 : 3;

		$node->kill9('host');
		$node->set_host(ahead_s => $years * YEAR);
		$node->start;
		ok($t->wait_whole, $node->name . ' comes back') or return;
		cmp_ok(abs(ahead($node) - $years * YEAR), '<', 60,
		    "by $years years");
	}
	$old->lose_power;
	ok($t->wait_moved($before), 'another primary');
	$old->boot;
	ok($t->wait_whole, 'whole with such clocks');
	ok($t->wait_finding('clock'), '... which status names');
	$_->set_host for $t->standbys($before);
});

# --- An old kernel, or a container that forbids it ------------------------

$t->survives('a guard dies and no pidfd tells' => sub {
	my ($before) = @_;
	my ($node) = $t->standbys($before);

	$node->kill9('host');
	$node->set_host(no_pidfds => 1);
	$node->start;
	ok($t->wait_whole, 'it comes back') or return;
	my ($postmaster) = $node->pids('postmaster');
	$node->kill9('guard');
	ok($t->wait_until(sub { my ($now) = $node->pids('postmaster');
	    $now && $now != $postmaster }, 60, 'another postmaster'),
	    'its agent starts PostgreSQL again');
});

done_testing;
