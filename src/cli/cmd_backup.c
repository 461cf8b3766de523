/*
 * cmd_backup.c - failoverctl backup: one now, a test now, and the list.
 *
 * Only asks and waits: what has been agreed goes on without it.
 */
#include <string.h>

#include "backup_cli.h"
#include "point.h"
#include "typed.h"

#define TRIES		3	/* of a backup; each by another node */
#define SETUP_OPTIONS	(OPTION_BIT(KEEP) | OPTION_BIT(TEST_QUERY) |		\
	OPTION_BIT(DBNAME) | OPTION_BIT(ENCRYPT) | OPTION_BIT(KEY_FILE) |	\
	OPTION_BIT(CREDENTIALS) | OPTION_BIT(OPTION) | OPTION_BIT(STANZA) |	\
	OPTION_BIT(ADOPT) | OPTION_BIT(DRY_RUN))

static json_t *
take_data(struct answer *answer)
{
	json_t *data;

	if (answer->exit != EXIT_DONE)
		return NULL;
	data = answer_data(answer) != NULL ? json_incref(answer_data(answer)) :
	    json_object();
	answer_clear(answer);
	return data;
}

json_t *
backup_state(struct cli *cli, const char *node, struct answer *answer)
{
	cli_call(cli, "backup-state", json_pack("{s:s*}", "node", node), NULL,
	    answer);
	return take_data(answer);
}

json_t *
backup_work(struct cli *cli, const char *verb, json_t *args,
    struct answer *answer)
{
	const int timeout_ms = cli->timeout_ms;
	char text[POINT_TEXT_MAX];
	json_int_t nearest_us;

	/* An archive may be long, and far away. */
	if (!cli_has(cli, OPTION_BIT(TIMEOUT)))
		cli->timeout_ms = 86400 * 1000;
	json_object_set_new(args, "verb", json_string(verb));
	cli_call(cli, "backup-work", args, NULL, answer);
	cli->timeout_ms = timeout_ms;
	nearest_us = json_number_of(answer_data(answer), "nearest_us");
	if (nearest_us != 0)
		json_object_set_new(answer->object, "hint", json_sprintf("The "
		    "nearest that can be restored is --to \"%s\".",
		    point_text(nearest_us, text)));
	return take_data(answer);
}

int
backup_pause(struct cli *cli, struct answer *answer)
{
	if (cli_look_again(cli, BACKUP_POLL_MS))
		return 0;
	answer_set(answer, EXIT_BEGUN_FAILED, "Run failoverctl events.", "it is not "
	    "done yet, and goes on");
	return -1;
}

static void
note_running(const json_t *repository, char said[ERRMSG_MAX])
{
	const json_t *running = json_object_get(repository, "running");
	char text[ERRMSG_MAX];

	if (!json_is_object(running))
		return;
	snprintf(text, sizeof(text), "%s on %s ...", json_text(running, "what"),
	    json_text(running, "node"));
	if (strcmp(text, said) != 0)
		cli_note("%s", text);
	memcpy(said, text, sizeof(text));
}

/* True: it is over, and the answer says how. */
static bool
judge(json_t *outcome, const char *what, json_int_t last_run,
    json_int_t *failures, struct answer *answer)
{
	const json_int_t now = json_number_of(outcome, "failures");
	const bool is_test = strcmp(what, "test") == 0;

	if (*failures < 0 || now < *failures)
		*failures = is_test ? now : 0;
	if (json_number_of(outcome, "run") > last_run) {
		answer_set(answer, EXIT_DONE, NULL, "%s done: %s", what,
		    json_text(outcome, "text"));
		json_object_set(answer->object, "data", outcome);
	} else if (now - *failures >= (is_test ? 1 : TRIES))
		answer_set(answer, EXIT_BEGUN_FAILED, is_test ? NULL : "It is "
		    "tried again by itself; run failoverctl status.", "the %s has "
		    "failed: %s", what, json_text(outcome, "text"));
	return answer->object != NULL;
}

