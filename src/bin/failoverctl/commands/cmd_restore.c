/*
 * cmd_restore.c - failoverctl restore: makes a copy of the database for
 * inspection, and then accepts or cancels it.
 */
#include <stdlib.h>
#include <string.h>

#include "../backup_cli.h"
#include "../point.h"
#include "../primary_change.h"
#include "../text.h"
#include "core/quote.h"
#include "core/typed.h"
#include "lib/clock.h"
#include "postgres/postgres_restored.h"

#define DECIDE                                                                 \
	"Run \"failoverctl restore --accept\" or \"failoverctl "               \
	"restore --cancel\"."
#define REMOVAL_MS 60000

static bool
is_at(const json_t *restore, const char *step)
{
	return strcmp(json_is_object(restore) ? json_text(restore, "step") :
						"none",
		   step) == 0;
}

/* Describes the plan's target with a phrase such as "as of TIME". */
static const char *
point_of(const json_t *plan, char text[ERRMSG_MAX])
{
	const struct restore_plan planned = restore_plan_read(plan);
	const bool before = strcmp(planned.kind, "before") == 0;
	char time[POINT_TEXT_MAX];

	if (planned.at_us == 0)
		snprintf(text, ERRMSG_MAX, "as of %s",
		    planned.value[0] != '\0' ? planned.value :
					       "the end of the archive");
	else if (planned.xid != 0)
		snprintf(text, ERRMSG_MAX,
		    "as of just before the commit at %s (transaction %lld)",
		    point_text(planned.at_us, time), planned.xid);
	else
		snprintf(text, ERRMSG_MAX, "as %s %s",
		    before ? "of just before the commit at" : "of",
		    point_text(planned.at_us, time));
	return text;
}

static void
print_last_commit(const json_t *plan)
{
	const struct restore_plan planned = restore_plan_read(plan);
	char time[POINT_TEXT_MAX];

	if (planned.commit_us.value != 0)
		cli_note("the last commit in the restored copy was made at %s",
		    point_text(planned.commit_us.value, time));
	else if (planned.commit_us.present)
		cli_note(
		    "the last commit in the restored copy is older than "
		    "backup %s",
		    planned.label);
	if (planned.skipped != 0)
		cli_note(
		    "a DROP DATABASE or DROP TABLESPACE was in progress at the "
		    "restore target, so the restored copy ends before that "
		    "statement; commits of other sessions left out as a "
		    "result: %lld",
		    planned.skipped);
}

/* Builds the libpq connection string of the restored copy. */
static void
conninfo_of(const json_t *plan, char text[ERRMSG_MAX])
{
	const char *dir = restore_location_read(plan).socket;
	char host[ERRMSG_MAX - 128];

	quote_text(quote_if_needed(QUOTE_CONNINFO, dir), dir, host,
	    sizeof(host));
	snprintf(text, ERRMSG_MAX,
	    "host=%s port=" RESTORED_PORT " user=" AGENT_ROLE
	    " dbname=postgres",
	    host);
}

static void
print_notes(const json_t *restore)
{
	if (is_at(restore, "ready") && json_text(restore, "text")[0] != '\0')
		cli_note("in the copy: %s", json_text(restore, "text"));
}

static int
show(struct cli *cli, json_t *restore)
{
	const json_t *plan = json_object_get(restore, "plan");
	char point[ERRMSG_MAX], conninfo[ERRMSG_MAX], quoted[2 * ERRMSG_MAX];
	char dir[4 * CONF_PATH_MAX];
	const char *node = json_text(restore, "node");
	struct answer answer = { 0 };

	conninfo_of(plan, conninfo);
	json_object_set_new(restore, "conninfo", control_text(conninfo));
	answer_set(&answer, EXIT_DONE, NULL,
	    "a copy of the database %s is %s on %s", point_of(plan, point),
	    is_at(restore, "making") ? "being made" :
				       json_text(restore, "step"),
	    node);
	json_object_set(answer.object, "data", restore);
	(void)cli_finish(cli, &answer);
	print_last_commit(plan);
	print_notes(restore);
	if (!cli->json && is_at(restore, "ready"))
		printf(
		    "Inspect it on %s, as PostgreSQL's operating system user:\n"
		    "  psql %s\n"
		    "Its foreign tables and dblink reach other servers only "
		    "after:\n"
		    "  echo '[" RESTORED_SERVICE "]' >%s/" RESTORED_SERVICE_FILE
		    "\n"
		    "Then extract what you need with pg_dump and remove the "
		    "copy:\n"
		    "  failoverctl%s restore --cancel\n"
		    "Or discard all later commits and continue from the copy:\n"
		    "  failoverctl%s restore --accept\n",
		    node, typed_quote(conninfo, quoted, sizeof(quoted)),
		    typed_quote(restore_location_read(plan).dir, dir,
			sizeof(dir)),
		    cli->paste, cli->paste);
	return EXIT_DONE;
}

