# 711: a standby that is kept on the old version goes on storing backups, and the
# commands for backups and restores work on it.
#
# Group: upgrade
# Needs: root pgbackrest
# With: 13,15

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use BackupTest;
use UpgradeTest;

my $t = BackupTest->new(nodes => 3)->up;

sub backs_up
{
	my ($when) = @_;

	unlike($t->done("a backup is taken $when", 'backup'), qr/could not be checked/,
	    '... and its WAL is checked');
	is($t->listed->[0]{error}, undef, '... and the repository can be listed');
}

# All commands are run on n1.
$t->sql('n1', 'CREATE TABLE t (n int)');
$t->done('n1 stores the backups', qw(backup setup --yes), 'n1:' . $t->node('n1')->dir . '/backups');
$t->done('n2 becomes the primary', qw(switchover n2 --yes)) if $t->agreed->{primary} ne 'n2';
my $before = $t->last_backup;
$t->done('n1 is kept', qw(upgrade --yes --keep n1 --to), $UpgradeTest::new);
$t->wait_backup($before, 'a backup follows the upgrade');
backs_up('on the new version');

$t->sql('n2', 'INSERT INTO t VALUES (1)');
$t->done('a restore succeeds', qw(restore --to latest --node n3));
is($t->in_copy(q{SELECT current_setting('server_version_num')::int / 10000, n FROM t}),
    "$UpgradeTest::new|1", '... with the newest row, on the new version');
$t->cancel;

$t->done('the upgrade is finished', qw(upgrade --finish --yes));
ok($t->wait_healthy, 'the cluster is healthy');
backs_up('afterwards');
$t->done('n1 can hold a restored copy again', qw(restore --to latest --node n1));

done_testing();
