/*
 * owner.c - the operating system user as whom a program runs.
 */
#include "lib/owner.h"

#include <grp.h>
#include <pwd.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/conf.h"
#include "lib/path.h"

static const struct passwd *
own_entry(void)
{
	static thread_local struct passwd entry;
	static thread_local char texts[16384];
	struct passwd *found = NULL;

	(void)getpwuid_r(geteuid(), &entry, texts, sizeof(texts), &found);
	return found;
}

const char *
owner_name(const char *fallback)
{
	const struct passwd *user = own_entry();

	return user != NULL ? user->pw_name : fallback;
}

const char *
owner_home(const char *fallback)
{
	const struct passwd *user = own_entry();

	return user != NULL && user->pw_dir != NULL ? user->pw_dir : fallback;
}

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
