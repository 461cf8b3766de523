/*
 * wal_check.h - no PostgreSQL serves on the strength of its node's name alone.
 *
 * Before every start the agent reads where the WAL on its disk ends, and compares
 * that with what it remembers (wal_memory.h) and with the WAL of the other nodes.
 * The rules are in wal_memory.c; these functions gather the facts and act.
 */
#ifndef FAILOVERD_WAL_CHECK_H
#define FAILOVERD_WAL_CHECK_H

#include "consensus/local.h"
#include "core/order.h"
#include "core/wal_memory.h"
#include "net/wire.h"

#define WAL_MEMORY_FILE		"wal_position"	/* in the state directory */
#define WAL_MEMORY_TEXT_MAX	512

struct server;

/* The check that a start of PostgreSQL is waiting for. */
struct start_check {
	uint64_t number;		/* rises with every check */
	monotime_t begun, polled;	/* begun is never if there is none */
	uint64_t order_index;		/* it is void under another order, */
	uint32_t control_changes;	/* and when the data have changed */
	bool primary;			/* the start is read-write */
	bool last_primary;		/* see wal_must_be_compared() */
	bool asks;			/* other nodes are consulted */
	bool read;			/* tail or error is filled */
	struct wal_tail tail;
	char error[ERRMSG_MAX];
};

struct wal_check {
	struct start_check start;
	bool resuming;			/* a read-write start was allowed */
	bool reading;			/* a worker reads pg_wal */
	struct position end;		/* of this node's WAL; 0 = not known */
	bool went_back;			/* and memory.needed is yet to be set */
	struct position primary_flush;	/* as the primary announced it last */

	/* the file */
	bool writing;
	bool urgent;			/* the next write does not wait */
	bool write_failed;		/* and that has been logged */
	monotime_t written_at;
	char written[WAL_MEMORY_TEXT_MAX];
};

/* ---- wal_announce.c ---- */
/* Every turn, before the report is sent. */
void	wal_announce_turn(struct server *server);
/* Takes in a FRAME_WAL_CHECK that came over this link. */
void	wal_announce_frame(struct server *server, struct agent_link *link,
	    const uint8_t *data, size_t len);
/* Adds the current position to the message, and sends it over this link. */
void	wal_announce_send(struct server *server, struct agent_link *link,
	    struct wal_message *message);

/* ---- wal_compare.c ---- */
/* Begins the next read of pg_wal that is due, and asks what has to be asked. */
void	wal_compare_turn(struct server *server);
/* Takes in a message that is more than an announcement. */
void	wal_compare_message(struct server *server, struct agent_link *link,
	    const struct wal_message *message);
/* The link to the primary of the newest epoch, or NULL. */
struct agent_link *wal_compare_primary_link(struct server *server);

/* ---- wal_check.c ---- */
enum start_verdict {
	START_WAITS,
	START_WAITS_FOR_MAJORITY,
	START_ALLOWED,
	START_REFUSED
};

/*
 * To be asked again as long as the start waits.  A refusal is final: the fault is
 * recorded, and a primary has given its lease up.  follows: a standby is to be
 * started with an upstream.  While pg_wal cannot be read, server->wal.start.error
 * says why.
 */
enum start_verdict wal_check_start(struct server *server,
	    const struct order *order, bool primary, bool follows);
/* The start that was allowed is under way; the next one is checked anew. */
void	wal_check_started(struct server *server);
/* True if this node's WAL is known to be shorter than it once was. */
bool	wal_check_went_back(const struct server *server);
/*
 * May the running standby be given its upstream?  A node that went back may have
 * been written to, so it waits a moment for the primary's verdict on its WAL.
 */
bool	wal_check_may_follow(struct server *server, const struct order *order,
	    int64_t order_age_ms);
/* The data directory is about to be rewound or replaced on purpose. */
void	wal_check_forget(struct server *server);
/* Records that this node's WAL, which ends there, conflicts with the cluster's. */
void	wal_check_conflict(struct server *server, lsn_t end, const char *why);
/*
 * Records a conflict if a rewind or a new copy would destroy acknowledged commits.
 * The arguments are those of wal_memory_forbids_rewind().
 */
void	wal_check_rewind(struct server *server, const struct order *order,
	    const struct rejoin_wal *wal, lsn_t replayed);
bool	wal_check_has_conflict(const struct server *server);
/* To be called when the rest of the report has been filled. */
void	wal_check_fill_report(const struct server *server, struct report *report);

/* ---- wal_memory_file.c ---- */
void	wal_memory_format(const struct wal_memory *memory,
	    char text[WAL_MEMORY_TEXT_MAX]);
/* Returns 0, or -1 with *memory cleared. */
int	wal_memory_parse(const char *text, struct wal_memory *memory);
/* Reads the file; at the start of the agent only. */
void	wal_memory_load(struct server *server);
/* Begins to write the file if that is due. */
void	wal_memory_save(struct server *server);

#endif
