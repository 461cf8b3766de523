/*
 * hooks.c - programs of the user, run when something has happened.
 *
 * Owns what is run, in which order and for how long, and how long a refusal
 * stands.  Must never run what somebody else could have written, and never
 * keep a promotion waiting beyond the deadline: a directory that hangs is
 * read in a worker that nobody waits for.
 */
#include "execute/hooks.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "consensus/local.h"
#include "core/shorten.h"
#include "lib/allocate.h"
#include "lib/background.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/json_text.h"
#include "lib/log.h"
#include "lib/path.h"
#include "lib/child.h"

#define QUEUE_MAX	64
#define SEARCH_MS	5000	/* between two searches for alarm programs */

/* The parts of an alarm's input that its programs get in the environment. */
static const char *const alarm_variables[][2] = {
	{ "FAILOVERD_SUBJECT", "subject" }, { "FAILOVERD_BODY", "body" },
	{ "FAILOVERD_HEALTH", "health" }
};
#define ALARM_VARIABLES	(sizeof(alarm_variables) / sizeof(alarm_variables[0]))

/* One event, from its listing to its last program. */
struct hook_run {
	struct hook_run *next;
	struct hooks *hooks;		/* NULL = given up: nobody waits */
	enum hook hook;
	uint64_t epoch, entry;		/* before-promote: asked for these */
	char *input;			/* JSON */
	monotime_t begun;
	struct background listing;	/* while busy, the worker has it */
	char directory[CONF_PATH_MAX + 32];
	unsigned count, at;
	char names[HOOK_FILES_MAX][NAME_MAX + 1];
	char said[ERRMSG_MAX];		/* what was left out, for the log */
	struct child *child;
	char veto[ERRMSG_MAX];		/* "" = nobody refused */

	/* These members are used only for an alarm. */
	char *variables[ALARM_VARIABLES];
	json_t *skip, *outcomes;
	char output[ERRMSG_MAX];	/* of the running program */
	hook_alarm_fn *done;
	void *done_arg;
};

struct hooks {
	struct local *local;
	struct hook_run *asking;	/* before-promote under way */
	struct hook_run *queue, **tail;	/* the rest; the first one runs */
	unsigned queued;
	bool full;			/* said */
	struct hook_run *alarms;	/* these run side by side */
	struct hook_run *search;	/* only lists the alarm programs */
	monotime_t searched;
	bool have_alarm;

	uint64_t asked_epoch;		/* answered for this one ... */
	uint64_t asked_entry;		/* ... ahead of this switchover, or 0 */
	enum hook_answer answer;	/* ... so */
	char veto[TEXT_MAX_LEN + 1];
	monotime_t veto_until;

	bool primary_known;		/* what was so at the start is no news */
	uint64_t primary_epoch;
	uint32_t primary_id;
};

static const struct {
	const char *name, *help;
	uint32_t deadline_ms;
} kinds[HOOK_COUNT] = {
#define X(id, text, deadline, when) { text, when, deadline },
	HOOK_LIST(X)
#undef X
};

const char *
hook_name(unsigned hook)
{
	return hook < HOOK_COUNT ? kinds[hook].name : "";
}

const char *
hook_help(unsigned hook)
{
	return hook < HOOK_COUNT ? kinds[hook].help : "";
}

uint32_t
hook_deadline_ms(unsigned hook)
{
	return hook < HOOK_COUNT ? kinds[hook].deadline_ms : 0;
}

/* ---- which programs, in a worker ---- */

/* What an editor or a package manager leaves behind is none. */
static bool
is_name(const char *name)
{
	const char *c;

	if (name[0] == '.' || name[0] == '\0')
		return false;
	for (c = name; *c != '\0'; c++)
		if (strchr("-_.", *c) == NULL &&
		    !(*c >= 'a' && *c <= 'z') && !(*c >= 'A' && *c <= 'Z') &&
		    !(*c >= '0' && *c <= '9'))
			return false;
	return c - name < 5 || strncmp(c - 5, ".dpkg", 5) != 0;
}

