/*
 * own_files_test.c - an abandoned cluster takes only its own files with it.
 */
/* NOLINTNEXTLINE(bugprone-suspicious-include) */
#include "../../src/membership/own_files.c"

#include <stdlib.h>

#include "tap.h"

const char *mutant;

static const char *const agents[] = { "state.17", "state.18.tmp",
	"pg_hba.conf.origins", "secrets/ssh_key.pub.next",
	"secrets/repository-00ff00ff00ff00ff", "markers/forming" };
static const char *const users[] = { "notes.txt", "known_hosts",
	"pgbouncer.ini", "failoverd.log", "state.17.saved",
	"secrets/backup.key", "secrets/old/ca.key", "tls/server.key",
	"markers/mine" };

static void
make_file(const char *path)
{
	char errmsg[ERRMSG_MAX];

	if (directory_make_all(PATH_PARENT(path), 0700, errmsg) != 0 ||
	    file_replace_unsynced(path, "x", 0600, errmsg) != 0)
		abort();
}

int
main(void)
{
	static struct conf conf = { .state_dir = "/tmp/own_files_test.XXXXXX" };
	const char *dir = mkdtemp(conf.state_dir);
	char errmsg[ERRMSG_MAX];

	mutant = getenv("MUTANT");
	if (dir == NULL ||
	    path_store(conf.backup_key_file, dir, "link", errmsg) != 0 ||
	    symlink("markers/mine", conf.backup_key_file) != 0)
		return 1;
	for (size_t i = 0; i < COUNT_OF(agents); i++)
		make_file(PATH_JOIN(dir, agents[i]));
	for (size_t i = 0; i < COUNT_OF(users); i++)
		make_file(PATH_JOIN(dir, users[i]));
	make_file(PATH_JOIN(dir, "tls/node.crt"));
	ok(own_files_remove(&conf, OWN_STATE | OWN_SECRETS, errmsg) == 0 &&
		entry_exists(dir, "tls/node.crt"),
	    "the certificates of an external CA can be spared");
	ok(own_files_remove(&conf, OWN_CERTIFICATES, errmsg) == 0 &&
		!entry_exists(dir, "tls/node.crt"),
	    "the cluster's own are removed");
	for (size_t i = 0; i < COUNT_OF(agents); i++)
		ok(!entry_exists(dir, agents[i]), "%s is removed", agents[i]);
	for (size_t i = 0; i < COUNT_OF(users); i++)
		ok(entry_exists(dir, users[i]), "%s stays", users[i]);
	make_file(PATH_JOIN(dir, "state.19"));
	if (entry_remove(PATH_JOIN(dir, "tls"), NULL) != 0 ||
	    symlink("tls", PATH_JOIN(dir, "tls")) != 0)
		return 1;
	ok(own_files_remove(&conf, OWN_CERTIFICATES | OWN_STATE, errmsg) == 0 &&
		!entry_exists(dir, "state.19"),
	    "an unreadable directory does not put the removal off");
	(void)entry_remove(dir, NULL);
	ok(own_files_include("events") && own_files_include("secrets") &&
		own_files_include("control.sock"),
	    "undoing a clone removes the agent's files");
	ok(!own_files_include("notes.txt") &&
		!own_files_include("postgresql.auto.conf.before-failoverd"),
	    "... but not the user's, nor the saved original of one");
	return done_testing();
}
