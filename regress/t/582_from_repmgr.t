# 582: a cluster migrates from a real repmgr to failoverd and back, following
# the manual, while a client writes. Then the agents are removed.
#
# Group: takeover
# Needs: root hosts

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use Host;
use HostWriter;
use Managed;
use Takeover;

my $lan = Host::lan(main => 0, managers => 1);
my @nodes = $lan->hosts('n1', 'n2', 'n3');
my ($n1, $n2, $n3) = @nodes;
my $page = Takeover->new($lan, DIR => Managed::repmgr($lan, @nodes));
my $writer = HostWriter->start($lan, $n3, @nodes);
my @before = map { $page->snapshot($_, 1) } @nodes;

# A standby is stopped while it gets data checksums, and cannot take over meanwhile.
sub await_checksums
{
	for my $name (@_) {
		$lan->await(sub { $n1->postgres_ok('failoverctl events') =~ /$name now has data checksums/ },
		    120, "checksums on $name");
	}
	return $lan->healthy($n1);
}

like($page->type('Observing'), qr/observed, run by repmgr/, 'whose it is');
like($page->said('n1', 'failoverctl --yes --no-wait adopt n1'),
    qr/^3: .*repmgrd to stop on n3, n2, n1; .*systemctl kill repmgrd/, 'not beside it');
my $mark = $writer->goes_on('while it is observed');
like($page->type('From repmgr'), qr/shared_preload_libraries names repmgr.*Remove the library/,
    'its library is named');
$lan->healthy($n1);
$writer->goes_on('under failoverd');
note($writer->longest_gap($mark), ' s without a commit');

$n2->root_ok('systemctl start repmgrd');
$page->says('n1', qr/n2: repmgrd is running there.*systemctl kill repmgrd/, 'it is named');
$n2->root_ok('systemctl kill repmgrd; systemctl stop repmgrd');

await_checksums('n2', 'n3');
$n1->postgres_ok('failoverctl --yes switchover n2');
await_checksums('n1');
like($page->said('n1', 'failoverctl --yes adopt --undo n3'),
    qr/^3: .*n1 as the primary.*switchover n1 first/, 'not with other roles');
$n1->postgres_ok('failoverctl --yes switchover n1');
$lan->healthy($n1);

$page->type('Back to repmgr');
Managed::streaming($lan, $n1, 2);
like($page->said('n1', 'repmgr cluster show && repmgr node check'), qr/^0: /,
    'repmgr is content');
$page->says('n1', qr/^0: sales: observed, run by repmgrd/, '... and runs');
$page->type('Removing the agents');
$page->is_unchanged($nodes[$_], $before[$_]) for 0 .. $#nodes;
$writer->goes_on('under repmgr');
$writer->finish($n1, 2);

done_testing();
