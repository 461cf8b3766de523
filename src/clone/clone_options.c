/*
 * clone_options.c - how a copy is to be made, out of a job's arguments.
 */
#include "clone/clone_options.h"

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
	json_auto_t *object = json_loads(args, 0, NULL);
	const struct clone_job job = clone_job_read(object);
	const struct clone_copy copy = clone_copy_read(job.copy);

	memset(options, 0, sizeof(*options));
	options->replace = job.replace;
	options->adopt = job.adopt;
	snprintf(options->copy.wal_dir, sizeof(options->copy.wal_dir), "%s",
	    copy.wal_dir);
	(void)json_dumpb(copy.tablespaces, options->copy.tablespaces,
	    JOB_ARGS_MAX, JSON_COMPACT);
	options->copy.max_rate_kb = (unsigned)parse_rate(copy.max_rate);
	snprintf(options->copy.compress, sizeof(options->copy.compress),
	    "%s", copy.compress);
	snprintf(options->source, sizeof(options->source), "%s",
	    copy.source != NULL ? copy.source : "");
	options->tunnel_port = copy.tunnel_port > 0 &&
	    copy.tunnel_port <= UINT16_MAX ? (uint16_t)copy.tunnel_port : 0;
	options->verify = copy.verify;
	if (copy.from_backup)
		options->backup = BACKUP_ASKED;
	else if (copy.source != NULL)
		options->backup = BACKUP_DECLINED;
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
clone_options_check(const struct clone_copy *copy, char *errmsg)
{
	static const char *const compress[] = { "", "none", "gzip", "zstd" };
	static const char *const via[] = { "", "direct", "ssh" };
	const char *old;
	json_t *new;

	if (copy->wal_dir[0] != '\0' &&
	    check_path("--wal-dir", copy->wal_dir, errmsg) != 0)
		return -1;
	json_object_foreach(copy->tablespaces, old, new)
		if (check_path("tablespace", old, errmsg) != 0 ||
		    check_path("tablespace", json_text(copy->tablespaces, old),
		    errmsg) != 0)
			return -1;
	if (copy->max_rate[0] != '\0' && parse_rate(copy->max_rate) == 0)
		return fail(errmsg, "--max-rate must be between 32k and 1024M "
		    "per second, not \"%.64s\"", copy->max_rate);
	if (!text_is_among(copy->compress, compress, COUNT_OF(compress)))
		return fail(errmsg, "--compress must be zstd, gzip or none, not "
		    "\"%.64s\"", copy->compress);
	if (!text_is_among(copy->via, via, COUNT_OF(via)))
		return fail(errmsg, "--via must be direct or ssh, not "
		    "\"%.64s\"", copy->via);
	return 0;
}
