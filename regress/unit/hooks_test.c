/*
 * hooks_test.c - which programs are run, in which order, and who refuses.
 *
 * The programs are scripts in a directory of the test.  The deadline is the
 * real one: a program that ignores it may cost a promotion no more.
 */
#include "../../src/execute/hooks.c"

#include <signal.h>

#include "tap.h"

static uv_loop_t loop;
static struct local local;
static struct hooks *hooks;
static char root[] = "/tmp/hooks_test.XXXXXX";
static unsigned woken;

/* What hooks.c wants of the agent: the test needs no other part of it. */
void
local_ask_turn(struct local *a, enum turn_cause cause)
{
	(void)cause;
	(void)a;
	woken++;
}

bool
local_is_behind(const struct local *a)
{
	return a->removed;	/* as this test wants it */
}

int64_t
local_wall_us(const struct local *a)
{
	(void)a;
	return 1700000000000000;
}

uint32_t
local_self(const struct local *a)
{
	return (uint32_t)a->start_ns;
}

static void
put(const char *event, const char *name, mode_t mode, const char *script)
{
	char path[256];
	FILE *file;

	snprintf(path, sizeof(path), "%s/%s", root, event);
	(void)mkdir(path, 0755);
	snprintf(path, sizeof(path), "%s/%s/%s", root, event, name);
	file = fopen(path, "w");
	if (file == NULL || fprintf(file, "#!/bin/sh\n%s\n", script) < 0 ||
	    fclose(file) != 0 || chmod(path, mode) != 0) {
		printf("Bail out! %s\n", path);
		exit(1);
	}
}

static void
clear(const char *event)
{
	char path[300];
	struct dirent *entry;
	DIR *dir;

	snprintf(path, sizeof(path), "%s/%s", root, event);
	dir = opendir(path);
	while (dir != NULL && (entry = readdir(dir)) != NULL)
		unlinkat(dirfd(dir), entry->d_name, 0);
	if (dir != NULL)
		closedir(dir);
	chmod(path, 0755);
	rmdir(path);
}

/* What the programs have written; the file is theirs to append to. */
static const char *
written(void)
{
	static char text[4096];
	char path[256];
	size_t len = 0;
	FILE *file;

	snprintf(path, sizeof(path), "%s/out", root);
	file = fopen(path, "r");
	if (file != NULL) {
		len = fread(text, 1, sizeof(text) - 1, file);
		fclose(file);
		unlink(path);
	}
	text[len] = '\0';
	return text;
}

static void
turn_until(bool (*done)(void))
{
	monotime_t end = monotime_add_ms(monotime_now(), 20000);

	while (!done() && monotime_before(monotime_now(), end)) {
		uv_run(&loop, UV_RUN_NOWAIT);
		hooks_turn(hooks);
		usleep(1000);
	}
}

static uint64_t epoch;

static bool
is_answered(void)
{
	return hooks_ask(hooks, epoch) != HOOK_ASKING;
}

static bool
is_idle(void)
{
	return hooks->queue == NULL;
}

static enum hook_answer
ask(void)
{
	epoch++;
	turn_until(is_answered);
	return hooks_ask(hooks, epoch);
}

static void
test_off(void)
{
	local.conf.hooks[0] = '\0';
	is_int(hooks_ask(hooks, 1), HOOK_GO, "no directory is configured: go");
	is_int(hooks_ask(NULL, 1), HOOK_GO, "nor is there any memory: go");
	ok(hooks_veto(NULL) == NULL, "and nobody refuses");
	snprintf(local.conf.hooks, sizeof(local.conf.hooks), "%s", root);
	is_int(ask(), HOOK_GO, "the directory of the event is missing: go");
	ok(woken > 0, "the agent is woken when it is answered");
}

static void
test_order(void)
{
	char out[128];

	snprintf(out, sizeof(out), "echo \"$1 $FAILOVERD_CONFIG\" >>%s/out; "
	    "cat >>%s/out", root, root);
	put("before-promote", "10-first", 0755, out);
	snprintf(out, sizeof(out), "echo 2 >>%s/out", root);
	put("before-promote", "20-second", 0755, out);
	snprintf(out, sizeof(out), "echo no >>%s/out; exit 1", root);
	put("before-promote", "15-not-executable", 0644, out);
	put("before-promote", ".15-hidden", 0755, out);
	put("before-promote", "15-editor~", 0755, out);
	put("before-promote", "15-writable", 0777, out);
	is_int(ask(), HOOK_GO, "all have agreed");
	is_text(written(), "before-promote /etc/f.conf\n{\"v\":1,\"event\":"
	    "\"before-promote\",\"cluster\":\"sales\",\"node\":\"n2\","
	    "\"time\":1700000000.0,\"epoch\":2}2\n",
	    "in the order of their names, and no others");
	is_int(hooks_ask(hooks, epoch), HOOK_GO, "once an epoch");
	is_text(written(), "", "they are not run again");
	clear("before-promote");
}

