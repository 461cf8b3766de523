# 026: a state directory of the longest allowed length works through init and
# clone-standby.  The primary keeps its configuration outside the data
# directory, so the new host gets those files in its state directory.
#
# Group: rejoin

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use JSON::PP;
use Test::More;

use FailoverdTest;

my $t = FailoverdTest->new;
my ($n1, $n2) = map { $t->bare_host($_) } qw(n1 n2);

# A name in a path has at most 255 bytes.
sub long_dir
{
	my $dir = $_[0]->dir . '/' . 'a' x 200 . '/';

	return $dir . 'b' x (400 - length $dir);
}

sub place
{
	my ($node) = @_;

	return map { s/^state_dir=\K.*/long_dir($node)/er } $node->place;
}

sub as_user { return $t->run({ user => 1 }, @_) }

as_user('mkdir', '-p', '-m', '700', long_dir($n1));
my $etc = $n1->dir . '/etc';
my $included = 'conf.d/' . 'c' x 220 . '.conf';
my ($initdb) = sort { $b cmp $a } glob '/usr/lib/postgresql/*/bin/initdb';
my ($exit, $out, $err) = as_user('sh', '-ec', <<'END', 'sh', $initdb,
	"$1" -N -A trust -D "$2"
	mkdir -p "$3/conf.d"
	mv "$2/postgresql.conf" "$2/pg_hba.conf" "$2/pg_ident.conf" "$3"
	echo "work_mem = 7MB" >"$3/$4"
	printf "%s = '%s'\n" data_directory "$2" include_dir conf.d \
	    hba_file "$3/pg_hba.conf" ident_file "$3/pg_ident.conf" \
	    >>"$3/postgresql.conf"
END
    $n1->data_dir, $etc, $included);
die "could not create the database: $out$err" if $exit != 0;

($exit, $out, $err) = as_user($t->failoverctl, '-c', $n1->conf, qw(init --yes
    --format json --cluster sandbox --node n1 --adopt), $n1->data_dir,
    '--conf', "postgresql.config_file=$etc/postgresql.conf", place($n1));
is($exit, 0, 'init works with a state directory of 400 bytes') or die "$out$err";
open my $keys, '>', $n2->dir . '/authorized_keys' or die $!;
print $keys decode_json($out)->{data}{authorized_keys}, "\n";
close $keys or die $!;

my @clone = ('clone-standby', $n2->ssh_target, '--name', 'n2', '--data-dir',
    $n2->data_dir);
($exit, $out, $err) = $n1->ctl(@clone,
    map { s/^state_dir=.*\K/b/r } place($n2));
isnt($exit, 0, 'clone-standby refuses one byte more');
like($err, qr/state_dir.*400/s, '... and names the limit');

($exit, $out, $err) = $n1->ctl(@clone, place($n2));
is($exit, 0, 'clone-standby works with 400 bytes') or die "$out$err";
like($n2->psql('SHOW primary_conninfo'), qr/sslmode=require .*channel_binding=require/,
    '... and the standby verifies without a second long path');
my $files = long_dir($n2) . '/postgresql';
is($n2->psql('SHOW config_file'), "$files/postgresql.conf",
    'the configuration is in that directory');
is($n2->psql(q{SELECT setting, sourcefile FROM pg_settings
    WHERE name = 'work_mem'}), "7168|$files/$included",
    '... and an included file has its whole name');
is_deeply([ glob $n2->dir . '/a*/*' ], [ long_dir($n2) ],
    'nothing was written under a name that was cut');

($exit, $out, $err) = $n1->ctl(qw(config set temp_buffers=9MB));
is($exit, 0, 'the configuration can be changed') or diag($out, $err);
($exit, $out, $err) = $n1->ctl(qw(switchover n2 --yes));
is($exit, 0, 'the new node can become the primary') or diag($out, $err);
is($n2->psql(q{SELECT pg_is_in_recovery(), current_setting('temp_buffers')}),
    'f|9MB', '... and has the change');

done_testing;
