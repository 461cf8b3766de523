# 034: clients behind PgBouncer, as contrib/pgbouncer has it: a switchover is a
# pause and not one failed transaction; for a long one it waits, and lets the
# others go on; a pause of somebody else stays; whoever is primary is who
# PgBouncer leads to, after a failover as well; one that is not there holds
# nothing up; an agent that comes back leads nobody to who was primary when it
# went.
#
# Group: operations
# Needs: pgbouncer

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use POSIX ();
use Test::More;

use FailoverdTest qw(slurp);

# Long enough for this test to end what a switchover waits for.
my $t = FailoverdTest->new(nodes => 1, settings => { pause_wait => '60s' });
my $dir = $t->scratch('pgbouncer');
my $port;
my @children;

sub
put
{
	my ($path, $text) = @_;

	open my $file, '>', $path or die "$path: $!\n";
	print $file $text;
	close $file or die "$path: $!\n";
}

# Starts a program in the background.  It is killed at the end.
sub
start
{
	my ($output, $input, @argv) = @_;
	my $pid = fork // die "could not fork: $!\n";

	if ($pid == 0) {
		$t->forget;
		$input ? open STDIN, '<&', $input :
		    open STDIN, '<', '/dev/null';
		open STDOUT, '>', $output;
		open STDERR, '>&', \*STDOUT;
		exec @argv or POSIX::_exit(127);
	}
	push @children, $pid;
	return $pid;
}

END {
	local $?;
	kill TERM => @children if @children;
	waitpid $_, 0 for @children;
}

sub
psql
{
	my ($database, $sql) = @_;
	my ($exit, $out) = $t->run({ env => { PGPASSWORD => 'secret' } },
	    $t->as_user('psql', '-XAtqw', '-h', $dir, '-p', $port, '-U',
	    $database eq 'pgbouncer' ? 'pgbouncer' : $t->{user}, '-c', $sql,
	    $database));

	chomp $out;
	return $exit == 0 ? $out : undef;
}

# What PgBouncer says of a database: host, port ... and whether it is paused.
sub
shown
{
	my ($database) = @_;
	my ($line) = grep { /^\Q$database\E\|/ }
	    split /\n/, psql('pgbouncer', 'SHOW DATABASES') // '';

	return split /\|/, $line // '||||';
}

sub leads_to { return (shown('postgres'))[2] }
sub is_paused { return (shown($_[0]))[-2] }

mkdir $dir;
chown +(getpwnam $t->{user})[2, 3], $dir if $> == 0;
# PgBouncer listens on its socket alone, so any number does for a port.
$port = 6432;
$t->{conf} = {
	pgbouncer_admin => "host=$dir port=$port dbname=pgbouncer "
	    . "user=pgbouncer; host=$dir port=1 dbname=pgbouncer",
	pgbouncer_databases => 'busy dbname=postgres, '
	    . 'closed dbname=postgres, postgres pool_size=10',
	pgbouncer_ini => "$dir/failoverd.ini",
};
my $ini = slurp("$FindBin::Bin/../../contrib/pgbouncer/pgbouncer.ini");
$ini =~ s{^%include .*}{%include $dir/failoverd.ini}m;
$ini =~ s{^listen_addr = .*}{listen_addr =}m;
$ini =~ s{^unix_socket_dir = .*}{unix_socket_dir = $dir}m;
$ini =~ s{^auth_file = .*}{auth_file = $dir/users}m;
# A slow login on a busy machine must not fail a transaction.
$ini =~ s{^server_connect_timeout = .*}{server_connect_timeout = 120}m;
put("$dir/pgbouncer.ini", $ini);
put("$dir/users", qq("$t->{user}" "secret"\n));
put("$dir/failoverd.ini", '');
$ENV{PGPASSWORD} = 'secret';
chown +(getpwnam $t->{user})[2, 3], "$dir/users", glob "$dir/*.ini" if $> == 0;
$ENV{PATH} .= ':/usr/sbin';
start("$dir/log", undef, $t->as_user('pgbouncer', "$dir/pgbouncer.ini"));
$t->up;
# The others get it with the data.
my $hba = $t->node('n1')->data_dir . '/pg_hba.conf';
put($hba, "host postgres $t->{user} 127.0.0.1/32 trust\n" . slurp($hba));
$t->sandbox_ok('up', '--nodes', 3);

