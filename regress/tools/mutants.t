#!/usr/bin/perl
#
# mutants.t - every rule of the core switched off, one by one: a scripted
# test, a scenario or a seed must notice each.
#
# What `make mutants` prints is TAP already; it finds its scripts below BUILD.

use strict;
use warnings;

my $build = $ENV{FAILOVERD_BUILD} // '.';

sub bail_out { print "Bail out! $_[0]\n"; exit 255 }

chdir $build or bail_out("could not enter $build: $!");
-x 'obj/mutants/sim' or bail_out("there is no $build/obj/mutants/sim: "
    . 'make tests');
exec 'obj/mutants/sim', '--mutants' or bail_out("could not run it: $!");