/* Only root and our own user may be able to change it. */
static bool
is_ours(const struct stat *st)
{
	return (st->st_uid == 0 || st->st_uid == geteuid()) &&
	    (st->st_mode & (S_IWGRP | S_IWOTH)) == 0;
}

/*
 * The loop waits while a program is being executed.  So the worker has the disk
 * deliver the beginning of the file first.
 */
static void
take_entry(struct hook_run *run, const char *path, const char *name)
{
	struct stat st;
	char head[2];

	if (!is_name(name) || stat(path, &st) != 0 || !S_ISREG(st.st_mode) ||
	    (st.st_mode & S_IXUSR) == 0)
		return;
	if (!is_ours(&st))
		snprintf(run->said, sizeof(run->said), "skipping "
		    "\"%.300s/%.100s\": the file is writable by users other "
		    "than root and the agent's user",
		    run->directory, name);
	else if (run->count == HOOK_FILES_MAX)
		snprintf(run->said, sizeof(run->said),
		    "\"%.300s\" has more "
		    "than %d programs",
		    run->directory, HOOK_FILES_MAX);
	else {
		file_read_head(path, head, sizeof(head));
		snprintf(run->names[run->count++], sizeof(run->names[0]), "%s",
		    name);
	}
}

static int
list(void *job, char *errmsg)
{
	struct hook_run *run = job;
	struct walk walk = directory_walk(run->directory, "*", run->said);
	struct stat st;

	(void)errmsg;
	if (walk.error == 0 && stat(run->directory, &st) == 0 && !is_ours(&st))
		walk.result = fail(run->said,
		    "skipping all programs in \"%.300s\": the directory is "
		    "writable by users other than root and the agent's user",
		    run->directory);
	while (walk_next(&walk))
		take_entry(run, walk.path, walk.name);
	return 0;
}

/* ---- one run ---- */

static void begin(struct hook_run *run);

static void
run_free(struct hook_run *run)
{
	child_free(run->child);
	free(run->input);
	for (size_t i = 0; i < ALARM_VARIABLES; i++)
		free(run->variables[i]);
	json_decref(run->skip);
	json_decref(run->outcomes);
	free(run);
}

/* The worker gives it back later, if it still has it. */
static void
give_up(struct hook_run *run)
{
	run->hooks = NULL;
	if (!run->listing.busy)
		run_free(run);
}

static void
asked(struct hooks *hooks, struct hook_run *run)
{
	hooks->asking = NULL;
	hooks->asked_epoch = run->epoch;
	hooks->asked_entry = run->entry;
	hooks->answer = run->veto[0] != '\0' ? HOOK_VETO : HOOK_GO;
	if (hooks->answer == HOOK_VETO) {
		snprintf(hooks->veto, sizeof(hooks->veto), "%.*s",
		    TEXT_MAX_LEN, run->veto);
		/* Who is against a switchover may be for a failover. */
		if (run->entry == 0)
			hooks->veto_until = monotime_add_ms(monotime_now(),
			    HOOK_VETO_MS);
		log_warning("hook", "epoch %llu: %s",
		    (unsigned long long)run->epoch, run->veto);
	}
	local_ask_turn(hooks->local, TURN_CHANGE);
}

static void
end_alarm(struct hooks *hooks, struct hook_run *run)
{
	struct hook_run **link = &hooks->alarms;
	char problem[ERRMSG_MAX] = "";

	while (*link != run)
		link = &(*link)->next;
	*link = run->next;
	if (run->listing.busy)
		shorten_format(problem, sizeof(problem), "could not read "
		    "\"%s\" in time", run->directory);
	else if (run->said[0] != '\0')
		shorten_copy(problem, sizeof(problem), run->said);
	else if (run->count == 0)
		shorten_format(problem, sizeof(problem), "no alarm hook: "
		    "\"%s\" has no executable file", run->directory);
	run->done(run->done_arg, run->outcomes, problem);
}

