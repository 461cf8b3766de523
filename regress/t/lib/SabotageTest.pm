# SabotageTest.pm - the cluster that the sabotage test damages: three hosts, a
# pooling gateway, server certificates, a repository with a backup, and a client.
#
# It is made once and switched off; each case starts a copy.  All copies have the
# same paths, addresses and ports, so each lives in namespaces of its own.  There
# it sees, and can signal, no process but its own, and leaves nothing behind.

package SabotageTest;

use strict;
use warnings;

use File::Copy ();
use POSIX ();

use FailoverdTest qw(slurp);
use parent 'GatewayTest';

use constant {
	ORDERS => 2000,		# rows of the table that never changes
	GATEWAY => 'app',
	# Otherwise the proofs are gathered, and remedies tried, sooner than usual.
	REAL_TIME => !!$ENV{SABOTAGE_REAL_TIME},
};

our ($BIN) = sort { $b cmp $a } glob '/usr/lib/postgresql/*/bin';

# In front of the program that calls enter().
use constant UNSHARE => qw(unshare --mount --net --ipc --pid --fork --kill-child
    --mount-proc);

# Returns in a child of process 1, which stays behind to collect orphans.
sub enter
{
	$$ == 1 or die "the namespaces are missing\n";
	mkdir '/run/netns';
	MachineFiles::mount(qw(-t tmpfs -o mode=1777 sabotage), $_)
	    for qw(/run/netns /dev/shm);
	my $child = fork // die "could not fork: $!\n";
	return if $child == 0;
	1 while wait != $child;
	POSIX::_exit($? & 127 ? 1 : $? >> 8);
}

sub new
{
	my ($class) = @_;
	local $ENV{FAILOVERD_TEST_DIR} = '/dev/shm';
	my $self = $class->SUPER::new(nodes => 3, conf => { log_level => 'info' },
	    initdb_options => ['--wal-segsize=1'],
	    parameters => { shared_buffers => '8MB', min_wal_size => '2MB' },
	    settings => { pool_roles => 'app', server_certificates => 'on',
	    REAL_TIME ? () : (heartbeat => '500ms', clone_timeout => '30s') });

	# The files go with the namespace, and other tests look for secrets.
	$self->forget;
	$self->{secrets}{looked} = 9**9**9;
	return $self;
}

sub repository { return $_[0]->dir . '/repository' }

# --- Clients ---------------------------------------------------------------

# In front of a command that the user of the servers runs on a host.  A node has
# its directory "mnt" at /mnt, so that tablespaces have the same path everywhere.
sub on_host
{
	my ($self, $host) = @_;
	my ($gid, $home) = (getpwnam $self->{user})[ 3, 7 ];
	my $disk = $self->dir . "/$host/mnt";

	return ($self->{network}->enter($host),
	    -d $disk ? (qw(unshare --mount sh -c), 'mount --bind "$0" /mnt && exec "$@"', $disk) : (),
	    'setpriv', "--reuid=$self->{user}", "--regid=$gid", '--init-groups',
	    qw(env -C / LC_ALL=C.UTF-8), "HOME=$home", "USER=$self->{user}");
}

sub psql_argv
{
	my ($self, $node, $database, @sql) = @_;

	return ("$BIN/psql", qw(-XAtq -v ON_ERROR_STOP=1 -d), $database,
	    $node ? ('-h', $node->run_dir, '-p', $node->pg_port) : (),
	    map { ('-c', $_) } @sql);
}

