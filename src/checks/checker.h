/*
 * checker.h - the state that a node's checks keep from one run to the next.
 */
#ifndef FAILOVERD_CHECKER_H
#define FAILOVERD_CHECKER_H

#include "checks/check.h"
#include "consensus/node_asker.h"
#include "execute/server.h"
#include "lib/agent_parts.h"

#define RESTRICTED_MAX 16

/* State of proof_gather.c. */
struct gathering {
	struct background workers[PROOF_COUNT];
	monotime_t place_asked; /* never, unless the query is running */
	monotime_t committed;
	char commit_mark[64];
	uint64_t good_password;	 /* mark of the last one that worked */
	uint64_t restored_epoch; /* when it was put back, until it works */
	monotime_t peer_due;
	uint32_t peer; /* counts through the members */
};

/* These are in the order of their members in struct check_facts. */
enum check_part_id {
	PART_SERVER,
	PART_SETTINGS, /* It ends with PART_SERVER, but is not always asked for. */
	PART_LOGINS,
	PART_FILES,
	PART_PORTS,
	PART_TLS, /* Its result is a note. */
	PART_COUNT
};

struct checker {
	struct local *local;
	struct server *server;
	const struct node_asker *asker;
	const struct control_calls *calls;
	/*
	 * state of check_watch.c; allocated when this node first becomes
	 * coordinator
	 */
	struct check_watch *rounds;
	struct background conf; /* the worker of check_conf.c */

	struct gathering proofs;

	/* State of check.c. */
	struct check_facts facts; /* the last result of each part */
	struct check_part {
		bool is_busy;
		monotime_t ended;
	} parts[PART_COUNT];
	struct background files, logins;
	int64_t login_loaded_us; /* the reload that preceded the logins */
	struct asked_port {
		struct checker *checker;
		struct check_port port;
		bool is_awaited;
	} ports[CHECK_PORTS_MAX];
	unsigned port_count;
	/* These describe the query that is running. */
	int64_t asked_us, asked_loaded_us;
	bool recalls;
	monotime_t watched;
	/* start time of the postmaster at the last periodic check */
	int64_t watched_start_us;
	monotime_t settings_due; /* when PART_SETTINGS is asked for again */
	uint32_t dangers;
	struct report_commits commits;
	bool lacks_library; /* The server runs without failover-commit.so. */
	char pgbackrest[32];
	monotime_t pgbackrest_due; /* when that version is asked for again */
	/* These databases are read-only, or have reached their limit. */
	struct restricted_database {
		char name[132]; /* quoted for SQL */
		char limit[12]; /* of connections; "" = it is read-only */
	} restricted[RESTRICTED_MAX];
	unsigned restricted_count;
	struct check_finding notes[CHECK_COUNT];
	/* archive_command at the last check */
	char archive_command[SETTING_LINE_MAX + 1];
	/* oldest WAL file waiting to be archived */
	char unarchived[64];
	/*
	 * when that WAL file was first seen waiting with the current
	 * archive_command
	 */
	monotime_t unarchived_since;
	uint32_t unarchived_count;

	/* State of check_backups.c. */
	bool lacks_backups;	/* this node has the record */
	bool any_lacks_backups; /* some node had it in the last round */
	bool backups_declined;
	bool is_staging; /* this node's data are a staging copy */

	/* State of check_xmin.c. */
	/* holders found by the last check */
	struct xmin_holders xmin_holders;
	/* when xmin_holders was sampled */
	monotime_t xmin_seen;
	struct background clearing;

	/* State of check_senders.c. */
	/* pid and last reply time of each standby's walsender */
	char replies[MEMBERS_MAX * 32];
	/* when the reply times were sampled */
	monotime_t replies_seen;
};

/* ---- check_backups.c ---- */
/* Returns true if the record of missing backups is no longer needed. */
bool check_backups_are_settled(const struct checker *checker);
/*
 * Returns true if the data directory has the record, and removes the record
 * instead if "settled" is true.  Runs in a worker.
 */
bool check_backups_look(const char *data_dir, bool settled);

/* ---- proof_gather.c ---- */
/* Must be called in every iteration of the main loop. */
void proofs_gather(struct checker *checker);

/* ---- check_watch.c ---- */
/* Begins the next periodic round at once. */
void check_watch_hurry(struct checker *checker);

#endif