/* ---- waiting ---- */

/*
 * Waits until the request in answer has been applied and the restore has moved
 * past the given step or, if step is NULL, has finished.  Returns the state of
 * the restore.
 */
static json_t *
await(struct cli *cli, const char *step, struct answer *answer)
{
	const json_int_t applied = json_number_of(answer_data(answer),
	    "applied");
	struct polling polling = { .every_ms = BACKUP_POLL_MS };
	json_t *state, *restore;
	bool known;

	if (answer->exit != EXIT_DONE)
		return NULL;
	answer_clear(answer);
	while (backup_poll(cli, &polling, answer) &&
	    (state = backup_state(cli, NULL, answer)) != NULL) {
		restore = json_incref(json_object_get(state, "restore"));
		known = json_number_of(state, "applied") >= applied;
		json_decref(state);
		if (known &&
		    (!cli->wait ||
			(step != NULL ? !is_at(restore, step) :
					is_at(restore, "none"))))
			return restore;
		if (known && is_at(restore, "making") &&
		    json_text(restore, "text")[0] != '\0')
			cli_poll_note(&polling, "%s: %s",
			    json_text(restore, "node"),
			    json_text(restore, "text"));
		json_decref(restore);
	}
	return NULL;
}

/*
 * Waits until the copy is removed, so that the next restore finds the directory
 * empty.  Errors are ignored, because the node may be down.
 */
static void
await_removal(struct cli *cli, const json_t *restore)
{
	SCOPED_ANSWER struct answer answer = { 0 };
	bool there = cli->wait;
	json_t *state;
	struct polling polling = { BACKUP_POLL_MS, .limit_ms = REMOVAL_MS };

	while (there && cli_poll(cli, &polling)) {
		state = backup_state(cli, json_text(restore, "node"), &answer);
		there = json_flag(state, "has_copy");
		json_decref(state);
	}
}

/* ---- making, cancelling and accepting a copy ---- */

static bool
is_utf8(const char *text)
{
	json_auto_t *string = json_string(text);

	return string != NULL;
}

static json_t *
make_plan(struct cli *cli, struct answer *answer)
{
	char errmsg[ERRMSG_MAX];
	json_auto_t *to = point_read_aloud(cli_value(cli, "--to"),
	    clock_wall_us(), errmsg);
	const struct backup_request request = { .verb = VERB_PLAN,
		.target = to,
		.on_node = cli_value(cli, "--node"),
		.dir = cli_value(cli, "--data-dir") };

	if (to == NULL)
		answer_set(answer, EXIT_USAGE_ERROR, NULL, "%s", errmsg);
	else if (request.dir != NULL && !is_utf8(request.dir))
		answer_set(answer, EXIT_USAGE_ERROR, NULL,
		    "--data-dir must be valid UTF-8");
	else
		return backup_work(cli, &request, answer);
	return NULL;
}

