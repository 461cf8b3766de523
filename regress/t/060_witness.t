# 060: two data nodes and a witness: how it is made over a real sshd, what is
# refused to it, that every single failure is survived, and how the witness
# goes and comes back.
#
# Group: faults

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp tree);

my $t = FailoverdTest->new(nodes => 2)->up;
my ($n1, $n2) = map { $t->node($_) } qw(n1 n2);
my $w1 = $t->bare_host('w1');

# What is on the host, but for what its sshd writes down.
sub
host_files
{
	return join "\n", grep { !m{^/sshd\.log } }
	    split /\n/, tree($w1->dir);
}

# As long as nothing runs on the host, it also has to stay as it is.
sub
refused
{
	my ($pattern, @args) = @_;

	subtest "refused: @args[0 .. ($#args < 3 ? $#args : 3)]" => sub {
		my $files = $w1->pids('agent') ? undef : host_files();
		my ($exit, $out, $err) = $t->ctl(@args);
		my @errors = grep { /^failoverctl: / } split /\n/, $err;

		is($exit, 3, 'refused') or diag($out, $err);
		is(scalar @errors, 1, 'one line') or diag($err);
		like($errors[0], $pattern, 'it says why');
		is(host_files(), $files, 'nothing was touched')
		    if defined $files;
	};
}

sub
three_voters
{
	my ($what) = @_;
	my $status = $t->wait_fresh_status(sub {
		return !$_[0]{stale} && $_[0]{health} eq 'healthy' &&
		    $_[0]{quorum}{voters} == 3 &&
		    $_[0]{quorum}{reachable} == 3;
	}, 90, 'three voters, healthy');

	ok($status, $what) or die "not healthy\n";
	is_deeply($status->{warnings}, [], 'nothing to warn of')
	    or diag(explain($status->{warnings}));
	return $status;
}

sub
goes_on
{
	my ($ledger) = @_;

	ok($ledger->wait_more(20, 60), 'the client writes');
	is_deeply([ $ledger->lost($t->primary) ], [],
	    'no acknowledged row is lost');
	is_deeply([ $ledger->of_two_primaries ], [], 'never two primaries');
}

# --- How it is made -------------------------------------------------------

my ($two) = @{$t->barrier->{warnings}};
like($two->{text}, qr/no automatic failover.*third node or a witness/,
    'two nodes: status says what is missing');
is($two->{command}, 'failoverctl add-witness HOST', 'and how it is had');

my @place = ($w1->ssh_target, '--name', 'w1', $w1->witness_place);
refused(qr/"n2" is already a member/, 'add-witness', $w1->ssh_target,
    '--name', 'n2', $w1->witness_place);
