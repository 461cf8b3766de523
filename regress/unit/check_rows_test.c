/*
 * check_rows_test.c - tests which rows of the check query are cached.
 */
#include "../../src/checks/check_rows.h"

#include <stdlib.h>
#include <string.h>

#include "tap.h"

static const char *const rows[] = {
	"setting",
	"fsync",
	"on",
	"slot",
	"failoverd_n2",
	"+0",
	"kept",
	"work_mem",
	"4MB",
	"archiver",
	"000000010000000000000007",
	"",
	"hba_error",
	"7",
	NULL,
	"role",
	"failoverd_replication",
	"scram",
};

int
main(void)
{
	static struct check_facts facts;
	struct check_kept kept = { 0 };

	check_rows_keep(&kept, 6, rows);
	check_rows_recall(&kept, &facts);
	is_text(facts.setting[SETTING_fsync], "on", "its settings");
	is_text(facts.role.value, "scram", "its roles");
	is_text(facts.hba_error.name, "7", "one without a value");
	is_int(facts.slot_count, 0, "slots are asked each time");
	is_int(facts.archiver.count, 0, "the archiver, too");
	check_rows_keep(&kept, 0, rows);
	memset(&facts, 0, sizeof(facts));
	is_int(kept.size, 0,
	    "an answer that must not be kept leaves nothing of the one before");
	check_rows_take(&facts, "length", "listen_addresses", "511");
	check_rows_take(&facts, "count", "slots of other programs", "64");
	is_text(facts.beyond_limit, "", "a limit may be reached");
	check_rows_take(&facts, "count", "slots of other programs", "65");
	check_rows_take(&facts, "count", "databases and tablespaces", "1025");
	ok(strstr(facts.beyond_limit, "64 of 65") != NULL &&
		strstr(facts.beyond_limit, "1024 of 1025") != NULL,
	    "each one that is exceeded is named");
	free(kept.text);
	return done_testing();
}
