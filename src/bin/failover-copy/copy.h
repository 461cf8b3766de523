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
#include "core/rejoin_phase.h"
#include "core/timeline_history.h"
#include "lib/conf.h"
#include "postgres/data_rule.h"
#include "postgres/page_scan.h"
#include "postgres/stage.h"
#include "postgres/tablespaces.h"

#define COPY_CHUNK	((size_t)1024 * 1024)	/* is read as a whole */
#define COPY_PAGE	8192		/* is compared and fetched as a whole */
#define CATALOG_DIGEST_SIZE	65
/* The umask removes the group's permissions unless it is to have access. */
#define COPY_DIRECTORY_MODE	0750
#define COPY_FILE_MODE		0640

/* A page marked with both origins is fetched from the source. */
enum page_origin { PAGE_STAYS, PAGE_FROM_SOURCE, PAGE_FROM_LIKE };

struct entry {
	char *path;		/* relative to the data directory */
	uint64_t size;
	bool is_directory;
	char *location;		/* of a tablespace on the source, or NULL */

	bool is_here;		/* this node has the file ... */
	uint64_t size_here;	/* ... with this size */
	bool is_trusted;	/* the file need not be compared */
	bool is_whole;		/* the file is small, and is fetched anew */
	uint8_t *pages;		/* two bits of enum page_origin for each page;
				 * NULL = all stay */
};

struct file_part {
	struct entry *entry;
	uint64_t at, len;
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
	bool trusts_nothing;	/* A rewind compares all files. */
	struct stage_journal *stage;	/* takes what is to change; NULL = the
				 * data directory itself */
	const struct data_rule *rule;	/* tells the host's files, which stay as
				 * they are; NULL = it has none */

	/* These belong to verify_pages.c. */
	lsn_t shared_end;	/* The pages here have the source's history so far. */
	bool accepts_corrupt, met_corrupt;
	struct page_format format, own_format;	/* of the source, and here */
	/* The copy keeps pages whatever their checksums, and so has none. */
	bool drops_checksums;

	/* wal_read_history() fills in these facts about the source. */
	struct timeline_history history;
	char *history_text;
	uint32_t segment_bytes;
	bool standbys_archive;	/* archive_mode is "always" */
	lsn_t common_end;	/* a rewind keeps this node's WAL up to here */

	/* These two belong to backup_check.c. */
	char catalog_digest[CATALOG_DIGEST_SIZE];	/* before the backup */
	lsn_t prepares_redo;	/* pg_twophase is listed as of this checkpoint */

	struct entry *entries;	/* sorted by path */
	size_t count;
	uint64_t total;		/* size of all entries */
	uint64_t sent, wal_sent;
	uint64_t phase_done, phase_total;
	int64_t begun_ms, reported_ms;
};

/* ---- tree.c: which files there are ---- */
/* Lists those of the source.  -1 with errmsg, as everything here. */
int	tree_read(struct copy *copy, char *errmsg);
void	tree_free(struct copy *copy);
/* Returns the index of the first entry whose path is not less than this one. */
size_t	tree_position(const struct copy *copy, const char *path);
struct entry *tree_find(const struct copy *copy, const char *path);
/*
 * Returns what follows the number in the name of a relation's file, such as ""
 * or "_vm.1".  Returns NULL for any other file.
 */
const char *tree_relation_suffix(const char *path);
/* Takes an entry, and all entries below it, off the list. */
void	tree_leave_out(struct copy *copy, struct entry *entry);
/* Makes directories and links. */
int	tree_shape(struct copy *copy, char *errmsg);
/* Removes what the source does not have; with a stage, once all is in that. */
int	tree_prune(struct copy *copy, char *errmsg);

/* ---- content.c: which parts of the files differ ---- */
/* Finds out which of the entries this node has, and their sizes here. */
int	content_measure(struct copy *copy, char *errmsg);
/* Compares every file that is not trusted, and marks what differs. */
int	content_compare(struct copy *copy, char *errmsg);
/* Marks the pages of a byte range, as far as the source's file reaches. */
int	content_mark(struct entry *entry, uint64_t at, uint64_t len,
	    enum page_origin origin, char *errmsg);
enum page_origin content_origin(const struct entry *entry, uint64_t at);
/* Returns how many bytes of the file will be written. */
uint64_t content_bytes(const struct entry *entry);

/* ---- fetch.c ---- */
/* Fetches what is marked, and gives every file the source's length. */
int	fetch_differences(struct copy *copy, char *errmsg);
/* Fetches a file that is not listed, and that the source reads at once. */
int	fetch_small_file(struct copy *copy, const char *path, char *errmsg);
/*
 * Reads parts of the source's files, and applies an SQL function to each ("" for
 * none).  Returns one row for each part, which is null if the file is gone.
 */
PGresult *fetch_ask(struct copy *copy, const char *function,
	    const struct file_part *parts, size_t count, char *errmsg);

