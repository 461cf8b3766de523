# 336: the user's own keys and passwords, in commands, connection strings, parameters
# and comments, reach no support bundle, log, event, finding or HTTP answer.  The
# commands fail, and print their arguments.  Every secret begins with "Hush".
#
# Group: operations

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use HTTP::Tiny;
use Test::More;

use ConfigTest qw(spew);
use FailoverdTest qw(slurp);

my $t = bless FailoverdTest->new(nodes => 2, conf => { log_level => 'debug' })->up, 'ConfigTest';
$t->wait_healthy or die "not healthy\n";
my ($n1, $n2) = map { $t->node($_) } qw(n1 n2);
my $tool = spew($t->scratch('tool'), qq{#!/bin/sh\necho "ERROR: denied: \$KEY \$*" >&2\nexit 1\n});
chmod 0755, $tool;

sub append { return spew($_[0], slurp($_[0]) . $_[1]) }

sub log_of { return slurp($_[0]->state_dir . '/failoverd.log') || die "no log\n" }

sub secrets_in { return join ' ', $_[0] =~ /(.{0,60}Hush\w*)/g }

sub warns
{
	my ($pattern, $what) = @_;

	return ok($t->wait_until(sub { $t->ctl_text('check') =~ $pattern }, 60, $what), $what);
}

sub bundle
{
	my ($node) = @_;
	my $file = $t->scratch('bundle.tar');

	unlink $file;
	is(($node->ctl(qw(support-bundle -o), $file))[0], 0, 'a support bundle is made');
	return slurp($file);
}

sub nothing_leaks
{
	my ($when) = @_;
	my ($http) = slurp($n1->conf) =~ /^http = "(.*)"/m;

	$t->barrier;
	is(secrets_in($t->ctl_text($_, qw(--format json))), '', "$when, $_ has no secret")
	    for qw(status check events history explain jobs);
	for my $path (qw(cluster metrics ui/data)) {
		my $answer = HTTP::Tiny->new(http_proxy => undef)->get("http://$http/$path");
		is("$answer->{status}" . secrets_in($answer->{content}), 200, "... nor has /$path");
	}
	is(secrets_in(log_of($_)), '', '... nor the log of ' . $_->name) for $n1, $n2;
	return is(secrets_in(bundle($n2)), '', '... nor the bundle');
}

# --- The files of the hosts ---------------------------------------------------

for my $node ($n1, $n2) {
	append($node->conf, qq{# It was Hush1.\n}
	    . qq{pgbouncer_databases = "shop password=Hush2";\nbackup_options = "s3-key=Hush3";\n});
	append($node->data_dir . '/postgresql.conf', "archive_mode = on\n"
	    . "archive_command = 'KEY=Hush4 $tool %p'\nrestore_command = '$tool -pHush5 %f %p'\n");
}
$t->succeeds(qw(agent-restart --rolling --yes));
$t->succeeds(qw(restart --rolling --yes));
$t->sql($t->primary, 'SELECT txid_current(), pg_switch_wal()');
warns(qr/until it works: denied: \*\*\* pg_wal/, "the error of the server's own archive_command is told");
warns(qr/restore_command is set to '\S+tool \[secret\] %f %p'/, '... and so is an overridden command');
nothing_leaks("with the hosts' own commands");

# --- Mistakes in pg_hba.conf --------------------------------------------------

my $hba = $t->node($t->primary)->data_dir . '/pg_hba.conf';
my $rules = slurp($hba);
my $ldap = 'host x all 127.0.0.1/32 ldap ldapserver=127.0.0.1 ldapbasedn=dc';
for ([ "$ldap ldapbindpasswd= Hush20", qr/not in name=value format \[secret\]/ ],
    [ "$ldap\nldapbindpasswd=Hush21", qr/invalid connection type \[secret\]/ ],
    [ "$ldap ldapbindpasswd= \@Hush22", qr/could not open [\w ]*file \[secret\]/ ],
    [ 'host x all 127.0.0.1/32 scram', qr/invalid authentication method "scram"/ ]) {
	spew($hba, "$rules$_->[0]\n");
	warns($_->[1], "check has $_->[1]");
}
spew($hba, $rules);
nothing_leaks('after mistakes in pg_hba.conf');

# --- The cluster's settings ---------------------------------------------------

$t->succeeds(qw(config set --yes), "archive_command=KEY='Hush6 Hush7' $tool --to sftp://me:Hush8\@vault/%f %p",
    "restore_command=$tool --token Hush9 %f %p", "clone_command=$tool --key=Hush10");
$t->succeeds(qw(config set --yes shop.stripe=Hush11), 'recovery_end_command=curl -u me:Hush12 vault');
$t->sql($t->primary, 'SELECT txid_current(), pg_switch_wal()');
warns(qr/denied: \S+ --to \*\*\* pg_wal/, "the error of the cluster's archive_command is told");
my ($standby) = grep { $_->name ne $t->primary } $n1, $n2;
$t->ctl('reclone', $standby->name, '--yes');
ok($t->wait_until(sub { log_of($standby) =~ /clone_command: ERROR: denied: +\*\*\*/ },
    60, 'clone_command'), '... and that of clone_command');
nothing_leaks("with the cluster's commands");
like($t->succeeds(qw(config show archive_command)), qr/Hush8/, '"config show" has the whole command');

# --- What is stored already ---------------------------------------------------

append($n1->state_dir . '/failoverd.log', "an earlier agent logged sftp://me:Hush8\@vault/%f\n");
like(bundle($n1), qr/earlier agent logged \[secret\]$/m, 'an old log loses the secrets of the commands');
$n1->kill9('agent');
my $bundle = bundle($n1);
is(secrets_in($bundle), '', '... also without an agent');
like($bundle, qr/^failoverd\.archive_command = '\[secret\] \S+tool --to \[secret\] %p'$/m,
    'the harmless words of a command stay');

done_testing;
