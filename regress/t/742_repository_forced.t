# 742: after force-quorum the survivor goes on with the repository, although the
# lost side had a timeline that it never saw.  When that side returns, it leaves
# the repository alone.  A survivor that was the primary keeps the repository too.
#
# Group: backup
# Needs: pgbackrest

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use File::Find qw(find);
use Test::More;

use BackupTest;

my $t = BackupTest->new(nodes => 3)->up;
my $place = $t->scratch('backups');
my $other = qr/another cluster writes to stanza/;

sub files
{
	my @all;

	find(sub { push @all, $File::Find::name if -f }, $place);
	return [ sort @all ];
}

$t->done('backups are set up', qw(backup setup --test off --yes), $place);
$t->wait_healthy or die "the cluster is not healthy\n";
my $primary = $t->primary;
my ($survivor, $lost) = map { $t->node($_) } grep { $_ ne $primary } $t->data_nodes;
my @side = ($primary, $lost->name, 'w1');

$survivor->kill9('host');
ok($t->wait_until(sub {
	return $lost->said('switchover', $lost->name, '--yes') =~ /^exit 0/;
}, 90, 'a switchover'), 'a switchover, while a standby is off');
like($lost->said('backup'), qr/^exit 0/, '... and a backup');
$t->kill9($_, 'host') for @side;

$survivor->start;
ok($t->wait_until(sub {
	return $survivor->said(qw(force-quorum --yes --cluster sandbox)) =~ /^exit 0/;
}, 90, 'force-quorum'), 'that standby is forced');
like($survivor->said('backup'), qr/^exit 0/, '... and takes a backup');
$survivor->kill9('host');

my $before = files();
$t->node($_)->start for @side;
$t->wait_until(sub {
	return grep { defined $t->node($_)->psql('CREATE TEMPORARY TABLE t (); '
	    . 'SELECT pg_switch_wal()', 5) } $primary, $lost->name;
}, 90, 'a commit on the lost side') or die "no commit\n";
ok($t->wait_until(sub { $lost->said('status') =~ $other }, 90, 'a warning'),
    'the lost side returns, and says that it has lost the stanza');
is_deeply(files(), $before, '... to which it writes nothing');

$t->kill9($_, 'host') for @side;

subtest 'the survivor was the primary' => sub {
	$t = BackupTest->new(nodes => 3)->up;
	$place = $t->scratch('backups');
	$t->done('backups are set up', qw(backup setup --test off --yes), $place);
	$t->wait_healthy or die "the cluster is not healthy\n";
	$survivor = $t->node($t->primary);
	$survivor->psql('CREATE TABLE kept ()') // die "could not write\n";
	my $next = sprintf '%08X.history', 1 + hex $survivor->psql(
	    'SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)');

	$survivor->kill9('host');
	ok($t->wait_until(sub { grep { /\Q$next\E$/ } @{ files() } }, 90, 'a failover'),
	    'the other side archives a new timeline');
	$t->kill9($_, 'host') for grep { $_ ne $survivor->name } $t->data_nodes, 'w1';
	$survivor->start;
	ok($t->wait_until(sub {
		return $survivor->said(qw(force-quorum --yes --cluster sandbox))
		    =~ /^exit 0.*restarts on a new timeline/;
	}, 90, 'force-quorum'), 'the former primary is forced, and says that it restarts');
	cmp_ok(hex($survivor->psql("SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8) "
	    . "FROM pg_class WHERE relname = 'kept'")), '>', 16, '... on a newer timeline');
	like($survivor->said('backup'), qr/^exit 0/, '... and takes a backup');
};

done_testing;
