# 345: recipes of the manual, typed as printed while an application writes.  None
# loses an acknowledged commit, and each stops if a step fails.
#
# Group: operations
# Needs: pgbackrest

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use ConfigTest qw(spew);
use FailoverdTest qw(slurp);
use Manual;

# A single node restarts faster, and each change of the voters waits for a lease.
my $t = ConfigTest->new(nodes => 1, settings => { lease => '8s' })->up;
$t->succeeds(qw(config set max_prepared_transactions=2 verify_rate=1GB));
$t->succeeds(qw(restart n1 --yes));
$t->sandbox_ok(qw(up --nodes 3));

my @nodes = my ($n1, $n2, $n3) = map { $t->node($_) } qw(n1 n2 n3);
my $home = $t->scratch('');
my $bin = $t->sql('n1', q{SELECT setting FROM pg_config WHERE name = 'BINDIR'});
my $ledger;

chown +(getpwnam $t->{user})[2, 3], $home;

# Returns the exit status and the output of a shell on n1.  Questions are answered.
sub shell
{
	my ($text) = @_;
	my %env = (PATH => $t->bin_dir . ":$bin:/usr/bin:/bin", HOME => $home,
	    FAILOVERD_CONFIG => $n1->conf, PGHOST => $n1->run_dir, PGPORT => $n1->pg_port);

	return join ' ', $t->run({ user => 1, env => \%env, timeout => 300 }, qw(sh -c),
	    qq{cd || exit; failoverctl() { command failoverctl --yes "\$@"; }\n$text});
}

