# 330: every secret is changed under load while a node is away; a node joins by
# a token; and no secret is anywhere to be found but in its file.
#
# Group: operations

use strict;
use warnings;

use Digest::SHA qw(sha256);
use FindBin;
use lib "$FindBin::Bin/lib";
use POSIX ();
use MIME::Base64 qw(decode_base64url encode_base64url);
use Test::More;

use FailoverdTest qw(one_line slurp tree);

my $t = FailoverdTest->new(nodes => 3)->up;
my ($n1, $n2, $n3) = map { $t->node($_) } qw(n1 n2 n3);
my %files = (
	password => [ 'secrets/replication_password' ],
	ssh => [ 'secrets/ssh_key', 'secrets/ssh_key.pub' ],
	ca => [ 'secrets/ca.key', 'secrets/ca.crt' ],
);
my $secrets = $t->{secrets};	# which looks for them by itself, too

sub secret { return slurp($_[0]->state_dir . "/$_[1]") }

sub
rotate
{
	my (@what) = @_;
	my ($exit, $out, $err) = $t->ctl('rotate', @what);

	$secrets->learn;
	is($exit, 0, "rotate @what") or diag($out, $err);
	is_deeply([ $secrets->in_processes ], [], 'no process shows a secret');
	is_deeply([ $secrets->in_text('the answer', $out . $err) ], [],
	    'nor does the answer');
	return $out;
}

