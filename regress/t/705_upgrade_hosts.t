# 705: a DBA on Debian types failover-upgrade(7), on hosts with the package,
# backups and PgBouncer.  The cluster then fails over, and a time before and a time
# after the upgrade are restored.
#
# Group: upgrade
# Needs: root hosts build-essential debhelper
# With: 13,15

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use HostWriter;
use Manual;
use Package;
use UpgradeHosts qw(said succeeds version_of);
use UpgradeTest qw(step);

my ($old, $new) = ($UpgradeTest::old, $UpgradeTest::new);
my $deb = Package::current();
my $lan = UpgradeHosts::lan(apt => 1);
my @hosts = my ($n1, $n2, $n3) = $lan->hosts(qw(n1 n2 n3));
my %host = map { $_->name => $_ } @hosts;
my ($writer, %moment);

sub primary { return $host{$lan->healthy($n2)->{primary}} }

sub type
{
	return join ' ', map {
		succeeds($host{$_->{on}}, $_->{line} =~ s/--to 18/--to $new/r)
	} Manual::steps('failover-upgrade.7', $_[0]);
}

# A time can be restored if it is in a later second than the end of a backup.
sub insert_after_backup
{
	my ($word) = @_;
	my $then = time;

	$lan->wait_until(sub { time > $then + 1 }, 10, 'the next second');
	$moment{$word} = primary()->sql("INSERT INTO words VALUES ('$word');
	    SELECT clock_timestamp()");
}

sub restored
{
	my ($word) = @_;
	my ($copy) = succeeds($n2, "failoverctl restore --to '$moment{$word}'") =~ /psql '([^']+)'/;
	my $said = said($n2, qq{psql -At '$copy' -c "SELECT current_setting(}
	    . q{'server_version_num')::int / 10000, string_agg(word, ' ') FROM words"});

	succeeds($n2, 'failoverctl restore --cancel');
	return $said;
}

for my $host (@hosts) {
	Package::bring($host, $deb);
	my ($exit, $seen) = Package::apt($host, 'apt install --no-install-recommends '
	    . './failoverd_*.deb pgbackrest');
	die $seen if $exit != 0;
}
UpgradeHosts::create_cluster($n1, $old, '-o work_mem=7MB');
$n1->root_ok("echo 'host postgres app samenet trust' >>/etc/postgresql/$old/main/pg_hba.conf");
$n1->sql('CREATE TABLE words (word text)');
$lan->cluster(@hosts, { init => "--yes --adopt /var/lib/postgresql/$old/main" });
# Debian's package of the new version creates this cluster.
UpgradeHosts::create_cluster($n2, $new);
$n2->root_ok('install -d -o postgres /srv/backups');
$writer = HostWriter->start($lan, $n3, @hosts);
succeeds($n1, 'failoverctl backup setup n2:/srv/backups --yes');
insert_after_backup('before');

step('a minor version', sub {
	type('Minor versions');
	succeeds($n1, 'failoverctl switchover n1 --yes') if primary() != $n1;
	$lan->healthy($n1);
});

step('a major version', sub {
	like(type('Try it'), qr{ /etc/postgresql/$old/main becomes /etc/postgresql/$new/main},
	    'the dry run names the new paths');
	like(type('Upgrade'), qr/n1 is primary on PostgreSQL $new\. Writes paused for/, 'the result');
	$writer->goes_on('on the new version');
	is($_->sql('SHOW data_directory; SHOW work_mem'), "/var/lib/postgresql/$new/main\n7MB",
	    $_->name . ' has the new path and its settings') for $n1, $n2;
	like($n2->root_ok('pg_lsclusters -h'), qr/\A$new +main +5432 +online,recovery[^\n]*\n\z/,
	    "Debian's tools see one cluster");
	like(said($n3, 'failoverctl status'), qr/^0: .*n3 is stopped on PostgreSQL $old/, 'status');
	like(said($n3, 'failoverctl check'), qr/^[01]: (?!.*FAIL)/, 'check finds no fault');
	type('Finish');
	$lan->healthy($n1);
	is(version_of($n3), $new, 'n3 has followed');
});

step('a failover, and a reboot', sub {
	$n1->power_cut;
	$writer->goes_on('without n1');
	$n1->power_on;
	$lan->wait_until(sub { version_of($n1) }, 60, 'n1') or die "n1 does not start\n";
	isnt(primary(), $n1, 'another node is primary');
	is(version_of($n1), $new, 'n1 is back on the new version');
	is_deeply([ $writer->lost(primary()) ], [], 'no acknowledged row is lost');
});

step('backups', sub {
	succeeds($n2, 'failoverctl backup');
	insert_after_backup('after');
	is(restored('after'), "0: $new|before after ", 'a time after the upgrade');
	is(restored('before'), "0: $old|before ", 'a time before it');
});

done_testing();
