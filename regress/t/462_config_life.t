# 462: tests the cluster-wide configuration across restarts and faults: a value
# with which PostgreSQL does not start, a killed coordinator, a node that
# missed changes, a clone, and detach.
#
# Group: operations

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use ConfigTest qw(RULE spew);
use FailoverdTest qw(slurp);
use StopPoint;

my $t = ConfigTest->start_cluster;
my @rolling = qw(restart --rolling --pending --yes);

sub standby
{
	my $status = $t->wait_coordinator_moved;

	return (grep { $_ ne $status->{primary} && $_ ne $status->{coordinator} }
	    qw(n3 n2 n1))[0];
}

$t->succeeds(qw(hba add --before 1), RULE);

subtest 'settings that need a restart' => sub {
	for my $value (120, 90) {
		like($t->succeeds(qw(config set), "max_connections=$value",
		    "max_files_per_process=${value}0"),
		    qr/-> $value, needs a restart\. Run: failoverctl restart/,
		    'the command says what to run');
		$t->succeeds(@rolling);
		is($t->sees('max_connections'), "$value $value $value",
		    'one rolling restart puts it in force');
		$t->wait_healthy or BAIL_OUT('not healthy');
	}
};

subtest 'a setting that does not start' => sub {
	my $epoch = $t->agreed->{epoch};

	# The check makes each agent save the configuration that PostgreSQL is
	# running with, if the agent has not done so yet.
	$t->ctl('check');
	# The directory passes the check of the command, and is closed afterwards.
	my $logs = $t->dir . '/logs';
	mkdir $logs and chmod 0777, $logs or die "$logs: $!\n";
	$t->succeeds(qw(config set logging_collector=on max_files_per_process=700
	    work_mem=5MB), "log_directory=$logs");
	chmod 0, $logs or die "$logs: $!\n";
	my ($exit, $out, $err) = $t->ctl(@rolling);
	chmod 0777, $logs or die "$logs: $!\n";
	is($exit, 4, 'the rolling restart fails');
	like($err, qr/did not start .* reverted: .*log_directory .*Permission denied/,
	    '... with the reason');
	unlike($t->succeeds(qw(config export)), qr/logging_collector/,
	    'the setting is taken back');
	is($t->sees('max_files_per_process'), '900 900 900',
	    'every node runs with the previous values');
	is($t->agreed->{epoch}, $epoch, 'the primary was not touched');
	$t->succeeds(qw(config set work_mem=6MB));
	is($t->sees('work_mem'), '6MB 6MB 6MB', 'the next change is in force');
	$t->wait_healthy or BAIL_OUT('not healthy');
};

# Runs a command, and kills the coordinator's agent at a stop point.
sub with_killed_coordinator
{
	my ($place, @args) = @_;
	my $victim = $t->node($t->wait_coordinator_moved->{coordinator});
	my ($asked) = grep { $_ ne $victim->name } qw(n1 n2);
	my $point = StopPoint->on_node($victim, $place);
	my $killer = fork // die "could not fork: $!\n";

	if ($killer == 0) {
		FailoverdTest::forget();
		POSIX::_exit(eval { $point->kill9; 1 } ? 0 : 1);
	}
	my ($exit, $out, $err) = $t->node($asked)->ctl(@args);
	waitpid $killer, 0;
	is($?, 0, "the coordinator is killed during @args[0, 1], at $place");
	is($exit, 0, '... and the command succeeds') or diag("$out$err");
	$victim->start;
	$t->wait_healthy or BAIL_OUT('not healthy');
}

sub all_get
{
	my ($value) = @_;

	ok($t->wait_until(sub { $t->sees('work_mem') eq "$value $value $value" },
	    30, $value), "... and every node comes to say: $value");
}

subtest 'the coordinator dies' => sub {
	my $file = spew($t->scratch('all'), $t->succeeds(qw(config export)));

	with_killed_coordinator('configuration-stored', qw(config set work_mem=11MB));
	all_get('11MB');
	with_killed_coordinator('configuration-committed', qw(hba remove), RULE);
	all_get('refused');
	with_killed_coordinator('configuration-accepted', qw(config apply), $file);
	all_get('6MB');
	$t->node('n3')->psql(q{ALTER SYSTEM SET work_mem = '12MB'}) // die;
	$t->succeeds(qw(reload n3));
	with_killed_coordinator('configuration-stored', qw(config share n3 --yes));
	all_get('12MB');
};

subtest 'a node misses three changes' => sub {
	my $name = standby();
	my $away = $t->node($name);

	$t->succeeds(qw(hba remove), RULE);
	$away->kill9('host');
	like($t->succeeds(qw(config set work_mem=13MB)),
	    qr/^$name is down or not reachable/m, 'the node is named');
	$t->succeeds(qw(config set max_files_per_process=800));
	$t->succeeds(qw(hba add --before 1), RULE);
	$t->succeeds(qw(hba add --ident staff alice shop));
	spew($t->path($name, 'pg_ident.conf'), "mine bob shop\n");
	$away->start;
	$away->answer('SELECT 1');
	is($t->sees('work_mem', $name), '13MB', 'its first client gets in');
	is($t->sees('max_files_per_process', $name), '800',
	    'PostgreSQL was started with the new values');
	like($t->file($name, 'pg_ident.conf'), qr/^staff alice shop$/m,
	    'a file that was edited meanwhile gets the rules too');
	is(join('', map { FailoverdTest::slurp($_) }
	    glob $t->path($name, 'pg_ident.conf.replaced-*')), "mine bob shop\n",
	    '... and the edit is kept in a copy');
	$t->wait_healthy or BAIL_OUT('not healthy');
};

subtest 'a clone, and detach' => sub {
	$t->succeeds(qw(config set work_mem=1GB --node), $_) for qw(n1 n2 n3);
	$t->sandbox_ok(qw(up --nodes 4));
	my $n4 = $t->node('n4');
	is($t->sees('work_mem', 'n4'), '13MB',
	    "a clone has the cluster's value, and not that of its source");
	$t->wait_healthy or BAIL_OUT('not healthy');
	$t->succeeds(qw(config set temp_buffers=9MB --node n4));
	$t->succeeds(qw(remove n4 --yes));
	ok($t->wait_until(sub { ($n4->ctl(qw(detach --yes)))[0] == 0 }, 60,
	    'n4 to learn of its removal'), 'detach');
	my ($postgres) = reverse glob '/usr/lib/postgresql/*/bin/postgres';
	is(join('', map { ($t->run({ user => 1 }, $postgres, '-D', $n4->data_dir,
	    '-C', $_))[1] } qw(work_mem temp_buffers)), "13312\n1152\n",
	    'the plain server keeps the values');
	is_deeply([ glob $n4->dir . '/{data/failoverd.*.conf,state/configuration*}' ],
	    [], '... without any file of the cluster');
};

done_testing();
