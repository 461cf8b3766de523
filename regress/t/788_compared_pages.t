# 788: a comparison of the nodes finds pages that are zeroed, outdated or missing,
# and the cluster repairs them unless that could overwrite the last good one.
#
# Group: faults
# With --all: every-version

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);

use constant { PAGE => 8192, ROWS => 20000 };

my $t = FailoverdTest->new(nodes => 3, settings => { verify_rate => '1GB' })->up;
my @all = qw(n1 n2 n3);

sub
standbys
{
	my $primary = $t->primary;

	return grep { $_ ne $primary } @all;
}

sub
file_of
{
	my ($node, $relation) = @_;

	return $t->node($node)->data_dir . '/' . $t->sql('primary', "SELECT pg_relation_filepath('$relation')");
}

sub
overwrite
{
	my ($path, $block, $bytes) = @_;

	open my $file, '+<:raw', $path or die "$path: $!\n";
	seek $file, $block * PAGE, 0;
	print $file $bytes // "\0" x PAGE;
	return close $file;
}

# A comparison that finds nothing leaves every change in the files of every node.
sub
is_sound
{
	my ($name) = @_;

	$t->wait_healthy or die "not healthy\n";
	my $lsn = $t->sql('primary', 'CHECKPOINT', 'SELECT pg_current_wal_flush_lsn()');
	$t->wait_until(sub { $t->sql($_, "SELECT pg_last_wal_replay_lsn() >= '$lsn'") eq 't' }, 60, 'replay')
	    for standbys();
	my $said = $t->ctl_text('verify');

	like($said, qr/^0 .*n1: no corrupt page.*n2: no corrupt page.*n3: no corrupt page/, $name);
	return unlike($said, qr/not compared/, 'and each node was compared with each');
}

sub
is_repaired
{
	my ($node, $relation) = @_;

	ok($t->wait_until(sub { $t->ctl_text('events') =~ /$node is cloned again[^;]*$relation/ }, 120, 'the repair'),
	    "$node is cloned again, and an event says why") or diag($t->ctl_text('explain'));
	ok($t->wait_no_finding('page_checksums'), 'which ends the finding');
	is_sound('the nodes are equal again');
	return;
}

my @tables = qw(zeroed outdated short first second third);
$t->sql('primary', 'CREATE UNLOGGED TABLE unlogged (p point)',
    'CREATE INDEX ON unlogged USING gist (p)', 'INSERT INTO unlogged SELECT point(n, n) FROM generate_series(1, 999) n',
    map({ "CREATE TABLE $_ WITH (autovacuum_enabled = off) AS SELECT n, md5(n::text) s " .
        'FROM generate_series(1, ' . ROWS . ') n' } @tables),
    'VACUUM FREEZE');

subtest 'what differs on sound nodes' => sub {
	my $primary = $t->primary;
	my $orphan = $t->node($primary)->data_dir . '/base/1/999999';

	is_sound('a new cluster verifies');
	system('cp', '-p', file_of($primary, 'zeroed'), $orphan) == 0 or die "cp failed\n";
	overwrite(file_of($primary, 'zeroed') . '_fsm', 1, 'torn' x 100);
	is_sound('so do a file without a table and a torn free space map');
	like($t->ctl_text(qw(verify n9)), qr/^[2-9]\d* .*n9/, 'an unknown node is refused');
};

subtest 'a zeroed page on the primary' => sub {
	my $old = $t->primary;

	overwrite(file_of($old, 'zeroed'), 100);
	like($t->ctl_text('verify'),
	    qr/^1 .*$old: corrupt pages in table public.zeroed in database postgres .*block 100 is zeroed, but not on n/,
	    'verify names the node, the table and the page');
	ok($t->wait_until(sub { ($t->primary // $old) ne $old }, 60, 'the switchover'), 'the primary hands over');
	is_repaired($old, 'public.zeroed');
	is($t->sql($_, 'SELECT count(*) FROM zeroed'), ROWS, "$_ has every row") for @all;
};

subtest 'a lost write on a standby' => sub {
	my ($node) = standbys();
	my $primary = $t->primary;
	my $before = substr slurp(file_of($node, 'outdated')), 0, PAGE;

	$t->sql('primary', 'DELETE FROM outdated WHERE n = 1');
	is_sound('the change is on all nodes');
	overwrite(file_of($node, 'outdated'), 0, $before);
	like($t->ctl_text('verify', $node), qr/^1 .*$node: corrupt pages in table public.outdated .*block 0 is older/,
	    'verify of that node alone finds it');
	is_repaired($node, 'public.outdated');
	is($t->sql($node, 'SELECT count(*) FROM outdated'), ROWS - 1, 'the row is deleted there too');
	is($t->primary, $primary, 'and the primary has stayed');
};

subtest 'the schedule finds a short file' => sub {
	my ($node) = standbys();
	my @at = localtime(time + 61);

	truncate file_of($node, 'short'), 50 * PAGE or die "$!\n";
	like($t->ctl_text(qw(config set), sprintf('verify_schedule=%02d:%02d', @at[2, 1])), qr/^0 /, 'it is set');
	is_repaired($node, 'public.short');
	is($t->sql($node, 'SELECT count(*) FROM short'), ROWS, 'the rows are back');
};

subtest 'every node has lost another page' => sub {
	my %lost = (n1 => 'first', n2 => 'second', n3 => 'third');

	like($t->ctl_text(qw(pause --yes)), qr/^0 /, 'a pause lets all nodes look first');
	overwrite(file_of($_, $lost{$_}), 7) for @all;
	like($t->ctl_text('verify'), qr/^1 .*n1: corrupt.*first.*n2: corrupt.*second.*n3: corrupt.*third/,
	    'verify names all three');
	my $primary = $t->primary;
	like($t->ctl_text(qw(resume)), qr/^0 /, 'the pause ends');
	ok($t->wait_until(sub { $t->ctl_text('explain') =~ /no standby that could take over is sound/ }, 60,
	    'the decision'), 'the primary stays');
	like($t->ctl_text('reclone', $_, '--yes'), qr/^3 .*$primary has corrupt pages/, "$_ is not overwritten")
	    for standbys();

	$t->sql('primary', "DROP TABLE $lost{(standbys())[0]}");
	ok($t->wait_until(sub { ($t->primary // $primary) ne $primary }, 60, 'the switchover'), 'one sound node is enough');
	is_repaired($primary, "public.$lost{$primary}");
};

done_testing;
