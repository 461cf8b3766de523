# 508: the RPM spec file packages exactly what "make install" installs, and
# refuses RHEL 8. rpmbuild is given the programs of this build, so nothing is
# compiled; regress/rpm-life builds and tests the real package.
#
# Group: packages
# Needs: rpm

use strict;
use warnings;

use Cwd qw(abs_path);
use File::Temp qw(tempdir);
use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use Manual;

my $source = $ENV{FAILOVERD_SRC} // abs_path("$FindBin::Bin/../..");
my $build = $ENV{FAILOVERD_BUILD} // "$source/build";
my $dir = tempdir(CLEANUP => 1);
my ($version) = `$source/configure --version` =~ / (\S+)/;

$version =~ tr/-/~/;

# Builds the RPM with the given macros in ~/.rpmmacros. Returns whether the
# build succeeded, and its output.
sub build
{
	my (%macro) = @_;

	local $ENV{HOME} = $dir;
	open my $file, '>', "$dir/.rpmmacros" or die "$dir: $!\n";
	print $file "%$_ $macro{$_}\n" for keys %macro;
	close $file or die "$dir: $!\n";
	my $output = `$source/contrib/rpm/build $dir 2>&1`;
	return ($? == 0, $output);
}

my ($good, $output) = build(configure => ':', make_build => ':',
    _binary_payload => 'w0.ufdio',
    make_install => "make -C $build -o all install DESTDIR=%{buildroot} "
    . 'bindir=%{_bindir} sbindir=%{_sbindir} pkglibdir=%{helpers} '
    . 'sysconfdir=%{_sysconfdir} datadir=%{_datadir} docdir=%{documents} '
    . 'mandir=%{_mandir} unitdir=%{units}');
ok($good, 'no file is missing, and none is left over') or diag($output);
my ($package) = grep { !/\.src\.rpm$/ } glob "$dir/failoverd-$version-1.*.rpm";
ok($package, "the package has configure's version");

my $query = "HOME=$dir rpm -qp $package";
like(`$query --requires`, qr/^libpq\.so/m, 'it needs libpq');
unlike(`$query --requires`, qr/postgresql/, 'it needs no server');
unlike(`$query --list`, qr{^/(?:etc|var/lib|run)/failoverd}m,
    'it owns none of the directories of postgres');
like(`$query --list --verbose`, qr{^-rwxr-xr-x .*/examples/alarm/$_$}m,
    "it has the alarm hook $_") for qw(mail webhook);

like(`$query --list --verbose`, qr{/README -> README\.md\n.*/README\.md$}m,
    'README leads to its text');
is_deeply([ Manual::missing(scalar `$query --list`) ], ['failover-gateway.8'],
    "it has every man page but the gateway's");
unlike(`$query --list`, qr/gateway/, 'it has nothing of the gateway');
$query =~ s{.*/failoverd\K-}{-gateway-};
is_deeply([ `$query --requires` =~ /^(haproxy|failoverd|postgresql)/mg ],
    ['haproxy'], 'the gateway needs HAProxy, and neither an agent nor a server');
like(`$query --list`, qr{/\Q$_\E}, "it has $_") for qw(bin/failover-gateway
    gateway-step failover-gateway@.service failover-gateway.8);

($good, $output) = build(rhel => 8);
ok(!$good, 'RHEL 8 is refused');
like($output, qr/RHEL 8 is not supported: .*OpenSSL 3/, '... with the reason');

done_testing;
