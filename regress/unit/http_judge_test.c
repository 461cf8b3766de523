/*
 * http_judge_test.c - what each health path answers to each kind of node.
 */
#include "web/http.h"

#include <string.h>

#include "tap.h"

static char why[TEXT_MAX_LEN + 1];
static const struct http_query nothing;

enum kind { DEAD, PRIMARY, FENCING, GATED_PRIMARY, SYNC_STANDBY,
	ASYNC_STANDBY, ALONE, GATED_STANDBY, KINDS };
static const char *const kind_names[KINDS] = { "no PostgreSQL",
	"a primary", "a primary whose lease nobody renews",
	"a primary behind the restart gate", "a synchronous standby",
	"another standby", "a standby that does not stream",
	"a standby behind the restart gate" };

static struct http_facts
facts_of(enum kind kind)
{
	struct http_facts f;

	memset(&f, 0, sizeof(f));
	f.looping = true;
	f.running = kind != DEAD;
	f.primary = kind == PRIMARY || kind == FENCING ||
	    kind == GATED_PRIMARY;
	f.green = kind == PRIMARY || kind == GATED_PRIMARY;
	f.gated = kind == GATED_PRIMARY || kind == GATED_STANDBY;
	f.standby = kind >= SYNC_STANDBY;
	f.streaming = f.standby && kind != ALONE;
	f.synchronous = kind == SYNC_STANDBY;
	f.lag_known = f.standby;
	f.max_lag_bytes = 1048576;
	return f;
}

/* As a table a reader can check: one letter a kind, Y = 200. */
static const struct { const char *path, *answers; } table[] = {
	{ "/primary",		".Y......" },
	{ "/",			".Y......" },
	{ "/leader",		".Y......" },
	{ "/master",		".Y......" },
	{ "/read-write",	".Y......" },
	{ "/replica",		"....YYY." },
	{ "/standby",		"....YYY." },
	{ "/sync",		"....Y..." },
	{ "/synchronous",	"....Y..." },
	{ "/quorum",		"....Y..." },
	{ "/async",		".....YY." },
	{ "/asynchronous",	".....YY." },
	{ "/read-only",		".Y..YYY." },
	{ "/read-only-sync",	".Y..Y..." },
	{ "/read-only-quorum",	".Y..Y..." },
	{ "/standby-leader",	"........" },
	{ "/standby_leader",	"........" },
	{ "/health",		".YYYYYYY" },
	{ "/patroni",		"YYYYYYYY" },
	{ "/liveness",		"YYYYYYYY" },
	{ "/readiness",		".Y..YY.." },
};

static void
test_table(void)
{
	size_t i, found = 0;
	int kind, p;

	for (i = 0; i < sizeof(table) / sizeof(table[0]); i++)
		for (kind = 0; kind < KINDS; kind++) {
			struct http_facts f = facts_of((enum kind)kind);
			int want = table[i].answers[kind] == 'Y' ? 200 : 503;
			int got = http_judge(&f, http_path_of(table[i].path),
			    &nothing, why);

			ok(got == want && why[0] != '\0', "%s of %s: %d, %s",
			    table[i].path, kind_names[kind], got, why);
		}
	for (p = 0; p < HTTP_PATH_COUNT; p++)
		for (i = 0; i < sizeof(table) / sizeof(table[0]); i++)
			found += strcmp(table[i].path, http_path_name(
			    (enum http_path)p)) == 0;
	is_int(found, HTTP_PATH_COUNT, "every path stands in the table");
}

static void
test_paths(void)
{
	static const char *const none[] = { "", "primary", "/primar",
		"/primary/", "/lea", "/leader /master", " /leader",
		"/nonsense", "//" };
	size_t i;

	for (i = 0; i < sizeof(none) / sizeof(none[0]); i++)
		is_int(http_path_of(none[i]), HTTP_PATH_COUNT, none[i]);
}

static int
lag_of(const struct http_facts *f, enum http_path path, const char *lag)
{
	const struct http_query query = { .lag = lag };

	return http_judge(f, path, &query, why);
}

static void
test_lag(void)
{
	const struct http_query streams = { .replication_state =
	    "streaming" };
	struct http_facts f = facts_of(ASYNC_STANDBY);

	is_int(http_judge(&f, HTTP_REPLICA, &streams, why), 200,
	    "replication_state=streaming");
	f.lag_known = false;
	is_int(lag_of(&f, HTTP_REPLICA, "1MB"), 503,
	    "a lag that is not known is too much");
	is_int(lag_of(&f, HTTP_READINESS, NULL), 503, "  also to be ready");
	f.lag_known = true;
	f.lag_bytes = 1048576;
	is_int(lag_of(&f, HTTP_REPLICA, "1MB"), 200, "just enough");
	is_int(lag_of(&f, HTTP_READ_ONLY, "1048575"), 503,
	    "one byte too much");
	is_text(why, "the standby is 1048576 bytes behind, and the limit is "
	    "1048575", "says so");
	is_int(lag_of(&f, HTTP_ASYNC, "0"), 503, "none allowed");
	is_int(lag_of(&f, HTTP_REPLICA, "ten"), 400, "no size");
	f = facts_of(ALONE);
	is_int(http_judge(&f, HTTP_REPLICA, &streams, why), 503,
	    "one that does not stream, for who wants that");
	f = facts_of(PRIMARY);
	is_int(lag_of(&f, HTTP_READ_ONLY, "0"), 200, "a primary has no lag");
	f = facts_of(DEAD);
	f.looping = false;
	is_int(lag_of(&f, HTTP_LIVENESS, NULL), 503,
	    "a loop that does not turn");
}

