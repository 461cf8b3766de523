/*
 * postgres_restored.h - manages a restored copy of the database next to this
 * node's own data directory.
 *
 * The copy's directory contains data/, tablespaces/, and the configuration and
 * log of its server.  A marker in STATE_DIR/markers names the directory from
 * before its creation until after its removal, and no other directory is ever
 * removed.  All functions block, and return -1 with errmsg on failure.
 */
#ifndef FAILOVERD_POSTGRES_RESTORED_H
#define FAILOVERD_POSTGRES_RESTORED_H

#include "postgres/lineage.h"
#include "postgres/postgres.h"

/* port number in the name of the restored copy's socket in RUN_DIR/backup */
#define RESTORED_PORT "15432"
/* The copy can connect to other servers once this file defines this service. */
#define RESTORED_SERVICE_FILE "allow-connections"
#define RESTORED_SERVICE      "copy"

struct restored {
	uint32_t timeline;
	char dir[CONF_PATH_MAX];
	struct postgres pg; /* the node's paths, with the copy's data_dir */
};

int restored_init(const struct postgres *pg, const char *dir, uint32_t timeline,
    struct restored *copy, char *errmsg);
int restored_mark(const struct restored *copy, const char *marker,
    char *errmsg);
/* Finds the copy that a marker names.  Returns 1, 0 if there is none, or -1. */
int restored_find(const struct postgres *pg, const char *marker,
    struct restored *copy, char *errmsg);
/*
 * Stops the copy's server and removes the copy.  Succeeds if there is no copy.
 */
int restored_discard(const struct postgres *pg, const char *marker,
    char *errmsg);

/*
 * Returns the number of replication origins in a data directory.  PostgreSQL
 * does not start unless its settings allow for all of them, and a restored
 * database may have more origins than the configuration allows.
 */
unsigned long restored_count_origins(const struct postgres *pg);

/*
 * Records the restore in the copy's timeline history file, unless already done.
 */
int restored_note_history(const struct restored *copy,
    const struct lineage_restore *turn, char *errmsg);
/*
 * These two steps make the copy the data directory of pg, which must be
 * stopped.  Each step can be repeated after an interruption, and the first
 * changes only the copy.  The host's own files stay in the data directory; see
 * data_rule.h.
 */
int restored_prepare(const struct postgres *pg, const struct restored *copy,
    const struct lineage_restore *turn, char *errmsg);
int restored_put_in_place(const struct postgres *pg,
    const struct restored *copy, char *errmsg);
/*
 * Finds the copy that is to be accepted.  Returns 1, or 0 with errmsg if it is
 * gone or lacks files, or -1.
 */
int restored_find_whole(const struct postgres *pg, uint32_t timeline,
    struct restored *copy, char *errmsg);

#endif
