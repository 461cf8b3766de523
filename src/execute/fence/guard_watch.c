/*
 * guard_watch.c - the guard as the agent sees it.
 *
 * Attaches to it, hears of its postmaster's death the moment it happens, and
 * kills what is left itself when the guard is the one that died.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "core/gate.h"
#include "core/mutant.h"
#include "execute/lease_client.h"
#include "guard/watchdog.h"
#include "host/postgres_setting.h"
#include "lib/allocate.h"
#include "lib/file.h"
#include "lib/log.h"
#include "lib/path.h"
#include "postgres/postgres_senders.h"
#include "server_tasks.h"

static void
socket_path(const struct server *server, char *path, size_t size)
{
	snprintf(path, size, "%s/guard.sock", server->local->conf.run_dir);
}

bool
guarded_is_running(const struct server *server)
{
	return server->guarded &&
	    server->status.state == GUARD_RUNNING &&
	    server->status.postmaster_pid > 0;
}

bool
guarded_is_held(const struct server *server)
{
	return server->guarded && server->status.state < GUARD_KILLING &&
	    (server->status.features & GUARD_IS_HOLDING) != 0;
}

static enum pg_state
watched_state(const struct server *server)
{
	monotime_t silent = probe_silent_since(server->probe);

	if (!server->watched.known)
		return PG_UNKNOWN;
	if (server->watched.postmaster == 0)
		return PG_STOPPED;
	if (server->looked.pg_role == PG_ROLE_UNKNOWN)
		return PG_STARTING;
	return !monotime_is_never(silent) && monotime_diff_ms(server->local->now,
	    silent) > server->local->state.settings.hang_ms ? PG_HUNG : PG_RUNNING;
}

enum pg_state
guarded_state(const struct server *server)
{
	int64_t hung_ms;

	if (!server->local->conf.has_postgresql)
		return PG_ABSENT;
	if (server->watched.on)
		return watched_state(server);
	if (!server->guarded) {
		if (!server->control_known)
			return PG_UNKNOWN;
		return server->control.exists ? PG_STOPPED : PG_ABSENT;
	}
	switch (server->status.state) {
	case GUARD_STARTING:
		return PG_STARTING;
	case GUARD_RUNNING:
		if (!server->was_answering)
			return probe_is_from_files(server->probe) ? PG_RUNNING :
			    PG_STARTING;
		return pulse_is_hung(server, &hung_ms) ? PG_HUNG : PG_RUNNING;
	default:
		return PG_STOPPING;
	}
}

/* ---- pg_control of a stopped server ---- */

/* One that could not be read is not likely to be whole at once. */
#define CONTROL_AGAIN_MS	1000

static int
control_run(struct task *task)
{
	struct control_work *work = (struct control_work *)task;

	if (postgres_read_control(&work->pg, &work->control, task->errmsg) != 0)
		return -1;
	postgres_read_crash_end(&work->pg, &work->control);
	work->has_verdict = file_record_examine(&work->pg, work->scrutiny,
	    &work->files);
	return 0;
}

bool
guarded_has_just_ended(const struct server *server)
{
	return server->had_answered && monotime_diff_ms(server->local->now,
	    server->gone_at) < JUST_ENDED_MS;
}

void
guarded_take_verdict(struct server *server, const struct file_verdict *verdict)
{
	if (verdict->doubt.kind != DOUBT_NONE &&
	    strcmp(verdict->reason, server->files.reason) != 0)
		log_error("look", "%s", verdict->reason);
	server->files = *verdict;
}

