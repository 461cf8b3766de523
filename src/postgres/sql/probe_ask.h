/*
 * probe_ask.h - defines the queries of a probe and parses their results.
 *
 * This header is private to the probe; the functions only process libpq results
 * and do no I/O.  A probe is usually one short query, whose result determines
 * which other queries are needed to complete the sample.  The queries are
 * prepared, so the server need not plan them again.
 */
#ifndef FAILOVERD_PROBE_ASK_H
#define FAILOVERD_PROBE_ASK_H

#include <libpq-fe.h>

#include "core/monotime.h"
#include "core/report.h"
#include "core/wal_switch.h"
#include "postgres/probe.h"
#include "probe_locks.h"
#include "probe_login.h"

enum question {
	/* This one may fail too.  It comes first, because it frees the others. */
	ASK_LOCKS,
	/*
	 * the standby's query; also works on a primary, and shows whether the
	 * server is in recovery
	 */
	ASK_STANDBY,
	ASK_PRIMARY,
	ASK_NAMES,    /* application names of the walsenders */
	ASK_WAITS,    /* does any process wait for a WAL write? */
	ASK_REPLAY,   /* what does replay wait for? */
	ASK_FILES,    /* the WAL file with the highest timeline */
	ASK_INSTANCE, /* what stays the same while the postmaster runs */
	/* A sample is complete even if the queries from here on fail. */
	ASK_FIRST_OPTIONAL,
	/* does a statement or a shutdown wait for the agent's sessions? */
	ASK_WANTED = ASK_FIRST_OPTIONAL,
	ASK_RARE,	/* slots and activity */
	ASK_CATALOGS,	/* databases and roles */
	ASK_UNLOCKED,	/* is no catalog locked? */
	ASK_MOST_LOCKS, /* who has filled the lock table? */
	ASK_SETTINGS,
	ASK_WRAPAROUND,
	QUESTIONS
};

/* The server state that one successful probe has seen. */
struct sample {
	bool known;
	monotime_t sent; /* when the first query was sent */
	enum pg_role role;
	uint32_t server_version;
	uint32_t timeline;
	lsn_t insert_lsn, flush_lsn, receive_lsn, replay_lsn;
	bool wal_waits;
	int64_t replay_time_us;
	bool replay_paused, receiver_streaming, in_archive_recovery;
	bool replay_waits; /* for a session */
	char receiver_host[256], receiver_port[8];
	uint32_t upstream_id;
	uint32_t walsender_count;
	struct walsender walsenders[WALSENDERS_MAX];
	char sync_names[PROBE_SYNC_NAMES_MAX];
	/* when the server loaded its configuration */
	int64_t loaded_us;
	/* The remaining members are queried less often. */
	uint32_t lost_slot_count;
	uint32_t lost_slots[LOST_SLOTS_MAX];
	char logical[SLOTS_TEXT_MAX + 1];
	/* a role or privilege of failoverd is missing */
	bool roles_lack;
	struct report_activity activity;
	struct report_wraparound wraparound;
	uint64_t system_identifier, segment_bytes;
	bool pending_restart;
	char pending[PENDING_MAX_LEN + 1];
	int64_t postmaster_start_us;
	char altered[PROBE_ALTERED_MAX];
};

/* The node that a walsender serves, which never changes for a given process. */
struct ask_name {
	uint32_t pid, incarnation;
	char node[NAME_MAX_LEN + 1]; /* "" if the client is not a member */
};

struct ask {
	probe_member_fn *member;
	probe_upstream_fn *upstream;
	void *arg;

	/* The remaining members describe one postmaster; zero means unknown. */
	struct sample sample; /* the last complete sample */
	struct sample next;   /* the sample being collected */
	/* bit mask of the queries still to run */
	unsigned due;
	/* bit mask of the optional queries whose last run failed */
	unsigned failing;
	monotime_t rare_asked, wanted_asked;
	/* a primary's count of transaction IDs at rare_asked */
	uint64_t xid_count;
	uint32_t own_commits; /* since then */
	struct wal_switches switches;
	/* highest timeline seen during recovery */
	uint32_t timeline;
	/* consecutive probes that found replay waiting for WAL, up to 2 */
	unsigned parked;
	bool at_rest; /* no new WAL, and no standby lags */
	/* a setting needs a restart or a reset */
	bool is_unsettled;
	bool is_unprivileged; /* the session may not see what walsenders do */
	bool has_names;	      /* this probe has run ASK_NAMES */
	/* walsenders whose name is not known yet */
	uint32_t unnamed;
	uint32_t name_count;
	struct ask_name names[WALSENDERS_MAX];
	struct data_catalog catalog;
	struct probe_totals totals;

	/* The last probe's results for choosing a database and role. */
	bool is_wanted, is_stopping, has_databases;
	char databases[PROBE_LOGIN_NAMES_MAX * PROBE_LOGIN_NAME_MAX];
	/* "" if AGENT_ROLE is missing or unusable */
	char ident_file[CONF_PATH_MAX];
};

struct ask_text {
	const char *name; /* name of the prepared statement */
	const char *sql;
	int columns;
};
extern const struct ask_text ask_texts[QUESTIONS];

/* Forgets everything that is known about the current postmaster. */
void ask_forget(struct ask *ask);

/* Makes the next probe run the periodic queries as well. */
void ask_everything_next(struct ask *ask);
/*
 * Starts a probe.  is_home means that the session is in the database
 * "postgres", which it seldom has to leave.
 */
void ask_begin(struct ask *ask, bool is_home, const struct locks *locks,
    monotime_t now);
/*
 * Returns the next query to run.  When the sample is complete, stores it in
 * ask->sample and returns QUESTIONS.
 */
enum question ask_next(struct ask *ask);
/* Processes a query result.  Returns -1 if it does not fit the query. */
int ask_take(struct ask *ask, enum question question, const PGresult *result);
/*
 * Goes on without an optional query that has failed, and keeps its last results.
 * Returns true if the failure is unusual, and new since the last time.
 */
bool ask_skip(struct ask *ask, enum question question, const char *error);
/*
 * Returns from the result of ASK_CATALOGS all databases of a standby, or those of
 * a primary beyond the usual four: each OID, in ascending order, and then the name
 * in hexadecimal.
 */
const char *ask_other_databases(const PGresult *result);
/* Returns the value of LOCKS_SQL_KEEP_ROLES from the same result. */
const char *ask_lock_roles(const PGresult *result);

#endif
