# Summary.pm - prove's own formatter, with some things before its closing lines,
# which stay the last: the ten slowest tests, those that failed while this
# machine stood still, and what did not run.
#
#   PERL5LIB=regress/harness prove --formatter Summary ...
#
# A cluster whose host gives no CPU for seconds has to fail over: where to look
# first.  It is no excuse, since nothing may be lost then either.
#
# FAILOVERD_NOTES has the lines about what did not run.

package Summary;

use strict;
use warnings;
use TAP::Formatter::Console;
use TAP::Formatter::File;

# The one that prove would take: nothing is overwritten in a log file.
our @ISA = -t STDOUT ? 'TAP::Formatter::Console' : 'TAP::Formatter::File';

use constant SHOWN => 10;

sub slowest
{
	my ($self, $aggregate) = @_;
	my %seconds;

	for my $test ($aggregate->descriptions) {
		my ($parser) = $aggregate->parsers($test);
		$seconds{$test} = ($parser->end_time // time) -
		    $parser->start_time;
	}
	my @slowest = sort { $seconds{$b} <=> $seconds{$a} || $a cmp $b }
	    keys %seconds;
	splice @slowest, SHOWN if @slowest > SHOWN;

	$self->_output("Slowest:\n");
	$self->_output(sprintf "%9.2f s  %s\n", $seconds{$_}, $_)
	    for @slowest;
}

# Lines of standstill: when it began and when it ended, seconds since 1970.
sub standstills
{
	open my $file, '<', $ENV{FAILOVERD_STANDSTILLS} // return ();

	return map { [ split ] } <$file>;
}

sub stood_still
{
	my ($self, $aggregate) = @_;
	my @standstills = standstills();

	for my $test ($aggregate->descriptions) {
		my ($parser) = $aggregate->parsers($test);
		my ($at) = grep { $_->[0] < ($parser->end_time // time) &&
		    $_->[1] > $parser->start_time } @standstills;

		$self->_output(sprintf "%s failed, and this machine stood "
		    . "still for %.1f s meanwhile\n", $test,
		    $at->[1] - $at->[0]) if $at && $parser->has_problems;
	}
}

sub summary
{
	my ($self, $aggregate, @rest) = @_;

	$self->slowest($aggregate);
	$self->stood_still($aggregate);
	$self->_output("$ENV{FAILOVERD_NOTES}\n") if $ENV{FAILOVERD_NOTES};
	return $self->SUPER::summary($aggregate, @rest);
}

1;
