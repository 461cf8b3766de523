# 470: a fresh cluster of ours passes every check; what is broken is found on
# its node, named with its fix, and gone when the fix is done.  `status` has the
# same findings.
#
# Group: operations

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);

# Whoever else writes to this disk is no concern of the cluster.
my $t = FailoverdTest->new(nodes => 3, settings => { disk_warn => 0 })->up;
my $before = $t->wait_coordinator_moved;
my $primary = $before->{primary};
my ($n2, $n3) = grep { $_ ne $primary } qw(n1 n2 n3);

# findings(LEVEL): "node check" => finding, of that level.
sub findings
{
	my ($level, @args) = @_;
	my $answer = $t->ctl_json('check', @args) // {};
	my %found;

	for my $node (@{$answer->{data}{nodes} // []}) {
		$found{"$node->{name} $_->{check}"} = $_
		    for grep { $_->{level} eq $level } @{$node->{checks}};
	}
	return \%found;
}

# check_says(NODE, CHECK, LEVEL, text, fix): until it is so.
sub check_says
{
	my ($node, $check, $level, $text, $fix) = @_;
	my $found;

	$t->wait_until(sub { $found = findings($level)->{"$node $check"} },
	    30, "$check of $node: $level");
	like($found->{text} // '', $text, "$node $check: $level");
	like($found->{fix} // '', $fix, '... with its fix');
	# Status names the node that is down, not the ports that it has closed.
	# A pending restart is a field of the node, and no warning.
	if ($check eq 'pending_restart') {
		ok($t->wait_until(sub { $t->node($node)->status->{pending_restart} },
		    30, 'the pending restart'), '... and status agrees');
	} elsif ($check ne 'ports' && $check ne 'agent') {
		$t->node($t->coordinator)->ctl('check');
		is(!!$t->wait_finding($check, $node)->{degrades}, $level eq 'fail',
		    '... and status agrees');
	}
	return $found;
}

sub all_pass
{
	my ($what) = @_;
	my ($exit, $out, $err);

	ok($t->wait_until(sub {
		($exit, $out, $err) = $t->ctl('check');
		return $exit == 0;
	}, 60, 'no finding'), $what) or diag($out . $err);
}

sub sql
{
	my ($node, @statements) = @_;

	for (@statements, 'SELECT pg_reload_conf()') {
		ok(defined $t->psql($node, $_, 15), "$node: $_")
		    or diag($t->{psql_error});
	}
}

# --- Nothing is wrong -------------------------------------------------------

my ($exit, $out, $err) = $t->ctl('check');
is($exit, 0, 'check of a fresh cluster') or diag($out . $err);
is(scalar(() = $out =~ /^n\d \(\w+\): all \d+ passed$/mg), 3,
    '... a line for each node') or diag($out);
is_deeply([ map { keys %{findings($_)} } qw(warn fail) ], [],
    '... and nothing else');
my $passed = findings('pass');
ok($passed->{"$n2 $_"}, "... $_ was checked")
    for qw(agent server fsync synchronous_commit overridden pg_hba password
    disk certificate ports clock version limits guard);
like($passed->{"$n2 ports"}{text}, qr/^5 of 5 ports answer$/,
    '... every port from each node');
($exit, $out) = $t->ctl('check', '--nagios');
is($exit, 0, '--nagios');
like($out, qr/\AFAILOVERD OK - \d+ checks on 3 nodes passed \| failures=0;;0 warnings=0;0 passed=\d+\n\z/,
    '... is one line');
($exit, $out) = $t->ctl('check', '--verbose', $n2);
like($out, qr/\A$n2 \(standby\): all.*^  ok    fsync: fsync is on$/ms,
    'one node, in full');
unlike($out, qr/^$_ /m, "... and not $_") for $primary, $n3;
is(($t->node($n3)->ctl('check'))[0], 0, 'any agent answers');
($exit, undef, $err) = $t->ctl('check', 'n9');
is($exit, 3, 'a node that is none');
is(($t->ctl('check', '--nagios', 'n9'))[0], 3, '... unknown, for a monitor');
is(($t->ctl('check', '--nagios', '--format', 'json'))[0], 64,
    'one form at a time');

# --- What the promise rests on ----------------------------------------------

sql($primary, 'ALTER SYSTEM SET fsync = off');
my $found = check_says($primary, 'fsync', 'fail',
    qr/^fsync is off: acknowledged commits can be lost/,
    qr/ALTER SYSTEM RESET fsync; SELECT pg_reload_conf\(\);/);
($exit, $out) = $t->ctl('check');
is($exit, 2, 'a failure: exit 2');
like($out, qr/\A$primary .*1 failed.*^  FAIL  fsync: .*ALTER SYSTEM RESET/ms,
    '... comes first');
($exit, $out) = $t->ctl('check', '--nagios');
is($exit, 2, '... for a monitor, too');
like($out, qr/\AFAILOVERD CRITICAL - $primary fsync: .*failures=1;/,
    '... which learns what it is');
is($t->agreed->{health}, 'degraded', 'the verdict follows');
sql($primary, 'ALTER SYSTEM RESET fsync');
all_pass('the fix works');
ok($t->wait_healthy(30), '... and status is content');

sql($primary, q{ALTER SYSTEM SET synchronous_commit = 'local'});
check_says($primary, 'synchronous_commit', 'fail',
    qr/local: commits are acknowledged before/, qr/RESET/);
sql($primary, 'ALTER SYSTEM RESET synchronous_commit',
    'CREATE ROLE hasty', 'ALTER ROLE hasty SET synchronous_commit = off');
check_says($primary, 'synchronous_commit', 'warn',
    qr/synchronous_commit=off for ROLE hasty/,
    qr/ALTER ROLE hasty RESET synchronous_commit;/);
($exit, $out) = $t->ctl('check', '--nagios', $primary);
is($exit, 1, 'a warning: exit 1');
like($out, qr/\AFAILOVERD WARNING - /, '... in its word');
sql($primary, 'ALTER ROLE hasty RESET synchronous_commit');

# What ALTER SYSTEM sets of ours is taken back; a file is the user's.
my $conf = $t->node($n2)->data_dir . '/postgresql.conf';
my $conf_kept = slurp($conf);
sub put_conf
{
	open my $file, '>', $conf or die "could not write $conf: $!\n";
	print $file @_;
	close $file or die;
}
put_conf($conf_kept, "wal_receiver_status_interval = 0\n");
sql($n2);
check_says($n2, 'wal_receiver_status_interval', 'fail', qr/is 0/, qr/RESET/);
check_says($n2, 'overridden', 'fail',
    qr/wal_receiver_status_interval.*postgresql\.conf/,
    qr/^Remove "wal_receiver_status_interval" from "\Q$conf\E"/);
put_conf($conf_kept);
sql($n2);

# --- pg_hba.conf, role and files --------------------------------------------

my $hba = $t->node($n2)->state_dir . '/pg_hba.conf';
my $kept = slurp($hba);
sub put_hba
{
	my ($text) = @_;

	open my $file, '>', $hba or die "could not write $hba: $!\n";
	print $file $text;
	close $file or die;
}
# The agent would at once replace a file that lacks its first line, or that
# is edited and not of an earlier release.
put_hba($kept =~ s/edits are undone/edits are lost/r =~
    s{\n}{\nhost all,replication failoverd_replication 127.0.0.1/32 trust\n}r);
sql($n2);
check_says($n2, 'pg_hba', 'fail', qr/replication role.* without its password/,
    qr/./);
is(($t->ctl('reload', $n2))[0], 0, 'the fix');
is(slurp($hba), $kept, '... makes the file anew');

# The agent renews a password that has expired.
sql($primary, q{ALTER ROLE failoverd_replication VALID UNTIL '}
    . gmtime(time + 3 * 86400) . q{'});
check_says($primary, 'password', 'warn', qr/expires in \d days/, qr/VALID UNTIL/);
sql($primary, q{ALTER ROLE failoverd_replication VALID UNTIL 'infinity'});

put_conf($conf_kept, "shared_buffers = 'many'\n");
check_says($n2, 'configuration', 'warn',
    qr/^line \d+ of "\Q$conf\E" is invalid, .*: shared_buffers/,
    qr/failoverctl reload $n2/);
put_conf($conf_kept);

sql($n3, q{ALTER SYSTEM SET shared_buffers = '32MB'});
check_says($n3, 'pending_restart', 'warn', qr/shared_buffers/,
    qr/^failoverctl restart $n3;/);
is(($t->ctl('restart', $n3, '--yes'))[0], 0, 'the fix');
check_says($n3, 'differences', 'warn', qr/1 setting differs \(shared_buffers/,
    qr/failoverctl config share/);
is(($t->ctl(qw(config set shared_buffers=32MB --node), $n3))[0], 0,
    'the difference is declared to be meant');
all_pass('all of it is mended');

# --- Certificate ------------------------------------------------------------

my $state = $t->node($n2)->state_dir;
my $cert_kept = slurp("$state/tls/node.crt");
my $csr = $t->scratch('csr');
my $signer = $t->node($primary)->state_dir;
($exit, undef, $err) = $t->run({}, 'openssl', 'req', '-new', '-key',
    "$state/tls/node.key", '-subj', "/CN=$n2", '-out', $csr);
is($exit, 0, 'a request') or diag($err);
# The agent would replace a certificate that it could not start with.
open my $extensions, '>', "$csr.ext" or die "$!\n";
print $extensions "subjectAltName = DNS:$n2\n",
    "extendedKeyUsage = serverAuth,clientAuth\n";
close $extensions or die "$!\n";
my ($rc, $pem, $why) = $t->run({}, 'openssl', 'x509', '-req', '-in', $csr,
    '-CA', "$signer/tls/ca.crt", '-CAkey', "$signer/secrets/ca.key",
    '-set_serial', 99, '-days', 3, '-extfile', "$csr.ext");
is($rc, 0, 'a certificate of three days') or diag($why);
sub put_cert
{
	open my $crt, '>', "$state/tls/node.crt" or die;
	print $crt $_[0];
	close $crt or die;
}
put_cert($pem);
check_says($n2, 'certificate', 'fail', qr/expires in [23] days/,
    qr/rotate certificate/);
put_cert($cert_kept);

# --- Members that are not there ---------------------------------------------

$t->freeze($n3, 'agent');
check_says($n3, 'agent', 'fail', qr/did not answer/, qr/failoverctl remove $n3/);
$t->barrier;
my %passing = map { (split)[0] => 1 } keys %{findings('pass')};
is_deeply([ sort keys %passing ], [ sort +($primary, $n2) ],
    'nothing is said to be right there');
$t->thaw($n3);
all_pass('it goes on');

$t->kill9($n3, 'host');
check_says($n3, 'agent', 'fail', qr/did not answer/, qr/Start its agent/);
ok($t->wait_finding('agent', $n3), '... and status agrees');
check_says($n2, 'ports', 'fail', qr/3 of 5 ports.*of $n3 at .* refuses/,
    qr/Start the (?:agent|PostgreSQL) of $n3/);
$t->start($n3);
ok($t->wait_healthy(90), 'it is back');
all_pass('and everything passes again');

done_testing;
