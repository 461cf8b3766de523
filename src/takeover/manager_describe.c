/*
 * manager_describe.c - extracts the information that an adoption needs from the
 * configuration of Patroni or repmgr: the key names, the tags and the REST
 * address.
 *
 * A description is stored and sent to other nodes, so it must not contain
 * secrets.
 */
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/tags.h"
#include "lib/json_text.h"
#include "manager_config.h"
#include "takeover/manager_account.h"
#include "takeover/patroni.h"

/*
 * Patroni tests these tags with Python's bool(), so the string "false" is true.
 */
#define BOOLEAN_TAGS "@(nofailover|nosync|noloadbalance|clonefrom|nostream)"
#define REPLICATION_TAGS                                                       \
	"@(nofailover|nosync|clonefrom|nostream|"                              \
	"replicatefrom|failover_priority|sync_priority)"
#define PATRONI_DEFAULT_PRIORITY 1
#define REPMGR_DEFAULT_PRIORITY	 100

static json_t *
without_values(json_t *value)
{
	json_t *copy, *member;
	const char *key;

	if (!json_is_object(value))
		return json_boolean(patroni_is_set(value));
	copy = json_object();
	json_object_foreach(value, key, member)
		if (!json_is_null(member))
			json_object_set_new(copy, key, without_values(member));
	return copy;
}

static void
copy_value(json_t *to, const json_t *from, const char *key)
{
	json_object_set(to, key, json_object_get(from, key));
}

static void
add_tags(json_t *tags, json_t *more)
{
	const char *name;
	json_t *value;

	json_object_foreach(more, name, value)
		if (!json_is_null(value))
			json_object_set(tags, name,
			    fnmatch(BOOLEAN_TAGS, name, FNM_EXTMATCH) == 0 ?
				json_boolean(patroni_is_set(value)) :
				value);
}

static void
describe_patroni(json_t *description, const json_t *config, bool runs)
{
	const json_t *restapi = json_object_get(config, "restapi");
	const bool tls = patroni_is_set(json_object_get(restapi, "certfile"));
	json_t *keys = json_object_get(description, "config");
	json_t *tags = json_object(), *answer = NULL;
	char http[ADDRESS_MAX_LEN + 1];

	patroni_listen_address(json_text(restapi, "listen"), http);
	if (runs && http[0] != '\0' && !tls)
		answer = patroni_ask(http);
	add_tags(tags, json_object_get(config, "tags"));
	/*
	 * Tags from the REST API take precedence, because the file may have
	 * been edited since Patroni read it.
	 */
	add_tags(tags, json_object_get(answer, "tags"));
	copy_value(description, json_object_get(answer, "patroni"), "version");
	json_decref(answer);
	if (json_object_size(tags) > 0)
		json_object_set(keys, "tags", tags);
	copy_value(json_object_get(keys, "watchdog"),
	    json_object_get(config, "watchdog"), "mode");
	copy_value(json_object_get(keys, "watchdog"),
	    json_object_get(config, "watchdog"), "device");
	copy_value(json_object_get(keys, "postgresql"),
	    json_object_get(config, "postgresql"), "bin_dir");
	json_object_update_new(description,
	    json_pack("{s:o,s:b,s:o}", "http", control_text(http), "tls", tls,
		"tags", tags));
}

static void
describe_repmgr(json_t *description, const json_t *config)
{
	json_t *keys = json_object_get(description, "config");

	copy_value(description, config, "priority");
	if (json_object_get(config, "priority") == NULL)
		json_object_set_new(description, "priority", json_null());
	/*
	 * Always list the key "failover", because repmgr defaults to manual
	 * failover and failoverd does not.
	 */
	json_object_set_new(keys, "failover", json_string("manual"));
	copy_value(keys, config, "failover");
	copy_value(keys, config, "pg_bindir");
}

json_t *
manager_describe(const char *data_dir, const struct manager *manager)
{
	char errmsg[ERRMSG_MAX];
	json_t *config, *description;

	if (manager->is.kind != MANAGER_PATRONI &&
	    manager->is.kind != MANAGER_REPMGR)
		return NULL;
	config = manager_read_config(data_dir, manager, errmsg);
	if (config == NULL)
		return json_pack("{s:o}", "problem", control_text(errmsg));
	description = json_pack("{s:s,s:b,s:o,s:o}", "problem", "", "live",
	    manager->is.runs, "source",
	    control_text(manager->config[0] != '\0' ? manager->config :
						      "its environment"),
	    "config", without_values(config));
	if (manager->is.kind == MANAGER_PATRONI)
		describe_patroni(description, config, manager->is.runs);
	else
		describe_repmgr(description, config);
	json_decref(config);
	return description;
}

/* ---- the tags of a member ---- */

static void
set_tag(json_t *ours, const char *tag, const char *value, const char *from)
{
	json_object_set_new(ours, tag,
	    json_pack("{s:s,s:s}", "value", value, "from", from));
}

