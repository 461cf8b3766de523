/*
 * secret_file.h - judges whether other users can read or replace a secret's file.
 *
 * The rule is PostgreSQL's for its private key: the file belongs to the user and
 * is closed to all others, or it belongs to root, who may let a group read it.
 * Everything here may block on a disk.
 */
#ifndef FAILOVERD_SECRET_FILE_H
#define FAILOVERD_SECRET_FILE_H

#include <sys/types.h>

#include "lib/conf.h"

enum secret_file_rule {
	/* Only the owner and the mode of the file itself count. */
	SECRET_FILE_STRICT,
	/*
	 * The user has named the file.  It may also be a pipe, lie in a closed
	 * directory, or be mounted as the secret of a container.
	 */
	SECRET_FILE_GIVEN
};

/*
 * Returns -1 if the file is open to others than user, who may be root to accept
 * any owner.  The command that closes the file goes to fix, which has ERRMSG_MAX
 * bytes, or to the end of errmsg if fix is NULL.  A missing file is no fault.
 */
int secret_file_check(const char *path, uid_t user, enum secret_file_rule rule,
    char *errmsg, char *fix);

/* Does that for each secret's file that the configuration or a variable names. */
int secret_files_check(const struct conf *conf, uid_t user, char *errmsg,
    char *fix);

#endif
