# 786: that a primary has sorted by another collation version is remembered until
# the indexes are rebuilt, or the operator accepts them.
#
# Group: operations

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest;

my $t = FailoverdTest->new(nodes => 1)->up;

# The agent scans the catalogs when check asks, and otherwise only twice a minute.
# So the next postmaster is the first one that it sees with the recorded version.
sub
sort_otherwise_for_a_while
{
	my $set = "UPDATE pg_collation SET collversion = %s WHERE collname = 'de-x-icu'";

	$t->sql('n1', sprintf $set, "'1.2'");
	$t->ctl('check');
	$t->wait_finding('collation', 'n1');
	$t->wait_until(sub { $t->ctl_text(qw(verify --accept-indexes)) =~ /^3 .*still sorts/ },
	    60, 'a refusal to accept the indexes');
	$t->sql('n1', sprintf $set, 'pg_collation_actual_version(oid)');
	$t->ctl(qw(restart n1 --yes));
	return ok($t->wait_until(sub { $t->ctl_text('status') =~ /because n1 was the primary.*next in postgres/ },
	    60, 'the finding'), 'status remembers it') || diag($t->ctl_text('status'));
}

$t->sql('n1', 'CREATE TABLE words (w text COLLATE "de-x-icu" PRIMARY KEY, n int UNIQUE)',
    'CREATE INDEX backwards ON words (w DESC)');
sort_otherwise_for_a_while();
$t->sql('n1', 'REINDEX INDEX words_pkey');
$t->replace_agent($t->node('n1'));
$t->ctl('check');
ok($t->wait_finding('indexes_suspect'), 'one index of two is not enough');
$t->sql('n1', 'REINDEX INDEX CONCURRENTLY backwards');
$t->ctl('check');
ok($t->wait_no_finding('indexes_suspect'), 'both are; the one on numbers does not matter');

sort_otherwise_for_a_while();
like($t->ctl_text(qw(verify --accept-indexes)), qr/^0 /, 'the operator accepts the indexes');
ok($t->wait_no_finding('indexes_suspect'), 'which ends the finding');

done_testing;