int
backup_await(struct cli *cli, const char *what, unsigned number,
    struct answer *answer)
{
	json_t *agreed = take_data(answer), *state, *repository;
	const json_int_t applied = json_number_of(agreed, "applied");
	const json_int_t last_run = json_number_of(agreed, "last_run");
	char said[ERRMSG_MAX] = "";
	json_int_t failures = -1;
	bool over = agreed == NULL;

	json_decref(agreed);
	while (!over && (state = backup_state(cli, NULL, answer)) != NULL) {
		repository = json_array_get(json_object_get(state, "repositories"),
		    number);
		note_running(repository, said);
		if (json_number_of(state, "applied") >= applied) {
			if (repository == NULL)
				answer_set(answer, EXIT_BEGUN_FAILED, NULL, "the "
				    "repository is not set any more");
			over = repository == NULL || judge(json_object_get(
			    repository, what), what, last_run, &failures, answer);
		}
		json_decref(state);
		over = over || backup_pause(cli, answer) != 0;
	}
	return answer->exit == EXIT_DONE ? 0 : -1;
}

static int
order(struct cli *cli, const char *what)
{
	const unsigned number = cli_has(cli, OPTION_BIT(ALSO));
	struct answer answer = { 0 };

	cli_call(cli, "backup", json_pack("{s:s,s:i}", "what", what, "number",
	    (int)number), "backup list", &answer);
	if (cli->wait)
		(void)backup_await(cli, strcmp(what, "test") == 0 ? what : "backup",
		    number, &answer);
	return cli_finish(cli, &answer);
}

int
backup_list(struct cli *cli)
{
	const struct table_style style = cli_style(cli, stdout);
	struct answer answer = { 0 };
	json_t *found = backup_work(cli, "list", json_object(), &answer), *one;
	json_t *state = found != NULL ? backup_state(cli, NULL, &answer) : NULL;
	int status = EXIT_DONE;
	size_t i;

	json_array_foreach(json_object_get(state, "repositories"), i, one) {
		json_object_update(one, json_array_get(json_object_get(found,
		    "repositories"), i));
		if (json_array_size(json_object_get(one, "windows")) == 0)
			status = EXIT_DEGRADED;
		if (!cli->json && i > 0)
			putchar('\n');
		if (!cli->json)
			table_backups(stdout, one, &style);
	}
	json_decref(found);
	if (state == NULL)
		return cli_finish(cli, &answer);
	answer_set(&answer, status, NULL, "%s", "");
	json_object_set_new(answer.object, "data", state);
	if (cli->json)
		cli_print_json(answer.object);
	answer_clear(&answer);
	return status;
}

/* `backup --full` is what many will type. */
static const char *
action_of(const struct cli *cli)
{
	if (cli_argument(cli, 1) != NULL)
		return cli_argument(cli, 1);
	if (cli_has(cli, OPTION_BIT(TEST)))
		return "test";
	return cli_has(cli, OPTION_BIT(FULL)) ? "full" : "incremental";
}

int
cmd_backup(struct cli *cli)
{
	static const char *const actions[] = { "full", "incremental", "test" };
	static const enum option times[] = { OPTION_FULL, OPTION_INCREMENTAL,
		OPTION_TEST };
	const char *action = action_of(cli), *time;
	bool for_setup = cli_has(cli, SETUP_OPTIONS) || cli_argument(cli, 2) != NULL;
	size_t i;

	if (typed_is(action, "setup"))
		return backup_setup(cli);
	for (i = 0; i < 3; i++) {
		time = cli->options.value[times[i]];
		for_setup = for_setup || (time != NULL && time[0] != '\0');
	}
	if (for_setup)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "a repository, its "
		    "options and its schedule are given to \"backup setup\"");
	if (typed_is(action, "list"))
		return backup_list(cli);
	if (typed_is(action, "off"))
		return backup_off(cli);
	for (i = 0; i < 3; i++)
		if (typed_is(action, actions[i]))
			return order(cli, actions[i]);
	return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "backup is followed by setup, "
	    "list, full, incremental, test or off; not by \"%.100s\"", action);
}
