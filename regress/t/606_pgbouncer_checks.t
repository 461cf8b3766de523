# 606: with the sample pgbouncer.ini, clients keep working after a host is
# lost. A PgBouncer that is down, points at the wrong server or has no timeouts
# is reported, and the agent points it at the primary again as soon as
# possible.
#
# Group: operations
# Needs: root pgbouncer

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);
use ProxyTest;

my $t = ProxyTest->new(nodes => 3);
my $dir = $t->scratch('pgbouncer');
my $sample = slurp("$FindBin::Bin/../../contrib/pgbouncer/pgbouncer.ini");

$sample =~ s{/var/lib/failoverd/pgbouncer.ini}{$dir/failoverd.ini}g;
$sample =~ s{/run/postgresql|/etc/pgbouncer}{$dir}g;
$sample =~ s{6432}{5432}g;
mkdir $dir;
$t->put("$dir/userlist.txt", qq("app" "app"\n));
$t->put("$dir/failoverd.ini", '');
chown +(getpwnam $t->{user})[2, 3], $dir, glob "$dir/*";
$t->{conf} = {
	pgbouncer_admin => "host=$dir port=5432 dbname=pgbouncer user=pgbouncer "
	    . 'password=console-secret',
	pgbouncer_databases => '*, shop dbname=postgres',
	pgbouncer_ini => "$dir/failoverd.ini",
};
$t->up;

sub run_pgbouncer
{
	my ($ini) = @_;

	$t->end('pgbouncer');
	$t->put("$dir/pgbouncer.ini", $ini);
	$t->spawn('pgbouncer', 'pgbouncer', '-u', $t->{user},
	    "$dir/pgbouncer.ini");
}

sub check_says
{
	my ($pattern) = @_;
	my $out;

	return $t->wait_until(sub {
		$out = ($t->ctl('check', '--verbose'))[1] =~ s/\s+/ /gr;
		return $out =~ $pattern;
	}, 30, "check to say $pattern") || diag($out);
}

ok(check_says(qr/PgBouncer at \Q$dir\E:5432: could not connect/),
    'check reports a PgBouncer that is down');
unlike(join('', $t->ctl('check'), slurp($t->node('n1')->state_dir
    . '/failoverd.log')), qr/console-secret/, '... without its password');

my ($detect_s) = $t->{settings}{detect} =~ /^(\d+)s$/ or die "no seconds\n";
my $advised_ms = 1000 * ($detect_s + 1);
my $careless = $sample =~ s/^tcp_.*//mgr;
run_pgbouncer($careless);
ok(check_says(qr/Set tcp_user_timeout = $advised_ms, tcp_keepidle = 1, tcp_keepintvl = 1 in/),
    'check names the timeouts that are missing');

run_pgbouncer($sample);
$t->start_busy_client;
$t->carries('host lost', sub { $_[0]->lose_power })->boot;
ok(check_says(qr/PgBouncer would notice a lost host/), 'the sample passes');
my ($next) = $t->standbys($t->wait_settled);
$t->commits_go_on or die "PgBouncer does not lead to the primary\n";

# PgBouncer stops reading its file at an error above the %include line, but
# RELOAD may still report success.
$t->put("$dir/pgbouncer.ini", "[databases]\nmistake\n$sample");
note($t->ctl('switchover', $next->name, '--yes'));
is($next->in_recovery, 'f', 'a switchover');
ok(check_says(qr/points "\w+" at \S+, but the primary is at/),
    'check reports a RELOAD that had no effect');
ok($t->wait_status(sub { $_[0]{health} eq 'degraded' &&
    $t->warnings_like($_[0], 'PgBouncer .* but the primary') }, 30, 'a warning'),
    '... and so does status');
$t->put("$dir/pgbouncer.ini", $sample);
ok($t->commits_go_on, 'commits go on once the mistake is corrected');
ok(check_says(qr/(?:every PgBouncer points at the primary.*){3}/),
    '... and every agent sees that');

$t->put("$dir/failoverd.ini", '');
run_pgbouncer($sample);
ok($t->commits_go_on, 'a PgBouncer that restarts with an empty file is repaired');

done_testing;
