/*
 * pending.c - which way do settings go that wait for a restart?
 */
#include "core/pending.h"

#include <stdint.h>
#include <string.h>

#include "core/texts.h"

/* The digits there, and where they end; they fit, or it is no setting. */
static uint64_t
read_number(const char **text)
{
	uint64_t value = 0;

	while (**text >= '0' && **text <= '9' && value < UINT32_MAX)
		value = value * 10 + (uint64_t)(*(*text)++ - '0');
	return value;
}

static bool
is_floor(const char *name, size_t len)
{
	static const char *const names[] = {
		"max_connections", "max_worker_processes", "max_wal_senders",
		"max_prepared_transactions", "max_locks_per_transaction"
	};
	size_t i;

	for (i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		if (strlen(names[i]) == len && strncmp(names[i], name,
		    len) == 0)
			return true;
	return false;
}

void
pending_direction(const char *pending, bool *raises, bool *lowers)
{
	static const char arrow[] = " -> ";
	uint64_t now, then;
	size_t len;

	*raises = *lowers = false;
	while (*pending != '\0') {
		len = strcspn(pending, " ,");
		if (pending[len] == ' ' && is_floor(pending, len)) {
			pending += len + 1;
			now = read_number(&pending);
			if (text_starts(pending, arrow)) {
				pending += strlen(arrow);
				then = read_number(&pending);
				*raises = *raises || then > now;
				*lowers = *lowers || then < now;
			}
		}
		pending += strcspn(pending, ",");
		pending += strspn(pending, ", ");
	}
}
