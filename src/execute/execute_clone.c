/*
 * execute_clone.c - copying a data directory, of a newcomer and of a member
 * that cannot come back otherwise.
 *
 * A marker outside PGDATA stands from before the first byte until the copy is
 * whole, so that a half copy is never started and only our own is removed.
 * What a member's directory held is set aside once, where that can be done.
 * Else the copy is fetched into a stage, see stage.h: then the marker is that
 * of a rewind, which is come to its end, or forgotten, in the same way.
 * Whatever is left of an earlier copy need not be sent again.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "execute_internal.h"
#include "file.h"
#include "log.h"
#include "password.h"
#include "postgres_others.h"
#include "postgres_stage.h"
#include "progress.h"
#include "provision.h"
#include "stage.h"
#include "tablespaces.h"

#define SLOT_WAIT_MS	15000	/* the source makes slot and hba line first */
#define TUNNEL_WAIT_MS	60000	/* a new coordinator makes another tunnel */
#define COPY_ATTEMPTS	3
/*
 * So many times clone_timeout may a source be silent, and twice as long before
 * the first byte: it has to write a checkpoint.  That one goes on when the copy
 * is ended, so that the next has less to wait for.
 */
#define COPY_SILENCES	5
/* Below markers: the arguments of the job, for the next copy. */
#define PLACES_ASKED	"copy"

/* In the marker: what DIR.SUFFIX holds was there before, and comes back. */
#define ASIDE_LINE	"before it: "

#define ASIDE		"before-reclone"

enum clone_step {
	CLONE_BEGIN,
	CLONE_COPY,
	CLONE_COPYING,
	CLONE_VERIFY,
	CLONE_VERIFYING,
	CLONE_FINISH,
	CLONE_DONE
};

void
execute_marker_path(const struct execute *ex, const char *what, char *path,
    size_t size)
{
	char name[64];

	snprintf(name, sizeof(name), "markers/%s", what);
	conf_state_path(&ex->local->conf, path, size, name);
}

int
execute_write_marker(const char *path, const char *text, char *errmsg)
{
	char directory[CONF_PATH_MAX + 64];

	snprintf(directory, sizeof(directory), "%s", path);
	*strrchr(directory, '/') = '\0';
	if (mkdir(directory, 0700) == 0) {
		if (file_sync_parent(directory, errmsg) != 0)
			return -1;
	} else if (errno != EEXIST) {
		snprintf(errmsg, ERRMSG_MAX, "could not create "
		    "directory \"%s\": %s", directory, strerror(errno));
		return -1;
	}
	return file_write_text(path, text, errmsg);
}

int
execute_make_marker(struct work *work, const char *text)
{
	return execute_write_marker(work->path, text, work->errmsg);
}

int
execute_remove_marker(struct work *work)
{
	if (unlink(work->path) == 0 || errno == ENOENT)
		return 0;
	snprintf(work->errmsg, ERRMSG_MAX, "could not remove \"%s\": %s",
	    work->path, strerror(errno));
	return -1;
}

void
clone_forget(struct execute *ex)
{
	child_free(ex->clone.child);
	memset(&ex->clone, 0, sizeof(ex->clone));
}

/*
 * The copy under way leaves the data directory alone: that is the other one
 * which may have some of it.
 */
static bool
is_staged(const struct execute *ex)
{
	return strcmp(ex->clone.like, ex->server->pg.data_dir) == 0;
}

void
clone_interrupt(struct execute *ex)
{
	if (!ex->rewinding) {
		/* Whatever comes now looks at what it has left. */
		if (is_staged(ex))
			ex->rewind.judged = false;
		clone_forget(ex);
	} else if (!ex->rewind_copies || ex->local->leaving ||
	    ex->order.kind != ORDER_FOLLOW ||
	    ex->order.source_id != ex->clone.source_id) {
		log_info("rejoin", "pg_rewind is ended, and has changed "
		    "nothing");
		child_stop(ex->clone.child);
	}
}

/* A member's own copy is tried again, ever more slowly; a job's is not. */
static void
give_up(struct execute *ex)
{
	struct clone_run *run = &ex->clone;

	if (ex->order.kind == ORDER_CLONE)
		return;
	if (run->tries < 6)
		run->tries++;
	run->attempt = 0;
	run->step = CLONE_BEGIN;
	run->retry_at = monotime_add_ms(ex->local->now, 1000 << run->tries);
}

