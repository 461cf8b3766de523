/*
 * control_detach.c - the way back: a plain PostgreSQL, and no agent.
 *
 * Only for a node that nobody counts on: one that was removed, or the last
 * one.  Must never leave a configuration behind that would start the agent
 * again, nor touch the data.
 */
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "child.h"
#include "control.h"
#include "control_internal.h"
#include "execute.h"
#include "fail.h"
#include "bootstrap.h"
#include "log.h"
#include "postgres_alone.h"
#include "postgres_file.h"
#include "postgres_way_in.h"

#define STOP_LIMIT_MS	60000
#define SLOTS_LIMIT_MS	5000
#define SINGLE_MS	60000	/* a single-user session */
#define GOODBYE_MS	300	/* for the answer to be read */

struct giving {
	uv_work_t req;
	struct request *request;
	struct postgres pg;
	struct conf conf;
	char changes[2048], slots[ERRMSG_MAX / 2], errmsg[ERRMSG_MAX];
	char start[ERRMSG_MAX], unit[ALONE_UNIT_MAX];
	int result;
};

/*
 * What standbys came as.  It may have rights in either database, and goes with
 * the last of them.
 */
static void
drop_replication_role(const struct postgres *pg)
{
	static const char *const databases[] = { "postgres", "template1" };
	static const char *const env[] = {
		"PATH=/usr/local/bin:/usr/bin:/bin", "LC_ALL=C", NULL
	};
	char program[CONF_PATH_MAX + 16], config[CONF_PATH_MAX + 16];
	const char *argv[] = { program, "--single", "-D", pg->data_dir, "-c",
		config, "-c", "synchronous_standby_names=", "-c",
		"default_transaction_read_only=off", "-c",
		"exit_on_error=off", NULL, NULL };
	char errmsg[ERRMSG_MAX];
	size_t i;

	snprintf(program, sizeof(program), "%s/postgres", pg->bin_dir);
	snprintf(config, sizeof(config), "config_file=%s", pg->config_file);
	for (i = 0; i < sizeof(databases) / sizeof(databases[0]); i++) {
		argv[sizeof(argv) / sizeof(argv[0]) - 2] = databases[i];
		/* A database that is not there has no rights of it. */
		if (child_run(argv, env, "DROP OWNED BY " REPLICATION_ROLE
		    "\nDROP ROLE IF EXISTS " REPLICATION_ROLE "\n", SINGLE_MS,
		    NULL, 0, errmsg) != 0)
			log_info("stop", "%s", errmsg);
	}
}

/*
 * Ours would hold WAL back for ever.  As PostgreSQL itself does it: one that
 * is called .tmp is removed by the next start.
 */
static int
drop_slot(const char *directory, const char *name, char *errmsg)
{
	char path[CONF_PATH_MAX], gone[CONF_PATH_MAX + 8];

	if (postgres_path(path, directory, name, errmsg) != 0)
		return -1;
	snprintf(gone, sizeof(gone), "%s.tmp", path);
	return rename(path, gone) == 0 ? 0 : fail(errmsg, "could not rename "
	    "\"%.300s\": %s", path, strerror(errno));
}

/* PostgreSQL is stopped.  What others made stays, and is named. */
static int
look_at_slots(struct giving *g)
{
	char directory[CONF_PATH_MAX];
	const struct dirent *entry;
	size_t len = 0, size = sizeof(g->slots);
	int result = 0;
	DIR *dir;

	if (postgres_path(directory, g->pg.data_dir, "pg_replslot",
	    g->errmsg) != 0)
		return -1;
	dir = opendir(directory);
	while (dir != NULL && result == 0 && (entry = readdir(dir)) != NULL) {
		if (entry->d_name[0] == '.' ||
		    strstr(entry->d_name, ".tmp") != NULL)
			continue;
		if (strncmp(entry->d_name, "failoverd_", 10) == 0)
			result = drop_slot(directory, entry->d_name,
			    g->errmsg);
		else if (len < size)
			len += (size_t)snprintf(g->slots + len, size - len,
			    "%s%s", len > 0 ? ", " : "", entry->d_name);
	}
	if (dir != NULL)
		closedir(dir);
	return result;
}

static int
give_postgres_back(struct giving *g)
{
	/* How it ran is forgotten with the rest. */
	postgres_start_command(&g->pg, g->start, sizeof(g->start));
	postgres_unit_before(&g->pg, g->unit);
	/* In a standby they stay until that is promoted. */
	if (!postgres_is_standby_configured(&g->pg)) {
		drop_replication_role(&g->pg);
		if (postgres_make_agent_role(&g->pg, false, g->errmsg) != 0)
			log_warning("stop", "%s", g->errmsg);
	}
	return postgres_give_back(&g->pg, g->changes, sizeof(g->changes),
	    g->errmsg) != 0 || look_at_slots(g) != 0 ? -1 : 0;
}

