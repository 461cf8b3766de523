/*
 * work_copy.c - prepares and finishes a copy of a data directory on a real
 * host.
 *
 * A marker outside PGDATA exists from before the first byte is copied until the
 * copy is complete.  It ensures that a partial copy is never started, and that
 * only failoverd's own copies are removed.
 *
 * A member's old data directory is set aside the first time, if possible.
 * Otherwise the copy goes to a staging area (see stage.h), which uses the
 * rewind marker and is completed or discarded like a rewind.  Data that an
 * earlier copy left behind is not transferred again.
 */
#include "execute/work_copy.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/log.h"
#include "lib/stop_point.h"
#include "postgres/postgres_host_files.h"
#include "postgres/postgres_others.h"
#include "postgres/private_server.h"
#include "postgres/replay_check.h"
#include "postgres/sql_session.h"
#include "postgres/stage.h"
#include "postgres/tablespaces.h"
#include "work_host_files.h"
#include "work_internal.h"

/*
 * This line of the marker names the SUFFIX of DIR.SUFFIX, which holds the
 * previous data and is moved back if the clone is undone.
 */
#define ASIDE_LINE "before it: "
#define HALF_LINE  "a copy of ours is being made\n"

#define ASIDE "before-reclone"

/* ---- before the copy: clearing the data directory ---- */

/* Reads from the marker the suffix of the directory that was set aside. */
static int
read_aside(const struct postgres *pg, char *suffix, size_t size, char *errmsg)
{
	char text[256];
	const char *at;

	suffix[0] = '\0';
	if (marker_read(pg->state_dir, MARKER_CLONE, text, sizeof(text),
		errmsg) != 0)
		return -1;
	at = strstr(text, ASIDE_LINE);
	if (at != NULL)
		snprintf(suffix, size, "%.*s",
		    (int)strcspn(at + strlen(ASIDE_LINE), "\n"),
		    at + strlen(ASIDE_LINE));
	return 0;
}

static int
write_marker(const struct postgres *pg, const char *first, const char *suffix,
    char *errmsg)
{
	char text[256];

	snprintf(text, sizeof(text), "%s%s%s%s", first,
	    suffix[0] != '\0' ? ASIDE_LINE : "", suffix,
	    suffix[0] != '\0' ? "\n" : "");
	return marker_write(pg->state_dir, MARKER_CLONE, text, errmsg) != 0 ?
	    -1 :
	    file_record_forget(pg->state_dir, errmsg);
}

/*
 * Moves a complete staging area into place.  Returns 1 if there was one, 0 if
 * not, or -1 on error.
 */
static int
place_stage(const struct postgres *pg, char *errmsg)
{
	int whole = stage_is_complete(pg->data_dir, errmsg);

	if (whole == 1 &&
	    (file_record_forget(pg->state_dir, errmsg) != 0 ||
		stage_put_in_place(pg->data_dir, NULL, NULL, errmsg) != 0))
		return -1;
	return whole;
}

/* Keeps the existing data, so that only the differences are copied. */
static int
go_on_with(const struct postgres *pg, struct clone_work *clone, char *errmsg)
{
	clone->delta = true;
	return postgres_check_stopped(pg, errmsg);
}

/*
 * Returns true if the existing data is worth reusing.  A copy that has no base
 * directory yet starts from scratch, and may use any source.
 */
static bool
is_worth_it(const struct postgres *pg, const struct clone_work *clone)
{
	return !clone->send_all &&
	    access(PATH_JOIN(pg->data_dir, "base"), F_OK) == 0;
}

/* Reuses DIR.SUFFIX for a delta copy if it holds the same database system. */
static void
note_like(const struct postgres *pg, struct clone_work *clone,
    const char *suffix)
{
	struct postgres other = *pg;
	struct postgres_control control;
	char errmsg[ERRMSG_MAX];

	if (clone->send_all ||
	    snprintf(other.data_dir, sizeof(other.data_dir), "%s.%s",
		pg->data_dir, suffix) >= (int)sizeof(other.data_dir) ||
	    postgres_read_control(&other, &control, errmsg) != 0 ||
	    control.system_identifier != clone->system_identifier)
		return;
	clone->delta = true;
	memcpy(clone->like, other.data_dir, sizeof(clone->like));
}

/*
 * The marker is written first, because the data directory must not be started
 * once the host's files have been moved out.
 */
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
 * Clears a member's data directory that can no longer follow the primary.  The
 * first such directory is set aside.  One that cannot be set aside is
 * overwritten once the whole copy has arrived.
 */
