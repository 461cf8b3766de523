# 064: a node is rewound and cloned again while the application occupies every
# connection slot of the primary and every new session gets a warning. The
# host-specific files in the node's data directory must stay unchanged.
#
# Group: rejoin

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use File::Basename qw(dirname);
use IO::Socket::INET;
use Test::More;

use FailoverdTest qw(slurp);
use RewindTest;

my $t = RewindTest->new->up;
my $before = $t->wait_healthy or die "not healthy\n";
my @nodes = map { $t->node($_->{name}) } @{$before->{nodes}};

sub append
{
	my ($node, $name, $text) = @_;
	my $path = $node->data_dir . "/$name";
	my @owner = (stat $node->data_dir)[4, 5];

	mkdir dirname($path);
	open my $file, '>>', $path or die "$path: $!";
	print $file $text;
	close $file or die "$path: $!";
	chown @owner, dirname($path), $path;
}

# Returns the contents of the node's configuration, key and log files, and the
# target of its symbolic link.
sub own_files
{
	my ($node) = @_;
	my $dir = $node->data_dir;

	return { link => readlink "$dir/link",
	    map { (substr($_, length $dir) => slurp($_)) }
	    glob "$dir/*.conf $dir/*.key $dir/conf.d/* $dir/pg_log/*" };
}

# Opens application sessions until the server refuses another one.
sub fill
{
	my ($node) = @_;
	my $startup = pack 'N/a*', pack('N', 3 << 16)
	    . "user\0app\0database\0postgres\0\0";
	my @sessions;

	substr($startup, 0, 4) = pack 'N', length $startup;
	while (1) {
		my $socket = IO::Socket::INET->new('127.0.0.1:'
		    . $node->pg_port) or die "could not connect: $!\n";
		my $answer = '';

		syswrite $socket, $startup;
		1 while $answer !~ /Z\0\0\0\x05I\z/ &&
		    sysread $socket, $answer, 4096, length $answer;
		return @sessions if $answer =~ /C53300\0/;
		die "refused: $answer\n" if $answer !~ /Z\0\0\0\x05I\z/;
		push @sessions, $socket;
	}
}

sub events { return ($t->ctl('events'))[1] =~ s/\s+/ /gr }

for my $node (@nodes) {
	my $name = $node->name;
	my $hba = $node->data_dir . '/pg_hba.conf';
	my $rules = slurp($hba);

	truncate $hba, 0 or die "$hba: $!";
	append($node, 'pg_hba.conf', "host all app 127.0.0.1/32 trust\n$rules");
	append($node, $_, "# $name\n") for 'pg_ident.conf',
	    'postgresql.auto.conf', 'conf.d/host.conf', "$name.key",
	    "pg_log/$name.log";
	symlink "/nowhere/$name", $node->data_dir . '/link' or die "link: $!";
}
is(($t->ctl('reload'))[0], 0, 'every host has files of its own');
defined $t->psql('primary', 'CREATE ROLE app LOGIN; CREATE TABLE kept AS '
    . 'SELECT generate_series(1, 100000) AS n') or die "$t->{psql_error}\n";
# Before PostgreSQL 15, a database does not record its collation version.
if ($t->answer('primary', 'SHOW server_version_num') >= 150000) {
	defined $t->psql('primary', "UPDATE pg_database SET datcollversion = "
	    . "'0.1'") or die "$t->{psql_error}\n";
}

my $old = $t->lose_diverged($before, 'lost');
my $own = own_files($old);
my $status = $t->another_epoch($before) or die "no failover\n";
my $primary = $t->node($status->{primary});

defined $t->psql('primary', 'UPDATE kept SET n = 1') or
    die "$t->{psql_error}\n";
my @sessions = fill($primary);
ok($t->wait_finding('connections_full'), 'status says that clients are refused');
$t->{despite} = ['connections_full'];

sub is_back
{
	my ($how) = @_;

	ok($t->wait_healthy(120), "$how: the node streams") or
	    diag(($t->ctl('status'))[1]);
	ok($t->wait_until(sub { ($old->psql('SELECT sum(n) FROM kept') // 0) ==
	    100000 }, 60, 'the rows'), "$how: with the primary's rows");
	is_deeply(own_files($old), $own, "$how: and with its own files");
}

$old->start;
is_back('rewind');
ok($t->has_given_up($old, 'lost'), 'what it alone had is gone');
like(events(), qr/is to be rewound/, 'it was rewound');
unlike(events(), qr/cloned again/, 'and not cloned again');
like(slurp($old->state_dir . '/failoverd.log'),
    qr/using a replication connection/, 'by a replication connection');

# The first clone sets the old data directory aside; the second clone uses a
# staging directory.
for my $how ('re-clone', 'staged re-clone') {
	push @sessions, fill($primary);
	my ($exit, $out, $err) = $t->ctl('reclone', $old->name, '--yes');

	is($exit, 0, "$how: the command succeeds") or diag($out, $err);
	is_back($how);
}
ok(-e $old->data_dir . '.before-reclone/postgresql.conf',
    'the directory that was set aside still has a configuration');
ok(!-e $old->data_dir . '.host-files', 'nothing is left waiting');

done_testing;
