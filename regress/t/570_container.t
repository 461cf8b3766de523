# 570: the agent runs as the first process of a container that has no init. The
# agent reaps orphaned processes, PostgreSQL is restarted at once when its
# guard dies, and the node works again after the container restarts with the
# same process ids.
#
# Group: rejoin
# Needs: root

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);

my $t = FailoverdTest->new(nodes => 1)->up;
my $node = $t->node('n1');
my ($runner, $first);

sub children { return split ' ', slurp("/proc/$_[0]/task/$_[0]/children") }

# Starts the agent as process 1 of a new PID namespace, as "docker run" does.
sub
run_container
{
	my @agent = (qw(setpriv --init-groups --reuid), $t->{user}, '--regid',
	    $t->{user}, $t->bin_dir . '/failoverd', '-c', $node->conf);

	$runner = fork() // die "fork: $!\n";
	if ($runner == 0) {
		open STDOUT, '>>', $node->state_dir . '/failoverd.log' or die;
		open STDERR, '>&', \*STDOUT;
		exec 'unshare', '--pid', '--fork', '--mount-proc', @agent;
		die "unshare: $!\n";
	}
	($first) = @{$t->wait_until(sub {
		my @found = children($runner);
		return @found ? \@found : undef;
	}, 20, 'the container') // die "no container\n"};
	return ok($t->wait_until(sub {
		($t->psql('n1', 'SELECT 1') // '') eq '1';
	}, 60, 'PostgreSQL'), 'PostgreSQL serves in the container');
}

sub
inside
{
	my (@command) = @_;
	my ($exit, $out) = $t->run({ timeout => 20 }, 'nsenter', '--target',
	    $first, '--pid', '--mount', @command);

	die "@command: exit $exit\n" if $exit != 0;
	return $out;
}

sub zombies { return scalar grep { /^Z/ } split /\n/, inside(qw(ps -eo stat=)) }

$t->kill9('n1', 'host');
run_container();
# Each of these ends once its parent is gone.
my @orphans = split ' ', inside('sh', '-c', 'for code in 2 3; do '
    . '(while kill -0 $$; do sleep 0.1; done; exit $code) & echo $!; done');
is(scalar @orphans, 2, 'two processes lose their parent');
ok($t->wait_until(sub { !grep { -e "/proc/$first/root/proc/$_" } @orphans }, 20,
    'the orphans to be gone'), 'orphans of others are reaped');

my $postmaster = slurp($node->data_dir . '/postmaster.pid');
is(kill(KILL => grep { slurp("/proc/$_/comm") eq "failover-guard\n" }
    children($first)), 1, 'the guard is killed');
ok($t->wait_until(sub {
	(eval { slurp($node->data_dir . '/postmaster.pid') } // $postmaster)
	    ne $postmaster && ($t->psql('n1', 'SELECT 1') // '') eq '1';
}, 60, 'another PostgreSQL'), 'after the death of its guard it is back');
ok($t->wait_until(sub { zombies() == 0 }, 20, 'no zombies'),
    '... and nothing is left of the old one');

kill KILL => $first;
waitpid $runner, 0;
run_container();

my $log = $node->state_dir . '/postgresql.log';
my $logged = length slurp($log);
kill TERM => $first;
waitpid $runner, 0;
is($?, 0, 'SIGTERM, as `docker stop` sends it: left in order');
like(substr(slurp($log), $logged), qr/database system is shut down/,
    'PostgreSQL was shut down');

done_testing;
