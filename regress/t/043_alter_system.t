# 043: ALTER SYSTEM beats every file of ours.  What stands there is taken back
# by itself and said; what was acknowledged meanwhile is not lost.
#
# Group: main

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);

my $t = FailoverdTest->new(nodes => 3)->up;
$t->wait_healthy or die "not healthy\n";

sub show
{
	my ($node, $setting) = @_;

	return $t->psql($node, "SHOW $setting") // 'no answer';
}

sub log_of
{
	my ($node) = @_;

	return slurp($t->node($node)->state_dir . '/failoverd.log');
}

sub auto_conf
{
	my ($node) = @_;

	return slurp($t->node($node)->data_dir . '/postgresql.auto.conf');
}

sub events
{
	my ($exit, $out) = $t->ctl('events');

	return $out;
}

# Two commands: ALTER SYSTEM runs in no transaction.
sub alter
{
	my ($node, $setting, $value) = @_;

	defined $t->psql($node, "ALTER SYSTEM SET $setting = '$value'", 10) &&
	    defined $t->psql($node, 'SELECT pg_reload_conf()', 10) or
	    die "could not alter $setting: $t->{psql_error}\n";
}

$t->wait_until(sub { show('n1', 'synchronous_standby_names') =~
	/^ANY 1 \((?:"[^"]+",?){2}\)$/ }, 60, 'both standbys in the list') or
    die "the standbys do not count\n";
$t->barrier;

my $ledger = $t->ledger;
ok($ledger->wait_more(20, 30), 'a client writes');

subtest 'the synchronous list of the primary' => sub {
	my $list = show('n1', 'synchronous_standby_names');

	alter('n1', 'synchronous_standby_names', '');
	ok($t->wait_until(sub { log_of('n1') =~
		/synchronous_standby_names was not set by failoverd: empty/ }, 20,
	    'it is found'), 'it is found');
	ok($t->wait_until(sub { show('n1', 'synchronous_standby_names') eq
		$list && auto_conf('n1') !~ /synchronous_standby_names/ },
	    30, 'it is repaired'), 'it is repaired') or
	    diag(show('n1', 'synchronous_standby_names'));
	ok($t->wait_until(sub { events() =~
		/synchronous_standby_names on n1 was changed outside/ }, 20,
	    'an event'), 'an event says that no failover was safe');
	ok($t->wait_until(sub { events() =~ /n1: what was set by ALTER SYSTEM/ },
	    20, 'another event'), 'and one that it was taken back');
	ok($t->wait_healthy, 'the cluster is healthy again');
	is($t->agreed->{primary}, 'n1', 'n1 is still the primary');
	ok($ledger->wait_more(20, 30), 'the client goes on');
};

subtest 'a list that nobody can acknowledge' => sub {
	alter('n1', 'synchronous_standby_names', 'nowhere');
	ok($t->wait_until(sub { auto_conf('n1') !~ /nowhere/ }, 60,
	    'it is repaired'), 'it is repaired');
	ok($ledger->wait_more(20, 60), 'the client goes on when it is taken '
	    . 'back');
	ok($t->wait_healthy, 'the cluster is healthy again');
};

subtest 'the upstream of a standby' => sub {
	my $conninfo = show('n2', 'primary_conninfo');

	like($conninfo, qr/host/, 'n2 has an upstream');
	alter('n2', 'primary_conninfo', 'host=127.0.0.1 port=' . $t->closed_port);
	ok($t->wait_until(sub { show('n2', 'primary_conninfo') eq $conninfo &&
		auto_conf('n2') !~ /primary_conninfo/ }, 60,
	    'it is repaired'), 'it is repaired');
	ok($t->wait_until(sub { events() =~
		/n2: what was set by ALTER SYSTEM/ }, 20, 'an event'),
	    'an event says so');
	ok($t->wait_healthy, 'n2 streams again');
};

# As a tool does it that manages the file and knows nothing of failoverd.
subtest 'postgresql.conf without our line' => sub {
	for my $name (qw(n1 n2)) {
		my $path = $t->node($name)->data_dir . '/postgresql.conf';
		my $text = slurp($path);

		$text =~ s/^include .*owned\.conf.*\n//m or
		    die "$path does not include owned.conf\n";
		open my $file, '>', $path or die "$path: $!\n";
		print $file $text;
		close $file or die "$path: $!\n";
		kill HUP => $t->node($name)->pids('postmaster');
		ok($t->wait_until(sub { slurp($path) =~
		    /^include .*owned\.conf/m && show($name,
		    'synchronous_standby_names') =~ /^ANY 1 / }, 60,
		    'the line'), "$name: the line is put back, and counts");
	}
	ok($t->wait_healthy, 'the cluster is healthy again');
};

# Nothing of what the others did has cost a row.
is_deeply([ $ledger->lost('n1') ], [], 'every acknowledged row is there once');

# From the reload until its end nobody was there to say on what the commits
# waited: what was acknowledged then is the superuser's who did it.
subtest 'the primary dies right after' => sub {
	my $from = FailoverdTest::now();

	alter('n1', 'synchronous_standby_names', '');
	$t->kill9('n1', 'postmaster');
	my $until = FailoverdTest::now();
	ok($t->wait_status(sub { $_[0]{primary} && $_[0]{epoch} > 1 }, 60,
	    'another epoch'), 'a primary of another epoch');
	ok($ledger->wait_more(20, 60), 'the client goes on');
	ok($t->wait_healthy(120), 'the cluster is healthy again');
	$ledger->stop;
	my %promised = map { $_->{n} => 1 } grep { $_->{end} < $from ||
	    $_->{start} > $until } $ledger->acknowledged;
	is_deeply([ grep { $promised{$_} } $ledger->lost('primary') ], [],
	    'every row acknowledged before and after is there once');
	is_deeply([ $ledger->repeated('primary') ], [], 'and none twice');
	is_deeply([ $ledger->of_two_primaries ], [],
	    'no two primaries acknowledged');
	is(show('primary', 'synchronous_standby_names') =~ /^ANY 1 / ? 1 : 0,
	    1, 'with a list of ours');
	ok($t->wait_until(sub { auto_conf('n1') !~
		/synchronous_standby_names/ }, 30, 'nothing is left'),
	    'and nothing is left of the other one');
};

# What the files say is in force from the first moment on, so it goes before:
# else the seal would never hold, nor the list of a new primary.
subtest 'found when PostgreSQL is started' => sub {
	my $status = $t->agreed;
	my $upstream = $t->node($status->{primary});
	my @standbys = grep { $_ ne $status->{primary} } qw(n1 n2 n3);
	my $told = () = events() =~ /what was set by ALTER SYSTEM/g;

	$t->wait_sync(@standbys) or die "the standbys do not count\n";
	$t->barrier;
	# The primary last: else another one may lead before they are all down.
	$t->kill9($_, 'host') for @standbys, $status->{primary};
	my %before = map { $_ => length log_of($_) } @standbys;
	for my $name (@standbys) {
		my $path = $t->node($name)->data_dir . '/postgresql.auto.conf';

		open my $file, '>>', $path or die "$path: $!\n";
		print $file "synchronous_standby_names = ''\n",
		    "primary_conninfo = 'host=127.0.0.1 port=",
		    $upstream->pg_port, "'\n";
		close $file or die "$path: $!\n";
	}
	$t->start($_) for @standbys;
	ok($t->wait_status(sub { !$_[0]{stale} && ($_[0]{primary} //
	    $status->{primary}) ne $status->{primary} }, 120,
	    'another primary'), 'one of them becomes primary');
	ok($t->wait_until(sub { show('primary', 'synchronous_standby_names')
	    =~ /^ANY 1 / }, 60, 'a list of ours'), 'with a list of ours');
	for my $name (@standbys) {
		my ($first) = substr(log_of($name), $before{$name}) =~
		    /("synchronous_standby_names" is removed|PostgreSQL started)/;

		like($first, qr/is removed/, "$name: before it was started");
	}
	$t->start($status->{primary});
	ok($t->wait_healthy(120), 'the cluster is healthy again');
	ok($t->wait_until(sub { $told < (() = events() =~
		/what was set by ALTER SYSTEM/g) }, 20, 'an event'),
	    'an event says so');
};

done_testing();
