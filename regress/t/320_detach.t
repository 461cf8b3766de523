# 320: the way back: a node that was removed, and the last one, go on as a plain
# PostgreSQL without anything of failoverd's.
#
# Group: rejoin

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(one_line slurp);

my $t = FailoverdTest->new(nodes => 2)->up;
my ($n1, $n2) = map { $t->node($_) } qw(n1 n2);
$n1->psql('CREATE TABLE mine AS SELECT 42 AS n') // die;
ok($t->wait_until(sub { ($n2->psql('SELECT n FROM mine') // '') eq '42' },
    20, 'n2 to have it'), 'both have the data');

sub pg_ctl
{
	my ($node, @args) = @_;
	my ($program) = glob '/usr/lib/postgresql/*/bin/pg_ctl';

	return $t->run({ timeout => 60 }, $t->as_user($program, '-D',
	    $node->data_dir, '-w', @args));
}

# The standby has these only by owned.conf, and its pg_control remembers them.
my $limits = q{SELECT current_setting('max_wal_senders') || ' ' ||
    current_setting('max_connections')};
$n1->psql("ALTER SYSTEM SET $_") // die
    for 'max_wal_senders = 12', 'max_connections = 120';
is(($n1->ctl('restart', 'n1', '--yes'))[0], 0, 'the primary gets higher limits');
ok($t->wait_until(sub { ($n2->psql($limits) // '') eq '12 120' }, 60,
    'n2 to have them'), '... and so does the standby');
$t->wait_healthy or BAIL_OUT('not healthy');

subtest 'check names a setting that is overridden' => sub {
	my $path = $n2->data_dir . '/postgresql.conf';
	my $text = slurp($path);

	open my $conf, '>', $path or die;
	print $conf "restart_after_crash = on\n$text";
	close $conf;
	like(($n1->ctl('check', 'n2'))[1] =~ s/\s+/ /gr,
	    qr/note restart_after_crash is set to 'on' .* with 'off'/,
	    'with both values');
};

subtest 'a file that receives a secret becomes private' => sub {
	for my $command ('config export', 'invite n9') {
		my $file = $t->scratch($command =~ tr/ /-/r);

		$t->run({}, 'sh', '-c', "umask 022; \"\$@\" $command >$file",
		    'sh', $t->failoverctl, '-c', $n1->conf);
		is(-s $file && (stat $file)[2] & oct 777, oct 600, $command);
	}
};

subtest 'not while others count on it' => sub {
	my ($exit, $out, $err) = $n2->ctl('detach', '--yes');
	is($exit, 3, 'refused');
	like($err, qr/n2 cannot be detached while the cluster has 2 members/, 'it says why');
	like($err, qr/failoverctl remove n2/, '... and what to do');
	like(($n1->ctl('detach', '--yes'))[2],
	    qr/failoverctl switchover and then failoverctl remove n1/,
	    'a primary cannot be removed as it is');
	($exit, $out, $err) = $n1->ctl('detach');
	isnt($exit, 0, 'nor without --yes');
	ok($n2->is_running && $n1->is_running, 'nothing was stopped');
};

my %kind = (n2 => 't', n1 => 'f');	# in recovery?
for my $node ($n2, $n1) {
	my $name = $node->name;

	subtest "detach $name" => sub {
		if ($name eq 'n2') {
			my ($exit, $out, $err) = $n1->ctl('remove', 'n2',
			    '--yes');
			is($exit, 0, 'removed') or diag($out, $err);
		}
		my $keys = $node->dir . '/authorized_keys';
		my ($key) = slurp($keys) =~ /(ssh-ed25519 \S+)/ or die;
		my $own = $name eq 'n2' ? "# mine\nrestrict $key\n" : '';

		open my $file, '>>', $keys or die;
		print $file $own;
		close $file;
		my ($exit, $out, $err) = $node->ctl('detach', '--dry-run');
		is($exit, 0, 'a dry run') or diag($out, $err);
		($exit, $out, $err) = $node->ctl('detach', '--yes');
		is($exit, 0, 'detached') or diag($out, $err);
		is(slurp($keys), $own, "only failoverd's line leaves authorized_keys");
		like("$out$err", qr/removed the line .*\Q$keys\E/, '... as is said');
		is_deeply([ "$out$err" =~ /line (\d+) of "\Q$keys\E"/g ],
		    $own ? [2] : [], '... and another line with the key is named');
		my ($start) = "$out$err" =~ /^HINT: To start PostgreSQL, run: (.*)$/m;
		is_deeply([ "$out$err" =~ /added (max_\w+ = '\d+')/g ],
		    $name eq 'n1' ? [] :
		    [ "max_connections = '120'", "max_wal_senders = '12'" ],
		    'it names the limits that it has to keep');
		ok($t->wait_until(sub { !$node->pids('agent') &&
		    !$node->pids('guard') }, 20, 'the agent to end'),
		    'agent and guard have ended');
		ok(!-e $node->conf && -e $node->conf . '.detached',
		    'its configuration does not start it again');
		unlike(slurp($node->data_dir . '/postgresql.conf'),
		    qr/owned\.conf/, 'no line of ours is left');
		($exit, $out, $err) = $t->run({ timeout => 60 },
		    $t->as_user('sh', '-c', $start // 'false'));
		is($exit, 0, 'the printed command starts a plain PostgreSQL') or
		    diag($start, $out, $err);
		is($node->psql('SELECT pg_is_in_recovery()'), $kind{$name},
		    'as what it was');
		is($node->psql('SELECT n FROM mine'), '42', 'with its data');
		is($node->psql("SELECT count(*) FROM pg_settings WHERE "
		    . "sourcefile LIKE '%owned.conf'"), '0',
		    'no setting of ours in force');
		is($node->psql('INSERT INTO mine VALUES (43) RETURNING n'),
		    '43', 'and takes writes') if $kind{$name} eq 'f';
		is($node->psql('SELECT count(*) FROM pg_replication_slots'),
		    '0', 'no slot holds WAL back') if $kind{$name} eq 'f';
		is((pg_ctl($node, '-m', 'fast', 'stop'))[0], 0, 'stopped');
	};
}

done_testing;
