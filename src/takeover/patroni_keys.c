/*
 * patroni_keys.c - rules for what happens to each key of Patroni 3 and 4 in an
 * adoption.
 *
 * A key is reported as translated only if failoverd uses the same value.
 */
#include <stdio.h>
#include <string.h>

#include "core/settings.h"
#include "lib/json_text.h"
#include "manager_keys.h"
#include "takeover/patroni.h"

#define NOTE_CLUSTER   "standbys use failoverd's cluster-wide settings"
#define NOTE_NO_EFFECT "has no effect in Patroni"

static void
judge_switched_off(struct manager_key *key)
{
	if (!patroni_is_set(key->value))
		manager_key_decide(key, FATE_NOT_NEEDED, NOTE_NO_EFFECT);
}

/* ---- settings of the cluster ---- */

static void
compare_setting(struct manager_key *key, const char *name, const char *ours,
    const char *theirs)
{
	if (strcmp(ours, theirs) == 0)
		manager_key_decide(key, FATE_TRANSLATED, "%s=%s", name, ours);
	else
		manager_key_decide(key, FATE_NOT_KEPT,
		    "%s will be %s unless you specify --set %s=%s", name, ours,
		    name, theirs);
}

static void
compare_number(struct manager_key *key, const char *name, long long ours)
{
	const struct setting_row *row = setting_named(name);
	char our_text[32] = "auto", their_text[32];
	long long theirs;

	if (row->given_offset == 0 ||
	    !setting_is_default(row, key->input->settings))
		snprintf(our_text, sizeof(our_text), "%lld", ours);
	if (!patroni_integer(key->value, &theirs) || theirs < 0) {
		manager_key_decide(key, FATE_NOT_KEPT, "%s will be %s", name,
		    our_text);
		return;
	}
	snprintf(their_text, sizeof(their_text), "%lld", theirs);
	compare_setting(key, name, our_text, their_text);
}

static bool
is_on(const struct manager_key *key, const char *name)
{
	return patroni_is_true(json_object_get(key->section, name));
}

static void
judge_durability(struct manager_key *key)
{
	const struct settings *settings = key->input->settings;
	char text[SETTING_TEXT_MAX];

	if (settings != NULL)
		compare_setting(key, "durability",
		    setting_text(setting_named("durability"), settings, text),
		    durability_name(!is_on(key, "synchronous_mode") ?
			    DURABILITY_ASYNC :
			    is_on(key, "synchronous_mode_strict") ?
			    DURABILITY_REQUIRED :
			    DURABILITY_PREFERRED));
}

static void
judge_node_count(struct manager_key *key)
{
	if (!is_on(key, "synchronous_mode"))
		manager_key_decide(key, FATE_NOT_NEEDED, NOTE_NO_EFFECT);
	else if (key->input->settings != NULL)
		compare_number(key, "sync_standbys",
		    key->input->settings->sync_standbys);
}

static void
judge_lag(struct manager_key *key)
{
	if (key->input->settings != NULL)
		compare_number(key, "max_lag_bytes",
		    key->input->settings->max_lag_bytes);
}

static void
judge_reclone(struct manager_key *key)
{
	const struct settings *settings = key->input->settings;

	if (settings != NULL)
		compare_setting(key, "reclone",
		    settings->reclone == RECLONE_ASK ? "ask" : "automatic",
		    patroni_is_set(key->value) ? "automatic" : "ask");
}

static void
judge_slot(struct manager_key *key)
{
	if (json_object_get(key->value, "plugin") == NULL)
		return;
	if (key->input->settings == NULL)
		manager_key_decide(key, FATE_NOT_NEEDED, NOTE_CLUSTER);
	else
		compare_setting(key, SETTING_COPY_SLOTS,
		    key->input->settings->copy_logical_slots ? "on" : "off",
		    "on");
}

static void
judge_always_on(struct manager_key *key)
{
	if (!patroni_is_true(key->value))
		key->fate = FATE_NOT_KEPT;
}

/* ---- failoverd.conf ---- */

static void
judge_watchdog(struct manager_key *key)
{
	const char *device = json_text(key->section, "device");

	if (json_is_false(json_object_get(key->section, "mode")) ||
	    strcmp(json_text(key->section, "mode"), "off") == 0)
		manager_key_decide(key, FATE_NOT_NEEDED, NOTE_NO_EFFECT);
	else if (key->input->conf->watchdog[0] == '\0')
		manager_key_decide(key, FATE_NOT_KEPT,
		    "this host will have no watchdog unless you set watchdog = "
		    "\"%s\" in failoverd.conf",
		    device[0] != '\0' ? device : PATRONI_WATCHDOG);
	else if (strcmp(key->name, "device") == 0)
		manager_key_decide(key, FATE_TRANSLATED,
		    "watchdog = \"%s\" in failoverd.conf",
		    key->input->conf->watchdog);
}

