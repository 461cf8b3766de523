/*
 * alarm.h - runs the alarm hook once for the cluster when its status changes.
 *
 * core/alarm_rule.h decides when, and on which agent.  Nothing is done until
 * some node has a program in its alarm hook.
 */
#ifndef FAILOVERD_ALARM_H
#define FAILOVERD_ALARM_H

#include <jansson.h>

#include "consensus/node_asker.h"
#include "lib/agent_parts.h"

#define ALARM_TEST_COMMAND "failoverctl alarm test"

struct local;

/* The arguments must outlive the result.  Returns NULL if out of memory. */
struct alarms *alarms_new(struct local *local,
    const struct control_parts *parts, const struct node_asker *asker);
/* Called in every iteration of the main loop. */
void alarms_turn(struct alarms *alarms);

/*
 * Takes the "alarm-state" message of another agent, and returns this agent's,
 * which the caller owns.
 */
json_t *alarms_exchange(struct alarms *alarms, const char *node,
    const json_t *message);

/*
 * Returns why the last alarm could not be sent, or NULL if no alarm is waiting
 * for another attempt.
 */
const char *alarms_failure(const struct alarms *alarms);

/* Returns the hook's input for a test alarm.  The caller owns the result. */
json_t *alarm_test_input(const struct local *local);

#endif
