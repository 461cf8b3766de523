/*
 * upgrade_files_test.c - the list of a new cluster's files, and the date on which
 * a major version ends.
 */
#include "core/end_of_life.h"
#include "tap.h"
#include "upgrade/upgrade_files.h"

#define DAY_S INT64_C(86400)

static void
test_lines(void)
{
	static const char *const invalid[] = { "x 0 base\n", "f 1 base/1",
		"f -1 base/1\n", "f 1 /etc/passwd\n", "f 1 base/../../x\n",
		"f 1 postgresql.conf\n", "f 9999999999 base/1\n", "f 1 \n" };
	const char *text = "d 0 base\nf 8192 base/5/1259\n";
	struct upgrade_file file;

	ok(upgrade_files_next(&text, &file) == 1 &&
		file.kind == UPGRADE_FILE_DIRECTORY,
	    "a directory is read");
	ok(upgrade_files_next(&text, &file) == 1 && file.size == 8192,
	    "a file is read with its size");
	is_text(file.path, "base/5/1259", "and with its path");
	is_int(upgrade_files_next(&text, &file), 0, "the list ends");
	for (size_t i = 0; i < sizeof(invalid) / sizeof(invalid[0]); i++) {
		text = invalid[i];
		ok(upgrade_files_next(&text, &file) == -1,
		    "invalid line %zu is refused", i);
	}
}

static void
test_old_paths(void)
{
	static const struct upgrade_marker marker = {
		.from = { .major = 13, .catalog_version = 202007201 },
	};
	char path[256];

	upgrade_files_old_path(&marker, "base/5", path, sizeof(path));
	is_text(path, "base/5", "a database keeps its directory");
	upgrade_files_old_path(&marker, "pg_tblspc/16400/PG_18_202506291/5",
	    path, sizeof(path));
	is_text(path, "pg_tblspc/16400/PG_13_202007201/5",
	    "a tablespace has one directory for each version");
}

/* The dates are those of PostgreSQL's versioning policy. */
static void
test_end_of_life(void)
{
	is_int(end_of_life_s(13), 1762992000, "13 ends on 2025-11-13");
	is_int(end_of_life_s(14), 1794441600, "14 ends on 2026-11-12");
	is_int(end_of_life_s(16), 1857340800, "16 ends on 2028-11-09");
	is_int(end_of_life_s(18), 1920844800, "18 ends on 2030-11-14");
	ok(!end_of_life_is_near(16, end_of_life_s(16) - 190 * DAY_S) &&
		end_of_life_is_near(16, end_of_life_s(16) - 180 * DAY_S),
	    "the end is near from six months before on");
}

int
main(void)
{
	test_lines();
	test_old_paths();
	test_end_of_life();
	return done_testing();
}
