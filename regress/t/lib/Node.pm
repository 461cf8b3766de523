# Node.pm - one node of a test cluster: its places and its faults.
#
# Each fault is a word of its own, because their outcomes differ: kill9 ends
# processes, stop asks them to end, freeze stops them where they are, thaw lets
# them go on.  In a cluster with a network of its own (FaultTest.pm): cut,
# cut_one_way, cut_port and heal, lose_power, fill_disk and free_disk.

package Node;

use strict;
use warnings;

use Errno;
use File::Copy ();
use POSIX ();

sub new
{
	my ($class, $cluster, $name, $ports) = @_;

	return bless { cluster => $cluster, name => $name, %$ports }, $class;
}

sub name { return $_[0]{name} }
sub dir { return "$_[0]{cluster}{dir}/$_[0]{name}" }
sub data_dir { return $_[0]->dir . '/data' }
sub run_dir { return $_[0]->dir . '/run' }
sub state_dir { return $_[0]->dir . '/state' }
sub conf { return $_[0]->dir . '/failoverd.conf' }
sub pg_port { return $_[0]{pg_port} }
sub ssh_port { return $_[0]{ssh_port} }

sub agent_port { return $_[0]{agent_port} }
sub address { return $_[0]{address} // '127.0.0.1' }

sub ssh_target
{
	my ($self) = @_;

	return "$self->{cluster}{user}\@" . $self->address
	    . ":$self->{ssh_port}";
}

# What this host would be given to become a standby, without the host.
sub place
{
	my ($self) = @_;
	my %postgres = (
		listen_addresses => '127.0.0.1',
		socket_dir => $self->run_dir,
		user => $self->{cluster}{user},
	);

	return ($self->witness_place,
	    '--pg-advertise', "127.0.0.1:$self->{pg_port}",
	    map { ('--conf', "postgresql.$_=$postgres{$_}") }
	    sort keys %postgres);
}

# The same to become a witness.
sub witness_place
{
	my ($self) = @_;
	my %conf = (
		listen => "127.0.0.1:$self->{agent_port}",
		http => "127.0.0.1:$self->{http_port}",
		state_dir => $self->state_dir,
		run_dir => $self->run_dir,
		known_hosts => "$self->{cluster}{dir}/known_hosts",
		authorized_keys => $self->dir . '/authorized_keys',
	);

	return ('--advertise', "127.0.0.1:$self->{agent_port}",
	    map { ('--conf', "$_=$conf{$_}") } sort keys %conf);
}

# What place() says as keys of failoverd.conf, for a host that comes by itself.
sub keys_of_place
{
	my ($self) = @_;
	my %key = ('--advertise' => 'advertise',
	    '--pg-advertise' => 'postgresql.advertise');
	my @words = $self->place;
	my @keys;

	while (my ($option, $value) = splice @words, 0, 2) {
		push @keys, $option eq '--conf' ? $value :
		    "$key{$option}=$value";
	}
	return @keys;
}

# failoverctl through this node's agent, whatever state it is in.
sub ctl
{
	my ($self, @args) = @_;

	return $self->{cluster}->run({}, $self->{cluster}->failoverctl,
	    '-c', $self->conf, @args);
}

# Runs failoverctl, and returns "exit STATUS: OUTPUT" on one line.
sub said
{
	my ($self, @args) = @_;
	my ($exit, $out, $err) = $self->ctl(@args);

	return "exit $exit: $out$err" =~ s/\s+/ /gr;
}

# One value, or rows of "a|b"; undef when there is no answer in time.
sub psql
{
	my ($self, $sql, $timeout) = @_;

	return $self->{cluster}->psql($self->{name}, $sql, $timeout);
}

# The same of a server that is there: asked until it answers.
sub answer
{
	my ($self, $sql) = @_;

	return $self->{cluster}->answer($self->{name}, $sql);
}

# Returns the pid of a psql that runs these statements in the background.
sub background_psql
{
	my ($self, @sql) = @_;
	my $cluster = $self->{cluster};
	my $pid = fork // die "could not fork: $!\n";

	return $pid if $pid != 0;
	$cluster->forget;
	open STDOUT, '>', '/dev/null';
	open STDERR, '>', '/dev/null';
	exec $cluster->sandbox_argv('psql', $self->{name}, '-XAtq',
	    map { ('-c', $_) } @sql) or POSIX::_exit(127);
}

# A client that stays, asleep after SQL: the pids of its psql and its backend.
sub sleeper
{
	my ($self, @sql) = @_;
	my $cluster = $self->{cluster};
	my $pid = $self->background_psql(@sql, 'SELECT pg_sleep(600)');
	my $backend;

	$cluster->wait_until(sub { $backend = $self->psql(q{SELECT pid
	    FROM pg_stat_activity WHERE query LIKE '%pg_sleep(600)'
	    AND pid <> pg_backend_pid()}) }, 30, 'a client that sleeps') or
	    die "nobody sleeps on $self->{name}\n";
	return ($pid, $backend);
}

# postmaster, agent, guard or host
sub kill9
{
	my ($self, $what) = @_;

	return $self->{cluster}->sandbox_ok('kill', $self->{name}, $what);
}

sub start
{
	my ($self) = @_;
	my @argv = $self->{cluster}->sandbox_argv_on($self->{name}, 'start',
	    $self->{name});
	my ($exit, $out, $err) = $self->{cluster}->run({ timeout => 60,
	    env => $self->{env} // {} }, @argv);

	die "$self->{name} does not start: exit $exit\n$out$err"
	    if $exit != 0;
	return $out;
}

# SIGTERM, as from the init system: agent, guard or postmaster.
sub stop
{
	my ($self, $what) = @_;

	return kill TERM => $self->pids($what);
}

# All of the node's, or postmaster, agent, guard, sshd.
sub pids
{
	my ($self, @what) = @_;

	return map { split ' ', $self->{cluster}->sandbox_ok('pids',
	    $self->{name}, @$_) } @what ? map { [ $_ ] } @what : [];
}

# All at once: a guard that outlives its agent by a lease kills and ends.
sub freeze
{
	my ($self, @what) = @_;

	return $self->freeze_if_any(@what) ||
	    die "$self->{name}: nothing to freeze\n";
}

sub freeze_if_any
{
	my ($self, @what) = @_;
	my @pids = $self->pids(@what);

	push @{$self->{frozen}}, @pids;
	return kill STOP => @pids;
}

# The postmaster and its children.
sub postgres_pids
{
	my ($self) = @_;

	return map { with_children($_) } $self->pids('postmaster');
}

sub with_children
{
	my ($postmaster) = @_;
	my @pids = $postmaster;

	for my $stat (glob '/proc/[0-9]*/stat') {
		open my $file, '<', $stat or next;
		my $line = <$file> // next;
		push @pids, $line =~ /^(\d+)/
		    if $line =~ /\) \S (\d+) / && $1 == $postmaster;
	}
	return @pids;
}

sub freeze_postgres
{
	my ($self) = @_;
	my @pids = $self->postgres_pids;

	push @{$self->{frozen}}, @pids;
	return kill STOP => @pids;
}

# --- Faults of the host, in a network of its own --------------------------

sub network
{
	my ($self) = @_;

	return $self->{cluster}{network} //
	    die "$self->{name} has no network of its own\n";
}

sub cut { my ($self, @peers) = @_; $self->network->cut($self->{name}, @peers) }
sub heal { my ($self) = @_; $self->network->heal($self->{name}) }

sub cut_one_way
{
	my ($self, $way) = @_;

	$self->network->cut_one_way($self->{name}, $way);
}

# 'pg_port' or 'agent_port': of every node, as seen from this one.
sub cut_port
{
	my ($self, $which) = @_;
	my $nodes = $self->{cluster}->box->{nodes};

	$self->network->cut_ports($self->{name},
	    map { $_->{$which} } values %$nodes);
}

# From the next start of its agent on, what runs here has a wall clock and a
# disk of its own: see shim/host.c.
sub own_host
{
	my ($self) = @_;
	my $build = $ENV{FAILOVERD_BUILD} // $ENV{FAILOVERD_BINDIR} // '.';
	my $library = $self->{cluster}->scratch('host.so');
	my $file = $self->{shim} =
	    $self->{cluster}->scratch("$self->{name}.host");

	# The user of the servers may not reach the place it was built in.
	-e $library || File::Copy::copy("$build/obj/regress/t/shim/host.so",
	    $library) && chmod 0755, $library or
	    die "could not copy host.so to $library: $!\n";
	open my $handle, '>', $file or die "$file: $!\n";
	close $handle;
	open $handle, '>', "$file.loop" or die "$file.loop: $!\n";
	chmod 0666, $handle;
	close $handle;
	$self->{env} = { SANDBOX_PRELOAD => $library, HOST_SHIM => $file };
	$self->set_host;
}

# set_host(ahead_s => N, fsync_ms => N, no_pidfds => 1, delay_ms => N,
# delayed => PATH): now; what is left out is as it should.
sub set_host
{
	my ($self, %to) = @_;

	open my $file, '+<', $self->{shim} or die "$self->{shim}: $!\n";
	syswrite $file, pack 'q4 Z256', (map { $to{$_} // 0 }
	    qw(ahead_s fsync_ms no_pidfds delay_ms)), $to{delayed} // '';
	close $file;
}

# The calls that the loop of its agent has made to a hung disk, one a line.
sub calls_of_loop { return FailoverdTest::slurp("$_[0]{shim}.loop") }

# 'data', 'wal' or 'state', which has to be a small disk of its own.
sub fill_disk
{
	my ($self, $disk) = @_;
	my $path = $self->dir . "/$disk/ballast";
	my $zeros = "\0" x 65536;

	open my $file, '>', $path or die "$path: $!\n";
	1 while syswrite $file, $zeros;
	die "$path: $!\n" if !$!{ENOSPC};
}

sub free_disk { my ($self, $disk) = @_; unlink $self->dir . "/$disk/ballast" }

# As when the current fails: not even a RST goes out.
sub lose_power
{
	my ($self) = @_;

	$self->cut;
	$self->kill9('host');
	$_->lose_unsynced_writes
	    for @{$self->{cluster}{volatile_disks}{$self->{name}} // []};
}

# A process that was sent SIGSTOP first finishes the system call that it is in.
sub wait_frozen
{
	my ($self) = @_;

	$self->{cluster}->wait_until(sub {
		return !grep {
			my $file;
			open($file, '<', "/proc/$_/stat") &&
			    (<$file> // '') =~ /\) [RSD] /;
		} @{$self->{frozen}};
	}, 60, 'the processes to stand still') or
	    die "$self->{name} does not stand still\n";
}

sub freeze_pids
{
	my ($self, @pids) = @_;

	push @{$self->{frozen}}, @pids;
	kill STOP => @pids;
	$self->wait_frozen;
}

# snapshot('data'[, 'state']): copies those directories as they are at one moment.
sub snapshot
{
	my ($self, @directories) = @_;

	$self->try_snapshot(@directories) or
	    die "could not take a snapshot of $self->{name}\n";
}

# False if the copy took so long that the agent replaced the frozen PostgreSQL.
sub try_snapshot
{
	my ($self, @directories) = @_;
	my $snapshot = $self->dir . '/snapshot';
	my @postmaster = $self->pids('postmaster');
	my @agent = $self->pids('agent');
	my $priority = getpriority 0, 0;

	system('rm', '-rf', $snapshot) == 0 && mkdir $snapshot or
	    die "could not make $snapshot\n";
	# The agent kills a PostgreSQL that is frozen for the time of "hang", so
	# the copy must not wait for other tests.
	setpriority 0, 0, -19;
	# The postmaster is frozen first, so that it starts no further process.
	$self->freeze_pids(@postmaster);
	$self->freeze_pids(map { with_children($_) } @postmaster);
	my $status = 0;
	for my $directory (@directories) {
		# An agent that stood still for long would cause a failover.
		my @stopped = $directory eq 'state' ? @agent : ();

		kill STOP => @stopped;
		$status |= system 'cp', '-a', $self->dir . "/$directory", $snapshot;
		kill CONT => @stopped;
	}
	$self->thaw;
	setpriority 0, 0, $priority;
	return $status == 0 && "@postmaster" eq join ' ', $self->pids('postmaster');
}

# Puts the snapshot in place of those directories; the host has to be off.
# The record of the files is removed, because it cannot tell the snapshot of a
# whole machine, or one since the last checkpoint, from the present.
sub revert
{
	my ($self) = @_;

	$self->put_copy_back;
	unlink $self->state_dir . '/markers/files';
}

sub put_copy_back
{
	my ($self) = @_;

	for my $copy (glob $self->dir . '/snapshot/*') {
		my $path = $copy =~ s{/snapshot/}{/}r;

		system('rm', '-rf', $path) == 0 && rename $copy, $path or
		    die "could not put $copy in place\n";
	}
}

# The LSN, as a number, that its agent has stored as 'own' or 'acknowledged'.
sub stored_lsn
{
	my ($self, $which) = @_;

	open my $file, '<', $self->state_dir . '/wal_position' or return 0;
	my ($digits) = map { /^${which}_lsn (\w+)$/ } <$file>;
	no warnings 'portable';
	return hex($digits // 0);
}

# The current is back.
sub boot
{
	my ($self) = @_;

	$self->heal;
	$self->start;
}

sub thaw
{
	my ($self) = @_;

	return kill CONT => splice @{$self->{frozen} // []};
}

# Is there a postmaster, and does it answer, and as what?
sub is_running { return scalar $_[0]->pids('postmaster') }
sub in_recovery { return ($_[0]->psql('SELECT pg_is_in_recovery()') // '') }

# Its line of that status, or of what a coordinator says now; undef: there is
# none.
sub status
{
	my ($self, $status) = @_;

	$status //= $self->{cluster}->agreed;
	my ($line) = grep { $_->{name} eq $self->{name} }
	    @{$status->{nodes} // []};
	return $line;
}

1;
