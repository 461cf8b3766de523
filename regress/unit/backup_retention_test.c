/*
 * backup_retention_test.c - tests the prediction of what the next full backup
 * deletes.
 */
/* NOLINTNEXTLINE(bugprone-suspicious-include) */
#include "../../src/bin/failover-backup/retention.c"

#include "tap.h"

#define NOW_S (1000 * DAY_S)

const char *mutant;

/* The full backups are monthly; backup A was taken before a stanza-upgrade. */
static const struct {
	const char *label, *type, *prior, *first_wal;
	int database, age_days;
} history[] = {
	{ "A", "full", "", "1", 1, 70 },
	{ "B", "full", "", "2", 2, 40 },
	{ "c", "diff", "B", "3", 2, 30 },
	{ "d", "incr", "c", "4", 2, 20 },
	{ "E", "full", "", "5", 2, 10 },
};

/*
 * "deleted" lists the labels of expired backups, then "ARCHIVE<BACKUP" for
 * expired WAL.
 */
static const struct {
	uint32_t keep_days;
	const char *options, *deleted, *warning;
} cases[] = {
	{ 0, "", "", "no retention" },
	{ 0, "retention-full=5", "", "every 30 days" },
	{ 0, "retention-full=4", " 15-2<B", "up to 120 days" },
	{ 0, "retention-full=3", "A 14-1< 15-2<B", "only 21" },
	{ 0, "retention-full=1", "ABcdE 14-1< 15-2<", "only 7" },
	{ 0, "retention-full=1\nexpire-auto=n", "", "nothing is ever" },
	{ 0, "retention-full=5\nretention-full-type=time", "ABcd 14-1< 15-2<E",
	    "[]" },
	{ 14, "retention-full=1", "A 14-1< 15-2<B", "[]" },
	{ 0, "retention-full=3\nretention-archive=4", "A", "never deleted" },
	{ 60, "", " 15-2<B", "[]" },
	{ 90, "", "", "[]" },
	{ 90, "retention-diff=3", "", "[]" },
	{ 90, "retention-diff=2", "cd", "[]" },
	{ 90, "retention-archive=2", " 15-2<E", "last 2 full backups" },
	{ 90, "retention-archive=3\nretention-archive-type=incr", " 15-2<d",
	    "or incremental" },
	{ 90, "retention-diff=3\nretention-archive-type=diff", " 15-2<c",
	    "last 3" },
};

static json_t *
make_stanza(void)
{
	json_t *backups = json_array();

	for (size_t i = 0; i < sizeof(history) / sizeof(history[0]); i++)
		json_array_append_new(backups,
		    json_pack("{s:s,s:s,s:s,s:{s:s},s:{s:i},s:{s:I}}", "label",
			history[i].label, "type", history[i].type, "prior",
			history[i].prior, "archive", "start",
			history[i].first_wal, "database", "id",
			history[i].database, "timestamp", "stop",
			NOW_S - history[i].age_days * DAY_S));
	return json_pack(
	    "{s:o,s:[{s:i},{s:i}],"
	    "s:[{s:s,s:s,s:{s:i}},{s:s,s:s,s:{s:i}}]}",
	    "backup", backups, "db", "id", 1, "id", 2, "archive", "id", "14-1",
	    "min", "1", "database", "id", 1, "id", "15-2", "min", "1",
	    "database", "id", 2);
}

static void
summarize(const json_t *found, char *text, size_t size)
{
	const json_t *one;
	size_t i, len = 0;

	text[0] = '\0';
	json_array_foreach(json_object_get(found, "expiring"), i, one)
		len += (size_t)snprintf(text + len, size - len, "%s",
		    json_string_value(one));
	json_array_foreach(json_object_get(found, "expiring_wal"), i, one)
		len += (size_t)snprintf(text + len, size - len, " %s<%s",
		    json_text(one, "archive"), json_text(one, "before_backup"));
}

int
main(void)
{
	static struct repository_spec spec = { .full.days = 1 };
	json_t *stanza = make_stanza();

	mutant = getenv("MUTANT");
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		char deleted[128], *warnings;
		json_t *found;

		spec.keep_days = cases[i].keep_days;
		snprintf(spec.options, sizeof(spec.options), "%s",
		    cases[i].options);
		found = retention_predict(&spec, stanza, NOW_S);
		summarize(found, deleted, sizeof(deleted));
		is_text(deleted, cases[i].deleted, "what is deleted");
		warnings = json_dumps(json_object_get(found, "warnings"), 0);
		ok(strstr(warnings, cases[i].warning) != NULL,
		    "... with the warning \"%s\"", cases[i].warning);
		free(warnings);
		json_decref(found);
	}
	json_decref(stanza);
	return done_testing();
}
