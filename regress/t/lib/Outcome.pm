# Outcome.pm - tells regress/steady what kind of failure a test had.
#
# A test may be tried again only if every failure in it was a wait for the
# cluster's state that timed out.  Such a wait calls timed_out(), which excuses
# one failure: that of the very statement that waited.
#
#	ok($t->wait_healthy, 'the cluster is healthy');
#	$t->wait_healthy or die "the cluster is not healthy\n";
#
# Every other failure is final, also a wait_until() or wait_status() that timed
# out, because their conditions can be about anything, rows included.

package Outcome;

use strict;
use warnings;

use Test::More ();
use Test2::API qw(test2_add_callback_post_load test2_stack);

my $owner = $$;
my %waited;		# "file:line" of the statements whose wait timed out
my $violation;		# what a check of the data has just found
my ($failed, $timeouts, $final) = (0, 0, 0);
my ($last_error, $excused_error) = ('');

sub place { return "$_[1]:$_[2]" }

# To be called by the wait itself, which returns the result, undef.  If the
# cluster's data is intact, the wait's statement and its caller's are excused.
sub timed_out
{
	my ($cluster) = @_;

	%waited = map { place(caller $_) => 1 } 0, 1
	    if $cluster->has_kept_promises;
	return undef;
}

# Whatever else happens, this test must not be tried again.
sub forbid_second_try
{
	my ($why) = @_;

	$final++;
	Test::More::diag("no second try: $why");
}

# The next assertion, if it fails, is about a broken promise.  A test that
# expects the loss, as with asynchronous commits, passes that assertion.
sub suspect { ($violation) = @_ }

# A promise is broken: the run fails and starts no further test.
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
			# Its assertions have been counted, and so has a die.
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

# Runs after the END blocks of the modules that use this one.  The number lets
# the harness notice failed assertions that this process has not seen.
END {
	$final++ if $? != 0 && !is_error_excused();
	syswrite STDOUT, "# Only waits timed out; failed assertions: $failed\n"
	    if $$ == $owner && $timeouts > 0 && !$final;
}

1;