static void
control_done(struct task *task)
{
	struct control_work *work = (struct control_work *)task;
	struct server *server = work->server;

	server->reading_control = false;
	if (work->of != server->control_changes) {
		free(work);
		if (!server->guarded)
			guarded_read_control(server);
		return;
	}
	if (task->result == 0 && !server->guarded) {
		server->control = work->control;
		server->control_known = true;
	} else if (task->result != 0 && strcmp(server->control_error,
	    task->errmsg) != 0)
		log_warning("look", "%s", task->errmsg);
	snprintf(server->control_error,
	    sizeof(server->control_error), "%s", task->result != 0 ?
	    task->errmsg : "");
	if (work->has_verdict && !server->guarded)
		guarded_take_verdict(server, &work->files);
	else if (task->result != 0)
		server->files.is_unreadable = false;
	server->has_examined = work->scrutiny != FILES_SKIP;
	server->control_read = local_clock(server->local);
	server->control_read_ms = monotime_diff_ms(server->control_read,
	    work->begun);
	local_ask_turn(server->local, TURN_REPORT);
	free(work);
}

void
guarded_read_control(struct server *server)
{
	struct control_work *work;

	if (server->reading_control || (server->control_error[0] != '\0' &&
	    monotime_diff_ms(server->local->now, server->control_read) <
	    CONTROL_AGAIN_MS))
		return;
	work = allocate(sizeof(*work));
	work->server = server;
	work->pg = server->pg;
	work->of = server->control_changes;
	work->begun = server->local->now;
	/* The second read after an end is that of an agent which is leaving. */
	work->scrutiny = !guarded_has_just_ended(server) ? FILES_EXAMINE :
	    server->control_known ? FILES_ONLY_RECORD : FILES_SKIP;
	if (local_begin(server->local, &work->task, TASK_READ_CONTROL,
		control_run, control_done))
		server->reading_control = true;
	else
		free(work);
}

/* What is being read at this moment may be what was there before. */
void
guarded_forget_control(struct server *server)
{
	server->control_known = false;
	server->control_changes++;
}

/* ---- hearing the guard ---- */

/* ---- what a kill takes on this host ---- */

#define KILL_TIME_FILE "kill_time"	/* in STATE_DIR, in milliseconds */

static int
kill_time_run(struct task *task)
{
	struct kill_time_work *work = (struct kill_time_work *)task;

	return file_write_text(work->path, work->text, task->errmsg);
}

static void
kill_time_done(struct task *task)
{
	struct kill_time_work *work = (struct kill_time_work *)task;

	work->server->writing_kill_time = false;
	if (task->result != 0)
		log_warning("guard", "%s", task->errmsg);
	free(work);
}

/* Survives the agent, because the next start needs the margin at once. */
static void
keep_kill_time(struct server *server)
{
	struct kill_time_work *work;

	if (server->writing_kill_time)
		return;
	work = allocate(sizeof(*work));
	work->server = server;
	path_format(work->path, "%s/%s",
	    server->local->conf.state_dir, KILL_TIME_FILE);
	snprintf(work->text, sizeof(work->text), "%u\n", server->kill_ms);
	server->writing_kill_time = local_begin(server->local, &work->task,
	    TASK_KEEP_KILL_TIME, kill_time_run, kill_time_done);
	if (!server->writing_kill_time)
		free(work);
}

static int
recall_run(struct task *task)
{
	struct kill_time_work *work = (struct kill_time_work *)task;

	return file_read_text(work->path, work->text, sizeof(work->text),
	    task->errmsg);
}

void
guarded_recall_kill_time(struct server *server)
{
	struct world *world = server->local->world;
	struct kill_time_work work = {
		.task = { .kind = TASK_RECALL_KILL_TIME, .run = recall_run }
	};

	path_format(work.path, "%s/%s",
	    server->local->conf.state_dir, KILL_TIME_FILE);
	if (world->perform(world, &work.task) == 0)
		server->kill_ms = (uint32_t)strtoul(work.text, NULL, 10);
}

/*
 * Only a kill was measured: a stop that was asked for waits for PostgreSQL.
 * One slow kill is forgotten after a few that were quick.
 */
