# 737: a rewind by the WAL undoes and replays what is new in PostgreSQL 19.
#
# Group: upgrade
# Needs: root
# With: 19

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use ComparedPair;

my $t = ComparedPair->new(checksums => 1);

$t->sql('a', 'CREATE EXTENSION IF NOT EXISTS pg_visibility');
$t->sql('a', "CREATE TABLE $_ (id int PRIMARY KEY) WITH (autovacuum_enabled = off)",
    "INSERT INTO $_ SELECT generate_series(1, 5000)")
    for qw(read_a read_b packed_a packed_b);
$t->sql('a', 'CHECKPOINT');
$t->fork_timelines('a', 'b');
for my $name (qw(a b)) {
	$t->sql($name, "SELECT sum(id) FROM read_$name");
	cmp_ok($t->sql($name, "SELECT all_visible FROM pg_visibility_map_summary('read_$name')"),
	    '>', 0, "a query on $name sets bits of the visibility map");
	# REPACK switches logical decoding on, and the rest makes a multixact.
	$t->sql($name, "REPACK (CONCURRENTLY) packed_$name", 'BEGIN',
	    "SELECT FROM packed_$name WHERE id < 9 FOR SHARE", 'SAVEPOINT s',
	    "DELETE FROM packed_$name WHERE id < 5", 'COMMIT', 'CHECKPOINT');
}
$t->control('a', qw(-m immediate stop));

my ($exit, $said) = $t->stage_rewind('a', 'b');
is($exit, 0, 'the rewind is staged') or diag($said);
unlike($said, qr/all files are compared/, 'by the WAL');
is($t->install('a'), 0, 'it is installed');
$t->compare;

done_testing;
