/*
 * owner.h - the operating system user as whom a program runs.
 *
 * Root reads with the rights of a directory's owner, who could otherwise make root
 * open a device or a secret, with a link or a setting.
 */
#ifndef FAILOVERD_OWNER_H
#define FAILOVERD_OWNER_H

/*
 * These return the name and the home directory of the effective user, or else the
 * fallback.  The text is valid until the thread's next call of either.
 */
const char *owner_name(const char *fallback);
const char *owner_home(const char *fallback);

/* Returns true if the caller was root, and goes on as that owner. */
bool owner_assume(const char *directory);
/* If root owns state_dir, the directory of the default configuration counts. */
bool owner_assume_agent(const char *state_dir);
void owner_return(bool has_changed);

#endif
