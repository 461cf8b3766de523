/*
 * postgres_file_test.c - tests the settings in postgresql.conf after the file
 * was copied from a node that uses different paths.
 */
#include "host/postgres_setting.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "tap.h"

static char scratch[] = "/tmp/postgres_file_test.XXXXXX";

static const char *
at(const char *name)
{
	static char paths[2][128];
	static unsigned turn;
	char *path = paths[turn++ % 2];

	snprintf(path, sizeof(paths[0]), "%s/%s", scratch, name);
	return path;
}

static void
put(const char *name, const char *text)
{
	FILE *file = fopen(at(name), "w");

	if (file == NULL || fputs(text, file) < 0 || fclose(file) != 0) {
		printf("Bail out! could not write %s\n", name);
		exit(1);
	}
}

int
main(void)
{
	char value[128];

	if (mkdtemp(scratch) == NULL)
		return 1;
	put("users.conf", "hba_file = '/users'\n");
	put("n2.conf", "hba_file = '/of/n2'\n");
	put("postgresql.conf",
	    "include 'users.conf'\n"
	    "include 'n2.conf'\t" POSTGRES_INCLUDE_MARK "\n");
	ok(postgres_find_setting(at("postgresql.conf"), "hba_file",
	       at("n1.conf"), value, sizeof(value)),
	    "the user has set it");
	is_text(value, "/users",
	    "what the other node's failoverd wrote is no word of the user's");
	ok(postgres_find_setting(at("postgresql.conf"), "hba_file", NULL, value,
	       sizeof(value)),
	    "what PostgreSQL would read");
	is_text(value, "/of/n2", "is the last line");
	unlink(at("users.conf"));
	unlink(at("n2.conf"));
	unlink(at("postgresql.conf"));
	rmdir(scratch);
	return done_testing();
}
