/*
 * wal_drops.h - finds what the commits in a sequence of WAL records dropped,
 * truncated or rewrote.  Reads no files and queries no server.
 */
#ifndef FAILOVER_BACKUP_WAL_DROPS_H
#define FAILOVER_BACKUP_WAL_DROPS_H

#include <jansson.h>

#include "postgres/wal_image.h"

/* ---- wal_rows.c ---- */
enum row_catalog {
	ROW_UNKNOWN,
	ROW_CLASS,
	ROW_SCHEMA,
	ROW_DATABASE,
	ROW_TABLESPACE
};

struct catalog_row {
	enum row_catalog catalog;
	uint32_t oid;
	char name[64];
	/* The remaining members are set only for pg_class. */
	uint32_t schema, file, tablespace;
	uint32_t rewrites; /* relrewrite: the table being rewritten */
	char persistence, kind;
};

struct wal_rows {
	void *tree;
	bool out_of_memory;
};

/*
 * Updates the known rows from a record, and returns the catalog rows that the
 * record removes and adds.
 */
void wal_rows_follow(struct wal_rows *rows, const struct decoded_record *record,
    struct catalog_row *removed, struct catalog_row *added);
void wal_rows_free(struct wal_rows *rows);

/* ---- wal_drops.c ---- */
struct wal_drops {
	struct wal_rows rows;
	json_t *pending; /* the changes of each open transaction */
	/*
	 * The commits, oldest first: {"time_us", "xid", "lsn", "database_oid",
	 * "objects": [{"action", "type", "oid", "name", "schema_oid"}]}.
	 * Removed files that no catalog row explains are {"action": "unknown",
	 * "files"}.
	 */
	json_t *commits;
};

void wal_drops_begin(struct wal_drops *drops);
/*
 * A callback for wal_archive_read().  All names are known if reading starts at
 * a redo point.
 */
bool wal_drops_note(void *arg, const struct decoded_record *record);
void wal_drops_free(struct wal_drops *drops);

#endif
