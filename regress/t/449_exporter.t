# 449: the manual's recipe for postgres_exporter works on a primary and a standby,
# and its role can read neither tables nor secrets.
#
# Group: operations
# Needs: root prometheus-postgres-exporter

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use HTTP::Tiny;
use IO::Socket::INET;
use POSIX ();
use Test::More;

use FailoverdTest qw(slurp);
use Manual;

my ($commands, $defaults, $expression) =
    Manual::displays('failover-page.7', 'Metrics of queries');
my ($metric) = $expression =~ /rate\((\w+)/;
my $t = FailoverdTest->new(nodes => 2)->up;
my $first = $t->node('n1');
my @as_exporter = qw(setpriv --pdeathsig KILL --reuid prometheus --regid prometheus
    --clear-groups);

$t->wait_sync('n2') or BAIL_OUT('not healthy');
my $ledger = $t->ledger;
$ledger->wait_more(5, 60) or BAIL_OUT('the application does not write');
my ($exit, @said) = $t->run({ user => 1, timeout => 300, env => {
    PATH => $t->bin_dir . ':/usr/bin:/bin', FAILOVERD_CONFIG => $first->conf,
    PGHOST => $first->run_dir, PGPORT => $first->pg_port } }, 'sh', '-c', $commands);
is($exit, 0, 'the commands succeed') or BAIL_OUT("@said");
$t->wait_healthy or BAIL_OUT('not healthy');
ok($ledger->wait_more(5, 60), '... while an application writes');
$ledger->stop;
is_deeply([ $ledger->lost('primary') ], [], '... which loses no commit');
$t->sql('primary', 'CREATE TABLE private ()', q{CREATE ROLE shop PASSWORD 'hidden-word'});

# The exporter's user may be unable to read the sources.
my $examples = $t->scratch('');
$t->run({}, qw(install -D -m 644), "$FindBin::Bin/../../contrib/prometheus/exporter.yml",
    "$examples/prometheus/exporter.yml");

for my $node (map { $t->node($_) } qw(n1 n2)) {
	my $name = $node->name;
	my $socket = 'host=' . $node->run_dir . ' port=' . $node->pg_port;
	my $file = $defaults =~ s{host=\S+}{$socket}r =~ s{/usr/\S+/examples}{$examples}r;
	my $address = '127.0.0.1:' .
	    IO::Socket::INET->new(LocalAddr => '127.0.0.1', Listen => 1)->sockport;
	my $ask = sub {
		return join '', $t->run({}, @as_exporter, qw(psql -XAt -d),
		    "$socket dbname=postgres", '-c', $_[0]);
	};

	# Every user can reach /run/postgresql, for which this socket's directory stands.
	chmod 0711, $t->dir, $node->dir or die "could not change the mode: $!\n";
	$t->sql($name, 'SELECT pg_sleep(1)');
	my $id = $t->sql($name, q{SELECT queryid FROM pg_stat_statements
	    WHERE query = 'SELECT pg_sleep($1)'});
	my $pid = fork // die "could not fork: $!\n";
	if ($pid == 0) {
		open STDERR, '>', $t->scratch("$name.log");
		exec @as_exporter, 'sh', '-ac', $file . 'exec prometheus-postgres-exporter '
		    . "\$ARGS --web.listen-address=$address" or POSIX::_exit(127);
	}
	my $text = $t->wait_until(sub {
		my $answer = HTTP::Tiny->new(proxy => undef, http_proxy => undef)
		    ->get("http://$address/metrics");

		return $answer->{success} && $answer->{content};
	}, 30, 'the exporter') // '';
	kill TERM => $pid;
	waitpid $pid, 0;

	like($text, qr/^$metric\{.*queryid="$id".* [1-9]/m, "$name: a query has its time");
	like($text, qr/^pg_locks_count\{.*^pg_up 1$/ms, '... beside the usual metrics');
	like($text, qr/^pg_database_size_bytes\{/m, '... and the sizes');
	unlike(slurp($t->scratch("$name.log")), qr/level=error/, '... without an error');
	like($ask->("TABLE $_"), qr/permission denied/, "the role cannot read $_")
	    for qw(private pg_authid);
	is($ask->(q{SELECT setting FROM pg_settings WHERE setting ~ 'password='
	    UNION SELECT query FROM pg_stat_statements WHERE query ~ 'hidden-word|SCRAM-'}),
	    0, '... and sees no password');
}

done_testing();