static int
clear_away(const struct postgres *pg, struct clone_work *clone, char *errmsg)
{
	errmsg[0] = '\0';
	/* A major upgrade has left the tables there for the copy to reuse. */
	if (!clone->aside ||
	    access(PATH_JOIN(pg->data_dir, "global/pg_control.old"), F_OK) ==
		0 ||
	    !postgres_may_set_aside(pg, ASIDE, errmsg) ||
	    host_files_note(pg, ASIDE, errmsg) != 0 ||
	    postgres_set_aside(pg, ASIDE, errmsg) != 0) {
		if (errmsg[0] != '\0')
			log_info("clone",
			    "the old data directory is not kept: %s", errmsg);
		errmsg[0] = '\0';
		return is_worth_it(pg, clone) ? go_on_with(pg, clone, errmsg) :
						remove_old(pg, errmsg);
	}
	log_warning("clone",
	    "the old data directory is kept as \"%s." ASIDE "\"", pg->data_dir);
	return host_files_take(pg, false, errmsg);
}

/*
 * Returns true if this job has already set aside an unused PostgreSQL cluster.
 * That directory has the same suffix that old data would get here.
 */
static bool
is_unused(const struct postgres *pg, uint32_t job_id)
{
	char text[32], errmsg[ERRMSG_MAX];

	return marker_read(pg->state_dir, MARKER_UNUSED, text, sizeof(text),
		   errmsg) == 0 &&
	    strtoul(text, NULL, 10) == job_id;
}

/*
 * A new node's existing data is set aside only if the operator asked for that.
 */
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
	/* Data that was set aside is moved back if this copy fails. */
	if (!is_unused(pg, clone->job_id))
		clone->suffix[0] = '\0';
	if (postgres_is_empty(pg->data_dir))
		return 0;
	return fail(errmsg, "data directory \"%s\" is not empty", pg->data_dir);
}

/* Removes a copy that failoverd made, including its files in tablespaces. */
static int
remove_copy(const struct postgres *pg, unsigned major, char *errmsg)
{
	struct postgres copy = *pg;
	char text[PLACES_SIZE] = "";
	char name[PLACE_NAME_MAX], path[CONF_PATH_MAX];
	const char *rest = text;

	/* The copy may not have a PG_VERSION file yet. */
	if (copy.major == 0)
		copy.major = major;
	if (marker_read(pg->state_dir, MARKER_TABLESPACES, text, sizeof(text),
		errmsg) < 0)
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
	if (begun && !clone->whole) {
		if (read_aside(pg, clone->suffix, sizeof(clone->suffix),
			errmsg) != 0)
			return -1;
		if (clone->suffix[0] != '\0')
			note_like(pg, clone, clone->suffix);
		if (clone->again)
			note_like(pg, clone, ASIDE);
		return is_worth_it(pg, clone) ?
		    go_on_with(pg, clone, errmsg) :
		    remove_copy(pg, clone->major, errmsg);
	}
	if (!clone->again)
		return clear_for_job(pg, clone, errmsg);
	if (postgres_note_places(pg, errmsg) != 0 ||
	    (!postgres_is_empty(pg->data_dir) &&
		clear_away(pg, clone, errmsg) != 0))
		return -1;
	note_like(pg, clone, ASIDE);
	/* Tablespaces outside the data directory still hold reusable data. */
	if (!clone->send_all &&
	    marker_exists(pg->state_dir, MARKER_TABLESPACES, errmsg) == 1)
		clone->delta = true;
	return 0;
}

/*
 * Sends the copy to a staging area, because the data directory holds a database
 * and not a partial copy.
 */
static int
mark_stage(const struct postgres *pg, struct clone_work *clone, char *errmsg)
{
	if (host_files_write_rule(pg, errmsg) != 0 ||
	    marker_write(pg->state_dir, MARKER_REWIND, STAGE_MARK "\n",
		errmsg) != 0)
		return -1;
	memcpy(clone->like, pg->data_dir, sizeof(clone->like));
	return postgres_write_passfile(pg, clone->password, errmsg);
}

/* Programs that do not run are reported by the step that needs them. */
static bool
has_wrong_programs(const struct postgres *pg, struct clone_work *clone)
{
	char version[32], ignored[ERRMSG_MAX];
	const unsigned major = postgres_program_version(pg->bin_dir, version,
	    ignored);

	clone->wrong_major = major != clone->major ? major : 0;
	return clone->wrong_major != 0;
}

/*
 * The marker is written only after old data has been set aside, because while
 * the marker exists the data directory counts as failoverd's copy and may be
 * removed.
 */
int
work_prepare_clone(const struct postgres *pg, struct clone_work *clone,
    char *errmsg)
{
	bool is_half;
	int begun;

	if (clone->checks_programs && has_wrong_programs(pg, clone))
		return fail(errmsg, "the programs are of another version");
	if (clone->source_id != 0 &&
	    !sql_ping(clone->host, clone->port, REPLICATION_ROLE, "3"))
		return fail(errmsg,
		    "the primary does not answer at %s, port %s; the old data "
		    "is unchanged",
		    clone->host, clone->port);
	if (access(clone->copy_program, X_OK) != 0)
		clone->send_all = true;
	if (postgres_end_copiers(pg, errmsg) != 0)
		return -1;
	postgres_keep_unarchived(pg, &clone->keep);
	begun = marker_exists(pg->state_dir, MARKER_CLONE, errmsg);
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
	postgres_remove_lost_found(pg);
	/* clone_command expects an empty directory to exist. */
	if (directory_make(pg->data_dir, 0700, errmsg) != 0)
		return -1;
	/*
	 * No data of an unfinished rewind remains, so remove the rewind marker.
	 */
	if (marker_remove(pg->state_dir, MARKER_REWIND, errmsg) != 0)
		return -1;
	if (clone->args[0] != '\0' &&
	    marker_write(pg->state_dir, MARKER_ARGS, clone->args, errmsg) != 0)
		return -1;
	return postgres_write_passfile(pg, clone->password, errmsg);
}

