/*
 * probe.c - how the local PostgreSQL is judged.
 *
 * Decides which layer of a look failed and keeps what the last answered look
 * saw.  Must never block the loop, never take the want of an answer for an
 * answer, and never report a value of an earlier postmaster.
 *
 * What is asked is probe_ask.c's.
 */
#include "postgres/probe.h"

#include <stdlib.h>
#include <string.h>

#include "core/shorten.h"
#include "lib/allocate.h"
#include "lib/background.h"
#include "lib/clock.h"
#include "lib/log.h"
#include "lib/marker.h"
#include "lib/path.h"
#include "probe_internal.h"

static void	go_on(struct probe *probe);

void
probe_note_answer(struct probe *probe)
{
	probe->silent_since = monotime_never();
}

static void	on_timer(uv_timer_t *timer);

/* A callback from within probe_look() would surprise its caller. */
static void
tell_later(struct probe *probe)
{
	probe->look = LOOK_TO_TELL;
	uv_timer_start(&probe->timer, on_timer, 0, 0);
}

static void
note_locks(struct probe *probe, enum probe_layer layer)
{
	enum lock_wait wait = LOCK_WAIT_NONE;

	if (layer == PROBE_CONNECT_TIMEOUT &&
	    session_waiting_login(&probe->session) > 0)
		wait = LOCK_WAIT_LOGIN;
	else if (layer == PROBE_REFUSED &&
	    probe_error_is(probe->error, PROBE_LOCK_NOT_AVAILABLE))
		wait = LOCK_WAIT_REFUSED;
	else if (probe->locks.is_blind && (layer == PROBE_OK ||
	    layer == PROBE_QUERY))
		wait = LOCK_WAIT_QUERY;
	locks_note_probe(&probe->locks, probe->postmaster, wait,
	    probe->is_read_write && !probe->guest ?
	    probe_login_database(&probe->way) :
	    NULL, monotime_now());
}

/* The look is over, answered or not. */
static void
finish_look(struct probe *probe, enum probe_layer layer, const char *error)
{
	if (probe->look == LOOK_NONE)
		return;
	probe->layer = layer;
	shorten_copy(probe->error, sizeof(probe->error),
	    error == NULL ? "" : error);
	if (probe->in_call) {
		tell_later(probe);
		return;
	}
	probe->look = LOOK_NONE;
	uv_timer_stop(&probe->timer);
	note_locks(probe, layer);
	/* A server in which a login waits for a lock does not hang. */
	if (layer == PROBE_OK || layer == PROBE_REFUSED ||
	    layer == PROBE_QUERY || probe->locks.is_locked_out)
		probe_note_answer(probe);
	else if (probe->postmaster != 0 &&
	    monotime_is_never(probe->silent_since))
		probe->silent_since = probe->look_began;
	if (probe->done != NULL)
		probe->done(probe->arg);
}

static void
note_shutdown(struct probe *probe)
{
	if (monotime_is_never(probe->shutdown_seen))
		probe->shutdown_seen = monotime_now();
}

/* By what it was told of databases and roles. */
static void
follow_way(struct probe *probe)
{
	const struct ask *ask = &probe->ask;
	size_t len = strlen(probe->pg->state_dir);
	bool leaves = false;
	int i;

	if (ask->has_databases)
		leaves = probe_login_set_databases(&probe->way, ask->databases);
	if (ask->is_wanted)
		probe_login_leave_database(&probe->way);
	leaves |= ask->is_wanted || ask->is_stopping;
	if (ask->is_stopping)
		note_shutdown(probe);
	/* There is our role, and the map that lets us in as it. */
	if (!probe_login_has_own_role(&probe->way) && len > 0 &&
	    ask->has_databases &&
	    strncmp(ask->ident_file, probe->pg->state_dir, len) == 0) {
		probe_login_try_own_role(&probe->way);
		leaves = true;
	}
	if (!leaves) {
		probe->has_stepped_aside &= !ask->has_databases;
		return;
	}
	session_close(&probe->session);
	for (i = 0; i < PROBE_LANES; i++)
		lane_leave(&probe->lanes[i]);
}

/* --- A look --------------------------------------------------------------- */

/* Everything that belongs to one postmaster. */
static void
forget(struct probe *probe)
{
	session_close(&probe->session);
	role_check_forget(&probe->role_check);
	clients_forget(&probe->clients);
	ask_forget(&probe->ask);
	locks_forget(&probe->locks);
	probe->located = probe->has_stepped_aside = false;
	probe->silent_since = probe->shutdown_seen = monotime_never();
}

