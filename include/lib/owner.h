/*
 * owner.h - lets root read with the rights of a directory's owner, who could
 * otherwise make root open a device or a secret, with a link or a setting.
 */
#ifndef FAILOVERD_OWNER_H
#define FAILOVERD_OWNER_H

#include <stdbool.h>

/* Returns true if the caller was root, and goes on as that owner. */
bool owner_assume(const char *directory);
/* If root owns state_dir, the directory of the default configuration counts. */
bool owner_assume_agent(const char *state_dir);
void owner_return(bool has_changed);

#endif
