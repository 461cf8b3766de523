/*
 * check_backups.h - remembers that a cluster was restored from backups and has
 * not been given new ones.
 *
 * The record is a file in the data directory, so that every clone inherits it
 * and the replicated state needs no newer format.  Each node looks for the file
 * when it is checked, and removes the file once it is no longer needed.
 */
#ifndef FAILOVERD_CHECK_BACKUPS_H
#define FAILOVERD_CHECK_BACKUPS_H

#define NO_BACKUPS_TEXT                                                        \
	"this cluster was restored and now has no backups and no WAL "         \
	"archiving. If you want none, or use another tool, \"failoverctl "     \
	"backup off\" ends this warning"
#define NO_BACKUPS_COMMAND "failoverctl backup setup REPOSITORY"

struct checker;

/*
 * Returns true if the record was found here or in the last round of checks, and
 * the user has neither set up archiving nor declined backups since.
 */
bool check_backups_are_missing(const struct checker *checker);
/* Returns true if the last check of this node has found a staging copy. */
bool check_backups_is_staging(const struct checker *checker);
/* Takes note of the record that a restore has just written on this node. */
void check_backups_note_restore(struct checker *checker);
/* Has the record removed on all nodes, beginning with the next check. */
void check_backups_decline(struct checker *checker);

#endif
