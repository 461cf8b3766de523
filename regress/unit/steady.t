#!/usr/bin/perl
#
# steady.t - tests which failures regress/steady retries, which are final, and
# which stop the run.  The mock tests fail only on their first try, so a wrong
# retry shows up as a run that passes.

use strict;
use warnings;
use File::Temp ();
use Test::More;

my $source = $ENV{FAILOVERD_SRC};
my $dir = File::Temp->newdir;

delete @ENV{grep { /^HARNESS_|^FAILOVERD_(?:LOGS|AGAIN|KEEP|SERVERS)/ } keys %ENV};
$ENV{FAILOVERD_PROCESSORS} = 1;

sub put
{
	my ($path, $text) = @_;

	open my $file, '>', $path or die "could not create \"$path\": $!\n";
	print $file $text;
	close $file or die "could not write \"$path\": $!\n";
	return $path;
}

# Mock.pm is the real test library without a cluster.  Every wait times out,
# and package variables hold the answers that the servers would give.
put("$dir/Mock.pm", <<'END');
package Mock;
use parent 'FaultTest';
our @writable = ('n1');
our $rows = '1';
sub new { return bless { names => [qw(n1 n2)] }, shift }
sub wait_until { return undef }
sub box { return { nodes => { n1 => {}, n2 => {} } } }
sub psql { return (grep { $_ eq $_[1] } @writable) ? 'f' : 't' }
sub answer { return $rows }
sub ledger
{
	return $_[0]{ledgers}[0] = bless { cluster => $_[0], client => [ {
	    name => 'one', file => '/dev/null', offset => 0, rows => [ { n => 1,
	    result => 'ok', timeline => 1, start => 1, end => 2 } ] } ] }, 'Ledger';
}
1;
END

# Writes a test file that runs CODE on its first TIMES tries and passes on
# later tries.  Returns the file's path.
sub mock
{
	my ($name, $code, $times) = @_;
	my $use = $code =~ /\$t\b/ ? 'use Mock; my $t = Mock->new;' : '';

	unlink "$dir/$name.runs";
	return put("$dir/$name.t", <<"END");
use lib '$dir', '$source/regress/t/lib';
use Test::More;
$use
open my \$runs, '>>', '$dir/$name.runs'; print \$runs 'x'; close \$runs;
pass('the test has started');
done_testing, exit if -s '$dir/$name.runs' > @{[ $times // 1 ]};
$code
done_testing;
END
}

sub runs { return -s "$dir/$_[0].runs" // 0 }

sub steady
{
	my $said = `'$source/regress/steady' '$dir/logs' @_ 2>&1`;

	return ($? >> 8, $said);
}

my $timeout = 'ok($t->wait_healthy, "healthy");';
my ($status, $said) = steady(mock(good => ''), mock(once => $timeout));
is($status, 0, 'a wait that timed out once does not fail the run');
like($said, qr{^Unsteady: \S+/once\.t }m, '... and its test is named');
is(runs('good'), 1, 'a test that has passed does not run again');
like($said, qr/^Files=2, Tests=2,.*\nResult: PASS\n\z/m,
    'the closing lines are those of prove, and count the whole run');
ok(-s "$dir/logs/once.t.log" && -s "$dir/logs/once.t.again.log",
    'both logs are kept');
ok(-s "$dir/logs/durations", 'the durations are recorded');

($status, $said) = steady(mock(good => ''), mock(never => $timeout, 9));
like($said, qr{^\S+/never\.t failed again$}m, 'a second timeout is named');
like($said, qr/^Files=2, Tests=3,.*\nResult: FAIL\n\z/m, '... and is final');
is($status, 1, '... in the exit status too');

($status) = steady(map { mock("slow$_" => $timeout) } 1 .. 4);
is("$status " . runs('slow1'), '1 1', 'four tests that time out are too many');

my %retried = (
	'a die after the wait' => '$t->wait_healthy or die "not healthy\n";',
	'a subtest' => "subtest inner => sub { $timeout };",
	'survives()' => '$t->survives("a fault", sub { });',
	'a ledger that is intact' => "\$t->ledger; $timeout",
);
for my $case (sort keys %retried) {
	($status, $said) = steady(mock(case => $retried{$case}));
	is("$status " . runs('case'), '0 2', "tried again: $case")
	    or diag($said);
}

my %final = (
	'a plain assertion' => 'is(1, 2, "equal");',
	'a die' => 'die "no\n";',
	'an assertion before a timeout' => "fail('other');\n$timeout",
	'an assertion after a timeout' => "$timeout\nfail('other');",
	'an assertion after a wait that is not asserted' =>
	    "\$t->wait_healthy;\nfail('other');",
	'a die after a timeout' => "$timeout\ndie 'no';",
	'an exit after a timeout' => "$timeout\nexit 1;",
	'a wait for any condition' => 'ok($t->wait_until(sub { 0 }), "there");',
	'a timeout that hides missing data' =>
	    "\$t->ledger; \$Mock::rows = ''; \$t->wait_healthy or die;",
	'a timeout with no primary to ask' =>
	    "\$t->ledger; \@Mock::writable = (); $timeout",
	'a timeout that hides a second primary' =>
	    "\@Mock::writable = qw(n1 n2); $timeout",
);
for my $case (sort keys %final) {
	($status, $said) = steady(mock(case => $final{$case}));
	is("$status " . runs('case'), '1 1', "final: $case") or diag($said);
}

my %broken = (
	'the name of an assertion' => 'fail("no acknowledged row is lost");',
	'the name, in a subtest' => 'subtest a => sub { fail("no secret") };',
	'the name of a wait' => 'ok($t->wait_healthy, "never two primaries");',
	'the ledger, missing' => '$Mock::rows = "";
	    is(scalar $t->ledger->lost("n1"), 0, "any name");',
	'the ledger, doubled' => '$Mock::rows = "1 1";
	    is(scalar $t->ledger->repeated("n1"), 0, "any name");',
	'the search for leaks' => "Secrets::note('a key in a log'); $timeout",
);
for my $case (sort keys %broken) {
	($status, $said) = steady(mock(case => $broken{$case}),
	    mock(later => ''));
	is(join(' ', $status, runs('case'), runs('later')), '1 1 0',
	    "the run ends, by $case") or diag($said);
}
like($said, qr/^Broken\ promise\ in\ \S+case\.t:.*\n
    Tests\ that\ were\ not\ started:\ 1$/mx, '... and says so');
{
	local $ENV{FAILOVERD_KEEP_GOING} = 1;
	($status) = steady(mock(case => 'fail("nothing is lost");'),
	    mock(later => ''));
	is(join(' ', $status, runs('case'), runs('later')), '1 1 1',
	    'a run that is told to keep going fails at its end');
}

(undef, $said) = steady(mock(case => 'BAIL_OUT("cannot go on");'));
like($said, qr/^Result: FAIL$/m, 'a test that gives up fails the run');

require "$source/regress/Schedule.pm";
my $schedule = Schedule->new(2, map { [ $_, $_ ] } 'obj/regress/sim/sim',
    't/570_container.t', 't/230_standbys.t', 'unit/one_test');
is(join(' ', map { $schedule->get_job->filename } 1 .. 4),
    'unit/one_test t/230_standbys.t t/570_container.t obj/regress/sim/sim',
    'unit tests start first, then the longest tests on PostgreSQL');

done_testing;
