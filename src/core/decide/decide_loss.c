/*
 * decide_loss.c - describes what a promotion with --accept-data-loss would
 * lose.
 *
 * The text states what is known and that the rest is unknown, so that an
 * operator cannot mistake a lower bound for an upper bound.
 */

#include "core/mutant.h"
#include "core/texts.h"
#include "decide_internal.h"

/* Lists the epochs opened after the candidate's position: "epoch 2 on n2". */
static void
list_later(const struct state *state, struct position best, char *text,
    size_t size)
{
	uint32_t i;

	text[0] = '\0';
	for (i = 0; i < state->reign_count; i++) {
		const struct reign *reign = &state->reigns[i];

		if (!reign->opened || reign->epoch <= best.epoch)
			continue;
		text_join(text, size, ", ", "epoch %llu on %s",
		    (unsigned long long)reign->epoch, reign->name);
	}
}

uint64_t
decide_lost_bytes(const struct facts *f, bool likely,
    const struct candidate *best, bool overridden)
{
	struct sealed_node q[MEMBERS_MAX];
	uint32_t count = decide_collect_sealed(f, likely, q);
	uint64_t behind;

	/*
	 * No commit is lost if the sealed nodes provably have all acknowledged
	 * commits, or if the primary's WAL is available.
	 */
	if (decide_has_last_open_primary(f, q, count) ||
	    (!overridden && f->state->settings.durability != DURABILITY_ASYNC))
		return 0;
	/* The primary may have committed more after its last report. */
	behind = decide_bytes_behind(f, best->position);
	return behind != 0 || RULE_OFF("loss-unknown") ? behind : BYTES_UNKNOWN;
}

/*
 * Returns the write rate measured by the last voter to hear from the primary.
 */
static struct report_writing
last_writing(const struct view *view)
{
	const struct report *latest = &view->hearings[0].report;
	uint32_t i;

	for (i = 1; i < MEMBERS_MAX; i++) {
		const struct report *report = &view->hearings[i].report;
		bool has_rate = report->more.writing.during_ms != 0;

		if (report->primary_heard.epoch != latest->primary_heard.epoch ?
			report->primary_heard.epoch >
			    latest->primary_heard.epoch :
			has_rate &&
			    (latest->more.writing.during_ms == 0 ||
				report->primary_heard.lsn.value >
				    latest->primary_heard.lsn.value))
			latest = report;
	}
	return latest->more.writing;
}

const char *
decide_risk(const struct facts *f, const struct candidate *best,
    char text[WRITE_RISK_MAX])
{
	return write_rate_risk(decide_bytes_behind(f, best->position),
	    last_writing(f->in->view), text);
}

void
decide_explain_loss(const struct facts *f, const struct candidate *best,
    struct trace *trace)
{
	const char *name = state_name(best->member_id, f->state);
	char later[160], risk[WRITE_RISK_MAX];

	decide_risk(f, best, risk);
	list_later(f->state, best->position, later, sizeof(later));
	if (later[0] != '\0')
		trace_add(trace,
		    "%s is missing the WAL of %s: those commits will be lost, "
		    "%s",
		    name, later, risk);
	else
		trace_add(trace,
		    "%s may be missing the last commits of epoch %llu; the "
		    "primary's commits since its last report are unknown; at "
		    "risk: %s",
		    name, (unsigned long long)best->position.epoch, risk);
}
