# AlarmReceiver - installs the alarm hooks of contrib/alarm for a test cluster,
# and receives what they send: with an HTTP server on loopback, and with a
# stand-in for sendmail.

package AlarmReceiver;

use strict;
use warnings;

use File::Basename qw(dirname);
use IO::Socket::INET;
use JSON::PP;
use POSIX ();

use FailoverdTest qw(slurp);

my $examples = dirname(__FILE__) . '/../../../contrib/alarm';

sub write_file
{
	my ($path, $mode, $text) = @_;

	open my $file, '>', $path or die "$path: $!\n";
	print $file $text;
	close $file or die "$path: $!\n";
	chmod $mode, $path;
}

# Appends each request that has the right token to the file "posts".
sub serve
{
	my ($listener, $dir) = @_;

	while (my $client = $listener->accept) {
		my $head = do { local $/ = "\r\n\r\n"; <$client> } // next;
		my ($length) = $head =~ /^Content-Length: (\d+)/mi;
		my $accepted = !-e "$dir/down" &&
		    $head =~ /^Authorization: Bearer sesame\r$/m;

		print $client "HTTP/1.1 100 Continue\r\n\r\n"
		    if $head =~ /^Expect: 100/mi;
		read $client, my $body, $length // 0;
		if ($accepted) {
			open my $posts, '>>', "$dir/posts" or die "$!\n";
			print $posts "$body\n";
			close $posts;
		}
		print $client 'HTTP/1.1 ', $accepted ? '200 OK' : '403 Forbidden',
		    "\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";
	}
}

# The hooks are not in use until enable() is called.
sub new
{
	my ($class, $t) = @_;
	my $dir = $t->scratch('receiver');
	my $alarm = "$dir/hooks/alarm";
	my $listener = IO::Socket::INET->new(LocalAddr => '127.0.0.1',
	    Listen => 16) or die "could not listen: $!\n";

	for ($dir, "$dir/hooks", $alarm, "$dir/bin") {
		mkdir $_ or die "$_: $!\n";
		chmod 0755, $_;
	}
	write_file("$dir/$_", 0666, '') for qw(posts mails);
	write_file("$alarm/webhook", 0755, slurp("$examples/webhook"));
	write_file("$alarm/webhook.conf", 0644, 'url = "http://127.0.0.1:'
	    . $listener->sockport . "/\"\n"
	    . "header = \"Authorization: Bearer sesame\"\n");
	write_file("$dir/bin/mail", 0755, slurp("$examples/mail"));
	write_file("$dir/bin/mail.conf", 0644, "To: dba\@example.org\n\n");
	write_file("$alarm/mail", 0755,
	    "#!/bin/sh\nPATH='$dir/bin':\$PATH exec '$dir/bin/mail'\n");
	write_file("$dir/bin/sendmail", 0755, <<"END");
#!/bin/sh
[ ! -e '$dir/down' ] || { echo 'the mail server is down' >&2; exit 75; }
{ cat; printf '\\f'; } >>'$dir/mails'
echo queued
END

	my $pid = fork // die "could not fork: $!\n";
	if ($pid == 0) {
		FailoverdTest::forget();
		$SIG{PIPE} = 'IGNORE';
		eval { serve($listener, $dir) };
		POSIX::_exit(1);
	}
	return bless { t => $t, dir => $dir, pid => $pid, taken => 0 }, $class;
}

sub DESTROY { kill KILL => $_[0]{pid} }

sub hook_dir { return "$_[0]{dir}/hooks/alarm" }

# Sets "hooks" on these nodes, and has their agents reload the configuration.
sub enable
{
	my ($self, @names) = @_;

	for my $node (map { $self->{t}->node($_) } @names) {
		open my $conf, '>>', $node->conf or die "$!\n";
		print $conf "hooks = \"$self->{dir}/hooks\";\n";
		close $conf;
		kill HUP => $node->pids('agent');
	}
}

sub go_down { write_file("$_[0]{dir}/down", 0644, '') }
sub come_up { unlink "$_[0]{dir}/down" }

sub mails { return split /\f/, slurp("$_[0]{dir}/mails") }

sub posts
{
	return map { decode_json($_) } slurp("$_[0]{dir}/posts") =~ /(.*)\n/g;
}

# Other users of the machine may fill its disk, which causes real alarms.
sub is_about_disk
{
	my ($alarm) = @_;
	my @changes = map { @{$alarm->{$_}} } qw(new ended);

	return @changes && $alarm->{health} eq $alarm->{previous_health} &&
	    ($alarm->{primary} // '') eq $alarm->{previous_primary} &&
	    !grep { $_->{code} ne 'disk' } @changes;
}

# Waits for an alarm that the function accepts, and returns all the alarms that
# no earlier call has returned.
sub take
{
	my ($self, $what, $accepts) = @_;
	my @alarms;

	$self->{t}->wait_until(sub {
		@alarms = grep { !is_about_disk($_) } $self->posts;
		splice @alarms, 0, $self->{taken};
		return scalar grep { $accepts->($_) } @alarms;
	}, 90, $what) or die "no alarm for $what, only: ",
	    map({ "$_->{subject}\n" } @alarms), "\n";
	$self->{taken} += @alarms;
	Test::More::note($_->{text}) for @alarms;
	return @alarms;
}

1;
