# 352: a standby with corrupt pages loses its readers, and gets them back after its
# repair.
#
# Group: gateway
# Needs: root haproxy

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use GatewayTest;

my $t = GatewayTest->new(nodes => 2, settings => { reclone => 'ask' })->up;
my $primary = $t->primary;
my $name = $primary eq 'n1' ? 'n2' : 'n1';
my $sleeps = q{SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'};

$t->sql($primary, 'CREATE TABLE t AS SELECT n, md5(n::text) FROM generate_series(1, 20000) n',
    'GRANT SELECT ON t TO app', 'VACUUM FREEZE t', 'CHECKPOINT');
my $lsn = $t->sql($primary, 'SELECT pg_current_wal_flush_lsn()');
$t->wait_until(sub { $t->sql($name, "SELECT pg_last_wal_replay_lsn() >= '$lsn'") eq 't' }, 60, 'replay');
$t->sql($name, 'CHECKPOINT');

$t->start_gateway('app', $t->gateway_file);
ok($t->leads_to('standby', 'port=5433'), 'readers go to the standby');
$t->spawn('reader', 'psql', '-Xd', $t->conninfo('port=5433'), '-c', 'SELECT pg_sleep(3600)');
$t->wait_until(sub { $t->sql($name, $sleeps) }, 30, 'the query') or die "no reader stays\n";
$t->start_waiting_client;

my $path = $t->node($name)->data_dir . '/' . $t->sql($primary, q{SELECT pg_relation_filepath('t')});
open my $file, '+<:raw', $path or die "$path: $!\n";
seek $file, 3 * 8192 + 5000, 0;
print $file 'spoiled';
close $file or die "$path: $!\n";
like($t->ctl_text('verify', $name), qr/^1 /, 'a corrupt page is found');

ok($t->leads_to('primary', 'port=5433'), 'new readers go to the primary');
ok($t->wait_until(sub { $t->has_ended('reader') }, 30, 'the end of the session'),
    'a reader that was connected has to connect again');
ok(!$t->has_ended('waiting'), 'a session on the primary goes on');
ok($t->wait_until(sub { $t->order(qw(uri --read-only)) =~ m{postgresql://[^,]*/} }, 30, 'the list'),
    'a new list of nodes lacks the standby');

$t->order('reclone', $name, '--yes');
ok($t->leads_to('standby', 'port=5433'), 'the readers come back after a reclone');

done_testing;
