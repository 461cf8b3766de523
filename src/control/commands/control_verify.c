/*
 * control_verify.c - has a node verify its pages, and ends the warnings about
 * overwritten pages, and about indexes that another collation may have damaged.
 */
#include <string.h>

#include "../control_internal.h"
#include "checks/check.h"
#include "core/corruption.h"
#include "core/shorten.h"
#include "execute/page_watch.h"
#include "lib/clock.h"

/* Rounds may be long, but at most ten seconds apart while the server answers. */
#define SILENT_MS 30000

static bool
is_step(const struct request *r, const char *step)
{
	return strcmp(request_text_arg(r, "step"), step) == 0;
}

/* Returns what keeps the node from reading, or NULL. */
static const char *
find_obstacle(const struct request *r)
{
	const struct page_watch *watch = r->parts->pages;
	const struct damage_finding *damage =
	    &r->server->disks.files.damage.certain;

	if (!request_has_postgres(r))
		return "PostgreSQL is not running";
	if (damage->kind != DAMAGE_NONE)
		return damage->text;
	if (request_has_waited(r, SILENT_MS) && !watch->rounds.busy &&
	    monotime_diff_ms(r->local->now, watch->round_ended) >= SILENT_MS)
		return "PostgreSQL does not answer";
	return NULL;
}

/* A finding may already have led to a switchover or a copy, which stop the read. */
static void
await_result(struct request *r)
{
	const struct page_watch *watch = r->parts->pages;
	const char *node = r->local->conf.node, *obstacle = find_obstacle(r);
	struct check_finding finding = { 0 };
	struct report report = { 0 };
	const struct report_integrity *part = &report.more.integrity;

	page_watch_fill_report(watch, &report);
	check_judge_pages(&r->local->state, node, &report, &finding);
	if ((obstacle != NULL || !part->is_reading) &&
	    finding.level >= CHECK_WARN)
		request_answer(r, EXIT_DEGRADED, finding.fix, "%s: %s", node,
		    finding.text);
	else if (obstacle != NULL)
		request_fail(r, "Run failoverctl status.", "%s: %s", node,
		    obstacle);
	else if (is_step(r, "begin") &&
	    (!watch->is_beginning || !request_flag_arg(r, "waits")))
		request_done(r, NULL, "%s has begun to read its pages", node);
	else if (!part->is_reading && part->text[0] != '\0')
		request_fail(r, NULL, "%s: %s", node, part->text);
	else if (!part->is_reading && !is_step(r, "read") &&
	    !is_step(r, "begin") && report.more.comparison.has_failed)
		request_fail(r, "Run the command again when all nodes stream.",
		    "%s: %s", node, report.more.comparison.gap);
	else if (!part->is_reading)
		request_done(r, NULL, "%s: %s", node, finding.text);
	else if (watch->rounds.error[0] != '\0')
		request_fail(r, NULL, "%s: %s", node, watch->rounds.error);
	else
		request_progress(r,
		    PATH_FORMAT("%s the pages of %s",
			is_step(r, "compare") ? "comparing" : "verifying",
			node));
}

/* Without a step, the node reads its pages and compares them at once. */
void
control_verify(struct request *r)
{
	const bool is_whole = is_step(r, "");

	if (request_has_postgres(r) && (is_whole || is_step(r, "begin")))
		page_watch_ask(r->parts->pages, READ_REQUESTED,
		    clock_wall_us());
	if (request_has_postgres(r) && (is_whole || is_step(r, "compare")))
		page_watch_compare(r->parts->pages, false);
	if (request_has_postgres(r) ||
	    r->parts->pages->found.pages == PAGES_CORRUPT)
		request_wait(r, await_result);
	else
		request_refuse(r, NULL, "PostgreSQL is not running on %s",
		    r->local->conf.node);
}

void
control_verify_start(struct request *r)
{
	const enum page_read otherwise = request_flag_arg(r, "urgent") ?
	    READ_REQUESTED :
	    READ_ROUTINE;

	if (request_flag_arg(r, "compare"))
		page_watch_compare(r->parts->pages, true);
	else
		page_watch_ask(r->parts->pages,
		    request_flag_arg(r, "suspected") ? READ_SUSPECTED :
						       otherwise,
		    json_number_of(r->args, "due_us"));
	request_done(r, NULL, "the pages will be verified");
}

static void
await_acceptance(struct request *r)
{
	const struct page_watch *watch = r->parts->pages;

	if (watch->next.accepts_overwritten || watch->rounds.busy)
		request_progress(r, "waiting for the read of the pages");
	else if (watch->rounds.error[0] != '\0')
		request_fail(r, NULL, "%s: %s", r->local->conf.node,
		    watch->rounds.error);
	else
		request_done(r, NULL, "%s no longer warns of those pages",
		    r->local->conf.node);
}

void
control_accept_pages(struct request *r)
{
	struct page_watch *watch = r->parts->pages;

	if (watch->compared.overwritten[0] == '\0') {
		request_done(r, NULL, "%s knows of no overwritten page",
		    r->local->conf.node);
		return;
	}
	server_note_cut_short(r->server,
	    PATH_FORMAT("the operator has accepted the contents of %s",
		watch->compared.overwritten));
	watch->next.accepts_overwritten = true;
	request_wait(r, await_acceptance);
}

static void
indexes_accepted(struct request *r)
{
	request_done(r, NULL, "the indexes count as sound");
}

void
control_accept_indexes(struct request *r)
{
	const struct report *primary = request_report(r,
	    state_reign(&r->local->state)->primary_id);
	struct collation_damage damage;
	struct command command;

	request_new_command(&command, CMD_SECTION);
	command.u.row = (struct section_row){ .tag = SECTION_COLLATIONS,
		.key = COLLATIONS_KEY };
	shorten_copy(command.why, sizeof(command.why),
	    "the operator has accepted the indexes on text as sound");
	if (!collation_damage_find(&r->local->state, &damage))
		request_done(r, NULL, "no damage to indexes is remembered");
	else if (primary != NULL && primary->more.integrity.sorts_otherwise)
		request_refuse(r,
		    "See \"Collations\" in failover-configuration(7).",
		    "the primary still sorts text by another collation version "
		    "than the recorded one");
	else
		request_propose(r, &command, indexes_accepted);
}
