# 271: hosts whose disk takes longer than an election to write something down.
# A slow disk delays a failover, but no seal is left hanging.
#
# Group: timers
# Needs: root machine

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FaultTest;

my $t = FaultTest->new(nodes => 3, timers => 'short')->up->own_hosts;
my $ledger = $t->ledger;

# Its promise, its files, its WAL: everything takes that long.
$t->survives('an fsync takes 3000 ms on one standby' => sub {
	my ($before) = @_;
	my ($node) = $t->standbys($before);

	$node->set_host(fsync_ms => 3000);
	$t->node($before->{primary})->kill9('postmaster');
	# With the fastest disk it may well be chosen again.
	ok($t->wait_next_epoch($before), 'a primary of another epoch');
	ok($ledger->wait_more(3, 60), 'the clients write');
	$node->set_host;
});

# Nothing can be agreed upon between elections, but it is said.
$t->survives('an fsync takes 2000 ms on both standbys' => sub {
	my ($before) = @_;
	my $old = $t->node($before->{primary});
	my @standbys = $t->standbys($before);
	my $is_said = sub {
		return grep { ($_->ctl('status'))[1] =~
		    /"\S+state"\s+takes\s+\d+\s+ms/ } @standbys;
	};

	$_->set_host(fsync_ms => 2000) for @standbys;
	$old->lose_power;
	ok($t->wait_until($is_said, 60, 'the warning'),
	    'status says why there is no coordinator');
	$_->set_host for @standbys;
	ok($t->wait_moved($before), 'another primary');
	$old->boot;
});

$t->survives('1000 ms, with elections that allow for it' => sub {
	my ($before) = @_;
	my $old = $t->node($before->{primary});
	my @standbys = $t->standbys($before);
	my ($exit, $out, $err) = $t->ctl('config', 'set', 'election=6s',
	    '--yes');

	is($exit, 0, 'set') or diag($out, $err);
	$_->set_host(fsync_ms => 1000) for @standbys;
	$old->lose_power;
	ok($t->wait_moved($before), 'another primary');
	$_->set_host for @standbys;
	$old->boot;
});

done_testing;