static void
end(struct hook_run *run)
{
	struct hooks *hooks = run->hooks;

	if (run == hooks->asking) {
		asked(hooks, run);
	} else if (run == hooks->search) {
		hooks->search = NULL;
	} else if (run->hook == HOOK_ALARM) {
		end_alarm(hooks, run);
	} else {
		hooks->queue = run->next;
		hooks->queued--;
		if (hooks->queue == NULL)
			hooks->tail = &hooks->queue;
	}
	give_up(run);
	if (hooks->queue != NULL && monotime_is_never(hooks->queue->begun))
		begin(hooks->queue);
}

static int64_t
left_ms(const struct hook_run *run)
{
	return (int64_t)kinds[run->hook].deadline_ms -
	    monotime_diff_ms(monotime_now(), run->begun);
}

static void next_program(struct hook_run *run);

static void
collect_output(void *arg, const char *line, bool is_error)
{
	struct hook_run *run = arg;
	size_t len = strlen(run->output);

	(void)is_error;
	if (len + 8 < sizeof(run->output))
		shorten_format(run->output + len, sizeof(run->output) - len,
		    "%s\n", line);
}

/* Records how the current program of an alarm ended; error is "" if well. */
static void
note_outcome(struct hook_run *run, const char *error)
{
	if (run->outcomes == NULL)
		return;
	json_array_append_new(run->outcomes, json_pack("{s:s,s:b,s:o,s:o}",
	    "name", run->names[run->at], "ok", error[0] == '\0', "error",
	    error[0] != '\0' ? control_text(error) : json_null(), "output",
	    control_text(run->output)));
	run->output[0] = '\0';
}

static void
ended(void *arg, const struct child_result *result)
{
	struct hook_run *run = arg;
	const char *name = run->names[run->at];

	child_free(run->child);
	run->child = NULL;
	if (!result->ok && !result->timed_out && result->exit_status > 0 &&
	    run->hook == HOOK_BEFORE_PROMOTE) {
		shorten_format(run->veto, sizeof(run->veto), "%s: \"%.60s\" "
		    "refused the promotion: %s",
		    kinds[run->hook].name, name, result->last_line[0] != '\0'
		    ? result->last_line : result->error);
		end(run);
		return;
	}
	if (result->ok)
		log_debug("hook", "%s: \"%s\" succeeded",
		    kinds[run->hook].name, name);
	else
		log_warning("hook", "%s: \"%s\": %s", kinds[run->hook].name,
		    name, result->error);
	note_outcome(run, result->error);
	run->at++;
	next_program(run);
}

static void
next_program(struct hook_run *run)
{
	char path[sizeof(run->directory) + NAME_MAX + 2];
	char errmsg[ERRMSG_MAX];
	const struct conf *conf = &run->hooks->local->conf;
	const char *argv[] = { path, kinds[run->hook].name, NULL };
	/* Without a whole file, failoverctl needs the first two. */
	const char *all[] = { PATH_FORMAT("FAILOVERD_CLUSTER=%s", conf->cluster),
		PATH_FORMAT("FAILOVERD_RUN_DIR=%s", conf->run_dir),
		"PATH=/usr/local/bin:/usr/bin:/bin", "LANG=C.UTF-8",
		PATH_FORMAT("FAILOVERD_CONFIG=%s", conf->file),
		run->variables[0], run->variables[1], run->variables[2], NULL };
	const char *const *env = conf->uses_environment ? all : all + 2;
	struct child_spec spec = { .argv = argv, .env = env,
		.stdin_text = run->input, .done = ended, .arg = run,
		.line = run->hook == HOOK_ALARM ? collect_output : NULL };

	for (; run->at < run->count; run->at++) {
		if (json_object_get(run->skip, run->names[run->at]) != NULL)
			continue;
		if (left_ms(run) <= 0) {
			log_warning("hook", "%s: the hook's time limit has "
			    "passed, so no time is left to run \"%s\"",
			    kinds[run->hook].name, run->names[run->at]);
			break;
		}
		snprintf(path, sizeof(path), "%s/%s", run->directory,
		    run->names[run->at]);
		spec.timeout_ms = (uint32_t)left_ms(run);
		/* A mail that hangs must leave time for the webhook. */
		if (run->hook == HOOK_ALARM)
			spec.timeout_ms = spec.timeout_ms /
			    (run->count - run->at) + 1;
		run->child = child_start(run->hooks->local->loop, &spec,
		    errmsg);
		if (run->child != NULL)
			return;
		log_warning("hook", "%s: %s", kinds[run->hook].name, errmsg);
		note_outcome(run, errmsg);
	}
	end(run);
}

