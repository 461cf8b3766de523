/*
 * decide_maintenance.h - whether a primary that shuts down has a cluster left to
 * hand over to.
 */
#ifndef FAILOVERD_DECIDE_MAINTENANCE_H
#define FAILOVERD_DECIDE_MAINTENANCE_H

#include "core/decide.h"

#define MAJORITY_IS_LEAVING                                                    \
	"no majority of the voters will be left once the primary's agent has " \
	"shut down"

/*
 * Returns true if the primary's agent is shutting down, and the voters that are
 * neither shutting down nor silent are no majority.  A new primary could not
 * keep its lease then.
 */
bool decide_majority_is_leaving(const struct decide_input *input);
/*
 * Like decide_majority_is_leaving(), but assumes that a voter has shut down if
 * it has not reported since the coordinator was elected.
 */
bool decide_majority_may_be_leaving(const struct decide_input *input);

#endif
