# CloneTest.pm - clones that take long enough to do something to them.
#
# half_way() waits for a copy to have half of its data, whatever time that
# takes, and hold() keeps it there; is_as_before() is the judge of everything
# that was given up.

package CloneTest;

use strict;
use warnings;

use POSIX ();
use Test::More;

use FailoverdTest qw(slurp tree);

our @ISA = ('FailoverdTest');

use constant MEGABYTES => 40;

# The listener and every session under it, as when the service is killed.
sub Node::kill9_sshd
{
	my ($self) = @_;
	my %below = map { $_ => 1 } $self->pids('sshd');
	my $more = 1;

	while ($more) {
		$more = 0;
		for my $stat (glob '/proc/[0-9]*/stat') {
			open my $file, '<', $stat or next;
			my ($pid, $parent) = (<$file> // '') =~
			    /^(\d+) \(.*\) \S (\d+)/ or next;
			$more += !$below{$pid}++ if $below{$parent};
		}
	}
	kill KILL => keys %below;
}

# Data that a limit of a few MB a second holds up for seconds.
sub make_large
{
	my ($self, $tablespace) = @_;
	my $n1 = $self->node('n1');

	$n1->psql('CREATE TABLE large AS SELECT n, repeat(md5(n::text), 31) '
	    . 'AS filler FROM generate_series(1, ' . MEGABYTES * 1000
	    . ') AS n', 60) // die $self->{psql_error};
	$n1->psql('CHECKPOINT', 60) // die $self->{psql_error};
}

# What is on the host, but for what its sshd writes down and when the sandbox
# wrote the sshd's own files.
sub host_files
{
	my ($self, $node) = @_;

	return join "\n", map { s{^(/(?:sshd_config|authorized_keys) .*) \d+$}{$1}r }
	    grep { !m{^/sshd\.(?:log|pid)} } split /\n/, tree($node->dir);
}

sub clone_args
{
	my ($self, $node, @more) = @_;
	my @place = grep { defined } @more;

	return ('clone-standby', $node->ssh_target, '--name', $node->name,
	    (grep { $_ eq '--data-dir' } @more) ? () :
	    ('--data-dir', $node->data_dir), $node->place, @place);
}

sub clone { my ($self, @args) = @_; return $self->ctl($self->clone_args(@args)) }

# The number of the job, which goes on by itself.
sub clone_begin
{
	my ($self, @args) = @_;
	my $answer = $self->ctl_json($self->clone_args(@args), '--no-wait');

	return $answer->{data}{job} //
	    die 'no job: ' . ($answer->{text} // '?') . "\n";
}

# The command as a person runs it, in a process group of its own: the pid.
sub clone_in_terminal
{
	my ($self, @args) = @_;
	my @argv = $self->sandbox_argv('ctl', $self->clone_args(@args));
	my $pid = fork // die "could not fork: $!\n";

	return $pid if $pid != 0;
	$self->forget;
	setpgrp;
	open STDIN, '<', '/dev/null';
	open STDOUT, '>', $self->scratch('terminal');
	open STDERR, '>&', \*STDOUT;
	exec { $argv[0] } @argv or POSIX::_exit(127);
}

sub jobs
{
	my ($self) = @_;
	my $answer = $self->ctl_json('jobs');

	return @{($answer && $answer->{data} || $answer || {})->{jobs} // []};
}

sub job
{
	my ($self, $id) = @_;
	my ($job) = grep { $_->{id} == $id } $self->jobs;

	return $job;
}

# half_way(JOB, PERCENT): the text of a job whose copy has come so far.
sub half_way
{
	my ($self, $id, $percent) = @_;
	my $text = $self->wait_until(sub {
		my $job = $self->job($id) // return undef;
		die "job $id has ended: $job->{text}\n"
		    if $job->{state} ne 'running';
		return $job->{text} =~ /, (\d+) %/ &&
		    $1 >= ($percent // 40) ? $job->{text} : undef;
	}, 90, 'half of the copy');

	$text ? note("job $id: $text") : fail("job $id comes so far");
	return $text;
}

my @held;

# Like half_way(), but then freezes the source's sender until release(), so that
# the copy cannot end before the test has acted.  pg_basebackup cannot have a
# stop point.
sub hold
{
	my ($self, $id, $percent) = @_;
	my $text = $self->half_way($id, $percent // 10) or die "no copy\n";
	my ($source) = $text =~ /copying from (\S+):/;
	my @senders = split ' ', $self->answer($source, 'SELECT pid FROM '
	    . "pg_stat_replication WHERE state = 'backup' AND pid NOT IN ("
	    . join(',', 0, @held) . ')');

	kill STOP => @senders or die "job $id has no sender on $source\n";
	push @held, @senders;
	return $text;
}

sub release { kill CONT => splice @held }

END { release() }

sub job_end
{
	my ($self, $id, $timeout) = @_;
	my $end = $self->wait_until(sub {
		my $job = $self->job($id) // return undef;
		return $job->{state} ne 'running' ? $job : undef;
	}, $timeout // 90, "the end of job $id");

	fail("job $id ends") if !$end;
	return $end;
}

sub has_event
{
	my ($self, $pattern, $what) = @_;
	my $answer = $self->ctl_json('events');
	my @events = @{($answer && $answer->{data} || $answer || {})->{events}
	    // []};
	my @found = grep { $_->{text} =~ $pattern } @events;

	ok(scalar @found, "event: $what") or
	    diag(map { "$_->{text}\n" } @events);
	return @found;
}

# A copy over what was there already has not sent everything once more.
sub sent_less
{
	my ($self, $node, $what) = @_;
	my ($sent, $all) = slurp($node->state_dir . '/failoverd.log') =~
	    /failover-copy: (\d+) of (\d+) kB had to be sent/;

	ok(defined $sent && $sent < $all, $what) or diag('sent ' . ($sent //
	    'nothing') . ' of ' . ($all // '?') . ' kB');
	note("$sent of $all kB") if defined $sent;
}

# Nothing is left of it: on its host, on the source, in the cluster.
sub is_as_before
{
	my ($self, $node, $files, $processes, @members) = @_;
	my $after;

	$self->wait_until(sub {
		($after = $self->host_files($node)) eq $files
	}, 20, 'the host as it was');
	is($after, $files, 'the host is as it was');
	ok($self->wait_until(sub { join(' ', $node->pids) eq $processes },
	    10, 'the processes of before'), 'no process is left')
	    if defined $processes;
	is_deeply([ sort map { $_->{name} } @{$self->agreed->{nodes}} ],
	    [ sort @members ], 'it is no member');
	my $slot = 'failoverd_' . $node->name;
	for my $member (grep { !/^w/ } @members) {
		ok($self->wait_until(sub {
			($self->node($member)->psql('SELECT count(*) FROM '
			    . "pg_replication_slots WHERE slot_name = '$slot'")
			    // '') eq '0'
		}, 20, 'the slot gone'), "$member keeps no slot for it");
	}
}

1;
