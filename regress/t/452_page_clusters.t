# 452: tests a web UI that shows several clusters, and what another web site
# can read from the web UI.
#
# Group: operations
# Needs: chromium-headless-shell

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use IO::Socket::INET;
use JSON::PP;
use POSIX ();
use Test::More;

use PageTest;

my $TAG = '<img src=//x onerror=alert(1)>';
my @children;

END { local $?; kill KILL => @children; waitpid $_, 0 for @children }

sub listener
{
	return IO::Socket::INET->new(LocalAddr => '127.0.0.1', Listen => 16)
	    // die "could not listen: $!\n";
}

sub address { return '127.0.0.1:' . $_[0]->sockport }

# Starts a server that answers every request with the given text, and returns
# its address.
sub mock
{
	my ($answer) = @_;
	my $listener = listener();
	my $pid = fork // die "could not fork: $!\n";

	if ($pid == 0) {
		$SIG{$_} = 'DEFAULT' for qw(INT TERM HUP);
		$SIG{PIPE} = 'IGNORE';
		while (my $client = $listener->accept) {
			while (<$client>) { last if /^\r$/ }
			print $client $answer;
		}
		POSIX::_exit(0);
	}
	push @children, $pid;
	return address($listener);
}

sub ok_with { return "HTTP/1.0 200 OK\r\nContent-Type: text/html\r\n\r\n$_[0]" }

my $site = mock(ok_with('<title>another site</title>'));
my %mock = (
	broken => mock(ok_with(encode_json({ cluster => $TAG, health => 'no-primary',
	    primary => { onclick => 'alert(1)' }, warnings => [ { text => $TAG } ] }))),
	patroni => mock(ok_with('{"members":[]}')),
	moved => mock("HTTP/1.0 302 Found\r\nLocation: http://$site/\r\n\r\n"),
	endless => mock(ok_with('x' x 2e6)),
	postgres => mock('E'),
);
my $mute = listener();
my $bound = IO::Socket::INET->new(LocalAddr => '127.0.0.1', Proto => 'tcp');
my $closed = address($bound);

my $t = PageTest->new(nodes => 1)->up;
my $other = PageTest->new(nodes => 1)->up;
my ($own, $second) = map { $_->origin('n1') } $t, $other;
my $browser = $t->browser;

$browser->visit("$own/ui/");
$t->shows('h1', qr/sandbox: healthy/, 'one cluster');
unlike($browser->text('h2'), qr/clusters/, '... and no list');

$t->configure('n1', 'http_clusters = [ ' . join(",\n", map { qq("$_") } "$own/ui",
    "$closed " . $second =~ s/127\.0\.0\.1/localhost/r, values(%mock),
    address($mute), $closed) . ' ];');
$t->shows('#clusters', qr/^(?!.*loading).*request timed out/,
    'the list, without a restart or a reload');
my @lines = @{$browser->js('[...document.querySelectorAll("#clusters li")].map(e =>'
    . ' e.innerText.replace(/\s+/g, " "))')};
is(scalar @lines, 9, 'a line each, the own cluster once') or diag(explain \@lines);
like($lines[0], qr/^\Q$TAG\E . NO PRIMARY .*\Q$TAG\E$/, 'the worst first, as text');
like($browser->text('header'), qr/Worst of 9 clusters: \Q$TAG\E, NO PRIMARY/,
    '... also at the top');
like("@lines[1 .. 6]", qr/\Q$_->[0] ? no answer $_->[1]\E/, $_->[1]) for
    [ $mock{patroni}, 'the server is not a failoverd agent' ],
    [ $mock{moved}, 'HTTP status 302' ],
    [ $mock{endless}, 'response is too long' ],
    [ $mock{postgres}, 'not an HTTP server' ],
    [ address($mute), 'request timed out' ], [ $closed, 'Connection refused' ];
like($lines[7], qr/^sandbox . healthy primary n1, 1 of 1 reachable/,
    'a cluster of the same name, by name and by its second address');
like($lines[8], qr/^sandbox \(this one\) . healthy/, 'and the own one');
like($browser->text('#clusters .hint'), qr/listens on loopback/, 'what to check');
$t->is_tidy('many clusters');

$other->kill9('n1', 'host');
$t->shows('#clusters', qr/sandbox \? no answer/, 'a cluster that is gone says so');
is(join(' ', grep { !m{^\Q$own\E/ui/} } $browser->requests), '',
    'the browser has asked its own agent alone');
is(join("\n", $browser->complaints), '', 'no error, dialog or broken policy');

subtest 'another web site' => sub {
	my $port = $t->node('n1')->{http_port};
	my $read = 'then(a => a.text(), () => "refused")';

	$browser->visit("http://$site/");
	$t->wait_until(sub { $browser->js('document.title') }, 20, 'the site');
	like($browser->js(qq{fetch("/").$read}), qr/another site/, 'reads itself');
	is($browser->js(qq{fetch("$own$_").$read}), 'refused', "but not $_")
	    for qw(/ui /ui/data /ui/clusters /ui/curves /ui/explain /cluster /metrics);
	is($browser->js(qq{fetch("$own/ui/clusters", { mode: "no-cors" }).$read}),
	    'refused', 'nor can it load that blindly');

	$browser->visit("http://stranger.example:$port/ui");
	$t->shows('body', qr/add the name to http_names/,
	    'a name of its own that leads to the agent gets no page');
	is($t->get_as('n1', 'stranger.example', $_), 403, "... nor $_")
	    for qw(/ui/data /ui/clusters /ui/curves /ui/explain /metrics);
	is($t->get_as('n1', 'stranger.example', '/primary'), 200, 'a check answers to any name');
	$t->configure('n1', 'http_names = "stranger.example";');
	$t->wait_until(sub { $t->get_as('n1', 'stranger.example', '/ui') == 200 }, 10,
	    'the name');
	$browser->visit("http://stranger.example:$port/ui");
	$t->shows('h1', qr/healthy/, 'a name in http_names does');
};

done_testing;