static void
test_veto(void)
{
	char out[128];

	put("before-promote", "10-no", 0755,
	    "echo thinking; echo 'not in business hours' >&2; exit 3");
	snprintf(out, sizeof(out), "echo no >>%s/out", root);
	put("before-promote", "20-later", 0755, out);
	is_int(ask(), HOOK_VETO, "one refuses");
	is_text(hooks_veto(hooks), "before-promote: \"10-no\" refused the "
	    "promotion: not in business hours", "with its reason");
	is_text(written(), "", "the next is not asked any more");
	hooks->veto_until = monotime_now();
	ok(hooks_veto(hooks) == NULL, "after its time the refusal is over");
	clear("before-promote");
	put("before-promote", "10-dies", 0755, "kill -9 $$");
	is_int(ask(), HOOK_GO, "who is killed has not refused");
	clear("before-promote");
	put("before-promote", "10-quiet", 0755, "exit 0");
	is_int(ask(), HOOK_GO, "nor has who says nothing");
	clear("before-promote");
}

static uint64_t entry;
static const char *refusal;

static bool
is_answered_ahead(void)
{
	return hooks_ask_ahead(hooks, entry, &refusal) != HOOK_ASKING;
}

static enum hook_answer
ask_ahead(uint64_t of)
{
	entry = of;
	turn_until(is_answered_ahead);
	return hooks_ask_ahead(hooks, of, &refusal);
}

static void opened(uint64_t number, uint32_t primary);

/* A switchover: asked before anything is interrupted, and only then. */
static void
test_ahead(void)
{
	struct reign *next;
	char out[128];

	state_init(&local.state);
	opened(++epoch, 1);
	snprintf(out, sizeof(out), "cat >>%s/out; echo 'at noon' >&2; exit 1",
	    root);
	put("before-promote", "10-no", 0755, out);
	is_int(ask_ahead(100), HOOK_VETO, "ahead of a switchover: refused");
	ok(strstr(refusal, "at noon") != NULL, "with its reason: %s",
	    refusal);
	ok(strstr(written(), "\"primary\":\"n2\",\"from\":\"n1\","
	    "\"cause\":\"switchover\"") != NULL, "it is told what for");
	ok(hooks_veto(hooks) == NULL, "that is no refusal of a failover");
	clear("before-promote");
	snprintf(out, sizeof(out), "echo asked >>%s/out", root);
	put("before-promote", "10-yes", 0755, out);
	is_int(ask_ahead(100), HOOK_VETO, "the same switchover: once");
	is_text(written(), "", "it was not run again");
	is_int(ask_ahead(101), HOOK_GO, "the next one is asked about");
	is_text(written(), "asked\n", "once");
	opened(epoch + 1, 2);
	next = &local.state.reigns[local.state.reign_count - 1];
	next->record.cause = CAUSE_SWITCHOVER;
	is_int(ask(), HOOK_GO, "then it is promoted");
	is_text(written(), "", "and nobody is asked while clients wait");
	next->record.cause = CAUSE_CRASH;
	is_int(ask_for(hooks, epoch, 0, next), HOOK_ASKING,
	    "a failover is another question");
	turn_until(is_answered);
	is_text(written(), "asked\n", "which is asked");
	clear("before-promote");
	state_init(&local.state);
}

/* Deaf to SIGTERM: it is not waited for. */
static void
test_deadline(void)
{
	monotime_t start = monotime_now();
	int64_t ms;

	put("before-promote", "10-slow", 0755, "trap '' TERM; sleep 60; "
	    "exit 1");
	put("before-promote", "20-next", 0755, "exit 1");
	is_int(ask(), HOOK_GO, "who is late has not refused");
	ms = monotime_diff_ms(monotime_now(), start);
	ok(ms >= (int64_t)hook_deadline_ms(HOOK_BEFORE_PROMOTE),
	    "it had its time (%lld ms)", (long long)ms);
	is_int(hooks->asking == NULL, 1, "and it is over");
	epoch++;
	(void)hooks_ask(hooks, epoch);
	(void)hooks_ask(hooks, epoch + 1);
	ok(hooks->asking->epoch == epoch + 1,
	    "another epoch: what was asked before does not matter");
	epoch++;
	turn_until(is_answered);
	clear("before-promote");
}

