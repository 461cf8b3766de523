# 503: tests the first steps on hosts where PostgreSQL comes from PGDG's or
# RHEL's RPM packages. Programs and data directories are found without options.
# While failoverd manages the data directory, the package's unit starts
# nothing, either at boot or on request. After detach, the unit works again.
#
# Group: packages
# Needs: root hosts

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use Host;
use RpmHost;
use StopPoint;

my $lan = Host::lan(main => 0);
my ($n1, $n2, $n3) = $lan->hosts('n1', 'n2', 'n3');
my %pg = (n1 => RpmHost::lay_out($n1, 'pgdg'),
    n2 => RpmHost::lay_out($n2, 'pgdg'), n3 => RpmHost::lay_out($n3, 'rhel'));

# n1 and n2 are set up as the packages' instructions describe. On n3,
# PostgreSQL is only installed.
for my $host ($n1, $n2) {
	RpmHost::initdb($host, $pg{$host->name});
	$host->root_ok("systemctl enable --now $pg{$host->name}{unit}");
}

sub unit_runs
{
	my ($host) = @_;

	return ($host->root("systemctl -q is-active $pg{$host->name}{unit}"))[0]
	    == 0;
}

sub check_of
{
	my ($host) = @_;
	my (undef, $out, $err) = $host->postgres('failoverctl check');

	$out =~ /\d+ failed/ or die "check has no result: $out$err";
	return $out =~ s/\s+/ /gr;
}

# --- init, clone-standby, and a token -------------------------------------

my $plan = $n1->postgres_ok('failoverctl init --cluster sales --node n1 '
    . '--advertise n1.example.org --dry-run');
like($plan, qr/\Q$pg{n1}{unit}\E: disabled/, 'init says what it would do');
unlike($plan, qr/systemctl disable/, '... and asks nothing of root');
is($n1->root_ok('find /etc/failoverd -name "*.disabled"'), '',
    '... and a dry run does not do it');

$lan->cluster($n1, $n2);

sub join_command
{
	$n3->postgres_ok('umask 077; cat >token',
	    stdin => $n1->postgres_ok('failoverctl invite n3'));
	return '/usr/local/lib/failoverd/failover-provision --target '
	    . "--token-file token advertise=n3.example.org";
}

# The agent records the disabled unit between the end of the copy and the end
# of the job.
my $point = StopPoint->on_host($n3, 'copy-configured');
$n3->postgres_ok(join_command() . ' >join.log 2>&1 & echo $! >join.pid');
$point->wait_reached;
is($n3->root_ok('find /etc/failoverd -name "*.disabled"'),
    "/etc/failoverd/$pg{n3}{unit}.disabled\n", 'a join disables the unit');
my ($job) = $n1->postgres_ok('failoverctl jobs') =~ /^ *(\d+) .*\bn3\b/m;
$n1->postgres_ok("failoverctl jobs --cancel $job --no-wait");
$point->release;
$lan->await(sub { ($n3->postgres('kill -0 $(cat join.pid)'))[0] != 0 },
    30, 'the end of the join');
is($n3->root_ok('find /etc/failoverd -name "*.disabled"'), '',
    'a join that is cancelled gives the unit back')
    or diag($n3->postgres_ok('cat join.log'));

$n3->postgres_ok(join_command());
$lan->healthy($n1);
for my $host ($n1, $n2, $n3) {
	my $name = $host->name;

	is($host->sql('SHOW data_directory'), $pg{$name}{data},
	    "$name has the data directory of its package");
	is($host->root_ok("readlink /proc/\$(head -1 $pg{$name}{data}/"
	    . 'postmaster.pid)/exe'), "$pg{$name}{bin}/postgres\n",
	    '... and its programs');
	like($host->read("/etc/failoverd/$pg{$name}{unit}.disabled"),
	    qr/^\Q$pg{$name}{data}\E$/m, '... and a record of its unit');
}
unlike(check_of($n1), qr/systemctl disable/, 'check has no unit to name');
$n1->sql('CREATE TABLE kept AS SELECT 42 AS n');

# --- The unit starts nothing ----------------------------------------------

$n1->postgres_ok('failoverctl switchover n2 --yes');
$lan->healthy($n2);
# Reboot without the agent, so that the package's unit would have the data
# directory to itself.
$n1->root_ok('systemctl disable failoverd.service');
$n1->reboot;
ok(!unit_runs($n1), 'the enabled unit starts nothing at a boot');
$n1->root_ok("systemctl start $pg{n1}{unit}");
is($n1->sql('SELECT 1'), undef, '... nor when it is asked to');
$n1->root_ok('systemctl enable --now failoverd.service');
$lan->healthy($n2);
is($n1->sql('SELECT n FROM kept'), 42, 'the agent does');

$n1->postgres_ok("rm /etc/failoverd/$pg{n1}{unit}.disabled");
like(check_of($n2), qr/systemctl disable \Q$pg{n1}{unit}/,
    'without the record check names the unit');
$n2->postgres_ok('failoverctl restart n1 --yes');
$lan->healthy($n2);
unlike(check_of($n2), qr/systemctl disable/, '... until the next start');

# --- detach ---------------------------------------------------------------

$n2->postgres_ok('failoverctl remove n3 --yes');
my (undef, @said) = $n3->postgres('failoverctl detach --yes');
like("@said", qr/systemctl start postgresql\.service/,
    'detach names the unit, though it never ran');
$n3->root_ok('systemctl start postgresql.service');
ok(unit_runs($n3), '... which starts PostgreSQL again');
is($n3->sql('SELECT n FROM kept'), 42, '... with its data');

# --- init with RHEL's own package -----------------------------------------

$n3->root_ok('systemctl stop postgresql.service && '
    . "find $pg{n3}{data} /var/lib/failoverd -mindepth 1 -delete");
$lan->cluster($n3);
is($n3->sql('SHOW data_directory'), $pg{n3}{data},
    'init makes the data directory where RHEL has it');

done_testing;
