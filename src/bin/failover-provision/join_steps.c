/*
 * join_steps.c - runs the steps that turn a host into a node of the cluster.
 *
 * Must never sign a certificate or write a file: the coordinator signs, and
 * target.c writes.
 */
#include "join_steps.h"

#include <stdio.h>

#include "core/shorten.h"
#include "core/texts.h"
#include "lib/clock.h"
#include "lib/json_text.h"
#include "lib/stop_point.h"
#include "net/control.h"
#include "target.h"

#define CHECK_MS   60000
#define REQUEST_MS 30000
#define INSTALL_MS 30000
#define START_MS   (TARGET_START_MS + 15000)
#define UNDO_MS	   (TARGET_STOP_MS + 60000)

__attribute__((format(printf, 2, 3))) static void
progress(const struct join_steps *steps, const char *format, ...)
{
	char text[1024];
	int len = snprintf(text, sizeof(text),
	    "%.255s: ", json_text(steps->job, "host"));

	SHORTEN_ARGUMENTS(text + len, sizeof(text) - (size_t)len, format);
	text_clean(text);
	steps->progress(text);
}

static json_t *
run_on_host(struct join_steps *steps, const char *op, const char *wanted,
    int timeout_ms, struct problem *problem)
{
	problem->text[0] = problem->hint[0] = '\0';
	json_object_set_new(steps->job, "op", json_string(op));
	json_object_set_new(steps->job, "now_us",
	    json_integer(clock_wall_us()));
	if (steps->ask_host == NULL)
		return target_serve(steps->job, true, problem);
	return steps->ask_host(steps->arg, steps->job, wanted, timeout_ms,
	    problem);
}

static const char *
node_of(const struct join_steps *steps)
{
	return json_text(json_object_get(steps->job, "conf"), "node");
}

static const char *
state_dir_of(const struct join_steps *steps)
{
	return json_text(json_object_get(steps->job, "conf"), "state_dir");
}

json_t *
join_ask_cluster(struct secret_call *call, const json_t *question,
    bool *is_final, struct problem *problem)
{
	json_auto_t *line = secret_call(call, question);
	const json_int_t status = json_number_of(line, "exit");

	*is_final = line != NULL && status != EXIT_CANNOT_TELL;
	if (status == EXIT_DONE && json_object_get(line, "data") != NULL)
		return json_incref(json_object_get(line, "data"));
	problem_set(problem, "%s", json_text_or(line, "text", call->errmsg));
	problem_hint(problem, "%s", json_text(line, "hint"));
	text_clean(problem->text);
	text_clean(problem->hint);
	return NULL;
}

json_t *
join_check(struct join_steps *steps, struct problem *problem)
{
	json_t *checked = run_on_host(steps, "check", "checked", CHECK_MS,
	    problem);
	int fails = (int)json_number_of(checked, "fails");

	steps->resumed = json_flag(checked, "touched");
	if (fails == 0)
		return checked;
	problem_set(problem,
	    "host \"%s\" is not ready for node \"%s\": %d check%s failed",
	    json_text(steps->job, "host"), node_of(steps), fails,
	    fails == 1 ? "" : "s");
	problem_hint(problem,
	    "Fix the problems listed above, then run the command again.");
	json_decref(checked);
	return NULL;
}

/*
 * Has the host generate a key, asks the coordinator to sign it, and stores the
 * certificate in the job.
 */
static int
get_certificate(struct join_steps *steps, const json_t *checked,
    struct problem *problem)
{
	json_auto_t *key = run_on_host(steps, "request", "request", REQUEST_MS,
	    problem);
	json_auto_t *request = NULL;
	json_auto_t *answer = NULL;

	if (key == NULL)
		return -1;
	progress(steps,
	    "TLS key created, requesting a certificate for the new "
	    "node");
	request = json_pack("{s:s, s:s, s:s, s:s, s:s}", "node", node_of(steps),
	    "csr", json_text(key, "csr"), "advertise",
	    json_text(checked, "advertise"), "pg_advertise",
	    json_text(checked, "pg_advertise"), "data_dir",
	    json_text(checked, "data_dir"));
	answer = steps->ask_admission(steps->arg, request, problem);
	if (answer == NULL)
		return -1;
	json_object_set(steps->job, "cert", json_object_get(answer, "cert"));
	return 0;
}

int
join_install(struct join_steps *steps, const json_t *checked,
    struct problem *problem)
{
	json_t *answer;

	steps->touched = true;
	if (get_certificate(steps, checked, problem) != 0)
		return -1;
	STOP_POINT(state_dir_of(steps), "join-admitted");
	answer = run_on_host(steps, "install", "installed", INSTALL_MS,
	    problem);
	if (answer == NULL)
		return -1;
	if (json_text(answer, "text")[0] != '\0')
		progress(steps, "%s", json_text(answer, "text"));
	json_decref(answer);
	if (json_flag(steps->job, "by_agent"))
		return 0;
	progress(steps, "configuration and certificate written");
	answer = run_on_host(steps, "start", "started", START_MS, problem);
	if (answer == NULL)
		return -1;
	progress(steps, "agent started, pid %d",
	    (int)json_number_of(answer, "pid"));
	json_decref(answer);
	STOP_POINT(state_dir_of(steps), "join-started");
	return 0;
}

json_t *
join_undo(struct join_steps *steps, struct problem *problem)
{
	json_t *answer = run_on_host(steps, "undo", "undone", UNDO_MS, problem),
	       *entry;
	size_t i;

	json_array_foreach(json_object_get(answer, "left"), i, entry)
		progress(steps, "\"%s\" is not empty and was not removed",
		    json_is_string(entry) ? json_string_value(entry) : "?");
	return answer;
}