static void
give_back_run(uv_work_t *req)
{
	struct giving *g = req->data;
	char away[CONF_PATH_MAX + 16];

	g->result = g->conf.has_postgresql ? give_postgres_back(g) : 0;
	if (g->result != 0)
		return;
	snprintf(away, sizeof(away), "%s.detached", g->conf.file);
	g->result = rename(g->conf.file, away) == 0 ? 0 : fail(g->errmsg,
	    "could not rename \"%.200s\" to \"%.200s\": %s", g->conf.file,
	    away, strerror(errno));
	if (g->result == 0 && g->conf.has_postgresql)
		g->result = postgres_forget_alone(&g->pg, g->errmsg);
	if (g->result == 0)
		g->result = found_give_up(&g->conf, g->errmsg);
}

/* How it is started from now on. */
static void
describe_start(const struct giving *g, char *hint, size_t size)
{
	if (g->unit[0] != '\0')
		snprintf(hint, size, "Start it, as root: systemctl start %s",
		    g->unit);
	else
		snprintf(hint, size, "Start it: %s", g->start);
}

static void
give_back_done(uv_work_t *req, int status)
{
	struct giving *g = req->data;
	struct request *r = g->request;
	char hint[ERRMSG_MAX * 2], text[ERRMSG_MAX];

	if (status != 0)
		g->result = -1;
	r->local->now = monotime_now();
	if (g->result == 0)
		r->parts->calls->stop_at(r->parts->calls->arg,
		    monotime_add_ms(r->local->now, GOODBYE_MS));
	if (!request_release(r)) {
		describe_start(g, hint, sizeof(hint));
		if (g->changes[0] != '\0')
			request_progress(r, g->changes);
		if (g->slots[0] != '\0') {
			snprintf(text, sizeof(text), "these replication slots "
			    "stay, and hold WAL back as long as nobody uses "
			    "them: %s", g->slots);
			request_progress(r, text);
		}
		if (g->result != 0)
			request_result(r, EXIT_BEGUN_FAILED, g->errmsg,
			    "Restart failoverd to go on as before.", NULL);
		else if (!g->conf.has_postgresql)
			request_result(r, EXIT_DONE, "detached: failoverd is "
			    "not started here any more", NULL, NULL);
		else
			request_result(r, EXIT_DONE, "detached: PostgreSQL is "
			    "stopped and is a plain one from now on; failoverd "
			    "is not started here any more", hint, NULL);
	}
	free(g);
}

static void
give_back(struct request *r)
{
	struct giving *g = calloc(1, sizeof(*g));

	if (g == NULL) {
		request_result(r, EXIT_BEGUN_FAILED, "out of memory", NULL,
		    NULL);
		return;
	}
	g->req.data = g;
	g->request = r;
	g->pg = r->server->pg;
	g->conf = r->local->conf;
	r->pending++;
	if (uv_queue_work(r->local->loop, &g->req, give_back_run,
	    give_back_done) != 0)
		give_back_done(&g->req, -1);
}

static void
watch_stop(struct request *r)
{
	/* From then on nobody would drop what holds back WAL for ever. */
	if (execute_slots_pending(r->server->execute) && monotime_diff_ms(
	    r->local->now, r->waiting_since) <= SLOTS_LIMIT_MS)
		return;
	if (execute_shut_down(r->server->execute)) {
		r->waiting = NULL;
		log_info("stop", "PostgreSQL is stopped, to be detached");
		give_back(r);
		return;
	}
	request_progress(r, "stopping PostgreSQL");
	if (monotime_diff_ms(r->local->now, r->waiting_since) <=
	    STOP_LIMIT_MS)
		return;
	r->waiting = NULL;
	request_result(r, EXIT_BEGUN_FAILED, "PostgreSQL does not stop",
	    "Look at its log; restart failoverd to go on as before.", NULL);
}

void
control_detach(struct request *r)
{
	const struct state *state = &r->local->state;
	bool member = !r->local->removed && state_member(state,
	    local_self(r->local)) != NULL;
	char text[NAME_MAX_LEN + 80], hint[NAME_MAX_LEN + 80];

	if (member && state->member_count > 1) {
		snprintf(text, sizeof(text), "%s is one of %u members, and "
		    "the others count on it", r->local->conf.node,
		    state->member_count);
		snprintf(hint, sizeof(hint), "Run failoverctl remove %s "
		    "first; the last one can be detached as it is.",
		    r->local->conf.node);
		request_result(r, EXIT_REFUSED, text, hint, NULL);
		return;
	}
	if (request_flag_arg(r, "dry_run")) {
		request_result(r, EXIT_DONE, r->local->conf.has_postgresql ?
		    "would stop PostgreSQL, take failoverd's line out of its "
		    "configuration and end the agent; nothing was changed" :
		    "would end the agent of this witness; nothing was changed",
		    NULL, NULL);
		return;
	}
	if (!r->local->conf.has_postgresql) {
		give_back(r);
		return;
	}
	r->waiting = watch_stop;
	r->waiting_since = r->local->now;
}
