/*
 * join_secret.c - carries the steps of join_steps.c for a running agent that has
 * the join secret and no state.
 *
 * An attempt is never resumed or undone.  If one is interrupted after the cluster
 * has admitted its key, a later one replaces that member like any silent one.
 */
#include "join.h"

#include <signal.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "core/texts.h"
#include "join_steps.h"
#include "lib/json_text.h"
#include "lib/marker.h"
#include "net/secret_call.h"
#include "postgres/control_file.h"
#include "postgres/since_initdb.h"

#define REQUEST_MS 10000

struct secret_attempt {
	struct secret_call call;
	json_t *question;
};

/* The agent logs these lines. */
static json_t *notes;

static void
add_note(const char *text)
{
	if (text[0] != '\0')
		json_array_append_new(notes, json_string(text));
}

static json_t *
ask_cluster(void *arg, json_t *request, struct problem *problem)
{
	struct secret_attempt *attempt = arg;
	bool is_final;

	json_object_update(attempt->question, request);
	return join_ask_cluster(&attempt->call, attempt->question, &is_final,
	    problem);
}

static json_t *
describe_machine(const struct conf *conf, json_t *agent_start)
{
	struct control_file control = { 0 };
	char why[ERRMSG_MAX];
	struct postgres pg;
	bool is_empty = !conf->has_postgresql ||
	    postgres_is_empty(conf->data_dir);

	if (!is_empty && control_file_read(conf->data_dir, &control, why) == 0)
		is_empty = postgres_locate(&pg, conf, why) == 0 &&
		    is_unused_since_initdb(conf->data_dir, pg.bin_dir,
			pg.superuser, why);
	return json_pack("{s:s,s:s,s:s,s:s,s:b,s:b,s:o,s:O?}", "ask", "join",
	    "cluster", conf->cluster, "node", conf->node, "site", conf->site,
	    "witness", !conf->has_postgresql, "empty", is_empty,
	    "system_identifier",
	    json_sprintf("%llu",
		(unsigned long long)control.values.system_identifier),
	    "agent_start", agent_start);
}

static int
install(struct secret_attempt *attempt, const struct conf *conf, json_t *job,
    struct problem *problem)
{
	static const char *const leftovers[] = { "tls/node.key", "tls/node.csr",
		"tls/ca.crt", MARKERS "/" MARKER_PROVISION };
	struct join_steps steps = { .job = job,
		.ask_admission = ask_cluster,
		.progress = add_note,
		.arg = attempt };
	json_auto_t *checked = NULL;

	if (access(PATH_JOIN(conf->state_dir, "tls/node.crt"), F_OK) == 0)
		return problem_set(problem,
		    "this node already has a certificate");
	for (size_t i = 0; i < COUNT_OF(leftovers); i++)
		unlink(PATH_JOIN(conf->state_dir, leftovers[i]));
	if ((checked = join_check(&steps, problem)) == NULL)
		return -1;
	add_note(json_text(checked, "warnings"));
	return join_install(&steps, checked, problem);
}

static int
attempt_to_join(json_t *request, struct problem *problem)
{
	struct secret_attempt attempt = {
		.call = { .purpose = SECRET_FOR_JOINING,
		    .address = json_text(request, "address"),
		    .secret = json_text(request, "secret"),
		    .answer_ms = SECRET_ANSWER_MAX_MS }
	};
	json_t *keys = json_object_get(request, "conf"), *value, *job;
	const char *key;
	struct conf conf;
	int result = -1;

	conf_init(&conf);
	json_object_foreach(keys, key, value)
		if (conf_set(&conf, key, json_text(keys, key), problem->text) !=
		    0)
			return -1;
	attempt.question = describe_machine(&conf,
	    json_object_get(request, "agent_start"));
	job = ask_cluster(&attempt, NULL, problem);
	if (job != NULL) {
		json_object_update_new(job,
		    json_pack("{s:o,s:s,s:O,s:b}", "job",
			json_sprintf("join-%lld", (long long)time(NULL)),
			"host", conf.node, "conf", keys, "by_agent", 1));
		result = install(&attempt, &conf, job, problem);
	} else if (!json_flag(attempt.question, "empty"))
		text_append(problem->text, sizeof(problem->text),
		    " (this machine has data in \"%s\")", conf.data_dir);
	json_decref(job);
	json_decref(attempt.question);
	return result;
}

int
join_with_secret(void)
{
	static struct line_buffer buffer;
	struct problem problem = { .text = "there is no request" };
	json_t *request = NULL;
	char *line;
	int result = -1;

	signal(SIGPIPE, SIG_IGN);
	umask(077);
	notes = json_array();
	if (message_read_line(STDIN_FILENO, &buffer, REQUEST_MS, &line,
		&problem) == 1 &&
	    (request = message_parse(line, &problem)) != NULL)
		result = attempt_to_join(request, &problem);
	json_decref(request);
	message_write(STDOUT_FILENO,
	    result == 0 ? json_pack("{s:o}", "notes", notes) :
			  json_pack("{s:s,s:s}", "text", problem.text, "hint",
			      problem.hint));
	return result == 0 ? 0 : 1;
}
