/*
 * link_ping_test.c - tests when an open link counts as silent.
 */
#include "membership/link_ping.h"

#include "net/wire.h"
#include "tap.h"

static struct world world;
static struct local local;
static struct agent_link *const n2 = &local.links[0];
static unsigned questions, answers;

static monotime_t
read_clock(struct world *unused)
{
	(void)unused;
	return local.now;
}

static int
count_frame(struct world *unused, const char *node, uint8_t type,
    const void *data, size_t len)
{
	struct wire_ping ping;
	struct reader reader;

	(void)unused;
	(void)node;
	reader_init(&reader, data, len);
	if (type != FRAME_PING || wire_get_ping(&reader, &ping) != 0)
		return -1;
	questions += !ping.is_answer;
	answers += ping.is_answer;
	return 0;
}

static void
pass_ms(int64_t ms)
{
	local.now = monotime_add_ms(local.now, ms);
}

static void
hear_ping(bool is_answer)
{
	const uint8_t frame[] = { 1, is_answer };

	link_ping_received(&local, n2);
	link_ping_frame(&local, n2, frame, sizeof(frame));
}

static void
test_new_link(void)
{
	link_ping_all(&local);
	is_int(questions, 1, "the link is pinged");
	ok(link_ping_is_pending(&local), "its answer is awaited");
	pass_ms(60000);
	ok(!link_ping_reaches(&local, "n2"),
	    "a link that never answers is silent");
	ok(!link_ping_reaches(&local, "n3"),
	    "a node without a link is not reached");
}

static void
test_silence(void)
{
	hear_ping(false);
	is_int(answers, 1, "a question is answered");
	hear_ping(true);
	is_int(answers, 1, "an answer is not");
	pass_ms(60000);
	ok(link_ping_reaches(&local, "n2"), "a link that owes nothing counts");
	link_ping_all(&local);
	pass_ms(local.state.settings.detect_ms - 1);
	link_ping_all(&local);
	ok(link_ping_is_pending(&local) && link_ping_reaches(&local, "n2"),
	    "the link counts while its answer may still come");
	pass_ms(1);
	ok(!link_ping_is_pending(&local) && !link_ping_reaches(&local, "n2"),
	    "it is silent `detect` after the first unanswered ping");
	local.state.settings.election_ms = 2 * local.state.settings.detect_ms;
	ok(link_ping_reaches(&local, "n2"), "... unless `election` is longer");
	pass_ms(local.state.settings.election_ms);
	link_ping_received(&local, n2);
	ok(link_ping_reaches(&local, "n2"), "any frame ends the silence");
}

int
main(void)
{
	world.now = read_clock;
	world.send = count_frame;
	local.world = &world;
	settings_init(&local.state.settings);
	local.link_count = 1;
	snprintf(n2->node, sizeof(n2->node), "n2");
	pass_ms(1000);
	test_new_link();
	test_silence();
	return done_testing();
}
