# 495: two clusters on the same two hosts, the second one made as "two clusters
# on one host" in failover-tutorial(7) says: by way of the same sshd, with a
# configuration, directories and ports of its own.  Neither notices what becomes
# of the other.
#
# Group: operations

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp tree);

my $t = FailoverdTest->new(nodes => 2)->up;
my @host = map { $t->node($_) } qw(n1 n2);

# Ports that nobody else here has: those of two hosts that stay as they are.
my %port;
@port{qw(n1 n2)} = map { $t->bare_host($_) } qw(n3 n4);

sub below { return $t->dir . '/hr/' . $_[0]->name . $_[1] }

# As the first cluster has it there, but for what must be its own.
sub
place
{
	my ($host) = @_;
	my ($agent, $postgres, $http) = map { "127.0.0.1:$_" }
	    @{$port{$host->name}}{qw(agent_port pg_port http_port)};

	return ('--advertise', $agent, '--pg-advertise', $postgres,
	    '--data-dir', below($host, '/data'), map { ('--conf', $_) }
	    'state_dir=' . below($host, '/state'), 'run_dir=' . below($host,
	    '/run'), "listen=$agent", "http=$http", 'known_hosts='
	    . $t->dir . '/known_hosts', 'authorized_keys=' . $host->dir
	    . '/authorized_keys', 'postgresql.listen_addresses=127.0.0.1',
	    'postgresql.socket_dir=' . below($host, '/run'),
	    "postgresql.user=$t->{user}");
}

sub
hr
{
	my ($host, @args) = @_;

	return $t->run({ timeout => 120 }, $t->as_user($t->failoverctl, '-c',
	    below($host, '.conf'), @args));
}

sub
hr_status
{
	my (undef, $out) = hr($host[0], qw(--format json status));

	return eval { JSON::PP::decode_json($out) };
}

sub
query
{
	my ($port, $sql) = @_;
	my (undef, $out) = $t->run({ timeout => 20 }, $t->as_user('psql',
	    '-XAtq', '-h', below($host[0], '/run'), '-p', $port, '-d',
	    'postgres', '-c', $sql));

	chomp $out;
	return $out;
}

# What is the first cluster's, and must stay as it is.
sub
first
{
	my $s = $t->barrier;

	# An agent may write its password file again, as it was.
	return join "\n", $s->{epoch}, $s->{primary}, (map { $_->{name} }
	    @{$s->{nodes}}), map { slurp($_->conf), (map { $_, slurp($_) }
	    sort glob $_->state_dir . '/secrets/*'), tree($_->state_dir
	    . '/tls'), $_->pids('agent'), $_->pids('postmaster') } @host;
}

ok($t->wait_sync('n2'), 'the first cluster');
$t->psql('n1', 'CREATE TABLE whose AS SELECT 1 AS n') //
    die "no table: $t->{psql_error}\n";
my $before = first();

# --- The second one ---------------------------------------------------------

# What the units of systemd make there.
{
	my ($exit) = $t->run({}, $t->as_user(qw(mkdir -m 700), $t->dir . '/hr',
	    map { my $host = $_; map { below($host, $_) } '', '/state',
	    '/run' } @host));
	is($exit, 0, 'its directories');
}
my ($exit, $out, $err) = hr($host[0], qw(init --cluster hr --node n1),
    place($host[0]), map { ('--set', "$_=$t->{settings}{$_}") }
    sort keys %{$t->{settings}});
is($exit, 0, 'init of another cluster') or BAIL_OUT($out . $err);
my ($line) = $out =~ /echo '(.*)' >>/;
my $conf = below($host[1], '.conf');
like($line // '', qr/command="\S+ --target"/, 'the line for new hosts');
$line =~ s/command="/command="FAILOVERD_CONFIG=$conf /;
open my $keys, '>>', $host[1]->dir . '/authorized_keys' or die $!;
print $keys "$line\n";
close $keys or die;
($exit, $out, $err) = hr($host[0], 'clone-standby', $host[1]->ssh_target,
    qw(--name n2), place($host[1]));
is($exit, 0, 'its standby, by way of the same sshd') or diag($out, $err);
is(first(), $before, 'the first cluster is as it was');

my $status = hr_status();
is($status->{cluster}, 'hr', 'its agents speak of itself');
is(join(' ', map { "$_->{name} $_->{state}" } @{$status->{nodes}}),
    'n1 running n2 streaming', 'both nodes are there');
is(query($port{n1}->pg_port, "SELECT to_regclass('whose') IS NULL"), 't',
    'its data are its own');

# --- What becomes of one ----------------------------------------------------

($exit, $out, $err) = hr($host[0], qw(switchover n2 --yes));
is($exit, 0, 'a switchover of the second') or diag($out, $err);
is(hr_status()->{primary}, 'n2', '... has another primary');
is(first(), $before, 'the first has not noticed');

($exit, $out, $err) = $t->ctl(qw(switchover n2 --yes));
is($exit, 0, 'a switchover of the first') or diag($out, $err);
ok($t->wait_sync('n1'), '... is done');
$status = $t->wait_until(sub {
	my $s = hr_status();
	return $s && ($s->{primary} // '') eq 'n2' && !(grep { $_->{state} !~
	    /^(?:running|streaming)$/ } @{$s->{nodes}}) && $s;
}, 60, 'the second cluster as it was');
is($status && $status->{epoch}, 2, 'the second has not noticed');

done_testing;
