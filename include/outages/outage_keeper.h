/*
 * outage_keeper.h - an agent's record of the cluster's outages.
 *
 * last_service.h explains how an outage is measured, and outage_log.h how the
 * entries spread.  Every agent keeps the list in its state directory, so the
 * record survives a restart of all agents.
 */
#ifndef FAILOVERD_OUTAGE_KEEPER_H
#define FAILOVERD_OUTAGE_KEEPER_H

#include "core/absence.h"
#include "lib/agent_parts.h"
#include "lib/background.h"
#include "net/wire_outage.h"

/* A file of the keeper, which a worker thread writes. */
struct outage_file {
	struct background writing;
	bool changed;
	bool failed; /* the last write failed, and that has been logged */
	int64_t written_ms;
};

/* The keeper is all zero at first, except for parts. */
struct outage_keeper {
	const struct control_parts *parts;
	bool (*has_majority)(const struct local *local);
	uint8_t cluster_id[16]; /* the cluster that the record is about */
	struct outage_log log;
	uint64_t log_digest;
	int64_t log_sent_ms;
	struct service_memory memory;
	struct majority_watch majority;

	struct { /* while this node is the primary */
		uint64_t epoch;
		struct commit_watch watch;
		bool has_period; /* memory.last is this node's own period */
		uint32_t periods;
		int64_t turn_ms, unreachable_ms;
		/* An outage has ended, and evidence is being collected. */
		bool collecting;
		int64_t collecting_ms;
		struct service_start start;
		struct service_evidence evidence;
	} primary;
	/*
	 * While another node is the primary: when it sent its last frame, and
	 * this agent's clock less the primary's.
	 */
	int64_t primary_heard_ms, primary_offset_ms;
	lsn_t received_lsn; /* in the previous iteration of the main loop */

	struct { /* while this node is the coordinator */
		uint64_t term;
		struct node_absences absences;
		struct service_evidence gaps;
		bool gap_recorded;
	} coordinator;

	struct outage_file log_file, stamp_file;
	char boot_id[BOOT_ID_MAX];
	lsn_t stamped_lsn;    /* end of this node's WAL at the last stamp */
	int64_t stamp_due_ms; /* time from the last stamp to the next one */
};

/* Reads the keeper's files.  Blocks, so it is called only at startup. */
void outage_keeper_load(struct outage_keeper *keeper);
/* Must be called in every iteration of the main loop. */
void outage_keeper_turn(struct outage_keeper *keeper, bool beat);
/* Handles a FRAME_SERVICE or a FRAME_OUTAGES. */
void outage_keeper_frame(struct outage_keeper *keeper, const char *node,
    uint8_t type, const uint8_t *data, size_t len);

/*
 * Describes the outage that is going on, and returns false if there is none.
 * If this node has merely lost contact with the primary, the outage is not
 * certain, and least_ms is 0.
 */
bool outage_keeper_ongoing(const struct outage_keeper *keeper,
    struct outage_entry *entry);

/*
 * Returns the Unix time that the last accepted restore went back to, if it
 * began one of the epochs after from_epoch up to to_epoch; otherwise 0.
 */
int64_t outage_restored_us(const struct state *state, uint64_t from_epoch,
    uint64_t to_epoch);

#endif