sub succeeds
{
	my ($text) = @_;
	my $said = shell($text);

	local $Test::Builder::Level = $Test::Builder::Level + 1;
	like($said, qr/\A0 /, $text =~ s/\n.*//sr) or die "the recipe has stopped\n";
	return $said =~ s/\A0 |\s+\z//gr;
}

sub shop
{
	my ($sql) = @_;
	my $said = shell(qq{psql -XAtq shop -c "$sql"});

	$said =~ s/\A0 // or die "$sql: $said\n";
	return $said =~ s/\s+\z//r;
}

# Returns the first command of a text's prose that matches a pattern.
sub quoted
{
	my ($text, $pattern) = @_;

	return (grep { /$pattern/ } $text =~ s/$Manual::fence//gr =~ /`([^`]+)`/g)[0] //
	    die "the manual has no command $pattern\n";
}

sub recipe
{
	my ($name, $code) = @_;

	return subtest $name => sub {
		$code->();
		ok($ledger->wait_more(5, 60), 'the application writes');
		is_deeply([ $ledger->lost('n1') ], [], 'no acknowledged commit is lost');
	};
}

sub stop_agents
{
	for my $node (reverse @nodes) {
		my @pids = $node->pids(qw(agent postmaster));

		$node->stop('agent');
		$t->wait_until(sub { !grep { slurp("/proc/$_/stat") =~ /\) [^Z] / } @pids }, 60,
		    'the end of the agent') or die "$node->{name} does not stop\n";
	}
	return;
}

$t->sql('n1', 'CREATE DATABASE shop');
$t->wait_sync(qw(n2 n3)) or die "the standbys are not synchronous\n";
$ledger = $t->ledger({ rate => 20, slots => 2 });
$ledger->wait_more(5, 60) or die "the application does not write\n";

recipe 'the configuration as a file' => sub {
	my ($export, $apply) = Manual::displays('failover-configuration.7', 'The configuration as a file');

	succeeds($export);
	my $file = slurp("$home/settings.conf");
	unlike(shell("export FAILOVERD_CONFIG=$home/missing\n$export"), qr/\A0 /, 'an export fails');
	is(slurp("$home/settings.conf"), $file, '... and leaves the file alone');
	spew("$home/settings.conf", $file =~ s/^\[postgresql\]\n\K/work_mem = '7MB'\n/mr);
	succeeds($apply);
	is($n3->answer('SHOW work_mem'), '7MB', 'the change is in effect');
	like(succeeds($apply), qr/no change/, '... and is made once');
};

recipe 'server certificates' => sub {
	my ($text, $connect) = Manual::displays('failover-configuration.7', 'Server certificates');

	succeeds(q{psql -c 'CREATE ROLE shop LOGIN' &&
	    failoverctl hba add --before 1 'hostssl shop shop 127.0.0.1/32 trust'});
	succeeds($text);
	ok($t->wait_until(sub {
		shell("PGHOSTADDR=127.0.0.1 PGUSER=shop PGDATABASE=shop $connect") =~ /\A0 /;
	}, 30, 'the new certificate'), 'a client verifies the name');
};

recipe 'replication over TLS' => sub {
	my ($text, $weaker) = map { s{/etc/db/}{$home}gr }
	    Manual::displays('failover-replication.7', 'Replication over TLS');
	my $mode = 'SELECT conninfo FROM pg_stat_wal_receiver';

	unlike(shell($text), qr/\A0 /, 'without the files, the recipe fails');
	unlike(succeeds('failoverctl config diff'), qr/replication_ssl/, '... and requires nothing');
	succeeds('openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 100 '
	    . '-subj /CN=db -addext subjectAltName=IP:127.0.0.1,DNS:127.0.0.1 '
	    . '-keyout server.key -out server.crt && cp server.crt root.crt');
	succeeds($text);
	ok($t->wait_until(sub { ($_->psql($mode) // '') =~ /verify-full.*\Q$home\Eroot\.crt/ }, 60,
	    'the new mode'), "$_->{name} verifies with that CA") for $n2, $n3;
	succeeds($weaker);
};

recipe 'collations' => sub {
	my ($script) = grep { /REINDEX/ } Manual::displays('failover-configuration.7', 'Collations');
	my $files = q{SELECT pg_relation_filenode('words_w_key'), pg_relation_filenode('words_w_excl')};
	my $version = q{SELECT collversion FROM pg_collation WHERE collname = 'de-x-icu'};

	shop(q{CREATE TABLE words (w text COLLATE \"de-x-icu\" UNIQUE, EXCLUDE (w WITH =));
	    INSERT INTO words VALUES ('a'), ('b');
	    UPDATE pg_collation SET collversion = 'old' WHERE collname = 'de-x-icu'});
	my @before = shop($files) =~ /(\d+)\|(\d+)/;
	like(shell($script =~ s/indisexclusion/1 \/ 0 = 1/r), qr/\A3 /, 'a rebuild fails');
	is(shop($version), 'old', '... and the version is not refreshed');
	succeeds($script =~ s/\bshop\b/$_/r) for qw(shop postgres);
	my @after = shop($files) =~ /(\d+)\|(\d+)/;
	isnt($after[0], $before[0], 'an index is rebuilt');
	isnt($after[1], $before[1], '... and that of an exclusion constraint');
	isnt(shop($version), 'old', '... and the version is refreshed');
};

recipe 'every node has corrupt pages' => sub {
	my ($item) = Manual::source('failover-backup.7') =~ /^- \*\*Every node has the same ones(.*?)\n\n/ms;
	my @steps = map { $_->{line} } Manual::steps('failover-backup.7', 'A table was dropped');

	shop($_) for 'CREATE TABLE orders AS SELECT generate_series(1, 1000) AS id', 'VACUUM FREEZE orders';
	succeeds("failoverctl backup setup ${home}repository --test off");
	shop('INSERT INTO orders VALUES (1001)');
	my $path = shop(q{SELECT pg_relation_filepath('orders')});
	$t->sql('n1', 'CHECKPOINT');
	my $lsn = $t->sql('n1', 'SELECT pg_current_wal_flush_lsn()');
	for my $node (@nodes) {
		$t->wait_until(sub { $node->answer("SELECT pg_last_wal_replay_lsn() < '$lsn'") ne 't' },
		    60, 'replay') if $node != $n1;
		$node->answer('CHECKPOINT');
		open my $file, '+<:raw', $node->data_dir . "/$path" or die "$path: $!\n";
		seek $file, 5000, 0;
		print $file 'spoiled';
		close $file or die "$path: $!\n";
	}
	shell('failoverctl verify');
	ok($t->wait_finding('page_checksums', $_), "$_ has a corrupt page") for qw(n1 n2 n3);
	shop('INSERT INTO orders VALUES (1002)');

	my ($copy) = succeeds(quoted($item, 'restore')) =~ /psql '([^']+)'/;
	succeeds($steps[2] =~ s/COPY/$copy/r);
	shop('DROP TABLE orders');
	succeeds(s/COPY/$copy/r) for @steps[3, 4];
	is(shop('SELECT count(*) FROM orders'), 1002, 'the table has even its last row');
};

recipe 'a prepared transaction locks a catalog' => sub {
	my $text = Manual::section('failover-security.7', 'Locks on system catalogs');

	shop(q{BEGIN; INSERT INTO orders VALUES (0); PREPARE TRANSACTION 'tx12'});
	shop(q{BEGIN; LOCK pg_authid; PREPARE TRANSACTION 'tx1'});
	succeeds(quoted($text, 'pause') =~ s/DATA_DIR/$n1->data_dir/er);
	stop_agents();
	my @files = map { succeeds(quoted($text, '^grep') =~ s/NAME/tx1/r =~
	    s/DATA_DIR/$_->data_dir/er) } @nodes;
	like($_, qr/\A\S+\z/, '... finds one file') for @files;
	unlink @files;
	$_->start for @nodes;
	$t->wait_status(sub { !$_[0]{stale} }, 60, 'a coordinator');
	succeeds(quoted($text, 'resume'));
	$t->wait_fresh_status(sub { 2 == grep { ($_->{sync} // '') eq 'sync' } @{$_[0]{nodes}} }, 60,
	    'synchronous standbys') or die "the cluster does not come back\n";
	is(shop('SELECT gid FROM pg_prepared_xacts'), 'tx12', "the application's transaction is kept");
	shop(q{COMMIT PREPARED 'tx12'});
};

recipe 'after a host was compromised' => sub {
	my ($text) = Manual::displays('failover-security.7', 'After a host was compromised');
	my @names = qw(ca.key replication_password ssh_key);
	my $secrets = sub { my ($node) = @_; map { slurp($node->state_dir . "/secrets/$_") } @names };
	my @known = $secrets->($n3);

	succeeds(quoted(Manual::section('failover-security.7', 'After a host was compromised'), 'revoke'));
	like(shell($text =~ s/NODE/n1/r), qr/\A3 /, 'the primary is not removed');
	$t->barrier;
	ok(eq_array([ $secrets->($n1) ], \@known), '... and gets no new secret');
	succeeds($text =~ s/NODE/n3/r);
	ok($t->wait_until(sub { my @new = $secrets->($n2); !grep { $new[$_] eq $known[$_] } 0 .. $#new },
	    60, 'new secrets'), 'the members have new secrets');
	ok(eq_array([ $secrets->($n3) ], \@known), '... and the removed host has none of them');
};

recipe 'failoverd itself is broken' => sub {
	my $text = Manual::section('failover.7', 'When failoverd itself is broken');
	my $data = $n1->data_dir;

	stop_agents();
	is_deeply([ grep { $_->is_running } @nodes ], [], 'no PostgreSQL runs');
	succeeds("sed -i '\$s/^/#/' $data/postgresql.conf");
	succeeds("pg_ctl start -D $data -l server.log -o '-c listen_addresses=127.0.0.1 -k "
	    . $n1->run_dir . ' -p ' . $n1->pg_port . "'");
	succeeds(quoted($text, 'promote') . " -D $data") if -e "$data/standby.signal";
	is($n1->answer('SHOW synchronous_standby_names'), '', 'commits wait for no standby');
};

$ledger->stop;
succeeds('pg_ctl stop -D ' . $n1->data_dir);
done_testing();
