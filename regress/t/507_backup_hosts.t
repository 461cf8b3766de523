# 507: follows a DBA on Debian who already uses pgBackRest. The DBA has the
# existing repository adopted, recovers a dropped table exactly as
# failover-backup(7) describes, creates a tablespace, and finally loses every
# host except the one with the repository.
#
# Group: backup
# Needs: root hosts pgbackrest

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use Host;
use HostWriter;
use Manual;
use StopPoint;

my $page = 'failover-backup.7';
my $lan = Host::lan();
my ($n1, $n2) = $lan->hosts('n1', 'n2');
my $w1 = $lan->host('w1', main => 0);
my $engine = Host::slurp('/usr/bin/pgbackrest');

sub
install_engine
{
	my ($host, $program) = @_;

	$host->write('/usr/bin/pgbackrest', $program // $engine);
	$host->root_ok('chmod 755 /usr/bin/pgbackrest');
}

sub
said
{
	my ($host, $line, %option) = @_;
	my ($exit, $out, $err) = $host->postgres($line, timeout => 180, %option);

	return "$exit: $out$err" =~ s/\s+/ /gr;
}

sub shop { return $_[0]->sql("\\c shop\n$_[1]") }
sub now { return $_[0]->sql('SELECT clock_timestamp()') }
sub clerk_at { return said($w1, "psql -wAt -h $_[0].example.org -c 'SELECT user' shop clerk") }
sub primary { return $n1->status->{primary} eq 'n1' ? $n1 : $n2 }

# --- Before failoverd -------------------------------------------------------

install_engine($n1);
$n1->write('/etc/pgbackrest.conf', <<'END');
[global]
repo1-path=/var/lib/pgbackrest
repo1-retention-full=4
log-level-file=off
start-fast=y

[main]
pg1-path=/var/lib/postgresql/15/main
END
$n1->root_ok(<<'END');
sed -i "s,/15/,/$(ls /etc/postgresql)/," /etc/pgbackrest.conf
install -d -o postgres /var/lib/pgbackrest /etc/cron.d
echo '0 1 * * * postgres pgbackrest --stanza=main backup' >/etc/cron.d/backup
cd /etc/postgresql/*/main
printf '%s\n' 'archive_mode = on' "listen_addresses = '*'" \
    "archive_command = 'pgbackrest --stanza=main archive-push %p'" \
    'idle_in_transaction_session_timeout = 1s' >>postgresql.conf
echo 'work_mem = 7MB' >conf.d/mine.conf
echo clerk >staff
echo 'host shop @staff samenet trust' >>pg_hba.conf
echo 'host postgres app samenet trust' >>pg_hba.conf
systemctl restart postgresql
END
$n1->postgres_ok('createdb shop && createuser clerk && pgbackrest --stanza=main '
    . 'stanza-create && pgbackrest --stanza=main backup', timeout => 120);
my ($ended) = $n1->postgres_ok('pgbackrest info --output=json') =~ /"stop":(\d+)/;
$lan->wait_until(sub { time > $ended }, 10, 'the second after the backup');
shop($n1, 'CREATE TABLE orders AS SELECT generate_series(1, 100) AS id');
my $long_ago = now($n1);
shop($n1, 'INSERT INTO orders VALUES (101)');

my ($line) = $n1->postgres_ok('failoverctl init --cluster sales --node n1 --yes '
    . $lan->timer_options
    . ' --advertise n1.example.org --adopt /var/lib/postgresql/*/main') =~
    /^ +(echo 'restrict.*)$/m;
for my $host ($n2, $w1) {
	$host->postgres_ok("install -d -m 700 ~/.ssh; $line");
	$n1->postgres_ok('failoverctl ' . ($host == $w1 ? 'add-witness ' :
	    'clone-standby ') . $host->name . '.example.org --accept-host-key '
	    . $host->fingerprint);
}

$lan->healthy($n1);
like(clerk_at('n2'), qr/^0: clerk/, 'the standby has the file that pg_hba.conf names');

subtest 'his repository is adopted' => sub {
	my $setup = 'failoverctl backup setup --adopt /etc/pgbackrest.conf --yes';

	like(said($n1, $setup), qr/^3: .*could not run pgbackrest on n2.*Install/, 'no engine');
	$n2->root_ok('install -d -o postgres /var/lib/pgbackrest');
	install_engine($n2, "#!/bin/sh\necho pgBackRest 2.33\n");
	like(said($n1, $setup), qr/^3: .*n2 has pgBackRest 2.33; .* needs/, 'an old one');
	install_engine($n2);
	like(said($n1, $setup), qr/^3: .*not the same directory.*NODE:DIRECTORY/,
	    'a directory that only one node has');
	like(said($n1, "$setup n1:/var/lib/pgbackrest"),
	    qr{^0: .*kept according to its options.*run on n1 by /etc/cron.d/backup},
	    'kept by that node');
	like(said($n2, "failoverctl restore --to '$long_ago'"), qr/^0: /,
	    'a time before failoverd');
	like(said($n2, 'psql -Atc "SELECT max(id) FROM orders" "host=/run/failoverd/'
	    . 'backup port=15432 user=failoverd_agent dbname=shop"'), qr/^0: 100 /,
	    '... has its rows');
	$n2->postgres_ok('failoverctl restore --cancel');
};

subtest 'a second repository, on the witness, encrypted' => sub {
	my $setup = 'failoverctl backup setup --also w1:/srv/backups --encrypt';

	install_engine($w1);
	my ($mend) = said($n1, $setup) =~ /^3: .*as root on w1: (.*) $/;
	$w1->root_ok($mend // 'false');
	like(said($n1, $setup, terminal => 1, stdin => "a\nb\nc\n"),
	    qr/^3: .*shown only once: \S{43} .*the key does not match/,
	    'the key is asked back');
	like(said($n1, "$setup --key-file key"), qr{^0: .*w1:/srv/backups: full},
	    'or goes into a file');
};

subtest 'the page for a dropped table' => sub {
	my @commands = map { $_->{line} } Manual::steps($page, 'A table was dropped');
	my ($copy, $seen);

	is(scalar @commands, 8, 'has five steps, a command for CASCADE, and two that t/258 runs');
	shop(primary(), 'CREATE VIEW large AS SELECT * FROM orders WHERE id > 99');
	my ($time) = now(primary()) =~ / ([\d:.]+)/;
	shop(primary(), 'DROP TABLE orders CASCADE');
	for my $command (@commands[0 .. 3, 5, 4]) {
		$seen = said(primary(), $command =~ s/14:31:50/$time/r =~ s/COPY/$copy/r);
		like($seen, $command =~ /&& diff / ? qr/^1: .*< CREATE VIEW public.large/ :
		    qr/^0: (?!.*ERROR)/, $command);
		($copy) = $seen =~ /psql '([^']+)'/ if !defined $copy;
	}
	is(shop(primary(), 'SELECT count(*) FROM orders'), 101, 'the table is back');
};

subtest 'a tablespace that is newer than the backup' => sub {
	$_->root_ok('install -d -m 700 -o postgres /srv/fast') for $n1, $n2;
	shop(primary(), "CREATE TABLESPACE fast LOCATION '/srv/fast';
	    CREATE TABLE hot TABLESPACE fast AS SELECT 'then' AS word");
	my $then = now(primary());
	shop(primary(), "UPDATE hot SET word = 'now'; CHECKPOINT");
	like(said($n1, "failoverctl restore --to '$then' && failoverctl backup"),
	    qr/^0: /, 'a copy');
	is(primary()->postgres_ok('cat /srv/fast/*/*/* | grep -ac now'), "1\n",
	    'the real one is not written to');
	like(said($n1, 'failoverctl restore --accept', terminal => 1, stdin => "y\n"),
	    qr/^0: .*will be discarded.*n1 is primary/, 'accepted');
	$lan->healthy($n1);
	is(shop($_, 'SELECT word, pg_tablespace_location(oid) FROM hot, pg_tablespace '
	    . "WHERE spcname = 'fast'"), 'then|/srv/fast', $_->name . ' has it there')
	    for $n1, $n2;
};

# --- All data nodes are lost ------------------------------------------------

my @steps = Manual::steps($page, 'All data nodes are lost');
my $writer = HostWriter->start($lan, $lan->host('app', postgresql => 0), $n1, $n2);
my (%word, $earlier, $last, $archived);

# Runs the commands of the manual page up to the first that matches the
# pattern, and returns the output of that command.
sub
type_through
{
	my ($wanted) = @_;

	while (my $step = shift @steps) {
		my $seen = said({ n1 => $n1, n2 => $n2, w1 => $w1 }->{$step->{on}},
		    $step->{line} =~ s/\b(\w+_KEY)\b/$word{$1}/r, stdin => "yes\n",
		    terminal => scalar $step->{line} =~ /detach|--name|setup/);

		like($seen, qr/^0: /, $step->{line} =~ s/\\\n.*//sr);
		note($seen);
		return $seen if $step->{line} =~ $wanted;
	}
	die "the page has no command $wanted\n";
}

subtest 'only the witness is left' => sub {
	like(said($w1, 'failoverctl detach --cluster-lost --yes'),
	    qr/^3: .*not lost: the agent of data node n\d is responding/,
	    'the witness does not leave a cluster that is alive');
	$n1->postgres_ok(<<'END', timeout => 180);
set -e
cp /etc/ssl/certs/ssl-cert-snakeoil.pem ca.pem
printf '%s\n' 'temp_buffers = 9MB' "ssl_ca_file = '$HOME/ca.pem'" >tuning.conf
echo "include '$HOME/tuning.conf'" >$(echo /etc/postgresql/*/main)/conf.d/more.conf
failoverctl config set --node n1 maintenance_work_mem=77MB
seq -f 'host all an_application_role_%g 192.0.2.0/24 scram-sha-256' 800 >rules
EDITOR='cat rules >>' failoverctl hba edit --yes
failoverctl backup --also
failoverctl backup setup --also --keep 30 --full 'sat 01:00'
END
	($ended) = $n1->postgres_ok('date +%s');
	$lan->wait_until(sub { time > $ended }, 10, 'the second after the backup');
	$earlier = now($n1);
	shop($n1, "UPDATE hot SET word = 'last'");
	$archived = $writer->goes_on('before the loss');
	my $wal = $n1->sql('SELECT pg_walfile_name(pg_switch_wal())');
	$lan->wait_until(sub { $w1->root_ok("find /srv/backups -name '$wal-*zst'") },
	    60, 'the last WAL file') or die "$wal is not archived\n";
	$last = now($n1);
	$_->remove for $n1, $n2;
	$w1->reboot;
	($n1, $n2) = $lan->hosts('n1', 'n2');
	install_engine($_) for $n1, $n2;

	like(said($w1, 'failoverctl status'), qr/ALL DATA NODES ARE LOST in/,
	    'status names the page');
	like(said($w1, "failoverctl $_ --yes"), qr/detach --cluster-lost/,
	    "$_ names the way out") for 'detach', 'remove w1';
	like(said($w1, shift(@steps)->{line}),
	    qr{^1: .*w1:/srv/backups: .*restorable from .*last WAL file},
	    'the list lacks only the repository that was on n1');
	my $files = 'find /srv/backups -printf "%p %s %T@\n" | sort';
	my $before = $w1->root_ok($files);
	my ($key) = type_through(qr/detach/) =~ m{
	    postgres\@w1.example.org:/srv/backups .* its\ key:\ (\S+)}x;
	is($w1->root_ok($files), $before, 'the backups are untouched');
	$n1->postgres_ok('cat >key', stdin => $w1->read($key));
};

subtest 'the database is restored' => sub {
	my ($step) = grep { $_->{line} =~ /ctl init/ } @steps;
	my $init = $step->{line} .= ' --key-file key';

	like(said($n1, $init), qr/^3: .*"ssh \S+ true" must work/, 'not without SSH');
	($word{PUBLIC_KEY}) = type_through(qr/^cat/) =~ /(ssh-ed25519 \S+)/;
	type_through(qr/^ssh /);
	my ($mend) = said($n1, $init) =~ m{^3: .*tablespaces.*as root: (.*/srv/fast)};
	$_->root_ok($mend // 'false') for $n1, $n2;

	my $point = StopPoint->on_host($n1, 'restore-fetched');
	$n1->postgres_ok("$init >first 2>&1 &");
	$point->wait_reached;
	$n1->power_off;
	$n1->power_on;
	$point->release;
	like(said($n1, $init), qr/^3:\ .*restoring\ backup.*replaying
	    .*is\ restored,\ but\ .*ca\.pem.*same\ command/x,
	    'after a power cut it is restored, and a missing file is named');
	$_->postgres_ok('cp /etc/ssl/certs/ssl-cert-snakeoil.pem ca.pem') for $n1, $n2;
	my $seen = type_through(qr/init/);
	like($seen, qr/already restored/, 'the data are not restored twice');
	my ($reached) = $seen =~ /restored up to ([^,]+),/;
	is($n1->sql("SELECT '$reached'::timestamptz BETWEEN '$earlier' AND '$last'"),
	    't', 'the time that was reached');
	like($seen, qr/tuning\.conf.*maintenance_work_mem was set/, 'what has changed');
	like($seen, qr/pg_hba\.conf referred to files/, '... in pg_hba.conf too');
	like(clerk_at('n1'), qr/^0: clerk/, 'a role from such a file gets in');
	like($seen, qr{add-witness w1.example.org --name w1 .*setup w1:/srv/backups},
	    'the next commands');
	($word{CLUSTER_KEY}) = $seen =~ /echo '(restrict[^']+)'/;
	is(shop($n1, "SELECT word, current_setting('work_mem'), "
	    . "current_setting('temp_buffers'), current_setting('config_file') ~ "
	    . "'^/etc' FROM hot"), 'last|7MB|9MB|t', 'data and configuration are back');
	$writer->goes_on('on the restored node');
	$writer->keeps_until($n1, $archived, 'every archived row is back');
};

subtest 'a whole cluster, with backups on the same witness' => sub {
	like(type_through(qr/backup setup/), qr/full sat 01:00.*kept 30 d/,
	    'the schedule and retention that were set after the last backup');
	is(scalar @{$lan->healthy($n1)->{nodes}}, 3, 'three healthy members');
	type_through(qr/status/);
	$writer->goes_on('in the whole cluster');
	# The setup of backups has restarted the primary, by a switchover.
	$writer->finish(primary(), 1);
	is($n2->postgres_ok('grep -c an_app /etc/postgresql/*/main/pg_hba.conf'),
	    "800\n", 'the standby has all rules');
	my ($copy) = said($n1, "failoverctl restore --to '$earlier'") =~ /psql '(.+?)'/;
	like(said($n1, "psql -Atc 'TABLE hot' '$copy dbname=shop'"), qr/^0: then/,
	    'a backup of the lost cluster can be restored');
};

done_testing();
