/*
 * postgres_restored.h - a restored copy of the database, beside this node's own.
 *
 * Its directory has data/, tablespaces/, and the configuration and log of its
 * server.  A marker in STATE_DIR/markers names it from before it is made until
 * it is gone: nothing else is ever removed.  All of it blocks; -1 with errmsg.
 */
#ifndef FAILOVERD_POSTGRES_RESTORED_H
#define FAILOVERD_POSTGRES_RESTORED_H

#include "postgres/lineage.h"
#include "postgres/postgres.h"

#define RESTORED_COPY	"restore"	/* the marker of one to look at ... */
#define RESTORED_TEST	"restore-test"	/* ... and of a test */
#define RESTORED_PORT	"15432"		/* of its socket in RUN_DIR/backup */
/* The text of a finished restore; notes follow it, each after "; ". */
#define RESTORED_READY	"the copy is ready"

struct restored {
	uint32_t timeline;
	char dir[CONF_PATH_MAX];
	struct postgres pg;	/* the node's, but for data_dir */
};

int	restored_init(const struct postgres *pg, const char *dir,
	    uint32_t timeline, struct restored *copy, char *errmsg);
int	restored_mark(const struct restored *copy, const char *marker,
	    char *errmsg);
/* 1, or 0: there is none. */
int	restored_find(const struct postgres *pg, const char *marker,
	    struct restored *copy, char *errmsg);
/* Stops its server and removes it; 0 also when there is none. */
int	restored_discard(const struct postgres *pg, const char *marker,
	    char *errmsg);

/*
 * PostgreSQL does not start without room for every replication origin, and a
 * restored database may have more of them than the configuration allows.
 */
unsigned long restored_count_origins(const struct postgres *pg);

/* Adds that to the history of its timeline, unless it has it. */
int	restored_note_turn(const struct restored *copy,
	    const struct lineage_turn *turn, char *errmsg);
/*
 * In two steps it becomes the data directory of pg, which is stopped; each may be
 * repeated from wherever it broke off.  The first touches only the copy.  The
 * host's own files stay in the data directory, see data_rule.h.
 */
int	restored_prepare(const struct postgres *pg, const struct restored *copy,
	    const struct lineage_turn *turn, char *errmsg);
int	restored_put_in_place(const struct postgres *pg,
	    const struct restored *copy, char *errmsg);

#endif
