/*
 * http_fuzz.c - what a stranger asks of the health checks.
 *
 * Two bytes of facts, then the path up to a "?", then the value of lag.  No
 * answer but those that failoverd(8) lists, and 200 on /primary only from a
 * primary that may have clients.
 */
#include "web/http.h"

#include <stdlib.h>
#include <string.h>

#include "../../src/web/http_haproxy.h"
#include "fuzz.h"
#include "core/typed.h"

static void
check_size(const char *text)
{
	int64_t size;

	if (typed_size(text, 1, &size) != 0)
		assert(size == 0);
	assert(size >= 0);
	(void)http_has_tag(text, "region", "eu");
	if (http_haproxy_knows(text, "n1"))
		assert(strstr(text, "n1") != NULL);
}

static void
check_answer(const struct http_facts *f, enum http_path path,
    const char *max_lag)
{
	const struct http_query query = { .lag = max_lag,
		.replication_state = max_lag };
	const struct http_query lag = { .lag = max_lag };
	char why[TEXT_MAX_LEN + 1] = "";
	int code = http_judge(f, path, &query, why);
	int64_t size;

	assert(code == 200 || code == 503 || code == 400 || code == 404);
	assert(why[0] != '\0' && strlen(why) <= TEXT_MAX_LEN);
	code = http_judge(f, path, &lag, why);

	assert(code == 200 || code == 503 || code == 400 || code == 404);
	assert(why[0] != '\0' && strlen(why) <= TEXT_MAX_LEN);
	assert((code == 404) == (path == HTTP_PATH_COUNT &&
	    f->running));
	if (code == 400)
		assert(max_lag != NULL &&
		    typed_size(max_lag, 1, &size) == -1);
	if (code != 200 || path == HTTP_LIVENESS || path == HTTP_HEALTH ||
	    path == HTTP_PATRONI)
		return;
	assert(f->running && !f->gated);
	if (path == HTTP_PRIMARY)
		assert(f->primary && f->green);
	if (f->primary)
		assert(f->green);
	else
		assert(f->standby);
	if (path == HTTP_SYNC || (path == HTTP_READINESS && !f->primary))
		assert(f->streaming);
	assert(path != HTTP_STANDBY_LEADER);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct http_facts facts = { .running = true };
	char *path, *max_lag;
	enum http_path which;

	if (size < 2)
		return -1;
	facts.running = (data[0] & 1) != 0;
	facts.primary = (data[0] & 2) != 0;
	facts.green = (data[0] & 4) != 0;
	facts.gated = (data[0] & 8) != 0;
	facts.standby = !facts.primary && (data[0] & 16) != 0;
	facts.streaming = (data[0] & 32) != 0;
	facts.synchronous = (data[0] & 64) != 0;
	facts.looping = (data[0] & 128) != 0;
	facts.lag_known = (data[1] & 1) != 0;
	facts.lag_bytes = (uint64_t)data[1] << (data[1] & 31);
	path = malloc(size - 1);
	assert(path != NULL);
	memcpy(path, data + 2, size - 2);
	path[size - 2] = '\0';
	max_lag = strchr(path, '?');
	if (max_lag != NULL) {
		*max_lag++ = '\0';
		check_size(max_lag);
	}
	which = http_path_of(path);
	assert(which <= HTTP_PATH_COUNT);
	if (which != HTTP_PATH_COUNT)
		assert(path[0] == '/' && http_path_name(which)[0] == '/');
	check_answer(&facts, which, max_lag);
	free(path);
	return 0;
}
