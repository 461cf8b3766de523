/*
 * authorized.h - what sshd lets in on this host, after a rotate ssh-key.
 */
#ifndef FAILOVERD_AUTHORIZED_H
#define FAILOVERD_AUTHORIZED_H

/*
 * In an authorized_keys file: new_key wherever old_key stands, with the
 * options and the comment that are there.  Both are public keys as ssh-keygen
 * writes them.  1 when it stood there, 0 when not or there is no such file, -1
 * with errmsg.
 */
int	authorized_replace(const char *file, const char *old_key,
	    const char *new_key, char *errmsg);

/*
 * Removes every line that equals our_line.  *left is the number of the first
 * other line that has the key, or 0.  Returns 1 if a line was removed, 0 if not,
 * or a negative number with errmsg.
 */
int	authorized_remove(const char *file, const char *our_line,
	    const char *public_key, unsigned *left, char *errmsg);

#endif
