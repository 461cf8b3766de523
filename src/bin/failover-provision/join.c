/*
 * join.c - a new node that comes with a token, where SSH between hosts is
 * forbidden.
 *
 * Carries the steps of join_steps.c: on this host itself, and to the
 * coordinator as a guest.  What it has put here it takes back when the node
 * does not become a member.
 */
#include "join.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "join_client.h"
#include "join_steps.h"
#include "lib/clock.h"
#include "lib/conf.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "lib/secret_file.h"
#include "message.h"
#include "net/control.h"
#include "net/settle.h"
#include "target.h"

#define ROUND_MS	30000	/* until a coordinator must have answered */
#define AGAIN_MS	500
#define LOOK_MS		1000
#define HEARD_MS	120000	/* for the cluster to take up the new agent */

/* How the data come here, as for failoverctl clone-standby. */
struct options {
	json_t *copy;			/* clone_options.h */
	json_t *conf;			/* keys of failoverd.conf */
	bool replace, adopt, observe;
};

struct token_join {
	struct token token;
	struct options options;
	char id[32];			/* of the job, on this host */
	struct join_steps steps;
	struct visit *visit;
};

static void
say(const char *text)
{
	fprintf(stderr, "%s\n", text);
}

static int
fail_with(const struct problem *problem)
{
	fprintf(stderr, "failover-provision: %s\n", problem->text);
	if (problem->hint[0] != '\0')
		fprintf(stderr, "HINT: %s\n", problem->hint);
	return 1;
}

/* ---- the token ---- */

static int
read_token(const char *path, struct token *token, struct problem *problem)
{
	char text[TOKEN_TEXT_MAX], errmsg[ERRMSG_MAX];
	int64_t age_s;
	int rc;

	memset(text, 0, sizeof(text));
	if (strcmp(path, "-") == 0)
		(void)file_read_all(STDIN_FILENO, text, sizeof(text) - 1);
	else if (file_read_text(path, text, sizeof(text), errmsg) != 0)
		return problem_set(problem, "%s", errmsg);
	else if (secret_file_check(path, geteuid(), SECRET_FILE_GIVEN, errmsg,
	    NULL) != 0)
		fprintf(stderr, "warning: %s\n", errmsg);
	rc = token_parse(text, token, errmsg);
	explicit_bzero(text, sizeof(text));
	if (rc != 0) {
		problem_set(problem, "\"%s\": %s", path, errmsg);
		return problem_hint(problem, "Copy the whole line that "
		    "\"failoverctl invite\" printed, or create a new token.");
	}
	age_s = (int64_t)time(NULL) - token->until_s;
	if (age_s < 0)
		return 0;
	problem_set(problem, "the token expired %lld minutes ago, according to "
	    "this host's clock", (long long)(age_s / 60));
	return problem_hint(problem, "Run \"failoverctl invite %s\" again on "
	    "a member.", token->node);
}

/* ---- the cluster ---- */

/* Whoever is asked may not be the coordinator, or not any more. */
static json_t *
ask(struct token_join *j, json_t *args, struct problem *problem)
{
	const int64_t deadline = clock_now_ms() + ROUND_MS;
	unsigned next = 0;
	json_t *data;
	bool moved;

	for (;;) {
		if (j->visit == NULL)
			j->visit = visit_open(&j->token, next, problem);
		if (j->visit != NULL) {
			data = visit_ask(j->visit, "join", json_copy(args),
			    &moved, problem);
			if (data != NULL || !moved)
				break;
			next = visit_number(j->visit) + 1;
			visit_close(j->visit);
			j->visit = NULL;
			continue;
		}
		data = NULL;
		/* Some were reached: one of them is about to be elected. */
		if (next == 0 || clock_now_ms() > deadline)
			break;
		next = 0;
		clock_pause_ms(AGAIN_MS);
	}
	json_decref(args);
	return data;
}

/* The job begins with it, so it says how the copy is to be made. */
static json_t *
ask_admission(void *arg, json_t *request, struct problem *problem)
{
	struct token_join *j = arg;
	json_t *answer;

	json_object_update_new(request, json_pack("{s:O,s:b,s:b,s:b}", "copy",
	    j->options.copy, "replace", j->options.replace, "adopt",
	    j->options.adopt, "observe", j->options.observe));
	answer = ask(j, json_incref(request), problem);
	visit_close(j->visit);
	j->visit = NULL;
	return answer;
}

/* ---- this host ---- */

static json_t *
ask_host(void *arg, json_t *request, const char *wanted, int timeout_ms,
    struct problem *problem)
{
	(void)arg;
	(void)wanted;
	(void)timeout_ms;
	return target_serve(request, true, problem);
}

