/*
 * backup_outcome.c - judges the outcome of a backup,
 * restore test or verification.
 */
#include "core/backup_outcome.h"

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
