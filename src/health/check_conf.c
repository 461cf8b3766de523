/*
 * check_conf.c - saves the last working PostgreSQL configuration, and switches
 * a server that was started with the saved copy back to its own files once they
 * are valid.
 *
 * postgres_good.c describes what is saved and when the copy is used.  Only one
 * worker runs at a time, and it must never delay a check.
 */
#include "health/check.h"

#include <stdlib.h>
#include <string.h>

#include "checker.h"
#include "configuration/configuration_node.h"
#include "core/shorten.h"
#include "execute/execute.h"
#include "lib/log.h"
#include "lib/workers.h"
#include "postgres/postgres_good.h"

struct conf_run {
	uv_work_t work;
	struct checker *checker;
	struct postgres pg;
	/* settings to save, or NULL to switch back to the user's files */
	char *lines;
	bool proven;
	int64_t asked_us;
	int result;
	char words[TEXT_MAX_LEN + 1], errmsg[ERRMSG_MAX];
};

static void
run(uv_work_t *work)
{
	struct conf_run *r = work->data;

	if (r->lines != NULL) {
		if (configuration_node_check_start(&r->pg, r->lines,
			r->errmsg) != 0)
			shorten_copy(r->words, sizeof(r->words), r->errmsg);
		else
			r->result = postgres_keep_conf(&r->pg, r->lines,
			    r->proven, r->asked_us, r->errmsg);
		return;
	}
	r->result = postgres_return_conf(&r->pg, r->words, sizeof(r->words),
	    r->errmsg);
	if (r->result == 0)
		r->result = postgres_reload(&r->pg, r->errmsg);
}

static void
done(uv_work_t *work, int status)
{
	struct conf_run *r = work->data;

	r->checker->conf_run = NULL;
	if (status != 0 || r->result < 0)
		log_warning("check",
		    "could not save or restore the PostgreSQL configuration: "
		    "%s",
		    r->errmsg);
	else if (r->lines == NULL && r->result == 0) {
		log_info("check", "\"%s\" is valid again and is now in effect",
		    r->pg.config_file);
		check_note(r->checker, CHECK_CONF_ERROR, CHECK_NONE, "", "%s",
		    "");
	} else if (r->lines == NULL)
		check_note(r->checker, CHECK_CONF_ERROR, CHECK_WARN,
		    "Correct the error; the change is picked up automatically.",
		    "PostgreSQL rejected its configuration and was started "
		    "with the previous one: %.180s",
		    r->words);
	else if (r->words[0] != '\0')
		check_note(r->checker, CHECK_CONF_ERROR, CHECK_WARN,
		    "Correct the error, and run failoverctl reload.",
		    "PostgreSQL would not start again with its configuration: "
		    "%.180s",
		    r->words);
	else
		check_note(r->checker, CHECK_CONF_ERROR, CHECK_NONE, "", "%s",
		    "");
	free(r->lines);
	free(r);
}

void
check_conf_take(struct checker *checker, const struct check_facts *facts,
    const char *lines, int64_t asked_us)
{
	struct conf_run *r;

	execute_conf_seen(checker->server->execute, facts->conf_blocked);
	if (!facts->runs_with_kept &&
	    (facts->conf_error.count > 0 || lines == NULL))
		check_note(checker, CHECK_CONF_ERROR, CHECK_NONE, "", "%s", "");
	if (checker->conf_run != NULL ||
	    (!facts->runs_with_kept &&
		(facts->conf_error.count > 0 || lines == NULL)) ||
	    (r = calloc(1, sizeof(*r))) == NULL)
		return;
	r->work.data = r;
	r->checker = checker;
	r->pg = checker->server->pg;
	r->proven = facts->pending.count == 0;
	r->asked_us = asked_us;
	if ((!facts->runs_with_kept && (r->lines = strdup(lines)) == NULL) ||
	    workers_queue(checker->local->loop, WORKERS_DATA, &r->work, run,
		done) != 0) {
		free(r->lines);
		free(r);
		return;
	}
	checker->conf_run = r;
}