/* Readers would see what is long over. */
static void
test_stale(void)
{
	struct http_facts f = facts_of(ASYNC_STANDBY);

	f.paused = true;
	is_int(http_judge(&f, HTTP_REPLICA, &nothing, why), 503,
	    "replay paused");
	f = facts_of(ASYNC_STANDBY);
	f.delayed = true;
	is_int(http_judge(&f, HTTP_REPLICA, &nothing, why), 503, "delayed");
	f = facts_of(ASYNC_STANDBY);
	f.astray = true;
	is_int(http_judge(&f, HTTP_READ_ONLY, &nothing, why), 503,
	    "it does not follow the primary that there is");
	is_int(http_judge(&f, HTTP_HEALTH, &nothing, why), 200,
	    "but it lives");
}

static void
test_wrong_answers(void)
{
	static const enum http_path reading[] = { HTTP_REPLICA, HTTP_SYNC,
		HTTP_READ_ONLY, HTTP_READ_ONLY_SYNC, HTTP_READINESS };
	struct http_facts f = facts_of(SYNC_STANDBY);

	f.unreadable = "it has corrupt pages";
	for (size_t i = 0; i < sizeof(reading) / sizeof(reading[0]); i++)
		is_int(http_judge(&f, reading[i], &nothing, why), 503,
		    http_path_name(reading[i]));
	is_int(http_judge(&f, HTTP_HEALTH, &nothing, why), 200, "it lives");
	f = facts_of(ASYNC_STANDBY);
	f.unchecked = true;
	is_int(http_judge(&f, HTTP_ASYNC, &nothing, why), 503,
	    "readers wait for the check of the collations");
	f = facts_of(PRIMARY);
	f.unreadable = "it has corrupt pages";
	is_int(http_judge(&f, HTTP_READ_ONLY, &nothing, why), 200,
	    "a primary that is alone keeps its readers");
	f.followed = true;
	is_int(http_judge(&f, HTTP_READ_ONLY, &nothing, why), 503,
	    "but leaves them to a standby");
	is_int(http_judge(&f, HTTP_PRIMARY, &nothing, why), 200,
	    "and keeps its writers");
}

/* Ready is who has caught up, as far as it is asked for. */
static void
test_readiness(void)
{
	struct http_query query = { .mode = "apply" };
	struct http_facts f = facts_of(SYNC_STANDBY);

	f.lag_bytes = 1048577;
	is_int(lag_of(&f, HTTP_READINESS, NULL), 503,
	    "further behind than max_lag_bytes");
	is_text(why, "the standby is 1048577 bytes behind, and the limit is "
	    "1048576", "  says so");
	is_int(lag_of(&f, HTTP_READINESS, "2 mb"), 200, "but not than asked");
	is_int(lag_of(&f, HTTP_READINESS, "x"), 400, "no size");
	is_int(http_judge(&f, HTTP_READINESS, &query, why), 503,
	    "mode=apply: the same");
	query.mode = "write";
	is_int(http_judge(&f, HTTP_READINESS, &query, why), 200,
	    "mode=write: it has received all");
	f.write_lag_bytes = 1048577;
	is_int(http_judge(&f, HTTP_READINESS, &query, why), 503, "or not");
	query.mode = "read";
	is_int(http_judge(&f, HTTP_READINESS, &query, why), 400, "no mode");
	is_int(lag_of(&f, HTTP_REPLICA, NULL), 200,
	    "readers are served behind any lag they do not forbid");
}

static int
tag_of(const struct http_facts *f, enum http_path path, const char *name,
    const char *value)
{
	const struct http_query query = { .tag_count = 2, .tags = {
	    { "az", "a" }, { name, value } } };

	return http_judge(f, path, &query, why);
}

static void
test_tags(void)
{
	struct http_facts f = facts_of(SYNC_STANDBY);

	strcpy(f.tags, "az=a, region = eu west,clonefrom, nosync=on");
	is_int(tag_of(&f, HTTP_REPLICA, "region", "eu west"), 200,
	    "a tag that it has");
	is_int(tag_of(&f, HTTP_REPLICA, "clonefrom", "true"), 200,
	    "a name alone is true");
	is_int(tag_of(&f, HTTP_REPLICA, "nosync", "true"), 200, "so is on");
	is_int(tag_of(&f, HTTP_REPLICA, "region", "eu"), 503, "another value");
	is_text(why, "this node's tag region is not \"eu\"", "  says so");
	is_int(tag_of(&f, HTTP_SYNC, "regio", "eu west"), 503, "no such tag");
	is_int(tag_of(&f, HTTP_READ_ONLY, "", ""), 503, "nor an empty one");
	f = facts_of(PRIMARY);
	is_int(tag_of(&f, HTTP_READ_ONLY, "region", "eu"), 503,
	    "a primary among readers has to have it");
	is_int(tag_of(&f, HTTP_PRIMARY, "region", "eu"), 200,
	    "who asks for the primary gets it");
	f = facts_of(SYNC_STANDBY);
	strcpy(f.tags, "noloadbalance");
	is_int(lag_of(&f, HTTP_REPLICA, NULL), 503, "noloadbalance");
	is_int(lag_of(&f, HTTP_READINESS, NULL), 200, "  is ready");
	strcpy(f.tags, "noloadbalance=false");
	is_int(lag_of(&f, HTTP_REPLICA, NULL), 200, "not noloadbalance");
}

int
main(void)
{
	test_table();
	test_paths();
	test_lag();
	test_stale();
	test_wrong_answers();
	test_readiness();
	test_tags();
	return done_testing();
}
