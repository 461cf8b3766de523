# 580: a real Patroni runs three nodes while a client writes. failoverd
# observes the nodes during a Patroni failover, and adopts them while
# coordinators are killed. Patroni is then started again beside failoverd, and
# finally the nodes are handed back to Patroni.
#
# Group: takeover
# Needs: root hosts

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use JSON::PP qw(decode_json);
use List::Util qw(first);
use Test::More;

use Host;
use HostWriter;
use Managed;
use StopPoint;
use Takeover;

my $lan = Host::lan(main => 0, managers => 1);
my ($w1, @nodes) = $lan->hosts('w1', 'n1', 'n2', 'n3');
my ($n1, $n2, $n3) = @nodes;
my $dir = Managed::patroni($lan, $w1, @nodes,
    { n3 => "tags:\n  nofailover: true\n  clonefrom: true\n" });
my $unit = 'patroni@' . Managed::version($w1) . '-main';
my $page = Takeover->new($lan, DIR => $dir, UNIT => $unit);
my $writer = HostWriter->start($lan, $w1, @nodes);
my @swapped = (n1 => 'n2', n2 => 'n1');

sub said { return $page->said(@_) }
sub snapshots { return [ map { $page->snapshot($_) } @nodes ] }
sub signal_patroni { $_[0]->root_ok("systemctl kill --kill-who=main -s $_[1] $unit") }
sub kill_agent { $_[0]->root_ok('kill -9 $(systemctl show -P MainPID failoverd)') }

# Returns the PID and start time of a running postmaster.  Debian's psql is
# avoided because it reads postgresql.conf, which Patroni may be rewriting.
sub
started
{
	my ($host) = @_;

	return $host->root_ok("cd $dir; kill -0 \$(head -n 1 postmaster.pid) && "
	    . 'head -n 3 postmaster.pid');
}

sub
outages
{
	return decode_json($n3->postgres_ok('failoverctl history --format json'))
	    ->{data}{observed};
}

sub
health_check
{
	my ($host) = @_;

	return (said('w1', 'exec 3<>/dev/tcp/' . $host->address . '/8008; '
	    . q{printf 'GET /primary HTTP/1.0\r\n\r\n' >&3; cat <&3}) =~
	    /HTTP\S+ (\d+)/)[0];
}

subtest 'observed, and nothing is touched' => sub {
	# Patroni backs up a standby's configuration files in its first cycle
	# after the standby starts.
	for my $node ($n2, $n3) {
		$lan->await(sub {
			$page->snapshot($node) =~ /pg_ident\.conf\.backup/;
		}, 30, 'Patroni to settle');
	}
	my $before = snapshots();

	like(said('n1', "failoverctl --yes init --adopt $dir --cluster sales --node n1 "
	    . '--advertise n1'), qr/^3: .*Patroni manages this.*pause.*disable --now $unit/,
	    'no adoption beside it');
	like($page->type('Observing'), qr/sales: observed, run by Patroni\. Primary n1/,
	    'status says whose it is');
	like(said('n1', "failoverctl --yes $_"), qr/^3: .*only observed.*adopt n1/, $_)
	    for 'switchover n2', 'restart n2', 'failover', 'reload';
	$lan->await(sub { $n1->status->{quorum}{voters} == 3 }, 30, 'votes');
	kill_agent($_) for @nodes;
	$page->says('n2', qr/^0: sales: observed/, 'the agents were killed and are back');
	$n1->root_ok('systemctl stop failoverd');
	$lan->outlast('detect', Host::now());
	$page->says('n2', qr/Primary n1.*n1: its agent/, 'an agent is not its server');
	$n1->root_ok('systemctl start failoverd');
	$page->says('n2', qr/^0: /, 'it is back');
	is_deeply(outages(), [], 'none of that is an outage');
	is_deeply(snapshots(), $before, 'files, roles, slots and processes are untouched');
};

