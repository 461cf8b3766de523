/*
 * upgrade_steps.h - from a node's marker and the replicated state to its next
 * step in a major upgrade.
 *
 * The agent consults this table before the table of step.h, and skips that table
 * while a step sets holds_order.  Only the marker is remembered between turns, so
 * an agent that is restarted goes on where it was.
 */
#ifndef FAILOVERD_UPGRADE_STEPS_H
#define FAILOVERD_UPGRADE_STEPS_H

#include <stdint.h>

#include "core/upgrade_phase.h"

struct upgrade_facts {
	uint8_t phase;	 /* enum upgrade_phase, of the marker */
	uint8_t working; /* the enum upgrade_work that is running */
	/* The job that this node works on can still reach the point of no return. */
	bool job_open;
	/* That job has passed the point of no return, or has been abandoned. */
	bool job_over;
	/* The entry that switches to this node's new catalogs is committed. */
	bool committed;
	bool needs_copy; /* This node has no new catalogs. */

	/* This node takes part in the running upgrade, and has not failed. */
	bool takes_part;
	bool is_primary, stays_behind;
	bool primary_stopped, primary_converted;

	/* The data directory is of the version that the cluster has left. */
	bool other_version;
	bool kept;	  /* This node stays on that version. */
	bool checked;	  /* Such a data directory has been checked lately. */
	bool copy_wanted; /* This node is ordered to replace its data. */
	/* The replicated state is as new as any that this node has acted on. */
	bool state_current;
	bool has_primary; /* The cluster accepts writes. */

	bool guarded, armed; /* as in struct step_facts */
	bool analysis_due;   /* This primary has yet to run ANALYZE. */
	bool dry_run_left;   /* An earlier agent has left a dry run's copy. */
};

enum upgrade_action {
	UPGRADE_DO_NOTHING,
	UPGRADE_DO_WORK,
	UPGRADE_DO_CANCEL, /* end the running work */
	UPGRADE_DO_FAIL,   /* report that this node cannot go on with the job */
	UPGRADE_DO_KILL,
	UPGRADE_DO_STOP,
	UPGRADE_DO_RELEASE
};

struct upgrade_step {
	enum upgrade_action action;
	enum upgrade_work work; /* for UPGRADE_DO_WORK */
	/* The coordinator's order must wait, so PostgreSQL is not started. */
	bool holds_order;
	const char *why;
};

struct upgrade_step upgrade_next(const struct upgrade_facts *facts);

#endif
