# 304: between the key of a new node and its certificate the coordinator
# changes, or its worker is killed, with the other half still at work; and a
# source that hangs with its connection open.
#
# Group: rejoin

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Fcntl qw(:flock);
use File::Basename qw(basename);
use Test::More;

use CloneTest;
use FailoverdTest qw(slurp);

my $t = CloneTest->new(nodes => 3)->up;
$t->wait_coordinator_moved;
$t->make_large;
my $n4 = $t->bare_host('n4');
my $key = $n4->state_dir . '/tls/node.key';

sub
make_directory
{
	my ($dir) = @_;

	mkdir $dir, 0700;
	chown +(getpwnam $t->{user})[2, 3], $dir if $> == 0;
}

# The other half stands still before it makes the key, for as long as somebody
# holds this.
sub
hold_key
{
	my $dir = $n4->state_dir;

	make_directory($_) for $dir, "$dir/markers";
	open my $held, '<', "$dir/markers" or die "$dir/markers: $!\n";
	flock $held, LOCK_EX or die "flock: $!\n";
	return $held;
}

# Its agent's own children, by the name of their program.
sub
worker_of
{
	my ($node) = @_;
	my ($agent) = $node->pids('agent');

	return map { /(\d+)/ } grep {
		my ($parent) = slurp("$_/stat") =~ /\) \S (\d+) /;
		($parent // 0) == $agent &&
		    slurp("$_/cmdline") =~ /failover-provision\0--worker/;
	} glob '/proc/[0-9]*';
}

# A job whose worker has found that host fit, and the node where it works: the
# coordinator, an office that may change hands before the job begins.
sub
begin_at_key
{
	my %log = map { $_ => $t->node($_)->state_dir . '/failoverd.log' }
	    qw(n1 n2 n3);
	my %before = map { $_ => length slurp($log{$_}) } keys %log;
	my $job = $t->clone_begin($n4);

	my $name = $t->wait_until(sub {
		my ($at) = grep { substr(slurp($log{$_}), $before{$_}) =~
		    /n4: pass: port \d+ / && worker_of($t->node($_))
		    } sort keys %log;
		return $at;
	}, 60, 'the host to be found fit');
	ok($name, 'the host is fit') or die "job $job does not begin\n";
	return ($job, $t->node($name), $log{$name});
}

subtest 'the worker is killed' => sub {
	my $held = hold_key();
	my $files = $t->host_files($n4);
	my ($job, $node) = begin_at_key();

	is(kill(KILL => worker_of($node)), 1, 'it is killed');
	ok($t->wait_until(sub { $t->job($job)->{step} eq 'undo' }, 30,
	    'the job to be undone'), 'what it may have done is undone');
	close $held;
	my $end = $t->job_end($job) or return;
	is($end->{state}, 'failed', 'the job has failed');
	like($end->{text}, qr/the provision worker exited: [^{]*$/, '... as it says');
	$t->is_as_before($n4, $files, undef, qw(n1 n2 n3));
};

subtest 'the coordinator changes' => sub {
	my $held = hold_key();
	my ($job, $node, $log) = begin_at_key();
	# The primary last: whoever misses it would pass the office on first.
	my $primary = $t->primary;
	my @others = map { $t->node($_) } grep { $_ ne $node->name }
	    (grep { $_ ne $primary } qw(n1 n2 n3)), $primary;
	my $said = length slurp($log);

	$_->freeze('agent') for @others;
	close $held;
	ok($t->wait_until(sub {
		-e $key && substr(slurp($log), $said) =~ /no coordinator is known in election term/
	}, 30, 'the coordinator to give up'), 'the key is made, and nobody '
	    . 'agrees to the new member');
	$_->thaw for @others;
	my $end = $t->job_end($job, 120) or return;
	is($end->{state}, 'done', 'the next coordinator brings it to its end')
	    or diag($end->{text});
	ok($t->wait_healthy(90), 'four healthy members');
};

# The programs of PostgreSQL, with a pg_basebackup that has been talking for
# hours.
sub
old_copier
{
	my $dir = $n4->dir . '/bin';
	my ($real) = sort { $b cmp $a }
	    grep { -x "$_/postgres" } glob '/usr/lib/postgresql/*/bin';

	make_directory($dir);
	symlink $_, $dir . '/' . basename($_) for glob "$real/*";
	unlink "$dir/pg_basebackup";
	open my $file, '>', "$dir/pg_basebackup" or die $!;
	print $file "#!/bin/sh\n"
	    . "yes '        0/99999999 kB (0%), 0/1 tablespaces' | "
	    . "head -n 30000 >&2\nexec $real/pg_basebackup \"\$@\"\n";
	close $file;
	chmod 0755, "$dir/pg_basebackup";
	return $dir;
}

subtest 'the source hangs' => sub {
	my $n5 = $t->bare_host('n5');
	my $job = $t->clone_begin($n5, '--max-rate', '4M', '--source', 'n4',
	    '--conf', 'postgresql.bin_dir=' . old_copier());
	$t->hold($job);

	my @senders = split /\n/, $n4->psql('SELECT pid FROM '
	    . "pg_stat_replication WHERE application_name = 'failoverd_clone'");
	is(kill(STOP => @senders), 2, 'both senders of the copy stand still');
	is(($t->ctl(qw(config set clone_timeout=5s)))[0], 0, 'patience of 25 s');
	ok($t->wait_until(sub { slurp($n5->state_dir . '/failoverd.log') =~
	    /the copy from n4 failed: the source has sent nothing for 25 s/ }, 60,
	    'the copy to fail'), 'n4 is given up');
	is(($t->ctl(qw(config unset clone_timeout)))[0], 0, 'the usual patience');
	my $end = $t->job_end($job, 120);
	kill CONT => @senders;
	$t->release;
	is(($end // {})->{state}, 'done', 'the clone comes to its end') or
	    diag($end->{text});
	my $primary = $t->node($t->primary);
	is($n5->answer('SELECT count(*) FROM large'),
	    $primary->psql('SELECT count(*) FROM large'), 'all data');
};

done_testing;
