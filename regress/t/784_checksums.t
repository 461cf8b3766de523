# 784: a database without data checksums gets them node by node, under load, and
# nodes with and without them can be rewound, cloned and backed up meanwhile.
#
# Group: faults
# Needs: root pgbackrest
# With: installed new-pgbackrest

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use BackupTest;
use FailoverdTest qw(slurp);
use StopPoint;

my $t = BackupTest->new(nodes => 1, settings => { verify_rate => '1GB', add_checksums => 'off' })->up;
my $n1 = $t->node('n1');
my ($bin) = sort { $b cmp $a } glob '/usr/lib/postgresql/*/bin';
my $rows = 'SELECT count(*), sum(length(s)) FROM big';

sub
checksums
{
	return join ' ', map { $t->node($_)->answer('SHOW data_checksums') } @_;
}

sub
has_event
{
	my ($pattern) = @_;

	return $t->wait_until(sub { $t->ctl_text('events') =~ $pattern }, 120, "the event $pattern");
}

sub
clone
{
	my ($name) = @_;
	my $host = $t->bare_host($name);

	return $t->done("$name is cloned", 'clone-standby', $host->ssh_target, '--name', $name, $host->place,
	    '--data-dir', $host->data_dir);
}

sub
halt
{
	my ($node) = @_;

	$node->stop('agent');
	return $t->wait_until(sub { !$node->pids('postmaster', 'agent') }, 60, 'the end') || die "it runs\n";
}

sub
pg_checksums
{
	my ($node, $option) = @_;

	return ($t->run({}, $t->as_user("$bin/pg_checksums", $option, '-D', $node->data_dir)))[0];
}

sub
backup_says
{
	return $t->done('a backup succeeds', 'backup') . $t->ctl_text(qw(backup list));
}

halt($n1);
pg_checksums($n1, '--disable') == 0 or die "pg_checksums failed\n";
unlink $n1->state_dir . '/markers/files';
$n1->start;
$t->wait_healthy or die "not healthy\n";
$t->sql('n1', "CREATE TABLE big AS SELECT n, repeat('x', 500) s FROM generate_series(1, 100000) n",
    'CREATE INDEX ON big (n)', 'VACUUM FREEZE big');
my $expected = $t->sql('n1', $rows);

subtest 'a new copy has checksums from the start' => sub {
	clone('n2');
	$t->done('the cluster is paused', 'pause');
	$t->done('checksums are wanted', qw(config set add_checksums=auto));
	clone('n3');
	like(slurp($t->node('n3')->state_dir . '/failoverd.log'), qr/copying from n1/, 'no standby without them is the source');
	is(checksums(qw(n1 n2 n3)), 'off off on', 'unless they were turned off');
	is($t->sql('n3', $rows), $expected, 'it has every row');
	like($t->wait_finding('no_checksums', 'n2')->{text}, qr/because the cluster is paused/, 'status says what n2 waits for');
};

subtest 'a switchover does not wait for a standby that gets them' => sub {
	my $point = StopPoint->on_node($t->node('n2'), 'checksums-written');

	$t->done('the cluster goes on', 'resume');
	$point->wait_reached;
	ok(defined $t->psql('n1', 'CREATE TABLE meanwhile ()', 20), 'commits go on');
	like($t->ctl_text('status'), qr/n2 is stopped while it gets data checksums/, 'status shows the job');
	$t->done('the primary could enter maintenance', qw(maintenance n1 on --dry-run));
	$t->done('a switchover takes its place', qw(switchover n3 --yes));
	like($t->ctl_text('jobs'), qr/has given way to other work/, 'and the job says so');
	$t->done('no other job is to follow', qw(config set add_checksums=off));
	$point->release;
	ok($t->wait_healthy, 'n2 streams again');
	is(checksums(qw(n1 n2 n3)), 'off off on', 'without checksums');
	unlike($t->ctl_text('events'), qr/n2 is (to be compared|cloned again)/, 'and without a repair');
};

