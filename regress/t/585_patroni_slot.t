# 585: a permanent logical slot of a real Patroni keeps its unread changes through
# the adoption and a failover.  A standby that is detached then drops its copy.
#
# Group: takeover
# Needs: root hosts

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use Host;
use Managed;
use Takeover;

my $lan = Host::lan(main => 0, managers => 1);
my ($w1, @nodes) = $lan->hosts(qw(w1 n1 n2 n3));
my ($n1, $n2, $n3) = @nodes;
my $scope = Managed::version($w1) . '-main';
my $dir = Managed::patroni($lan, $w1, @nodes);
my $page = Takeover->new($lan, DIR => $dir, UNIT => "patroni\@$scope");

sub wait_copied
{
	return $lan->await(sub {
		return $page->said('n2', 'failoverctl switchover --dry-run') =~ /^0: (?!.*feed)/;
	}, 120, 'the copies') && $lan->healthy($n2);
}

$n1->postgres_ok('patronictl edit-config --force '
    . '-s slots.feed.database=postgres -s slots.feed.plugin=test_decoding');
for my $node (@nodes) {
	$lan->await(sub { $node->sql(q{SELECT 1 FROM pg_replication_slots WHERE slot_name = 'feed'}) },
	    60, "Patroni's slot");
}
Managed::streaming($lan, $n1, 2);
$n1->sql('CREATE TABLE orders (n int); INSERT INTO orders VALUES (1)');

$page->type('Observing');
like($page->type('From Patroni') =~ s/\s+/ /gr, qr/drops its copy of .* slot "feed"/,
    "the adoption says what becomes of Patroni's copies");
wait_copied();
$n1->sql('INSERT INTO orders VALUES (2)');
$n1->power_cut;
$page->says('n2', qr/Primary n[23]/, 'a failover');
my ($primary, $standby) = $n2->status->{primary} eq 'n2' ? ($n2, $n3) : ($n3, $n2);
is_deeply([ $primary->sql("SELECT data FROM pg_logical_slot_peek_changes('feed', NULL, NULL)")
    =~ /orders: INSERT: .*:(\d+)/g ], [ 1, 2 ], 'the slot has every unread change');

$n1->power_on;
$lan->healthy($primary);
$primary->postgres_ok('failoverctl remove --yes ' . $standby->name);
$lan->await(sub {
	return $page->said($standby->name, 'failoverctl detach --dry-run') =~
	    /^0: .*drop .* copies of logical slots/;
}, 30, 'the warning of detach');
like($page->said($standby->name, 'failoverctl detach --yes'),
    qr/^0: .*dropped the copy of logical replication slot "feed"/, 'detach names the copy');
isnt(($standby->root("test -e $dir/pg_replslot/feed"))[0], 0, '... which is gone');

done_testing();
