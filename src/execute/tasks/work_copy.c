/*
 * work_copy.c - before and after a copy of a data directory, on a real host.
 *
 * A marker outside PGDATA stands from before the first byte until the copy is
 * whole, so that a half copy is never started and only our own is removed.
 * What a member's directory held is set aside once, where that can be done.
 * Else the copy is fetched into a stage, see stage.h: then the marker is that
 * of a rewind, which is come to its end, or forgotten, in the same way.
 * Whatever is left of an earlier copy need not be sent again.
 */
#include "execute/work_copy.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/fail.h"
#include "lib/log.h"
#include "postgres/postgres_host_files.h"
#include "postgres/postgres_others.h"
#include "postgres/postgres_stage.h"
#include "postgres/stage.h"
#include "postgres/tablespaces.h"
#include "work_host_files.h"
#include "work_internal.h"

/* In the marker: what DIR.SUFFIX holds was there before, and comes back. */
#define ASIDE_LINE	"before it: "
#define HALF_LINE	"a copy of ours is being made\n"

#define ASIDE		"before-reclone"

/* ---- before: the directory must be empty, or a half copy of ours ---- */

/* The line of the marker that names what was set aside, without its end. */
static int
read_aside(const struct postgres *pg, char *suffix, size_t size, char *errmsg)
{
	char text[256];
	const char *at;

	suffix[0] = '\0';
	if (marker_read(pg, MARKER_CLONE, text, sizeof(text), errmsg) != 0)
		return -1;
	at = strstr(text, ASIDE_LINE);
	if (at != NULL)
		snprintf(suffix, size, "%.*s", (int)strcspn(at +
		    strlen(ASIDE_LINE), "\n"), at + strlen(ASIDE_LINE));
	return 0;
}

static int
write_marker(const struct postgres *pg, const char *first, const char *suffix,
    char *errmsg)
{
	char text[256];

	snprintf(text, sizeof(text), "%s%s%s%s", first, suffix[0] != '\0' ?
	    ASIDE_LINE : "", suffix, suffix[0] != '\0' ? "\n" : "");
	return marker_write(pg, MARKER_CLONE, text, errmsg);
}

/* Comes to the end of what was fetched whole: 1, or 0 where there is none. */
static int
place_stage(const struct postgres *pg, char *errmsg)
{
	int whole = stage_is_whole(pg->data_dir, errmsg);

	if (whole == 1 && stage_put_in_place(pg->data_dir, NULL, NULL,
	    errmsg) != 0)
		return -1;
	return whole;
}

/* What is there is made like the source, instead of being removed. */
static int
go_on_with(const struct postgres *pg, struct clone_work *clone, char *errmsg)
{
	clone->delta = true;
	return postgres_check_stopped(pg, errmsg);
}

/* One that never got so far is begun as any other, from any source. */
static bool
is_worth_it(const struct postgres *pg, const struct clone_work *clone)
{
	char path[CONF_PATH_MAX + 8];

	snprintf(path, sizeof(path), "%s/base", pg->data_dir);
	return !clone->send_all && access(path, F_OK) == 0;
}

/* Another directory of this database system may have much of the copy. */
static void
note_like(const struct postgres *pg, struct clone_work *clone,
    const char *suffix)
{
	struct postgres other = *pg;
	struct postgres_control control;
	char errmsg[ERRMSG_MAX];

	if (clone->send_all || snprintf(other.data_dir, sizeof(other.data_dir),
	    "%s.%s", pg->data_dir, suffix) >= (int)sizeof(other.data_dir) ||
	    postgres_read_control(&other, &control, errmsg) != 0 ||
	    control.system_identifier != clone->system_identifier)
		return;
	clone->delta = true;
	memcpy(clone->like, other.data_dir, sizeof(clone->like));
}

/* Without the host's files it is no data directory that may be started. */
static int
remove_old(const struct postgres *pg, char *errmsg)
{
	if (postgres_check_removable(pg, errmsg) != 0 ||
	    host_files_note(pg, NULL, errmsg) != 0 ||
	    write_marker(pg, HALF_LINE, "", errmsg) != 0 ||
	    host_files_take(pg, true, errmsg) != 0)
		return -1;
	return postgres_remove_data(pg, errmsg);
}

/*
 * A member's own directory, which leads nowhere: the first one is kept, what
 * cannot be set aside is written over once all of the copy is here.
 */
