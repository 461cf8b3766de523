# 334: pg_hba_file_rules shows the file, so "check" also makes sure that PostgreSQL
# has loaded that file.
#
# Group: operations

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);

my $t = FailoverdTest->new(nodes => 1)->up;
my $n1 = $t->node('n1');
my $ours = $n1->state_dir . '/pg_hba.conf';
my $users = $n1->data_dir . '/pg_hba.conf';

sub put
{
	my ($path, $text) = @_;

	open my $file, '>', $path or die "could not open $path: $!\n";
	print $file $text;
	close $file or die "could not write $path: $!\n";
	return;
}

sub wait_true
{
	my ($sql) = @_;

	return $t->wait_until(sub { ($n1->psql("SELECT $sql") // '') eq 't' }, 30,
	    $sql);
}

sub verdict
{
	my ($check) = grep { $_->{check} eq 'pg_hba' }
	    @{$t->ctl_json('check')->{data}{nodes}[0]{checks}};

	return "$check->{level}: $check->{text}";
}

# The times of files have whole seconds in SQL.
my $long_loaded = "now() > pg_conf_load_time() + '2 s'";
my $long_written = "now() > (pg_stat_file('$ours')).modification + '6 s'";
my ($good, $good_users) = (slurp($ours), slurp($users));

# The agent would undo the edit, unless the file seems to be of an earlier release.
put($ours, $good =~ s{undone\..*}{lost.\nhost all intruder 192.0.2.1/32 trust}r);
my $before = $n1->answer('SELECT now() FROM pg_reload_conf()');
wait_true("pg_conf_load_time() > '$before' AND $long_loaded");
put($ours, $good);
wait_true($long_written);
like(verdict(), qr/^warn: .*has not loaded/, 'a rule is in force but not in the file');
is(($t->ctl('reload'))[0], 0, 'reload');
like(verdict(), qr/^pass/, 'the file is in force again');

wait_true($long_loaded);
put($users, "${good_users}nonsense\n");
$t->wait_finding('pg_hba');
put($users, $good_users);
ok($t->wait_no_finding('pg_hba'), 'the user makes a mistake and corrects it');
wait_true($long_written);
like(verdict(), qr/^pass/, 'the file that the agent has put back counts as loaded');

done_testing();
