#!/usr/bin/perl
#
# new_files.t - tests that regress/new-files tells new files from moved files.

use strict;
use warnings;
use File::Temp qw(tempdir);
use Test::More;

my $program = ($ENV{FAILOVERD_SRC} || '.') . '/regress/new-files';
my $top = tempdir(CLEANUP => 1);

delete @ENV{ grep { /^GIT_|^SUDO_UID$/ } keys %ENV };
$ENV{GIT_CONFIG_GLOBAL} = $ENV{GIT_CONFIG_SYSTEM} = '/dev/null';
$ENV{"GIT_${_}_NAME"} = $ENV{"GIT_${_}_EMAIL"} = 'test' for qw(AUTHOR COMMITTER);

sub shell
{
	my ($script) = @_;

	system('sh', '-ec', "cd '$top'\n$script") == 0 or die "failed: $script";
}

sub new_files
{
	my ($directory) = @_;
	my $output = `'$program' '$top/$directory' base 2>&1`;

	return ($? == 0 ? '' : 'failed: ') . join ' ', split /\n/, $output;
}

shell(<<'END');
	git init -q -b main full && cd full
	commit() { git add -A && git commit -qm "$1"; }
	seq 100 >kept; seq 200 300 >moved; seq 400 500 >gone; seq 600 700 >staged
	echo ignored >.gitignore
	commit base && git tag base
	git mv moved 'moved on' && seq 1000 1100 >added && commit move
	seq 2000 2100 >'moved on' && git rm -q gone && commit rewrite
	seq 3000 3100 >gone && seq 4000 4100 >moved && commit 'old names'
	git mv added added2 && commit 'move a new one'
	git mv staged staged2
	touch untracked ignored
	cd ..
	git clone -q --depth 1 "file://$PWD/full" shallow
	mkdir full/inner
END
my $new = 'added2 gone moved untracked';

is(new_files('full'), $new, 'added and untracked files are new, moved ones not');
like(new_files('shallow'), qr/^failed: .*git fetch --unshallow/,
    'a shallow clone fails, and says what helps');
like(new_files('full/inner'), qr/^failed: .*no git checkout/,
    'so does a tree without .git, even inside another checkout');

my $changed = $program =~ s/new-files\z/changed-files/r;
is(join(' ', split /\n/, `'$changed' '$top/full'`),
    'added2 staged staged2 untracked',
    'changed files are those of the last commit and those not committed');

# This test switch makes git treat every checkout as owned by another user.
$ENV{GIT_TEST_ASSUME_DIFFERENT_OWNER} = 1;
shell('touch -d 2001-01-01 full/kept; cp full/.git/index index');
is(new_files('full'), $new, 'the checkout of another user is read');
is(system('cmp', "$top/index", "$top/full/.git/index"), 0, '... not written');

done_testing();
