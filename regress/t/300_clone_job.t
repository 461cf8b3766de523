# 300: a clone is a job of the cluster: looked at before, followed while it
# runs, beside another one, called off, and finished without the terminal and
# without its sshd.
#
# Group: rejoin

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use CloneTest;
use FailoverdTest qw(one_line slurp);

my $t = CloneTest->new(nodes => 1)->up;
my $n1 = $t->node('n1');
my $n2 = $t->bare_host('n2');
$t->make_large;

# --- Looked at -------------------------------------------------------------

subtest 'a dry run' => sub {
	my $files = $t->host_files($n2);
	my ($exit, $out, $err) = $t->clone($n2, '--dry-run');

	is($exit, 0, 'nothing stands in its way') or diag($out, $err);
	like("$out$err", qr/MB free, the copy needs \d\d+ MB/,
	    'the real size is compared');
	like("$out$err", qr/pass: locale "/, 'locales');
	like("$out$err", qr/clock agrees/, 'clocks');
	is($t->host_files($n2), $files, 'the host is as it was');
	is(scalar @{$t->agreed->{nodes}}, 1, 'there is one member');
};

subtest 'every finding at once' => sub {
	my $occupied = $n2->dir . '/occupied';
	mkdir $occupied;
	mkdir "$occupied/something";
	my $files = $t->host_files($n2);
	my @bad = ('--wal-dir', $occupied, '--tablespace-mapping',
	    '/nowhere=/elsewhere', '--conf', 'postgresql.bin_dir=/nonexistent');
	for my $how ([ '--dry-run' ], []) {
		my ($exit, $out, $err) = $t->clone($n2, @bad, @$how);
		is($exit, 3, 'refused') or diag($out, $err);
		like("$out$err", qr/WAL directory "\Q$occupied\E" is not empty/,
		    'the first');
		like("$out$err", qr{"/nowhere" is not the location of},
		    'the second');
		like("$out$err", qr/PostgreSQL \d+ is not installed/,
		    'the third');
	}
	is($t->host_files($n2), $files, 'the host is as it was');
	rmdir "$occupied/something";
	rmdir $occupied;
};

subtest 'what cannot be asked for' => sub {
	for (['--max-rate', 'much'], ['--compress', 'lz4'], ['--via', 'mail'],
	    ['--source', 'n9'], ['--source', 'command'],
	    ['--wal-dir', 'here']) {
		my ($exit, $out, $err) = $t->clone($n2, @$_);
		is($exit, 3, "@$_") or diag($out, $err);
		ok(one_line($err), 'one line') or diag($err);
	}
	my ($exit, $out, $err) = $t->ctl('jobs', '--cancel', '77');
	is($exit, 3, 'a job there is not');
	like($err, qr/there is no job 77/, '... is named');
};

# --- Called off ------------------------------------------------------------

subtest 'called off half way, beside another' => sub {
	my $files = $t->host_files($n2);
	my $processes = join ' ', $n2->pids;
	my $n3 = $t->bare_host('n3');
	my $beside = $t->clone_begin($n3, '--max-rate', '4M');
	$t->hold($beside);
	my $job = $t->clone_begin($n2, '--max-rate', '3M');
	my $text = $t->hold($job, 40);
	my ($refused, undef, $why) = $t->ctl('clone-standby',
	    $n2->ssh_target, '--name', 'n4', $n2->place);
	is($refused, 3, 'two at a time');
	like($why, qr/"clones" allows no more new nodes/, '... it says');

	ok($t->wait_status(sub { 2 == grep { $_->{text} =~
	    /^job \d+ is running: n[23]: copying/ } @{$_[0]{warnings}} }, 30,
	    'both copies'), 'status shows how far both are');
	like($text, qr{n2: copying from n1: .+ of .+, \d+ %, .+/s, .+ left},
	    'bytes, share, rate and time left');
	my $line = $n2->status // {};
	is($line->{state}, 'cloning', 'status shows it');
	like($line->{message} // '', qr/\d+ %/, '... and how far it is');
	my ($exit, $out, $err) = $t->ctl('jobs', '--cancel', $job);
	is($exit, 0, 'called off') or diag($out, $err);
	$t->job_end($job);
	$t->release;
	is(($t->job_end($beside) // {})->{state}, 'done', 'the other one goes '
	    . 'on to its end');
	$t->is_as_before($n2, $files, $processes, 'n1', 'n3');
	$t->has_event(qr/job $job: n2: copying .* \d\d %/, 'progress');
	$t->has_event(qr/job $job \(n2\) cancelled/, 'the order');
	$t->has_event(qr/job $job: cancelled by the operator/, 'the end');
	($exit, $out, $err) = $t->ctl('clone-standby', '--cancel', $job);
	is($exit, 3, 'not twice');
};

# --- Without terminal and sshd --------------------------------------------

subtest 'the terminal and the sshd are gone' => sub {
	my $command = $t->clone_in_terminal($n2, '--max-rate', '4M',
	    '--verify');
	my $job = $t->wait_until(sub {
		my ($running) = grep { $_->{state} eq 'running' } $t->jobs;
		return $running ? $running->{id} : undef;
	}, 30, 'the job') or return;

	$t->hold($job);
	kill KILL => -$command;
	waitpid $command, 0;
	$n2->kill9_sshd;
	$t->release;
	my $end = $t->job_end($job, 90) or return;
	is($end->{state}, 'done', 'the clone came to its end')
	    or diag($end->{text});
	ok($t->wait_status(sub {
		($n2->status($_[0])->{state} // '') eq 'streaming'
	}, 30, 'n2 streaming'), 'n2 streams');
	is($n2->psql('SELECT count(*) FROM large'),
	    $n1->psql('SELECT count(*) FROM large'), 'with all the data');
};

done_testing;
