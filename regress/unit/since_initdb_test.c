/*
 * since_initdb_test.c - tests the detection of data directories that are unused
 * since initdb.
 *
 * The test builds a directory like a fresh one, and mocks PostgreSQL's
 * programs.
 */
#include "postgres/since_initdb.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/limits.h"
#include "postgres/sql_session.h"
#include "tap.h"

static char dir[] = "/tmp/untouchedXXXXXX";
static char why[ERRMSG_MAX];
static const char *state = "shut down";
static const char *warning = "", *next_oid = "", *objects[2];
static unsigned asked;

static void
put(const char *name, const char *text, long at)
{
	const struct timespec times[2] = { { at, 0 }, { at, 0 } };
	char path[256];
	FILE *file;

	snprintf(path, sizeof(path), "%s/%s", dir, name);
	file = fopen(path, "w");
	if (file == NULL)
		exit(1);
	fputs(text, file);
	fclose(file);
	utimensat(AT_FDCWD, path, times, 0);
}

static void
make(const char *name)
{
	char path[256];

	snprintf(path, sizeof(path), "%s/%s", dir, name);
	mkdir(path, 0700);
}

static void
drop(const char *name)
{
	char path[256];

	snprintf(path, sizeof(path), "%s/%s", dir, name);
	(void)remove(path);
}

PGconn *
sql_connect(struct sql_target *target, char *errmsg)
{
	snprintf(errmsg, ERRMSG_MAX, "no answer from %s", target->database);
	return NULL;
}

int
sql_value(PGconn *conn, const char *sql, const char *parameter, char *value,
    size_t size, char *errmsg)
{
	(void)conn;
	(void)sql;
	(void)parameter;
	(void)errmsg;
	snprintf(value, size, "%s", asked < 2 ? objects[asked++] : "");
	return value[0] != '\0' ? 0 : -1;
}

static bool
look(void)
{
	char text[512];

	snprintf(text, sizeof(text),
	    "#!/bin/sh\necho \"%s\n"
	    "Database system identifier:  7\n"
	    "Database cluster state:      %s\n"
	    "Latest checkpoint's NextOID: %s\"\n",
	    warning, state, next_oid);
	put("pg_controldata", text, 900);
	snprintf(text, sizeof(text), "%s/pg_controldata", dir);
	chmod(text, 0700);
	asked = 0;
	why[0] = '\0';
	return is_unused_since_initdb(dir, dir, "postgres", why);
}

static void
test_stopped(void)
{
	next_oid = "13573";
	ok(look(), "as initdb left it: %s", why);
	next_oid = "16384";
	ok(look(), "started once");
	warning = "WARNING: Calculated CRC checksum does not match";
	ok(!look() && strstr(why, "damaged") != NULL,
	    "a damaged pg_control proves nothing: %s", why);
	warning = "";
	state = "in production";
	ok(!look(), "after a crash nobody knows: %s", why);
	state = "shut down";
	next_oid = "16385";
	ok(!look(), "something was made in it: %s", why);
	next_oid = "13573";
	ok(!has_tables_since_initdb(dir), "initdb's files are no tables");
	put("base/5/16390", "", 900);
	ok(has_tables_since_initdb(dir), "a table shows before a checkpoint");
	drop("base/5/16390");
	make("base/16401");
	ok(!look() && strstr(why, "database") != NULL, "a database: %s", why);
	drop("base/16401");
	put("base/5/13574", "", 900);
	ok(!look(), "a table that was made in single-user mode: %s", why);
	drop("base/5/13574");
	put("postgresql.auto.conf", "work_mem = '5MB'\n", 2000);
	ok(!look() && strstr(why, "postgresql.auto.conf") != NULL,
	    "a setting: %s", why);
	put("base/5/16390", "", 900);
	ok(!look() && strstr(why, "tables") != NULL, "tables come first: %s",
	    why);
	drop("base/5/16390");
	put("postgresql.auto.conf", "", 900);
	put("standby.signal", "", 900);
	ok(!look(), "a standby: %s", why);
	drop("standby.signal");
	make("pg_replslot/barman");
	ok(!look(), "a slot has no number: %s", why);
	drop("pg_replslot/barman");
	ok(look(), "and again untouched: %s", why);
}

static void
test_running(void)
{
	char text[128];

	snprintf(text, sizeof(text), "%d\n%s\n1\n5432\n/run/x\n\n",
	    (int)getpid(), dir);
	put("postmaster.pid", text, 2000);
	next_oid = "13573";
	objects[0] = objects[1] = "0";
	ok(look() && asked == 2, "both databases are asked: %s", why);
	objects[1] = "1";
	ok(!look(), "something in template1: %s", why);
	objects[0] = "3";
	ok(!look() && strstr(why, "3 user objects") != NULL, "said: %s", why);
	objects[0] = "";
	ok(!look(), "who does not answer may have anything: %s", why);
}

int
main(void)
{
	if (mkdtemp(dir) == NULL)
		return 1;
	ok(!look(), "an empty directory is none: %s", why);
	make("base");
	make("base/1");
	make("base/5");
	make("pg_replslot");
	put("base/1/PG_VERSION", "15\n", 1000);
	put("base/5/PG_VERSION", "15\n", 1001);
	put("postgresql.auto.conf", "", 900);
	put("postgresql.conf", "", 900);
	test_stopped();
	test_running();
	drop("postmaster.pid");
	drop("pg_controldata");
	drop("postgresql.conf");
	drop("postgresql.auto.conf");
	drop("base/1/PG_VERSION");
	drop("base/5/PG_VERSION");
	drop("base/1");
	drop("base/5");
	drop("base");
	drop("pg_replslot");
	drop("");
	return done_testing();
}
