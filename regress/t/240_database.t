# 240: what users and administrators can do to a primary that is alive: all
# connections taken, the agent refused by pg_hba.conf, the replication password
# changed, a timeout that no statement meets.  An answer of the server is life:
# nobody is deposed.
#
# Group: timers
# Needs: root machine

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use Crowd;
use FailoverdTest qw(slurp);
use FaultTest;

my $t = FaultTest->new(nodes => 3, timers => 'short')->up;
$t->ledger;

# A client of the network: what is done to the agents' way in is not done to
# this one.
sub
client_psql
{
	my ($node, $sql) = @_;
	my ($exit, $out, $err) = $t->run({ timeout => 30 },
	    $t->{network}->enter('sw'), 'psql', '-XAtq', '-d',
	    'hostaddr=' . $node->address . ' port=' . $node->pg_port
	    . ' user=ledger dbname=postgres connect_timeout=20', '-c', $sql);

	chomp $out;
	return $exit == 0 ? $out : undef;
}

# The primary's agent has to come in anew.
sub
drop_agent_sessions
{
	my ($node) = @_;

	ok($t->wait_until(sub { (client_psql($node,
	    q{SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity
	    WHERE application_name LIKE 'failoverd%'
	    AND backend_type = 'client backend'}) // 0) > 0 }, 20,
	    'its sessions'), 'the sessions of the agent are ended');
}

# Longer than it takes to call a silent server hung.
sub
outlast
{
	my ($before) = @_;

	$t->outlast(('hang') x 3);
	$t->is_same_reign($before);
}

defined $t->psql('primary', 'ALTER ROLE ledger SUPERUSER', 20) or
    die "$t->{psql_error}\n";

$t->survives('every connection is taken' => sub {
	my ($before) = @_;
	my $node = $t->node($before->{primary});
	my $crowd = Crowd::stay($t, $node);

	ok($t->wait_until(sub { !defined $node->psql('SELECT 1', 5) &&
	    $t->{psql_error} =~ /too many clients/ }, 60,
	    'the last connection to be taken'), 'nobody gets in any more');
	# The crowd takes their places.
	my @sessions = grep { slurp("/proc/$_/cmdline") =~
	    /^postgres: .*\bpostgres \[local\]/ } $node->postgres_pids;
	ok(kill(TERM => @sessions), 'the sessions of the agent are ended');
	outlast($before);
	Crowd::leave($crowd);
});

$t->survives('pg_hba.conf refuses the agent' => sub {
	my ($before) = @_;
	my $node = $t->node($before->{primary});
	my $path = $node->state_dir . '/pg_hba.conf';
	my $text = slurp($path);

	open my $file, '>', $path or die "$path: $!\n";
	print $file "local all postgres,failoverd_agent reject\n$text";
	close $file or die "$path: $!\n";
	kill HUP => $node->pids('postmaster');
	drop_agent_sessions($node);
	outlast($before);
	open $file, '>', $path or die "$path: $!\n";
	print $file $text;
	close $file or die "$path: $!\n";
	kill HUP => $node->pids('postmaster');
});

# On Debian 12 the server has a copy of it, which is made anew.
$t->survives('pg_hba.conf of the user is edited, badly and well' => sub {
	my ($before) = @_;
	my $node = $t->node($before->{primary});
	my $path = $node->data_dir . '/pg_hba.conf';
	my $text = slurp($path);
	my $lines = $text =~ tr/\n//;
	my $put = sub {
		open my $file, '>', $path or die "$path: $!\n";
		print $file @_;
		close $file or die "$path: $!\n";
	};
	my $rules = sub { return $node->psql('SELECT count(*) FROM '
	    . "pg_hba_file_rules WHERE user_name = '{newcomer}'", 10) // '' };

	my $wrong = 'line ' . ($lines + 1) . ' of "' . $path . '" is invalid';

	$put->($text, "host all newcomer all scram\n");
	ok($t->wait_status(sub { grep { index($_->{text}, $wrong) >= 0 }
	    @{ $_[0]{warnings} } }, 60, 'the warning'),
	    'status names the line that is wrong');
	is($node->psql('SELECT count(*) FROM pg_hba_file_rules WHERE error '
	    . 'IS NOT NULL', 10), '0', 'the one of before is there');
	$put->($text, "host all newcomer all scram-sha-256\n");
	ok($t->wait_until(sub { $rules->() eq '1' }, 60, 'the new rule'),
	    'what is right is taken over');
	ok($t->wait_until(sub { ($t->ctl('events'))[1] =~
	    /pg_hba.conf\s+is\s+valid\s+again/ }, 60, 'the event'),
	    'an event says so');
	$put->($text);
	ok($t->wait_until(sub { $rules->() eq '0' }, 60, 'the old rules'),
	    'and back');
	$t->is_same_reign($before);
});

$t->survives('the replication password is another one' => sub {
	my ($before) = @_;
	my $node = $t->node($before->{primary});

	ok(defined client_psql($node, 'ALTER ROLE failoverd_replication '
	    . "PASSWORD 'another'"), 'changed');
	ok(defined client_psql($node, 'SELECT pg_terminate_backend(pid) FROM '
	    . 'pg_stat_replication'), 'the walsenders are ended');
	ok($t->wait_until(sub { 2 == (client_psql($node, q{SELECT count(*)
	    FROM pg_stat_replication WHERE state = 'streaming'}) // 0) }, 90,
	    'two walsenders'), 'the agent puts the password back');
	$t->is_same_reign($before);
});

$t->survives('a statement timeout of a millisecond' => sub {
	my ($before) = @_;
	my $node = $t->node($before->{primary});

	ok(defined client_psql($node, "ALTER ROLE $_ SET statement_timeout = 1"),
	    "set for $_") for qw(postgres failoverd_agent);
	drop_agent_sessions($node);
	outlast($before);
	ok(defined client_psql($node, "ALTER ROLE $_ RESET statement_timeout"),
	    "reset for $_") for qw(postgres failoverd_agent);
});

$t->survives('PostgreSQL is stopped by hand' => sub {
	my ($before) = @_;
	my $node = $t->node($before->{primary});
	my ($postmaster) = $node->pids('postmaster');

	kill INT => $postmaster;
	ok($t->wait_until(sub { !-e "/proc/$postmaster" }, 60,
	    'the postmaster to end'), 'it ends');
});

done_testing;
