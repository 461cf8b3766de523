/*
 * decide_paths.c - replaces a primary whose commits wait because its WAL does not
 * arrive.
 *
 * A single failed path may be the standby's fault, and then the other standbys
 * acknowledge.  The ordinary promotion rule protects the acknowledged commits.
 */
#include "decide_internal.h"

#include "core/mutant.h"
#include "core/paths.h"
#include "core/tags.h"

/*
 * After an outage of the whole network, TCP takes a while to try again.  So a
 * standby counts only if the coordinator has heard it without interruption.
 */
static bool
is_cut_off_from_wal(const struct facts *f, const struct hearing *standby)
{
	return paths_stuck_ms(&f->primary->report, standby->member_id) >=
	    liveness_detect_ms(f->state, f->in->view) &&
	    decide_is_fresh(f, standby->member_id) &&
	    monotime_diff_ms(f->in->now, standby->heard_since) >=
	    f->state->settings.detect_ms;
}

/* A fault of the whole network would only follow the primary. */
static bool
has_passed_probe(const struct facts *f, const struct hearing *standby)
{
	return (!monotime_is_never(standby->path_answered) &&
		   monotime_diff_ms(f->in->now, standby->path_answered) <
		       f->state->settings.detect_ms) ||
	    RULE_OFF("others-do-better");
}

static bool
would_others_do_better(const struct facts *f)
{
	uint32_t working = 0, cut_off = 0, probed = 0;

	for (uint32_t i = 0; i < f->state->member_count; i++) {
		const struct member *member = &f->state->members[i];
		const struct hearing *standby = view_of(f->in->view,
		    member->id);

		if (standby != NULL && is_cut_off_from_wal(f, standby)) {
			cut_off++;
			probed += has_passed_probe(f, standby);
		} else if (decide_may_acknowledge(member) &&
		    report_stream_to(&f->primary->report, member->id,
			member->incarnation) != NULL)
			working++;
	}
	return working < f->state->sync.k && cut_off >= 2 && probed > 0;
}

bool
decide_paths(const struct facts *f, struct decision *d, struct trace *trace)
{
	const uint32_t id = f->reign->primary_id;
	char names[96];

	if (f->primary == NULL || f->primary->report.more.paths.count < 2 ||
	    !decide_is_reporting(f, id) ||
	    f->primary->report.lease_epoch != f->reign->epoch ||
	    !would_others_do_better(f) || RULE_OFF("stuck-is-replaced"))
		return false;
	(void)paths_count_failed(f->state, f->in->view, id, f->in->now, names,
	    sizeof(names));
	if (f->paused || decide_primary_stops(f)) {
		trace_add(trace, "the WAL of %s does not arrive at %s -> %s",
		    state_name(id, f->state), names,
		    f->paused ? "no action: automatic failover is paused" :
				"waiting for the running job");
		return false;
	}
	if (!decide_seal(f, d, trace, CAUSE_SILENCE,
		"packets from primary %s do not arrive at %s, so commits wait",
		state_name(id, f->state), names))
		return false;
	for (uint32_t i = 0; i < f->primary->report.more.paths.count; i++) {
		const uint32_t ms =
		    f->primary->report.more.paths.failed[i].stuck_ms;

		if (ms != 0 && (i == 0 || ms < d->command.u.seal.detect_ms))
			d->command.u.seal.detect_ms = ms;
	}
	return true;
}
