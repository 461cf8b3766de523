# 777: status warns before another program's slot is lost, whether or not its
# consumer is connected.
#
# Group: operations

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest;

my $t = FailoverdTest->new(nodes => 1)->up;
my $n1 = $t->node('n1');

sub
write_segments
{
	return $t->sql('n1', (q{SELECT pg_logical_emit_message(false, 'x', 'y'),
	    pg_switch_wal()}) x $_[0]);
}

sub
is_warned
{
	my ($pattern, $name) = @_;

	$t->ctl('check');
	return ok($t->wait_status(sub {
		return grep { $_->{text} =~ $pattern }
		    FailoverdTest::findings_of($_[0], 'other_slots');
	}, 60, $name), $name);
}

like($t->ctl_text(qw(config set --yes wal_level=logical
    max_slot_wal_keep_size=256MB)), qr/^0 /, 'slots may keep 256 MB');
like($t->ctl_text(qw(restart n1 --yes)), qr/^0 /, '... and be logical');
$t->sql('n1', q{SELECT pg_create_logical_replication_slot('cdc', 'test_decoding')});

# The consumer stays connected, and its walsender is stopped.
my $pid = fork // die "fork: $!\n";
if ($pid == 0) {
	open STDERR, '>', $t->scratch('consumer.log') or die "$!\n";
	exec $t->as_user('timeout', 300, 'pg_recvlogical', '-h', $n1->run_dir,
	    '-p', $n1->pg_port, qw(-d postgres -S cdc --start --no-loop -F 0),
	    qw(-s 0 -f /dev/null));
}
my $active = q{SELECT active_pid FROM pg_replication_slots WHERE slot_name = 'cdc'};
$t->wait_until(sub { $t->sql('n1', $active) }, 60, 'the consumer');
my $sender = $t->sql('n1', $active);
kill 'STOP', $sender;

write_segments(2);
unlike($t->ctl_text('check'), qr/slot cdc holds back \d+ MB/, 'a little is fine');
write_segments(9);
is_warned(qr/cdc holds back 1\d\d MB of WAL, and can be lost after \d+ MB/,
    'a connected consumer has used half of the limit');
is($t->sql('n1', $active), $sender, '... and is still connected');
kill 'CONT', $sender;
$t->sql('n1', "SELECT pg_terminate_backend($sender)");
waitpid $pid, 0;

$t->wait_until(sub { !$t->sql('n1', $active) }, 60, 'the end of the consumer');
$t->sql('n1', q{SELECT pg_drop_replication_slot('cdc')}, 'CHECKPOINT',
    q{SELECT pg_create_physical_replication_slot('tool', true)});
write_segments(19);
$t->sql('n1', 'CHECKPOINT');
is_warned(qr/tool has lost WAL/, 'a physical slot is lost');
$t->sql('n1', q{SELECT pg_drop_replication_slot('tool')});
ok($t->wait_no_finding('other_slots'), '... until it is dropped');

done_testing();
