/*
 * curves_keep.c - measures the graph data on the coordinator, and exchanges it
 * between agents.
 *
 * The data is for display only, so it is neither written to disk nor replicated
 * through the consensus log.
 */
#include "status/curves_keep.h"

#include "curves_measure.h"
#include "lib/allocate.h"
#include "outages/outage_keeper.h"

/*
 * Interval between fetches.  At most this much data is lost if the coordinator
 * dies.
 */
#define FETCH_MS 10000
/*
 * Interval between fetches of the whole day.  The other agent may have received
 * older data in the meantime.
 */
#define WHOLE_MS  600000
#define MINUTE_US INT64_C(60000000)

struct curve_keeper {
	struct coordinator *coordinator;
	const struct node_asker *asker;
	const struct outage_keeper *outages;
	struct curve_meter meter;
	/* how long commits had been blocked at the last heartbeat */
	int64_t no_commit_ms;
	bool asking;
	monotime_t asked;
	uint32_t asked_id;
	/*
	 * The agent that answered last, and when.  The next request to that
	 * agent asks only for newer data.
	 */
	uint32_t answered_id;
	monotime_t answered, asked_whole;
	/*
	 * Raft term in which this node, as coordinator, last started fetching
	 * from the other agents
	 */
	uint64_t fetched_term;
	unsigned next_link;
	struct curves curves;
};

static int64_t
this_minute(const struct curve_keeper *keeper)
{
	return local_wall_us(keeper->coordinator->local) / MINUTE_US;
}

struct curve_keeper *
curve_keeper_new(struct coordinator *coordinator,
    const struct node_asker *asker, const struct outage_keeper *outages)
{
	struct curve_keeper *keeper = allocate(sizeof(*keeper));

	keeper->coordinator = coordinator;
	keeper->asker = asker;
	keeper->outages = outages;
	keeper->no_commit_ms = CURVE_UNKNOWN;
	return keeper;
}

static void
measure(struct curve_keeper *keeper)
{
	const struct local *local = keeper->coordinator->local;
	int64_t values[CURVE_COUNT], now = this_minute(keeper);
	unsigned i;

	curves_measure(&keeper->meter, &keeper->coordinator->commits,
	    &local->state, &keeper->coordinator->view, local->now, values);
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
 * Returns the ID of the member to fetch graph data from, or 0.  Ordinary agents
 * ask the coordinator.  A newly elected coordinator asks each other agent once,
 * because it may have just started or missed the last seconds measured by its
 * predecessor.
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
	    local->links[keeper->next_link++].member_id :
	    0;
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
		minutes = monotime_diff_ms(local->now, keeper->answered) /
			60000 +
		    2;
	else
		keeper->asked_whole = local->now;
	keeper->asking = true;
	keeper->asked = local->now;
	keeper->asked_id = id;
	node_ask(keeper->asker, name, "curves",
	    json_pack("{s:I}", "minutes", (json_int_t)minutes), fetched,
	    keeper);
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
	/* Do not add traffic while a failover is in progress. */
	if (keeper->asking || state_phase(&local->state) < REIGN_OPEN)
		return;
	if (monotime_is_never(keeper->asked) ||
	    monotime_diff_ms(local->now, keeper->asked) >= FETCH_MS)
		fetch(keeper, coordinates);
}

/*
 * Adds the recorded outages, which include the times in which no coordinator
 * could measure anything.
 */
static void
note_outages(struct curve_keeper *keeper, int64_t now)
{
	const struct outage_log *log = &keeper->outages->log;

	curves_note_history(&keeper->curves, &keeper->coordinator->local->state,
	    now);
	for (uint32_t i = 0; i < log->count; i++)
		curves_note_outage(&keeper->curves, now,
		    log->entries[i].begun_us / 1000, log->entries[i].length_ms);
}

json_t *
curve_keeper_json(struct curve_keeper *keeper, int64_t minutes)
{
	int64_t now = this_minute(keeper);

	note_outages(keeper, now);
	return curves_json(&keeper->curves, now, minutes);
}

void
curve_keeper_no_commit(struct curve_keeper *keeper, int64_t *now_ms,
    int64_t *peak_ms)
{
	int64_t now = this_minute(keeper), before;

	note_outages(keeper, now);
	*now_ms = keeper->no_commit_ms;
	*peak_ms = curves_value(&keeper->curves, now, CURVE_NO_COMMIT_MS);
	before = curves_value(&keeper->curves, now - 1, CURVE_NO_COMMIT_MS);
	if (before > *peak_ms)
		*peak_ms = before;
}