static int
clear_away(const struct postgres *pg, struct clone_work *clone, char *errmsg)
{
	if (!clone->aside || !postgres_may_set_aside(pg, ASIDE, errmsg) ||
	    host_files_note(pg, ASIDE, errmsg) != 0 ||
	    postgres_set_aside(pg, ASIDE, errmsg) != 0) {
		if (errmsg[0] != '\0')
			log_info("clone", "the old data directory is not "
			    "kept: %s", errmsg);
		errmsg[0] = '\0';
		return is_worth_it(pg, clone) ? go_on_with(pg, clone, errmsg) :
		    remove_old(pg, errmsg);
	}
	log_warning("clone", "the old data directory is kept as \"%s."
	    ASIDE "\"", pg->data_dir);
	return host_files_take(pg, false, errmsg);
}

/* Has this job set aside a cluster that nobody has used?  It has the name that
 * an old data directory gets here, too. */
static bool
is_unused(const struct postgres *pg, uint32_t job_id)
{
	char text[32], errmsg[ERRMSG_MAX];

	return marker_read(pg, MARKER_UNUSED, text, sizeof(text),
	    errmsg) == 0 && strtoul(text, NULL, 10) == job_id;
}

/* Of a newcomer: only on the word of the operator. */
static int
clear_for_job(const struct postgres *pg, struct clone_work *clone, char *errmsg)
{
	snprintf(clone->suffix, sizeof(clone->suffix), "before-clone-%u",
	    clone->job_id);
	if (clone->replace && !postgres_is_empty(pg->data_dir)) {
		if (postgres_set_aside(pg, clone->suffix, errmsg) != 0)
			return -1;
		note_like(pg, clone, clone->suffix);
		return 0;
	}
	/* What stood there comes back when this copy comes to nothing. */
	if (!is_unused(pg, clone->job_id))
		clone->suffix[0] = '\0';
	if (postgres_is_empty(pg->data_dir))
		return 0;
	snprintf(errmsg, ERRMSG_MAX, "data directory \"%s\" is not "
	    "empty", pg->data_dir);
	return -1;
}

/* A copy of ours, and what it had put into its tablespaces. */
static int
remove_copy(const struct postgres *pg, unsigned major, char *errmsg)
{
	struct postgres copy = *pg;
	char text[PLACES_SIZE] = "";
	char name[PLACE_NAME_MAX], path[CONF_PATH_MAX];
	const char *rest = text;
	int noted;

	/* Before PG_VERSION is there nobody else knows. */
	if (copy.major == 0)
		copy.major = major;
	noted = marker_exists(pg, PLACES_FILE, errmsg);
	if (noted < 0 || (noted == 1 && marker_read(pg, PLACES_FILE, text,
	    sizeof(text), errmsg) != 0))
		return -1;
	while ((rest = places_next(rest, name, path)) != NULL)
		if (strcmp(name, PLACES_WAL) != 0 &&
		    postgres_remove_tablespace(&copy, path, errmsg) != 0)
			return -1;
	return postgres_remove_data(&copy, errmsg);
}

static int
clear(const struct postgres *pg, struct clone_work *clone, bool begun,
    char *errmsg)
{
	char places[MARKER_PATH_MAX];

	if (begun && !clone->whole) {
		if (read_aside(pg, clone->suffix, sizeof(clone->suffix),
		    errmsg) != 0)
			return -1;
		if (clone->suffix[0] != '\0')
			note_like(pg, clone, clone->suffix);
		if (clone->again)
			note_like(pg, clone, ASIDE);
		return is_worth_it(pg, clone) ? go_on_with(pg, clone, errmsg) :
		    remove_copy(pg, clone->major, errmsg);
	}
	if (!clone->again)
		return clear_for_job(pg, clone, errmsg);
	if (postgres_note_places(pg, errmsg) != 0 ||
	    (!postgres_is_empty(pg->data_dir) &&
	    clear_away(pg, clone, errmsg) != 0))
		return -1;
	note_like(pg, clone, ASIDE);
	/* What it has elsewhere is there, whatever became of the rest. */
	marker_path(pg, PLACES_FILE, places);
	if (!clone->send_all && access(places, F_OK) == 0)
		clone->delta = true;
	return 0;
}

/* Into a stage, when a database stands there that is no copy of ours. */
static int
mark_stage(const struct postgres *pg, struct clone_work *clone, char *errmsg)
{
	if (host_files_write_rule(pg, errmsg) != 0 ||
	    marker_write(pg, MARKER_REWIND, STAGE_MARK "\n", errmsg) != 0)
		return -1;
	memcpy(clone->like, pg->data_dir, sizeof(clone->like));
	return postgres_write_passfile(pg, clone->password, errmsg);
}

