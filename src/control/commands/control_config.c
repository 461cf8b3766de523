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
#include "clients/gateway_roles.h"
#include "configuration/configuration.h"
#include "configuration/configuration_messages.h"
#include "control_sites.h"
#include "core/archive_command.h"
#include "core/texts.h"
#include "checks/check_round.h"
#include "lib/fail.h"
#include "lib/json_text.h"
#include "lib/settings_json.h"
#include "lib/stop_point.h"

static void	change_next(struct request *r);

void
control_config_show(struct request *r)
{
	const struct settings *settings = &r->local->state.settings;
	char value[SETTING_TEXT_MAX], def[SETTING_TEXT_MAX];
	char min[SETTING_TEXT_MAX], max[SETTING_TEXT_MAX];
	struct config_listing listing;
	struct settings defaults;

	settings_init(&defaults);
	if (state_reign(&r->local->state) == NULL) {
		control_without_coordinator(r);
		return;
	}
	listing = (struct config_listing){ .settings = json_array(),
		.configuration = configuration_id_json(
		    &r->local->state.configuration) };
	SETTING_EACH(row) {
		/* Words have an order of their own: no bounds to show. */
		const bool word = row->words[0] != NULL;
		struct config_row item = { .name = row->name, .help = row->help,
		    .value = setting_text(row, settings, value),
		    .default_value = setting_text(row, &defaults, def) };

		if (!setting_is_line(row)) {
			item.min = word ? "-" :
			    settings_format(row->name, row->min, min);
			item.max = word || row->max == INT64_MAX ? "-" :
			    settings_format(row->name, row->max, max);
			item.unit = row->unit;
		}
		json_array_append_new(listing.settings, config_row_json(&item));
	}
	request_data(r, config_listing_json(&listing));
	json_decref(listing.settings);
	json_decref(listing.configuration);
}

/* A command in quotes of its own is one word to a shell. */
static int
check_archive(const struct settings *wanted, char *errmsg)
{
	char program[SETTING_LINE_MAX + 1];

	if (!archive_program(wanted->archive_command, program,
	    sizeof(program)) || strchr(program, '%') == NULL)
		return 0;
	return fail(errmsg,
	    "archive_command would run a program named \"%.300s\": remove the "
	    "inner quotes",
	    program);
}

/* What the settings are to be; -1 with the reason. */
static int
read_wanted(const struct request *r, struct settings *wanted, char *errmsg)
{
	const struct config_set args = config_set_read(r->args);
	json_t *value;
	size_t i;

	*wanted = r->local->state.settings;
	if (settings_take_json(wanted, args.set, errmsg) != 0)
		return -1;
	json_array_foreach(args.unset, i, value)
		if (settings_set_line(wanted, json_is_string(value) ?
		    json_string_value(value) : "", "", errmsg) != 0)
			return -1;
	return settings_check(wanted, errmsg) != 0 || settings_check_commands(
	    wanted, r->local->state.pg_major, errmsg) != 0 ? -1 :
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

	SETTING_EACH(row)
		if (setting_differs(row, from, to))
			json_array_append_new(list, MESSAGE_JSON_OF(
			    config_difference, .name = row->name,
			    .from = or_unset(setting_text(row, from, old)),
			    .to = or_unset(setting_text(row, to, new))));
	return list;
}

static void
changed(struct request *r)
{
	r->committed++;
	change_next(r);
}

/* The command can be repeated, so the next coordinator may do the rest. */
static void
not_changed(struct request *r, const char *why)
{
	if (!raftio_may_decide(r->local->raftio))
		control_await_coordinator(r);
	else if (r->committed == 0)
		request_refuse(r, NULL, "%s", why);
	else
		request_fail(r,
		    "Some of the settings have been changed; run failoverctl "
		    "config show.",
		    "%s", why);
}

/* 1: there is one; 0: nothing is left; -1: there is no way. */
static int
next_change(const struct settings *now, const struct settings *wanted,
    struct command *command)
{
	const struct setting_row *row = settings_next_change(now, wanted);
	char text[SETTING_TEXT_MAX];

	if (row == NULL) {
		SETTING_EACH(other)
			if (setting_differs(other, now, wanted))
				return -1;
		return 0;
	}
	request_new_command(command, CMD_SETTING);
	command_set_setting(command, row, now, wanted);
	/* Of two entries for one setting, the second is the event. */
	if (command->type == CMD_SECTION && !setting_is_keyed(row) &&
	    setting_number(row, now) != row->def)
		return 1;
	/* Not a text: it may be long, or name what is secret. */
	snprintf(command->why, sizeof(command->why), "setting %s is %s%s",
	    row->name, setting_is_line(row) ? "" : "now ",
	    row->unit != NULL ? setting_text(row, wanted, text) :
	    setting_is_default(row, wanted) ? "unset" :
	    setting_is_default(row, now) ? "now set" : "changed");
	return 1;
}

