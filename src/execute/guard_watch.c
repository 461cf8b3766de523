/*
 * guard_watch.c - the guard as the agent sees it.
 *
 * Attaches to it, hears of its postmaster's death the moment it happens, and
 * kills what is left itself when the guard is the one that died.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agent.h"
#include "execute.h"
#include "postgres_senders.h"
#include "watchdog.h"
#include "log.h"

static void
socket_path(const struct agent *agent, char *path, size_t size)
{
	snprintf(path, size, "%s/guard.sock", agent->conf.run_dir);
}

bool
guarded_is_running(const struct agent *agent)
{
	return agent->node.guarded &&
	    agent->node.status.state == GUARD_RUNNING &&
	    agent->node.status.postmaster_pid > 0;
}

enum pg_state
guarded_state(const struct agent *agent)
{
	const struct node *node = &agent->node;
	int64_t hung_ms;

	if (!agent->conf.has_postgresql)
		return PG_ABSENT;
	if (!node->guarded) {
		if (!node->control_known)
			return PG_UNKNOWN;
		return node->control.exists ? PG_STOPPED : PG_ABSENT;
	}
	switch (node->status.state) {
	case GUARD_STARTING:
		return PG_STARTING;
	case GUARD_RUNNING:
		if (!node->was_answering)
			return PG_STARTING;
		return pulse_is_hung(agent, &hung_ms) ? PG_HUNG : PG_RUNNING;
	default:
		return PG_STOPPING;
	}
}

/* ---- pg_control of a stopped server ---- */

struct control_work {
	uv_work_t req;
	struct agent *agent;
	struct postgres pg;
	struct postgres_control control;
	uint32_t of;			/* control_changes when it began */
	int result;
	char errmsg[ERRMSG_MAX];
};

/* One that could not be read is not likely to be whole at once. */
#define CONTROL_AGAIN_MS	1000

static void
control_run(uv_work_t *req)
{
	struct control_work *work = req->data;

	work->result = postgres_read_control(&work->pg, &work->control,
	    work->errmsg);
}

static void
control_done(uv_work_t *req, int status)
{
	struct control_work *work = req->data;
	struct agent *agent = work->agent;

	agent->reading_control = false;
	if (work->of != agent->node.control_changes) {
		free(work);
		if (!agent->node.guarded)
			guarded_read_control(agent);
		return;
	}
	if (status == 0 && work->result == 0 && !agent->node.guarded) {
		agent->node.control = work->control;
		agent->node.control_known = true;
	} else if (work->result != 0 && strcmp(agent->node.control_error,
	    work->errmsg) != 0)
		log_warning("look", "%s", work->errmsg);
	snprintf(agent->node.control_error,
	    sizeof(agent->node.control_error), "%s", work->result != 0 ?
	    work->errmsg : "");
	agent->node.control_read = monotime_now();
	agent_say(agent);
	free(work);
}

void
guarded_read_control(struct agent *agent)
{
	struct control_work *work;

	if (agent->reading_control || (agent->node.control_error[0] != '\0' &&
	    monotime_diff_ms(agent->now, agent->node.control_read) <
	    CONTROL_AGAIN_MS))
		return;
	work = calloc(1, sizeof(*work));
	if (work == NULL)
		return;
	work->agent = agent;
	work->pg = agent->pg;
	work->of = agent->node.control_changes;
	work->req.data = work;
	if (uv_queue_work(agent->loop, &work->req, control_run,
	    control_done) == 0)
		agent->reading_control = true;
	else
		free(work);
}

/* What is being read at this moment may be what was there before. */
void
guarded_forget_control(struct agent *agent)
{
	agent->node.control_known = false;
	agent->node.control_changes++;
}

/* ---- hearing the guard ---- */

static void guard_lost(struct agent *agent);

static void
free_poll(uv_handle_t *handle)
{
	free(handle);
}

static void
stop_polling(struct agent *agent)
{
	if (agent->guard_poll != NULL)
		uv_close((uv_handle_t *)agent->guard_poll, free_poll);
	if (agent->pidfd_poll != NULL)
		uv_close((uv_handle_t *)agent->pidfd_poll, free_poll);
	agent->guard_poll = agent->pidfd_poll = NULL;
}

/* ---- what a kill takes on this host ---- */

#define KILL_TIME_FILE "kill_time"	/* in STATE_DIR, in milliseconds */

struct kill_time_work {
	uv_work_t req;
	struct agent *agent;
	char path[CONF_PATH_MAX + 64], text[32];
	int result;
	char errmsg[ERRMSG_MAX];
};

static void
kill_time_run(uv_work_t *req)
{
	struct kill_time_work *work = req->data;

	work->result = join_write_file(work->path, work->text, work->errmsg);
}

