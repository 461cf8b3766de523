/*
 * copy.h - a backup is restored into a directory, and recovered by a server of its
 * own that nobody but this user can reach.
 */
#ifndef FAILOVER_BACKUP_COPY_H
#define FAILOVER_BACKUP_COPY_H

#include "engine.h"
#include "postgres_restored.h"

struct copy {
	struct run *run;
	struct restored place;	/* timeline 0: whichever PostgreSQL takes */
	const char *port;
	bool beside;		/* the node has a database of its own */
	bool keeps_wal;		/* for the archive, should it be accepted */
	bool blocked;		/* recovery has come to a new tablespace */
	json_t *covered;	/* the locations of all those, or NULL */
};

/* ---- copy_directory.c ---- */
/* The one that is given; else beside the data directory, or in state_dir. */
int	copy_choose_directory(struct run *run, const char *given,
	    const char *suffix, char dir[CONF_PATH_MAX]);
/* Is it empty, of no other use, and has room for a database of that size? */
int	copy_check_directory(struct run *run, const char *dir, int64_t bytes);
int	copy_check_room(struct run *run, const char *dir, int64_t bytes);

/* ---- copy.c ---- */
/* Both steps of a plan; the server is left running. */
int	copy_restore(struct copy *copy, struct engine *engine, const json_t *plan);
/* In dir, under that marker, in the place of what that names now. */
int	copy_begin(struct copy *copy, const char *marker, const char *dir,
	    int64_t bytes);

/* ---- copy_tablespaces.c ---- */
/* Sets copy->covered. */
int	copy_find_tablespaces(struct copy *copy, struct engine *engine,
	    const json_t *plan);
/* In the process that is to be its server; -1 with errno. */
int	copy_cover_tablespaces(const void *arg);
/* When that server has stopped. */
int	copy_bend_links(struct copy *copy);

/* ---- copy_server.c ---- */
/* Returns when it has been promoted. */
int	copy_recover(struct copy *copy, struct engine *engine, const json_t *plan);
int	copy_start(struct copy *copy);
int	copy_stop(struct copy *copy);
/* As AGENT_ROLE, which a backup from before failoverd gets now. */
PGconn	*copy_connect(struct copy *copy, const char *database);

#endif
