# LogicalTest.pm - a cluster, and consumers of its logical slots.

package LogicalTest;

use strict;
use warnings;

use parent 'FailoverdTest';

use POSIX ();

my @children;
my $owner = $$;

END { kill KILL => map { -$_ } @children if $$ == $owner }

sub up
{
	my ($self, @args) = @_;

	$self->SUPER::up(@args)->wait_healthy or die "not healthy\n";
	return $self;
}

# Returns what a command of failoverctl prints; it must succeed.
sub command
{
	my ($self, @words) = @_;
	my ($exit, $out, $err) = $self->ctl(@words);

	die "@words: $out$err" if $exit != 0;
	return $out . $err;
}

# Runs each statement on the primary, and returns the last result.
sub sql
{
	my ($self, @statements) = @_;
	my $result;

	$result = $self->psql('primary', $_, 90) // die "$_: $self->{psql_error}\n"
	    for @statements;
	return $result;
}

sub standbys
{
	my ($self) = @_;
	my $primary = $self->primary;

	return grep { $_ ne $primary } qw(n1 n2 n3);
}

sub program
{
	my ($self, $name) = @_;

	$self->{programs} //=
	    $self->sql("SELECT setting FROM pg_config WHERE name = 'BINDIR'");
	return "$self->{programs}/$name";
}

sub conninfo
{
	my ($self) = @_;
	my @nodes = map { $self->node($_) } qw(n1 n2 n3);

	return 'host=' . join(',', map { $_->run_dir } @nodes)
	    . ' port=' . join(',', map { $_->pg_port } @nodes)
	    . ' dbname=postgres target_session_attrs=read-write';
}

# Starts a program that ends with the test, and returns the file with its output.
sub background
{
	my ($self, $name, @args) = @_;
	my ($program, $path) = ($self->program($name), $self->scratch("$name.out"));
	my $pid = fork // die "could not fork: $!\n";

	if ($pid == 0) {
		$self->forget;
		setpgrp;
		open STDOUT, '>', $path or POSIX::_exit(127);
		open STDERR, '>', "$path.err" or POSIX::_exit(127);
		exec $self->as_user($program, @args) or POSIX::_exit(127);
	}
	push @children, $pid;
	return $path;
}

# Starts a server beside the cluster, and returns its connection string.
sub start_outside
{
	my ($self) = @_;
	my $dir = $self->dir . '/outside';
	my ($exit, undef, $err) = $self->run({ user => 1 },
	    $self->program('initdb'), '-N', '-A', 'trust', '-D', $dir);

	die $err if $exit != 0;
	$self->background('postgres', '-D', $dir, '-k', $dir, '-p', 5432,
	    map { ('-c', $_) } qw(listen_addresses= wal_level=logical
	    wal_retrieve_retry_interval=300ms wal_receiver_status_interval=1s));
	$self->{outside} = "host=$dir port=5432 dbname=postgres";
	$self->wait_until(sub { eval { $self->outside('SELECT 1') } }, 60,
	    'the other server') or die $@;
	return $self->{outside};
}

sub outside
{
	my ($self, @statements) = @_;
	my ($exit, $out, $err) = $self->run({ user => 1, quiet => 1 }, 'psql',
	    '-XAtq', '-v', 'ON_ERROR_STOP=1', $self->{outside},
	    map { ('-c', $_) } @statements);

	die $err if $exit != 0;
	chomp $out;
	return $out;
}

sub forecast { return $_[0]->ctl_json(qw(status --verbose))->{next} // {} }

# Waits until both standbys have usable copies of all slots.
sub wait_copied
{
	my ($self) = @_;
	my $said;

	$self->wait_healthy(120) or die "not healthy\n";
	$self->wait_until(sub {
		my $answer = $self->ctl_json(qw(switchover --dry-run));
		my $status = $self->barrier;

		$said = join "\n", $answer->{text},
		    map { $_->{text} } @{$status->{warnings}};
		return $answer->{exit} == 0 &&
		    !grep({ $_->{kind} eq 'logical_slot' }
		    @{$answer->{data}{losses}{lost}}) &&
		    $status->{health} eq 'healthy' &&
		    $self->forecast->{crash}{fails_over} &&
		    !FailoverdTest::findings_of($status, 'logical_slots');
	}, 120, 'the copies') or die "$said\n";
	$self->wait_sync($self->standbys) or die "no synchronous standbys\n";
	return;
}

# Kills the primary's postmaster or host, and returns the name of that node.
sub fail_primary
{
	my ($self, $what) = @_;
	my $old = $self->agreed;

	$self->kill9($old->{primary}, $what);
	$self->wait_status(sub { !$_[0]{stale} && $_[0]{primary} &&
	    $_[0]{epoch} > $old->{epoch} }, 90, 'a new epoch') or die "no primary\n";
	$self->answer('primary', 'SELECT txid_current()');
	return $old->{primary};
}

1;