static void
kill_time_done(uv_work_t *req, int status)
{
	struct kill_time_work *work = req->data;

	work->agent->node.writing_kill_time = false;
	if (status == 0 && work->result != 0)
		log_warning("guard", "%s", work->errmsg);
	free(work);
}

/* Survives the agent, because the next start needs the margin at once. */
static void
keep_kill_time(struct agent *agent)
{
	struct kill_time_work *work;

	if (agent->node.writing_kill_time ||
	    (work = calloc(1, sizeof(*work))) == NULL)
		return;
	work->agent = agent;
	work->req.data = work;
	join_path(agent, work->path, sizeof(work->path), KILL_TIME_FILE);
	snprintf(work->text, sizeof(work->text), "%u\n", agent->node.kill_ms);
	agent->node.writing_kill_time = uv_queue_work(agent->loop,
	    &work->req, kill_time_run, kill_time_done) == 0;
	if (!agent->node.writing_kill_time)
		free(work);
}

void
guarded_recall_kill_time(struct agent *agent)
{
	char path[CONF_PATH_MAX + 64], text[32], errmsg[ERRMSG_MAX];

	join_path(agent, path, sizeof(path), KILL_TIME_FILE);
	if (join_read_file(path, text, sizeof(text), errmsg) == 0)
		agent->node.kill_ms = (uint32_t)strtoul(text, NULL, 10);
}

/*
 * Only a kill was measured: a stop that was asked for waits for PostgreSQL.
 * One slow kill is forgotten after a few that were quick.
 */
static void
measure_kill(struct agent *agent)
{
	struct node *node = &agent->node;
	uint32_t took_ms = node->status.kill_ms, before = node->kill_ms;

	if (node->status.reason != GUARD_REASON_ORDERED &&
	    node->status.reason != GUARD_REASON_DEADLINE &&
	    node->status.reason != GUARD_REASON_STANDBY_SIGNAL)
		return;
	node->kill_ms = took_ms > before / 2 ? took_ms : before / 2;
	log_info("guard", "the kill took %u ms: from now on it begins %u ms "
	    "before the end of a lease", took_ms, fence_margin_ms(agent));
	if (3 * (uint64_t)node->kill_ms > fence_margin_ms(agent))
		log_warning("guard", "three times the kill time do not fit "
		    "into a lease of %lld ms: run failoverctl config set "
		    "lease to a longer one",
		    (long long)agent->state.settings.lease_ms);
	if (node->kill_ms != before)
		keep_kill_time(agent);
}

/* Every process of the cluster is gone. */
static void
none_left(struct agent *agent)
{
	struct node *node = &agent->node;
	uint64_t epoch = node->armed ? node->armed_epoch : 0;

	log_info("guard", "PostgreSQL is gone, no process left (%s)",
	    guard_reason_name(node->status.reason));
	node->gone_at = agent->now;
	node->died = node->status.reason != GUARD_REASON_STOPPED &&
	    node->status.reason != GUARD_REASON_ORDERED;
	measure_kill(agent);
	stop_polling(agent);
	guard_detach(&node->guard);
	node->guarded = false;
	if (node->status.reason == GUARD_REASON_EXITED)
		execute_ended(agent->execute, node->was_answering);
	node->was_answering = false;
	guarded_forget_control(agent);
	run_seal_forget(&node->seal);
	run_promote_forget(&node->promote);
	execute_forget(agent->execute);
	probe_look(agent->probe, 0, 0);
	/* An ordered hand-over keeps its lease until the seal. */
	if (epoch != 0 && !(node->status.reason == GUARD_REASON_STOPPED &&
	    (execute_order(agent->execute)->kind == ORDER_STOP ||
	    execute_restarts(agent->execute))))
		fence_release(agent, epoch);
	guarded_read_control(agent);
	agent_say(agent);
}

/*
 * For the record only: when did it show life last?  An end that was found,
 * not seen, has no time.
 */
static void
note_end(struct agent *agent, uint32_t before)
{
	struct node *node = &agent->node;
	int64_t hung_ms;

	if (before != GUARD_RUNNING || !node->was_answering)
		return;
	node->ended_hung = pulse_is_hung(agent, &hung_ms);
	node->ended_at = monotime_add_ms(agent->now, -hung_ms);
}

static void
on_guard_status(struct agent *agent, const struct guard_page_guard *status)
{
	struct node *node = &agent->node;
	uint32_t before = node->status.state;

	node->status = *status;
	if (before != status->state)
		note_end(agent, before);
	if (before != status->state)
		log_info("guard", "PostgreSQL %s (%s)",
		    guard_state_name(status->state),
		    guard_reason_name(status->reason));
	if (status->state == GUARD_GONE)
		none_left(agent);
	else if (before != status->state)
		agent_say(agent);
}

