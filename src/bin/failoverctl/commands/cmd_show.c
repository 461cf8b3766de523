/*
 * cmd_show.c - explain, events, jobs: why, when, and what is going on.
 *
 * Read only.  Prints what the agent says, as text that can be read at three
 * in the morning; never judges it.
 */

#include "../cli.h"
#include "../interrupt.h"
#include "core/typed.h"
#include "net/control.h"

#define FOLLOW_MS	1000

static int
cmd_explain(struct cli *cli)
{
	struct table_style style = cli_style(cli, stdout);
	SCOPED_ANSWER struct answer answer = { 0 };
	const char *node;
	json_t *args;

	if (!cli_node(cli, 1, &node) || !cli_check_site(cli))
		return EXIT_USAGE_ERROR;
	if (node != NULL && cli_has(cli, "--site"))
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "--site cannot be "
		    "used with node \"%s\"", node);
	args = cli_add_site(cli, json_pack("{s:s*}", "node", node));
	if (cli_call(cli, "explain", args, NULL, &answer) != EXIT_DONE ||
	    cli->json)
		return cli_finish(cli, &answer);
	if (answer_text(&answer)[0] != '\0')
		cli_say(stdout, answer_text(&answer));
	table_trace(stdout, json_object_get(answer_data(&answer), "trace"),
	    2, &style);
	table_decision(stdout, json_object_get(answer_data(&answer), "last"),
	    &style);
	return EXIT_DONE;
}

/* Prints the events of an answer; returns the greatest id seen. */
static json_int_t
print_events(struct cli *cli, const struct answer *answer, json_int_t after)
{
	struct table_style style = cli_style(cli, stdout);
	json_t *events = json_object_get(answer_data(answer), "events");
	json_t *event;
	json_int_t id;
	size_t i;

	json_array_foreach(events, i, event) {
		id = json_number_of(event, "id");
		if (id != 0 && id <= after)
			continue;
		table_event(stdout, event, &style);
		if (id > after)
			after = id;
	}
	fflush(stdout);
	return after;
}

/* An answer has at most EVENTS_MAX events, so this asks until it has all. */
static int
fetch_events(struct cli *cli, json_int_t after, bool older, struct answer *answer)
{
	json_auto_t *all = json_array();
	json_t *page, *last;

	while (cli_call(cli, "events", json_pack("{s:I,s:b}", "after", after,
	    "older", older), NULL, answer) == EXIT_DONE) {
		page = json_object_get(answer_data(answer), "events");
		json_array_extend(all, page);
		last = json_object_get(json_array_get(page, EVENTS_MAX - 1), "id");
		if (json_integer_value(last) <= after) {
			json_object_set(answer_data(answer), "events", all);
			break;
		}
		after = json_integer_value(last);
	}
	return answer->exit;
}

/* The agent may be restarted while we follow: say so once, go on. */
static int
follow_events(struct cli *cli, json_int_t after)
{
	SCOPED_ANSWER struct answer answer = { 0 };
	struct polling polling = { FOLLOW_MS, .waits = true };
	bool lost = false;

	interrupt_begin();
	while (cli_poll(cli, &polling)) {
		if (fetch_events(cli, after, true, &answer) == EXIT_DONE) {
			after = print_events(cli, &answer, after);
			lost = false;
		} else if (answer.exit != ANSWER_INTERRUPTED && !lost) {
			cli_note("failoverctl: %s; trying again",
			    answer_text(&answer));
			lost = true;
		}
	}
	interrupt_end();
	return EXIT_DONE;
}

static int
cmd_events(struct cli *cli)
{
	const char *text = cli_value(cli, "--after");
	struct answer answer = { 0 };
	int64_t first = 0;
	json_int_t after;

	if (text != NULL && (typed_number(text, &first) != 0 || first < 0))
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "--after needs an "
		    "event id, not \"%s\"", text);
	after = first;
	if (cli->json && cli_has(cli, "--follow"))
		return cli_fail(cli, EXIT_USAGE_ERROR, "Run \"failoverctl "
		    "events --after ID --format json\" repeatedly instead.",
		    "--follow cannot be used with --format json");
	if (fetch_events(cli, after, text != NULL || !cli_has(cli, "--follow"),
	    &answer) != EXIT_DONE || cli->json)
		return cli_finish(cli, &answer);
	if (json_array_size(json_object_get(answer_data(&answer),
	    "events")) == 0 && !cli_has(cli, "--follow"))
		printf("No events.\n");
	after = print_events(cli, &answer, after);
	answer_clear(&answer);
	if (!cli_has(cli, "--follow"))
		return EXIT_DONE;
	return follow_events(cli, after);
}

