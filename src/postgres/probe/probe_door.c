/*
 * probe_door.c - tracks whether the agent can log in as its own role, and
 * updates pg_hba.conf to match.
 */
#include "probe_door.h"

#include <stdlib.h>
#include <string.h>

#include "core/report.h"
#include "lib/log.h"
#include "lib/workers.h"
#include "postgres/postgres_way_in.h"

/* between pg_hba.conf updates while logins fail */
#define DOUBT_MS	1000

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

/*
 * Updates pg_hba.conf in a worker, so that it has the superuser's line only as
 * long as the agent needs that line.
 */
static void
tell_own(struct door *door, bool own)
{
	struct own_job *job = calloc(1, sizeof(*job));

	if (job == NULL)
		return;
	job->work.data = job;
	job->pg = *door->pg;
	job->own = own;
	if (workers_queue(door->loop, WORKERS_DATA, &job->work,
		own_work, own_done) != 0)
		free(job);
	else
		door->own = own ? OWN_WORKS : OWN_REFUSED;
}

void
door_turn(struct door *door, const struct way *way, monotime_t now)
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
}

void
door_forget(struct door *door)
{
	door->asked = monotime_never();
}

void
door_init(struct door *door, uv_loop_t *loop, const struct postgres *pg)
{
	memset(door, 0, sizeof(*door));
	door->pg = pg;
	door->asked = monotime_never();
	door->loop = loop;
}
