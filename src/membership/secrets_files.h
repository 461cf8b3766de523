/*
 * secrets_files.h - manages the files of the cluster's secrets.
 *
 * All functions except secrets_is_whole() may block on disk I/O, so the agent
 * calls them in a WORKERS_STATE thread.  They log their own errors.
 */
#ifndef FAILOVERD_SECRETS_FILES_H
#define FAILOVERD_SECRETS_FILES_H

#include "consensus/local.h"
#include "lib/conf.h"
#include "net/wire.h"

struct secrets_found {
	/*
	 * whether a current secret is missing, and whether a new secret is
	 * missing
	 */
	bool missing, next_missing;
	uint64_t password_mark;
	/* replication password, or "" */
	char password[LOCAL_PASSWORD_MAX];
};

/*
 * Returns whether the secret has all required files and, unless mark is 0,
 * whether its fingerprint equals mark.
 */
bool secrets_is_whole(const struct wire_secret *secret, uint64_t mark);

/*
 * Reads the current secret, or the new secret if next is true.  A missing file
 * yields "".
 */
void secrets_files_read(const struct conf *conf, unsigned kind, bool next,
    struct wire_secret *secret);

/*
 * Compares the secret files with the fingerprints in the replicated state,
 * agreed[SECRET_COUNT], and reports which secrets are missing.
 */
void secrets_files_check(const struct conf *conf, const struct secret *agreed,
    struct secrets_found *found);

/*
 * Stores a secret received from node "from", unless the stored secret already
 * has the fingerprint given in mark.
 */
void secrets_files_take(const struct conf *conf,
    const struct wire_secret *secret, bool next, uint64_t mark,
    const char *from);

/*
 * Replaces the current secret with the new secret once the cluster has switched
 * to it.  Removes a new secret that was not committed, unless keep_next is set.
 */
void secrets_files_follow(const struct conf *conf, unsigned kind,
    const struct secret *agreed, bool keep_next);

/*
 * Updates tls/ca.crt to match the CA in the replicated state.  Returns true if
 * the file changed.
 */
bool secrets_files_trust(const struct conf *conf, const struct secret *agreed);

#endif
