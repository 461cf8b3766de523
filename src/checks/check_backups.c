/*
 * check_backups.c - remembers that a cluster was restored from backups and has
 * not been given new ones.
 */
#include "checks/check_backups.h"

#include <unistd.h>

#include "checker.h"
#include "lib/file.h"
#include "membership/bootstrap_restore.h"

bool
check_backups_are_settled(const struct checker *checker)
{
	/* A repository sets archive_command, too. */
	return checker->backups_declined ||
	    checker->local->state.settings.archive_command[0] != '\0';
}

bool
check_backups_are_missing(const struct checker *checker)
{
	return (checker->lacks_backups || checker->any_lacks_backups) &&
	    !check_backups_are_settled(checker);
}

bool
check_backups_is_staging(const struct checker *checker)
{
	return checker->is_staging;
}

void
check_backups_note_restore(struct checker *checker)
{
	checker->lacks_backups = true;
}

void
check_backups_decline(struct checker *checker)
{
	if (checker->backups_declined)
		return;
	checker->backups_declined = true;
	check_watch_hurry(checker);
}

bool
check_backups_look(const char *data_dir, bool settled)
{
	const char *path = PATH_JOIN(data_dir, NO_BACKUPS_FILE);
	char errmsg[ERRMSG_MAX];

	if (access(path, F_OK) != 0)
		return false;
	/* A removal that fails is tried again at the next check. */
	if (settled)
		(void)file_remove(path, errmsg);
	return !settled;
}
