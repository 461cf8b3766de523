/*
 * wal_end.c - the end of a node's WAL.
 *
 * Never guesses: after a crash, or before replay has been at the end of what
 * lies there, it is not known.
 */
#include "core/wal_end.h"

#include "core/mutant.h"

uint32_t
walend_timeline(const struct walend_timelines *t)
{
	uint32_t greatest = t->received;

	if (t->checkpoint > greatest)
		greatest = t->checkpoint;
	if (t->min_recovery > greatest)
		greatest = t->min_recovery;
	/*
	 * pg_control lags behind, and after a restart of the agent nobody
	 * remembers what was received last.
	 */
	if (t->files > greatest && !RULE_OFF("timeline-of-wal"))
		greatest = t->files;
	return greatest;
}

bool
walend_is_dead_end(bool reserved, lsn_t left, lsn_t needed)
{
	return (reserved || left.value < needed.value) &&
	    !RULE_OFF("dead-ends");
}

enum walend_first
walend_first_file(uint64_t received, uint64_t before, uint64_t fork)
{
	if (received >= fork && !RULE_OFF("wal-begun"))
		return WALEND_KEEP;
	return received <= before || RULE_OFF("wal-longer") ?
	    WALEND_DROP : WALEND_REPLACE;
}

bool
walend_find(const struct walend_facts *f, uint32_t *timeline, lsn_t *end)
{
	if (f->running) {
		if (!f->answered || f->timeline == 0 || !f->has_parked)
			return false;
		*timeline = f->timeline;
		*end = lsn_max(f->receive, f->replay);
		return true;
	}
	if (!f->control_known || !f->shut_down)
		return false;
	*timeline = f->min_recovery_timeline > f->checkpoint_timeline ?
	    f->min_recovery_timeline : f->checkpoint_timeline;
	*end = lsn_is_known(f->shutdown_end) ? f->shutdown_end :
	    f->min_recovery;
	return true;
}
