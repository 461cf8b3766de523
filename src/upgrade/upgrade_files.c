/*
 * upgrade_files.c - parses the list of a new cluster's files.
 */
#include "upgrade/upgrade_files.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/texts.h"
#include "postgres/data_rule.h"

#define TABLESPACES "pg_tblspc/"
#define PATH_CHARACTERS                                                        \
	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./-"

int
upgrade_files_next(const char **text, struct upgrade_file *file)
{
	static const struct data_rule rule;
	const char *line = *text;
	char *end;
	size_t len;

	if (line[0] == '\0')
		return 0;
	if (strchr("dtlf", line[0]) == NULL || line[1] != ' ' ||
	    line[2] < '0' || line[2] > '9')
		return -1;
	file->kind = (enum upgrade_file_kind)line[0];
	file->size = strtoull(line + 2, &end, 10);
	if (*end++ != ' ' || file->size > INT32_MAX)
		return -1;
	len = strspn(end, PATH_CHARACTERS);
	if (end[len] != '\n' || len >= sizeof(file->path))
		return -1;
	memcpy(file->path, end, len);
	file->path[len] = '\0';
	*text = end + len + 1;
	return strstr(file->path, "..") == NULL &&
		data_rule_is_database(&rule, file->path) ?
	    1 :
	    -1;
}

/* Only the name of the version's directory in a tablespace differs. */
void
upgrade_files_old_path(const struct upgrade_marker *marker, const char *path,
    char *old_path, size_t size)
{
	const char *version = strstr(path, "/PG_");

	if (!text_starts(path, TABLESPACES) || version == NULL)
		snprintf(old_path, size, "%s", path);
	else
		snprintf(old_path, size, "%.*s/PG_%" PRIu32 "_%" PRIu32 "%s",
		    (int)(version - path), path, marker->from.major,
		    marker->from.catalog_version,
		    version + 1 + strcspn(version + 1, "/"));
}
