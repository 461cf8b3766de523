# 584: a database moves in from a primary that failoverd never manages, by the
# recipe of failover-takeover(7), while a client writes.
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
my ($n1, $n2, $n3) = $lan->hosts('n1', 'n2', 'n3');
my $dir = Managed::by_hand($lan, $n1, $n2, $n3);
my ($major, $name) = $dir =~ m{/(\d+)/([^/]+)$};
my $page = Takeover->new($lan, DIR => $dir, UNIT => "postgresql\@$major-$name",
    pg_controldata => "/usr/lib/postgresql/$major/bin/pg_controldata");

$n1->sql('CREATE TABLE moved AS SELECT generate_series(1, 1000)');
my $writer = HostWriter->start($lan, $n3, $n1, $n2, $n3);
$writer->goes_on('on the old primary');
$page->type('From a primary that failoverd cannot manage');
$page->says('n2', qr/^0: sales: healthy. Primary n2.* n3 n3 standby streaming/,
    'the cluster is healthy');
is($_->sql('SELECT count(*) FROM moved'), 1000, "$_->{name} has every row")
    for $n2, $n3;
$writer->goes_on('on the new primary');
$writer->finish($n2, 1);

done_testing();
