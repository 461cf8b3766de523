# 056: a real pgBackRest: WAL goes to its archive and comes back from there, a
# standby is made from its backup, and so is another cluster.
#
# Group: backup
# Needs: pgbackrest

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use JSON::PP;
use Test::More;

use FailoverdTest qw(one_line slurp);

my $t = FailoverdTest->new(nodes => 1)->up;
my $n1 = $t->node('n1');
my $conf = $t->scratch('pgbackrest.conf');
my $script = $t->scratch('restore');
my $tool = "pgbackrest --config=$conf --stanza=x";

sub
write_file
{
	my ($path, $mode, $text) = @_;

	open my $file, '>', $path or die "$path: $!\n";
	print $file $text;
	close $file or die "$path: $!\n";
	chmod $mode, $path;
}

sub
by_user
{
	my ($timeout, @argv) = @_;
	my ($exit, $out, $err) = $t->run({ timeout => $timeout },
	    $t->as_user(@argv));

	diag("@argv: exit $exit\n$out$err") if $exit != 0;
	return $exit == 0;
}

sub
log_of
{
	my ($node) = @_;

	return slurp($node->state_dir . '/failoverd.log');
}

sub
incarnation
{
	my ($node) = @_;

	return ($node->status // {})->{incarnation} //
	    die $node->name . " has no incarnation\n";
}

chown +(getpwnam $t->{user})[2, 3], $t->{scratch} if $> == 0;
write_file($conf, 0644, <<"END");
[global]
repo1-path=$t->{scratch}/repo
log-path=$t->{scratch}
lock-path=$t->{scratch}/lock
log-level-file=off
log-level-console=warn
compress-type=none
start-fast=y
[x]
pg1-path=@{[$n1->data_dir]}
pg1-port=@{[$n1->pg_port]}
pg1-socket-path=@{[$n1->run_dir]}
pg1-user=$t->{user}
END
write_file($script, 0755, <<"END");
#!/bin/sh
cat > "\$PGDATA.order"
test ! -e $script.broken || { echo no backup today; exit 1; }
exec $tool --pg1-path="\$PGDATA" restore
END

my %setting = (
	archive_command => $t->bin_dir . '/failoverd-archive '
	    . "-c \"\$PWD/../failoverd.conf\" -- $tool --pg1-path=\"\$PWD\" "
	    . 'archive-push "%p"',
	restore_command => "$tool --pg1-path=\"\$PWD\" archive-get %f \"%p\"",
	clone_command => $script,
);

# archive_mode takes a start.
ok(defined $n1->psql('ALTER SYSTEM SET archive_mode = on'), 'archive_mode');
$n1->kill9('postmaster');
ok($t->wait_until(sub { ($n1->psql('SHOW archive_mode') // '') eq 'on' }, 60,
    'a start'), 'PostgreSQL archives');
ok($t->wait_until(sub { ($n1->in_recovery // '') eq 'f' }, 60, 'a primary'),
    'and is primary');

subtest 'settings' => sub {
	my ($exit, $out, $err) = $t->ctl('config', 'set',
	    'restore_command=cp /a/%d %p');
	is($exit, 3, 'what PostgreSQL would not take is refused');
	ok(one_line($err), 'in one line') or diag($err);
	($exit, $out, $err) = $t->ctl('config', 'set', map {
	    "$_=$setting{$_}" } sort keys %setting);
	is($exit, 0, 'the three are set') or diag($out, $err);
	(undef, $out) = $t->ctl('config', 'diff');
	like($out, qr/^restore_command = pgbackrest/m, 'and shown');
	ok($t->wait_until(sub {
		($n1->psql('SHOW failoverd.archive_command') // '') eq
		    $setting{archive_command}
	}, 60, 'the archive_command'), 'archive_command is in force');
	is($n1->psql('SHOW restore_command'), '',
	    'restore_command is not: nobody needs it');
};

# None of this may stay live in another cluster that is made from the backup.
ok(defined $n1->psql($_), $_) for 'CREATE EXTENSION postgres_fdw',
    'CREATE SERVER other FOREIGN DATA WRAPPER postgres_fdw',
    "CREATE SUBSCRIPTION feed CONNECTION 'host=$t->{scratch}' PUBLICATION p "
    . 'WITH (connect = false)', 'ALTER SUBSCRIPTION feed ENABLE';
write_file($n1->data_dir . '/postgresql.conf', 0600,
    "archive_command = 'cp %p $t->{scratch}/'\n"
    . slurp($n1->data_dir . '/postgresql.conf') =~ s/^archive_command.*//mgr);

ok(by_user(60, split(' ', $tool), 'stanza-create'), 'a stanza');
ok(by_user(120, split(' ', $tool), 'backup', '--type=full'), 'a backup');
$t->create_ledger;
ok(defined $n1->psql('INSERT INTO ledger VALUES (1)', 20),
    'a row that is not in it');

my $n2 = $t->bare_host('n2');
subtest 'a standby from the backup' => sub {
	my ($exit, $out, $err) = $t->ctl('clone-standby', $n2->ssh_target,
	    '--name', 'n2', '--data-dir', $n2->data_dir, $n2->place,
	    '--source', 'command');

	is($exit, 0, 'cloned') or diag($out, $err);
	my $order = eval { decode_json(slurp($n2->data_dir . '.order')) } // {};
	is($order->{purpose}, 'clone', 'the command was told what for');
	is($order->{primary}{port}, $n1->pg_port, '... and who is primary');
	ok($t->wait_until(sub {
		($n2->psql('SELECT count(*) FROM ledger') // '') eq '1'
	}, 60, 'the row'), 'it has the row');
	ok($t->wait_until(sub {
		($n2->psql('SHOW restore_command') // 'x') eq ''
	}, 60, 'an empty restore_command'), 'it streams, and needs no archive');
	unlike(slurp($n2->data_dir . '/postgresql.auto.conf'),
	    qr/restore_command/, 'what the tool had set is gone');
};

subtest 'a standby that lost its slot' => sub {
	my $was = incarnation($n2);
	my $last = $n1->psql('SELECT pg_walfile_name(pg_current_wal_lsn())');

	ok(defined $n1->psql($_, 20), $_)
	    for "ALTER SYSTEM SET max_slot_wal_keep_size = '32MB'",
	    'ALTER SYSTEM SET wal_keep_size = 0', 'SELECT pg_reload_conf()';
	$n2->kill9('host');
	ok($t->wait_until(sub {
		$n1->psql("SELECT pg_logical_emit_message(false, 'x', "
		    . "repeat('x', 17000000))", 30);
		$n1->psql('SELECT pg_switch_wal()', 20);
		$n1->psql('CHECKPOINT', 30);
		return ($n1->psql('SELECT min(name) FROM pg_ls_waldir() '
		    . "WHERE name ~ '^[0-9A-F]{24}\$'", 20) // '') gt $last;
	}, 90, 'WAL to be removed'), 'the WAL that it needs is gone');
	ok(defined $n1->psql('INSERT INTO ledger VALUES (2)', 20), 'a row');
	$n2->start;
	ok($t->wait_fresh_status(sub {
		return ($n2->status($_[0])->{state} // '') eq 'streaming';
	}, 90, 'n2 streaming'), 'it streams again');
	ok($t->wait_until(sub {
		($n2->psql('SELECT count(*) FROM ledger') // '') eq '2'
	}, 60, 'the row'), 'with the new row');
	is(incarnation($n2), $was, 'it was not cloned again');
	like(log_of($n2), qr/from the archive with restore_command/,
	    'it was fed from the archive');
};

subtest 'cloned again, without a backup' => sub {
	my $was = incarnation($n2);

	write_file("$script.broken", 0644, '');
	my ($exit, $out, $err) = $t->ctl('reclone', 'n2', '--yes');
	is($exit, 0, 'by order') or diag($out, $err);
	ok($t->wait_fresh_status(sub {
		my $line = $n2->status($_[0]);
		return ($line->{state} // '') eq 'streaming' &&
		    $line->{incarnation} != $was;
	}, 90, 'another incarnation that streams'), 'it streams');
	like(log_of($n2), qr/the backup failed.*no backup today.*primary/,
	    'the backup was tried first');
	unlink "$script.broken";
};

subtest 'another cluster from the backup' => sub {
	my $n3 = $t->bare_host('n3');
	my $last = $n1->psql('SELECT pg_walfile_name(pg_switch_wal())');
	ok($t->wait_until(sub {
		($n1->psql('SELECT last_archived_wal FROM pg_stat_archiver')
		    // '') ge $last
	}, 60, 'the last WAL'), 'all of it is archived');
	my @init = ('init', '--cluster', 'other', '--node', 'n3', $n3->place,
	    '--data-dir', $n3->data_dir, '--from-backup', 'end');
	my ($exit, $out, $err) = $t->run({ timeout => 60 }, $t->as_user(
	    $t->failoverctl, '-c', $n3->conf, @init));

	is($exit, 3, 'refused without the commands');
	like($err, qr/clone_command/, '... in words');
	ok(!-e $n3->conf && !-e $n3->data_dir, 'nothing is left');
	($exit, $out, $err) = $t->run({ timeout => 90 }, $t->as_user(
	    $t->failoverctl, '-c', $n3->conf, @init, map { ('--set',
	    "$_=$setting{$_}") } qw(clone_command restore_command)));
	is($exit, 0, 'founded') or diag($out, $err);
	like($out, qr/system identifier/, 'it says what the two share');
	is($n3->psql('SELECT count(*) FROM ledger'), '2',
	    'all that was archived');
	cmp_ok($n3->psql('SELECT timeline_id FROM pg_control_checkpoint()'),
	    '>', 1, 'on a timeline of its own');
	is($n3->psql("SELECT current_setting('archive_mode'), subenabled, fdwhandler "
	    . 'FROM pg_subscription, pg_foreign_data_wrapper'), 'off|f|0',
	    "it leaves the original's archive, publisher and foreign server alone");
	like($out, qr/archive_mode.*Subscriptions.*HANDLER/s, '... and says so');
	$n3->kill9('host');

	my $n4 = $t->bare_host('n4');
	write_file($script, 0755, "#!/bin/sh\n$tool --pg1-path=\"\$PGDATA\" restore &&\n"
	    . "echo \"archive_command = 'touch $script.ran'\" >>\"\$PGDATA/postgresql.auto.conf\"\n");
	($exit, $out, $err) = $t->run({ timeout => 90 }, $t->as_user(
	    $t->failoverctl, '-c', $n4->conf, qw(init --cluster third --node n4),
	    $n4->place, '--data-dir', $n4->data_dir, qw(--from-backup end),
	    '--set', "archive_command=touch $script.given",
	    map { ('--set', "$_=$setting{$_}") } qw(clone_command restore_command)));
	like("$exit $out$err", qr/^0 .*archive_command was removed/s, 'one with a command of its own');
	ok($t->wait_until(sub { -e "$script.given" }, 60, 'the command'), '... runs that');
	ok(!-e "$script.ran", '... and never the restored one');
};

done_testing;
