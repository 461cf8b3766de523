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
 * The configuration of a Patroni or repmgr that manager_find() has found.
 * NULL with errmsg: it is unknown, unreadable, or for another data directory.
 */
json_t	*manager_read_config(const char *data_dir,
	    const struct manager *manager, char *errmsg);

/* ---- manager_places.c ---- */
/* Searches units and the usual places below root, which is "" but in tests. */
bool	manager_search_config(const char *root, enum manager_kind kind,
	    const char *data_dir, char path[CONF_PATH_MAX]);
/* The data directory that a configuration names, or "". */
const char *manager_config_data_dir(enum manager_kind kind,
	    const json_t *config);

/* ---- patroni_config.c ---- */
/*
 * path is a file, a directory, or "" if Patroni has neither.  environment is
 * {name: value}, or NULL.  Returns NULL with errmsg.
 */
json_t	*patroni_config_load(const char *path, json_t *environment,
	    char *errmsg);

/* ---- repmgr_config.c ---- */
/* {name: string} of a file and all that it includes; NULL with errmsg. */
json_t	*repmgr_config_load(const char *path, char *errmsg);

/* ---- manager_auto_failover.c ---- */
/* Finds pg_autoctl.cfg by the environment of a process. */
bool	manager_autoctl_file_of(pid_t pid, const char *data_dir,
	    char path[CONF_PATH_MAX]);
/* Finds the file that manager_lock_out() sets aside. */
bool	manager_autoctl_file(const char *data_dir, const char *state_dir,
	    char path[CONF_PATH_MAX]);

#endif