/* What the cluster says of itself, with the keys that were given here. */
static int
make_request(struct token_join *j, json_t *look, struct problem *problem)
{
	const char *ca = json_text(look, "ca");
	json_t *conf = json_object_get(look, "conf");
	json_t *facts = json_object_get(look, "facts");

	if (visit_check(j->visit, ca, problem) != 0) {
		problem_hint(problem, "Another server is answering at the "
		    "cluster's address, or the cluster's CA has changed; "
		    "create a new token with \"failoverctl invite\".");
		return -1;
	}
	if (!json_is_object(conf) || !json_is_object(facts))
		return problem_set(problem, "the response from the cluster is "
		    "incomplete");
	/* A coordinator of before would adopt it instead. */
	if (j->options.observe && json_object_get(facts, "observe") == NULL)
		return problem_set(problem, "the cluster's failoverd is too "
		    "old to support --observe");
	json_object_update(conf, j->options.conf);
	json_object_set_new(facts, "replace",
	    json_boolean(j->options.replace));
	json_object_set_new(facts, "adopt", json_boolean(j->options.adopt));
	json_object_set_new(facts, "observe", json_boolean(j->options.observe));
	j->steps.job = json_pack("{s:s,s:s,s:s,s:O,s:O,s:O}", "job", j->id,
	    "host", visit_own_host(j->visit), "ca", ca, "conf", conf, "facts",
	    facts, "copy", j->options.copy);
	return j->steps.job != NULL ? 0 : problem_set(problem, "the response "
	    "from the cluster is incomplete");
}

static void
take_back(struct token_join *j)
{
	struct problem problem = { .text = "" };
	json_t *answer;

	if (!j->steps.touched)
		return;
	answer = join_undo(&j->steps, &problem);
	say(answer != NULL ? json_text_or(answer, "text", "undone") :
			     "could not undo the changes made on this host:");
	if (answer == NULL)
		fail_with(&problem);
	json_decref(answer);
}

/* ---- until it is a member ---- */

/* A line of the agent that was started here; NULL = it does not answer. */
static json_t *
ask_here(const char *run_dir, const char *cmd)
{
	struct agent_call call = { .run_dir = run_dir, .timeout_ms = 10000 };

	return agent_call(&call, cmd, json_object());
}

/* The job of this node, as the agent here knows it; borrowed. */
static const json_t *
find_job(const json_t *answer, const char *node)
{
	const json_t *jobs = json_object_get(json_object_get(answer, "data"),
	    "jobs"), *job, *found = NULL;
	size_t i;

	json_array_foreach(jobs, i, job) {
		if (strcmp(json_text(job, "node"), node) == 0)
			found = job;
	}
	return found;
}

static int
await_member(struct token_join *j, const char *run_dir, struct problem *problem)
{
	int64_t heard = clock_now_ms();
	char last[1024] = "";
	const char *state, *text;
	json_t *answer;
	const json_t *job;

	for (;;) {
		answer = ask_here(run_dir, "jobs");
		job = find_job(answer, j->token.node);
		state = json_text(job, "state");
		text = json_text(job, "text");
		if (strcmp(text, last) != 0) {
			snprintf(last, sizeof(last), "%s", text);
			say(last);
			heard = clock_now_ms();
		}
		if (strcmp(state, "done") == 0 || strcmp(state, "failed") == 0)
			break;
		json_decref(answer);
		/* Removed, it is told so, and nothing of its job any more. */
		answer = ask_here(run_dir, "explain");
		if (json_flag(json_object_get(answer, "data"), "removed") ||
		    (job == NULL && clock_now_ms() - heard > HEARD_MS)) {
			problem_set(problem, "%s did not become a member%s%s",
			    j->token.node, last[0] != '\0' ? ": " : "", last);
			json_decref(answer);
			return -1;
		}
		json_decref(answer);
		clock_pause_ms(LOOK_MS);
	}
	if (strcmp(state, "done") != 0)
		problem_set(problem, "%s", last);
	state = strcmp(state, "done") == 0 ? "" : NULL;
	json_decref(answer);
	return state != NULL ? 0 : -1;
}

static json_t *
ask_status(void *run_dir)
{
	json_t *answer = ask_here(run_dir, "status");
	json_t *status = json_incref(json_object_get(answer, "data"));

	json_decref(answer);
	return status;
}

static bool
pause_between_polls(void *run_dir, int64_t ms)
{
	(void)run_dir;
	clock_pause_ms((long)ms);
	return true;
}

