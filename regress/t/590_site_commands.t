# 590: the commands that give nodes their sites, and what they refuse.  Types the
# layout with three zones from failover-sites(7).
#
# Group: rejoin
# Needs: curl pgbackrest

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use SiteTest;

my $t = SiteTest->new(sites => { one => [qw(n1 n2 n3)] });

# These commands need no slow link, and so no network of their own.
$t->FailoverdTest::up;

sub said { return $t->said('n1', @_) }

sub change
{
	like(said(@_), qr/^0: /, "@_");
	$t->barrier;
}

subtest 'before every member has a site' => sub {
	$t->wait_healthy or die "not healthy\n";
	unlike(said('status'), qr/Site/, 'a cluster without sites shows none');
	like(said('set', 'n1', 'site=a b'), qr/^3: .*not a valid site name/, 'a bad name');
	like(said('set', 'n1', 'site= East '), qr/^0: n1: site is now east.*n2, n3/,
	    'the others are named');
	like(said('status'), qr/^0: .*still without a site: n2, n3/, '... also by status');
	like(said(qw(config set sync_site=remote)), qr/^3: .*without one: n2, n3/,
	    'remote commits are refused');
	change(qw(set n2 site=east));
	change(qw(set n3 site=esat));
	like(said('status'), qr/n3 is alone in site esat.*failoverctl set n3 site=east/,
	    'a misspelt name is pointed out');
	change(qw(set n3 site=east));
	like(said(qw(config set sync_site=remote)), qr/^3: .*none could acknowledge/,
	    'remote commits need another site');
};

subtest 'three zones' => sub {
	my $ledger = $t->FailoverdTest::ledger({ conninfos => [ $t->FailoverdTest::conninfos ] });

	ok($ledger->wait_more(5, 60), 'an application writes');
	unlike($t->type('Three zones'), qr/WARNING/, 'there is no warning');
	ok($ledger->wait_more(5, 60), 'the application goes on');
	$ledger->stop;
	is_deeply([ $ledger->lost($t->primary) ], [], '... and has lost no acknowledged row');
	like(said(qw(explain --site mars)), qr/^3: .*no member is in site "mars"/,
	    'an unknown site');
	like(said(qw(config set sync_site=remote durability=async)),
	    qr/^3: .*cannot be remote while durability is async/, 'remote with async');
	change(qw(config set durability=async));
	like(said(qw(config set sync_site=remote durability=preferred)),
	    qr/^0: Commits will wait for site zone-[bc]/, 'both settings at once');
	like(said(qw(set n2 site=)), qr/^3: .*must have a site/, 'a site is kept');
	change(qw(config set archive_timeout=60));
	ok($t->wait_until(sub { said('check') =~ /archive_timeout switches .* every 60 s/ },
	    30, 'the finding'), 'check names the cost of archive_timeout');
};

subtest 'backups in one site' => sub {
	my $place = $t->scratch('backups');

	chown +(getpwnam $t->{user})[2, 3], $t->{scratch};
	unlike(said('check'), qr/all backups are in/, 'no warning without backups');
	like(said(qw(backup setup --yes --test off), "n2:$place"), qr/^0: /, 'set up');
	like(said('check'), qr/all backups are in site zone-b/, 'check names the site');
	like(said(qw(backup off --yes)), qr/^0: /, 'backup off');
};

subtest 'metrics' => sub {
	my $node = $t->node($t->wait_healthy->{coordinator});
	my (undef, $text) = $t->run({}, 'curl', '-s', '--noproxy', '*',
	    "http://127.0.0.1:$node->{http_port}/metrics");

	like($text, qr/^failoverd_site_info\{site="zone-."\} 1$/m, 'the site');
	like($text, qr/^failoverd_site_loss_stops_writes\{site="zone-a"\} 0$/m,
	    'the forecast');
};

subtest 'new members' => sub {
	my $n4 = $t->bare_host('n4');
	my @clone = ('clone-standby', $n4->ssh_target, '--name', 'n4', $n4->place,
	    '--data-dir', $n4->data_dir, '--yes');

	like(said(@clone), qr/^3: .*needs one too.*zone-a, zone-b, zone-c/, 'no site');
	like(said(@clone, '--site', 'a b'), qr/^64: .*not a valid site/, 'a bad one');
	like(said('invite'), qr/^3: .*needs one too/, 'an invitation without one');
	like(said(@clone, '--site', 'Zone-C'), qr/^0: .*from n3/,
	    'a standby is cloned from its own site');
	ok($t->wait_status(sub {
		(grep { ($_->{upstream} // '') =~ /^n[34]$/ } @{$_[0]{nodes}}) == 1;
	}, 60, 'a cascade'), 'one standby of that site streams from the other');

	my $n5 = $t->bare_host('n5');
	my $token = $t->ctl_json(qw(invite n5 --site zone-a));
	my ($exit, @said) = $t->join_with_token($n5, ($token->{data} // $token)->{token},
	    'postgresql.data_dir=' . $n5->data_dir);
	is($exit, 0, 'a host joins with a token') or diag(@said);
	is($n5->status->{site}, 'zone-a', '... in the site of its invitation');
};

subtest 'a cluster that is created with a site' => sub {
	my $host = FailoverdTest->new->bare_host('n1');
	my $cluster = $host->{cluster};
	my ($exit, @said) = $cluster->run({ user => 1 }, $t->failoverctl, '-c',
	    $host->conf, qw(init --cluster solo --node n1 --site east --data-dir),
	    $host->data_dir, $host->place);

	is($exit, 0, 'init --site') or diag(@said);
	is($host->status->{site}, 'east', 'the node has the site');
};

done_testing;
