/*
 * state_configuration.h - identifies the cluster-wide PostgreSQL configuration.
 *
 * The configuration is too large for a log entry and may hold passwords.  So
 * the replicated state has only its digest, and a majority of the voters stores
 * the text before the digest is committed.  See configuration_store.h.
 */
#ifndef FAILOVERD_STATE_CONFIGURATION_H
#define FAILOVERD_STATE_CONFIGURATION_H

#include <stdint.h>

#include "core/limits.h"

#define CONFIGURATION_DIGEST_LEN 32 /* SHA-256 */
/* events that one log entry can record */
#define CONFIGURATION_EVENTS_MAX 7

struct configuration_id {
	/* incremented by each change; 0 = no cluster-wide configuration */
	uint64_t version;
	uint8_t digest[CONFIGURATION_DIGEST_LEN];
	/*
	 * The configuration text is the same as in the previous version, but
	 * the settings that were waiting for a restart are reverted to their
	 * former values.
	 */
	bool taken_back;
};

struct configuration_change {
	struct configuration_id id;
	uint32_t holder_count; /* members that have stored the text */
	uint32_t holders[MEMBERS_MAX];
	uint32_t event_count;
	char events[CONFIGURATION_EVENTS_MAX][EVENT_TEXT_MAX + 1];
};

bool configuration_id_equals(const struct configuration_id *a,
    const struct configuration_id *b);

#endif
