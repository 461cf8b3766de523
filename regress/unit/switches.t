#!/usr/bin/perl
#
# switches.t - tests that every mutant switches off a rule in production code.
#
# A RULE_OFF() switch in the simulator would prove nothing about failoverd, and
# a switch that is not listed in regress/sim/mutant_rules.h would never be tested.

use strict;
use warnings;
use File::Find qw(find);
use FindBin;
use lib "$FindBin::Bin/../t/lib";
use Test::More;

use Manual qw(slurp);

my $source = $ENV{FAILOVERD_SRC} || '.';

# Returns the names that the C files below the given folders pass to
# RULE_OFF().
sub switches
{
	my %names;

	find({ no_chdir => 1, wanted => sub {
		return unless /\.[ch]$/;
		$names{$_} = 1 for slurp($_) =~ /\bRULE_OFF\(\s*"([^"]+)"/g;
	} }, map { "$source/$_" } @_);
	return [ sort keys %names ];
}

my @listed = slurp("$source/regress/sim/mutant_rules.h") =~ /^\t\{ "([^"]+)",/mg;

cmp_ok(scalar @listed, '>', 0, 'there is a list of mutants');
is_deeply(switches('regress'), [], 'no rule is switched off in a test');
is_deeply(switches('src', 'include'), [ sort @listed ],
    'the switches in src are those of the list');

done_testing();
