# 770: status is healthy only with proofs of logins, commits, replication and
# sealing, and the agents' own sessions and commits are in nobody's way.
#
# Group: faults
# With --all: every-version

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use File::Copy qw(copy);
use Test::More;

use FailoverdTest qw(slurp);

$ENV{TEST_PROOF_MS} = 1000;
my $t = FailoverdTest->new(nodes => 3)->up;
my ($n1, $n2, $n3) = map { $t->node($_) } qw(n1 n2 n3);

sub proof { return $_[0]->status($t->status)->{proofs}{$_[1]} // { state => 'none' } }

# Waits for two results, so that the second attempt began after this call.
sub wait_renewed
{
	my ($node, $name) = @_;

	for (1 .. 2) {
		my $begun = $t->now;

		$t->wait_until(sub {
			my $asked = $t->now;
			my $proof = proof($node, $name);

			return $proof->{state} eq 'holds' &&
			    $proof->{age_ms} + 500 < 1000 * ($asked - $begun);
		}, 60, "a new proof $name") or return 0;
	}
	return 1;
}

sub next_xid { return $n1->answer('SELECT pg_snapshot_xmax(pg_current_snapshot())') }

sub plant
{
	my ($node, $from, $name) = @_;
	my $wal = $node->data_dir . '/pg_wal';

	copy($from, "$wal/$name") && chown((stat $wal)[4, 5], "$wal/$name") or die "$name: $!\n";
	return "$wal/$name";
}

$t->wait_sync(qw(n2 n3)) && $t->wait_healthy or BAIL_OUT('not healthy');

subtest 'what each role owes' => sub {
	is(proof($n1, $_)->{state}, 'holds', "primary: $_") for qw(login commit replication);
	is(proof($n2, $_)->{state}, 'holds', "standby: $_") for qw(login replication seal);
	is(proof($n2, 'commit')->{state}, 'none', 'a standby does not commit');
	like($t->ctl_text(qw(status --verbose)), qr/Proofs of n1: login holds \(\d+ s\)/,
	    'status --verbose has the ages');
};

subtest 'the commit' => sub {
	$t->sql('n1', q{SELECT pg_create_logical_replication_slot('s', 'test_decoding')});
	my ($xid, $lsn) = (next_xid(), $n1->answer('SELECT pg_current_wal_lsn()'));

	ok(wait_renewed($n1, 'commit') && next_xid() > $xid, 'is really made');
	is($n1->answer(q{SELECT count(*) FROM pg_logical_slot_peek_changes('s', NULL, NULL)}), 0,
	    '... and does not reach a logical consumer');
	$t->sql('n1', q{SELECT pg_drop_replication_slot('s')},
	    q{ALTER SYSTEM SET archive_timeout = '1h'}, 'SELECT pg_reload_conf()');
	# The agent takes back what the slot has needed, and each reload costs a commit.
	$t->wait_until(sub { ($n1->answer('SHOW hot_standby_feedback') // '') eq 'off' }, 60, 'the reload');
	wait_renewed($n1, 'commit');
	$xid = next_xid();
	ok(wait_renewed($n1, 'commit'), 'with archive_timeout the proof holds');
	is(next_xid(), $xid, '... and an idle primary writes nothing');
	$t->ctl('check');
	cmp_ok(next_xid(), '>', $xid, '... except for check');
	$t->sql('n1', 'ALTER SYSTEM RESET archive_timeout', 'SELECT pg_reload_conf()',
	    q{UPDATE pg_class SET relname = 'pg_was' WHERE relname = 'pg_tablespace'});
	like($t->wait_finding('commits_fail')->{text}, qr/pg_tablespace/, 'an unknown error is a finding');
	ok(!$t->status->{writes}{possible}, '... that denies writes');
	$t->sql('n1', q{UPDATE pg_class SET relname = 'pg_tablespace' WHERE relname = 'pg_was'});
	ok($t->wait_no_finding('commits_fail'), '... until it is repaired');
};

subtest 'the replication password' => sub {
	my $verifier = q{SELECT rolpassword FROM pg_authid WHERE rolname = 'failoverd_replication'};
	my $wrong = $n1->answer("ALTER ROLE failoverd_replication PASSWORD 'rotated'; $verifier");

	ok($t->wait_until(sub { $n1->answer($verifier) ne $wrong }, 60, 'another password'),
	    'is put back');
	ok($t->wait_until(sub { $t->ctl_text('events') =~ /rotate replication-password/ }, 30,
	    'the event'), '... with an event');
	ok(wait_renewed($_, 'replication'), "... and $_->{name} logs in") for $n2, $n3;
	my ($passfile) = $n2->answer('SHOW primary_conninfo') =~ /passfile='([^']*)'/;
	unlink $passfile or die "$passfile: $!\n";
	ok($t->wait_until(sub { -s $passfile }, 60, 'the passfile'), 'a lost passfile is written');
};

subtest 'a standby that would not let the others in' => sub {
	my $path = $n3->answer('SHOW hba_file');
	my $rules = slurp($path);

	open my $file, '>', $path or die "$path: $!\n";
	# The agent would undo the edit, except in a file of an earlier release.
	$rules =~ s/edits are undone/edits are lost/;
	print $file $rules =~ s/\n/\nhost replication all all reject\n/r;
	close $file or die "$path: $!\n";
	$n3->answer('SELECT pg_reload_conf()');
	ok($t->wait_until(sub { $t->ctl('check');
	    (proof($n2, 'replication')->{reason} // '') =~ /at n3: .*pg_hba/ }, 60, 'a failure'),
	    'is found before it is promoted');
	$t->ctl(qw(reload n3));
	ok($t->wait_healthy, '... and a reload repairs it');
};

subtest 'the role of the agents' => sub {
	$t->sql('n1', 'ALTER ROLE failoverd_agent NOSUPERUSER');
	ok($t->wait_until(sub { $n1->psql(q{SELECT 1 FROM pg_roles
	    WHERE rolname = 'failoverd_agent' AND rolsuper}) }, 60, 'the repair'),
	    'becomes a superuser again');
	ok($t->wait_healthy, '... and the cluster is healthy');
};

subtest 'a timeline that is not the cluster\'s' => sub {
	my $name = $n1->answer('SELECT pg_walfile_name(pg_current_wal_lsn())');
	my $timeline = sprintf '%08X', 1 + hex substr $name, 0, 8;
	my $stray = plant($n2, $n2->data_dir . "/pg_wal/$name", $timeline . substr $name, 8);

	ok(wait_renewed($n2, 'seal'), 'without a history file it does not count');
	my $history = plant($n2, '/dev/null', "$timeline.history");
	like($t->wait_finding('proof_failed', 'n2/seal')->{text}, qr/timeline/,
	    'with one, the standby could not be sealed');
	is(($t->ctl(qw(check n2)))[0], 2, '... and check fails');
	unlink $history;
	$t->ctl('check');
	is(proof($n2, 'seal')->{state}, 'holds', 'check gathers the proof anew');
	is(($t->ctl(qw(restart n2 --yes)))[0], 0, 'the standby restarts');
	ok(!-e $stray, '... and removes the copy');
};

subtest 'a promotion by hand' => sub {
	my ($postmaster) = $n2->pids('postmaster');

	$t->wait_healthy;
	$n2->psql('SELECT pg_promote()');
	$t->wait_until(sub { !-e "/proc/$postmaster" }, 30, 'the kill');
	ok($t->wait_healthy(120), 'the standby returns');
	is(proof($n2, 'seal')->{state}, 'holds', '... and could be sealed');
	is_deeply([ glob $n2->data_dir . '/pg_wal/00000002*' ], [], '... with no new timeline');
};

subtest 'the agents leave the database "postgres"' => sub {
	$t->wait_healthy;
	for my $sql ('CREATE DATABASE copy TEMPLATE postgres',
	    'ALTER DATABASE postgres RENAME TO renamed', 'DROP DATABASE renamed',
	    'ALTER DATABASE copy RENAME TO postgres') {
		my ($exit, undef, $err) = $t->sandbox({}, 'psql', 'n1', '-Xq', '-d', 'template1',
		    '-c', $sql);

		is($exit, 0, $sql) or diag($err);
	}
	ok($t->wait_healthy, 'the cluster is healthy');
};

subtest 'the primary is lost before it has put the password back' => sub {
	wait_renewed($_, 'replication') for $n2, $n3;
	my $log = $n1->state_dir . '/postgresql.log';
	my $length = length slurp($log);
	my ($agent) = $n1->pids('agent');

	kill 'STOP', $agent;
	$t->sql('n1', q{ALTER ROLE failoverd_replication PASSWORD 'rotated'});
	$t->wait_until(sub { 4 < (() = substr(slurp($log), $length) =~
	    /password authentication failed/g) }, 30, 'refusals of the standbys');
	$n1->kill9('host');
	$t->wait_status(sub { ($_[0]{primary} // 'n1') ne 'n1' }, 90, 'a failover');
	$n1->start;
	ok($t->wait_healthy(120), 'its successor does');
};

subtest 'the commit waits for standbys, and is nobody\'s loss' => sub {
	my $primary = $t->node($t->primary);
	my $name = $primary->name;

	$t->sql($name, 'CREATE TABLE lost (i int)');
	kill 'STOP', split ' ', $primary->answer(q{SELECT pid FROM pg_stat_replication
	    WHERE state = 'streaming'});
	ok($t->wait_until(sub { $primary->psql(q{SELECT 1 FROM pg_stat_activity
	    WHERE application_name = 'failoverd_proof' AND wait_event = 'SyncRep'}) }, 30,
	    'a wait'), 'it waits');
	$t->sql($name, 'SET synchronous_commit = local; INSERT INTO lost VALUES (1)');
	$primary->kill9('host');
	$t->wait_status(sub { ($_[0]{primary} // $name) ne $name }, 90, 'a failover');
	$primary->start;
	ok($t->wait_healthy(120), 'the former primary rejoins');
	like($t->ctl_text('events'), qr/$name: 1 transactions/,
	    'only the client\'s commit is counted');
};

subtest 'a smart shutdown' => sub {
	for my $node ($t->node($t->primary eq 'n1' ? 'n2' : 'n1'), $t->node($t->primary)) {
		my ($postmaster) = $node->pids('postmaster');

		kill 'TERM', $postmaster;
		ok($t->wait_until(sub { !-e "/proc/$postmaster" }, 10, 'the exit'),
		    "does not wait for the agent of $node->{name}");
		ok($t->wait_healthy(120), '... and the cluster recovers');
	}
	my $primary = $t->node($t->primary);

	$primary->sleeper;
	kill 'TERM', $primary->pids('postmaster');
	like($t->wait_finding('clients')->{text}, qr/shutting down/,
	    'while a client holds it up, status says that nobody gets in');
};

done_testing;
