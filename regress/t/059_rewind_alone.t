# 059: a former primary is being rewound, or a standby is being cloned again,
# when the source node is lost for good. The commits that both nodes had
# acknowledged must still exist on the remaining node, and the cluster must be
# able to continue from that node.
#
# Group: rejoin
# With --all: every-version

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use RewindTest;
use StopPoint;

my $t = RewindTest->new(nodes => 2)->up('--witnesses', 1);

# Waits until the cluster has noticed the loss of the primary. Before that,
# "failoverctl failover" considers the primary healthy and refuses to run.
sub
wait_lost
{
	my ($node) = @_;

	$t->wait_status(sub { !$_[0]{stale} &&
	    ($node->status($_[0])->{state} // 'unknown') eq 'unknown' }, 60,
	    'the loss of the primary') or die "it is not missed\n";
}

# Fails over with --accept-data-loss as soon as there is a candidate. After an
# interrupted copy or rewind, the agent first has to read the data directory
# again.
sub
fail_over_with_loss
{
	my ($before) = @_;
	my @failover = qw(failover --accept-data-loss);

	$t->wait_until(sub { ($t->ctl(@failover, '--dry-run'))[0] == 0 }, 60,
	    'a candidate');
	my ($exit, $out, $err) = $t->ctl(@failover, '--yes');
	is($exit, 0, "@failover") or diag($out, $err);
	return if ok($t->another_epoch($before), 'there is a primary');
	diag(($t->ctl('status'))[1], ($t->ctl('explain'))[1]);
	die "there is no primary\n";
}

my $before = $t->wait_healthy or die "not healthy\n";
my $wide = q{SELECT g, repeat(md5(g::text), 30)};

defined $t->psql('primary', "CREATE TABLE shared AS $wide "
    . 'FROM generate_series(1, 20000) AS g') or die "$t->{psql_error}\n";
my $old = $t->lose_diverged($before, 'lost');
my $status = $t->another_epoch($before) or die "no failover\n";
my $source = $t->node($status->{primary});
defined $t->psql('primary', "UPDATE shared SET repeat = 'x'; CREATE TABLE "
    . "alone AS $wide FROM generate_series(1, 100000) AS g", 120) or
    die "$t->{psql_error}\n";

my $point = StopPoint->on_node($old, 'copy-fetching');
$old->start;
$point->wait_reached;
ok($t->wait_status(sub {
	my $node = $old->status($_[0]);

	return $node->{state} eq 'rewinding' &&
	    ($node->{rejoin}{phase} // '') eq 'fetching';
}, 60, 'the phase in status'), 'status has the phase');
like(($t->ctl($_))[1], qr/$old->{name}\b.* fetching data from the source: \d/,
    "$_ says what the node is doing") for qw(status jobs);
$source->kill9('host');
$point->release;

ok($t->wait_status(sub { ($old->status($_[0])->{message} // '') =~
    /nothing was changed|cannot rewind until the timeline/ }, 60, 'the reason in status'),
    'status says that nothing was changed');
wait_lost($source);
fail_over_with_loss($status);
is($t->primary, $old->name, 'it is the one that was to be rewound');
is($t->answer('primary', 'SELECT count(*), min(length(repeat)) FROM shared'),
    '20000|960', 'with all that both had');

$source->start;
$before = $t->wait_healthy(120) or die "not healthy\n";
like(($t->ctl('reclone', $source->name))[2], qr/slots .* will be lost/,
    'reclone says beforehand that slots are lost');
$point = StopPoint->on_node($source, 'copy-fetching');
my ($exit, $out, $err) = $t->ctl('reclone', $source->name, '--yes', '--no-wait');
is($exit, 0, 'reclone') or diag($out, $err);
$point->wait_reached;
ok(-d $source->data_dir . '/pg_failoverd_stage', 'the copy goes into a stage');
$old->kill9('host');
$point->release;
wait_lost($old);
# The agent soon abandons the copy, before an operator could react, so the test
# waits for that.
my $ended = $t->wait_status(sub { $source->status($_[0])->{state} =~
    /^(?:failed|catching-up)$/ }, 60, 'the end of the copy');
ok($ended, 'the copy is abandoned');
note('it is ', $source->status($ended)->{state}) if $ended;
fail_over_with_loss($before);
is($t->primary, $source->name, 'it is the one that was to be copied');
is($t->answer('primary', 'SELECT count(*), min(length(repeat)) FROM shared'),
    '20000|960', 'with all that both had');

done_testing;
