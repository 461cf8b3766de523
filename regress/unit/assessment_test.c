/*
 * assessment_test.c - status, check, silence, the metrics and the alarms give the
 * recorded output in each state of assessment_states.h.
 *
 * assessment.expected has a hash of each state's lines, and those lines that the
 * healthy cluster lacks, except comments.  After an intended change, replace that
 * file by obj/regress/unit/assessment.out of the build, and read the difference.
 */
#include <time.h>

#include "../../src/control/control_internal.h"
#include "../../src/web/ui_line.h"
#include "alarms/alarm.h"
#include "assessment_states.h"
#include "checks/check_round.h"
#include "execute/hooks.h"
#include "host/service.h"
#include "lib/log.h"
#include "lib/path.h"
#include "lib/text_buffer.h"
#include "status/curves_keep.h"
#include "status/status.h"
#include "web/http.h"
#include "wrap.h"

static struct text_buffer output;
static json_t *answer; /* the last result line */
static json_t *alarm_record;

/* ---- the host and the other agents ---- */

WRAP(monotime_t, monotime_now, void)
{
	return w.now;
}

WRAP(int64_t, clock_wall_us, void)
{
	return NOW_US;
}

WRAP(const char *, service_command, enum service_action action,
    const char *unit, char command[SERVICE_COMMAND_MAX])
{
	snprintf(command, SERVICE_COMMAND_MAX, "service-action-%d ", action);
	return command;
}

WRAP(int, workers_queue, void)
{
	return -1;
}

WRAP(const struct archive_gaps *, archiver_overdue, const struct execute *ex,
    int64_t *still_ms)
{
	*still_ms = overdue.count * INT64_C(60000);
	return &overdue;
}

WRAP(void, other_slots_follow, void)
{
}

/* The members whose last report is the newest one are running. */
static bool
is_running(uint32_t id)
{
	const struct hearing *hearing = view_of(&w.view, id);

	return hearing != NULL && hearing->at.ns == w.now.ns;
}

static void
ask_node(void *arg, const char *node, const char *cmd, json_t *args,
    node_answer_fn *done, void *done_arg)
{
	const uint32_t id = node == NULL ?
	    w.input.self :
	    state_member_named(&w.state, node)->id;
	json_t *line = NULL;

	agent.speaker = id;
	if (strcmp(cmd, "check") == 0 &&
	    (node == NULL || (is_running(id) && !agent.is_cut_off)))
		line = json_pack("{s:o}", "data",
		    check_answer(&agent.checker, &facts[id], NOW_US));
	agent.speaker = w.input.self;
	done(done_arg, line);
	json_decref(line);
	json_decref(args);
}

static const struct node_asker asker = { ask_node, NULL };

/* ---- requests ---- */

WRAP(void, request_result, struct request *r, int exit_status, const char *text,
    const char *hint, json_t *data)
{
	json_decref(answer);
	answer = json_pack("{s:i,s:s,s:s?,s:o?}", "exit", exit_status, "text",
	    text, "hint", hint, "data", data);
}

WRAP(bool, request_release, struct request *r)
{
	return false;
}

WRAP(bool, request_awaits_comparison, struct request *r)
{
	return false;
}

WRAP(void, request_propose, struct request *r, const struct command *command,
    request_fn *then)
{
	then(r);
}

/* Returns the data of the answer. */
static json_t *
run(request_fn *command, json_t *args)
{
	struct request r = { .parts = &agent.parts,
		.local = &agent.local,
		.server = &agent.server,
		.coordinator = &agent.coordinator,
		.args = args };

	command(&r);
	json_decref(args);
	return json_object_get(answer, "data");
}

WRAP(void, control_ask, struct control *control, const char *cmd, json_t *args,
    control_answer_fn *done, void *arg)
{
	run(control_status, args);
	done(arg, answer);
}

/* ---- the output ---- */

static void
put(const char *label, const json_t *value)
{
	char *text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);

	text_add(&output, "%s %s\n", label, text);
	free(text);
}

