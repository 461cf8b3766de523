# 455: failoverctl history.  A failover and a switchover leave a record with
# its cause and its phases, which every agent has and a restart keeps.
#
# Group: operations

use strict;
use warnings;

use FindBin;
use JSON::PP;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest;

# PostgreSQL must outlive a restart of all agents, one after the other.
use constant LEASE_S => 30;

my $t = FailoverdTest->new(nodes => 3, settings => { lease => LEASE_S . 's' });
$t->up;

# history([NODE]): the newest first, as that node answers; [] on failure.
sub
history
{
	my (@node) = @_;
	my (undef, $out) = (@node ? $node[0] : $t)->ctl('--format', 'json',
	    'history');
	my $answer = eval { decode_json($out) };

	return ($answer->{data} // {})->{history} // [];
}

# The record of an epoch once its outage has been measured to its end.
sub
complete
{
	my ($epoch) = @_;

	return $t->wait_until(sub {
		my ($item) = grep { $_->{epoch} == $epoch } @{history()};
		return $item && defined $item->{phases}{first_commit_ms} ?
		    $item : undef;
	}, 60, "the record of epoch $epoch");
}

# check(ITEM, FROM, TO, CAUSE): what every complete record has.
sub
check
{
	my ($item, $from, $to, $cause) = @_;
	my $phases = $item->{phases};

	is($item->{from}, $from, "$cause: from");
	is($item->{to}, $to, "$cause: to");
	is($item->{cause}, $cause, "$cause: cause");
	is($item->{lost_bytes}, 0, "$cause: nothing lost");
	ok($item->{opened}, "$cause: opened");
	my $sum = 0;
	for my $phase (qw(detect_ms seal_ms promote_ms first_commit_ms)) {
		like($phases->{$phase}, qr/^\d+$/, "$cause: $phase");
		$sum += $phases->{$phase} // 0;
	}
	is($item->{outage_ms}, $sum, "$cause: the outage is their sum");
	cmp_ok(abs(time - $item->{time}), '<', 600, "$cause: when");
	note("$cause: ", join ', ', map { "$_ $phases->{$_}" }
	    grep { defined $phases->{$_} } sort keys %$phases);
}

my $before = $t->wait_coordinator_moved;
is(scalar @{history()}, 1, 'at first it is founded only');
is(history()->[0]{cause}, 'founded', '... and says so');

note($t->sandbox_ok('kill', 'primary', 'postmaster'));
my $crash = complete($before->{epoch} + 1) or BAIL_OUT('no record');
my $after = $t->wait_coordinator_moved;
check($crash, $before->{primary}, $after->{primary}, 'crash');

my ($exit, $out, $err) = $t->ctl('switchover', '--yes');
is($exit, 0, 'switchover') or diag($out, $err);
my $switch = complete($after->{epoch} + 1) or BAIL_OUT('no record');
$after = $t->wait_healthy or die "not healthy after the switchover\n";
check($switch, $crash->{to}, $after->{primary}, 'switchover');

($exit, $out) = $t->ctl('history');
is($exit, 0, 'history, for people');
like($out, qr/^Began +From -> to +Epoch +Cause +Outage/, '... a head');
like($out, qr/\Q$crash->{from}\E -> \Q$crash->{to}\E +$crash->{epoch} +crash/,
    '... the failover');
like($out, qr/-> \Q$switch->{to}\E +$switch->{epoch} +switchover/,
    '... and the switchover');
is((grep { length > 80 } split /\n/, $out), 0, '... within 80 columns');
($exit, $out) = $t->ctl('history', $crash->{epoch});
is($exit, 0, 'one epoch');
like($out, qr/^Cause: its PostgreSQL exited unexpectedly$/m, '... its cause');
like($out, qr/failover to \Q$crash->{to}\E took /, '... and its events');
($exit) = $t->ctl('history', 99);
is($exit, 3, 'an epoch that is not remembered');

# The same on every node, and after every agent was gone.
$t->barrier;
is(scalar @{history($t->node("n$_"))}, 3, "n$_ has the history") for 1 .. 3;
my @kept = map { { %$_{qw(epoch from to cause outage_ms time)} } }
    @{history()};
$t->kill9("n$_", 'agent') for 1 .. 3;
$t->start("n$_") for 1 .. 3;
ok($t->wait_healthy, 'all agents are back');
is_deeply([ map { { %$_{qw(epoch from to cause outage_ms time)} } }
    @{history()} ], \@kept, 'it is still there');

# PostgreSQL outlives its agent by nearly a lease, in which clients write on.
subtest 'the agent of the primary dies and stays dead' => sub {
	my $ledger = $t->ledger;

	$before = $t->wait_coordinator_moved;
	ok($ledger->wait_more(5, 60), 'clients write');
	my $since = FailoverdTest::now();
	$t->kill9($before->{primary}, 'agent');
	my $item = complete($before->{epoch} + 1) or return fail('a record');
	ok($ledger->wait_more(5, 60), 'clients write again');
	$ledger->stop;
	check($item, $before->{primary}, $item->{to}, 'silence');
	note(sprintf 'clients were without a commit for %.2f s',
	    $ledger->outage($since));
	# A record that began at the kill would be longer by nearly a lease.
	cmp_ok($item->{outage_ms} / 1000 - $ledger->outage($since), '<', LEASE_S / 2,
	    'the record begins where clients missed it');
	$t->start($before->{primary});
};

done_testing();
