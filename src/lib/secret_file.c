/*
 * secret_file.c - judges whether other users can read or replace a secret's file.
 *
 * It only looks.  Whether a fault stops the program is up to the caller.
 */
#include "lib/secret_file.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>

#include "core/shorten.h"
#include "core/texts.h"
#include "lib/fail.h"
#include "lib/secret.h"

static bool
is_trusted(uid_t owner, uid_t user)
{
	return owner == 0 || owner == user || user == 0;
}

/*
 * The secrets of a container have mode 0444 or 0644 and any owner.  Docker and
 * Podman put them in /run/secrets, or mount each file by itself.  Kubernetes
 * mounts a read-only tmpfs, and so does systemd with all of /run, which does not
 * count.
 */
static bool
is_mounted_secret(const char *real, const struct stat *st)
{
	struct statx more;
	struct statfs fs;
	struct stat run;

	if (text_starts(real, "/run/secrets/") ||
	    (statx(AT_FDCWD, real, 0, 0, &more) == 0 &&
		(more.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0))
		return true;
	return statfs(real, &fs) == 0 && fs.f_type == TMPFS_MAGIC &&
	    (fs.f_flags & ST_RDONLY) != 0 &&
	    (stat("/run", &run) != 0 || run.st_dev != st->st_dev);
}

static bool
is_out_of_reach(const char *path, const struct stat *st, uid_t user)
{
	char *real = realpath(path, NULL), *slash;
	bool is_closed = real != NULL && (st->st_mode & S_IWOTH) == 0 &&
	    is_mounted_secret(real, st);
	struct stat above;

	while (!is_closed && real != NULL &&
	    (slash = strrchr(real, '/')) != real) {
		*slash = '\0';
		is_closed = stat(real, &above) == 0 &&
		    is_trusted(above.st_uid, user) &&
		    (above.st_mode & (S_IXGRP | S_IXOTH)) == 0;
	}
	free(real);
	return is_closed;
}

int
secret_file_check(const char *path, uid_t user, enum secret_file_rule rule,
    char *errmsg, char *fix)
{
	char command[ERRMSG_MAX] = "";
	struct stat st;

	if (stat(path, &st) != 0 ||
	    (is_trusted(st.st_uid, user) &&
		(st.st_mode & (st.st_uid == 0 && user != 0 ? 027 : 077)) ==
		    0) ||
	    (rule == SECRET_FILE_GIVEN &&
		(!S_ISREG(st.st_mode) || is_out_of_reach(path, &st, user))))
		return 0;
	if (is_trusted(st.st_uid, user))
		fail(errmsg, "\"%s\" has mode %04o, so other users can %s it",
		    path, st.st_mode & 07777,
		    (st.st_mode & 044) != 0 ? "read" : "use");
	else
		fail(errmsg, "\"%s\" belongs to another user (uid %lu)", path,
		    (unsigned long)st.st_uid);
	if (user != 0 && st.st_uid != user)
		text_append(command, sizeof(command), "chown %lu \"%s\" && ",
		    (unsigned long)user, path);
	text_append(command, sizeof(command), "chmod go= \"%s\"", path);
	if (fix != NULL)
		shorten_copy(fix, ERRMSG_MAX, command);
	else
		text_append(errmsg, ERRMSG_MAX, ": run %s", command);
	return -1;
}

int
secret_files_check(const struct conf *conf, uid_t user, char *errmsg, char *fix)
{
	const char *const files[] = { conf->join_secret_file,
		conf->gateway_secret_file, conf->pool_secret_file,
		conf->backup_credentials_file, conf->backup_key_file,
		conf->passfile, secret_variable("POSTGRES_PASSWORD_FILE") };

	for (size_t i = 0; i < COUNT_OF(files); i++)
		if (secret_file_check(files[i], user, SECRET_FILE_GIVEN, errmsg,
			fix) != 0)
			return -1;
	return 0;
}
