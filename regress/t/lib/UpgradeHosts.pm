# UpgradeHosts.pm - hosts of Host.pm that have both versions of UpgradeTest.pm.

package UpgradeHosts;

use strict;
use warnings;

use Exporter 'import';
use Test::More;

use Host;
use UpgradeTest ();

our @EXPORT_OK = qw(said succeeds version_of);
my ($old, $new) = ($UpgradeTest::old, $UpgradeTest::new);

# A server from conda-forge is mounted.  Debian's own is in the hosts already.
sub lan
{
	return Host::lan(main => 0, @_, sees => [ grep { -d "$_/conda-meta" }
	    map { "/usr/lib/postgresql/$_" } $old, $new ]);
}

sub create_cluster
{
	my ($host, $version, $options) = @_;

	$host->root_ok("pg_createcluster --no-status $version main " . ($options // '')
	    . " && systemctl daemon-reload && systemctl start postgresql\@$version-main");
}

# Returns "EXIT STATUS: output" on one line.
sub said
{
	my ($host, $line) = @_;
	my ($exit, $out, $err) = $host->postgres($line, timeout => 400);

	return "$exit: $out$err" =~ s/\s+/ /gr;
}

sub succeeds
{
	my ($host, $line) = @_;
	my $said = said($host, $line);

	local $Test::Builder::Level = $Test::Builder::Level + 1;
	like($said, qr/^0: /, $host->name . "\$ $line") or die "stopped after: $line\n";
	return $said;
}

sub version_of { return int(($_[0]->sql('SHOW server_version_num') // 0) / 10000) }

1;
