# 361: every process of a sandbox listens only on the address of its host, also on
# a node that is added by hand.
#
# Group: main
# Needs: iproute2

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest;

my $t = FailoverdTest->new(nodes => 2);

# Returns the number of a node's ports at each address.
sub addresses
{
	my %is_own = map { $_ => 1 } split ' ', $t->sandbox_ok('pids', $_[0]);
	my %count;

	for my $line (split /\n/, ($t->run({}, qw(ss -Hlntup)))[1]) {
		$count{(split ' ', $line)[4] =~ s/:\d+\z//r}++
		    if grep { $is_own{$_} } $line =~ /pid=(\d+)/g;
	}
	return \%count;
}

delete $ENV{SANDBOX_ANY_ADDRESS};
$t->up(qw(--witnesses 1));
is_deeply(addresses($_), { '127.0.0.1' => 4 }, "$_ listens on loopback only") for qw(n1 n2);
is_deeply(addresses('w1'), { '127.0.0.1' => 3 }, 'so does the witness');

my ($command) = $t->sandbox_ok(qw(host n3 --address 127.0.0.3)) =~ /^ctl (.*)/m;
is(($t->ctl(split ' ', $command))[0], 0, 'a host with another address is added');
is_deeply(addresses('n3'), { '127.0.0.3' => 4 }, '... and listens only there');

done_testing;
