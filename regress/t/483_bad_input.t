# 483: whatever is wrong is refused in one line, with the exit status that
# failoverctl(1) lists, and nothing is changed: every command with wrong
# arguments, names that are none, states that do not allow it, requests that are
# no requests, and somebody who may not ask.
#
# Group: operations
# Needs: root

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use IO::Select;
use IO::Socket::INET;
use IO::Socket::UNIX;
use JSON::PP;
use Test::More;

use FailoverdTest qw(one_line);

my $t = FailoverdTest->new(nodes => 3,
    conf => { control_group => 'users' })->up;
my $status = $t->wait_coordinator_moved;
my $primary = $status->{primary};
my ($standby) = grep { $_ ne $primary } map { $_->{name} }
    @{$status->{nodes}};
my $socket = $t->node($standby)->run_dir . '/control.sock';

# What could have been changed; who coordinates is nobody's order.
sub
agreed
{
	my $s = $t->barrier;
	my @data = map { $t->ctl_json(@$_) } [ qw(config show) ], [ 'jobs' ];

	return JSON::PP->new->canonical->encode([ $s->{epoch}, $s->{primary},
	    $s->{paused}, [ map { [ @{$_}{qw(name role incarnation voter
	    host port)} ] } @{$s->{nodes}} ], map { $_->{data} } @data ]);
}

my $before = agreed();

# --- Commands -----------------------------------------------------------------

my (undef, $help) = $t->ctl('help');
my @commands = $help =~ /^  ([a-z][a-z-]*)  /mg;
cmp_ok(scalar @commands, '>', 20, 'the commands there are');
my @too_many = ('x') x 63;

sub
refused
{
	my ($want, @args) = @_;
	my ($exit, $out, $err) = $t->node($standby)->ctl(@args);
	my $words = join ' ', @args > 6 ? (@args[0 .. 2], '...') : @args;

	like($exit, qr/^(?:$want)$/, "$words: exit $want");
	ok(one_line($err) && $err =~ /^failoverctl: \S/,
	    '... one line says why') or diag($out, $err);
	# Who asks for JSON gets the error in that form, too.
	is($out, '', '... and nothing else') if "@args" !~ /json/;
}

for my $command (@commands) {
	refused(64, $command, '--nonsense');
	refused(64, $command, '--timeout', '0');
	refused(64, $command, @too_many)
	    if $command !~ /^(?:config|completion)$/;
}
refused(64, 'statsu');
refused(64, '');
refused(64, '--format', 'xml', 'status');

# --- Names and states -------------------------------------------------------------

# This port is taken, so nobody listens on it.
my $bound = IO::Socket::INET->new(LocalAddr => '127.0.0.1', Proto => 'tcp');
my $nowhere = '127.0.0.1:' . $bound->sockport;

refused(3, @$_) for
    [ qw(explain n9) ], [ qw(check n9) ], [ qw(remove n9 --yes) ],
    [ qw(switchover n9 --yes) ], [ qw(promote n9 --yes) ],
    [ qw(failover n9 --yes) ], [ qw(history 999) ],
    [ 'switchover', $primary, '--yes' ], [ 'promote', $primary, '--yes' ],
    [ 'failover', '--yes' ], [ 'failover', $standby, '--yes' ],
    [ 'remove', $primary, '--yes' ],
    [ qw(config set lease=1ms) ], [ qw(config set nonsense=1) ],
    [ qw(config set lease=1s detect=9s) ], [ qw(config unset nonsense) ],
    [ qw(pause --for 40d) ], [ qw(set n9 log_level=info) ],
    [ qw(agent-restart n9) ],
    [ 'clone-standby', $nowhere, '--name', $standby ],
    [ 'add-witness', $nowhere, '--name', $standby ],
    [ 'force-quorum', '--yes', '--cluster', 'another' ];