subtest 'Patroni fails over' => sub {
	my $mark = $writer->goes_on('before');

	# The outage begins with the primary's last report.
	my $before_outage = Host::now();
	$lan->barrier($n3);
	# Patroni must not promote n2 before failoverd has had its chance.
	signal_patroni($n2, 'STOP');
	$n1->cut;
	$n1->power_off;
	$page->says('n3', qr/^2: .*primary n1 is unavailable/, 'the primary is missed');
	$lan->await(sub { @{outages()} }, 30, 'the record of the outage');
	my $missed = Host::now();
	$lan->outlast('lease', $missed);
	is($n2->sql('SELECT pg_is_in_recovery()'), 't', 'we promote nobody');
	my $shortest = Host::now() - $missed;
	signal_patroni($n2, 'CONT');
	$page->says('n3', qr/Primary n2/, 'its choice is seen');
	my $longest = Host::now() - $before_outage;
	$writer->goes_on('on n2');
	note($writer->longest_gap($mark), ' s without a commit');
	$n1->power_on;
	$page->says('n3', qr/^0: /, 'it has brought n1 back');
	my @outages = @{outages()};
	is(scalar @outages, 1, 'one line');
	my $length = $outages[0]{gone_ms} / 1000;
	note("an outage of $length s is recorded");
	cmp_ok($length, '>', $shortest, '... that covers the time without a primary');
	cmp_ok($length, '<', $longest, '... and lies between the sightings of n1 and n2');
	like(said('n1', 'failoverctl history'),
	    qr/n1 -> n2 [\d.]+ s started promoting n2 after [\d.]+ s, 0 bytes at risk/,
	    '... with what would have been');
	# Patroni replicates asynchronously here, so rows lost in its failover
	# are not counted against failoverd.
	$writer->forget($n2);
};

subtest 'what is refused' => sub {
	like(said('n1', 'failoverctl adopt n2 --dry-run'), qr/^0:\ n2:\ Patroni\ \d.*
	    pause\ --wait.*interrupts\ writes.*port\ 8008.*n3\ nofailover\ ->\ no_failover.*
	    synchronous_mode\ off.*not\ kept:\ postgresql\.create_replica_method.*
	    Patroni\ on\ n3.*not\ kept:\ tags\.clonefrom/x, 'the dry run');
	like(said('n1', 'failoverctl --yes adopt n2'),
	    qr/^3: .*not paused.*patronictl pause --wait/, 'not paused');
	like(said('n1', 'failoverctl --yes adopt n1'),
	    qr/^3: .*not the primary.*adopt n2 first/, 'a standby first');
	like(said('n1', "failoverctl clone-standby w1 --data-dir $dir"),
	    qr/^3: .*only observed.*--observe DIR/, 'a copy');
};

# Any node may be the coordinator, so a stop point is set on all of them.
sub stop_points { my ($name) = @_; return [ map { StopPoint->on_host($_, $name) } @nodes ] }

# Kills the agent that reaches one of the stop points, and removes them all.
sub
kill_coordinator
{
	my ($points) = @_;
	my $reached = $lan->await(sub { first { $_->pid } @$points }, 60,
	    "a coordinator at $points->[0]{name}");

	$_->release for grep { $_ != $reached } @$points;
	$reached->kill9;
}

