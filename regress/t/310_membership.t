# 310: a member that is gone for good is replaced, under its name and on
# another host; one that has moved is found under its new address; a name that
# was removed is given again.
#
# Group: rejoin

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use CloneTest;
use FailoverdTest qw(one_line slurp);

my $t = CloneTest->new(nodes => 3)->up;
$t->wait_coordinator_moved;
my %node = map { $_ => $t->node($_) } qw(n1 n2 n3);
my $n4 = $t->bare_host('n4');
my $ledger = $t->ledger;

sub incarnation { my ($line) = $node{n3}->status; return $line->{incarnation} }

# The host n4, to become the node of that name.
sub clone_as
{
	my ($name, @more) = @_;

	return $t->ctl('clone-standby', $n4->ssh_target, '--name', $name,
	    '--data-dir', $n4->data_dir, $n4->place, @more);
}

subtest 'a member that is not gone' => sub {
	my $files = $t->host_files($n4);
	my ($exit, $out, $err) = clone_as('n3');
	is($exit, 3, 'its name is taken');
	like($err, qr/"n3" is already a member/, '... and it says so');
	like($err, qr/--replace-node/, '... and what to do');
	($exit, $out, $err) = clone_as('n3', '--replace-node');
	is($exit, 3, 'it answers, so it is not replaced');
	like($err, qr/n3 is not known to be down/, '... and it says so');
	is($t->host_files($n4), $files, 'the host is as it was');
};

subtest 'a member that is gone for good' => sub {
	my $before = incarnation();
	$node{n3}->kill9('host');
	ok($t->wait_status(sub {
		!$_[0]{stale} && !$node{n3}->status($_[0])->{reachable}
	}, 30, 'n3 to be missed'), 'it is missed');

	my ($exit, $out, $err);
	# A coordinator that is new has to wait for it.
	$t->wait_until(sub {
		($exit, $out, $err) = clone_as('n3', '--replace-node',
		    '--conf', 'postgresql.bin_dir=/nonexistent');
		return $err !~ /not known to be down/;
	}, 30, 'a coordinator that knows');
	is($exit, 3, 'not for a host that is not fit');
	like("$out$err", qr/is not installed/, '... as it says');
	is(scalar @{$t->agreed->{nodes}}, 3, '... and nobody is removed');
	# That may have passed on its office since.
	$t->wait_until(sub {
		($exit, $out, $err) = clone_as('n3', '--replace-node');
		return $err !~ /not known to be down/;
	}, 30, 'a coordinator that knows');
	is($exit, 0, 'replaced') or diag($out, $err);
	my $status = $t->wait_healthy(90);
	ok($status, 'three healthy members') or return;
	cmp_ok(incarnation(), '>', $before, 'another incarnation');
	is($n4->psql('SELECT pg_is_in_recovery()'), 't', 'on the other host');
	$t->has_event(qr/replacement of n3 requested/, 'the order');
} or die "stopped\n";

subtest 'another address' => sub {
	my $conf = slurp($node{n2}->conf);
	$conf =~ s/(advertise = ")127\.0\.0\.1:(\d+)/$1localhost:$2/g;
	open my $file, '>', $node{n2}->conf or die $!;
	print $file $conf;
	close $file;
	$node{n2}->kill9('agent');
	$node{n2}->start;
	ok($t->wait_status(sub {
		($node{n2}->status($_[0])->{host} // '') eq 'localhost'
	}, 30, 'the new address of n2'), 'it is agreed upon');
	$t->has_event(qr/n2 is now reachable at localhost:\d+, its PostgreSQL at/,
	    'the address');
	ok($t->wait_healthy(60), 'the cluster is healthy');
	my ($exit) = $t->ctl('switchover', 'n2', '--yes');
	is($exit, 0, 'a switchover to it');
	ok($t->wait_status(sub {
		2 == grep { $_->{state} eq 'streaming' &&
		    ($_->{upstream} // '') eq 'n2' } @{$_[0]{nodes}}
	}, 60, 'two standbys of n2'), 'the others follow it there');
} or die "stopped\n";

subtest 'the name once more' => sub {
	$t->bare_host('n5');
	my ($exit, $out, $err) = $t->ctl('remove', 'n1', '--yes');
	is($exit, 0, 'n1 is removed') or diag($out, $err);
	ok($t->wait_until(sub { !$node{n1}->is_running }, 30,
	    'its PostgreSQL to be stopped'), 'its PostgreSQL is stopped');
	my ($told, $why);
	ok($t->wait_until(sub {
		($told, undef, $why) = $node{n1}->ctl('jobs', '--cancel', '1');
		return $told == 5;
	}, 20, 'the others to drop it'), 'it can order nothing any more');
	like($why, qr/this node was removed from the cluster/, '... as it says');
	$node{n1}->kill9('host');
	my $n5 = $t->node('n5');
	# Two nodes are left, one of which is to vote: the coordinator may change
	# at any moment.
	($exit, $out, $err) = $t->ctl('clone-standby', $n5->ssh_target,
	    '--name', 'n1', '--data-dir', $n5->data_dir, $n5->place);
	is($exit, 0, 'another host gets its name') or diag($out, $err);
	ok($t->wait_healthy(90), 'three healthy members');
};

ok($ledger->wait_more(5, 60), 'clients write');
$ledger->stop;
is_deeply([ $ledger->lost('n2') ], [], 'no acknowledged row is lost');

done_testing;
