/*
 * sql_session.h - blocking SQL sessions, with the settings of
 * postgres_session.h.
 *
 * Unlike statement_timeout, the deadlines here work even if the server is frozen.
 * On failure, the functions return NULL or -1 with errmsg.  Given a NULL
 * connection, they fail and leave errmsg as it is.  [worker]
 */
#ifndef FAILOVERD_SQL_SESSION_H
#define FAILOVERD_SQL_SESSION_H

#include <libpq-fe.h>
#include <stdint.h>

#include "postgres/postgres_session.h"

/* Any text may be NULL. */
struct sql_target {
	const char *conninfo; /* of a remote server; the others override it */
	const char *host, *port, *user, *password, *passfile;
	/* NULL chooses a database, because "postgres" may be dropped or closed. */
	const char *database;
	/* conninfo names the database to try first, and PGOPTIONS counts. */
	bool is_from_agent;
	const char *replication; /* "true" or "database" */
	/* NULL converts nothing: names of files and databases have no encoding. */
	const char *encoding;
	const char *name,
	    *options; /* replace "failoverd" and those of the kind */
	enum postgres_session kind;
	unsigned major;	    /* the server's, or 0 if it is unknown */
	int64_t connect_ms; /* 0 = the default */

	/* sql_connect() sets these two when it fails. */
	char refusal[6]; /* the SQLSTATE, or "" if no server answered */
	bool timed_out;
};

/* The caller ends the session with PQfinish(). */
PGconn *sql_connect(struct sql_target *target, char *errmsg);
/*
 * Falls back on a replication connection, which does not count against
 * max_connections.  target->replication is then set, and errmsg says why.
 */
PGconn *sql_connect_when_full(struct sql_target *target, char *errmsg);
/* Returns the target for another session like conn, and points into conn. */
struct sql_target sql_target_of(const PGconn *conn, enum postgres_session kind);
/* Only begins to connect, for a caller that does its own polling. */
PGconn *sql_start(const struct sql_target *target);
/* Returns true if a server accepts connections, whoever may log in. */
bool sql_ping(const char *host, const char *port, const char *user,
    const char *timeout_s);

/*
 * Returns the result of a statement, which the caller clears.  parameter is $1.
 * If it is NULL, sql may have several statements, and the last one counts.
 */
PGresult *sql_query(PGconn *conn, const char *sql, const char *parameter,
    char *errmsg);
PGresult *sql_query_within(PGconn *conn, const char *sql, const char *parameter,
    int64_t timeout_ms, char *errmsg);
/* Has the values sent in their binary form.  It needs a parameter. */
PGresult *sql_query_binary(PGconn *conn, const char *sql, const char *parameter,
    int64_t timeout_ms, char *errmsg);
/* Stores only the first value of the result, or "" if there is none. */
int sql_value(PGconn *conn, const char *sql, const char *parameter, char *value,
    size_t size, char *errmsg);
int sql_execute(PGconn *conn, const char *sql, char *errmsg);

/* Stores the reason of the last error in errmsg, and returns -1. */
int sql_fail(const PGconn *conn, char *errmsg);
/* Returns true if the last error has this SQLSTATE. */
bool sql_error_is(const PGconn *conn, const char *code);

#endif
