/*
 * copy.c - creates, starts, stops and removes a restored copy.
 *
 * Each request can be repeated after an interruption.  An incomplete copy is
 * restored again from the start.
 */
#include "copy.h"

#include <string.h>

#include "catalog.h"
#include "core/shorten.h"
#include "core/texts.h"
#include "lib/marker.h"
#include "upgrade/upgrade_programs.h"

void
copy_note(struct restored_copy *copy, const char *format, ...)
{
	char text[ERRMSG_MAX];

	SHORTEN_ARGUMENTS(text, sizeof(text), format);
	text_join(copy->notes, sizeof(copy->notes), "; ", "%s", text);
	run_progress(copy->run, "%s", text);
}

int
copy_create(struct restored_copy *copy, const char *marker, const char *dir,
    int64_t bytes)
{
	struct backup_run *run = copy->run;
	const char *const make[] = { "mkdir", "-p", "--", dir, NULL };

	if (restored_discard(&run->pg, marker, run->errmsg) != 0 ||
	    copy_check_directory(run, dir, bytes) != 0 ||
	    restored_init(&run->pg, dir, copy->place.timeline, &copy->place,
		run->errmsg) != 0 ||
	    restored_mark(&copy->place, marker, run->errmsg) != 0)
		return -1;
	return program_run(run, make, NULL) == 0 ? 0 : -1;
}

int
copy_restore(struct restored_copy *copy, struct pgbackrest *repo, json_t *plan)
{
	struct backup_run *run = copy->run;
	char warning[ERRMSG_MAX];

	if (copy_fetch(copy, repo, plan) != 0)
		return -1;
	if (restore_plan_read(plan).damaged)
		copy_note(copy,
		    "backup %s has corrupt pages, and no intact backup can be "
		    "restored to the requested point",
		    restore_plan_read(plan).label);
	if (restore_plan_read(plan).missing_wal[0] != '\0')
		copy_note(copy, MISSING_WAL_FORMAT,
		    restore_plan_read(plan).missing_wal);
	if (warnings_summary(run, warning)[0] != '\0')
		copy_note(copy, "%s", warning);
	/* Only the restored files show which PostgreSQL version is needed. */
	if (!copy->beside &&
	    postgres_locate(&copy->place.pg, &run->conf, run->errmsg) != 0)
		return -1;
	if (plan_complete(repo, plan) != 0)
		return -1;
	run_progress(run, "replaying the WAL written since the backup");
	return copy_recover(copy, repo, plan);
}

static void
init_copy(struct backup_run *run, struct restored_copy *copy)
{
	*copy = (struct restored_copy){ .run = run,
		.port = RESTORED_PORT,
		.beside = true,
		.keeps_wal = true };
	copy->place.timeline = (uint32_t)run->request.timeline;
}

/* A backup from before a change of version needs that version's programs. */
static int
choose_programs(struct restored_copy *copy)
{
	struct backup_run *run = copy->run;
	unsigned major = (unsigned)restore_plan_read(run->request.plan).major;
	char version[32];

	/* Without a data directory, the newest programs have been chosen. */
	if (major == 0 && run->pg.major == 0) {
		major = (unsigned)json_number_of(run->cluster, "major");
		copy->place.pg.major = major;
		if (postgres_program_version(run->pg.bin_dir, version,
			run->errmsg) == major)
			return 0;
	}
	if (major == 0)
		return 0;
	copy->place.pg.major = major;
	postgres_session_export(major, SESSION_PROGRAM);
	if (upgrade_find_programs(&run->pg, major, copy->place.pg.bin_dir))
		return 0;
	return fail(run->errmsg,
	    "the backup is of PostgreSQL %u, whose programs are not installed "
	    "on %s",
	    major, run->conf.node);
}

json_t *
verb_make(struct backup_run *run)
{
	json_t *plan = run->request.plan;
	char text[LSN_TEXT_MAX];
	struct pgbackrest repo;
	struct restored_copy copy;
	uint32_t parent;
	lsn_t fork;

	init_copy(run, &copy);
	if (pgbackrest_open(run, (size_t)restore_plan_read(plan).number,
		&repo) != 0 ||
	    copy_create(&copy, MARKER_RESTORE_COPY,
		restore_location_read(plan).dir,
		restore_plan_read(plan).bytes) != 0 ||
	    choose_programs(&copy) != 0)
		return NULL;
	repo.database = restore_plan_read(plan).database;
	repo.data_dir = copy.place.pg.data_dir;
	if (copy_restore(&copy, &repo, plan) != 0 ||
	    postgres_timeline_begin(&copy.place.pg, copy.place.timeline,
		&parent, &fork, run->errmsg) != 0 ||
	    copy_inspect(&copy) != 0)
		return NULL;
	return backup_result_json(&(struct backup_result){
	    .parent = { true, parent },
	    .fork = lsn_format(fork, text),
	    .text = copy.notes });
}

static int
find_copy(struct backup_run *run, struct restored_copy *copy)
{
	int found;

	init_copy(run, copy);
	found = restored_find(&run->pg, MARKER_RESTORE_COPY, &copy->place,
	    run->errmsg);
	if (found == 1 && copy->place.timeline == run->request.timeline)
		return choose_programs(copy);
	return found < 0 ? -1 :
			   fail(run->errmsg,
			       "the restored copy no longer "
			       "exists on %s",
			       run->conf.node);
}

json_t *
verb_open(struct backup_run *run)
{
	struct restored_copy copy;

	return find_copy(run, &copy) == 0 && copy_start(&copy) == 0 ?
	    json_object() :
	    NULL;
}

/*
 * A crashed copy is started first, because it must end with a shutdown
 * checkpoint.
 */
json_t *
verb_close(struct backup_run *run)
{
	struct restored_copy copy;

	return find_copy(run, &copy) == 0 && copy_start(&copy) == 0 &&
		copy_stop(&copy) == 0 ?
	    json_object() :
	    NULL;
}

json_t *
verb_discard(struct backup_run *run)
{
	return restored_discard(&run->pg,
		   strcmp(run->request.marker, MARKER_RESTORE_TEST) == 0 ?
		       MARKER_RESTORE_TEST :
		       MARKER_RESTORE_COPY,
		   run->errmsg) == 0 ?
	    json_object() :
	    NULL;
}
