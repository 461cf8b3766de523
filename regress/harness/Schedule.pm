# Schedule.pm - decides which test starts next: the longest first.
#
# A test in t/ mostly waits, so several run on each processor.  The other tests
# compute, and one runs on each processor beside them.  A test that needs the
# machine runs alone, after all others.  Of those that flood the processors, one runs
# at a time.
# The expected durations come from regress/durations.

package Schedule;

use strict;
use warnings;

use File::Basename qw(basename dirname);
use List::Util qw(sum0);
use TAP::Parser::Scheduler::Job;

use Suite;

# Agents and clients use the processors while a test waits, so more tests at once
# would finish later.  Loads are in percent of a processor.
use constant {
	CLUSTER_LOAD => 40,
	HOSTS_LOAD => 60,
	LOAD_MAX => 320,		# more clusters would need too much memory
	NEW_TEST_SECONDS => 60,		# assumed for an unlisted test in t/
};

# Returns a test's kind, its load, and whether it floods the processors.
sub weigh
{
	my $path = $_[0] =~ s{\@[^/]*\z}{}r;
	my $head = Suite::head($path);

	return ('alone', 100) if Suite::needs($head, 'machine');
	return ('computing', 100) if $path !~ m{(?:^|/)t/[^/]+\z};
	return ('waiting', Suite::needs($head, 'hosts') ? HOSTS_LOAD : CLUSTER_LOAD,
	    Suite::needs($head, 'processors'));
}

sub read_durations
{
	my $path = dirname(__FILE__) . '/../durations';

	open my $file, '<', $path or die "could not open \"$path\": $!\n";
	return map { /^ *(\d+) (\S+)$/ ? ($2 => $1) : () } <$file>;
}

# Returns how many tests can run at once on the given number of processors.
sub most { return $_[0] + LOAD_MAX / CLUSTER_LOAD }

# new(PROCESSORS, [FILE, DESCRIPTION]...)
sub new
{
	my ($class, $processors, @tests) = @_;
	my %listed = read_durations();
	my (%kind, %load, %floods);

	($kind{$_}, $load{$_}, $floods{$_}) = weigh($_) for map { $_->[0] } @tests;
	my %seconds = map {
		$_->[0] => $listed{basename($_->[0])} //
		    ($kind{$_->[0]} eq 'waiting' ? NEW_TEST_SECONDS : 0)
	} @tests;

	return bless {
		processors => $processors,
		kind => \%kind,
		load => \%load,
		floods => \%floods,
		running => { alone => 0, waiting => 0, computing => 0 },
		pending => [ map { TAP::Parser::Scheduler::Job->new(@$_) }
		    sort { $seconds{$b->[0]} <=> $seconds{$a->[0]} } @tests ],
	}, $class;
}

sub get_all { return @{$_[0]{pending}} }

sub has_room
{
	my ($self, $kind, $load) = @_;
	my ($running, $processors) = @$self{qw(running processors)};

	return 0 if $running->{alone};
	return sum0(values %$running) == 0 if $kind eq 'alone';
	return 0 if $kind eq 'waiting' && $running->{waiting} + $load > LOAD_MAX;
	# When nothing is left to compute, more clusters fit on a processor.
	my $each = $kind eq 'waiting' && !$running->{computing} && $self->{has_computed} ?
	    140 : 100;
	return $running->{$kind} + $load <= $each * $processors;
}

# Returns the next test to start, or nothing if no test can start before a
# running test has finished.
sub get_job
{
	my ($self) = @_;
	my $pending = $self->{pending};

	for my $kind (qw(waiting computing alone)) {
		my ($at) = grep {
			my $file = $pending->[$_]->filename;

			$self->{kind}{$file} eq $kind &&
			    !($self->{floods}{$file} && $self->{is_flooded});
		} 0 .. $#$pending or next;
		my ($load, $floods) = map { $self->{$_}{$pending->[$at]->filename} } qw(load floods);

		next if !$self->has_room($kind, $load);
		my $job = splice @$pending, $at, 1;
		$self->{running}{$kind} += $load;
		$self->{has_computed} = 1 if $kind eq 'computing' &&
		    !grep { $self->{kind}{$_->filename} eq $kind } @$pending;
		$self->{is_flooded} = 1 if $floods;
		$job->on_finish(sub {
			$self->{running}{$kind} -= $load;
			$self->{is_flooded} = 0 if $floods;
		});
		return $job;
	}
	return;
}

1;