static void
listed(void *job, const char *error)
{
	struct hook_run *run = job;

	(void)error;
	if (run->hooks == NULL) {
		run_free(run);
		return;
	}
	/*
	 * A program that is skipped for its permissions counts, so that the
	 * alarms fail visibly.
	 */
	if (run->hook == HOOK_ALARM)
		run->hooks->have_alarm = run->count > 0 || run->said[0] != '\0';
	if (run == run->hooks->search) {
		end(run);
		return;
	}
	if (run->said[0] != '\0')
		log_warning("hook", "%s", run->said);
	next_program(run);
}

static void
begin(struct hook_run *run)
{
	run->begun = monotime_now();
	if (!background_try(run->hooks->local->loop, &run->listing,
	    WORKERS_CONFIG, list, listed, run, 0))
		end(run);
}

/* What all have in common; input is taken over. */
static struct hook_run *
new_run(struct hooks *hooks, enum hook hook, json_t *input)
{
	struct hook_run *run = allocate(sizeof(*run));
	json_t *common = json_pack("{s:i,s:s,s:s,s:s,s:f}", "v", 1, "event",
	    kinds[hook].name, "cluster", hooks->local->conf.cluster, "node",
	    hooks->local->conf.node, "time",
	    (double)local_wall_us(hooks->local) / 1e6);

	json_object_update_missing(common, input);
	json_decref(input);
	run->input = json_dumps(common, JSON_COMPACT);
	json_decref(common);
	if (run->input == NULL) {
		log_error("hook", "out of memory");
		free(run);
		return NULL;
	}
	run->hooks = hooks;
	run->hook = hook;
	run->begun = monotime_never();
	snprintf(run->directory, sizeof(run->directory), "%s/%s",
	    hooks->local->conf.hooks, kinds[hook].name);
	return run;
}

static void
enqueue(struct hooks *hooks, enum hook hook, json_t *input)
{
	struct hook_run *run;

	if (hooks->queued == QUEUE_MAX) {
		json_decref(input);
		if (!hooks->full)
			log_warning("hook", "more than %d events are waiting "
			    "for their hooks; new events are dropped",
			    QUEUE_MAX);
		hooks->full = true;
		return;
	}
	hooks->full = false;
	run = new_run(hooks, hook, input);
	if (run == NULL)
		return;
	*hooks->tail = run;
	hooks->tail = &run->next;
	hooks->queued++;
	if (hooks->queue == run)
		begin(run);
}

/* ---- the alarm ---- */

