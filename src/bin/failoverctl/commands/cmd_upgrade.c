/*
 * cmd_upgrade.c - failoverctl upgrade: moves the cluster to a newer major version
 * of PostgreSQL.
 */
#include <stdlib.h>
#include <string.h>

#include "../backup_cli.h"
#include "../point.h"
#include "../primary_change.h"
#include "../text.h"
#include "../upgrade_text.h"
#include "../when_internal.h"
#include "core/texts.h"
#include "core/typed.h"
#include "postgres/postgres_restored.h"
#include "upgrade/upgrade_request.h"

#define PAUSE_MAX_MS 86400000
#define HISTORY_MS   3000
#define POLL_MS	     100
/* A rollback waits this long for its promotion. */
#define PROMOTION_MS 120000

static json_t *
action(const char *what)
{
	return json_pack("{s:s}", "what", what);
}

/* Replaces the text of a successful answer, and keeps its data. */
static void
answer_done(struct answer *answer, json_t *data, const char *text)
{
	json_incref(data);
	answer_set(answer, EXIT_DONE, NULL, "%s", text);
	json_object_set_new(answer->object, "data", data);
}

/* ---- the dry run and the rehearsal ---- */

/* Returns the arguments that describe the target, or NULL after an error. */
static json_t *
target_args(struct cli *cli)
{
	const char *to = cli_value(cli, "--to");
	const char *pause = cli_value(cli, "--max-pause");
	const char *const paths[] = { cli_value(cli, "--bin-dir"),
		cli_value(cli, "--data-dir") };
	char errmsg[ERRMSG_MAX] = "";
	int64_t pause_ms = 0;
	int sign = 0;
	json_t *args = NULL;

	if (to[0] == '\0' || strlen(to) > 3 ||
	    to[strspn(to, "0123456789")] != 0)
		snprintf(errmsg, sizeof(errmsg),
		    "--to takes a major version, such as 18");
	else if (pause != NULL &&
	    (!when_read_duration(pause, &sign, &pause_ms) || sign != 0 ||
		pause_ms <= 0 || pause_ms > PAUSE_MAX_MS))
		snprintf(errmsg, sizeof(errmsg),
		    "--max-pause takes a duration, such as 90s, of up to a "
		    "day");
	else if ((paths[0] != NULL && paths[0][0] != '/') ||
	    (paths[1] != NULL && paths[1][0] != '/') ||
	    (args = json_pack("{s:i,s:I,s:s*,s:s*,s:s*,s:b}", "to",
		 (int)strtol(to, NULL, 10), "max_pause_ms",
		 (json_int_t)pause_ms, "keep", cli_value(cli, "--keep"),
		 "bin_dir", paths[0], "dir", paths[1], "reindex_later",
		 cli_has(cli, "--reindex-later"))) == NULL)
		snprintf(errmsg, sizeof(errmsg),
		    "--bin-dir and --data-dir take an absolute path in UTF-8");
	if (args == NULL)
		(void)cli_fail(cli, EXIT_USAGE_ERROR, NULL, "%s", errmsg);
	return args;
}

/* Returns true if there is no obstacle.  Otherwise the answer is a refusal. */
static bool
try_on_nodes(struct cli *cli, json_t *target, const char *what,
    struct answer *answer)
{
	json_t *args = json_copy(target), *data;
	size_t count;

	json_object_update_new(args,
	    json_pack("{s:s,s:b}", "what", what, "dry_run", true));
	if (!cli->json)
		cli_note("trying pg_upgrade on a copy of the database");
	if (cli_call(cli, "upgrade", args, "upgrade --cancel", answer) !=
	    EXIT_DONE)
		return false;
	data = answer_data(answer);
	count = json_array_size(json_object_get(data, "obstacles"));
	if (count == 0)
		return true;
	if (!cli->json)
		upgrade_print_findings(stderr, data, "obstacles");
	json_incref(data);
	answer_set(answer, EXIT_REFUSED, NULL,
	    "%s cannot be upgraded because of %zu obstacle%s; nothing was "
	    "changed",
	    json_text(data, "cluster"), count, count == 1 ? "" : "s");
	json_object_set_new(answer->object, "data", data);
	return false;
}

