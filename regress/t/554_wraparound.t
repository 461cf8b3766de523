# 554: status warns long before transaction IDs or multixacts run out, and knows
# when they have.  The test makes a database old in the catalog.
#
# Group: operations
# With --all: every-version

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest;

my $t = FailoverdTest->new(nodes => 1)->up;

sub sql { return $t->sql('n1', @_) }

sub set_age
{
	my ($column, $function, $age) = @_;

	return sql("SELECT pg_current_xact_id(); UPDATE pg_database SET $column = "
	    . "(($column\::text::bigint + $function($column) - $age) & 4294967295)::text::xid "
	    . q{WHERE datname = 'template1'});
}

sub finds
{
	my ($severity, $pattern, $what) = @_;
	my $status = $t->wait_status(sub {
		return grep { $_->{code} eq 'wraparound' && $_->{severity} eq $severity &&
		    $_->{text} =~ $pattern } @{$_[0]{warnings}};
	}, 30, $what);

	ok($status, $what) or die join(' ', $t->ctl('status')) . "\n";
	return is(!$status->{writes}{possible}, $severity eq 'critical', '... and whether writes fail');
}

sql("ALTER SYSTEM SET $_") for 'autovacuum = off', 'max_prepared_transactions = 1';
is(($t->ctl(qw(restart n1 --yes)))[0], 0, 'nothing will vacuum');
my $is_13 = sql('SHOW server_version_num') < 140000;
my $limit = 2**31 - 1 - ($is_13 ? 1e6 : 3e6);

sql(q{BEGIN; CREATE TABLE t (); PREPARE TRANSACTION 'forgotten'});
set_age('datfrozenxid', 'age', $limit - 1_000_000_500);
finds('warning', qr/ 1000000\d{3} transaction IDs are left.*'forgotten'.*"template1"/,
    'a warning names what holds back VACUUM, and the database');
set_age('datfrozenxid', 'age', $limit);
finds('critical', qr/transaction IDs/, 'the limit is critical');
isnt(($t->ctl('check'))[0], 0, 'check fails');
my $history = $t->ctl_json('history')->{data};
is($history->{outages}[0]{cause}, 'wraparound', 'it is an outage');
set_age('datfrozenxid', 'age', 100);

set_age('datminmxid', 'mxid_age', 2**31 - 1 - ($is_13 ? 100 : 3e6));
finds('critical', qr/multixact IDs/, 'multixacts have a limit too');
set_age('datminmxid', 'mxid_age', 1e8);
ok($t->wait_no_finding('wraparound'), 'a usual age is no finding');

my $members = $t->node('n1')->data_dir . '/pg_multixact/members';
for my $segment (1 .. 64_000) {
	open my $file, '>', sprintf('%s/%04X', $members, $segment) or die "$!\n";
	close $file or die "$!\n";
}
if ($t->node('n1')->answer('SHOW server_version_num') < 190_000) {
	finds('warning', qr/ 944273024 multixact members are left/,
	    'their members can run out first');
} else {
	unlike(join('', $t->ctl('check')), qr/multixact members/, 'members have 64 bits');
}

done_testing;