/* ---- after the copy: checking and configuring it ---- */

/* The host's own configuration may use other file paths than the copied one. */
static int
configure(const struct postgres *pg, const struct finish_work *finish,
    char *errmsg)
{
	const int returned = finish->cloned ? host_files_return(pg, errmsg) : 0;
	struct postgres here = *pg;
	char changes[2048];

	if (returned < 0 ||
	    (returned == 1 &&
		postgres_locate(&here, &finish->conf, errmsg) != 0))
		return -1;
	host_files_complete(&here);
	if (postgres_set_standby(&here, true, errmsg) != 0 ||
	    work_write_files(&here, &finish->files, errmsg) != 0)
		return -1;
	return postgres_take_over(&here, false, changes, sizeof(changes),
	    errmsg);
}

/*
 * The copied files have the source's group access, but PostgreSQL goes by the
 * mode of the data directory, which existed before them.
 */
static void
take_group_access(const struct postgres *pg)
{
	struct stat base, top;

	if (stat(PATH_JOIN(pg->data_dir, "base"), &base) == 0 &&
	    (base.st_mode & 0777) == 0750 && stat(pg->data_dir, &top) == 0 &&
	    (top.st_mode & 0777) == 0700 &&
	    chmod(pg->data_dir, (top.st_mode & S_ISGID) | 0750) == 0)
		log_info("clone",
		    "the data directory allows group access, as the source's "
		    "does");
}

static int
check_new_copy(const struct postgres *pg, struct finish_work *finish,
    const struct postgres_control *control, char *errmsg)
{
	const char *hazard;

	if (replay_check_backup(pg, control, &hazard, errmsg) != 0)
		return -1;
	finish->spoiled = hazard != NULL;
	if (finish->spoiled)
		return fail(errmsg, "the copy is spoiled, because %s", hazard);
	take_group_access(pg);
	return 0;
}

/* The copy is of use without them, and a job tries again later. */
static void
add_checksums(const struct postgres *pg, struct checksum_progress *progress)
{
	char errmsg[ERRMSG_MAX];

	if (file_record_forget(pg->state_dir, errmsg) != 0 ||
	    checksums_add(pg->data_dir, progress, errmsg) != 0)
		log_warning("clone", "could not add data checksums: %s",
		    errmsg);
}

int
work_finish_copy(const struct postgres *pg, struct finish_work *finish,
    char *errmsg)
{
	struct postgres_control control;
	char text[64], suffix[64] = "";
	int staged = place_stage(pg, errmsg);

	if (staged < 0 || postgres_read_control(pg, &control, errmsg) != 0)
		return -1;
	if (control.system_identifier != finish->system_identifier)
		return fail(errmsg,
		    "the copy belongs to another database system (identifier "
		    "%llu)",
		    (unsigned long long)control.system_identifier);
	if ((finish->cloned && staged == 0 &&
		check_new_copy(pg, finish, &control, errmsg) != 0) ||
	    configure(pg, finish, errmsg) != 0)
		return -1;
	if (finish->checksums != NULL && !control.checksums)
		add_checksums(pg, finish->checksums);
	STOP_POINT(pg->state_dir, "copy-configured");
	/* The clone marker stays until the node is a full member. */
	if (finish->cloned) {
		snprintf(text, sizeof(text), CLONE_WHOLE "%u\n",
		    finish->incarnation);
		if ((staged == 0 &&
			read_aside(pg, suffix, sizeof(suffix), errmsg) != 0) ||
		    write_marker(pg, text, suffix, errmsg) != 0 ||
		    marker_remove(pg->state_dir, MARKER_DISKS, errmsg) != 0 ||
		    host_files_forget(pg, errmsg) != 0)
			return -1;
	}
	return marker_remove(pg->state_dir, MARKER_REWIND, errmsg);
}

int
work_end_clone(const struct postgres *pg, const struct end_work *end,
    char *errmsg)
{
	char suffix[64];

	if (!end->keep &&
	    (read_aside(pg, suffix, sizeof(suffix), errmsg) != 0 ||
		remove_copy(pg, end->major, errmsg) != 0 ||
		(suffix[0] != '\0' &&
		    postgres_put_back(pg, suffix, errmsg) != 0)))
		return -1;
	return marker_remove(pg->state_dir, MARKER_CLONE, errmsg);
}
