# 642: the Ansible role forms a cluster with backups and databases, and then
# changes its roles, alarm hooks, settings, maintenance window and members.
#
# Group: deploy
# Needs: root hosts build-essential debhelper ansible-core

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use Host;
use Manual;
use Package;
use Playbook;

my $deb = Package::current();
my $lan = Host::lan(apt => 1, python => 1, main => 0);
my $app = $lan->host('app');
my (%host, %gateways);

# SASLprep turns the ligature and the no-break space into other characters.
my $password = "hidden-word '\"\\\$(\xef\xac\x81\xc2\xa0";
my $role = qq{O'Neil "x"; \\q :a\n\xc3\xa4};
my $database = q{host=a b'c"d};
my %variables = (
	failoverd_cluster => 'sales',
	failoverd_join_secret => 'hidden-word-0734e91c5b2a86df',
	failoverd_package => $deb,
	failoverd_extra_packages => [],
	failoverd_backup_repository => 'n1:/srv/all backups/sales',
	failoverd_configuration => join("\n", $lan->timer_assignments,
	    'shared_buffers = 24MB', 'log_statement = all', '[pg_hba.conf]',
	    'local all all peer', 'host all all 10.77.0.0/24 scram-sha-256'),
	failoverd_roles => [
		{ name => $role, password => $password, member_of => ['readers'] },
		{ name => 'readers', login => \0 },
		{ name => 'old', createdb => \1, connection_limit => 3 } ],
	failoverd_databases => [ { name => $database, owner => $role },
	    { name => 'legacy', owner => 'old', encoding => 'latin1', locale => 'C' },
	    { name => 'kept' } ],
	failoverd_extensions => [ map { { name => $_, database => $database } }
	    qw(earthdistance uuid-ossp adminpack) ],
);
my $book = Playbook->new($lan, $app, hosts => \%host, variables => \%variables,
    gateways => \%gateways, secrets => qr/hidden-word|SCRAM-SHA-256\$\d/);

sub primary { return $lan->healthy($host{n1})->{primary} }
sub everywhere { return map { $host{$_}->sql($_[0]) } sort keys %host }

# Runs SQL on the primary as the role with the odd name.  Returns all output.
sub as_client
{
	my ($sql) = @_;
	my %env = (PGHOST => primary(), PGUSER => $role, PGPASSWORD => $password,
	    PGDATABASE => $database);
	my (undef, @said) = $app->enter({}, 'PATH=/usr/bin',
	    (map { "$_=$env{$_}" } keys %env), qw(psql -XAtqc), $sql);

	return join '', @said;
}

sub names
{
	return $host{primary()}->sql(q{SELECT string_agg(name, ' ' ORDER BY name) FROM
	    (SELECT datname FROM pg_database UNION SELECT rolname FROM pg_authid) n (name)
	    WHERE name IN ('kept', 'legacy', 'old', 'readers', 'new')});
}

sub refused_with
{
	my ($what, $reason, $limit, %changed) = @_;

	local @variables{'failoverd_package', keys %changed} = ('', values %changed);
	return $book->refused($what, $reason, '--limit', "$limit*");
}

# --- A new cluster ------------------------------------------------------------

$book->boot($_) for qw(n1 n2 n3);
$book->plays('one host that does not wait for the others', qw(--limit n2* -e),
    '{failoverd_wait_for: "", failoverd_configuration: ""}');
like($book->output, qr/no host of this run is the primary/, 'it says what it has left out');
$book->plays('three hosts become a cluster');
is(primary(), 'n3', 'the first host of the inventory is the primary');
is_deeply([ everywhere('SHOW shared_buffers') ], [ ('24MB') x 3 ], 'no restart is pending');
like($host{n1}->postgres_ok('failoverctl backup list'), qr/full/, 'there is a backup');
is(join('', map { ($host{$_}->root('ls /srv'))[1] } sort keys %host), "all backups\n",
    'only one host has its directory');
is(as_client(q{SELECT pg_has_role('readers', 'usage'), public.uuid_nil() IS NOT NULL,
    public.earth() > 0, datdba = (SELECT oid FROM pg_roles WHERE rolname = user)
    FROM pg_database WHERE datname = current_database()}), "t|t|t|t\n",
    'the role logs in to its database, which has the extensions');
unlike($host{$_}->root_ok('journalctl; cat /var/log/postgresql/* /var/lib/failoverd/*.log; :'),
    qr/hidden-word|Neil.*\n.*SCRAM/, "the logs of $_ have no password") for sort keys %host;

$host{n2}->root_ok((Manual::displays('failoverd.8', 'Alarms'))[0]) for 1, 2;
$host{n3}->postgres_ok('failoverctl switchover n2 --yes');
is($book->plays("a second run, after the manual's recipe for alarms"), 0, 'it changes nothing');
like($host{n2}->read('/etc/failoverd/failoverd.conf'), qr/^hooks = /m, 'the hook stays');

# --- Changes on another primary -------------------------------------------------

# The owner of a database chooses its settings.
is(as_client(qq{ALTER DATABASE "host=a b'c""d" SET default_transaction_read_only = on}), '',
    'the database is made read-only');
$app->root_ok(q{systemd-run -q python3 -c 'from http.server import *
class Hook(BaseHTTPRequestHandler):
  def do_POST(self):
    open("/srv/posted", "ab").write(self.rfile.read(int(self.headers["Content-Length"])))
    self.send_response(204); self.end_headers()
HTTPServer(("", 80), Hook).serve_forever()'});
$variables{failoverd_roles} = [ { name => $role, password => $password = 'hidden-word 2' },
    { name => 'old', state => 'absent' } ];
$variables{failoverd_databases} = [ { name => 'legacy', state => 'absent' } ];
$variables{failoverd_extensions} =
    [ { name => 'uuid-ossp', database => $database, state => 'absent' } ];
$variables{failoverd_alarm_hooks} = [ { name => 'mail', state => 'absent' },
    { name => 'slack', conf => 'url = "http://app/hidden-word"' },
    { name => 'own', program => "#!/bin/sh\ncat >/tmp/alarm # hidden-word" } ];
$variables{failoverd_configuration} =~ s/24MB/32MB/;
my @started = everywhere('SELECT pg_postmaster_start_time()');

$book->plays('--check', qw(--check --limit n2*));
like($book->output, qr/PASSWORD",.*DROP EXTENSION.*DROP DATABASE.*DROP ROLE/s,
    'it lists the statements');
is(names(), 'kept legacy old readers', 'it runs none');
is($host{n2}->root_ok('ls /etc/failoverd/hooks/alarm'), "mail\nmail.conf\n",
    'it leaves the hooks alone');

$book->plays('the changes');
is_deeply([ everywhere('SELECT pg_postmaster_start_time()') ], \@started,
    'no PostgreSQL was restarted');
is(names(), 'kept readers', 'only what is absent was dropped');
is(as_client(q{SELECT string_agg(extname, ' ' ORDER BY extname) FROM pg_extension}),
    "adminpack cube earthdistance plpgsql\n", 'the new password works');
is($host{$_}->root_ok('cd /etc/failoverd/hooks/alarm; stat -c "%n %a" *'),
    "own 700\nslack 755\nslack.conf 600\n", "$_ has the hooks") for sort keys %host;
$host{n1}->postgres_ok('failoverctl alarm test');
like($app->read('/srv/posted'), qr/"mrkdwn"/, 'the webhook posts');
like($host{n3}->read('/tmp/alarm'), qr/"test"/, 'the other hook runs');

# --- Bad input ------------------------------------------------------------------

refused_with('a misspelt key', qr/pasword/, 'n2',
    failoverd_roles => [ { name => 'new', pasword => 'hidden-word' } ]);
like($book->output, qr/Settings wait for a restart on n\d, n\d, n\d/, 'a restart is pending');
refused_with('an undefined variable beside a password', qr/undefined variable/, 'n2',
    failoverd_roles => [ { name => '{{ missing }}', password => 'hidden-word' } ]);
refused_with('an extension that is not installed', qr/postgis.* is not installed/, 'n2',
    failoverd_roles => [ { name => 'new' } ],
    failoverd_extensions => [ { name => 'postgis', database => 'kept' } ]);
is(names(), 'kept readers', 'nothing of that run was made');
refused_with('a path as the name of a hook', qr/needs a name/, 'n2',
    failoverd_alarm_hooks => [ { name => '../x', conf => 'hidden-word' } ]);
refused_with('the removal of a host of the inventory', qr/out of the group/, 'n2',
    failoverd_removed_nodes => ['N3']);

$host{n1}->root_ok('mkdir /srv/root');
$host{n1}->postgres_ok('ln -s /srv/root ~/link');
refused_with('a link on the way to the backups', qr/cannot write/, 'n1',
    failoverd_backup_repository => 'n1:/var/lib/postgresql/link/backups');
$host{n1}->postgres_ok('cd /etc/failoverd/hooks; mv alarm kept; ln -s /srv/root alarm');
refused_with('a link in place of the hooks', qr/not a link/, 'n1');
$host{n1}->postgres_ok('cd /etc/failoverd/hooks; rm alarm; mv kept alarm');
is($host{n1}->root_ok('ls -A /srv/root'), '', 'root has followed neither link');

# --- Restarts, and backups for a running cluster ----------------------------------

$host{n1}->postgres_ok('failoverctl backup off --yes');
$variables{failoverd_backup_repository} = 'n2:/srv/backups';
$variables{failoverd_keys} = { backup_options => 'process-max=1, compress-level=1' };
$variables{failoverd_restart_pending} = \1;
$book->plays('a restart and another repository');
is_deeply([ everywhere('SHOW shared_buffers') ], [ ('32MB') x 3 ], 'the setting is in effect');
is($lan->healthy($host{n1})->{backups}{repositories}[0]{setup}{place}, 'n2:/srv/backups',
    'the cluster has the repository');

# --- The first host is lost -------------------------------------------------------

$book->boot('n4');
refused_with('a shared directory that is not mounted', qr/mount it/, 'n4',
    failoverd_package => $deb, failoverd_backup_repository => '/mnt/backups');
$book->destroy('n3');
delete $host{n3};
$variables{failoverd_removed_nodes} = ['n3'];
my ($window, $other_work) =
    Manual::displays('failover-deploy.7', 'Restarts and the maintenance window');
$variables{failoverd_configuration} = $window . $variables{failoverd_configuration};
$book->plays('n4 takes the place of n3');
is(join(' ', sort map { $_->{name} } @{$lan->healthy($host{n1})->{nodes}}), 'n1 n2 n4',
    'n3 is removed');
is($book->plays('a second run'), 0, 'it changes nothing');
is($lan->healthy($host{n4})->{window}{setting}, ($window =~ /'(.*)'/)[0], 'there is a window');
is($host{n4}->root_ok('systemctl is-active failoverd-reboot.timer'), "active\n",
    'the new host can be rebooted in it');

Host::write_file("$lan->{dir}/work.yml",
    $other_work =~ s{apt-get.*}{sh -c 'failoverctl status >/srv/seen; true'}r);
is(($book->control(qw(ansible-playbook -i hosts.json work.yml)))[0], 0,
    "the manual's play runs on all hosts at once") or diag($book->output);
is(join(' ', $host{$_}->read('/srv/seen') =~ /Maintenance: (n\d)/g), $_,
    "only $_ was out of service during its work") for sort keys %host;

$host{n1}->postgres_ok('failoverctl switchover n1 --yes') if primary() eq 'n4';
$book->destroy('n4');
$host{$_}->postgres_ok('failoverctl wait ready') for qw(n1 n2);
%gateways = (app => { ansible_host => $app->address,
    failoverd_gateway_package => Package::gateway($deb) });
my ($status, $output) = $book->play;
is($status >> 8, 4, 'with the first host down, Ansible reports only that it is unreachable');
like($output, qr/"n4.example.org: .*(?:route|timed out)/, "it says why that has no gateway's file");
like($app->root_ok('cat /etc/failoverd/gateway/sales.conf'), qr/^cluster = "sales"/m,
    'the next host has given the file');

done_testing();
