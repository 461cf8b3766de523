# 703: backups go on across a major upgrade.  A time before it and a time after it
# are restored, and accepting the earlier copy returns to the old version.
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
use UpgradeTest qw(step);

my ($old, $new) = ($UpgradeTest::old, $UpgradeTest::new);
my $t = BackupTest->new(nodes => 2)->up;
my $second = $t->node('w1')->dir . '/second';
my %moment;

sub insert
{
	my ($n) = @_;

	$t->sql('primary', "INSERT INTO t VALUES ($n)");
	$moment{$n} = BackupTest::moment();
}

sub restores
{
	my ($n, $major) = @_;

	$t->done("the time after row $n is restored", 'restore', '--to', $moment{$n}, qw(--node n2));
	is($t->in_copy(q{SELECT current_setting('server_version_num')::int / 10000, max(n) FROM t}),
	    "$major|$n", "... on version $major");
}

sub wait_backup
{
	my ($major) = @_;

	ok($t->wait_until(sub {
		return 2 == grep { ($_->{major} // 0) == $major && $_->{kind} eq 'full' && $_->{restorable} }
		    map { $_->{backups}[-1] // {} } @{$t->listed};
	}, 120, 'a full backup'), "a full backup of version $major follows in each repository");
}

$t->sql('n1', 'CREATE TABLE t (n int)');
$t->done('backups are set up', 'backup', 'setup', 'w1:' . $t->node('w1')->dir . '/backups', '--yes');
$t->done('... with a second repository', qw(backup setup --yes --also), "w1:$second");
$t->wait_until(sub { time > 1 + $t->listed->[0]{backups}[-1]{taken_us} / 1e6 }, 10, 'the next second');
insert($_) for 1, 2;

step('the upgrade', sub {
	like($t->done('it succeeds', 'upgrade', '--to', $new, '--yes'),
	    qr/the way back is a restore/, '... with the backups as its way back') or return;
	wait_backup($new);
	$t->wait_until(sub { time > 1 + $t->listed->[0]{backups}[-1]{taken_us} / 1e6 }, 10,
	    'the next second');
	insert($_) for 3, 4;
	is(join(' ', map { $_->{major} } @{$t->listed->[0]{backups}}), "$old $new",
	    'the list has the backups of both versions');
	is(scalar @{$t->listed->[0]{windows}}, 2, '... and a gap between them');
	my $name = $t->answer('primary', 'SELECT pg_walfile_name(pg_switch_wal())');
	ok($t->wait_until(sub { () = glob "$second/archive/*/$new-*/*/$name-*" }, 60, $name),
	    'new WAL reaches the second repository');
	ok($t->wait_healthy, 'the cluster is healthy');
});

step('restores', sub {
	restores(3, $new);
	$t->cancel;
	restores(1, $old);
	$t->cancel;
	restores(2, $old);
	$t->refused('an upgrade beside the copy', qr/restored copy on n2/,
	    'upgrade', '--to', $new + 1);
});

step('the way back', sub {
	like($t->done('the copy is accepted', qw(restore --accept --yes)),
	    qr/every node returns to PostgreSQL $old/, '... with a word about the version');
	ok($t->wait_healthy, 'the cluster is healthy');
	is($t->answer($_, q{SELECT current_setting('server_version_num')::int / 10000, max(n) FROM t}),
	    "$old|2", "$_ is as it was before the upgrade") for 'n1', 'n2';
	wait_backup($old);
});

done_testing();
