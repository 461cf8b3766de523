# ComparedPair.pm - a DivergedPair in which "a" diverges, is rewound, is compared
# with "b", and becomes the primary again.  The disks of "a" can lose power.

package ComparedPair;

use strict;
use warnings;

use Test::More;

use DivergedPair;
use VolatileDisk;

our @ISA = ('DivergedPair');

# A server's working directory is its data directory, so this one path leads to
# another disk for each server.  It has the directories 1 and 2 for tablespaces.
our $DISK = '/proc/self/cwd/.disk';

# Each kind of index, its column, and a condition that it can answer.
our %INDEXES = (
	btree => [ 'id', 'id BETWEEN 50 AND 900' ],
	hash => [ 'label', q{label = '17'} ],
	gin => [ 'tags', q{tags && '{3}'} ],
	gist => [ 'span', 'span @> 400' ],
	spgist => [ 'spot', 'spot << point(0, 0)' ],
	brin => [ 'amount', 'amount < 300' ],
);

sub insert
{
	my ($table, $count) = @_;

	return "INSERT INTO $table SELECT i, i % 40, ARRAY[i % 7, i % 90], "
	    . 'int4range(i, i + 30), point(hashint4(i), hashint4(i + 1)), i '
	    . "FROM generate_series(1, $count) AS i";
}

sub create_table
{
	my ($table, @kinds) = @_;

	return join '; ', "CREATE TABLE $table (id int, label text, tags int[], "
	    . 'span int4range, spot point, amount int, number serial)',
	    insert($table, 1000),
	    map { "CREATE INDEX ON $table USING $_ ($INDEXES{$_}[0])" } @kinds;
}

# The databases "postgres" and "shop" have the tables t0 to t2.
sub new
{
	my ($class, %option) = @_;
	my $t = $class->SUPER::new(%option);
	my @kinds = sort keys %INDEXES;

	for my $data (map { $t->data($_) } qw(a b)) {
		$t->must('mkdir', '-p', "$data.disk/1", "$data.disk/2");
		$t->must('ln', '-s', "$data.disk", "$data/.disk");
	}
	$t->{file_copy} = $t->sql('a', 'SHOW server_version_num') >= 150000 ?
	    'STRATEGY file_copy' : '';
	$t->sql('a', 'CREATE EXTENSION amcheck', 'CREATE EXTENSION pg_visibility',
	    (map { create_table("t$_", @kinds[$_, $_ + 3]) } 0 .. 2),
	    'CREATE TABLE payments (n int)', 'VACUUM',
	    "CREATE DATABASE shop TEMPLATE postgres $t->{file_copy}");
	$t->control('a', 'stop');
	$t->configure($_, 'fsync = on') for qw(a b);
	for my $path ($t->data('a'), $t->data('a') . '.disk') {
		rename $path, "$path.first" and mkdir $path or die "$path: $!\n";
		push @{$t->{disks}}, VolatileDisk->new($t, $path, 600);
		$t->must('sh', '-ec', 'cp -a "$0.first/." "$0"; rm -r "$0.first"; '
		    . 'sync -f "$0"', $path);
	}
	$t->start_server('a');
	return $t;
}

# VolatileDisk runs its commands as root through this method.
sub run_ok
{
	my ($t, $timeout, @argv) = @_;
	my ($exit, $out, $err) = $t->run({ timeout => $timeout }, @argv);

	die "@argv: exit $exit\n$out$err" if $exit != 0;
}

# The lock file may come back, but its process ID means nothing after a reboot.
sub cut_power
{
	my ($t) = @_;

	$_->lose_unsynced_writes for @{$t->{disks}};
	unlink $t->data('a') . '/postmaster.pid';
}

sub databases
{
	my ($t, $name) = @_;

	return split ' ', $t->sql($name,
	    'SELECT datname FROM pg_database WHERE NOT datistemplate ORDER BY 1');
}

# Writes to each table, and checks its indexes and its visibility map.
sub check_database
{
	my ($t, $database) = @_;
	my @tables = qw(t0 t1 t2);
	my $counts = 'SELECT ' . join ', ', map {
		my $table = $_;
		map { "(SELECT count(*) FROM $table WHERE $_->[1])" } values %INDEXES;
	} @tables;

	is($t->sql("a/$database", (map { insert($_, 300) } @tables),
	    'SET jit = off', 'SET enable_seqscan = off', $counts),
	    $t->sql("a/$database", 'SET enable_indexscan = off',
	    'SET enable_bitmapscan = off', $counts),
	    "$database takes rows, and its indexes find them");
	is($t->sql("a/$database", q{DO 'BEGIN PERFORM bt_index_check(oid, true) }
	    . q{FROM pg_class WHERE relam = 403 AND relpages > 1; END'},
	    map { "SELECT blkno FROM pg_visibility('$_') WHERE all_visible > "
	    . 'pd_all_visible' } @tables), '', '... and its maps are right');
}

# Compares "a", whose stage is installed, with "b", and switches over to it.
sub compare
{
	my ($t) = @_;
	my @transactions = ('TABLE pg_prepared_xacts ORDER BY gid',
	    'SELECT n, pg_xact_commit_timestamp(xmin) FROM payments');
	my $wanted = $t->sql('b', @transactions);

	$t->follow('a');
	is_deeply([ split /\n/, $t->dump('a') ], [ split /\n/, $t->dump('b') ],
	    'without its source, the node has the same rows');
	$t->control('a', '-m', 'immediate', 'stop');
	$t->cut_power;
	$t->follow('a', 'b');
	is(join("\n", $t->different_pages('a', 'b')), '', '... and the same pages');
	$t->control('b', 'stop');
	$t->control('a', 'promote');
	$t->follow('b', 'a');
	is($t->sql('a', 'CHECKPOINT', @transactions), $wanted,
	    'as the primary, it has the same transactions');
	$t->check_database($_) for $t->databases('a');
}

1;