static void
fail(struct execute *ex, const char *what, const char *detail)
{
	execute_result(ex, ORDER_FAILED, "%.60s: %.180s", what, detail);
	give_up(ex);
}

/*
 * With two data nodes the old data may be all that there is when the source is
 * lost, and so they are there until the copy needs it no more.
 */
static bool
may_be_last(const struct execute *ex)
{
	return state_data_members(&ex->local->state) <= 2;
}

/* ---- before: the directory must be empty, or a half copy of ours ---- */

/* The line of the marker that names what was set aside, without its end. */
static int
read_aside(struct work *work)
{
	char text[256];
	const char *at;

	work->slot[0] = '\0';
	if (file_read_text(work->path, text, sizeof(text), work->errmsg) != 0)
		return -1;
	at = strstr(text, ASIDE_LINE);
	if (at != NULL)
		snprintf(work->slot, sizeof(work->slot), "%.*s",
		    (int)strcspn(at + strlen(ASIDE_LINE), "\n"),
		    at + strlen(ASIDE_LINE));
	return 0;
}

static int
write_marker(struct work *work, const char *first)
{
	char text[256];

	snprintf(text, sizeof(text), "%s%s%s%s", first,
	    work->slot[0] != '\0' ? ASIDE_LINE : "", work->slot,
	    work->slot[0] != '\0' ? "\n" : "");
	return execute_make_marker(work, text);
}

/* What is there is made like the source, instead of being removed. */
static int
go_on_with(struct work *work)
{
	work->delta = true;
	return postgres_check_stopped(&work->pg, work->errmsg);
}

/* One that never got so far is begun as any other, from any source. */
static bool
is_worth_it(const struct work *work)
{
	char path[CONF_PATH_MAX + 8];

	snprintf(path, sizeof(path), "%s/base", work->pg.data_dir);
	return !work->send_all && access(path, F_OK) == 0;
}

/* Another directory of this database system may have much of the copy. */
static void
note_like(struct work *work, const char *suffix)
{
	struct postgres other = work->pg;
	struct postgres_control control;
	char errmsg[ERRMSG_MAX];

	if (work->send_all || snprintf(other.data_dir,
	    sizeof(other.data_dir), "%s.%s", work->pg.data_dir, suffix) >=
	    (int)sizeof(other.data_dir) || postgres_read_control(&other,
	    &control, errmsg) != 0 ||
	    control.system_identifier != work->system_identifier)
		return;
	work->delta = true;
	memcpy(work->like, other.data_dir, sizeof(work->like));
}

/*
 * A member's own directory, which leads nowhere: the first one is kept, what
 * cannot be set aside is written over once all of the copy is here.
 */
static int
clear_away(struct work *work)
{
	if (!work->aside || !postgres_may_set_aside(&work->pg, ASIDE,
	    work->errmsg) ||
	    postgres_set_aside(&work->pg, ASIDE, work->errmsg) != 0) {
		if (work->errmsg[0] != '\0')
			log_info("clone", "the old data directory is not "
			    "kept: %s", work->errmsg);
		work->errmsg[0] = '\0';
		return is_worth_it(work) ? go_on_with(work) :
		    postgres_remove_data(&work->pg, work->errmsg);
	}
	log_warning("clone", "the old data directory is kept as \"%s."
	    ASIDE "\"", work->pg.data_dir);
	return 0;
}

/* Of a newcomer: only on the word of the operator. */
static int
clear_for_job(struct work *work)
{
	if (work->replace && !postgres_is_empty(work->pg.data_dir)) {
		if (postgres_set_aside(&work->pg, work->slot,
		    work->errmsg) != 0)
			return -1;
		note_like(work, work->slot);
		return 0;
	}
	/* What stood there comes back when this copy comes to nothing. */
	if (!work->unused)
		work->slot[0] = '\0';
	if (postgres_is_empty(work->pg.data_dir))
		return 0;
	snprintf(work->errmsg, ERRMSG_MAX, "data directory \"%s\" is not "
	    "empty", work->pg.data_dir);
	return -1;
}

