# 731: a major upgrade waits and fails while clients still write, and ends a query
# that would prolong the pause.
#
# Group: upgrade
# Needs: root
# With: 16,18

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);
use StopPoint;
use UpgradeTest qw(step);

my $t = UpgradeTest->new(nodes => 2)->up;
my @upgrade = ('upgrade', '--to', $UpgradeTest::new, qw(--keep none --yes));
my $hang = $t->scratch('hang');
my $command = "while test -e $hang; do sleep 1; done; test -f %p";

$t->done('the settings', qw(config set max_standby_streaming_delay=-1 max_prepared_transactions=2 --yes));
$t->sql($_, 'ALTER SYSTEM SET archive_mode = on') for 'n1', 'n2';
$t->done('a restart', qw(restart --rolling --yes));
my $primary = $t->wait_healthy->{primary};
my $standby = $primary eq 'n1' ? 'n2' : 'n1';
my $started_sql = 'SELECT pg_postmaster_start_time()';
my $started = $t->sql($primary, $started_sql);

# Starts the job without a dry run, as --at does when its time has come.
sub start_job
{
	return $t->ask_agent($t->node($primary), 'upgrade', 60, { what => 'start', to => 0 + $UpgradeTest::new,
	    keep => 'none', max_pause_ms => 30000 });
}

sub job_says
{
	my ($state, $pattern) = @_;

	start_job();
	ok($t->wait_until(sub { grep { $_->{state} eq $state && $_->{text} =~ $pattern }
	    @{$t->ctl_json('jobs')->{data}{jobs}} }, 120, $pattern), "the job is $state, and says why");
	is($t->sql($primary, $started_sql), $started, 'the primary has not stopped');
	$t->done('it is cancelled', qw(upgrade --cancel)) if $state eq 'running';
	$t->is_tidy;
}

step('a transaction was prepared after the dry run', sub {
	$t->sql($primary, "BEGIN; CREATE TABLE report (); PREPARE TRANSACTION 'late'");
	job_says(failed => qr/prepared transaction 'late'/);
	$t->sql($primary, "COMMIT PREPARED 'late'");
});

step('the standby hangs during the preparation', sub {
	my $point = StopPoint->on_node($t->node($primary), 'upgrade-preparing');
	my $receiver = $t->sql($standby, 'SELECT pid FROM pg_stat_wal_receiver');

	start_job();
	$point->wait_reached;
	kill STOP => $receiver;
	ok(defined $t->psql($primary, 'INSERT INTO report DEFAULT VALUES', 120),
	    'commits go on without it');
	$t->done('the job was still running', qw(upgrade --cancel --no-wait));
	kill CONT => $receiver;
	$point->release;
	$t->is_tidy;
	$t->wait_sync($standby) or die "the standby does not return\n";
});

step("the user's own archive_command hangs", sub {
	mkdir $hang or die "$hang: $!\n";
	$t->sql($primary, $_) for "ALTER SYSTEM SET archive_command = '$command'",
	    'SELECT pg_reload_conf()';
	job_says(failed => qr/archive_command/);
	rmdir $hang;
	$t->sql($primary, $_) for 'ALTER SYSTEM RESET archive_command', 'SELECT pg_reload_conf()';
});

step("the cluster's archive hangs", sub {
	$t->done('an archive', qw(config set), "archive_command=$command");
	mkdir $hang or die "$hang: $!\n";
	job_says(failed => qr/archive_command/);
	rmdir $hang;
});

step('a report holds up replay', sub {
	my ($client) = $t->node($standby)->sleeper('BEGIN', 'TABLE report');

	$t->sql($primary, 'TRUNCATE report');
	$t->wait_until(sub { $t->sql($standby,
	    "SELECT count(*) FROM pg_locks WHERE waitstart < now() - interval '2 s'") }, 60, 'the lag');
	job_says(running => qr/waits for $standby: its replay is behind/);
	$t->done('the agents restart', qw(agent-restart --rolling));
	$t->done('an upgrade that allows for this lag succeeds', @upgrade, qw(--max-pause 10h));
	# On a synchronous standby, the agent may be quicker than the upgrade.
	like(slurp($t->node($standby)->state_dir . '/failoverd.log'),
	    qr/terminated .*sessions that (?:held up|were blocking) replay/,
	    '... by ending the report');
	waitpid $client, 0;
});

done_testing;
