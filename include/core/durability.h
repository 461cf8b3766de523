/*
 * durability.h - how many standbys a commit waits for.
 *
 * The settings durability and sync_standbys are "auto" unless the operator has
 * given them, and then follow the size of the cluster.  state_apply() must not
 * call these functions, because they depend on optional rows.
 */
#ifndef FAILOVERD_DURABILITY_H
#define FAILOVERD_DURABILITY_H

#include <stdint.h>

#include "core/state.h"

bool durability_is_auto(const struct settings *settings);

/*
 * Returns the durability in force.  For "auto" that is required if two standbys
 * may acknowledge, whether or not they are running, and otherwise preferred.
 * Only a given "required" keeps commits from falling back to local standbys.
 */
enum durability durability_in_force(const struct state *state);

/* Returns the fewest standbys with which commits are synchronous. */
uint8_t durability_fewest_standbys(const struct state *state);

/*
 * Returns the k of a synchronous list that names so many standbys.  It is more
 * than `listed` if they are too few.
 */
uint8_t durability_standbys_awaited(const struct state *state, uint32_t listed);

/*
 * Returns true if commits go on without a standby when too few are available.
 * "auto" never stops a primary that already commits alone, as after a restore.
 */
bool durability_lets_primary_go_alone(const struct state *state);

/* Returns true if a second node holds the data, whatever its tags say. */
bool durability_has_second_copy(const struct state *state);

#endif