# as_admin(NODE, SQL or a list of it[, DATABASE]) dies on an error.
sub as_admin
{
	my ($self, $node, $sql, $database) = @_;

	return $self->run_ok(30, $self->on_host($node->name), $self->psql_argv($node,
	    $database // 'shop', ref $sql ? @$sql : $sql)) =~ s/\n\z//r;
}

# Returns when every node has replayed the SQL, and has written its pages.
sub run_everywhere
{
	my ($self, $sql) = @_;
	my $end = $self->as_admin($self->primary_node,
	    [ @$sql, 'CHECKPOINT', 'SELECT pg_current_wal_flush_lsn()' ]);

	for my $node (grep { $_ != $self->primary_node } $self->nodes) {
		$self->wait_until(sub {
			return $self->as_admin($node, "SELECT pg_last_wal_replay_lsn() >= '$end'") eq 't';
		}, 60, 'the replay') or die "a standby does not replay\n";
		$self->as_admin($node, 'CHECKPOINT');
	}
	return;
}

# Runs SQL in a new session of the application; without a node, through the gateway.
sub as_client
{
	my ($self, $node, $sql) = @_;
	my ($exit, $out, $err) = $self->run({ timeout => 15, quiet => 1 }, $self->on_host('sw'),
	    $self->psql_argv(undef, $self->conninfo_of($node), split /;\s+/, $sql));

	die(($node ? $node->name : 'the gateway') . ": exit $exit: $err\n")
	    if $exit != 0 || $err ne '';
	return $out;
}

sub admit_clients
{
	my ($self) = @_;
	my $n1 = $self->node('n1');
	my $path = $n1->data_dir . '/pg_hba.conf';

	$self->put($path, slurp($path), "host shop app all scram-sha-256\n");
	$self->as_admin($n1, [ q{SET password_encryption = 'scram-sha-256'},
	    q{CREATE ROLE app LOGIN PASSWORD 'app'}, 'CREATE DATABASE shop OWNER app' ],
	    'postgres');
	$self->as_admin($n1, [ 'SET ROLE app', 'CREATE TABLE ledger (n bigint NOT NULL)',
	    q{CREATE TABLE orders (id serial PRIMARY KEY, note text);
	    INSERT INTO orders (note) SELECT md5(n::text)
	    FROM generate_series(1, } . ORDERS . ') n', 'VACUUM ANALYZE orders' ]);
	return;
}

sub conninfo_of
{
	my ($self, $node) = @_;

	return $self->conninfo('dbname=shop connect_timeout=10 ' .
	    ($node ? 'host=' . $node->address . ' port=' . $node->pg_port : ''));
}

sub conninfos
{
	my ($self) = @_;

	return map { $self->conninfo_of($_) . ' target_session_attrs=read-write' }
	    $self->nodes;
}

# --- Making it ------------------------------------------------------------

# The switchover leaves a history file and a former primary, as most clusters have.
sub prepare
{
	my ($self, $template) = @_;

	$self->up;
	$self->wait_whole or die "the cluster does not come up\n";
	$self->run_ok(10, qw(install -d -m 750 -o), $self->{user}, $self->repository);
	$self->order(qw(switchover --yes));
	$self->order(qw(backup setup --yes --option compress-type=none --option
	    process-max=1), $self->repository);
	$self->configure(GATEWAY, $self->gateway_file('--pool'));
	$self->wait_fresh_status(sub { !@{$_[0]{warnings}} }, 120, 'no warning') or
	    die "the cluster has warnings\n";
	$self->as_admin($self->primary_node, 'CHECKPOINT');
	$self->power_off($self->nodes);
	$self->run_ok(10, qw(install -d -m 700 -o), $self->{user},
	    map { ($_->dir . '/mnt', $_->dir . '/mnt/space') } $self->nodes);
	$self->run_ok(120, 'cp', '-a', $self->dir, "$template.part");
	rename "$template.part", $template or die "$template: $!\n";
	return;
}

sub start_copy
{
	my ($self, $template) = @_;

	$self->run_ok(120, 'cp', '-a', $template, $self->dir);
	$self->{network} = $self->new_network('copy');
	$self->boot($_) for $self->nodes;
	$self->wait_whole or die "the copy does not start\n";
	$self->start_gateway(GATEWAY);
	$self->{ledger} = Ledger->start($self, { rate => 4, slots => 2 },
	    [ 'beside', $self->{network}->enter('sw') ]);
	$self->{ledger}->wait_more(2, 60) or die "the client cannot write\n";
	$self->wait_status(sub {
		return !@{$_[0]{warnings}} && grep { $_->{path} eq 'ok' } @{$_[0]{gateways}};
	}, 120, 'no warning') or die "the copy has warnings\n";
	$self->{first_primary} = $self->primary_node;
	return $self;
}

# --- Processes ------------------------------------------------------------

# Returns the pid, command line and network namespace of each living process.
sub processes
{
	return grep { $_->{title} ne '' } map { {
		pid => m{(\d+)},
		title => slurp("$_/cmdline") =~ tr/\0/ /r,
		network => (stat "$_/ns/net")[1] // 0,
	} } glob '/proc/[0-9]*';
}

# pids_on(HOST[, PATTERN OF THE COMMAND LINE]); the gateway's host is "sw".
sub pids_on
{
	my ($self, $host, $pattern) = @_;
	my $network = (stat '/run/netns/' . $self->{network}->namespace($host))[1];

	return sort { $a <=> $b } map { $_->{pid} } grep {
		$_->{network} == $network && $_->{title} =~ ($pattern // qr/./)
	} processes();
}

# No process sees another one die.  Files in /run do not survive.
sub power_off
{
	my ($self, @nodes) = @_;

	$self->wait_until(sub {
		my @pids = map { $self->pids_on($_->name) } @nodes;

		kill $_ => @pids for qw(STOP KILL);
		return !@pids;
	}, 30, 'the end of all processes') or die "a host keeps running\n";
	for my $run (map { $_->run_dir } @nodes) {
		$self->run_ok(30, 'sh', '-ec', 'rm -rf "$1"; install -d -o "$2" "$1"',
		    'sh', $run, $self->{user});
	}
	return;
}

# The standbys stop first, so that the primary stays the same.
sub shut_down
{
	my ($self) = @_;
	my $primary = $self->primary_node;

	for my $node ((grep { $_ != $primary } $self->nodes), $primary) {
		kill TERM => $self->pids_on($node->name, qr{/failoverd -c});
		$self->wait_until(sub { $self->has_ended($node->name) }, 90, 'the agent to end') or
		    die "an agent keeps running\n";
	}
	return;
}

# Starts an agent as its unit does, and returns an exit status and its last words.
sub start_agent
{
	my ($self, $node) = @_;
	my $name = $node->name;
	my $from = length $self->log_of($name);
	my @others = $self->pids_on($name, qr{/failoverd -c});

	$self->run_ok(10, qw(install -d -m 700 -o), $self->{user}, $_)
	    for grep { !-e } $node->state_dir, $node->run_dir;
	$self->spawn($name, qw(nice -n -10), $self->on_host($name),
	    'FAILOVERD_CONFIG=' . $node->conf, REAL_TIME ? () : 'TEST_PROOF_MS=8000',
	    $self->bin_dir . '/failoverd', '-c', $node->conf);
	my $ended;
	$self->wait_until(sub {
		return ($ended = $self->has_ended($name)) ||
		    !@others && $self->ask_agent($node, 'ping', 2);
	}, 0, "the agent of $name") or $ended = 1;
	return $ended ? (1, substr $self->log_of($name), $from) : (0, '');
}

sub boot
{
	my ($self, $node) = @_;

	$self->run_ok(30, $self->on_host($node->name), '/usr/sbin/sshd', '-f',
	    $node->dir . '/sshd_config', '-E', $node->dir . '/sshd.log');
	return $self->start_agent($node);
}

sub restart_gateway
{
	my ($self) = @_;

	$self->end(GATEWAY);
	kill KILL => $self->pids_on('sw', qr/haproxy|pgbouncer/);
	return $self->start_gateway(GATEWAY);
}

# Does for the gateway what Restart= and WatchdogSec= of its unit do.  Nothing
# restarts the agents, so status has to ask for that.
sub supervise
{
	my ($self) = @_;
	my $pid = $self->{spawned}{+GATEWAY} // return;

	if (slurp("/proc/$pid/stat") =~ /\) T /) {
		kill KILL => $pid
		    if FailoverdTest::now() > ($self->{stopped}{$pid} //= FailoverdTest::now()) + 15;
	}
	return if !$self->has_ended(GATEWAY) || grep { $? == $_ << 8 } 3, 64, 78;
	return $self->start_gateway(GATEWAY);
}

sub wait_until
{
	my ($self, $ask, @rest) = @_;

	# A status costs more than the idle cluster does, so it is asked less often.
	return $self->SUPER::wait_until(sub {
		$self->supervise;
		return $ask->() || !Time::HiRes::sleep(0.3);
	}, @rest);
}

# --- Backups and pages ----------------------------------------------------

# Ends the WAL file, as archive_timeout would within a minute, if the primary answers.
sub outlast_archive_timeout
{
	my ($self) = @_;

	return if REAL_TIME;
	return $self->spawn('switch', $self->on_host('sw'),
	    $self->psql_argv($self->{first_primary}, 'shop', 'SELECT pg_switch_wal()'));
}

# Asks for what a schedule would do only after an hour or more.  Only the weekly
# test reads the contents of a backup.
sub run_schedule
{
	my ($self, $case) = @_;
	my @command = $case->{evidence} eq 'pages' ? 'verify' :
	    $case->{action} eq 'garbled' ? qw(backup test) : 'check';

	return join ' ', @command, $self->ctl(@command);
}

# Restores the backup that status calls the last, without failoverd, and
# returns the answer to a query.
sub in_last_backup
{
	my ($self, $sql) = @_;
	my ($label) = $self->agreed->{backups}{repositories}[0]{backup}{text} =~
	    /(\d{8}-\d{6}F[\w-]*)/ or die "status names no backup\n";
	my ($stanza) = map { m{/([^/]+)/[^/]+\z} } glob $self->repository . "/backup/*/$label";
	my $copy = $self->dir . '/restored';
	my @host = $self->on_host('sw');

	$self->run_ok(120, @host, qw(pgbackrest --no-config
	    --log-level-file=off --type=immediate --target-action=promote restore),
	    "--stanza=$stanza", "--set=$label",
	    '--repo1-path=' . $self->repository, "--pg1-path=$copy",
	    "--lock-path=$copy.lock", "--tablespace-map-all=$copy.spaces");
	$self->put("$copy/postgresql.conf", "listen_addresses = ''\nfsync = off\n",
	    "unix_socket_directories = '$copy'\nshared_buffers = 8MB\nhot_standby = off\n");
	$self->put("$copy/postgresql.auto.conf",
	    grep { /^re(?:store|covery_target)/ } split /^/, slurp("$copy/postgresql.auto.conf"));
	$self->put("$copy/pg_hba.conf", "local all all peer\n");
	$self->spawn('restored', @host, "$BIN/postgres", '-D', $copy);
	my ($exit, $out, $err);
	$self->wait_until(sub {
		die $self->log_of('restored') if $self->has_ended('restored');
		return slurp("$copy/postmaster.pid") =~ /^ready/m;
	}, 60, 'the restored copy');
	($exit, $out, $err) = $self->run({}, @host,
	    $self->psql_argv(undef, "host=$copy dbname=shop", split /;\s+/, $sql));
	$self->signal('restored', 'QUIT');
	return $exit == 0 ? $out : die $err;
}

# --- Afterwards -----------------------------------------------------------

sub keep_logs
{
	my ($self, $directory) = @_;

	mkdir $directory;
	for my $log (glob $self->dir . '/*/state/postgresql.log ' . $self->scratch('*.log')) {
		File::Copy::copy($log, "$directory/" . $log =~ s{^/dev/shm/[^/]*/}{}r =~
		    s{/state/}{-}r);
	}
	return;
}

1;
