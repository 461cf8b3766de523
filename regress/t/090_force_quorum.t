# 090: what keeps different lives of a cluster apart.  A survivor is made to
# go on alone, and a dead majority that returns accepts nothing.
#
# Group: main

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use File::Path qw(remove_tree);
use Test::More;

use FailoverdTest qw(slurp);

sub
others
{
	my ($t, $name) = @_;

	return map { $t->node("n$_") } grep { "n$_" ne $name } 1 .. 3;
}

# What this node's own agent says of the cluster.
sub
own_status
{
	my ($node) = @_;
	my (undef, $out) = $node->ctl('--format', 'json', 'status');

	return eval { JSON::PP::decode_json($out) } // {};
}

# It has said why, and takes no write at any time until then.
sub
stays_out
{
	my ($t, $node, $generation) = @_;
	my %found;

	my $text = $t->wait_until(sub {
		$found{$node->psql('SELECT pg_is_in_recovery()', 2)
		    // 'silent'}++;
		my ($warning) = grep {
			$_->{code} eq 'halted'
		} @{(own_status($node)->{data} // own_status($node))
		    ->{warnings} // []};
		return $warning && $warning->{text};
	}, 60, $node->name . ' says why it stays out');
	like($text // '', qr/belongs to generation \d+, but the cluster is at generation \d/,
	    $node->name . ' says why in its status');
	like(slurp($node->state_dir . '/failoverd.log'),
	    qr/the cluster is at generation $generation:/, '... and in its log');
	ok($t->wait_until(sub {
		$found{$node->psql('SELECT pg_is_in_recovery()', 2)
		    // 'silent'}++;
		return !$node->is_running;
	}, 30, 'PostgreSQL of ' . $node->name . ' is stopped'),
	    '... and runs no PostgreSQL');
	is($found{f}, undef, '... and was read-write at no time')
	    or diag(explain(\%found));
	ok(!defined $node->psql('CREATE TABLE forbidden ()', 2),
	    '... and takes no write');
	ok(-e $node->data_dir . '/PG_VERSION', '... and keeps its data');
}

subtest 'a standby survives' => sub {
	my $t = FailoverdTest->new(nodes => 3)->up;
	my $ledger = $t->ledger;

	ok($ledger->wait_more(20, 60), 'the client writes');
	$ledger->stop;
	my $before = $t->wait_healthy or die "not healthy\n";
	my ($survivor) = grep { $_->name ne $before->{primary} }
	    others($t, 'n0');
	# The primary last: with its standby it would be followed by another.
	my @dead = sort { ($a->name eq $before->{primary}) <=>
	    ($b->name eq $before->{primary}) } others($t, $survivor->name);

	ok($t->wait_until(sub { !$ledger->lost($survivor->name) }, 30,
	    'every row on the survivor'), 'the survivor has caught up');
	my ($exit, $out, $err) = $survivor->ctl('force-quorum', '--dry-run');
	is($exit, 3, 'refused while a majority is available');
	like($err, qr/a majority is available/, '... with the reason');

	# Their connections stay open, as those of hosts that lose power do.
	$_->freeze for @dead;
	($exit, $out, $err) = $survivor->ctl('force-quorum', '--dry-run');
	is($exit, 0, 'silent connections are no majority') or diag($err);
	unlike($out, qr/responding\s+now/, '... and are not said to answer');
	is((own_status($survivor)->{data} // own_status($survivor))
	    ->{quorum}{reachable}, 1, '... nor does status count them');
	$_->kill9('host') for @dead;
	for my $node (@dead) {
		my $name = $node->name;
		like($out, qr/assumed permanently lost: $name /,
		    "$name is listed");
	}
	like($out, qr/is at epoch 1, /, 'its position');
	like($out =~ s/\s+/ /gr,
	    qr/at risk: (?:an unknown amount|at least [1-9]\d* bytes) of WAL \(the primary was (?:writing|idle)/,
	    'the WAL at risk, and how fast the primary was writing');
	like($out, qr/this node cannot know/, 'what cannot be known');

	($exit, undef, $err) = $survivor->ctl('force-quorum', '--yes');
	is($exit, 64, 'without a terminal it needs the name');
	($exit, undef, $err) = $survivor->ctl('force-quorum', '--yes',
	    '--cluster', 'other');
	is($exit, 3, 'the wrong name is refused');
	my $cluster = $before->{cluster};
	($exit, $out, $err) = $survivor->ctl('force-quorum', '--yes',
	    '--cluster', $cluster);
	is($exit, 0, 'force-quorum') or diag($out, $err);

	my $status = $t->wait_status(sub { ($_[0]{primary} // '') eq
	    $survivor->name && !$_[0]{stale} }, 30, 'the survivor as primary');
	ok($status, 'the survivor is primary') or return;
	is($status->{generation}, 2, 'of generation 2');
	ok($status->{epoch} > $before->{epoch}, 'and a new epoch');
	is(scalar @{$status->{nodes}}, 1, 'it is alone');
	ok(defined $survivor->psql('CREATE TABLE survived AS SELECT 1', 20),
	    'it takes a write');
	is_deeply([ $ledger->lost($survivor->name) ], [],
	    'this time nothing acknowledged was lost');
	(undef, $out) = $survivor->ctl('events');
	like($out =~ s/\s+/ /gr,
	    qr/force-quorum: .*generation 2; at risk: .*dropped:/,
	    'an event says what was given up');

	# Both at once: they are a majority of what they remember.
	$_->start for @dead;
	stays_out($t, $_, 2) for @dead;
	is($survivor->psql('SELECT count(*) FROM survived'), '1',
	    'the survivor goes on');

	# Known for ever: also without the survivor they are no cluster.
	$_->kill9('host') for @dead;
	$survivor->kill9('agent');
	$_->start for @dead;
	for my $node (@dead) {
		my $warnings = $t->wait_until(sub {
			my $s = own_status($node);
			return join ' ', map { $_->{text} }
			    @{($s->{data} // $s)->{warnings} // []};
		}, 30, 'status of ' . $node->name);
		like($warnings // '', qr/belongs to generation 1/,
		    $node->name . ' has not forgotten');
	}
	$survivor->start;

	# Back as a new member.
	for my $back (@dead) {
		$back->kill9('host');
		remove_tree($back->state_dir, $back->data_dir);
		unlink $back->conf;
	}
	ok($t->wait_status(sub { !$_[0]{stale} && ($_[0]{primary} // '') eq
	    $survivor->name }, 60, 'the survivor again'), 'survivor is back');
	note($t->sandbox_ok('up', '--nodes', 3));
	ok($t->wait_healthy(90), 'cloned again, they are members');
	is($t->primary, $survivor->name, 'of the same primary');
	is($t->agreed->{generation}, 2, 'in generation 2');
};

done_testing;