/* ---- verify_pages.c ---- */
/* Finds out what the pages look like on both nodes. */
int	verify_read_formats(struct copy *copy, char *errmsg);
/* Verifies the bytes of a fetched part, and replaces pages that were torn. */
int	verify_fetched(struct copy *copy, const struct file_part *part,
	    char *bytes, size_t len, char *errmsg);

/* ---- room.c ---- */
#define ROOM_SHORT	(-2)
/*
 * Checks that a stage with so much WAL, and with the marked files if asked for,
 * can be filled and installed.  Returns 0, or ROOM_SHORT or -1 with errmsg.
 */
int	room_check(const struct copy *copy, bool with_files, uint64_t wal_bytes,
	    char *errmsg);

/* ---- wal.c ---- */
/* Must precede the other calls.  Fails if the source is not a primary. */
int	wal_read_history(struct copy *copy, char *errmsg);
int	wal_ask_flushed(struct copy *copy, lsn_t *lsn, char *errmsg);
/* Has the source flush its WAL, and returns the end of the last record. */
int	wal_mark_end(struct copy *copy, lsn_t *lsn, char *errmsg);
/* Returns 1 if the source still has the segment of that LSN, 0 if not. */
int	wal_source_has(struct copy *copy, lsn_t lsn, char *errmsg);
/* Returns the size of the segments that hold the WAL between two LSNs. */
uint64_t wal_room(const struct copy *copy, lsn_t from, lsn_t to);
/* Stages the part of a segment before common_end from this node's own file. */
int	wal_begin_segment(struct copy *copy, int own_fd, lsn_t common_end,
	    char *errmsg);
/*
 * Fetches the source's WAL between two LSNs into the stage.  If `from` lies
 * inside a segment, wal_begin_segment() must have staged the part before it.
 */
int	wal_fetch(struct copy *copy, lsn_t from, lsn_t to, char *errmsg);
/* Opens the staged segment that contains lsn.  Returns -1 if there is none. */
int	wal_open_staged(const struct copy *copy, lsn_t lsn);
/*
 * Fetches the segment that contains lsn, up to `to` at most, into memory.  *fd
 * is -1 if the source no longer has it.
 */
int	wal_open_at_source(struct copy *copy, lsn_t lsn, lsn_t to, int *fd,
	    char *errmsg);
/* Returns true for a file below pg_wal that stays although it is not listed. */
bool	wal_is_kept(const struct copy *copy, const char *relative);

/* ---- backup_check.c ---- */
/* Must precede the start of the backup. */
void	backup_check_begin(struct copy *copy);
/* Like tree_read(), but without the files that would mislead replay. */
int	backup_list_files(struct copy *copy, char *errmsg);
/* Leaves out of pg_twophase what is newer than a checkpoint's next XID. */
void	backup_leave_out_prepares(struct copy *copy, uint32_t next_xid);
/* Sets *hazard to why the backup with this WAL is of no use, or to NULL. */
int	backup_check_end(struct copy *copy, lsn_t from, lsn_t to,
	    const char **hazard, char *errmsg);

/* ---- copy_sync.c ---- */
/* Flushes the copy or, with a stage, the compared files that stay. */
int	copy_sync(struct copy *copy, char *errmsg);

/* ---- rewind.c ---- */
#define REWIND_MUST_COMPARE	1
/*
 * Stages a rewind by means of this node's WAL.  conf is a file with the
 * restore_command, and need not exist.  Returns REWIND_MUST_COMPARE if a
 * comparison of all files is safer or needs less.
 */
int	rewind_stage(struct copy *copy, const char *conf, char *errmsg);

/* ---- copy_progress.c ---- */
/* total_bytes is 0 if it is not known. */
void	copy_begin_phase(struct copy *copy, enum rejoin_phase phase,
	    uint64_t total_bytes);
void	copy_advance(struct copy *copy, uint64_t bytes);
/* Counts bytes from the source, and waits as long as the rate limit demands. */
void	copy_count_sent(struct copy *copy, uint64_t bytes);

/* ---- statement.c: for a replication connection ---- */
/* sql with literals in the place of $1, $2, ...; to be freed, or NULL. */
char	*statement_fill(PGconn *conn, const char *sql, int param_count,
	    const char *const *params, char *errmsg);
/* Gives the text, integer and bytea values of a result their binary form. */
int	statement_make_binary(PGresult *res, char *errmsg);

/* ---- failover-copy.c ---- */
unsigned copy_major(const struct copy *copy);
/* Computes where a file is written: in the stage, or in the data directory. */
void	copy_output_path(const struct copy *copy, const char *relative,
	    char *path);
int	copy_write_file(const struct copy *copy, const char *relative,
	    const void *bytes, size_t len, char *errmsg);
/* Notes what is to be removed, and completes the stage. */
int	copy_end_stage(struct copy *copy, char *errmsg);
/* One command; its result, or NULL with errmsg. */
PGresult *copy_ask(struct copy *copy, const char *sql, int param_count,
	    const char *const *params, bool binary, char *errmsg);

#endif
