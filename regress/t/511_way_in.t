# 511: tests who can still connect when something is missing: a file of names
# that pg_hba.conf refers to, the agents' role, a library on one host, or the
# socket files.
#
# Group: operations

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);

my $t = FailoverdTest->new(nodes => 3)->up;
my ($psql) = sort { $b cmp $a } glob '/usr/lib/postgresql/*/bin/psql';

# Runs SQL in the given database. Each command is a separate transaction.
sub
sql
{
	my ($name, $database, @commands) = @_;
	my $node = $t->node($name eq 'primary' ? $t->primary : $name);
	my ($exit, $out, $err) = $t->run({ timeout => 30, user => 1 }, $psql,
	    '-XAtq', '-v', 'ON_ERROR_STOP=1', '-d', 'host=' . $node->run_dir
	    . ' port=' . $node->pg_port . " user=$t->{user} dbname=$database",
	    map { ('-c', $_) } @commands);

	chomp $out;
	note($err) if $exit != 0;
	return $exit == 0 ? $out : undef;
}

sub
incarnations
{
	return join ' ', map { "$_->{name} $_->{incarnation}" }
	    @{ $t->barrier->{nodes} };
}

sub
warned
{
	my ($fits, $what) = @_;

	return $t->wait_status(sub {
		grep { $_->{text} =~ $fits } @{ $_[0]{warnings} };
	}, 90, $what);
}

$t->wait_sync('n2', 'n3') or die "not whole\n";

subtest 'pg_hba.conf' => sub {
	my ($name) = grep { $_ ne $t->primary } qw(n1 n2 n3);
	my $node = $t->node($name);
	my $path = $node->data_dir . '/pg_hba.conf';
	my $before = incarnations();
	my $put = sub {
		my ($file, $text) = @_;
		open my $out, '>', $file or die "$file: $!\n";
		print $out $text;
		close $out or die "$file: $!\n";
		chmod 0644, $file or die "$file: $!\n";
	};
	my $rule = sub { return sql($name, 'postgres', 'SELECT count(*) FROM '
	    . "pg_hba_file_rules WHERE 'newcomer' = ANY (user_name)") // '' };

	# PostgreSQL warns about the hostssl line as long as the server has no
	# certificate.
	$put->($node->data_dir . '/names', "newcomer\n");
	$put->($path, "hostssl all all samenet md5\n"
	    . "host all \@names 127.0.0.1/32 trust\n" . slurp($path));
	ok($t->wait_until(sub { $rule->() eq '1' }, 30, 'the change'),
	    'a warning keeps nothing out of force');
	unlink $node->data_dir . '/names' or die "$!\n";
	$node->kill9('host');
	$t->start($name);
	ok($t->wait_until(sub { $rule->() eq '1' }, 60, 'what was right'),
	    'a file that is gone keeps no standby down');
	is(incarnations(), $before, 'nor is it copied for that');
	ok(warned(qr/line 2 of .*invalid/, 'the line'), 'status names the line');
};

subtest 'the role of the agents' => sub {
	my $primary = $t->primary;

	is(sql($primary, 'postgres', 'DROP ROLE failoverd_agent'), '',
	    'is dropped');
	ok($t->wait_until(sub { (sql($primary, 'postgres', 'SELECT '
	    . 'string_agg(DISTINCT usename, $$ $$) FROM pg_stat_activity '
	    . "WHERE application_name = 'failoverd' AND client_addr IS NULL") // '') eq
	    'failoverd_agent' }, 60, 'the role'),
	    'it is made again, and they come in as it');
	is($t->primary, $primary, 'nobody took over for that');
};

subtest 'a library that is missing' => sub {
	my ($name) = grep { $_ ne $t->primary } qw(n1 n2 n3);

	is(sql($name, 'postgres',
	    "ALTER SYSTEM SET session_preload_libraries = 'nowhere'",
	    'SELECT pg_reload_conf()'), 't', 'on one standby');
	ok(warned(qr/$name.*rejects client/, 'the warning'),
	    'status says that it lets no client in');
};

subtest 'the socket files' => sub {
	my $primary = $t->primary;
	my ($postmaster) = $t->node($primary)->pids('postmaster');
	my ($hang_s) = $t->{settings}{hang} =~ /^(\d+)s$/ or die "no seconds\n";
	# A server whose port answers may be silent for three times "hang".
	my $until = FailoverdTest::now() + 3.5 * $hang_s;

	for my $name (qw(n1 n2 n3)) {
		ok(unlink(glob $t->node($name)->run_dir . '/.s.PGSQL.*'),
		    "$name: removed");
	}
	ok(warned(qr/$primary.*socket/, 'the warning'), 'status says so');
	$t->wait_until(sub { FailoverdTest::now() > $until }, 4 * $hang_s,
	    'a while');
	is(($t->node($primary)->pids('postmaster'))[0], $postmaster,
	    'the primary goes on');
	is($t->primary, $primary, 'and stays what it is');
	ok(!(grep { $_->{state} !~ /^(?:running|streaming)$/ }
	    @{ $t->barrier->{nodes} }), 'nor does a standby fail');
};

done_testing;
