# 091: an agent whose state directory went back in time gets a new identity, and
# a primary that is made to go on alone keeps its epoch.
#
# Group: faults

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use File::Copy qw(copy);
use Test::More;

use FailoverdTest qw(slurp);

my $t = FailoverdTest->new(nodes => 3)->up;
my @nodes = map { $t->node("n$_") } 1 .. 3;

subtest 'a state directory goes back in time' => sub {
	my $before = $t->wait_coordinator_moved;
	my ($node) = grep { $_->name ne $before->{primary} &&
	    $_->name ne $before->{coordinator} } @nodes;
	my $name = $node->name;
	my $old = $t->scratch('old-state');
	my $files = sub { return glob $node->state_dir . '/state.*' };
	my $incarnation = $node->status($before)->{incarnation};
	my $copied = $t->wait_until(sub {
		my ($newest) = $files->();
		return copy($newest, $old) ? $newest : undef;
	}, 10, 'a copy of the state') // die "could not copy the state\n";

	# It goes on: what it writes now is what it will have forgotten.
	my ($then) = $copied =~ /(\d+)$/;
	ok($t->wait_until(sub {
		$t->ctl('pause');
		$t->ctl('resume');
		my (undef, $out) = $t->ctl('explain', $name);
		return $out =~ s/\s+/ /gr =~ /version (\d+) of its state/ &&
		    $1 > $then;
	}, 30, 'a later state'), "$name has written a later state");
	$node->kill9('agent');
	unlink $files->();
	copy($old, $copied) or die "could not put back $copied: $!\n";
	chmod 0600, $copied;
	chown((stat $node->state_dir)[4, 5], $copied);
	$node->start;

	my $status = $t->wait_status(sub {
		my $line = $node->status($_[0]) // {};
		return ($line->{incarnation} // 0) > $incarnation;
	}, 60, "a new identity of $name");
	ok($status, "$name has a new identity");
	like(slurp($node->state_dir . '/failoverd.log'),
	    qr/has gone back in time/, '... and says why');
	ok($t->wait_healthy(60), 'healthy again');
	is($t->primary, $before->{primary}, 'the same primary');
};

subtest 'the primary survives' => sub {
	my $before = $t->wait_healthy or die "not healthy\n";
	my $survivor = $t->node($before->{primary});

	$_->kill9('host') for grep { $_ != $survivor } @nodes;
	my ($exit, $out, $err) = $survivor->ctl('force-quorum', '--yes',
	    '--cluster', $before->{cluster});
	is($exit, 0, 'force-quorum') or diag($out, $err);
	my $status = $t->wait_status(sub { !$_[0]{stale} &&
	    ($_[0]{primary} // '') eq $survivor->name }, 30, 'the primary');
	is(($status // {})->{epoch}, 1, 'it keeps its reign');
	is(($status // {})->{generation}, 2, 'in a new generation');
	ok(defined $survivor->psql('CREATE TABLE survived AS SELECT 1', 20),
	    'it takes a write');
};

done_testing;