/* A copy of ours, and what it had put into its tablespaces. */
static int
remove_copy(struct work *work)
{
	char file[CONF_PATH_MAX + 64], text[PLACES_SIZE] = "";
	char name[PLACE_NAME_MAX], path[CONF_PATH_MAX];
	const char *rest = text;
	int noted;

	snprintf(file, sizeof(file), "%s/markers/" PLACES_FILE,
	    work->pg.state_dir);
	/* Before PG_VERSION is there nobody else knows. */
	if (work->pg.major == 0)
		work->pg.major = work->major;
	noted = file_exists(file, work->errmsg);
	if (noted < 0 || (noted == 1 && file_read_text(file, text,
	    sizeof(text), work->errmsg) != 0))
		return -1;
	while ((rest = places_next(rest, name, path)) != NULL)
		if (strcmp(name, PLACES_WAL) != 0 &&
		    postgres_remove_tablespace(&work->pg, path,
		    work->errmsg) != 0)
			return -1;
	return postgres_remove_data(&work->pg, work->errmsg);
}

static int
clear(struct work *work)
{
	char places[CONF_PATH_MAX + 64];
	int begun = file_exists(work->path, work->errmsg);

	if (begun < 0)
		return -1;
	if (begun == 1 && !work->whole) {
		if (read_aside(work) != 0)
			return -1;
		if (work->slot[0] != '\0')
			note_like(work, work->slot);
		if (work->again)
			note_like(work, ASIDE);
		return is_worth_it(work) ? go_on_with(work) :
		    remove_copy(work);
	}
	if (!work->again)
		return clear_for_job(work);
	work->slot[0] = '\0';
	if (postgres_note_places(&work->pg, work->errmsg) != 0 ||
	    (!postgres_is_empty(work->pg.data_dir) && clear_away(work) != 0))
		return -1;
	note_like(work, ASIDE);
	/* What it has elsewhere is there, whatever became of the rest. */
	snprintf(places, sizeof(places), "%s/markers/" PLACES_FILE,
	    work->pg.state_dir);
	if (!work->send_all && access(places, F_OK) == 0)
		work->delta = true;
	return 0;
}

/* Into a stage, when a database stands there that is no copy of ours. */
static int
mark_stage(struct work *work)
{
	char path[CONF_PATH_MAX + 64];

	memcpy(path, work->path, sizeof(path));
	memcpy(work->path, work->rewind_marker, sizeof(path));
	if (execute_make_marker(work, STAGE_MARK "\n") != 0)
		return -1;
	memcpy(work->path, path, sizeof(path));
	memcpy(work->like, work->pg.data_dir, sizeof(work->like));
	return postgres_write_passfile(&work->pg, work->password,
	    work->errmsg);
}

/*
 * The marker comes after old data were set aside: where it stands, what is in
 * the data directory is taken for a copy of ours and removed.
 */
static int
prepare_run(struct work *work)
{
	int begun, whole;

	if (postgres_end_copiers(&work->pg, work->errmsg) != 0)
		return -1;
	begun = file_exists(work->path, work->errmsg);
	whole = begun < 0 ? -1 : stage_is_whole(work->pg.data_dir,
	    work->errmsg);
	if (whole < 0 || (whole == 1 && stage_put_in_place(work->pg.data_dir,
	    NULL, NULL, work->errmsg) != 0) || clear(work) != 0)
		return -1;
	if (begun == 0 && work->delta && is_worth_it(work))
		return mark_stage(work);
	if (write_marker(work, "a copy of ours is being made\n") != 0)
		return -1;
	postgres_tidy(&work->pg);
	/* For a clone_command, which is given an empty one. */
	if (mkdir(work->pg.data_dir, 0700) != 0 && errno != EEXIST) {
		snprintf(work->errmsg, ERRMSG_MAX, "could not create "
		    "directory \"%s\": %s", work->pg.data_dir,
		    strerror(errno));
		return -1;
	}
	/* Whatever a rewind had begun here is gone. */
	if (unlink(work->rewind_marker) != 0 && errno != ENOENT) {
		snprintf(work->errmsg, ERRMSG_MAX, "could not remove "
		    "\"%s\": %s", work->rewind_marker, strerror(errno));
		return -1;
	}
	if (work->args[0] != '\0' && file_write_text(work->args_path,
	    work->args, work->errmsg) != 0)
		return -1;
	return postgres_write_passfile(&work->pg, work->password,
	    work->errmsg);
}

