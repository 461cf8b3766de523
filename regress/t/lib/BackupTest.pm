# BackupTest.pm - a cluster with a witness and a backup repository, and a
# backup and restore scenario that must pass with every kind of repository.
#
# The rows expected in a restored copy are queried from the live database,
# which records the time of every commit.

package BackupTest;

use strict;
use warnings;

use JSON::PP qw(decode_json);
use POSIX qw(strftime);
use Test::More;
use Time::HiRes qw(gettimeofday);

use FailoverdTest qw(slurp);

our @ISA = ('FailoverdTest');

my ($psql) = sort { $b cmp $a } glob '/usr/lib/postgresql/*/bin/psql';
my $rows = "SELECT count(*), md5(string_agg(n::text, ',' ORDER BY n)) FROM ledger";

sub
up
{
	my ($self) = @_;

	$self->{parameters}{track_commit_timestamp} = 'on';
	$self->SUPER::up('--witnesses', 1);
	chown +(getpwnam $self->{user})[2, 3], $self->{scratch};
	return $self;
}

sub data_nodes { return map { "n$_" } 1 .. $_[0]{nodes} }

sub
file
{
	my ($self, $name, $text, $mode) = @_;
	my $path = $self->scratch($name);

	open my $out, '>', $path or die "$path: $!\n";
	print $out $text;
	close $out or die "$path: $!\n";
	chmod $mode // 0644, $path;
	return $path;
}

# done(NAME, ARGUMENTS...) tests that failoverctl succeeds, and returns its
# output on one line.
sub
done
{
	my ($self, $name, @args) = @_;
	my ($exit, $out, $err) = $self->ctl(@args);

	local $Test::Builder::Level = $Test::Builder::Level + 1;
	is($exit, 0, $name) or diag($out, $err);
	return "$out$err" =~ s/\s+/ /gr;
}

# refused(NAME, PATTERN, ARGUMENTS...) tests that failoverctl refuses the
# command with a message that matches PATTERN.
sub
refused
{
	my ($self, $name, $pattern, @args) = @_;
	my ($exit, $out, $err) = $self->ctl(@args);

	local $Test::Builder::Level = $Test::Builder::Level + 1;
	ok(($exit == 3 || $exit == 64) && ($err =~ s/\s+/ /gr) =~ $pattern,
	    "refused: $name") or diag("exit $exit: $out$err");
	return $err =~ s/\s+/ /gr;
}

# Creates another database in $data, and a stanza for it in the repository at $path.
sub
foreign_stanza
{
	my ($self, $bin, $data, $path, $stanza) = @_;

	$self->run({}, $self->as_user("$bin/initdb", '-N', $data));
	$self->run({}, $self->as_user('pgbackrest', '--no-config', "--repo1-path=$path",
	    "--pg1-path=$data", "--lock-path=$path.lock", '--log-level-file=off',
	    "--stanza=$stanza", '--no-online', 'stanza-create'));
	return;
}

sub
moment
{
	my ($seconds, $micro) = gettimeofday;

	return strftime('%F %T', gmtime $seconds) . sprintf('.%06d+00', $micro);
}

sub
committed_by
{
	my ($self, $time) = @_;

	return $self->sql('primary', "$rows WHERE coalesce("
	    . "pg_xact_commit_timestamp(xmin), '-infinity') <= '$time'");
}

