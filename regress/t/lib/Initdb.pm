# Initdb.pm - runs initdb once for the clusters of all tests.
#
# "failoverctl init" accepts a freshly initialized data directory, as packages
# leave one, so a test can copy a template instead of running initdb.  All
# copies have the same system identifier, so only one cluster in a test may
# start from a copy.

package Initdb;

use strict;
use warnings;

use constant CACHE => '/var/cache/failoverd-regress';

# A test of a major upgrade sets this to the version that it starts with.
our $version = '*';

# Returns the template directory, which the newest installed server creates
# with the options of postgres_initdb().  Returns undef for a user who cannot
# write to the cache.  The arguments are additional options for initdb.
sub template
{
	my (@options) = @_;
	my ($initdb) = sort { $b cmp $a } glob "/usr/lib/postgresql/$version/bin/initdb";

	return undef if $> != 0 || !defined $initdb;
	my ($major) = $initdb =~ /(\d+)/;
	my $dir = CACHE . "/initdb-$major-" . join '', (stat $initdb)[9], @options;

	mkdir CACHE;
	-d $dir or system('flock', "$dir.lock", 'sh', '-ec', <<'END',
	[ ! -e "$1" ] || exit 0
	rm -rf "$1.part"
	install -d -o postgres -m 700 "$1.part"
	cd /
	runuser -u postgres -- env -i LC_ALL=C "$2" -D "$1.part" -U postgres \
	    --data-checksums --encoding=UTF8 --locale=C.UTF-8 \
	    --auth-local=peer --auth-host=scram-sha-256 $3 >"$1.log" 2>&1
	mv "$1.part" "$1"
END
	    'sh', $dir, $initdb, "@options") == 0 or
	    die "initdb did not succeed, see $dir.log\n";
	return $dir;
}

1;
