# 097: when the cluster cannot help itself, the command that status names leads on.
# So does "When there is no primary" of failover(7), while a client writes.
#
# Group: faults

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use File::Path qw(remove_tree);
use Test::More;

use FailoverdTest;
use Manual;

my $t = FailoverdTest->new(nodes => 3)->up;
my ($n1, $n2, $n3) = map { $t->node("n$_") } 1 .. 3;

# Waits until the node's status names the command, and returns that status.
sub wait_advice
{
	my ($node, $command) = @_;

	return $t->wait_until(sub {
		my $status = $t->ask_agent($node, 'status', 10);
		my @named = grep { index($_, "failoverctl $command") >= 0 }
		    map { ($_->{text}, $_->{command} // ()) }
		    @{$status->{warnings} // []};

		return @named ? $status : undef;
	}, 120, "the advice to run $command") // die "no advice\n";
}

sub succeeds
{
	my ($node, @command) = @_;
	my ($exit, undef, $err) = $node->ctl(@command);

	is($exit, 0, "@command") or diag($err);
	return;
}

$t->wait_healthy or die "not healthy\n";
$n1->psql('CREATE TABLE kept AS SELECT 7 AS n');
$t->wait_until(sub { $n3->psql('TABLE kept') }, 30, 'the row on n3')
    or die "no row\n";
my ($look, $explain, $accept) = Manual::commands('failover.7', 'When there is no primary', 3);
my $ledger = $t->ledger({ rate => 20, slots => 2 });

sub says
{
	my ($command, $pattern) = @_;
	my $said;

	$t->wait_until(sub { ($said = $n3->said(@$command)) =~ $pattern }, 60, $pattern);
	return like($said, $pattern, "@$command says $pattern") || die "the recipe has stopped\n";
}

subtest 'the hosts return one by one, two without their disks' => sub {
	$t->wait_sync(qw(n2 n3)) or die "the standbys do not count\n";
	ok($ledger->wait_more(20, 60), 'a client writes');
	$_->kill9('host') for $n3, $n2, $n1;
	rename $_, "$_.away" or die "$_: $!\n" for $n1->data_dir, $n2->data_dir;
	$n3->start;
	says($look, qr/STALE/);
	$_->start for $n1, $n2;
	says($explain, qr/1 of 2 needed -> not met/);
	is($n3->answer('SELECT pg_is_in_recovery()'), 't', 'n3 does not take over');
	$n2->kill9('host');
	rename $n2->data_dir . '.away', $n2->data_dir or die "n2: $!\n";
	$n2->start;
	ok($ledger->wait_more(20, 60), 'with the disk of n2, the client writes again');
	ok($t->wait_healthy(180), 'the cluster is healthy');
	is_deeply([ $ledger->lost($t->primary) ], [], 'no acknowledged row is lost');
	succeeds($n3, qw(switchover n1 --yes));
	$t->wait_sync(qw(n2 n3)) or die "the standbys do not count\n";
};

subtest 'the primary and a standby lose their data' => sub {
	succeeds($n3, qw(set n3 no_failover=on));
	my $replicated = FailoverdTest::now();
	my $lsn = $t->sql('n1', 'SELECT pg_current_wal_flush_lsn()');
	$t->wait_until(sub { $n3->answer("SELECT pg_last_wal_replay_lsn() >= '$lsn'") eq 't' },
	    60, 'replay') or die "n3 does not catch up\n";
	$_->kill9('host') for $n3, $n2, $n1;
	remove_tree($_->data_dir) for $n1, $n2;
	$_->start for $n1, $n2, $n3;
	wait_advice($n3, 'set n3 no_failover=off');
	succeeds($n3, qw(set n3 no_failover=off));
	wait_advice($n3, "@$accept");
	says($explain, qr/not met/);
	succeeds($n3, @$accept, '--dry-run');
	is($n3->answer('SELECT pg_is_in_recovery()'), 't', '... promotes nobody');
	my $accepted = FailoverdTest::now();
	succeeds($n3, @$accept, '--yes');
	ok($t->wait_healthy(180), 'the cluster is healthy');
	is($n1->psql('TABLE kept'), 7, 'n1 has the row again');
	ok($ledger->wait_more(20, 60), 'the client writes again');
	$ledger->stop;
	is_deeply([ grep { $_->{end} < $replicated || $_->{end} > $accepted }
	    $ledger->rows_that_are('n3', sub { $_[0] != 1 }) ], [],
	    'only rows that n3 had not received are lost');
};

subtest 'a majority of the agents runs without its state' => sub {
	$_->kill9('host') for $n1, $n2;
	unlink glob $_->state_dir . '/state.*' for $n1, $n2;
	$_->start for $n1, $n2;
	ok($t->wait_until(sub {
		my $status = $t->ask_agent($n3, 'status', 10);

		return 2 == grep { $_->{text} =~ /answers, but cannot vote/ }
		    @{$status->{warnings} // []};
	}, 120, 'both links'), 'status names both agents');
	my $status = wait_advice($n3, 'force-quorum');

	is($status->{quorum}{reachable}, 1, 'neither counts as a voter');
	unlike(join('', $n1->ctl('status')), qr/failoverctl\s+init/,
	    'nobody is told to create a second cluster');
	succeeds($n3, qw(force-quorum --yes --cluster), $status->{cluster});
	ok(defined $n3->psql('INSERT INTO kept VALUES (8)', 60), 'n3 commits');
};

done_testing;