/* Puts each element of the array on its own line, and empties the array. */
static void
put_each(const char *label, json_t *array)
{
	for (size_t i = 0; i < json_array_size(array); i++)
		put(label, json_array_get(array, i));
	json_array_clear(array);
}

static void
put_status(void)
{
	json_t *status = run(control_status, json_object());
	json_t *line = ui_line_of_status(NULL, status);

	put("overview", line);
	json_decref(line);
	http_add_members(status);
	put_each("member", json_object_get(status, "members"));
	put_each("node", json_object_get(status, "nodes"));
	put_each("warning", json_object_get(status, "warnings"));
	put("status", answer);
}

static void
put_check(void)
{
	json_t *data = run(control_check, json_object()), *node;
	size_t i;

	json_array_foreach(json_object_get(data, "nodes"), i, node)
		put_each(PATH_FORMAT("check %s", json_text(node, "name")),
		    json_object_get(node, "checks"));
	put("check", answer);
}

static void
put_silence(const char *code, const char *subject, int64_t until_us)
{
	run(control_silence,
	    json_pack("{s:s,s:s,s:I}", "code", code, "subject", subject,
		"until_us", (json_int_t)until_us));
	put(PATH_FORMAT("silence %s %s", code, subject), answer);
}

static void
put_metrics(void)
{
	static struct lease_client lease;
	char *text = NULL;
	size_t len;
	FILE *out = open_memstream(&text, &len);

	agent.server.lease = &lease;
	agent.parts.curves = curve_keeper_new(&agent.coordinator, &asker,
	    &agent.outages);
	http_put_metrics(out, &agent.parts);
	fclose(out);
	text_add(&output, "%s", text);
	free(text);
	free(agent.parts.curves);
}

WRAP(bool, hooks_have_alarm, const struct hooks *hooks)
{
	return true;
}

WRAP(void, hooks_run_alarm, struct hooks *hooks, json_t *input, json_t *skip,
    hook_alarm_fn *done, void *arg)
{
	json_t *programs = json_pack("[{s:s,s:b}]", "name", "mail", "ok", true);

	put("alarm", input);
	json_decref(input);
	done(arg, programs, "");
	json_decref(programs);
}

static void
pass_seconds(int count)
{
	while (count-- > 0) {
		bool runs[MEMBERS_MAX + 1];

		for (uint32_t id = 1; id <= w.state.member_count; id++)
			runs[id] = is_running(id);
		pass_ms(1000);
		for (uint32_t id = 1; id <= w.state.member_count; id++)
			if (runs[id])
				say(id);
		agent_follow();
		check_watch_turn(&agent.checker, &w.view);
		if (agent.parts.alarms != NULL)
			alarms_turn(agent.parts.alarms);
	}
}

/* The agent inherits the last alarm of the previous state. */
static void
put_alarms(void)
{
	/* An agent never frees these two, and the leak checker must see them. */
	static void *volatile kept[2 * COUNT_OF(states)];
	static size_t count;
	struct alarms *alarms = alarms_new(&agent.local, &agent.parts, &asker);

	kept[count++ % COUNT_OF(kept)] = agent.checker.rounds;
	kept[count++ % COUNT_OF(kept)] = agent.parts.alarms = alarms;
	json_object_del(alarm_record, "has_hook");
	json_decref(alarms_exchange(alarms, "n1", alarm_record));
	pass_seconds(40);
	json_decref(alarm_record);
	alarm_record = alarms_exchange(alarms, "", NULL);
	put("# last alarm",
	    json_object_get(json_object_get(alarm_record, "record"), "last"));
}

/* ---- the states ---- */