int
cli_cancel(struct cli *cli)
{
	const char *text = cli_value(cli, "--cancel");
	struct answer answer = { 0 };
	int64_t job;

	if (typed_number(text, &job) != 0 || job < 1)
		return cli_fail(cli, EXIT_USAGE_ERROR, "Run \"failoverctl "
		    "jobs\" to list the jobs.",
		    "--cancel needs a job number, not "
		    "\"%.100s\"", text);
	cli_call(cli, "cancel", json_pack("{s:I,s:b}", "job",
	    (json_int_t)job, "wait", cli->wait), "jobs", &answer);
	return cli_finish(cli, &answer);
}

/*
 * A rejoin is no job, because nobody orders or cancels it.  Only the coordinator
 * knows of rejoins, so the list is empty while there is no coordinator.
 */
static json_t *
list_rejoins(struct cli *cli)
{
	json_t *list = json_array(), *node, *rejoin;
	json_t *status = cli_peek(cli, "status");
	size_t i;

	json_array_foreach(json_object_get(status, "nodes"), i, node) {
		rejoin = json_object_get(node, "rejoin");
		if (json_object_set(rejoin, "node", json_object_get(node,
		    "name")) == 0)
			json_array_append(list, rejoin);
	}
	json_decref(status);
	return list;
}

static int
cmd_jobs(struct cli *cli)
{
	struct table_style style = cli_style(cli, stdout);
	SCOPED_ANSWER struct answer answer = { 0 };

	if (cli_has(cli, "--cancel"))
		return cli_cancel(cli);
	if (cli_call(cli, "jobs", NULL, NULL, &answer) != EXIT_DONE)
		return cli_finish(cli, &answer);
	json_object_set_new(answer_data(&answer), "rejoins", list_rejoins(cli));
	if (cli->json)
		return cli_finish(cli, &answer);
	table_jobs(stdout, answer_data(&answer), &style);
	return EXIT_DONE;
}

static const struct option_rule explain_options[] = {
	{ "--site", "NAME",
	    .help = "explain what would happen if this site were lost" },
	{ 0 }
};

const struct cli_command command_explain = {
	.name = "explain",
	.run = cmd_explain,
	.usage = "[NODE | --site NAME]",
	.help = "explain what the coordinator is doing or waiting for",
	.example = "explain n2",
	.about = "With NODE, explains why that node is or is not a candidate "
	    "for promotion.",
	.options = explain_options,
	.args_max = 1,
	.first = "NODE",
};

static const struct option_rule events_options[] = {
	{ "--after", "ID", .help = "show only the events after this id" },
	{ "--follow", .help = "keep printing new events until interrupted" },
	{ 0 }
};

const struct cli_command command_events = {
	.name = "events",
	.run = cmd_events,
	.usage = "[--after ID] [--follow]",
	.help = "list recent cluster events",
	.example = "events --follow",
	.about = "Lists the events that this node has kept, oldest first.",
	.options = events_options,
};

static const struct option_rule jobs_options[] = {
	{ "--cancel", "JOB",
	    .help = "cancel a clone, a scheduled switchover or a restart" },
	{ 0 }
};

const struct cli_command command_jobs = {
	.name = "jobs",
	.run = cmd_jobs,
	.usage = "[--cancel JOB]",
	.help = "list running and finished clones, restarts and switchovers",
	.example = "jobs --cancel 7",
	.about = "A job continues even if the failoverctl that started it "
	    "exits. For a clone, --cancel undoes all work so far and returns "
	    "once the host is cleaned up. It also cancels a scheduled "
	    "switchover, or stops a restart at its current step.",
	.options = jobs_options,
	.synonyms = (const struct synonym[]){
		{ "flush", "jobs --cancel JOB" },
		{ 0 }
	},
};
