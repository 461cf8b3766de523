# 583: manually configured replication is adopted as the manual describes, with
# and without observing it first. The test also covers conditions that prevent
# an adoption, and an adoption that fails.
#
# Group: takeover
# Needs: root hosts

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use Host;
use HostWriter;
use Managed;
use Takeover;

my $lan = Host::lan(main => 0, managers => 1);
my @nodes = $lan->hosts('n1', 'n2', 'n3');
my ($n1, $n2, $n3) = @nodes;
my $dir = Managed::by_hand($lan, @nodes);
my $page = Takeover->new($lan, DIR => $dir);
my $writer = HostWriter->start($lan, $n3, @nodes);
my @before = map { $page->snapshot($_, 1) } @nodes;
my $adopt = 'failoverctl --yes adopt n1';

sub said { return $page->said(@_) }
sub since { return $n1->sql('SELECT pg_postmaster_start_time()') // die }

sub
as_before
{
	Managed::streaming($lan, $n1, 2);
	$page->is_unchanged($nodes[$_], $before[$_]) for 0 .. $#nodes;
}

subtest 'without watching first' => sub {
	$page->type('Without observing first');
	$lan->healthy($n1);
	$page->type('Back to manually configured replication');
	as_before();
};

subtest 'refused' => sub {
	my $since = since();
	my $dynamic = "$dir/patroni.dynamic.json";

	# These cases need no running Patroni, because failoverd reads only the
	# file that Patroni leaves in the data directory.
	for (['{"pause": true, "standby_cluster": {"host": "far"}}',
	    qr/^3: .*standby_cluster.*edit-config/],
	    ['{"ttl": 30}', qr/^3: .*not paused.*patronictl pause/]) {
		$n1->postgres_ok("cat >$dynamic", stdin => $_->[0]);
		like(said('n1', $adopt), $_->[1], $_->[0]);
	}
	$n1->postgres_ok("cat >$dynamic", stdin => '{"pause": true, "slots": '
	    . '{"feed": {"type": "logical", "plugin": "pgoutput"}}}');
	like(said('n1', "$adopt --dry-run"), qr/^0: .*permanent logical slot "feed"/,
	    'a permanent slot');
	$n1->postgres_ok("echo \"shared_preload_libraries = 'citus'\" "
	    . '>"$(echo /etc/postgresql/*/main/conf.d)/citus.conf"');
	like(said('n1', "$adopt --dry-run"), qr/^3: .*Citus node/, 'Citus');
	$n1->postgres_ok("rm $dynamic /etc/postgresql/*/main/conf.d/citus.conf");
	$n1->postgres_ok('KUBERNETES_SERVICE_HOST=10.77.0.1 bash -c "exec -a patroni '
	    . 'sleep 600" >/dev/null 2>&1 & echo $! >/tmp/pid');
	$lan->await(sub {
		($n1->postgres('grep -qzx patroni /proc/$(cat /tmp/pid)/cmdline'))[0] == 0;
	}, 30, 'a process named patroni');
	like(said('n1', $adopt), qr/^3: .*runs in Kubernetes.*move the/, 'Kubernetes');
	$n1->postgres_ok('kill $(cat /tmp/pid)');

	$n3->root_ok('systemctl stop failoverd');
	$page->says('n1', qr/n3: its agent/, 'an agent is missed');
	like(said('n1', $adopt), qr/^3: .*n3 is not reporting.*Start its agent/, 'unheard');
	$n3->root_ok('systemctl start failoverd');
	is(since(), $since, 'nothing was restarted');
};

subtest 'one that fails is taken back' => sub {
	my ($guard) = $n1->root_ok('find /usr -name failover-guard -type f') =~ /(.+)/;

	$page->says('n1', qr/^0: /, 'all is well');
	$n1->root_ok("mv $guard $guard.away");
	like(said('n1', $adopt), qr/^4: .*could not adopt n1: .*guard/, 'no guard');
	$n1->root_ok("mv $guard.away $guard");
	as_before();
};

# Runs a round of checks, which makes the copies of slots, and returns the slots
# of a node that do not belong to failoverd.
sub slots_after_check
{
	my ($node) = @_;

	said('n1', 'failoverctl check');
	return $node->sql(q{SELECT string_agg(slot_name, ' ' ORDER BY slot_name)
	    FROM pg_replication_slots WHERE slot_name !~ '^failoverd_'}) // 'no answer';
}

subtest 'from watching, with the slot of a backup tool' => sub {
	$page->says('n1', qr/^0: sales: observed/, 'observed');
	$page->type('From manually configured replication');
	$lan->healthy($n1);
	$n1->sql(q{SELECT pg_create_physical_replication_slot('tool', true)});
	ok($lan->wait_until(sub { slots_after_check($_) eq 'tool' }, 90, 'a copy'),
	    "$_->{name} has a copy of that slot only") for $n2, $n3;
	$n3->sql(q{SELECT pg_create_physical_replication_slot('own', true)});
	$n2->postgres_ok('mkdir wal; pg_receivewal -D wal -S tool >/dev/null 2>&1 & '
	    . 'echo $! >/tmp/pid');
	$lan->await(sub { $n2->sql('SELECT bool_or(active) FROM pg_replication_slots')
	    eq 't' }, 30, 'the tool on n2');

	like(said('n1', 'failoverctl adopt --undo n3 --dry-run'), qr/^0: .*checksums are turned off.*slots are dropped/s,
	    'the plan says what a standby loses');
	$n1->postgres_ok('failoverctl --yes adopt --undo n3');
	is(slots_after_check($n3), 'own', 'n3 drops the copy, and gets no new one');
	$n1->postgres_ok("failoverctl --yes adopt --undo $_") for 'n2', 'n1';
	is(slots_after_check($n2), 'tool', 'n2 keeps the copy that is in use');

	$n2->postgres_ok('kill -9 $(cat /tmp/pid)');
	for ([ $n1, 'tool' ], [ $n2, 'tool' ], [ $n3, 'own' ]) {
		my ($node, $slot) = @$_;

		$lan->await(sub {
			defined $node->sql("SELECT pg_drop_replication_slot('$slot')");
		}, 30, "dropping $slot on $node->{name}");
	}
	as_before();
};

subtest 'given back after the primary has raised a limit' => sub {
	my $limit = 'SHOW max_connections';

	$page->type('From manually configured replication');
	$lan->healthy($n1);
	$n1->sql('ALTER SYSTEM SET max_connections = 120');
	$n1->postgres_ok('failoverctl --yes restart n1');
	for my $node ($n2, $n3) {
		ok($lan->wait_until(sub { ($node->sql($limit) // '') eq '120' }, 60,
		    'the limit'), "$node->{name} has it too");
	}
	$lan->healthy($n1);
	$page->type('Back to manually configured replication');
	Managed::streaming($lan, $n1, 2);
	is($_->sql($limit), 120, "$_->{name} runs with it") for $n2, $n3;
};

$writer->goes_on('after all that');
$writer->finish($n1);

subtest 'observed by a token' => sub {
	$n1->postgres_ok('failoverctl --yes remove n3');
	$n3->postgres_ok('failoverctl --yes detach');
	my $before = $page->snapshot($n3);

	$n3->postgres_ok('umask 077; cat >token',
	    stdin => $n1->postgres_ok('failoverctl invite n3'));
	like(said('n3', '/usr/local/lib/failoverd/failover-provision --target --token-file '
	    . "token --observe $dir advertise=n3"), qr/^0: /, 'it joins again');
	$lan->await(sub { $n1->status->{quorum}{voters} == 3 }, 30, 'its vote');
	$page->says('n1', qr/^0: .* n3 n3 standby streaming/, '... and is seen');
	is($page->snapshot($n3), $before, '... untouched');
};

subtest 'two that are read-write' => sub {
	$n1->cut;
	$page->says('n2', qr/primary n1 is unavailable/, 'the primary is cut off');
	$n2->sql('SELECT pg_promote()');
	$page->says('n2', qr/Primary n2/, 'somebody promotes n2');
	$n1->heal;
	$page->says('n2', qr/n1 is read-write at the same time as n2.*stop it/, 'that is said');
	like(said('n1', 'failoverctl --yes adopt n2'), qr/^3: .*both read-write.*Stop the/,
	    '... and nothing adopted');
};

done_testing();
