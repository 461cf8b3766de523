# 523: databases whose files are spread over the host are adopted and handed
# back, as in test 520.
#
# Group: takeover
# Needs: root hosts

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use Adoption;

my $life = Adoption->new;
my $dir = Adoption::DIR;
my $initdb = "initdb -N -A trust -D $dir >/dev/null";

$life->whole('its configuration is elsewhere, as its command line says',
    setup => "$initdb; mkdir /srv/pg/conf
	mv $dir/postgresql.conf /srv/pg/conf; touch $dir/postgresql.conf
	echo 'max_connections = 77' >>/srv/pg/conf/postgresql.conf
	pg_ctl -s -w -D $dir -l /srv/pg/log \\
	    -o '-c config_file=/srv/pg/conf/postgresql.conf' start
	! failoverctl init --dry-run --adopt $dir --cluster sales --node n1 \\
	    --advertise 127.0.0.1 2>/tmp/said
	grep -q 'Add --conf postgresql.config_file=/srv/pg/conf/' /tmp/said",
    start => 'true', again => 1,
    init => '--conf postgresql.config_file=/srv/pg/conf/postgresql.conf',
    adopted => sub {
	is($_[0]->sql('SHOW max_connections'), '77', 'its settings count');
    });

$life->whole('TLS keys and logs of its own, another language',
    root => 'install -d -o postgres /srv/pg/tls /srv/pg/logs; cd /srv/pg/tls
	openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=db -keyout k \\
	    -out c 2>/dev/null; chown root:postgres k; chmod 640 k',
    setup => "$initdb; printf '%s\\n' 'ssl = on' \\
	\"ssl_cert_file = '/srv/pg/tls/c'\" \"ssl_key_file = '/srv/pg/tls/k'\" \\
	'logging_collector = on' \"log_directory = '/srv/pg/logs'\" \\
	\"datestyle = 'german, dmy'\" \"timezone = 'Asia/Kathmandu'\" \\
	\"cluster_name = 'L\xc3\xa4ger \\\"1\\\"'\" >>$dir/postgresql.conf");

$life->whole('pg_hba.conf has grown for years',
    setup => "$initdb; { printf 'host all all 192.168.0.0/16 reject # guests\\r\\n'
	printf 'local all all trust\\r\\nhost all all 127.0.0.1/32 trust\\r\\n'
	for i in \$(seq 2000); do
	    printf 'host app%s u%s 10.1.1.1/32 scram-sha-256\\r\\n' \$i \$i
	done; printf 'hostssl all all samenet md5'; } >$dir/pg_hba.conf",
    hostssl => 1);

$life->whole('a superuser that nobody guesses, in a database of his own',
    setup => "initdb -N -A trust -U \"Dr Who\" -E SQL_ASCII --locale=C -D $dir \\
	>/dev/null; " . Adoption::START . "; psql -U \"Dr Who\" -d template1 \\
	-qc 'CREATE DATABASE sales'",
    start => 'true', user => "\"Dr Who\"");

done_testing;
