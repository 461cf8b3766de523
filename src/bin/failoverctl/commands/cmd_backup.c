/*
 * cmd_backup.c - failoverctl backup: takes a backup, runs a restore test, or
 * lists the backups.
 *
 * The command only requests the work and waits; the cluster continues the work
 * if the command is interrupted.
 */
#include <string.h>

#include "../backup_cli.h"
#include "../point.h"
#include "core/backup_outcome.h"
#include "core/typed.h"

#define TRIES 3 /* backup attempts, each on another node */
/*
 * number of polls with no job running after which we stop waiting for a restore
 * test
 */
#define IDLE_POLLS    30
#define FIRST_TEST_MS 30000 /* how long setup waits for the first test */

json_t *
backup_state(struct cli *cli, const char *node, struct answer *answer)
{
	cli_call(cli, "backup-state", json_pack("{s:s*}", "node", node), NULL,
	    answer);
	return answer_take_data(answer);
}

json_t *
backup_work(struct cli *cli, const struct backup_request *request,
    struct answer *answer)
{
	const int timeout_ms = cli->timeout_ms;
	char text[POINT_TEXT_MAX];
	json_int_t nearest_us;

	/* Reading a large or remote archive can take very long. */
	if (!cli_has(cli, "--timeout"))
		cli->timeout_ms = 86400 * 1000;
	cli_call(cli, "backup-work", backup_request_json(request), NULL,
	    answer);
	cli->timeout_ms = timeout_ms;
	nearest_us = backup_reply_read(answer_data(answer)).nearest_us;
	if (nearest_us != 0)
		json_object_set_new(answer->object, "hint",
		    json_sprintf("To restore to the nearest available time, "
				 "use --to \"%s\".",
			point_text(nearest_us, text)));
	return answer_take_data(answer);
}

bool
backup_poll(struct cli *cli, struct polling *polling, struct answer *answer)
{
	if (cli_poll(cli, polling))
		return true;
	answer_set(answer, EXIT_BEGUN_FAILED,
	    "Run \"failoverctl events\" to follow the operation's progress.",
	    "the operation has not finished yet and continues in the "
	    "background");
	return false;
}

/* The state that is kept between two polls of a backup or restore test. */
struct job_wait {
	json_int_t last_run; /* last run ID before the request */
	json_int_t failures; /* failures before the request; -1 = unknown */
	unsigned idle_polls; /* consecutive polls with nothing running */
	char printed[REPOSITORIES_MAX][ERRMSG_MAX];
};

/*
 * Prints the running jobs of both repositories, because one job may have to
 * wait for the other.
 */
static void
note_running(const json_t *all, unsigned number, struct job_wait *waiting)
{
	const json_t *running;
	char text[ERRMSG_MAX];
	unsigned i;

	waiting->idle_polls++;
	for (i = 0; i < REPOSITORIES_MAX; i++) {
		running = json_object_get(json_array_get(all, i), "running");
		if (!json_is_object(running))
			continue;
		waiting->idle_polls = 0;
		snprintf(text, sizeof(text), "%s on %s%s ...",
		    json_text(running, "what"), json_text(running, "node"),
		    i == number ? "" : ", for the other repository");
		if (strcmp(text, waiting->printed[i]) != 0)
			cli_note("%s", text);
		memcpy(waiting->printed[i], text, sizeof(text));
	}
}

/*
 * Returns true and sets the answer if the job has succeeded or finally failed.
 */
static bool
has_finished(json_t *outcome, const char *what, struct job_wait *waiting,
    struct answer *answer)
{
	const json_int_t now = json_number_of(outcome, "failures");
	const bool is_test = strcmp(what, "test") == 0;
	const char *text = json_text(outcome, "text");

	if (waiting->failures < 0 || now < waiting->failures)
		waiting->failures = is_test ? now : 0;
	if (json_number_of(outcome, "run") > waiting->last_run) {
		answer_set(answer, EXIT_DONE, NULL, "%s done: %s", what, text);
		json_object_set(answer->object, "data", outcome);
	} else if (now - waiting->failures >= (is_test ? 1 : TRIES))
		answer_set(answer, EXIT_BEGUN_FAILED,
		    is_test ? NULL :
			      "The backup will be retried automatically; run "
			      "failoverctl status.",
		    "the %s failed: %s", what, text);
	else if (outcome_had_no_room(text) && waiting->idle_polls > IDLE_POLLS)
		answer_set(answer, EXIT_BEGUN_FAILED,
		    "On one data node, free enough disk space to hold a second "
		    "copy of the database.",
		    "%s", text);
	return answer->object != NULL;
}

