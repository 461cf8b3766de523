/*
 * work_rewind.c - prepares and finishes a rewind on a real host.
 *
 * A marker outside PGDATA exists from before any data is fetched until all of
 * it is in place.
 */
#include <string.h>

#include "core/texts.h"
#include "lib/fail.h"
#include "postgres/postgres_obstacles.h"
#include "postgres/stage.h"
#include "work_host_files.h"
#include "work_internal.h"

/* ---- before the rewind: saving the WAL and writing the marker ---- */

/*
 * A rewind takes this node to whatever timeline the source is on, which must be
 * the timeline that the order names.
 */
static int
ask_source(const struct postgres *pg, struct rewind_work *rewind, char *errmsg)
{
	uint32_t timeline;

	if (postgres_source_timeline(pg, rewind->host, rewind->number,
		rewind->port, &timeline, errmsg) != 0) {
		rewind->unasked = true;
		return -1;
	}
	rewind->early = timeline != rewind->timeline;
	return 0;
}

/* A rewind trusts every page that this node's WAL does not mention. */
static int
examine_files(const struct postgres *pg, struct rewind_work *rewind,
    char *errmsg)
{
	struct file_verdict found;

	if (!file_record_examine(pg,
		rewind->has_just_ended ? FILES_SKIP : FILES_EXAMINE, &found))
		return fail(errmsg, "another server has started meanwhile");
	rewind->verdict = found;
	return found.is_unreadable ? fail(errmsg, "%s", found.reason) : 0;
}

int
work_prepare_rewind(const struct postgres *pg, struct rewind_work *rewind,
    char *errmsg)
{
	/* pg_rewind may start the server for crash recovery. */
	postgres_clear_obstacles(pg);
	if (postgres_check_stopped(pg, errmsg) != 0 ||
	    postgres_write_passfile(pg, rewind->password, errmsg) != 0 ||
	    postgres_write_rewind_conf(pg, rewind->restore_command, errmsg) !=
		0)
		return -1;
	if (ask_source(pg, rewind, errmsg) != 0)
		return -1;
	if (rewind->early)
		return 0;
	if (examine_files(pg, rewind, errmsg) != 0 ||
	    host_files_write_rule(pg, errmsg) != 0)
		return -1;
	postgres_keep_unarchived(pg, &rewind->keep);
	if (!rewind->again)
		postgres_keep_wal(pg, &rewind->divergence);
	return marker_write(pg->state_dir, MARKER_REWIND, STAGE_MARK "\n",
	    errmsg);
}

/* ---- after the rewind: installing or discarding the result ---- */

/*
 * Returns true if the data directory is unchanged.  In the marker of an older
 * release, the second line is a fingerprint from before the rewind.
 */
static bool
is_as_before(const struct postgres *pg, const char *marker, char *errmsg)
{
	char look[POSTGRES_LOOK_MAX], others[CONF_PATH_MAX];
	const char *before = strchr(marker, '\n');

	return postgres_look_of(pg, look, others, errmsg) == 0 &&
	    before != NULL && text_starts(before + 1, look) &&
	    strcmp(before + 1 + strlen(look), "\n") == 0;
}

/*
 * Installing the staging area may be interrupted; the next attempt resumes it.
 */
static bool
may_go_on(void *arg)
{
	const struct stage_work *stage = arg;

	return !__atomic_load_n(stage->stop, __ATOMIC_RELAXED);
}

int
work_place_stage(const struct postgres *pg, struct stage_work *stage,
    char *errmsg)
{
	char text[2 * POSTGRES_LOOK_MAX];
	int whole;

	if (postgres_end_copiers(pg, errmsg) != 0 ||
	    marker_read(pg->state_dir, MARKER_REWIND, text, sizeof(text),
		errmsg) != 0)
		return -1;
	whole = stage_is_complete(pg->data_dir, errmsg);
	if (whole < 0)
		return -1;
	stage->whole = whole == 1;
	if (stage->whole)
		return file_record_forget(pg->state_dir, errmsg) != 0 ?
		    -1 :
		    stage_put_in_place(pg->data_dir, may_go_on, stage, errmsg);
	if (strstr(text, STAGE_MARK) == NULL &&
	    !is_as_before(pg, text, errmsg)) {
		stage->changed = true;
		return 0;
	}
	return stage_forget(pg->data_dir, errmsg) != 0 ?
	    -1 :
	    marker_remove(pg->state_dir, MARKER_REWIND, errmsg);
}