static void
judge_listen(struct manager_key *key)
{
	const json_t *description = key->input->description;
	const char *theirs = json_text(description, "http");
	const char *ours = key->input->conf->http;

	if (json_flag(description, "tls"))
		manager_key_decide(key, FATE_NOT_KEPT,
		    "HTTPS health checks at %s will stop working; "
		    "failoverd.conf has http = \"%s\"",
		    theirs, ours);
	else if (strcmp(theirs, ours) != 0)
		manager_key_decide(key, FATE_NOT_KEPT,
		    "Patroni listens on %s, but failoverd.conf has http = "
		    "\"%s\"",
		    theirs, ours);
}

static void
judge_http_tag(struct manager_key *key)
{
	char list[sizeof(key->input->conf->tags)], item[MANAGER_TAG_MAX];
	char *rest = list, *ours;

	if (!manager_http_tag(key->name, key->value, item)) {
		judge_switched_off(key);
		return;
	}
	memcpy(list, key->input->conf->tags, sizeof(list));
	while ((ours = strsep(&rest, ", ")) != NULL)
		if (strcmp(ours, item) == 0 ||
		    (json_is_true(key->value) && strcmp(ours, key->name) == 0))
			manager_key_decide(key, FATE_TRANSLATED,
			    "listed under \"tags\" in failoverd.conf, for use "
			    "by health checks");
}

