# 343: access rules while the agents of version 0.4.0 are upgraded one by one.  A
# new standby undoes no edit while the primary is old, and an old standby gets the
# rules of a new primary.
#
# Group: releases
# Needs: root history

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use ConfigTest qw(RULE spew);
use Host;
use Window;

Window::install_programs(Host::release('3732519d') . '/build');
my $t = ConfigTest->start_cluster;
my $hba = $t->file('n1', 'pg_hba.conf');

sub upgrade
{
	like($t->node($_[0])->said('agent-restart'), qr/^exit 0/, "$_[0] is upgraded");
	$t->wait_healthy or die "not healthy\n";
}

sub all_say
{
	my ($answer, $name) = @_;

	ok($t->wait_until(sub { $t->sees('work_mem') eq "$answer $answer $answer" },
	    60, $name), $name);
}

$t->succeeds(qw(hba add local x y peer));
Window::install_programs();
upgrade('n2');
spew($t->path($_, 'pg_hba.conf'), RULE . "\n$hba") for qw(n1 n2 n3);
all_say('4MB', 'the same edit on all nodes is in effect');

upgrade('n1');
ok($t->wait_until(sub { $t->ctl_text('events') =~ /now\s+apply\s+to\s+all/ }, 60,
    'the event'), 'the upgraded primary shares its rules');
# Only the released agent takes that command while the versions are mixed.
like($t->node('n3')->said(qw(config set temp_buffers=9MB)), qr/^exit 0/, 'another change');
is_deeply([ glob $t->dir . '/n?/data/*.replaced-*' ], [], 'no edit was undone');

spew($t->path('n1', 'pg_hba.conf'), $hba);
all_say('refused', 'the next edit reaches the new and the old standby');

$t->succeeds(qw(switchover n3 --yes));
$t->wait_healthy or die "not healthy\n";
spew($t->path($_, 'pg_hba.conf'), RULE . "\n$hba") for qw(n1 n2 n3);
all_say('4MB', 'all nodes are edited under an old primary');
$t->succeeds(qw(switchover n2 --yes));
like($t->node('n3')->said(qw(config unset temp_buffers)), qr/^exit 0/, 'another change');
all_say('4MB', 'its successor does not return to the stale list');

done_testing();
