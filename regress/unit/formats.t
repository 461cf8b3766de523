#!/usr/bin/perl
#
# formats.t - every version of a format in the sources has its fixtures.
#
# A format is a NAME_VERSION with a number in src or include, or the level.  One that is new
# has to be listed here with its fixtures, and one whose number is raised
# needs files of that number beside the old ones.

use strict;
use warnings;
use Test::More;

my $source = $ENV{FAILOVERD_SRC} || '.';

# What shows the format; .vN is added.
my %fixtures = (
	'src/net/wire_link.c FORCED_VERSION' => [ 'frame-hello', 'frame-welcome' ],
	'src/net/wire_refused.c REFUSED_VERSION' => [ 'frame-refused-code' ],
	'src/net/wire_link.c SITE_VERSION' => [ 'frame-site' ],
	'src/net/wire_link.c MARK_VERSION' => [ 'frame-log-mark' ],
	'src/net/wire_link.c PING_VERSION' => [ 'frame-ping' ],
	'src/net/wire_wal.c WAL_VERSION' => [ 'frame-wal-check' ],
	'src/execute/fence/wal_memory_file.c FILE_VERSION' => [ 'wal-position' ],
	'src/net/wire_link.c SECRET_VERSION' => [ 'frame-secret' ],
	'src/net/wire.c RAFT_VERSION' => [ map { "frame-raft-$_" } qw(vote
	    vote-reply append append-reply snapshot timeout-now) ],
	'src/net/wire.c REPORT_VERSION' => [ 'frame-report' ],
	'src/net/wire_report_added.c MORE_VERSION' => [ 'frame-more' ],
	'src/net/wire_parts.c PARTS_VERSION' => [ 'frame-parts' ],
	'src/net/wire_outage.c OUTAGE_VERSION' => [ 'frame-service',
	    'frame-outages', 'last-service' ],
	'src/net/wire.c LEASE_VERSION' => [ 'frame-lease' ],
	'src/net/wire_control.c CONTROL_FRAME_VERSION' => [ 'frame-control' ],
	'src/net/wire_control.c REPLY_VERSION' => [ 'frame-control-reply' ],
	'include/lib/agent_call.h CONTROL_VERSION' => [ 'frame-control' ],
	'include/guard/guard.h GUARD_VERSION' => [ 'guard-page', 'guard-message' ],
	'src/consensus/store.c STORE_VERSION' => [ 'store' ],
	'src/consensus/store.c FORCED_VERSION' => [ 'store' ],
	'src/core/raft/raft_codec.c IMAGE_VERSION' => [ 'raft-image' ],
	'src/core/raft/raft_codec.c CONFIG_VERSION' => [ 'raft-image',
	    'frame-raft-append' ],
	'src/net/wire_link.c STORE_VERSION' => [ 'frame-store' ],
	# A command has that of the level it came with; see fixtures_test.c.
	'include/core/state.h LEVEL_NEWEST' => [ 'state' ],
);

my %found;
for my $file (glob("$source/{include/*,src/*,src/*/*,src/*/*/*}/*.[ch]")) {
	open my $in, '<', $file or die "could not open \"$file\": $!\n";
	my $name = $file =~ s{^\Q$source\E/}{}r;
	while (<$in>) {
		$found{"$name $1"} = $2
		    if /^#define\s+(\w+_VERSION|LEVEL_NEWEST)\s+(\d+)[uU]?\s*(?:\/\*.*)?$/;
	}
	close $in;
}

is_deeply([ sort keys %found ], [ sort keys %fixtures ],
    'the formats of the sources are those with fixtures');
for my $format (sort keys %fixtures) {
	my $version = $found{$format} // 1;
	my @files = @{ $fixtures{$format} };
	my @missing = grep { !-s "$source/regress/fixtures/$_.v$version" }
	    @files;

	ok(@files && !@missing, "$format: version $version has its fixtures")
	    or diag("missing: @missing");
}
done_testing();
