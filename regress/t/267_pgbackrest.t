# 267: tests behavior that depends on the pgBackRest version: warnings and
# errors, corrupt pages, time zones and archive-async.
#
# Group: backup
# Needs: pgbackrest
# With: installed new-pgbackrest

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use HTTP::Tiny;
use Test::More;

use BackupTest;
use FailoverdTest qw(slurp);

# The agents inherit this environment variable and must not pass it on to
# pgBackRest.
$ENV{PGBACKREST_REPO1_PATH} = '/nonexistent';
my $t = BackupTest->new(nodes => 2)->up;
delete $ENV{PGBACKREST_REPO1_PATH};
my $place = $t->scratch('backups');

sub repository { return $t->agreed->{backups}{repositories}[0] }

sub
comes_to
{
	my ($command, $pattern, $name) = @_;

	return ok($t->wait_until(sub { $t->ctl_text($command) =~ $pattern }, 120, $name),
	    $name) || diag($t->ctl_text($command));
}

$t->sql('primary', 'CREATE TABLE t WITH (autovacuum_enabled = off) AS '
    . 'SELECT generate_series(1, 1000) AS i');
my $file = $t->sql('primary', "SELECT pg_relation_filepath('t')");
like($t->done('set up', qw(backup setup --yes --test off --option
    compress-type=lz4), $place), qr/never tested/, '... and not tested');
comes_to('status', qr/never tested/, '... as status says');
my $primary = $t->node($t->primary);
my $standby = $t->node($t->primary eq 'n1' ? 'n2' : 'n1');
my ($good, $bad) = map { $_->name } $primary, $standby;
my @pgbackrest = ('pgbackrest', '--stanza=sandbox',
    '--config=' . $primary->run_dir . '/backup/repository1.conf');

# Corrupts one byte of the table's file; a second call repairs it. The
# modification time stays unchanged, as it would with a bad disk.
sub
flip_byte
{
	my $path = $_[0]->data_dir . "/$file";
	my @times = (stat $path)[8, 9];

	open my $table, '+<:raw', $path or die "$path: $!\n";
	seek $table, 8192 + 5000, 0;
	my $byte = getc $table;
	seek $table, -1, 1;
	print $table ~$byte;
	close $table or die "$path: $!\n";
	return utime @times, $path;
}

subtest 'a warning of a backup' => sub {
	my $warning = qr/pgBackRest warn.*cannot alter compress-type/;

	$t->done('another compression', qw(backup setup --yes --option
	    compress-type=zst));
	like($t->ctl_text('backup'), qr/^0 .*$warning/, 'the command says it');
	comes_to($_, $warning, "... and so does $_") for qw(status events);
};

subtest 'corrupt pages on every node, after a backup east of UTC' => sub {
	my ($socket, $port) = split /\|/, $t->sql('primary', "SELECT split_part("
	    . "current_setting('unix_socket_directories'), ',', 1), "
	    . "current_setting('port')");
	my ($exit, @said) = $t->run({ timeout => 120 }, $t->as_user('env',
	    'TZ=JST-9', @pgbackrest, qw(backup --type=full --start-fast),
	    "--pg1-socket-path=$socket", "--pg1-port=$port"));

	is($exit, 0, 'a backup by hand, in Tokyo') or diag(@said);
	$t->sql($bad, 'CHECKPOINT');
	flip_byte($_) for $primary, $standby;
	like($t->ctl_text(qw(backup full)), qr/^1 .*damaged: corrupt pages on $bad: $file/,
	    'the next one is taken, and names the node and the file');
	comes_to('status', qr/$_: corrupt pages in table public.t .*$file/,
	    "status names $_") for $good, $bad;
	like($t->ctl_text(qw(backup list)), qr/from $bad has corrupt pages in $file/,
	    'the list names the backup');
	like($t->ctl_text('check'), qr/page_checksums.*$file/, 'check warns');
	my ($http) = slurp($primary->conf) =~ /^http = "(.*)"/m;
	like(HTTP::Tiny->new(no_proxy => '127.0.0.1')->get("http://$http/metrics")
	    ->{content}, qr/^failoverd_backup_corrupt_pages\S* 1$/m, 'a metric is set');
	$t->done('a restore', qw(restore --to latest));
	is($t->in_copy('SELECT count(*) FROM t'), 1000, '... uses a sound backup');
	$t->cancel;
	is(scalar @{$t->listed->[0]{backups}}, 4, 'no backup was taken in vain');
};

subtest 'corrupt pages on the standby alone' => sub {
	$t->done('no clone is to overtake the repair by hand', qw(config set reclone=ask));
	flip_byte($_) for $primary, $standby;
	$t->done('both are repaired, and a backup replaces the file', 'backup');
	comes_to('status', qr/^[01] (?!.*corrupt)/, 'the warnings end');
	$t->done('no read is left that would find the next damage first', 'verify');
	flip_byte($standby);
	like($t->ctl_text(qw(backup full)), qr/^1 .*damaged/, 'a backup is damaged again');
	ok($t->wait_until(sub { repository()->{backup}{text} =~ /I from $good,/ },
	    120, 'a backup'), 'a sound one follows from the other node');
	comes_to('status', qr/$bad: corrupt pages in .*$file.*reclone $bad/,
	    'status still names the standby');
	like($t->ctl_text(qw(backup test)), qr/^0 .*I restored on/, 'it passes the test');
};

subtest "a user's own archive_command" => sub {
	my $conf = $t->file('own.conf', "[global]\nrepo1-path=$place\nmisspelt=1\n"
	    . "archive-async=y\nlog-level-file=off\narchive-timeout=5\n"
	    . "[sandbox]\npg1-path=" . $primary->data_dir . "\n");
	my $push = sub {
		my ($name, $options) = @_;

		return join ' ', ($t->run({}, $t->as_user($t->failoverctl =~
		    s/failoverctl$/failoverd-archive/r, '-o', $primary->data_dir,
		    $t->file($name, "1\t0/1\t\n"), $name, "pgbackrest --config=$conf "
		    . "--stanza=sandbox $options archive-push %p")))[0, 2];
	};

	like($push->('00000101.history', ''),
	    qr/^0 .*pgBackRest warns: .*invalid option 'misspelt'/s,
	    'an overdue file is pushed despite archive-async, with the warning');
	like($push->('00000102.history', "--archive-async --spool-path $place"),
	    qr/^0 /, '... also if the command line has the option');
	is(unlink(glob "$place/archive/sandbox/*/0000010?.history"), 2,
	    'both have arrived');
	like($push->('00000103.history', '--nonsense'),
	    qr/^31 .*invalid option '--nonsense'\n\z/s, 'an error is heard');
};

done_testing();