struct locate {
	struct probe *probe;
	pid_t postmaster, found;
	struct postgres pg;
	char socket_dir[CONF_PATH_MAX];
	char port[16];
	char *lock_roles;
};

static int
locate_work(void *job, char *errmsg)
{
	struct locate *locate = job;

	(void)file_load(MARKER_PATH(locate->pg.state_dir, LOCKS_ROLES_MARKER),
	    &locate->lock_roles, errmsg);
	return postgres_read_pidfile(&locate->pg, &locate->found,
	    locate->socket_dir, sizeof(locate->socket_dir), locate->port,
	    sizeof(locate->port), errmsg) == 0 ? 0 : -1;
}

static void
locate_done(void *job, const char *error)
{
	struct locate *locate = job;
	struct probe *probe = locate->probe;
	int i;

	if (locate->lock_roles != NULL)
		(void)locks_learn_roles(&probe->locks, locate->lock_roles);
	free(locate->lock_roles);
	if (error == NULL && locate->found == locate->postmaster &&
	    locate->socket_dir[0] != '\0' &&
	    locate->postmaster == probe->postmaster) {
		probe->located = true;
		probe_login_reset(&probe->way, probe->pg->run_dir,
		    locate->socket_dir, locate->port);
		if (probe->guest)
			probe_login_as_observer(&probe->way);
	}
	if (probe->look == LOOK_UNDER_WAY && probe->postmaster != 0) {
		if (probe->located)
			go_on(probe);
		else
			finish_look(probe, PROBE_SOCKET, "08001: the server "
			    "has not opened its socket yet");
	}
	for (i = 0; i < PROBE_LANES && probe->located; i++)
		lane_kick(&probe->lanes[i]);
}

/*
 * Where its socket is stands in postmaster.pid, on a disk that may hang:
 * read by a worker, one at a time.
 */
static void
locate(struct probe *probe)
{
	struct locate job = { .probe = probe, .pg = *probe->pg,
		.postmaster = probe->postmaster };

	(void)background_try(probe->loop, &probe->locating, WORKERS_DATA,
	    locate_work, locate_done, &job, sizeof(job));
}

bool
probe_open_session(struct probe *probe, struct session *session,
    const struct session_kind *kind)
{
	if (!probe->located) {
		locate(probe);
		return false;
	}
	session_open(session, probe->pg, &probe->way, kind);
	return true;
}

/* Of one that was given up the answer is taken all the same: see go_on(). */
static void
send_question(struct probe *probe)
{
	const struct ask_text *text;
	enum question question = probe->question;
	const monotime_t now = monotime_now();
	const char *lists = locks_are_alert(&probe->locks, now) ? "t" : "f";
	bool prepared;

	if (question == QUESTIONS) {
		ask_begin(&probe->ask, probe_login_is_in_postgres(&probe->way),
		    &probe->locks, now);
		question = probe->question = ask_next(&probe->ask);
	}
	text = &ask_texts[question];
	prepared = (probe->prepared >> question & 1) != 0;
	probe->is_preparing = !prepared;
	probe->locks.asked_at = now;
	session_query(&probe->session, text->name, prepared, text->sql,
	    question == ASK_LOCKS, &lists);
}

/* The next step of the look that is under way. */
static void
go_on(struct probe *probe)
{
	static const struct session_kind kind = { PROBE_NAME, "local", false };

	switch (probe->session.state) {
	case SESSION_CLOSED:
		probe->prepared = 0;
		probe->question = QUESTIONS;
		probe->session_opened = monotime_now();
		(void)probe_open_session(probe, &probe->session, &kind);
		break;
	case SESSION_IDLE:
		send_question(probe);
		break;
	case SESSION_OPENING:	/* of an earlier look: it answers this one */
	case SESSION_BUSY:
		break;
	}
}

static void
check_logins(struct probe *probe)
{
	role_check_update(&probe->role_check, &probe->way, monotime_now());
	if (!probe->way.refused)
		clients_poll(&probe->clients, &probe->way, &probe->ask.sample,
		    monotime_now());
}