const struct key_rule patroni_key_rules[] = {
	/* Failover */
	{ "synchronous_mode?(_strict)", IN_DYNAMIC, FATE_NOT_NEEDED,
	    NOTE_CLUSTER, judge_durability },
	{ "synchronous_node_count", IN_DYNAMIC, FATE_NOT_NEEDED, NOTE_CLUSTER,
	    judge_node_count },
	{ "maximum_lag_on_failover", IN_DYNAMIC, FATE_NOT_NEEDED, NOTE_CLUSTER,
	    judge_lag },
	{ "maximum_lag_on_syncnode", IN_DYNAMIC, FATE_NOT_KEPT,
	    "see sync_leave in failover-configuration(7)", NULL },
	{ "@(ttl|loop_wait|retry_timeout|@(master|primary)_st@(art|op)_"
	  "timeout)",
	    IN_DYNAMIC, FATE_NOT_KEPT, NOTE_TIMING, NULL },
	{ "postgresql.pg_ctl_timeout", IN_BOTH, FATE_NOT_KEPT, NOTE_TIMING,
	    NULL },
	{ "check_timeline", IN_DYNAMIC, FATE_NOT_NEEDED,
	    "failoverd always compares timelines", NULL },
	{ "failsafe_mode", IN_DYNAMIC, FATE_NOT_KEPT,
	    "the primary must stay in contact with a majority of the voters",
	    judge_switched_off },
	{ "pause", IN_DYNAMIC, FATE_NOT_NEEDED,
	    "Patroni stays paused, and failoverd handles failover", NULL },
	{ "watchdog.*", IN_FILE, FATE_NOT_KEPT,
	    "see failover-guard(8) for how the watchdog works",
	    judge_watchdog },
	{ "postgresql.@(callbacks.*|pre_promote|before_stop)", IN_BOTH,
	    FATE_NOT_KEPT, NOTE_HOOKS, NULL },
	{ "@(standby_cluster|citus).*", IN_BOTH, FATE_NOT_KEPT,
	    "failoverd supports neither standby clusters nor Citus", NULL },

	/* Tags */
	{ "tags.@(nofailover|nosync|failover_priority)", IN_FILE,
	    FATE_NOT_NEEDED, NOTE_NO_EFFECT, manager_key_judge_tag },
	{ "tags.sync_priority", IN_FILE, FATE_NOT_KEPT,
	    "synchronous standbys have no priority order",
	    manager_key_judge_tag },
	{ "tags.replicatefrom", IN_FILE, FATE_NOT_KEPT,
	    "after the adoption, run failoverctl set NODE upstream=NODE",
	    judge_switched_off },
	{ "tags.clonefrom", IN_FILE, FATE_NOT_KEPT,
	    "\"failoverctl clone-standby\" chooses which node to copy from",
	    judge_switched_off },
	{ "tags.nostream", IN_FILE, FATE_NOT_KEPT,
	    "all standbys use streaming "
	    "replication",
	    judge_switched_off },
	{ "tags.*", IN_FILE, FATE_NOT_KEPT,
	    "health checks use only the tags in failoverd.conf",
	    judge_http_tag },

	/* The REST API */
	{ "restapi.listen", IN_FILE, FATE_TRANSLATED,
	    "set as \"http\" in "
	    "failoverd.conf",
	    judge_listen },
	{ "restapi.@(certfile|keyfile*|cafile|ciphers|verify_client)", IN_FILE,
	    FATE_NOT_KEPT, "the agent's HTTP port has no TLS", NULL },
	{ "restapi.@(auth|authentication|allowlist*)", IN_FILE, FATE_NOT_KEPT,
	    "the agent's HTTP port is read-only and has no access control",
	    NULL },
	{ "restapi.!(connect_address)", IN_FILE, FATE_NOT_KEPT,
	    "the agent's HTTP port has no such option", NULL },

	/* Replication */
	{ "?(permanent_|permanent_replication_)slots.*", IN_DYNAMIC,
	    FATE_NOT_KEPT,
	    "the slots remain, but failoverd does not create or advance them "
	    "on other nodes, where existing copies will retain WAL",
	    judge_slot },
	{ "ignore_slots", IN_DYNAMIC, FATE_NOT_NEEDED,
	    "failoverd leaves your own replication slots alone", NULL },
	{ "member_slots_ttl", IN_DYNAMIC, FATE_NOT_KEPT,
	    "see slot_ttl in failover-configuration(7)", NULL },
	{ "postgresql.use_slots", IN_DYNAMIC, FATE_TRANSLATED, NOTE_SLOTS,
	    judge_always_on },
	{ "postgresql.use_pg_rewind", IN_BOTH, FATE_TRANSLATED,
	    "failoverd rewinds a former primary", judge_always_on },
	{ "postgresql.remove_data_directory_on_*", IN_BOTH, FATE_NOT_NEEDED,
	    NOTE_CLUSTER, judge_reclone },
	{ "postgresql.@(create_replica_method?(s)|basebackup|pgbackrest|"
	  "pg_clonecluster|wal?(_)[eg]|barman)",
	    IN_BOTH, FATE_NOT_KEPT, NOTE_CLONING, NULL },
	{ "postgresql.recovery_conf.restore_command", IN_BOTH, FATE_NOT_KEPT,
	    NOTE_RESTORE, NULL },
	{ "postgresql.recovery_conf.recovery_min_apply_delay", IN_BOTH,
	    FATE_TRANSLATED, NOTE_DELAY, NULL },
	{ "postgresql.recovery_conf.*", IN_BOTH, FATE_NOT_KEPT,
	    "failoverd writes the recovery settings of a standby", NULL },
	{ "postgresql.authentication.replication.ssl@(mode|rootcert)", IN_FILE,
	    FATE_TRANSLATED,
	    "replication_sslmode and replication_sslrootcert are taken from a "
	    "standby's primary_conninfo when the standby is adopted",
	    NULL },
	{ "postgresql.authentication.*.@(username|password)", IN_FILE,
	    FATE_NOT_NEEDED, NOTE_ROLES, NULL },
	{ "postgresql.authentication.*.*", IN_FILE, FATE_NOT_KEPT,
	    "members authenticate with a password and use TLS as set by "
	    "replication_sslmode",
	    NULL },

	/* PostgreSQL's configuration */
	{ "postgresql.parameters.@(synchronous_standby_names|primary_*|"
	  "synchronized_standby_slots|sync_replication_slots|recovery_target*|"
	  "restart_after_crash|wal_receiver_status_interval|"
	  "wal_retrieve_retry_interval|idle_replication_slot_timeout)",
	    IN_BOTH, FATE_NOT_KEPT, "failoverd sets these parameters itself",
	    NULL },
	{ "postgresql.@(parameters.*|pg_hba|pg_ident|custom_conf|listen)",
	    IN_BOTH, FATE_KEPT,
	    "the values that Patroni wrote to PostgreSQL's files remain, "
	    "unless a note says that failoverd overrides a value",
	    NULL },
	{ "postgresql.@(parameters|pg_hba|pg_ident)_@(primary|replica|standby*"
	  ")",
	    IN_BOTH, FATE_NOT_KEPT,
	    "the current parameter values remain in effect and no longer "
	    "change when the node's role changes",
	    NULL },

	/* Keys that concern only Patroni itself */
	{ "@(name|scope|@(restapi|postgresql).connect_address|"
	  "postgresql.@(name|data_dir|config_dir))",
	    IN_FILE, FATE_NOT_NEEDED, NOTE_IDENTITY, NULL },
	{ "postgresql.bin_dir", IN_BOTH, FATE_NOT_NEEDED, NOTE_IDENTITY,
	    manager_key_judge_programs },
	{ "postgresql.@(pgpass|database|use_unix_socket?(_repl))", IN_BOTH,
	    FATE_NOT_NEEDED, NOTE_ROLES, NULL },
	{ "consul.@(register_service|service_*)", IN_FILE, FATE_NOT_KEPT,
	    "failoverd registers no service, so clients cannot find the "
	    "primary through Consul",
	    judge_switched_off },
	{ "@(namespace|max_timelines_history|@(etcd|etcd3|consul|zookeeper|"
	  "exhibitor|kubernetes|raft).*)",
	    IN_BOTH, FATE_NOT_NEEDED,
	    "failoverd uses no DCS; tools that read the leader from the DCS, "
	    "such as vip-manager, will no longer find it",
	    NULL },
	{ "bootstrap.*", IN_FILE, FATE_NOT_NEEDED,
	    "Patroni used these keys only to create the cluster", NULL },
	{ "ctl.*", IN_FILE, FATE_NOT_NEEDED, "used only by patronictl", NULL },
	{ "log.*", IN_FILE, FATE_NOT_KEPT, NOTE_LOG, NULL }, { 0 }
};
