# 281: two sites alone, 40 ms apart, with a writer in each.  force-quorum keeps
# the members, and the lost site comes back without a command.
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

# Waits until the primary's site has two of the three votes.
sub
settle_in
{
	my ($site) = @_;

	$t->wait_status(sub {
		my %votes = map { $_->{name} => $_->{votes} } @{$_[0]{sites}};

		return $_[0]{quorum}{voters} == 3 && $votes{$site} == 2;
	}, 60, "the majority in $site") or die "$site has no majority\n";
	return $t->settle($site => 'force-quorum');
}

sub
acknowledged_in
{
	my ($site, $since) = @_;
	my %port = map { $_->pg_port => 1 } $t->members($site);

	return grep { $port{$_->{port}} && $_->{start} > $since } $ledger->acknowledged;
}

$t->row('the manual: setting up' => sub {
	$t->type('Two sites alone');
	$t->says('n1', qr/no automatic failover if site east is lost/, 'a warning');
	like($t->said('n4', @force), qr/^3: .*a majority is available/,
	    'force-quorum is refused beside a coordinator');
	like($t->said('n1', qw(config set durability=required --dry-run)),
	    qr/^0: .*the loss of either site stops commits/, 'a warning about required');
});

$t->row("the primary's host" => sub {
	my $before = settle_in('east');
	my $old = $t->node($before->{primary});

	$old->lose_power;
	is($t->wait_moved($before)->{primary}, 'n2', 'the failover stays in the site');
	$old->boot;
});

$t->row('the other site' => sub {
	my $before = settle_in('east');

	$t->power_off('west');
	$t->says('n1', qr/^1: .*commits do not wait for another site/, 'a fallback');
	ok($ledger->wait_more(10, 60, 'east'), 'the primary goes on');
	$t->power_on('west');
	$t->heal('west');
	$t->is_same_reign($before);
});

$t->row("the primary's site, which gets its power before its link" => sub {
	settle_in('east');
	$t->power_off('east');
	$t->says('n4', qr/no member of site east answers.*force-quorum/, 'status');
	my ($chosen) = $t->type('If no majority is left') =~ /(n\d) is primary of epoch/;
	is($t->node($chosen)->answer('CREATE TABLE forced (); SELECT 1'), 1,
	    'the new primary commits as soon as the command has returned');
	ok($ledger->wait_more(10, 60, 'west'), 'west writes');
	is(scalar @{$t->wait_primary_in('west')->{nodes}}, 4, 'the members stay');

	my $since = FailoverdTest::now();
	$t->power_on('east');
	$t->says('n1', qr/site east starts no primary until it reaches another site/,
	    'east has a majority, and waits');
	$t->outlast(qw(detect lease sync_leave));
	ok($ledger->wait_more(10, 60, 'west'), 'west goes on');
	is(scalar acknowledged_in('east', $since), 0, 'east acknowledges nothing');
	$t->heal('east');
});

$t->row("the primary's site runs on, with sync_site = any" => sub {
	$t->configure('sync_site=any');
	settle_in('west');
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
	like($t->said('n1', qw(rejoin n4)), qr/^0: n4 discards/, 'rejoin n4');
});

$t->row('both sides are forced' => sub {
	settle_in('east');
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
	like($t->said('n1', 'rejoin', $_), qr/^0: $_ discards/, "rejoin $_") for qw(n3 n4);
});

$t->row("the primary's site, with async" => sub {
	$t->configure('durability=async');
	like($t->said('n1', 'set', $_, 'upstream=n2'), qr/^0: /, "$_ is tagged")
	    for qw(n3 n4);
	settle_in('east');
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
