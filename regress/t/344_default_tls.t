# 344: with no setting at all, replication is encrypted and verified, and it goes on
# when the user changes a certificate or the CA.  A new cluster needs no restart
# for an archive or a logical slot, and has no feedback without a slot.
#
# Group: operations
# With: installed 18

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use ConfigTest;
use FailoverdTest qw(slurp);

my $t = ConfigTest->new(nodes => 2)->up;
my ($n1, $n2) = map { $t->node($_) } qw(n1 n2);
my $dir = $t->dir;

sub comes_to
{
	my ($node, $sql, $pattern, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	return ok($t->wait_until(sub { ($node->answer($sql) // '') =~ $pattern }, 60,
	    $name), $name) || diag($node->answer($sql));
}

# The standby has to connect anew, with exactly these settings.
sub streams_with
{
	my ($mode, $name) = @_;
	my $old = $n2->answer('SELECT pid FROM pg_stat_wal_receiver') || 0;

	$n1->answer('SELECT pg_terminate_backend(pid) FROM pg_stat_replication');
	return comes_to($n2, "SELECT conninfo FROM pg_stat_wal_receiver WHERE pid <> $old
	    AND status = 'streaming'", qr/sslmode=$mode /, $name);
}

subtest 'TLS' => sub {
	streams_with('verify-full', 'a standby verifies the primary');
	like($n2->answer('SHOW primary_conninfo'), qr/channel_binding=require/,
	    'with channel binding');
	is($n1->answer(q{SELECT string_agg(DISTINCT type, ' ') FROM pg_hba_file_rules
	    WHERE user_name = '{failoverd_replication}' AND auth_method <> 'reject'}),
	    'hostssl', 'and is admitted in no other way');
	my $first = slurp($n2->state_dir . '/server_ca.crt');
	$t->succeeds(qw(rotate server-ca --yes));
	ok($t->wait_until(sub { slurp($n2->state_dir . '/server_ca.crt') ne $first }, 60,
	    'the CA'), 'the standby gets a new CA');
	streams_with('verify-full', 'and goes on with it');

	$t->run({ user => 1 }, qw(openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=mine
	    -keyout), "$dir/n1/mine.key", '-out', "$dir/n1/mine.crt");
	$t->succeeds(qw(config set --node n1 ssl=on), "ssl_cert_file=$dir/n1/mine.crt",
	    "ssl_key_file=$dir/n1/mine.key");
	streams_with('require', "the user's own certificate needs no CA");
	is($n1->answer('SHOW ssl_cert_file'), "$dir/n1/mine.crt", 'and stays');

	$t->succeeds(qw(config set --node n1 ssl=off));
	streams_with('prefer', "so does the user's ssl = off");
	ok($t->wait_finding('server_certificate', 'n1'), 'with a warning');
	like($t->ctl_text('events'), qr/no longer always encrypted, because n1/,
	    'and an event');
	$t->succeeds(qw(config unset --node n1 ssl ssl_cert_file ssl_key_file));
	streams_with('verify-full', "the cluster's certificate comes back");

	$t->succeeds(qw(config set replication_sslmode=verify-full));
	my $n3 = $t->bare_host('n3');
	$t->succeeds('clone-standby', $n3->ssh_target, qw(--name n3 --data-dir),
	    $n3->data_dir, $n3->place);
	like($n3->answer('SELECT conninfo FROM pg_stat_wal_receiver'),
	    qr/sslmode=verify-full/, 'a given verify-full needs no file on a new host');
};

subtest 'an archive and a slot' => sub {
	my $started = $n1->answer('SELECT pg_postmaster_start_time()');

	$t->wait_healthy;
	is($n2->answer('SHOW hot_standby_feedback'), 'off', 'no feedback without a slot');
	is($n1->answer(q{SELECT slot_name FROM
	    pg_create_logical_replication_slot('feed', 'pgoutput')}), 'feed',
	    'a slot can be made');
	comes_to($n2, 'SHOW hot_standby_feedback', qr/on/, 'which turns feedback on');
	comes_to($n2, 'SELECT slot_name FROM pg_replication_slots', qr/feed/,
	    'and is copied');
	$n1->answer(q{SELECT pg_drop_replication_slot('feed')});
	comes_to($n2, 'SHOW hot_standby_feedback', qr/off/, 'feedback ends with the slot');

	$t->run({ user => 1 }, 'mkdir', "$dir/n1/archive");
	$t->succeeds(qw(config set), "archive_command=cp %p $dir/n1/archive/%f");
	ok($t->wait_until(sub { () = glob "$dir/n1/archive/0*" }, 60, 'a WAL file'),
	    'WAL is archived');
	is($n1->answer('SELECT pg_postmaster_start_time()'), $started,
	    'the primary was not restarted');
};

done_testing;
