# 531: the primary keeps its configuration outside the data directory, as on
# Debian, and the new host has no configuration. The configuration is sent
# before the data is copied, and the paths that it refers to are checked on the
# new host before the copy too.
#
# Group: packages
# Needs: root hosts

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use Host;

my $lan = Host::lan();
my $n1 = $lan->host('n1');
my $n2 = $lan->host('n2', main => 0);
my ($version) = $n1->root_ok('ls /etc/postgresql') =~ /(\d+)/;
my $etc = "/etc/postgresql/$version/main";

$n1->write("$etc/conf.d/own.conf", "work_mem = '7MB'\nlisten_addresses = '"
    . $n1->address . "'\nlogging_collector = on\n"
    . "log_directory = '/var/log/own'\n");
$n1->root_ok("chown postgres $etc/conf.d/own.conf;
    install -d -o postgres /var/log/own $etc/more/later;
    echo '# nothing yet' > $etc/blank.conf;
    echo \"include 'blank.conf'\" >> $etc/postgresql.conf;
    echo \"include_dir 'more/later'\" >> $etc/postgresql.conf;
    echo 'host app app 10.77.0.0/16 scram-sha-256' >> $etc/pg_hba.conf;
    systemctl restart postgresql");
$n1->sql('CREATE TABLE kept AS SELECT 42 AS n');
$n1->postgres_ok("failoverctl --yes init --adopt /var/lib/postgresql/$version/"
    . 'main --cluster sales --node n1 --advertise n1.example.org '
    . $lan->timer_options);
# This list of pg_hba.conf rules is too long to be sent with the other
# configuration files.
$n1->postgres_ok('failoverctl config apply -', stdin => join '',
    "temp_buffers = 9MB\n[pg_hba.conf]\n", $n1->read("$etc/pg_hba.conf"),
    map { "host database$_ role$_ 10.77.0.0/16 scram-sha-256\n" } 1 .. 3000);
my $key = $n1->postgres_ok('cat /var/lib/failoverd/secrets/ssh_key.pub');
$n2->postgres_ok(q{install -d -m 700 ~/.ssh && cat >> ~/.ssh/authorized_keys},
    stdin => 'restrict,port-forwarding,permitopen="127.0.0.1:1",command='
    . '"/usr/local/lib/failoverd/failover-provision --target" ' . $key);
$n2->root_ok('cat /etc/ssh/ssh_host_ed25519_key.pub') =~ /^(\S+ \S+)/;
$n1->write('/var/lib/failoverd/known_hosts', "n2.example.org $1\n");

# Returns the given number of settings of 1 kB each. They are large because
# PostgreSQL 15 needs many seconds to read thousands of small settings.
sub settings { return join '', map { "app.v$_ = " . 'x' x 1000 . "\n" } 1 .. $_[0] }

my $clone = 'failoverctl clone-standby n2.example.org --name n2';
$n1->write("$etc/conf.d/many.conf", settings(150));
my ($exit, $out, $err) = $n1->postgres($clone);
like("$exit $out$err" =~ s/\s+/ /gr, qr{^3 .*"\Q$etc\E" is larger than},
    'a configuration that cannot be sent is refused');
# These settings fit into the size limit only if the comments of
# postgresql.conf are left out.
$n1->write("$etc/conf.d/many.conf", settings(30));
$n2->root_ok("install -d -o postgres /etc/postgresql/$version $etc;
    echo '# of n2' > $etc/blank.conf");
like(join(' ', $n1->postgres($clone)) =~ s/\s+/ /gr,
    qr{^3 .*"\Q$etc\E/blank.conf" already exists},
    'so is an included file that the host has with other contents');
$n2->write("$etc/blank.conf", $n1->read("$etc/blank.conf"));
($exit, $out, $err) = $n1->postgres($clone);
is($exit, 3, 'what is missing is found before the copy') or diag($out, $err);
like($err, qr{"/var/log/own" \(log_directory\)}, 'it is named');
my ($command) = $err =~ /As root run "(install [^"]*)"/;
$n2->root_ok($command // 'false');
($exit, $out, $err) = $n1->postgres($clone, timeout => 120);
is($exit, 0, 'what is suggested helps') or diag($out, $err);

is($n2->sql('SELECT n FROM kept'), 42, 'the data are there');
is($n2->sql('SHOW work_mem'), '7MB', 'and the settings');
is($n2->sql('SHOW app.v30'), 'x' x 1000, '... to the last one');
is($n2->sql('SHOW config_file'), "$etc/postgresql.conf", 'where they belong');
is($n2->sql('SHOW listen_addresses'), $n2->address,
    'but it listens at its own address');
like($n2->read("$etc/pg_hba.conf"), qr/^host app app/m, 'clients get in');
like($n2->root_ok('pg_lsclusters'), qr/^\d+ +main +5432 online/m,
    "Debian's tools know it");

is($n2->read("$etc/pg_hba.conf"), $n1->read("$etc/pg_hba.conf"),
    "it has all of the cluster's rules");
is($n2->sql('SHOW temp_buffers'), '9MB', "and the cluster's values");

# Imitate a package upgrade that replaces the postgres program and omits an
# extension.
$n2->root_ok("cd /usr/lib/postgresql/$version/bin && cp -p postgres new &&
    mv new postgres && rm /usr/share/postgresql/$version/extension/hstore*");
$n1->sql('CREATE EXTENSION hstore');
for my $warning (qr/missing on n2 \(extension hstore\)/,
    qr/n2: the PostgreSQL package was upgraded.* restart --rolling/) {
	ok($lan->wait_until(sub {
		($n1->postgres('failoverctl check >/dev/null; failoverctl status'))[1]
		    =~ s/\s+/ /gr =~ $warning;
	}, 60, 'a warning'), "status warns: $warning");
}

$n1->postgres_ok('failoverctl --yes remove n2');
($exit, $out, $err) = $n2->postgres('failoverctl --yes detach');
is($exit, 0, 'sent away') or diag($out, $err);
like("$out$err", qr/added listen_addresses = .* none of the configured addresses/,
    'the address of n1 in its files would keep it from starting');
$n2->root_ok("systemctl start postgresql\@$version-main");
is($n2->sql('SELECT n FROM kept'), 42, 'it is a plain cluster of Debian');
is($n2->sql('SHOW temp_buffers'), '9MB', 'with the values that it had');
done_testing();
