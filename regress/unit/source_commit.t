#!/usr/bin/perl
#
# source_commit.t - a build names the commit of its own sources, and never that
# of a repository in which a tarball was unpacked.

use strict;
use warnings;
use File::Temp qw(tempdir);
use Test::More;

my $source = $ENV{FAILOVERD_SRC} || '.';
my $dir = tempdir(CLEANUP => 1);

delete @ENV{grep { /^GIT_/ } keys %ENV};

sub run
{
	my ($line) = @_;
	my $output = `$line`;

	$? == 0 or die "\"$line\" failed\n";
	return $output;
}

sub commit_of { return run("'$_[0]/contrib/package/source-commit'") }

for ($dir, "$dir/tarball") {
	run("mkdir -p '$_/contrib/package'");
	run("cp '$source/contrib/package/source-commit' '$_/contrib/package'");
}
is(commit_of($dir), '', 'a tarball has no commit');

run("git -C '$dir' init -q && git -C '$dir' -c user.name=test "
    . '-c user.email=test@example.org commit -q --allow-empty -m test');
is(commit_of($dir), substr(run("git -C '$dir' rev-parse HEAD"), 0, 8) . "\n",
    'a checkout has its commit');
is(commit_of("$dir/tarball"), '', 'a tarball inside a checkout has none');

run("echo 1a2b3c4d >'$dir/tarball/COMMIT'");
is(commit_of("$dir/tarball"), "1a2b3c4d\n",
    'the copy for a package has the commit that it was given');
run("echo 'not a commit' >'$dir/tarball/COMMIT'");
is(commit_of("$dir/tarball"), '', 'other text is ignored');

done_testing;
