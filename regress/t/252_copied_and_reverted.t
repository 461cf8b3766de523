# 252: a copy of the primary's machine boots at another address, and a majority of
# the nodes is reverted together with the agents' state.
#
# Group: rejoin
# Needs: root

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);
use FaultTest;

my $t = FaultTest->new(nodes => 3)->up;
my ($n1, $n2, $n3) = $t->nodes;

sub wait_warning
{
	my ($pattern) = @_;

	return $t->wait_status(sub {
		return grep { $_->{text} =~ $pattern } @{$_[0]{warnings}};
	}, 60, "the warning $pattern");
}

sub power_off { $_->cut for $t->nodes; $_->kill9('host') for $t->nodes; return }

# Makes the host n4 from a node's snapshot.  Only the paths and the local addresses
# differ from the node's.
sub copy_of
{
	my ($node, $address) = @_;
	my ($from, $conf) = ($node->dir, slurp($node->conf));

	$t->{network}{address}{n4} = $address;
	$t->{network}->add_host('n4');
	$t->run_ok(30, $t->sandbox_argv_on('n4', 'host', 'n4', '--address', $address));
	my $copy = $t->node('n4');
	my $to = $copy->dir;
	$t->run_ok(60, 'cp', '-a', glob("$from/snapshot/*"), $node->conf, $to);
	unlink "$to/data/postmaster.pid";
	$conf =~ s/\Q$from\E/$to/g;
	$conf =~ s/^((?:listen|http) = ")[\d.]+/$1$address/mg;
	open my $file, '>', $copy->conf or die "could not open a file: $!\n";
	print {$file} $conf;
	close $file or die "could not write a file: $!\n";
	return $copy;
}

$t->wait_settled;
$n1->answer('CREATE TABLE t (i int)');
# The standby must not have WAL that the primary's snapshot lacks.
$_->snapshot('data', 'state') for $n2, $n1;

subtest 'a copy of the primary' => sub {
	my $before = $t->wait_settled;
	my $copy = copy_of($n1, '10.77.0.4');

	$copy->start;
	ok(wait_warning(qr/copy of n1 runs at 10\.77\.0\.4 .* 10\.77\.0\.1:/),
	    'status names both hosts');
	like(($copy->ctl('status'))[1], qr/this host is a copy of n1/,
	    'the copy knows what it is');

	$_->kill9('agent') for $copy, $n1;
	$_->start for $copy, $n1;
	ok($t->wait_whole, 'the original returns after the copy');
	$t->is_same_reign($before);
	ok(!$copy->is_running, 'the copy runs no PostgreSQL');
	$copy->kill9('host');
} or die "stopped\n";

subtest 'a reverted majority goes on' => sub {
	is(($t->ctl('switchover', 'n3', '--yes'))[0], 0, 'n3 takes over');
	$n3->answer('INSERT INTO t VALUES (1)');
	power_off;
	$_->revert for $n1, $n2;
	$_->boot for $n1, $n2;
	ok($t->wait_until(sub {
		return $n1->answer('INSERT INTO t VALUES (2) RETURNING i');
	}, 60, 'a commit'), 'n1 is the primary again');
	$n3->boot;
	ok(wait_warning(qr/^n3 has WAL up to/), 'status names the third node');
	ok($t->wait_until(sub { ($n3->answer('TABLE t') // '') eq '1' }, 60,
	    'the row'), '... which keeps the commit that only it has');
	is(($t->ctl('reclone', 'n3', '--yes'))[0], 0, 'it can be cloned again');
	ok($t->wait_whole, 'the cluster is whole');
} or die "stopped\n";

subtest 'only the state is reverted, on all nodes' => sub {
	$t->wait_settled;
	$_->snapshot('state') for $t->nodes;
	is(($t->ctl('switchover', 'n3', '--yes'))[0], 0, 'n3 takes over');
	$n3->answer('INSERT INTO t VALUES (3)');
	my $lsn = $n3->answer('SELECT pg_current_wal_flush_lsn()');
	my $have_row = sub {
		return !grep { !$_->answer('SELECT i FROM t WHERE i = 3') } $n1, $n2;
	};
	ok($t->wait_until($have_row, 60, 'the row'), 'a row is replicated');
	power_off;
	$_->revert for $t->nodes;
	$_->boot for $t->nodes;
	ok(wait_warning(qr/timeline that the agents do not know/),
	    'status names the cause');
	ok($t->wait_until($have_row, 60, 'the row'), 'the standbys keep the row');
	ok($t->wait_status(sub {
		my $replayed = $n3->status($_[0])->{replay_lsn} // '0/0';
		return $n1->answer("SELECT '$replayed'::pg_lsn >= '$lsn'") eq 't';
	}, 60, 'the WAL of n3'), '... and so does the last primary, behind its gate');
};

done_testing;
