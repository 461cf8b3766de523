/*
 * adopt_preview.c - reports what an adoption of this node would keep, change
 * and lose.
 *
 * Everything that the other manager did and failoverd would not do is listed,
 * so that the operator does not find out during the first failover.
 */
#include "adopt_preview.h"

#include <fnmatch.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/durability.h"
#include "core/typed.h"
#include "host/postgres_value.h"
#include "lib/json_text.h"
#include "takeover/adopt.h"
#include "takeover/manager_account.h"
#include "takeover/patroni.h"

__attribute__((format(printf, 2, 3))) static void
add(json_t *list, const char *format, ...)
{
	char text[ERRMSG_MAX];
	va_list ap;

	va_start(ap, format);
	vsnprintf(text, sizeof(text), format, ap);
	va_end(ap);
	json_array_append_new(list, control_text(text));
}

/* ---- tags ---- */

static void
keep_tag(json_t *tags, json_t *words, const char *theirs, const char *ours,
    const char *value)
{
	json_object_set_new(tags, ours, control_text(value));
	add(words, "%s -> %s", theirs, ours);
}

static json_t *
find_tags(const struct postgres *pg, const json_t *description, json_t *words)
{
	json_t *tags = json_object(),
	       *theirs = manager_member_tags(description), *tag;
	char value[64];
	int64_t ms, typed;
	const char *name;

	json_object_foreach(theirs, name, tag)
		keep_tag(tags, words, json_text(tag, "from"), name,
		    json_text(tag, "value"));
	json_decref(theirs);
	postgres_user_value(pg, "recovery_min_apply_delay", "0", value,
	    sizeof(value));
	/* The tag shows the user's spelling where it means the same. */
	ms = postgres_integer(value, "ms");
	if (typed_time(value, 0, &typed) != 0 || typed != ms)
		snprintf(value, sizeof(value), "%lldms", (long long)ms);
	if (ms > 0 && postgres_is_standby_configured(pg) &&
	    postgres_is_running(pg, NULL))
		keep_tag(tags, words, "recovery_min_apply_delay", "apply_delay",
		    value);
	return tags;
}

json_t *
adopt_tags(const struct postgres *pg, const json_t *description)
{
	json_t *words = json_array(), *tags = find_tags(pg, description, words);

	json_decref(words);
	return tags;
}

/* ---- settings and differences ---- */

/*
 * Returns a flat list of the keys that manager_account() reports as not kept.
 */
static json_t *
list_lost(const json_t *account)
{
	json_t *lost = json_array(), *entry, *key;
	size_t i, j;

	json_array_foreach(account, i, entry) {
		if (strcmp(json_text(entry, "fate"), "not kept") != 0)
			continue;
		json_array_foreach(json_object_get(entry, "keys"), j, key) {
			const char *path = json_string_value(key);

			if (strncmp(path, "tags.", 5) == 0)
				add(lost, "tag %s", path + 5);
			else if (fnmatch("postgresql.@(callbacks.*|pre_promote|"
					 "before_stop)",
				     path, FNM_EXTMATCH) == 0)
				add(lost, "callback %s (see hooks)",
				    strrchr(path, '.') + 1);
			else
				json_array_append(lost, key);
		}
	}
	return lost;
}

/*
 * Returns the durability level that matches the server's current replication
 * setup.  *by is set to a description of the setting that determines the level.
 */
static enum durability
their_durability(const struct preview *p, const json_t *dynamic,
    const char **by)
{
	char names[64];

	if (dynamic != NULL &&
	    patroni_is_true(json_object_get(dynamic, "synchronous_mode"))) {
		*by = "synchronous_mode on";
		if (!patroni_is_true(json_object_get(dynamic,
			"synchronous_mode_strict")))
			return DURABILITY_PREFERRED;
		*by = "synchronous_mode_strict on";
		return DURABILITY_REQUIRED;
	}
	postgres_user_value(p->pg, "synchronous_standby_names", "", names,
	    sizeof(names));
	*by = names[0] != '\0' ? "synchronous_standby_names set" :
	    dynamic != NULL    ? "synchronous_mode off" :
				 "asynchronous replication";
	if (p->manager->is.kind == MANAGER_AUTO_FAILOVER)
		return DURABILITY_PREFERRED;
	return names[0] != '\0' ? DURABILITY_REQUIRED : DURABILITY_ASYNC;
}