refused(qr/connect|refused/i, 'add-witness',
    "$t->{user}\@127.0.0.1:" . $t->closed_port, @place[1 .. $#place]);
mkdir $w1->dir . '/state/tls', 0700;
chown +(getpwnam $t->{user})[2, 3], $w1->dir . '/state/tls' if $> == 0;
{
	open my $file, '>', $w1->dir . '/state/tls/ca.crt' or die $!;
}
refused(qr/certificates of another cluster/, 'add-witness', @place);
unlink $w1->dir . '/state/tls/ca.crt';
rmdir $w1->dir . '/state/tls';

subtest 'a dry run' => sub {
	my $files = host_files();
	my ($exit, $out, $err) = $t->ctl('add-witness', @place, '--dry-run');

	is($exit, 0, 'it would do') or diag($err);
	like($out, qr/all checks passed; nothing was changed/, 'it says what');
	is(host_files(), $files, 'nothing was touched');
	is(scalar @{$t->agreed->{nodes}}, 2, 'nor became a member');
};

my ($exit, $out, $err) = $t->ctl('add-witness', @place);
is($exit, 0, 'add-witness') or diag($out, $err);
like($out, qr/w1 is a witness/, 'it says so');
my $status = three_voters('two data nodes and a witness');
is($status->{primary}, 'n1', 'n1 is still the primary');
is($status->{quorum}{needed}, 2, 'two make a majority');
my $line = $w1->status($status);
is($line->{role}, 'witness', 'its role');
is($line->{state}, 'running', 'its state');
is($line->{$_}, undef, "it has no $_") for qw(lsn timeline sync slot
    lag_bytes upstream server_version message);
is($n2->status($status)->{sync}, 'sync', 'commits wait for n2');
is($n1->psql('SELECT string_agg(slot_name, $$ $$) FROM '
    . 'pg_replication_slots'), 'failoverd_n2', 'no slot is kept for it');
is_deeply([ map { [ $w1->pids($_) ] } qw(postmaster guard) ], [ [], [] ],
    'no PostgreSQL runs there');
unlike(slurp($w1->conf), qr/^\s*postgresql/m, 'nor is any configured');
ok(-s $w1->state_dir . "/secrets/$_", "it has the $_") for qw(ca.key
    ssh_key replication_password);
(undef, $out) = $t->ctl('status');
like($out, qr/^w1 .*\bwitness\b.*\brunning\b/m, 'the table shows it');
(undef, $out) = $t->ctl('uri');
unlike($out, qr/$w1->{agent_port}/, 'clients are not sent there');
my ($job) = grep { $_->{node} eq 'w1' && $_->{state} eq 'done' }
    @{$t->ctl_json('jobs')->{data}{jobs}};
is($job->{kind}, 'witness', 'its job is one of a witness');
(undef, $out) = $t->ctl('explain', 'w1');
like($out, qr/^\s*w1: .*witness, voter/m, 'explain says what it is');
unlike($out =~ s/if the primary died now.*//sr, qr/PostgreSQL \w+$/m,
    'and nothing of a PostgreSQL there');

refused(qr/w1 is a witness and holds no data/, $_, 'w1', '--yes')
    for qw(promote switchover failover);
refused(qr/"w1" is already a member \(a witness/, 'clone-standby',
    $w1->ssh_target, '--name', 'w1', '--data-dir', $w1->data_dir,
    $w1->witness_place);

# --- Every single failure -------------------------------------------------

my $ledger = $t->ledger;
ok($ledger->wait_more(20, 30), 'a client writes');

subtest 'the witness dies' => sub {
	$w1->kill9('host');
	my $seen = $t->wait_status(sub { !$_[0]{stale} &&
	    $_[0]{quorum}{reachable} == 2 }, 60, 'two of three voters');
	ok($seen, 'status sees it');
	$t->outlast('lease');
	goes_on($ledger);
	ok($t->wait_sync('n2'), 'commits wait for n2');
	is($t->primary, 'n1', 'the same primary');
	is($t->agreed->{epoch}, $status->{epoch}, 'the same epoch');
	$w1->start;
	three_voters('it is back');
};

subtest 'the standby dies' => sub {
	$n2->kill9('host');
	ok($t->wait_sync, 'commits wait for nobody');
	goes_on($ledger);
	my $alone = $t->barrier;
	is($alone->{health}, 'degraded', 'status says so');
	ok(scalar(grep { $_->{text} =~ /not replicated synchronously/ }
	    @{$alone->{warnings}}), 'and why');
	is($alone->{epoch}, $status->{epoch}, 'the same epoch');
	$n2->start;
	three_voters('it is back');
	ok($t->wait_sync('n2'), 'commits wait for it again');
};

subtest 'the primary dies' => sub {
	$n1->kill9('host');
	my $moved = $t->wait_status(sub { !$_[0]{stale} &&
	    ($_[0]{primary} // '') eq 'n2' && $_[0]{health} eq 'degraded' },
	    60, 'n2 primary');
	ok($moved, 'n2 takes over') or return;
	cmp_ok($moved->{epoch}, '>', $status->{epoch}, 'in a new epoch');
	goes_on($ledger);
	ok(scalar(grep { $_->{text} =~ /not replicated synchronously/ }
	    @{$t->agreed->{warnings}}), 'status says that it is alone');
	is($n2->psql('SHOW synchronous_standby_names'), '',
	    'it waits for nobody');
	$n1->start;
	three_voters('the old one is back');
	ok($t->wait_sync('n1'), 'commits wait for it');
	is($n1->in_recovery, 't', 'as a standby');
	is($t->primary, 'n2', 'of n2');
	goes_on($ledger);
};

# --- What it has to keep, and its removal ---------------------------------

subtest 'a witness that has lost a secret' => sub {
	my $file = $w1->state_dir . '/secrets/ssh_key';
	my $key = slurp($file);

	$w1->stop('agent');
	ok($t->wait_until(sub { !$w1->pids('agent') }, 30, 'its end'),
	    'its agent ends when asked');
	unlink $file;
	$w1->start;
	ok($t->wait_until(sub { slurp($file) eq $key }, 30, 'the key'),
	    'gets it from the coordinator again');
	is((stat $file)[2] & 0777, 0600, 'for itself alone');
	three_voters('it is back');
};

subtest 'removed and added again' => sub {
	my ($exit, $out, $err) = $t->ctl('remove', 'w1', '--yes');
	is($exit, 0, 'remove w1') or diag($out, $err);
	my $left = $t->wait_fresh_status(sub { !$_[0]{stale} &&
	    2 == @{$_[0]{nodes}} && $_[0]{quorum}{voters} == 1 }, 60,
	    'two members, one voter');
	ok($left, 'one voter is left: an even number would be none better');
	is($left->{health}, 'healthy', 'which is well');
	like($left->{warnings}[0]{text}, qr/no automatic failover/,
	    'but warns') or diag(explain($left->{warnings}));
	ok($t->wait_until(sub { slurp($w1->state_dir . '/failoverd.log') =~
	    /this node was removed from cluster/ }, 60, 'w1 to hear of it'),
	    'w1 is told');

	my ($old) = $w1->pids('agent');
	ok($old, 'its agent runs');
	($exit, $out, $err) = $t->ctl('add-witness', @place);
	is($exit, 0, 'added again') or diag($out, $err);
	is(scalar(grep { $_ == $old } $w1->pids('agent')), 0,
	    'with a new agent');
	three_voters('three voters again');
	is($w1->status($t->agreed)->{role}, 'witness', 'as a witness');
	goes_on($ledger);
};

subtest 'a second witness, as the sandbox adds it' => sub {
	my ($exit, $out, $err) = $t->sandbox({ timeout => 120 }, 'up',
	    '--nodes', 2, '--witnesses', 2);
	is($exit, 0, 'up --witnesses') or diag($out, $err);
	my $w2 = $t->node('w2')->status(three_voters('three voters of four'));
	is($w2->{role}, 'witness', 'w2 is a witness');
	ok(!$w2->{voter}, 'without a vote: four voters are none better');
};

subtest 'detached' => sub {
	my $w2 = $t->node('w2');
	my ($exit, $out, $err) = $w2->ctl('detach', '--yes');
	is($exit, 3, 'not while it is a member');
	like($err, qr/failoverctl remove w2/, '... and what to do');
	($exit, $out, $err) = $t->ctl('remove', 'w2', '--yes');
	is($exit, 0, 'remove w2') or diag($out, $err);
	ok($t->wait_until(sub { ($w2->ctl('detach', '--yes'))[0] == 0 }, 60,
	    'w2 to be detached'), 'but when it was removed');
	ok($t->wait_until(sub { !-e $w2->state_dir . '/secrets' &&
	    !$w2->pids('agent') }, 60, 'its agent to end'),
	    'its agent ends and forgets the secrets');
	ok(!-e $w2->conf, 'nothing starts it again');
};

$ledger->stop;
is($t->down, 0, 'down');
ok(!-e $t->dir, 'and away');
done_testing;
