# 610: tests what "failoverctl uri" prints for each driver, and what it
# refuses. A mock agent describes the cluster. Test 490 tries the connection
# strings with real drivers.
#
# Group: quick

use strict;
use warnings;

use File::Temp qw(tempdir);
use IO::Select;
use IO::Socket::UNIX;
use IPC::Open3;
use JSON::PP;
use Symbol qw(gensym);
use Test::More;

my $path = tempdir(CLEANUP => 1) . '/control.sock';
my $listener = IO::Socket::UNIX->new(Local => $path, Listen => 5) or die "$!\n";
my $detect = { name => 'detect', value => '1500ms' };
my $status = { nodes => [ { host => 'a', port => 5432, role => 'primary' },
    { host => 'w', port => 7432, role => 'witness' },
    { host => 'b', port => 5433, role => 'standby' } ] };
my %data = (status => $status, 'config-show' => { settings => [$detect] });

# Runs "failoverctl uri" against the mock agent, and returns the exit status,
# standard output and standard error.
sub uri
{
	my $pid = open3(my $in, my $out, my $err = gensym,
	    "$ENV{FAILOVERD_BUILD}/failoverctl", '-S', $path, 'uri', @_);

	while (grep { $_ == $listener } IO::Select->new($listener, $out)->can_read) {
		my $client = $listener->accept;
		my $data = $data{decode_json(scalar <$client>)->{cmd}};

		print $client encode_json({ type => 'result', text => '',
		    exit => $data ? 0 : 5, data => $data }), "\n";
	}
	my @texts = map { join '', readline $_ } $out, $err;
	waitpid $pid, 0;
	return ($? >> 8, @texts);
}

sub prints
{
	my ($args, $wanted) = @_;

	is(join(' ', (uri(@$args))[0, 1]), "0 $wanted\n", "uri @$args");
}

sub refuses
{
	my ($args, $exit, $reason) = @_;

	like(join('|', uri(@$args)), qr/^$exit\|\|.*$reason/s, "refused: @$args");
}

my $search = 'target_session_attrs=read-write&connect_timeout=2';
my $primary = $search =~ s/read-write/primary/r;
my $alive = 'keepalives_idle=1&keepalives_interval=1&keepalives_count=5';
my $libpq = "$search&$alive&tcp_user_timeout=2500";
my $jdbc = 'targetServerType=primary&connectTimeout=1&tcpKeepAlive=true';
my $npgsql = 'Timeout=2;Tcp Keepalive=true;Tcp Keepalive Time=1;'
    . 'Tcp Keepalive Interval=1';

# --- A list of nodes ----------------------------------------------------------

is_deeply([ uri() ], [ 0, "postgresql://a:5432,b:5433/postgres?$libpq\n", '' ],
    'a script gets the string and nothing else');
like((uri(qw(--for psql)))[2], qr/COPY FROM.*2\.5 s.*--bulk/s,
    'the side effect of tcp_user_timeout is named');
prints(['--bulk'], "postgresql://a:5432,b:5433/postgres?$search&$alive");
prints([qw(--for Go)], "postgresql://a:5432,b:5433/postgres?$primary");
prints([qw(--bulk --libpq 13)], "postgresql://a:5432,b:5433/postgres?$search&$alive");
prints([qw(--bulk --libpq 16.4)], "postgresql://a:5432,b:5433/postgres?$primary&$alive");
is(scalar(grep { /&load_balance_hosts=random&/ } uri(qw(--read-only --libpq), $_)),
    $_ - 15, "the readers of libpq $_") for 15, 16;
refuses([ '--read-only', '--libpq', $_ ], 64, qr/from 14 on/) for qw(13 16x 160004);
refuses([qw(--for pgx --libpq 16)], 64, qr/does not use libpq/);
prints([qw(--for SQLAlchemy)],
    "postgresql+psycopg2:///postgres?host=a,b&port=5432,5433&$libpq");
