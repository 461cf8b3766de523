# 046: a standby that was down during two promotions within one WAL file catches
# up by streaming.
#
# Group: faults

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest;

my $t = FailoverdTest->new(nodes => 5)->up;
$t->wait_sync(qw(n2 n3 n4 n5)) or die "the standbys do not count\n";
is($t->sql('n1', 'SHOW archive_mode'), 'on', 'a promotion renames the last WAL file');
$t->sql('n1', 'CREATE TABLE t AS SELECT 1 AS i');
$t->wait_until(sub { $t->psql('n5', 'TABLE t') }, 60, 'n5 to have the table')
    or die "n5 is behind\n";
my $file = $t->sql('n1', 'SELECT pg_walfile_name(pg_current_wal_lsn())');
$t->kill9('n5', 'host');
$t->sql('n1', 'INSERT INTO t VALUES (2)');

# The first primary stays down, because a rewind would mark its WAL as archived.
my ($primary, @standbys) = qw(n1 n2 n3 n4);
for my $part (qw(host postmaster)) {
	my $epoch = $t->status->{epoch};

	$t->wait_sync(@standbys) or die "the standbys do not count\n";
	$t->kill9($primary, $part);
	$primary = $t->wait_status(sub { $_[0]{primary} && $_[0]{epoch} > $epoch }, 120,
	    'another epoch')->{primary};
	@standbys = grep { $_ ne $primary } qw(n2 n3 n4);
}
$t->wait_sync(@standbys) or die "the standbys do not count\n";
is($t->sql($primary, 'SELECT pg_walfile_name(pg_current_wal_lsn())'),
    '00000003' . substr($file, 8), 'the third timeline begins in the same WAL file');
$t->sql($primary, 'INSERT INTO t VALUES (3)');

my $version = $t->node('n5')->data_dir . '/PG_VERSION';
my $changed = (stat $version)[10];
$t->start('n5');
ok($t->wait_until(sub { ($t->psql('n5', 'SELECT count(*) FROM t') // 0) == 3 }, 60,
    'n5 to catch up'), 'the standby catches up');
is((stat $version)[10], $changed, '... without a new clone');

done_testing;
