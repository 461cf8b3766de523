# 215: every time in which clients cannot commit is in `history`, whether or not
# the primary changes, and lost nodes and majorities are events.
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
use Outages;

my $t = FaultTest->new(nodes => 3)->up;
my $ledger = $t->ledger;

# Waits until the clients have been without a commit for that many seconds.
sub
wait_without_commit
{
	my ($seconds) = @_;

	$t->wait_until(sub {
		return FailoverdTest::now() -
		    ($ledger->acknowledged)[-1]{end} >= $seconds;
	}, 60, "$seconds s without a commit") or die "the clients commit\n";
}

sub
events
{
	return map { $_->{text} }
	    @{$t->ask_agent($t->primary_node, 'events', 10)->{events}};
}

sub
has_events
{
	my ($pattern, $count, $what) = @_;

	$t->wait_until(sub { $count <= grep { /$pattern/ } events() }, 30,
	    $what);
	is(scalar(grep { /$pattern/ } events()), $count, $what) or
	    diag(join "\n", events());
}

# Runs a fault, and returns the outage with that cause that it has added.
sub
outage_of
{
	my ($cause, $what, $fault) = @_;
	my $record = Outages->start($t, $ledger);
	my $outage;

	$t->survives($what => $fault);
	$t->wait_until(sub {
		($outage) = grep { $_->{cause} eq $cause } $record->added;
	}, 30, "an outage with the cause \"$cause\"");
	ok($outage, "the outage is on record as \"$cause\"") or
	    diag(explain([ $record->added ]));
	return $outage // {};
}

my $outage = outage_of('standby', 'commits wait for the standbys' => sub {
	my @standbys = $t->standbys($_[0]);

	$_->freeze_postgres for @standbys;
	wait_without_commit(1.5);
	$_->thaw for @standbys;
});
is($outage->{epoch}, undef, '... though no epoch began');

outage_of('restart', 'the primary is restarted' => sub {
	is(($t->ctl('restart', $_[0]{primary}, '--yes'))[0], 0, 'restart');
});

my $record = Outages->start($t, $ledger);
$t->survives('the agent of the primary is replaced' => sub {
	$t->replace_agent($t->node($_[0]{primary}));
});
is_deeply([ grep { $_->{cause} !~ /standby|disk/ } $record->added ], [],
    'the restart of an agent is no outage');

$outage = outage_of('no majority', 'one host is off, and then the primary' => sub {
	my $primary = $t->node($_[0]{primary});
	my ($first, $left) = $t->standbys($_[0]);
	my $name = $first->name;

	$first->lose_power;
	has_events(qr/^$name is unreachable: /, 1, 'a lost host is an event');
	ok($t->wait_sync($left->name), 'commits no longer wait for it');
	$primary->lose_power;
	wait_without_commit(4 * $t->seconds('detect'));
	my ($ongoing) = Outages::recorded($t, $left->name);
	ok($ongoing->{ongoing}, 'the node that is left shows the outage');
	is($ongoing->{least_ms}, 0, '... but cannot be certain of it');
	$first->boot;
	ok($t->wait_moved($_[0]), 'another primary');
	$primary->boot;
	has_events(qr/^$name is reachable again$/, 1, 'so is its return');
});
like($outage->{why}, qr/; there was no majority; failover to n\d$/,
    '... with the failover that ended it');
has_events(qr/^the majority was lost: too few/, 1, '... and is an event');
has_events(qr/has a majority again, after about \d+ s/, 1, '... with its end');

my @before = Outages::recorded($t, $t->primary);
outage_of('all down', 'all hosts are off' => sub {
	$_->cut for $t->nodes;
	$_->lose_power for $t->nodes;
	wait_without_commit(4 * $t->seconds('detect'));
	$_->boot for $t->nodes;
});
has_events(qr/^the majority was lost: voters were off/, 1,
    '... and is an event');
my %kept = map { $_->{time} => $_ } Outages::recorded($t, $t->primary);
is_deeply([ @kept{map { $_->{time} } @before} ], \@before,
    'the earlier outages have outlived all agents');

outage_of('address', 'the primary gets another address' => sub {
	my $node = $t->node($_[0]{primary});
	my $address = Network::NET . '.99';
	my $conf = slurp($node->conf);

	is(($t->ctl('pause'))[0], 0, 'automatic failover is paused');
	$node->kill9('host');
	$t->run_ok(10, $node->network->enter($node->name), 'ip', 'address', 'add',
	    "$address/24", 'dev', 'eth0');
	$conf =~ s/^(  advertise = ")[\d.]+/$1$address/m or die $conf;
	open my $file, '>', $node->conf or die "$!\n";
	print $file $conf;
	close $file or die "$!\n";
	$node->start;
	has_events(qr/its PostgreSQL at \Q$address/, 1, 'the new address');
	is(($t->ctl('resume'))[0], 0, 'automatic failover is resumed');
});

subtest 'all nodes tell the same' => sub {
	my @times = map { $_->{time} } Outages::recorded($t, $t->primary);

	cmp_ok(scalar @times, '>=', 5, 'the primary has the outages');
	for my $name (qw(n1 n2 n3)) {
		ok($t->wait_until(sub {
			my %has = map { $_->{time} => 1 }
			    Outages::recorded($t, $name);
			return !grep { !$has{$_} } @times;
		}, 30, "the outages on $name"), "$name has every outage");
	}
};

subtest 'the availability' => sub {
	my $data = $t->ctl_json('history')->{data};
	my ($sum, $total) = ($data->{availability}, 0);
	my ($longest) = sort { $b->{outage_ms} <=> $a->{outage_ms} }
	    @{$data->{outages}};

	$total += $_->{outage_ms} for @{$data->{outages}};
	is($sum->{outage_ms}, $total, 'it sums up the outages');
	is_deeply($sum->{longest}, $longest, 'it names the longest');
	ok($sum->{percent} > 0 && $sum->{percent} < 100, 'it is a percentage');
	my $text = ($t->ctl('history'))[1];
	like($text, qr/^Availability since .*%.*\nThe longest outage .*\n\z/ms,
	    '`history` ends with both');
	is((grep { length > 80 } split /\n/, $text), 0, '... within 80 columns');
	my $curves = $t->ask_agent($t->primary_node, 'curves', 10);
	ok((grep { ($_ // 0) >= $longest->{outage_ms} }
	    @{$curves->{no_commit_ms}}), 'the graph has the longest outage');
};

done_testing;
