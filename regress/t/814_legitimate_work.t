# 814: dumps, the maintenance of catalogs, long reports and many locks go on undisturbed
# on the primary and on a standby, also while their agents restart.  No session is ended,
# no server is restarted, and status warns only of what the work really does to others.
# The process titles say nothing about what the sessions do.
#
# Group: faults
# With --all: every-version

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use HTTP::Tiny;
use Test::More;

use Crowd;
use FailoverdTest qw(slurp);
use Tenant;

my $t = FailoverdTest->new(nodes => 3, parameters => { update_process_title => 'off',
    max_locks_per_transaction => 1000, shared_preload_libraries => 'pg_stat_statements',
    max_standby_streaming_delay => -1 })->up;
my ($n1, $n2) = map { $t->node($_) } qw(n1 n2);
my $done = $t->scratch('done');
my $is_over = "[ -e $done -o ! -d /proc/$$ ]";
my $pause = "until $is_over; do sleep 0.2; done";
my $dump = "pg_dump app | { $pause; cat; }";

# The session runs the statements, and those that follow when the test says so.
sub session
{
	my ($before, $after) = @_;

	return "{ echo '$before;'; $pause; echo '$after;'; } | psql -X -v ON_ERROR_STOP=1 app";
}

sub shows
{
	my ($node, $condition) = @_;

	return $t->wait_until(sub { $node->psql("SELECT 1 FROM pg_stat_activity
	    WHERE pid <> pg_backend_pid() AND $condition") }, 60, $condition) || die "stopped\n";
}

sub start
{
	my ($node, $script) = @_;

	return Crowd::start($t, '/dev/null', $t->as_user('env', '-C', '/',
	    'PATH=' . $t->bin_dir . ":$ENV{PATH}", 'PGHOST=' . $node->run_dir,
	    'PGPORT=' . $node->pg_port, qw(bash -e -o pipefail -c), $script));
}

# Nobody can log in to the primary, so its new agent cannot vouch for it.
my @locked_out = qw(catalog_locked primary_down node_message);

# Each script runs on each node until pg_stat_activity shows it.  "then" may start more.
# "warns" has the findings that are true, and "says" is what one of them must tell.
my @work = (
	{ name => 'a long report', nodes => [ $n1, $n2 ],
	  script => session('BEGIN; SELECT count(*) FROM big', 'COMMIT'),
	  shows => q{state = 'idle in transaction'} },
	{ name => 'many locks', nodes => [ $n1, $n2 ],
	  script => session('BEGIN; SELECT count(pg_advisory_xact_lock(g)) ' .
	      'FROM generate_series(1, 60000) g', 'COMMIT'),
	  shows => q{state = 'idle in transaction'} },
	{ name => 'the catalogs are rebuilt again and again', nodes => [$n1],
	  script => "until $is_over; do vacuumdb --full postgres; reindexdb -s postgres; done",
	  shows => q{application_name = 'vacuumdb'} },
	{ name => 'databases are dropped while the dump of a standby pauses', nodes => [$n2],
	  script => $dump, shows => q{wait_event = 'ClientWrite'},
	  then => sub { $n1->answer("DROP DATABASE scratch$_") for 1 .. 3; return },
	  warns => [qw(lagging)] },
	{ name => 'VACUUM FULL queues behind a dump', nodes => [$n1],
	  script => $dump, shows => q{wait_event = 'ClientWrite'},
	  then => sub {
		my $report = start($n1, 'export PGHOST=127.0.0.1 PGUSER=tenant PGPASSWORD=tenant; ' .
		    session('BEGIN', 'COMMIT'));

		shows($n1, q{usename = 'tenant' AND state = 'idle in transaction'});
		return $report, start($n1, 'vacuumdb --full template1');
	  },
	  warns => \@locked_out, says => qr/queues at a system catalog/ },
	{ name => 'one session fills the lock table', nodes => [$n1],
	  script => "{ echo 'SELECT pg_advisory_lock(g) FROM generate_series(1, 9000000) g;'; " .
	      "until $is_over; do echo 'SELECT pg_advisory_lock((random() * 1e15)::int8) " .
	      "FROM generate_series(1, 99);'; sleep 0.1; done; } | psql -X app",
	  warns => [ @locked_out, 'proof_failed' ], says => qr/lock table is full.* app / },
);

# Watches status for longer than a remedy takes to be ordered.  Returns the warnings that
# blame the server or a session, and all others that last long enough for an alarm.
sub watch
{
	my $end = FailoverdTest::now() + 10;
	my (%since, %seen);

	$t->wait_status(sub {
		my $now = FailoverdTest::now();

		for (grep { $_->{degrades} } @{$_[0]{warnings}}) {
			$seen{$_->{code}} = $_->{text} if $now - ($since{$_->{code}} //= $now) > 5 ||
			    $_->{code} =~ /^(server|catalog_locked)$/;
		}
		return $now > $end;
	}, 60, 'the time for a remedy');
	return %seen;
}

sub postmasters { return [ map { $t->node($_)->pids('postmaster') } qw(n1 n2 n3) ] }

sub try_work
{
	my ($work) = @_;
	my @nodes = @{$work->{nodes}};
	my $before = postmasters();
	my @clients = map { start($_, $work->{script}) } @nodes;

	shows($_, $work->{shows}) for $work->{shows} ? @nodes : ();
	push @clients, $work->{then}->() if $work->{then};
	like($t->wait_finding($work->{warns}[0])->{text}, $work->{says}, 'status names the cause')
	    if $work->{says};
	my %seen = watch();
	is(($t->ctl('agent-restart', $_->name))[0], 0, "the agent of $_->{name} restarts")
	    for @nodes;
	%seen = (%seen, watch());
	is(HTTP::Tiny->new(http_proxy => undef)->get("http://127.0.0.1:$n1->{http_port}/primary")
	    ->{status}, 200, 'load balancers keep the sessions of the primary');
	delete @seen{ @{$work->{warns} // []} };
	is_deeply(\%seen, {}, 'there is no false alarm') or diag(explain(\%seen));
	open my $file, '>', $done or die "$done: $!\n";
	is(waitpid($_, 0) && $?, 0, 'a client has finished its work') for @clients;
	unlink $done;
	is($t->wait_healthy->{epoch}, 1, 'the primary stays');
	is_deeply(postmasters(), $before, 'no server was restarted');
	return;
}

sub temporary_bytes
{
	return $n1->answer(q{SELECT temp_bytes FROM pg_stat_database WHERE datname = 'postgres'});
}

$t->wait_healthy;
Tenant::create($t);
$n1->answer($_) for 'CREATE EXTENSION pg_stat_statements',
    map { "CREATE DATABASE $_" } qw(scratch1 scratch2 scratch3);
waitpid start($n1, 'psql -X app -c "CREATE TABLE big AS ' .
    'SELECT g, md5(g::text) FROM generate_series(1, 300000) g"'), 0;
is(($t->ctl(qw(config set clone_timeout=8s)))[0], 0, 'remedies come soon');
$t->barrier;

for my $work (@work) {
	my $bytes = temporary_bytes();

	subtest $work->{name} => \&try_work, $work;
	is(temporary_bytes(), $bytes, '... and the agent has written no temporary file');
}
unlike(($t->ctl('events'))[1], qr/terminat|reconnected/, 'no event tells of a remedy');
is($n1->answer(q{SELECT count(*) FROM pg_stat_statements
    WHERE userid = 'failoverd_agent'::regrole AND query !~ '^SHOW'}), 0,
    "the agent's queries are not among the user's");

subtest 'the database postgres is dropped while the agent logs in' => sub {
	waitpid start($n1, q{psql -X -v ON_ERROR_STOP=1 template1 -c "SELECT pg_terminate_backend(pid)
	    FROM pg_stat_activity WHERE usename = 'failoverd_agent'" \\
	    -c 'DROP DATABASE postgres' -c 'CREATE DATABASE postgres'}), 0;
	is($?, 0, "the other nodes' sessions leave it");
	is($t->wait_healthy(120)->{epoch}, 1, 'the primary stays');
};

subtest 'the output of pg_dumpall --clean is loaded' => sub {
	my $logged = length slurp($n1->state_dir . '/failoverd.log');

	$n1->answer('CREATE TABLE once AS SELECT 1 AS n');
	waitpid start($n1, 'dump=$(pg_dumpall --clean --if-exists); psql -X <<<"$dump"'), 0;
	is($n1->answer('SELECT count(*) FROM once'), 1, 'the database postgres was dropped first');
	is($t->wait_healthy(120)->{epoch}, 1, 'the primary stays');
	unlike(substr(slurp($n1->state_dir . '/failoverd.log'), $logged),
	    qr/commits waited for a standby/, 'the dropped role is not taken for an outage');
};

done_testing;
