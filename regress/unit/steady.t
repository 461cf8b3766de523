#!/usr/bin/perl
#
# steady.t - regress/harness/steady runs each test once, lets no failure pass, and gives a
# test of timers the machine.

use strict;
use warnings;
use File::Temp ();
use FindBin;
use lib "$FindBin::Bin/../harness";
use Test::More;

use Schedule;

my $source = $ENV{FAILOVERD_SRC};
my $dir = File::Temp->newdir;

delete @ENV{grep { /^HARNESS_|^FAILOVERD_(?:LOGS|NOTES)/ } keys %ENV};
$ENV{FAILOVERD_PROCESSORS} = 1;

sub put
{
	my ($path, $text) = @_;

	open my $file, '>', $path or die "could not create \"$path\": $!\n";
	print $file $text;
	close $file or die "could not write \"$path\": $!\n";
	return $path;
}

# Writes a test file that counts its runs and then runs CODE.  Returns its path.
sub mock
{
	my ($name, $code) = @_;

	unlink "$dir/$name.runs";
	return put("$dir/$name.t", <<"END");
use Test::More;
open my \$runs, '>>', '$dir/$name.runs'; print \$runs 'x'; close \$runs;
$code;
done_testing;
END
}

sub runs { return -s "$dir/$_[0].runs" // 0 }

sub steady
{
	my $said = `'$source/regress/harness/steady' '$dir/logs' @_ 2>&1`;

	return ($? >> 8, $said);
}

my ($status, $said) = steady(mock(good => 'pass'), mock(later => 'pass'));
is($status, 0, 'a run of good tests passes');
like($said, qr/^Files=2, Tests=2,.*\nResult: PASS\n\z/m,
    '... with the closing lines of prove');
ok(-s "$dir/logs/$_", "... and leaves $_") for qw(good.t.log durations);

my %failures = (
	'a failed assertion' => 'is(1, 2)',
	'a die' => 'pass; die',
	'an early exit' => 'pass; exit',
	'no assertion' => '',
	'a skipped file' => 'plan skip_all => "no"',
	'a skipped assertion' => 'SKIP: { skip "no", 1 }',
	'a skip in a subtest' => 'subtest a => sub { SKIP: { skip "no", 1 } }',
	'a leaked secret' => "use lib '$source/regress/t/lib'; use FailoverdTest;
	    Secrets::note('a key in a log'); pass",
);
for my $case (sort keys %failures) {
	($status, $said) = steady(mock(case => $failures{$case}),
	    mock(later => 'pass'));
	is(join(' ', $status, runs('case'), runs('later')), '1 1 1',
	    "the run goes on and fails after $case") or diag($said);
}

($status, $said) = steady(mock(case => 'BAIL_OUT("cannot go on")'));
isnt($status, 0, 'a test that gives up fails the run');
like($said, qr/^Result: FAIL$/m, '... in the closing lines too');

mkdir "$dir/t";

sub rounds
{
	my $schedule = Schedule->new(1, map { [ $_, s{.*/}{}r ] } @_);
	my @rounds;

	while (my @jobs = map { $schedule->get_job } 1 .. 9) {
		push @rounds, join ' ', map { $_->description } @jobs;
		$_->finish for @jobs;
	}
	return \@rounds;
}

is_deeply(rounds((map { put("$dir/t/timer$_.t", "# Needs: root machine\n") } 1, 2),
    'obj/regress/unit/one_test', 'obj/regress/sim/sim', map { put("$dir/t/$_.t", '') } 1 .. 4),
    [ '1.t 2.t sim', '3.t 4.t one_test', 'timer1.t', 'timer2.t' ],
    'the longest tests start first, and a test of timers runs alone');
is_deeply(rounds((map { put("$dir/t/flood$_.t", "# Needs: processors\n") } 1, 2), "$dir/t/1.t"),
    [ 'flood1.t 1.t', 'flood2.t' ], 'two tests that flood the processors do not meet');

done_testing;
