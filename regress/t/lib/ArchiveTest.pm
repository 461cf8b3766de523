# ArchiveTest.pm - a cluster that archives WAL to a directory, with checks of
# that directory's contents.

package ArchiveTest;

use strict;
use warnings;

use Test::More;

use FailoverdTest qw(slurp);
use FaultTest;

our @ISA = ('FaultTest');

my ($bin) = sort { $b cmp $a } glob '/usr/lib/postgresql/*/bin';

sub archive { return $_[0]->scratch('archive') }

# Returns the example archive_command from PostgreSQL's documentation.
sub
plain_command
{
	my $archive = $_[0]->archive;

	return "test ! -f $archive/%f && cp %p $archive/%f";
}

# archive_with(MODE, COMMAND) turns on archiving as an operator would, with a
# rolling restart.
sub
archive_with
{
	my ($self, $mode, $command) = @_;

	mkdir $self->archive or die "archive: $!\n";
	chown +(getpwnam $self->{user})[2, 3], $self->archive, $self->{scratch};
	$self->sql($_->name, "ALTER SYSTEM SET archive_mode = $mode")
	    for $self->nodes;
	$self->wait_settled;
	my ($exit, $out, $err) = $self->ctl('restart', '--rolling', '--yes');
	die "restart: exit $exit\n$out$err" if $exit != 0;
	return $self->set_command($command);
}

# Sets archive_command and returns the output of failoverctl on one line.
sub
set_command
{
	my ($self, $command) = @_;
	my ($exit, $out, $err) = $self->ctl('config', 'set',
	    "archive_command=$command");

	die "config set: exit $exit\n$out$err" if $exit != 0;
	return "$out$err" =~ s/\s+/ /gr;
}

sub away { rename $_[0]->archive, $_[0]->archive . '.away' or die "away: $!\n" }
sub back { rename $_[0]->archive . '.away', $_[0]->archive or die "back: $!\n" }

# Makes the primary finish the given number of WAL segments, and returns their
# names.
sub
write_files
{
	my ($self, $count) = @_;
	my $primary = $self->agreed->{primary};

	return map {
		$self->sql($primary, "SELECT pg_walfile_name(pg_switch_wal()) "
		    . "FROM pg_logical_emit_message(false, 'x', 'y')");
	} 1 .. $count;
}

# Runs a checkpoint on every server with wal_keep_size = 0, so that each server
# removes the WAL that it no longer has to keep.
sub
remove_old_wal
{
	my ($self) = @_;
	my $primary = $self->agreed->{primary};

	$self->sql($_->name, 'ALTER SYSTEM SET wal_keep_size = 0'),
	    $self->sql($_->name, 'SELECT pg_reload_conf()') for $self->nodes;
	$self->sql($primary, 'CHECKPOINT');
	my $end = $self->sql($primary, 'SELECT pg_current_wal_lsn()');
	for my $name (grep { $_ ne $primary } @{$self->{names}}) {
		$self->wait_until(sub {
			($self->psql($name, "SELECT pg_last_wal_replay_lsn() >= "
			    . "'$end' AND min(restart_lsn) >= (SELECT redo_lsn "
			    . 'FROM pg_control_checkpoint()) FROM '
			    . 'pg_replication_slots WHERE slot_name ~ '
			    . "'^failoverd_n'") // '') eq 't';
		}, 60, "the slots of $name") or die "$name holds WAL\n";
		$self->sql($name, 'CHECKPOINT');
	}
	$self->sql($_->name, 'ALTER SYSTEM RESET wal_keep_size'),
	    $self->sql($_->name, 'SELECT pg_reload_conf()') for $self->nodes;
}

sub has { my ($self, @names) = @_; !grep { !-e $self->archive . "/$_" } @names }

sub
wait_for_files
{
	my ($self, @names) = @_;

	return $self->wait_until(sub { $self->has(@names) }, 60,
	    "$names[0] and others in the archive");
}

# Waits until the status reports that all WAL written so far is archived.
sub
wait_complete
{
	my ($self) = @_;
	my ($last) = $self->write_files(1);
	my $begin = hex(substr $last, 8, 8) << 32 | hex(substr $last, 16) << 24;

	return $self->wait_for_files($last) && $self->wait_status(sub {
		my ($high, $low) = split m{/}, $_[0]{archive}{lsn} // '0/0';

		return (hex($high) << 32 | hex $low) > $begin &&
		    $_[0]{archive}{overdue} == 0;
	}, 60, 'an archive that lacks nothing');
}

sub
warned
{
	my ($self, $pattern, $what) = @_;

	ok($self->wait_status(sub {
		grep { $_->{text} =~ $pattern } @{$_[0]{warnings}};
	}, 60, $what), $what);
}

sub
metric
{
	my ($self, $node, $name) = @_;
	my (undef, $out) = $self->run({}, $self->{network}->enter($node->name),
	    'perl', '-MHTTP::Tiny', '-e',
	    'print HTTP::Tiny->new(proxy => undef, http_proxy => undef)'
	    . '->get($ARGV[0])->{content}',
	    'http://' . $node->address . ":$node->{http_port}/metrics");

	return $out =~ /^failoverd_$name (\S+)$/m ? $1 : undef;
}

# --- Verifying the archive by recovering a backup ---------------------------

sub
take_backup
{
	my ($self) = @_;
	my $primary = $self->primary_node;

	$self->run_ok(120, $self->as_user("$bin/pg_basebackup", '-h',
	    $primary->run_dir, '-p', $primary->pg_port, '-D',
	    $self->scratch('backup'), '-X', 'none', '-c', 'fast', '-N'));
}

# Recovers the backup with all WAL in the archive, and returns the result of
# the given query on the recovered server.
sub
recovered
{
	my ($self, $sql) = @_;
	my $data = $self->scratch('backup');
	my $archive = $self->archive;
	my @pg_ctl = ("$bin/pg_ctl", '-D', $data, '-l', "$data.log");
	my @psql = $self->as_user("$bin/psql", '-XAt', '-h', $self->{scratch},
	    '-p', 5432, '-d', 'postgres', '-c');

	my %files = ('recovery.signal' => '', 'postgresql.auto.conf' => '',
	    'postgresql.conf' => <<"END");
listen_addresses = ''
unix_socket_directories = '$self->{scratch}'
hot_standby = off
fsync = off
restore_command = 'cp $archive/%f %p'
END
	for my $name (keys %files) {
		open my $file, '>', "$data/$name" or die "$name: $!\n";
		print $file $files{$name};
		close $file or die "$name: $!\n";
		chown +(getpwnam $self->{user})[2, 3], "$data/$name";
	}
	$self->run({}, $self->as_user(@pg_ctl, 'start'));
	my $answer = $self->wait_until(sub {
		my ($exit, $out) = $self->run({}, @psql, $sql);
		return $exit == 0 ? $out : !-e "$data/postmaster.pid" && "none\n";
	}, 120, 'the end of recovery');
	$self->run({}, $self->as_user(@pg_ctl, '-m', 'immediate', 'stop'));
	diag(slurp("$data.log")) if ($answer // "none\n") eq "none\n";
	return ($answer // '') =~ s/\n\z//r;
}

1;