refused(64, @$_) for
    [ qw(explain n_9) ], [ 'explain', '' ], [ 'switchover' ], [ 'promote' ],
    [ 'failover' ], [ qw(remove n2) ], [ 'remove' ], [ 'force-quorum' ],
    [ qw(events --after x) ], [ qw(events --after -1) ],
    [ qw(history x) ], [ qw(history 0) ], [ qw(pause --for ever) ],
    [ 'config' ], [ qw(config sit) ], [ qw(config set lease) ],
    [ qw(completion tcsh) ], [ qw(check --nagios --format json) ],
    [ qw(status --watch --format json) ], [ 'clone-standby' ],
    [ qw(clone-standby h:99999) ],
    [ 'clone-standby', $nowhere, '--name', 'x' x 40 ], [ qw(set loud) ],
    [ qw(help nonsense) ];

# --- Requests ------------------------------------------------------------------------

# raw(BYTES): what the agent answers to exactly these, as lines.
sub
raw
{
	my ($bytes) = @_;
	my $c = IO::Socket::UNIX->new(Peer => $socket) or return ();
	my $answer = '';

	local $SIG{PIPE} = 'IGNORE';
	$c->syswrite($bytes) if $bytes ne '';
	# Whoever hangs up after a whole request does not want the answer.
	shutdown $c, 1 if $bytes !~ /\n\z/;
	while (IO::Select->new($c)->can_read(60)) {
		last if !sysread $c, $answer, 65536, length $answer;
	}
	return split /\n/, $answer;
}

my %requests = (
	'half an object' => '{"v":1,"cmd":"pa',
	'no end of the line' => '{"v":1,"cmd":"pause","args":{}}',
	'an open brace' => "{\n",
	'an array' => "[]\n",
	'null' => "null\n",
	'an empty line' => "\n",
	'no version' => "{\"cmd\":\"pause\"}\n",
	'another version' => "{\"v\":2,\"cmd\":\"pause\"}\n",
	'no command' => "{\"v\":1}\n",
	'a command that is a number' => "{\"v\":1,\"cmd\":7}\n",
	'an unknown command' => "{\"v\":1,\"cmd\":\"drop\"}\n",
	'no UTF-8' => "{\"v\":1,\"cmd\":\"\xff\xfe\"}\n",
	'a NUL' => "{\"v\":1,\0\"cmd\":\"pause\"}\n",
	'a deep one' => '[' x 100000 . "\n",
	'a long one' => '{"v":1,"cmd":"' . 'x' x 300000 . "\"}\n",
);
for my $name (sort keys %requests) {
	my @lines = raw($requests{$name});
	my $result = @lines == 1 ? eval { decode_json($lines[0]) } : undef;

	is($result->{type}, 'result', "$name: one result") or
	    diag(explain(\@lines));
	is($result->{exit}, 64, '... usage');
	like($result->{text} // '', qr/^\S/, '... in words');
}
is_deeply([ raw('') ], [], 'nothing is asked: nothing is answered');

# Arguments of the wrong kind: refused, or taken as not given.
for my $cmd (qw(explain remove failover history config-set set check
    clone-standby)) {
	for my $args ('7', '[]', '{"node":7}', '{"node":["n2"]}',
	    '{"node":"n9","epoch":"x","set":[],"unset":{"a":1}}') {
		my @lines = raw("{\"v\":1,\"cmd\":\"$cmd\",\"args\":$args}\n");
		my $result = eval { decode_json($lines[-1] // '') } // {};

		is($result->{type}, 'result', "$cmd $args: a result");
	}
}

# --- Somebody else ----------------------------------------------------------------

subtest 'other users' => sub {
	# /run/failoverd can be reached by everybody; the directories here not.
	chmod 0711, $t->dir, $t->node($standby)->dir;
	my ($exit, $out, $err) = $t->run({}, 'runuser', '-u', 'nobody', '--',
	    $t->failoverctl, '-S', $socket, 'pause');

	is($exit, 77, 'another user: not permitted');
	ok(one_line($err), '... in a line') or diag($err);
	is($out, '', '... and nothing else');
	# As "adduser NAME users" does it: a further group, not the first.
	($exit, $out, $err) = $t->run({}, 'setpriv', '--reuid=nobody',
	    '--regid=nogroup', '--groups=users', $t->failoverctl, '-S',
	    $socket, 'jobs');
	is($exit, 0, 'a member of control_group') or diag($err);
	is(($t->node($standby)->ctl('init'))[0], 77, 'init does not run as root');
};

is(agreed(), $before, 'nothing was changed by any of it');
ok($t->wait_healthy(20), 'all is well');

done_testing;
