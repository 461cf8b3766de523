# 726: a switchover while the archive hangs, with the user's own archiver and with
# the cluster's.
#
# Group: backup
# Needs: root

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use ArchiveTest;

my $t = ArchiveTest->new(parameters => { archive_command => '' })->up;
my ($archive, $hangs) = ($t->archive, $t->scratch('hangs'));

# The command writes half a file, and would report success if its child were killed.
my $command = "test ! -f $archive/%f && if [ -e $hangs ]; then "
    . "head -c 9999 %p >$archive/%f; timeout 600 sh -c \"while [ -e $hangs ]; "
    . "do sleep 1; done\" || exit 0; exit 1; else cp %p $archive/%f; fi";

sub set_here
{
	my ($node, %settings) = @_;

	$t->sql($node, "ALTER SYSTEM SET $_ = $settings{$_}") for sort keys %settings;
	return $t->sql($node, 'SELECT pg_reload_conf()');
}

sub hang
{
	mkdir $hangs;
	my @files = $t->write_files(2);
	$t->wait_for_files($files[0]) or die "the command does not run\n";
	return @files;
}

sub switches_cleanly
{
	my ($what, $event, @options) = @_;
	my $old = $t->primary_node;
	my ($exit, $out, $err) = $t->ctl('switchover', '--yes', @options);

	is($exit, 0, "a switchover while $what") or diag($out, $err);
	unlike(FailoverdTest::slurp($old->state_dir . '/failoverd.log'),
	    qr/shutdown did not finish/, '... after a clean shutdown');
	ok($t->wait_event(qr/$old->{name}: $event/), '... with an event');
	return $t->wait_settled;
}

mkdir $archive or die "$archive: $!\n";
chown +(getpwnam $t->{user})[2, 3], $archive, $t->{scratch};
my $before = $t->wait_settled;
set_here('n1', archive_command => q{'sleep 600; false %p'});
my ($exit, $out, $err) = $t->ctl('switchover', '--yes');
like("$exit $out$err", qr/^[1-9].*archiver\s+hangs/s, "the user's archiver stops a switchover");
$t->is_same_reign($before);
$before = switches_cleanly("the user's command hangs", 'ended the archiver', '--force');
set_here('n1', archive_command => 'DEFAULT');

# An archive_library hangs without a child process.  This one opens a FIFO.
if ($t->sql('primary', 'SHOW server_version_num') >= 150_000) {
	my $old = $t->primary_node;
	my $wal = $old->data_dir . '/pg_wal';
	my $name = '000000010000000000000000.00000001.backup';

	$t->run_ok(10, $t->as_user('mkfifo', "$wal/$name"));
	$t->run_ok(10, $t->as_user('touch', "$wal/archive_status/$name.ready"));
	$t->sandbox_ok('psql', $old->name, '-c', q{LOAD 'basic_archive'}, '-c',
	    "ALTER SYSTEM SET basic_archive.archive_directory = '$t->{scratch}'");
	set_here($old->name, archive_library => 'basic_archive');
	$t->wait_until(sub {
		$t->sql($old->name, 'SELECT 1');
		return grep { FailoverdTest::slurp("/proc/$_/cmdline") =~ /archiving $name/ }
		    $old->postgres_pids;
	}, 60, 'the library to hang') or die "stopped\n";
	switches_cleanly('archive_library hangs', 'ended the archiver', '--force');
	unlink "$wal/$name", "$wal/archive_status/$name.ready";
	set_here($old->name, archive_library => 'DEFAULT');
}

$t->set_command($command);
$t->wait_complete or die "nothing is archived\n";
$t->take_backup;
$t->wait_complete;
$t->sql('primary', 'CREATE TABLE t AS SELECT generate_series(1, 1000)');
my ($half) = hang();
switches_cleanly("the cluster's command hangs", 'ended the archive command');
rmdir $hangs;
$t->sql('primary', 'INSERT INTO t VALUES (0)');
ok($t->wait_complete, 'the archive is completed');
is(-s "$archive/$half", 16 << 20, '... also the file that was half written');
is($t->recovered('SELECT count(*) FROM t'), 1001, '... and has no gap');

set_here('n2', recovery_end_command => q{'true'});
$t->warned(qr/recovery_end_command is set/, 'status names recovery_end_command');

done_testing();
