# 504: tests what packagers rely on: configure accepts their usual options,
# "make uninstall" removes everything that "make install" installed, lintian
# finds no problem in the Debian package, and its programs have no stop points.
#
# Group: packages
# Needs: build-essential debhelper lintian

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use File::Temp qw(tempdir);
use Test::More;

use Manual;
use Package;

my ($source, $build) = @ENV{qw(FAILOVERD_SRC FAILOVERD_BUILD)};
my $dir = tempdir(CLEANUP => 1);
delete @ENV{qw(MAKEFLAGS MFLAGS MAKELEVEL)};

# Runs a shell command, and returns its exit status and its combined standard
# output and standard error.
sub
run
{
	my ($line) = @_;
	my $said = qx{cd '$dir' && { $line; } 2>&1};

	return ($? >> 8, $said);
}

my ($exit, $said) = run("$source/configure " . q{--prefix /opt/x
    '--mandir=${datarootdir}/manual' '--datarootdir=${prefix}/data'
    --build=$(uname -m)-redhat-linux-gnu --host=$(uname -m)-pc-linux-gnu
    --program-prefix= --disable-option-checking --with-pic CXXFLAGS=-O2
    CPPFLAGS=-D_FORTIFY_SOURCE=3} =~ tr/\n/ /r);
is($exit, 0, 'configure takes what packagers pass') or diag($said);
my $makefile = Host::slurp("$dir/Makefile");
like($makefile, qr{^mandir\s*= /opt/x/data/manual$}m, '... their directories');
like($makefile, qr/^CPPFLAGS\s*= -D_FORTIFY_SOURCE=3$/m, '... and their flags');
unlike($makefile, qr/_FORTIFY_SOURCE=2/, '... which ours do not contradict');

for ([ '--enable-weror', qr/unknown argument "--enable-weror"/ ],
    [ 'prefix=/usr', qr/unknown argument "prefix=\/usr"/ ],
    [ '--prefix', qr/--prefix needs a value/ ],
    [ 'CC="cc -U__GNUC__ -U__clang_major__ -D__GNUC__=15"', qr/is not GCC 16/ ],
    [ '--host=vax-linux-gnu', qr/"vax-linux-gnu-gcc" is missing/ ]) {
	my ($argument, $why) = @$_;

	like(join(' ', run("$source/configure $argument")), qr/\A1 .*$why/s,
	    "it refuses $argument");
}

($exit, $said) = run("make -sC $build install DESTDIR=$dir/stage &&
    find stage -type f");
like($said, qr{^stage/usr/local/sbin/failoverd$}m, 'make install');
is((run('grep -rIlE "@[a-z]+dir@" stage'))[1], '', '... fills in every directory');
is_deeply([ Manual::missing($said) ], [], '... and installs every man page');
is((run("make -sC $build uninstall DESTDIR=$dir/stage &&
    find stage ! -type d"))[1], '', 'make uninstall leaves no file');

my @packages = map { ($_, Package::gateway($_)) } Package::current();
($exit, $said) = run("lintian --allow-root --fail-on error,warning @packages");
is($exit, 0, 'lintian has no error and no warning') or diag($said);
is_deeply([ Manual::missing((run(join ';', map { "dpkg-deb -c $_" } @packages))[1]) ],
    [], 'the packages have every man page');
like((run("dpkg-deb -x $packages[0] files && zcat files/usr/share/doc/failoverd/README.gz"))[1],
    qr/\A# failoverd$/m, '... and README leads to its text');

# Returns the programs below a directory as name => whether the program has a
# stop point.  Such a program contains the pattern for the point's file name.
sub
stop_points
{
	my ($top) = @_;
	my %has;

	for my $path (split /\n/, (run("find $top -type f"))[1]) {
		my $bytes = Host::slurp("$dir/$path");

		$has{$path =~ s{.*/}{}r} = $bytes =~ m{/stop-%s\0} ? 1 : 0
		    if $bytes =~ /\A\x7fELF/;
	}
	return \%has;
}

($exit, $said) = run(join ' && ', "make -sC $build install DESTDIR=$dir/tested",
    map { "dpkg-deb -x $_ packaged" } @packages);
$exit == 0 or die $said;
my $tested = stop_points('tested');
is($tested->{failoverd}, 1, 'the agent of the test build has stop points');
is_deeply(stop_points('packaged'), { map { $_ => 0 } keys %$tested },
    'the packages have the same programs, and none has a stop point');

done_testing;