static int
make(struct cli *cli)
{
	char point[ERRMSG_MAX], size[TEXT_NUMBER_MAX];
	struct answer answer = { 0 };
	json_t *plan = make_plan(cli, &answer), *restore;

	if (plan != NULL && cli_has(cli, "--dry-run")) {
		answer_set(&answer, EXIT_DONE, NULL,
		    "would make a copy of the database %s from backup %s (%s) "
		    "in \"%s\" on %s",
		    point_of(plan, point), restore_plan_read(plan).label,
		    text_bytes(size, restore_plan_read(plan).bytes),
		    restore_location_read(plan).dir,
		    restore_location_read(plan).node);
		print_last_commit(plan);
		json_object_set_new(answer.object, "data", plan);
		return cli_finish(cli, &answer);
	}
	if (plan != NULL)
		cli_call(cli, "restore",
		    json_pack("{s:s,s:s,s:o}", "what", "begin", "on",
			restore_location_read(plan).node, "plan", plan),
		    "restore", &answer);
	restore = await(cli, "making", &answer);
	if (restore != NULL && is_at(restore, "none")) {
		await_removal(cli, restore);
		answer_set(&answer, EXIT_BEGUN_FAILED, NULL,
		    "no copy was made, and the database is unchanged: %s",
		    json_text(restore, "text"));
	} else if (restore != NULL)
		(void)show(cli, restore);
	json_decref(restore);
	return answer.object != NULL ? cli_finish(cli, &answer) : EXIT_DONE;
}

static int
cancel(struct cli *cli)
{
	struct answer answer = { 0 };
	json_t *restore;

	cli_call(cli, "restore", json_pack("{s:s}", "what", "cancel"),
	    "restore", &answer);
	restore = await(cli, "ready", &answer);
	if (restore != NULL) {
		await_removal(cli, restore);
		answer_set(&answer, EXIT_DONE, NULL,
		    "the restored copy on %s was removed",
		    json_text(restore, "node"));
	}
	json_decref(restore);
	return cli_finish(cli, &answer);
}

static int
confirm(struct cli *cli, const json_t *restore, struct answer *answer)
{
	const long long major =
	    restore_plan_read(json_object_get(restore, "plan")).major;
	char point[ERRMSG_MAX];

	if (primary_change_preview_restore(cli, answer) != 0)
		return -1;
	print_last_commit(json_object_get(restore, "plan"));
	print_notes(restore);
	if (major != 0)
		cli_note(
		    "WARNING: the copy is of another major version, so every "
		    "node returns to PostgreSQL %lld, and a node that an "
		    "upgrade has kept is overwritten",
		    major);
	return cli_confirm_plan(cli, answer,
	    "%s will become primary, with the database %s; all later commits "
	    "will be discarded, and the other nodes will be cloned from it, "
	    "without keeping a copy of their data (.before-reclone).",
	    json_text(restore, "node"),
	    point_of(json_object_get(restore, "plan"), point));
}

static int
accept_copy(struct cli *cli, const json_t *before)
{
	struct answer answer = { 0 };
	char time[POINT_TEXT_MAX];
	json_t *restore;

	if (is_at(before, "ready") && confirm(cli, before, &answer) != 0)
		return cli_finish(cli, &answer);
	cli_call(cli, "restore",
	    json_pack("{s:s,s:b,s:b}", "what", "accept", "wait", cli->wait,
		"accept_data_loss", cli_has(cli, "--accept-data-loss")),
	    "restore", &answer);
	restore = cli->wait ? await(cli, NULL, &answer) : NULL;
	if (restore == NULL)
		return cli_finish(cli, &answer);
	await_removal(cli, restore);
	answer_set(&answer,
	    json_flag(restore, "failed") ? EXIT_BEGUN_FAILED : EXIT_DONE, NULL,
	    "%s", json_text(restore, "text"));
	json_object_set_new(answer.object, "data", restore);
	/*
	 * The time at which the copy was accepted is stored as a floating-point
	 * number, so it is truncated to milliseconds.
	 */
	point_text((int64_t)(json_number_value(json_object_get(restore,
				 "accepted")) *
		       1e3) *
		1000,
	    time);
	json_object_set_new(restore, "before", json_string(time));
	if (cli_finish_settled(cli, NULL, &answer) != EXIT_DONE)
		return EXIT_BEGUN_FAILED;
	if (!cli->json)
		printf(
		    "Any subscriptions are disabled: drop each, empty its "
		    "tables, and create it again.\n"
		    "The previous database can still be restored:\n"
		    "  failoverctl%s restore --to \"%s\"\n",
		    cli->paste, time);
	return EXIT_DONE;
}

