# 047: the archive_mode of a new cluster costs a switchover little.  The WAL file is
# nearly full at the stop, and nobody waits for an archiver that keeps nothing.
#
# Group: faults
# With --all: 13 18

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);

my $t = FailoverdTest->new(nodes => 3)->up;
$t->wait_sync(qw(n2 n3)) or die "the standbys do not count\n";
my $bin = $t->sql('n1', q{SELECT setting FROM pg_config WHERE name = 'BINDIR'});
my ($postmaster) = $t->node('n1')->pids('postmaster');
my ($archiver) = grep { slurp("/proc/$_/cmdline") =~ /: archiver/ } $t->node('n1')->postgres_pids;

$t->sql('n1', 'SELECT pg_switch_wal()', 'CREATE TABLE t AS SELECT 1 AS i');
my $file = $t->sql('n1', 'SELECT pg_walfile_name(pg_current_wal_lsn())');
$t->sql('n2', q{SELECT pg_create_physical_replication_slot('keep', true)});

# The postmaster cannot exit while its archiver is suspended.
kill STOP => $archiver or die "there is no archiver\n";
like($t->ctl_text(qw(switchover n2 --yes --no-wait)), qr/^0 /, 'a switchover begins');
ok($t->wait_until(sub { defined $t->psql('n2', 'INSERT INTO t VALUES (2)') }, 60, 'a commit'),
    'the next primary commits');
like(slurp("/proc/$postmaster/stat"), qr/\) [^Z] /, '... before the old one has exited');
kill CONT => $archiver;

my (undef, $records) = $t->run({}, "$bin/pg_waldump", '--rmgr=XLOG',
    $t->node('n2')->data_dir . "/pg_wal/$file");
my ($switch) = $records =~ m{lsn: 0/([0-9A-F]+),.*desc: SWITCH} or die "no switch:\n$records";
cmp_ok(2**24 - hex($switch) % 2**24, '<', 500_000, 'the shutdown has padded little of its WAL file');

ok($t->wait_healthy, 'the old primary follows');
is($t->answer('n1', 'SELECT count(*) FROM t'), 2, '... and has both rows');

done_testing;
