/*
 * state_configuration.h - which PostgreSQL configuration the cluster agreed on.
 *
 * The configuration is too large for a log entry and may hold passwords.  So
 * the replicated state has only its digest, and a majority of the voters stores
 * the text before the digest is agreed.  See configuration_store.h.
 */
#ifndef FAILOVERD_STATE_CONFIGURATION_H
#define FAILOVERD_STATE_CONFIGURATION_H

#include <stdbool.h>
#include <stdint.h>

#include "core/limits.h"

#define CONFIGURATION_DIGEST_LEN	32	/* SHA-256 */
#define CONFIGURATION_EVENTS_MAX	7	/* that one entry records */

struct configuration_id {
	uint64_t version;	/* rises with each change; 0 = there is none */
	uint8_t digest[CONFIGURATION_DIGEST_LEN];
	/*
	 * The text is that of the previous version, but its settings that
	 * waited for a restart have their former values again.
	 */
	bool taken_back;
};

struct configuration_change {
	struct configuration_id id;
	uint32_t holder_count;	/* members that have stored the text */
	uint32_t holders[MEMBERS_MAX];
	uint32_t event_count;
	char events[CONFIGURATION_EVENTS_MAX][EVENT_TEXT_MAX + 1];
};

bool	configuration_id_equals(const struct configuration_id *a,
	    const struct configuration_id *b);

#endif
