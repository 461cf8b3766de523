/*
 * manager.h - detects another manager, such as Patroni, that manages or used to
 * manage this data directory.
 *
 * Detection uses the running processes and the files that managers leave in the
 * data directory.  All functions may block.  Only manager_lock_out() changes
 * anything.
 */
#ifndef FAILOVERD_MANAGER_H
#define FAILOVERD_MANAGER_H

#include <sys/types.h>

#include "core/report.h"
#include "lib/conf.h"
#include "lib/findings.h"

/*
 * File in the state directory in which the agent saves what it knows about the
 * other manager.
 */
#define MANAGER_STATE_FILE "manager.json"

struct manager {
	/*
	 * The members "rewrote" and "interrupted_ms" of this struct are not
	 * filled in.
	 */
	struct report_manager is;
	pid_t pid; /* 0 if the manager is not running */
	/* configuration file or directory; "" if unknown */
	char config[CONF_PATH_MAX];
};

/* ---- manager.c ---- */
/*
 * Searches for the manager of data_dir.  *manager must be zeroed or hold the
 * result of an earlier call.  The unit and the configuration file of a manager
 * that has since exited are preserved.
 */
void manager_find(const char *data_dir, struct manager *manager);
/*
 * Identifies a manager only by the files that it has left in data_dir, without
 * inspecting any process.
 */
enum manager_kind manager_by_traces(const char *data_dir);
/*
 * Reads an environment variable of a process.  Returns false if the variable is
 * not set or the environment is not readable.
 */
bool manager_environment(pid_t pid, const char *name, char *value, size_t size);

/* ---- manager_judge.c ---- */
/*
 * Writes the command with which root stops the manager permanently, or an
 * instruction in words if the manager has no systemd unit.
 */
void manager_how_to_stop(const struct report_manager *manager, char *text,
    size_t size);
/*
 * Adds the findings that block an adoption only while the other manager is
 * running or is not paused.
 */
void manager_judge_now(const char *data_dir, const struct manager *manager,
    struct findings *findings);
/*
 * Adds the findings that block an adoption even after the manager was stopped,
 * and related warnings.
 */
void manager_judge_kind(const char *data_dir, const struct manager *manager,
    struct findings *findings);

/* ---- manager_auto_failover.c ---- */
/*
 * pg_autoctl stops any server that is not its own child.  If out is true,
 * renames pg_autoctl.cfg so that pg_autoctl cannot start; otherwise restores
 * the file.  Returns 0 or -1.
 */
int manager_lock_out(const char *data_dir, const char *state_dir, bool out,
    char *errmsg);

#endif
