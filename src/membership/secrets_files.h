/*
 * secrets_files.h - the files of the cluster's secrets.  All functions but the
 * first may wait for a disk, so the agent calls them in a WORKERS_STATE thread.
 * They log their own errors.
 */
#ifndef FAILOVERD_SECRETS_FILES_H
#define FAILOVERD_SECRETS_FILES_H

#include "consensus/local.h"
#include "lib/conf.h"
#include "net/wire.h"

struct secrets_found {
	bool missing, next_missing;	/* a secret in force, a new secret */
	uint64_t password_mark;
	char password[LOCAL_PASSWORD_MAX];	/* "" if there is none */
};

/* Whether the secret has all its parts, and that mark unless mark is 0. */
bool	secrets_is_whole(const struct wire_secret *secret, uint64_t mark);

/* Reads the secret in force, or the new one.  A missing file gives "". */
void	secrets_files_read(const struct conf *conf, unsigned kind, bool next,
	    struct wire_secret *secret);

/* Compares the files with agreed[SECRET_COUNT]. */
void	secrets_files_look(const struct conf *conf, const struct secret *agreed,
	    struct secrets_found *found);

/* Stores a secret that node "from" has sent, unless the files have that mark. */
void	secrets_files_take(const struct conf *conf,
	    const struct wire_secret *secret, bool next, uint64_t mark,
	    const char *from);

/*
 * Puts the new secret in place once it is in force.  Removes a new secret that
 * the cluster has not agreed upon, unless keep_next is set.
 */
void	secrets_files_follow(const struct conf *conf, unsigned kind,
	    const struct secret *agreed, bool keep_next);

/* Updates tls/ca.crt for the agreed CA.  Returns true if the file changed. */
bool	secrets_files_trust(const struct conf *conf, const struct secret *agreed);

#endif
