/*
 * check_watch.c - the coordinator's periodic check of all members.
 *
 * Keeps the findings of the last round, so that `status` can warn about a
 * problem before a failover runs into it.  The findings are evaluated
 * elsewhere.  Only the coordinator keeps any.
 */
#include "health/check_round.h"

#include <stdlib.h>
#include <string.h>

#include "checker.h"
#include "health/other_slots.h"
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

struct check_watch {
	bool asking;
	/* the findings are older than a change of roles or a restart */
	bool outdated;
	/* the running round overlaps such a change */
	bool disturbed;
	uint64_t epoch;
	monotime_t promoted; /* last time that a promotion was seen */
	/* last time that a member was observed, adopted or handed back */
	monotime_t unmanaged;
	monotime_t asked;
	json_t *nodes; /* last result of check_round() */
	struct other_slots slots;
};

static const json_t *
checks_of(const json_t *nodes, const char *node)
{
	const char *name;
	size_t i;

	for (i = 0; i < json_array_size(nodes); i++) {
		name = json_string_value(json_object_get(json_array_get(nodes,
							     i),
		    "name"));
		if (name != NULL && strcmp(name, node) == 0)
			return json_object_get(json_array_get(nodes, i),
			    "checks");
	}
	return NULL;
}

/*
 * Returns true if checks already has a finding of this name that `status`
 * shows.  Texts are not compared, because they may contain numbers that change
 * each time.
 */
static bool
is_known(const json_t *checks, const char *name)
{
	const json_t *check;
	size_t i;

	for (i = 0; i < json_array_size(checks); i++) {
		check = json_array_get(checks, i);
		if (strcmp(json_text(check, "check"), name) == 0)
			return check_is_shown(name, json_text(check, "level"));
	}
	return false;
}

/* Logs each finding once, in the round in which it first appears. */
static void
log_new_findings(const json_t *before, const json_t *nodes)
{
	const json_t *checks, *check, *known;
	const char *node, *name;
	size_t i, j;

	for (i = 0; i < json_array_size(nodes); i++) {
		node = json_text(json_array_get(nodes, i), "name");
		checks = json_object_get(json_array_get(nodes, i), "checks");
		known = checks_of(before, node);
		for (j = 0; j < json_array_size(checks); j++) {
			check = json_array_get(checks, j);
			name = json_text(check, "check");
			if (check_is_shown(name, json_text(check, "level")) &&
			    !is_known(known, name))
				log_warning("check", "%s: %s", node,
				    json_text(check, "text"));
		}
	}
}

void
check_watch_take(struct checker *checker, const json_t *nodes)
{
	struct check_watch *watch = checker->rounds;

	if (watch == NULL || !raftio_may_decide(checker->local->raftio))
		return;
	if (watch->disturbed)
		return;
	watch->outdated = false;
	log_new_findings(watch->nodes, nodes);
	json_decref(watch->nodes);
	watch->nodes = json_deep_copy(nodes);
	watch->asked = checker->local->now;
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
check_watch_slots(struct checker *checker, const json_t *primary,
    const json_t *left)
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

	checker->rounds->asking = false;
	json_decref(nodes);
}

/*
 * A round that overlaps a promotion, a switchover or a restart sees servers
 * that are half configured.  Its findings are discarded, and the round is
 * repeated as soon as the change is over.
 */
static void
follow_changes(struct check_watch *watch, const struct local *local)
{
	const struct state *state = &local->state;
	const struct reign *reign = state_reign(state);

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
	    state_running_job(state, JOB_SWITCHOVER) != NULL ||
	    (!monotime_is_never(watch->promoted) &&
		monotime_diff_ms(local->now, watch->promoted) < NEW_PRIMARY_MS))
		watch->outdated = watch->disturbed = true;
	else if (watch->disturbed && !watch->asking) {
		watch->disturbed = false;
		watch->asked = monotime_never();
	}
}

void
check_watch_turn(struct checker *checker)
{
	struct check_watch *watch = checker->rounds;

	if (local_self(checker->local) == 0 ||
	    !raftio_may_decide(checker->local->raftio)) {
		if (watch != NULL && watch->nodes != NULL) {
			json_decref(watch->nodes);
			watch->nodes = NULL;
		}
		return;
	}
	if (watch == NULL)
		watch = checker->rounds = calloc(1, sizeof(*watch));
	if (watch != NULL)
		follow_changes(watch, checker->local);
	if (watch == NULL || watch->asking ||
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

bool
check_watch_is_outdated(const struct checker *checker, const char *check)
{
	return checker->rounds != NULL && checker->rounds->outdated &&
	    (strcmp(check, check_name(CHECK_ARCHIVE)) == 0 ||
		strcmp(check, check_name(CHECK_ARCHIVES)) == 0);
}

const json_t *
check_watch_of(const struct checker *checker, const char *node)
{
	return checker->rounds != NULL ?
	    checks_of(checker->rounds->nodes, node) :
	    NULL;
}