static void
print_rehearsal(struct cli *cli, const char *node, json_t *data)
{
	const json_t *copy = json_object_get(json_object_get(data, "nodes"),
	    node);
	char host[2 * CONF_PATH_MAX], user[256], dir[4 * CONF_PATH_MAX];

	upgrade_print_findings(stdout, data, "notes");
	printf(
	    "A copy of the database runs on PostgreSQL %s on %s, in %s.\n"
	    "Try it there, as PostgreSQL's operating system user:\n"
	    "  psql -h %s -p " REHEARSAL_PORT
	    " -U %s postgres\n"
	    "Its foreign tables and dblink reach other servers only after:\n"
	    "  echo '[" RESTORED_SERVICE "]' >%s/" RESTORED_SERVICE_FILE
	    "\n"
	    "Then remove it:\n"
	    "  failoverctl%s upgrade --cancel\n",
	    json_text(copy, "to"), node, json_text(copy, "directory"),
	    typed_quote(json_text(copy, "socket"), host, sizeof(host)),
	    typed_quote(json_text(copy, "superuser"), user, sizeof(user)),
	    typed_quote(json_text(copy, "directory"), dir, sizeof(dir)),
	    cli->paste);
}

static int
rehearse(struct cli *cli, json_t *target)
{
	char node[NAME_MAX_LEN + 1];
	struct answer answer = { 0 };

	if (cli_has(cli, "--node"))
		snprintf(node, sizeof(node), "%s", cli_value(cli, "--node"));
	else if (cli_call(cli, "ping", NULL, NULL, &answer) == EXIT_DONE)
		snprintf(node, sizeof(node), "%s",
		    json_text(answer_data(&answer), "node"));
	else
		return cli_finish(cli, &answer);
	json_object_set_new(target, "on", control_text(node));
	if (try_on_nodes(cli, target, "rehearse", &answer) && !cli->json)
		print_rehearsal(cli, node, answer_data(&answer));
	return cli_finish(cli, &answer);
}

static int
cancel(struct cli *cli)
{
	struct answer answer = { 0 };
	char text[ERRMSG_MAX] = "there is no upgrade or rehearsal to cancel";
	json_t *data, *result;
	const char *node;

	if (cli_call(cli, "upgrade", action("cancel"), "jobs", &answer) !=
	    EXIT_DONE)
		return cli_finish(cli, &answer);
	data = answer_data(&answer);
	if (json_object_get(data, "applied") != NULL)
		snprintf(text, sizeof(text), "the upgrade was cancelled");
	json_object_foreach(json_object_get(data, "nodes"), node, result)
		if (json_object_get(result, "removed") != NULL)
			snprintf(text, sizeof(text),
			    "the copy of the rehearsal on %s was removed",
			    node);
	if (json_array_size(json_object_get(data, "obstacles")) > 0) {
		upgrade_print_findings(stderr, data, "obstacles");
		answer_set(&answer, EXIT_BEGUN_FAILED, NULL,
		    "a copy may be left on some nodes");
	} else
		answer_done(&answer, data, text);
	return cli_finish_settled(cli, NULL, &answer);
}

/* ---- the upgrade ---- */

/* Returns how long writes paused in the last upgrade, or 0 if that is unknown. */
static json_int_t
ask_pause_ms(struct cli *cli)
{
	json_t *history = cli_peek(cli, "history");
	json_int_t newest = 0, pause_ms = 0;
	json_t *item;
	size_t i;

	json_array_foreach(json_object_get(history, "history"), i, item)
		if (strcmp(json_text(item, "cause"), "upgrade") == 0 &&
		    json_number_of(item, "epoch") > newest) {
			newest = json_number_of(item, "epoch");
			pause_ms = json_number_of(item, "outage_ms");
		}
	json_decref(history);
	return pause_ms;
}