static void
prepare_done(struct work *work)
{
	work->ex->markers_known = false;
	if (work->result != 0) {
		fail(work->ex, "clone", work->errmsg);
		return;
	}
	work->ex->rewind.errors = 0;
	/* The marker of a stage is that of this copy. */
	work->ex->rewind.judged = true;
	work->ex->rewind.changed = false;
	work->ex->clone.delta = work->delta;
	memcpy(work->ex->clone.like, work->like, sizeof(work->like));
	work->ex->clone.step = CLONE_COPY;
}

/*
 * Of the job; a member that is copied again keeps its places, which is all
 * that still counts of the job that has made it.
 */
static void
read_options(struct execute *ex)
{
	struct clone_options *options = &ex->clone.options;
	const struct job *job = state_job(&ex->local->state,
	    ex->order.job_id);
	char path[CONF_PATH_MAX + 64], args[JOB_ARGS_MAX + 1];
	char errmsg[ERRMSG_MAX];

	if (ex->order.kind == ORDER_CLONE) {
		clone_options_read(job != NULL ? job->args : "", options);
		return;
	}
	execute_marker_path(ex, PLACES_ASKED, path, sizeof(path));
	if (file_read_text(path, args, sizeof(args), errmsg) != 0)
		args[0] = '\0';
	clone_options_read(args, options);
	options->source[0] = '\0';
	options->tunnel_port = 0;
	options->replace = options->adopt = false;
}

/* Has this job set aside a cluster that nobody has used?  It has the name that
 * an old data directory gets here, too. */
static bool
is_unused(const struct execute *ex)
{
	char path[CONF_PATH_MAX + 64], text[32], errmsg[ERRMSG_MAX];

	execute_marker_path(ex, "unused", path, sizeof(path));
	return ex->order.kind == ORDER_CLONE && access(path, F_OK) == 0 &&
	    file_read_text(path, text, sizeof(text), errmsg) == 0 &&
	    strtoul(text, NULL, 10) == ex->order.job_id;
}

static void
prepare(struct execute *ex)
{
	const struct job *job;
	struct work *work;
	char errmsg[ERRMSG_MAX], password[64];

	/* The coordinator brings it over the link; without it we wait. */
	if (password_read(&ex->local->conf, password, sizeof(password),
	    errmsg) != 0) {
		execute_result(ex, ORDER_RUNNING,
		    "waiting for the replication password");
		return;
	}
	work = execute_work_new(ex);
	if (work == NULL)
		return;
	memcpy(work->password, password, sizeof(password));
	work->major = ex->local->state.pg_major;
	work->replace = ex->clone.options.replace;
	work->unused = is_unused(ex);
	snprintf(work->slot, sizeof(work->slot), "before-clone-%u",
	    ex->order.job_id);
	work->again = ex->order.kind != ORDER_CLONE;
	work->system_identifier = ex->local->state.system_identifier;
	/* There is a manifest only of what is sent as a whole, and a backup is
	 * put into an empty place. */
	work->send_all = ex->clone.whole || ex->clone.options.verify ||
	    backup_is_wanted(ex) ||
	    access(ex->server->copy_program, X_OK) != 0;
	job = state_job(&ex->local->state, ex->order.job_id);
	if (!work->again && job != NULL)
		snprintf(work->args, sizeof(work->args), "%s", job->args);
	execute_marker_path(ex, PLACES_ASKED, work->args_path,
	    sizeof(work->args_path));
	work->whole = work->again && ex->clone_marker && !ex->clone_half;
	/* Half rewound, by an older program, it is of no use to anybody. */
	work->aside = work->again && !may_be_last(ex) &&
	    !(ex->rewind_marker && ex->rewind.changed);
	execute_marker_path(ex, "rewind", work->rewind_marker,
	    sizeof(work->rewind_marker));
	execute_marker_path(ex, "clone", work->path, sizeof(work->path));
	execute_work(work, "clone: prepare", prepare_run, prepare_done);
}

/* ---- the copy ---- */

/* Every second: for the report, and not for the log. */
static void
say_progress(struct execute *ex)
{
	char text[PROGRESS_TEXT_MAX];

	snprintf(ex->message, sizeof(ex->message), "copying from %s: %s",
	    state_name(ex->clone.source_id, &ex->local->state),
	    progress_format(ex->clone.done_bytes, ex->clone.total_bytes,
	    monotime_diff_ms(monotime_now(), ex->clone.copying_since), text));
	local_ask_turn(ex->local, TURN_REPORT);
}

