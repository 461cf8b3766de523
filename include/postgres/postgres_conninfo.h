/*
 * postgres_conninfo.h - connection strings for replication, and what a child
 * of ours gets as its environment.  For postgres*.c.
 */
#ifndef FAILOVERD_POSTGRES_CONNINFO_H
#define FAILOVERD_POSTGRES_CONNINFO_H

#include "postgres/postgres.h"

#define POSTGRES_CONNINFO_MAX	2048
/* A WAL receiver silently drops the rest of a longer primary_conninfo. */
#define PRIMARY_CONNINFO_MAX	1023
/* To verify with the server CA, that string names two files in state_dir. */
#define TLS_STATE_DIR_MAX	128
#define TLS_PATH_MAX	(2 * CONF_PATH_MAX + 2)
/* From libpq 16 on, this sslrootcert means the CAs of the operating system. */
#define TLS_SYSTEM_ROOTS	"system"
/* libpq ignores a root certificate or revocation list that does not exist. */
#define TLS_NO_FILE	"/dev/null/none"
/* This file in the state directory has the certificate of the server CA. */
#define TLS_CA_FILE	"server_ca.crt"

/* Resolves a file name relative to the data directory.  Returns path. */
const char *postgres_tls_path(const struct postgres *pg, const char *file,
	    char path[TLS_PATH_MAX]);
/* Returns the part of a path that is below the data directory, or NULL. */
const char *postgres_tls_in_data_dir(const struct postgres *pg,
	    const char *path);
/*
 * Returns the value of sslrootcert for a connection, or "" for none.  While the
 * node is being cloned (copying), the data directory may be empty, so the copy
 * made by postgres_tls_save_root() replaces a file in it.  Does no I/O.
 */
const char *postgres_tls_root(const struct postgres *pg, bool copying,
	    char path[TLS_PATH_MAX]);

/*
 * As REPLICATION_ROLE with the passfile, no password, deadlines on everything
 * that can hang.  address: the host's number or NULL; a host that is a number
 * itself is its own.  database NULL = left out (a walreceiver has none).
 * sslmode and sslrootcert come from pg->tls.
 */
int	postgres_conninfo(const struct postgres *pg, const char *host,
	    const char *address, const char *port,
	    const char *application_name, const char *database,
	    char *conninfo, char *errmsg);
/* Does the same for a member's "host:port", without a database. */
int postgres_conninfo_of(const struct postgres *pg, const char *address, const char *application_name, char *conninfo, char *errmsg);

#endif
