# 660: the cluster issues and renews PostgreSQL's certificates, leaves the user's
# own alone, and warns of those that applications would reject.
#
# Group: gateway

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use ConfigTest;
use FailoverdTest qw(slurp);
use ServerCa;

my $t = ConfigTest->new(nodes => 1, settings => { server_certificates => 'off' })->up;
my ($n1, $n2) = ($t->node('n1'), $t->bare_host('n2'));
my $dir = $n1->dir;
my $ip = '127.0.0.77';
my ($ca, $key);

sub pem { return $_[0]->state_dir . '/server.pem' }

sub shell
{
	my ($exit, $out, $err) = $t->run({ user => 1, env => { TEXT => $_[1] // '' } },
	    qw(sh -ec), "cd '$dir'; umask 077; $_[0]");

	$exit == 0 or die "$_[0]: $out$err";
}

# Writes a key and a certificate that is valid between two days, counted from now.
sub certify
{
	my ($file, $names, @days) = @_;
	my ($from, $to) = map {
		POSIX::strftime('%Y%m%d%H%M%SZ', gmtime time + 86400 * $_)
	} @days;

	shell('printenv TEXT >ca.cnf',
	    "[c]\ndatabase=index\npolicy=p\ncopy_extensions=copy\n"
	    . "serial=serial\n[p]\ncommonName=supplied\n");
	shell("printenv TEXT >key; : >index;"
	    . "openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 "
	    . "-nodes -subj /CN=db -addext subjectAltName=$names -keyout $file -out csr;"
	    . "openssl ca -config ca.cnf -name c -batch -notext -rand_serial -md sha256"
	    . " -outdir . -cert $ca -keyfile key -in csr -startdate $from "
	    . "-enddate $to >>$file; rm key", $key);
}

# Acts as failover-ip on these nodes, for the next three seconds.
sub name_ip { $t->ask_agent($_, 'virtual-ip', 10, { address => $ip, prefix => 8 }) for @_ }

sub warns
{
	my ($code, $node, $pattern, @with_ip) = @_;

	ok($t->wait_until(sub {
		name_ip(@with_ip);
		$t->ctl('check');
		grep { $_->{text} =~ $pattern }
		    FailoverdTest::findings_of($t->agreed, $code, $node);
	}, 60, $pattern), "status has $code for $node: $pattern") or diag($t->ctl_text('check'));
}

$t->succeeds(qw(config set durability=async));
$t->succeeds(qw(set n1 log_level=debug));

subtest 'the settings' => sub {
	$t->refuses(qr/issues no server certificates/, 'server-ca');
	$t->refuses(qr/expected up to 64 host names/, qw(config set), "server_names=$_")
	    for qw(db:5432 a..b 10.0.0.256 * a/b URI:x), join ',', ('a') x 65;
	shell("echo \"ssl_ca_file = 'gone'\" >>data/postgresql.conf");
	$t->succeeds(qw(config set server_certificates=on),
	    'server_names=db.test, *.db.test,fd00::1');
	($ca, $key) = (ca_file($n1, 'ca.crt'), ca_key($n1));
	warns('server_certificate', 'n1', qr/"[^"]*gone"/);
	is($n1->answer('SHOW ssl'), 'off', 'ssl stays off if a start would fail');
	shell("sed -i /gone/d data/postgresql.conf");
	$t->succeeds('reload');
	verifies($n1, $ca, $_) for qw(n1 db.test a.db.test fd00::1 localhost
	    127.0.0.1 ::1 127.0.0.86);
	ok(!connects($n1, $ca, 'other.test'), 'but not by another name');
	is(($t->run({}, qw(openssl verify -x509_strict -purpose sslserver
	    -auth_level 3 -CAfile), $ca, pem($n1)))[0], 0, 'a strict verifier agrees');
	$t->succeeds(qw(config set ssl_min_protocol_version=TLSv1.3));
	name_ip($n1);
	verifies($n1, $ca, $ip);
	my $before = slurp(pem($n1));
	$t->replace_agent($n1);
	$t->wait_healthy;
	$t->succeeds('reload');
	ok(slurp(pem($n1)) eq $before, 'a new agent keeps the certificate');
};

subtest 'replication verifies with the same CA' => sub {
	$t->succeeds(qw(config set replication_sslmode=verify-full),
	    "replication_sslrootcert=$ca");
	$t->succeeds('clone-standby', $n2->ssh_target, qw(--name n2 --data-dir),
	    $n2->data_dir, $n2->place);
	ok(connects($n2, $ca, 'n2'), 'a clone has a certificate at once');
	$t->refuses(qr/ssl is off/, qw(config set server_certificates=off));
	$t->refuses(qr/standbys would reject/, qw(rotate server-ca --yes));
	unlike($t->ctl_text('check'), qr/has no certificate|could not give|overridden/,
	    'check finds nothing');
	$t->succeeds(qw(config unset replication_sslmode replication_sslrootcert));
};

subtest 'a file that is lost, damaged or old' => sub {
	my $pem = pem($n2);

	for my $damage ('rm', 'truncate -s 400', 'chmod 660') {
		$n2->kill9('host');
		shell("$damage $pem");
		$n2->start;
		verifies($n2, $ca, 'n2', "after $damage");
	}
	certify('old', 'DNS:old', -200, 165);
	shell("head -2 $pem | cat - old >new; mv new $pem");
	my $old = slurp("$dir/old");
	$n2->answer('SELECT pg_reload_conf()');
	ok($t->wait_until(sub { index(slurp($pem), $old) < 0 }, 60, 'the renewal'),
	    'an old certificate is renewed unasked');
	verifies($n2, $ca, 'n2');
};

subtest "the user's own certificate" => sub {
	my $use = sub {
		$t->succeeds(qw(config set --node n2 ssl=on),
		    map { "ssl_${_}_file=$dir/$_[0]" } qw(cert key));
	};

	$t->wait_healthy;
	certify($_, 'DNS:mine', -1, 99) for qw(mine ssl-cert-snakeoil.pem);
	$use->('mine');
	verifies($n2, $ca, 'mine');
	warns('server_certificate', 'n2', qr/keeps your own/);
	warns('server_name', 'n2', qr/fd00::1/);
	$t->succeeds(qw(config unset server_names));
	warns('server_name', 'n2', qr/$ip/, $n1, $n2);
	for ([ 9, qr/expires within 9 days/ ], [ -1, qr/has expired/ ]) {
		certify('mine', 'DNS:mine', -80, $_->[0]);
		$t->succeeds('reload');
		warns('server_certificate', 'n2', $_->[1]);
	}
	$use->('ssl-cert-snakeoil.pem');
	verifies($n2, $ca, 'n2', 'in place of snakeoil');
	$use->('mine');
	$t->succeeds(qw(config unset --node n2 ssl ssl_cert_file ssl_key_file));
	verifies($n2, $ca, 'n2', 'once the settings are removed');
};

subtest 'the key of the CA stays in the store' => sub {
	my $line = (split /\n/, $key)[1];
	my $bundle = "$dir/bundle.tar";

	$t->succeeds('set', $_, 'log_level=debug') for qw(n1 n2);
	$t->succeeds(qw(support-bundle --output), $bundle);
	my %texts = (bundle => ($t->run({}, qw(tar -xOf), $bundle))[1],
	    map { $_ => $t->ctl_text(split, qw(--format json)) } qw(status events explain
	    history check server-ca), 'config show');
	like($texts{$_}, qr/CA for server certificates was created/, "$_ has the event")
	    for qw(bundle events);
	unlike($texts{$_}, qr/PRIVATE KEY|\Q$line/, "no key in $_") for sort keys %texts;
	my @files = split /\n/, ($t->run({}, qw(grep -rlF -D skip --), $line, $t->dir))[1];
	ok(scalar @files, 'the search finds the key');
	is_deeply([ grep { !m{/state/state[^/]*$} || (stat)[2] & 077 } @files ], [],
	    '... in no log or other file');
};

subtest 'the CA changes only on request' => sub {
	$t->succeeds(qw(config set server_certificates=off));
	ok($t->wait_until(sub { $n1->answer('SHOW ssl') eq 'off' }, 60, 'ssl = off'),
	    'ssl is off again');
	$t->succeeds(qw(config set server_certificates=on));
	$t->succeeds(qw(rotate ca));
	verifies($n1, $ca, 'n1', 'with the first CA');
	like($t->ctl_text(qw(rotate server-ca)), qr/needs confirmation/, 'rotate asks');
	$t->succeeds(qw(rotate server-ca --yes));
	my $new = ca_file($n1, 'new.crt');
	verifies($_, $new, 'localhost', 'with the new CA') for $n1, $n2;
	ok(!connects($n1, $ca, 'n1'), 'and not with the old one');
	$ca = $new;
};

subtest 'detach' => sub {
	$t->succeeds(qw(remove n2 --yes));
	my $said = join '', $n1->ctl(qw(detach --yes));
	like($said, qr/no\s+longer\s+renewed/, 'says what becomes of the certificate');
	my ($start) = $said =~ /To start PostgreSQL, run: (.*)$/m or die $said;
	ok(!-e pem($n1), 'the state directory is not needed');
	shell("$start >plain.log 2>&1");
	ok(connects($n1, $ca, 'n1'), 'applications still verify the server');
	shell($start =~ s/\bstart\b/stop/r);
};

done_testing;
