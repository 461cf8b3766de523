# 036: a member that is removed while it is down learns of it when it comes
# back: its PostgreSQL is stopped and stays so, its data are kept, and the
# cluster goes on as if it were not there.
#
# Group: rejoin

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);

my $t = FailoverdTest->new(nodes => 3)->up;
my %node = map { $_ => $t->node($_) } qw(n1 n2 n3);
my $before = $t->wait_healthy or die "not healthy\n";
is($before->{primary}, 'n1', 'n1 is the primary');

my $gone = $node{n3};
my $log = $gone->state_dir . '/failoverd.log';
my $mark = $gone->data_dir . '/made_on_n3';
open my $file, '>', $mark or die "$mark: $!";
close $file;

my $ledger = $t->ledger;
ok($ledger->wait_more(20, 30), 'a client writes');

# The whole of what runs there.
note($gone->kill9('host'));
my ($exit, $out, $err) = $t->ctl('remove', 'n3', '--yes');
is($exit, 0, 'n3 is removed while it is down') or diag($out, $err);
like($err . $out, qr/removed; its data is kept/, '... and it says so');
is(scalar @{$t->agreed->{nodes}}, 2, 'two members are left by then');
ok($ledger->wait_more(20, 30), 'the client goes on');

# What it did before it was killed is no proof of what it does now.
my $old = length slurp($log);
my $said = sub {
	my $new = substr slurp($log), $old;

	return $new =~ /this node was removed from cluster/ ? $new : undef;
};
note($gone->start);
my $heard = $t->wait_until($said, 60, 'n3 to hear that it was removed');
ok($heard, 'n3 is told by the others');
like($heard // '', qr/data is kept/, '... and says what becomes of it');
ok($t->wait_until(sub { !$gone->is_running }, 60,
    'its PostgreSQL to be stopped'), 'its PostgreSQL is stopped');
ok(scalar $gone->pids('agent'), 'its agent is there to say so');
ok(-e $mark && -s $gone->data_dir . '/global/pg_control',
    'its data are kept');

# The next start ends the same way, and nothing runs in between but a standby.
note($gone->kill9('host'));
$old = length slurp($log);
note($gone->start);
ok($t->wait_until(sub { $said->() && !$gone->is_running }, 60,
    'n3 to be stopped again'), 'started once more it is stopped again');
my ($controldata) = sort { $b cmp $a }
    glob '/usr/lib/postgresql/*/bin/pg_controldata';
like(($t->run({}, $controldata, $gone->data_dir))[1],
    qr/^Database cluster state: +(?:shut down in|in archive) recovery$/m,
    'it has never been read-write');
ok(-e $gone->data_dir . '/standby.signal', 'it was never promoted');
ok(-e $mark, 'and its data are kept');

my $after = $t->wait_healthy;
ok($after, 'the cluster of two is healthy');
is($after->{primary}, 'n1', 'under the same primary') if $after;
is($after->{epoch}, $before->{epoch}, 'in the same epoch') if $after;
ok($ledger->wait_more(20, 30), 'the client still writes');
$ledger->stop;
is_deeply([ $ledger->lost('n1') ], [], 'no acknowledged row is lost');

done_testing;
