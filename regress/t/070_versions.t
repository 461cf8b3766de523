# 070: tests what differs between PostgreSQL versions, on an adopted server
# with the defaults of its own initdb: checksums, version-specific settings,
# files included by pg_hba.conf, and the replication slot of a node that is
# down. regress/matrix runs this test with each version.
#
# Group: operations
# With --all: every-version

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use JSON::PP;
use Test::More;

use FailoverdTest qw(slurp);

my $t = FailoverdTest->new;
my ($n1, $n2) = map { $t->bare_host($_) } qw(n1 n2);
my ($major) = sort { $b <=> $a } map { m{/(\d+)/bin} }
    glob '/usr/lib/postgresql/*/bin/postgres';
my $data = $n1->data_dir;

# Takes settings as [first version, last version, name, value], and returns the
# names and values of the settings that this PostgreSQL version has.
sub known
{
	return map { @$_[2, 3] }
	    grep { $_->[0] <= $major && $major <= ($_->[1] // $major) } @_;
}

my %users = known(
	[ 13, undef, idle_in_transaction_session_timeout => '1ms' ],
	[ 15, undef, wal_compression => 'pglz' ],
	[ 17, undef, summarize_wal => 'on' ],
	[ 18, undef, idle_replication_slot_timeout => '1s' ],
);
my %ours = known(
	[ 13, 15, promote_trigger_file => 'promote.now' ],
	[ 17, undef, sync_replication_slots => 'off' ],
	[ 17, undef, synchronized_standby_slots => 'failoverd_n2' ],
	[ 18, undef, idle_replication_slot_timeout => '1s' ],
);

sub must
{
	my ($exit, $out, $err) = $t->run({ timeout => 180, user => 1 }, @_);

	die "@_: exit $exit\n$out$err" if $exit != 0;
	return $out;
}

sub append
{
	my ($path, $text) = @_;

	open my $file, '>>', $path or die "$path: $!\n";
	print $file $text;
	close $file or die "$path: $!\n";
	chown +(getpwnam $t->{user})[2, 3], $path;
}

sub lets_in
{
	my ($node, $role) = @_;

	return ($t->run({}, "/usr/lib/postgresql/$major/bin/psql", '-Xw', '-h',
	    $node->run_dir, '-p', $node->pg_port, '-U', $role, '-d', 'postgres',
	    '-c', 'SELECT 1'))[0] == 0;
}

sub warnings_of
{
	return join "\n", map { $_->{text} } @{$t->agreed->{warnings}};
}

must("/usr/lib/postgresql/$major/bin/initdb", '--no-sync', '--locale=C',
    '--auth=reject', '-D', $data);
append("$data/postgresql.conf", join '', map { "$_ = '$users{$_}'\n" }
    sort keys %users);
unlink "$data/pg_hba.conf" or die "pg_hba.conf: $!\n";
append("$data/pg_hba.conf", "local all $t->{user} peer\n");
must("/usr/lib/postgresql/$major/bin/pg_ctl", '-D', $data, '-w', '-l',
    $n1->dir . '/plain.log', '-o', '-c port=' . $n1->pg_port
    . ' -c listen_addresses= -c unix_socket_directories=' . $n1->run_dir,
    'start');
$t->sql($n1->name, 'CREATE ROLE guest LOGIN', 'CREATE TABLE old AS SELECT 1 AS n');

subtest 'adopted and cloned' => sub {
	my $answer = decode_json(must($t->failoverctl, '-c', $n1->conf, 'init',
	    '--cluster', 'sandbox', '--node', 'n1', '--adopt', $data, '--yes',
	    '--format', 'json', $n1->place,
	    map { ('--set', "$_=$t->{settings}{$_}") }
	    sort keys %{$t->{settings}}));

	append($_->dir . '/authorized_keys',
	    "$answer->{data}{authorized_keys}\n") for $n1, $n2;
	my ($exit, $out, $err) = $t->ctl('clone-standby', $n2->ssh_target,
	    '--name', 'n2', '--data-dir', $n2->data_dir, $n2->place);
	is($exit, 0, 'a standby is made') or diag($out, $err);
	ok($t->wait_sync('n2'), 'commits wait for it');
	is($n2->answer('SELECT n FROM old'), 1, 'it has the data');
	is($n1->answer('SHOW data_checksums'), $major >= 18 ? 'on' : 'off',
	    'initdb makes checksums from 18 on');
	is($n2->answer('SHOW data_checksums'), 'on', 'a clone always has them');
	is($n2->answer('SHOW wal_log_hints'), 'on',
	    'a rewind does not depend on them');
} or die "no cluster\n";

subtest 'pg_hba.conf includes a file' => sub {
	my $before = slurp("$data/pg_hba.conf");

	ok(!lets_in($n1, 'guest'), 'a guest is not let in');
	append("$data/guests.conf", "local all guest trust\n");
	append("$data/pg_hba.conf", "include guests.conf\n");
	$t->sql($n1->name, 'SELECT pg_reload_conf()');
	if ($major >= 16) {
		ok($t->wait_until(sub { lets_in($n1, 'guest') }, 30,
		    'the guest'), 'from 16 on it is, by that file');
	} else {
		ok($t->wait_until(sub { warnings_of() =~
		    /line 2 of .*pg_hba\.conf" is invalid/ }, 30, 'a warning'),
		    'before 16 status names the line as an error');
	}
	truncate "$data/pg_hba.conf", length $before or die "truncate: $!\n";
	$t->sql($n1->name, 'SELECT pg_reload_conf()');
	ok($t->wait_until(sub { !lets_in($n1, 'guest') &&
	    warnings_of() !~ /pg_hba/ }, 30, 'the old rules'),
	    'without the line all is as before');
};

subtest 'ALTER SYSTEM, of what is ours in this version' => sub {
	my $files = 'SELECT name FROM pg_settings WHERE sourcefile ~ '
	    . "'auto.conf' UNION SELECT name FROM pg_file_settings WHERE "
	    . "sourcefile ~ 'auto.conf'";

	$ours{recovery_min_apply_delay} = '1h';
	for my $node ($n1, $n2) {
		$t->sql($node->name, (map { "ALTER SYSTEM SET $_ = '$ours{$_}'" }
		    sort keys %ours), 'SELECT pg_reload_conf()');
		ok($t->wait_until(sub { $node->answer($files) eq '' }, 30,
		    'the settings to be taken back'),
		    'is taken back on ' . $node->name) or
		    diag($node->answer($files));
	}
};

# A checkpoint invalidates the slots that have been idle for too long.
subtest 'the slot of a node that is away' => sub {
	my $incarnation = $n2->status->{incarnation};
	my $slot = "FROM pg_replication_slots WHERE slot_name = 'failoverd_n2'";

	$n2->kill9('host');
	ok($t->wait_until(sub { $n1->answer("SELECT NOT active" . ($major < 17 ?
	    '' : " AND inactive_since < now() - interval '2s'") . " $slot") eq
	    't' }, 30, 'an idle slot'), 'is idle');
	$t->sql($n1->name, 'CHECKPOINT');
	is($n1->answer("SELECT wal_status $slot"), 'reserved',
	    'and keeps its WAL');
	# Until the node is reported missing, the cluster still looks healthy
	# because of reports from before the kill.
	ok($t->wait_status(sub { $n2->status($_[0])->{state} eq 'unknown' }, 60,
	    'n2 to be missed'), 'the node is missed');
	$n2->start;
	ok($t->wait_status(sub { $n2->status($_[0])->{state} eq 'streaming' }, 60,
	    'n2 to stream') && $t->wait_sync('n2') && $t->wait_healthy,
	    'the node is back');
	is($n2->status->{incarnation}, $incarnation, 'without a new copy');
};

subtest 'the standby takes over' => sub {
	my ($exit, $out, $err) = $t->ctl('switchover', 'n2', '--yes');

	is($exit, 0, 'a switchover') or diag($out, $err);
	ok($t->wait_sync('n1'), 'the former primary follows');
	is($n2->psql('INSERT INTO old VALUES (2) RETURNING n'), 2,
	    'and acknowledges commits');
};

done_testing;