/* The first error is the cause; what follows is what became of it. */
static void
note_error(struct execute *ex, const char *line)
{
	const char *at = strstr(line, "error: ");

	if (at != NULL && ex->clone.error[0] == '\0')
		snprintf(ex->clone.error, sizeof(ex->clone.error), "%s",
		    at + strlen("error: "));
}

static void
copy_line(void *arg, const char *line, bool is_error)
{
	struct execute *ex = arg;
	uint64_t done, total;

	ex->clone.heard = monotime_now();
	if (strstr(line, PROGRESS_SYNCING) != NULL)
		ex->clone.syncing = true;
	if (postgres_parse_progress(line, &done, &total)) {
		ex->clone.done_bytes = done;
		ex->clone.total_bytes = total;
		if (done != 0)
			say_progress(ex);
	} else if (is_error) {
		log_info("clone", "%s: %s", ex->clone.delta ? "failover-copy" :
		    "pg_basebackup", line);
		note_error(ex, line);
	}
}

/*
 * Another source, or the same once more, helps against all but a full disk.
 * Who has asked for a backup has a reason not to burden the primary.
 */
static bool
may_try_again(const struct execute *ex, const char *error)
{
	return ex->clone.attempt + 1 < COPY_ATTEMPTS &&
	    (!ex->clone.from_backup || ex->order.kind != ORDER_CLONE) &&
	    strstr(error, strerror(ENOSPC)) == NULL;
}

/* Whoever has to open the way to the source may be at it. */
static bool
is_early(const struct clone_run *clone, monotime_t now)
{
	return clone->done_bytes == 0 && monotime_diff_ms(now, clone->begun) <
	    (clone->options.tunnel_port != 0 ? TUNNEL_WAIT_MS : SLOT_WAIT_MS);
}

static const char *
source_name(const struct execute *ex)
{
	return ex->clone.from_backup ? "the backup" : state_name(
	    ex->clone.source_id, &ex->local->state);
}

/*
 * Words of a source that has refused this node name the address that it saw,
 * which may be another one on the way: the agent there is to be told.
 */
static void
note_refusal(struct execute *ex, const char *node, const char *words)
{
	struct origin *seen = &ex->server->refused_from;
	const char *at = strstr(words, " host \"");

	if (at == NULL || strstr(words, "pg_hba.conf") == NULL)
		return;
	at += strlen(" host \"");
	snprintf(seen->number, sizeof(seen->number), "%.*s",
	    (int)strcspn(at, "\""), at);
	snprintf(seen->node, sizeof(seen->node), "%s",
	    origin_is_number(seen->number) ? node : "");
}

static void
copy_failed(struct execute *ex, const struct child_result *result)
{
	struct clone_run *clone = &ex->clone;
	const char *error = clone->error[0] != '\0' ? clone->error :
	    result->error;

	if (!clone->from_backup && is_early(clone, ex->local->now)) {
		clone->refused++;
		log_info("clone", "not yet: %s", error);
		note_refusal(ex, source_name(ex), error);
	} else if (may_try_again(ex, error)) {
		clone->attempt++;
		clone->whole = clone->delta && (clone->done_bytes == 0 ||
		    clone->attempt + 1 == COPY_ATTEMPTS) && !(is_staged(ex) &&
		    may_be_last(ex));
		if (clone->done_bytes != 0)
			clone->begun = ex->local->now;
		log_warning("clone", "the copy from %s broke off: %s; it is "
		    "begun again%s", source_name(ex), error,
		    clone->from_backup ? ", from the primary" : "");
	} else {
		execute_result(ex, ORDER_FAILED, "the copy from %s broke "
		    "off: %.180s", source_name(ex), error);
		/* The old data are in the way of it. */
		clone->whole = is_staged(ex) && !may_be_last(ex);
		give_up(ex);
		return;
	}
	clone->retry_at = monotime_add_ms(ex->local->now, 500);
	clone->done_bytes = clone->total_bytes = 0;
	clone->step = CLONE_BEGIN;
	execute_again(ex, 500);
}

