# 253: somebody changes the files of stopped servers.  Such a node serves nobody
# until it has been compared with a sound one, and harmless changes cost nothing.
#
# Group: rejoin
# Needs: root
# With: installed 18

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);
use FaultTest;

my $t = FaultTest->new(nodes => 3, settings => { hang => '60s', sync_join => '1s' })->up;
my $rows = 0;

$t->wait_settled;
$t->primary_node->answer('CREATE TABLE t (i int) WITH (autovacuum_enabled = off)');
my $file = $t->primary_node->answer(q{SELECT pg_relation_filepath('t')});
my ($database, $file_name) = $file =~ m{(.*)/(.*)};
my ($bin) = slurp($t->primary_node->data_dir . '/postmaster.opts') =~ m{^(\S+)/};

sub shell
{
	my ($node, $command) = @_;

	return $t->run_ok(60, 'runuser', '-u', $t->{user}, '--', 'env', "PATH=$bin:$ENV{PATH}",
	    'sh', '-ec', "cd ${\ $node->dir}; $command");
}

# The rows are then in the files of the given nodes, and no replay brings them back.
sub commit_rows
{
	my (@nodes) = @_;
	my $primary = $t->primary_node;

	$rows += 200;
	$primary->answer('INSERT INTO t SELECT generate_series(1, 200)');
	$primary->answer('CHECKPOINT');
	my $end = $primary->answer('SELECT pg_current_wal_flush_lsn()');
	for my $node (grep { $_ != $primary } @nodes) {
		$t->wait_until(sub {
			return $node->answer("SELECT pg_last_wal_replay_lsn() >= '$end'") eq 't';
		}, 60, 'the replay') or die "a standby does not replay\n";
		$node->answer('CHECKPOINT');
	}
	return;
}

sub save_database { shell($_, "rm -rf old; cp -a data/$database old") for @_; return }
sub put_database_back { shell($_, "rm -r data/$database; cp -a old data/$database") for @_; return }
sub power_off { $_->cut for $t->nodes; $_->kill9('host') for $t->nodes; return }

sub halt
{
	my (@nodes) = @_;

	for my $node (@nodes) {
		$node->stop('agent');
		$t->wait_until(sub { !$node->pids('agent') }, 90, 'the agent to end') or
		    die "an agent does not stop\n";
	}
	return;
}

sub logged
{
	my ($pattern) = @_;

	return scalar map { slurp($_->state_dir . '/failoverd.log') =~ /$pattern/g } $t->nodes;
}

sub comparisons { return logged(qr/act: its files were compared/) }

sub is_warned
{
	my ($node, $pattern) = @_;

	return ok($t->wait_status(sub {
		return grep { $_->{code} eq 'files_changed' && $_->{node} eq $node->name &&
		    $_->{text} =~ $pattern } @{$_[0]{warnings}};
	}, 60, "the warning $pattern"), "status names ${\ $node->name}");
}

sub is_refused
{
	my ($pattern, $node) = @_;

	ok($t->wait_until(sub { $t->explained($node->name) =~ s/\s+/ /gr =~ $pattern }, 60,
	    'a refusal'), "explain says $pattern") or diag($t->explained($node->name));
	return;
}

