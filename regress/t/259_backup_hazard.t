# 259: a database is copied, and its template changed, while a backup runs.  The
# backup is repeated, and a restore of it starts from an older one.
#
# Group: backup
# Needs: pgbackrest

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use BackupTest;
use StopPoint;

my $t = BackupTest->new(nodes => 2)->up;
my $w1 = $t->node('w1');

# The files show which tables a database has, without a session in it.
my $files = q{SELECT count(*) FROM pg_database, pg_ls_dir('base/' || oid) f}
    . q{ WHERE datname = 'copied' AND f ~ '^[0-9]+$'};

$t->done('set up', qw(backup setup --yes --test off), 'w1:' . $w1->dir . '/backups');
$t->wait_healthy or die "not healthy\n";
my $standby = $t->primary eq 'n1' ? 'n2' : 'n1';
my $run = $t->last_backup;
my $point = StopPoint->on_node($w1, 'backup-prepared');

# pgBackRest copies no file until the standby has replayed the backup's start.
$t->done('a backup is ordered', qw(backup full --no-wait));
$point->wait_reached;
$t->sql($standby, 'SELECT pg_wal_replay_pause()');
$point->release;
$t->wait_until(sub {
	return $t->sql($standby, 'SELECT count(*) FROM pg_stat_activity WHERE '
	    . q{application_name ~ 'pgBackRest' AND query ~ 'replay_lsn'});
}, 60, 'the start of the backup') or die "no backup has started\n";
$t->sql('primary', 'CREATE DATABASE copied TEMPLATE template1'
    . ($t->sql('primary', 'SHOW server_version_num') >= 150_000 ? ' STRATEGY file_copy' : ''));
my $expected = $t->sql('primary', $files);
my $primary = $t->node($t->primary);
is(($t->run({ user => 1 }, 'psql', '-Xh', $primary->run_dir, '-p', $primary->pg_port,
    '-c', 'CREATE TABLE later (n int)', 'template1'))[0], 0, 'the template changes');
$t->sql($standby, 'SELECT pg_wal_replay_resume()');
$t->wait_backup($run, 'the backup');

my @labels = map { $_->{label} } @{$t->listed->[0]{backups}};
like("@labels", qr/^\S+F \S+F \S+I$/, 'an incremental backup has followed it');
like($t->done('a copy of its end', qw(restore --to), $labels[1]),
    qr/$labels[1] may restore wrong data.* $labels[0] is used/, '... comes from the older backup');
is($t->in_copy($files), $expected, '... and lacks the later table');

# pgBackRest saves backup.info whenever it looks for expired backups.
my ($info) = glob $w1->dir . '/backups/backup/*/backup.info';
for my $is_damaged (0, 1) {
	$run = $t->last_backup;
	$point = StopPoint->on_node($w1, 'backup-taken');
	$t->done('another backup is ordered', qw(backup --no-wait));
	$point->wait_reached;
	utime 1, 1, $info or die "$info: $!\n";
	truncate $_, 10 for $is_damaged ? glob $w1->dir . '/backups/archive/*/*/*/*-*' : ();
	$point->release;
	$t->wait_backup($run, 'the backup');
	is((stat $info)[9] == 1 ? 1 : 0, $is_damaged, 'backups expire only if the new WAL is readable');
}
like($t->agreed->{backups}{repositories}[0]{backup}{text}, qr/nothing expires/, '... and status says so');

my @started = map { $t->sql($_, 'SELECT pg_postmaster_start_time()') } qw(n1 n2);
$t->done('backups are turned off', qw(backup off --yes));
is_deeply([ map { $t->sql($_, 'SELECT pg_postmaster_start_time()') } qw(n1 n2) ], \@started,
    '... without a restart, since archive_mode was on before');
is($t->sql('primary', 'SHOW archive_command'), 'true', '... and no WAL piles up');

done_testing();
