# 054: standbys that do not get well: whose data are damaged, so that PostgreSQL
# ends at every start, whose configuration is wrong, who may not read their files,
# and whose walreceiver hangs.  Only the first is cloned again, and it says why.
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

my $t = FaultTest->new(nodes => 3)->up;
my $ledger = $t->ledger;

sub incarnation { return $_[0]->status->{incarnation} // die "no incarnation\n" }
sub events { return ($t->ctl('events'))[1] =~ s/\s+/ /gr }
sub log_of { return slurp($_[0]->state_dir . '/failoverd.log') }

sub
says
{
	my ($node, $what, $name) = @_;

	return ok($t->wait_status(sub {
		($node->status($_[0])->{message} // '') =~ $what;
	}, 90, "$name in status"), $name);
}

# Which transactions have committed is lost: the next commit that it replays ends
# it.  (WAL would come anew from the primary.)
sub
damage
{
	my ($node) = @_;

	$node->kill9('host');
	truncate $_, 0 or die "$_: $!\n" for glob $node->data_dir . '/pg_xact/*';
	$node->boot;
}

$t->survives('a standby whose data are damaged' => sub {
	my ($before) = @_;
	my ($standby) = $t->standbys($before);
	my $was = incarnation($standby);

	damage($standby);
	ok($t->wait_until(sub { incarnation($standby) != $was }, 90,
	    'another incarnation'), 'it is cloned again');
	like(events(), qr/: could not access status .* read too few bytes/,
	    'an event says why, in the words of PostgreSQL');
	# The decision comes first, and the node acts on it afterwards.
	ok($t->wait_until(sub { -d $standby->data_dir . '.before-reclone' }, 90,
	    'the old data directory'), 'what it held is kept');
	$t->is_same_reign($before);
});

$t->survives('the same, and the operator wants to be asked' => sub {
	my ($before) = @_;
	my ($standby) = $t->standbys($before);
	my $was = incarnation($standby);

	is(($t->ctl('config', 'set', 'reclone=ask'))[0], 0, 'reclone=ask');
	$t->barrier;
	damage($standby);
	says($standby, qr/failoverctl reclone $standby->{name}/,
	    'status names the command');
	$t->barrier;
	is(incarnation($standby), $was, 'it is left as it is');
	is(($t->ctl('reclone', $standby->name, '--yes'))[0], 0,
	    'the operator runs it');
	is(($t->ctl('config', 'unset', 'reclone'))[0], 0, 'as it was');
});

# A copy would end in the same way.  (With a configuration that was kept it would
# start: 550.)
$t->survives('a standby whose configuration is wrong' => sub {
	my ($before) = @_;
	my ($standby) = $t->standbys($before);
	my $was = incarnation($standby);
	my $conf = $standby->data_dir . '/postgresql.conf';
	my $right = slurp($conf);

	$standby->kill9('host');
	unlink $standby->state_dir . '/kept.conf';
	open my $file, '>', $conf or die "$conf: $!\n";
	print $file "shared_bufers = 1\n$right";
	close $file or die "$conf: $!\n";
	$standby->boot;
	ok($t->wait_until(sub { log_of($standby) =~
	    /data directory is not the cause/ }, 90, 'the verdict'),
	    'its data are not to blame');
	$t->barrier;
	is(incarnation($standby), $was, 'it is not cloned again');
	open $file, '>', $conf or die "$conf: $!\n";
	print $file $right;
	close $file or die "$conf: $!\n";
	ok($t->wait_whole, 'corrected, it is back');
	is(incarnation($standby), $was, '... with the data it had');
});

# A job that has run as root may have left them so.
$t->survives('a standby whose files it may not read' => sub {
	my ($before) = @_;
	my ($standby) = $t->standbys($before);
	my $was = incarnation($standby);
	my $directory = $standby->data_dir . '/pg_xact';

	# After a power cut, the change of mode would cost a comparison.
	$standby->stop('agent');
	$t->wait_until(sub { !$standby->pids('agent') }, 60, 'the agent to end');
	$standby->kill9('host');
	chmod 0, $directory or die "$directory: $!\n";
	$standby->boot;
	says($standby, qr/pg_xact.*Permission denied/, 'why it waits');
	# The agent may see the directory before PostgreSQL has failed twice.
	ok($t->wait_until(sub { log_of($standby) =~
	    /(?:is not the cause|not starting PostgreSQL): .*pg_xact/ }, 90,
	    'the verdict'), 'its data are not to blame');
	chmod 0700, $directory or die "$directory: $!\n";
	ok($t->wait_whole, 'with its permissions it is back');
	is(incarnation($standby), $was, '... and with the data it had');
});

# Its primary lets go of it, and it goes on believing that it streams.
$t->survives('a walreceiver that hangs' => sub {
	my ($before) = @_;
	my ($standby) = $t->standbys($before);
	my $was = incarnation($standby);
	my $pid = $standby->psql('SELECT pid FROM pg_stat_wal_receiver', 10);

	kill STOP => $pid or die "no walreceiver\n";
	is(($t->ctl(qw(config set clone_timeout=8s)))[0], 0, 'patience of 8 s');
	ok($t->wait_until(sub { log_of($standby) =~
	    /makes no progress in replication, and is reconnected/ }, 90,
	    'a remedy'), 'it is reconnected');
	is(($t->ctl(qw(config unset clone_timeout)))[0], 0, 'the usual patience');
	ok($t->wait_whole, 'it streams');
	is(incarnation($standby), $was, 'with the data it had');
	$t->is_same_reign($before);
});

done_testing;
