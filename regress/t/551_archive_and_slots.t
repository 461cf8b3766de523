# 551: "config set" and "status" report WAL archiving that cannot work or is
# stuck. The replication slot of a backup tool moves with the primary.
#
# Group: backup

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest;

my $t = FailoverdTest->new(parameters => { archive_mode => 'off', archive_command => '' },
    nodes => 3)->up;
my $primary = ($t->wait_healthy or die "not healthy\n")->{primary};
my ($n2, $n3) = grep { $_ ne $primary } qw(n1 n2 n3);

sub sql
{
	my ($node, $text) = @_;
	my $rows = $t->psql($node, $text, 15);

	defined $rows or diag("$node: $text: $t->{psql_error}");
	return $rows;
}

# Runs the check that the coordinator otherwise runs every few seconds.
sub look { $t->node($t->coordinator)->ctl('check') }

sub warned
{
	my ($pattern, $what) = @_;

	ok($t->wait_status(sub {
		grep { $_->{text} =~ $pattern } @{$_[0]{warnings}};
	}, 60, $what), $what);
}

# --- Archive ------------------------------------------------------------------

my ($exit, $out) = $t->ctl('config', 'set', 'archive_command=no-such %p');
is($exit, 0, 'a command for the archive');
like($out, qr/$primary: .*archive_mode is off: nothing is archived/,
    '... and what keeps it from being used');
sql($_, 'ALTER SYSTEM SET archive_mode = on') for $primary, $n2, $n3;
is(($t->ctl('restart', '--rolling', '--yes'))[0], 0, 'that is mended');
($primary, $n2, $n3) = map { $_->{name} } sort { ($b->{role} eq 'primary') <=>
    ($a->{role} eq 'primary') } @{$t->wait_healthy(60)->{nodes}};
look();
warned(qr/^$n2: archive_command cannot work: program "no-such" was not found/,
    'a program that is not there, on each node');

# Sets archive_command, and completes a segment once the primary has reloaded.
sub archive_with
{
	my ($command, $what) = @_;

	is(($t->ctl('config', 'set', "archive_command=$command"))[0], 0, $what);
	$t->wait_until(sub { index(sql($primary, 'SHOW archive_command') // '',
	    $command) >= 0 }, 60, 'the reload') or die "no reload\n";
	sql($primary, 'SELECT txid_current()');
	return sql($primary, 'SELECT pg_walfile_name(pg_switch_wal())') //
	    die "no segment\n";
}

# Archive a file successfully first, or status would still report the previous
# failure.
my $segment = archive_with('/bin/true', 'one that works');
ok($t->wait_until(sub { (sql($primary,
    'SELECT last_archived_wal FROM pg_stat_archiver') // '') ge $segment }, 90,
    'the archiver'), '... and archives what was waiting');
archive_with(q{kill -9 $PPID}, 'one that ends the archiver');

# --- Slots --------------------------------------------------------------------

sub slots
{
	my ($node) = @_;

	return sql($node, q{SELECT coalesce(string_agg(slot_name, ' ' ORDER BY
	    slot_name), '') FROM pg_replication_slots
	    WHERE slot_name !~ '^failoverd_'}) // 'no answer';
}

sub has_slots
{
	my ($node, $slots, $what) = @_;

	ok($t->wait_until(sub { look(); slots($node) eq $slots }, 60, $what),
	    $what) or diag("$node has: " . slots($node));
}

# Advances the tool's slot to the current WAL position, as if the tool had
# received all WAL.
sub use_slot
{
	return sql($_[0], q{SELECT end_lsn FROM
	    pg_replication_slot_advance('tool', pg_current_wal_lsn())});
}

sql($primary, q{SELECT pg_create_physical_replication_slot('tool', true)});
sql($n3, q{SELECT pg_create_physical_replication_slot('own', true)});
use_slot($primary);
has_slots($n2, 'tool', 'a standby has the slot of a tool as well');
has_slots($n3, 'own tool', '... beside one of its own');

warned(qr/^$primary: archiving is stalled: \w+(?:\.\w+)? has been waiting for/,
    'archiving stands still');
is(($t->ctl('config', 'set', 'archive_command=true'))[0], 0, 'a good command');
ok($t->wait_fresh_status(sub { !grep { $_->{text} =~ /archiv/ }
    @{$_[0]{warnings}} }, 90, 'it goes on'), '... until it goes on');

$t->wait_healthy or die "not healthy\n";
is(($t->ctl('switchover', $n2, '--yes'))[0], 0, 'another primary');
has_slots($n2, 'tool', 'which has the slot');
sql($n2, 'CREATE TABLE later AS SELECT generate_series(1, 1000)');
my $upto = use_slot($n2);
ok($t->wait_until(sub { look(); (sql($primary, qq{SELECT restart_lsn >= '$upto'
    FROM pg_replication_slots WHERE slot_name = 'tool'}) // '') eq 't' }, 60,
    'moved on'), 'the former one holds back nothing that is not needed');
sql($n2, q{SELECT pg_drop_replication_slot('tool')});
has_slots($primary, '', 'dropped on the primary, it goes everywhere');
has_slots($n3, 'own', '... and what somebody made on a standby stays');

# --- A command that failoverd does not run --------------------------------------

is(($t->ctl('config', 'unset', 'archive_command'))[0], 0,
    'the cluster has no command');
sql($n2, $_) for q{ALTER SYSTEM SET archive_command = 'cp %p /absent/%f'},
    'SELECT pg_reload_conf()';
$t->wait_until(sub { (sql($n2, 'SHOW archive_command') // '') =~ /absent/ }, 60,
    'the reload') or die "no reload\n";
sql($n2, $_) for 'SELECT txid_current()', 'SELECT pg_switch_wal()';
warned(qr{^$n2: archive_command fails.*cp: cannot create .*/absent/},
    "status has the reason from PostgreSQL's log");

done_testing;
