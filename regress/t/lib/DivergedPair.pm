# DivergedPair.pm - two servers without agents whose timelines fork, for the
# tests of failover-copy's rewind.

package DivergedPair;

use strict;
use warnings;

use Cwd ();
use Digest::MD5;
use File::Find ();

use FailoverdTest qw(slurp);

our @ISA = ('FailoverdTest');

my ($bin) = sort { $b cmp $a } glob '/usr/lib/postgresql/*/bin';
my $build = $ENV{FAILOVERD_BUILD} // '.';
my @pairs;

# The servers are named "a" and "b", and have only Unix sockets.  "a" starts as
# the primary, and "b" is its standby.  Each has the tablespace "space".
# Options: checksums, which is true by default, and group_access.
sub new
{
	my ($class, %option) = @_;
	my $t = $class->SUPER::new;

	$t->{home} = $t->scratch('pair');
	mkdir $t->{home} or die "$t->{home}: $!\n";
	chown +(getpwnam $t->{user})[2, 3], $t->{home} if $> == 0;
	push @pairs, $t;
	# The user of the servers may be unable to enter the build directory.
	$t->run({}, 'cp', (map { "$build/$_" } 'failover-copy',
	    'obj/regress/t/stage_install', 'obj/regress/t/shim/host.so'),
	    $t->{home});
	$t->must("$bin/initdb", '-Nk', $option{group_access} ? '-g' : (),
	    '--wal-segsize=1', '--locale=C',
	    '--auth=trust', '-D', $t->data('a'));
	$t->must("$bin/pg_checksums", '-Nd', $t->data('a'))
	    if !($option{checksums} // 1);
	$t->configure('a', 'listen_addresses = \'\'', 'fsync = off',
	    'wal_log_hints = on', 'track_commit_timestamp = on',
	    'autovacuum = off', 'max_prepared_transactions = 4',
	    'wal_keep_size = 1GB', 'wal_retrieve_retry_interval = 20ms',
	    'shared_buffers = 1MB', 'checkpoint_completion_target = 0.1');
	$t->start_server('a');
	my ($space, $copy) = map { $t->data($_) . '.space' } qw(a b);
	$t->must('mkdir', $space);
	$t->sql('a', "CREATE TABLESPACE space LOCATION '$space'");
	$t->must("$bin/pg_basebackup", '-N', '-c', 'fast', '-D', $t->data('b'),
	    '-T', "$space=$copy", '-d', $t->conninfo('a'));
	$t->follow('b', 'a');
	return $t;
}

sub data { return "$_[0]{home}/$_[1]" }
sub port { return $_[1] eq 'a' ? 5001 : 5002 }

sub conninfo
{
	my ($t, $name, $database) = @_;

	return "host=$t->{home} port=" . $t->port($name) . ' dbname='
	    . ($database // 'postgres');
}

sub must
{
	my ($t, @argv) = @_;
	my ($exit, $out, $err) = $t->run({ user => 1 }, @argv);

	die "@argv: exit $exit\n$out$err" if $exit != 0;
	return $out;
}

sub configure
{
	my ($t, $name, @lines) = @_;
	my $path = $t->data($name) . '/postgresql.conf';

	open my $file, '>>', $path or die "$path: $!\n";
	print $file map { "$_\n" } @lines;
	close $file or die "$path: $!\n";
}

# Runs each statement in a transaction of its own, and returns the output.
# The name may be SERVER/DATABASE.
sub sql
{
	my ($t, $name, @statements) = @_;

	return $t->must("$bin/psql", '-XAtq', '-v', 'ON_ERROR_STOP=1',
	    (map { ('-c', $_) } @statements),
	    $t->conninfo(split m{/}, $name)) =~ s/\n\z//r;
}

sub control
{
	my ($t, $name, @arguments) = @_;

	$t->must("$bin/pg_ctl", '-D', $t->data($name), @arguments);
}

sub start_server
{
	my ($t, $name, @options) = @_;

	$t->control($name, '-l', "$t->{home}/$name.log", '-o', join(' ', '-k',
	    $t->{home}, '-p', $t->port($name), @options), 'start');
}

# Starts a standby.  Without an upstream it has only its own WAL.
sub follow
{
	my ($t, $name, $upstream) = @_;

	$t->must('touch', $t->data($name) . '/standby.signal');
	$t->start_server($name, defined $upstream ?
	    "-c primary_conninfo='" . $t->conninfo($upstream) . "'" : ());
}

sub catch_up
{
	my ($t, $name, $upstream) = @_;
	my $lsn = $t->sql($upstream,
	    q{SELECT pg_logical_emit_message(true, 'test', '')});

	return $t->wait_until(sub {
		$t->sql($name, "SELECT pg_last_wal_replay_lsn() >= '$lsn'") eq 't';
	}, 30, "$name to catch up");
}

# Promotes the standby while the primary keeps running.
sub fork_timelines
{
	my ($t, $primary, $standby) = @_;

	$t->catch_up($standby, $primary) or die "the standby lags\n";
	$t->control($standby, 'promote');
	$t->sql($standby, 'CHECKPOINT');
}

# Stages a rewind.  Options: env, and conf for a file with restore_command.
# Returns the exit status and the messages.
sub stage_rewind
{
	my ($t, $name, $source, %option) = @_;
	my ($exit, undef, $err) = $t->run({ user => 1, env => $option{env} },
	    'env', '-C', $t->data($name),
	    "$t->{home}/failover-copy", '-D', $t->data($name), '-w',
	    $option{conf} // "$t->{home}/none", $t->conninfo($source));

	return ($exit, $err);
}

sub install
{
	my ($t, $name, @steps) = @_;

	return ($t->run({ user => 1 }, 'env', '-C', $t->data($name),
	    "$t->{home}/stage_install", $t->data($name), @steps))[0];
}

# Moves the data directory to a file system with only so many megabytes free.
sub leave_free
{
	my ($t, $name, $megabytes) = @_;
	my $data = $t->data($name);

	if (!$t->{mounted}) {
		$t->{mounted} = $data;
		system('sh', '-ec', 'mv "$1" "$1.disk"; mkdir "$1"; mount -t tmpfs '
		    . 'tmpfs "$1"; cp -a "$1.disk/." "$1"', 'sh', $data) == 0 or
		    die "could not mount $data\n";
	}
	my ($used_kb) = $t->must('df', '-k', '--output=used', $data) =~ /(\d+)$/;
	system('mount', '-o', 'remount,size=' . ($used_kb + 1024 * $megabytes)
	    . 'k', $data) == 0 or die "could not resize $data\n";
}

# Returns the checksum of every file below these parts of the data directory.
sub checksums
{
	my ($t, $name, @parts) = @_;
	my $data = $t->data($name);
	my %sums;

	File::Find::find({ no_chdir => 1, follow_fast => 1, wanted => sub {
		$File::Find::prune = m{/pg_failoverd_stage$};
		$sums{substr $_, length $data} = Digest::MD5::md5_hex(slurp($_))
		    if -f;
	} }, map { "$data/$_" } @parts ? @parts : '.');
	return \%sums;
}

# Returns the LSN of each page, by file and block, and the tablespaces' links.
# Hint bits differ between any two servers, but a page's LSN does not.  Only a
# primary has unlogged rows, and pages that were never used.
sub page_lsns
{
	my ($t, $name) = @_;
	my ($before, %lsns) = Cwd::getcwd();

	chdir $t->data($name) or die "$name: $!\n";
	$lsns{$_} = 'a link' for glob 'pg_tblspc/*';
	for my $path (glob 'global/* base/*/* pg_tblspc/*/*/*/*') {
		my $block = 0;

		next if $path !~ m{/\d+$} || -e "${path}_init";
		for my $lsn (unpack '(H16 x8184)*', slurp($path)) {
			$lsns{"$path, block $block"} = $lsn if $lsn =~ /[^0]/;
			$block++;
		}
	}
	chdir $before or die "$before: $!\n";
	return \%lsns;
}

# Describes the first pages in which a standby differs from its idle primary.
sub different_pages
{
	my ($t, $name, $upstream) = @_;

	# A session's first use of a catalog may set hint bits.
	$t->catch_up($name, $upstream) or die "$name does not stream\n";
	$t->sql($upstream, 'CHECKPOINT');
	$t->catch_up($name, $upstream) or die "$name does not stream\n";
	$t->sql($name, 'CHECKPOINT');
	my ($here, $there) = map { $t->page_lsns($_) } $name, $upstream;
	my @found;

	for my $page (sort keys %{{ %$here, %$there }}) {
		my @lsns = map { $_->{$page} // 'nothing' } $here, $there;

		# The build of a GiST index leaves LSN 0/1 on the primary.
		push @found, "$page has $lsns[0] instead of $lsns[1]"
		    if $lsns[0] ne $lsns[1] && !grep { $_ eq '0000000001000000' } @lsns;
	}
	return splice @found, 0, 5;
}

# Returns all rows and definitions.  Unlogged tables have no rows on a standby.
sub dump
{
	my ($t, $name) = @_;

	return $t->must("$bin/pg_dumpall", '--no-unlogged-table-data',
	    '--no-sync', '--no-tablespaces', '-d', $t->conninfo($name)) =~
	    s/^(?:\\(?:un)?restrict|SELECT pg_catalog.setval).*\n//mgr;
}

# Stops the servers, and unmounts their disks.
sub shut_down
{
	my ($t) = @_;

	$t->run({ user => 1 }, "$bin/pg_ctl", '-D', $t->data($_), '-m',
	    'immediate', 'stop') for qw(a b);
	system 'umount', $_ for $t->{mounted} // (),
	    map { $_->{path} } @{delete $t->{disks} // []};
	@pairs = grep { $_ != $t } @pairs;
}

END {
	local $?;
	$pairs[0]->shut_down while @pairs;
}

1;
