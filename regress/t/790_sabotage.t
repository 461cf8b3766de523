# 790: a few cases of the sabotage test, which SABOTAGE_SEED picks.
# regress/sabotage runs them all.
#
# Group: faults
# Needs: root haproxy pgbouncer pgbackrest

use strict;
use warnings;

use FindBin;

exec "$FindBin::Bin/../sabotage", '--again', '--seed', $ENV{SABOTAGE_SEED} // 1 or
    die "could not run the sabotage test: $!\n";
