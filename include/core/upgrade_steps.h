/*
 * upgrade_steps.h - from a node's marker and the replicated state to its next
 * step in a major upgrade.
 *
 * This table is read before that of step.h, and can keep that table from being
 * read.  Nothing is remembered between turns but the marker, so an agent that is
 * restarted goes on where it was.
 */
#ifndef FAILOVERD_UPGRADE_STEPS_H
#define FAILOVERD_UPGRADE_STEPS_H

#include <stdbool.h>
#include <stdint.h>

#include "core/upgrade_phase.h"

struct upgrade_facts {
	uint8_t phase;	 /* enum upgrade_phase, of the marker */
	uint8_t working; /* the enum upgrade_work that is running */
	/* These two describe the job of the marker or of the running work. */
	bool job_open; /* It can still reach the point of no return. */
	bool job_over; /* It has passed that point, or has been abandoned. */
	/* The entry that switches to this node's new catalogs is committed. */
	bool committed;
	bool needs_copy; /* The marker's node has no new catalogs. */

	/* This node takes part in the running upgrade, and has not failed. */
	bool takes_part;
	bool is_primary, stays_behind;
	bool primary_stopped, primary_converted;

	/* The data directory is of the version that the cluster has left. */
	bool other_version;
	bool kept;	  /* The member stays on that version. */
	bool kept_safely; /* Its server can only start as a standby. */
	bool copy_wanted; /* Its order is to replace its data. */
	/* The replicated state is as new as any that this node has acted on. */
	bool state_current;
	bool has_primary; /* The cluster accepts writes. */

	bool guarded, armed; /* as in struct step_facts */
	bool analysis_due;   /* It is the primary, and lacks statistics. */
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
