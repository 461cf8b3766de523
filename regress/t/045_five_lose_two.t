# 045: with the defaults, five data nodes lose the primary's host and a standby's
# together.  One of the others takes over with every acknowledged commit.  Then that
# one is lost too, and "After a disaster" of failover(7) is followed.
#
# Group: faults

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest;
use Manual;

my $t = FailoverdTest->new(nodes => 5)->up;
$t->wait_sync(qw(n2 n3 n4 n5)) or die "the standbys do not count\n";
my $before = $t->wait_status(sub { $_[0]{sync_needed} == 2 && $_[0]{health} eq 'healthy' },
    120, 'commits to wait for two standbys');
ok($before, 'commits wait for two of four standbys') or die "they do not\n";

my $ledger = $t->ledger;
ok($ledger->wait_more(20, 60), 'a client writes');
$t->kill9($_, 'host') for qw(n5 n1);
ok($t->wait_status(sub { $_[0]{primary} && $_[0]{epoch} > $before->{epoch} }, 60,
    'another epoch'), 'a standby takes over');
ok($ledger->wait_more(20, 60), 'commits are acknowledged again');
is_deeply([ $ledger->lost($t->primary) ], [], 'no acknowledged row is lost');

subtest 'after a disaster' => sub {
	my ($force, $clone) = Manual::commands('failover.7', 'After a disaster', 2);
	my $primary = $t->primary;
	my %position;

	$t->kill9($primary, 'host');
	for my $name (grep { $_ ne $primary } qw(n2 n3 n4)) {
		my ($high, $low) = @{$t->wait_until(sub {
			my @lsn = $t->node($name)->said(@$force, '--dry-run') =~
			    m{^exit 0: .*$name is at epoch \d+, [^;]*?(\w+)/(\w+)};
			return @lsn && \@lsn;
		}, 60, "the position of $name") // die "$name has no position\n"};
		$position{$name} = hex($high) * 2 ** 32 + hex $low;
	}
	my ($best) = sort { $position{$b} <=> $position{$a} } keys %position;
	my $survivor = $t->node($best);

	like($survivor->said(@$force, qw(--yes --cluster), $before->{cluster}), qr/^exit 0/,
	    "@$force") or return;
	ok($ledger->wait_more(20, 60), 'the client writes again') or return;
	for my $node (map { $t->node($_) } grep { $_ ne $best } map { "n$_" } 1 .. 5) {
		$node->kill9('host');
		my $away = $node->dir . '/away';
		$t->run({ user => 1 }, 'mkdir', $away);
		rename $node->dir . "/$_", "$away/$_" or die "$away/$_: $!\n" for qw(state data);
		my ($where) = $t->sandbox_ok('host', $node->name) =~ /^ctl clone-standby (.*)/m;
		like($survivor->said(@$clone, split ' ', $where), qr/^exit 0/,
		    "@$clone $node->{name}") or return;
	}
	my $after = $t->wait_healthy(120) // die "not healthy\n";
	is(join(' ', @$after{qw(primary generation)}, scalar @{$after->{nodes}}), "$best 2 5",
	    'five healthy nodes follow the survivor, in a new generation');
	ok($ledger->wait_more(20, 60), 'the client still writes');
	# Each commit had waited for a standby, and the other standbys have survived.
	is_deeply([ $ledger->lost($best) ], [], 'no acknowledged row is lost');
	is_deeply([ $ledger->of_two_primaries ], [], 'no two primaries acknowledged');
};

done_testing;
