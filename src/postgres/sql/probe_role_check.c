/*
 * probe_role_check.c - tracks whether the agent can log in as its own role, and
 * updates pg_hba.conf to match.
 */
#include "probe_role_check.h"

#include <string.h>

#include "core/report.h"
#include "lib/background.h"
#include "lib/log.h"
#include "postgres/postgres_agent_access.h"

/* interval between updates of pg_hba.conf while logins fail */
#define RETRY_HBA_MS 1000

struct own_job {
	struct postgres pg;
	bool own;
};

static int
own_work(void *arg, char *errmsg)
{
	const struct own_job *job = arg;

	if (postgres_set_agent_login(&job->pg, job->own, errmsg) == 0)
		return 0;
	log_warning("look", "%s", errmsg);
	return -1;
}

/*
 * Updates pg_hba.conf in a worker, so that it has the superuser's line only as
 * long as the agent needs that line.
 */
static void
update_hba(struct role_check *check, bool own)
{
	struct own_job job = { *check->pg, own };

	if (background_try(check->loop, NULL, WORKERS_DATA, own_work, NULL,
		&job, sizeof(job)))
		check->own = own ? OWN_WORKS : OWN_REFUSED;
}

void
role_check_update(struct role_check *check, const struct probe_login *way,
    monotime_t now)
{
	if (way->refused) {
		if (monotime_is_never(check->asked) ||
		    monotime_diff_ms(now, check->asked) >= RETRY_HBA_MS) {
			check->asked = now;
			update_hba(check, false);
		}
		return;
	}
	if (probe_login_has_own_role(way) && check->own != OWN_WORKS)
		update_hba(check, true);
}

void
role_check_forget(struct role_check *check)
{
	check->asked = monotime_never();
}

void
role_check_init(struct role_check *check, uv_loop_t *loop,
    const struct postgres *pg)
{
	memset(check, 0, sizeof(*check));
	check->pg = pg;
	check->asked = monotime_never();
	check->loop = loop;
}
