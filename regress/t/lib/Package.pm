# Package.pm - the Debian package, and its way onto the hosts of Host.pm.
#
#	use Package;
#	my $deb = Package::current();		# of these sources
#	my $next = Package::following();	# what it is upgraded to
#	Package::bring($host, $deb);		# into root's home, as by scp
#	my ($exit, $seen) = Package::apt($host, 'apt install ./failoverd_*.deb');
#
# It is built once for all tests, without optimization, and the following one has
# the same files under a higher version.  regress/packages brings both as they are
# released, in FAILOVERD_TEST_DEB and FAILOVERD_TEST_NEXT_DEB.

package Package;

use strict;
use warnings;

use Host;

my $dir = "$ENV{FAILOVERD_BUILD}/package";

sub build
{
	system('flock', "$dir.lock", 'sh', '-ec', <<'END',
	cd "$2"
	sum=$(find configure Makefile.in src include doc etc contrib README NEWS \
	    -type f -exec sha256sum {} + | sort | sha256sum)
	[ "$sum" != "$(cat "$1/sum" 2>/dev/null)" ] || exit 0
	rm -rf "$1"
	mkdir -p "$1/next"
	cd "$1"
	exec >"$1.log" 2>&1
	DEB_BUILD_OPTIONS='noopt noautodbgsym' DEB_CFLAGS_APPEND=-g0 \
	    nice "$2/contrib/debian/build"
	dpkg-deb -R failoverd_*.deb files
	sed -i 's/^Version: .*/&.1/' files/DEBIAN/control
	dpkg-deb -Zgzip --root-owner-group -b files next
	echo "$sum" >sum
END
	    'sh', $dir, $ENV{FAILOVERD_SRC}) == 0 or
	    Test::More::BAIL_OUT("could not build the package, see $dir.log");
	return $dir;
}

sub only { return (glob "$_[0]/failoverd_*.deb")[0] }

sub current { return $ENV{FAILOVERD_TEST_DEB} // only(build()) }
sub following { return $ENV{FAILOVERD_TEST_NEXT_DEB} // only(build() . '/next') }

# Options for hosts that have PostgreSQL already.  Installing it takes time, so
# most do, unless regress/packages asks for none.
sub has_postgresql { return (postgresql => !$ENV{FAILOVERD_TEST_BARE}) }

sub bring
{
	my ($host, $deb) = @_;

	$host->root_ok('rm -f failoverd_*.deb');
	$host->write('/root/' . $deb =~ s{.*/}{}r, Host::slurp($deb));
}

# What root sees at a terminal, who agrees to what apt asks.  apt 3 forgets an
# answer that is typed before its question.
sub apt
{
	my ($host, $line) = @_;

	return $host->root("$line --yes", terminal => 1, timeout => 600);
}

1;
