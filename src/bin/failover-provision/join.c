/*
 * join.c - a new node that comes with a token, where SSH between hosts is
 * forbidden.
 *
 * Carries the steps of join_steps.c: on this host itself, and to the
 * coordinator through any agent.  What it has put here it takes back when the node
 * does not become a member.
 */
#include "join.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "clone/clone_job.h"
#include "core/texts.h"
#include "join_steps.h"
#include "lib/allocate.h"
#include "lib/clock.h"
#include "lib/conf.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "lib/secret_file.h"
#include "message.h"
#include "net/control.h"
#include "net/settle.h"
#include "net/token.h"

#define LOOK_MS		1000
#define HEARD_MS	120000	/* for the cluster to take up the new agent */

struct token_join {
	struct token token;
	struct clone_job job;		/* owns its conf and copy */
	char own_host[PEER_HOST_SIZE];
	struct join_steps steps;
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

/* Asks one address of the token after the other.  request may be NULL. */
static json_t *
ask_cluster(void *arg, json_t *request, struct problem *problem)
{
	struct token_join *j = arg;
	json_auto_t *question = clone_job_json(&j->job);
	char key[2 * KEY_HASH_LEN + 1];
	uint8_t hash[KEY_HASH_LEN];
	bool is_final = false, is_unknown = false;
	json_t *data = NULL;

	token_hash(j->token.secret, hash);
	text_hex(key, hash, sizeof(hash));
	json_object_update(question, request);
	json_object_update_new(question, json_pack("{s:s,s:s}", "node",
	    j->token.node, "secret", j->token.secret));
	for (unsigned i = 0; i < j->token.address_count && !is_final; i++) {
		struct secret_call call = { .address = j->token.addresses[i],
		    .purpose = SECRET_FOR_TOKEN, .secret = key,
		    .answer_ms = SECRET_ANSWER_MAX_MS };

		data = join_ask_cluster(&call, question, &is_final, problem);
		is_unknown |= call.failure != SECRET_UNANSWERED;
		memcpy(j->own_host, call.own_host, sizeof(j->own_host));
	}
	/* That says more than an address where nobody is. */
	if (!is_final && is_unknown) {
		problem_set(problem, TOKEN_UNKNOWN);
		problem_hint(problem, "Run \"failoverctl invite %s\" on a member "
		    "to get a new token.", j->token.node);
	}
	return data;
}

/* ---- this host ---- */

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

	for (;;) {
		json_auto_t *jobs = ask_here(run_dir, "jobs");
		json_auto_t *explained = NULL;
		const json_t *job = find_job(jobs, j->token.node);
		const char *text = json_text(job, "text");

		if (strcmp(text, last) != 0) {
			snprintf(last, sizeof(last), "%s", text);
			say(last);
			heard = clock_now_ms();
		}
		if (strcmp(json_text(job, "state"), "done") == 0)
			return 0;
		if (strcmp(json_text(job, "state"), "failed") == 0)
			return problem_set(problem, "%s", last);
		/* Removed, it is told so, and nothing of its job any more. */
		explained = ask_here(run_dir, "explain");
		if (json_flag(json_object_get(explained, "data"), "removed") ||
		    (job == NULL && clock_now_ms() - heard > HEARD_MS))
			return problem_set(problem, "%s did not become a "
			    "member%s%s", j->token.node,
			    last[0] != '\0' ? ": " : "", last);
		clock_pause_ms(LOOK_MS);
	}
}

static json_t *
ask_status(void *run_dir)
{
	json_auto_t *answer = ask_here(run_dir, "status");

	return json_incref(json_object_get(answer, "data"));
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
	json_auto_t *checked = NULL;
	struct settle settle = { .begun_ms = clock_now_ms(), .ask = ask_status,
		.pause = pause_between_polls, .say = say };
	char run_dir[CONF_PATH_MAX];

	if ((j->steps.job = ask_cluster(j, NULL, problem)) == NULL)
		return -1;
	json_object_update(json_object_get(j->steps.job, "conf"), j->job.conf);
	json_object_update_new(j->steps.job, json_pack("{s:o,s:s,s:O}", "job",
	    json_sprintf("token-%lld", (long long)j->token.until_s), "host",
	    j->own_host, "copy", j->job.copy));
	if ((checked = join_check(&j->steps, problem)) == NULL)
		return -1;
	snprintf(run_dir, sizeof(run_dir), "%s", json_text(checked, "run_dir"));
	if (join_install(&j->steps, checked, problem) != 0 ||
	    await_member(j, run_dir, problem) != 0)
		return -1;
	settle.arg = run_dir;
	json_decref(settle_wait(&settle));
	return 0;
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
add_option(struct clone_job *job, struct clone_copy *copy, const char *name,
    const char *value)
{
	if (strcmp(name, "--wal-dir") == 0)
		copy->wal_dir = value;
	else if (strcmp(name, "--source") == 0)
		copy->source = value;
	else if (strcmp(name, "--max-rate") == 0)
		copy->max_rate = value;
	else if (strcmp(name, "--compress") == 0)
		copy->compress = value;
	else if (strcmp(name, "--tablespace-mapping") == 0) {
		if (copy->tablespaces == NULL)
			copy->tablespaces = json_object();
		return add_pair(copy->tablespaces, value);
	} else if (strcmp(name, "--adopt") == 0 ||
	    strcmp(name, "--observe") == 0) {
		job->adopt = true;
		job->observe |= name[2] == 'o';
		return json_object_set_new(job->conf, "postgresql.data_dir",
		    json_string(value));
	} else
		return -1;
	return 0;
}

static int
read_words(struct clone_job *job, char *const words[])
{
	struct clone_copy copy = { 0 };
	int rc = 0;

	job->conf = json_object();
	for (; rc == 0 && *words != NULL; words++) {
		if (strcmp(*words, "--verify") == 0)
			copy.verify = true;
		else if (strcmp(*words, "--replace") == 0)
			job->replace = true;
		else if (strncmp(*words, "--", 2) != 0)
			rc = add_pair(job->conf, *words);
		else if (words[1] == NULL ||
		    add_option(job, &copy, words[0], words[1]) != 0)
			rc = -1;
		else
			words++;
	}
	job->copy = clone_copy_json(&copy);
	json_decref(copy.tablespaces);
	/* What is adopted is not copied. */
	return job->adopt && (job->replace || json_object_size(job->copy) > 0) ?
	    -1 : rc;
}

int
join_run(const char *token_file, char *const words[])
{
	struct token_join *j = allocate(sizeof(*j));
	struct problem problem = { .text = "" };
	int rc = 1;

	umask(077);
	signal(SIGPIPE, SIG_IGN);
	j->steps = (struct join_steps){ .ask_admission = ask_cluster,
		.progress = say, .arg = j };
	if (read_words(&j->job, words) != 0)
		rc = EXIT_USAGE_ERROR;
	else if (read_token(token_file, &j->token, &problem) != 0) {
		rc = fail_with(&problem);
	} else if (join_cluster(j, &problem) == 0) {
		printf("%s is a member of cluster %s\n", j->token.node,
		    j->token.cluster);
		rc = 0;
	} else {
		fail_with(&problem);
		take_back(j);
	}
	json_decref(j->steps.job);
	json_decref(j->job.copy);
	json_decref(j->job.conf);
	explicit_bzero(j, sizeof(*j));
	free(j);
	return rc;
}
