# Harness.pm - prove's harness for regress/steady, which describes its rules.
#
# The harness decides which failures are final, and gives prove one result for
# each test, so that the summary counts the whole run.  It must never repeat a
# test unless the test itself has reported that its only failures were waits
# that timed out (see t/lib/Outcome.pm).

package Harness;

use strict;
use warnings;
use parent 'TAP::Harness';

use File::Basename qw(basename);
use Scalar::Util qw(weaken);
use TAP::Parser::Aggregator;

use Schedule;

use constant {
	SECOND_TRIES_MAX => 3,
	LINES_SHOWN => 40,
};

# An assertion whose name matches this pattern checks a guarantee of failoverd,
# such as that no commit is lost.  A match only stops the run early: a failed
# assertion that does not match is not retried either.
my $promise = qr{
    \b(?:nothing|none|no\ (?:\w+\ )?(?:row|commit)s?)\b[\w ]*\blost\b |
    \b(?:lost|doubled)\ (?:row|commit)s?\b |
    \b(?:row|commit)s?\ (?:\w+\ )?(?:lost|doubled)\b |
    \b(?:there|none)\ twice\b | \backnowledged\ (?:row|commit)s?\b |
    \b(?:every|all|its|the\ last|restored)\ rows?\b |
    \btwo\ (?:primaries|servers)\b | \bone\ node\ is\ read-write\b |
    \b(?:never|not)\ (?:stay\ )?read-write\b | \bread-write\ at\ no\ time\b |
    \b(?:no|nor|a)\ (?:secrets?|password)\b
}xi;

sub say_line { $_[0]->formatter->_output("$_[1]\n") }

sub log_of { return "$ENV{FAILOVERD_LOGS}/" . basename($_[0]) . '.log' }

sub lines_of
{
	my ($test) = @_;

	open my $file, '<', log_of($test) or return ();
	return <$file>;
}

sub only_timed_out
{
	my ($test) = @_;
	my @lines = lines_of($test);
	my $failed = grep { /^\s*not ok\b/ } @lines;

	return scalar grep {
		$_ eq "# Only waits timed out; failed assertions: $failed\n"
	} @lines;
}

sub make_scheduler
{
	my ($self, @tests) = @_;

	return $self->{schedule} = Schedule->new($ENV{FAILOVERD_PROCESSORS},
	    map { ref $_ ? $_ : [ $_, $_ ] } @tests);
}

sub watch_promises
{
	my ($self, $test, $line) = @_;
	my ($what) = $line =~ /^# Broken promise: (.*)/;

	($what) = grep { /$promise/ } $line =~ /^\s*not ok \d+ - ([^#]*)\z/
	    if !defined $what;
	return if !defined $what || $self->{broken}{$test};
	$self->{broken}{$test} = $what;
	$self->say_line("Broken promise in $test: $what");
	$self->{schedule}->stop if !$ENV{FAILOVERD_KEEP_GOING};
}

sub make_parser
{
	my ($self, $job) = @_;
	my ($parser, $session) = $self->SUPER::make_parser($job);

	weaken(my $watched = $parser);
	$parser->callback(ALL => sub {
		$self->watch_promises($job->description, $_[0]->raw);
		# Count a bail-out as an error, or the summary could say that
		# all tests passed.
		$watched->_add_error('The test gave up') if $_[0]->is_bailout;
	});
	return ($parser, $session);
}

# Runs the tests and stores the TAP parser of each in the hash RESULT.  Returns
# false if a test printed "Bail out!".
sub run_once
{
	my ($self, $result, @tests) = @_;
	my $aggregate = TAP::Parser::Aggregator->new;
	my $ended = eval { $self->SUPER::aggregate_tests($aggregate, @tests); 1 };

	$self->{error} = $@ if !$ended;
	($result->{$_}) = $aggregate->parsers($_) for $aggregate->descriptions;
	return $ended;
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
	    "# After a whole run: cp build/logs/durations regress/durations\n";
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
		$self->say_line($_) for $test, @shown;
	}
}

sub try_again
{
	my ($self, $result, @failed) = @_;
	local $ENV{FAILOVERD_AGAIN} = 1;

	$self->say_line("\nOnly waits timed out.  Once more, alone: " .
	    join ' ', map { basename($_) } @failed);
	$self->jobs(1);
	$self->run_once($result, @failed);
	for my $test (@failed) {
		$self->say_line($result->{$test}->has_problems ?
		    "$test failed again" :
		    "Unsteady: $test timed out, then passed alone; see " .
		    log_of($test));
	}
}

sub aggregate_tests
{
	my ($self, $aggregate, @tests) = @_;
	my @names = map { ref $_ ? $_->[1] : $_ } @tests;
	my %result;

	$self->{broken} = {};
	my $ended = $self->run_once(\%result, @tests);
	my $left = $self->{schedule}->get_all;
	my @failed = grep { $result{$_} && $result{$_}->has_problems } @names;

	write_durations(\%result);
	$self->show_failures(@failed) if @failed;
	$self->try_again(\%result, @failed) if $ended && @failed &&
	    @failed <= SECOND_TRIES_MAX && !%{$self->{broken}} &&
	    !grep { !only_timed_out($_) } @failed;
	for my $test (sort keys %{$self->{broken}}) {
		$self->say_line("Broken promise in $test: $self->{broken}{$test}");
		# The run fails even if the test went on to report success.
		$result{$test}->_add_error('A promise is broken')
		    if $result{$test};
	}
	$self->say_line("Tests that were not started: $left") if $left;
	$aggregate->add($_, $result{$_}) for grep { $result{$_} } @names;
	die $self->{error} if defined $self->{error};
	return;
}

1;