static void
measure_kill(struct server *server)
{
	uint32_t took_ms = server->status.kill_ms, before = server->kill_ms;

	if (server->status.reason != GUARD_REASON_ORDERED &&
	    server->status.reason != GUARD_REASON_DEADLINE &&
	    server->status.reason != GUARD_REASON_STANDBY_SIGNAL)
		return;
	server->kill_ms = took_ms > before / 2 ? took_ms : before / 2;
	log_info("guard",
	    "killing PostgreSQL took %u ms; future kills start %u ms before "
	    "the lease expires",
	    took_ms, fence_margin_ms(server->lease));
	if (3 * (uint64_t)server->kill_ms > fence_margin_ms(server->lease))
		log_warning("guard", "a lease of %lld ms is too short to kill "
		    "PostgreSQL in time on this host; increase the lease with "
		    "\"failoverctl config set lease\"",
		    (long long)server->local->state.settings.lease_ms);
	if (server->kill_ms != before)
		keep_kill_time(server);
}

/*
 * A primary that was stopped for a job keeps its lease until the seal.  If the
 * job was abandoned during the shutdown, the primary needs the lease to restart.
 */
static bool
keeps_lease(const struct server *server)
{
	return server->status.reason == GUARD_REASON_STOPPED &&
	    (server->order->kind == ORDER_STOP ||
	    (server->order->kind == ORDER_PRIMARY && server->stops_for_job &&
	    !server->local->leaving && !RULE_OFF("abandoned-stop-restarts")) ||
	    server->callbacks->restarts(server->execute));
}

/* Every process of the cluster is gone. */
static void
none_left(struct server *server)
{
	uint64_t epoch = server->armed ? server->armed_epoch : 0;

	log_info("guard", "PostgreSQL is gone, no process left (%s)",
	    guard_reason_name(server->status.reason));
	server->gone_at = server->local->now;
	server->died = server->status.reason != GUARD_REASON_STOPPED &&
	    server->status.reason != GUARD_REASON_ORDERED;
	server->was_stopped = server->status.reason == GUARD_REASON_STOPPED;
	measure_kill(server);
	server->local->world->detach_guard(
	    server->local->world, &server->guard);
	server->guarded = false;
	if (server->status.reason == GUARD_REASON_EXITED)
		server->callbacks->exited(server->execute,
		    server->was_answering);
	server->had_answered = server->was_answering;
	server->was_answering = server->has_examined = false;
	guarded_forget_control(server);
	run_seal_forget(&server->seal);
	run_promote_forget(&server->promote);
	server->callbacks->gone(server->execute);
	server_look(server);
	if (epoch != 0 && !keeps_lease(server))
		fence_release(server->lease, epoch);
	server->stops_for_job = false;
	server->last_wal = (lsn_t){ 0 };
	guarded_read_control(server);
	local_ask_turn(server->local, TURN_REPORT);
}

/*
 * For the record only: when did it show life last?  An end that was found,
 * not seen, has no time.
 */
static void
note_end(struct server *server, uint32_t before)
{
	int64_t hung_ms;

	if (before != GUARD_RUNNING || !server->was_answering)
		return;
	/* The coordinator need not wait until the backends are gone too. */
	server->died = server->status.reason == GUARD_REASON_EXITED;
	server->ended_hung = pulse_is_hung(server, &hung_ms);
	server->ended_at = monotime_add_ms(server->local->now, -hung_ms);
}

static void
on_guard_status(void *arg, const struct guard_page_guard *status)
{
	struct server *server = arg;
	uint32_t before = server->status.state;
	const bool was_held = guarded_is_held(server);

	server->local->now = local_clock(server->local);
	server->status = *status;
	if (was_held != guarded_is_held(server) && status->state == GUARD_RUNNING)
		log_warning("guard", was_held ? "PostgreSQL runs again" :
		    "PostgreSQL is held, because no majority of the voters has "
		    "answered and another node may be promoted");
	if (before != status->state)
		note_end(server, before);
	if (before != status->state && status->state == GUARD_STOPPING)
		server->stopping = server->local->now;
	if (before != status->state)
		log_info("guard", "PostgreSQL %s (%s)",
		    guard_state_name(status->state),
		    guard_reason_name(status->reason));
	if (status->state == GUARD_GONE)
		none_left(server);
	else if (before != status->state)
		local_ask_turn(server->local, TURN_REPORT);
}

