# 471: a finding has the same code in status, check, the metric and the alarm.  A
# silence keeps it from the alarms, and outlasts the coordinator.
#
# Group: operations
# Needs: curl

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use HTTP::Tiny;
use Test::More;

use AlarmReceiver;
use FailoverdTest;

my $t = FailoverdTest->new(nodes => 3, settings => { disk_warn => 0 });
my $receiver = AlarmReceiver->new($t);
my ($cluster, $primary, $coordinator) =
    @{$t->up->wait_coordinator_moved}{qw(cluster primary coordinator)};

sub exits { return ($t->ctl(@_))[0] }
sub silences { return $t->ctl_json('silence')->{data}{silences} }
sub has { my ($list, $code) = @_; return grep { $_->{code} eq $code } @$list }

sub metrics
{
	my $port = $t->node($t->coordinator)->{http_port};

	return HTTP::Tiny->new(http_proxy => undef, proxy => undef)
	    ->get("http://127.0.0.1:$port/metrics")->{content};
}

subtest 'bad input' => sub {
	is(exits('silence', @$_), 64, "@$_") for [qw(disk --for 1h)], [qw(disk n1)],
	    [qw(disk n1 --for 1h --end)], [qw(disk n1 --until soon)];
	is(exits('silence', @$_), 3, "@$_") for [qw(dusk n1 --for 1h)],
	    [qw(disk n9 --for 1h)], [qw(disk n1 --for 400d)], [qw(disk n1 --end)];
	is_deeply(silences(), [], 'nothing is silenced');
};

subtest 'a silence' => sub {
	is(exits(qw(silence paused), $cluster, qw(--for 1h --reason 007)), 0,
	    'begins before its finding');
	is(exits(qw(silence fsync), $coordinator, qw(--until 1h)), 0, 'a second one');
	is(exits('pause'), 0, 'pause');
	ok($t->wait_finding('paused')->{silenced_until}, 'the finding is marked');
	my ($exit, $out) = $t->ctl('status');
	is($exit, 1, '... and status counts it');
	like($out, qr/^Silenced until .*paused/m, '... and says so');
	like(metrics(), qr/^failoverd_finding\{cluster="$cluster",code="paused",
	    subject="$cluster",severity="degraded",state="silenced"\}\ 1$/mx,
	    '... like the metric');

	is(exits('switchover', $coordinator, '--yes'), 0, 'a switchover');
	ok($t->wait_status(sub { !$_[0]{stale} && $_[0]{coordinator} ne $coordinator },
	    60, 'another coordinator'), '... moves the coordinator');
	is(silences()->[0]{reason}, '007', '... which knows the silence');
};

subtest 'alarms' => sub {
	$receiver->enable(qw(n1 n2 n3));
	$t->psql($primary, $_) for 'ALTER SYSTEM SET fsync = off',
	    'SELECT pg_reload_conf()';
	is(exits('check'), 2, 'check fails on a node that is not silenced');
	my @alarms = $receiver->take('fsync', sub { has($_[0]{new}, 'fsync') });
	is_deeply([ map { has($_->{warnings}, 'paused') } @alarms ], [],
	    'its alarm leaves out what is silenced');
	is(exits(qw(silence paused), $cluster, qw(--for 3s)), 0, 'a shorter silence');
	ok($receiver->take('the pause', sub { has($_[0]{new}, 'paused') }),
	    '... runs out, and the alarm follows');
	is(exits(qw(silence fsync), $coordinator, '--end'), 0, 'the other is ended');
	is_deeply(silences(), [], '... and none is left');
};

subtest 'no writes' => sub {
	my $node = $t->node($t->primary);
	my @receivers = map { $t->psql($_, 'SELECT pid FROM pg_stat_wal_receiver') }
	    grep { $_ ne $node->name } qw(n1 n2 n3);

	is(exits(qw(config set durability=required)), 0, 'commits must wait');
	kill STOP => @receivers;
	$node->psql('SET synchronous_commit = local; CREATE TABLE t ()');
	my $finding = $t->wait_finding('commits_wait', $node->name);
	is($finding->{severity}, 'critical', 'waiting commits are critical');
	like($finding->{command}, qr/durability=preferred/, '... with a way out');
	like(($t->ctl('status'))[1], qr/\A$cluster: NO WRITES/, '... in the verdict');
	like(($t->ctl(qw(check --nagios)))[1], qr/CRITICAL.* commits_wait:/,
	    '... and in check');
	kill CONT => @receivers;
	ok($t->wait_no_finding('commits_wait'), 'it ends with its cause');
};

done_testing;
