# Harness.pm - prove's harness for regress/harness/steady.
#
# The harness starts the tests in the order of Schedule.pm, and repeats the
# failures at the end.  It must never run a test a second time.

package Harness;

use strict;
use warnings;
use parent 'TAP::Harness';

use File::Basename qw(basename);
use List::Util qw(tail);
use Scalar::Util qw(weaken);

use Schedule;

use constant LINES_SHOWN => 40;

sub say_line { $_[0]->formatter->_output("$_[1]\n") }

sub log_of { return "$ENV{FAILOVERD_LOGS}/" . basename($_[0]) . '.log' }

sub lines_of
{
	my ($test) = @_;

	open my $file, '<', log_of($test) or return ();
	return <$file>;
}

sub make_scheduler
{
	my ($self, @tests) = @_;

	return $self->{schedule} = Schedule->new($ENV{FAILOVERD_PROCESSORS},
	    map { ref $_ ? $_ : [ $_, $_ ] } @tests);
}

sub make_parser
{
	my ($self, $job) = @_;
	my ($parser, $session) = $self->SUPER::make_parser($job);

	weaken(my $watched = $parser);
	$parser->callback(ALL => sub {
		$watched->_add_error('A test must not skip anything')
		    if $_[0]->raw =~ /^\s*(?:ok|1\.\.0)\b[^#]*(?<!\\)#\s*skip/i;
		# Count a bail-out as an error, or the summary could say that
		# all tests passed.
		$watched->_add_error('The test gave up') if $_[0]->is_bailout;
	});
	return ($parser, $session);
}

# Writes the duration of each test to the log directory, in the format of
# regress/durations.
sub write_durations
{
	my ($result) = @_;
	my $path = "$ENV{FAILOVERD_LOGS}/durations";
	my %seconds = map {
		basename($_) => int($result->{$_}->end_time -
		    $result->{$_}->start_time + 0.5)
	} grep { $result->{$_}->end_time } keys %$result;

	open my $file, '>', $path or die "could not create \"$path\": $!\n";
	print $file "# Seconds that each test took; the longest start first.\n",
	    "# After regress/run --all: cp build/logs/durations regress/durations\n";
	printf $file "%4d %s\n", $seconds{$_}, $_
	    for sort { $seconds{$b} <=> $seconds{$a} || $a cmp $b }
	    grep { $seconds{$_} > 1 } keys %seconds;
	close $file or die "could not write \"$path\": $!\n";
}

# Prints the failures again near the end of the output, where they are easier
# to find than thousands of lines above.
sub show_failures
{
	my ($self, @failed) = @_;

	$self->say_line("\nWhat failed (the logs are in $ENV{FAILOVERD_LOGS}):");
	for my $test (@failed) {
		my ($follow, @shown) = (0);

		for my $line (lines_of($test)) {
			$follow = 7 if $line =~
			    /Failed test|Sanitizer:|waited in vain|a secret is/;
			# sanitize.t runs prove too: show which program failed.
			$follow = 1 if $follow < 1 && $line =~ /^# not ok|Wstat:/;
			push @shown, substr $line =~ s/\n//r, 0, 300
			    if $follow-- > 0 && @shown < LINES_SHOWN;
		}
		# A test that died has said why in its last lines.
		@shown = map { s/\n//r } tail(7, lines_of($test)) if !@shown;
		$self->say_line($_) for $test, @shown;
	}
}

sub aggregate_tests
{
	my ($self, $aggregate, @tests) = @_;
	my $ended = eval { $self->SUPER::aggregate_tests($aggregate, @tests); 1 };
	my $error = $@;
	my %result = map { $_ => $aggregate->parsers($_) } $aggregate->descriptions;
	my @failed = grep { $result{$_}->has_problems } sort keys %result;
	my $left = $self->{schedule} && $self->{schedule}->get_all;

	write_durations(\%result);
	$self->show_failures(@failed) if @failed;
	$self->say_line("Tests that were not started: $left") if $left;
	die $error if !$ended;
	return;
}

1;
