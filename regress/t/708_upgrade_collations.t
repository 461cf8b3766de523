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

my $t = UpgradeTest->new(nodes => 1)->up;
my @upgrade = ('upgrade', '--yes', '--to', $UpgradeTest::new, '--keep', 'none');

$t->sql('n1', 'CREATE TABLE words (w text COLLATE "sv-x-icu" PRIMARY KEY); '
    . q{UPDATE pg_collation SET collversion = '1.2' WHERE collname = 'sv-x-icu'});
$t->refused('a collation that changed earlier', qr/"sv-x-icu" changes from version 1\.2 /,
    @upgrade);
$t->done('--reindex-later', @upgrade, '--reindex-later');
ok($t->wait_until(sub {
	return $t->answer('n1', q{SELECT collversion FROM pg_collation WHERE collname = 'sv-x-icu'})
	    eq '1.2';
}, 60, 'the old version'), 'the new catalog has the old version');
is($t->version_of('n1'), $UpgradeTest::new, '... after the upgrade');
$t->ctl('check');
like($t->wait_finding('collation', 'n1')->{text}, qr/"sv-x-icu" .*\(1\.2, now .*words_pkey/,
    'status reminds of the index');

done_testing();
