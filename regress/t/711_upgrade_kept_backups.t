# 711: a node that is kept on another version goes on storing backups, and the
# commands for backups and restores work on it.  Two attempts at the same upgrade
# are told apart in the repositories, and so is another cluster.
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
use FailoverdTest qw(slurp);
use UpgradeTest;

my $t = BackupTest->new(nodes => 3)->up;
my $second = $t->node('n1')->dir . '/second';

sub backs_up
{
	my ($when) = @_;

	unlike($t->done("a backup is taken $when", 'backup'), qr/could not be checked/,
	    '... and its WAL is checked');
	is($t->listed->[0]{error}, undef, '... and the repository can be listed');
}

sub upgrade
{
	my ($primary, $kept) = @_;

	$t->done("$primary becomes the primary", 'switchover', $primary, '--yes')
	    if $t->agreed->{primary} ne $primary;
	my $before = $t->last_backup;

	$t->done("$kept is kept", qw(upgrade --yes --keep), $kept, '--to', $UpgradeTest::new);
	$t->wait_backup($before, 'a backup follows the upgrade');
}

sub second_has_backup
{
	my ($which) = @_;

	$t->done("the second repository gets a backup $which", qw(backup --also));
	ok($t->listed->[1]{backups}[-1]{restorable}, '... which can be restored');
}

sub restores
{
	my ($major) = @_;

	$t->sql('primary', "INSERT INTO t VALUES ($major)");
	$t->done('a restore succeeds', qw(restore --to latest --node n3));
	is($t->in_copy(q{SELECT current_setting('server_version_num')::int / 10000, max(n) FROM t}),
	    "$major|$major", "... with the newest row, on version $major");
	$t->cancel;
}

# All commands are run on n1.
$t->sql('n1', 'CREATE TABLE t (n int)');
$t->done('n1 stores the backups', qw(backup setup --yes), 'n1:' . $t->node('n1')->dir . '/backups');
$t->done('... and a second repository', qw(backup setup --also --yes), "n1:$second");

upgrade('n1', 'n3');
$t->sql('primary', 'INSERT INTO t VALUES (99)');
$t->done('the first attempt has a row of its own', 'backup');
my $label = $t->listed->[0]{backups}[-1]{label};
second_has_backup('of the first attempt');
rename $second, "$second.away" or die "rename: $!\n";
my $last = $t->last_backup;
$t->done('the upgrade is rolled back', qw(upgrade --rollback --accept-data-loss --yes));
$t->wait_backup($last, 'a backup follows the rollback');
is($t->agreed->{postgresql}{kept}{node}, 'n1', 'the former primary is kept');
backs_up('on the old version again');
restores($UpgradeTest::old);
$t->done('the rollback is finished', qw(upgrade --finish --yes));
ok($t->wait_until(sub { $t->answer('primary', q{SELECT count(*) FROM pg_stat_replication
    WHERE state = 'streaming'}) eq '2' }, 120, 'two standbys'), 'n1 is a standby again');

upgrade('n2', 'n1');
backs_up('on the new version');
restores($UpgradeTest::new);

rename "$second.away", $second or die "rename: $!\n";
second_has_backup('although it has missed the rollback');
$t->done('the first attempt is restored', qw(restore --node n3 --to), $label);
is($t->in_copy('SELECT max(n) FROM t'), 99, '... with the row that the rollback has lost');
$t->refused('accepting that copy', qr/changed more than once/, qw(restore --accept --yes));
$t->cancel;

$t->done('the upgrade is finished', qw(upgrade --finish --yes));
ok($t->wait_healthy, 'the cluster is healthy');
backs_up('afterwards');
$t->done('n1 can hold a restored copy again', qw(restore --to latest --node n1));

# The disk of another cluster, with the same name and the old version, is mounted.
$t->foreign_stanza("/usr/lib/postgresql/$UpgradeTest::old/bin", $t->scratch('other'),
    "$second.foreign", 'sandbox');
rename $second, "$second.away" or die "rename: $!\n";
rename "$second.foreign", $second or die "rename: $!\n";
my $info = slurp("$second/backup/sandbox/backup.info");
for my $job (qw(full test)) {
	my ($exit, undef, $error) = $t->ctl('backup', $job, '--also');

	is($exit, 4, "backup $job fails in the stanza of another cluster");
	like($error =~ s/\s+/ /gr, qr/of another database.*new --stanza/, '... and says what to do');
}
$t->done('a new stanza is set up', qw(backup setup --also --yes --stanza anew), "n1:$second");
second_has_backup('in the new stanza');
is(slurp("$second/backup/sandbox/backup.info"), $info, 'the other stanza is unchanged');

done_testing();
