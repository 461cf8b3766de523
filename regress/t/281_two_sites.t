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
	my $before = $t->settle_in('east');
	my $old = $t->node($before->{primary});

	$old->lose_power;
	is($t->wait_moved($before)->{primary}, 'n2', 'the failover stays in the site');
	$old->boot;
});

$t->row('the other site' => sub {
	my $before = $t->settle_in('east');

	$t->power_off('west');
	$t->says('n1', qr/^1: .*commits do not wait for another site/, 'a fallback');
	ok($ledger->wait_more(10, 60, 'east'), 'the primary goes on');
	$t->power_on('west');
	$t->heal('west');
	$t->is_same_reign($before);
});

$t->row("the primary's site, which gets its power before its link" => sub {
	$t->settle_in('east');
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

done_testing;
