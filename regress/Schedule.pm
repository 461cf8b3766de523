# Schedule.pm - decides which test starts next: the longest first.
#
# A test in t/ mostly waits, so several run on each processor.  The other tests
# compute, and one runs on each processor beside them.  A test that needs the
# machine runs alone, after all others.
# The expected durations come from regress/durations.

package Schedule;

use strict;
use warnings;

use File::Basename qw(basename dirname);
use List::Util qw(min sum0);
use TAP::Parser::Scheduler::Job;

use Suite;

use constant {
	WAITING_PER_PROCESSOR => 3,
	WAITING_MAX => 8,		# more clusters would need too much memory
	NEW_TEST_SECONDS => 60,		# assumed for an unlisted test in t/
};

sub kind
{
	my $path = $_[0] =~ s{\@[^/]*\z}{}r;

	return 'alone' if Suite::needs(Suite::head($path), 'machine');
	return $path =~ m{(?:^|/)t/[^/]+\z} ? 'waiting' : 'computing';
}

sub read_durations
{
	my $path = dirname(__FILE__) . '/durations';

	open my $file, '<', $path or die "could not open \"$path\": $!\n";
	return map { /^ *(\d+) (\S+)$/ ? ($2 => $1) : () } <$file>;
}

# Returns how many tests can run at once on the given number of processors.
sub most { return $_[0] + WAITING_MAX }

# new(PROCESSORS, [FILE, DESCRIPTION]...)
sub new
{
	my ($class, $processors, @tests) = @_;
	my %listed = read_durations();
	my %kind = map { $_->[0] => kind($_->[0]) } @tests;
	my %seconds = map {
		$_->[0] => $listed{basename($_->[0])} //
		    ($kind{$_->[0]} eq 'waiting' ? NEW_TEST_SECONDS : 0)
	} @tests;

	return bless {
		processors => $processors,
		kind => \%kind,
		running => { alone => 0, waiting => 0, computing => 0 },
		pending => [ map { TAP::Parser::Scheduler::Job->new(@$_) }
		    sort { $seconds{$b->[0]} <=> $seconds{$a->[0]} } @tests ],
	}, $class;
}

sub get_all { return @{$_[0]{pending}} }

sub has_room
{
	my ($self, $kind) = @_;
	my ($running, $processors) = @$self{qw(running processors)};

	return 0 if $running->{alone};
	return sum0(values %$running) == 0 if $kind eq 'alone';
	return $running->{computing} < $processors if $kind eq 'computing';
	return $running->{waiting} <
	    min(WAITING_PER_PROCESSOR * $processors, WAITING_MAX);
}

# Returns the next test to start, or nothing if no test can start before a
# running test has finished.
sub get_job
{
	my ($self) = @_;
	my $pending = $self->{pending};

	for my $kind (grep { $self->has_room($_) } qw(waiting computing alone)) {
		my ($at) = grep { $self->{kind}{$pending->[$_]->filename} eq $kind }
		    0 .. $#$pending or next;
		my $job = splice @$pending, $at, 1;

		$self->{running}{$kind}++;
		$job->on_finish(sub { $self->{running}{$kind}-- });
		return $job;
	}
	return;
}

1;
