/*
 * tablespace_disks_test.c - which tablespaces keep a server from running.  The
 * directories are real.
 */
#include "postgres/tablespace_disks.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/shorten.h"
#include "lib/fail.h"
#include "postgres/postgres.h"
#include "postgres/tablespaces.h"
#include "tap.h"

#ifdef MUTANTS
const char *mutant;
#endif

#define VERSION "disk/PG_15_202209061"

static struct postgres pg = { .major = 15 };
static struct data_catalog catalog;
static char errmsg[ERRMSG_MAX];

static void
put(const char *name, const char *text)
{
	const char *path = PATH_JOIN(pg.data_dir, name);

	if (directory_make_all(PATH_PARENT(path), 0700, errmsg) != 0 ||
	    file_write_text(path, text, errmsg) != 0)
		abort();
}

static void
drop(const char *name)
{
	if (entry_remove(PATH_JOIN(pg.data_dir, name), errmsg) != 0)
		abort();
}

/* Has the tablespace's link lead to that directory. */
static void
mount_at(const char *directory)
{
	drop("pg_tblspc/16384");
	if (symlink(directory, PATH_JOIN(pg.data_dir, "pg_tblspc/16384")) != 0)
		abort();
}

static void
watch(const char *entries)
{
	data_catalog_parse(&catalog, entries, monotime_from_ms(1));
	if (tablespace_disks_watch(&pg, &catalog, errmsg) != 0)
		abort();
}

static bool
may_run(void)
{
	return tablespace_disks_check(&pg, errmsg) == 0;
}

static void
test_empty(void)
{
	ok(!may_run(), "a tablespace that was never seen is needed");
	ok(strstr(errmsg, "\"../disk\"") != NULL, "... and is named");
	put("postgresql.auto.conf", "temp_tablespaces = 'other'\n");
	ok(may_run(), "... unless it may be a temporary one");

	put(VERSION "/pgsql_tmp/pgsql_tmp1.0", "");
	put(VERSION "/5/t3_16390", "");
	watch("16384/0");
	ok(may_run(), "a mounted tablespace is fine");
	drop(VERSION);
	ok(!may_run(), "one that the catalog has listed is needed");

	put(VERSION "/5/t3_16390", "");
	watch("");
	drop(VERSION);
	ok(may_run(), "one with only temporary files is not");

	put(VERSION "/5/16385", "");
	watch("");
	drop(VERSION);
	watch("");
	ok(!may_run(), "... but it is if it also had a table");
}

static void
test_replaced(void)
{
	put(VERSION "/5/16385", "");
	put("standby.signal", "");
	put("postmaster.opts", "a start");
	mount_at("/proc");
	watch("16384/0");
	mount_at("../disk");
	put("postmaster.opts", "second start");
	watch("16384/0");
	ok(may_run(), "a tablespace may be moved while the server is stopped");

	mount_at("/proc");
	watch("16384/0");
	mount_at("../disk");
	ok(!may_run(), "a standby has run without the disk");
	put("postmaster.opts", "the third start");
	watch("16384/0");
	ok(!may_run(), "... which no start cures");
}

int
main(void)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	shorten_copy(pg.data_dir, sizeof(pg.data_dir),
	    "/var/tmp/tablespace_disks_test.XXXXXX");
	if (mkdtemp(pg.data_dir) == NULL)
		return 1;
	memcpy(pg.state_dir, pg.data_dir, sizeof(pg.state_dir));
	put("disk/other", "");
	put("pg_tblspc/other", "");
	ok(may_run(), "a server without tablespaces may run");
	mount_at("../disk");
	test_empty();
	test_replaced();
	(void)entry_remove(pg.data_dir, errmsg);
	return done_testing();
}
