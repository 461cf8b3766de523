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
use Time::HiRes ();

use FailoverdTest qw(slurp);
use SiteTest;

my $t = SiteTest->new(sites => { east => [qw(n1 n2)], west => [qw(n3 n4)] })->up;
my %other = (east => 'west', west => 'east');
my @nodes = map { $t->members($_) } qw(east west);

# What an agent logs as each step begins.
my @steps = (
	[ 'the checkpoints run' => qr/switchover from \w+ to \w+ started/ ],
	[ 'the primary stops' => qr/order: stop fast and hand over/ ],
	[ 'the nodes are sealed' => qr/is stopped and \w+ has its last WAL/ ],
	[ 'the target is promoted' => qr/event: promoting \w+ to primary/ ],
	[ 'a member gains a vote' => qr/needs another vote/ ],
	[ 'a member loses its vote' => qr/has a vote too many/ ],
);

sub log_of { return slurp($_[0]->state_dir . '/failoverd.log') }

# Waits until a log has such a line after the given length.  A step may be over
# within one round trip, so the logs are read more often than that.
sub
wait_logged
{
	my ($line, %length) = @_;
	my $deadline = FailoverdTest::now() + 60;

	until (grep { substr(log_of($_), $length{$_->name}) =~ $line } @nodes) {
		return 0 if FailoverdTest::now() > $deadline;
		Time::HiRes::sleep(0.01);
	}
	return 1;
}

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
	my ($step, $logged) = @$_;

	$t->row("the link is cut while $step" => sub {
		my $primary = settle_votes()->{primary};
		my $far = $other{$t->site_of($primary)};
		my ($target) = grep { $_->{upstream} && $_->{upstream} eq $primary &&
		    $t->site_of($_->{name}) eq $far } @{$t->agreed->{nodes}};
		my %length = map { $_->name => length log_of($_) } @nodes;

		like($t->said($primary, 'switchover', $target->{name}, '--yes',
		    '--no-wait'), qr/^0/, 'the move begins');
		ok(wait_logged($logged, %length), $step);
		$t->cut($far);
		$t->says($_, qr/has not reported|no coordinator|not answer/,
		    "$_ misses the other site") for qw(n1 n3);
		$t->heal($far);
		ok($t->wait_until(sub { $t->said('n1', 'jobs') =~ /^0(?!.*running)/ },
		    60, 'the end of the move'), 'the move is done or abandoned');
		ok(settle_votes(), "the primary's site has the majority");
	});
}

done_testing;