sub
wait_for_leading
{
	my ($primary) = @_;
	my $wanted = $t->node($primary)->pg_port;

	return ok($t->wait_until(sub { leads_to() eq $wanted }, 30,
	    "PgBouncer to lead to $primary"), "it leads to $primary");
}

# Settled, as after `up`.
sub
settled
{
	return $t->wait_fresh_status(sub {
		return $_[0]{health} eq 'healthy' &&
		    2 == grep { ($_->{sync} // '') eq 'sync' }
		    @{$_[0]{nodes}};
	}, 90, 'a settled cluster') || die "it does not settle\n";
}

my $before = settled();
# Each agent takes care of them; the one that is not there is tried for ever.
wait_for_leading($before->{primary});

# Clients go on through the whole switchover, each commit on its own.
defined psql('postgres', 'CREATE TABLE bounced (n int)') or
    die 'no table: ' . slurp("$dir/log");
put("$dir/script.sql", "INSERT INTO bounced VALUES (:client_id);\n");
my $pgbench = (sort glob '/usr/lib/postgresql/*/bin/pgbench')[-1];
my $bench = start("$dir/pgbench", undef, $pgbench, '-n', '-h', $dir, '-p',
    $port, '-U', $t->{user}, '-c', 8, '-j', 2, '-T', 3600, '-R', 200, '-f',
    "$dir/script.sql", 'postgres');
ok($t->wait_until(sub { (psql('postgres', 'SELECT count(*) FROM bounced')
    // 0) > 100 }, 30, 'rows of pgbench'), 'clients write');

# A long transaction, and a database that a DBA has closed.
pipe my $from, my $to or die "pipe: $!\n";
my $long = start("$dir/busy", $from, 'psql', '-Xqw', '-v', 'ON_ERROR_STOP=1',
    '-h', $dir, '-p', $port, '-U', $t->{user}, 'busy');
syswrite $to, "BEGIN;\nINSERT INTO bounced VALUES (-1);\n\\echo begun\n";
ok($t->wait_until(sub { slurp("$dir/busy") =~ /begun/ }, 30,
    'the transaction'), 'a long transaction');
ok(defined psql('pgbouncer', 'PAUSE closed'), 'somebody pauses a database');

like(($t->ctl('switchover', '--dry-run'))[1], qr/60000\s+ms\s+to\s+finish/,
    '--dry-run says that it will be waited for');
my $switchover = start("$dir/switchover", undef, $t->sandbox_argv('ctl',
    'switchover', '--yes'));
ok($t->wait_until(sub { (($t->ctl('jobs'))[1] // '') =~
    /for a transaction of user \Q$t->{user}\E in database busy/ }, 60,
    'the text of the job'), 'the switchover says what it waits for');
my $rows = psql('postgres', 'SELECT count(*) FROM bounced') // 0;
ok($t->wait_until(sub { (psql('postgres', 'SELECT count(*) FROM bounced')
    // 0) > $rows }, 30, 'rows'), '... and others write meanwhile');
is(leads_to(), $t->node($before->{primary})->pg_port, '... as before');
syswrite $to, "COMMIT;\n\\q\n";
close $to;
waitpid $long, 0;
is($?, 0, 'the long transaction comes to its end') or
    diag(slurp("$dir/busy"));
waitpid $switchover, 0;
is($?, 0, 'switchover') or diag(slurp("$dir/switchover"));
my $after = $t->agreed;
isnt($after->{primary}, $before->{primary}, 'another primary');
wait_for_leading($after->{primary});
ok($t->wait_until(sub { is_paused('busy') eq '0' && is_paused('postgres') eq
    '0' }, 30, 'the end of our pause'), 'what was paused for it goes on');
is(is_paused('closed'), 1, 'what somebody else has paused does not');
$rows = psql('postgres', 'SELECT count(*) FROM bounced') // 0;
ok($t->wait_until(sub { (psql('postgres', 'SELECT count(*) FROM bounced')
    // 0) > $rows }, 30, 'more rows'), 'clients write on');
# For pgbench, this signal means that its time is up.
kill ALRM => $bench;
ok($t->wait_until(sub { waitpid($bench, POSIX::WNOHANG) != 0 }, 60,
    'the end of pgbench'), 'pgbench ends');
my $text = slurp("$dir/pgbench");
unlike($text, qr/error|abort|failed: [1-9]/i, 'without one error');
my ($done) = $text =~ /actually processed: (\d+)/;
is(psql('postgres', 'SELECT count(*) FROM bounced WHERE n >= 0'), $done // -1,
    'and every transaction that it counted is there');

# Nobody pauses anything now: whoever had a session loses it.  Others know all
# nodes and no PgBouncer: libpq must find the new primary among them, also when
# the first one that it asks is the one that comes back.
$before = settled();
defined psql('postgres', 'CREATE TABLE visits (client int PRIMARY KEY, n int)')
    && defined psql('postgres', 'INSERT INTO visits SELECT i, 0 FROM '
    . 'generate_series(0, 3) AS i') or die "no table\n";
my (undef, $uri) = $t->ctl('uri');
chomp $uri;
my $visits = "$dir/visits";
my $visitors = start("$dir/visitors", undef, ($ENV{FAILOVERD_BUILD} // '.')
    . '/obj/regress/t/waiting_client', $visits, 4, 40,
    "$uri&user=$t->{user}");
$t->wait_until(sub { slurp($visits) =~ tr/\n// > 40 }, 30, 'visits') or
    die "the clients do not write\n";
$t->kill9($before->{primary}, 'postmaster');
my $moved = $t->wait_status(sub { ($_[0]{primary} // '') ne
    $before->{primary} && defined $_[0]{primary} }, 60,
    'another primary') // {};
wait_for_leading($moved->{primary});
ok($t->wait_until(sub { defined psql('postgres',
    'INSERT INTO bounced VALUES (0)') }, 60, 'a row'),
    'new transactions arrive');
settled();
kill TERM => $visitors;
waitpid $visitors, 0;
like(slurp($visits), qr/connection/, 'clients that know all nodes lose theirs');
unlike(slurp($visits), qr/pg_hba/, '... and the one that comes back refuses '
    . 'them in a way after which they try the others');

# What an agent leads to is in a file of its own here: every address it writes.
$before = settled();
my ($away, $next) = grep { $_ ne $before->{primary} } qw(n1 n2 n3);
my $log = $t->node($away)->state_dir . '/failoverd.log';
$t->kill9($away, 'agent');
$t->barrier;
my $conf = slurp($t->node($away)->conf);
$conf =~ s/^(\s*pgbouncer_admin\s*=\s*"[^;"]*);[^"]*"/$1"/m or
    die "no pgbouncer_admin: $conf";
$conf =~ s/failoverd\.ini/$away.ini/;
put($t->node($away)->conf, $conf);
my ($exit, $out, $err) = $t->ctl('switchover', $next, '--yes');
is($exit, 0, "$away has no agent: switchover to $next") or diag($out, $err);
wait_for_leading($next);
my $seen = length slurp($log);
$t->start($away);
my @led;
ok($t->wait_until(sub { @led = substr(slurp($log), $seen) =~
    /PgBouncers now point at \S+:(\d+)/g }, 60, 'what it leads to'),
    "the agent of $away is back");
is("@led", $t->node($next)->pg_port, '... and leads to the new primary alone');

# The agent of the primary is stopped, as with its host: it hands over, and no
# pause of its own stays behind.
settled();
$t->node($next)->stop('agent');
ok($t->wait_until(sub { !$t->node($next)->pids('agent') }, 60, 'its end'),
    'the agent of the primary is stopped');
ok($t->wait_until(sub { defined psql('postgres',
    'INSERT INTO bounced VALUES (0)') }, 60, 'a row'), 'transactions go on');

done_testing;
