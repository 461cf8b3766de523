# FailoverdTest.pm - a cluster for a test, made by contrib/sandbox/sandbox:
# the same way users make theirs, so the tests see what users see.
#
# Every cluster has its own directory and ports.  Whatever happens, END takes
# it down; when a test did not pass, its files stay and the place is said.
# Nothing waits without a deadline, and nothing sleeps instead of looking.

package FailoverdTest;

use strict;
use warnings;

use Cwd qw(abs_path);
use Exporter 'import';
use File::Basename qw(basename dirname);
use File::Path ();
use IO::Select;
use IO::Socket::INET;
use IO::Socket::UNIX;
use JSON::PP;
use POSIX ();
use Socket ();
use Test::More;
use Time::HiRes qw(clock_gettime sleep CLOCK_MONOTONIC);

use Barrier;
use Initdb;
use Ledger;
use MachineFiles;
use Node;
use Secrets;

our @EXPORT_OK = qw(one_line slurp tree);

# Seconds on top of every deadline for something that has to happen: a machine
# with more to do than it can makes nothing fail, it takes longer.
use constant PATIENCE => $ENV{FAILOVERD_PATIENCE} // 120;

# JSON::PP needs more processor time for a status than the whole cluster does.
my $decode = eval { require JSON::XS } ? \&JSON::XS::decode_json : \&decode_json;

my $top = $ENV{FAILOVERD_SRC} // abs_path(dirname(__FILE__) . '/../../..');
my $serial = 0;
my @problems;			# found while clusters were taken down
my %living;			# clusters to take down
my $owner = $$;

# PostgreSQL listens where it does for users who set nothing.
$ENV{SANDBOX_ANY_ADDRESS} = 1;

# The long timers are those of profile=cloud, and twice the default election and
# sync_leave, so that a busy machine causes no failover.  The product's defaults
# are short too: agents learn to suspect a primary after 0.7 s.
our %TIMERS = (
	long => { detect => '4s', lease => '15s', hang => '20s', election => '2s',
	    sync_leave => '4s', sync_join => '300ms' },
	short => { detect => '500ms', lease => '2s', hang => '2s',
	    sync_join => '300ms' },
	product => {},
);

