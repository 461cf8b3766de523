/*
 * owner.c - lets root read with the rights of a directory's owner.
 */
#include "lib/owner.h"

#include <grp.h>
#include <pwd.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/conf.h"
#include "lib/path.h"

bool
owner_assume(const char *directory)
{
	const struct passwd *user;
	struct stat st;

	if (geteuid() != 0 || stat(directory, &st) != 0 || st.st_uid == 0)
		return false;
	user = getpwuid(st.st_uid);
	/* These fail only in a container that has denied root the right. */
	(void)(user != NULL ? initgroups(user->pw_name, user->pw_gid) :
			      setgroups(0, NULL));
	return setegid(user != NULL ? user->pw_gid : st.st_gid) == 0 &&
	    seteuid(st.st_uid) == 0;
}

bool
owner_assume_agent(const char *state_dir)
{
	return owner_assume(state_dir) ||
	    owner_assume(PATH_PARENT(conf_default_path(NULL)));
}

void
owner_return(bool has_changed)
{
	if (has_changed && (seteuid(0) != 0 || setegid(getgid()) != 0))
		abort();
}
