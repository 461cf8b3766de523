/*
 * bootstrap_watch.c - monitors an adoption, and hands the server back if the
 * adoption fails.
 *
 * The client that requested the adoption may have disconnected, and the agent
 * may have died in the meantime, so a file records that an adoption is in
 * progress.  This code must never touch a server that has accepted writes as a
 * primary of the cluster.
 */
#include "membership/bootstrap.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "bootstrap_repository.h"
#include "core/shorten.h"
#include "execute/execute.h"
#include "lib/allocate.h"
#include "lib/background.h"
#include "lib/log.h"
#include "lib/marker.h"
#include "membership/certificate.h"
#include "membership/own_files.h"
#include "postgres/postgres_alone.h"
#include "takeover/adopt.h"

#define CHECK_MS 50
/* limit on how long starting the server may keep failing */
#define FAILS_MS  5000
#define EXITS_MAX 3	/* limit on unexpected exits of the server */
#define WRITES_MS 60000 /* time limit for the server to accept writes */
/* time for the client to read the response before the agent exits */
#define EXIT_DELAY_MS  500
#define ABANDONED_FILE "given-up"

struct bootstrap_monitor {
	struct bootstrap *bootstrap;
	struct postgres pg;
	uv_timer_t timer;
	monotime_t since, fails_since;
	bool running;
	unsigned exits;
	bool stops;
	char why[ERRMSG_MAX / 2], outcome[ERRMSG_MAX];
	bootstrap_ended_fn *ended;
	void *arg;
};

static void
closed(uv_handle_t *handle)
{
	free(handle->data);
}

static void
end(struct bootstrap_monitor *watch, const char *text)
{
	watch->ended(watch->arg, text);
	local_ask_turn(watch->bootstrap->local, TURN_CHANGE);
	uv_close((uv_handle_t *)&watch->timer, closed);
}

static int
keep_run(void *job, char *errmsg)
{
	return adopt_keep(&((struct bootstrap_monitor *)job)->pg, errmsg);
}

static void
kept(void *job, const char *error)
{
	if (error != NULL)
		log_error("init", "%s", error);
	end(job, NULL);
}

static int
undo_run(void *job, char *errmsg)
{
	struct bootstrap_monitor *watch = job;

	(void)adopt_undo(&watch->pg, watch->outcome);
	return bootstrap_abandon(&watch->bootstrap->local->conf, errmsg);
}

static void
undone(void *job, const char *error)
{
	struct bootstrap_monitor *watch = job;
	struct bootstrap *bootstrap = watch->bootstrap;
	char text[2 * ERRMSG_MAX];

	if (error != NULL)
		log_error("init", "%s", error);
	shorten_format(text, sizeof(text), "the adoption was undone: %s; %s",
	    watch->why, watch->outcome);
	bootstrap->local->now = monotime_now();
	bootstrap->end_at(bootstrap->arg,
	    monotime_add_ms(bootstrap->local->now, EXIT_DELAY_MS));
	end(watch, text);
}

/* Returns the reason for abandoning the adoption, or NULL to keep waiting. */
static const char *
failure_reason(struct bootstrap_monitor *watch, const struct report *report)
{
	bool running = guarded_is_running(watch->bootstrap->server);
	monotime_t now = monotime_now();

	watch->exits += watch->running && !running;
	watch->running = running;
	if (running || !execute_cannot_start(watch->bootstrap->server->execute))
		watch->fails_since = now;
	if (watch->exits < EXITS_MAX &&
	    monotime_diff_ms(now, watch->fails_since) <= FAILS_MS &&
	    monotime_diff_ms(now, watch->since) <= WRITES_MS)
		return NULL;
	return report->message[0] != '\0' ?
	    report->message :
	    "PostgreSQL did not become primary in time";
}

/* Checks whether the adoption has succeeded or must be undone. */
static void
check_progress(struct bootstrap_monitor *watch)
{
	struct bootstrap *bootstrap = watch->bootstrap;
	struct report report = { 0 };
	const char *why;

	execute_fill_report(bootstrap->server->execute, &report);
	if (execute_order(bootstrap->server->execute)->kind == ORDER_PRIMARY &&
	    report.order_result == ORDER_DONE) {
		uv_timer_stop(&watch->timer);
		background_start(bootstrap->local->loop, NULL, WORKERS_DATA,
		    keep_run, kept, watch, 0);
		return;
	}
	why = failure_reason(watch, &report);
	if (why == NULL)
		return;
	shorten_copy(watch->why, sizeof(watch->why), why);
	log_error("init", "undoing the adoption: %s", watch->why);
	watch->stops = true;
}

