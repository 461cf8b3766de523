/*
 * checksum_rule.h - which node gets data checksums next, and when.  Pure.
 *
 * A standby gets them while a restart job keeps it stopped.  The primary is last,
 * and first hands over to a standby.  The window's keeper begins both steps.
 */
#ifndef FAILOVERD_CHECKSUM_RULE_H
#define FAILOVERD_CHECKSUM_RULE_H

#include "core/window_rule.h"

/* Without a window, a switchover is announced for at least this long. */
#define CHECKSUM_NOTICE_S 86400
/* It then begins within this time after verify_schedule. */
#define CHECKSUM_SCHEDULE_S 7200
/* A step is not repeated sooner. */
#define CHECKSUM_AGAIN_S 3600

/* What a step waits for. */
enum checksum_time {
	CHECKSUMS_NOW,
	CHECKSUMS_IN_WINDOW,
	CHECKSUMS_ON_SCHEDULE,
	CHECKSUMS_WITH_CONSENT /* It would cost commits their standby. */
};

/* Returns the enum checksum_state that the member has last reported. */
uint8_t checksum_state_of(const struct decide_input *input, uint32_t member_id);
/* Returns CHECKSUMS_OFF if a data node lacks them, and CHECKSUMS_ON if none does. */
uint8_t checksum_state_of_all(const struct decide_input *input);
/* Returns true if every agent copes with nodes that differ in checksums. */
bool checksum_agents_are_ready(const struct decide_input *input);
/* Returns true if a clone may come from this standby without being asked to. */
bool checksum_allows_clone(const struct report *standby);
/* Returns true if commits keep enough standbys while the member gets them. */
bool checksum_can_spare(const struct state *state, uint32_t member_id);
/* Returns the member that is next, or 0 if none is, or if that is not known. */
uint32_t checksum_next_node(const struct decide_input *input);
enum checksum_time checksum_time_of(const struct state *state,
    uint32_t member_id);
/* Returns true if that time has come for the member. */
bool checksum_is_due(const struct decide_input *input,
    const struct window_record *record, bool is_window_open,
    uint32_t member_id);
/* Notes in the record that the member's step begins. */
void checksum_note_step(const struct decide_input *input,
    struct window_record *record, uint32_t member_id);

#endif
