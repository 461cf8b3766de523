# 067: both sides of a fork run random statements, and the power fails at random
# moments of the rewind.  The rewound server must then equal its source.
# REWIND_SEED is the first seed, and REWIND_RUNS the number of seeds.
#
# Group: rejoin
# Needs: root e2fsprogs
# With --all: every-version

use strict;
use warnings;

use File::Path qw(remove_tree);
use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use ComparedPair;
use FailoverdTest qw(slurp);

use constant FORKS => 2;

my ($t, $by_wal);

sub one_of { return $_[rand @_] }
sub some_rows { return 'id % ' . (2 + int rand 40) . ' = 1' }
sub insert { return ComparedPair::insert($_[0], one_of(3, 200, 3000)) }

sub tablespace
{
	return one_of(split ' ', $t->sql($_[0], 'SELECT spcname FROM '
	    . 'pg_tablespace WHERE oid <> 1664 ORDER BY 1'));
}

# Each gets a table, and returns statements for any database.
my @table_changes = (
	\&insert, \&insert,
	sub { "UPDATE $_[0] SET amount = amount + 1 WHERE " . some_rows() },
	sub { "DELETE FROM $_[0] WHERE " . some_rows() },
	sub { "COPY $_[0] (id) FROM PROGRAM 'seq 3000'" },
	sub { "UPDATE $_[0] SET label = (SELECT string_agg(md5(i::text), '') "
	    . 'FROM generate_series(1, 300) AS i) WHERE id = 2' },
	sub { "SELECT sum(amount) FROM $_[0]" },
	sub { one_of('VACUUM', 'VACUUM FREEZE', 'REINDEX TABLE') . " $_[0]" },
	sub { 'VACUUM FULL ' . one_of($_[0], 'pg_class', 'pg_authid') },
	sub { ("TRUNCATE $_[0]", insert($_[0])) },
	# The file is truncated, and then grows again.
	sub { ("DELETE FROM $_[0] WHERE ctid > '(3,0)'", "VACUUM $_[0]",
	    insert($_[0])) },
	sub { "DROP TABLE $_[0]; " . ComparedPair::create_table($_[0],
	    one_of(sort keys %ComparedPair::INDEXES)) },
	# This makes a multixact.
	sub { ('BEGIN', "SELECT FROM $_[0] WHERE id < 9 FOR SHARE", 'SAVEPOINT s',
	    "DELETE FROM $_[0] WHERE id < 5", one_of(qw(COMMIT ROLLBACK))) },
	sub { "ALTER TABLE $_[0] SET " . one_of(qw(LOGGED LOGGED UNLOGGED)) },
);

sub replace_tablespace
{
	my $create = "CREATE TABLESPACE extra LOCATION '$ComparedPair::DISK/"
	    . one_of(1, 2) . q{'};

	return ((map { "ALTER TABLE t$_ SET TABLESPACE pg_default" } 0 .. 2),
	    'DROP TABLESPACE IF EXISTS extra', $create,
	    'ALTER TABLE t1 SET TABLESPACE extra');
}

sub prepare_or_finish
{
	my ($name) = @_;
	my $id = one_of(1, 2);

	return $t->sql($name, "SELECT 1 FROM pg_prepared_xacts WHERE gid = '$id'") ?
	    one_of(qw(COMMIT ROLLBACK)) . " PREPARED '$id'" :
	    ('BEGIN', "INSERT INTO payments VALUES ($id)",
	    "PREPARE TRANSACTION '$id'");
}

# Each gets the server, and returns statements for the database "postgres".
my @server_changes = (
	(\&prepare_or_finish, sub { 'CHECKPOINT' }) x 3, \&replace_tablespace,
	sub { 'ALTER TABLE t2 SET TABLESPACE ' . tablespace($_[0]) },
	sub { 'ALTER DATABASE shop SET TABLESPACE ' . one_of(qw(space pg_default)) },
	sub { ('DROP DATABASE IF EXISTS twin', 'CREATE DATABASE twin TEMPLATE shop '
	    . one_of('', $t->{file_copy})) },
	sub { 'DROP DATABASE IF EXISTS twin' },
	sub { 'SELECT pg_switch_wal()' },
);

sub change
{
	my ($name) = @_;

	for (1 .. one_of(2, 6, 15)) {
		my ($database, @statements) = rand() < 0.35 ?
		    ('postgres', one_of(@server_changes)->($name)) :
		    (one_of($t->databases($name)),
		    one_of(@table_changes)->('t' . int rand 3));

		note("$name/$database: $_") for @statements;
		$t->sql("$name/$database", @statements);
	}
}

# Lets both servers go on from one OID, so that their new files have one name.
sub align_oids
{
	my $oid = $t->sql('b', 'SELECT lo_create(0)');

	$t->sql('a', q{SELECT count(pg_nextoid('pg_am', 'oid', 'pg_am_oid_index')) }
	    . "FROM generate_series(lo_create(0)::int + 1, $oid)");
}

sub rewind_with_power_cuts
{
	my $journal = $t->data('a') . '/pg_failoverd_stage/journal';
	my ($cut_early, $calls, $share) = (rand() < 0.5, int 3000**rand, rand);
	my ($exit, $said) = (0, '');

	if ($cut_early) {
		(undef, $said) = $t->stage_rewind('a', 'b', env => {
		    LD_PRELOAD => "$t->{home}/host.so",
		    HOST_SHIM_KILL_AT => $calls });
		$t->cut_power;
	}
	($exit, $said) = $t->stage_rewind('a', 'b') if !-e $journal;
	is($exit, 0, 'the rewind is staged') or diag($said);
	note($said =~ /(all files are compared.*)/ ? $1 : 'rewound by the WAL');
	$by_wal++ if $said !~ /all files are compared/;
	my $steps = slurp($journal) =~ tr/\n// - 1;
	is($t->install('a', int $share * $steps), 137,
	    'the power fails during the installation');
	$t->cut_power;
	is($t->install('a'), 0, '... which is then completed');
	$t->cut_power;
}

my $first = $ENV{REWIND_SEED} // 1;
for my $seed ($first .. $first + ($ENV{REWIND_RUNS} // 3) - 1) {
	subtest "seed $seed" => sub {
		$t = ComparedPair->new(checksums => $seed % 2);
		srand $seed;
		for (1 .. FORKS) {
			change('a');
			$t->fork_timelines('a', 'b');
			align_oids() if rand() < 0.5;
			change($_) for qw(a b);
			$t->control('a', '-m', one_of(qw(immediate immediate fast)),
			    'stop');
			rewind_with_power_cuts();
			$t->compare;
		}
	} or last;
	$t->shut_down;
	remove_tree($t->{home});
}
ok($by_wal, 'not every rewind has compared all files') if !$ENV{REWIND_SEED};

done_testing;