/* ---- the kill that the agent does itself ---- */

static void	guard_lost(void *arg, bool ended);

static int
kill_run(struct task *task)
{
	struct kill_work *work = (struct kill_work *)task;
	const struct guard_page *page = work->server->guard.page;

	if (guard_kill_all(&work->server->guard, 5000, task->errmsg) != 0)
		return -1;
	/* Its device is still running, and nobody else would stop it. */
	if (page->watchdog[0] != '\0' && work->server->armed)
		(void)watchdog_disarm_path(page->watchdog);
	return 0;
}

static void
kill_done(struct task *task)
{
	struct kill_work *work = (struct kill_work *)task;
	struct server *server = work->server;
	struct guard_page_guard last;

	server->killing = false;
	server->local->now = local_clock(server->local);
	if (task->result == 0) {
		last = server->status;
		last.state = GUARD_GONE;
		last.reason = GUARD_REASON_EXITED;
		on_guard_status(server, &last);
	} else {
		log_error("guard", "%s", task->errmsg);
		guard_lost(server, true);
	}
	free(work);
}

/* The guard is gone without having said "none left". */
static void
guard_lost(void *arg, bool ended)
{
	struct server *server = arg;
	struct guard_page_guard last;
	struct kill_work *work;

	server->local->now = local_clock(server->local);
	if (guard_page_read_guard(server->guard.page, &last) &&
	    last.state == GUARD_GONE) {
		on_guard_status(server, &last);
		return;
	}
	if (server->killing || !ended)
		return;
	work = allocate(sizeof(*work));
	log_error("guard", "the guard died; killing PostgreSQL, which must not "
	    "run without its guard process");
	work->server = server;
	server->killing = local_begin(
	    server->local, &work->task, TASK_KILL_ALL, kill_run, kill_done);
	if (!server->killing)
		free(work);
}

int
guarded_attach(struct server *server, char *errmsg)
{
	static const struct guard_callbacks callbacks = {
		on_guard_status, guard_lost
	};
	struct world *world = server->local->world;
	struct guard_page_agent half;
	char path[CONF_PATH_MAX + 32];
	int found;

	socket_path(server, path, sizeof(path));
	found = world->attach_guard(world, path, &server->guard, &callbacks,
	    server, errmsg);
	if (found != 0)
		return found;
	server->guarded = true;
	server->died = false;
	server->ended_at = monotime_never();
	server->ended_hung = false;
	guarded_forget_control(server);
	server->status = server->guard.status;
	guard_page_read_agent(server->guard.page, &half);
	server->armed = half.armed != 0;
	server->armed_epoch = half.epoch;
	if (server->status.state == GUARD_GONE)
		none_left(server);
	return 0;
}

void
guarded_find(struct server *server)
{
	char errmsg[ERRMSG_MAX];
	int found = guarded_attach(server, errmsg);

	if (found == 0) {
		log_info("guard", "found PostgreSQL %s under its guard process "
		    "(postmaster PID %d)",
		    guard_state_name(server->status.state),
		    (int)server->status.postmaster_pid);
		return;
	}
	if (found < 0)
		log_warning("guard", "%s", errmsg);
	guarded_read_control(server);
}

int
guarded_tell(struct server *server, unsigned type, char *errmsg)
{
	struct world *world = server->local->world;

	return world->tell_guard(world, &server->guard, type, errmsg);
}

