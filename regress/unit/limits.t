#!/usr/bin/perl
#
# limits.t - the table of failover-limits(7) has the values of the source.

use strict;
use warnings;
use List::Util qw(product);
use FindBin;
use lib "$FindBin::Bin/../t/lib";
use Test::More;

use Manual qw(slurp);

my $source = $ENV{FAILOVERD_SRC} || '.';

# A public header counts before a private macro of the same name.
my %macros;
for my $file (glob "$source/{include/*,src/*,src/*/*}/*.[ch]") {
	my $text = slurp($file);

	$macros{$1} //= $2 while $text =~ m{^#define (\w+)[ \t]+([^/\n]+)}mg;
}

# Returns the value of a macro that is a product of numbers and other macros.
sub value_of
{
	my ($name) = @_;

	return $1 if $name =~ /^(\d+)/;
	return product(map { value_of($_) }
	    ($macros{$name} // die "there is no macro $name\n") =~ /\w+/g);
}

my @rows = Manual::rows(Manual::source('failover-limits.7'));
my %listed;
for (@rows) {
	my ($subject, $limit, $beyond) = @$_;
	my ($said) = $limit =~ /^(\d+)/;
	my ($name, $divisor, $less) =
	    $beyond =~ m{<!-- (\w+)(?: / (\d+))?(?: - (\d+))? -->$} or
	    die "the row \"$subject\" names no macro\n";

	is($said, value_of($name) / ($divisor // 1) - ($less // 0), $subject);
	$listed{$name} = 1;
}
is(scalar keys %listed, scalar @rows, 'every row has a macro of its own');

# These limit only what agents keep for themselves or tell each other.
my %internal = map { $_ => 1 } qw(TEXT_MAX_LEN ERRMSG_MAX ENTRY_DATA_MAX
    RAFT_LOG_MAX RAFT_BATCH_MAX SNAPSHOT_MAX FRAME_MAX COVERS_MAX REVOKED_MAX
    WALSENDERS_MAX LOST_SLOTS_MAX ARCHIVED_MAX ARCHIVE_NOTES_MAX
    ARCHIVE_GAPS_MAX ARCHIVE_ERROR_MAX OUTCOME_MAX_LEN SLOTS_TEXT_MAX
    VERSION_MAX_LEN PENDING_MAX_LEN TRACE_MAX SHORT_LINE_MAX);
is_deeply([ grep { !$listed{$_} && !$internal{$_} }
    map { slurp("$source/include/$_") =~ /^#define (\w+_MAX\w*)/mg }
    qw(core/limits.h lib/conf.h) ], [], 'no other limit is missing');
done_testing();