/*
 * The marker comes after old data were set aside: where it stands, what is in
 * the data directory is taken for a copy of ours and removed.
 */
int
work_prepare_clone(const struct postgres *pg, struct clone_work *clone,
    char *errmsg)
{
	bool is_half;
	int begun;

	if (access(clone->copy_program, X_OK) != 0)
		clone->send_all = true;
	if (postgres_end_copiers(pg, errmsg) != 0)
		return -1;
	postgres_keep_unarchived(pg, &clone->keep);
	begun = marker_exists(pg, MARKER_CLONE, errmsg);
	is_half = begun == 1 && !clone->whole;
	if (begun < 0 || place_stage(pg, errmsg) < 0 ||
	    host_files_take(pg, is_half, errmsg) != 0 ||
	    clear(pg, clone, begun == 1, errmsg) != 0)
		return -1;
	if (begun == 0 && clone->delta && is_worth_it(pg, clone))
		return mark_stage(pg, clone, errmsg);
	if ((clone->again && !is_half &&
	    host_files_note(pg, NULL, errmsg) != 0) ||
	    write_marker(pg, HALF_LINE, clone->suffix, errmsg) != 0 ||
	    host_files_take(pg, true, errmsg) != 0)
		return -1;
	postgres_tidy(pg);
	/* For a clone_command, which is given an empty one. */
	if (mkdir(pg->data_dir, 0700) != 0 && errno != EEXIST)
		return fail(errmsg, "could not create directory \"%s\": %s",
		    pg->data_dir, strerror(errno));
	/* Whatever a rewind had begun here is gone. */
	if (marker_remove(pg, MARKER_REWIND, errmsg) != 0)
		return -1;
	if (clone->args[0] != '\0' && marker_write(pg, MARKER_ARGS, clone->args,
	    errmsg) != 0)
		return -1;
	return postgres_write_passfile(pg, clone->password, errmsg);
}

/* ---- after: identity checked, configuration ours ---- */

/* The host's own configuration may name other files than the copy's did. */
static int
configure(const struct postgres *pg, const struct finish_work *finish,
    char *errmsg)
{
	const int returned = finish->cloned ? host_files_return(pg, errmsg) : 0;
	struct postgres here = *pg;
	char changes[2048];

	if (returned < 0 || (returned == 1 && postgres_locate(&here,
	    &finish->conf, errmsg) != 0))
		return -1;
	host_files_complete(&here);
	if (postgres_set_standby(&here, true, errmsg) != 0 ||
	    work_write_files(&here, &finish->files, errmsg) != 0)
		return -1;
	return postgres_take_over(&here, false, changes, sizeof(changes),
	    errmsg);
}

int
work_finish_copy(const struct postgres *pg, const struct finish_work *finish,
    char *errmsg)
{
	struct postgres_control control;
	char text[64], suffix[64] = "";
	int staged = place_stage(pg, errmsg);

	if (staged < 0 || postgres_read_control(pg, &control, errmsg) != 0)
		return -1;
	if (control.system_identifier != finish->system_identifier)
		return fail(errmsg, "the copy belongs to another database "
		    "system (identifier %llu)",
		    (unsigned long long)control.system_identifier);
	if (configure(pg, finish, errmsg) != 0)
		return -1;
	/* The clone's own marker goes when the member is one for good. */
	if (finish->cloned) {
		snprintf(text, sizeof(text), CLONE_WHOLE "%u\n",
		    finish->files.self_incarnation);
		if ((staged == 0 && read_aside(pg, suffix, sizeof(suffix),
		    errmsg) != 0) || write_marker(pg, text, suffix,
		    errmsg) != 0 || host_files_forget(pg, errmsg) != 0)
			return -1;
	}
	return marker_remove(pg, MARKER_REWIND, errmsg);
}

int
work_end_clone(const struct postgres *pg, const struct end_work *end,
    char *errmsg)
{
	char suffix[64];

	if (!end->keep && (read_aside(pg, suffix, sizeof(suffix),
	    errmsg) != 0 || remove_copy(pg, end->major, errmsg) != 0 ||
	    (suffix[0] != '\0' && postgres_put_back(pg, suffix, errmsg) != 0)))
		return -1;
	return marker_remove(pg, MARKER_CLONE, errmsg);
}
