# 787: reads and copies raise no false alarm while tables are written, truncated
# and dropped.
#
# Group: faults

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest;

my $t = FailoverdTest->new(nodes => 2)->up;

# Tiny buffers make PostgreSQL write its pages all the time.
like($t->ctl_text(qw(config set shared_buffers=1MB verify_rate=1GB)), qr/^0 /, 'settings');
like($t->ctl_text(qw(restart --yes), $_), qr/^0 /, "$_ restarts") for qw(n2 n1);
$t->wait_healthy or die "not healthy\n";
my $primary = $t->primary;
my $standby = $primary eq 'n1' ? 'n2' : 'n1';

$t->sql($primary, 'CREATE TABLE hot AS SELECT generate_series(1, 40000) n', 'CREATE TABLE stop ()');
my $writer = fork // die "$!\n";
if ($writer == 0) {
	$t->psql($primary, q{DO $$ BEGIN WHILE NOT EXISTS (SELECT FROM stop) LOOP
	    UPDATE hot SET n = n + 1 WHERE n % 50 = 0 OR random() < 0.01;
	    CREATE TABLE brief AS TABLE hot; COMMIT; TRUNCATE brief; COMMIT;
	    DROP TABLE brief; COMMIT; PERFORM pg_sleep(0.1); END LOOP; END $$}, 300);
	require POSIX;
	POSIX::_exit(0);
}
$t->wait_until(sub { $t->sql($primary, 'SELECT sum(n) > 800020000 FROM hot') eq 't' }, 60, 'the writer');
like($t->ctl_text('verify'), qr/^0 /, "read $_ finds nothing") for 1 .. 2;
like($t->ctl_text('reclone', $standby, '--yes'), qr/^0 /, 'a copy takes every page');
$t->wait_healthy or die "not healthy\n";
like($t->ctl_text('verify', $standby), qr/^0 /, 'and its pages verify');
is(waitpid($writer, 1), 0, 'the writer was at work all the time');
$t->sql($primary, 'INSERT INTO stop DEFAULT VALUES');
waitpid $writer, 0;

sub
file_of
{
	my ($query) = @_;

	return $t->node($primary)->data_dir . '/' . $t->sql($primary, $query);
}

$t->sql($primary, 'ALTER DATABASE postgres SET allow_in_place_tablespaces = on',
    "CREATE TABLESPACE space LOCATION ''",
    'CREATE DATABASE closed ALLOW_CONNECTIONS false', 'CREATE DATABASE other',
    'CREATE TABLE parted (n serial PRIMARY KEY, s text) PARTITION BY LIST (n)',
    q{DO $$ BEGIN FOR i IN 1..300 LOOP EXECUTE format('CREATE TABLE part%s PARTITION OF parted
    FOR VALUES IN (%1$s) TABLESPACE space', i); COMMIT; END LOOP; END $$},
    'CREATE UNLOGGED TABLE unlogged (n serial PRIMARY KEY)', 'CREATE INDEX ON hot USING hash (n)',
    'VACUUM hot', 'DELETE FROM hot', 'VACUUM hot', 'VACUUM FULL pg_class, pg_database',
    'CREATE MATERIALIZED VIEW unfilled AS SELECT 1 n WITH NO DATA', 'CREATE INDEX ON unfilled (n)',
    'CREATE TABLE gone AS SELECT 1', 'CREATE TABLE long AS SELECT 1', 'CHECKPOINT');
like($t->ctl_text('verify'), qr/^0 /, 'all kinds of relations verify');
like($t->ctl_text(qw(pause --yes)), qr/^0 /, 'a pause keeps the primary from handing over');

unlink file_of("SELECT pg_relation_filepath('gone')") or die "$!\n";
like($t->ctl_text('verify', $primary), qr/^1 .*table public.gone .*is missing/, 'but a file that is lost is found');
$t->sql($primary, 'DROP TABLE gone');
ok($t->wait_no_finding('page_checksums'), 'until its table is dropped');

open my $segment, '>', file_of("SELECT pg_relation_filepath('long') || '.1'") or die "$!\n";
print $segment "\0" x 8192;
close $segment or die "$!\n";
like($t->ctl_text('verify', $primary), qr/^1 .*table public.long .*incomplete/, 'so is a short segment before another');
$t->sql($primary, 'DROP TABLE long');
ok($t->wait_no_finding('page_checksums'), 'for as long');

unlink file_of("SELECT 'base/' || oid || '/pg_filenode.map' FROM pg_database WHERE datname = 'other'")
    or die "$!\n";
like($t->ctl_text('verify', $primary), qr/^[1-9].*could not look .* database "other"/, 'a database does not answer');
like($t->wait_finding('proof_missing', $primary)->{text}, qr/pg_filenode.map/, 'which is a finding');
$t->sql($primary, 'DROP DATABASE other');
like($t->ctl_text('verify', $primary), qr/^0 /, 'until a read succeeds');

done_testing;