/* ---- the kill that the agent does itself ---- */

struct kill_work {
	uv_work_t req;
	struct agent *agent;
	int result;
	char errmsg[ERRMSG_MAX];
};

static void
kill_run(uv_work_t *req)
{
	struct kill_work *work = req->data;
	const struct guard_page *page = work->agent->node.guard.page;

	work->result = guard_kill_all(&work->agent->node.guard, 5000,
	    work->errmsg);
	/* Its device is still running, and nobody else would stop it. */
	if (work->result == 0 && page->watchdog[0] != '\0' &&
	    work->agent->node.armed)
		(void)watchdog_disarm_path(page->watchdog);
}

static void
kill_done(uv_work_t *req, int status)
{
	struct kill_work *work = req->data;
	struct agent *agent = work->agent;
	struct guard_page_guard last;

	agent->killing = false;
	agent->now = monotime_now();
	if (status == 0 && work->result == 0) {
		last = agent->node.status;
		last.state = GUARD_GONE;
		last.reason = GUARD_REASON_EXITED;
		on_guard_status(agent, &last);
	} else {
		log_error("guard", "%s", work->errmsg);
		guard_lost(agent);
	}
	free(work);
}

/* The guard is gone without having said "none left". */
static void
guard_lost(struct agent *agent)
{
	struct node *node = &agent->node;
	struct guard_page_guard last;
	struct kill_work *work;

	if (guard_page_read_guard(node->guard.page, &last) &&
	    last.state == GUARD_GONE) {
		on_guard_status(agent, &last);
		return;
	}
	if (agent->killing || !guard_ended(&node->guard))
		return;
	work = calloc(1, sizeof(*work));
	if (work == NULL)
		return;
	log_error("guard", "the guard died: killing PostgreSQL");
	work->agent = agent;
	work->req.data = work;
	agent->killing = uv_queue_work(agent->loop, &work->req, kill_run,
	    kill_done) == 0;
	if (!agent->killing)
		free(work);
}

static void
on_guard_readable(uv_poll_t *poll, int status, int events)
{
	struct agent *agent = poll->data;
	struct guard_message message;
	int got = 0;

	(void)status;
	(void)events;
	agent->now = monotime_now();
	while (agent->node.guarded &&
	    (got = guard_receive(&agent->node.guard, &message)) > 0)
		on_guard_status(agent, &message.status);
	if (agent->node.guarded && got < 0) {
		uv_poll_stop(poll);
		guard_lost(agent);
	}
}

static void
on_guard_ended(uv_poll_t *poll, int status, int events)
{
	struct agent *agent = poll->data;

	(void)status;
	(void)events;
	agent->now = monotime_now();
	uv_poll_stop(poll);
	if (agent->node.guarded)
		guard_lost(agent);
}

/* Poll handles cannot be used again before they are closed. */
static uv_poll_t *
new_poll(struct agent *agent, int fd, uv_poll_cb callback)
{
	uv_poll_t *poll = calloc(1, sizeof(*poll));

	if (poll == NULL)
		return NULL;
	if (uv_poll_init(agent->loop, poll, fd) != 0) {
		free(poll);
		return NULL;
	}
	poll->data = agent;
	uv_poll_start(poll, UV_READABLE, callback);
	return poll;
}

int
guarded_attach(struct agent *agent, char *errmsg)
{
	struct node *node = &agent->node;
	struct guard_page_agent half;
	char path[CONF_PATH_MAX + 32];

	socket_path(agent, path, sizeof(path));
	if (guard_attach(path, &node->guard, errmsg) != 0)
		return -1;
	node->guarded = true;
	node->died = false;
	node->ended_at = monotime_never();
	node->ended_hung = false;
	guarded_forget_control(agent);
	node->status = node->guard.status;
	guard_page_read_agent(node->guard.page, &half);
	node->armed = half.armed != 0;
	node->armed_epoch = half.epoch;
	agent->guard_poll = new_poll(agent, node->guard.fd,
	    on_guard_readable);
	if (node->guard.pidfd >= 0)
		agent->pidfd_poll = new_poll(agent, node->guard.pidfd,
		    on_guard_ended);
	if (node->status.state == GUARD_GONE)
		none_left(agent);
	return 0;
}

void
guarded_find(struct agent *agent)
{
	char errmsg[ERRMSG_MAX];

	if (guarded_attach(agent, errmsg) == 0) {
		log_info("guard", "found PostgreSQL %s under its guard, "
		    "postmaster %d", guard_state_name(
		    agent->node.status.state),
		    (int)agent->node.status.postmaster_pid);
		return;
	}
	if (errno != ENOENT && errno != ECONNREFUSED)
		log_warning("guard", "%s", errmsg);
	guarded_read_control(agent);
}

