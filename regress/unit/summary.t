# What regress/run says of tests that failed while this machine stood still; they
# have failed all the same.

use strict;
use warnings;

use File::Temp qw(tempdir);
use FindBin;
use Test::More;
use Time::HiRes qw(time);

my $dir = tempdir(CLEANUP => 1);

sub put
{
	my ($name, $text) = @_;

	open my $file, '>', "$dir/$name" or die "$dir/$name: $!\n";
	print $file $text;
	close $file;
	return "$dir/$name";
}

my $good = put('good.t', 'print "1..1\nok 1\n"');
my $bad = put('bad.t', 'print "1..1\nnot ok 1\n"');

# Exit status, and the names of those it is said of.
sub said
{
	my ($standstills, @tests) = @_;

	local $ENV{PERL5LIB} = "$FindBin::Bin/../harness";
	local $ENV{FAILOVERD_STANDSTILLS} = put('standstills', $standstills);
	my $out = `prove --formatter Summary @tests 2>&1`;
	return join ' ', $? >> 8, $out =~ m{/(\w+)\.t failed, and this machine}g;
}

my $now = time;
my $long = sprintf "%f %f\n", $now - 1, $now + 60;

is(said($long, $good, $bad), '1 bad', 'it failed in the middle of one: said');
is(said('', $good, $bad), '1', 'without one');
is(said(sprintf("%f %f\n", $now - 60, $now - 50), $bad), '1',
    'one before it began');
is(said($long, $good), '0', 'nothing has failed');

$ENV{FAILOVERD_NOTES} = 'Groups that did not run: backup';
$ENV{PERL5LIB} = "$FindBin::Bin/../harness";
like(`prove --formatter Summary $good`,
    qr/^Groups that did not run: backup\nAll tests successful/m,
    'what did not run is named, also when all is well');

done_testing;
