/*
 * decide_doubt.c - decides what a node in doubt may do in a failover, and when
 * the cluster goes on with its files; see doubt.h.
 *
 * Such a node must never become the primary while a sounder one may exist, and
 * a doubt must never cost a commit, unless an operator says so.
 */
#include "core/damage.h"
#include "core/doubt.h"
#include "core/mutant.h"
#include "core/texts.h"
#include "decide_internal.h"

static bool
holds_copy(const struct member *member)
{
	return member->has_data && member->phase == MEMBER_READY &&
	    !member->given_up;
}

static const struct report *
present_report(const struct facts *f, const struct member *member)
{
	return decide_is_reporting(f, member->id) ?
	    &view_of(f->in->view, member->id)->report :
	    NULL;
}

/* Data that conflicts, or is another system's, is kept but of no use. */
static bool
has_no_copy(const struct report *report)
{
	return report->pg_state == PG_ABSENT || report->plan == REJOIN_REFUSE ||
	    report->more.copy == COPY_BROKEN;
}

static bool
may_lead(const struct facts *f, const struct member *member)
{
	return member->id == f->reign->primary_id ||
	    (!member->no_failover && member->apply_delay_ms == 0);
}

/* ---- in a failover ---- */

bool
decide_doubted_is_last_resort(const struct facts *f,
    const struct member *doubted)
{
	const enum doubt_kind own = doubt_of(f->state,
	    &view_of(f->in->view, doubted->id)->report);

	if (!f->accept_loss || f->named_id != 0)
		return f->accept_loss && f->named_id == doubted->id;
	for (uint32_t i = 0; i < f->state->member_count; i++) {
		const struct member *member = &f->state->members[i];
		const struct report *report = present_report(f, member);

		if (report == NULL || !holds_copy(member) ||
		    !may_lead(f, member) || has_no_copy(report))
			continue;
		/* pg_resetwal would win by the position that it has made up. */
		if (report->more.doubt.kind == DOUBT_NONE ?
			!damage_is_reported(report) :
			doubt_of(f->state, report) < own &&
			    !RULE_OFF("least-doubt-first"))
			return false;
	}
	return true;
}

/*
 * The node's WAL may be outdated too, so it proves nothing about the nodes that
 * are away.  Once all others are counted, it can only add commits.
 */
const char *
decide_why_doubt_not_counted(const struct facts *f,
    const struct member *doubted)
{
	const enum doubt_kind kind = doubt_of(f->state,
	    &view_of(f->in->view, doubted->id)->report);

	if (kind == DOUBT_NONE || decide_doubted_is_last_resort(f, doubted) ||
	    RULE_OFF("doubted-uncounted"))
		return NULL;
	if (kind == DOUBT_RUN)
		return "another program has run on its data directory";
	for (uint32_t i = 0; i < f->state->member_count; i++) {
		const struct member *member = &f->state->members[i];
		const struct report *report = present_report(f, member);

		if (holds_copy(member) &&
		    (report == NULL ||
			(!has_no_copy(report) &&
			    doubt_of(f->state, report) == DOUBT_NONE &&
			    decide_why_not_counted(f, member) != NULL)))
			return "its files were changed, and another node may "
			       "have better ones";
	}
	return NULL;
}

/* Until it is started, it can only be assumed to have all that its standbys have. */
void
decide_place_named_primary(const struct facts *f, struct sealed_node *q,
    uint32_t count)
{
	for (uint32_t i = 0; i < count; i++) {
		if (q[i].member_id != f->named_id || !q[i].was_primary ||
		    doubt_of(f->state,
			&view_of(f->in->view, f->named_id)->report) ==
			DOUBT_NONE)
			continue;
		for (uint32_t k = 0; k < count; k++)
			if (position_compare(q[k].position, q[i].position) > 0)
				q[i].position = q[k].position;
	}
}

/*
 * Only a person can tell whether they were written on sound files.  One who names
 * the primary wants to keep them.
 */
bool
decide_would_drop_manual_commits(const struct facts *f,
    const struct ruling *ruling, struct trace *trace)
{
	const uint32_t id = f->reign->primary_id;
	const struct position reach = ruling->source_id != 0 ?
	    ruling->reach :
	    ruling->best.position;

	if (f->primary == NULL || ruling->best.member_id == id ||
	    doubt_of(f->state, &f->primary->report) != DOUBT_RUN ||
	    (f->accept_loss && f->named_id != id))
		return false;
	if (!lsn_is_known(f->primary->report.more.doubt.last_commit) ||
	    position_compare(reach,
		(struct position){ f->reign->epoch,
		    f->primary->report.more.doubt.last_commit }) >= 0 ||
	    RULE_OFF("manual-commits-kept"))
		return false;
	trace_add(trace,
	    "a server that was started by hand on %s has commits that "
	    "the other nodes lack -> refused",
	    f->reign->name);
	return true;
}

/* ---- when no node is sound ---- */

/*
 * Returns the kind of doubt that the best copies have, or DOUBT_NONE if the
 * cluster has to use or await a better one.  Between files that were changed and
 * files on which a program has run, no machine can choose.
 */
static enum doubt_kind
find_least_doubt(const struct facts *f)
{
	bool has[DOUBT_RUN + 1] = { false }, has_sound = false;

	for (uint32_t i = 0; i < f->state->member_count; i++) {
		const struct member *member = &f->state->members[i];
		const struct report *report = present_report(f, member);

		if (!holds_copy(member) ||
		    (report == NULL && RULE_OFF("sound-node-awaited")))
			continue;
		if (report == NULL)
			return DOUBT_NONE;
		if (has_no_copy(report) ||
		    report->more.health.damage == DAMAGE_REMOVED)
			continue;
		if (may_lead(f, member))
			has[doubt_of(f->state, report)] = true;
		else
			has_sound |= doubt_of(f->state, report) == DOUBT_NONE;
	}
	if (has[DOUBT_NONE])
		return DOUBT_NONE;
	if (has[DOUBT_TOUCHED])
		return DOUBT_TOUCHED;
	if (has_sound || has[DOUBT_CHANGED] == has[DOUBT_RUN])
		return DOUBT_NONE;
	return has[DOUBT_RUN] ? DOUBT_RUN : DOUBT_CHANGED;
}

/* One row names all nodes, or the first would count as sound and be copied. */
bool
decide_doubts(const struct facts *f, struct decision *d, struct trace *trace)
{
	const enum doubt_kind least = find_least_doubt(f);
	struct section_row *row = &d->command.u.row;
	char ids[MEMBERS_MAX * 9 + 1] = "", names[TEXT_MAX_LEN + 1] = "";

	if (least == DOUBT_NONE)
		return false;
	for (uint32_t i = 0; i < f->state->member_count; i++) {
		const struct member *member = &f->state->members[i];
		const struct report *report = present_report(f, member);

		if (report == NULL || report->more.doubt.kind == DOUBT_NONE ||
		    has_no_copy(report) ||
		    (report->more.doubt.kind > least &&
			!RULE_OFF("least-doubt-wins")))
			continue;
		text_append(ids, sizeof(ids), "%08x ", report->more.doubt.id);
		text_append(names, sizeof(names), "%s%s",
		    names[0] != '\0' ? ", " : "", member->name);
	}
	trace_add(trace, "no node has better files -> go on with those of %s",
	    names);
	decide_command(f, d, CMD_SECTION,
	    "no node with unchanged files can be the primary, so the files of "
	    "%s are used as they are",
	    names);
	*row = (struct section_row){ .tag = SECTION_DOUBTS, .key = DOUBT_KEY };
	text_append(row->value, sizeof(row->value), "%s", ids);
	return true;
}
