/*
 * clone_options.c - how a copy is to be made, out of a job's arguments.
 */
#include "execute/clone_options.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "core/texts.h"
#include "core/typed.h"
#include "lib/fail.h"
#include "lib/json_text.h"

#define RATE_MIN_KB	32ul		/* of pg_basebackup itself */
#define RATE_MAX_KB	1048576ul

/* "32M", "512k", "512" (kB).  0 = is none. */
static unsigned long
parse_rate(const char *text)
{
	int64_t bytes;

	if (typed_size(text, 1024, &bytes) != 0 ||
	    bytes / 1024 < (int64_t)RATE_MIN_KB ||
	    bytes / 1024 > (int64_t)RATE_MAX_KB)
		return 0;
	return (unsigned long)(bytes / 1024);
}

void
clone_options_read(const char *args, struct clone_options *options)
{
	json_t *object = json_loads(args, 0, NULL);
	const json_t *copy = json_object_get(object, "copy");
	json_int_t port = json_number_of(copy, "tunnel_port");

	memset(options, 0, sizeof(*options));
	options->replace = json_flag(object, "replace");
	options->adopt = json_flag(object, "adopt");
	snprintf(options->copy.wal_dir, sizeof(options->copy.wal_dir), "%s",
	    json_text(copy, "wal_dir"));
	(void)json_dumpb(json_object_get(copy, "tablespaces"),
	    options->copy.tablespaces, JOB_ARGS_MAX, JSON_COMPACT);
	options->copy.max_rate_kb = (unsigned)parse_rate(json_text(copy,
	    "max_rate"));
	snprintf(options->copy.compress, sizeof(options->copy.compress),
	    "%s", json_text(copy, "compress"));
	snprintf(options->source, sizeof(options->source), "%s",
	    json_text(copy, "source"));
	options->tunnel_port = port > 0 && port <= UINT16_MAX ?
	    (uint16_t)port : 0;
	options->verify = json_flag(copy, "verify");
	json_decref(object);
}

static int
check_path(const char *what, const char *path, char *errmsg)
{
	if (path[0] == '/' && strlen(path) < CONF_PATH_MAX)
		return 0;
	return fail(errmsg, "%s \"%.200s\" is %s", what, path,
	    path[0] == '/' ? "too long" : "not an absolute path");
}

int
clone_options_check(const json_t *copy, char *errmsg)
{
	static const char *const compress[] = { "", "none", "gzip", "zstd" };
	static const char *const via[] = { "", "direct", "ssh" };
	const json_t *tablespaces = json_object_get(copy, "tablespaces");
	const char *text, *old;
	json_t *new;

	text = json_text(copy, "wal_dir");
	if (text[0] != '\0' && check_path("--wal-dir", text, errmsg) != 0)
		return -1;
	json_object_foreach((json_t *)(uintptr_t)tablespaces, old, new)
		if (check_path("tablespace", old, errmsg) != 0 ||
		    check_path("tablespace", json_is_string(new) ?
		    json_string_value(new) : "", errmsg) != 0)
			return -1;
	text = json_text(copy, "max_rate");
	if (text[0] != '\0' && parse_rate(text) == 0)
		snprintf(errmsg, ERRMSG_MAX, "--max-rate must be between 32k "
		    "and 1024M per second, not \"%.64s\"", text);
	else if (!text_is_among(text = json_text(copy, "compress"), compress,
	    COUNT_OF(compress)))
		snprintf(errmsg, ERRMSG_MAX, "--compress must be zstd, gzip or "
		    "none, not \"%.64s\"", text);
	else if (!text_is_among(text = json_text(copy, "via"), via,
	    COUNT_OF(via)))
		snprintf(errmsg, ERRMSG_MAX, "--via must be direct or ssh, not "
		    "\"%.64s\"", text);
	else
		return 0;
	return -1;
}
