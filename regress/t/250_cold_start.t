# 250: the current fails everywhere, and the hosts come back in every order.
# Nobody is primary by being first, one alone does not write, and all that was
# acknowledged is there.
#
# Group: faults
# Needs: root

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FaultTest;

my $t = FaultTest->new(nodes => 3)->up;
my $ledger = $t->ledger;

# Until it knows that it is alone, and has got as far as it can: a standby
# answers queries, and the primary waits for its lease.
sub
does_not_write
{
	my ($node, $was_primary) = @_;
	my (%found, $turns);

	ok($t->wait_status(sub {
		$found{$node->psql('SELECT pg_is_in_recovery()') //
		    'silent'}++;
		my $message = $node->status($_[0])->{message} // '';
		my $has_arrived = $was_primary ?
		    $message =~ /waiting for the lease/ : $found{t};
		return $_[0]{stale} && $has_arrived && ++$turns > 5;
	}, 60, $node->name . ' to know that it is alone'),
	    $node->name . ' knows that it is alone');
	is($found{f}, undef, 'and was not read-write') or
	    diag(explain(\%found));
}

# p = the primary, a and b = the others; the order in which they come back.
# In every second run they go one after the other, the primary last or first.
my $run = 0;

for my $order (qw(pab apb abp pba bpa bap)) {
	my $way = ('all at once', 'the primary first', 'the primary last')
	    [$run++ % 3];

	$t->survives("$way, back in the order $order" => sub {
		my ($before) = @_;
		my @standbys = $t->standbys($before);
		my %host = (p => $t->node($before->{primary}),
		    a => $standbys[0], b => $standbys[1]);
		my @go = $way eq 'the primary last' ? qw(a b p) : qw(p a b);

		$host{$_}->cut for $way eq 'all at once' ? @go : ();
		$host{$_}->lose_power for @go;
		my @back = map { $host{$_} } split //, $order;
		$back[0]->boot;
		does_not_write($back[0], $back[0] == $host{p});
		$_->boot for @back[1, 2];
	});
}

done_testing;