void
hooks_run_alarm(struct hooks *hooks, json_t *input, json_t *skip,
    hook_alarm_fn *done, void *arg)
{
	json_t *whole = json_copy(input);
	struct hook_run *run = NULL;
	const char *problem = "out of memory";

	json_object_set_new(whole, "text", json_sprintf("%s\n\n%s",
	    json_text(input, "subject"), json_text(input, "body")));
	if (hooks != NULL && hooks->local->conf.hooks[0] == '\0')
		problem = "no alarm hook: \"hooks\" is not set in "
		    "failoverd.conf";
	else if (hooks != NULL)
		run = new_run(hooks, HOOK_ALARM, json_incref(whole));
	json_decref(whole);
	for (size_t i = 0; run != NULL && i < ALARM_VARIABLES; i++)
		if (asprintf(&run->variables[i], "%s=%s", alarm_variables[i][0],
		    json_text(input, alarm_variables[i][1])) < 0)
			run->variables[i] = NULL;
	json_decref(input);
	if (run == NULL) {
		done(arg, NULL, problem);
		return;
	}
	run->skip = json_copy(skip);
	run->outcomes = json_array();
	run->done = done;
	run->done_arg = arg;
	run->next = hooks->alarms;
	hooks->alarms = run;
	begin(run);
}

bool
hooks_have_alarm(struct hooks *hooks)
{
	if (hooks == NULL || hooks->local->conf.hooks[0] == '\0')
		return false;
	if (hooks->search == NULL && (monotime_is_never(hooks->searched) ||
	    monotime_diff_ms(monotime_now(), hooks->searched) >= SEARCH_MS)) {
		hooks->searched = monotime_now();
		hooks->search = new_run(hooks, HOOK_ALARM, json_object());
		if (hooks->search != NULL)
			begin(hooks->search);
	}
	return hooks->have_alarm;
}

/* ---- what happened ---- */

/* Epoch, who is primary now, who was before, and why. */
static json_t *
reign_input(const struct hooks *hooks, const struct reign *reign)
{
	const struct record *record = &reign->record;

	return json_pack("{s:I,s:o,s:o,s:s,s:s}", "epoch",
	    (json_int_t)reign->epoch, "primary", control_text(reign->name),
	    "from", record->from_id != 0 ? control_text(state_name_then(
	    &hooks->local->state, record->from_id)) : json_null(), "cause",
	    record_cause(record->cause), "why",
	    record_cause_words(record->cause));
}

static void
follow_primary(struct hooks *hooks)
{
	const struct reign *reign = state_reign(&hooks->local->state);
	uint32_t self = local_self(hooks->local), before = hooks->primary_id;
	bool news = hooks->primary_known;

	if (reign == NULL || local_is_behind(hooks->local))
		return;
	hooks->primary_known = true;
	if (!reign->opened || reign->epoch == hooks->primary_epoch)
		return;
	hooks->primary_epoch = reign->epoch;
	hooks->primary_id = reign->primary_id;
	if (!news || hooks->local->state.watch.on || hooks->local->conf.hooks[0] == '\0')
		return;
	if (reign->primary_id == self)
		enqueue(hooks, HOOK_AFTER_PROMOTE, reign_input(hooks, reign));
	else if (before == self)
		enqueue(hooks, HOOK_AFTER_DEMOTE, reign_input(hooks, reign));
	enqueue(hooks, HOOK_NEW_PRIMARY, reign_input(hooks, reign));
}

/*
 * A directory that hangs has not objected, nor has a program that takes its
 * time to die: a promotion waits for neither.
 */
static void
look_at_deadline(struct hook_run *run)
{
	if (run == NULL || left_ms(run) > 0 ||
	    (!run->listing.busy && run->hook != HOOK_BEFORE_PROMOTE))
		return;
	log_warning("hook", "%s: \"%s\" did not finish within %u ms",
	    kinds[run->hook].name, run->listing.busy ?
	    run->directory : run->names[run->at],
	    kinds[run->hook].deadline_ms);
	end(run);
}

void
hooks_turn(struct hooks *hooks)
{
	if (hooks == NULL)
		return;
	look_at_deadline(hooks->asking);
	look_at_deadline(hooks->queue);
	look_at_deadline(hooks->alarms);
	follow_primary(hooks);
}

