/*
 * manager_config.h - finds and reads the configuration of another manager.
 *
 * Everything here may block.  The caller owns each JSON result.  A
 * configuration holds passwords, and must not be stored or printed.
 */
#ifndef FAILOVERD_MANAGER_CONFIG_H
#define FAILOVERD_MANAGER_CONFIG_H

#include <jansson.h>

#include "takeover/manager.h"

/* ---- manager.c ---- */
/*
 * Reads the configuration of a Patroni or repmgr that manager_find() has found.
 * Returns NULL with errmsg set if the configuration is unknown, unreadable, or
 * for another data directory.
 */
json_t *manager_read_config(const char *data_dir, const struct manager *manager,
    char *errmsg);

/* ---- manager_unit.c ---- */
/* Stores the unit in which a process runs, if it is that of a manager. */
void manager_unit_of(pid_t pid, char unit[MANAGER_UNIT_MAX + 1]);
/*
 * Guesses the configuration and the unit of a manager that was never seen running,
 * by the conventions of its packages, and finds out whether the unit is enabled.
 */
void manager_complete_unit(const char *data_dir, struct manager *manager);

/* ---- manager_places.c ---- */
/*
 * Searches the systemd units and the usual locations for a configuration that
 * names data_dir.  root is a path prefix, and is "" except in tests.
 */
bool manager_search_config(const char *root, enum manager_kind kind,
    const char *data_dir, char path[CONF_PATH_MAX]);
/* Returns the data directory that a manager's configuration names, or "". */
const char *manager_config_data_dir(enum manager_kind kind,
    const json_t *config);

/* ---- patroni_config.c ---- */
/*
 * Loads Patroni's local configuration.  path is a file, a directory, or "" if
 * Patroni was given neither.  environment is {name: value}, or NULL.  Returns
 * NULL with errmsg set on failure.
 */
json_t *patroni_config_load(const char *path, json_t *environment,
    char *errmsg);

/* ---- repmgr_config.c ---- */
/*
 * Loads repmgr.conf and all files that it includes, as {name: string}.  Returns
 * NULL with errmsg set on failure.
 */
json_t *repmgr_config_load(const char *path, char *errmsg);

/* ---- manager_auto_failover.c ---- */
/* Finds pg_autoctl.cfg using the environment variables of a process. */
bool manager_autoctl_file_of(pid_t pid, const char *data_dir,
    char path[CONF_PATH_MAX]);
/* Finds the pg_autoctl.cfg that manager_lock_out() renames. */
bool manager_autoctl_file(const char *data_dir, const char *state_dir,
    char path[CONF_PATH_MAX]);

#endif
