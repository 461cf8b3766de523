# 706: all upgraded nodes are lost after a major upgrade.  The standby that stayed
# on the old version becomes a cluster of its own.
#
# Group: upgrade
# Needs: root
# With: 13,18

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use UpgradeTest;

my ($old, $new) = ($UpgradeTest::old, $UpgradeTest::new);
my $t = UpgradeTest->new(nodes => 3)->up->fill;
my $ledger = $t->ledger({ rate => 10 });
my $digest = $t->digest('n1');
my @n3 = ($t->failoverctl, '-c', $t->node('n3')->conf);
my $cluster = $t->wait_settled->{cluster};

$t->done('the upgrade succeeds', 'upgrade', '--to', $new, qw(--keep n3 --yes));
$ledger->stop;
$t->node($_)->kill9('host') for 'n1', 'n2';
like(join('', $t->run({}, @n3, qw(force-quorum --dry-run))),
    qr/at risk: every commit since the upgrade/, 'force-quorum says what is lost');
like(join('', $t->run({}, @n3, qw(force-quorum --yes --cluster), $cluster)),
    qr/\A0.*still stopped.*--rollback/s, '... and leaves n3 stopped');
like(join('', $t->run({}, @n3, qw(upgrade --rollback --accept-data-loss --yes))),
    qr/\A0.*n3 is primary on PostgreSQL $old/s, 'the rollback promotes it');
is($t->digest('n3'), $digest, '... with its rows');
is($t->answer('n3', 'INSERT INTO numbered DEFAULT VALUES RETURNING true'), 't', 'it commits');

done_testing();
