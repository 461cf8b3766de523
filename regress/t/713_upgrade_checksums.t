# 713: a standby without the primary's data checksums is readable after a major
# upgrade, and gets them afterwards.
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

my $t = UpgradeTest->new(nodes => 3, settings => { add_checksums => 'off' })->up;
my $n2 = $t->node('n2');

$n2->stop('agent');
$t->wait_until(sub { !$n2->pids('postmaster', 'agent') }, 60, 'the end of n2') or die "n2 runs\n";
is(($t->run({}, $t->as_user("/usr/lib/postgresql/$UpgradeTest::old/bin/pg_checksums", '--disable', '-D',
    $n2->data_dir)))[0], 0, 'n2 has no checksums');
unlink $n2->state_dir . '/markers/files';
$n2->start;
$t->sql('primary', 'CREATE TABLE t AS SELECT generate_series(1, 10000) n');
$t->wait_settled;

$t->done('the upgrade succeeds', qw(upgrade --yes --keep n3 --to), $UpgradeTest::new);
is($n2->answer('SHOW data_checksums') . ' ' . $n2->answer('SELECT count(*) FROM t'), 'off 10000',
    'n2 reads its own pages');
$t->done('the upgrade is finished', qw(upgrade --finish --yes));
$t->done('checksums are wanted', qw(config set add_checksums=auto));
ok($t->wait_until(sub { $t->ctl_text('events') =~ /n2 now has data checksums/ }, 120, 'the job'), 'n2 gets them');
is($n2->answer('SHOW data_checksums') . ' ' . $n2->answer('SELECT count(*) FROM t'), 'on 10000',
    'and still reads its pages');

done_testing;