void
guarded_stop(struct server *server)
{
	char errmsg[ERRMSG_MAX];

	if (!server->guarded || server->killing ||
	    server->status.state != GUARD_RUNNING)
		return;
	/* A shutdown waits only for the standbys that are still connected. */
	if (server->armed && (!fence_is_fresh(server->lease) ||
	    !gate_may_open(&server->local->state.sync, server->looked.walsenders,
	    server->looked.walsender_count, (lsn_t){ 1 })))
		server->callbacks->stops_alone(server->execute);
	if (guarded_tell(server, GUARD_STOP, errmsg) != 0)
		log_error("guard", "%s", errmsg);
}

/* ---- a stop that waits for others ---- */

/* A command that is killed can leave half a file, so a slow one is left alone. */
static bool
archiver_advances(const struct stop_work *work)
{
	struct stat st;

	return work->archiver_patience_ms > 0 &&
	    stat(PATH_JOIN(work->pg.data_dir, "pg_wal/archive_status"), &st) == 0 &&
	    (time(NULL) - st.st_mtime) * 1000 < work->archiver_patience_ms;
}

/* The archiver of a new cluster keeps nothing until it is given a command. */
static bool
archiver_has_work(const struct stop_work *work)
{
	char value[POSTGRES_VALUE_MAX];

	return postgres_has_archiver(work->postmaster) &&
	    (work->cluster_archives ||
	    postgres_user_command(&work->pg, "archive_command", value,
	    sizeof(value)) ||
	    postgres_user_command(&work->pg, "archive_library", value,
	    sizeof(value)));
}

/*
 * Before it writes the shutdown checkpoint, a fast stop waits for consumers of
 * logical replication, and after it until every standby that is connected has
 * it.  For one that hangs both take as long as wal_sender_timeout, and a consumer
 * that confirms only changes of its own tables never does.  Those that answer are
 * done within a round trip; the others go on later from what they have confirmed.
 */
static int
stop_run(struct task *task)
{
	struct stop_work *work = (struct stop_work *)task;
	struct postgres_control control;
	char errmsg[ERRMSG_MAX];

	work->checkpointed = postgres_read_control(&work->pg, &control,
	    errmsg) == 0 && control.shut_down;
	if (work->checkpointed) {
		const uint64_t before = work->sent;

		(void)postgres_end_silent_connections(work->postmaster);
		/* With archive_mode, the rest of a WAL file has to be sent too. */
		work->sent = postgres_senders_progress(work->postmaster);
		work->end = work->end && work->sent == before;
	}
	if (work->checkpointed && work->end)
		work->ended = postgres_end_walsenders(work->postmaster);
	else if (!work->checkpointed && work->end_holders)
		work->holders = postgres_end_blocking_senders(work->postmaster);
	if (work->checkpointed && work->end_archiver && !archiver_advances(work))
		work->archiver_ended = postgres_end_archiver(work->postmaster,
		    work->end && work->ended == 0);
	if (work->checkpointed && (work->end_archiver ?
	    work->archiver_patience_ms == 0 : !archiver_has_work(work)))
		work->last_wal = control.shutdown_end_lsn;
	return 0;
}

static void
stop_looked(struct task *task)
{
	struct stop_work *work = (struct stop_work *)task;
	struct server *server = work->server;

	server->reading_stop = false;
	if (work->checkpointed &&
	    monotime_is_never(server->checkpointed))
		server->checkpointed = local_clock(server->local);
	if (work->sent != server->sent)
		server->last_sent = local_clock(server->local);
	server->sent = work->sent;
	if (lsn_is_known(work->last_wal) && server->stops_for_job &&
	    server->was_answering && server->status.state == GUARD_STOPPING &&
	    server->status.postmaster_pid == work->postmaster) {
		server->last_wal = work->last_wal;
		local_ask_turn(server->local, TURN_REPORT);
	}
	if (work->primary && work->holders + work->ended > 0)
		server->callbacks->stops_alone(server->execute);
	if (work->holders > 0)
		log_warning("guard", "terminated the walsenders of %d logical "
		    "replication clients or standbys that were delaying the "
		    "shutdown",
		    work->holders);
	if (work->ended > 0)
		log_warning("guard", "terminated the walsenders of %d "
		    "unresponsive standbys to complete the shutdown",
		    work->ended);
	if (work->archiver_ended && !server->archiver_ended)
		server_note_cut_short(server,
		    archived_is_kept(&server->local->state) ?
		    "ended the archive command that delayed the shutdown; its "
		    "file will be archived again" :
		    "ended the archiver that delayed the shutdown; check the "
		    "archive for missing or incomplete files");
	server->archiver_ended |= work->archiver_ended;
	free(work);
}

