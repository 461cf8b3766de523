# 283: two sites alone, as in 281, where force-quorum costs commits: the site that
# was given up runs on, both sites are forced, or commits are asynchronous.
#
# Group: rejoin
# Needs: root

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use SiteTest;

my $t = SiteTest->new(sites => { east => [qw(n1 n2)], west => [qw(n3 n4)] })->up;
my $ledger = $t->ledger;
my @force = ('force-quorum', '--yes', '--cluster', $t->agreed->{cluster});

$t->type('Two sites alone');
$t->settle_in('east');
like($t->said(qw(n1 switchover n3 --yes)), qr/^0: /, 'the primary moves west');

$t->row("the primary's site runs on, with sync_site = any" => sub {
	$t->configure('sync_site=any');
	$t->settle_in('west');
	my $since = $t->replicated_until;

	$t->cut('west');
	like($t->said('n1', @force), qr/^0: .*two primaries/, 'force-quorum warns');
	my $forced = FailoverdTest::now();
	ok($ledger->wait_more(10, 60), 'both sides write');
	$t->heal('west');
	$t->says('n1', qr/$_ ran on after force-quorum gave it up, and holds \d+ commits/,
	    "$_ is not rewound") for qw(n3 n4);
	my ($held) = sort { $b <=> $a } map { $_->{late_commits} } @{$t->agreed->{nodes}};
	my @lost = $t->give_up_second_primary($since);
	my $late = grep { $_->{end} > $forced } @lost;
	ok($late > 0 && $held >= $late && $held <= @lost + 3,
	    "$held commits are counted: $late were late, and ${\scalar @lost} are missing");
	is($t->node('n3')->answer('SELECT count(*) FROM ledger WHERE n IN ('
	    . join(',', map { $_->{n} } @lost) . ') AND pg_is_in_recovery()'),
	    scalar @lost, 'n3 shows them, read-only');
	$t->type('If the site ran on');
	like($t->said('n1', qw(rejoin n4)), qr/^0: .*n4 discards/, 'rejoin n4');
});

$t->row('both sides are forced' => sub {
	$t->settle_in('east');
	my $since = $t->replicated_until;

	$t->power_off('east');
	like($t->said('n3', @force), qr/^0: /, 'west is forced at once');
	$t->power_on('east');
	$t->says('n1', qr/site east starts no primary/, 'east waits');
	like($t->said('n1', @force), qr/^0: .*may have taken over/, '... and is forced too');
	$t->heal('east');
	$t->says($_, qr/force-quorum was also run on the side of/, "$_ says so")
	    for qw(n1 n3);
	like($t->said('n1', @force), qr/^0: .*other side was forced/, 'east is kept');
	$t->says('n1', qr/$_ (?:may have run|ran) on after force-quorum/, "$_ is not rewound")
	    for qw(n3 n4);
	$t->give_up_second_primary($since);
	like($t->said('n1', 'rejoin', $_), qr/^0: .*$_ discards/, "rejoin $_") for qw(n3 n4);
});

$t->row("the primary's site, with async" => sub {
	$t->configure('durability=async');
	like($t->said('n1', 'set', $_, 'upstream=n2'), qr/^0: /, "$_ is tagged")
	    for qw(n3 n4);
	$t->settle_in('east');
	my $since = $t->replicated_until;

	$t->power_off('east');
	like($t->said('n3', @force), qr/^0: .*n[34] loses its tag upstream/,
	    'force-quorum names the tag that it overrides');
	$t->heal('east');
	$t->power_on('east');
	$t->settle;
	$t->give_up_since($since);
});

done_testing;
