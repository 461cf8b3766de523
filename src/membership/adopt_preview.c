/*
 * adopt_preview.c - what an adoption of this node would keep, change and lose.
 *
 * Whatever the other manager did and we would not is named: nobody is to find it
 * out at the first failover.
 */
#include "adopt_preview.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "adopt.h"
#include "json_text.h"
#include "patroni.h"

__attribute__((format(printf, 2, 3)))
static void
add(json_t *list, const char *format, ...)
{
	char text[ERRMSG_MAX];
	va_list ap;

	va_start(ap, format);
	vsnprintf(text, sizeof(text), format, ap);
	va_end(ap);
	json_array_append_new(list, control_text(text));
}

/* Patroni takes a number in quotes as well.  -1: there is none. */
static long long
number_of(const json_t *value)
{
	if (json_is_string(value))
		return strtoll(json_string_value(value), NULL, 10);
	return json_is_integer(value) ? json_integer_value(value) : -1;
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
find_tags(const struct postgres *pg, const json_t *said, json_t *words)
{
	const json_t *theirs = json_object_get(said, "tags");
	long long priority = number_of(json_object_get(theirs,
	    "failover_priority"));
	json_t *tags = json_object();
	char value[64], delay[80];

	if (patroni_is_true(json_object_get(theirs, "nofailover")))
		keep_tag(tags, words, "nofailover", "no_failover", "on");
	else if (priority == 0)
		keep_tag(tags, words, "failover_priority 0", "no_failover", "on");
	/* 1 is what its nodes have without the tag, and 0 what ours have. */
	snprintf(value, sizeof(value), "%lld", priority - 1);
	if (priority > 1)
		keep_tag(tags, words, "failover_priority", "priority", value);
	if (patroni_is_true(json_object_get(theirs, "nosync")))
		keep_tag(tags, words, "nosync", "no_sync", "on");
	postgres_user_value(pg, "recovery_min_apply_delay", "0", value,
	    sizeof(value));
	snprintf(delay, sizeof(delay), "%s%s", value, value[strspn(value,
	    "0123456789")] == '\0' ? "ms" : "");
	if (strtod(value, NULL) > 0 && postgres_is_standby_configured(pg) &&
	    postgres_is_running(pg, NULL))
		keep_tag(tags, words, "recovery_min_apply_delay", "apply_delay",
		    delay);
	return tags;
}

json_t *
adopt_tags(const struct postgres *pg, const json_t *said)
{
	json_t *words = json_array(), *tags = find_tags(pg, said, words);

	json_decref(words);
	return tags;
}

static void
list_lost_tags(const json_t *said, json_t *lost)
{
	static const char *const kept[] = { "nofailover", "failover_priority",
		"nosync" };
	const char *name;
	json_t *value;
	size_t i;

	json_object_foreach(json_object_get(said, "tags"), name, value) {
		for (i = 0; i < 3 && strcmp(name, kept[i]) != 0; i++)
			;
		if (i < 3 || json_is_false(value) || (json_is_string(value) &&
		    strcmp(json_string_value(value), "false") == 0))
			continue;
		if (strcmp(name, "replicatefrom") == 0)
			add(lost, "tag replicatefrom (afterwards: failoverctl set "
			    "upstream=NODE)");
		else
			add(lost, "tag %.64s", name);
	}
}

/* ---- the rest ---- */

static json_t *
list_lost(const struct preview *p, const json_t *dynamic)
{
	json_t *lost = json_array(), *value;
	const char *name;
	size_t i;

	json_array_foreach(json_object_get(p->said, "callbacks"), i, value)
		add(lost, "callback %s (see hooks)", json_string_value(value));
	json_object_foreach(json_object_get(json_object_get(dynamic,
	    "postgresql"), "callbacks"), name, value)
		add(lost, "callback %.64s (see hooks)", name);
	list_lost_tags(p->said, lost);
	if (json_is_true(json_object_get(p->said, "tls")))
		add(lost, "its REST address, which has TLS (see http in "
		    "failoverd.conf)");
	if (p->manager->is.kind == MANAGER_AUTO_FAILOVER ||
	    p->manager->is.kind == MANAGER_REPMGR)
		add(lost, "the priorities of the nodes (failoverctl set NODE "
		    "no_failover=on, or priority=N)");
	return lost;
}

/* As much as commits wait for now; *by: what says so. */
static enum durability
their_durability(const struct preview *p, const json_t *dynamic, const char **by)
{
	char names[64];

	if (dynamic != NULL && patroni_is_true(json_object_get(dynamic,
	    "synchronous_mode"))) {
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
	    dynamic != NULL ? "synchronous_mode off" : "asynchronous replication";
	if (p->manager->is.kind == MANAGER_AUTO_FAILOVER)
		return DURABILITY_PREFERRED;
	return names[0] != '\0' ? DURABILITY_REQUIRED : DURABILITY_ASYNC;
}

static json_t *
list_differences(const struct preview *p, const json_t *dynamic)
{
	const char *by;
	enum durability theirs = their_durability(p, dynamic, &by);
	long long count = number_of(json_object_get(dynamic,
	    "synchronous_node_count"));
	json_t *list = json_array();

	if (p->what.standby)
		return list;
	if (theirs != p->settings->durability)
		add(list, "%s -> durability %s (--set durability=%s)", by,
		    durability_name(p->settings->durability),
		    durability_name(theirs));
	if (theirs == DURABILITY_ASYNC)
		return list;
	if (count > 0 && count != p->settings->sync_standbys)
		add(list, "synchronous_node_count %lld -> sync_standbys %lld (--set "
		    "sync_standbys=%lld)", count,
		    (long long)p->settings->sync_standbys, count);
	add(list, "commits wait for no standby until one is adopted");
	return list;
}

/* settings: the commands that become the cluster's. */
static json_t *
list_kept(const struct preview *p, json_t *settings)
{
	static const char *const names[] = { "archive_command", "restore_command" };
	json_t *kept = json_pack("[s,s]", "postgresql.conf", "pg_hba.conf");
	const char *theirs = strrchr(json_text(p->said, "http"), ':');
	const char *ours = strrchr(p->http, ':');
	char value[1024];
	size_t i;

	if (theirs != NULL && ours != NULL && strcmp(theirs, ours) == 0 &&
	    !json_is_true(json_object_get(p->said, "tls")))
		add(kept, "port %s", ours + 1);
	for (i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		postgres_user_value(p->pg, names[i], "", value, sizeof(value));
		if (value[0] == '\0' || settings_line_named(p->settings,
		    names[i])[0] != '\0' || p->what.standby)
			continue;
		add(kept, "%s", names[i]);
		json_object_set_new(settings, names[i], control_text(value));
	}
	return kept;
}

static json_t *
look_whole(const struct preview *p)
{
	json_t *dynamic = patroni_dynamic(p->pg->data_dir), *whole;
	json_t *settings = json_object(), *kept = list_kept(p, settings);
	char changes[2048] = "", errmsg[ERRMSG_MAX];
	struct findings found = { 0 };
	struct adopt_cost cost;
	bool measured;

	look_at_adoption(p->pg, &p->what, &found);
	if (postgres_take_over(p->pg, true, changes, sizeof(changes), errmsg) != 0)
		finding_fail(&found, NULL, "%s", errmsg);
	measured = found.failed == 0 && postgres_is_running(p->pg, NULL) &&
	    adopt_measure(p->pg, &cost, errmsg) == 0;
	whole = json_pack("{s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:i,s:o,s:o,s:o}",
	    "interrupt_ms", measured ? json_integer(cost.expected_ms) : json_null(),
	    "sessions", measured ? json_integer(cost.sessions) : json_null(),
	    "kept", kept, "differs", list_differences(p, dynamic), "not_kept",
	    list_lost(p, dynamic), "changes", control_text(changes), "findings",
	    control_text(found.text), "failed", (int)found.failed, "first",
	    control_text(found.first), "hint", control_text(found.hint),
	    "settings", settings);
	json_decref(dynamic);
	return whole;
}

json_t *
adopt_preview(const struct preview *p, bool whole)
{
	const struct report_manager *is = &p->manager->is;
	json_t *words = json_array(), *preview;
	char end[128];

	json_decref(find_tags(p->pg, p->said, words));
	manager_how_to_end(is, end, sizeof(end));
	preview = json_pack("{s:s,s:o,s:b,s:b,s:o,s:o}", "manager",
	    manager_name(is->kind), "version", control_text(json_text(p->said,
	    "version")), "runs", is->runs, "paused", is->paused, "end",
	    control_text(end), "tags", words);
	if (whole)
		json_object_update_new(preview, look_whole(p));
	return preview;
}