void
guarded_stop(struct agent *agent)
{
	char errmsg[ERRMSG_MAX];

	if (!agent->node.guarded || agent->killing ||
	    agent->node.status.state != GUARD_RUNNING)
		return;
	if (guard_send(&agent->node.guard, GUARD_STOP, errmsg) != 0)
		log_error("guard", "%s", errmsg);
}

/* ---- a stop that waits for others ---- */

/*
 * Before it writes the shutdown checkpoint, a fast stop waits for consumers of
 * logical replication, and after it until every standby that is connected has
 * it.  For one that hangs both take as long as wal_sender_timeout, and a consumer
 * that confirms only changes of its own tables never does.  Those that answer are
 * done within a round trip; the others go on later from what they have confirmed.
 */
struct stop_work {
	uv_work_t req;
	struct agent *agent;
	struct postgres pg;
	pid_t postmaster;
	bool end_holders, end, checkpointed;
	int holders, ended;
};

static void
stop_run(uv_work_t *req)
{
	struct stop_work *work = req->data;
	struct postgres_control control;
	char errmsg[ERRMSG_MAX];

	work->checkpointed = postgres_read_control(&work->pg, &control,
	    errmsg) == 0 && control.shut_down;
	if (work->checkpointed && work->end)
		work->ended = postgres_end_walsenders(work->postmaster);
	else if (!work->checkpointed && work->end_holders)
		work->holders = postgres_end_holders(work->postmaster);
}

static void
stop_looked(uv_work_t *req, int status)
{
	struct stop_work *work = req->data;
	struct node *node = &work->agent->node;

	node->reading_stop = false;
	if (status == 0 && work->checkpointed &&
	    monotime_is_never(node->checkpointed))
		node->checkpointed = monotime_now();
	if (work->holders > 0)
		log_warning("guard", "%d consumers or standbys have not taken "
		    "what there is: their walsenders are ended", work->holders);
	if (work->ended > 0)
		log_warning("guard", "PostgreSQL has stopped but for %d "
		    "standbys that do not answer: their walsenders are ended",
		    work->ended);
	free(work);
}

/*
 * A backend that does not hear would hold it up for ever, and its lease goes on
 * meanwhile.  Whoever wanted the stop has given it up by now; a node that leaves
 * has a limit of its own.
 */
static bool
stop_is_hung(const struct agent *agent)
{
	return !agent->leaving && monotime_diff_ms(agent->now,
	    agent->node.stopping) > agent->state.settings.promote_timeout_ms;
}

/* Where there are no pidfds nobody tells that the guard has ended. */
static void
look_for_guard(struct agent *agent)
{
	struct node *node = &agent->node;

	if (node->guarded && agent->guard_poll != NULL &&
	    !uv_is_active((uv_handle_t *)agent->guard_poll) &&
	    guard_ended(&node->guard))
		guard_lost(agent);
}

void
guarded_beat(struct agent *agent)
{
	struct node *node = &agent->node;
	int64_t patience_ms = agent->state.settings.detect_ms / 2;
	struct stop_work *work;

	look_for_guard(agent);
	if (!node->guarded || node->status.state != GUARD_STOPPING) {
		node->stopping = node->checkpointed = monotime_never();
		return;
	}
	if (monotime_is_never(node->stopping))
		node->stopping = agent->now;
	if (stop_is_hung(agent)) {
		guarded_kill(agent, "its fast stop does not end");
		return;
	}
	if (node->reading_stop ||
	    (work = calloc(1, sizeof(*work))) == NULL)
		return;
	work->agent = agent;
	work->pg = agent->pg;
	work->postmaster = (pid_t)node->status.postmaster_pid;
	work->end_holders = monotime_diff_ms(agent->now, node->stopping) >=
	    patience_ms;
	work->end = !monotime_is_never(node->checkpointed) &&
	    monotime_diff_ms(agent->now, node->checkpointed) >= patience_ms;
	work->req.data = work;
	node->reading_stop = uv_queue_work(agent->loop, &work->req, stop_run,
	    stop_looked) == 0;
	if (!node->reading_stop)
		free(work);
}

void
guarded_kill(struct agent *agent, const char *why)
{
	char errmsg[ERRMSG_MAX];

	/* The guard does, or this agent since its guard died. */
	if (!agent->node.guarded || agent->killing ||
	    agent->node.status.state == GUARD_KILLING)
		return;
	log_warning("fence", "killing PostgreSQL: %s", why);
	if (guard_send(&agent->node.guard, GUARD_KILL, errmsg) != 0)
		log_error("guard", "%s", errmsg);
}
