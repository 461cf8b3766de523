# 738: a DBA types the upgrade from Debian 12 to 13 of failover-upgrade(7), on hosts
# that get failoverd from a signed repository, while a client writes.
#
# Group: releases
# Needs: root hosts build-essential debhelper apt-utils gnupg

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use List::Util qw(uniq);
use Test::More;

use HostWriter;
use Manual;
use Package;

my $lan = Host::lan();
my $site = "$lan->{dir}/apt";
my $check_indexes = '/usr/lib/postgresql/15/bin/pg_amcheck --heapallindexed -s public shop';
my (%host, $writer);

Package::repository($site, map { Package::for_suite($lan, $_) } qw(bookworm trixie));
my $app = $lan->host('app', postgresql => 0, installed => 0);
local $ENV{FAILOVERD_TEST_SUITE} = 'bookworm';
my @hosts = my ($n1, $n2, $n3) = @host{qw(n1 n2 n3)} =
    $lan->hosts(qw(n1 n2 n3), { apt => 1, trixie => 1, main => 0, sees => [$site] });

sub steps { return Manual::steps('failover-upgrade.7', @_) }

sub type
{
	my @steps = @_;

	for my $step (@steps) {
		my ($host, $line) = ($host{$step->{on}}, $step->{line});

		note("$step->{on}: $line");
		my $reboots = $line =~ s/ && reboot\z//;
		note($host->typed_ok($step->{root} ? 'root' : 'postgres',
		    "exec 2>&1; $line", timeout => 1800));
		$host->reboot if $reboots;
	}
	return;
}

sub rebuild_indexes
{
	my @databases = @_;
	my ($script) = grep { /REINDEX/ } Manual::displays('failover-configuration.7', 'Collations');

	return type(map { +{ on => 'n2', line => $script =~ s/\bshop\b/$_/r } } @databases);
}

# Waits until status does, or does not, warn of the collations of a node.
sub wait_warning
{
	my ($name, $expected) = @_;

	return $lan->wait_until(sub {
		my $status = $n2->status or return 0;

		return !$expected == !FailoverdTest::findings_of($status, 'collation', $name);
	}, 90, "the collations of $name");
}

# Returns the time after a new row, as soon as that row is in the archive.
sub archive_row
{
	my ($primary, $word) = @_;
	my ($time, $file) = split /\n/, $primary->sql("INSERT INTO marks VALUES ('$word');
	    SELECT clock_timestamp(); SELECT pg_walfile_name(pg_switch_wal())");

	ok($lan->wait_until(sub { $n3->root_ok("find /srv/backups -name '$file-*'") }, 90, $file),
	    "WAL is archived: $word");
	return $time;
}

sub upgrade_host
{
	my ($name, $primary) = @_;

	type(map { +{ %$_, on => $name, line => $_->{line} =~ s/\bn3\b/$name/r } }
	    steps('Upgrade a host'));
	like($host{$name}->root_ok('cat /etc/debian_version; dpkg-query -W failoverd'),
	    qr/\A13\..*deb13$/s, "$name has Debian 13 and its package");
	$writer->goes_on("after $name");
	archive_row($primary, $name);
	return;
}

sub restored
{
	my ($time) = @_;
	my ($copy) = $n2->postgres_ok("failoverctl restore --to '$time'") =~ /psql '([^']+)'/;
	my $words = $n2->postgres_ok("psql -At '$copy' -c 'TABLE marks'");

	$n2->postgres_ok('failoverctl restore --cancel');
	return join ' ', split ' ', $words;
}

# The hosts cannot reach Debian's mirror, so apt goes on with what it has cached.
my ($install) = grep { /apt install/ }
    Manual::displays('failover-install.7', 'Your own apt repository');
