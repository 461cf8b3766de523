# 739: hosts install the packages from a signed apt repository, and README's commands
# are typed there.  An application writes through a power cut, and gets a dropped table
# back.  The same repository then upgrades a cluster of 0.2.0 under load, through 0.4.0.
#
# Group: releases
# Needs: root hosts history build-essential debhelper apt-utils gnupg

use strict;
use warnings;

use File::Temp qw(tempdir);
use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use Host;
use HostClient;
use Manual;
use Package;

my @old = map { Package::released(Host::release($_)) } qw(c45ce670 3732519d);
my $new = Package::current();
my ($suite) = $new =~ /\+(deb\d+)_/;
my $dir = tempdir(DIR => $ENV{FAILOVERD_BUILD}, CLEANUP => 1);
my $psql = 'psql -XAtq postgresql://shop:secret@127.0.0.1/shop -c';
my ($section) = Host::slurp("$ENV{FAILOVERD_SRC}/README.md") =~ /^### By hand$(.*?)^## /ms;
my @blocks = map { s/10\.0\.0\./10.77.0./gr } Manual::code_blocks($section);

chmod 0755, $dir;
Package::repository("$dir/apt", @old, $new, Package::gateway($new));

# Debian's own sources cannot be reached, so their lists stay as they are.
sub add_repository
{
	my ($host) = @_;
	my ($text) = grep { /apt install/ }
	    Manual::displays('failover-install.7', 'Your own apt repository');

	$text =~ s{URL/deb12}{file:$dir/apt/$suite};
	$text =~ s{^apt update\K.*}{ --no-list-cleanup -o Dir::Etc::SourceList=/dev/null}m;
	$host->root_ok("install -D -m 644 -t /etc/apt/keyrings $dir/apt/failoverd.asc\n$text");
}

sub as_root
{
	my ($host, $line) = @_;

	return $host->root_ok($line =~ s{\./(\S+)_\*\.deb}{$1}r =~ s/^apt \w+\K/ --yes/r,
	    timeout => 600);
}

sub type_readme
{
	my ($lan, $app, $n1, @others) = @_;
	my ($install, $init, $clone, $admit, $gateway) = @blocks;

	as_root($_, $install) for $n1, @others;
	my $said = $n1->postgres_ok($init);
	$lan->set_timers($n1);
	$_->postgres_ok(join ' && ', $said =~ /^ +((?:install|echo) .*)$/mg) for @others;
	$n1->postgres_ok($_, terminal => 1, stdin => "y\ny\n", timeout => 600) for $clone, $admit;
	$app->write('sales.conf', $n1->postgres_ok('cat sales.conf'));
	as_root($app, $gateway);
}

sub restore_table
{
	my ($primary) = @_;
	my ($command) = $primary->postgres_ok('failoverctl restore --find') =~
	    /(failoverctl restore --to.*)/;
	my ($copy) = $primary->postgres_ok($command, timeout => 600) =~ /(host=\S+ port=\d+)/;

	$primary->postgres_ok(qq{pg_dump -t orders "$copy dbname=shop" | psql shop &&
	    failoverctl restore --cancel});
}

subtest 'a new cluster' => sub {
	my $lan = Host::lan(apt => 1, Package::has_postgresql());
	my @nodes = my ($n1, $n2, $n3) = $lan->hosts(qw(n1 n2 n3));
	my $app = $lan->host('app', drivers => 1);
	my $shop = sub {
		$lan->await(sub { ($app->root("$psql 'SELECT 1'"))[0] == 0 }, 60, 'a connection');
		return $app->root_ok("$psql '$_[0]'");
	};

	add_repository($_) for $app, @nodes;
	type_readme($lan, $app, @nodes);
	is($lan->healthy($n1)->{primary}, 'n1', "README's commands make a healthy cluster");
	$shop->('CREATE TABLE orders AS SELECT 1 AS id');
	$n1->power_cut;
	$lan->await(sub { (($n2->status // {})->{primary} // 'n1') ne 'n1' }, 60, 'a failover');
	is($shop->('INSERT INTO orders VALUES (2); TABLE orders'), "1\n2\n",
	    'the application writes after a power cut');
	$n1->power_on;
	$lan->healthy($n2);

	for my $step (Manual::steps('failover-tutorial.7', 'Backups')) {
		my $host = $lan->{hosts}{$step->{on}};

		$step->{root} ? as_root($host, $step->{line}) :
		    $host->postgres_ok($step->{line}, timeout => 600);
	}
	my $primary = $lan->{hosts}{$lan->healthy($n1)->{primary}};
	# pgBackRest knows the end of a backup only to the second.
	my $ended = time;
	$lan->await(sub { time > $ended + 1 }, 5, 'a time after the backup');
	$shop->($_) for 'INSERT INTO orders VALUES (3)', 'DROP TABLE orders';
	restore_table($primary);
	is($shop->('TABLE orders'), "1\n2\n3\n", 'a dropped table comes back with every row');
	$_->power_off for $app, @nodes;
};

subtest 'a cluster of 0.2.0' => sub {
	my $lan = Host::lan(apt => 1, main => 0);
	my @nodes = my ($n1, $n2, $n3) = $lan->hosts(qw(n1 n2 n3));
	my $starts = sub { [ map { $_->sql('SELECT pg_postmaster_start_time()') } @nodes ] };
	my $agent = '/proc/$(systemctl show -P MainPID failoverd)/exe --version';
	my ($version) = $new =~ /failoverd_([^-]+)-[^\/]*\z/;

	add_repository($_) for @nodes;
	as_root($_, "apt install --no-install-recommends failoverd=0.2.0-1+$suite") for @nodes;
	$lan->cluster(@nodes);
	my $client = HostClient->start($lan, $n1, @nodes);
	$client->goes_on('a client writes');
	my ($before, $mark) = ($starts->(), $client->mark);
	like(join('', $n2->root('apt install --yes failoverd')), qr/^100.*0\.4\.0 first, or stop/s,
	    'the package refuses to replace a running agent that is too old');
	like($n2->root_ok("$agent && failoverctl --version"), qr/ 0\.2\.0.* 0\.2\.0/s,
	    '... which stays, with its programs');
	for my $step ([ '0.4.0', "=0.4.0-1+$suite" ], [ $version, '' ]) {
		for my $host ($n2, $n1, $n3) {
			as_root($host, "apt install failoverd$step->[1]");
			like($host->root_ok($agent), qr/ \Q$step->[0]/, $host->name . " runs $step->[0]");
			$client->goes_on('... and the client goes on');
		}
	}
	is_deeply($starts->(), $before, 'PostgreSQL has not restarted');
	$client->none_refused($mark, 'during the upgrade');
	$client->finish;
};

done_testing;