subtest 'nodes with and without checksums work together' => sub {
	my $log = $n1->state_dir . '/failoverd.log';

	$t->done('backups are set up', qw(backup setup --yes), $t->scratch('repository'));
	$t->wait_healthy or die "not healthy\n";
	like(backup_says(), qr/from n3/, 'no standby without them is backed up under a primary with them');
	$t->done('the backup restores', qw(backup test));

	$t->done('n1 is the primary again', qw(switchover n1 --yes));
	$t->wait_healthy or die "not healthy\n";
	like($t->done('a backup succeeds', 'backup'), qr/\d{6}F from/, 'a change of checksums makes it a full one');
	my $length = -s $log;
	my @senders = split ' ', $t->sql('n1', 'SELECT pid FROM pg_stat_replication');

	kill STOP => @senders;
	$t->sql('n1', "SET synchronous_commit = local; UPDATE big SET s = 'lost' WHERE n = 7");
	$n1->kill9('host');
	$t->wait_status(sub { ($_[0]{primary} // 'n1') ne 'n1' }, 60, 'a failover') or die "no failover\n";
	$t->wait_until(sub { defined $t->psql('primary', 'CHECKPOINT') }, 60, 'a checkpoint');
	$t->ctl(qw(switchover n3 --yes));
	is($t->primary, 'n3', 'the node with checksums is the primary');
	$n1->start;
	ok($t->wait_healthy, 'the old primary rejoins');
	my $said = substr slurp($log), $length;

	like($said, qr/: rewound$/m, 'by a rewind');
	unlike($said, qr/all files are compared/, 'that reads its WAL');
	is(checksums('n1') . ' ' . $t->sql('n1', $rows), "off $expected", 'which leaves it readable');

	$length = -s $log;
	$t->done('it is cloned again', qw(reclone n1 --yes));
	ok($t->wait_healthy, 'and streams');
	my ($sent, $all) = substr(slurp($log), $length) =~ /(\d+) of (\d+) kB had to be sent/;

	cmp_ok($sent, '<', $all / 2, 'checksums make no page differ');
	is($t->sql('n1', $rows), $expected, 'and it is still readable');
};

subtest 'a wrong byte is found, also under a new checksum' => sub {
	$t->sql('primary', "CREATE TABLE account AS SELECT 'balance=1000' b", 'VACUUM FREEZE account');
	$t->done('all nodes are equal, and have the row on disk', 'verify');
	$t->done('n2 becomes the primary', qw(switchover n2 --yes));
	$t->wait_healthy or die "not healthy\n";
	my $path = $n1->data_dir . '/' . $t->sql('n2', "SELECT pg_relation_filepath('account')");

	open my $file, '+<:raw', $path or die "$path: $!\n";
	seek $file, index(slurp($path), 'balance=') + 8, 0;
	print $file '9';
	close $file or die "$path: $!\n";
	$t->done('checksums are wanted', qw(config set add_checksums=auto));
	ok(has_event(qr/n1 now has data checksums/), 'the standby gets them by itself');
	like($t->wait_finding('page_checksums', 'n1')->{text}, qr/public.account .*has other contents than on/,
	    'the nodes then compare their pages');
	is($t->sql('n1', 'TABLE account'), 'balance=9000', 'nothing is overwritten unasked');
	$t->done('the operator clones it again', qw(reclone n1 --yes));
	ok($t->wait_no_finding('page_checksums') && $t->wait_healthy, 'which ends the finding');
	is($t->sql('n1', 'TABLE account'), 'balance=1000', 'and mends the row');
};

subtest 'every node gets them, with one switchover' => sub {
	$t->sql('n2', 'CREATE UNLOGGED TABLE cache AS SELECT 1 n');
	my $epoch = $t->agreed->{epoch};
	my $ledger = $t->ledger;

	ok(has_event(qr/n2 has no data checksums; at verify_schedule/), 'the switchover is announced');
	like($t->ctl_text('status'), qr/add_checksums=at_once/, 'status says how to have it now');
	$t->done('the operator wants that', qw(config set add_checksums=at_once));
	ok($t->wait_until(sub { $t->ctl_text('status') =~ /would lose .*cache/ }, 60, 'the refusal'),
	    'an unlogged table holds it back');
	my $point = StopPoint->on_node($t->node('n2'), 'checksums-written');

	$t->sql('n2', 'DROP TABLE cache');
	$point->wait_reached;
	$t->done('a backup does not wait for a standby that gets them', qw(backup --timeout 120));
	$t->done('and it restores', qw(backup test --timeout 120));
	$point->release;
	ok(has_event(qr/n2 now has data checksums/), 'the former primary gets them');
	ok($t->wait_no_finding('no_checksums') && $t->wait_healthy, 'the cluster is healthy');
	is($t->agreed->{epoch}, $epoch + 1, 'after one switchover');
	$ledger->stop;
	is(scalar $ledger->lost($t->primary), 0, 'no commit is lost');
	is(checksums(qw(n1 n2 n3)), 'on on on', 'all nodes have checksums');
	like($t->ctl_text('verify'), qr/^0 /, 'they verify');
	for my $node (map { $t->node($_) } qw(n1 n2)) {
		halt($node);
		is(pg_checksums($node, '--check'), 0, 'pg_checksums agrees on ' . $node->name);
		$node->start;
		$t->wait_healthy or die "not healthy\n";
	}
};

done_testing;
