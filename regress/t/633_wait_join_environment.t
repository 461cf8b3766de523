# 633: a script sets up a node with join and wait, and an agent runs from the
# environment alone.
#
# Group: deploy

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);

my $t = FailoverdTest->new(nodes => 1)->up;
my ($n1, $n2, $w1) = ($t->node('n1'), map { $t->bare_host($_) } qw(n2 w1));
my $secret = 'c2VjcmV0IG9mIHRoZSB0ZXN0IDYzMw';
my $failoverd = $t->bin_dir . '/failoverd';
my %env = (FAILOVERD_CONFIG => $n2->conf);
my @place = ($n2->place, '--data-dir', $n2->data_dir);

sub run
{
	my (@argv) = @_;
	my ($exit, @text) = $t->run({ user => 1, env => \%env }, @argv);

	return "$exit @text" =~ s/\s+/ /gr;
}

sub ctl { my (@args) = @_; return run($t->failoverctl, @args) }

sub token { my (@args) = @_; return ($t->ctl('invite', @args))[1] }

# --- wait and join ----------------------------------------------------------

like(ctl('wait', 'soon'), qr/^64 /, 'an unknown condition');
like(ctl(qw(wait --timeout 1)), qr/^1 .*gave up.*failoverd\.conf/,
    'wait outlasts a missing file, and names it');
like(ctl('-c', $n1->conf, 'wait', $_), qr/^0 /, "a primary: $_") for qw(primary ready);
like(ctl('-c', $n1->conf, qw(wait streaming --no-wait)), qr/^1 .*n1 is a primary/,
    'it does not stream');

{
	local $env{FAILOVERD_PEERS} = '127.0.0.1:' . $n1->agent_port;

	like(ctl(qw(init --cluster sandbox --node n2), @place),
	    qr/^3 .*already runs/, 'init asks the peers of the environment');
}

my $token = token('n2');
like(ctl('join', substr($token, 0, 60)), qr/^64 .*damaged/, 'half a token');
like(ctl('join', $token, @place, qw(--conf postgresql.bin_dir=/nonexistent)),
    qr/^4 .*is not installed/, 'a host that is not ready');
ok(!-e $n2->conf, 'nothing was created');
$n1->freeze('agent');
like(ctl('join', $token, @place, qw(--timeout 1)), qr/^4 .*stopped waiting/,
    '--timeout ends the wait for a silent cluster');
like(run('sh', '-c', '"$@" & until pgrep -P $! || ! kill -0 $!; do :; done; '
    . 'tr "\0" " " </proc/$!/cmdline; wait', 'sh', $t->failoverctl, 'join', $token, @place,
    qw(--timeout 3)), qr/ join x{100,} /, 'other users do not see the token meanwhile');
$n1->thaw;
like(ctl('join', $token, @place, '--verify', '--max-rate', '900 MB'),
    qr/^0 n2 is a member/, 'join') or die "there is no standby\n";
like(ctl('wait', $_), qr/^0 /, "a standby: $_") for qw(streaming ready primary);

like(run('sh', '-c', 'echo "$0" | "$@"', token(qw(w1 --witness)), $t->failoverctl,
    '-c', $w1->conf, qw(--format json join -),
    map { s/^http=.*/log_level=info/r } $w1->witness_place), qr/^0 \{/,
    'a witness, with the token on standard input');
my ($http) = slurp($n1->conf) =~ /^(http = .*)/m;
like(slurp($w1->conf), qr/^\Q$http\E/m, 'it inherits http');
like(ctl('-c', $w1->conf, qw(wait ready)), qr/^0 /, 'it is ready');
like(ctl('-c', $w1->conf, qw(wait streaming)), qr/^3 /, 'and will never stream');

# --- No file ----------------------------------------------------------------

$n2->stop('agent');
$t->wait_until(sub { !$n2->pids('agent') }, 60, 'the agent to stop');
like(ctl(qw(wait ready --no-wait)), qr/^1 /, 'a stopped node is not ready');
for ($n2->keys_of_place, slurp($n2->conf) =~ /^(cluster = ".*")/m) {
	my ($key, $value) = split /\s*=\s*/, $_, 2;

	$env{'FAILOVERD_' . uc($key =~ tr/./_/r)} = $value;
}
$env{FAILOVERD_POSTGRESQL_DATA_DIR} = $n2->data_dir;
$env{FAILOVERD_JOIN_SECRET} = "$secret\r\n";
$env{FAILOVERD_PEERS} = join ' ', map { '127.0.0.1:' . $_->agent_port } $n1, $n2, $w1;
unlink $n2->conf or die "could not remove the file: $!\n";

for ([ JOIN_SECRET => 'hunter2', qr/too short.*urandom/ ],
    [ PERS => 'a', qr/FAILOVERD_PERS.*FAILOVERD_PEERS/ ],
    [ POSTGRESQL_DATA_DIR => '/proc/data', qr/data_dir.*cannot write/ ]) {
	my ($name, $value, $message) = @$_;
	local $env{FAILOVERD_STATE_DIR} = $n2->dir . '/new';
	local $env{"FAILOVERD_$name"} = $value;

	like(run($failoverd), qr/^78 .*$message/, "a new machine with a bad $name");
	ok(!-e $env{FAILOVERD_STATE_DIR}, 'nothing was created');
}

my $log = $n2->state_dir . '/failoverd.log';
$env{FAILOVERD_PERS} = 'a';
like(run('sh', '-c', '"$1" wait streaming & setsid -f "$2" >>"$0" 2>&1; wait $!',
    $log, $t->failoverctl, $failoverd), qr/^0 /,
    'the member starts without a file and without its name');
like(slurp($log), qr/warning: .*FAILOVERD_PERS/, 'and warns of the variable');
like(ctl('agent-restart'), qr/^0 /, 'the agent replaces itself');
like(ctl('wait'), qr/^0 /, 'the cluster is healthy');

my $agent = $t->ask_agent($n2, 'ping', 60)->{pid};
my ($postmaster) = slurp($n2->data_dir . '/postmaster.pid') =~ /^(\d+)/;
my ($guard) = slurp("/proc/$postmaster/status") =~ /^PPid:\s*(\d+)/m;
like(slurp("/proc/$agent/environ"), qr/$secret/, 'it still has the secret');
like(slurp("/proc/$guard/environ"), qr/\A(?!.*$secret).*FAILOVERD_PEERS/s,
    'its children have all but that');
like(ctl(qw(--format json support-bundle -o), $n2->run_dir . '/bundle.tar'),
    qr/^0 .*"missing": ?\[\]/, 'a support bundle has nodes with and without it');
like(run('grep', '-rlF', $secret, $n2->state_dir, $n2->run_dir), qr/^1 /,
    'no file has it');

done_testing();
