/*
 * alarm_rule.h - when an alarm is due, and which agent raises it.
 *
 * HOOKS in failoverd(8) describes these rules for users.
 */
#ifndef FAILOVERD_ALARM_RULE_H
#define FAILOVERD_ALARM_RULE_H

#include <stdint.h>

#include "core/limits.h"
#include "core/monotime.h"

/* A change counts once it has lasted this long. */
#define ALARM_SETTLE_MS 5000
/* An alarm that is due waits at most this long for further changes to end. */
#define ALARM_GATHER_MS 10000
/* An election that takes this long is reported like a lost majority. */
#define ALARM_ELECTION_MS 30000
/*
 * A warning is flapping once it has been announced ALARM_FLAP_TIMES times, each
 * time within ALARM_FLAP_MS of its end.  A flapping warning ends only after it
 * has been absent for ALARM_FLAP_MS.
 */
#define ALARM_FLAP_TIMES 4
#define ALARM_FLAP_MS	 300000

#define ALARM_WARNINGS_MAX 32

/* The "health" of a status, from best to worst. */
enum health {
	HEALTH_HEALTHY,
	HEALTH_DEGRADED,
	HEALTH_NO_PRIMARY,
	HEALTH_UNKNOWN
};

struct alarm_warning {
	uint64_t key; /* stands for its code and subject; never 0 */
	/* the warning comes from an agent that had no coordinator */
	bool local;
	bool flapping;
};

/* The parts of a status whose change causes an alarm. */
struct alarm_facts {
	enum health health;
	uint64_t epoch; /* epoch of the primary; 0 = no primary is known */
	/* start of the last outage of ALARM_SETTLE_MS or more; 0 = none */
	int64_t outage_us;
	unsigned count;
	struct alarm_warning warnings[ALARM_WARNINGS_MAX];
};

struct alarm_history {
	uint64_t key; /* 0 = unused slot */
	/*
	 * Grows while the status and the last alarm disagree about the warning,
	 * and shrinks while they agree.  So a warning that is present most of
	 * the time is announced even if it is often interrupted.
	 */
	int64_t differs_ms;
	unsigned times; /* announcements in close succession */
	monotime_t seen_at, ended_at, used_at;
};

/* An agent's memory of recent statuses.  It starts zeroed. */
struct alarm_tracker {
	monotime_t checked_at, changed_at, due_since;
	uint64_t fingerprint; /* of the last status */
	int64_t health_differs_ms;
	struct alarm_history warnings[3 * ALARM_WARNINGS_MAX];
};

/* Returns the warning with this key, or NULL. */
const struct alarm_warning *alarm_facts_find(const struct alarm_facts *facts,
    uint64_t key);

/*
 * Compares the current status with the last alarm, and must be called about
 * once a second.  Returns true if an alarm is due; next then holds the facts to
 * announce.
 */
bool alarm_is_due(struct alarm_tracker *tracker,
    const struct alarm_facts *announced, const struct alarm_facts *current,
    monotime_t now, struct alarm_facts *next);

/* Records an alarm, no matter which agent has raised it. */
void alarm_note_announced(struct alarm_tracker *tracker,
    const struct alarm_facts *before, const struct alarm_facts *after,
    monotime_t now);

/* An agent, and the other agents that it can reach and that support alarms. */
struct alarm_group {
	uint32_t self_id;
	bool coordinates;
	bool in_maintenance;
	bool reaches_majority;
	/* 0 while this agent or one of the others has a coordinator */
	int64_t without_coordinator_ms;
	unsigned other_count;
	uint32_t other_ids[MEMBERS_MAX];
};

/* Returns true if this agent is the one that raises the alarms of its group. */
bool alarm_is_reporter(const struct alarm_group *group);

#endif
