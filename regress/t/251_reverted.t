# 251: a data directory is older than the cluster expects, or is a different
# one, because a disk or a whole machine was reverted to a snapshot or a backup
# was put in its place. Such a node must not become primary, and the commits
# that it is missing must not be destroyed on other nodes.
#
# Group: rejoin
# Needs: root

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);
use FaultTest;

# No agent is to replace a PostgreSQL that the test has frozen.
my $t = FaultTest->new(nodes => 3, settings => { hang => '60s' })->up;
my $rows = 0;

$t->wait_settled;
$t->primary_node->answer('CREATE TABLE t (i int)');

# Commits 200 rows, and waits until the agents of the given nodes have stored
# the new WAL position.
sub
commit_rows
{
	my (@remembering) = @_;
	my $primary = $t->primary_node;

	is($primary->answer('INSERT INTO t SELECT generate_series(1, 200);'
	    . 'SELECT count(*) FROM t'), $rows += 200, 'rows are committed');
	my $lsn = $primary->answer(q{SELECT pg_current_wal_lsn() - '0/0'});
	$t->wait_until(sub {
		$primary->psql('SELECT txid_current()');
		return !grep { $_->stored_lsn('own') < $lsn }
		    @remembering;
	}, 60, 'the position to be stored') or die "no position is stored\n";
}

sub power_off { $_->cut for $t->nodes; $_->kill9('host') for $t->nodes }

sub
wait_warning
{
	my ($pattern) = @_;

	return $t->wait_status(sub {
		return grep { $_->{text} =~ $pattern } @{$_[0]{warnings}};
	}, 60, "the warning $pattern");
}

