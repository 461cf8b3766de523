# Schedule.pm - decides which test starts next: the longest first.
#
# The unit tests run before all others, because they are short and some have
# deadlines of a few seconds.  A test in t/ mostly waits and needs a quarter of
# a processor, so three more of those tests run than there are processors.  On a
# slow machine they need more, and one fewer runs while they keep the processors
# busy.  The remaining tests are CPU-bound and run one at a time on the spare
# capacity.
# The expected durations come from regress/durations.

package Schedule;

use strict;
use warnings;

use File::Basename qw(basename dirname);
use List::Util qw(sum0);
use TAP::Parser::Scheduler::Job;

use constant {
	EXTRA_WAITING => 3,
	BUSY_SHARE => 0.75,		# of the processors' time
	SAMPLE_SECONDS => 10,
	NEW_TEST_SECONDS => 60,		# assumed for an unlisted test in t/
};

sub kind
{
	my ($folder) = $_[0] =~ m{([^/]*)/[^/]+\z};

	return { unit => 'unit', t => 'waiting' }->{$folder // ''} // 'computing';
}

sub read_durations
{
	my $path = dirname(__FILE__) . '/durations';

	open my $file, '<', $path or die "could not open \"$path\": $!\n";
	return map { /^ *(\d+) (\S+)$/ ? ($2 => $1) : () } <$file>;
}

# Returns how many tests can run at once on the given number of processors.
sub most { return 2 * $_[0] + EXTRA_WAITING }

# new(PROCESSORS, [FILE, DESCRIPTION]...)
sub new
{
	my ($class, $processors, @tests) = @_;
	my %listed = read_durations();
	my %seconds = map {
		$_->[0] => $listed{basename($_->[0])} //
		    (kind($_->[0]) eq 'waiting' ? NEW_TEST_SECONDS : 0)
	} @tests;

	return bless {
		processors => $processors,
		running => { unit => 0, waiting => 0, computing => 0 },
		pending => [ map { TAP::Parser::Scheduler::Job->new(@$_) }
		    sort { $seconds{$b->[0]} <=> $seconds{$a->[0]} } @tests ],
	}, $class;
}

sub get_all { return @{$_[0]{pending}} }

# Returns the processors' ticks so far: those spent on work that is not niced, and
# all of them.  proc(5) describes the columns.
sub read_ticks
{
	open my $file, '<', '/proc/stat' or return (0, 0);
	my (undef, @ticks) = split ' ', <$file>;
	my $all = sum0(@ticks[0 .. 7]);

	return ($all - sum0(@ticks[1, 3, 4]), $all);
}

# Returns true if work that is not niced kept the processors busy of late.
sub is_overloaded
{
	my ($self) = @_;
	my $last = $self->{sample};

	return $self->{overloaded}
	    if $last && time - $last->{at} < SAMPLE_SECONDS;
	my ($busy, $all) = read_ticks();
	$self->{sample} = { at => time, busy => $busy, all => $all };
	return $self->{overloaded} = $last &&
	    $busy - $last->{busy} > BUSY_SHARE * ($all - $last->{all});
}

sub has_room
{
	my ($self, $kind) = @_;
	my ($running, $processors) = @$self{qw(running processors)};

	return $running->{unit} <= $processors if $kind eq 'unit';
	return 0 if grep { kind($_->filename) eq 'unit' } $self->get_all;
	return $running->{waiting} <
	    $processors + EXTRA_WAITING - ($self->is_overloaded ? 1 : 0)
	    if $kind eq 'waiting';
	return $running->{computing} <
	    ($running->{waiting} > $processors ? 1 : $processors);
}

# Returns the next test to start, or nothing if no test can start before a
# running test has finished.
sub get_job
{
	my ($self) = @_;
	my $pending = $self->{pending};

	return if $self->{stopped};
	for my $kind (grep { $self->has_room($_) } qw(unit waiting computing)) {
		my ($at) = grep { kind($pending->[$_]->filename) eq $kind }
		    0 .. $#$pending or next;
		my $job = splice @$pending, $at, 1;

		$self->{running}{$kind}++;
		$job->on_finish(sub { $self->{running}{$kind}-- });
		return $job;
	}
	return;
}

# Stops starting tests.  get_all() then returns the tests that never started.
sub stop { $_[0]{stopped} = 1 }

1;
