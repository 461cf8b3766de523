/*
 * probe_ask.h - what a look asks PostgreSQL, and what the answers say.
 *
 * For probe.c: pure over the results of libpq.  A look is one short question
 * as a rule; its answer says what else has to be asked before the sample is
 * whole.  Every question is a statement without parameters, so that a server
 * plans it once for each session.
 */
#ifndef FAILOVERD_PROBE_ASK_H
#define FAILOVERD_PROBE_ASK_H

#include <libpq-fe.h>
#include <stdbool.h>

#include "core/monotime.h"
#include "core/report.h"
#include "postgres/probe.h"
#include "probe_way.h"

enum question {
	ASK_STANDBY,		/* answered by a primary, too: by its role */
	ASK_PRIMARY,
	ASK_NAMES,		/* of walsenders */
	ASK_WAITS,		/* does anybody wait for WAL to be written? */
	ASK_REPLAY,		/* what does replay wait for? */
	ASK_FILES,		/* whose name has the greatest timeline */
	ASK_WANTED,		/* does anybody want our database? */
	ASK_RARE,		/* slots, databases, roles */
	ASK_SETTINGS,
	QUESTIONS
};

/* What an answered look saw. */
struct sample {
	bool known;
	monotime_t sent;		/* the first question */
	enum pg_role role;
	uint32_t server_version;
	uint32_t timeline;
	lsn_t insert_lsn, flush_lsn, receive_lsn, replay_lsn;
	bool wal_waits;
	int64_t replay_time_us;
	bool replay_paused, receiver_streaming, in_archive_recovery;
	char receiver_host[256], receiver_port[8], receiver_slot[64];
	uint32_t upstream_id;
	uint32_t walsender_count;
	struct walsender walsenders[WALSENDERS_MAX];
	char sync_names[PROBE_SYNC_NAMES_MAX];
	int64_t loaded_us;		/* when it read its configuration */
	/* asked less often */
	uint32_t lost_slot_count;
	uint32_t lost_slots[LOST_SLOTS_MAX];
	char logical[SLOTS_TEXT_MAX + 1];
	bool roles_lack;		/* something that standbys rest on */
	uint64_t system_identifier;
	bool pending_restart;
	char pending[PENDING_MAX_LEN + 1];
	int64_t postmaster_start_us;
	char altered[PROBE_ALTERED_MAX];
};

/* Whose walsender a process is: that never changes. */
struct ask_name {
	uint32_t pid, incarnation;
	char node[NAME_MAX_LEN + 1];	/* "": none of ours */
};

struct ask {
	probe_member_fn *member;
	probe_upstream_fn *upstream;
	void *arg;

	/* Of one postmaster; all zero = nothing is known. */
	struct sample sample;		/* the last whole one */
	struct sample next;		/* the one under way */
	unsigned due;			/* what it lacks, a bit for each */
	monotime_t rare_asked;
	uint32_t timeline;		/* the greatest seen while it replayed */
	unsigned parked;		/* looks in a row; 2 stays */
	bool at_rest;			/* nothing moves, nobody is behind */
	bool is_unsettled;		/* settings that wait for somebody */
	bool has_names;			/* in this look */
	uint32_t strangers;		/* walsenders without a name */
	uint32_t name_count;
	struct ask_name names[WALSENDERS_MAX];
	struct data_catalog catalog;

	/* Of the last look, for the way in. */
	bool is_wanted, has_databases;
	char databases[WAY_NAMES_MAX * WAY_NAME_MAX];
	char ident_file[CONF_PATH_MAX];	/* "": there is no role of ours */
};

struct ask_text {
	const char *name;		/* of the prepared statement */
	const char *sql;
	int columns;
};
extern const struct ask_text ask_texts[QUESTIONS];

/* Forgets what belongs to a postmaster. */
void	ask_forget(struct ask *ask);
/* A look begins; is_home: our session is where nobody minds it. */
void	ask_begin(struct ask *ask, bool is_home, monotime_t now);
/* What to ask next; QUESTIONS: the sample is whole, and is the last one now. */
enum question ask_next(struct ask *ask);
/* Takes an answer; -1: it is not the answer to this question. */
int	ask_take(struct ask *ask, enum question question,
	    const PGresult *result);

#endif
