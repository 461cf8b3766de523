#!/usr/bin/perl
#
# groups.t - every test is in one group, and a run says what it leaves out.

use strict;
use warnings;
use File::Temp qw(tempdir);
use FindBin;
use lib "$FindBin::Bin/../harness", "$FindBin::Bin/../t/lib";
use Test::More;

use Manual qw(slurp);
use Suite;

my $regress = "$FindBin::Bin/..";
my $tree = tempdir(CLEANUP => 1);

# --- The real tests ---------------------------------------------------------

my @tests = Suite::tests();
my %has_tests = map { $_->{group} => 1 } @tests;
is_deeply([ grep { !$has_tests{$_} } @Suite::GROUPS ], [], 'no group is empty');
is_deeply([ map { $_->{name} } grep { $_->{group} =~ /^(?:quick|main)\z/ &&
    "@{$_->{Needs}} @{$_->{With}}" =~ /hosts|machine|new-pgbackrest|proxies|\d\d/ } @tests ],
    [], 'the default run needs no hosts, no idle machine and no other versions');

my ($table) = slurp("$regress/README") =~ /^(    quick .*?)\n\n/ms;
is_deeply([ $table =~ /^    (\w+)/mg ], \@Suite::GROUPS, 'README has the groups');
my ($nightly) = slurp("$regress/../.github/workflows/tests.yml") =~
    /group: \[(.*?)\]/s;
is_deeply([ qw(quick main), $nightly =~ /\w+/g ], \@Suite::GROUPS,
    'the other groups run every night');

my $tests = join '', map { slurp($_) } glob "$regress/t/{*.t,lib/*.pm}";
my @points = map { slurp($_) =~ /\bSTOP_POINT\([^;]*?"([^"]+)"/g }
    glob "$regress/../src/{*,*/*,*/*/*}/*.c";
cmp_ok(scalar @points, '>', 0, 'the sources have stop points');
is_deeply([ grep { index($tests, $_) < 0 } @points ], [], '... and tests use all');

# --- The choice, in a tree without .git -------------------------------------

sub add_test
{
	my ($name, @head) = @_;

	open my $file, '>', "$tree/regress/t/$name.t" or die "$name: $!\n";
	print $file map { "# $_\n" } @head;
	close $file or die "$name: $!\n";
}

sub selection
{
	my $said = `'$tree/regress/harness/select' @_ 2>&1`;

	return ($? == 0 ? '' : 'failed: ') . $said =~ s{\S*/regress/t/}{}gr;
}

sub chosen { return join ' ', selection(@_) =~ /^(?:test|package) (.*)/mg }

mkdir $_ for "$tree/regress", "$tree/regress/t";
system('cp', '-R', "$regress/harness", "$tree/regress");
add_test("in_$_", "Group: $_") for grep { !/main|backup/ } @Suite::GROUPS;
add_test('1_a', 'Group: main', 'With --all: every-version');
add_test('2_b', 'Group: main', 'Needs: root zsh');
add_test('3_c', 'Group: backup', 'With: installed 15,18');

is(chosen('main'), '1_a.t 2_b.t iproute2 nftables zsh', 'a group and its packages');
is(chosen('3 backup 3_c'), '3_c.t 3_c.t@15,18', 'each variant runs once');
like(selection(grep { !/backup|upgrade/ } @Suite::GROUPS),
    qr/^note Groups that did not run: backup upgrade$/m, 'other groups are named');
is(chosen('--without-root main backup'), '1_a.t 3_c.t', 'fewer run without root');
like(selection('--without-root main backup'), qr/^omitted .*: 2_b.t 3_c.t\@15,18$/m,
    '... and the rest is named');
is_deeply([ selection('--all') =~ /^test 1_a\.t\@(\d+)/mg ],
    [ grep { $_ != Suite::installed_version() } @Suite::VERSIONS ],
    '--all adds the other versions');
like(selection('mian'), qr/^failed: .*"mian".*\n.* main /, 'a wrong group fails');

add_test('4_d', 'Group: releases', 'Needs: history');
like(selection('releases'), qr/^failed: .*history/, 'a tarball has no releases');
for my $head ([], ['Group: mian'], [ 'Group: main', 'With: 15-18' ],
    [ 'Group: main', 'Needs: history' ]) {
	add_test('4_d', @$head);
	like(selection('backup'), qr/^failed: 4_d\.t /, "a wrong head fails: @$head");
}

done_testing;
