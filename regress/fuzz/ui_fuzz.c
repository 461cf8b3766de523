/*
 * ui_fuzz.c - fuzzes the untrusted input of the web UI: a Host header, the
 * status of another cluster, and the graph data of another agent.
 *
 * Each input is tried as all three.
 */
#include <stdlib.h>
#include <string.h>

#include "../../src/status/curves.h"
#include "../../src/web/ui_host.h"
#include "../../src/web/ui_line.h"
#include "fuzz.h"

#define NOW INT64_C(30000000)

static void
check_line(const char *text, size_t len)
{
	json_t *line = ui_line_of("a:8008", text, len), *lines = json_array(),
	       *value;
	const char *key;

	assert(json_is_string(json_object_get(line, "health")));
	/*
	 * No value may be an object, because the web UI would treat an object
	 * as HTML attributes.
	 */
	json_object_foreach(line, key, value)
		assert(!json_is_object(value));
	ui_line_insert(lines, line);
	assert(json_array_size(lines) == 1);
	json_decref(lines);
}

static void
check_curves(const char *text, size_t len)
{
	static struct curves curves;
	json_t *other = json_loadb(text, len, 0, NULL);
	size_t i;

	memset(&curves, 0, sizeof(curves));
	curves_merge(&curves, NOW, other);
	for (i = 0; i < CURVE_MINUTES; i++)
		assert(curves.slots[i].minute == 0 ||
		    (curves.slots[i].minute <= NOW &&
			curves.slots[i].minute > NOW - CURVE_MINUTES));
	json_decref(other);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct conf conf = {
		.http_names = "*.example.net, a.example.org"
	};
	static struct state state;
	char *text = calloc(1, size + 1);

	assert(text != NULL);
	if (size > 0)
		memcpy(text, data, size);
	if (ui_host_is_allowed(text, "own", &conf, &state) && text[0] != '[')
		assert(strlen(text) < 5 ||
		    strcmp(text + strlen(text) - 4, ".com") != 0);
	check_line(text, size);
	check_curves(text, size);
	free(text);
	return 0;
}
