# 520: databases with realistic setups are adopted, run as a cluster, and are
# handed back in their original state. Test 521 has more such setups.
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
my $conf = Adoption::DIR . '/postgresql.conf';
my $initdb = 'initdb -N -A trust -D ' . Adoption::DIR . ' >/dev/null';

$life->whole('ALTER SYSTEM has set what failoverd owns',
    setup => "$initdb; printf \"%s\\n\" \"port = 5433\" \\
	\"listen_addresses = '*'\" \"wal_sender_timeout = 0\" \\
	\"primary_conninfo = 'host=10.77.0.99 user=repl'\" \\
	\"work_mem = '5MB'\" \\
	\"synchronous_standby_names = ''\" >> " . Adoption::DIR
	. '/postgresql.auto.conf',
    port => 5433, again => 1,
    says => qr/setting "port" is removed, until failoverctl detach/);

$life->whole('the superuser has a name of its own, and asks for a password',
    setup => "printf pw >/srv/pg/pw; initdb -N -U admin -A scram-sha-256 \\
	--pwfile=/srv/pg/pw -D " . Adoption::DIR . ' >/dev/null',
    both => 'echo "*:*:*:admin:pw" >~/.pgpass; chmod 600 ~/.pgpass',
    user => 'admin');

$life->whole('no socket, and the least of everything',
    setup => "$initdb; printf \"%s\\n\" \"unix_socket_directories = ''\" \\
	\"wal_level = minimal\" \"max_wal_senders = 0\" \\
	\"max_replication_slots = 0\" \"hot_standby = off\" >>$conf",
    socket => '127.0.0.1');

$life->whole('sessions are read-only and serializable',
    setup => "$initdb; printf \"%s\\n\" \\
	\"default_transaction_read_only = on\" \\
	\"default_transaction_isolation = serializable\" \\
	\"search_path = app\" \"statement_timeout = 20s\" >>$conf
	sed -i \"1i hostssl all all samenet md5\" " . Adoption::DIR
	. '/pg_hba.conf',
    hostssl => 1, again => 1);

done_testing;
