# 783: a history file that a test copy has left in the user's archive misleads
# neither a promotion nor a clone.  Nor does one that a standby has without its WAL.
#
# Group: faults
# With --all: every-version

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);

my $t = FailoverdTest->new(nodes => 2)->up('--witnesses', 1);
my $archive = $t->scratch('archive');

sub
plant
{
	my ($timeline, $parent) = @_;
	my $lsn = $t->sql('primary', 'SELECT pg_current_wal_lsn()');

	open my $file, '>', sprintf('%s/%08X.history', $archive, $timeline) or die "$archive: $!\n";
	print $file "$parent\t$lsn\tno recovery target specified\n";
	return close $file;
}

mkdir $archive or die "$archive: $!\n";
chown +(getpwnam $t->{user})[2, 3], $archive;
like($t->ctl_text(qw(config set --yes), "archive_command=test ! -f $archive/%f && cp %p $archive/%f",
    "restore_command=cp $archive/%f %p"), qr/^0 /, 'the cluster has an archive');
$t->sql('primary', 'CREATE TABLE t AS SELECT 1 n');
plant($_, 1) for 2, 3;

my $n3 = $t->bare_host('n3');

like($t->ctl_text('clone-standby', $n3->ssh_target, '--name', 'n3', $n3->place, '--data-dir', $n3->data_dir),
    qr/^0 /, 'a clone stays on the timeline of the cluster');
$t->wait_healthy or die "not healthy\n";
$t->node('n1')->kill9('host');
ok($t->wait_until(sub { defined $t->psql('primary', 'INSERT INTO t VALUES (2)', 5) }, 60, 'a commit'), 'a failover');
like($t->sql('primary', 'SELECT pg_walfile_name(pg_switch_wal())'), qr/^00000004/, 'takes the first free timeline');
ok($t->wait_until(sub { my @files = glob "$archive/00000004????????????????"; @files }, 60, 'the archiver'),
    'whose WAL is archived');
$t->node('n1')->start;
ok($t->wait_healthy, 'the old primary rejoins');

my $primary = $t->node($t->status->{primary});
my $history = slurp($primary->data_dir . '/pg_wal/00000004.history');

for my $node (grep { $_->name ne $primary->name } map { $t->node($_) } qw(n1 n2 n3)) {
	my $path = $node->data_dir . '/pg_wal/00000005.history';

	open my $file, '>', $path or die "$path: $!\n";
	print $file "${history}4\tFF/0\tno recovery target specified\n";
	close $file or die "$path: $!\n";
	chown +(getpwnam $t->{user})[2, 3], $path;
}
$primary->kill9('host');
ok($t->wait_until(sub { defined $t->psql('primary', 'INSERT INTO t VALUES (3)', 5) }, 180, 'a commit'),
    'a standby takes over although all of them follow a timeline without WAL');
is($t->sql('primary', 'SELECT count(DISTINCT n) FROM t'), 3, 'it has all rows');
$primary->start;
ok($t->wait_healthy, 'all nodes follow it');

done_testing;
