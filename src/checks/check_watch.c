/*
 * check_watch.c - the coordinator's periodic check of all members.
 *
 * Keeps the findings of the last round, so that `status` can warn about a
 * problem before a failover runs into it.  The findings are evaluated
 * elsewhere.  Only the coordinator keeps any.
 */
#include "checks/check_round.h"

#include <stdlib.h>
#include <string.h>

#include "checker.h"
#include "checks/other_slots.h"
#include "core/liveness.h"
#include "core/shorten.h"
#include "lib/allocate.h"
#include "lib/json_text.h"
#include "lib/log.h"

/*
 * interval between checks, short enough for "failoverctl status" to show a new
 * problem within a minute
 */
#define ROUND_MS 15000
/* time that the nodes are given to reconfigure themselves for a new primary */
#define NEW_PRIMARY_MS 2000
/*
 * For this long after a promotion, slots that only the previous primary had are
 * recreated on the new primary.
 */
#define FRESH_US INT64_C(600000000)
/* The first of these rounds may have begun before all nodes were up. */
#define CALM_ROUNDS 3

struct check_watch {
	unsigned calm_rounds; /* ended since some node was last down */
	bool asking;
	bool has_resumed; /* the previous coordinator's findings */
	/* the findings are older than a change of roles or a restart */
	bool outdated;
	/* the running round overlaps such a change */
	bool disturbed;
	uint64_t epoch;
	monotime_t promoted; /* last time that a promotion was seen */
	/* last time that a member was observed, adopted or handed back */
	monotime_t unmanaged;
	monotime_t asked;
	bool has_round; /* a round has ended, with these findings */
	struct round_finding *found;
	size_t count;
	struct other_slots slots;
};

struct round_finding *
check_watch_next(const struct checker *checker, const char *node, unsigned id,
    const struct round_finding *after)
{
	const struct check_watch *watch = checker->rounds;

	for (size_t i = after != NULL ? (size_t)(after - watch->found) + 1 : 0;
	     watch != NULL && i < watch->count; i++)
		if (watch->found[i].id == id &&
		    strcmp(watch->found[i].node, node) == 0)
			return &watch->found[i];
	return NULL;
}

bool
check_watch_has_round(const struct checker *checker)
{
	return checker->rounds != NULL && checker->rounds->has_round;
}

/*
 * Three checks fail whenever a node is down, which status knows sooner from the
 * reports.  They count if they fail twice in a row while all nodes are up, and
 * then for as long as they fail.  A notice is advice that only `check` gives.
 */
static bool
is_shown(const struct check_watch *watch, enum check_id id,
    const struct round_finding *before)
{
	if (id == CHECK_AGENT || id == CHECK_SERVER || id == CHECK_PORTS)
		return before != NULL &&
		    (before->is_shown ||
			(watch->calm_rounds >= CALM_ROUNDS &&
			    before->finding.level == CHECK_FAIL));
	return finding_rows[id].judge != JUDGE_REPORT &&
	    finding_rows[id].severity != SEVERITY_NOTICE;
}

/* Adds a check that has not passed, and logs it when status first shows it. */
static void
add_finding(const struct checker *checker, const char *node,
    const json_t *check, struct round_finding **list, size_t *count)
{
	const unsigned id = finding_find(json_text(check, "check"));
	const struct round_finding *before = check_watch_next(checker, node, id,
	    NULL);
	struct round_finding *one;
	struct check_finding *to;

	if (id == FINDING_COUNT || check_level_of(check) < CHECK_WARN ||
	    (one = reallocarray(*list, *count + 1, sizeof(*one))) == NULL)
		return;
	*list = one;
	one += (*count)++;
	one->id = id;
	one->is_shown = is_shown(checker->rounds, id, before);
	shorten_copy(one->node, sizeof(one->node), node);
	shorten_copy(one->subject, sizeof(one->subject),
	    json_text(check, "subject"));
	to = &one->finding;
	to->level = check_level_of(check);
	shorten_copy(to->text, sizeof(to->text), json_text(check, "text"));
	shorten_copy(to->fix, sizeof(to->fix), json_text(check, "fix"));
	shorten_copy(to->topic, sizeof(to->topic), json_text(check, "topic"));
	if (one->is_shown && (before == NULL || !before->is_shown))
		log_warning("check", "%s: %s", node, to->text);
}

void
check_watch_take(struct checker *checker, const json_t *nodes)
{
	struct check_watch *watch = checker->rounds;
	struct round_finding *found = NULL;
	const json_t *node, *check;
	size_t count = 0, i, j;

	if (watch == NULL || !raftio_may_decide(checker->local->raftio) ||
	    watch->disturbed)
		return;
	watch->outdated = false;
	watch->calm_rounds++;
	json_array_foreach(nodes, i, node)
		json_array_foreach(json_object_get(node, "checks"), j, check)
			add_finding(checker, json_text(node, "name"), check,
			    &found, &count);
	free(watch->found);
	watch->found = found;
	watch->count = count;
	watch->has_round = true;
	watch->asked = checker->local->now;
}

static bool
is_up(const struct local *local, const struct view *view,
    const struct member *member)
{
	return member != NULL &&
	    liveness_is_reporting(&local->state, view, member->id,
		local->now) &&
	    (!member->has_data ||
		view_of(view, member->id)->report.pg_state == PG_RUNNING);
}

