/*
 * postgres_tablespaces.c - notes where the tablespaces and the WAL of the local
 * cluster are, for the day that its data directory has to be copied again.
 *
 * Must never change the data directory.
 */
#include "postgres/postgres.h"

#include <string.h>
#include <unistd.h>

#include "core/texts.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/marker.h"
#include "postgres/tablespaces.h"

/* A line for a link; whatever is no link is in the data directory. */
static int
add_link(const char *link, const char *name, char text[PLACES_SIZE],
    char *errmsg)
{
	char target[CONF_PATH_MAX];
	ssize_t n = readlink(link, target, sizeof(target));

	if (n <= 0 || target[0] != '/')
		return 0;
	if (n >= (ssize_t)sizeof(target) ||
	    !text_append(text, PLACES_SIZE, "%s %.*s\n", name, (int)n, target))
		return fail(errmsg, "the tablespace paths are too long to be "
		    "recorded");
	return 0;
}

static int
read_links(const struct postgres *pg, char text[PLACES_SIZE], char *errmsg)
{
	struct walk walk = directory_walk(pg->data_dir, MATCH_TABLESPACES,
	    errmsg);

	if (walk.result == 0)
		walk.result = add_link(PATH_JOIN(pg->data_dir, PLACES_WAL),
		    PLACES_WAL, text, errmsg);
	while (walk_next(&walk))
		walk.result = add_link(walk.path, walk.name, text, errmsg);
	return walk.result;
}

int
postgres_note_places(const struct postgres *pg, char *errmsg)
{
	char noted[PLACES_SIZE], text[PLACES_SIZE] = "";

	if (!entry_exists(pg->data_dir, "PG_VERSION"))
		return 0;
	if (read_links(pg, text, errmsg) != 0)
		return -1;
	if (text[0] == '\0')
		return marker_remove(pg->state_dir, MARKER_TABLESPACES, errmsg);
	if (marker_read(pg->state_dir, MARKER_TABLESPACES, noted, sizeof(noted),
		errmsg) < 0)
		return -1;
	if (strcmp(noted, text) == 0)
		return 0;
	return marker_write(pg->state_dir, MARKER_TABLESPACES, text, errmsg);
}
