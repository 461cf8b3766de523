/*
 * postgres_restored.c - locates and removes a restored copy of the database.
 *
 * A directory must never be removed unless a marker names it.
 */
#include "postgres/postgres_restored.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/allocate.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/marker.h"
#include "lib/text_buffer.h"
#include "postgres/wal_reader.h"

int
restored_init(const struct postgres *pg, const char *dir, uint32_t timeline,
    struct restored *copy, char *errmsg)
{
	copy->timeline = timeline;
	copy->pg = *pg;
	snprintf(copy->dir, sizeof(copy->dir), "%s", dir);
	return path_store(copy->pg.data_dir, dir, "data", errmsg);
}

int
restored_mark(const struct restored *copy, const char *marker, char *errmsg)
{
	return marker_write(copy->pg.state_dir, marker,
	    PATH_FORMAT("%" PRIu32 " %s\n", copy->timeline, copy->dir), errmsg);
}

int
restored_find(const struct postgres *pg, const char *marker,
    struct restored *copy, char *errmsg)
{
	char text[CONF_PATH_MAX + 16], *dir;
	unsigned long timeline;
	const int result = marker_read(pg->state_dir, marker, text,
	    sizeof(text), errmsg);

	if (result != 0)
		return result == FILE_MISSING ? 0 : -1;
	text[strcspn(text, "\n")] = '\0';
	timeline = strtoul(text, &dir, 10);
	if (dir[0] != ' ' || dir[1] != '/' || dir[2] == '\0')
		return fail(errmsg,
		    "marker file \"%s\" does not contain a directory name",
		    MARKER_PATH(pg->state_dir, marker));
	return restored_init(pg, dir + 1, (uint32_t)timeline, copy, errmsg) ==
		0 ?
	    1 :
	    -1;
}

int
restored_discard(const struct postgres *pg, const char *marker, char *errmsg)
{
	struct restored copy;
	pid_t pid = 0;
	const int found = restored_find(pg, marker, &copy, errmsg);

	if (found == 0)
		file_remove_unfinished(MARKER_PATH(pg->state_dir, marker));
	if (found != 1)
		return found;
	/* The copy is discarded, so stop its server without a checkpoint. */
	if (postgres_is_running(&copy.pg, &pid) && pid > 1)
		(void)kill(pid, SIGQUIT);
	if ((postgres_stop_alone(&copy.pg, POSTGRES_ALONE_MS, errmsg) != 0 &&
		postgres_is_running(&copy.pg, NULL)) ||
	    directory_clear(copy.dir, MATCH_CONTENTS, errmsg) != 0)
		return -1;
	/*
	 * The removal is synced before the marker is removed.  Otherwise a power
	 * cut could bring the directory back, and nothing would remove it.
	 */
	if (rmdir(copy.dir) == 0 && file_sync_parent(copy.dir, errmsg) != 0)
		return -1;
	return marker_remove(pg->state_dir, marker, errmsg);
}

int
restored_note_history(const struct restored *copy,
    const struct lineage_restore *turn, char *errmsg)
{
	const char *path = HISTORY_PATH(copy->pg.data_dir, copy->timeline);
	char mark[LINEAGE_MARK_MAX];
	SCOPED_FREE char *text = NULL;
	struct text_buffer out = { 0 };

	if (file_load(path, &text, errmsg) != 0)
		return -1;
	if (strstr(text, lineage_mark(turn, mark)) != NULL)
		return 0;
	text_add(&out, "%s%s", text, mark);
	return text_finish_file(&out, path, FILE_SYNC_ALL, errmsg);
}

/* replorigin_checkpoint has 16 bytes for each origin, plus 8 (see origin.c). */
unsigned long
restored_count_origins(const struct postgres *pg)
{
	struct stat st;

	return stat(PATH_JOIN(pg->data_dir, "pg_logical/replorigin_checkpoint"),
		   &st) == 0 ?
	    (unsigned long)st.st_size / 16 :
	    0;
}
