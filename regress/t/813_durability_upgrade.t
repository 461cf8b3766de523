# 813: five nodes of version 0.4.0 with a pooling gateway, a consumer and a
# subscription are upgraded one by one while a client writes.  They get the new
# defaults, and no request fails.  A released agent passes a given value on.
#
# Group: releases
# Needs: root history haproxy pgbouncer

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use GatewayTest;
use Host;

my $released = Host::release('3732519d') . '/build';
my $present = $ENV{FAILOVERD_BINDIR} // $ENV{FAILOVERD_BUILD};
my $t = GatewayTest->new(nodes => 5, settings => { pause_wait => '5min' },
    parameters => { wal_level => 'logical' });
local $ENV{FAILOVERD_BINDIR} = $t->scratch('bin');

sub install
{
	my ($from) = @_;

	return Host::command('install', '-D', '-t', $t->scratch('bin'),
	    grep { -f && -x } glob "$from/failover*");
}

sub restart_agent
{
	my ($node) = @_;

	return is($t->failures_in(sub {
		$t->run_ok(60, $t->failoverctl, '-c', $node->conf, 'agent-restart');
		$t->wait_settled;
	}), 0, 'no request fails in a restart of the agent of ' . $node->name);
}

sub comes_to
{
	my ($durability, $standbys, $name) = @_;

	return ok($t->wait_status(sub {
		return $_[0]{durability} eq $durability && $_[0]{sync_needed} == $standbys;
	}, 60, "$durability and $standbys"), $name);
}

sub all_have
{
	my ($sql, $value, $name) = @_;

	return ok($t->wait_until(sub { !grep { ($_->answer($sql) // '') ne $value } $t->nodes },
	    180, $name), $name);
}

sub in_copy
{
	my ($sql) = @_;

	return $t->query($sql, 'port=5434 user=feed password=feed dbname=copy');
}

install($released);
$t->up->wait_settled;
chown +(getpwnam $t->{user})[2, 3], $t->{scratch};
$t->order(qw(config set pool_roles=app --yes));
$t->start_gateway('app', $t->gateway_file('--pool'));
$t->leads_to('primary') or die "the released gateway does not work\n";
comes_to('preferred', 1, 'the release prefers one standby');
# The database "copy" subscribes to "postgres", so the cluster plays both parts.
my $publisher = join ' ', 'user=feed password=feed dbname=postgres',
    'target_session_attrs=read-write',
    'host=' . join(',', map { $_->address } $t->nodes),
    'port=' . join(',', map { $_->pg_port } $t->nodes);
$t->order(qw(hba add --before 1), 'host postgres,copy feed 10.77.0.0/16 scram-sha-256');
$t->scram_sql(q{CREATE ROLE feed SUPERUSER LOGIN PASSWORD 'feed';
    ALTER TABLE visits REPLICA IDENTITY FULL; CREATE PUBLICATION p FOR TABLE visits});
$t->sql('primary', $_) for 'CREATE DATABASE copy',
    q{SELECT pg_create_logical_replication_slot('feed', 'pgoutput')};
is(in_copy($_), '', substr $_, 0, 24) or die "stopped\n"
    for 'CREATE TABLE visits (client int, n int)', "CREATE SUBSCRIPTION feed "
    . "CONNECTION '$publisher' PUBLICATION p WITH (create_slot = false)";
$t->start_busy_client;

install($present);
restart_agent($_) for $t->nodes;
is($t->failures_in(sub {
	$t->reload('app');
	comes_to('required', 2, 'the upgraded cluster requires two');
	all_have('SELECT count(*) FROM pg_stat_wal_receiver '
	    . q{WHERE conninfo !~ 'sslmode=verify-full'}, 0, 'replication is verified');
	all_have(q{SELECT count(*) FROM pg_replication_slots WHERE slot_name = 'feed'},
	    1, 'every node has the slot');
	all_have('SELECT subsynccommit FROM pg_subscription', 'on',
	    'the subscription is synchronous');
	ok($t->gets(qr/^t$/, 'SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()',
	    'sslmode=require'), 'the pool has TLS on both sides');
	$t->wait_settled;
	$t->order(qw(switchover --yes));
}), 0, 'no request fails meanwhile, or in a switchover');
my $visits = $t->sql('primary', 'SELECT n FROM visits');
ok($t->wait_until(sub { in_copy("SELECT n > $visits FROM visits") eq 't' }, 90,
    'the copy'),
    'the consumer goes on at the new primary');

$t->order(qw(config set durability=preferred sync_standbys=1 server_certificates=off
    replication_sslmode=prefer copy_logical_slots=off --yes));
comes_to('preferred', 1, 'the step of NEWS keeps the old way');
install($released);
restart_agent($_) for $t->nodes;
install($present);
restart_agent($_) for $t->nodes;
comes_to('preferred', 1, '... also through a return to the release');
all_have('SHOW ssl', 'off', '... and so does that for TLS');

done_testing;
