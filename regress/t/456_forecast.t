# 456: the forecast says what then happens.  With one of three voters off,
# "explain" and "status" promise a failover for a crash of PostgreSQL, and none
# for the loss of the primary's host.  Both faults are then injected.
#
# Group: operations

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest;

my $t = FailoverdTest->new(nodes => 3)->up;

sub
forecast
{
	return ($t->ctl_json('status', '--verbose') // {})->{next} // {};
}

sub
failover_warnings
{
	return grep { /^no automatic failover/ }
	    map { $_->{text} } @{$_[0]{warnings}};
}

# Waits until the forecast is the standby for a crash, and nobody for a lost
# host.
sub
expects_only_crash
{
	my ($standby) = @_;

	return $t->wait_until(sub {
		my $next = forecast();

		return ($next->{crash}{node} // '') eq $standby &&
		    $next->{host_lost}{text} =~ /1 of 3 voters/ ? $next : undef;
	}, 60, 'a forecast without a majority') // die "no such forecast\n";
}

my $status = $t->wait_coordinator_moved;
my ($first, $second) = @$status{qw(primary coordinator)};
my ($off) = grep { $_ ne $first && $_ ne $second } qw(n1 n2 n3);

subtest 'all voters are up' => sub {
	ok($t->wait_until(sub {
		my $next = forecast();

		return $next->{crash}{fails_over} &&
		    $next->{host_lost}{fails_over} && $next->{node};
	}, 60, 'two failovers'), 'both cases would fail over');
	is_deeply([ failover_warnings($t->barrier) ], [], 'status does not warn');
};

$t->kill9($off, 'host');
$t->barrier;

subtest 'one voter is off' => sub {
	my $next = expects_only_crash($second);

	ok($next->{crash}{fails_over}, 'a crash would fail over');
	is($next->{crash}{lost_bytes}, 0, '... without a loss');
	ok(!$next->{host_lost}{fails_over}, 'a lost host would not');
	is_deeply([ @{$next->{host_lost}}{qw(node in_ms lost_bytes)} ],
	    [ undef, undef, undef ], '... so it has no node and no time');
	is($next->{node}, undef, 'the summary promises no node');

	my (undef, $out) = $t->ctl('explain');
	note($out);
	$out =~ s/\s+/ /g;
	like($out, qr/\AIf $first died now: after the loss of its host, there would be no failover\./,
	    'explain begins with the bad news');
	like($out, qr/crash of its PostgreSQL:.*-> $second would take over.*loss of its host:.*-> there would be no failover, because only 1 of 3 voters/,
	    'explain gives the reasons for both cases');

	my @warnings = failover_warnings($t->barrier);
	is(scalar @warnings, 1, 'status has one warning about failover');
	like($warnings[0], qr/if the host of $first is lost: only 1 of 3 voters.*$off/,
	    '... which names the case and the missing voter');
	note(($t->ctl('status', '--verbose'))[1]);
};

subtest 'PostgreSQL crashes' => sub {
	$t->kill9($first, 'postmaster');
	ok($t->wait_status(sub { !$_[0]{stale} &&
	    ($_[0]{primary} // '') eq $second }, 60, 'a failover'),
	    'the node of the forecast takes over');
};

subtest 'the host is lost' => sub {
	expects_only_crash($first);
	note(($t->ctl('explain'))[1]);
	my $epoch = $t->agreed->{epoch};

	$t->kill9($second, 'host');
	ok($t->wait_status(sub {
		return $_[0]{stale} &&
		    grep { $_->{text} =~ /no majority/ } @{$_[0]{warnings}};
	}, 60, 'the loss of the majority'), 'the last node has no majority');
	# A failover would be due once the loss is detected and the lease is over.
	my $due = FailoverdTest::now();
	$due += s/s\z//r for @{$t->{settings}}{qw(detect lease)};
	$t->wait_until(sub {
		return FailoverdTest::now() > $due || $t->status->{epoch} != $epoch;
	}, 60, 'the end of the lease');
	is($t->status->{epoch}, $epoch, 'there is no new epoch');
	is($t->answer($first, 'SELECT pg_is_in_recovery()'), 't',
	    'the standby is not promoted');

	$t->start($off);
	ok($t->wait_status(sub { !$_[0]{stale} &&
	    ($_[0]{primary} // '') eq $first }, 90, 'a failover'),
	    'only the vote was missing: with it, the standby takes over');
};

done_testing;