/* Returns the number of standbys that a commit waits for now. */
static long long
their_standby_count(const struct preview *p, const json_t *dynamic)
{
	char names[64], *end;
	long long count = 1;

	if (patroni_is_true(json_object_get(dynamic, "synchronous_mode")))
		return patroni_integer(json_object_get(dynamic,
					   "synchronous_node_count"),
			   &count) ?
		    count :
		    1;
	postgres_user_value(p->pg, "synchronous_standby_names", "", names,
	    sizeof(names));
	count = strtoll(names + strcspn(names, "0123456789(\""), &end, 10);
	return end[strspn(end, " \t")] == '(' ? count : 1;
}

const char *
adopt_keep_durability(const struct preview *p, struct settings *settings)
{
	json_t *dynamic = patroni_dynamic(p->pg->data_dir);
	char text[SETTING_TEXT_MAX], errmsg[ERRMSG_MAX];
	const char *by, *name = NULL;
	const enum durability theirs = their_durability(p, dynamic, &by);
	const long long count = their_standby_count(p, dynamic);

	json_decref(dynamic);
	if (p->what.standby || !durability_is_auto(settings) ||
	    !setting_is_default(setting_named("sync_standbys"), settings))
		return NULL;
	/*
	 * With several standbys "auto" is required.  Given outright, that would
	 * stop all commits from the first adopted standby to the last.
	 */
	if (theirs != DURABILITY_ASYNC && count > 1) {
		name = "sync_standbys";
		snprintf(text, sizeof(text), "%lld", count);
	} else if (theirs == DURABILITY_REQUIRED) {
		name = "durability";
		snprintf(text, sizeof(text), "%s", durability_name(theirs));
	}
	return name != NULL &&
		settings_set_text(settings, name, text, errmsg) == 0 ?
	    name :
	    NULL;
}

static json_t *
list_differences(const struct preview *p, const json_t *dynamic)
{
	const char *by;
	enum durability theirs = their_durability(p, dynamic, &by);
	char text[SETTING_TEXT_MAX];
	long long count;
	json_t *list = json_array();

	if (p->what.standby)
		return list;
	if (theirs != p->settings->durability ||
	    durability_is_auto(p->settings))
		add(list,
		    "%s is replaced by durability %s (to keep the "
		    "current behavior, use --set durability=%s)",
		    by,
		    setting_text(setting_named("durability"), p->settings,
			text),
		    durability_name(theirs));
	if (theirs == DURABILITY_ASYNC)
		return list;
	if (patroni_integer(json_object_get(dynamic, "synchronous_node_count"),
		&count) &&
	    count > 0 &&
	    (count != p->settings->sync_standbys ||
		setting_is_default(setting_named("sync_standbys"),
		    p->settings)))
		add(list,
		    "synchronous_node_count %lld is replaced by sync_standbys "
		    "%s (to keep the current number, use --set "
		    "sync_standbys=%lld)",
		    count,
		    setting_text(setting_named("sync_standbys"), p->settings,
			text),
		    count);
	add(list,
	    "commits will not wait for any standby until a standby has "
	    "been adopted");
	return list;
}

/*
 * Lists what the adoption keeps.  An archive_command or restore_command that
 * becomes a cluster setting is also added to settings.
 */
