# 282: the link between two sites is cut at each step of a move to the other
# site, and of the change of voters that follows the move.
#
# Group: rejoin
# Needs: root

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use SiteTest;
use StopPoint;

my $t = SiteTest->new(sites => { east => [qw(n1 n2)], west => [qw(n3 n4)] })->up;
my %other = (east => 'west', west => 'east');
my @nodes = map { $t->members($_) } qw(east west);

# The stop point at which each step begins.
my @steps = (
	[ 'the checkpoints run' => 'checkpoint-ordered' ],
	[ 'the primary stops' => 'stop-ordered' ],
	[ 'the nodes are sealed' => 'seal-ordered' ],
	[ 'the target is promoted' => 'promotion-ordered' ],
	[ 'a member gains a vote' => 'voter-adding' ],
	[ 'a member loses its vote' => 'voter-removing' ],
);

# Waits until the primary's site has two of the three votes.  Returns the status.
sub
settle_votes
{
	return $t->wait_status(sub {
		my ($status) = @_;
		my %votes = map { $_->{name} => $_->{votes} } @{$status->{sites}};

		return $status->{quorum}{voters} == 3 && defined $status->{primary} &&
		    $votes{$t->site_of($status->{primary})} == 2;
	}, 60, "the majority in the primary's site") && $t->settle;
}

$t->type('Two sites alone');
$t->ledger;

for (@steps) {
	my ($step, $name) = @$_;

	$t->row("the link is cut while $step" => sub {
		my $primary = settle_votes()->{primary};
		my $far = $other{$t->site_of($primary)};
		my ($target) = grep { $_->{upstream} && $_->{upstream} eq $primary &&
		    $t->site_of($_->{name}) eq $far } @{$t->agreed->{nodes}};
		my @points = map { StopPoint->on_node($_, $name) } @nodes;

		like($t->said($primary, 'switchover', $target->{name}, '--yes',
		    '--no-wait'), qr/^0/, 'the move begins');
		ok($t->wait_until(sub { grep { $_->pid } @points }, 60, $name), $step);
		$t->cut($far);
		$_->release for @points;
		$t->says($_, qr/has not reported|no coordinator|not answer/,
		    "$_ misses the other site") for qw(n1 n3);
		$t->heal($far);
		ok($t->wait_until(sub { $t->said('n1', 'jobs') =~ /^0(?!.*running)/ },
		    60, 'the end of the move'), 'the move is done or abandoned');
		ok(settle_votes(), "the primary's site has the majority");
	});
}

done_testing;
