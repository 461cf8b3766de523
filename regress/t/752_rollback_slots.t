# 752: no logical slot survives the rollback of a major upgrade, because its
# consumer would skip commits.  The loss is announced and reported.  For the same
# reason, no subscription connects after it.
#
# Group: upgrade
# Needs: root
# With: 17,18

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use LogicalTest;
use UpgradeTest;

my $t = LogicalTest->new(settings => { copy_logical_slots => 'on' })->up;
my $names = q{SELECT string_agg(slot_name, ' ' ORDER BY slot_name)
    FROM pg_replication_slots WHERE slot_type = 'logical'};
my ($kept) = $t->standbys;

# A standby gets a copy of the slot once its consumer has caught up.
sub consume
{
	my ($slot, $failover) = @_;

	$t->sql("SELECT pg_create_logical_replication_slot('$slot', 'test_decoding', "
	    . "failover => $failover)");
	$t->background('pg_recvlogical', '-d', $t->conninfo, '--slot', $slot,
	    qw(--start -s 1 -F 1 -f -));
	return;
}

sub wait_copies
{
	return $t->wait_until(sub {
		$t->sql('SELECT txid_current()', 'CHECKPOINT');
		return ($t->ctl(qw(wait --no-wait)))[0] == 0;
	}, 120, 'the copies') || die "no copies\n";
}

consume(copied => 'false');
consume(synced => 'true');
wait_copies();
is($t->answer($kept, $names), 'copied synced', 'the standby has both slots');

# The subscription needs no publisher to be enabled.
$t->sql("CREATE SUBSCRIPTION feed CONNECTION 'host=$t->{scratch}' PUBLICATION p "
    . 'WITH (connect = false)', 'ALTER SUBSCRIPTION feed ENABLE');
my $subscribes = q{SELECT subenabled, current_setting('max_logical_replication_workers')
    FROM pg_subscription};

$t->command('upgrade', '--to', $UpgradeTest::new, '--keep', $kept, '--yes');
is($t->sql($names), 'copied synced', 'the upgrade carries them');
$t->wait_healthy(120) or die "not healthy\n";
like($t->command(qw(upgrade --rollback --accept-data-loss --yes)),
    qr/slots will be lost.*copied, synced/, 'the rollback says that they will be lost');
is($t->primary, $kept, 'the kept standby is the primary');
is($t->sql($names), '', 'and has neither');
like($t->wait_finding('logical_slot_lost')->{text}, qr/copied, synced/, 'as status says');
ok($t->wait_until(sub { $t->command('events') =~ /disabled\s+the\s+subscriptions/ }, 60,
    'the event'), 'an event says that the subscription was disabled');
is($t->sql($subscribes), 'f|0', '... in a server that could not run it');

consume(anew => 'false');
wait_copies();
$t->command('restart', $kept, '--yes');
is($t->sql($names), 'anew', 'a slot that is created afterwards survives a restart');
is($t->sql($subscribes), 'f|4', 'after which subscriptions can run again');

done_testing;
