/*
 * curves_keep.c - measures the curves on the coordinator, and exchanges them
 * between agents.
 *
 * Nothing of it is written to a disk or agreed upon: it is only shown.
 */
#include "status/curves_keep.h"

#include <stdlib.h>

#include "curves_measure.h"

#define FETCH_MS	10000	/* what a coordinator may take along as it dies */
#define WHOLE_MS	600000	/* the other may have learnt of older minutes */
#define MINUTE_US	INT64_C(60000000)

struct curve_keeper {
	const struct coordinator *coordinator;
	const struct node_asker *asker;
	struct curve_meter meter;
	int64_t no_commit_ms;		/* of the last beat */
	bool asking;
	monotime_t asked;
	uint32_t asked_id;
	/* Who has answered last, and when: the next answer begins there. */
	uint32_t answered_id;
	monotime_t answered, asked_whole;
	uint64_t fetched_term;		/* as a coordinator, from another */
	unsigned next_link;
	struct curves curves;
};

static int64_t
this_minute(const struct curve_keeper *keeper)
{
	return local_wall_us(keeper->coordinator->local) / MINUTE_US;
}

struct curve_keeper *
curve_keeper_new(const struct coordinator *coordinator,
    const struct node_asker *asker)
{
	struct curve_keeper *keeper = calloc(1, sizeof(*keeper));

	if (keeper == NULL)
		return NULL;
	keeper->coordinator = coordinator;
	keeper->asker = asker;
	keeper->no_commit_ms = CURVE_UNKNOWN;
	return keeper;
}

static void
measure(struct curve_keeper *keeper)
{
	const struct local *local = keeper->coordinator->local;
	int64_t values[CURVE_COUNT], now = this_minute(keeper);
	unsigned i;

	curves_measure(&keeper->meter, &local->state, &keeper->coordinator->view,
	    local->now, values);
	for (i = 0; i < CURVE_COUNT; i++)
		curves_note(&keeper->curves, now, now, i, values[i]);
	keeper->no_commit_ms = values[CURVE_NO_COMMIT_MS];
}

static void
fetched(void *arg, json_t *line)
{
	struct curve_keeper *keeper = arg;
	const json_t *data = json_object_get(line, "data");

	keeper->asking = false;
	if (json_object_get(data, "from") == NULL)
		return;
	curves_merge(&keeper->curves, this_minute(keeper), data);
	keeper->answered_id = keeper->asked_id;
	keeper->answered = keeper->asked;
}

/*
 * The others ask the coordinator.  That may have been started a moment ago, or have
 * missed the last seconds of the one before: once in office it asks each of them.
 */
static uint32_t
whom_to_ask(struct curve_keeper *keeper, bool coordinates)
{
	const struct local *local = keeper->coordinator->local;
	uint64_t term = raftio_raft(local->raftio)->term;

	if (!coordinates)
		return local_coordinator(local);
	if (keeper->fetched_term != term) {
		keeper->fetched_term = term;
		keeper->next_link = 0;
	}
	return keeper->next_link < local->link_count ?
	    local->links[keeper->next_link++].member_id : 0;
}

static void
fetch(struct curve_keeper *keeper, bool coordinates)
{
	const struct local *local = keeper->coordinator->local;
	uint32_t id = whom_to_ask(keeper, coordinates);
	const char *name = id != 0 ? local_member_name(local, id) : NULL;
	int64_t minutes = 0;

	if (name == NULL || id == local_self(local))
		return;
	if (id == keeper->answered_id &&
	    monotime_diff_ms(local->now, keeper->asked_whole) < WHOLE_MS)
		minutes = monotime_diff_ms(local->now, keeper->answered) / 60000 + 2;
	else
		keeper->asked_whole = local->now;
	keeper->asking = true;
	keeper->asked = local->now;
	keeper->asked_id = id;
	node_ask(keeper->asker, name, "curves", json_pack("{s:I}", "minutes",
	    (json_int_t)minutes), fetched, keeper);
}

void
curve_keeper_beat(struct curve_keeper *keeper)
{
	const struct local *local = keeper->coordinator->local;
	bool coordinates;

	keeper->no_commit_ms = CURVE_UNKNOWN;
	if (local_self(local) == 0 || state_reign(&local->state) == NULL)
		return;
	coordinates = raftio_may_decide(local->raftio);
	if (coordinates)
		measure(keeper);
	else
		keeper->meter = (struct curve_meter){ 0 };
	/* A failover has better things to do. */
	if (keeper->asking || state_phase(&local->state) < REIGN_OPEN)
		return;
	if (monotime_is_never(keeper->asked) ||
	    monotime_diff_ms(local->now, keeper->asked) >= FETCH_MS)
		fetch(keeper, coordinates);
}

json_t *
curve_keeper_json(struct curve_keeper *keeper, int64_t minutes)
{
	int64_t now = this_minute(keeper);

	curves_note_history(&keeper->curves, &keeper->coordinator->local->state,
	    now);
	return curves_json(&keeper->curves, now, minutes);
}

void
curve_keeper_no_commit(struct curve_keeper *keeper, int64_t *now_ms,
    int64_t *peak_ms)
{
	int64_t now = this_minute(keeper), before;

	curves_note_history(&keeper->curves, &keeper->coordinator->local->state,
	    now);
	*now_ms = keeper->no_commit_ms;
	*peak_ms = curves_value(&keeper->curves, now, CURVE_NO_COMMIT_MS);
	before = curves_value(&keeper->curves, now - 1, CURVE_NO_COMMIT_MS);
	if (before > *peak_ms)
		*peak_ms = before;
}
