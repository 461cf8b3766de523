/*
 * released_text.h - the texts that released programs send, store or recognize in
 * place of a code.  Their words must never change.
 *
 * No other file may search for such words, and a new fact gets a code or a field.
 */
#ifndef FAILOVERD_RELEASED_TEXT_H
#define FAILOVERD_RELEASED_TEXT_H

#include <stddef.h>

struct job;

/*
 * Starts the outcome of a backup or verification that found corrupt pages; "n2,
 * n3: FILE" follows.
 */
#define OUTCOME_CORRUPT "corrupt pages on "
/* Starts the outcome of a restore test that lacked the disk space to run. */
#define OUTCOME_NO_ROOM "there is no room for a test: "
/* May appear anywhere in an outcome; pgBackRest's warning follows. */
#define OUTCOME_WARNING "pgBackRest warns: "
/* Stands between a repository and the stanza that it lacks. */
#define OUTCOME_NO_STANZA " has no stanza "

/* Follows a repository whose list of backups cannot be parsed. */
#define OUTCOME_UNREADABLE                                                     \
	": the key is wrong or missing, or its files are damaged"

bool outcome_lacks_stanza(const char *text);
bool outcome_is_unreadable(const char *text);
/* Returns the label that starts the outcome of an intact backup, or "". */
const char *outcome_backup_label(const char *text, char label[64]);
bool outcome_is_corrupt(const char *text);
bool outcome_is_corrupt_on(const char *text, const char *node);
bool outcome_had_no_room(const char *text);
/* Returns the text from OUTCOME_WARNING on, or NULL. */
const char *outcome_warning(const char *text);

/* The status text of a finished restore.  Notes may follow, each after "; ". */
#define RESTORED_READY "the copy is ready"
/* Returns those notes with their first separator, or NULL. */
const char *released_copy_notes(const char *text);

/* These follow the name of a node at the start of an event. */
#define WORDS_UNREACHABLE " is unreachable: "
#define WORDS_REACHABLE	  " is reachable again"
bool released_event_is(const char *text, const char *node, const char *words);

/* Starts the text of a switchover that has named the transaction it waits for. */
#define WORDS_WAITS "waits up to "
bool job_has_named_transaction(const struct job *job);
/* The last and the first key in the arguments of a clone tell these. */
bool job_observes(const struct job *job);
bool job_has_token(const struct job *job);

/* Returns the length of the cause in the message of a node that needs a clone. */
#define WORDS_CLONE_AGAIN "it has to be cloned again"
int released_cause_length(const char *message);
/* Returns the length of a dry run's answer without "nothing was changed". */
size_t released_plan_length(const char *text);
/* Returns true, and the key, if a clone has failed for an unknown host key. */
bool released_host_key(const char *text, char type[64], char fingerprint[128]);
/* Returns the command to which such a text adds --accept-host-key, or NULL. */
const char *released_host_command(const char *text, size_t *len);
/*
 * An alarm of an earlier release has warnings without codes.  Returns how much such
 * a text is like a present one; 0 means that it is about something else.
 */
size_t released_likeness(const char *old, const char *text);
/* Returns true, and the file that it names, for an outcome of corrupt pages. */
bool released_corrupt_file(const char *text, char file[256]);
/* These two test the message in a node's report. */
bool released_names_command(const char *message);
bool released_shows_progress(const char *message);
/* Reads the amount in failover-copy's "...: 12 MB more must be free", or returns 0. */
unsigned long released_missing_mb(const char *text);
/* Tests a message about the losses of a switchover, which may be NULL. */
bool released_counts_sessions(const char *text);

#endif
