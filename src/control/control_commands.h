/*
 * control_commands.h - the table of the requests that an agent knows.
 */
#ifndef FAILOVERD_CONTROL_COMMANDS_H
#define FAILOVERD_CONTROL_COMMANDS_H

struct request;

enum request_flag {
	HERE_ONLY = 0,	    /* runs on the agent that was asked */
	AT_NODE = 1,	    /* runs on the member that "node" names, if any */
	AT_COORDINATOR = 2, /* needs the reports, or changes the state */
	ACTS = 4,	    /* changes PostgreSQL; refused for observed nodes */
	NEEDS_STATE = 8,    /* refused until the node belongs to a cluster */
	ADDS_MEMBER = 16,   /* refused by a single server in a container */
	ONE_VERSION = 32    /* refused while the releases differ */
};

#define REQUEST_LIST(X)                                                        \
	X("ping", control_ping, AT_NODE)                                       \
	X("agent-restart", control_agent_restart, AT_NODE)                     \
	X("set", control_set, AT_NODE)                                         \
	X("support", control_support, AT_NODE)                                 \
	X("tag", control_tag, AT_COORDINATOR | ONE_VERSION)                    \
	X("lease", control_lease, HERE_ONLY)                                   \
	X("virtual-ip", control_virtual_ip, HERE_ONLY)                         \
	X("archive", control_archive, HERE_ONLY)                               \
	X("archived", control_archived, HERE_ONLY)                             \
	X("status", control_status, AT_COORDINATOR)                            \
	X("explain", control_explain, AT_COORDINATOR)                          \
	X("events", control_events, HERE_ONLY)                                 \
	X("history", control_history, HERE_ONLY)                               \
	X("haproxy", control_haproxy, AT_NODE)                                 \
	X("gateway", control_gateway, AT_COORDINATOR | ACTS | NEEDS_STATE)     \
	X("curves", control_curves, HERE_ONLY)                                 \
	X("alarm-test", control_alarm_test, AT_NODE)                           \
	X("alarm-send", control_alarm_send, HERE_ONLY)                         \
	X("alarm-state", control_alarm_state, HERE_ONLY)                       \
	X("silence", control_silence, AT_COORDINATOR)                          \
	X("jobs", control_jobs, HERE_ONLY)                                     \
	X("init", control_init, HERE_ONLY)                                     \
	X("clone-standby", control_clone,                                      \
	    AT_COORDINATOR | NEEDS_STATE | ADDS_MEMBER | ONE_VERSION)          \
	X("add-witness", control_clone,                                        \
	    AT_COORDINATOR | NEEDS_STATE | ADDS_MEMBER | ONE_VERSION)          \
	X("cancel", control_cancel, AT_COORDINATOR)                            \
	X("host-key", control_host_key, AT_COORDINATOR)                        \
	X("clone-facts", control_clone_facts, HERE_ONLY)                       \
	X("detach", control_detach, HERE_ONLY)                                 \
	X("adopt", control_adopt, AT_COORDINATOR | NEEDS_STATE | ONE_VERSION)  \
	X("adopt-look", control_adopt_look, AT_NODE)                           \
	X("adopt-state", control_adopt_state, HERE_ONLY | NEEDS_STATE)         \
	X("address", control_address, AT_COORDINATOR | ONE_VERSION)            \
	X("origin", control_origin, HERE_ONLY)                                 \
	X("promote", control_promote, AT_COORDINATOR | ACTS | NEEDS_STATE)     \
	X("switchover", control_switchover,                                    \
	    AT_COORDINATOR | ACTS | NEEDS_STATE)                               \
	X("failover", control_failover, AT_COORDINATOR | ACTS | NEEDS_STATE)   \
	X("remove", control_remove, AT_COORDINATOR | ONE_VERSION)              \
	X("rejoin", control_rejoin, AT_COORDINATOR | ACTS | ONE_VERSION)       \
	X("reclone", control_reclone, AT_COORDINATOR | ACTS | ONE_VERSION)     \
	X("reclone-from", control_reclone,                                     \
	    AT_COORDINATOR | ACTS | ONE_VERSION)                               \
	X("invite", control_invite,                                            \
	    AT_COORDINATOR | ADDS_MEMBER | ONE_VERSION)                        \
	X("join", control_join, AT_COORDINATOR | NEEDS_STATE)                  \
	X("admit", control_admit, AT_COORDINATOR | NEEDS_STATE | ONE_VERSION)  \
	X("rotate", control_rotate, AT_COORDINATOR | ONE_VERSION)              \
	X("sign", control_sign, HERE_ONLY)                                     \
	X("secrets", control_secrets, HERE_ONLY)                               \
	X("pause", control_pause, AT_COORDINATOR | ACTS)                       \
	X("resume", control_resume, AT_COORDINATOR)                            \
	X("maintenance", control_maintenance, AT_COORDINATOR | ACTS)           \
	X("turn", control_window_turn, HERE_ONLY | NEEDS_STATE)                \
	X("stop-forecast", control_stop_forecast, AT_COORDINATOR)              \
	X("remove-dry-run", control_remove, AT_COORDINATOR | ONE_VERSION)      \
	X("reclone-dry-run", control_reclone,                                  \
	    AT_COORDINATOR | ACTS | ONE_VERSION)                               \
	X("reclone-from-dry-run", control_reclone,                             \
	    AT_COORDINATOR | ACTS | ONE_VERSION)                               \
	X("tag-dry-run", control_tag, AT_COORDINATOR | ONE_VERSION)            \
	X("restart", control_restart, AT_COORDINATOR | ACTS | ONE_VERSION)     \
	X("pending", control_pending, HERE_ONLY)                               \
	X("inventory", control_inventory, HERE_ONLY)                           \
	X("cache-list", control_cache, HERE_ONLY)                              \
	X("cache-read", control_cache, HERE_ONLY)                              \
	X("cache-stop", control_cache_stop, HERE_ONLY)                         \
	X("slot-copies", control_slot_copies, AT_COORDINATOR | NEEDS_STATE)    \
	X("reload", control_reload, AT_NODE | ACTS)                            \
	X("check", control_check, HERE_ONLY)                                   \
	X("verify", control_verify,                                            \
	    AT_NODE | ACTS | NEEDS_STATE | ONE_VERSION)                        \
	X("verify-start", control_verify_start, HERE_ONLY)                     \
	X("accept-pages", control_accept_pages,                                \
	    AT_NODE | ACTS | NEEDS_STATE | ONE_VERSION)                        \
	X("accept-indexes", control_accept_indexes,                            \
	    AT_COORDINATOR | NEEDS_STATE | ONE_VERSION)                        \
	X("tls-check", control_tls_check, AT_NODE)                             \
	X("tls-look", control_tls_look, AT_NODE)                               \
	X("server-ca", control_server_ca, AT_COORDINATOR | NEEDS_STATE)        \
	X("config-show", control_config_show, HERE_ONLY)                       \
	X("config-set", control_config_set, AT_COORDINATOR)                    \
	X("config-state", control_config_state, AT_COORDINATOR | NEEDS_STATE)  \
	X("config-read", control_config_read, AT_NODE)                         \
	X("config-store", control_config_store, AT_NODE | ONE_VERSION)         \
	X("config-commit", control_config_commit,                              \
	    AT_COORDINATOR | ACTS | ONE_VERSION)                               \
	X("config-install", control_config_install, AT_NODE)                   \
	X("config-rules", control_config_rules, HERE_ONLY)                     \
	X("config-parameters", control_config_parameters, AT_NODE)             \
	X("config-summary", control_config_summary, AT_NODE)                   \
	X("config-compare", control_config_compare, HERE_ONLY)                 \
	X("config-differences", control_config_differences, AT_COORDINATOR)    \
	X("backup", control_backup, AT_COORDINATOR | ACTS | NEEDS_STATE)       \
	X("backup-set", control_backup_set,                                    \
	    AT_COORDINATOR | ACTS | NEEDS_STATE | ONE_VERSION)                 \
	X("backup-state", control_backup_state, AT_NODE | NEEDS_STATE)         \
	X("backup-work", control_backup_work, HERE_ONLY)                       \
	X("backup-secret", control_backup_secret, HERE_ONLY)                   \
	X("backup-news", control_backup_news, HERE_ONLY)                       \
	X("restore", control_restore, AT_COORDINATOR | ACTS | ONE_VERSION)     \
	X("restore-losses", control_restore_losses,                            \
	    AT_COORDINATOR | ACTS | NEEDS_STATE)                               \
	X("upgrade", control_upgrade, AT_COORDINATOR | ACTS | ONE_VERSION)     \
	X("upgrade-work", control_upgrade_work,                                \
	    HERE_ONLY | ACTS | NEEDS_STATE)                                    \
	X("force-quorum", control_force_quorum, HERE_ONLY | ACTS)              \
	X("force-look", control_force_look, HERE_ONLY)                         \
	X("force-run", control_force_run, HERE_ONLY | ACTS)

#define X(name, function, flags) void function(struct request *r);
REQUEST_LIST(X)
#undef X

#endif
