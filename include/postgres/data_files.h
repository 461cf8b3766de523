/*
 * data_files.h - checks that the files which PostgreSQL needs are in place.
 */
#ifndef FAILOVERD_DATA_FILES_H
#define FAILOVERD_DATA_FILES_H

#include "core/damage.h"

struct postgres;

#define DATA_CATALOG_MAX   1024
#define DEFAULT_TABLESPACE 1663U /* the OID of pg_default */

/* The server's tablespaces and databases, up to DATA_CATALOG_MAX entries. */
struct data_catalog {
	/* when the catalog was queried; "never" if it has not been read yet */
	monotime_t read;
	uint32_t count;
	struct {
		uint32_t tablespace;
		/*
		 * database OID, or 0 if the entry stands for the tablespace
		 * itself
		 */
		uint32_t database;
	} entries[DATA_CATALOG_MAX];
};

/* Parses a space-separated list of "TABLESPACE/DATABASE" OID pairs. */
void data_catalog_parse(struct data_catalog *catalog, const char *text,
    monotime_t read);

/*
 * Finds the first required file that is missing or unreadable.  Only a few
 * files of the cluster and of each database are checked, not the files of
 * tables.  [worker]
 */
void data_files_check(const struct postgres *pg,
    const struct data_catalog *catalog, struct damage_finding *finding);

/* What the agent knows about missing data files.  Initialize with zeroes. */
struct data_files {
	bool running;		     /* PostgreSQL runs under the guard */
	struct data_catalog catalog; /* the catalog that was read last */
	struct damage damage;
	uint32_t generation; /* counts replacements of the data directory */
};

/*
 * One check of the data files.  A worker thread owns this struct between
 * data_files_begin() and data_files_end().
 */
struct data_files_look {
	bool wanted;
	uint32_t generation;
	struct data_catalog catalog;
	struct damage_check seen;
};

/* Records the server's state and a copy of its catalog after every probe. */
void data_files_learn(struct data_files *files, bool running,
    const struct data_catalog *catalog);
/* Discards all findings after a clone has replaced the data directory. */
void data_files_forget(struct data_files *files);

void data_files_begin(const struct data_files *files,
    struct data_files_look *look);
void data_files_look(const struct postgres *pg,
    struct data_files_look *look); /* [worker] */
/*
 * Records and logs the result of a check.  Returns true if damage has appeared,
 * changed or disappeared.
 */
bool data_files_end(struct data_files *files,
    const struct data_files_look *look, monotime_t now);

#endif
