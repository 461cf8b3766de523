# 032: a standby that is connected and hangs does not hold up what stops the
# primary: a switchover to another one, and an agent that is told to end.  Nor
# does a backend that hears nothing, for ever.
#
# Group: faults
# Needs: root

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);
use FaultTest;

my $t = FaultTest->new(nodes => 3)->up;

sub
log_of
{
	return slurp($_[0]->state_dir . '/failoverd.log');
}

# frozen(STATUS, sub { stop the primary }): the third node hangs meanwhile,
# from the moment the fault itself begins.
sub
with_frozen
{
	my ($before, $stop) = @_;
	my $old = $t->node($before->{primary});
	my ($third, $target) = $t->standbys($before);
	my $length = length log_of($old);

	# Its agent answers, so it is not taken for dead before the stop.
	$third->freeze_postgres;
	$stop->($old, $target);
	ok($t->wait_until(sub { substr(log_of($old), $length) =~
	    /terminated the walsenders/ }, 60, 'the walsender to be ended'),
	    'it was not waited for');
	ok($t->wait_moved($before), 'another primary');
	$third->thaw;
}

# Without writes the standbys are equal, and the first one is chosen.
subtest 'the agent is told to end, and its successor hangs' => sub {
	my $before = $t->wait_settled;
	my ($old, $hung) = map { $t->node($_) } qw(n1 n2);

	ok($t->wait_status(sub {
		$hung->status($_[0])->{lsn} eq $t->node('n3')->status($_[0])->{lsn};
	}, 60, 'equal standbys'), 'the standbys are equal');
	# Its guard would replace it just when the primary gives up on it.
	$hung->freeze('guard');
	$hung->freeze_postgres;
	$old->stop('agent');
	ok($t->wait_until(sub { !$old->pids('agent') }, 60, 'the agent to end'),
	    'it ends');
	ok($t->wait_moved($before), 'another primary');
	is($t->agreed->{primary}, 'n3', 'the standby that works');
	note($_) for log_of($old) =~ /stop: .*/g;
	$hung->thaw;
	$old->start;
	ok($t->wait_whole, 'the cluster is whole again');
};

my $ledger = $t->ledger;

$t->survives('a switchover while another standby hangs' => sub {
	with_frozen($_[0], sub {
		my ($old, $target) = @_;
		my ($exit, $out, $err) = $t->ctl('switchover', $target->name,
		    '--yes');
		is($exit, 0, 'done') or diag($out, $err);
		is($t->agreed->{primary}, $target->name, 'as ordered');
	});
});

# Its walsender is stuck with what it has to send, and does not hear of a stop.
$t->survives('... and has more WAL to take than its connection holds' => sub {
	my $log = $t->node($_[0]{primary})->state_dir . '/postgresql.log';
	my $length = -s $log;

	with_frozen($_[0], sub {
		my ($old, $target) = @_;
		ok(defined $t->psql('primary', 'CREATE TABLE much AS SELECT n, '
		    . "repeat('x', 500) FROM generate_series(1, 60000) n", 60),
		    'much is written') or diag($t->{psql_error});
		my ($exit, $out, $err) = $t->ctl('switchover', $target->name,
		    '--yes');
		is($exit, 0, 'done') or diag($out, $err);
	});
	ok($ledger->wait_more(10, 60), 'clients write');
	unlike(substr(slurp($log), $length), qr/replication timeout/,
	    'and did not wait for wal_sender_timeout');
});

my $leaving;
$t->survives('the agent is told to end while a standby hangs' => sub {
	with_frozen($_[0], sub {
		$leaving = $_[0];
		$leaving->stop('agent');
	});
	ok($t->wait_until(sub { !$leaving->pids('agent') }, 60,
	    'the agent to end'), 'it ends');
	$leaving->start;
});

# The primary that stops no further is killed, and the target takes over.
$t->survives('a switchover while a backend hangs' => sub {
	my ($before) = @_;
	my $old = $t->node($before->{primary});
	my ($target) = $t->standbys($before);
	my ($exit, $out, $err) = $t->ctl('config', 'set',
	    'promote_timeout=15s', '--yes');

	is($exit, 0, 'a short patience') or diag($out, $err);
	my ($client, $backend) = $old->sleeper;
	ok(kill(STOP => $backend), 'a backend hears nothing');
	($exit) = $t->ctl('switchover', $target->name, '--yes');
	is($exit, 0, 'it is not called abandoned');
	is($t->primary, $target->name, '... because the primary has changed');
	ok($t->wait_until(sub { log_of($old) =~
	    /killing PostgreSQL: the fast shutdown did not finish/ }, 60,
	    'the end of the stop'), 'its PostgreSQL is ended');
	waitpid $client, 0;
	ok($ledger->wait_more(10, 60), 'the clients write');
});

done_testing;