int
backup_await(struct cli *cli, const char *what, unsigned number,
    struct answer *answer)
{
	json_auto_t *agreed = answer_take_data(answer);
	json_t *state, *all, *repository;
	const json_int_t applied = json_number_of(agreed, "applied");
	struct job_wait waiting = { .failures = -1,
		.last_run = json_number_of(agreed, "last_run") };
	struct polling polling = { .every_ms = BACKUP_POLL_MS };
	bool over = agreed == NULL;

	while (!over && backup_poll(cli, &polling, answer) &&
	    (state = backup_state(cli, NULL, answer)) != NULL) {
		all = json_object_get(state, "repositories");
		repository = json_array_get(all, number);
		if (json_number_of(state, "applied") >= applied) {
			if (repository == NULL)
				answer_set(answer, EXIT_BEGUN_FAILED, NULL,
				    "the backup repository is no longer "
				    "configured");
			over = repository == NULL ||
			    has_finished(json_object_get(repository, what),
				what, &waiting, answer);
		}
		if (!over)
			note_running(all, number, &waiting);
		json_decref(state);
	}
	return answer->exit == EXIT_DONE ? 0 : -1;
}

static bool
awaits_first_test(const json_t *repository)
{
	const json_t *test = json_object_get(repository, "test");

	return test != NULL && json_number_of(test, "run") == 0 &&
	    json_number_of(test, "failures") == 0 &&
	    strcmp(json_text(json_object_get(repository, "setup"), "test"),
		"off") != 0;
}

/*
 * Waits for the first restore test, unless --timeout is given: existing scripts
 * chose their timeout to cover only the backup.
 */
void
backup_await_first_test(struct cli *cli, unsigned number)
{
	struct polling polling = { BACKUP_POLL_MS, .limit_ms = FIRST_TEST_MS };
	struct job_wait waiting = { 0 };
	SCOPED_ANSWER struct answer answer = { 0 };
	bool more = cli->wait && !cli_has(cli, "--timeout");
	json_t *state, *all;

	while (more && waiting.idle_polls <= IDLE_POLLS &&
	    cli_poll(cli, &polling) &&
	    (state = backup_state(cli, NULL, &answer)) != NULL) {
		all = json_object_get(state, "repositories");
		more = awaits_first_test(json_array_get(all, number));
		if (more)
			note_running(all, number, &waiting);
		json_decref(state);
	}
}

static void
report_damage(struct answer *answer)
{
	json_t *outcome;

	if (!outcome_is_corrupt(json_text(answer_data(answer), "text")))
		return;
	outcome = answer_take_data(answer);
	answer_set(answer, EXIT_DEGRADED,
	    "Another backup will be taken if there is a node without corrupt "
	    "pages. Run failoverctl status.",
	    "the backup is damaged: %s", json_text(outcome, "text"));
	json_object_set_new(answer->object, "data", outcome);
}

static int
request_job(struct cli *cli, const char *what)
{
	const unsigned number = cli_has(cli, "--also");
	struct answer answer = { 0 };

	cli_call(cli, "backup",
	    json_pack("{s:s,s:i}", "what", what, "number", (int)number),
	    "backup list", &answer);
	if (cli->wait &&
	    backup_await(cli, strcmp(what, "test") == 0 ? what : "backup",
		number, &answer) == 0)
		report_damage(&answer);
	return cli_finish(cli, &answer);
}

int
backup_list(struct cli *cli, json_t *previews)
{
	const struct table_style style = cli_style(cli, stdout);
	SCOPED_ANSWER struct answer answer = { 0 };
	json_auto_t *found = backup_work(cli,
	    &(struct backup_request){ .verb = VERB_LIST }, &answer);
	json_t *one;
	json_t *state = found != NULL ? backup_state(cli, NULL, &answer) : NULL;
	int status = EXIT_DONE;
	size_t i;

	json_array_foreach(json_object_get(state, "repositories"), i, one) {
		json_object_update(one,
		    json_array_get(repository_list_read(found).repositories,
			i));
		if (json_array_size(repository_contents_read(one).windows) == 0)
			status = EXIT_DEGRADED;
		if (!cli->json && i > 0)
			putchar('\n');
		if (!cli->json)
			table_backups(stdout, one, &style);
	}
	if (state == NULL)
		return cli_finish(cli, &answer);
	answer_set(&answer, status, NULL, "%s", "");
	json_object_set(state, "previews", previews);
	if (cli->losses != NULL)
		json_object_set(state, "losses", cli->losses);
	json_object_set_new(answer.object, "data", state);
	if (cli->json)
		cli_print_json(answer.object);
	return status;
}

/*
 * Returns the subcommand.  Many users type `backup --full`, so that works too.
 */
