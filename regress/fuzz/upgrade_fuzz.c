/*
 * upgrade_fuzz.c - fuzzes the parsers for the list of a new cluster's files, and
 * for the request to failover-upgrade.
 *
 * No accepted path may lead out of the data directory.
 */
#include <string.h>

#include "fuzz.h"
#include "upgrade/upgrade_files.h"
#include "upgrade/upgrade_request.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct upgrade_marker marker = { .from.major = 15 };
	static struct upgrade_request request;
	static struct conf conf;
	char *text = calloc(1, size + 1), errmsg[ERRMSG_MAX], old_path[300];
	struct upgrade_file file;
	json_t *object;

	if (text == NULL)
		return 0;
	memcpy(text, data, size);
	for (const char *rest = text; upgrade_files_next(&rest, &file) > 0;) {
		upgrade_files_old_path(&marker, file.path, old_path,
		    sizeof(old_path));
		assert(old_path[0] != '/' && strstr(old_path, "..") == NULL);
	}
	object = json_loads(text, 0, NULL);
	(void)upgrade_request_read(object, &request, &conf, errmsg);
	json_decref(object);
	free(text);
	return 0;
}
