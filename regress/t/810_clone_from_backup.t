# 810: standbys are restored from the cluster's repository, or else copied from a node.
#
# Group: backup
# Needs: pgbackrest

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use BackupTest;
use CloneTest;
use FailoverdTest qw(slurp);
use StopPoint;

@Cluster::ISA = qw(BackupTest CloneTest);
my $t = Cluster->new(nodes => 2)->up;
my $place = $t->scratch('repository');
my $n3 = $t->bare_host('n3');
my @places = ('--wal-dir', $n3->dir . '/wal');
my $rows = 0;

sub newest { return $t->listed->[0]{backups}[-1]{label} }
sub log_of { return slurp($_[0]->state_dir . '/failoverd.log') }

# The rows are in no backup, and the primary removes their WAL if it can.
sub
write_rows
{
	$t->sql('primary', 'INSERT INTO t VALUES (1)', 'SELECT pg_switch_wal()',
	    'CHECKPOINT') for 1 .. 2;
	$rows += 2;
}

# follows(NODE, CODE) waits for the clone that CODE starts, and returns what the
# node's agent has logged meanwhile.
sub
follows
{
	my ($node, $code) = @_;
	my $before = -e $node->state_dir . '/failoverd.log' ? length log_of($node) : 0;

	$code->();
	ok($t->wait_healthy(120), 'the cluster is healthy');
	write_rows();
	ok($t->wait_until(sub {
		($node->answer('SELECT count(*) FROM t') // '') eq $rows;
	}, 60, 'the rows'), '... and the standby has all rows');
	return substr log_of($node), $before;
}

$t->refused('no repository', qr/requires a backup repository/, @$_, qw(--source backup))
    for [ $t->clone_args($n3) ], [qw(reclone n2 --yes)];
$t->sql('primary', 'CREATE TABLE t (n int)');

# A node that joins may get the repository's key before any other secret.
$t->run({}, 'rm', '-r', $t->node('w1')->state_dir . '/secrets');
$t->done('an encrypted repository', qw(backup setup --yes --test off --encrypt),
    '--key-file', $t->file('key', 'k' x 40), $place);
unlike(log_of($t->node('w1')), qr/could not create file/, 'the key needs no other secret');
my $label = newest();
$t->refused('a rate', qr/--max-rate .* cannot be used/, $t->clone_args($n3,
    qw(--source backup --max-rate 1M)));
$t->refused('a word', qr/auto or backup/, qw(reclone n2 --yes --source n1));
write_rows();
$t->done('a timeline after the backup', qw(switchover --yes));
$t->wait_healthy or die "the switchover fails\n";
write_rows();

subtest 'a cancelled restore leaves nothing' => sub {
	my $files = $t->host_files($n3);
	my $point = StopPoint->on_node($n3, 'restore-fetched');
	my $job = $t->clone_begin($n3, qw(--source backup), @places);
	my $pid = $point->wait_reached;

	$t->done('cancelled', qw(clone-standby --cancel), $job);
	ok(!kill(0, $pid), 'failover-backup has ended');
	$point->release;
	$t->is_as_before($n3, $files, undef, qw(n1 n2 w1));
};

subtest 'a power cut in the middle' => sub {
	my $log = follows($n3, sub {
		my $point = StopPoint->on_node($n3, 'restore-fetched');
		my $job = $t->clone_begin($n3, qw(--source backup), @places);

		$point->wait_reached;
		$n3->kill9('host');
		$point->release;
		$n3->start;
		is($t->job_end($job)->{state}, 'done', 'the job ends well');
	});

	is(scalar(() = $log =~ /restoring backup $label/g), 2,
	    'the backup is restored once more');
	unlike($log, qr/copying from n\d/, 'no node is copied');
	is(readlink($n3->data_dir . '/pg_wal'), $places[1], 'the WAL has its place');
	$t->has_event(qr/n3 was restored from a backup/, 'where it came from');
};

subtest 'reclone' => sub {
	my $reclone = sub { $t->done("reclone @_", qw(reclone n3 --yes), @_) };

	$t->done('a dry run', qw(reclone n3 --source backup --dry-run));
	like(follows($n3, sub { $reclone->(qw(--source backup)) }),
	    qr/restoring backup $label/, 'the option restores');
	unlike(follows($n3, $reclone), qr/backup $label/, 'the default copies');
	$t->done('the setting', qw(config set clone_source=backup));
	unlike(follows($n3, sub { $reclone->(qw(--source auto)) }),
	    qr/backup $label/, 'the option overrides the setting');
};

subtest 'a machine without data goes by the setting' => sub {
	my $node = $t->node($t->primary eq 'n1' ? 'n2' : 'n1');

	like(follows($node, sub {
		$node->kill9('host');
		$t->run({}, 'rm', '-r', $node->data_dir);
		$node->start;
	}), qr/restoring backup $label/, 'it is restored');
};

subtest 'the restore stalls' => sub {
	my $point = StopPoint->on_node($n3, 'restore-fetched');

	$t->done('reclone', qw(reclone n3 --yes --source backup --no-wait));
	$point->wait_reached;
	like(follows($n3, sub {
		$t->done('a short timeout', qw(config set clone_timeout=5s));
		$t->wait_until(sub { log_of($n3) =~ /has sent nothing/ }, 60, 'the end');
		$t->done('the usual one', qw(config set clone_timeout=60s));
	}), qr/cannot use a backup.*has sent nothing.*copying from n\d/s, 'a node is copied');
	$point->release;
};

subtest 'the backup expires during the restore' => sub {
	like(follows($n3, sub {
		my $point = StopPoint->on_node($n3, 'restore-fetched');

		$t->done('reclone', qw(reclone n3 --yes --source backup --no-wait));
		$point->wait_reached;
		$t->done('a newer backup', qw(backup full));
		my ($exit, @said) = $t->run({ user => 1 }, 'pgbackrest', '--config='
		    . $n3->run_dir . '/backup/repository1.conf', '--stanza=sandbox',
		    "--set=$label", 'expire');
		is($exit, 0, 'the older one expires') or diag(@said);
		$point->release;
	}), qr/cannot use a backup.*(?:expired|left the archive).*copying from n\d/s,
	    'a node is copied');
	$t->has_event(qr/n3 cannot use a backup/, 'why');
};

subtest 'a gap in the archive' => sub {
	my $file = $t->sql('primary', 'INSERT INTO t VALUES (1)',
	    'SELECT pg_walfile_name(pg_switch_wal())');

	$rows++;
	write_rows();
	$t->wait_until(sub { unlink glob "$place/archive/sandbox/*/*/$file-*" }, 60,
	    'the archived file');
	like(follows($n3, sub {
		$t->done('reclone', qw(reclone n3 --yes --source backup));
	}), qr/no undamaged backup.*copying from n\d/s, 'a node is copied');
};

# The nodes share one host, so only one of them can have a tablespace's path.
subtest 'tablespaces, and a repository on a witness' => sub {
	$t->down;
	($t, $rows) = (Cluster->new(nodes => 1)->up, 0);
	my ($old, $new) = map { $t->scratch("space-$_") } qw(old new);
	my $n4 = $t->bare_host('n4');

	$t->sql('primary', 'CREATE TABLE t (n int)');
	$t->done('set up', qw(backup setup --yes --test off),
	    'w1:' . $t->node('w1')->dir . '/backups');
	$t->done('the setting', qw(config set clone_source=backup));
	$t->run({ user => 1 }, 'mkdir', $old);
	$t->sql('primary', "CREATE TABLESPACE space LOCATION '$old'",
	    'ALTER TABLE t SET TABLESPACE space');
	like(follows($n4, sub {
		$t->done('a clone', $t->clone_args($n4, '--tablespace-mapping',
		    "$old=$new"));
	}), qr/cannot use a backup.*tablespace.*copying from n\d/s,
	    'a backup that lacks a tablespace is not used');
	$t->done('a backup with it', 'backup');
	my $log = follows($n4, sub {
		$t->done('reclone', qw(reclone n4 --yes --source backup));
	});
	ok($log =~ /restoring backup/ && $log !~ /cannot use/, 'that one is used')
	    or diag($log);
	unlike($log, qr/not kept: could not read/, '... and no false reason is logged');
	is_deeply([ map { readlink } glob $n4->data_dir . '/pg_tblspc/*' ], [$new],
	    '... and the tablespace keeps its place');
};

done_testing();
