#!/usr/bin/perl
#
# lint_changed.t - runs lint.t on the files that are being worked on.
#
# Group: main
# Needs: changes

use strict;
use warnings;
use FindBin;
use lib "$FindBin::Bin/../harness";

use Lint;

my @files = Lint::changed_files("$FindBin::Bin/../..") or
    die "no file has changed\n";
exec $^X, "$FindBin::Bin/lint.t", @files or die "could not run lint.t: $!\n";
