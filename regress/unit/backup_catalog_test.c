/*
 * backup_catalog_test.c - tests which databases of a stanza are taken for another
 * version of the cluster.
 *
 * The copy of such a database is checked before it is accepted, and a stanza that
 * ends with one is upgraded, unless it belongs to another cluster.
 */
/* NOLINTNEXTLINE(bugprone-suspicious-include) */
#include "../../src/bin/failover-backup/catalog.c"

#include "tap.h"

const char *mutant;

/* The last two digits of these system identifiers are their major version. */
enum {
	BEFORE = 113,
	ROLLED_BACK = 215,
	CURRENT = 315
};
enum {
	FOREIGN_BEFORE = 813,
	FOREIGN = 915
};

static const struct example {
	const char *name;
	int systems[5];
	int database;
	enum {
		SAME_VERSION,
		OTHER_VERSION,
		REFUSED
	} expected;
} examples[] = {
	{ "the cluster's database is no other version",
	    { BEFORE, ROLLED_BACK, BEFORE, CURRENT }, 0, SAME_VERSION },
	{ "... also before a rollback that was undone",
	    { BEFORE, CURRENT, BEFORE, CURRENT }, 2, SAME_VERSION },
	{ "the version before the upgrade is another", { BEFORE }, 0,
	    OTHER_VERSION },
	{ "... and so is an upgrade that was rolled back",
	    { BEFORE, ROLLED_BACK, BEFORE, CURRENT }, 2, OTHER_VERSION },
	{ "... also if the repository began with it", { ROLLED_BACK, CURRENT },
	    1, OTHER_VERSION },
	{ "... or has missed the rollback", { BEFORE, ROLLED_BACK }, 0,
	    OTHER_VERSION },
	{ "a repository that began after the upgrade is the cluster's",
	    { CURRENT }, 0, SAME_VERSION },
	{ "another cluster's stanza is refused", { FOREIGN }, 0, REFUSED },
	{ "... also if it is of another version", { FOREIGN_BEFORE }, 0,
	    REFUSED },
	{ "... or has several versions", { FOREIGN_BEFORE, FOREIGN }, 0,
	    REFUSED },
};

static void
check(struct backup_run *run, const struct example *example)
{
	struct catalog catalog = { .repo = { .run = run,
				       .database = example->database } };
	json_t *list = json_array(), *stanza = json_pack("{s:o}", "db", list);

	for (int i = 0; example->systems[i] != 0; i++)
		json_array_append_new(list,
		    json_pack("{s:i,s:i,s:o}", "id", i + 1, "system-id",
			example->systems[i], "version",
			json_sprintf("%d", example->systems[i] % 100)));
	ok(read_stanza(&catalog, stanza) == 0 && catalog.exists &&
		catalog.is_own == (example->expected != REFUSED) &&
		catalog_is_of_other_version(&catalog) ==
		    (example->expected != SAME_VERSION),
	    "%s", example->name);
	free(catalog.backups);
	json_decref(stanza);
}

int
main(void)
{
	static struct backup_run run;

	mutant = getenv("MUTANT");
	run.cluster = json_pack("{s:i,s:o,s:o}", "major", CURRENT % 100,
	    "system_identifier", json_sprintf("%d", CURRENT),
	    "previous_identifier", json_sprintf("%d", BEFORE));
	for (size_t i = 0; i < sizeof(examples) / sizeof(examples[0]); i++)
		check(&run, &examples[i]);
	return done_testing();
}
