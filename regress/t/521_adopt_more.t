# 521: more databases with realistic setups are adopted and handed back, as in
# test 520.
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
my $conf = "$dir/postgresql.conf";
my $initdb = "initdb -N -A trust -D $dir >/dev/null";
my ($major) = $life->n1->root_ok('ls /usr/lib/postgresql') =~ /(\d+)\s*\z/;

# systemd runs this server, so its unit must be inactive before the guard
# starts PostgreSQL again.
$life->whole("Debian's cluster, run by its unit, with a second one beside it",
    apart => "pg_createcluster $major main -- -A trust >/dev/null
	pg_createcluster $major hr -- -A trust >/dev/null
	systemctl start postgresql\@$major-main postgresql\@$major-hr",
    setup => 'true', start => 'true', port => 5433, again => 1,
    dir => "/var/lib/postgresql/$major/hr",
    adopted => sub {
	my ($n1) = @_;
	my $units = join ' ', map { "postgresql\@$major-$_" } qw(hr main);

	like(($n1->root("systemctl is-active $units"))[1],
	    qr/^(?:inactive|failed)\nactive\n/,
	    'its unit is at rest, the other one goes on');
    },
    stop => "pg_ctlcluster $major hr stop",
    clean => "pg_dropcluster --stop $major hr
	pg_dropcluster --stop $major main");

$life->whole('tablespaces and WAL elsewhere, small segments',
    setup => "initdb -N -A trust --wal-segsize=1 -X /srv/pg/wal -D $dir \\
	>/dev/null; mkdir '/srv/pg/ts zwei'; " . Adoption::START . "; psql -qc \\
	\"CREATE TABLESPACE \\\"Zwei\\\" LOCATION '/srv/pg/ts zwei'\" \\
	-c 'CREATE TABLE there (a int) TABLESPACE \"Zwei\"'",
    start => 'true');

$life->whole('it listens on its own address, archives, and has slots',
    both => 'mkdir /srv/pg/arch',
    setup => "$initdb; printf '%s\\n' \\
	\"listen_addresses = '\$(hostname -I | cut -d' ' -f1)'\" \\
	'wal_level = logical' 'archive_mode = on' \\
	'max_prepared_transactions = 5' \\
	\"archive_command = 'test ! -f /srv/pg/arch/%f && cp %p /srv/pg/arch/%f'\" \\
	>>$conf; " . Adoption::START . "; psql -qc 'CREATE TABLE p (a int)' -c \\
	\"SELECT pg_create_physical_replication_slot('barman', true)\" -c \\
	\"SELECT pg_create_logical_replication_slot('cdc', 'test_decoding')\" \\
	>/dev/null; psql -qc \"BEGIN; INSERT INTO p VALUES (1);
	PREPARE TRANSACTION 'xa-1'\"",
    start => 'true',
    says => qr/1 prepared transaction/,
    adopted => sub {
	is($_[0]->sql("SELECT count(*) FROM pg_prepared_xacts, "
	    . "pg_replication_slots WHERE slot_name IN ('barman', 'cdc')"),
	    '2', 'both slots and what was prepared are there');
    });

$life->whole('settings in many files, its own port and environment',
    setup => "$initdb; mkdir $dir/conf.d; echo \"include_dir = 'conf.d'\" \\
	>>$conf; printf 'port = 5444\\r\\nmax_connections = 321\\r\\n' \\
	>$dir/conf.d/10.conf; echo \"shared_buffers = 32MB\" >$dir/conf.d/20.conf",
    start => 'WALG_PREFIX=here ' . Adoption::START, port => 5444,
    adopted => sub {
	like($_[0]->postgres_ok("tr '\\0' '\\n' </proc/\$(head -1 "
	    . "$dir/postmaster.pid)/environ"), qr/^WALG_PREFIX=here$/m,
	    'its archive command has its environment');
    });

done_testing;
