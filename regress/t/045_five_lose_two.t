# 045: with the defaults, five data nodes lose the primary's host and a standby's
# together.  One of the others takes over with every acknowledged commit.
#
# Group: faults

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest;

my $t = FailoverdTest->new(nodes => 5)->up;
$t->wait_sync(qw(n2 n3 n4 n5)) or die "the standbys do not count\n";
my $before = $t->wait_status(sub { $_[0]{sync_needed} == 2 && $_[0]{health} eq 'healthy' },
    120, 'commits to wait for two standbys');
ok($before, 'commits wait for two of four standbys') or die "they do not\n";

my $ledger = $t->ledger;
ok($ledger->wait_more(20, 60), 'a client writes');
$t->kill9($_, 'host') for qw(n5 n1);
ok($t->wait_status(sub { $_[0]{primary} && $_[0]{epoch} > $before->{epoch} }, 60,
    'another epoch'), 'a standby takes over');
ok($ledger->wait_more(20, 60), 'commits are acknowledged again');
$ledger->stop;
is_deeply([ $ledger->lost($t->primary) ], [], 'no acknowledged row is lost');

done_testing;
