# 225: the primary's postmaster dies, and hundreds of clients search for the
# new primary every 10 ms, as connection pools do. The load must not affect the
# standbys: no standby is restarted while it is sealed.
#
# Group: timers
# Needs: root machine

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use Crowd;
use FaultTest;

use constant CLIENTS => 200;

my $t = FaultTest->new(nodes => 3, timers => 'short',
    connections => CLIENTS + 100)->up;
$t->ledger;
my $crowd = Crowd::look_for_primary($t, CLIENTS);

sub
is_full
{
	my ($node) = @_;

	return ($t->answer($node, q{SELECT count(*) FROM pg_stat_activity
	    WHERE usename = 'ledger'}) // 0) >= CLIENTS;
}

$t->survives('postmaster killed before a crowd' => sub {
	my ($before) = @_;
	my @standbys = $t->standbys($before);

	ok($t->wait_until(sub { is_full($before->{primary}) }, 60,
	    'the crowd'), 'all of them have found the primary');
	my @pids = map { $_->pids('postmaster') } @standbys;
	is(scalar @pids, 2, 'both standbys run');
	$t->node($before->{primary})->kill9('postmaster');
	ok($t->wait_next_epoch($before), 'somebody takes over');
	ok($t->wait_until(sub { is_full($t->agreed->{primary}) }, 60,
	    'the crowd'), 'all of them have found the next one');
	is_deeply([ map { $_->pids('postmaster') } @standbys ], \@pids,
	    'no standby was restarted');
});

Crowd::leave($crowd);
$t->{ledger}->stop;
done_testing;