static void
on_timer(uv_timer_t *timer)
{
	struct bootstrap_monitor *watch = timer->data;

	if (!watch->stops)
		check_progress(watch);
	/* Let any running operation finish before undoing the adoption. */
	if (watch->stops &&
	    execute_shut_down(watch->bootstrap->server->execute) &&
	    background_try(watch->bootstrap->local->loop, NULL, WORKERS_DATA,
		undo_run, undone, watch, 0))
		uv_timer_stop(timer);
}

bool
bootstrap_monitor(struct bootstrap *bootstrap, bootstrap_ended_fn *ended,
    void *arg)
{
	struct bootstrap_monitor *watch;

	if (!adopt_is_under_way(&bootstrap->server->pg))
		return false;
	watch = allocate(sizeof(*watch));
	watch->bootstrap = bootstrap;
	watch->pg = bootstrap->server->pg;
	watch->since = watch->fails_since = monotime_now();
	watch->timer.data = watch;
	watch->ended = ended;
	watch->arg = arg;
	uv_timer_init(bootstrap->local->loop, &watch->timer);
	uv_timer_start(&watch->timer, on_timer, CHECK_MS, CHECK_MS);
	return true;
}

/*
 * Ignores the result of a resumed adoption.  The client that requested the
 * adoption was disconnected when the previous agent died.
 */
static void
ignore_result(void *arg, const char *text)
{
	(void)arg;
	(void)text;
}

static void forget_keys(const struct conf *conf);

void
bootstrap_resume(struct bootstrap *bootstrap)
{
	char outcome[ERRMSG_MAX], errmsg[ERRMSG_MAX];

	if (!bootstrap->local->conf.has_postgresql)
		return;
	postgres_take_environment(&bootstrap->server->pg);
	/*
	 * The keys left by an interrupted restore do not belong to any cluster.
	 */
	if (local_self(bootstrap->local) == 0 &&
	    found_repository_was_begun(&bootstrap->local->conf))
		forget_keys(&bootstrap->local->conf);
	if (!adopt_is_under_way(&bootstrap->server->pg))
		return;
	if (local_self(bootstrap->local) != 0) {
		(void)bootstrap_monitor(bootstrap, ignore_result, NULL);
		return;
	}
	log_warning("init",
	    "the previous agent exited while it was adopting PostgreSQL");
	(void)adopt_undo(&bootstrap->server->pg, outcome);
	/*
	 * Remove the files that the previous agent made for a cluster that was
	 * never created.
	 */
	if (bootstrap_abandon(&bootstrap->local->conf, errmsg) != 0)
		log_error("init", "%s", errmsg);
	bootstrap_forget(&bootstrap->local->conf);
}

/* ---- removing the state of an abandoned cluster ---- */

int
bootstrap_abandon(const struct conf *conf, char *errmsg)
{
	return file_replace(PATH_JOIN(conf->state_dir, ABANDONED_FILE), "",
	    0600, errmsg);
}

/*
 * Returns whether the cluster uses an external CA.  The operator supplied the
 * certificates in that case, so the agent must not remove them.
 */
static bool
has_foreign_ca(const struct conf *conf)
{
	const char *path = PATH_JOIN(conf->state_dir, "secrets/ca.key");
	char errmsg[ERRMSG_MAX], *text;
	bool foreign;

	/* If the file cannot be read, the certificates may be the operator's. */
	if (file_load(path, &text, errmsg) != 0)
		return access(path, F_OK) == 0;
	foreign = strcmp(text, CERTIFICATE_ELSEWHERE) == 0;
	free(text);
	return foreign;
}

static int
forget_files(const struct conf *conf, unsigned kinds)
{
	char errmsg[ERRMSG_MAX];

	if (own_files_remove(conf,
		kinds | (has_foreign_ca(conf) ? 0 : OWN_CERTIFICATES),
		errmsg) == 0)
		return 0;
	log_error("start", "%s", errmsg);
	return -1;
}

/*
 * Removes the keys that an interrupted init has left.  Only init creates a CA
 * key before the node is a member, so a node that is being cloned is not
 * affected.
 */
static void
forget_keys(const struct conf *conf)
{
	if (access(PATH_JOIN(conf->state_dir, "secrets/ca.key"), F_OK) == 0)
		(void)forget_files(conf, OWN_SECRETS);
}

void
bootstrap_forget(const struct conf *conf)
{
	const char *path = PATH_JOIN(conf->state_dir, ABANDONED_FILE);
	char errmsg[ERRMSG_MAX];

	if (access(path, F_OK) != 0)
		return;
	/*
	 * Remove the marker file last, so that an interrupted cleanup is
	 * repeated.
	 */
	if (forget_files(conf, OWN_STATE | OWN_SECRETS) == 0 &&
	    file_remove(path, errmsg) == 0)
		log_info("start",
		    "removed the state of this node's previous cluster");
}