/* The history learns of the pause shortly after the first commit. */
static void
report_success(struct cli *cli, const json_t *plan, struct answer *answer)
{
	char text[ERRMSG_MAX], pause[TEXT_NUMBER_MAX];
	struct polling polling = { POLL_MS, .limit_ms = HISTORY_MS };
	json_int_t pause_ms = 0;

	snprintf(text, sizeof(text), "%.200s.", answer_text(answer));
	json_decref(cli_settled_status(cli, NULL));
	while (pause_ms <= 0 && cli_poll(cli, &polling))
		pause_ms = ask_pause_ms(cli);
	if (pause_ms > 0)
		text_append(text, sizeof(text), " Writes paused for %s.",
		    text_duration(pause, pause_ms));
	if (json_text(plan, "kept")[0] != '\0')
		text_append(text, sizeof(text),
		    " Run \"failoverctl%s upgrade --finish\" when you are "
		    "satisfied, or \"--rollback\".",
		    cli->paste);
	json_object_set_new(answer_data(answer), "pause_ms",
	    pause_ms > 0 ? json_integer(pause_ms) : json_null());
	json_object_set(answer_data(answer), "estimate_ms",
	    json_object_get(plan, "pause_ms"));
	answer_done(answer, answer_data(answer), text);
}

static int
upgrade(struct cli *cli, json_t *target, int64_t at_us)
{
	struct answer answer = { 0 };
	json_t *plan;

	if (!try_on_nodes(cli, target, "try", &answer))
		return cli_finish(cli, &answer);
	if (!cli->json)
		upgrade_print_plan(cli_has(cli, "--dry-run") ? stdout : stderr,
		    answer_data(&answer));
	if (cli_has(cli, "--dry-run"))
		return cli_finish(cli, &answer);
	plan = answer_take_data(&answer);
	json_object_update_new(target,
	    json_pack("{s:s,s:I,s:s,s:I,s:b}", "what", "start", "max_pause_ms",
		json_number_of(plan, "max_pause_ms"), "keep",
		json_text(plan, "kept")[0] != '\0' ? json_text(plan, "kept") :
						     "none",
		"at_us", (json_int_t)at_us, "wait", cli->wait && at_us == 0));
	if (cli_confirm(cli, "Upgrade the cluster?", &answer) == 0 &&
	    cli_call(cli, "upgrade", json_incref(target), "jobs", &answer) ==
		EXIT_DONE &&
	    cli->wait && at_us == 0)
		report_success(cli, plan, &answer);
	json_decref(plan);
	return cli_finish(cli, &answer);
}

/* ---- finishing and rolling back ---- */

/* Returns what the agent says about the node that has stayed behind, or NULL. */
static json_t *
ask_about_kept(struct cli *cli, const char *what, struct answer *answer)
{
	return cli_fetch(cli, "upgrade",
	    json_pack("{s:s,s:b}", "what", what, "dry_run", true), answer);
}

/* Until there is a full backup, the kept node is the only way back. */
static json_t *
await_backup(struct cli *cli, struct answer *answer)
{
	struct polling polling = { BACKUP_POLL_MS, .waits = true };
	json_t *kept;

	while ((kept = ask_about_kept(cli, "finish", answer)) != NULL &&
	    json_flag(kept, "lacks_backup")) {
		if (json_text(kept, "backup_error")[0] != '\0' || !cli->wait)
			answer_set(answer, EXIT_REFUSED,
			    "Run failoverctl backup --full, and then this "
			    "command again.",
			    "there is no full backup of this version yet%s%s",
			    cli->wait ? ": " : "",
			    cli->wait ? json_text(kept, "backup_error") : "");
		else
			cli_poll_note(&polling,
			    "waiting for the first full backup");
		json_decref(kept);
		if (answer->object != NULL ||
		    !backup_poll(cli, &polling, answer))
			return NULL;
	}
	return kept;
}

/* Asks, and sends the request.  Returns true if the request was carried out. */
static bool
confirm_and_send(struct cli *cli, json_t *args, const char *question,
    struct answer *answer)
{
	if (cli_confirm_plan(cli, answer, "%s", question) == 0)
		return cli_call(cli, "upgrade", args, "status", answer) ==
		    EXIT_DONE;
	json_decref(args);
	return false;
}

