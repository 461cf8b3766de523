# 333: names and messages that an ordinary role chooses cannot forge a line, reach a
# terminal, break JSON or metrics, or make a finding vanish.
#
# Group: operations

use strict;
use warnings;

use Encode qw(decode);
use FindBin;
use lib "$FindBin::Bin/lib";
use HTTP::Tiny;
use JSON::PP;
use Test::More;

use FailoverdTest qw(slurp);

my $t = FailoverdTest->new(nodes => 2,
    initdb_options => [qw(--encoding=SQL_ASCII --locale=C)])->up;
my $n1 = $t->node('n1');

# The name has a valid letter, a line break, a terminal's escape in both of its
# forms, a change of the writing direction, and a byte that is not UTF-8.
my $odd = "\xc3\xa4\nFORGED\e[2J\xc2\x9b2J\xe2\x80\xae\xff'";
my $unsafe = qr/[\x00-\x09\x0b-\x1f\x7f-\x9f\x{202e}]/;

sub is_harmless
{
	my ($text, $what) = @_;
	my $letters = eval { decode('UTF-8', my $copy = $text, Encode::FB_CROAK) };

	ok(defined $letters && $letters !~ /^FORGED|$unsafe/m, "$what is harmless") or
	    diag(map { s/([^ -~])/sprintf '\\x%02x', ord $1/ger . "\n" }
	    grep { /FORGED/ } split /\n/, $text);
	return;
}

sub strings_in
{
	my ($value) = @_;

	return map { strings_in($_) } %$value if ref $value eq 'HASH';
	return map { strings_in($_) } @$value if ref $value eq 'ARRAY';
	return Encode::encode('UTF-8', $value // '');
}

# Runs a command in both formats, and returns its text.
sub shown
{
	my (@command) = @_;
	my (undef, $out, $err) = $t->ctl(@command);
	my $json = $t->ctl_json(@command);

	is_harmless($out . $err, "@command");
	ok($json, '... is valid as JSON');
	is_harmless(join("\n", strings_in($json)), '... and that');
	return $out . $err;
}

sub run_sql
{
	my ($sql) = @_;

	$n1->psql($sql) // die "could not run: $sql\n";
	return;
}

run_sql('CREATE ROLE app CREATEDB');
run_sql(qq{CREATE DATABASE "$_$odd" OWNER app}) for qw(a b c);
run_sql(qq{SET ROLE app; $_}) for
    qq{ALTER DATABASE "a$odd" SET default_transaction_read_only = on},
    qq{ALTER DATABASE "b$odd" SET synchronous_commit = off};
run_sql(qq{CREATE UNLOGGED TABLE "t$odd" AS SELECT 1});
# Logins to this database fail with a message that quotes the name.
run_sql(qq{ALTER DATABASE "c$odd" SET local_preload_libraries = "l$odd"});

my $check = '';
$t->wait_until(sub { ($check = ($t->ctl('check'))[1]) =~ /read-only/ }, 30,
    'the finding');
like($check, qr/a\xc3\xa4\s+FORGED/, 'check names the read-only database');
like($check, qr/b\xc3\xa4\s+FORGED/, 'and the one that does not wait');
$t->wait_finding('synchronous_commit');
shown('check');
shown('status', '--verbose');
shown($_) for qw(explain events);
like(shown('switchover', '--dry-run'), qr/t\xc3\xa4\s+FORGED/,
    'a switchover names the table that it would empty');

for my $node ($n1, $t->node('n2')) {
	my $url = "http://127.0.0.1:$node->{http_port}";
	my $http = HTTP::Tiny->new(http_proxy => undef, proxy => undef);
	my $metrics = $http->get("$url/metrics")->{content};

	is_harmless($metrics, '/metrics');
	is_deeply([ grep { !/^(?:# |failoverd_\w+(?:\{(?:\w+="(?:[^"\\]|\\.)*",?)*\})? \S+$)/ }
	    split /\n/, $metrics ], [], '... and has only metrics');
	is_harmless(join("\n", strings_in(decode_json(
	    $http->get("$url/cluster")->{content}))), '/cluster');
	like($http->get("$url/read-only?tag_a=%FF%0AFORGED")->{content},
	    qr/"\? FORGED/, 'an odd health check gets its answer');
	is_harmless(slurp($node->state_dir . '/failoverd.log'), "the agent's log");
}
like(slurp($n1->state_dir . '/failoverd.log'), qr/FORGED/, 'the log has such a name');

done_testing();
