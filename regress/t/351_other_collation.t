# 351: a standby whose host sorts text by another collation version gets no readers,
# and is promoted only on request.  The hosts can still be upgraded one by one.
#
# Group: operations

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use HTTP::Tiny;
use Test::More;

use FailoverdTest;
use Manual;

my $t = FailoverdTest->new(nodes => 3);

# From version 15 on, PostgreSQL records the C library's version for any locale
# but C and C.UTF-8.
$ENV{LOCPATH} = $t->scratch('locales');
mkdir $ENV{LOCPATH} or die "$!\n";
system('cp', '-rL', '/usr/lib/locale/C.utf8', "$ENV{LOCPATH}/xx_XX.utf8") == 0 or die "no locale\n";
$t->up;

# The standbys were started through sshd, which passes no variable on.
for my $node (map { $t->node($_) } qw(n2 n3)) {
	$node->kill9('host');
	$node->start;
	$t->wait_healthy or die "not healthy\n";
}

sub
in_shop
{
	my ($name, @statements) = @_;
	my $node = $t->node($name);
	my ($exit, undef, $err) = $t->run({ user => 1 }, 'psql', '-Xq', '-v', 'ON_ERROR_STOP=1',
	    '-h', $node->run_dir, '-p', $node->pg_port, '-U', $t->{user}, '-d', 'shop',
	    map { ('-c', $_) } @statements);

	die "$name: $err" if $exit != 0;
	return;
}

sub
check
{
	my ($name, $path) = @_;

	return HTTP::Tiny->new(http_proxy => undef, proxy => undef)->get(
	    'http://127.0.0.1:' . $t->node($name)->{http_port} . $path);
}

sub
gets_readers
{
	my ($name) = @_;

	return $t->wait_until(sub { check($name, '/replica')->{success} }, 60, "readers on $name");
}

# Returns true if the node names its collation, and has not passed the check before.
sub
gets_no_readers
{
	my ($name) = @_;
	my $passed = 0;

	return $t->wait_until(sub {
		my $answer = check($name, '/replica');

		$passed ||= $answer->{success};
		return $answer->{content} =~ /another collation version/;
	}, 60, "no readers on $name") && !$passed;
}

sub
reboot_upgraded
{
	my ($name) = @_;
	my $node = $t->node($name);

	$node->kill9('host');
	$node->own_host;
	$node->{env}{HOST_SHIM_LIBC} = '9.9';
	return $node->start;
}

sub
wait_unreadable
{
	my ($names) = @_;

	return $t->wait_status(sub {
		return $names eq join ' ', map { $_->{unreadable} ? $_->{name} : () } @{$_[0]{nodes}};
	}, 60, "the unreadable nodes \"$names\"");
}

subtest 'a collation that no index uses' => sub {
	$t->sql('n1', q{CREATE DATABASE shop TEMPLATE template0 LOCALE 'xx_XX.utf8'});
	in_shop('n1', 'CREATE TABLE words (w text, n int PRIMARY KEY)');
	$t->wait_until(sub { eval { in_shop('n3', 'TABLE words'); 1 } }, 60, 'the table on n3');
	reboot_upgraded('n3');
	ok(gets_readers('n3'), 'keeps no reader away');
	$t->wait_finding('collation', 'n3');
	ok($t->wait_until(sub { $t->ctl_text(qw(switchover n3 --dry-run)) =~ /^0 / }, 60, 'the forecast'),
	    'and stops no switchover');
};

subtest 'one standby is upgraded' => sub {
	in_shop('n1', 'CREATE UNIQUE INDEX ON words (w)');
	$t->wait_until(sub {
		$t->ctl('check');
		return check('n3', '/replica')->{content} =~ /another collation/;
	}, 60, 'the index on n3');
	ok(wait_unreadable('n3'), 'status marks it');
	is(check('n3', $_)->{status}, 503, "$_ fails") for qw(/replica /read-only /readiness);
	ok(gets_readers('n2'), 'the other standby serves');
	my $port = $t->node('n3')->pg_port;

	like($t->ctl_text(qw(uri --read-only)), qr/^0 (?!.*:$port)/, 'a string for readers lacks it');
	like($t->ctl_text(qw(uri --all-nodes)), qr/:$port/, 'one for writers has it');
	like(check('n2', '/cluster')->{content}, qr/"noloadbalance":true/, "Patroni's clients are told");
	like($t->ctl_text($_, qw(n3 --yes)), qr/^3 .*would damage indexes.*--reindex-later/,
	    "$_ is refused") for qw(switchover promote);
	like($t->ctl_text(qw(switchover --dry-run)), qr/from n1 to n2/, 'the other is the successor');
};

subtest 'both are' => sub {
	like($t->ctl_text(qw(maintenance n2 on --yes)), qr/^0 /, 'the last old standby may leave');
	reboot_upgraded('n2');
	ok(gets_no_readers('n2'), 'it gets no reader after its reboot');
	like($t->ctl_text(qw(wait ready)), qr/^0 /, 'the cluster is ready');
	like($t->ctl_text(qw(maintenance n2 off)), qr/^0 /, 'the maintenance ends');
	wait_unreadable('n2 n3') or die "n2 is not marked\n";
	like($t->ctl_text(qw(switchover --yes)), qr/^3 .*would damage indexes/, 'there is no successor');
	like($t->ctl_text(qw(maintenance n1 on --yes)), qr/^3 /, 'the primary does not hand over');
};

subtest 'the primary is lost' => sub {
	$t->node('n1')->kill9('host');
	like($t->wait_finding('takeover_barred')->{command}, qr/failover n\d --reindex-later/,
	    'nobody is promoted, and status has the way on');
	like($t->ctl_text(qw(failover n2 --yes)), qr/^3 .*would damage indexes/, 'the name is not enough');
	like($t->ctl_text(qw(failover n2 --reindex-later --dry-run)), qr/^0 .*n2 would be promoted/,
	    'the option is');
	reboot_upgraded('n3');
	ok(gets_no_readers('n3'), 'a reboot forgets nothing');
	ok(wait_unreadable('n2 n3'), 'and promotes nobody');
	$t->node('n1')->start;
	ok($t->wait_until(sub { check('n1', '/primary')->{success} }, 60, 'n1'), 'the old host goes on');
};

subtest 'the switchover of the manual' => sub {
	my ($step) = Manual::steps('failover-upgrade.7', 'Rebuild the indexes');
	my (undef, @command) = split ' ', $step->{line};

	$t->wait_until(sub { $t->ctl_text(@command, '--dry-run') =~ /^0 / }, 60, 'a possible switchover');
	like($t->ctl_text(@command), qr/^0 /, "@command");
	ok(gets_readers('n3'), 'the standby that sorts like the new primary serves');
	ok(wait_unreadable('n1'), 'the old host does not');
	$t->wait_sync(qw(n1 n3)) or die "no failover is possible\n";
	$t->ctl('check');
	in_shop('n2', 'REINDEX DATABASE shop', 'ALTER DATABASE shop REFRESH COLLATION VERSION');
	$t->node('n2')->kill9('host');
	ok($t->wait_until(sub { check('n3', '/primary')->{success} }, 60, 'n3'),
	    'a failover right after the rebuild chooses the upgraded host');
	reboot_upgraded('n1');
	$t->node('n2')->start;
	ok(gets_readers($_), "$_ serves in the end") for qw(n1 n2);
};

done_testing;