static json_t *
list_kept(const struct preview *p, json_t *settings)
{
	static const char *const names[] = { "archive_command",
		"restore_command" };
	json_t *kept = json_pack("[s,s]", "postgresql.conf", "pg_hba.conf");
	const char *theirs = strrchr(json_text(p->description, "http"), ':');
	const char *ours = strrchr(p->conf->http, ':');
	char value[1024];
	size_t i;

	if (theirs != NULL && ours != NULL && strcmp(theirs, ours) == 0 &&
	    !json_flag(p->description, "tls"))
		add(kept, "port %s", ours + 1);
	for (i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		if (!postgres_user_command(p->pg, names[i], value,
			sizeof(value)) ||
		    !setting_is_default(setting_named(names[i]), p->settings) ||
		    p->what.standby)
			continue;
		add(kept, "%s%s", names[i],
		    strstr(value, "archive-push") != NULL ?
			" (but pgBackRest's archive-async is turned off)" :
			"");
		json_object_set_new(settings, names[i], control_text(value));
	}
	return kept;
}

static json_t *
full_preview(const struct preview *p)
{
	json_t *dynamic = patroni_dynamic(p->pg->data_dir), *whole;
	json_t *settings = json_object(), *kept = list_kept(p, settings);
	json_t *account = manager_account(&(struct manager_account_input){
	    p->manager->is.kind, p->description, p->conf,
	    p->what.standby ? NULL : p->settings });
	char changes[2048] = "", errmsg[ERRMSG_MAX];
	struct findings found = { 0 };
	struct adopt_cost cost;
	bool measured;

	look_at_adoption(p->pg, &p->what, &found);
	if (postgres_take_over(p->pg, true, changes, sizeof(changes), errmsg) !=
	    0)
		finding_fail(&found, NULL, "%s", errmsg);
	measured = found.failed == 0 && postgres_is_running(p->pg, NULL) &&
	    adopt_measure(p->pg, &cost, errmsg) == 0;
	whole = json_pack("{s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:i,s:o,s:o,s:o}",
	    "interrupt_ms",
	    measured ? json_integer(cost.expected_ms) : json_null(), "sessions",
	    measured ? json_integer(cost.sessions) : json_null(), "kept", kept,
	    "differs", list_differences(p, dynamic), "not_kept",
	    list_lost(account), "changes", control_text(changes), "findings",
	    control_text(found.text), "failed", (int)found.failed, "first",
	    control_text(found.first), "hint", control_text(found.hint),
	    "settings", settings);
	json_object_set_new(whole, "configuration", account);
	json_object_set(whole, "configuration_source",
	    json_object_get(p->description, "source"));
	json_decref(dynamic);
	return whole;
}

/* The preview describes the settings as they will be after the adoption. */
static json_t *
durable_preview(struct preview p)
{
	struct settings settings = *p.settings;
	const char *name = adopt_keep_durability(&p, &settings);
	char text[SETTING_TEXT_MAX];
	const char *value;
	json_t *whole;

	p.settings = &settings;
	whole = full_preview(&p);
	if (name == NULL)
		return whole;
	value = setting_text(setting_named(name), &settings, text);
	add(json_object_get(whole, "kept"),
	    "%s=%s (unless you --set durability or sync_standbys)", name,
	    value);
	json_object_set_new(whole, "durability",
	    json_pack("{s:s}", name, value));
	return whole;
}

json_t *
adopt_preview(const struct preview *p, bool whole)
{
	const struct report_manager *is = &p->manager->is;
	json_t *words = json_array(), *preview;
	char end[128];

	json_decref(find_tags(p->pg, p->description, words));
	manager_how_to_stop(is, end, sizeof(end));
	preview = json_pack("{s:s,s:o,s:b,s:b,s:o,s:o}", "manager",
	    manager_name(is->kind), "version",
	    control_text(json_text(p->description, "version")), "runs",
	    is->runs, "paused", is->paused, "end", control_text(end), "tags",
	    words);
	if (whole)
		json_object_update_new(preview, durable_preview(*p));
	return preview;
}
