# Takeover.pm - runs the commands of failover-takeover(7) as they are printed.
#
#	my $page = Takeover->new($lan, DIR => $dir, UNIT => 'patroni@15-main');
#	$page->type('Observing');		# runs each command as a test
#	# Swap the names if another node is the primary by now.
#	$page->type('From Patroni', n1 => 'n2', n2 => 'n1');
#	# Call a function after each command.
#	$page->type('From Patroni', each => sub { my ($line) = @_; ... });
#	# Let a function start each adoption in the background, with $begin->().
#	$page->type('From Patroni', adopting => sub { my ($name, $begin) = @_ });
#	like($page->said('n1', 'failoverctl adopt n2'), qr/^3: .../);
#	$page->says('n1', qr/.../, 'what');	# waits for a matching status
#
# Commands that ask for confirmation run on a terminal and get the answer "y".
# type() returns the output of all commands.  A new cluster gets the timers of
# Host.pm right after init.

package Takeover;

use strict;
use warnings;

use Test::More;

use Host;
use Manual;

my $asks = qr/\bfailoverctl (?:adopt(?!.*dry-run)|init --adopt|clone-standby|remove|detach)/;

sub new
{
	my ($class, $lan, %words) = @_;

	return bless { lan => $lan, words => \%words }, $class;
}

sub host { return $_[0]{lan}{hosts}{$_[1]} }

sub lines
{
	my ($title) = @_;
	my ($part) = grep { $_->{title} eq $title }
	    Manual::parts(Manual::source('failover-takeover.7')) or
	    die "no section $title\n";
	my @lines = map { /^(\w+[\$#] .*)/mg } map { s/\\\n +//gr }
	    Manual::code_blocks($part->{text}) or die "no commands in $title\n";

	return @lines;
}

# Runs a command as postgres and returns "EXIT STATUS: output" on one line.
sub said
{
	my ($self, $name, $line) = @_;
	my ($exit, $out, $err) = $self->host($name)->postgres($line);

	return "$exit: $out$err" =~ s/\s+/ /gr;
}

sub says
{
	my ($self, $name, $pattern, $what) = @_;
	my $said;

	$self->{lan}->barrier($self->host($name));
	$self->{lan}->wait_until(sub {
		($said = $self->said($name, 'failoverctl status')) =~ $pattern;
	}, 30, $what);
	return like($said, $pattern, $what);
}

# Starts a command in the background, as if in a second terminal.
sub begin
{
	my ($self, $host, $line) = @_;

	$host->postgres_ok(": >/tmp/second
	    ($line; echo \"exit \$?\") >/tmp/second 2>&1 &");
	$self->{second} = $host;
}

sub second
{
	my ($self, $pattern) = @_;
	my $text;

	$self->{lan}->wait_until(sub {
		($text = $self->{second}->read('/tmp/second')) =~ /$pattern|^exit/m;
	}, 30, 'the second terminal');
	return ($text =~ $pattern ? 0 : 1, $text);
}

sub type_line
{
	my ($self, $host, $prompt, $line, $adopting) = @_;
	my @answer;

	if ($line =~ s/ &$//) {
		$self->begin($host, $line);
		return $self->second(qr/^waiting for /m);
	}
	if ($adopting && (my ($name) = $line =~ /^failoverctl adopt (\w+)$/)) {
		$adopting->($name, sub { $self->begin($host, "$line --yes") });
		@answer = $self->second(qr/^exit 0$/m);
		delete $self->{second};
		return @answer;
	}
	if ($line =~ /clone-standby (\w+)/) {
		$self->host($1)->postgres_ok("install -d -m 700 ~/.ssh; $self->{key}");
	}
	my $answers = "y\n" x (() = $line =~ /$asks/g);
	# As the page says, repeat a failed pg_autoctl, and wait for an empty list.
	$self->{lan}->wait_until(sub {
		@answer = $host->typed($prompt eq '#' ? 'root' : 'postgres', $line,
		    $answers ? (terminal => 1, stdin => $answers) : ());
		return $answer[1] !~ /\S/ if $line =~ /SHOW synchronous_standby_names/;
		return $answer[0] == 0 || $line !~ /^pg_autoctl/;
	}, 30, $line);
	$self->{lan}->set_timers($host)
	    if $answer[0] == 0 && $line =~ /^failoverctl init/;
	$self->{key} = $1 if $answer[1] =~ /^ +(echo 'restrict.*)$/m;
	return @answer if !$self->{second};
	@answer = $self->second(qr/^exit 0$/m) if $answer[0] == 0;
	delete $self->{second};
	return @answer;
}

sub type
{
	my ($self, $title, %option) = @_;
	my %words = (%{$self->{words}}, %option);
	my $seen = '';

	for my $printed (lines($title)) {
		my $typed = $printed =~ s/\b(DIR|LSN|UNIT|n\d|pg_controldata)\b/$words{$1} \/\/ $1/ger;
		my ($name, $prompt, $line) = $typed =~ /^(\w+)(.) (.*)/;
		my ($exit, @said) = $self->type_line($self->host($name), $prompt, $line,
		    $option{adopting});
		my $out = join '', @said;

		is($exit, 0, $typed) or diag($out);
		$seen .= $out;
		$words{LSN} = $1 if $out =~ /^Latest checkpoint location: *(\S+)/m;
		$option{each}->($typed) if $option{each};
	}
	return $seen;
}

# Waits until a standby has replayed the WAL that it has received so far, since
# roles reach it that way.
sub wait_for_replay
{
	my ($self, $host) = @_;
	my $received = $host->sql('SELECT pg_last_wal_receive_lsn() WHERE pg_is_in_recovery()')
	    or return;

	$self->{lan}->await(sub {
		($host->sql("SELECT pg_last_wal_replay_lsn() >= '$received'") // '') eq 't';
	}, 30, "replay on $host->{name}");
}

# Returns the files, roles, slots and settings of a node's PostgreSQL that an
# agent could change.  With LASTING, files are described by their contents
# only, and the times of the server's start and last reload are left out.
sub snapshot
{
	my ($self, $host, $lasting) = @_;
	my $dir = $self->{words}{DIR};

	$self->wait_for_replay($host);
	return $host->postgres_ok("cd $dir; echo *.signal; for f in *.conf* /etc/postgresql/"
	    . '*/*/*; do [ ! -f "$f" ] || ' . ($lasting ? 'md5sum' :
	    'stat -c "%n %i %z"') . ' "$f"; done') . ($host->sql(
	    "SELECT rolname FROM pg_roles ORDER BY 1;
	    SELECT slot_name FROM pg_replication_slots ORDER BY 1;
	    SELECT name, setting FROM pg_settings WHERE source = 'configuration file';"
	    . ($lasting ? '' : 'SELECT pg_postmaster_start_time(), pg_conf_load_time()'))
	    // die "PostgreSQL on $host->{name} does not answer\n");
}

# Tests that a node is as an earlier LASTING snapshot describes it, and names the
# lines that differ.
sub is_unchanged
{
	my ($self, $host, $before) = @_;
	my %count;

	$count{$_}++ for split /\n/, $self->snapshot($host, 1);
	$count{$_}-- for split /\n/, $before;
	my @different = map { ($count{$_} > 0 ? 'new: ' : 'gone: ') . $_ }
	    grep { $count{$_} } sort keys %count;
	return is(join('; ', @different), '', "$host->{name} is as it was");
}

1;