static const char *
action_of(const struct cli *cli)
{
	if (cli_argument(cli, 1) != NULL)
		return cli_argument(cli, 1);
	if (cli_has(cli, "--test"))
		return "test";
	return cli_has(cli, "--full") ? "full" : "incremental";
}

static int
cmd_backup(struct cli *cli)
{
	static const char *const actions[] = { "full", "incremental", "test" };
	static const char *const times[] = { "--full", "--incremental",
		"--test" };
	const char *action = action_of(cli), *time;
	bool for_setup = cli_argument(cli, 2) != NULL;
	size_t i;

	if (typed_is(action, "setup"))
		return backup_setup(cli);
	for (i = 0; i < 3; i++) {
		time = cli_value(cli, times[i]);
		for_setup = for_setup || (time != NULL && time[0] != '\0');
	}
	if (for_setup)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL,
		    "only \"failoverctl backup setup\" accepts a repository, "
		    "repository options or a schedule");
	if (typed_is(action, "list"))
		return backup_list(cli, NULL);
	if (typed_is(action, "off"))
		return backup_off(cli);
	for (i = 0; i < 3; i++)
		if (typed_is(action, actions[i]))
			return request_job(cli, actions[i]);
	return cli_fail(cli, EXIT_USAGE_ERROR, NULL,
	    "unknown backup command \"%.100s\"; use setup, list, full, "
	    "incremental, test or off",
	    action);
}

static void
complete_backup(struct cli *cli)
{
	if (typed_is(cli_argument(cli, 1), "setup"))
		complete_choices(cli, "NODE");
}

static const struct option_rule backup_options[] = {
	{ "--keep", "DAYS", .only = "setup",
	    .help = "how long backups are kept for restores (default: 14d)" },
	{ "--full", "WHEN", .kind = VALUE_OPTIONAL,
	    .help = "with setup: schedule of full backups (default: \"sun "
		    "02:00\"), or off. Otherwise: take a full backup now" },
	{ "--incremental", "WHEN", .kind = VALUE_OPTIONAL,
	    .help = "with setup: schedule of incremental backups (default: "
		    "\"02:00\"), or off. Otherwise: take an incremental backup "
		    "now" },
	{ "--test", "WHEN", .kind = VALUE_OPTIONAL,
	    .help = "with setup: schedule of restore tests (default: \"sun "
		    "05:00\"), or off. Otherwise: run a restore test now" },
	{ "--test-query", "SQL", .only = "setup",
	    .help = "a restore test fails unless this query returns true" },
	{ "--dbname", "NAME", .only = "setup",
	    .help = "the database in which --test-query runs" },
	{ "--encrypt", .only = "setup",
	    .help = "encrypt the repository; a new key is generated unless "
		    "--key-file provides one" },
	{ "--key-file", "FILE", .only = "setup",
	    .help = "the repository's encryption key" },
	{ "--credentials", "FILE", .only = "setup",
	    .help = "the object store's credentials, such as s3-key= and "
		    "s3-key-secret=" },
	{ "--option", "NAME=VALUE", .kind = VALUE_PAIR, .repeatable = true,
	    .only = "setup",
	    .help = "a pgBackRest option, such as endpoint, region or "
		    "process-max" },
	{ "--stanza", "NAME", .only = "setup",
	    .help = "the pgBackRest stanza (default: the cluster name)" },
	{ "--adopt", "FILE", .only = "setup",
	    .help = "take over the backup repository defined in this "
		    "pgbackrest.conf" },
	{ "--take-over", .only = "setup",
	    .help = "use the stanza although the cluster from which this one "
		    "was copied may still use it" },
	{ "--dry-run", .only = "setup|off",
	    .help = "only check, and show what would be done" },
	{ "--also",
	    .help = "act on the second repository (not with \"backup "
		    "list\")" },
	{ 0 }
};

const struct cli_command command_backup = {
	.name = "backup",
	.run = cmd_backup,
	.usage = "[full|test|list|off] | setup REPOSITORY [options]",
	.help = "take or list backups, or set up their location",
	.example = "backup setup n3:/srv/backups --keep 14",
	.about =
	    "REPOSITORY is NODE:/directory, a /directory that every data node "
	    "has mounted, or s3://bucket/path (also azure, gcs, sftp). setup "
	    "checks every node, asks before a restart, and takes the first "
	    "backup; from then on backups are taken and tested automatically. "
	    "Running setup again changes only the options you give. See "
	    "failover-backup(7).",
	.options = backup_options,
	.args_max = 3,
	.first = "setup|list|full|incremental|test|off",
	.complete = complete_backup,
};