# Runs a query on the restored copy, using the connection string that
# `failoverctl restore` prints.  Returns the result or the error message.
sub
in_copy
{
	my ($self, $sql) = @_;
	my ($exit, $out, $err) = $self->run({ user => 1 }, $psql, '-XAtq', '-d',
	    $self->ctl_json('restore')->{data}{conninfo} // 'none', '-c',
	    $sql // $rows);

	return $exit == 0 ? $out =~ s/\n\z//r : $err;
}

sub
copy_has
{
	my ($self, $name, $expected, @to) = @_;

	local $Test::Builder::Level = $Test::Builder::Level + 1;
	$self->done("$name: a copy", 'restore', '--to', @to);
	is($self->in_copy, $expected, '... with exactly its rows');
}

sub cancel { return $_[0]->done('... is removed', 'restore', '--cancel') }
sub listed { return $_[0]->ctl_json('backup', 'list')->{data}{repositories} }

# Tests that a backup with a run number above the given number completes.
sub
wait_backup
{
	my ($self, $after, $what) = @_;

	return ok($self->wait_status(sub {
		my $repository = $_[0]{backups}{repositories}[0];

		return $repository->{backup}{run} > $after && !$repository->{running};
	}, 120, $what), $what);
}

sub last_backup { return $_[0]->agreed->{backups}{repositories}[0]{backup}{run} }

sub wait_commits { $_[0]->wait_more(3, 60) or die "the clients do not write\n" }

sub
replace_primary
{
	my ($self, $ledger, $name, $fault, $mend) = @_;
	my $before = $self->agreed;
	my $old = $self->node($before->{primary});

	$fault->($old);
	ok($self->wait_status(sub {
		return $_[0]{epoch} > $before->{epoch} && defined $_[0]{primary};
	}, 60, $name), $name);
	my $moment = moment();
	$mend->($old) if $mend;
	$self->wait_healthy or die "the cluster does not recover: $name\n";
	wait_commits($ledger);
	return $moment;
}

# story(LEDGER, away => sub, back => sub) runs the scenario: it replaces the
# primary three times, restores to five points in time and accepts the last
# copy.  The repository must be set up and the ledger's clients must be
# writing.  "away" makes the repository unavailable, and "back" undoes that.
sub
story
{
	my ($self, $ledger, %archive) = @_;
	my %time;

	$self->wait_until(sub {
		return $self->listed->[0]{windows}[0]{from_us} < 1e6 * gettimeofday;
	}, 30, 'the first second that can be restored') or
	    die "nothing can be restored\n";
	wait_commits($ledger);
	$time{'before any failover'} = moment();
	$time{'at a switchover'} = $self->replace_primary($ledger, 'a switchover',
	    sub { $self->done('ordered', 'switchover', '--yes') });
	$archive{away}->();
	$self->sql('primary', 'SELECT pg_switch_wal()');
	wait_commits($ledger);
	$time{'while the archive is away'} = moment();
	wait_commits($ledger);
	$time{'just after a host is lost'} = $self->replace_primary($ledger,
	    'a host is lost', sub { $_[0]->kill9('host') }, sub {
		$archive{back}->();
		$_[0]->start;
	});
	$self->replace_primary($ledger, 'a host stands still', sub { $_[0]->freeze },
	    sub { $_[0]->thaw });
	$time{'a moment ago'} = moment();

	my @names = reverse sort { $time{$a} cmp $time{$b} } keys %time;
	my %rows = map { $_ => $self->committed_by($time{$_}) } @names;
	my %differ = reverse %rows;
	is(scalar keys %differ, 5, 'five times, each with other rows');
	for my $name (grep { !/away/ } @names) {
		$self->copy_has($name, $rows{$name}, $time{$name});
		$self->cancel;
	}
	my ($name) = grep { /away/ } @names;
	$self->copy_has($name, $rows{$name}, $time{$name});
	$self->refused('a second copy', qr/a copy .* already exists/, 'restore',
	    '--to', 'latest');
	$ledger->stop;
	$self->accept_copy($rows{$name});
}

# The accepted restore is one entry, which says what was given up.
sub
history_has_restore
{
	my ($self) = @_;
	my $data = $self->ctl_json('history')->{data};
	my ($entry, @more) = grep { $_->{cause} eq 'restore' }
	    @{$data->{history}};

	ok($entry && !@more, 'the history has one entry for the restore');
	ok($entry->{restored_to} < $entry->{time} && $entry->{lossy},
	    '... with the time that it went back to');
	like(($self->ctl('history', $entry->{epoch}))[1] =~ s/\s+/ /gr,
	    qr/Loss: the database was restored to \d{4}-.* were given up/,
	    '... and with the commits that were given up');
	is(scalar(grep { $_->{cause} eq 'restore' } @{$data->{outages}}), 1,
	    'the restore is one outage');
}

sub
accept_copy
{
	my ($self, $expected) = @_;
	my $given_up = $self->sql('primary', $rows);
	my $backup = $self->last_backup;

	$self->refused('accepting unasked', qr/needs confirmation/, 'restore',
	    '--accept');
	my ($before) = $self->done('accepted', 'restore', '--accept', '--yes') =~
	    /restore --to "([^"]+)"/;
	is($self->sql('primary', $rows), $expected, 'the cluster has its rows');
	$self->sql('primary', 'INSERT INTO ledger VALUES (-1)');
	ok($self->wait_healthy, 'all nodes follow');
	my $present = $self->sql('primary', $rows);
	for my $node ($self->data_nodes) {
		ok($self->wait_until(sub { $self->answer($node, $rows) eq $present },
		    30, "the last row on $node"), "$node has the same");
	}
	$self->wait_backup($backup, 'a backup is taken by itself');
	unlike($self->done('the events', 'events'),
	    qr/has a hole|has a gap|backup failed/, 'nobody is alarmed');
	$self->history_has_restore;
	$self->copy_has('the database of before', $given_up, $before);
	$self->cancel;
	$self->copy_has('the latest', $present, 'latest');
	$self->cancel;
	is(scalar @{$self->listed->[0]{windows}}, 1, 'one window, without a gap');
}

