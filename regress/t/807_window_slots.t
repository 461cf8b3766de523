# 807: the maintenance window restarts a primary that runs old programs although its
# standbys lack the copy of a logical slot, and the slot is not lost.
#
# Group: operations

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use LogicalTest;
use Window;

my $t = LogicalTest->new(settings => { copy_logical_slots => 'on' })->up;
my $w = Window->new($t);

$w->set('shared_preload_libraries=' . $w->install_library,
    'maintenance_window=' . Window::closed());
$t->command(qw(restart --rolling --pending --yes));
$t->sql('CREATE TABLE orders (n int)',
    "SELECT pg_create_logical_replication_slot('feed', 'test_decoding')",
    'INSERT INTO orders VALUES (1)', 'SELECT pg_switch_wal()', 'CHECKPOINT');
for my $standby ($t->standbys) {
	$t->command('reclone', $standby, '--yes');
	ok($t->wait_finding('logical_slots', $standby), "$standby lacks the copy");
}

$w->install_library;
my $before = $w->shows(sub { @{$_[0]{steps}} == 3 }, 'all servers are old');
$w->begin;
$w->is_held(qr/not healthy/, 'the window waits for the copy at first');
my $after = $w->shows(sub { !@{$_[0]{steps}} && $_[1]{primary} },
    '... and then restarts them');
is($after->{primary}, $before->{primary}, '... the primary in place');
$t->command(qw(wait primary));
like($t->sql("SELECT data FROM pg_logical_slot_get_changes('feed', NULL, NULL)"),
    qr/INSERT: n\[integer\]:1/, 'the consumer gets its row');

done_testing;
