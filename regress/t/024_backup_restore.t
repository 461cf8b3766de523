# 024: backups are stored on a witness.  After a failover, the database is
# restored to an earlier time, and the cluster goes on with that copy.
#
# Group: main
# Needs: pgbackrest

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use BackupTest;

my $t = BackupTest->new(nodes => 2)->up;
my $ledger = $t->ledger({ rate => 10 });

like($t->done('backups are set up', qw(backup setup --yes --test off),
    'w1:' . $t->node('w1')->dir . '/backups'), qr/restorable from .* full /,
    '... and the first one is taken');
$t->wait_healthy or die "not healthy\n";
$t->replace_primary($ledger, 'a failover', sub { $_[0]->kill9('postmaster') });
my $time = BackupTest::moment();
BackupTest::wait_commits($ledger);
$ledger->stop;

my $rows = $t->committed_by($time);
isnt($rows, $t->committed_by('infinity'), 'rows are committed after the time');
$t->copy_has('that time', $rows, $time);
$t->accept_copy($rows);

done_testing();