/* True: the look is not over yet. */
static bool
choose_question(struct probe *probe)
{
	probe->question = ask_next(&probe->ask);
	if (probe->question != QUESTIONS)
		return true;
	if (!probe->guest)
		check_logins(probe);
	follow_way(probe);
	/* A replayed lock may keep out a session that is opened only for a seal. */
	if (!probe->guest && probe->ask.has_databases &&
	    probe->ask.sample.role == PG_ROLE_STANDBY &&
	    probe_login_is_in_postgres(&probe->way))
		lane_open_ahead(&probe->lanes[PROBE_QUICK]);
	finish_look(probe, PROBE_OK, NULL);
	return false;
}

/* True: the look is not over yet. */
static bool
take_answer(struct probe *probe, const PGresult *result)
{
	struct ask *ask = &probe->ask;

	if (ask_take(ask, probe->question, result) != 0) {
		probe->question = QUESTIONS;
		finish_look(probe, PROBE_QUERY, "XX000: unexpected query "
		    "result");
		return false;
	}
	/* The role of this session was dropped, so no standby seems to stream. */
	if (ask->is_unprivileged && !probe->guest &&
	    monotime_before(probe->session_opened, probe->look_began)) {
		ask->is_unprivileged = false;
		session_close(&probe->session);
		return true;
	}
	if (probe->question == ASK_LOCKS && !probe->guest)
		locks_take(&probe->locks, probe->postmaster, result,
		    monotime_now());
	if (probe->question == ASK_MOST_LOCKS)
		locks_take_most(&probe->locks, result, monotime_now());
	if (probe->question == ASK_CATALOGS) {
		clients_learn(&probe->clients, ask_other_databases(result));
		if (!probe->guest && probe->pg->state_dir[0] != '\0' &&
		    locks_learn_roles(&probe->locks, ask_lock_roles(result)))
			background_write(probe->loop, NULL, "look",
			    MARKER_PATH(probe->pg->state_dir, LOCKS_ROLES_MARKER),
			    strdup(ask_lock_roles(result)));
	}
	ask->next.server_version =
	    (uint32_t)session_server_version(&probe->session);
	return choose_question(probe);
}

/* The role or the files of this session may be gone. */
static bool
needs_new_session(const char *error)
{
	return strncmp(error, "42", 2) == 0 ||
	    login_classify(error, false) == LOGIN_BROKEN;
}

static void
skip_question(struct probe *probe, const char *error)
{
	if (ask_skip(&probe->ask, probe->question, error))
		log_warning("look", "the probe goes on without the results of "
		    "its query \"%s\": %s", ask_texts[probe->question].name,
		    error);
	probe->renews |= needs_new_session(error);
	probe_note_answer(probe);
	if (choose_question(probe) && probe->look == LOOK_UNDER_WAY)
		go_on(probe);
}

static void
on_session(void *arg, struct session *session, int layer,
    const PGresult *result, const char *error)
{
	struct probe *probe = arg;

	if (probe_error_is(error, PROBE_LOCK_NOT_AVAILABLE))
		locks_alert(&probe->locks, monotime_now());
	/* Before the first sample, the probe does not ask for the locks. */
	if (probe->question == ASK_LOCKS || !probe->ask.sample.known)
		probe->locks.is_blind = probe_error_is(error,
		    PROBE_LOCK_NOT_AVAILABLE);
	if (layer == PROBE_QUERY && session->state == SESSION_IDLE &&
	    (probe->question >= ASK_FIRST_OPTIONAL ||
	    probe->question == ASK_LOCKS) &&
	    probe->question != QUESTIONS) {
		skip_question(probe, error);
		return;
	}
	if (layer != PROBE_OK) {
		probe->question = QUESTIONS;
		/* A server that has answered is not starting any more. */
		if (probe_error_is(error, "57P03") && probe->ask.sample.known &&
		    !probe->guest)
			note_shutdown(probe);
		if (layer == PROBE_QUERY && needs_new_session(error))
			session_close(session);
		if (!probe->guest && (probe->way.refused || login_classify(error,
		    session->connected) != LOGIN_HARMLESS))
			check_logins(probe);
		finish_look(probe, (enum probe_layer)layer, error);
		/* A late refusal, after its look was given up, is life. */
		if (layer == PROBE_REFUSED || layer == PROBE_QUERY)
			probe_note_answer(probe);
		return;
	}
	probe_note_answer(probe);
	if (result != NULL && probe->is_preparing)
		probe->prepared |= 1u << probe->question;
	else if (result != NULL && !take_answer(probe, result))
		return;
	if (probe->look == LOOK_UNDER_WAY)
		go_on(probe);
}