int64_t
clone_silence_ms(const struct execute *ex)
{
	return ex->local->state.settings.clone_timeout_ms * COPY_SILENCES;
}

/*
 * A source that hangs keeps its connection open, and whoever copies from it
 * would wait for ever.
 */
static void
watch_copy(struct execute *ex)
{
	struct clone_run *clone = &ex->clone;
	int64_t limit_ms = clone_silence_ms(ex) *
	    (clone->done_bytes == 0 ? 2 : 1);

	if (clone->from_backup || clone->syncing || monotime_diff_ms(
	    ex->local->now, clone->heard) < limit_ms)
		return;
	snprintf(clone->error, sizeof(clone->error), "it has sent nothing for "
	    "%lld s", (long long)limit_ms / 1000);
	clone->heard = ex->local->now;
	child_stop(clone->child);
}

static void
copy_done(void *arg, const struct child_result *result)
{
	struct execute *ex = arg;

	child_free(ex->clone.child);
	ex->clone.child = NULL;
	ex->busy = NULL;
	ex->local->now = monotime_now();
	if (!result->ok) {
		copy_failed(ex, result);
		return;
	}
	/* A backup has been checked by whoever keeps it, and what differed
	 * page by page. */
	ex->clone.step = ex->clone.from_backup || ex->clone.delta ?
	    CLONE_FINISH : CLONE_VERIFY;
	execute_again(ex, 0);
}

/*
 * The one that was asked for; after that has failed, or when it is no member
 * any more, the primary.
 */
static const struct member *
choose_source(const struct execute *ex)
{
	const struct state *state = &ex->local->state;
	const struct member *named = state_member_named(state,
	    ex->clone.options.source);

	if (ex->clone.attempt == 0 && !ex->clone.delta && named != NULL &&
	    named->has_data &&
	    named->phase == MEMBER_READY && !named->leaving)
		return named;
	return state_member(state, ex->order.source_id);
}

static bool
address_of(struct execute *ex, const struct member *source, char *host,
    size_t host_size, char *port, size_t port_size)
{
	char errmsg[ERRMSG_MAX];

	if (source == NULL || conf_split_address(source->pg_address, "5432",
	    host, host_size, port, port_size, errmsg) != 0) {
		fail(ex, "clone", "the source has no address");
		return false;
	}
	return true;
}

bool
clone_source(struct execute *ex, char *host, size_t host_size, char *port,
    size_t port_size)
{
	return address_of(ex, state_member(&ex->local->state,
	    ex->order.source_id), host, host_size, port, port_size);
}

bool
clone_start_child(struct execute *ex, child_line_fn *line,
    child_done_fn *done)
{
	struct child_spec spec = { 0 };
	char errmsg[ERRMSG_MAX];

	spec.argv = ex->clone.spec.args.argv;
	spec.env = ex->clone.spec.env;
	/* A line a second, for days. */
	spec.output_max = SIZE_MAX;
	spec.line = line;
	spec.done = done;
	spec.arg = ex;
	ex->clone.child = child_start(ex->local->loop, &spec, errmsg);
	if (ex->clone.child == NULL)
		fail(ex, "clone", errmsg);
	return ex->clone.child != NULL;
}

