/*
 * clone_options.c - how a copy is to be made, out of a job's arguments.
 */
#include "execute/clone_options.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/mutant.h"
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
	if (json_flag(copy, "from_backup"))
		options->backup = BACKUP_ASKED;
	else if (json_object_get(copy, "source") != NULL)
		options->backup = BACKUP_DECLINED;
	json_decref(object);
}

void
clone_choice_row(const struct member *member, uint32_t incarnation,
    enum backup_choice choice, struct section_row *row)
{
	*row = (struct section_row){ .tag = SECTION_CLONE_SOURCES };
	snprintf(row->key, sizeof(row->key), "%s", member->name);
	snprintf(row->value, sizeof(row->value), "%u %s", incarnation,
	    choice == BACKUP_ASKED ? SOURCE_BACKUP : "auto");
}

enum backup_choice
clone_choice_find(const struct state *state, const struct member *member,
    uint32_t incarnation)
{
	struct section_row row;
	char *word;

	if (!section_find(&state->sections, SECTION_CLONE_SOURCES, member->name,
	    &row) || strtoul(row.value, &word, 10) != incarnation)
		return BACKUP_BY_SETTING;
	return strcmp(word, " " SOURCE_BACKUP) == 0 ? BACKUP_ASKED :
	    BACKUP_DECLINED;
}

/*
 * A restore needs an empty directory, so the setting alone must not cost old
 * data that may be the last.  After an upgrade or an accepted restore, the old
 * files are more use than a backup.  A backup that did not lead to a streaming
 * standby is not tried again within the hour.
 */
bool
clone_tries_repository(const struct state *state, const struct member *self,
    enum backup_choice choice, bool may_be_last)
{
	if (self == NULL || !repository_is_set(state, 0))
		return false;
	if (choice != BACKUP_BY_SETTING)
		return choice == BACKUP_ASKED;
	return state->settings.clone_from_backup &&
	    (!may_be_last || RULE_OFF("restore-spares-last")) &&
	    !state_has_left_behind(state, self) && self->reclone_tries <= 1;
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
