/*
 * check_conf.c - saves the last working PostgreSQL configuration, and switches
 * a server that was started with the saved copy back to its own files once they
 * are valid.
 *
 * postgres_fallback.c describes what is saved and when the copy is used.  Only one
 * worker runs at a time, and it must never delay a check.
 */
#include "checks/check.h"

#include <stdlib.h>
#include <string.h>

#include "checker.h"
#include "configuration/configuration_node.h"
#include "execute/execute.h"
#include "lib/background.h"
#include "lib/log.h"
#include "postgres/postgres_fallback.h"

struct conf_run {
	struct checker *checker;
	struct postgres pg;
	/* settings to save, or NULL to switch back to the user's files */
	char *lines;
	bool proven;
	int64_t asked_us;
	bool is_rejected; /* the user's files are still not valid */
	char words[TEXT_MAX_LEN + 1];
};

static int
run(void *job, char *errmsg)
{
	struct conf_run *r = job;
	int result;

	if (r->lines != NULL) {
		/* The proof of a start reports why the files are not saved. */
		if (configuration_node_check_start(&r->pg, r->lines, errmsg) !=
		    0)
			return 0;
		return postgres_keep_conf(&r->pg, r->lines, r->proven,
		    r->asked_us, errmsg);
	}
	result = postgres_return_conf(&r->pg, r->words, sizeof(r->words),
	    errmsg);
	if (result == 0)
		result = postgres_reload(&r->pg, errmsg);
	r->is_rejected = result > 0;
	return result;
}

static void
done(void *job, const char *error)
{
	struct conf_run *r = job;

	if (error != NULL)
		log_warning("check",
		    "could not save or restore the PostgreSQL configuration: "
		    "%s",
		    error);
	else if (r->is_rejected)
		check_note(r->checker, CHECK_CONF_ERROR, CHECK_WARN,
		    "Correct the error; the change is picked up automatically.",
		    "PostgreSQL rejected its configuration and was started "
		    "with the previous one: %.180s",
		    r->words);
	else {
		if (r->lines == NULL)
			log_info("check",
			    "\"%s\" is valid again and is now in effect",
			    r->pg.config_file);
		r->checker->notes[CHECK_CONF_ERROR].level = CHECK_NONE;
	}
	free(r->lines);
}

void
check_conf_take(struct checker *checker, const struct check_facts *facts,
    const char *lines, int64_t asked_us)
{
	struct conf_run r = { .checker = checker,
		.pg = checker->server->pg,
		.proven = facts->pending.count == 0,
		.asked_us = asked_us };

	execute_conf_seen(checker->server->execute, facts->conf_blocked);
	if (!facts->runs_with_kept &&
	    (facts->conf_error.count > 0 || lines == NULL))
		check_note(checker, CHECK_CONF_ERROR, CHECK_NONE, "", "%s", "");
	else if ((facts->runs_with_kept || (r.lines = strdup(lines)) != NULL) &&
	    !background_try(checker->local->loop, &checker->conf, WORKERS_DATA,
		run, done, &r, sizeof(r)))
		free(r.lines);
}