static void
copy(struct execute *ex)
{
	struct clone_run *clone = &ex->clone;
	struct postgres_copy *how = &clone->options.copy;
	const struct member *source = choose_source(ex);
	char host[ADDRESS_MAX_LEN + 1], port[16], slot[80];
	char places[CONF_PATH_MAX + 64], errmsg[ERRMSG_MAX];

	clone->from_backup = backup_is_wanted(ex);
	if (clone->from_backup) {
		if (backup_begin(ex, copy_done, errmsg) != 0)
			fail(ex, "clone", errmsg);
		else
			clone->step = CLONE_COPYING;
		return;
	}
	if (!address_of(ex, source, host, sizeof(host), port,
	    sizeof(port)))
		return;
	if (clone->options.tunnel_port != 0) {
		snprintf(host, sizeof(host), "127.0.0.1");
		snprintf(port, sizeof(port), "%u", clone->options.tunnel_port +
		    clone->refused % PROVISION_TUNNEL_PORTS);
	}
	/* What is needed later the primary keeps: of a standby's WAL only
	 * that of the copy itself. */
	slot[0] = '\0';
	if (source->id == ex->order.source_id)
		postgres_slot_name(ex->local->conf.node, slot, sizeof(slot));
	how->host = host;
	how->port = port;
	how->slot = slot;
	execute_marker_path(ex, PLACES_FILE, places, sizeof(places));
	how->places = access(places, F_OK) == 0 ? places : "";
	if ((clone->delta ? postgres_delta_child(&ex->server->pg,
	    ex->server->copy_program, how, clone->like[0] != '\0' &&
	    !is_staged(ex) ? clone->like : NULL, &clone->spec, errmsg) :
	    postgres_basebackup_child(&ex->server->pg, ex->server->copy_program,
	    how, &clone->spec, errmsg)) != 0 || (is_staged(ex) &&
	    postgres_stage_copy(&clone->spec, errmsg) != 0)) {
		fail(ex, "clone", errmsg);
		return;
	}
	clone->error[0] = '\0';
	clone->source_id = source->id;
	clone->copying_since = clone->heard = ex->local->now;
	clone->syncing = false;
	if (!clone_start_child(ex, copy_line, copy_done))
		return;
	clone->step = CLONE_COPYING;
	execute_result(ex, ORDER_RUNNING, "copying from %s",
	    state_name(clone->source_id, &ex->local->state));
}

/* ---- the copy against its manifest ---- */

static void
verify_line(void *arg, const char *line, bool is_error)
{
	struct execute *ex = arg;

	(void)is_error;
	log_info("clone", "pg_verifybackup: %s", line);
	note_error(ex, line);
}

static void
verified(void *arg, const struct child_result *result)
{
	struct execute *ex = arg;

	child_free(ex->clone.child);
	ex->clone.child = NULL;
	ex->busy = NULL;
	ex->local->now = monotime_now();
	if (!result->ok) {
		fail(ex, "the copy is not as its manifest says",
		    ex->clone.error[0] != '\0' ? ex->clone.error :
		    result->error);
		return;
	}
	ex->clone.step = CLONE_FINISH;
	execute_again(ex, 0);
}

static void
verify(struct execute *ex)
{
	char errmsg[ERRMSG_MAX];

	ex->clone.error[0] = '\0';
	if (postgres_verify_child(&ex->server->pg, ex->clone.options.verify,
	    &ex->clone.spec, errmsg) != 0) {
		fail(ex, "clone", errmsg);
		return;
	}
	if (!clone_start_child(ex, verify_line, verified))
		return;
	ex->clone.step = CLONE_VERIFYING;
	execute_result(ex, ORDER_RUNNING, "copied; checking it against its "
	    "manifest%s", ex->clone.options.verify ? ", every byte" : "");
}

/* ---- after: identity checked, configuration ours, marker gone ---- */

static int
finish_run(struct work *work)
{
	struct postgres_control control;
	char changes[2048], text[64];
	int whole = stage_is_whole(work->pg.data_dir, work->errmsg);

	if (whole < 0 || (whole == 1 && stage_put_in_place(work->pg.data_dir,
	    NULL, NULL, work->errmsg) != 0))
		return -1;
	if (postgres_read_control(&work->pg, &control, work->errmsg) != 0)
		return -1;
	if (control.system_identifier != work->system_identifier) {
		snprintf(work->errmsg, ERRMSG_MAX, "the copy belongs to "
		    "another database system (identifier %llu)",
		    (unsigned long long)control.system_identifier);
		return -1;
	}
	if (postgres_set_standby(&work->pg, true, work->errmsg) != 0)
		return -1;
	if (start_write_files(work) != 0)
		return -1;
	if (postgres_take_over(&work->pg, false, changes, sizeof(changes),
	    work->errmsg) != 0)
		return -1;
	/* The clone's own marker goes when the member is one for good. */
	if (work->keep_marker) {
		snprintf(text, sizeof(text), CLONE_WHOLE "%u\n",
		    work->self_incarnation);
		if (whole == 0 && read_aside(work) != 0)
			return -1;
		if (whole == 1)
			work->slot[0] = '\0';
		if (write_marker(work, text) != 0)
			return -1;
		memcpy(work->path, work->rewind_marker, sizeof(work->path));
	}
	return execute_remove_marker(work);
}