static int
finish(struct cli *cli)
{
	char question[ERRMSG_MAX], done[ERRMSG_MAX];
	struct answer answer = { 0 };
	json_auto_t *kept = await_backup(cli, &answer);

	if (kept == NULL)
		return cli_finish(cli, &answer);
	snprintf(question, sizeof(question),
	    "The data of PostgreSQL %lld on %s will be overwritten by a copy "
	    "of the primary's.%s",
	    json_number_of(kept, "previous"), json_text(kept, "kept"),
	    json_number_of(kept, "previous") > json_number_of(kept, "major") ?
		" The commits that the rollback has left out are lost with "
		"it." :
		"");
	snprintf(done, sizeof(done), "%s is being copied to PostgreSQL %lld",
	    json_text(kept, "kept"), json_number_of(kept, "major"));
	if (confirm_and_send(cli, action("finish"), question, &answer))
		answer_done(&answer, answer_data(&answer), done);
	return cli_finish_settled(cli, json_text(kept, "kept"), &answer);
}

static bool
is_primary(struct cli *cli, const char *node)
{
	json_auto_t *status = cli_peek(cli, "status");

	return strcmp(json_text(status, "primary"), node) == 0;
}

static void
await_rollback(struct cli *cli, const json_t *kept, struct answer *answer)
{
	struct polling polling = { POLL_MS, PROMOTION_MS, .waits = true };
	const char *node = json_text(kept, "kept");
	char text[ERRMSG_MAX];

	/* The end of the job says whether the last WAL was archived. */
	if (cli->wait && !cli->json && answer_text(answer)[0] != '\0')
		cli_note("%s", answer_text(answer));
	snprintf(text, sizeof(text), "%s %s primary on PostgreSQL %lld", node,
	    cli->wait ? "is" : "is to become",
	    json_number_of(kept, "previous"));
	while (cli->wait && !is_primary(cli, node))
		if (!cli_poll(cli, &polling)) {
			answer_set(answer, EXIT_BEGUN_FAILED,
			    "Run failoverctl status.",
			    "the rollback is decided, but %s is not primary "
			    "yet",
			    node);
			return;
		}
	answer_done(answer, answer_data(answer), text);
}

static int
roll_back(struct cli *cli)
{
	char loss[ERRMSG_MAX], time[POINT_TEXT_MAX];
	struct answer answer = { 0 };
	json_auto_t *kept = ask_about_kept(cli, "rollback", &answer);

	if (kept == NULL)
		return cli_finish(cli, &answer);
	primary_change_show(cli);
	snprintf(loss, sizeof(loss),
	    "%s will become primary on PostgreSQL %lld, without any commit "
	    "made since %s%s. %s %s.%s Until a standby has been copied, new "
	    "commits %s.",
	    json_text(kept, "kept"), json_number_of(kept, "previous"),
	    point_text(json_number_of(kept, "taken_us"), time),
	    json_flag(kept, "may_lag") ?
		", and without earlier ones that it had not received" :
		"",
	    json_text(kept, "primary"),
	    json_flag(kept, "primary_is_lost") ?
		"may have lost those commits, and they are overwritten on all "
		"other nodes" :
		"will be stopped, and keeps those commits in its data "
		"directory",
	    json_flag(kept, "skips_archive") ?
		" Its last WAL may not be archived." :
		"",
	    json_flag(kept, "required") ? "wait" : "are not replicated");
	if (!cli_has_any(cli, "--accept-data-loss", "--dry-run", NULL))
		answer_set(&answer, EXIT_REFUSED,
		    "Add --accept-data-loss to continue.", "%s", loss);
	else if (confirm_and_send(cli,
		     json_pack("{s:s,s:b,s:b}", "what", "rollback",
			 "accept_data_loss", true, "wait", cli->wait),
		     loss, &answer))
		await_rollback(cli, kept, &answer);
	return cli_finish_settled(cli, NULL, &answer);
}

