/*
 * remove_data_test.c - tests that a data directory is emptied completely or not
 * at all.
 */
#include "postgres/postgres.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tap.h"

static char scratch[] = "/tmp/remove_data_test.XXXXXX";

static const char *
at(const char *name)
{
	static char path[2 * CONF_PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s", scratch, name);
	return path;
}

static void
make_data(void)
{
	FILE *file;

	mkdir(at("data"), 0700);
	mkdir(at("data/base"), 0700);
	mkdir(at("data/pg_wal"), 0700);
	file = fopen(at("data/PG_VERSION"), "w");
	ok(file != NULL && fputs("15\n", file) >= 0 && fclose(file) == 0,
	    "a data directory");
}

int
main(void)
{
	struct postgres pg = { .major = 15 };
	char errmsg[ERRMSG_MAX];

	if (mkdtemp(scratch) == NULL)
		return 1;
	snprintf(pg.data_dir, sizeof(pg.data_dir), "%s", at("data"));
	make_data();
	/* Only root can create a directory that belongs to another user. */
	if (geteuid() == 0) {
		mkdir(at("data/backup"), 0755);
		ok(chown(at("data/backup"), 65534, 65534) == 0,
		    "with somebody else's directory in it");
		is_int(postgres_remove_data(&pg, errmsg), -1, "is refused");
		ok(strstr(errmsg,
		       "/data/backup\" does not belong to PostgreSQL") != NULL,
		    "... by name: %s", errmsg);
		ok(access(at("data/PG_VERSION"), F_OK) == 0 &&
			access(at("data/base"), F_OK) == 0,
		    "nothing is removed");
		rmdir(at("data/backup"));
	}
	is_int(postgres_remove_data(&pg, errmsg), 0, "of this cluster alone");
	ok(postgres_is_empty(pg.data_dir), "it is emptied");
	rmdir(at("data"));
	rmdir(scratch);
	return done_testing();
}