/* What the nodes find of the archive now, as a hint. */
static void
archive_checked(void *arg, json_t *nodes)
{
	const json_t *node, *check;
	struct request *r = arg;
	char hint[ERRMSG_MAX] = "";
	size_t i;

	if (request_release(r))
		return;
	json_array_foreach(nodes, i, node) {
		check = check_find(json_object_get(node, "checks"),
		    CHECK_ARCHIVE);
		if (check_level_of(check) >= CHECK_WARN)
			text_join(hint, sizeof(hint), " ", "%s: %s. %s",
			    json_text(node, "name"), json_text(check, "text"),
			    json_text(check, "fix"));
	}
	if (strstr(r->local->state.settings.archive_command, "archive-push") !=
	    NULL)
		text_join(hint, sizeof(hint), " ",
		    "pgBackRest is run with "
		    "archive-async off; see failover-backup(7).");
	request_done(r, hint, "changed");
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
	if (!request_has_waited(r, archive_was_tried(r) ? APPLY_MS : TRIAL_MS))
		return;
	request_wait(r, NULL);
	r->pending++;
	check_round(r->parts->checker, true, archive_checked, r);
}

static bool
sets_archive(const struct request *r)
{
	return r->local->state.settings.archive_command[0] != '\0' &&
	    json_object_get(config_set_read(r->args).set,
	    "archive_command") != NULL;
}

static void
roles_checked(void *arg, const char *error, int row_count, int column_count,
    const char *const *rows)
{
	struct request *r = arg;
	char hint[ERRMSG_MAX] = "";
	json_auto_t *found = NULL;

	if (request_release(r))
		return;
	found = error == NULL && row_count == 1 && column_count == 1 ?
	    json_loads(rows[0], 0, NULL) : NULL;
	if (found == NULL)
		fail(hint, "The roles were not checked. Gateways serve no "
		    "superuser or replication role; see failover-gateway(8).");
	else if (json_text(found, "unserved")[0] != '\0')
		fail(hint, "Pooling gateways will refuse logins, because %s.",
		    json_text(found, "unserved"));
	request_done(r, hint, "changed");
}

/* A role may be listed before it exists, so its flaws are no reason to refuse. */
static void
check_roles(struct request *r)
{
	r->pending++;
	if (request_has_postgres(r))
		gateway_roles_ask(r->server->probe,
		    r->local->state.settings.pool_roles, roles_checked, r);
	else
		roles_checked(r, "", 0, 0, NULL);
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
		request_wait(r, await_archive);
		return;
	}
	if (step == 0 && r->committed > 0 && sync_site_cost(r)[0] == '\0' &&
	    json_text(config_set_read(r->args).set, "pool_roles")[0] != '\0') {
		check_roles(r);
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
	request_propose_or(r, &command, changed, not_changed);
}

/* Names the setting whose value has caused the error, if there is one. */
static json_t *
refusal_json(const struct request *r, const char *errmsg)
{
	struct settings tried = r->local->state.settings;
	struct config_refusal refusal;
	char why[ERRMSG_MAX];
	json_t *value;

	json_object_foreach(config_set_read(r->args).set, refusal.setting, value)
		if (json_is_string(value) && settings_set_text(&tried,
		    refusal.setting, json_string_value(value), why) != 0 &&
		    strcmp(why, errmsg) == 0)
			return config_refusal_json(&refusal);
	return NULL;
}

void
control_config_set(struct request *r)
{
	char errmsg[ERRMSG_MAX];
	struct settings wanted;

	if (read_wanted(r, &wanted, errmsg) != 0) {
		if (config_set_read(r->args).name_refused)
			request_set_data(r, refusal_json(r, errmsg));
		request_refuse(r,
		    "Run failoverctl config show to list the settings and "
		    "their limits.",
		    "%s", errmsg);
		return;
	}
	if (!sync_site_allows(r, &wanted) || request_awaits_tls(r, &wanted) ||
	    !request_may_change(r, &(struct change){ .settings = &wanted }))
		return;
	if (config_set_read(r->args).dry_run) {
		json_auto_t *changes = changes_json(&r->local->state.settings,
		    &wanted);

		request_result(r, EXIT_DONE, sync_site_cost(r),
		    sync_site_warning(r),
		    MESSAGE_JSON_OF(config_preview, .changes = changes));
		return;
	}
	STOP_POINT(r->local->conf.state_dir, "settings-accepted");
	change_next(r);
}
