# ScramClient.pm - a client that logs in step by step, and takes any password.
# libpq would neither send an empty one nor wait between two steps.
#
#   perl -MScramClient -e ScramClient::main PORT ROLE PASSWORD
#
# It prints a line after each step.  After "challenged", "admitted" and each
# result, it waits for SIGUSR1.  It ends with "refused" or "closed".

package ScramClient;

use strict;
use warnings;

use Digest::SHA qw(hmac_sha256 sha256);
use IO::Socket::INET;
use MIME::Base64 qw(decode_base64 encode_base64);
use POSIX ();

my ($socket, $failure);

sub put { return print {$socket} $_[0], pack('N', 4 + length $_[1]), $_[1] }

# Returns the body of the next message of that type.
sub get
{
	my ($wanted) = @_;

	while (read($socket, my $head, 5) == 5) {
		my ($type, $length) = unpack 'aN', $head;

		read $socket, my $body, $length - 4;
		return $body if $type eq $wanted;
		last if $type eq 'E';
	}
	print "$failure\n";
	exit;
}

sub tell_and_wait
{
	print "$_[0]\n";
	return POSIX::sigsuspend(POSIX::SigSet->new);
}

sub client_key
{
	my ($password, $salt, $iterations) = @_;
	my $sum = my $block = hmac_sha256($salt . pack('N', 1), $password);

	$sum ^= $block = hmac_sha256($block, $password) for 2 .. $iterations;
	return hmac_sha256('Client Key', $sum);
}

sub prove
{
	my ($password) = @_;
	my $first = 'n=,r=abcdefghijklmnopqrstuvwx';

	put('p', "SCRAM-SHA-256\0" . pack('N/a', "n,,$first"));
	my $offer = substr get('R'), 4;
	my %part = map { split /=/, $_, 2 } split /,/, $offer;
	my $key = client_key($password, decode_base64($part{s}), $part{i});
	my $final = "c=biws,r=$part{r}";

	return put('p', "$final,p="
	    . encode_base64($key ^ hmac_sha256("$first,$offer,$final", sha256($key)), ''));
}

sub main
{
	my ($port, $role, $password) = @ARGV;

	local $SIG{USR1} = sub { };
	local $SIG{PIPE} = 'IGNORE';
	POSIX::sigprocmask(POSIX::SIG_BLOCK, POSIX::SigSet->new(POSIX::SIGUSR1));
	STDOUT->autoflush;
	$socket = IO::Socket::INET->new("127.0.0.1:$port") or die "$port: $@\n";
	$failure = 'refused';
	put('', pack('N', 196608) . "user\0$role\0database\0postgres\0\0");
	get('R');
	tell_and_wait('challenged');
	prove($password);
	get('Z');
	$failure = 'closed';
	tell_and_wait('admitted');
	while (put('Q', "SELECT current_user\0")) {
		my $row = get('D');

		get('Z');
		tell_and_wait(substr $row, 6);
	}
	return print "$failure\n";
}

1;