sub timers
{
	my ($name) = @_;

	die "$name timers require \"Needs: machine\" in the head of $0\n"
	    if $name ne 'long' && $0 =~ /\.t\z/ &&
	    slurp($0) !~ /^# Needs:.* machine\b/m;
	return %{$TIMERS{$name} // die "there are no timers \"$name\"\n"};
}

# new(nodes => N, settings => {...}, conf => {...}): nothing runs yet.
# A test of timers says timers => 'short' or 'product', and then runs alone.
# With initdb => 1 the agent runs initdb itself.  parameters => {...} are added to
# the postgresql.conf of all nodes.
sub new
{
	my ($class, %option) = @_;
	my $test = basename($0) =~ /^(\d+)/ ? $1 : 'x';
	my $dir = ($ENV{FAILOVERD_TEST_DIR} // '/tmp') . "/fo$test-$$-" . ++$serial;
	my $self = bless {
		nodes => $option{nodes} // 3,
		settings => { timers($option{timers} // 'long'),
		    %{$option{settings} // {}} },
		timers => $option{timers} // 'long',
		initdb => $option{initdb},
		initdb_options => $option{initdb_options} // [],
		conf => $option{conf} // {},
		parameters => $option{parameters},
		dir => $dir,
		scratch => "$dir.t",
		user => $> == 0 ? 'postgres' : scalar getpwuid $>,
		serial => $serial,
		secrets => Secrets->new($dir, "$dir.t"),
	}, $class;

	MachineFiles::hide(MachineFiles::DEFAULTS) if $serial == 1;
	mkdir $self->{scratch}, 0755 or
	    die "could not create $self->{scratch}: $!\n";
	$living{$serial} = $self;
	return $self;
}

# A file of the test itself, away from what the nodes own.
sub scratch
{
	my ($self, $name) = @_;

	return "$self->{scratch}/$name";
}

sub dir { return $_[0]{dir} }

# --- Running things -------------------------------------------------------

# run({ timeout, stdin, env, quiet, user }, ARGV...): (exit, stdout, stderr).  A
# program that is too slow is killed with its children and has exit 124.  With
# user it runs as the one of the servers.
sub run
{
	my ($self, $option, @argv) = @_;
	my $deadline = now() + ($option->{timeout} // 120);
	my $base = $self->scratch('run-' . ++$self->{runs});
	my ($exit, $pid);

	$pid = fork // die "could not fork: $!\n";
	if ($pid == 0) {
		setpgrp;
		$SIG{$_} = 'DEFAULT' for qw(INT TERM PIPE);
		delete @ENV{grep { /^PG/ } keys %ENV};
		$ENV{$_} = $option->{env}{$_} for keys %{$option->{env}};
		open STDIN, '<', $option->{stdin} // '/dev/null';
		open STDOUT, '>', "$base.out";
		open STDERR, '>', "$base.err";
		if ($option->{user}) {
			chdir '/';
			Ledger::become($self->{user}) if $> == 0;
		}
		exec { $argv[0] } @argv or POSIX::_exit(127);
	}
	$self->{running} = $pid;
	while (waitpid($pid, POSIX::WNOHANG) == 0) {
		if (now() > $deadline) {
			kill KILL => -$pid;
			waitpid $pid, 0;
			$exit = 124;
			diag("too slow, killed: @argv") if !$option->{quiet};
			last;
		}
		sleep 0.01;
		$self->{secrets}->watch;
	}
	delete $self->{running};
	$exit //= $? & 127 ? 128 + ($? & 127) : $? >> 8;
	my @text = map { slurp("$base.$_") } qw(out err);
	$self->{secrets}->hear("the answer of @argv", "@text");
	unlink "$base.out", "$base.err";
	return ($exit, @text);
}

sub sandbox_argv
{
	my ($self, @args) = @_;

	return ("$top/contrib/sandbox/sandbox", '-d', $self->{dir}, @args);
}

# As the sandbox has to be called to start something on a host.
sub sandbox_argv_on
{
	my ($self, $host, @args) = @_;

	return $self->sandbox_argv(@args);
}

sub sandbox
{
	my ($self, $option, @args) = @_;

	return $self->run($option, $self->sandbox_argv(@args));
}

# Its stdout; dies if it did not succeed.
sub sandbox_ok
{
	my ($self, @args) = @_;
	my ($exit, $out, $err) = $self->sandbox({ timeout => 120 }, @args);

	die "sandbox @args: exit $exit\n$out$err" if $exit != 0;
	return $out;
}

sub box
{
	my ($self) = @_;
	my $text = slurp("$self->{dir}/sandbox.json");

	$self->{box} = decode_json($text)
	    if !$self->{box} || $text ne $self->{box_text};
	$self->{box_text} = $text;
	# While all hosts are down, another sandbox would find their ports free.
	$self->{ports_lock} //= IO::Socket::UNIX->new(Listen => 1,
	    Local => "\0failoverd-sandbox-$self->{box}{port_base}");
	return $self->{box};
}

sub bin_dir
{
	my ($self) = @_;

	return $self->box->{bindir} // '/usr/bin';
}

sub failoverctl { return $_[0]->bin_dir . '/failoverctl' }

# As the user who runs the servers: argv in front of a command.
sub as_user
{
	my ($self, @argv) = @_;

	return $> == 0 ? ('runuser', '-u', $self->{user}, '--', @argv) :
	    @argv;
}

# --- The cluster ----------------------------------------------------------

# For SANDBOX_INITDB.  Further clusters of a test need system identifiers of
# their own, and the programs of a release make their data as they did then.
sub initdb_copy
{
	my ($self) = @_;

	return '' if $self->{initdb} || $self->{serial} > 1 ||
	    defined $ENV{FAILOVERD_BINDIR};
	return Initdb::template(@{$self->{initdb_options}}) // '';
}

sub set_parameters
{
	my ($self) = @_;
	my $n1 = $self->node('n1');
	my $path = $n1->data_dir . '/postgresql.conf';

	open my $file, '>>', $path or die "$path: $!\n";
	print $file "$_ = '$self->{parameters}{$_}'\n"
	    for sort keys %{$self->{parameters}};
	close $file or die "$path: $!\n";
	my ($exit, $out, $err) = $n1->ctl(qw(restart n1 --yes));
	die "n1 does not restart:\n$out$err" if $exit != 0;
	return;
}

sub bring_up
{
	my ($self, @args) = @_;
	my ($exit, $out, $err) = $self->sandbox({ timeout => 240 }, 'up', @args);

	$self->{up_output} = $out . $err;
	die "the cluster does not come up:\n$out$err" if $exit != 0;
	return $self;
}

sub up
{
	my ($self, @args) = @_;
	my ($settings, $conf) = @{$self}{qw(settings conf)};
	my @first = ((map { ('--set', "$_=$settings->{$_}") } sort keys %$settings),
	    (map { ('--conf', "$_=$conf->{$_}") } sort keys %$conf));
	local $ENV{SANDBOX_INITDB} = $self->initdb_copy;

	$self->bring_up('--nodes', 1, splice @first)->set_parameters if $self->{parameters};
	return $self->bring_up('--nodes', $self->{nodes}, @args, @first);
}

sub node
{
	my ($self, $name) = @_;
	my $ports = $self->box->{nodes}{$name} // die "no node $name\n";

	return $self->{node}{$name} //= Node->new($self, $name, $ports);
}

# A host with an sshd and nothing else.
sub bare_host
{
	my ($self, $name) = @_;

	$self->sandbox_ok('host', $name);
	return $self->node($name);
}

# failoverctl through any agent: (exit, stdout, stderr).  This is "sandbox ctl"
# without the start of another Perl, which costs five times as much as the rest.
sub ctl
{
	my ($self, @args) = @_;
	my $box = eval { $self->box } // {};
	my %env = (HOME => (getpwnam $self->{user})[7], USER => $self->{user},
	    LOGNAME => $self->{user}, LC_ALL => 'C.UTF-8');

	for my $name ($box->{bindir} ? sort keys %{$box->{nodes}} : ()) {
		my $node = $self->node($name);

		return $self->run({ timeout => 180, user => 1, env => \%env },
		    $self->failoverctl, '-c', $node->conf, @args)
		    if $self->ask_agent($node, 'ping', 2);
	}
	return $self->sandbox({ timeout => 180 }, 'ctl', @args);
}

# A host that comes by itself, as its user would have it: (exit, stdout,
# stderr).
sub join_with_token
{
	my ($self, $node, $token, @words) = @_;
	my $file = $self->scratch('token');

	open my $out, '>', $file or die "$file: $!";
	print $out "$token\n";
	close $out or die;
	chmod 0600, $file;
	chown +(getpwnam $self->{user})[2, 3], $file if $> == 0;
	my @answer = $self->run({ timeout => 150, env => { FAILOVERD_CONFIG =>
	    $node->conf } }, $self->as_user($self->bin_dir
	    . '/failover-provision', '--target', '--token-file', $file,
	    @words, $node->keys_of_place));
	unlink $file;
	return @answer;
}

# The decoded object that `--format json` prints, undef if there was none.
sub ctl_json
{
	my ($self, @args) = @_;
	my ($exit, $out) = $self->ctl('--format', 'json', @args);

	return eval { decode_json($out) };
}

# The data with which a node's agent answers a command and its arguments,
# without the cost of a process; undef without an answer in time.
sub ask_agent
{
	my ($self, $node, $command, $timeout, $args) = @_;
	my $deadline = now() + $timeout;
	my $socket = IO::Socket::UNIX->new(Timeout => $timeout,
	    Peer => $node->run_dir . '/control.sock') or return undef;
	my $text = '';

	$args = JSON::PP::encode_json($args // {});
	send $socket, qq({"v":1,"cmd":"$command","args":$args}\n),
	    Socket::MSG_NOSIGNAL;
	while ($text !~ /\n/) {
		my $left = $deadline - now();

		return undef if $left <= 0;
		next if !IO::Select->new($socket)->can_read($left);
		sysread $socket, $text, 65536, length $text or return undef;
	}
	$self->{secrets}->watch;
	$self->{secrets}->hear("$command of " . $node->name, $text);
	return eval { $decode->($text)->{data} };
}

# What the first agent says that hears a coordinator; frozen ones are not
# asked.  Without one, what any says.
sub status
{
	my ($self) = @_;
	my $any;

	for my $node (map { $self->node($_) } sort keys %{$self->box->{nodes}}) {
		next if @{$node->{frozen} // []} || !-e $node->conf;
		my $status = $self->ask_agent($node, 'status', 10);
		next if !$status || !$status->{nodes};
		return $status if !$status->{stale};
		$any //= $status;
	}
	return $any;
}

# What a coordinator says, never what a node that has just come back believes;
# in a moment without one, the next.
sub agreed
{
	my ($self) = @_;

	return $self->wait_status(sub { !$_[0]{stale} }, 20,
	    'a coordinator') || {};
}

sub primary { return $_[0]->agreed->{primary} }
sub coordinator { return $_[0]->agreed->{coordinator} }

# The answer as psql -At prints it, undef if there was none in time.
sub psql
{
	my ($self, $name, $sql, $timeout) = @_;
	my ($psql) = sort { $b cmp $a } glob '/usr/lib/postgresql/*/bin/psql';

	$name = $self->primary if $name eq 'primary';
	$self->{psql_error} = 'there is no primary';
	my $node = $self->node($name // return undef);
	my ($exit, $out, $err) = $self->run({ timeout => $timeout // 30,
	    user => 1 }, $psql, '-XAtq', '-v', 'ON_ERROR_STOP=1', '-d',
	    'host=' . $node->run_dir . ' port=' . $node->pg_port
	    . " user=$self->{user} dbname=postgres connect_timeout=10",
	    '-c', $sql);

	$self->{psql_error} = $err;
	chomp $out;
	return $exit == 0 ? $out : undef;
}

# sql(NODE, STATEMENT...) runs each statement in a session of its own, and returns
# the result of the last.  It dies if one fails.
sub sql
{
	my ($self, $node, @statements) = @_;
	my $rows;

	$rows = $self->psql($node, $_, 120) // die "$node: $_: $self->{psql_error}\n"
	    for @statements;
	return $rows;
}

# Runs failoverctl, and returns its exit status and all its output on one line.
sub ctl_text { my $self = shift; return join(' ', $self->ctl(@_)) =~ s/\s+/ /gr }

# Like psql(), for a server that is there: asked again until it answers, because a
# machine with much to do may take its time.
sub answer
{
	my ($self, $node, $sql) = @_;
	my $answer;

	$self->wait_until(sub {
		return defined($answer = $self->psql($node, $sql, 30));
	}, 120, "an answer of $node");
	return $answer;
}

sub kill9 { my ($self, $node, $what) = @_; $self->node($node)->kill9($what) }
sub start { my ($self, $node) = @_; $self->node($node)->start }

sub freeze
{
	my ($self, $node, @what) = @_;

	return $self->node($node)->freeze(@what);
}

sub thaw { my ($self, $node) = @_; $self->node($node)->thaw }

# One for each node to begin with; every one names all nodes.
sub conninfos
{
	my ($self) = @_;

	return map {
		'host=' . $_->run_dir . ' port=' . $_->pg_port .
		    " user=$self->{user} dbname=postgres"
		    . ' target_session_attrs=read-write'
		    . ' application_name=ledger'
	} map { $self->node($_) }
	    grep { !/^w/ } sort keys %{$self->box->{nodes}};
}

# No primary key: a row that is there twice shall be seen.
sub create_ledger
{
	my ($self, $more) = @_;

	defined $self->psql('primary', 'CREATE TABLE IF NOT EXISTS ledger '
	    . '(n bigint NOT NULL);' . ($more // ''), 20) or
	    die "could not create the ledger: $self->{psql_error}\n";
}

# Writes rows from now on; made to be checked with lost().
sub ledger
{
	my ($self, $option) = @_;

	$self->create_ledger;
	return Ledger->start($self, $option // {});
}

# --- Waiting --------------------------------------------------------------

sub now { return clock_gettime(CLOCK_MONOTONIC) }

# Asks until the answer is true and returns it; undef when time is up, which
# is no more than the end of a test that fails.
sub wait_until
{
	my ($self, $ask, $timeout, $what) = @_;
	my $deadline = now() + ($timeout // 30) + PATIENCE;

	for (;;) {
		my $answer = $ask->();
		return $answer if $answer;
		if (now() > $deadline) {
			diag("waited in vain for: $what");
			return undef;
		}
		sleep 0.1;
	}
}

# Returns, in seconds, a timer that the cluster was created with.
sub seconds
{
	my ($self, $name) = @_;
	my ($number, $unit) = ($self->{settings}{$name} // '') =~ /^(\d+)(m?s)\z/ or
	    die "the test has not set the timer \"$name\"\n";

	return $unit eq 'ms' ? $number / 1000 : $number;
}

# Lets the named timers run out one after the other, counted from now.  This is
# only for showing that something does not happen when they expire.
sub outlast
{
	my ($self, @timers) = @_;
	my $until = now();

	$until += $self->seconds($_) for @timers;
	sleep 0.1 while now() < $until;
}

# wait_status(sub { $_[0] is the status }, timeout, what): the first status
# that fits, or undef and the last one in a diag.
sub wait_status
{
	my ($self, $fits, $timeout, $what) = @_;
	my $last;

	my $status = $self->wait_until(sub {
		$last = $self->status // return undef;
		return $fits->($last) ? $last : undef;
	}, $timeout, $what);
	diag('the last status was: ', defined $last ?
	    JSON::PP->new->canonical->pretty->encode($last) : 'none')
	    if !$status;
	return $status;
}

# Like wait_status(), but for a status behind a barrier: see Barrier.pm.
sub wait_fresh_status
{
	my ($self, $fits, $timeout, $what) = @_;
	my $barrier = Barrier->new;

	return $self->wait_status(sub {
		return $barrier->is_passed($_[0]) && $fits->($_[0]);
	}, $timeout, $what);
}

# Returns the first status behind a barrier.
sub barrier
{
	my ($self) = @_;

	return $self->wait_fresh_status(sub { 1 }, 30, 'a report of every agent') //
	    die "not every agent has applied the log and reported\n";
}

# findings_of(STATUS, CODE [, SUBJECT]): its findings with that code.  The name of
# a node covers its parts.
sub findings_of
{
	my ($status, $code, $subject) = @_;

	return grep { ($_->{code} // '') eq $code && (!defined $subject ||
	    $_->{subject} eq $subject || ($_->{node} // '') eq $subject) }
	    @{$status->{warnings} // []};
}

# wait_finding(CODE [, SUBJECT]): returns it once it is no work in progress.
sub wait_finding
{
	my ($self, @which) = @_;
	my $found;

	$self->wait_status(sub {
		($found) = grep { !$_->{in_progress} } findings_of($_[0], @which);
		return $found;
	}, 60, "the finding @which");
	return $found // die "there is no finding @which\n";
}

sub wait_no_finding
{
	my ($self, @which) = @_;

	return $self->wait_status(sub {
		return !$_[0]{stale} && !findings_of($_[0], @which);
	}, 60, "the end of the finding @which");
}

# A test that degrades the cluster on purpose lists the codes in $t->{despite}.
sub is_healthy
{
	my ($self, $status) = @_;
	my %meant = map { $_ => 1 } @{$self->{despite} // []};

	return $status->{health} eq 'healthy' ||
	    %meant && $status->{health} eq 'degraded' &&
	    !grep { $_->{degrades} && !$meant{$_->{code}} } @{$status->{warnings}};
}

# Every node as it should be, nobody else's node in it.
sub wait_healthy
{
	my ($self, $timeout) = @_;

	return $self->wait_fresh_status(sub { $self->is_healthy($_[0]) },
	    $timeout // 60, 'a healthy cluster');
}

# Waits for a healthy cluster whose coordinator has left the primary's node.
sub wait_coordinator_moved
{
	my ($self) = @_;

	return $self->wait_fresh_status(sub {
		return $_[0]{health} eq 'healthy' &&
		    $_[0]{coordinator} ne $_[0]{primary};
	}, 60, 'a coordinator on a standby') // die "the coordinator stays\n";
}

# wait_sync(NAME...): the coordinator says that commits wait for these.
sub wait_sync
{
	my ($self, @names) = @_;

	return $self->wait_status(sub {
		return !$_[0]{stale} && join(' ', sort @names) eq
		    join(' ', sort map { $_->{name} }
		    grep { ($_->{sync} // '') eq 'sync' } @{$_[0]{nodes}});
	}, 120, 'commits to wait for ' . (join(' and ', @names) ||
	    'nobody'));
}

# True once the primary holds a lease of so many seconds: the setting is agreed
# a renewal earlier.
sub lengthen_lease
{
	my ($self, $seconds) = @_;

	return ($self->ctl('config', 'set', "lease=${seconds}s", '--yes'))[0] == 0 &&
	    $self->wait_until(sub {
		my (undef, $out) = $self->ctl('explain', $self->primary // return 0);

		return $out =~ /(\d+)\s+ms\s+(?:are\s+)?left/ && $1 > 500 * $seconds;
	}, 30, 'the longer lease');
}

# Kills an agent and starts another one.  A short lease may run out meanwhile.
sub replace_agent
{
	my ($self, $node) = @_;

	$node->kill9('agent');
	$node->start;
	$self->barrier;
}

# --- Small things for tests -----------------------------------------------

# Returns a port of 127.0.0.1 that refuses connections, and keeps it reserved.
sub closed_port
{
	my ($self) = @_;

	$self->{closed} //= IO::Socket::INET->new(LocalAddr => '127.0.0.1',
	    Proto => 'tcp') // die "could not reserve a port: $!\n";
	return $self->{closed}->sockport;
}

sub slurp
{
	my ($path) = @_;

	open my $file, '<', $path or return '';
	local $/;
	return scalar(<$file>) // '';
}

# What is below a directory: path, kind, mode, size and content's date of
# every file, to be compared.
sub tree
{
	my ($path) = @_;
	my @lines;
	my @todo = ('');

	while (defined(my $relative = shift @todo)) {
		my @st = lstat "$path/$relative" or next;
		push @lines, sprintf '%s %o %d %s', $relative, $st[2],
		    -d _ ? 0 : $st[7], -d _ ? '-' : $st[9];
		next if !-d _;
		opendir my $dir, "$path/$relative" or next;
		push @todo, map { "$relative/$_" } sort
		    grep { !/^\.\.?$/ } readdir $dir;
	}
	return join "\n", sort @lines;
}

# Is it an error as failoverctl prints it: one line, then at most one hint?
sub one_line
{
	my ($text) = @_;
	my @lines = grep { !/^  / } split /\n/, $text;

	return @lines == 1 || @lines == 2 && $lines[1] =~ /^HINT: /;
}

# --- The end --------------------------------------------------------------

# In a child: the cluster is the parent's to take down.
sub forget { %living = () }

sub down
{
	my ($self, $keep) = @_;
	my ($exit, $out, $err);

	delete $living{$self->{serial}};
	# Interrupted in run(): it would go on starting things.
	kill KILL => -$self->{running} if $self->{running};
	$self->{secrets}->search if !$keep;
	push @problems, map { "an agent has logged: $_" } grep { /assertion failed/ }
	    map { split /\n/, slurp($_) // '' }
	    glob "$self->{dir}/*/state/failoverd.log";
	for my $node (values %{$self->{node}}) {
		$node->thaw;
	}
	if (-e $self->{dir}) {
		($exit, $out, $err) = $self->sandbox({ timeout => 60 },
		    'down', $keep ? '--keep' : ());
		push @problems, "sandbox down: exit $exit\n$err" if $exit != 0;
	}
	if ($keep) {
		diag("kept for a look: $self->{dir} and $self->{scratch}");
	} else {
		File::Path::remove_tree($self->{scratch});
	}
	return $exit // 0;
}

# A reader that went away must not keep END from cleaning up.
$SIG{$_} = sub { $SIG{PIPE} = 'IGNORE'; exit 1 } for qw(INT TERM HUP PIPE);

END {
	if ($$ == $owner) {
		$SIG{PIPE} = 'IGNORE';
		my $status = $?;
		$_->{secrets}->search for values %living;
		if (my @leaks = Secrets::found()) {
			diag("a secret is where it must not be: $_") for @leaks;
			$status ||= 1;
		}
		my $failed = $status != 0 || !Test::More->builder->is_passing;
		$_->down($failed) for values %living;
		diag($_) for @problems;
		$? = $status || (@problems ? 1 : 0);
	}
}

1;
