# PageTest.pm - a cluster, and a browser that shows the cluster's web UI.

package PageTest;

use strict;
use warnings;

use HTTP::Tiny;
use IO::Socket::INET;
use Test::More;

use Browser;
use FailoverdTest;

our @ISA = ('FailoverdTest');

# This script finds layout errors: texts that overlap or overflow their box,
# boxes that overlap, and a page that is wider than the window.
my $OVERLAPS = <<'END';
(() => {
	const found = [], texts = [];
	const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
	const compare = list => list.forEach((a, i) => list.slice(0, i).forEach(b => {
		if (a.owner !== b.owner &&
		    Math.min(a.box.right, b.box.right) - Math.max(a.box.left, b.box.left) > 2 &&
		    Math.min(a.box.bottom, b.box.bottom) - Math.max(a.box.top, b.box.top) > 2)
			found.push(`${a.name} / ${b.name}`);
	}));

	for (let text; text = walker.nextNode();) {
		const range = new Range(), parent = text.parentElement;

		if (!text.data.trim() || !parent.checkVisibility())
			continue;
		const room = parent.closest(".node, .edge, figure, section, header, body")
		    .getBoundingClientRect();
		const frame = parent.closest(".cut, h1 span, .one-line")?.getBoundingClientRect();
		range.selectNode(text);
		for (const box of range.getClientRects()) {
			// The part of a text that is cut off on purpose is not visible.
			if (frame && box.top + box.height / 2 > frame.bottom)
				continue;
			if (frame)
				box.width = Math.min(box.width, frame.right - box.left);
			texts.push({ box, owner: text, name: text.data });
			if (box.right > room.right + 1 || box.bottom > room.bottom + 1)
				found.push(`${text.data} leaves its box`);
		}
	}
	compare(texts);
	compare([...document.querySelectorAll(".node, .edge, figure svg, .bar")].map(
	    e => ({ box: e.getBoundingClientRect(), owner: e, name: e.textContent })));
	if (document.documentElement.scrollWidth > innerWidth)
		found.push("the page is too wide");
	return found;
})()
END

# stranger.example stands for a foreign web site whose DNS name points to the
# agent.
sub browser { return $_[0]{browser} //= Browser->new(names => ['stranger.example']) }

sub origin { return 'http://127.0.0.1:' . $_[0]->node($_[1])->{http_port} }

sub get
{
	my ($self, $node, $path) = @_;

	return HTTP::Tiny->new(proxy => undef, http_proxy => undef)
	    ->get($self->origin($node) . $path);
}

# Returns the HTTP status of a request with the given Host header.
sub get_as
{
	my ($self, $node, $host, $path) = @_;
	my $socket = IO::Socket::INET->new($self->origin($node) =~ s{http://}{}r)
	    or return 0;

	print $socket "GET $path HTTP/1.0\r\nHost: $host\r\n\r\n";
	return (<$socket> // '') =~ m{^HTTP/1\.\d (\d+)} ? $1 : 0;
}

# shows(SELECTOR, PATTERN, NAME) tests that the text of the selected elements
# in the current tab eventually matches PATTERN.
sub shows
{
	my ($self, $selector, $pattern, $name) = @_;
	my $text;

	local $Test::Builder::Level = $Test::Builder::Level + 1;
	$self->wait_until(sub { ($text = $self->browser->text($selector)) =~ $pattern },
	    20, $name);
	return like($text, $pattern, $name);
}

# A script that is given runs first, with no refresh of the page in between.
sub overlaps { return $_[0]->browser->js(($_[1] // '') . $OVERLAPS) }

# Tests the layout at three widths.  At 900 pixels the diagram of the nodes has
# the least space on its right.
sub is_tidy
{
	my ($self, $name) = @_;

	local $Test::Builder::Level = $Test::Builder::Level + 1;
	for my $width (360, 900, 1400) {
		$self->browser->width($width);
		is(join("\n", @{$self->overlaps}), '',
		    "$name: nothing overlaps at $width pixels");
	}
}

# Tests that the four answers can be read without scrolling, on a desktop and on
# a small phone.
sub answers_fit
{
	my ($self, $name) = @_;

	local $Test::Builder::Level = $Test::Builder::Level + 1;
	for my $size ([ 360, 640 ], [ 1400, 900 ]) {
		$self->browser->width(@$size);
		my $boxes = $self->browser->js('showAll(); scrollTo(0, 0); [...document'
		    . '.querySelectorAll("#answers section")].map(e => '
		    . 'e.getBoundingClientRect().toJSON())');

		is(scalar(grep { $_->{height} > 0 && $_->{right} <= $size->[0] &&
		    $_->{bottom} <= $size->[1] } @$boxes), 4,
		    "$name: four answers within $size->[0] by $size->[1] pixels")
		    or diag("they end at @{[ map { $_->{bottom} } @$boxes ]}");
	}
}

# Appends a line to a node's failoverd.conf and makes the agent reload the
# file.
sub configure
{
	my ($self, $name, $line) = @_;
	my $node = $self->node($name);

	open my $file, '>>', $node->conf or die "could not open its file: $!\n";
	print $file "$line\n";
	close $file or die "could not write its file: $!\n";
	kill HUP => $node->pids('agent');
}

1;
