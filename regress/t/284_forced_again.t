# 284: force-quorum on both sides of a cluster without sites.  One side then gets a
# new key and a new CA, and the side that was kept is lost.
#
# Group: rejoin
# Needs: root

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use SiteTest;

my $t = SiteTest->new(sites => { east => [qw(n1 n2)], west => ['n3'] })->up;
my @force = ('force-quorum', '--yes', '--cluster', $t->agreed->{cluster});

sub writes
{
	my ($name) = @_;

	return defined $t->node($name)->psql('CREATE TEMPORARY TABLE t ()', 5);
}

sub only_writer
{
	my ($name, $other) = @_;

	return ok($t->wait_until(sub { writes($name) && !writes($other) }, 30,
	    'one primary'), "$name accepts writes, and $other does not");
}

$t->node('n2')->kill9('host');
$t->cut('west');
like($t->said($_, @force), qr/^0: .*must stay off/, "$_ is forced") for qw(n1 n3);
like($t->said(qw(n3 rotate certificate n3 --yes)), qr/^0: /, 'n3 gets a new key');
like($t->said(qw(n3 rotate ca --yes)), qr/^0: .*previous CA stays trusted/,
    '... and a new CA');
$t->says('n3', qr/failoverctl remove n2/, 'status says how the old CA ends');
like($t->said(qw(n3 remove n2 --yes)), qr/^0: /, 'a dropped node can be removed');

$t->heal('west');
$t->says('n1', qr/also run on the side of n3.* This side stops/, 'n1 sees n3');
$t->says('n3', qr/also run on the side of n1.* That side stops/, 'n3 sees n1');
only_writer(qw(n3 n1));

like($t->said('n1', @force), qr/^0: .*n1 lacks all/, 'the operator keeps n1');
only_writer(qw(n1 n3));
like($t->said('n3', @force), qr/^3: .*n1 still answers/, 'n3 cannot be forced now');

$t->node($_)->kill9('host') for qw(n1 n3);
$t->node('n3')->start;
$t->says('n3', qr/force-quorum --dry-run/, 'without n1, status names the way on');
like($t->said('n3', @force), qr/^0: .*lacks all that was committed in generation 3/,
    '... which states the loss');
ok(writes('n3'), 'n3 accepts writes');

done_testing;
