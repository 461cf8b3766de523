/*
 * execute_crash_loop.c - a standby whose PostgreSQL ends again and again.
 *
 * What an accident is and what is not crash_loop.c says; whether the data are to
 * blame, postgres_ended.c.
 */
#include <stdio.h>
#include <string.h>

#include "lib/log.h"
#include "postgres/disks.h"
#include "start_internal.h"

#define EXAMINED_ENDS	2	/* in a row: the cause is looked for */

void
relapse_note_exit(struct execute *ex, bool answered)
{
	struct start_part *part = ex->start;

	/* A primary that ends is the cluster's business. */
	if (!ex->server->armed)
		relapse_ended(&part->relapse.count, ex->local->now);
	/* The next time it says more of why. */
	ex->server->pg.examined = !ex->server->armed &&
	    (!answered || part->relapse.count.ends >= EXAMINED_ENDS);
	if (answered)
		return;
	start_note_failure(ex);
	if (part->relapse.words[0] != '\0')
		execute_result(ex, ORDER_RUNNING, "PostgreSQL exited during "
		    "startup: %s", part->relapse.words);
	else
		execute_result(ex, ORDER_RUNNING, "PostgreSQL exited during "
		    "startup; see the end of \"%.150s\"",
		    ex->server->pg.log_file);
}

void
relapse_forget(struct execute *ex)
{
	memset(&ex->start->relapse, 0, sizeof(ex->start->relapse));
	memset(&ex->start->remedy, 0, sizeof(ex->start->remedy));
	ex->server->pg.examined = false;
	data_files_forget(&ex->server->disks.files);
}

/* Without room no copy helps, and it may start when there is some. */
static bool
has_room(const struct execute *ex)
{
	struct report report;

	memset(&report, 0, sizeof(report));
	disks_fill_report(&ex->server->disks, &report);
	return report.space[SPACE_DATA].level != SPACE_OUT &&
	    report.space[SPACE_WAL].level != SPACE_OUT;
}

bool
relapse_is_suspected(const struct execute *ex)
{
	const struct relapse_run *run = &ex->start->relapse;

	/* Under a seal whatever there is may be needed. */
	return ex->order.kind == ORDER_FOLLOW &&
	    run->count.ends >= EXAMINED_ENDS &&
	    run->judged != run->count.ends && has_room(ex);
}

void
relapse_judged(struct execute *ex, const struct start_work *start)
{
	struct relapse_run *run = &ex->start->relapse;
	bool hopeless = relapse_is_hopeless(&run->count);

	/* Data are to blame only when there was time for an accident to pass. */
	if ((hopeless || !start->blamed) && (start->words[0] == '\0' ||
	    strcmp(run->words, start->words) != 0))
		log_warning("rejoin", "PostgreSQL has exited %u times without "
		    "staying healthy; the data directory is %sthe cause%s%s",
		    run->count.ends, start->blamed ? "" : "not ",
		    start->words[0] != '\0' ? ": " : "", start->words);
	run->is_data = start->blamed;
	run->blamed = start->blamed && hopeless;
	snprintf(run->words, sizeof(run->words), "%s", start->words);
	/* What was not for its data says nothing of them. */
	if (!start->blamed && hopeless)
		run->count.ends = EXAMINED_ENDS;
	run->judged = run->count.ends;
}

bool
relapse_is_resting(const struct execute *ex)
{
	const struct relapse_run *run = &ex->start->relapse;

	return run->blamed && run->judged == run->count.ends &&
	    relapse_rests(&run->count, ex->local->now);
}

bool
relapse_keeps_exiting(const struct execute *ex)
{
	return ex->start->relapse.count.ends >= EXAMINED_ENDS;
}

const char *
relapse_words(const struct execute *ex)
{
	return ex->start->relapse.words;
}
