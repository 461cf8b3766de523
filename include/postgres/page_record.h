/*
 * page_record.h - a node's record of its corrupt pages, and the read of all its
 * relations that finds them.  MARKER_PAGES keeps both across restarts.
 *
 * A page counts as corrupt once it has failed in PAGE_STRIKES rounds in a row.
 * It leaves the record only when the rest of its file verifies or is gone.  The read
 * also writes the list with which page_compare.h finds pages that are lost.
 */
#ifndef FAILOVERD_PAGE_RECORD_H
#define FAILOVERD_PAGE_RECORD_H

#include <jansson.h>

#include "core/report.h"
#include "postgres/page_list.h"
#include "postgres/postgres.h"
#include "postgres/postgres_conninfo.h"

#define PAGE_STRIKES   3
#define PAGE_FILES_MAX 16

/* The first bad page of a file. */
struct bad_page {
	struct page_place place;
	int strikes;
	bool is_index;
	bool is_lost; /* A file of the relation is missing or cut short. */
	char relation[200]; /* "table public.t in database shop", or "" */

	/* If the page is valid, but another node has it with this newer LSN: */
	lsn_t wanted;
	char peer[NAME_MAX_LEN + 1];
	lsn_t intact_at; /* The WAL has no later change before this. */
	lsn_t found;	 /* the LSN here; 0 for zeroes */
	bool is_altered; /* Both have that LSN, but their contents differ. */
	/* A third node that has this node's version, if either may be right. */
	char ally[NAME_MAX_LEN + 1];
	/* These are of the last look at the other nodes. */
	enum page_result verdict;
	const struct page_peer *twin; /* has this very version */
	unsigned twins,
	    rivals; /* nodes with the same contents, and with others */
};

/* The reasons for a read, weakest first. */
enum page_read {
	READ_NONE,
	READ_ROUTINE, /* gives way to other work */
	READ_REQUESTED,
	READ_SUSPECTED
};

struct page_record { /* all zero at first */
	bool is_loaded;
	int reading,
	    wanted;	 /* enum page_read: the present read, and the next */
	bool overflowed; /* More files are bad than are listed. */
	json_int_t asked_us, verified_us, found_us; /* see report_integrity */
	json_int_t failure_us, backup_us; /* the last ones that were seen */
	/* When and why the last search for lost files failed; 0 = it did not. */
	json_int_t unsearched_us;
	char unsearched[ERRMSG_MAX];
	struct page_place next;
	json_int_t list_bytes;	   /* -1 if the list could not be written */
	char unlisted[ERRMSG_MAX]; /* why there is no list */
	/* The node's WAL position at some time since the list was completed. */
	lsn_t listed_at;
	int64_t since_us; /* when the newest read began that it has a list of */
	bool wants_comparison;
	bool has_new_overwritten; /* The last recheck has found such a page. */
	struct report_comparison comparison;
	size_t count;
	struct bad_page pages[PAGE_FILES_MAX];
	struct walk walk;
	uint64_t saved_hash;
};

/* Another data node. */
struct page_peer {
	uint32_t member_id;
	bool is_delayed;
	char name[NAME_MAX_LEN + 1];
	char conninfo[POSTGRES_CONNINFO_MAX];
};

/* What one round is told.  Without a format, it only loads the record. */
struct page_round {
	struct page_format format;
	/* Recovery may have replaced pages between these in memory only. */
	lsn_t redo, end;
	/* This node wrote the WAL between these, when it was last the primary. */
	lsn_t wrote_from, wrote_to;
	int64_t failure_us; /* PostgreSQL's last checksum failure */
	int64_t backup_us;  /* when a backup last found corrupt pages here */
	int wanted;	    /* enum page_read */
	int64_t asked_us;
	bool rechecks; /* The listed pages are to be read again. */
	bool
	    has_new_database; /* on a standby, which then runs a restartpoint */
	bool is_scheduled;    /* Without a schedule, no read is routine. */
	bool compares;	      /* once the present read has ended */
	bool accepts_overwritten;
	int64_t budget; /* bytes for the present read */

	uint64_t system_identifier;
	uint32_t timeline, peer_count;
	const struct page_peer *peers;
	const char *password; /* of REPLICATION_ROLE */
};

/* Returns 0, or -1 with errmsg.  [worker] */
int page_record_advance(struct page_record *record, const struct postgres *pg,
    const struct page_round *round, char *errmsg);
/* Lists a page for its first strike. */
void page_record_note(struct page_record *record, const struct bad_page *page);
/* Fills in the fields about pages.  With PAGES_SOUND, a text says what is unknown. */
void page_record_report(const struct page_record *record,
    struct report_integrity *part, struct report_comparison *comparison);

#endif
