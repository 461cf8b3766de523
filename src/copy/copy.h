/*
 * copy.h - a base backup into a place where most of it may be already.
 *
 * The source runs in backup mode all the while, so that any mixture of what
 * its files held since then becomes consistent when its WAL is replayed from
 * the beginning of the backup on: what is there already is as good as what
 * would be sent.
 */
#ifndef FAILOVERD_COPY_COPY_H
#define FAILOVERD_COPY_COPY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include <libpq-fe.h>

#include "core/limits.h"
#include "core/lsn.h"
#include "lib/conf.h"
#include "postgres/data_rule.h"
#include "postgres/stage.h"
#include "postgres/tablespaces.h"

#define COPY_CHUNK	(1024 * 1024)	/* is read as a whole */

struct entry {
	char *path;		/* relative to the data directory */
	uint64_t size;
	bool is_directory;
	char *location;		/* of a tablespace on the source, or NULL */
};

struct copy {
	PGconn *conn;
	bool is_replication;	/* conn is a replication connection */
	const char *data_dir;
	const char *like;	/* another data directory that may have some of
				 * it, or NULL */
	char places[PLACES_SIZE];	/* of what is not in it, tablespaces.h */
	uint64_t rate_kb;	/* a second; 0 = no limit */
	bool archived;		/* WAL that the slot loses can be had */
	struct stage_journal *stage;	/* takes what is to change; NULL = the
				 * data directory itself */
	const struct data_rule *rule;	/* tells the host's files, which stay as
				 * they are; NULL = it has none */

	struct entry *entries;	/* sorted by path */
	size_t count;
	uint64_t total, done, sent;
	int64_t begun_ms, said_ms;
};

/* ---- tree.c: which files there are ---- */
/* Lists those of the source.  -1 with errmsg, as everything here. */
int	tree_read(struct copy *copy, char *errmsg);
void	tree_free(struct copy *copy);
/* Makes directories and links. */
int	tree_shape(struct copy *copy, char *errmsg);
/* Removes what the source does not have; with a stage, once all is in that. */
int	tree_prune(struct copy *copy, char *errmsg);
/* Is that path neither taken from the source nor removed here? */
bool	tree_is_hosts(const struct copy *copy, const char *relative);
/* Where one of them is here.  path[CONF_PATH_MAX * 2] */
void	tree_path(const char *directory, const char *relative, char *path);

/* ---- content.c: and what is in them ---- */
int	content_copy(struct copy *copy, char *errmsg);
/* One small file alone, whose whole content the source reads at once. */
int	content_copy_last(struct copy *copy, const char *path, char *errmsg);

/* ---- wal.c ---- */
int	wal_ask_flushed(struct copy *copy, lsn_t *lsn, char *errmsg);
/* What the source has written from there on until now, into the stage. */
int	wal_fetch(struct copy *copy, lsn_t from, char *errmsg);

/* ---- rewind.c ---- */
/*
 * Everything that pg_rewind would change is fetched into a stage of the data
 * directory.  conf is a file with the restore_command by which WAL comes from an
 * archive, and need not exist; program is pg_rewind.
 */
int	rewind_stage(struct copy *copy, const char *conf, const char *conninfo,
	    const char *program, char *errmsg);

/* ---- statement.c: for a replication connection ---- */
/* sql with literals in the place of $1, $2, ...; to be freed, or NULL. */
char	*statement_fill(PGconn *conn, const char *sql, int param_count,
	    const char *const *params, char *errmsg);
/* Gives the text, integer and bytea values of a result their binary form. */
int	statement_make_binary(PGresult *res, char *errmsg);

/* ---- relay.c ---- */
struct rewind_relay {
	pid_t pid;
	int directory_fd;	/* has its socket */
	char conninfo[96];	/* by which a child of this process reaches it */
};
/* Serves one client, for which it takes over copy->conn.  Needs a stage. */
int	rewind_relay_start(struct copy *copy, struct rewind_relay *relay,
	    char *errmsg);
void	rewind_relay_stop(const struct rewind_relay *relay);

/* ---- failover-copy.c ---- */
/* The first line of libpq's last error into errmsg; returns -1. */
int	copy_blame(const PGconn *conn, char *errmsg);
/*
 * In the place of any connection that there is.  If the source refuses an
 * ordinary connection, a replication connection is made.
 */
int	copy_connect(struct copy *copy, const char *conninfo, char *errmsg);
/* One command; its result, or NULL with errmsg. */
PGresult *copy_ask(struct copy *copy, const char *sql, int param_count,
	    const char *const *params, bool binary, char *errmsg);

#endif
