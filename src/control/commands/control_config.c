/*
 * control_config.c - the replicated settings: shown, and changed.
 *
 * Several settings are changed as one request: what they are to be together
 * is checked first, then they are committed one by one, in an order in which
 * every state between is right as well.
 */
#include <stdio.h>
#include <string.h>

#include "../control_forecast.h"
#include "control_sites.h"
#include "health/check_round.h"
#include "configuration/configuration.h"
#include "core/archive_command.h"
#include "core/decide.h"
#include "lib/json_text.h"
#include "lib/stop_point.h"
#include "net/control.h"

static void	change_next(struct request *r);

void
control_config_show(struct request *r)
{
	const struct settings *settings = &r->local->state.settings;
	char value[SETTING_TEXT_MAX], def[SETTING_TEXT_MAX];
	char min[SETTING_TEXT_MAX], max[SETTING_TEXT_MAX];
	json_t *list = json_array();
	struct setting_info info;
	struct setting_line line;
	unsigned i;
	bool word;

	if (state_reign(&r->local->state) == NULL) {
		json_decref(list);
		control_without_coordinator(r);
		return;
	}
	for (i = 0; settings_info(i, &info); i++) {
		/* Words have an order of their own: no bounds to show. */
		word = strspn(settings_format(info.name, info.def, def),
		    "0123456789") == 0;
		json_array_append_new(list, json_pack(
		    "{s:s,s:s,s:s,s:s,s:s,s:s,s:s}", "name", info.name,
		    "value", settings_format(info.name, settings_value(
		    settings, i), value), "default", settings_format(
		    info.name, info.def, def), "min", word ? "-" :
		    settings_format(info.name, info.min, min), "max", word ||
		    info.max == INT64_MAX ? "-" : settings_format(info.name,
		    info.max, max), "unit", info.unit, "help", info.help));
	}
	for (i = 0; settings_line(settings, i, &line); i++)
		json_array_append_new(list, json_pack("{s:s,s:s,s:s,s:s}",
		    "name", line.name, "value", line.value, "default", line.def,
		    "help", line.help));
	request_result(r, EXIT_DONE, "", NULL, json_pack("{s:o,s:o}", "settings",
	    list, "configuration",
	    configuration_id_json(&r->local->state.configuration)));
}

/* To its default, whatever kind it is. */
static int
unset(struct settings *wanted, const char *name, char *errmsg)
{
	struct settings defaults;
	struct setting_info info;
	unsigned n;

	if (settings_line_named(wanted, name) != NULL)
		return settings_set_line(wanted, name, "", errmsg);
	settings_init(&defaults);
	for (n = 0; settings_info(n, &info); n++)
		if (strcmp(info.name, name) == 0)
			break;
	return settings_set(wanted, name, settings_info(n, &info) ?
	    settings_value(&defaults, n) : 0, errmsg);
}

/* A command in quotes of its own is one word to a shell. */
static int
check_archive(const struct settings *wanted, char *errmsg)
{
	char program[SETTING_LINE_MAX + 1];

	if (!archive_program(wanted->archive_command, program,
	    sizeof(program)) || strchr(program, '%') == NULL)
		return 0;
	snprintf(errmsg, ERRMSG_MAX, "archive_command would run a program "
	    "named \"%.300s\": remove the inner quotes", program);
	return -1;
}

/* What the settings are to be; -1 with the reason. */
static int
read_wanted(const struct request *r, struct settings *wanted, char *errmsg)
{
	json_t *set = json_object_get(r->args, "set"), *value;
	json_t *names = json_object_get(r->args, "unset");
	const char *name;
	size_t i;

	*wanted = r->local->state.settings;
	/* A name for several, which those given beside it overrule. */
	value = json_object_get(set, "profile");
	if (value != NULL && settings_set_profile(wanted,
	    json_is_string(value) ? json_string_value(value) : "",
	    errmsg) != 0)
		return -1;
	json_object_foreach(set, name, value) {
		if (!json_is_string(value)) {
			snprintf(errmsg, ERRMSG_MAX, "the value of \"%.64s\" "
			    "must be a string", name);
			return -1;
		}
		if (strcmp(name, "profile") == 0)
			continue;
		if (settings_set_text(wanted, name, json_string_value(value),
		    errmsg) != 0)
			return -1;
	}
	json_array_foreach(names, i, value)
		if (unset(wanted, json_is_string(value) ?
		    json_string_value(value) : "", errmsg) != 0)
			return -1;
	return settings_check(wanted, errmsg) != 0 ? -1 :
	    check_archive(wanted, errmsg);
}

