/*
 * manifest.c - checks that a repository has the files of a backup.
 *
 * The format is that of pgBackRest's src/info/manifest.c.  No stored file is read.
 */
#include "manifest.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/texts.h"
#include "lib/allocate.h"
#include "lib/path.h"

#define FILES_SECTION "\n[target:file]\n"

/* A restore uses the copy if it cannot read the manifest. */
static char *
read_manifest(struct pgbackrest *repo, const char *label)
{
	for (int copy = 0; copy < 2; copy++) {
		char *text = pgbackrest_read_backup(repo,
		    PATH_FORMAT("%s/backup.manifest%s", label,
			copy ? ".copy" : ""));

		if (text != NULL && strstr(text, FILES_SECTION) != NULL &&
		    strstr(text, "\nbackrest-checksum=") != NULL)
			return text;
		free(text);
	}
	return NULL;
}

/* lists has the result of pgbackrest_list_backup() for each label so far. */
static int
check_file(struct pgbackrest *repo, json_t *lists, const char *label,
    const char *name, const json_t *file)
{
	static const char *const endings[] = { "", ".zst", ".gz", ".lz4",
		".bz2", ".pgbi" };
	const json_int_t bundle = json_number_of(file, "bni");
	/* "repo-size" is left out if it equals "size". */
	const char *size = json_object_get(file, "repo-size") != NULL ?
	    "repo-size" :
	    "size";
	const json_int_t end = json_number_of(file, "bno") +
	    json_number_of(file, size);
	const char *stored = bundle != 0 ?
	    PATH_FORMAT("bundle/%lld", (long long)bundle) :
	    name;
	const bool is_here = repo->place.kind == LOCATION_MOUNTED ||
	    (repo->place.kind == LOCATION_HOST &&
		strcmp(repo->place.host, repo->run->conf.node) == 0);
	const json_t *list, *found = NULL, *manifest;
	char path[PATH_BUFFER_SIZE];
	const char *fault;

	if (json_text(file, "reference")[0] != '\0')
		label = json_text(file, "reference");
	if (json_object_get(lists, label) == NULL &&
	    json_object_set_new(lists, label,
		pgbackrest_list_backup(repo, label)) != 0)
		return -1;
	list = json_object_get(lists, label);
	for (size_t i = 0; found == NULL && i < COUNT_OF(endings); i++) {
		path_format(path, "%s%s", stored, endings[i]);
		found = json_object_get(list, path);
	}
	manifest = json_object_get(list, "backup.manifest");
	if (json_number_of(found, "size") < end)
		fault = "is missing or cut short";
	/* The manifest is written last, and nothing changes afterwards. */
	else if (manifest != NULL &&
	    json_number_of(found, "time") >
		json_number_of(manifest, "time") + 1)
		fault = "has been changed";
	/* Only the host that has the directory can test its modes. */
	else if (is_here &&
	    access(PATH_FORMAT("%s/backup/%s/%s/%s", repo->place.path,
		       repo->spec.stanza, label, path),
		R_OK) != 0 &&
	    errno == EACCES)
		fault = "is unreadable";
	else
		return 0;
	fail(repo->run->errmsg, "file %s of backup %s %s", stored, label,
	    fault);
	return 1;
}

int
manifest_check(struct pgbackrest *repo, const char *label)
{
	char *text = read_manifest(repo, label), *line, *value;
	char *rest = text != NULL ?
	    strstr(text, FILES_SECTION) + strlen(FILES_SECTION) :
	    NULL;
	json_t *lists = json_object(), *file;
	int result = 0;

	while (result == 0 && (line = strsep(&rest, "\n")) != NULL &&
	    (value = strstr(line, "={")) != NULL &&
	    (file = json_loads(value + 1, 0, NULL)) != NULL) {
		*value = '\0';
		if (json_number_of(file, "size") > 0)
			result = check_file(repo, lists, label, line, file);
		json_decref(file);
	}
	/* An empty line ends the section. */
	if (result == 0 && (line == NULL || line[0] != '\0')) {
		fail(repo->run->errmsg,
		    "the manifest of backup %s is missing or damaged", label);
		result = 1;
	}
	json_decref(lists);
	free(text);
	return result;
}

bool
manifest_has_checksums(struct pgbackrest *repo, const char *label)
{
	SCOPED_FREE char *text = read_manifest(repo, label);

	return text != NULL &&
	    strstr(text, "\noption-checksum-page=true\n") != NULL;
}