sub
events
{
	return map { $_->{text} }
	    @{$t->ctl_json('events')->{data}{events} // []};
}

$t->wait_coordinator_moved;
$secrets->learn;
my %before = map { my $kind = $_;
    ($kind => secret($n1, $files{$kind}[0])) } keys %files;
my %key = map { $_->name => secret($_, 'tls/node.key') } $n1, $n2;
my $ledger = $t->ledger;
ok($ledger->wait_more(20, 30), 'a client writes');

# --- One node is away -----------------------------------------------------

$n3->kill9('host');
$t->barrier;
ok($t->wait_sync('n2'), 'commits wait for n2 alone');
my $since = () = $ledger->rows;
my $epoch = $t->agreed->{epoch};

rotate('replication-password');
ok($t->wait_until(sub {
	my $password = secret($n2, 'secrets/replication_password');
	return $password ne $before{password} && index(secret($n2,
	    'secrets/replication.pgpass'), $password) >= 0;
}, 30, 'n2 to use the new password'), 'n2 has it and uses it');

# Who is let in by sshd: the key alone.
sub
let_in
{
	my ($node) = @_;

	return join ' ', slurp($node->dir . '/authorized_keys') =~
	    /^restrict,.*command="\S+ --target" ssh-ed25519 (\S+) /mg;
}

is(let_in($_), let_in($n1), $_->name . ' lets the old SSH key in')
    for $n1, $n2, $n3;
my $old_key = let_in($n1);
like($old_key, qr/\AAAAA\S+\z/, '... and no other');
my $line = rotate('ssh-key');
my ($new_key) = $line =~
    /^  restrict,.*command="\S+ --target" ssh-ed25519 (\S+) /m;
ok($new_key && $new_key ne $old_key, 'the line for hosts yet to join');
ok($t->wait_until(sub { let_in($n1) eq $new_key && let_in($n2) eq $new_key },
    20, 'the new SSH key'), 'both let the new one in, and that alone');
is(let_in($n3), $old_key, 'n3 is away');
rotate('ca');
ok($t->wait_until(sub {
	my ($exit) = $t->run({}, qw(openssl verify -CAfile),
	    $n2->state_dir . '/secrets/ca.crt',
	    $n2->state_dir . '/tls/node.crt');
	return $exit == 0;
}, 30, 'a certificate of the new CA'), 'n2 has a certificate of the new CA');
# In a place where keys are at home.
my $kept = $t->scratch('state');
mkdir $_ or die "$_: $!" for $kept, "$kept/tls";
for my $file (qw(tls/node.key tls/node.crt)) {
	open my $out, '>', "$kept/$file" or die "$kept/$file: $!";
	print $out secret($n2, $file);
	close $out or die;
}
rotate('certificate', $_) for qw(n1 n2);
$t->barrier;
isnt(secret($_, 'tls/node.key'), $key{$_->name}, $_->name . ' has a new key')
    for $n1, $n2;
for my $kind (sort keys %files) {
	isnt(secret($n1, $_), '', "n1 has $_") for @{$files{$kind}};
	isnt(secret($n1, $files{$kind}[0]), $before{$kind}, 'another one');
	is(secret($n2, $_), secret($n1, $_), 'n2 the same')
	    for @{$files{$kind}};
}
is(scalar(grep { /CA is no longer trusted/ } events()), 0,
    'the old CA is trusted, for the sake of n3');

# --- It is back -----------------------------------------------------------

$n3->start;
ok($t->wait_healthy(90), 'n3 is back');
ok($t->wait_until(sub {
	!grep { secret($n3, $_) ne secret($n1, $_) } map { @$_ } values %files
}, 60, 'the secrets of n3'), 'it has got every new secret');
is(let_in($n3), $new_key, 'and its sshd lets the new key in');
ok($t->wait_until(sub { grep { /CA is no longer trusted/ } events() }, 60,
    'the end of the old CA'), 'and a certificate: the old CA is over');
$t->barrier;
for my $node ($n1, $n2, $n3) {
	my ($exit, $out, $err) = $t->run({}, qw(openssl verify -CAfile),
	    $node->state_dir . '/secrets/ca.crt',
	    $node->state_dir . '/tls/node.crt');
	is($exit, 0, $node->name . "'s is of the new one") or
	    diag($out, $err);
}
is_deeply([ map { scalar(() = secret($_, 'tls/ca.crt') =~ /BEGIN/g) }
    $n1, $n2, $n3 ], [ 1, 1, 1 ], 'which each of them trusts alone');

# --- The key that n2 had --------------------------------------------------

# As the first to come, before n3 has heard anything of the others.
{
	my $hello = ($ENV{FAILOVERD_BUILD} // '.')
	    . '/obj/regress/t/peer_hello';
	my (undef, $frame) = $t->run({}, $hello, 'n2', 'sandbox');
	my $said = $t->scratch('said');

	open my $out, '>:raw', $said or die "$said: $!";
	print $out $frame;
	close $out or die;
	$n3->kill9('agent');
	$n3->start;
	my $heard = $t->wait_until(sub {
		my (undef, $bytes) = $t->run({ timeout => 10, stdin => $said },
		    qw(openssl s_client -brief -quiet -connect),
		    "127.0.0.1:$n3->{agent_port}", '-cert',
		    "$kept/tls/node.crt", '-key', "$kept/tls/node.key");
		return $bytes;
	}, 30, 'an answer of n3') // '';
	is((unpack 'N C', $heard)[1], 2, 'it is refused at once');
	like($heard, qr/key of "n2" is not the one pinned/, '... with the '
	    . 'reason');
	ok($t->wait_healthy(60), 'the cluster is well');
}

# --- Past its date --------------------------------------------------------

# Of the cluster's CA, for the key of n3, and over since yesterday.
{
	my $state = $n3->state_dir;
	my $dir = $t->scratch('signer');
	my $date = sub { POSIX::strftime('%Y%m%d%H%M%SZ',
	    gmtime time + 86400 * $_[0]) };

	mkdir $dir or die "$dir: $!";
	open my $file, '>', "$dir/conf" or die;
	print $file <<"END";
[ca]
default_ca = own
[own]
database = $dir/index
new_certs_dir = $dir
serial = $dir/serial
default_md = default
policy = any
x509_extensions = node
[any]
commonName = supplied
[node]
subjectAltName = DNS:n3
extendedKeyUsage = serverAuth,clientAuth
END
	close $file;
	open $file, '>', "$dir/index" or die;
	my ($exit, $out, $err) = $t->run({}, qw(openssl req -new -subj /CN=n3
	    -key), "$state/tls/node.key", '-out', "$dir/csr");
	is($exit, 0, 'a request') or diag($err);
	($exit, $out, $err) = $t->run({}, qw(openssl ca -batch -notext
	    -create_serial -config), "$dir/conf", '-in', "$dir/csr", '-out',
	    "$dir/crt", '-cert', "$state/secrets/ca.crt", '-keyfile',
	    "$state/secrets/ca.key", '-startdate', $date->(-700), '-enddate',
	    $date->(-1));
	is($exit, 0, 'a certificate of the past') or diag($err);
	my $old = slurp("$dir/crt");
	open $file, '>', "$state/tls/node.crt" or die;
	print $file $old;
	close $file or die;
	($exit, $out, $err) = $t->ctl('agent-restart', 'n3');
	is($exit, 0, 'n3 uses it') or diag($err);
	ok($t->wait_until(sub {
		my $crt = slurp("$state/tls/node.crt");
		return $crt ne '' && $crt ne $old;
	}, 60, 'another certificate'), 'it gets another one by itself');
	ok($t->wait_until(sub { grep { /n3 has a new certificate/ } events() },
	    30, 'the event'), 'which is an event');
	is(scalar(grep { /certificate of n3 is not valid according to the clock/ }
	    events()), 1, 'and so is that its links were kept');
	ok($t->wait_healthy(60), 'the cluster is well');
}

ok($ledger->wait_more(20, 60), 'the client goes on');
my @rows = $ledger->rows;
is_deeply([ map { "$_->{n} $_->{result}" } grep { $_->{result} ne 'ok' }
    @rows[$since .. $#rows] ], [], 'no commit has failed');
is($t->agreed->{epoch}, $epoch, 'nor was there a failover');

# --- What is refused ------------------------------------------------------

for my $case ([ qr/cannot rotate "passwords"/, 'passwords' ],
    [ qr/is the same on every node/, 'ssh-key', 'n2' ],
    [ qr/"n9" is not a member/, 'certificate', 'n9' ]) {
	my ($pattern, @args) = @$case;
	my ($exit, $out, $err) = $t->ctl('rotate', @args);

	is($exit, 3, "rotate @args is refused");
	ok(one_line($err) && $err =~ $pattern, 'in one line') or diag($err);
}

# --- A node that joins by a token -----------------------------------------

my $n4 = $t->bare_host('n4');

sub
join_with
{
	my ($token, @words) = @_;

	return $t->join_with_token($n4, $token, 'postgresql.data_dir='
	    . $n4->data_dir, @words);
}

# As of two hours ago, with the right sum at its end.
sub
make_older
{
	my $bytes = decode_base64url($_[0] =~ s/^failoverd-//r);
	my $at = 1 + 2 + unpack('x n', $bytes);

	$at += 2 + unpack("x$at n", $bytes) + 1;
	substr $bytes, $at, 8, pack 'Q>', time - 7200;
	substr $bytes, -4, 4, substr sha256(substr $bytes, 0, -4), 0, 4;
	return 'failoverd-' . encode_base64url($bytes);
}

my ($invited, $token, $note) = $t->ctl('invite', 'n4');
is($invited, 0, 'invite') or diag($token, $note);
chomp $token;
like($token, qr/\Afailoverd-[\w-]+\z/, 'the token alone is on stdout');
like($note, qr/echo TOKEN \| failoverctl join -/, 'and what to do');
$secrets->learn->{$token} = 'the token';

sub
token_refused
{
	my ($what, $given, $pattern) = @_;
	my $files = tree($n4->dir);
	my ($exit, $out, $err) = join_with($given);

	is($exit, 1, "$what: refused");
	ok(one_line($err) && $err =~ $pattern, 'in one line') or diag($err);
	is(tree($n4->dir), $files, 'nothing was touched');
}

token_refused('half a token', substr($token, 0, 90), qr/copied incompletely/);
token_refused('an old one', make_older($token), qr/expired \d+ minutes ago/);
{
	my $bytes = decode_base64url($token =~ s/^failoverd-//r);
	my ($secret) = $bytes =~ /([\w-]{43})/;

	substr $bytes, index($bytes, $secret), 1, $secret =~ /^A/ ? 'B' : 'A';
	substr $bytes, -4, 4, substr sha256(substr $bytes, 0, -4), 0, 4;
	token_refused('another secret',
	    'failoverd-' . encode_base64url($bytes),
	    qr/does not know this token/);
}

my ($no_way, undef, $why) = join_with($token, '--max-rate', 'much');
is($no_way, 1, 'a copy that cannot be');
like($why, qr/--max-rate must be/, '... is refused before anything is done')
    or diag($why);
my $wal = $n4->dir . '/wal';
my ($joined, $said, $told) = join_with($token, '--wal-dir', $wal, '--source',
    'n2', '--max-rate', '500M');
is($joined, 0, 'n4 joins without SSH') or diag($said, $told);
like($said, qr/^n4 is a member of cluster/, 'it says so');
my $four = $t->wait_status(sub {
	my $node = $n4->status($_[0]);
	return $node && ($node->{state} // '') eq 'streaming';
}, 60, 'n4 streaming');
ok($four, 'and streams');
is(readlink $n4->data_dir . '/pg_wal', $wal, 'its WAL is where it was told');
like(slurp($n4->state_dir . '/failoverd.log'), qr/copying from n2/,
    'it was copied from the node that was named');
is_deeply([ $secrets->in_text('what was said',
    $told . $said) ], [],
    'no secret was said');
{
	my ($exit, $out, $err) = join_with($token);

	is($exit, 1, 'the same token again: refused');
	like($err, qr/does not know this token: .*used/, 'it was used')
	    or diag($err);
	is($n4->status($t->barrier)->{state}, 'streaming', 'n4 does not mind');
}

# --- Nowhere else ---------------------------------------------------------

subtest 'no secret is anywhere but in its file' => sub {
	cmp_ok(scalar keys %{$secrets->learn}, '>=', 15, 'they are many');
	my $bundle = $t->scratch('bundle.tar');
	my ($exit, undef, $err) = $n1->ctl('support-bundle', '--output',
	    $bundle);
	is($exit, 0, 'a support bundle') or diag($err);
	cmp_ok(-s $bundle, '>', 10000, '... with something in it');
	# What these say is searched as it comes.
	for (map { [ split ' ' ] } 'status', 'events', 'history', 'jobs',
	    'explain', 'check', 'config show') {
		my (undef, $out) = $t->ctl('--format', 'json', @$_);
		ok(length $out > 0, "JSON of @$_");
	}
	cmp_ok($secrets->search, '>', 40, 'many files are searched');
	is_deeply([ Secrets::found() ], [], 'nothing is found');
	# It would be.
	my $file = $t->scratch('planted');
	open my $out, '>', $file or die "$file: $!";
	print $out 'x' x 5000000, (keys %{$secrets->learn})[0];
	close $out or die;
	is(scalar(() = $secrets->in_file($file)), 1, 'unless it is there');
	unlink $file;
};

$ledger->stop;
is_deeply([ $ledger->lost($t->primary) ], [], 'no acknowledged row is lost');
done_testing;
