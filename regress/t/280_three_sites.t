# 280: two data sites and a witness, 40 ms apart, with a writer in each data
# site.  Each loss that failover-sites(7) lists happens as it was forecast.
#
# Group: rejoin
# Needs: root

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use SiteTest;

my $t = SiteTest->new(sites => { east => [qw(n1 n2)], west => [qw(n3 n4)],
    third => ['w1'] })->up;
my $ledger = $t->ledger;
my %other = (east => 'west', west => 'east');

# Waits for that forecast for the primary's site.  Returns the status, that site
# and the other one.
sub
expect
{
	my ($outcome) = @_;
	my $site = $t->site_of($t->settle->{primary});

	$t->wait_status(sub { $_[0]{quorum}{voters} == 5 }, 60, 'five voters') or
	    die "not all members vote\n";
	return ($t->settle($site => $outcome), $site, $other{$site});
}

sub first_of { return ($t->members($_[0]))[0]->name }

# Returns once a coordinator in that site knows that the primary is gone.
sub
wait_without_primary
{
	my ($site) = @_;

	$t->says(first_of($site), qr/^2: /, 'there is no primary');
	$t->wait_until(sub { $t->said(first_of($site), 'failover', '--dry-run') =~
	    /could be promoted with data loss/ }, 30, 'the refusal of a failover') or
	    die "the failover is not refused\n";
}

$t->row('the manual: setting up, and the planned move' => sub {
	$t->type('Two sites and a witness');
	my $status = $t->wait_status(sub {
		join(' ', sort map { $_->{upstream} // () } @{$_[0]{nodes}}) =~
		    /^n1 n1 n[34]$/;
	}, 30, 'one stream over the link');
	ok($status, 'WAL crosses the link once');
	$t->type('The planned move');
	is($t->primary, 'n1', 'the primary is back');
});

$t->row("the primary's host" => sub {
	my ($before, $site) = expect('failover');
	my $old = $t->node($before->{primary});

	$old->lose_power;
	is($t->site_of($t->wait_moved($before)->{primary}), $site,
	    'the failover stays in the site');
	$old->boot;
});

$t->row('the witness' => sub {
	my ($before) = expect('failover');

	is(SiteTest::forecast($before, 'third')->{outcome}, 'nothing-stops', 'forecast');
	$t->cut('third');
	$t->says('n1', qr/w1: its agent has not reported/, 'it is missed');
	ok($ledger->wait_more(10, 60), 'both sites write');
	$t->is_same_reign($before);
	$t->heal('third');
});

$t->row('the link to the other site' => sub {
	my ($before, $site, $far) = expect('failover');

	$t->cut($far);
	$t->says($before->{primary}, qr/^1: .*commits do not wait for another site/,
	    'commits fall back, and status says so');
	ok($ledger->wait_more(10, 60, $site), 'the primary goes on');
	like($t->said($before->{primary}, qw(config set durability=required)),
	    qr/^3: .*--force/, 'required is refused while the site is missing');
	$t->heal($far);
	$t->settle($site => 'failover');

	$t->configure('durability=required');
	$t->settle($far => 'commits-stop');
	$t->cut($far);
	my $cut = FailoverdTest::now();
	$t->says($before->{primary}, qr/${\first_of($far)}: its agent has not reported/,
	    'the site is missed');
	$t->outlast(qw(detect election sync_leave));
	is(scalar(grep { $_->{start} > $cut } $ledger->acknowledged), 0,
	    'required lets commits wait');
	$t->heal($far);
	$t->settle;
	$t->configure('durability=auto');
	$t->is_same_reign($before);
});

$t->row("the primary's site is cut off, with remote commits" => sub {
	my (undef, $site, $far) = expect('failover');

	$t->cut($site);
	$t->wait_primary_in($far);
	ok($ledger->wait_more(10, 60, $far), 'the other site takes over');
	$t->heal($site);
});

$t->row('the link is cut during a switchover' => sub {
	my ($before, $site, $far) = expect('failover');

	like($t->said($before->{primary}, 'switchover', first_of($far), '--yes',
	    '--no-wait'), qr/^0/, 'it begins');
	$t->cut($far);
	ok($t->wait_until(sub { $t->said('w1', 'jobs') =~ /^0(?!.*running)/ }, 60,
	    'its end'), 'the switchover ends');
	$t->heal($far);
});

$t->row("the primary's site, with sync_site = any" => sub {
	$t->configure('sync_site=any');
	$t->said('n1', 'switchover', 'n1', '--yes') if $t->primary !~ /n[12]/;
	expect('failover');
	$t->configure('sync_standbys=1');
	my ($before) = expect('accept-data-loss');

	$t->says('n1', qr/no automatic failover if site east is lost/, 'a warning');
	my $since = $t->replicated_until;
	$t->cut('east');
	wait_without_primary('west');
	like($t->type('If a majority is left'), qr/committed later cannot be known/,
	    'the command says what is unknown');
	$t->wait_primary_in('west');
	$t->heal('east');
	$t->settle;
	$t->give_up_since($since);
});

$t->row("the primary's site, after a fallback" => sub {
	$t->configure('sync_site=remote');
	my ($before, $site, $far) = expect('failover');

	$t->cut($far);
	$t->says($before->{primary}, qr/commits do not wait for another site/, 'a fallback');
	ok($ledger->wait_more(10, 60, $site), 'commits go on');
	$t->power_off($site);
	$t->heal($far);
	wait_without_primary($far);
	$t->outlast(qw(detect lease));
	is($t->agreed->{epoch}, $before->{epoch}, 'nobody is promoted');
	$t->power_on($site);
	$t->heal($site);
});

$t->row("the primary's site, with async" => sub {
	$t->configure('sync_site=any', 'durability=async');
	my (undef, $site, $far) = expect('failover');
	my $since = $t->replicated_until;

	$t->power_off($site);
	$t->wait_primary_in($far);
	$t->power_on($site);
	$t->heal($site);
	$t->settle;
	$t->give_up_since($since);
});

done_testing;