/*
 * Converts a priority of the other manager to failoverd's scale.  The default
 * priority is 0 in failoverd, and the value of "usual" in the other manager.
 */
static void
set_priority(json_t *ours, long long priority, int usual, const char *from)
{
	char text[32];

	if (priority > usual + TAG_PRIORITY_MAX)
		priority = usual + TAG_PRIORITY_MAX;
	if (priority < usual - TAG_PRIORITY_MAX)
		priority = usual - TAG_PRIORITY_MAX;
	snprintf(text, sizeof(text), "%lld", priority - usual);
	if (priority != usual && json_object_get(ours, "no_failover") == NULL)
		set_tag(ours, "priority", text, from);
}

/*
 * Translates a Patroni boolean tag such as nofailover, or the corresponding
 * priority of 0, to a member tag.  As in patroni/tags.py, the boolean tag takes
 * precedence, even if it is false.
 */
static void
set_exclusion(json_t *ours, const char *tag, const json_t *theirs,
    const char *boolean, const char *priority)
{
	const json_t *given = json_object_get(theirs, boolean);
	long long number;

	if (patroni_is_true(given))
		set_tag(ours, tag, "on", boolean);
	else if (given == NULL &&
	    patroni_integer(json_object_get(theirs, priority), &number) &&
	    number <= 0)
		set_tag(ours, tag, "on", priority);
}

json_t *
manager_member_tags(const json_t *description)
{
	const json_t *theirs = json_object_get(description, "tags");
	const char *of_repmgr = json_text(description, "priority");
	json_t *ours = json_object();
	long long priority;
	char *end;

	set_exclusion(ours, "no_failover", theirs, "nofailover",
	    "failover_priority");
	if (patroni_integer(json_object_get(theirs, "failover_priority"),
		&priority))
		set_priority(ours, priority, PATRONI_DEFAULT_PRIORITY,
		    "failover_priority");
	set_exclusion(ours, "no_sync", theirs, "nosync", "sync_priority");
	priority = strtoll(of_repmgr, &end, 10);
	if (end != of_repmgr && priority <= 0)
		set_tag(ours, "no_failover", "on", "priority");
	else if (end != of_repmgr)
		set_priority(ours, priority, REPMGR_DEFAULT_PRIORITY,
		    "priority");
	return ours;
}

/* ---- health checks ---- */

bool
manager_http_tag(const char *name, const json_t *value,
    char item[MANAGER_TAG_MAX])
{
	const char *text = json_string_value(value);
	char number[32] = "";

	if (fnmatch(REPLICATION_TAGS, name, FNM_EXTMATCH) == 0 ||
	    (strcmp(name, "noloadbalance") == 0 && json_is_false(value)))
		return false;
	if (json_is_boolean(value) || json_is_integer(value)) {
		(void)json_dumpb(value, number, sizeof(number) - 1,
		    JSON_ENCODE_ANY);
		text = number;
	}
	return text != NULL && strchr(name, '=') == NULL &&
	    snprintf(item, MANAGER_TAG_MAX, "%s=%s", name, text) <
	    MANAGER_TAG_MAX &&
	    strpbrk(item, ", ") == NULL;
}

/*
 * Copies Patroni's tags to conf.  A tag that is invalid or does not fit is
 * skipped here, and manager_account() reports it as not kept.
 */
static void
keep_http_tags(struct conf *conf, struct conf *trial, json_t *tags)
{
	char item[MANAGER_TAG_MAX], errmsg[ERRMSG_MAX];
	char list[sizeof(conf->tags) + MANAGER_TAG_MAX + 2];
	const char *name;
	json_t *value;

	json_object_foreach(tags, name, value) {
		if (!manager_http_tag(name, value, item))
			continue;
		snprintf(list, sizeof(list), "%s%s%s", conf->tags,
		    conf->tags[0] != '\0' ? ", " : "", item);
		if (conf_set(trial, "tags", list, errmsg) == 0)
			memcpy(conf->tags, trial->tags, sizeof(conf->tags));
	}
}

void
manager_keep_health_checks(struct conf *conf, bool keep_address)
{
	struct manager manager = { 0 };
	char errmsg[ERRMSG_MAX];
	json_t *description;
	struct conf trial;
	const char *http;

	if (manager_by_traces(conf->data_dir) != MANAGER_PATRONI)
		return;
	conf_init(&trial);
	manager_find(conf->data_dir, &manager);
	description = manager_describe(conf->data_dir, &manager);
	http = json_text(description, "http");
	/*
	 * Do not serve plain HTTP on an address that used TLS, unless the user
	 * asks for it.
	 */
	if (keep_address && strcmp(conf->http, trial.http) == 0 &&
	    !json_flag(description, "tls") && http[0] != '\0' &&
	    conf_set(&trial, "http", http, errmsg) == 0)
		memcpy(conf->http, trial.http, sizeof(conf->http));
	if (conf->tags[0] == '\0')
		keep_http_tags(conf, &trial,
		    json_object_get(description, "tags"));
	json_decref(description);
}
