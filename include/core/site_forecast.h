/*
 * site_forecast.h - what would happen if a whole site were lost now.
 *
 * This is the forecast of forecast_run.h, with every member of the site silent.
 * Pure.  The result has no influence on a failover.
 */
#ifndef FAILOVERD_SITE_FORECAST_H
#define FAILOVERD_SITE_FORECAST_H

#include "core/forecast_run.h"

/* Columns: symbol, name in JSON. */
/* clang-format off */
#define SITE_OUTCOME_LIST(X)						\
	X(SITE_UNKNOWN, "unknown")					\
	X(SITE_NOTHING_STOPS, "nothing-stops")				\
	/* commits wait until the synchronous standbys have changed */	\
	X(SITE_COMMITS_PAUSE, "commits-pause")				\
	/* commits wait until the site is back */			\
	X(SITE_COMMITS_STOP, "commits-stop")				\
	X(SITE_FAILOVER, "failover")					\
	X(SITE_NEEDS_ACCEPTED_LOSS, "accept-data-loss")			\
	X(SITE_NEEDS_FORCE, "force-quorum")				\
	/* no failover for another reason, such as a pause */		\
	X(SITE_NO_FAILOVER, "no-failover")				\
	X(SITE_NO_DATA_LEFT, "no-data-left")
/* clang-format on */

enum site_outcome {
#define X(symbol, name) symbol,
	SITE_OUTCOME_LIST(X)
#undef X
};

struct site_forecast {
	uint8_t outcome; /* enum site_outcome */
	/* the primary afterwards, once any command has been run; 0 = none */
	uint32_t member_id;
	/* until the next commit, if no command is needed; else MS_UNKNOWN */
	uint32_t in_ms;
	/* The surviving nodes are certain to have every acknowledged commit. */
	bool loses_nothing;
	/* Otherwise the lag of member_id; BYTES_UNKNOWN and MS_UNKNOWN if unknown. */
	uint64_t lag_bytes;
	uint32_t lag_ms;
	bool commits_wait;   /* after the failover, for lack of standbys */
	bool is_synchronous; /* after the pause, commits wait for a standby */
	char reason[TEXT_MAX_LEN + 1]; /* why there is no automatic failover */
};

const char *site_outcome_name(unsigned outcome);
/*
 * Returns true if the members that are left have every commit that was
 * acknowledged under this state.  is_lost has the index of each member.
 */
bool site_survivors_have_commits(const struct state *state,
    const bool is_lost[MEMBERS_MAX]);
/* Needs input->scratch.  The trace, which may be NULL, receives the reasons. */
void site_forecast_run(const struct decide_input *input, const char *site,
    struct site_forecast *forecast, struct trace *trace);

#endif
