/*
 * directories_test.c - tests the owner and mode checks of state_dir and
 * run_dir.
 */
#include "host/directories.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/limits.h"
#include "tap.h"

static char dir[] = "/tmp/directoriesXXXXXX";
static char errmsg[ERRMSG_MAX];
static struct conf conf;

static const char *
at(const char *name)
{
	static char path[CONF_PATH_MAX + 64];

	snprintf(path, sizeof(path), "%s/%s", conf.state_dir, name);
	return path;
}

static void
refused(uid_t user, bool make, const char *text)
{
	is_int(directories_check(&conf, user, make, errmsg), -1, text);
	ok(strstr(errmsg, text) != NULL, "said: %s", errmsg);
}

static void
test_missing(void)
{
	struct stat st;

	is_int(directories_check(&conf, geteuid(), false, errmsg), 0,
	    "what is missing can be made later");
	is_int(access(conf.state_dir, F_OK), -1, "and is not made by looking");
	is_int(directories_check(&conf, geteuid(), true, errmsg), 0, "made");
	is_int(stat(conf.state_dir, &st) == 0 ? st.st_mode & 07777 : 0, 0700,
	    "for nobody else");
	is_int(access(conf.run_dir, F_OK), 0, "the other one too");
}

static void
test_owner_and_mode(void)
{
	const uid_t other = geteuid() + 1;

	refused(other, false, "belongs to");
	refused(other, false, "run chown -R");
	ok(strstr(errmsg, "chmod") == NULL, "and no mode is blamed");
	is_int(chmod(conf.state_dir, 0750), 0, "a group reads");
	refused(geteuid(), false, "run chmod 700");
	ok(strstr(errmsg, "chown") == NULL, "and no owner is blamed");
	is_int(chmod(conf.state_dir, 0700), 0, "no more");
	is_int(chmod(conf.run_dir, 0775), 0, "a group writes");
	refused(geteuid(), false, "run chmod go-w");
	is_int(chmod(conf.run_dir, 0755), 0, "no more");
}

static void
test_secrets(void)
{
	int fd;

	is_int(mkdir(at("secrets"), 0700), 0, "a directory of secrets");
	fd = open(at("secrets/ca.key"), O_CREAT | O_WRONLY, 0600);
	ok(fd >= 0 && close(fd) == 0, "a key");
	is_int(directories_check(&conf, geteuid(), false, errmsg), 0, "kept");
	is_int(chmod(at("secrets/ca.key"), 0640), 0, "a group reads");
	refused(geteuid(), false, "run chmod go=");
	unlink(at("secrets/ca.key"));
	rmdir(at("secrets"));
}

static void
test_user(void)
{
	snprintf(conf.data_dir, sizeof(conf.data_dir), "%s/none", dir);
	is_int(directories_user(&conf), geteuid() == 0 ? (uid_t)-1 : geteuid(),
	    "without data: who asks, but never root");
	snprintf(conf.data_dir, sizeof(conf.data_dir), "%s", dir);
	if (geteuid() != 0) {
		is_int(directories_user(&conf), geteuid(), "the owner");
		return;
	}
	is_int(chown(dir, 12345, 12345), 0, "data of somebody's");
	is_int(directories_user(&conf), 12345, "the owner of the data");
	refused((uid_t)-1, false, "belongs to root");
	refused(12345, false, "chown -R 12345:");
}

int
main(void)
{
	if (!ok(mkdtemp(dir) != NULL, "scratch directory"))
		return done_testing();
	conf_init(&conf);
	snprintf(conf.state_dir, sizeof(conf.state_dir), "%s/state", dir);
	snprintf(conf.run_dir, sizeof(conf.run_dir), "%s/run", dir);
	test_missing();
	test_owner_and_mode();
	test_secrets();
	test_user();
	rmdir(conf.state_dir);
	rmdir(conf.run_dir);
	snprintf(conf.state_dir, sizeof(conf.state_dir), "%s/a/b", dir);
	refused(geteuid(), true, "run install -d -o");
	rmdir(dir);
	return done_testing();
}