static const char *
or_unset(const char *line)
{
	return line[0] != '\0' ? line : "unset";
}

static json_t *
changes_json(const struct settings *from, const struct settings *to)
{
	char old[SETTING_TEXT_MAX], new[SETTING_TEXT_MAX];
	json_t *list = json_array();
	struct setting_line before, after;
	struct setting_info info;
	unsigned i;

	for (i = 0; settings_line(from, i, &before) &&
	    settings_line(to, i, &after); i++)
		if (strcmp(before.value, after.value) != 0)
			json_array_append_new(list, json_pack(
			    "{s:s,s:s,s:s}", "name", before.name, "from",
			    or_unset(before.value), "to",
			    or_unset(after.value)));
	for (i = 0; settings_info(i, &info); i++)
		if (settings_value(from, i) != settings_value(to, i))
			json_array_append_new(list, json_pack(
			    "{s:s,s:s,s:s}", "name", info.name, "from",
			    settings_format(info.name, settings_value(from,
			    i), old), "to", settings_format(info.name,
			    settings_value(to, i), new)));
	return list;
}

static void
changed(void *arg, bool effect, const char *why)
{
	struct request *r = arg;

	if (request_release(r))
		return;
	/* Another one has the office now: the rest is for it. */
	if (!effect && !raftio_may_decide(r->local->raftio)) {
		control_await_coordinator(r);
		return;
	}
	if (!effect) {
		request_result(r, r->committed == 0 ? EXIT_REFUSED :
		    EXIT_BEGUN_FAILED, why, r->committed == 0 ? NULL :
		    "Some of the settings have been changed; run failoverctl "
		    "config show.", NULL);
		return;
	}
	r->committed++;
	change_next(r);
}

/* The next of the lines that are to be another; false: there is none. */
static bool
next_line(const struct settings *now, const struct settings *wanted,
    struct command *command)
{
	struct setting_line before, after;
	unsigned i;

	for (i = 0; settings_line(now, i, &before) &&
	    settings_line(wanted, i, &after); i++) {
		if (strcmp(before.value, after.value) == 0)
			continue;
		/*
		 * Change durability and sync_standbys first, because their old
		 * values may not allow sync_site=remote.
		 */
		if (strcmp(after.name, SETTING_SYNC_SITE) == 0 &&
		    wanted->sync_site == SYNC_SITE_REMOTE &&
		    (wanted->durability != now->durability ||
		    wanted->sync_standbys != now->sync_standbys))
			continue;
		/* A stricter mode waits for its root certificate. */
		if (strcmp(after.name, SETTING_SSLMODE) == 0 &&
		    wanted->tls.mode > now->tls.mode &&
		    strcmp(wanted->tls.rootcert, now->tls.rootcert) != 0)
			continue;
		snprintf(command->u.setting.name,
		    sizeof(command->u.setting.name), "%s", after.name);
		snprintf(command->u.setting.line,
		    sizeof(command->u.setting.line), "%s", after.value);
		/* Not the text: it may be long, or name what is secret. */
		snprintf(command->why, sizeof(command->why), "setting %s is "
		    "%s", after.name, after.value[0] == '\0' ? "unset" :
		    strcmp(after.name, SETTING_SSLMODE) == 0 ||
		    strcmp(after.name, SETTING_SYNC_SITE) == 0 ? after.value :
		    before.value[0] == '\0' ? "now set" : "changed");
		return true;
	}
	return false;
}

/* 1: there is one; 0: nothing is left; -1: there is no way. */
static int
next_change(const struct settings *now, const struct settings *wanted,
    struct command *command)
{
	char text[SETTING_TEXT_MAX];
	const char *name;
	int64_t value;
	int step;

	request_new_command(command, CMD_SETTING);
	if (next_line(now, wanted, command))
		return 1;
	step = settings_next_change(now, wanted, &name, &value);
	if (step <= 0)
		return step;
	snprintf(command->u.setting.name, sizeof(command->u.setting.name),
	    "%s", name);
	command->u.setting.value = value;
	snprintf(command->why, sizeof(command->why), "setting %s is now %s",
	    name, settings_format(name, value, text));
	return 1;
}