# found(NODE, ARGUMENTS...) creates a cluster from a repository on a new host.
# Returns the exit status and the output of failoverctl.
sub
found
{
	my ($self, $node, @args) = @_;
	my ($exit, $out, $err) = $self->run({ timeout => 120 }, $self->as_user(
	    $self->failoverctl, '-c', $node->conf, 'init', '--cluster', 'anew',
	    '--node', $node->name, $node->place, '--data-dir', $node->data_dir,
	    '--from-repository', @args));

	return ($exit, "$out$err" =~ s/\s+/ /gr);
}

# Deletes all data nodes, and tests that a new host recovers the data and the
# configuration from the repository.
sub
lose_all
{
	my ($self, @repository) = @_;
	my $new = $self->bare_host('n9');

	$self->done('a setting', 'config', 'set', 'lag_warn=77MB');
	$self->sql('primary', "ALTER SYSTEM SET work_mem = '7MB'");
	my $data = $self->node($self->primary)->data_dir;
	for (['postgresql.conf', 'temp_buffers = 9MB'],
	    ['pg_hba.conf', 'host all kept 127.0.0.9/32 reject']) {
		open my $file, '>>', "$data/$_->[0]" or die "$_->[0]: $!\n";
		print $file "$_->[1]\n";
		close $file or die "$_->[0]: $!\n";
	}
	$self->done('a backup', 'backup');
	$self->sql('primary', 'INSERT INTO ledger VALUES (-2)');
	my $expected = $self->sql('primary', $rows);
	$self->done('its last WAL is archived', qw(restore --to latest --dry-run));
	for my $node (map { $self->node($_) } $self->data_nodes) {
		$node->kill9('host');
		$self->run({}, 'rm', '-rf', $node->data_dir, $node->state_dir);
	}
	my ($exit, $said) = $self->found($new, @repository, '--to', '2001-02-03 04:05');
	ok($exit == 3 && $said =~ /no backup is old enough/ && !-e $new->conf &&
	    !-e $new->data_dir, 'a time before all backups leaves nothing')
	    or diag($said);
	($exit, $said) = $self->found($new, @repository);
	is($exit, 0, 'a new cluster is founded from the repository') or diag($said);
	is($new->answer($rows), $expected, '... with every row');
	is($new->psql("SELECT current_setting('work_mem'), "
	    . "current_setting('temp_buffers'), current_setting('archive_command') "
	    . "~ 'pgbackrest'"), '7MB|9MB|f', '... its configuration');
	like(slurp($new->data_dir . '/pg_hba.conf'), qr/kept/, '... its pg_hba.conf');
	like(($new->ctl('config', 'diff'))[1], qr/lag_warn\s+77 ?MB/,
	    '... and the settings of the cluster');
	return $new;
}

1;