# Checks that the coordinator has reports from the given nodes and has decided
# not to promote any of them.
sub
is_waiting
{
	my ($pattern, @nodes) = @_;

	ok($t->wait_until(sub { $t->explained($nodes[0]->name) =~ $pattern },
	    60, 'a refusal'), "explain says $pattern") or
	    diag($t->explained($nodes[0]->name));
	# A former primary refuses clients until it streams.
	ok(-e $_->data_dir . '/standby.signal' &&
	    ($_->psql('SELECT pg_is_in_recovery()') // 't') eq 't',
	    $_->name . ' is not read-write') for @nodes;
}

sub
is_complete
{
	ok($t->wait_whole, 'the cluster is whole again') or
	    die "the cluster does not heal\n";
	is($t->primary_node->answer('SELECT count(*) FROM t'), $rows,
	    'the primary has every row');
}

# Runs a case with the primary and the two standbys of a settled cluster.
sub
case
{
	my ($what, $code) = @_;

	return if index($what, $ENV{FAULT} // '') < 0;
	subtest $what => sub {
		my $before = $t->wait_settled;

		$code->($t->node($before->{primary}), $t->standbys($before));
	} or die "stopped after: $what\n";
}

# Checks that the node keeps the given number of rows until an operator has the
# node cloned again.
sub
is_kept
{
	my ($node, $count) = @_;
	my $name = $node->name;

	ok(wait_warning(qr/^$name has WAL up to \S+ that the primary does not have/),
	    'status says what it holds');
	is($node->answer('SELECT count(*) FROM t'), $count, 'its rows can be read');
	is($node->answer('SHOW primary_conninfo'), '', 'it follows nobody');
	ok($t->wait_until(sub { ($node->answer('SELECT count(*) FROM '
	    . "pg_hba_file_rules WHERE auth_method <> 'reject' AND "
	    . "'failoverd_replication' = ANY (user_name)") // '') eq '0' }, 30,
	    'replication to be refused'), 'no standby can stream from it');
	my ($exit, $out, $err) = $t->ctl('rejoin', $name);
	like($err, qr/may contain acknowledged commits/, 'rejoin is refused');
	($exit, $out, $err) = $t->ctl('reclone', $name, '--yes');
	is($exit, 0, 'reclone is not') or diag($out, $err);
}

case 'an ordinary power cut' => sub {
	my $before = $t->agreed;

	commit_rows($t->nodes);
	# After the switch, the last WAL record ends at a segment boundary.
	$_[0]->answer('SELECT pg_switch_wal()');
	power_off;
	$_->boot for $t->nodes;
	is_complete;
	$t->is_same_reign($before);
};

case "the primary's data disk" => sub {
	my ($primary, $first, $second) = @_;
	my $name = $primary->name;

	$primary->snapshot('data');
	commit_rows($t->nodes);
	power_off;
	$primary->revert;
	$_->boot for $primary, $first;
	ok(wait_warning(qr/^$name: its data directory is older/),
	    'status names the node');
	is_waiting(qr/not met/, $primary, $first);
	$second->boot;
	is_complete;
	isnt($t->primary, $name, 'a standby has taken over');
	like(($t->ctl('events'))[1], qr/$name: its data directory is older/,
	    'and an event says why');
};

case "the primary's machine, and no agent remembers" => sub {
	my ($primary) = @_;

	$primary->snapshot('data', 'state');
	commit_rows();
	power_off;
	$primary->revert;
	unlink $_->state_dir . '/wal_position' for $t->nodes;
	$_->boot for reverse @_;
	is_complete;
};

case 'a base backup that was never started' => sub {
	my ($primary) = @_;
	my $snapshot = $primary->dir . '/snapshot';

	system 'rm', '-rf', $snapshot;
	my ($exit, $out, $err) = $t->run({ user => 1, timeout => 60 },
	    'pg_basebackup', '-h', $primary->run_dir, '-p', $primary->pg_port,
	    '-c', 'fast', '--no-sync', '-D', "$snapshot/data");
	is($exit, 0, 'the backup is taken') or diag($out, $err);
	commit_rows($t->nodes);
	power_off;
	$primary->revert;
	$_->boot for reverse @_;
	is_complete;
};

# Reverts the primary to its snapshot, and inserts the given number of rows
# without failoverd.
sub
write_by_hand
{
	my ($primary, $added) = @_;
	my $data = $primary->data_dir;
	my $input = $t->scratch('by-hand.sql');

	$primary->revert;
	my ($postgres) = slurp("$data/postmaster.opts") =~ /^(\S+)/;
	unlink "$data/postmaster.pid";
	open my $file, '>', $input or die "$input: $!\n";
	print $file "INSERT INTO t SELECT generate_series(1, $added)\n";
	close $file or die "$input: $!\n";
	my ($exit, $out, $err) = $t->run({ user => 1, timeout => 60,
	    stdin => $input }, $postgres, '--single', '-D', $data, '-c',
	    'synchronous_commit=local', 'postgres');
	is($exit, 0, 'it is run by hand') or diag($out, $err);
}

sub
is_replaced
{
	my ($primary, $added) = @_;

	ok($t->wait_status(sub { !$_[0]{stale} && ($_[0]{primary} //
	    $primary->name) ne $primary->name }, 60, 'another primary'),
	    'a standby takes over');
	is_kept($primary, $rows - 200 + $added);
	is_complete;
}

sub
written_to
{
	my ($primary, $added) = @_;

	$primary->snapshot('data');
	commit_rows($t->nodes);
	power_off;
	write_by_hand($primary, $added);
	# The standbys must not fail over by themselves while the primary boots.
	$_->start for $t->nodes;
	$_->heal for $primary, grep { $_ != $primary } $t->nodes;
	is_replaced($primary, $added);
}

case 'a backup with more WAL of its own' => sub { written_to($_[0], 20000) };
case 'a backup with a little WAL of its own' => sub { written_to($_[0], 1) };

case 'a backup that is written to in the middle of a failover' => sub {
	my ($primary, $first, $second) = @_;
	my $log = $first->state_dir . '/failoverd.log';

	$primary->snapshot('data');
	commit_rows($t->nodes);
	my $length = length slurp($log);
	# The second standby is frozen, so the failover starts and then waits
	# for it.
	$second->freeze_postgres;
	$primary->kill9('host');
	$t->wait_until(sub { substr(slurp($log), $length) =~ /sealed for epoch/ },
	    60, 'the seal') or die "no failover begins\n";
	power_off;
	$second->thaw;
	write_by_hand($primary, 20000);
	$_->boot for $primary, $first;
	is_waiting(qr/conflicts.*not met/s, $primary, $first);
	$second->boot;
	is_replaced($primary, 20000);
};

case 'the one standby that has the commits, and the primary is away' => sub {
	my ($primary, $first, $second) = @_;

	$first->snapshot('data');
	$second->lose_power;
	commit_rows($first);
	power_off;
	$first->revert;
	$_->boot for $first, $second;
	ok(wait_warning(qr/its data directory is older/), 'status says so');
	is_waiting(qr/older than it was.*not met/s, $first, $second);
	$primary->boot;
	is_complete;
};

case 'two machines, and the standby with the commits comes late' => sub {
	my ($primary, $first, $late) = @_;

	power_off;
	$_->snapshot('data', 'state') for $primary, $first;
	$_->boot for $t->nodes;
	$t->wait_whole or die "the cluster does not come back\n";
	commit_rows($t->nodes);
	power_off;
	$_->revert for $primary, $first;
	$_->boot for $primary, $first;
	ok($t->wait_until(sub { defined $primary->psql('CREATE TABLE later AS '
	    . 'SELECT generate_series(1, 50000)', 20) }, 90, 'a commit'),
	    'nobody can tell, and the old primary writes past that standby');
	# The standby's newer pages now have LSNs before the primary's redo LSN.
	$primary->answer('CHECKPOINT');
	$late->boot;
	is_kept($late, $rows);
	$rows -= 200;
	is_complete;
};

case 'every data disk, on purpose' => sub {
	power_off;
	$_->snapshot('data') for $t->nodes;
	$_->boot for $t->nodes;
	$t->wait_whole or die "the cluster does not come back\n";
	commit_rows($t->nodes);
	power_off;
	$_->revert for $t->nodes;
	$_->boot for $t->nodes;
	is_waiting(qr/(?:older than it was.*){3}not met/s, $t->nodes);
	my ($exit, $out, $err) = $t->ctl('failover', '--accept-data-loss', '--yes');
	is($exit, 0, 'the operator accepts the loss') or diag($out, $err);
	$rows -= 200;
	is_complete;
};

done_testing;