# A case returns how many nodes have to be compared.
sub case
{
	my ($what, $code) = @_;

	return if index($what, $ENV{FAULT} // '') < 0;
	subtest $what => sub {
		my $before = $t->wait_settled;
		my $earlier = comparisons();
		my $wanted = $code->($t->node($before->{primary}), $t->standbys($before));

		ok($t->wait_whole, 'the cluster is whole again') or die "it does not heal\n";
		commit_rows($t->nodes);
		is($_->answer('SELECT count(*) FROM t'), $rows, $_->name . ' has every row')
		    for $t->nodes;
		is(comparisons() - $earlier, $wanted, "$wanted nodes were compared");
	} or die "stopped after: $what\n";
	return;
}

case 'all nodes are stopped, and their volumes moved and given to the owner' => sub {
	halt(reverse @_);
	shell($_, "cp -a data new; rm -r data; mv new data; chown -R $t->{user} data")
	    for $t->nodes;
	$_->start for $t->nodes;
	$t->wait_whole;
	is(logged(qr/ERROR +look/), 0, 'nobody has a doubt');
	return 0;
};

case 'the power fails, and every volume is given to the owner' => sub {
	my $before = $t->agreed;

	power_off;
	shell($_, "chown -R $t->{user} data") for $t->nodes;
	$_->boot for $t->nodes;
	ok($t->wait_event(qr/n2: goes on, although all its files were copied, or got another owner/),
	    'an event says what had changed');
	$t->wait_whole;
	$t->is_same_reign($before);
	return 0;
};

case 'a standby outlives its agent, and then loses power' => sub {
	my (undef, $standby, $other) = @_;
	my $alive = sub { (split ' ', slurp($standby->state_dir . '/markers/server-alive'))[0] };

	$standby->kill9('agent');
	my $since = $alive->();
	$t->wait_until(sub { $alive->() > $since + 3e9 }, 30, 'signs of life');
	commit_rows($standby, $other);
	$standby->lose_power;
	$standby->boot;
	return 0;
};

case 'an older file on a stopped standby' => sub {
	my (undef, $standby) = @_;

	save_database($standby);
	commit_rows($t->nodes);
	halt($standby);
	shell($standby, "cp -p old/$file_name data/$file");
	$standby->start;
	ok($t->wait_event(qr/${\ $standby->name}: "\Q$file\E" in its data directory was changed/),
	    'an event names the file');
	return 1;
};

case 'an older directory on the primary, after a power cut' => sub {
	my ($primary) = @_;
	my $before = $t->agreed;

	save_database($primary);
	commit_rows($t->nodes);
	power_off;
	put_database_back($primary);
	$_->boot for $t->nodes;
	ok($t->wait_moved($before), 'a standby takes over');
	return 1;
};

case 'older directories on the two nodes that have the last commits' => sub {
	my ($primary, $first, $sound) = @_;

	save_database($primary, $first);
	$sound->lose_power;
	commit_rows($first);
	power_off;
	put_database_back($primary, $first);
	$_->boot for $primary, $first;
	is_warned($_, qr/was changed while PostgreSQL was stopped/) for $primary, $first;
	is_refused(qr/another node may have better ones/, $primary);
	is_deeply([ map { $_->pids('postmaster') } $primary, $first ], [],
	    'no server runs while the sound node is away');
	$sound->boot;
	$t->wait_whole;
	is($t->primary, $sound->name, 'the sound node fetches their WAL, and takes over');
	return 2;
};

case 'pg_resetwal and a start by hand on the primary' => sub {
	my ($primary) = @_;

	$primary->answer('INSERT INTO t SELECT generate_series(1, 200)');
	$rows += 200;
	power_off;
	shell($primary, 'rm data/postmaster.pid; pg_resetwal -f data; ' .
	    'echo "SELECT count(*) FROM t" | postgres --single -D data postgres');
	$_->boot for $t->nodes;
	return 1;
};

case 'commits by hand on the primary' => sub {
	my ($primary) = @_;
	my $name = $primary->name;

	halt(reverse @_);
	shell($primary, 'echo "INSERT INTO t VALUES (0)" | ' .
	    'postgres --single -D data -c synchronous_commit=local postgres');
	$rows++;
	$_->start for $t->nodes;
	is_warned($primary, qr/has made commits.*failover $name --accept-data-loss/);
	is_refused(qr/has commits that the other nodes lack/, $primary);
	my ($exit, $out, $err) = $t->ctl('failover', $name, '--accept-data-loss', '--yes');
	is($exit, 0, 'the operator chooses that node') or diag($out, $err);
	return 0;
};

case 'the sound node never comes back in time' => sub {
	my ($primary, $first, $sound) = @_;

	power_off;
	shell($_, "chown -R $t->{user} data") for $primary, $first;
	$_->boot for $primary, $first;
	ok($t->wait_status(sub {
		return grep { ($_->{command} // '') =~ /^failoverctl failover --accept-data-loss/ }
		    @{$_[0]{warnings}};
	}, 60, 'advice'), 'status names the way on');
	my ($exit, $out, $err) = $t->ctl(qw(failover --accept-data-loss --yes));
	is($exit, 0, '... which works') or diag($out, $err);
	$sound->boot;
	return 1;
};

case 'pg_resetwal on a standby' => sub {
	my (undef, $standby) = @_;

	power_off;
	shell($standby, 'rm data/postmaster.pid; pg_resetwal -f data');
	$_->boot for reverse @_;
	return 1;
};

is(logged(qr/is cloned again/), 0, 'no node was cloned so far');

case 'a standby has written WAL of its own' => sub {
	my (undef, $standby) = @_;
	my $before = $t->agreed;

	power_off;
	shell($standby, 'rm data/postmaster.pid data/standby.signal; pg_resetwal -f data; ' .
	    'echo CHECKPOINT | postgres --single -D data postgres');
	$_->boot for reverse @_;
	ok($t->wait_finding('wal_conflict'), 'the standby keeps its WAL');
	is_warned($standby, qr/pg_resetwal/);
	is_deeply([ $standby->pids('postmaster') ], [], '... and serves nobody');
	ok($t->wait_fresh_status(sub { $_[0]{health} eq 'degraded' && $_[0]{writes}{possible} },
	    60, 'commits'), 'the primary goes on');
	my ($exit, $out, $err) = $t->ctl('reclone', $standby->name, '--yes');
	is($exit, 0, 'the standby is cloned again') or diag($out, $err);
	$t->wait_whole;
	$t->is_same_reign($before);
	return 0;
};

subtest 'a single server starts with what it has' => sub {
	my $single = FailoverdTest->new(nodes => 1)->up;
	my $node = $single->node('n1');

	halt($node);
	shell($node, 'pg_checksums --disable -D data');
	$node->start;
	is($node->answer('SHOW data_checksums'), 'off', 'it answers');
	ok($single->wait_until(sub {
		return $single->ctl_text('events') =~ /n1: goes on, although another program/;
	}, 30, 'the event'), 'an event says what had changed');
};

done_testing;