/* What the nodes find of the archive now, as a hint. */
static void
archive_checked(void *arg, json_t *nodes)
{
	const json_t *node, *checks, *check;
	struct request *r = arg;
	char hint[ERRMSG_MAX] = "";
	size_t i, j, len = 0;

	if (request_release(r)) {
		json_decref(nodes);
		return;
	}
	for (i = 0; i < json_array_size(nodes); i++) {
		node = json_array_get(nodes, i);
		checks = json_object_get(node, "checks");
		for (j = 0; j < json_array_size(checks) && len <
		    sizeof(hint); j++) {
			check = json_array_get(checks, j);
			if (strcmp(json_text(check, "check"), check_name(
			    CHECK_ARCHIVE)) == 0 && strcmp(json_text(check,
			    "level"), "pass") != 0)
				len += (size_t)snprintf(hint + len,
				    sizeof(hint) - len, "%s%s: %s. %s",
				    len > 0 ? " " : "", json_text(node, "name"),
				    json_text(check, "text"), json_text(check,
				    "fix"));
		}
	}
	json_decref(nodes);
	if (len < sizeof(hint) && strstr(r->local->state.settings.archive_command,
	    "archive-push") != NULL)
		snprintf(hint + len, sizeof(hint) - len, "%spgBackRest is run with "
		    "archive-async off; see failover-archive(7).",
		    len > 0 ? " " : "");
	request_result(r, EXIT_DONE, "changed", hint, NULL);
}

#define APPLY_MS	500	/* until everybody knows the setting */
#define TRIAL_MS	4000	/* until the primary has tried it */

static bool
archive_was_tried(const struct request *r)
{
	const struct state *state = &r->local->state;
	const struct hearing *primary = view_of(&r->coordinator->view,
	    state_reign(state)->primary_id);

	return state->archived.trial != TRIAL_NOT_YET || (primary != NULL &&
	    primary->report.more.archive.command ==
	    archived_command_mark(state) &&
	    primary->report.more.archive.error[0] != '\0');
}

static void
await_archive(struct request *r)
{
	if (monotime_diff_ms(r->local->now, r->waiting_since) <
	    (archive_was_tried(r) ? APPLY_MS : TRIAL_MS))
		return;
	r->waiting = NULL;
	r->pending++;
	check_round(r->parts->checker, true, archive_checked, r);
}

static bool
sets_archive(const struct request *r)
{
	return r->local->state.settings.archive_command[0] != '\0' &&
	    json_object_get(json_object_get(r->args, "set"),
	    "archive_command") != NULL;
}

/* One more; the request ends when nothing is left to change. */
static void
change_next(struct request *r)
{
	char errmsg[ERRMSG_MAX];
	struct command command;
	struct settings wanted;
	int step;

	if (read_wanted(r, &wanted, errmsg) != 0) {
		request_result(r, r->committed == 0 ? EXIT_REFUSED :
		    EXIT_BEGUN_FAILED, errmsg, "Run failoverctl config show to "
		    "list the settings and their limits.", NULL);
		return;
	}
	step = next_change(&r->local->state.settings, &wanted, &command);
	if (step == 0 && r->committed > 0 && sets_archive(r)) {
		r->waiting = await_archive;
		r->waiting_since = r->local->now;
		return;
	}
	if (step <= 0) {
		request_result(r, step == 0 ? EXIT_DONE : EXIT_BEGUN_FAILED,
		    step < 0 ? "the settings were changed concurrently by "
		    "another command" : r->committed == 0 ?
		    "nothing to change" : sync_site_cost(r)[0] != '\0' ?
		    sync_site_cost(r) : "changed", sync_site_warning(r), NULL);
		return;
	}
	/* First, so that an archive_command never runs without the gate. */
	(void)decide_next_level(&r->local->state, &r->coordinator->view,
	    &wanted, &command);
	r->pending++;
	raftio_propose(r->local->raftio, &command, changed, r);
}

void
control_config_set(struct request *r)
{
	char errmsg[ERRMSG_MAX];
	struct settings wanted;

	if (read_wanted(r, &wanted, errmsg) != 0) {
		request_result(r, EXIT_REFUSED, errmsg, "Run failoverctl "
		    "config show to list the settings and their limits.", NULL);
		return;
	}
	if (!sync_site_allows(r, &wanted) || request_awaits_tls(r, &wanted.tls) ||
	    !request_may_change(r, &(struct change){ .settings = &wanted }))
		return;
	if (json_is_true(json_object_get(r->args, "dry_run"))) {
		request_result(r, EXIT_DONE, sync_site_cost(r),
		    sync_site_warning(r), json_pack("{s:o}", "changes",
		    changes_json(&r->local->state.settings, &wanted)));
		return;
	}
	STOP_POINT(r->local->conf.state_dir, "settings-accepted");
	change_next(r);
}
