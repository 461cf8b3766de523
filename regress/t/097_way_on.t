# 097: when the cluster cannot help itself, the command that status names leads on.
#
# Group: faults

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use File::Path qw(remove_tree);
use Test::More;

use FailoverdTest;

my $t = FailoverdTest->new(nodes => 3)->up;
my ($n1, $n2, $n3) = map { $t->node("n$_") } 1 .. 3;

# Waits until the node's status names the command, and returns that status.
sub wait_advice
{
	my ($node, $command) = @_;

	return $t->wait_until(sub {
		my $status = $t->ask_agent($node, 'status', 10);
		my @named = grep { index($_, "failoverctl $command") >= 0 }
		    map { ($_->{text}, $_->{command} // ()) }
		    @{$status->{warnings} // []};

		return @named ? $status : undef;
	}, 120, "the advice to run $command") // die "no advice\n";
}

sub succeeds
{
	my ($node, @command) = @_;
	my ($exit, undef, $err) = $node->ctl(@command);

	is($exit, 0, "@command") or diag($err);
	return;
}

$t->wait_healthy or die "not healthy\n";
$n1->psql('CREATE TABLE kept AS SELECT 7 AS n');
$t->wait_until(sub { $n3->psql('TABLE kept') }, 30, 'the row on n3')
    or die "no row\n";

subtest 'the primary and a standby lose their data' => sub {
	succeeds($n3, qw(set n3 no_failover=on));
	$_->kill9('host') for $n3, $n2, $n1;
	remove_tree($_->data_dir) for $n1, $n2;
	$_->start for $n1, $n2, $n3;
	wait_advice($n3, 'set n3 no_failover=off');
	succeeds($n3, qw(set n3 no_failover=off));
	wait_advice($n3, 'failover --accept-data-loss');
	succeeds($n3, qw(failover --accept-data-loss --yes));
	ok($t->wait_healthy(180), 'the cluster is healthy');
	is($n1->psql('TABLE kept'), 7, 'n1 has the row again');
};

subtest 'a majority of the agents runs without its state' => sub {
	$_->kill9('host') for $n1, $n2;
	unlink glob $_->state_dir . '/state.*' for $n1, $n2;
	$_->start for $n1, $n2;
	ok($t->wait_until(sub {
		my $status = $t->ask_agent($n3, 'status', 10);

		return 2 == grep { $_->{text} =~ /answers, but cannot vote/ }
		    @{$status->{warnings} // []};
	}, 120, 'both links'), 'status names both agents');
	my $status = wait_advice($n3, 'force-quorum');

	is($status->{quorum}{reachable}, 1, 'neither counts as a voter');
	unlike(join('', $n1->ctl('status')), qr/failoverctl\s+init/,
	    'nobody is told to create a second cluster');
	succeeds($n3, qw(force-quorum --yes --cluster), $status->{cluster});
	ok(defined $n3->psql('INSERT INTO kept VALUES (8)', 60), 'n3 commits');
};

done_testing;
