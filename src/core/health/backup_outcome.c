/*
 * backup_outcome.c - recognizes the fixed words in the outcome of a backup,
 * restore test or verification.
 */
#include "core/backup_outcome.h"

#include <string.h>

bool
outcome_is_corrupt(const char *text)
{
	return strncmp(text, OUTCOME_CORRUPT, strlen(OUTCOME_CORRUPT)) == 0;
}

bool
outcome_is_corrupt_on(const char *text, const char *node)
{
	size_t len;

	if (!outcome_is_corrupt(text))
		return false;
	for (text += strlen(OUTCOME_CORRUPT);; text += len + strlen(", ")) {
		len = strcspn(text, ",:");
		if (len == strlen(node) && strncmp(text, node, len) == 0)
			return true;
		if (strncmp(text + len, ", ", strlen(", ")) != 0)
			return false;
	}
}

bool
outcome_had_no_room(const char *text)
{
	return strncmp(text, OUTCOME_NO_ROOM, strlen(OUTCOME_NO_ROOM)) == 0;
}

bool
outcome_test_failed(const struct backup_job_outcome *test)
{
	return test->failures > 0 && !outcome_had_no_room(test->text);
}

const char *
outcome_corruption(const struct repository *repository)
{
	const struct backup_job_outcome *backup = &repository->backup;
	const struct backup_job_outcome *walk = &repository->walk;

	if (outcome_is_corrupt(backup->text) &&
	    (!outcome_is_corrupt(walk->text) ||
		walk->ended_us < backup->ended_us))
		return backup->text;
	return outcome_is_corrupt(walk->text) ? walk->text : NULL;
}