void
check_watch_resume(struct checker *checker, const struct view *view,
    const json_t *warnings)
{
	struct check_watch *watch = checker->rounds;
	const json_t *warning;
	size_t i;

	if (!check_watch_has_round(checker) || watch->has_resumed)
		return;
	watch->has_resumed = true;
	json_array_foreach(warnings, i, warning) {
		const char *node = json_text(warning, "node");
		const unsigned id = finding_find(json_text(warning, "code"));
		struct round_finding *one = check_watch_next(checker, node, id,
		    NULL);

		/* The reports show a node that is down, and its return sooner. */
		if (one != NULL && one->finding.level == CHECK_FAIL &&
		    (id == CHECK_PORTS ||
			((id == CHECK_AGENT || id == CHECK_SERVER) &&
			    is_up(checker->local, view,
				state_member_named(&checker->local->state,
				    node)))))
			one->is_shown = true;
	}
}

/*
 * Slots are not copied while any member is observed, because the slot of an
 * observed standby is dropped when that standby is adopted.  That happens just
 * after the adoption has been recorded, so copying resumes one round of checks
 * later.
 */
static bool
copies_slots(const struct checker *checker)
{
	const struct check_watch *watch = checker->rounds;

	return watch != NULL && raftio_may_decide(checker->local->raftio) &&
	    (monotime_is_never(watch->unmanaged) ||
		monotime_diff_ms(checker->local->now, watch->unmanaged) >=
		    ROUND_MS);
}

void
check_watch_slots(struct checker *checker, const json_t *primary, json_t *left)
{
	const struct reign *reign = state_reign(&checker->local->state);

	if (copies_slots(checker) && reign != NULL && reign->opened)
		other_slots_update(&checker->rounds->slots, reign->epoch,
		    primary, left,
		    reign->record.cause != CAUSE_FOUNDED &&
			reign->record.begun_us > clock_wall_us() - FRESH_US);
}

json_t *
check_watch_orders(const struct checker *checker, bool primary)
{
	if (!copies_slots(checker))
		return json_null();
	return other_slots_orders(&checker->rounds->slots, primary);
}

static void
round_done(void *arg, json_t *nodes)
{
	struct checker *checker = arg;

	(void)nodes;
	checker->rounds->asking = false;
}

/*
 * A round that overlaps a promotion, a switchover or a restart sees servers
 * that are half configured.  Its findings are discarded, and the round is
 * repeated as soon as the change is over.
 */
static void
follow_changes(struct check_watch *watch, const struct local *local,
    const struct view *view)
{
	const struct state *state = &local->state;
	const struct reign *reign = state_reign(state);

	for (uint32_t i = 0; i < state->member_count; i++)
		if (!is_up(local, view, &state->members[i]))
			watch->calm_rounds = 0;
	if (state_watched_members(state) > 0 ||
	    state_handed_over(state) != NULL)
		watch->unmanaged = local->now;
	if (reign == NULL)
		return;
	if (state_phase(state) == REIGN_PROMOTING ||
	    (watch->epoch != 0 && watch->epoch != reign->epoch))
		watch->promoted = local->now;
	watch->epoch = reign->epoch;
	if (state_running_job(state, JOB_RESTART) != NULL ||
	    state_switching_job(state) != NULL ||
	    (!monotime_is_never(watch->promoted) &&
		monotime_diff_ms(local->now, watch->promoted) < NEW_PRIMARY_MS))
		watch->outdated = watch->disturbed = true;
	else if (watch->disturbed && !watch->asking) {
		watch->disturbed = false;
		watch->asked = monotime_never();
	}
}

void
check_watch_turn(struct checker *checker, const struct view *view)
{
	struct check_watch *watch = checker->rounds;

	if (local_self(checker->local) == 0 ||
	    !raftio_may_decide(checker->local->raftio)) {
		if (watch != NULL) {
			watch->count = 0;
			watch->has_round = watch->has_resumed = false;
		}
		return;
	}
	if (watch == NULL)
		watch = checker->rounds = allocate(sizeof(*watch));
	follow_changes(watch, checker->local, view);
	if (watch->asking ||
	    (!monotime_is_never(watch->asked) &&
		monotime_diff_ms(checker->local->now, watch->asked) < ROUND_MS))
		return;
	watch->asking = true;
	watch->asked = checker->local->now;
	check_round(checker, true, round_done, checker);
}

void
check_watch_hurry(struct checker *checker)
{
	if (checker->rounds != NULL)
		checker->rounds->asked = monotime_never();
}

void
check_watch_recall(const struct checker *checker, const char *node,
    struct check_finding findings[CHECK_COUNT])
{
	for (enum check_id id = 0; id < CHECK_COUNT; id++) {
		const struct round_finding *one = check_watch_next(checker,
		    node, id, NULL);

		findings[id] = (struct check_finding){ .level = CHECK_NONE };
		if (one != NULL && one->is_shown &&
		    !(checker->rounds->outdated &&
			(id == CHECK_ARCHIVE || id == CHECK_ARCHIVES)))
			findings[id] = one->finding;
	}
}
