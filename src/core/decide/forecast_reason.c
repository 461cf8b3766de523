/*
 * forecast_reason.c - puts into words why a forecast ends without a failover.
 *
 * The words appear in a warning, so they must not change while the cause stays
 * the same: they contain no times and no WAL positions.
 */
#include "forecast_internal.h"

#include "core/shorten.h"
#include "core/texts.h"
#include "decide_internal.h"

#define LIST_MAX 200
#define UNPROVEN "no standby is certain to have every commit"

static bool
is_standby(const struct imagined *cluster, const struct member *member)
{
	return member->has_data && member->id != cluster->primary_id;
}

static bool
has_standby(const struct imagined *cluster)
{
	for (uint32_t i = 0; i < cluster->state->member_count; i++) {
		const struct member *member = &cluster->state->members[i];

		if (is_standby(cluster, member) &&
		    member->phase >= MEMBER_READY)
			return true;
	}
	return false;
}

/* Lists the standbys that cannot be promoted: "n2: tagged no_failover". */
static const char *
list_unfit(const struct imagined *cluster, char list[LIST_MAX])
{
	struct facts facts;
	const char *why;

	list[0] = '\0';
	decide_gather_facts(&cluster->in, &facts);
	for (uint32_t i = 0; i < cluster->state->member_count; i++) {
		const struct member *member = &cluster->state->members[i];

		if (!is_standby(cluster, member))
			continue;
		why = decide_why_not_promoted(&facts, member);
		if (why == NULL)
			continue;
		text_join(list, LIST_MAX, "; ", "%s", member->name);
		text_join(list, LIST_MAX, ": ", "%s", why);
	}
	return list;
}

static const char *const fates[] = { "would be gone", "already missing",
	"behind a cut link" };

/* Returns why a voter would not count, as an index of fates. */
static size_t
fate_of(const struct imagined *cluster, uint32_t member_id)
{
	if (forecast_is_lost(&cluster->cut_off, member_id))
		return 2;
	return forecast_is_present(cluster, member_id) ? 0 : 1;
}

void
forecast_describe_minority(const struct imagined *cluster, char *text,
    size_t size)
{
	const struct raft_config *config = cluster->in.config;
	uint32_t voters = raft_voters(config);
	char list[LIST_MAX] = "";
	const char *name = "";

	for (size_t fate = 0; fate < sizeof(fates) / sizeof(fates[0]); fate++) {
		unsigned count = 0;

		for (uint32_t i = 0; i < config->count; i++) {
			const uint32_t id = config->servers[i].id;

			if (!config->servers[i].voter ||
			    forecast_takes_part(cluster, id) ||
			    fate_of(cluster, id) != fate)
				continue;
			name = state_name(id, cluster->state);
			if (count++ == 0)
				text_join(list, LIST_MAX, "; ", "%s",
				    fates[fate]);
			text_join(list, LIST_MAX, count == 1 ? ": " : ", ",
			    "%s", name);
		}
	}
	if (voters == 1)
		shorten_format(text, size, "%s is the only voter", name);
	else
		shorten_format(text, size,
		    "only %u of %u voters would be left, and %u are needed "
		    "(%s)",
		    forecast_voters_left(cluster, 0), voters,
		    quorum_majority(voters), list);
}

static void
describe_unproven(const struct imagined *cluster, char *text, size_t size)
{
	const struct cover *cover = state_cover(cluster->state);
	char list[LIST_MAX];

	if (cover != NULL && cover->k == 0)
		shorten_format(text, size,
		    "commits do not wait for a standby, so some may exist only "
		    "on %s",
		    state_name(cluster->primary_id, cluster->state));
	else if (list_unfit(cluster, list)[0] != '\0')
		shorten_format(text, size, UNPROVEN " (%s)", list);
	else
		shorten_copy(text, size, UNPROVEN);
}

static const char *const fixed_reasons[OBSTACLE_COUNT] = {
	[OBSTACLE_NONE] = "the coordinator would go on waiting",
	[OBSTACLE_NO_STANDBY] = "no other node has the data",
	[OBSTACLE_PAUSED] = "automatic failover is paused",
	[OBSTACLE_ON_CRASH] = "on_crash is set to restart",
	[OBSTACLE_LAG] =
	    "no standby is known to be within max_lag_bytes of "
	    "the primary",
	[OBSTACLE_NO_FETCH] =
	    "the node with the most WAL cannot be promoted, "
	    "and no other node can fetch that WAL"
};

void
forecast_give_reason(const struct imagined *cluster, uint8_t obstacle,
    struct forecast *forecast)
{
	const size_t size = sizeof(forecast->reason);
	char list[LIST_MAX];

	/* The lack of any standby is reported in place of other obstacles. */
	if (!has_standby(cluster) && obstacle != OBSTACLE_PAUSED)
		obstacle = OBSTACLE_NO_STANDBY;
	forecast->obstacle = obstacle;
	if (obstacle == OBSTACLE_NO_MAJORITY)
		forecast_describe_minority(cluster, forecast->reason, size);
	else if (obstacle == OBSTACLE_UNPROVEN)
		describe_unproven(cluster, forecast->reason, size);
	else if (obstacle == OBSTACLE_NO_CANDIDATE)
		shorten_format(forecast->reason, size,
		    "no standby can be promoted (%s)",
		    list_unfit(cluster, list));
	else if (obstacle == OBSTACLE_ON_CRASH &&
	    cluster->state->settings.on_crash == ON_CRASH_AUTO)
		shorten_copy(forecast->reason, size,
		    "a failover could lose a logical replication slot");
	else
		shorten_copy(forecast->reason, size, fixed_reasons[obstacle]);
}

void
forecast_trace_absent(const struct imagined *cluster, struct trace *trace)
{
	struct facts facts;
	const char *why;

	decide_gather_facts(&cluster->in, &facts);
	for (uint32_t i = 0; i < cluster->state->member_count; i++) {
		const struct member *member = &cluster->state->members[i];

		why = decide_why_not_counted(&facts, member);
		if (why == NULL)
			continue;
		/* A primary that has really failed keeps its real reason. */
		if (member->id == cluster->primary_id &&
		    !monotime_before(cluster->silent_since, cluster->began) &&
		    view_of(cluster->view, member->id) != NULL &&
		    view_of(cluster->view, member->id)->report.sealed_epoch <=
			facts.reign->epoch)
			why = "it is the primary that fails";
		trace_add(trace, "not a candidate: %s: %s", member->name, why);
	}
}