void
hooks_say(struct hooks *hooks, const struct event *event)
{
	if (hooks == NULL || hooks->local->conf.hooks[0] == '\0')
		return;
	enqueue(hooks, HOOK_EVENT, json_pack("{s:I,s:o}", "id",
	    (json_int_t)event->id, "text", json_message(event->text)));
}

static bool
is_answered_for(const struct hooks *hooks, uint64_t epoch, uint64_t entry,
    const struct reign *reign)
{
	if (hooks->asked_epoch != epoch)
		return false;
	/* What was agreed to ahead of a switchover, the clients waiting now. */
	return hooks->asked_entry == entry || (entry == 0 &&
	    hooks->answer == HOOK_GO && reign != NULL &&
	    reign->record.cause == CAUSE_SWITCHOVER);
}

/* reign: of that epoch, as far as it is known; or NULL */
static enum hook_answer
ask_for(struct hooks *hooks, uint64_t epoch, uint64_t entry,
    const struct reign *reign)
{
	struct hook_run *run = hooks->asking;

	if (is_answered_for(hooks, epoch, entry, reign))
		return hooks->answer;
	if (run != NULL) {
		if (run->epoch == epoch && run->entry == entry)
			return HOOK_ASKING;
		give_up(run);
		hooks->asking = NULL;
	}
	run = new_run(hooks, HOOK_BEFORE_PROMOTE, reign != NULL ?
	    reign_input(hooks, reign) :
	    json_pack("{s:I}", "epoch", (json_int_t)epoch));
	if (run == NULL)
		return HOOK_GO;
	run->epoch = epoch;
	run->entry = entry;
	hooks->asking = run;
	begin(run);
	return is_answered_for(hooks, epoch, entry, reign) ? hooks->answer :
	    HOOK_ASKING;
}

enum hook_answer
hooks_ask(struct hooks *hooks, uint64_t epoch)
{
	const struct reign *reign;

	if (hooks == NULL || hooks->local->conf.hooks[0] == '\0')
		return HOOK_GO;
	reign = state_reign(&hooks->local->state);
	return ask_for(hooks, epoch, 0, reign != NULL &&
	    reign->epoch == epoch ? reign : NULL);
}

enum hook_answer
hooks_ask_ahead(struct hooks *hooks, uint64_t entry, const char **why)
{
	const struct state *state;
	enum hook_answer answer;
	struct reign next;

	*why = "";
	if (hooks == NULL || hooks->local->conf.hooks[0] == '\0')
		return HOOK_GO;
	state = &hooks->local->state;
	memset(&next, 0, sizeof(next));
	next.epoch = state_next_epoch(state);
	snprintf(next.name, sizeof(next.name), "%s", hooks->local->conf.node);
	record_init(&next.record, CAUSE_SWITCHOVER);
	next.record.from_id = state_reign(state) != NULL ?
	    state_reign(state)->primary_id : 0;
	answer = ask_for(hooks, next.epoch, entry, &next);
	if (answer == HOOK_VETO)
		*why = hooks->veto;
	return answer;
}

const char *
hooks_veto(const struct hooks *hooks)
{
	return hooks != NULL && hooks->veto[0] != '\0' &&
	    monotime_before(monotime_now(), hooks->veto_until) ?
	    hooks->veto : NULL;
}

/* ---- life ---- */

struct hooks *
hooks_new(struct local *local)
{
	struct hooks *hooks = allocate(sizeof(*hooks));

	hooks->local = local;
	hooks->tail = &hooks->queue;
	return hooks;
}

void
hooks_free(struct hooks *hooks)
{
	struct hook_run *run, *next;

	if (hooks == NULL)
		return;
	if (hooks->asking != NULL)
		give_up(hooks->asking);
	if (hooks->search != NULL)
		give_up(hooks->search);
	for (run = hooks->alarms; run != NULL; run = next) {
		next = run->next;
		give_up(run);
	}
	for (run = hooks->queue; run != NULL; run = next) {
		next = run->next;
		give_up(run);
	}
	free(hooks);
}
