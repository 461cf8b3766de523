# GatewayTest.pm - the cluster of ProxyTest.pm, with gateways on the application
# host.  Each gateway has a name, which is also that of its file and its log.

package GatewayTest;

use strict;
use warnings;

use List::Util qw(sum0);

use FailoverdTest qw(slurp);
use parent 'ProxyTest';

# PgBouncer's words for a role that its hba.conf lacks depend on its version.
use constant NOT_SERVED => qr/login rejected|no authentication method is found/;

sub path { return $_[0]->dir . "/gateway-$_[1]" }

# Returns what "failoverctl gateway config" prints with these options.
sub gateway_file
{
	my ($self, @options) = @_;
	my ($exit, $file, $err) = $self->ctl('gateway', 'config', @options);

	die "gateway config: exit $exit\n$err" if $exit != 0;
	return $file;
}

sub configure
{
	my ($self, $name, @text) = @_;
	my $path = $self->path($name);

	$self->put("$path.conf", @text, qq{name = "$name";\nstate_dir = "$path";\n});
	chown +(getpwnam $self->{user})[2, 3], "$path.conf";
	chmod 0600, "$path.conf";
	return;
}

sub gateway_argv
{
	my ($self, $name) = @_;

	return ('setpriv', "--reuid=$self->{user}", '--regid=' . (getpwnam $self->{user})[3],
	    '--clear-groups', $self->bin_dir . '/failover-gateway', '-c',
	    $self->path("$name.conf"));
}

# start_gateway(NAME[, TEXT OF ITS FILE...])
sub start_gateway
{
	my ($self, $name, @text) = @_;

	$self->configure($name, @text) if @text;
	return $self->spawn($name, $self->gateway_argv($name));
}

# Runs a gateway that is expected to exit, and returns its status and its output.
sub refusal
{
	my ($self, $name, @text) = @_;

	$self->configure($name, @text);
	return join ' ', $self->run({}, $self->{network}->enter('sw'),
	    $self->gateway_argv($name));
}

sub signal { return kill $_[2] => $_[0]{spawned}{$_[1]} }

sub stop_gateway
{
	my ($self, $name) = @_;

	$self->signal($name, 'TERM');
	return $self->wait_until(sub { $self->has_ended($name) }, 30, "the end of $name");
}

# proxies(NAME[, PROGRAM]) returns the processes of proxies.  Both are patterns.
sub proxies
{
	my ($self, $name, $program) = @_;
	my $file = quotemeta($self->path('')) . "$name/" . ($program // '\w+');

	return map { m{(\d+)} } grep { (slurp($_) // '') =~ /\0$file\.(?:cfg|ini)\0/ }
	    glob '/proc/[0-9]*/cmdline';
}

sub down
{
	my ($self, @args) = @_;

	$self->end($_) for keys %{$self->{spawned}};
	kill KILL => $self->proxies('\w+');
	return $self->SUPER::down(@args);
}

# Runs SQL on the primary, in a session that stores passwords for SCRAM.
sub scram_sql
{
	my ($self, $sql) = @_;

	return $self->sql($self->primary_node->name,
	    "SET password_encryption = 'scram-sha-256'; $sql");
}

sub log_of { return slurp($_[0]->scratch("$_[1].log")) }

# logs(NAME, PATTERN, ACTION) waits for a line that the action causes.
sub logs
{
	my ($self, $name, $pattern, $action) = @_;
	my $from = length $self->log_of($name);

	$action->();
	return $self->wait_until(sub { substr($self->log_of($name), $from) =~ $pattern },
	    30, "$pattern in the log of $name");
}

sub reload
{
	my ($self, $name, @text) = @_;

	$self->configure($name, @text) if @text;
	return $self->logs($name, qr/reloading.*go to primary/s,
	    sub { $self->signal($name, 'HUP') });
}

# gets(PATTERN, SQL[, CONNINFO[, HOST]]) waits for such a result or error.
sub gets
{
	my ($self, $pattern, @query) = @_;
	my $got;

	return $self->wait_until(sub { ($got = $self->query(@query)) =~ $pattern }, 30,
	    "$pattern from @query") || Test::More::diag($got);
}

sub leads_to
{
	my ($self, $role, @where) = @_;

	return $self->gets($role eq 'primary' ? qr/^f$/ : qr/^t$/,
	    'SELECT pg_is_in_recovery()', @where);
}

sub lists
{
	my ($self, $wanted) = @_;

	return $self->wait_status(sub {
		return $wanted eq join ' ', sort map { $_->{name} .
		    ($_->{old_secret} ? '(old)' : '') } @{$_[0]{gateways}};
	}, 30, "the gateways $wanted");
}

# Waits until status has such a finding.  A check saves the wait for the next round.
sub warns
{
	my ($self, $code, $pattern) = @_;

	return $self->wait_until(sub {
		$self->ctl('check');
		return grep { $_->{text} =~ $pattern }
		    FailoverdTest::findings_of($self->status, $code);
	}, 60, "the finding $code with $pattern");
}

# Returns how many requests and connection attempts of the busy client an action fails.
sub failures_in
{
	my ($self, $action) = @_;

	$self->commits_go_on or die "the client does not commit\n";
	my $first = $self->visits;

	$action->();
	$self->commits_go_on or die "the client does not commit again\n";
	my @visits = $self->visits;
	my @failed = grep { !/^\d+ \d+ 0 0 / } @visits[$first .. $#visits];

	Test::More::note($_) for @failed;
	return sum0(map { (split)[2, 3] } @failed);
}

sub order
{
	my ($self, @command) = @_;
	my ($exit, $out, $err) = $self->ctl(@command);

	die "@command: exit $exit\n$out$err" if $exit != 0;
	return "$out$err";
}

1;