/*
 * Only the cluster's own archive is completed later, so any other archiver gets
 * as long as the job can spare.  A restore or an upgrade needs the last WAL.
 */
static bool
may_end_archiver(const struct server *server)
{
	const struct state *state = &server->local->state;

	return server->stops_for_job && state_replacing_job(state) == NULL &&
	    (archived_is_kept(state) || monotime_diff_ms(server->local->now,
	    server->stopping) > state->settings.promote_timeout_ms / 2);
}

/*
 * A backend that does not hear would hold it up for ever, and its lease goes on
 * meanwhile.  Whoever wanted the stop has given it up by now; a node that leaves
 * has a limit of its own.
 */
static bool
stop_is_hung(const struct server *server)
{
	return !server->local->leaving &&
	    monotime_diff_ms(server->local->now, server->stopping) >
	    server->local->state.settings.promote_timeout_ms;
}

void
guarded_beat(struct server *server)
{
	int64_t patience_ms = server->local->state.settings.detect_ms / 2;
	struct stop_work *work;

	if (!server->guarded || server->status.state != GUARD_STOPPING) {
		server->stopping = server->checkpointed = monotime_never();
		server->archiver_ended = false;
		return;
	}
	if (monotime_is_never(server->stopping))
		server->stopping = server->local->now;
	if (stop_is_hung(server)) {
		guarded_kill(server, "the fast shutdown did not finish in "
		    "time");
		return;
	}
	if (server->reading_stop)
		return;
	work = allocate(sizeof(*work));
	work->server = server;
	work->pg = server->pg;
	work->postmaster = (pid_t)server->status.postmaster_pid;
	work->primary = server->armed;
	work->end_holders = monotime_diff_ms(server->local->now,
				server->stopping) >= patience_ms;
	work->end = !monotime_is_never(server->checkpointed) &&
	    monotime_diff_ms(server->local->now, server->checkpointed) >=
		patience_ms &&
	    monotime_diff_ms(server->local->now, server->last_sent) >=
		patience_ms;
	work->sent = server->sent;
	work->cluster_archives =
	    server->local->state.settings.archive_command[0] != '\0';
	work->end_archiver = may_end_archiver(server);
	work->archiver_patience_ms = archived_is_kept(&server->local->state) ? 0 :
	    server->local->state.settings.promote_timeout_ms / 3;
	server->reading_stop = local_begin(
	    server->local, &work->task, TASK_WATCH_STOP, stop_run, stop_looked);
	if (!server->reading_stop)
		free(work);
}

void
guarded_kill(struct server *server, const char *why)
{
	char errmsg[ERRMSG_MAX];

	/* The guard does, or this agent since its guard died. */
	if (!server->guarded || server->killing ||
	    server->status.state == GUARD_KILLING)
		return;
	/* It serves nobody any more, and a kill would not free its memory sooner. */
	if (lsn_is_known(server->last_wal) && monotime_diff_ms(server->local->now,
	    server->checkpointed) < server->local->state.settings.hang_ms)
		return;
	log_warning("fence", "killing PostgreSQL: %s", why);
	if (guarded_tell(server, GUARD_KILL, errmsg) != 0)
		log_error("guard", "%s", errmsg);
}
