# 061: two former primaries are being rewound at the same time when their
# source, the third node, is lost for good. One of the two has every
# acknowledged commit, can prove it, and becomes primary without an operator.
#
# Group: rejoin

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use RewindTest;
use StopPoint;

my $t = RewindTest->new(settings => { durability => 'required' });
$t->up('--witnesses', 2);

sub
write_down
{
	my ($table) = @_;

	defined $t->psql('primary', "CREATE TABLE $table AS "
	    . 'SELECT generate_series(1, 1000)', 60) or
	    die "$t->{psql_error}\n";
}

my $status = $t->wait_healthy or die "not healthy\n";
my @old;

for my $epoch (qw(first second)) {
	write_down($epoch);
	push @old, $t->lose_diverged($status, "${epoch}_alone");
	$status = $t->another_epoch($status) or die "no failover\n";
}
my @points = map { StopPoint->on_node($_, 'rewind-begun') } @old;
$_->start for @old;
$_->wait_reached for @points;
my $during = $t->barrier;
is($during->{copies}, 1, 'status counts one copy with everything');
like(join("\n", map { $_->{text} } @{$during->{warnings}}),
    qr/commits exist only on $status->{primary}/, 'and says so');

$t->node($status->{primary})->kill9('host');
# The next primary refuses clients until the other node has its last commits.
$t->wait_status(sub { $_[0]{epoch} > $status->{epoch} }, 60, 'a promotion');
$_->release for @points;
my $after = $t->another_epoch($status);
ok($after, 'its loss is survived without a hand') or
    diag(($t->ctl('explain'))[1]);
is($after->{primary}, $old[1]->name, 'the one that led last leads again')
    if $after;
is($t->answer('primary', "SELECT (SELECT count(*) FROM $_)"), 1000,
    "with what was acknowledged in the $_ epoch") for qw(first second);

done_testing;