like((uri(qw(--read-only --all-nodes --for), $_))[1],
    qr/=prefer(?:-standby|Secondary)/,
    "$_ can prefer a standby") for qw(libpq jdbc npgsql pgx sqlalchemy);
refuses([ '--for', $_ ], 3, qr/needs one address.*failover-gateway/s)
    for 'asyncpg', 'node-pg', 'Node.js', 'node_postgres', ' PG ',
    qw(jdbc rails ruby prisma postgres.js sqlx);
refuses([qw(--for rails --all-nodes)], 3, qr/--gateway instead/);
like(join('|', uri('--all-nodes', '--for', $_)),
    qr/^0\|.*a:5432,b.*\|.*(?:42\.7\.11|10 s).*failover-gateway.*--sysctl/s,
    "$_ gets a list with a warning, and advice for containers") for qw(jdbc npgsql);
prints([qw(--for django)], "postgresql:///postgres?host=a,b&port=5432,5433&$libpq");
like(join('', uri(qw(--read-only --all-nodes --for), $_)), qr/load.?balance.?hosts=/i,
    "$_ can spread its readers") for qw(libpq django jdbc npgsql);
like((uri(qw(--for psql)))[2], qr/read-only by default.*=primary/,
    'the option for a read-only role is named');
{
	local $status->{nodes} = [ map { +{ %$_, name => $_->{host},
	    tags => { apply_delay => '1h' } } } @{$status->{nodes}}[0, 2] ];

	like(join('|', uri(qw(--for psql), $_)), qr{//a:5432/.*\|b is left out}s,
	    "$_ omits a delayed standby, but never the primary")
	    for qw(--all-nodes --read-only);
}
refuses([ '--for', $_ ], 64, qr/unknown driver.*jdbc/s) for 'sql', '.', 'x' x 40;
refuses([qw(--host a --all-nodes)], 64, qr/cannot be used together/);
refuses([ '--host', $_ ], 64, qr/--host: /) for 'a:0', 'a:x', '::1', 'a,b', 'a b';

# --- Names and IPv6 -----------------------------------------------------------

my @names = ('--dbname', q{a b/+;"%ü}, '--user', 'me@x');
my $db = 'a%20b%2F%2B%3B%22%25%C3%BC';
my $query = 'host=a,fd00::2&port=5432,5433';

$status->{nodes}[2]{host} = 'fd00::2';
prints(\@names, "postgresql://me%40x\@a:5432,[fd00::2]:5433/$db?$libpq");
prints([ @names, qw(--for JDBC --all-nodes) ], 'jdbc:postgresql://a:5432,'
    . "[fd00::2]:5433/$db?user=me%40x&$jdbc&hostRecheckSeconds=2");
prints([ @names, qw(--for .NET) ], 'Host=a:5432,[fd00::2]:5433;'
    . 'Database="a b/+;""%ü";Username="me@x";Target Session Attributes=primary;'
    . $npgsql);
prints([ @names, qw(--for pgx) ], "postgresql://me%40x\@/$db?$query&$primary");
prints([ @names, qw(--for sqlalchemy) ],
    "postgresql+psycopg2://me%40x\@/?$query&dbname=$db&$libpq");
prints([ @names, qw(--for asyncpg --host [::1]) ],
    "postgresql://me%40x\@[::1]:5432/$db");
prints([ @names, qw(--for node-pg --host [::1]:6432) ], 'postgresql://me%40x@'
    . '[::1]:6432/a%20b/+;%22%25%C3%BC?host=::1&port=6432');
refuses([ qw(--host a --dbname why? --for), $_ ], 3, qr/separate options/)
    for qw(node-pg prisma postgres.js);

# --- One address --------------------------------------------------------------

$status->{virtual_ip} = { address => '10.0.0.10', port => 5432, holder => undef };
prints([], "postgresql://10.0.0.10:5432/postgres?$search&$alive");
prints([qw(--for node-pg)], 'postgresql://10.0.0.10:5432/postgres');
prints([qw(--for npgsql)], "Host=10.0.0.10:5432;Database=postgres;$npgsql");
like((uri($_))[1], qr{//a:5432,}, "$_ lists the nodes")
    for qw(--all-nodes --read-only);
refuses([qw(--for node-pg --read-only)], 3, qr/--gateway/);
prints([ '--for', $_ ], "postgresql://10.0.0.10:5432/postgres?$search&$alive")
    for qw(rails django);
prints([qw(--for postgres.js)],
    'postgresql://10.0.0.10:5432/postgres?connect_timeout=2&keep_alive=1');
like((uri('--host', @$_))[1], qr{:5432/.*connect_timeout=35&$alive$},
    "the proxy @$_ gets the time to wait for a primary")
    for ['127.0.0.1'], ['[::1]'], ['localhost'], [qw(db --bulk)];
like(join('', uri(qw(--host db --for), $_)), qr/tcp_user_timeout\W+2500|tcp_retries2/i,
    "$_ notices a silent load balancer")
    for qw(libpq rails jdbc npgsql pgx asyncpg node-pg postgres.js);

# --- The gateway, and pooling -------------------------------------------------

my $plain = 'postgresql://127.0.0.1:5432/postgres';
my %plain = (jdbc => "jdbc:$plain", sqlalchemy => $plain =~ s/:/+psycopg2:/r,
    npgsql => 'Host=127.0.0.1:5432;Database=postgres');
my %pool = (jdbc => 'prepareThreshold=0', rails => 'prepared_statements=false',
    pgx => 'default_query_exec_mode=exec', prisma => 'pgbouncer=true',
    'postgres.js' => 'prepare=false');

is_deeply([ uri('--gateway', '--for', $_) ], [ 0, ($plain{$_} // $plain) . "\n", '' ],
    "$_ needs no option at a gateway")
    for qw(libpq npgsql asyncpg sqlalchemy node-pg django ruby sqlx), sort keys %pool;
prints([qw(--gateway --read-only --host db)], 'postgresql://db:5433/postgres');
prints([qw(--gateway --pool --bulk --for rails)], $plain =~ s/5432/5434/r);
for my $driver (sort keys %pool) {
	prints([ qw(--gateway --pool --for), $driver ],
	    ($plain{$driver} // $plain) . "?$pool{$driver}");
	like((uri(qw(--host db --pool --for), $driver))[1], qr/\?.*&$pool{$driver}$/,
	    '... also after other options');
	like((uri(qw(--host db --for), $driver))[2], qr/--pool.*$pool{$driver}/,
	    '... and any proxy gets a reminder');
}
like(join('|', uri(qw(--gateway --pool --for asyncpg))),
    qr/^0\|\Q$plain\E\n\|.*statement_cache_size=0.*5434/s,
    'an option that the string cannot hold is named');
like((uri(qw(--gateway --pool --for django)))[2], qr/^Behind any PgBouncer.*SERVER_SIDE_CURSORS/m,
    "no version of PgBouncer pools Django's cursors");
refuses(['--pool'], 64, qr/needs --gateway or --host/);
refuses([qw(--gateway --all-nodes)], 64, qr/cannot be used together/);
refuses([qw(--gateway --pool --bulk --read-only)], 64, qr/leads to the primary/);

# --- Timeouts follow the cluster's settings ---------------------------------

delete $status->{virtual_ip};
$detect->{value} = '4s';
like((uri())[1], qr/connect_timeout=4&$alive&tcp_user_timeout=5000$/,
    'the timeouts rise with detect');
like((uri(qw(--for jdbc --all-nodes)))[2], qr/tcp_retries2 = 4$/m,
    "... and the kernel's");
$detect->{value} = '200ms';
like((uri())[1], qr/$libpq$/, 'they never fall below the default');
delete $data{'config-show'};
like((uri())[1], qr/$libpq$/, 'a cluster without settings gets the default');

done_testing;