subtest 'adopted, while coordinators are killed' => sub {
	my $mark = $writer->goes_on('before');
	my $timeline = 'SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)';
	my $before = $n2->sql($timeline) // die;
	my %started;

	# Adding checksums would restart the standbys.
	$n2->postgres_ok('failoverctl config set add_checksums=off');
	# The coordinator is killed when the order to adopt a node is committed,
	# and again when the node has been adopted.
	$page->type('From Patroni', @swapped, adopting => sub {
		my ($name, $begin) = @_;
		my @points = map { stop_points($_) } 'handover-ordered',
		    'handover-recorded';

		$begin->();
		kill_coordinator($_) for @points;
		$started{$name} = started($page->host($name));
	}, each => sub {
		if ($_[0] =~ /pause/) {
			$page->says('n3', qr/no automatic failover: Patroni is paused/, 'said');
			like(said('n1', 'failoverctl --yes adopt n2 --timeout 10s'),
			    qr/^3: .*Patroni to stop on n\d, n\d, n2; .*disable --now $unit/,
			    'a pause is not enough');
		}
		$page->says('n3', qr/^(?!.*its agent).*Primary n2/, 'all agents are there')
		    if $_[0] =~ /adopt n\d$/;
	});
	my $status = $lan->healthy($n3);
	$writer->goes_on('under failoverd');
	is($n2->sql($timeline), $before, 'the kills have caused no failover');
	is_deeply({ map { $_->name => started($_) } @nodes }, \%started,
	    '... and no server was restarted after its adoption');
	note($writer->longest_gap($mark), ' s without a commit');
	ok($status->{nodes}[2]{tags}{no_failover}, 'the tag is kept');
	is(join(' ', map { health_check($_) } @nodes), '503 200 503', '... and the port');
	is($n2->sql('SELECT string_agg(slot_name, \' \' ORDER BY slot_name) FROM '
	    . 'pg_replication_slots'), 'failoverd_n1 failoverd_n3', 'its slots are gone');
	like($n1->postgres_ok('failoverctl config export'),
	    qr/^\[postgresql\]\n[^[]*^work_mem = '7MB'.*^host all app all trust/ms,
	    "its parameters and rules are the cluster's");
};

subtest 'Patroni comes back' => sub {
	my $mark = $writer->goes_on('before');
	my $sleeper = "SELECT pid FROM pg_stat_activity WHERE wait_event = 'PgSleep'";

	$n2->postgres_ok('psql -c "SELECT pg_sleep(3600)" >/dev/null 2>&1 &');
	my $session = $lan->await(sub { $n2->sql($sleeper) }, 30, 'a session');
	my @started = map { started($_) } @nodes;

	# Move Patroni to another port. On its old port, which is now in use,
	# Patroni would exit at once.
	$_->root_ok("sed -i s/:8008/:8009/ /etc/patroni/*-main.yml; systemctl start $unit")
	    for @nodes;
	$page->says('n3', qr/^1: .*$_: Patroni is running there.*?disable --now $unit/,
	    "it is named on $_") for qw(n1 n2 n3);
	$page->says('n3', qr/n2: Patroni was started there and has rewritten/, 'a file');
	$writer->goes_on('beside it');
	is($n2->sql("SELECT count(*) FROM pg_stat_replication WHERE sync_state = "
	    . "'quorum'"), 2, 'both standbys stay synchronous');
	is_deeply([ map { started($_) } @nodes ], \@started, 'no server was restarted');
	is($n2->sql("SELECT pg_terminate_backend($session)"), 't',
	    '... and a client has kept its session');
	note($writer->longest_gap($mark), ' s without a commit');
	$_->root_ok("systemctl stop $unit; sed -i s/:8009/:8008/ /etc/patroni/*-main.yml")
	    for $n1, $n3, $n2;
	$n3->postgres_ok('failoverctl reload');
	$page->says('n3', qr/^[01]: sales: (?!.*Patroni)/, 'it is gone');
};

subtest 'back to Patroni, with another primary' => sub {
	$n3->postgres_ok('failoverctl config set add_checksums=auto');
	$lan->await(sub { ($_->sql('SHOW data_checksums') // '') eq 'on' }, 180,
	    "checksums on $_->{name}") for $n1, $n3;
	$page->says('n3', qr/^0: sales: healthy(?!.*job \d+ is running)/, 'only the primary lacks checksums');
	$n2->postgres_ok('kill -9 $(head -n 1 ' . "$dir/postmaster.pid)");
	$page->says('n3', qr/^0: sales: healthy. Primary n1/, 'we have failed over');
	like(said('n1', 'failoverctl --yes adopt --undo n1'),
	    qr/^3: .*standbys must be handed back first.*adopt --undo n\d first/, 'not the primary first');
	$page->type('Back to Patroni');
	$page->says('n3', qr/^0: sales: observed, run by Patroni. Primary n1/, 'observed');
	Managed::streaming($lan, $n1, 2);
	like(join(' ', map { $_->sql('SHOW data_checksums') } @nodes), qr/^(on|off) \1 \1$/,
	    'no node keeps checksums that another lacks');
	is(Managed::leader($n2), 'n1', 'Patroni has taken the roles as they are');
	unlike($page->snapshot($_, 1), qr/failoverd/, 'nothing of ours on ' . $_->name)
	    for @nodes;
	is(health_check($n1), 200, 'it has its port');
	$writer->goes_on('under Patroni');
	$writer->finish($n1, 2);
};

done_testing();
