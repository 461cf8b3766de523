# 262: the WAL archive is unavailable while primaries are lost, rewound and
# cloned again. Afterwards, a backup taken before these faults must recover up
# to the last row.
#
# Group: backup
# Needs: root
# With --all: every-version

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use ArchiveTest;
use FailoverdTest qw(slurp);

my $t = ArchiveTest->new(nodes => 3)->up;
my $archive = $t->archive;

is($t->archive_with('on', $t->plain_command), 'changed ',
    "the command of PostgreSQL's manual is taken without a word");
my $ledger = $t->ledger({ rate => 5 });
$t->take_backup;

sub aside { return map { m{([^/]+)$} } glob $_[0]->state_dir . '/unarchived/*' }

sub
copy_again
{
	my ($node) = @_;
	my ($exit, $out, $err) = $t->ctl('reclone', $node->name, '--yes');

	is($exit, 0, $node->name . ' is cloned again') or diag($out, $err);
	return ok($t->wait_whole, '... and streams');
}

$t->survives('the primary is lost with files that only it was to push' => sub {
	my ($before) = @_;
	my $old = $t->node($before->{primary});

	$t->away;
	my @files = $t->write_files(4);
	$t->remove_old_wal;
	$t->warned(qr/^$before->{primary}: archive_command fails.*cp: cannot /,
	    'status has the words of the command');
	cmp_ok($t->metric($old, 'archive_waiting_files'), '>=', 1, 'a metric');
	$old->lose_power;
	ok($t->wait_moved($before), 'a failover') or return;
	# Leave a partial file in the archive, as if the primary had been lost
	# in the middle of a cp.
	$t->run_ok(10, $t->as_user('dd', 'count=9', "of=$archive.away/$files[0]",
	    'if=' . $old->data_dir . "/pg_wal/$files[0]"));
	$t->back;
	ok($t->wait_complete, 'they are pushed without it');
	ok(-s "$archive/$_" &&
	    slurp("$archive/$_") eq slurp($old->data_dir . "/pg_wal/$_"),
	    "$_ is as it was written") for @files;
	$old->boot;
});

$t->survives('only a node that has been rewound has them' => sub {
	my ($before) = @_;
	my $old = $t->node($before->{primary});
	my @standbys = $t->standbys($before);

	$t->away;
	my @files = $t->write_files(2);
	for my $node (@standbys) {
		copy_again($node) or return;
		ok((grep { $_ eq $files[0] } aside($node)),
		    '... and has set them aside');
		unlink glob $node->state_dir . '/unarchived/*';
		unlink map { $node->data_dir . "/pg_wal/$_" } @files;
	}
	# The primary completes a WAL file that no standby receives.
	$old->cut_port('pg_port');
	my $beyond = $t->sql($old->name, 'SELECT pg_walfile_name('
	    . "pg_switch_wal()) FROM pg_logical_emit_message(false, 'x', 'y')");
	$old->lose_power;
	ok($t->wait_moved($before), 'a failover') or return;
	$old->boot;
	ok($t->wait_whole, 'it is a standby') or return;
	ok((grep { $_ eq $files[0] } aside($old)), '... that has them still');
	$t->warned(qr/^the WAL archive is missing \d+ files, starting at \w+; archive_command /,
	    'status says what is lacking');
	my ($exit, undef, $err) = $t->ctl('remove', $old->name, '--yes');
	is($exit, 3, 'it is not removed');
	like($err, qr/only $old->{name} has that file/, '... for that reason');
	$t->back;
	ok($t->wait_for_files(@files), 'it pushes them');
	ok($t->wait_complete, 'and the rest');
	ok(!$t->has($beyond), 'but nothing from beyond the fork');
	ok($t->wait_until(sub { !aside($old) }, 30, 'room'), 'and lets them go');
});

$t->survives('a switchover with a slow archive' => sub {
	my ($before) = @_;
	my ($target) = $t->standbys($before);
	my $hold = $t->scratch('hold');

	# The command takes until the primary shuts down.
	$t->set_command("while test -e $hold && ! grep -qs ^stopping "
	    . 'postmaster.pid; do sleep 0.2; done; '
	    . $t->bin_dir . "/failoverd-archive -d $archive %p %f");
	ok($t->wait_complete, 'another command goes on') or return;
	open my $file, '>', $hold or die "$hold: $!\n";
	my @files = $t->write_files(8);
	is(($t->ctl('switchover', $target->name, '--yes'))[0], 0, 'switchover');
	ok(!$t->has($files[-1]), '... which has not waited for the archiver');
	unlink $hold;
	ok($t->wait_for_files(@files), 'the files follow');
});

$ledger->stop;
ok($t->wait_complete, 'all is archived');
is_deeply($t->agreed->{archive}{holes}, [], 'without a hole');
is_deeply([ glob "$archive/*.partial" ], [], 'and without half a file');
my $rows = q{SELECT count(*), sum(n) FROM ledger};
is($t->recovered($rows), $t->sql($t->agreed->{primary}, $rows),
    'the first backup is recovered to the last row');

# The former primary is removed just when its last WAL file is overdue for
# archiving.
my $old = $t->primary_node->name;
is(($t->ctl('switchover', '--yes'))[0], 0, 'one more switchover');
my ($exit, $out, $err) = $t->ctl('remove', $old, '--yes');
is($exit, 0, 'and the former primary is removed at once') or diag($out, $err);
ok($t->wait_complete, '... which leaves no file behind');
is_deeply($t->agreed->{archive}{holes}, [], '... and no hole');

done_testing;