static int
join_cluster(struct token_join *j, struct problem *problem)
{
	json_t *look = ask(j, json_pack("{s:O,s:b}", "copy", j->options.copy,
	    "observe", j->options.observe), problem), *checked;
	struct settle settle = { .begun_ms = clock_now_ms(), .ask = ask_status,
		.pause = pause_between_polls, .say = say };
	char run_dir[CONF_PATH_MAX];
	int rc;

	if (look == NULL)
		return -1;
	rc = make_request(j, look, problem);
	json_decref(look);
	if (rc != 0 || (checked = join_check(&j->steps, problem)) == NULL)
		return -1;
	snprintf(run_dir, sizeof(run_dir), "%s", json_text(checked, "run_dir"));
	rc = join_install(&j->steps, checked, problem) != 0 ? -1 :
	    await_member(j, run_dir, problem);
	json_decref(checked);
	settle.arg = run_dir;
	if (rc == 0)
		json_decref(settle_wait(&settle));
	return rc;
}

/* ---- the command line ---- */

/* One KEY=VALUE; -1: it is none. */
static int
add_pair(json_t *object, const char *text)
{
	const char *equals = strchr(text, '=');
	char key[CONF_PATH_MAX];

	if (equals == NULL || equals == text ||
	    (size_t)(equals - text) >= sizeof(key))
		return -1;
	snprintf(key, sizeof(key), "%.*s", (int)(equals - text), text);
	return json_object_set_new(object, key, json_string(equals + 1));
}

/* An option with its value; -1: there is none of that name. */
static int
add_option(struct options *options, const char *name, const char *value)
{
	static const struct { const char *name, *key; } texts[] = {
		{ "--wal-dir", "wal_dir" }, { "--source", "source" },
		{ "--max-rate", "max_rate" }, { "--compress", "compress" },
	};
	json_t *tablespaces;

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
		if (strcmp(name, texts[i].name) == 0)
			return json_object_set_new(options->copy,
			    texts[i].key, json_string(value));
	if (strcmp(name, "--adopt") == 0 || strcmp(name, "--observe") == 0) {
		options->adopt = true;
		options->observe = options->observe || name[2] == 'o';
		return json_object_set_new(options->conf,
		    "postgresql.data_dir", json_string(value));
	}
	if (strcmp(name, "--tablespace-mapping") != 0)
		return -1;
	tablespaces = json_object_get(options->copy, "tablespaces");
	if (tablespaces == NULL) {
		tablespaces = json_object();
		json_object_set_new(options->copy, "tablespaces",
		    tablespaces);
	}
	return add_pair(tablespaces, value);
}

static int
read_words(struct options *options, char *const words[])
{
	options->copy = json_object();
	options->conf = json_object();
	for (; *words != NULL; words++) {
		if (strcmp(*words, "--verify") == 0)
			json_object_set_new(options->copy, "verify",
			    json_true());
		else if (strcmp(*words, "--replace") == 0)
			options->replace = true;
		else if (strncmp(*words, "--", 2) != 0) {
			if (add_pair(options->conf, *words) != 0)
				return -1;
		} else if (words[1] == NULL || add_option(options, *words,
		    words[1]) != 0)
			return -1;
		else
			words++;
	}
	/* What is adopted is not copied. */
	return options->adopt && (options->replace ||
	    json_object_size(options->copy) > 0) ? -1 : 0;
}

int
join_run(const char *token_file, char *const words[])
{
	struct token_join *j = calloc(1, sizeof(*j));
	struct problem problem = { .text = "" };
	int rc = 1;

	if (j == NULL)
		return 1;
	umask(077);
	j->steps = (struct join_steps){ .ask_host = ask_host,
		.ask_admission = ask_admission, .progress = say, .arg = j };
	if (read_words(&j->options, words) != 0)
		rc = EXIT_USAGE_ERROR;
	else if (read_token(token_file, &j->token, &problem) != 0) {
		rc = fail_with(&problem);
	} else {
		snprintf(j->id, sizeof(j->id), "token-%lld",
		    (long long)j->token.until_s);
		if (join_cluster(j, &problem) == 0) {
			printf("%s is a member of cluster %s\n",
			    j->token.node, j->token.cluster);
			rc = 0;
		} else {
			fail_with(&problem);
			take_back(j);
		}
	}
	visit_close(j->visit);
	json_decref(j->steps.job);
	json_decref(j->options.copy);
	json_decref(j->options.conf);
	explicit_bzero(j, sizeof(*j));
	free(j);
	return rc;
}
