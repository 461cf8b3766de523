# Outcome.pm - tells regress/steady what kind of failure a test had.
#
# A test may be retried only if each of its failures was a timeout while
# waiting for a state of the cluster.  Such a wait calls timed_out(), which
# excuses a single failure, and only in the statement that waited:
#
#	ok($t->wait_healthy, 'the cluster is healthy');
#	$t->wait_healthy or die "the cluster is not healthy\n";
#
# Every other failure is final.  That includes a timeout of wait_until() or
# wait_status(), because their conditions can be about anything, even lost
# rows.

package Outcome;

use strict;
use warnings;

use Test::More ();
use Test2::API qw(test2_add_callback_post_load test2_stack);

my $owner = $$;
my %waited;		# "file:line" of the statements whose wait timed out
my $violation;		# the violation that a data check has just found
my ($failed, $timeouts, $final) = (0, 0, 0);
my ($last_error, $excused_error) = ('');

sub place { return "$_[1]:$_[2]" }

# A wait function calls this on timeout and returns its result, undef.  If the
# cluster's data is intact, a failure of the calling statement, or of the
# statement that called the wait function, counts as a mere timeout.
sub timed_out
{
	my ($cluster) = @_;

	%waited = map { place(caller $_) => 1 } 0, 1
	    if $cluster->has_kept_promises;
	return undef;
}

# Prevents this test from being retried, whatever else happens.
sub forbid_second_try
{
	my ($why) = @_;

	$final++;
	Test::More::diag("no second try: $why");
}

# Marks the next assertion as the check of a guarantee, so that its failure
# stops the run.  A test that expects the loss, as with asynchronous commits,
# passes that assertion.
sub suspect { ($violation) = @_ }

# Reports that a guarantee of failoverd was violated.  The run then fails and
# starts no further test.
sub broken
{
	my ($what) = @_;

	$final++;
	syswrite STDOUT, "# Broken promise: $what\n";
}

# Ends the test because of a failure that has been reported already.
sub stop
{
	my ($message) = @_;

	$excused_error = $message;
	die $message;
}

sub is_error_excused
{
	return defined $excused_error && $last_error eq $excused_error;
}

sub is_subtest
{
	my ($event) = @_;

	return $event->isa('Test2::Event::Subtest') ||
	    $event->summary =~ /^No tests run for subtest/;
}

sub count_assertion
{
	my (undef, $event) = @_;

	return if !$event->increments_count;
	if ($event->causes_fail) {
		$failed++;
		if (is_subtest($event)) {
			# The subtest's assertions, and a die inside the
			# subtest, have been counted already.
			$final++ if !is_error_excused() && !grep { $_->causes_fail }
			    @{$event->{subevents} // []};
		} elsif (defined $violation) {
			broken($violation);
		} elsif ($waited{place($event->trace->call)}) {
			$timeouts++;
		} else {
			$final++;
		}
	}
	%waited = ();
	undef $violation;
}

test2_add_callback_post_load(sub {
	test2_stack()->top->listen(\&count_assertion, inherit => 1);
});

$SIG{__DIE__} = sub {
	return if ${^GLOBAL_PHASE} eq 'END';
	($last_error) = @_;
	return if !delete $waited{place(caller 0)};
	$excused_error = $last_error;
	$timeouts++;
};

# This block runs after the END blocks of the modules that use Outcome.pm.  It
# prints the number of failed assertions, so that the harness can detect
# failures that this process has not seen.
END {
	$final++ if $? != 0 && !is_error_excused();
	syswrite STDOUT, "# Only waits timed out; failed assertions: $failed\n"
	    if $$ == $owner && $timeouts > 0 && !$final;
}

1;
