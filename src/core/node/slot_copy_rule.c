/*
 * slot_copy_rule.c - judges the copies of logical replication slots.
 *
 * A copy may repeat changes.  One that could skip a change must never count as
 * usable.
 */
#include "core/slot_copy_rule.h"

#include "core/mutant.h"

static bool
xid_precedes(uint32_t a, uint32_t b)
{
	return (int32_t)(a - b) < 0;
}

enum slot_verdict
slot_copy_judge(struct slot_proof *proof, const struct slot_feedback *feedback,
    const struct slot_position *original, const struct slot_position *copy)
{
	const bool is_ahead = copy->confirmed.value > original->confirmed.value;

	if (copy->identity == 0 || copy->identity != original->identity)
		return SLOT_COPY_USELESS;
	if ((feedback->catalog_xmin == 0 ||
		xid_precedes(copy->catalog_xmin, feedback->catalog_xmin)) &&
	    !RULE_OFF("slot-feedback")) {
		proof->route = 0;
		return SLOT_COPY_NEEDS_FEEDBACK;
	}
	if (proof->route != feedback->route ||
	    (feedback->seen_ms - proof->seen_ms > SLOT_FEEDBACK_MS &&
		!RULE_OFF("slot-feedback-gap")))
		*proof = (struct slot_proof){ .route = feedback->route,
			.needed_xmin = original->catalog_xmin,
			.has_wal = proof->has_wal };
	proof->seen_ms = feedback->seen_ms;
	/*
	 * A new primary's slot may be behind the consumer, and so behind a copy.
	 * But a slot that falls behind has been replaced by an older one.
	 */
	if (is_ahead && proof->was_behind && !RULE_OFF("slot-went-back"))
		return SLOT_COPY_USELESS;
	proof->was_behind = !is_ahead;
	if (xid_precedes(copy->catalog_xmin, proof->needed_xmin) &&
	    !RULE_OFF("slot-catalog-xmin"))
		return SLOT_COPY_NEEDS_ADVANCE;
	/* A value that stayed behind would wrap around. */
	proof->needed_xmin = copy->catalog_xmin;
	return proof->has_wal || RULE_OFF("slot-wal") ? SLOT_COPY_USABLE :
							SLOT_COPY_NEEDS_ADVANCE;
}

bool
slot_copy_is_overtaken(uint32_t feedback_xmin,
    const struct slot_position *original, const struct slot_position *copy)
{
	return feedback_xmin != 0 && copy->identity != 0 &&
	    copy->identity == original->identity &&
	    xid_precedes(copy->catalog_xmin, feedback_xmin) &&
	    xid_precedes(original->catalog_xmin, feedback_xmin) &&
	    !RULE_OFF("slot-overtaken");
}

lsn_t
slot_copy_target(const struct slot_position *original,
    const struct slot_position *copy, lsn_t replayed)
{
	return lsn_max(copy->confirmed,
	    original->confirmed.value < replayed.value &&
		    !RULE_OFF("slot-confirmed") ?
		original->confirmed :
		replayed);
}

bool
slot_may_be_offered(const struct slot_mark *mark,
    const struct slot_wal_end *end)
{
	/* A former primary gets new copies when it has been rewound. */
	if (mark->kind == SLOT_UNMARKED || end->is_own)
		return mark->kind != SLOT_MARK_NEW;
	if (mark->kind == SLOT_MARK_ORIGINAL)
		return end->epoch == 0;
	return mark->kind == SLOT_MARK_PROVEN &&
	    (mark->epoch >= end->epoch || RULE_OFF("slot-epoch")) &&
	    (end->time_ms - mark->time_ms <= SLOT_FEEDBACK_MS ||
		(end->stopped_ms != 0 &&
		    end->stopped_ms - mark->time_ms <= SLOT_FEEDBACK_MS) ||
		RULE_OFF("slot-late-wal"));
}

bool
slot_version_can_copy(uint32_t server_version)
{
	static const uint32_t first[] = { 130021, 140018, 150013, 160009,
		170005 };

	return server_version >= 180000 ||
	    (server_version >= 130000 &&
		server_version >= first[server_version / 10000 - 13]);
}
