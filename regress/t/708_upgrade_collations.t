# 708: a major upgrade does not forget which version of a collation the indexes
# were built with.
#
# Group: upgrade
# Needs: root
# With: 17,18

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use UpgradeTest;

my $t = UpgradeTest->new(nodes => 2)->up;
my @upgrade = ('upgrade', '--yes', '--to', $UpgradeTest::new, '--keep', 'none');

$t->sql('n1', 'CREATE TABLE words (w text COLLATE "sv-x-icu" PRIMARY KEY); '
    . q{UPDATE pg_collation SET collversion = '1.2' WHERE collname = 'sv-x-icu'});
$t->refused('a collation that changed earlier', qr/"sv-x-icu" changes from version 1\.2 /,
    @upgrade);
$t->done('--reindex-later', @upgrade, '--reindex-later');
is($t->sql($_, q{SELECT collversion FROM pg_collation WHERE collname = 'sv-x-icu'}), '1.2',
    "$_ has the old version at once") for 'n1', 'n2';
is($t->version_of('n1'), $UpgradeTest::new, '... after the upgrade');
$t->ctl('check');
like($t->wait_finding('collation', 'n1')->{text}, qr/"sv-x-icu" .*\(1\.2, now .*words_pkey/,
    'status reminds of the index');

done_testing();
