# 068: the cases of rewind_rule.h in which the pages that the diverged WAL names
# are not enough, on two servers without agents.
#
# Group: rejoin
# Needs: root e2fsprogs
# With --all: every-version

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use ComparedPair;
use FailoverdTest qw(slurp);
use StopPoint;

my $t = ComparedPair->new(group_access => 1);
my $data = $t->data('a');

sub diverge
{
	my (@statements) = @_;

	$t->fork_timelines('a', 'b');
	my $result = $t->sql('a', 'DELETE FROM t0 WHERE id = 1', @statements);
	$t->control('a', '-m', 'immediate', 'stop');
	return $result;
}

# Stages a rewind, and returns why all files were compared, or "".
sub stage
{
	$t->must('rm', '-rf', "$data/pg_failoverd_stage");
	my ($exit, $said) = $t->stage_rewind('a', 'b');

	die $said if $exit != 0;
	return $said =~ /all files are compared, because (.*)/ ? $1 : '';
}

sub finish
{
	is($t->install('a'), 0, 'the stage is installed');
	$t->cut_power;
	$t->compare;
}

sub new_tablespace
{
	my ($name, $directory, $table) = @_;

	return ("CREATE TABLESPACE $name LOCATION '$ComparedPair::DISK/$directory'",
	    "ALTER TABLE $table SET TABLESPACE $name");
}

sub prepare
{
	return ('SELECT txid_current()', 'BEGIN', 'INSERT INTO payments VALUES (1)',
	    "PREPARE TRANSACTION '$_[0]'", 'CHECKPOINT');
}

subtest 'what needs no comparison of all files' => sub {
	my $grow = ComparedPair::insert('t2', 20000);

	diverge($grow, new_tablespace('lost', 1, 't1'), 'CHECKPOINT');
	$t->sql('b', new_tablespace('kept', 1, 't0'),
	    "CREATE DATABASE twin TEMPLATE shop $t->{file_copy}", prepare('one'));
	is(stage(), '', 'an SP-GiST index, a directory of two tablespaces, '
	    . 'an unchanged template and a prepared transaction');
	finish();
	is($t->sql('a', $grow, 'TRUNCATE t2', 'DROP DATABASE twin',
	    q{COMMIT PREPARED 'one'}, 'TABLE payments'), 1,
	    'the index grows, and the transaction commits');
	is($t->must('find', (map { "$data/$_" } qw(base global pg_wal pg_xact .disk/)),
	    '!', '-perm', '-g=r'), '', 'the group can read every file');
};

subtest 'WAL whose replay reads other files' => sub {
	diverge();
	$t->sql('b', "CREATE DATABASE twin TEMPLATE shop $t->{file_copy}");
	$t->sql('b/shop', ComparedPair::insert('t0', 2000), 'CHECKPOINT');
	like(stage(), qr/template/, 'a template has changed');
	finish();

	$t->sql('a', 'DROP DATABASE twin');
	diverge();
	$t->sql('b', 'ALTER TABLE t0 SET TABLESPACE space', 'DROP TABLESPACE kept',
	    new_tablespace('again', 1, 't0'));
	like(stage(), qr/tablespace was dropped/, 'a tablespace is created again');
	finish();
};

subtest 'a database moves before and during a comparison' => sub {
	my $log = "$t->{home}/copy.log";

	diverge();
	$t->sql('b', 'ALTER DATABASE shop SET TABLESPACE space');
	my $point = StopPoint->in_directory($t, $data, 'copy-backup-begun');
	$t->must('env', '-C', $data, 'sh', '-c', '("$@"; echo "exit $?") >"$0" 2>&1 &',
	    $log, "$t->{home}/failover-copy", '-D', $data, '-w', 'none',
	    $t->conninfo('b'));
	$point->wait_reached;
	$t->sql('b', 'ALTER DATABASE shop SET TABLESPACE pg_default');
	$point->release;
	$t->wait_until(sub { slurp($log) =~ /^exit/m }, 60, 'the end of the copy');
	like(slurp($log), qr/compared again, because a database was moved.*exit 0/s,
	    'the comparison is repeated');
	finish();
};

sub flip_bit
{
	my ($path, $offset) = @_;
	my $byte = substr slurp($path), $offset, 1;

	open my $file, '+<:raw', $path or die "$path: $!\n";
	seek $file, $offset, 0;
	print $file $byte ^ "\x40";
	close $file or die "$path: $!\n";
}

subtest 'one wrong bit in the diverged WAL' => sub {
	my $message = q{pg_logical_emit_message(true, 'test', repeat('-', 20000))};
	my ($name, $end) = diverge("SELECT $message", 'SELECT pg_switch_wal()',
	    "SELECT * FROM pg_walfile_name_offset($message)",
	    q{SELECT pg_logical_emit_message(true, 'test', '')}) =~ /(\w{24})\|(\d+)/;
	my %offsets = ("a segment's header" => 9, 'an earlier page' => $end - 15000,
	    "the last page's header" => $end - $end % 8192 + 8,
	    'a record in the last page' => $end + 26, 'its length' => $end + 1);

	is(stage(), '', 'the sound WAL is relied on');
	for my $place (sort keys %offsets) {
		flip_bit("$data/pg_wal/$name", $offsets{$place});
		like(stage(), qr/damaged/, "damage is found in $place");
		flip_bit("$data/pg_wal/$name", $offsets{$place});
	}
	finish();
};

subtest 'a new copy beside the files of a dropped tablespace' => sub {
	my ($copy, $places) = ($t->data('b'), "$t->{home}/places");
	my $recorded = $t->must('find', "$copy/pg_tblspc", '-type', 'l', '-printf',
	    '%f %l\n');

	$t->control('b', 'stop');
	$t->must('sh', '-c', 'printf %s "$1" >"$2"; rm -r "$0"/*', $copy, $recorded,
	    $places);
	$t->sql('a', 'ALTER TABLE t0 SET TABLESPACE space', 'DROP TABLESPACE again',
	    new_tablespace('third', 1, 't0'),
	    q{SELECT pg_create_physical_replication_slot('b', true)});
	$t->must('env', '-C', $copy, "$t->{home}/failover-copy", '-D', $copy, '-S',
	    'b', '-P', $places, $t->conninfo('a'));
	$t->follow('b', 'a');
	is(join("\n", $t->different_pages('b', 'a')), '', "has the source's pages");
};

done_testing;
