/*
 * check_rows_test.c - tests which rows of the check query are cached.
 */
#include "../../src/health/check_rows.h"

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

	ok(!check_rows_recall(&kept, &facts), "nothing was kept");
	check_rows_keep(&kept, 6, rows);
	ok(check_rows_recall(&kept, &facts), "an answer is");
	is_text(facts.setting[SETTING_fsync], "on", "its settings");
	is_text(facts.role.value, "scram", "its roles");
	is_text(facts.hba_error.name, "7", "one without a value");
	is_int(facts.slot_count, 0, "slots are asked each time");
	is_int(facts.archiver.count, 0, "the archiver, too");
	check_rows_keep(&kept, 0, rows);
	memset(&facts, 0, sizeof(facts));
	ok(!check_rows_recall(&kept, &facts) && facts.role.count == 0,
	    "an answer that must not be kept leaves nothing of the one before");
	free(kept.text);
	return done_testing();
}
