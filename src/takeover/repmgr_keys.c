/*
 * repmgr_keys.c - rules for what happens to each setting of repmgr 5 in an
 * adoption.
 */
#include <string.h>

#include "lib/json_text.h"
#include "manager_keys.h"

static void
judge_failover(struct manager_key *key)
{
	if (strcmp(json_text(key->section, "failover"), "automatic") != 0)
		manager_key_decide(key, FATE_NOT_KEPT,
		    "failover is manual in repmgr, but failoverd may promote "
		    "this node automatically unless you run failoverctl set "
		    "NODE no_failover=on");
}

const struct key_rule repmgr_key_rules[] = {
	{ "failover", IN_FILE, FATE_TRANSLATED, "failover is automatic",
	    judge_failover },
	{ "priority", IN_FILE, FATE_NOT_NEEDED,
	    "the node's failover priority has the default value",
	    manager_key_judge_tag },
	{ "location", IN_FILE, FATE_NOT_KEPT,
	    "failoverd ignores repmgr's locations and may promote a standby in "
	    "any location",
	    NULL },
	{ "@(node_id|node_name|@(data|config)_directory|repmgr_bindir)",
	    IN_FILE, FATE_NOT_NEEDED, NOTE_IDENTITY, NULL },
	{ "pg_bindir", IN_FILE, FATE_NOT_NEEDED, NOTE_IDENTITY,
	    manager_key_judge_programs },
	{ "@(conninfo|replication_user|passfile|use_primary_conninfo_password)",
	    IN_FILE, FATE_NOT_NEEDED, NOTE_ROLES, NULL },
	{ "@(use_replication_slots|replication_type)", IN_FILE, FATE_NOT_NEEDED,
	    NOTE_SLOTS, NULL },
	{ "restore_command", IN_FILE, FATE_NOT_KEPT, NOTE_RESTORE, NULL },
	{ "recovery_min_apply_delay", IN_FILE, FATE_TRANSLATED, NOTE_DELAY,
	    NULL },
	{ "archive_cleanup_command", IN_FILE, FATE_NOT_KEPT,
	    "failoverd does not set archive_cleanup_command on new standbys",
	    NULL },
	{ "@(service_*_command|pg_ctl_options)", IN_FILE, FATE_NOT_KEPT,
	    "failoverd starts and stops PostgreSQL itself", NULL },
	{ "repmgrd_@(service_*|pid_file|exit_on_inactive_node)", IN_FILE,
	    FATE_NOT_NEEDED, "used only by repmgrd", NULL },
	{ "@(child_nodes_*|primary_visibility_consensus|"
	  "standby_disconnect_on_failover)",
	    IN_FILE, FATE_NOT_KEPT,
	    "failoverd fences a primary when the primary's lease expires; see "
	    "failover(7)",
	    NULL },
	{ "@(*_command|event_notifications)", IN_FILE, FATE_NOT_KEPT,
	    NOTE_HOOKS, NULL },
	{ "@(barman_*|pg_backupapi_*|@(pg_basebackup|rsync|ssh)_options|"
	  "tablespace_mapping)",
	    IN_FILE, FATE_NOT_KEPT, NOTE_CLONING, NULL },
	{ "log_*", IN_FILE, FATE_NOT_KEPT, NOTE_LOG, NULL },
	{ "@(monitoring_history|*_warning|*_critical)", IN_FILE, FATE_NOT_KEPT,
	    "use the setting lag_warn (see failover-configuration(7)) and the "
	    "metrics instead",
	    NULL },
	{ "@(*_timeout|*_interval?(_secs)|reconnect_*|connection_check_*)",
	    IN_FILE, FATE_NOT_KEPT, NOTE_TIMING, NULL },
	{ 0 }
};
