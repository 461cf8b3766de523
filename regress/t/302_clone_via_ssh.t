# 302: a copy that goes through SSH, and what ends it half way: a coordinator,
# the sshd that carries it, a disk that is full.  Each ends in one event, and
# everything is as it was.
#
# Group: rejoin
# Needs: root

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use IO::Socket::INET;
use Test::More;

use CloneTest;
use FailoverdTest qw(slurp);
use StopPoint;

my $t = CloneTest->new(nodes => 1)->up;
my $n1 = $t->node('n1');
my $n2 = $t->bare_host('n2');
$t->make_large;

# A tablespace, which on the same machine has to go elsewhere.
my ($space, $elsewhere, $wal) = ($n1->dir . '/space', $n2->dir . '/space',
    $n2->dir . '/wal/below');
mkdir $space, 0700;
chown +(getpwnam $t->{user})[2, 3], $space if $> == 0;
$n1->psql("CREATE TABLESPACE space LOCATION '$space'") // die;
$n1->psql('CREATE TABLE there TABLESPACE space AS SELECT * FROM large '
    . 'LIMIT 5000', 30) // die;
my @places = ('--tablespace-mapping', "$space=$elsewhere", '--wal-dir', $wal);

# Where the copy of that node comes from, and what makes it, by the arguments
# of that program.
sub copied_from
{
	my ($node) = @_;
	my $data = $node->data_dir;

	for my $file (glob '/proc/[0-9]*/cmdline') {
		my $line = slurp($file);
		my ($program) = $line =~
		    /(pg_basebackup|failover-copy)\0.*\Q$data\E\0/ or next;
		return "$1:$2 $program" if
		    $line =~ /host='([^']*)'.* port='(\d+)'/;
	}
	return 'nowhere';
}

sub tunnel_workers
{
	return grep { slurp("/proc/$_/cmdline") =~ /failover-provision\0--worker/ }
	    map { Node::with_children($_) } $n1->pids('agent');
}

subtest 'the coordinator vanishes, then its sshd is killed' => sub {
	my $files = $t->host_files($n2);
	my $job = $t->clone_begin($n2, '--via', 'ssh', '--max-rate', '4M',
	    @places);
	$t->hold($job);
	is(scalar tunnel_workers(), 1, 'a worker holds the tunnel');

	my $port = $n1->pg_port;
	my ($way) = copied_from($n2) =~ /^127\.0\.0\.1:(\d+) pg_base/;
	ok($way && $way != $port, 'the copy comes through a port of its own')
	    or return;
	# The new host still believes in the old connection.
	my $held;
	my $point = StopPoint->on_node($n2, 'copy-fetching');
	$n1->kill9('agent');
	$t->release;
	$t->wait_until(sub {
		$held = IO::Socket::INET->new(LocalAddr => '127.0.0.1',
		    LocalPort => $way, Listen => 5, ReuseAddr => 1,
		    Blocking => 0)
	}, 20, "port $way") or die "port $way stays in use\n";
	$n1->start;
	ok($t->wait_until(sub {
		while (my $client = $held->accept) {
			close $client;
		}
		return $point->pid;
	}, 60, 'another way'), 'the copy goes on with what is there');
	like(copied_from($n2), qr/:(?!(?:$way|$port) )\d+ failover-copy$/,
	    'the next coordinator has opened another way');
	close $held;
	$n2->kill9_sshd;
	ok($t->wait_until(sub { $t->job($job)->{step} eq 'undo' }, 30,
	    'the job to be undone'), 'it is undone');
	$point->release;
	$t->sandbox_ok('host', 'n2');
	my $end = $t->job_end($job) or return;
	is($end->{state}, 'failed', 'it has failed');
	like($end->{text}, qr/SSH tunnel for the copy was lost/,
	    '... and says why');
	$t->is_as_before($n2, $files, undef, 'n1');
	is(scalar $t->has_event(qr/job $job failed|job $job: the SSH/, 'the end'),
	    1, 'one event says so');
};

subtest 'a disk that is full half way' => sub {
	my $disk = $n2->dir . '/disk';
	my ($uid, $gid) = (getpwnam $t->{user})[2, 3];
	mkdir $disk;
	is(system('mount', '-t', 'tmpfs', '-o',
	    "size=300m,mode=0700,uid=$uid,gid=$gid", 'tmpfs', $disk), 0,
	    'a small disk') or return;
	eval {
		my $files = $t->host_files($n2);
		my $job = $t->clone_begin($n2, '--max-rate', '4M',
		    '--data-dir', "$disk/data", @places);
		$t->hold($job);
		open my $ballast, '>', "$disk/ballast" or die $!;
		my $zeros = "\0" x 65536;
		1 while syswrite $ballast, $zeros;
		close $ballast;
		$t->release;
		my $end = $t->job_end($job) or die "no end\n";
		is($end->{state}, 'failed', 'it has failed');
		like($end->{text}, qr/No space left on device/,
		    '... and says why');
		unlink "$disk/ballast";
		$t->is_as_before($n2, $files, undef, 'n1');
		is(scalar $t->has_event(qr/job $job.*No space left/, 'the end'),
		    1, 'one event says so');
	};
	is($@, '', 'no other error');
	is(system('umount', $disk), 0, 'the disk is gone');
	rmdir $disk;
};

