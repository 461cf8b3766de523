/*
 * manager.h - who else manages this data directory, or did?
 *
 * By processes, and by what they leave in it.  Everything here may block, and
 * but for manager_lock_out() changes nothing.
 */
#ifndef FAILOVERD_MANAGER_H
#define FAILOVERD_MANAGER_H

#include <stdbool.h>
#include <sys/types.h>

#include "core/report.h"
#include "lib/conf.h"
#include "lib/findings.h"

/* In the state directory: what the agent has seen of the manager. */
#define MANAGER_STATE_FILE	"manager.json"

struct manager {
	struct report_manager is;	/* without rewrote and interrupted_ms */
	pid_t pid;			/* 0 = none runs */
	char config[CONF_PATH_MAX];	/* file or directory; "" = not known */
};

/* ---- manager.c ---- */
/*
 * *manager is all zero, or what was found before: unit and file of one that has
 * ended are kept.
 */
void	manager_find(const char *data_dir, struct manager *manager);
/* Without a look at any process: has one left its files there? */
enum manager_kind manager_by_traces(const char *data_dir);
/* A variable of that process; false: it has none, or does not show. */
bool	manager_environment(pid_t pid, const char *name, char *value,
	    size_t size);

/* ---- manager_judge.c ---- */
/* What root types to end it for good, or a sentence where there is no unit. */
void	manager_how_to_end(const struct report_manager *manager, char *text,
	    size_t size);
/* What is in the way of an adoption for as long as it runs, or is not paused. */
void	manager_judge_now(const char *data_dir, const struct manager *manager,
	    struct findings *findings);
/* What is in the way for good, and what is better known before. */
void	manager_judge_kind(const char *data_dir, const struct manager *manager,
	    struct findings *findings);

/* ---- manager_auto_failover.c ---- */
/*
 * pg_autoctl stops any server that is not its child.  out: its file is set
 * aside, so that it does not start; else that is put back.  0 or -1.
 */
int	manager_lock_out(const char *data_dir, const char *state_dir, bool out,
	    char *errmsg);

#endif
