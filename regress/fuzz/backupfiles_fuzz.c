/*
 * backupfiles_fuzz.c - fuzzes the parsers of the files that `backup setup`
 * reads: the credentials file and pgbackrest.conf.
 *
 * When a configuration is adopted, the report must state an outcome for every
 * option in it.
 */
#include "core/limits.h"
#include "fuzz.h"
#include "lib/json_text.h"
#include "lib/text_lines.h"
#include "pgbackrest/credentials_file.h"
#include "pgbackrest/pgbackrest_adopt.h"

static void
try_adoption(const json_t *lines)
{
	const struct pgbackrest_choice choice = { "", "", "/a" };
	json_t *spec = json_object(), *report = NULL;
	struct pgbackrest_conf conf;
	char errmsg[ERRMSG_MAX];

	pgbackrest_conf_init(&conf);
	if (pgbackrest_conf_parse(&conf, "file", lines, errmsg) == 0)
		report = pgbackrest_adopt(&conf, &choice, spec, errmsg);
	for (size_t i = 0; report != NULL && i < conf.count; i++)
		assert(json_text(json_array_get(json_object_get(report,
						    "options"),
				     i),
			   "outcome")[0] != '\0');
	pgbackrest_conf_free(&conf);
	json_decref(report);
	json_decref(spec);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char errmsg[ERRMSG_MAX];
	json_t *lines = text_lines_split("file",
	    size > 0 ? (const char *)data : "", size, errmsg);

	if (lines == NULL)
		return 0;
	json_decref(credentials_file_parse(lines, NULL, errmsg));
	json_decref(credentials_file_parse(lines, "work", errmsg));
	try_adoption(lines);
	json_decref(lines);
	return 0;
}
