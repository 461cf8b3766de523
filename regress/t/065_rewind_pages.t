# 065: tests what failover-copy's rewind fetches, and from where, on two servers
# without agents.  The rewound server must then be consistent without its
# source, and have exactly the source's rows and pages.  With
# EVERY_CALL=1, the rewind is killed at each of its calls instead of at a sample.
#
# Group: rejoin
# Needs: root
# With --all: every-version

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use DivergedPair;
use FailoverdTest qw(slurp);

my $t = DivergedPair->new;
my ($old, $new) = qw(a b);

sub make_table
{
	my ($name) = @_;

	return "CREATE TABLE $name " . ($name eq 't1' ? 'TABLESPACE space' : '')
	    . ' AS SELECT n, md5(n::text) AS t FROM '
	    . 'generate_series(1, 6000) AS n; '
	    . "CREATE INDEX ON $name (n)";
}

# Installs the stage, checks the result, and swaps the roles of the servers.
sub finish
{
	my $rows = $t->dump($new);

	is($t->install($old), 0, 'the stage is installed');
	$t->follow($old);
	ok($t->dump($old) eq $rows, 'without its source, the node has all rows');
	$t->control($old, 'stop');
	$t->follow($old, $new);
	is_deeply([ $t->different_pages($old, $new) ], [],
	    "its pages are the source's");
	($old, $new) = ($new, $old);
}

sub rewind
{
	my (%option) = @_;
	my ($exit, $said) = $t->stage_rewind($old, $new, %option);

	is($exit, 0, 'the rewind is staged') or diag($said);
	finish();
	return $said;
}

sub data_kb { return $_[0] =~ /^(\d+) of \d+ kB had to be sent/m ? $1 : 1e9 }

$t->sql($old, (map { make_table("t$_") } 0 .. 3),
    'CREATE UNLOGGED TABLE unlogged (n int)');

subtest 'a rewind that is killed at any step' => sub {
	$t->sql($old, 'CHECKPOINT', 'UPDATE t0 SET t = n');
	$t->fork_timelines($old, $new);
	$t->sql($old, 'UPDATE t1 SET t = 1 WHERE n % 9 = 2', 'DROP TABLE t2',
	    'CHECKPOINT');
	$t->sql($new, 'INSERT INTO unlogged SELECT generate_series(1, 100000)');
	$t->control($old, '-m', 'immediate', 'stop');
	my $before = $t->checksums($old);
	my $journal = $t->data($old) . '/pg_failoverd_stage/journal';
	my ($calls, $steps, $exit, $said) = (0, 0);

	do {
		$calls += $ENV{EVERY_CALL} ? 1 : 1 + int($calls / 6);
		($exit, $said) = $t->stage_rewind($old, $new, env => {
		    LD_PRELOAD => "$t->{home}/host.so",
		    HOST_SHIM_KILL_AT => $calls });
	} while ($exit == 137 && !-e $journal);
	ok(-e $journal && $calls > 20, 'a stage is complete after many kills')
	    or diag($said);
	note("the last attempt was allowed $calls calls");
	is_deeply($t->checksums($old), $before, 'no file has been touched');
	$steps++ while $t->install($old, $steps) == 137 &&
	    $steps + 1 < (() = slurp($journal) =~ /\n/g) - 1;
	cmp_ok($steps, '>', 10, 'the installation is killed after each step');
	finish();
};

