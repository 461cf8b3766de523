#!/usr/bin/perl
#
# lint_files.t - the lint finds its files in a clone, a shallow clone and a tarball.

use strict;
use warnings;
use File::Temp qw(tempdir);
use FindBin;
use lib "$FindBin::Bin/../harness";
use Test::More;

use Lint;

my $source = "$FindBin::Bin/../..";
my $top = tempdir(CLEANUP => 1);

delete @ENV{ grep { /^GIT_|^SUDO_UID$/ } keys %ENV };
$ENV{GIT_CONFIG_GLOBAL} = $ENV{GIT_CONFIG_SYSTEM} = '/dev/null';
$ENV{"GIT_${_}_NAME"} = $ENV{"GIT_${_}_EMAIL"} = 'test' for qw(AUTHOR COMMITTER);

sub shell
{
	my ($script) = @_;

	system('sh', '-ec', "cd '$top'\n$script") == 0 or die "failed: $script";
}

sub new_files { return join ',', Lint::new_files("$top/$_[0]") }
sub changed_files { return join ',', Lint::changed_files("$top/$_[0]") }

shell(<<'END');
	git init -q -b main full && cd full && mkdir src regress
	commit() { git add -A && git commit -qm "$1"; }
	printf '# A comment\nsrc/old.c\n' >regress/lint-spared
	touch src/old.c src/early.c src/notes && commit first
	echo 1 >src/old.c && echo '#!/bin/sh' >src/last && commit second
	git archive --prefix=tarball/ HEAD | tar -x
	git clone -q --depth 1 "file://$PWD" ../shallow
	touch 'src/un tracked.h'
END
is(new_files('full'), 'src/early.c,src/last,src/un tracked.h',
    'a file is new if it has a linter and is not spared');
is(changed_files('full'), 'src/last,src/un tracked.h',
    'changed files are those of the last commit and those not committed');
for my $tree (qw(shallow full/tarball)) {
	is(new_files($tree), 'src/early.c,src/last', "$tree has the new files");
	is(changed_files($tree), '', '... and no changed ones');
}
shell('echo 1 >shallow/src/early.c');
is(changed_files('shallow'), 'src/early.c', 'an edit in a shallow clone counts');

# This test switch makes git treat every checkout as owned by another user.
$ENV{GIT_TEST_ASSUME_DIFFERENT_OWNER} = 1;
shell('touch -d 2001-01-01 full/src/early.c; cp full/.git/index index');
is(changed_files('full'), 'src/last,src/un tracked.h',
    'the checkout of another user is read');
is(system('cmp', "$top/index", "$top/full/.git/index"), 0, '... not written');

is_deeply([ grep { !-f "$source/$_" } Lint::spared_files($source) ], [],
    'every file in regress/lint-spared exists');

done_testing();
