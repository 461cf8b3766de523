# 571: a standby is created from a backup and needs longer than clone_timeout
# to replay the WAL from the archive. The clone must not time out as long as
# recovery makes progress.  Status shows that progress, also after a crash.
#
# Group: rejoin

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest;

use constant FILES => 14;	# of WAL, two seconds each
use constant TIMEOUT_S => 20;

my $t = FailoverdTest->new(nodes => 1, settings => {
    clone_timeout => TIMEOUT_S . 's' })->up;
my $n1 = $t->node('n1');
my $archive = $t->scratch('archive');
my $backup = $t->scratch('backup');
my $restore = $t->scratch('restore');
my $sql = $t->scratch('sql');
my $fast = $t->scratch('fast');	# once it exists, the archive is fast

sub
write_file
{
	my ($path, $mode, $text) = @_;

	open my $file, '>', $path or die "$path: $!\n";
	print $file $text;
	close $file or die "$path: $!\n";
	chmod $mode, $path;
}

chown +(getpwnam $t->{user})[2, 3], $t->{scratch} if $> == 0;
mkdir $archive;
chown +(getpwnam $t->{user})[2, 3], $archive if $> == 0;
write_file($restore, 0755, "#!/bin/sh\ncat > /dev/null\n"
    . "exec cp -a $backup/. \"\$PGDATA\"\n");

ok(defined $n1->psql('ALTER SYSTEM SET archive_mode = on'), 'archive_mode');
is(($t->ctl('restart', 'n1', '--yes'))[0], 0, '... takes a start');
my ($exit, $out, $err) = $t->ctl('config', 'set',
    "archive_command=cp %p $archive/%f",
    "restore_command=test -e $fast || sleep 2; cp $archive/%f %p",
    "clone_command=$restore");
is($exit, 0, 'an archive and a backup to come') or diag("$out$err");

# Much WAL is written during the backup. Until that WAL is replayed, the
# restored copy is not consistent and accepts no connection that could query
# its progress.
my $old = $n1->answer("SELECT current_setting('server_version_num')::int < "
    . '150000') eq 't';
my ($start, $stop) = $old ? ("pg_start_backup('x', true, false)",
    'pg_stop_backup(false, true)') : ("pg_backup_start('x', true)",
    'pg_backup_stop(true)');
my $data = $n1->data_dir;
write_file($sql, 0644, <<"END" . <<"SWITCH" x FILES . <<"END2");
SELECT $start;
\\! cp -a $data $backup
\\! rm $backup/postmaster.* $backup/pg_wal/0*
END
SELECT pg_logical_emit_message(false, 'x', 'x'), pg_switch_wal();
SWITCH
\\pset tuples_only on
\\pset format unaligned
\\o $backup/backup_label
SELECT labelfile FROM $stop;
END2
($exit, $out, $err) = $t->run({ timeout => 60 }, $t->as_user('psql', '-Xq',
    '-v', 'ON_ERROR_STOP=1', '-h', $n1->run_dir, '-p', $n1->pg_port, '-d',
    'postgres', '-f', $sql));
is($exit, 0, 'a backup, with much WAL') or diag("$out$err");
$n1->answer(q{SELECT pg_logical_emit_message(true, 'x', 'x'), pg_switch_wal()})
    for 1 .. FILES;

my $host = $t->bare_host('n2');
($exit, $out, $err) = $t->ctl('clone-standby', $host->ssh_target, '--name',
    'n2', '--data-dir', $host->data_dir, $host->place, '--source', 'command',
    '--yes', '--no-wait');
is($exit, 0, 'a standby is begun from it') or diag("$out$err");
ok($t->wait_status(sub {
	my ($rejoin) = map { $_->{rejoin} // () } @{$_[0]{nodes}};

	return $rejoin && $rejoin->{phase} eq 'replay' &&
	    $rejoin->{seconds_left} && $rejoin->{done_bytes} > 0 &&
	    $rejoin->{text} =~ /^replaying WAL: .* of .*, \d+ %, .* s left$/;
}, 60, 'the replay in status'), 'status has its progress and the time left');
is($host->answer('SELECT pg_is_in_recovery()'), 't', 'it serves readers');
cmp_ok($host->answer('SELECT extract(epoch FROM now() - '
    . 'pg_postmaster_start_time())'), '>', TIMEOUT_S,
    '... after more than clone_timeout');
is($t->ctl_json('jobs')->{data}{jobs}[-1]{state}, 'running',
    '... and the clone has not timed out');

# A standby has a restore_command only until it streams.  It is still reading
# the archive here, so its crash recovery also takes two seconds for each file.
# A crash counts as a lack of progress, so the clone needs more time.
is(($t->ctl('config', 'set', 'clone_timeout=5min'))[0], 0,
    'clone_timeout is raised');
$host->kill9('postmaster');
ok($t->wait_status(sub {
	my ($rejoin) = map { $_->{rejoin} // () } @{$_[0]{nodes}};

	return $rejoin && $rejoin->{text} =~ /^crash recovery: .* of .*, \d+ %/;
}, 60, 'the crash recovery in status'), 'status shows a crash recovery');
write_file($fast, 0644, '');
is($t->wait_until(sub {
	my $state = $t->ctl_json('jobs')->{data}{jobs}[-1]{state};

	return $state ne 'running' && $state;
}, 120, 'the end of the job'), 'done', 'the standby is made');

done_testing;
