# 285: both sites are forced, and the one that was kept is lost before the other has
# rejoined.  The last node is then on a timeline that the cluster never knew.
#
# Group: rejoin
# Needs: root

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use SiteTest;

my $t = SiteTest->new(sites => { east => ['n1'], west => ['n2'] })->up;
my @force = ('force-quorum', '--yes', '--cluster', $t->agreed->{cluster});

like($t->said(qw(n1 set n1 site=east)), qr/^0: /, 'n1 is in east');
like($t->said(qw(n1 set n2 site=west)), qr/^0: /, 'n2 is in west');
$t->settle;
$t->power_off('east');
like($t->said('n2', @force), qr/^0: /, 'west is forced');
$t->answer('n2', 'CREATE TABLE west AS SELECT 2 AS n');
$t->power_on('east');
$t->says('n1', qr/site east starts no primary/, 'east waits');
like($t->said('n1', @force), qr/^0: /, '... and is forced too');
$t->heal('east');
$t->says('n1', qr/also run on the side of n2/, 'the sides meet');
like($t->said('n1', @force), qr/^0: /, 'east is kept');
$t->answer('n1', 'CREATE TABLE east AS SELECT 1');
$t->says('n1', qr/rejoin n2/, 'n2 keeps its commits');

$t->power_off('east');
like($t->said('n2', @force), qr/^0: .*cannot tell which commits it lacks/,
    'west can be forced again, and states the loss');
is($t->answer('n2', 'UPDATE west SET n = 3 RETURNING *'), 3,
    'n2 has its rows, and accepts writes');
$t->heal('east');
$t->power_on('east');
$t->says('n2', qr/rejoin n1/, 'n1 is not rewound');
is($t->answer('n1', 'TABLE east'), 1, '... and shows the last copy of its rows');
like($t->said(qw(n2 rejoin n1 --yes)), qr/^0: /, 'rejoin n1');
$t->settle;
is($t->answer('n1', 'TABLE west'), 3, 'n1 follows n2');

done_testing;