static void
opened(uint64_t number, uint32_t primary)
{
	struct reign *reign = &local.state.reigns[local.state.reign_count++];

	memset(reign, 0, sizeof(*reign));
	record_init(&reign->record, CAUSE_CRASH);
	reign->epoch = number;
	reign->primary_id = primary;
	reign->opened = true;
	snprintf(reign->name, sizeof(reign->name), "n%u", primary);
}

static void
test_events(void)
{
	static const char *const events[] = { "after-promote",
		"after-demote", "new-primary", "event" };
	struct event event = { .id = 7, .text = "n3 is \"new\"" };
	char out[128];
	size_t i;

	snprintf(out, sizeof(out), "echo \"$1\" >>%s/out", root);
	for (i = 0; i < sizeof(events) / sizeof(events[0]); i++)
		put(events[i], "run", 0755, out);
	state_init(&local.state);
	local.start_ns = 2;	/* this node */
	opened(1, 1);
	local.removed = true;	/* behind */
	hooks_turn(hooks);
	local.removed = false;
	hooks_turn(hooks);
	turn_until(is_idle);
	is_text(written(), "", "who was primary at the start is no news");
	opened(2, 2);
	turn_until(is_idle);
	hooks_turn(hooks);
	turn_until(is_idle);
	is_text(written(), "after-promote\nnew-primary\n", "this node has "
	    "become the primary");
	opened(3, 3);
	hooks_turn(hooks);
	turn_until(is_idle);
	is_text(written(), "after-demote\nnew-primary\n", "and is it no more");
	opened(4, 1);
	local.state.reigns[3].opened = false;
	hooks_turn(hooks);
	ok(is_idle(), "nobody is primary before it is read-write");
	local.state.reigns[3].opened = true;
	hooks_turn(hooks);
	turn_until(is_idle);
	is_text(written(), "new-primary\n", "two others among themselves");
	clear("event");
	snprintf(out, sizeof(out), "cat >>%s/out; exit 1", root);
	put("event", "run", 0755, out);
	hooks_say(hooks, &event);
	turn_until(is_idle);
	ok(strstr(written(), "\"id\":7,\"text\":\"n3 is \\\"new\\\"\"") !=
	    NULL, "an event has its text");
	for (i = 0; i < 200; i++)
		hooks_say(hooks, &event);
	is_int(hooks->queued, QUEUE_MAX, "a flood is bounded");
	for (i = 0; i < sizeof(events) / sizeof(events[0]); i++)
		clear(events[i]);
	turn_until(is_idle);
	is_int(hooks->queued, 0, "and comes to its end");
}

static void
test_directory(void)
{
	char path[256];

	put("before-promote", "10-no", 0755, "exit 1");
	snprintf(path, sizeof(path), "%s/before-promote", root);
	chmod(path, 0777);
	is_int(ask(), HOOK_GO, "a directory that others may write: nothing "
	    "of it is run");
	chmod(path, 0755);
	is_int(ask(), HOOK_VETO, "which was so for that reason");
	(void)hooks_ask(hooks, ++epoch);
	hooks_free(hooks);
	hooks = NULL;
	uv_run(&loop, UV_RUN_DEFAULT);
	ok(true, "ended while something ran");
	clear("before-promote");
}

int
main(void)
{
	signal(SIGPIPE, SIG_IGN);
	log_init("hooks_test", LOG_LEVEL_ERROR);
	if (mkdtemp(root) == NULL) {
		printf("Bail out! %s\n", root);
		return 1;
	}
	uv_loop_init(&loop);
	local.loop = &loop;
	snprintf(local.conf.cluster, sizeof(local.conf.cluster), "sales");
	snprintf(local.conf.node, sizeof(local.conf.node), "n2");
	snprintf(local.conf.file, sizeof(local.conf.file), "/etc/f.conf");
	hooks = hooks_new(&local);
	test_off();
	test_order();
	test_veto();
	test_deadline();
	test_events();
	test_ahead();
	test_directory();
	uv_loop_close(&loop);
	if (rmdir(root) != 0)
		printf("# %s is not empty\n", root);
	return done_testing();
}
