# 063: synchronous_standby_names is emptied while the primary's agent is down.
# When the agent starts again, it makes the cluster stop relying on the
# synchronous standbys and then repairs the setting.
#
# Group: faults

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);

my $t = FailoverdTest->new(nodes => 3)->up;
$t->wait_sync(qw(n2 n3)) or die "the standbys do not count\n";
is(($t->ctl('pause'))[0], 0, 'no failover for want of an agent');
my $n1 = $t->node('n1');
my $list = sub { $n1->psql('SHOW synchronous_standby_names') // 'no answer' };

$t->barrier;
$n1->kill9('agent');
$n1->psql("ALTER SYSTEM SET synchronous_standby_names = ''");
$n1->psql('SELECT pg_reload_conf()');
ok($t->wait_until(sub { $list->() eq '' }, 20, 'the reload'),
    'commits wait for nobody');
$n1->start;
ok($t->wait_until(sub { ($t->ctl('events'))[1] =~
    /synchronous_standby_names on n1 was changed outside/ }, 30, 'an event'),
    'the cluster learns that no failover was safe');
like(slurp($n1->state_dir . '/failoverd.log'),
    qr/found a synchronous_standby_names .*: empty/, 'at the first look');
ok($t->wait_until(sub { $list->() =~ /^ANY 1 \("n/ }, 60, 'the list'),
    'the list is back');

done_testing;