static void
find_nothing_wrong(uint32_t id)
{
	struct check_facts *f = &facts[id];

	*f = (struct check_facts){ .primary = "n1",
		.is_primary = id == 1,
		.other_data_members = 2,
		.durability = DURABILITY_PREFERRED,
		.now_s = NOW_US / 1000000,
		.setting = { "on", "on", "on", "replica", "on", "on", "on", "1",
		    "off", "256", "off", "", "", "", "0", "10", "on", "100",
		    "0", "64", "10", "8" },
		.config_file = "/data/postgresql.conf",
		.hba_file = "/state/pg_hba.conf",
		.role = { "failoverd_replication", "scram", 1 } };
	shorten_format(f->node, sizeof(f->node), "n%u", id);
	f->has_data = f->server_expected = f->server_answered = true;
	f->guarded = f->has_our_file = f->hba_file_is_ours = true;
	f->hba_has_reject = f->files_known = f->certificate_known = true;
	f->certificate_ends_s = f->ca_ends_s = f->now_s + 700 * INT64_C(86400);
	f->disk[SPACE_WAL] = (struct disks_place){ .path = "/data",
		.space = { 1 << 30, 1 << 30, 0, 0 } };
}

static void
start_healthy(uint32_t members)
{
	cluster_start(members);
	w.input.self = members < 3 ? 1 : 2;
	for (uint32_t id = 1; id <= members; id++)
		shorten_format(member_of(id)->pg_address, ADDRESS_MAX_LEN,
		    "10.0.0.%u:5432", id);
	for (uint32_t id = 1; id <= 5; id++)
		find_nothing_wrong(id);
	overdue.count = 0;
	agent_start();
	agent.checker.asker = &asker;
	pass_ms(60000);
	say_all();
}

/* Returns all output of the present state, which the caller frees. */
static char *
all_output(void)
{
	char *text, *at;

	output = (struct text_buffer){ 0 };
	agent_follow();
	check_watch_turn(&agent.checker, &w.view);
	put_status();
	put_metrics();
	put_silence("disk", "n1/wal", NOW_US + HOUR_US);
	put_silence("agent", "n3", 0);
	put_alarms();
	put_status();
	put_check();
	text = text_finish(&output, NULL);
	/* A release must not change the output. */
	while ((at = strstr(text, FAILOVERD_VERSION "\"")) != NULL) {
		const char *rest = at + strlen(FAILOVERD_VERSION);

		memmove(at, rest, strlen(rest) + 1);
	}
	return text;
}

/* Returns the state's part of assessment.expected, which the caller frees. */
static char *
abridge(const char *name, const char *all, const char *usual)
{
	struct text_buffer out = { 0 };
	size_t len;

	text_add(&out, "== %s %016llx\n", name,
	    (unsigned long long)fnv_add_text(FNV_BEGIN, all));
	for (const char *line = all; *line != '\0'; line += len) {
		len = strcspn(line, "\n") + 1;
		if (*line != '#' &&
		    memmem(usual, strlen(usual), line, len) == NULL &&
		    memmem(all, (size_t)(line - all), line, len) == NULL)
			text_add(&out, "%.*s", (int)len, line);
	}
	return text_finish(&out, NULL);
}

int
main(int argc, char **argv)
{
	static char expected[1 << 20];
	const char *source = getenv("FAILOVERD_SRC");
	FILE *in = fopen(PATH_JOIN(source != NULL ? source : ".",
			     "regress/unit/assessment.expected"),
	    "r");
	FILE *out = fopen(PATH_JOIN(PATH_PARENT(argv[0]), "assessment.out"),
	    "w");
	char *usual = NULL;

	if (in == NULL || out == NULL) {
		perror("could not open assessment.expected or assessment.out");
		exit(1);
	}
	ok(fread(expected, 1, sizeof(expected) - 1, in) > 0 && feof(in),
	    "the recorded output can be read");
	setenv("TZ", "UTC", 1);
	log_init("test", LOG_LEVEL_ERROR);
	for (size_t i = 0; i < COUNT_OF(states); i++) {
		char *all, *part;

		start_healthy(states[i].members);
		states[i].enter();
		all = all_output();
		part = abridge(states[i].name, all, i > 0 ? usual : "");
		fputs(part, out);
		ok(strstr(expected, part) != NULL, "%s", states[i].name);
		free(part);
		if (i == 0)
			usual = all;
		else
			free(all);
	}
	free(usual);
	fclose(in);
	fclose(out);
	return done_testing();
}