for my $host (@hosts) {
	$host->write('/etc/apt/apt.conf.d/99tests', 'APT::Get::Assume-Yes "1"; '
	    . qq{APT::Install-Recommends "0"; Acquire::Retries "0"; APT::List-Cleanup "0";\n});
	$host->root_ok("set -e; echo DEBIAN_FRONTEND=noninteractive >>/etc/environment
	    echo 'en_US.UTF-8 UTF-8' >/etc/locale.gen; locale-gen
	    cp $site/failoverd.asc /etc/apt/keyrings; apt install pgbackrest
	    " . $install =~ s/URL/file:$site/r);
}
$n1->root_ok(q{pg_createcluster --locale en_US.UTF-8 -o archive_mode=on 15 main &&
    echo 'host postgres app samenet trust' >>/etc/postgresql/15/main/pg_hba.conf &&
    systemctl daemon-reload && systemctl start postgresql@15-main});
# Some of these letters are new in Unicode 16, so the new ICU sorts them differently.
$n1->sql(q{CREATE TABLE marks (word text); CREATE DATABASE shop;
    \c shop
    CREATE EXTENSION amcheck;
    CREATE TABLE words (libc text UNIQUE, icu text COLLATE "de-x-icu" UNIQUE);
    INSERT INTO words SELECT chr(n), chr(n) FROM generate_series(42786, 43007) n}) //
    die "there are no tables\n";
$lan->cluster(@hosts, { init => '--yes --adopt /var/lib/postgresql/15/main' });
$n3->root_ok('install -d -o postgres /srv/backups');
$n1->postgres_ok('failoverctl backup setup n3:/srv/backups --yes');
$writer = HostWriter->start($lan, $app, @hosts);

type(steps('Prepare'));
for my $name (qw(n3 n2)) {
	upgrade_host($name, $n1);
	ok(wait_warning($name, 1), "status warns of the collations of $name");
}

my $file_of_index = q{psql -At shop -c "SELECT pg_relation_filenode('words_libc_key')"};
my $old_file = $n1->postgres_ok($file_of_index);
type(steps('Rebuild the indexes'));
rebuild_indexes(qw(shop postgres template1));
isnt($n2->postgres_ok($file_of_index), $old_file, 'the index of the C library is rebuilt');
upgrade_host('n1', $n2);

for my $step (steps('Upgrade pgBackRest')) {
	type($step);
	$n2->sql('SELECT pg_switch_wal()') // die "n2 is not the primary\n";
}
unlike($_->root_ok('pgbackrest version'), qr/2\.45/, $_->name . ' has the new pgBackRest')
    for @hosts;
my $last_on_15 = archive_row($n2, 'pgBackRest');

my ($upgrade, @rest) = steps('Upgrade PostgreSQL');
type($upgrade);
like(($n2->postgres($check_indexes))[1], qr/invariant violated .*words_icu_key/,
    'the new ICU does make an index unsound');
rebuild_indexes('shop');
type(@rest);
$writer->goes_on('on PostgreSQL 17');
$lan->healthy($n2);
for my $host (@hosts) {
	like($host->sql('SHOW server_version'), qr/^17\./, $host->name . ' runs PostgreSQL 17');
	is_deeply([ $host->postgres($check_indexes) ], [ 0, '', '' ], '... with sound indexes');
	ok(wait_warning($host->name, 0), '... and without a warning of collations');
}
$writer->finish($n2, 1);

is(restored($last_on_15), 'n3 n2 n1 pgBackRest', 'the last moment on 15 can be restored');
is(restored(archive_row($n2, 'end')), 'n3 n2 n1 pgBackRest end', 'and a moment on 17');
for my $version (15, 17) {
	my @numbers = uniq sort { $a <=> $b } map { hex }
	    $n3->root_ok("find /srv/backups -path '*/archive/*/$version-*'") =~
	    m{/[0-9A-F]{16}([0-9A-F]{8})-}g;

	is("@numbers", join(' ', $numbers[0] .. $numbers[-1]), "the archive of $version has no gap");
}

done_testing();