/* ---- the command ---- */

/* Returns why the options do not go together, or NULL. */
static const char *
find_misuse(const struct cli *cli)
{
	const bool rehearses = cli_has(cli, "--rehearse");

	if (cli_has(cli, "--to") + cli_has(cli, "--finish") +
		cli_has(cli, "--rollback") + cli_has(cli, "--cancel") !=
	    1)
		return "give one of --to, --finish, --rollback and --cancel";
	if (!cli_has(cli, "--to") &&
	    cli_has_any(cli, "--rehearse", "--keep", "--max-pause", "--at",
		"--bin-dir", "--reindex-later", NULL))
		return "that option needs --to";
	if (!rehearses && cli_has_any(cli, "--node", "--data-dir", NULL))
		return "--node and --data-dir need --rehearse";
	if (rehearses &&
	    cli_has_any(cli, "--dry-run", "--keep", "--max-pause", "--at",
		NULL))
		return "--rehearse cannot be used with --dry-run, --keep, "
		       "--max-pause or --at";
	if (cli_has(cli, "--cancel") && cli_has(cli, "--dry-run"))
		return "--cancel cannot be used with --dry-run";
	if (cli_has(cli, "--accept-data-loss") && !cli_has(cli, "--rollback"))
		return "--accept-data-loss needs --rollback";
	return NULL;
}

static int
cmd_upgrade(struct cli *cli)
{
	int64_t at_us = 0;
	json_auto_t *target = NULL;

	if (find_misuse(cli) != NULL)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "%s",
		    find_misuse(cli));
	if (!cli_has(cli, "--to"))
		return cli_has(cli, "--finish") ? finish(cli) :
		    cli_has(cli, "--rollback")	? roll_back(cli) :
						  cancel(cli);
	target = cli_time_at(cli, &at_us) ? target_args(cli) : NULL;
	if (target == NULL)
		return EXIT_USAGE_ERROR;
	return cli_has(cli, "--rehearse") ? rehearse(cli, target) :
					    upgrade(cli, target, at_us);
}

static const struct option_rule upgrade_options[] = {
	{ "--to", "VERSION", .help = "the major version to go to, such as 18" },
	{ "--dry-run",
	    .help =
		"try it on a sparse copy on every node, and change nothing" },
	{ "--rehearse",
	    .help = "upgrade a whole copy on one node, and leave it running" },
	{ "--node", "NODE", .kind = VALUE_WORD,
	    .help = "with --rehearse: the node for the copy" },
	{ "--data-dir", "DIR",
	    .help = "with --rehearse: the directory for the copy" },
	{ "--keep", "NODE", .kind = VALUE_WORD,
	    .help = "the standby that stays on the old version, or \"none\"" },
	{ "--max-pause", "DURATION", .kind = VALUE_DURATION,
	    .help = "give up if writes have paused for this long" },
	{ "--at", "TIME", .kind = VALUE_DATE,
	    .help = "try it now, and upgrade at that time" },
	{ "--bin-dir", "DIR", .help = "where the new version's programs are" },
	{ "--reindex-later",
	    .help = "go on although the version of a collation changes" },
	{ "--cancel",
	    .help = "cancel an upgrade, or remove the copy of a rehearsal" },
	{ "--finish", .help = "upgrade the node that has stayed behind" },
	{ "--rollback", .help = "promote the node that has stayed behind" },
	{ "--accept-data-loss",
	    .help = "with --rollback: lose every commit since the upgrade" },
	{ 0 }
};

const struct cli_command command_upgrade = {
	.name = "upgrade",
	.run = cmd_upgrade,
	.usage = "--to VERSION [options] | --finish | --rollback",
	.help = "move the cluster to a newer major version of PostgreSQL",
	.example = "upgrade --to 18 --dry-run",
	.about =
	    "Tries pg_upgrade on every node first, and asks for "
	    "confirmation; without a terminal, --yes is required. See "
	    "failover-upgrade(7).",
	.options = upgrade_options,
};
