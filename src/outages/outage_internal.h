/*
 * outage_internal.h - what the files of src/health share.
 */
#ifndef FAILOVERD_OUTAGE_INTERNAL_H
#define FAILOVERD_OUTAGE_INTERNAL_H

#include "consensus/local.h"
#include "outages/outage_keeper.h"

/* ---- outage_keeper.c ---- */
/* Returns the time of this iteration of the main loop, in milliseconds. */
int64_t outage_now_ms(const struct outage_keeper *keeper);
/* Returns Unix time less the monotonic time, in milliseconds. */
int64_t outage_wall_offset_ms(const struct outage_keeper *keeper);
/* Sends the keeper's memory to a member, or to all members if its id is 0. */
void outage_send(struct outage_keeper *keeper, uint32_t member_id,
    enum service_message_type type);
/* Must be called whenever keeper->log has changed. */
void outage_log_changed(struct outage_keeper *keeper);

/* ---- outage_primary.c ---- */
/* Watches the commits of this node while it is the primary. */
void outage_primary_turn(struct outage_keeper *keeper, bool beat);
/* Records the outage that has just ended, once the evidence is complete. */
void outage_primary_collect(struct outage_keeper *keeper);

/* ---- outage_events.c ---- */
/* Follows the majority, and on the coordinator proposes the events. */
void outage_events_turn(struct outage_keeper *keeper, bool beat);
/* Takes in a SERVICE_GAP on the coordinator. */
void outage_events_hear_gap(struct outage_keeper *keeper, uint32_t member_id,
    const struct service_memory *memory);

/* ---- outage_files.c ---- */
/* Starts writing the files that are due. */
void outage_files_turn(struct outage_keeper *keeper);

#endif
