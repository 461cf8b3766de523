/*
 * corruption.h - what follows from corrupt pages, and from a primary that has
 * sorted text by another collation version.  Pure.
 *
 * Each node keeps the record of its own pages (page_record.h), and reports it.
 * Damaged indexes are on all nodes, so SECTION_COLLATIONS remembers those.
 */
#ifndef FAILOVERD_CORRUPTION_H
#define FAILOVERD_CORRUPTION_H

#include "core/state.h"
#include "core/view.h"

#define COLLATIONS_KEY	  "indexes"
#define COLLATION_DIFFERS "it sorts text by another collation version"

/* Returns true if the node has corrupt pages, or is still looking for them. */
bool corruption_is_reported(const struct report *report);
/*
 * Returns why queries on the member are known to fail or to miss rows, or NULL.
 * Everything that hands out nodes to readers asks this function.
 */
const char *corruption_why_unreadable(const struct state *state,
    uint32_t member_id, const struct report *report);
/*
 * Returns when a backup or its verification last found corrupt pages on the node,
 * or 0.  text may be NULL.
 */
int64_t corruption_in_backup(const struct state *state, const char *node,
    const char **text);
/*
 * Returns true if no node may be cloned from the source, because it has corrupt
 * pages, and another node has none or has one of them intact.  *sound is then that
 * node.
 */
bool corruption_refuses_copy(const struct state *state, const struct view *view,
    monotime_t now, uint32_t source_id, const struct member **sound);

/* Returns true if the other member has a page intact that is corrupt on this one. */
bool corruption_has_better(const struct report *report, uint32_t other_id);
/*
 * Returns true if a standby with corrupt pages can be overwritten without a loss:
 * the primary has read its own pages since, and has lost none that the standby has.
 */
bool corruption_may_overwrite(const struct report *primary,
    const struct report *standby);
/* Returns true if the member has not been compared with some node's last read. */
bool corruption_is_to_compare(const struct state *state,
    const struct view *view, monotime_t now, const struct member *member);

/* Returns true while other work has a better claim to the disks. */
bool corruption_read_must_wait(const struct state *state);

struct page_turn {
	uint32_t member_id; /* 0 = nobody's */
	int64_t due_us;
	bool is_urgent;
};

/*
 * Tells which node is to read its pages next.  Scheduled reads take turns.  After
 * a finding or a power cut, the others read at once, because the comparison and the
 * repair need their pages.
 */
struct page_turn corruption_next_reader(const struct state *state,
    const struct view *view, monotime_t now, int64_t now_us, int32_t zone_s);

struct collation_damage {
	/* This postmaster was the last primary that sorted otherwise. */
	char node[NAME_MAX_LEN + 1];
	int64_t postmaster_us;
	/* Indexes in files up to this number are affected; 0 = not known yet. */
	uint32_t last_file;
};

/* Returns false if no damage is remembered. */
bool collation_damage_find(const struct state *state,
    struct collation_damage *damage);
/*
 * Returns true if the member is known to sort the text of an index otherwise than
 * the last primary, which has written the indexes.
 */
bool collation_differs(const struct state *state, uint32_t member_id,
    const struct report *report);
/*
 * Returns true if the member's writes would damage indexes, so that only an
 * operator may promote it.  The way back to the recorded versions stays open
 * while the primary has others, because the indexes need a rebuild either way.
 */
bool collation_bars_promotion(const struct state *state, uint32_t member_id,
    const struct report *report);

#endif
