# SabotageDamage.pm - does to a cluster what a case of SabotageCases.pm says.
#
# Whatever has no effect dies, so that such a case cannot pass.  Each means returns
# a pattern for the words that name the damage, and a function that undoes it if a
# person could.

package SabotageDamage;

use strict;
use warnings;

use Digest::MD5 qw(md5);
use File::Basename qw(basename);
use File::Find ();

use FailoverdTest qw(slurp);
use SabotageTest;

use constant {
	SECTOR => 512,
	SECTOR_EVERY => 65536,
};

sub any_of
{
	my $words = join '|', map { quotemeta } grep { defined } @_;

	return $words eq '' ? qr/(?!)/ : qr/(?<![\w-])(?:$words)(?![\w-]|\.\w)/i;
}

# --- Files ----------------------------------------------------------------

sub path_of
{
	my ($t, $case, $node) = @_;
	my $what = $case->{what};

	if ($what eq '@') {
		return $node->data_dir . '/pg_wal/' . $t->as_admin($t->primary_node,
		    'SELECT pg_walfile_name(pg_current_wal_lsn())');
	}
	if (my ($relation, $fork) = $what =~ /^@(\w+) ?(\w*)/) {
		return $node->data_dir . '/' . $t->as_admin($node,
		    "SELECT pg_relation_filepath('$relation')") =~ s{^pg_tblspc/\d+}{../mnt/space}r . $fork;
	}
	return (grep { lstat } glob(($node // $t)->dir . "/$what"))[-1] //
	    die "there is no $what\n";
}

sub files_below
{
	my ($path) = @_;
	my @files;

	File::Find::find({ no_chdir => 1, wanted => sub { push @files, $_ if !-l && -f } },
	    $path);
	return @files;
}

sub garble
{
	my ($path) = @_;
	my $size = -s $path or return 0;
	my $noise = join '', map { md5($_) } 1 .. SECTOR / 16;

	open my $file, '+<:raw', $path or return 0;
	for (my $at = 0; $at < $size; $at += SECTOR_EVERY) {
		sysseek $file, $at, 0;
		syswrite $file, substr $noise, 0, $size - $at;
	}
	return close $file;
}

sub empty
{
	my ($path) = @_;

	return -s $path && truncate $path, 0 if !-d $path;
	my @entries = glob "$path/* $path/.[!.]*" or return 0;
	return remove(@entries);
}

# A running server may create a file in a directory that is being removed.
sub remove { return system('rm', '-rf', @_) == 0 || system('rm', '-rf', @_) == 0 }

my %ACTIONS = (
	removed => \&remove,
	emptied => \&empty,
	garbled => sub { scalar grep { garble($_) } files_below($_[0]) },
	unreadable => sub { chmod 0, $_[0] },
	'world-writable' => sub { chmod -d $_[0] ? 0777 : 0666, $_[0] },
	owner => sub { system('chown', '-R', 'root:root', $_[0]) == 0 },
);

sub damage_file
{
	my ($t, $case, $node) = @_;

	return boot_without(@_) if $case->{is_off};
	my ($path, $action) = (path_of($t, $case, $node), $case->{action});
	my ($mode, $uid, $gid) = (lstat $path)[ 2, 4, 5 ] or die "$path: $!\n";
	my $text = -d _ ? undef : $case->{by_hand} && slurp($path);
	my $target = readlink $path;
	my $undo = sub {
		return symlink $target, $path if defined $target;
		if ($action =~ /removed|emptied|garbled/) {
			defined $text ? $t->put($path, $text) : mkdir $path;
		}
		system('chown', '-R', "$uid:$gid", $path) if -e $path;
		chmod $mode & oct 7777, $path;
	};

	$ACTIONS{$action}->($path) or die "$path could not be $action\n";
	return (any_of($path, $case->{called}, $path =~ m{/data/(?:\.\./mnt/space/)?(.*)},
	    grep { /[._]/ } basename($path)),
	    defined $target || $case->{by_hand} && (defined $text || $action eq 'removed') || $action !~ /removed|emptied|garbled/ ? $undo : undef);
}

sub boot_without
{
	my ($t, $case, $node) = @_;
	my $path = path_of($t, $case, $node);

	$t->power_off($node);
	rename $path, "$path.disk" or die "$path: $!\n";
	$t->run_ok(10, qw(install -d -m 700 -o), $t->{user}, $path);
	$t->boot($node);
	return (any_of($path, $case->{called}, 'mount'), sub {
		$t->power_off($node);
		remove($path);
		rename "$path.disk", $path;
		$t->boot($node);
	});
}

sub leave_file
{
	my ($t, $case, $node) = @_;
	my $path = $node->dir . "/$case->{what}";

	$t->run_ok(10, qw(install -m 600 -o), $t->{user}, '/dev/null', $path);
	return (any_of($path, basename($path)), sub { unlink $path });
}

# --- Processes ------------------------------------------------------------

sub send_signal
{
	my ($t, $case, $node) = @_;
	my @pids = $t->pids_on($node ? $node->name : 'sw', $case->{what});

	kill $case->{action} => @pids or die "there is no $case->{subject}\n";
	my @words = ($case->{subject} =~ tr/-/ /r, $case->{called}, map { "process $_" } @pids);
	return (any_of(@words, map { "PID $_" } @pids),
	    $case->{action} eq 'STOP' ? sub { kill CONT => @pids } : undef);
}

# A server that pg_ctl starts belongs to the node's host.
sub run_command
{
	my ($t, $case, $node) = @_;
	my @off = !$case->{is_off} ? () : $case->{is_off} eq 'alone' ? $node : $t->nodes;
	my $primary = $t->{first_primary};

	$t->power_off(@off) if @off;
	my ($exit, $out, $err) = $t->run({ timeout => 60,
	    env => { PGDATA => $node->data_dir, PATH => "$SabotageTest::BIN:$ENV{PATH}",
	    PRIMARY => $primary->data_dir, AT => "host=${\ $primary->run_dir} " .
	    "port=${\ $primary->pg_port} dbname=shop" } },
	    $t->on_host($node->name), 'sh', '-c',
	    "cd /; pg_ctl() { command pg_ctl \"\$@\" >$node->{cluster}{dir}/pg_ctl.log 2>&1; " .
	    "set -- \$?; cat $node->{cluster}{dir}/pg_ctl.log; return \$1; }; $case->{what}");

	die "$case->{what}: exit $exit\n$out$err" if $exit != 0;
	$t->boot($_) for @off;
	return any_of();
}

sub change_while_off
{
	my ($t, $case, $node) = @_;
	my $table = $t->as_admin($node, q{SELECT pg_relation_filepath('orders')});
	my @off = $case->{action} eq 'running' ? () : $t->nodes;
	my $shell = sub {
		$t->run_ok(60, $t->on_host($node->name), "TABLE=$table",
		    "PATH=$SabotageTest::BIN:$ENV{PATH}", 'sh', '-c', "cd ${\ $node->dir} && $_[0]");
	};

	$t->run_everywhere(['DELETE FROM orders WHERE id > 1000']);
	# A running server may remove a file that is being copied.
	$shell->('mkdir old && { cp -a data mnt old || test -d old/mnt/space; }');
	$t->run_everywhere([ 'INSERT INTO orders SELECT n, md5(n::text) FROM ' .
	    'generate_series(1001, ' . SabotageTest::ORDERS . ') n' ]);
	$t->shut_down if $case->{action} eq 'stopped';
	$t->power_off(@off) if @off;
	$shell->($case->{kind} ne 'silent' || $case->{first} ? $case->{what} :
	    "cp -p data/\$TABLE good && $case->{what} && ! cmp -s good data/\$TABLE && touch -r good data/\$TABLE");
	$t->boot($_) for @off;
	return any_of();
}

# --- SQL ------------------------------------------------------------------

sub leave_session
{
	my ($t, $case, $node) = @_;
	my $name = 'session-' . $node->name;

	$t->spawn($name, $t->on_host($node->name), $t->psql_argv($node, 'shop',
	    'SELECT pg_backend_pid()', $case->{what}, '\echo done', '\! sleep 3600'));
	$t->wait_until(sub { $t->log_of($name) =~ /^done/m || $t->has_ended($name) }, 30,
	    'the session');
	my ($pid) = $t->log_of($name) =~ /\A(\d+)\n.*^done/ms or die $t->log_of($name);
	return (qr/\b(?:process|pid|session) $pid\b/i, sub { kill TERM => $pid });
}

sub run_sql
{
	my ($t, $case, $node) = @_;

	return leave_session(@_) if $case->{stays};
	my $out = $t->as_admin($node, $case->{what}, $case->{database});
	die "$case->{name} had no effect\n"
	    if !ref $case->{what} && $case->{what} =~ /^SELECT/ && $out =~ /^f?\z/;
	return (any_of($case->{called}), $case->{undo} && sub {
		my $where = ($case->{only} // '') eq 'primary' ? $t->primary_node : $node;

		return if eval { $t->as_admin($where, $case->{undo}, $case->{database}); 1 };
		# Without a session, a person edits the file and reloads.
		my $file = $node->data_dir . '/postgresql.auto.conf';
		$t->put($file, slurp($file) =~ s/^\Q$case->{called}\E =.*\n//mr);
		kill HUP => $t->pids_on($node->name, qr{^\S+/postgres -D});
	});
}

# --- A case ---------------------------------------------------------------

my %MEANS = (file => \&damage_file, signal => \&send_signal, command => \&run_command,
    sql => \&run_sql, stray => \&leave_file, off => \&change_while_off);

# Returns { names => PATTERN, undo => FUNCTION or undef }.
sub apply
{
	my ($t, $case) = @_;
	my $primary = $t->primary_node;
	my @standbys = grep { $_ != $primary } $t->nodes;
	my %nodes = (primary => [$primary], standby => [ $standbys[0] ],
	    standbys => \@standbys, all => [ @standbys, $primary ]);

	$t->run_everywhere($case->{first}) if $case->{first};
	$t->as_admin($primary, $case->{last}) if $case->{last};
	my @done = map { [ $MEANS{$case->{means}}->($t, $case, $_) ] }
	    @{$nodes{$case->{place}} // [undef]};
	my $names = join '|', map { $_->[0] } @done;

	return { names => qr/$names/,
	    undo => $done[0][1] && sub { $_->[1]->() for @done } };
}

1;
