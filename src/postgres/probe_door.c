/*
 * probe_door.c - whether clients are let in, and we as ourselves.
 *
 * Our sessions bring settings of their own, so that nothing of the user's
 * keeps them out: a library that one host lacks is noticed only by a session
 * without.  Must never take a full or busy server for a closed one.
 */
#include "probe_door.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "log.h"
#include "postgres_way_in.h"
#include "report.h"
#include "workers.h"

#define AGAIN_MS	60000	/* at once when the configuration was read */
#define DOUBT_MS	1000	/* after a refusal that is not certain yet */
#define REFUSALS	2

/* --- Clients -------------------------------------------------------------- */

/*
 * What only a broken installation says: a library or a locale that is missing.
 * What a trigger or a limit refuses may well be meant.
 */
static bool
is_broken(const char *error)
{
	return error != NULL && (strncmp(error, "58", 2) == 0 ||
	    strncmp(error, "XX", 2) == 0);
}

static void
set_answer(struct door *door, enum client_answer answer, const char *error)
{
	door->answer = answer;
	snprintf(door->error, sizeof(door->error), "%.*s", TEXT_MAX_LEN,
	    error);
}

static void
on_session(void *arg, struct session *session, int layer,
    const PGresult *result, const char *error)
{
	struct door *door = arg;
	bool missing = way_is_own_socket(&door->way);

	(void)result;
	if (layer == PROBE_OK) {
		session_close(session);
		door->refusals = 0;
		way_next_client(&door->way);
		set_answer(door, missing ? CLIENTS_NO_SOCKET : CLIENTS_LET_IN,
		    missing ? door->way.sockets[1] : "");
	} else if (is_broken(error) && ++door->refusals >= REFUSALS)
		set_answer(door, CLIENTS_REFUSED, error);
}

static void
ask_as_client(struct door *door, const struct way *way, monotime_t now)
{
	static const struct session_kind kind = { "failoverd_client", NULL };
	bool doubtful = door->refusals > 0 && door->refusals < REFUSALS;

	if (!monotime_is_never(door->asked) && monotime_diff_ms(now,
	    door->asked) < (doubtful ? DOUBT_MS : AGAIN_MS))
		return;
	door->asked = now;
	way_as_client(&door->way, way);
	session_open(&door->session, door->pg, &door->way, &kind);
}

/* --- Ourselves ------------------------------------------------------------ */

struct own_job {
	uv_work_t work;
	struct postgres pg;
	bool own;
	int result;
	char errmsg[ERRMSG_MAX];
};

static void
own_work(uv_work_t *work)
{
	struct own_job *job = work->data;

	job->result = postgres_own_way(&job->pg, job->own, job->errmsg);
}

static void
own_done(uv_work_t *work, int status)
{
	struct own_job *job = work->data;

	if (status == 0 && job->result != 0)
		log_warning("look", "%s", job->errmsg);
	free(job);
}

/* pg_hba.conf has the superuser's line only as long as we need it. */
static void
tell_own(struct door *door, bool own)
{
	struct own_job *job = calloc(1, sizeof(*job));

	if (job == NULL)
		return;
	job->work.data = job;
	job->pg = *door->pg;
	job->own = own;
	if (workers_queue(door->session.loop, WORKERS_DATA, &job->work,
		own_work, own_done) != 0)
		free(job);
	else
		door->own = own ? OWN_WORKS : OWN_REFUSED;
}

void
door_turn(struct door *door, const struct way *way, int64_t loaded_us,
    monotime_t now)
{
	if (way->refused) {
		if (monotime_is_never(door->asked) || monotime_diff_ms(now,
		    door->asked) >= DOUBT_MS) {
			door->asked = now;
			tell_own(door, false);
		}
		return;
	}
	if (way_is_own(way) && door->own != OWN_WORKS)
		tell_own(door, true);
	if (loaded_us != door->loaded_us)
		door->asked = monotime_never();
	door->loaded_us = loaded_us;
	ask_as_client(door, way, now);
}

void
door_forget(struct door *door)
{
	session_close(&door->session);
	door->asked = monotime_never();
	door->refusals = 0;
}

void
door_init(struct door *door, uv_loop_t *loop, const struct postgres *pg)
{
	memset(door, 0, sizeof(*door));
	door->pg = pg;
	door->asked = monotime_never();
	session_init(&door->session, loop, on_session, door);
}