/* What came from a backup may be somebody else's. */
static void
finish_failed(struct execute *ex, const char *error)
{
	struct child_result result = { 0 };

	if (!ex->clone.from_backup || ex->rewinding) {
		fail(ex, "clone", error);
		return;
	}
	snprintf(result.error, sizeof(result.error), "%s", error);
	copy_failed(ex, &result);
}

static void
finish_done(struct work *work)
{
	struct execute *ex = work->ex;

	if (work->result != 0) {
		finish_failed(ex, work->errmsg);
		return;
	}
	guarded_forget_control(ex->server);
	ex->markers_known = false;
	ex->history.known = false;
	relapse_forget(ex);
	ex->clone.step = CLONE_DONE;
	if (ex->order.kind == ORDER_CLONE)
		execute_result(ex, ORDER_DONE, "%s", "");
}

void
clone_finish(struct execute *ex, const char *marker, const char *name)
{
	char errmsg[ERRMSG_MAX];
	struct ssn ssn = ssn_of_standby();
	struct work *work;

	/* Only now is there a version to know, and its configuration. */
	if (postgres_locate(&ex->server->pg, &ex->local->conf, errmsg) != 0) {
		fail(ex, name, errmsg);
		return;
	}
	work = execute_work_new(ex);
	if (work == NULL)
		return;
	start_fill(ex, work, ex->order.upstream_id, &ssn);
	/* Nobody is to go by what the directory was. */
	guarded_forget_control(ex->server);
	execute_marker_path(ex, marker, work->path, sizeof(work->path));
	execute_marker_path(ex, "rewind", work->rewind_marker,
	    sizeof(work->rewind_marker));
	work->keep_marker = ex->clone.step == CLONE_FINISH;
	work->system_identifier = ex->local->state.system_identifier;
	execute_work(work, name, finish_run, finish_done);
}

/* Before a failover came between, or by an earlier agent. */
static bool
is_made(const struct execute *ex)
{
	const struct member *self = state_member(&ex->local->state,
	    local_self(ex->local));

	return ex->order.kind == ORDER_CLONE && ex->clone.step ==
	    CLONE_BEGIN && ex->clone_marker && !ex->clone_half &&
	    self != NULL && ex->cloned == self->incarnation;
}

void
clone_turn(struct execute *ex)
{
	uint64_t index = ex->order.kind == ORDER_CLONE ? ex->order.index :
	    ex->order.reclone;

	if (ex->clone.step == CLONE_DONE && ex->clone.index == index)
		return;
	if (ex->clone.index != index) {
		clone_forget(ex);
		ex->clone.index = index;
		ex->clone.begun = ex->local->now;
		read_options(ex);
	}
	if (monotime_before(ex->local->now, ex->clone.retry_at))
		return;
	if (is_made(ex)) {
		ex->clone.step = CLONE_DONE;
		execute_result(ex, ORDER_DONE, "%s", "");
		return;
	}
	if (ex->clone.options.adopt) {
		adopt_begin(ex);
		return;
	}
	switch (ex->clone.step) {
	case CLONE_BEGIN:
		prepare(ex);
		break;
	case CLONE_COPY:
		copy(ex);
		break;
	case CLONE_COPYING:
		watch_copy(ex);
		break;
	case CLONE_VERIFY:
		verify(ex);
		break;
	case CLONE_FINISH:
		clone_finish(ex, "clone", "clone: finish");
		break;
	default:
		break;
	}
}

/* ---- taking it back, and being done with it ---- */

static int
remove_run(struct work *work)
{
	if (!work->standby) {
		if (read_aside(work) != 0 || remove_copy(work) != 0 ||
		    (work->slot[0] != '\0' && postgres_put_back(&work->pg,
		    work->slot, work->errmsg) != 0))
			return -1;
	}
	return execute_remove_marker(work);
}

static void
remove_done(struct work *work)
{
	if (work->result != 0)
		log_error("clone", "%s", work->errmsg);
	work->ex->markers_known = false;
	guarded_forget_control(work->ex->server);
	guarded_read_control(work->ex->server);
}

void
clone_end(struct execute *ex, bool keep)
{
	struct work *work = execute_work_new(ex);

	if (work == NULL)
		return;
	execute_marker_path(ex, "clone", work->path, sizeof(work->path));
	work->major = ex->local->state.pg_major;
	work->standby = keep;
	execute_work(work, "clone: end", remove_run, remove_done);
}
