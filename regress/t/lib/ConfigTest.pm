# ConfigTest.pm - a cluster with an application, for tests of `config` and
# `hba`.
#
# Results are checked from the application's point of view: over TCP and with
# the application's role.

package ConfigTest;

use strict;
use warnings;

use parent 'FailoverdTest';

use Exporter 'import';
use Test::More;

our @EXPORT_OK = qw(RULE spew);

# Without this pg_hba.conf rule, the role "shop" is asked for a password, which
# it does not have.
use constant RULE => 'host postgres shop 127.0.0.1/32 trust';

sub start_cluster
{
	my ($class) = @_;
	my $t = $class->new(nodes => 3)->up;

	$t->wait_coordinator_moved;
	$t->node('n1')->psql('CREATE ROLE shop LOGIN IN ROLE pg_read_all_settings')
	    // die "could not create the role\n";
	return $t;
}

sub spew
{
	my ($path, $text) = @_;

	open my $file, '>', $path or die "could not write \"$path\": $!\n";
	print $file $text;
	close $file or die "could not write \"$path\": $!\n";
	return $path;
}

sub path { return $_[0]->node($_[1])->data_dir . "/$_[2]" }
sub file { return FailoverdTest::slurp(&path) }

# sees(PARAMETER[, NODE...]) returns the parameter's value in a new session on
# each node, or "refused" for a node that rejects the session.
sub sees
{
	my ($t, $parameter, @nodes) = @_;

	return join ' ', map {
		my ($exit, $out) = $t->run({}, 'psql', '-XAtw', '-h', '127.0.0.1',
		    '-p', $t->node($_)->pg_port, '-U', 'shop', '-d', 'postgres',
		    '-c', "SHOW $parameter");

		$exit == 0 ? $out =~ s/\n\z//r : 'refused';
	} @nodes ? @nodes : qw(n1 n2 n3);
}

# Tests that a failoverctl command succeeds, and returns its output.
sub succeeds
{
	my ($t, @args) = @_;
	my ($exit, $out, $err) = $t->ctl(@args);
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	is($exit, 0, substr("@args", 0, 70)) or diag("$out$err");
	return $out;
}

sub all_files
{
	my ($t) = @_;

	return join '', map { FailoverdTest::slurp($_) }
	    glob $t->dir . '/n?/data/*.conf';
}

# refuses(PATTERN, ARGUMENT...) tests that failoverctl refuses the command with
# a message that matches PATTERN, and changes no configuration file.
sub refuses
{
	my ($t, $reason, @args) = @_;
	my $before = $t->all_files;
	my ($exit, $out, $err) = $t->ctl(@args);
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	ok($exit == 3 && $err =~ $reason && $t->all_files eq $before,
	    'refused: ' . substr("@args", 0, 70) =~ tr/ -~/?/cr)
	    or diag("$exit: $out$err");
}

1;
