# 062: two nodes and a witness run with durability = required. After the
# primary crashes, commits on the new primary wait until the crashed node is a
# standby. That node must become synchronous as soon as it streams, however
# long sync_join is.
#
# Group: main

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest;

my $t = FailoverdTest->new(nodes => 2, settings =>
    { durability => 'required' });
$t->up('--witnesses', 1);
$t->wait_sync('n2') or die "n2 does not count\n";
is(($t->ctl('config', 'set', 'sync_join=10min'))[0], 0,
    'sync_join is longer than anything is waited for here');
my $ledger = $t->ledger;

for my $round (1, 2) {
	my $before = $t->wait_healthy or die "not healthy\n";

	ok($ledger->wait_more(20, 60), 'a client writes');
	my $since = FailoverdTest::now();
	$t->node($before->{primary})->kill9('postmaster');
	ok($t->wait_status(sub { $_[0]{primary} && $_[0]{epoch} >
	    $before->{epoch} }, 60, 'another epoch'), "failover $round");
	ok($ledger->wait_more(20, 60), 'commits are acknowledged again');
	note sprintf 'no commit for %.2f s', $ledger->outage($since);
}
$ledger->stop;
is_deeply([ $ledger->lost($t->primary) ], [], 'no acknowledged row is lost');

done_testing;
