# 732: after a major upgrade, a table that cannot be analyzed is named, and all
# others get their statistics.  Good statistics are never made coarser.
#
# Group: upgrade
# Needs: root
# With: 16,17 16,18

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use StopPoint;
use UpgradeTest;

my $t = UpgradeTest->new(nodes => 1)->up;
my $carries = $UpgradeTest::new >= 18;
my $point = StopPoint->on_node($t->node('n1'), 'upgrade-analyzing');
my $events;

$t->sql('n1', <<'END');
CREATE FUNCTION inner_one(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1';
CREATE FUNCTION outer_one(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN inner_one($1); END';
CREATE TABLE broken AS SELECT 1 AS n;
CREATE INDEX ON broken (outer_one(n));
CREATE TABLE sale (n int) PARTITION BY RANGE (n);
CREATE TABLE sale1 PARTITION OF sale DEFAULT;
INSERT INTO sale SELECT generate_series(1, 1000);
CREATE TABLE "Plain" WITH (autovacuum_enabled = off) AS TABLE sale;
CREATE TABLE by_hand WITH (autovacuum_enabled = off) AS TABLE sale;
CREATE TABLE pairs AS SELECT n, n AS m FROM sale;
CREATE STATISTICS related ON n, m FROM pairs;
ANALYZE pairs;
END
$t->done('the upgrade', 'upgrade', '--to', $UpgradeTest::new, qw(--keep none --yes));
$point->wait_reached;
$t->sql('n1', 'ANALYZE by_hand');
$point->release;
$t->wait_until(sub { ($events = ($t->ctl('events'))[1] =~ s/\s+/ /gr) =~ /the statistics/ }, 120, 'the event');
like($events, qr/except for public.broken in database postgres: .*inner_one/, 'the event names the table');
is($t->sql('n1', "SELECT array_length(histogram_bounds, 1) FROM pg_stats WHERE tablename = '$_'"),
    101, "$_ has full statistics") for qw(sale sale1 Plain by_hand);
is($t->sql('n1', 'SELECT count(*) FROM pg_statistic_ext_data'), 1, 'so has the statistics object');
is($t->sql('n1', q{SELECT pg_stat_get_analyze_count('"Plain"'::regclass),
    pg_stat_get_analyze_count('by_hand'::regclass)}), $carries ? '1|1' : '3|2',
    'only a table without statistics goes through the coarse stages');

done_testing;