subtest 'through SSH to the end' => sub {
	my ($exit, $out, $err) = $t->clone($n2);
	is($exit, 3, 'a tablespace in the place of the source') or
	    diag($out, $err);
	like("$out$err", qr{tablespace directory "\Q$space\E" is not empty},
	    '... is named');
	($exit, $out, $err) = $t->clone($n2, '--via', 'ssh', '--compress',
	    'zstd', @places);
	is($exit, 0, 'cloned') or diag($out, $err);
	ok($t->wait_status(sub {
		($n2->status($_[0])->{state} // '') eq 'streaming'
	}, 30, 'n2 streaming'), 'n2 streams');
	is($n2->psql('SELECT count(*) FROM large'),
	    $n1->psql('SELECT count(*) FROM large'), 'with all the data');
	is($n2->psql('SELECT count(*) FROM there'), '5000',
	    'in its tablespace, too');
	is($n2->psql("SELECT pg_tablespace_location(oid) FROM pg_tablespace "
	    . "WHERE spcname = 'space'"), $elsewhere, '... which is elsewhere');
	is(readlink $n2->data_dir . '/pg_wal', $wal, 'its WAL, too');
	ok($t->wait_until(sub { !tunnel_workers() }, 20,
	    'the tunnel to be closed'), 'the tunnel is closed');
};

subtest 'cloned again, it keeps its places, and what is the same' => sub {
	my ($exit, $out, $err) = $t->ctl('reclone', 'n2', '--yes');
	is($exit, 0, 'ordered') or diag($out, $err);
	ok($t->wait_status(sub {
		my $line = $n2->status($_[0]);
		return $line->{state} eq 'streaming' &&
		    ($n2->psql('SELECT count(*) FROM there') // '') eq '5000';
	}, 90, 'n2 streaming again'), 'it streams again') or return;
	is($n2->psql("SELECT pg_tablespace_location(oid) FROM pg_tablespace "
	    . "WHERE spcname = 'space'"), $elsewhere, 'its tablespace');
	is(readlink $n2->data_dir . '/pg_wal', $wal, 'its WAL');
	is($n2->psql('SELECT sum(hashtext(filler)) FROM large'),
	    $n1->psql('SELECT sum(hashtext(filler)) FROM large'), 'its data');
	$t->sent_less($n2, 'only what differs was sent');
};

# Where the tablespace is on a node, and whether its data are there.
sub
tablespace_of
{
	my ($node) = @_;

	return $node->psql("SELECT pg_tablespace_location(oid) FROM "
	    . "pg_tablespace WHERE spcname = 'space'") . ' '
	    . ($node->psql('SELECT count(*) FROM there') // 'no data');
}

subtest 'cloned again from a node that has its places elsewhere' => sub {
	my ($exit, $out, $err) = $t->ctl('switchover', 'n2', '--yes');
	is($exit, 0, 'n2 is primary') or diag($out, $err);
	ok($t->wait_status(sub {
		($n1->status($_[0])->{state} // '') eq 'streaming'
	}, 60, 'n1 streaming'), 'n1 follows it') or return;
	my $was = $n1->status->{incarnation};
	($exit, $out, $err) = $t->ctl('reclone', 'n1', '--yes');
	is($exit, 0, 'ordered') or diag($out, $err);
	ok($t->wait_status(sub {
		my $line = $n1->status($_[0]);
		return $line->{incarnation} != $was &&
		    $line->{state} eq 'streaming';
	}, 90, 'n1 streaming again'), 'it streams again') or return;
	is(tablespace_of($n1), "$space 5000", 'it keeps its tablespace');
	is(tablespace_of($n2), "$elsewhere 5000", 'as the primary does');
};

# The mapping names the place on the primary, n2.
subtest 'a new node, from a standby that has it in a third place' => sub {
	my $n3 = $t->bare_host('n3');
	my $third = $n3->dir . '/space';
	my ($exit, $out, $err) = $t->clone($n3, '--source', 'n1',
	    '--tablespace-mapping', "$elsewhere=$third");
	is($exit, 0, 'cloned') or diag($out, $err);
	like(slurp($n3->state_dir . '/failoverd.log'), qr/copying from n1/,
	    'from n1');
	is(tablespace_of($n3), "$third 5000", 'its tablespace is where it was '
	    . 'told');
};

done_testing;
