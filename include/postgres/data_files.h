/*
 * data_files.h - checks that the files which PostgreSQL needs are in place.
 */
#ifndef FAILOVERD_DATA_FILES_H
#define FAILOVERD_DATA_FILES_H

#include "core/damage.h"

struct postgres;

#define DATA_CATALOG_MAX	1024
#define DEFAULT_TABLESPACE	1663U	/* the OID of pg_default */

/* The tablespaces and databases that the server has, up to that many. */
struct data_catalog {
	monotime_t read;	/* when the query was sent; never = not known */
	uint32_t count;
	struct {
		uint32_t tablespace;
		uint32_t database;	/* 0 = the tablespace itself */
	} entries[DATA_CATALOG_MAX];
};

/* text: "TABLESPACE/DATABASE" as OIDs, with a space between entries. */
void	data_catalog_parse(struct data_catalog *catalog, const char *text,
	    monotime_t read);

/*
 * Finds the first file that is missing or cannot be read.  It checks a few files
 * of the cluster and of each database, not those of tables.  [worker]
 */
void	data_files_check(const struct postgres *pg,
	    const struct data_catalog *catalog, struct damage_finding *finding);

/* What the agent knows of its files.  All zero at first. */
struct data_files {
	bool running;		/* PostgreSQL, under our guard */
	struct data_catalog catalog;	/* the last one that was read */
	struct damage damage;
	uint32_t generation;	/* counts replacements of the data directory */
};

/* One look, which belongs to a worker between its beginning and its end. */
struct data_files_look {
	bool wanted;
	uint32_t generation;
	struct data_catalog catalog;
	struct damage_look seen;
};

/* To be called after every probe of the server.  catalog is copied. */
void	data_files_learn(struct data_files *files, bool running,
	    const struct data_catalog *catalog);
/* The data directory has been replaced by a copy. */
void	data_files_forget(struct data_files *files);

void	data_files_begin(const struct data_files *files,
	    struct data_files_look *look);
void	data_files_look(const struct postgres *pg,
	    struct data_files_look *look);	/* [worker] */
/* Logs what is new.  True: the damage has begun, changed or ended. */
bool	data_files_end(struct data_files *files,
	    const struct data_files_look *look, monotime_t now);

#endif
