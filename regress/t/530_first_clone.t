# 530: the first standby is cloned as in the tutorial, on freshly installed
# hosts. The PostgreSQL package has created an unused cluster, the host names
# have no reverse DNS entries, and no SSH host key is known yet.
#
# Group: packages
# Needs: root hosts

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use Host;

my $lan = Host::lan(reverse => 0);
my $n1 = $lan->host('n1', main => 0);
my $n2 = $lan->host('n2');

sub status_has
{
	my ($pattern, $what) = @_;

	$lan->barrier($n1);
	return ok($lan->wait_until(sub {
		($n1->postgres('failoverctl status'))[1] =~ $pattern;
	}, 60, $what), $what);
}

$n1->postgres_ok('failoverctl init --cluster sales --node n1 --advertise '
    . 'n1.example.org ' . $lan->timer_options);
my $key = $n1->postgres_ok('cat /var/lib/failoverd/secrets/ssh_key.pub');
$n2->postgres_ok(q{install -d -m 700 ~/.ssh && cat >> ~/.ssh/authorized_keys},
    stdin => 'restrict,port-forwarding,permitopen="127.0.0.1:1",command='
    . '"/usr/local/lib/failoverd/failover-provision --target" ' . $key);

# --- The suggested command keeps the options that were typed ----------------

my $clone = 'failoverctl clone-standby n2.example.org --name n2';
my ($exit, $out, $err) = $n1->postgres("$clone --dry-run --max-rate 1M "
    . "--tablespace-mapping '/srv/a b=/srv/c'");

isnt($exit, 0, 'a host that nobody has met is not believed');
my ($suggested) = $err =~ /run "(failoverctl [^"]*)"/;
die "nothing is suggested: $err" if !defined $suggested;
like($suggested, qr/--dry-run/, 'what is suggested is a dry run, too');
like($suggested, qr/ --max-rate 1M --tablespace-mapping '\/srv\/a b=/,
    'and has every option, quoted');
my ($accept) = $suggested =~ /( --accept-host-key \S+)/;
($exit, $out, $err) = $n1->postgres("$clone --dry-run$accept");
is($exit, 0, 'with the key the host will do') or diag($out, $err);
like($err, qr{unused cluster in "/var/lib/postgresql/\d+/main"},
    'it says what will become of the cluster that the package has made');
is($n2->sql('SELECT 1'), 1, 'which runs on meanwhile');

# --- A cancelled copy leaves nothing behind ---------------------------------

$n1->postgres("$clone$accept --max-rate 32k --no-wait");
status_has(qr/n2: copying/, 'a slow copy has begun') ||
    diag(($n1->postgres('failoverctl jobs'))[1]);
($exit, $out, $err) = $n1->postgres('failoverctl clone-standby --cancel 1');
is($exit, 0, 'it is called off') or diag($out, $err);
ok($lan->wait_until(sub { ($n2->sql('SELECT pg_is_in_recovery()') // '')
    eq 'f' }, 30, 'the cluster of the package'),
    'the cluster of the package runs again');
is($n2->root_ok('ls -A /var/lib/postgresql/*'), "main\n",
    'and nothing lies beside it');
like($n2->root_ok('pg_lsclusters'), qr/^\d+ +main +5432 online/m,
    'with its configuration');

# Admit the application by editing pg_hba.conf, as an administrator would.
my $hba = $n1->sql('SHOW data_directory') . '/pg_hba.conf';
$n1->postgres_ok("echo 'host all app 10.77.0.0/16 scram-sha-256' >> $hba");

# --- The standby -------------------------------------------------------------

($exit, $out, $err) = $n1->postgres("$clone$accept", timeout => 120);
is($exit, 0, 'the first clone works') or diag($out, $err);
status_has(qr/^n2 .* streaming .* sync /m, 'it is a synchronous standby');
is($n2->sql(q{SELECT count(*) FROM pg_hba_file_rules
    WHERE 'app' = ANY (user_name)}), 1, 'it lets in whom the primary lets in');
is($n2->sql('SHOW listen_addresses'), '*', 'it listens where it is reached');
unlike($n1->root_ok('journalctl -u failoverd') .
    $n2->root_ok('journalctl -u failoverd'), qr/WARN .*identity/,
    'nobody is warned of a newcomer');

($exit, $out, $err) = $n1->postgres('failoverctl --yes switchover n2');
is($exit, 0, 'it can become the primary') or diag($out, $err);
status_has(qr/^n1 .* streaming .* sync /m, 'and the other one follows it');

done_testing();