subtest 'only the differences are fetched' => sub {
	$t->sql($old, make_table('t2')) if $t->sql($old,
	    "SELECT to_regclass('t2')") eq '';
	$t->sql($old, 'VACUUM', 'CHECKPOINT', 'UPDATE t0 SET t = n + 1');
	$t->fork_timelines($old, $new);
	$t->sql($old, 'UPDATE t1 SET t = 2 WHERE ctid = (SELECT min(ctid) FROM t1)');
	$t->sql($new, 'INSERT INTO unlogged SELECT generate_series(1, 100000)');
	$t->control($old, '-m', 'immediate', 'stop');
	for my $path (map { $t->data($_) . "/base/two\nlines" } $old, $new) {
		$t->must('touch', $path);
		like(($t->stage_rewind($old, $new))[1], qr/contains a line break/,
		    'a name that the journal cannot hold is refused');
		unlink $path or die "$path: $!\n";
	}
	my $said = rewind();
	cmp_ok(data_kb($said), '<', 200, 'a few pages') or diag($said);
	cmp_ok($said =~ /(\d+) kB of WAL/ ? $1 : 1e9, '<', 400,
	    'and none of the WAL from before the fork');
};

# Moves the WAL from before the last checkpoint away, as PostgreSQL may.
sub remove_old_wal
{
	my ($archive) = @_;

	$t->sql($old, 'UPDATE t0 SET t = 3', 'SELECT pg_switch_wal()',
	    'CHECKPOINT');
	my $first = $t->sql($old,
	    'SELECT redo_wal_file FROM pg_control_checkpoint()');
	$t->control($old, 'stop');
	$t->must('mkdir', '-p', $archive);
	$t->must('mv', (grep { m{/(\w{24})$} && $1 lt $first }
	    glob $t->data($old) . '/pg_wal/*'), $archive);
}

subtest 'WAL that only the archive has' => sub {
	my $conf = $t->scratch('rewind.conf');

	$t->sql($old, 'CHECKPOINT', 'SELECT pg_switch_wal()', 'UPDATE t1 SET t = 3');
	$t->fork_timelines($old, $new);
	remove_old_wal("$t->{home}/archive");
	open my $file, '>', $conf or die "$conf: $!\n";
	print $file "restore_command = 'cp $t->{home}/archive/%f %p && echo %f Hush1'\n";
	close $file or die "$conf: $!\n";
	my $said = rewind(conf => $conf);
	unlike($said, qr/all files are compared/, 'is restored');
	like($said, qr/^\w{24} \*\*\*$/m, "... and the command's output comes without its secrets");
};

subtest 'WAL that nobody has' => sub {
	$t->fork_timelines($old, $new);
	remove_old_wal("$t->{home}/lost");
	like(rewind(), qr/compared, because this node no longer has the WAL/,
	    'all files are compared');
};

subtest 'more WAL since the fork than data' => sub {
	$t->fork_timelines($old, $new);
	$t->sql($old, 'DELETE FROM t0');
	$t->control($old, '-m', 'immediate', 'stop');
	$t->sql($new, (q{SELECT pg_logical_emit_message(true, 'x', 'x'), }
	    . 'pg_switch_wal()') x 60);
	my $said = rewind();
	like($said, qr/because the WAL since the fork is larger/,
	    'all files are compared');
	cmp_ok($said =~ /(\d+) kB of WAL/ ? $1 : 1e9, '<', 2048,
	    'and that WAL is not fetched');
};

subtest 'a disk with little room' => sub {
	$t->sql($old, 'INSERT INTO t0 SELECT generate_series(1, 9)', 'CHECKPOINT');
	$t->fork_timelines($old, $new);
	$t->sql($old, 'DELETE FROM t0');
	$t->control($old, '-m', 'immediate', 'stop');
	$t->sql($new, (q{SELECT pg_logical_emit_message(true, 'x', 'x'), }
	    . 'pg_switch_wal()') x 18);
	$t->leave_free($old, 2);
	my ($exit, $said) = $t->stage_rewind($old, $new);
	is($exit, 1, 'with 2 MB free, the rewind is refused');
	like($said, qr/No space left on device: [34] MB more must be free/,
	    'with the room that is missing');
	unlike($said, qr/fetching/, 'before anything is fetched');
	$t->leave_free($old, 12);
	like(rewind(), qr/because there is no room for the WAL since the fork/,
	    'room for the differences is enough');
};

done_testing;