static void
on_timer(uv_timer_t *timer)
{
	struct probe *probe = timer->data;
	enum session_state state = probe->session.state;
	char error[ERRMSG_MAX];
	int64_t age_ms;

	if (probe->look == LOOK_TO_TELL) {
		memcpy(error, probe->error, sizeof(error));
		finish_look(probe, probe->layer, error);
		return;
	}
	if (state == SESSION_CLOSED || state == SESSION_OPENING) {
		finish_look(probe, PROBE_CONNECT_TIMEOUT,
		    "08006: connection timed out");
		return;
	}
	age_ms = monotime_diff_ms(monotime_now(), probe->session_opened);
	/* Where queries hang, every session given up leaves a backend behind
	 * for a while. */
	if (age_ms >= SESSION_KEEP_MS)
		session_close(&probe->session);
	finish_look(probe, PROBE_QUERY_TIMEOUT, "08006: query timed out");
}

/*
 * A login waits while its database is dropped, and so cannot make the other sessions
 * of failoverd leave.  The probe tries the next database, but only once, because a
 * locked catalog may be the cause as well.
 */
static void
step_aside(struct probe *probe)
{
	if (!probe->is_read_write || probe->guest || probe->has_stepped_aside ||
	    session_waiting_login(&probe->session) <= 0)
		return;
	probe->has_stepped_aside = true;
	session_close(&probe->session);
	probe_login_leave_database(&probe->way);
	ask_everything_next(&probe->ask);
	if (probe->look == LOOK_UNDER_WAY)
		go_on(probe);
}

void
probe_look(struct probe *probe, pid_t postmaster_pid, uint32_t timeout_ms)
{
	int i;

	if (postmaster_pid != probe->postmaster) {
		probe->postmaster = postmaster_pid;
		forget(probe);
		for (i = 0; i < PROBE_LANES; i++)
			lane_fail_all(&probe->lanes[i],
			    "08006: the server has exited");
		/* One under way starts over with the new postmaster. */
		if (probe->look == LOOK_UNDER_WAY)
			probe->look = LOOK_NONE;
	}
	probe->in_call = true;
	step_aside(probe);
	probe->in_call = false;
	/* A standby that has never answered is needed before the look times out. */
	if (probe->session.state == SESSION_OPENING && !probe->ask.sample.known &&
	    !probe->locks.is_locked_out &&
	    session_waiting_login(&probe->session) > 0)
		note_locks(probe, PROBE_CONNECT_TIMEOUT);
	if (probe->look != LOOK_NONE)
		return;
	probe->look_began = monotime_now();
	probe->look = LOOK_UNDER_WAY;
	if (probe->renews)
		session_close(&probe->session);
	probe->renews = false;
	/* What an earlier look had begun to see is too old. */
	if (probe->session.state == SESSION_IDLE)
		probe->question = QUESTIONS;
	uv_timer_start(&probe->timer, on_timer, timeout_ms, 0);
	probe->in_call = true;
	if (postmaster_pid == 0)
		finish_look(probe, PROBE_SOCKET,
		    "08001: PostgreSQL is not running");
	else
		go_on(probe);
	probe->in_call = false;
}

/* --- Beginning and end ---------------------------------------------------- */

struct probe *
probe_new(uv_loop_t *loop, const struct postgres *pg, probe_member_fn *member,
    probe_done_fn *done, void *arg)
{
	struct probe *probe = allocate(sizeof(*probe));
	int i;

	probe->loop = loop;
	probe->pg = pg;
	probe->ask.member = member;
	probe->ask.arg = arg;
	ask_forget(&probe->ask);
	probe->question = QUESTIONS;
	probe->done = done;
	probe->arg = arg;
	probe->layer = PROBE_NOT_TRIED;
	uv_timer_init(loop, &probe->timer);
	probe->timer.data = probe;
	session_init(&probe->session, loop, on_session, probe);
	role_check_init(&probe->role_check, loop, pg);
	clients_init(&probe->clients, loop, pg);
	for (i = 0; i < PROBE_LANES; i++)
		lane_init(&probe->lanes[i], probe, loop, (enum probe_lane)i);
	return probe;
}

void
probe_set_upstream(struct probe *probe, probe_upstream_fn *upstream)
{
	probe->ask.upstream = upstream;
}