static int
act(struct cli *cli, json_t *restore)
{
	char point[ERRMSG_MAX];

	if (cli_has(cli, "--cancel"))
		return cancel(cli);
	if (cli_has(cli, "--accept"))
		return accept_copy(cli, restore);
	if (!cli_has(cli, "--to"))
		return is_at(restore, "none") ?
		    cli_fail(cli, EXIT_REFUSED,
			"Run \"failoverctl restore --to TIME\" to make a "
			"restored copy.",
			"there is no restored copy") :
		    show(cli, restore);
	if (is_at(restore, "none") || cli_has(cli, "--dry-run"))
		return make(cli);
	return cli_fail(cli, EXIT_REFUSED, DECIDE,
	    "a copy of the database %s already exists on %s",
	    point_of(json_object_get(restore, "plan"), point),
	    json_text(restore, "node"));
}

static int
cmd_restore(struct cli *cli)
{
	struct answer answer = { 0 };
	json_auto_t *state = NULL;

	if (cli_has(cli, "--find"))
		return !cli_has_any(cli, "--to", "--accept", "--cancel",
			   "--node", "--data-dir", "--dry-run",
			   "--accept-data-loss", NULL) ?
		    restore_find(cli) :
		    cli_fail(cli, EXIT_USAGE_ERROR, NULL,
			"--find accepts only a name, --since and --until; no "
			"other option can be combined with it");
	if (cli_has_any(cli, "--since", "--until", NULL))
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL,
		    "--since and --until require --find");
	if (cli_has(cli, "--to") + cli_has(cli, "--accept") +
		cli_has(cli, "--cancel") >
	    1)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL,
		    "--to, --accept and --cancel cannot be combined; use --to "
		    "first, and inspect the restored copy");
	if ((!cli_has(cli, "--to") &&
		cli_has_any(cli, "--node", "--data-dir", NULL)) ||
	    (cli_has(cli, "--cancel") && cli_has(cli, "--dry-run")))
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL,
		    "--node and --data-dir require --to, and --dry-run cannot "
		    "be used with --cancel");
	state = backup_state(cli, NULL, &answer);
	if (state == NULL)
		return cli_finish(cli, &answer);
	return act(cli, json_object_get(state, "restore"));
}

static const struct option_rule restore_options[] = {
	{ "--find", "NAME", .kind = VALUE_OPTIONAL,
	    .help = "list the commits that dropped or truncated a table or "
		    "other object, optionally only those named NAME" },
	{ "--since", "TIME", .kind = VALUE_PHRASE,
	    .help = "with --find: start of the period to search" },
	{ "--until", "TIME", .kind = VALUE_PHRASE,
	    .help = "with --find: end of the period to search" },
	{ "--to", "POINT", .kind = VALUE_PHRASE,
	    .help = "make a copy of the database as it was at this point" },
	{ "--node", "NODE", .kind = VALUE_WORD,
	    .help = "with --to: the node on which to restore the copy" },
	{ "--data-dir", "DIR",
	    .help = "with --to: an empty directory for the restored copy" },
	{ "--accept",
	    .help = "replace the cluster's database with the "
		    "restored copy" },
	{ "--accept-data-loss",
	    .help = "with --accept: discard the WAL that an unhealthy primary "
		    "has not archived" },
	{ "--cancel", .kind = VALUE_IGNORED,
	    .help = "remove the restored copy" },
	{ "--dry-run",
	    .help = "with --to or --accept: only show what would be done" },
	{ 0 }
};

const struct cli_command command_restore = {
	.name = "restore",
	.run = cmd_restore,
	.usage = "--find [NAME] | --to POINT | --accept | --cancel",
	.help = "restore a copy of the database as it was earlier",
	.example = "restore --to '10 min ago'",
	.about =
	    "--to accepts \"2026-03-01 02:30:07\", 02:30, \"10 min ago\", "
	    "latest, an LSN or xid:735 (the copy ends just before those), a "
	    "backup label or a restore point. The cluster is not changed until "
	    "--accept, which asks first. Without options, the command shows "
	    "the current copy.",
	.options = restore_options,
};
