/*
 * start_argv_test.c - tests that a standby's command line raises some settings
 * to the primary's values, even if ALTER SYSTEM has set them lower.
 */
#include "postgres/postgres.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tap.h"

static char scratch[] = "/tmp/start_argv_test.XXXXXX";

static void
put(const char *path, const char *text)
{
	FILE *file = fopen(path, "w");

	if (file == NULL || fputs(text, file) < 0 || fclose(file) != 0) {
		printf("Bail out! could not write %s\n", path);
		exit(1);
	}
}

/* Returns the arguments after "hba_file=...", each followed by a blank. */
static const char *
floors(const struct postgres *pg)
{
	static char text[1024];
	struct arguments argv;
	char errmsg[ERRMSG_MAX];
	size_t len = 0;
	unsigned i;

	text[0] = '\0';
	if (postgres_start_argv(pg, &argv, errmsg) != 0)
		return errmsg[0] != '\0' ? "failed" : "";
	for (i = 7; argv.argv[i] != NULL; i++)
		len += (size_t)snprintf(text + len, sizeof(text) - len, "%s ",
		    argv.argv[i]);
	return text;
}

int
main(void)
{
	struct postgres pg = { .major = 15 };
	char auto_conf[CONF_PATH_MAX + 32];

	if (mkdtemp(scratch) == NULL)
		return 1;
	snprintf(pg.data_dir, sizeof(pg.data_dir), "%s", scratch);
	snprintf(pg.owned_file, sizeof(pg.owned_file), "%s/owned.conf",
	    scratch);
	snprintf(auto_conf, sizeof(auto_conf), "%s/postgresql.auto.conf",
	    scratch);
	is_text(floors(&pg), "", "no files, no arguments");
	put(pg.owned_file,
	    "max_connections = 100\nmax_worker_processes = 8\n"
	    "max_locks_per_transaction = 64\n");
	is_text(floors(&pg), "", "the files are enough");
	put(auto_conf,
	    "max_connections = '60'\nmax_worker_processes = '9'\n"
	    "max_wal_senders = '5'\nMAX_LOCKS_PER_TRANSACTION = 63\n");
	is_text(floors(&pg),
	    "-c max_connections=100 "
	    "-c max_locks_per_transaction=64 ",
	    "less would keep it from starting");
	put(pg.owned_file, "port = 5432\n");
	is_text(floors(&pg), "", "its primary has less by now");
	unlink(pg.owned_file);
	unlink(auto_conf);
	rmdir(scratch);
	return done_testing();
}
