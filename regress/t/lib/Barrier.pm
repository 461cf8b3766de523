# Barrier.pm - tells when a status shows the effects of all that came before.
#
# A status is made of reports, which may be older than a test's last command or
# fault.  A barrier is passed when every agent has applied the entries that were
# committed before the barrier was made, and has reported since, with a new sample
# of its PostgreSQL.  A dead agent holds the barrier up until the coordinator
# calls it unreachable, and a hung PostgreSQL until its agent calls it failed.
#
#	my $barrier = Barrier->new;
#	$t->wait_status(sub { $barrier->is_passed($_[0]) && ... }, ...);
#
# The methods barrier() of a cluster and of Host::Lan do that, and so do their
# waits for a healthy cluster.

package Barrier;

use strict;
use warnings;

use List::Util qw(all max);
use Time::HiRes qw(clock_gettime CLOCK_MONOTONIC);

use constant NO_SAMPLES_MS => 5000;

sub now { return clock_gettime(CLOCK_MONOTONIC) }

sub new { return bless { since => now(), looked => now() }, shift }

# Agents of earlier releases do not show the index.
sub applied_index { return $_[0]{applied_index} // 0 }

# The age of a node is that of its last sample, which keeps growing while its
# PostgreSQL cannot answer.
sub has_reported
{
	my ($node, $waited_ms) = @_;
	my $age_ms = $node->{age_ms} // return 0;

	return $age_ms < $waited_ms || $age_ms > NO_SAMPLES_MS &&
	    $node->{state} =~ /^(?:failed|fenced|starting|stopping|stopped)\z/;
}

# STATUS must have been requested after the previous call.
sub is_passed
{
	my ($self, $status) = @_;
	my $waited_ms = 1000 * ($self->{looked} - $self->{since});
	my @nodes = grep { $_->{reachable} } @{$status->{nodes}};

	$self->{looked} = now();
	return 0 if $status->{stale} || !@nodes ||
	    !all { has_reported($_, $waited_ms) } @nodes;
	return 1 if $self->{applied};
	$self->{index} //= max map { applied_index($_) } @nodes;
	@$self{qw(applied since)} = (1, $self->{looked})
	    if all { ($_->{applied_index} // $self->{index}) >= $self->{index} }
	    @nodes;
	return 0;
}

1;
