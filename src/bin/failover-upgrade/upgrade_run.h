/*
 * upgrade_run.h - what the files of failover-upgrade share.
 *
 * Unless its comment says otherwise, a function returns 0, or -1 with the error
 * in run->errmsg.  The "old" cluster is the one that pg_upgrade reads, and the
 * "new" cluster is the one that it writes.
 */
#ifndef FAILOVER_UPGRADE_RUN_H
#define FAILOVER_UPGRADE_RUN_H

#include <sys/types.h>

#include "lib/fail.h"
#include "postgres/postgres.h"
#include "postgres/postgres_agent_access.h"
#include "postgres/private_server.h"
#include "upgrade/upgrade_marker.h"
#include "upgrade/upgrade_programs.h"
#include "upgrade/upgrade_request.h"

/*
 * This directory in the data directory holds the new cluster, so that hard links
 * work even if the data directory is a mount point.  Base backups and pgBackRest
 * skip names that start with "pgsql_tmp".
 */
#define WORK_NAME "pgsql_tmp_upgrade"
/* The list of the new cluster's files, and its pg_control, for the standbys. */
#define FILE_LIST_NAME	  "failoverd.files"
#define CONTROL_COPY_NAME "failoverd.control"
/* This file of a pair is written when the old cluster has stopped. */
#define STOPPED_NAME "stopped"

struct upgrade_run {
	struct upgrade_request request;
	struct conf conf;
	struct postgres pg; /* the node's own server */
	struct upgrade_marker marker;
	/* The node's settings that the new version accepts, by name. */
	json_t *settings;
	json_t *unknown; /* The keys are the settings that it rejects. */
	unsigned obstacles;
	int lock_fd;
	bool was_signaled; /* A signal has ended the last programs_run(). */
	char errmsg[ERRMSG_MAX];
};

/* A pair of clusters for pg_upgrade: the node's own, or copies. */
struct cluster_pair {
	char dir[CONF_PATH_MAX]; /* holds the new cluster and the logs */
	/* holds the sockets and the configuration files of their servers */
	char socket_dir[CONF_PATH_MAX];
	struct postgres old, new;
	/* The next four describe the old cluster; see cluster_pair_describe(). */
	char superuser[64], encoding[64], collate[256], ctype[256];
};

/* ---- programs.c ---- */
/* Sets marker.to.bin_dir, and the value for failoverd.conf. */
int programs_find(struct upgrade_run *run);
/* Runs a program of bin_dir, which argv[0] names, in the directory of its log. */
int programs_run(struct upgrade_run *run, const char *bin_dir,
    const char *const *argv, const char *log);
/* Returns the end of a log as text that the caller frees, or NULL. */
char *programs_read_log(const char *log);
/* Creates a directory.  An existing one is no error. */
int path_make(struct upgrade_run *run, const char *path);

/* ---- findings.c ---- */
/* Reports something that prevents the upgrade, with its remedy. */
void finding_obstacle(struct upgrade_run *run, const char *remedy,
    const char *format, ...) __attribute__((format(printf, 3, 4)));
/* Reports something that the operator should know beforehand. */
void finding_remark(const char *format, ...)
    __attribute__((format(printf, 1, 2)));
/* Prints an object as one line for the agent, and releases the object. */
void finding_print(json_t *object);

/* ---- paths.c ---- */
/* Fills marker.from and marker.to, and reports obstacles.  Changes nothing. */
int paths_plan(struct upgrade_run *run);
/* Returns text with the paths of marker.to, for the caller to free; or NULL. */
char *paths_rewrite(const struct upgrade_marker *marker, const char *text);

/* ---- paths_move.c ---- */
/* Reports whether a cluster occupies the new paths; see paths_clear(). */
void paths_check_vacant(struct upgrade_run *run);
/* Stops and sets aside an unused cluster that occupies the new paths. */
int paths_clear(struct upgrade_run *run);
/* Moves the directories and updates failoverd.conf.  Can be repeated. */
int paths_move(struct upgrade_run *run);

/* ---- settings.c ---- */
/* Fills run->settings and run->unknown.  An invalid value is an obstacle. */
int settings_read(struct upgrade_run *run, const char *scratch_dir);
/* Returns all settings of the node, as an object that the caller owns. */
json_t *settings_collect(const struct postgres *pg);
int settings_write(struct upgrade_run *run, json_t *settings, const char *path);

/* ---- settings_convert.c ---- */
/* Reports what settings_convert() would change, or could not change. */
void settings_check_files(struct upgrade_run *run);
/* Edits the node's configuration files for the other version. */
int settings_convert(struct upgrade_run *run);

/* ---- servers.c ---- */
enum server_use {
	SERVER_ISOLATED,    /* only this program connects, through a socket */
	SERVER_USERS_FILES, /* the same, but it loads the user's rules and TLS */
	SERVER_KEPT,   /* the same, briefly, on the data of a kept standby */
	SERVER_LINKED, /* isolated, and its tables are the old cluster's files */
	SERVER_FOR_STANDBYS /* the standbys connect to its TCP port */
};
int cluster_pair_init(struct upgrade_run *run, struct cluster_pair *pair,
    const char *dir, const char *old_dir, const char *socket_name);
/*
 * Writes the configuration of one of the pair's servers.  If options is not
 * NULL, it receives the command-line options for pg_upgrade's -o or -O.
 */
#define SERVER_OPTIONS_MAX 4096
int server_configure(struct upgrade_run *run, const struct cluster_pair *pair,
    const struct postgres *pg, enum server_use use, char *options);
/* Configures and starts a server, and waits until it accepts connections. */
int server_start(struct upgrade_run *run, const struct cluster_pair *pair,
    const struct postgres *pg, enum server_use use);
/* Stops a server if it is running.  at_once skips the shutdown checkpoint. */
int server_stop(struct upgrade_run *run, const struct postgres *pg,
    bool at_once);
const char *server_log(const struct cluster_pair *pair,
    const struct postgres *pg, char *path);

/* ---- sessions.c ---- */
/* Returns NULL with run->errmsg set on failure. */
PGconn *session_to_copy(struct upgrade_run *run,
    const struct cluster_pair *pair, const struct postgres *pg);
PGresult *session_list_databases(struct upgrade_run *run, PGconn *conn);
/* Runs a query in every database of conn's server, and visits each row. */
typedef void session_row_fn(void *arg, const char *database,
    const PGresult *result, int row);
int session_each_database(struct upgrade_run *run, PGconn *conn,
    const char *sql, session_row_fn *visit, void *arg);

/* ---- obstacles.c ---- */
/* Checks the live server's replication slots, and pgBackRest's version. */
int obstacles_on_node(struct upgrade_run *run, PGconn *conn);
/*
 * pg_upgrade records the new versions of predefined collations, as if their
 * indexes had been rebuilt.  These two carry the old versions over, so that
 * PostgreSQL and status warn until the operator has refreshed them.
 * The second one starts and stops the new cluster, before any client sees it,
 * and also calls fetch_allow().
 */
int collations_note(struct upgrade_run *run, const struct cluster_pair *pair,
    PGconn *conn);
int collations_restore(struct upgrade_run *run,
    const struct cluster_pair *pair);
/* collations, unless NULL, receives what obstacles_in_new() compares with. */
int obstacles_in_old(struct upgrade_run *run, PGconn *conn, json_t *collations);
int obstacles_in_new(struct upgrade_run *run, PGconn *conn, json_t *collations);

/* ---- physical_slots.c ---- */
/* Reports what becomes of the user's physical replication slots. */
int physical_slots_report(struct upgrade_run *run, PGconn *conn);
/* Stores the names that physical_slots_create() needs on the new primary. */
int physical_slots_note(struct upgrade_run *run, PGconn *conn);
int physical_slots_create(struct upgrade_run *run);

/* ---- base_copy.c ---- */
/* Takes a base backup of the node's server into pair->old. */
int base_copy_take(struct upgrade_run *run, PGconn *conn,
    const struct cluster_pair *pair, bool sparse);

/* ---- pg_upgrade.c ---- */
int cluster_pair_describe(struct upgrade_run *run, struct cluster_pair *pair,
    PGconn *conn);
/* Runs initdb for pair->new, with the options of the old cluster. */
int new_cluster_create(struct upgrade_run *run, struct cluster_pair *pair);
int pg_upgrade_run(struct upgrade_run *run, const struct cluster_pair *pair);

/* ---- explain_failure.c ---- */
/* Sets run->errmsg to the reason why pg_upgrade has failed.  Returns -1. */
int failure_describe(struct upgrade_run *run, const struct cluster_pair *pair);
/* Reports that reason and every object that the new version rejects. */
void failure_report(struct upgrade_run *run, struct cluster_pair *pair);

/* ---- file_list.c ---- */
/* Notes the catalogs that the standbys must fetch even if they get linked. */
int file_list_note_catalogs(struct upgrade_run *run,
    const struct cluster_pair *pair, PGconn *conn);
/*
 * Writes FILE_LIST_NAME and CONTROL_COPY_NAME into the new cluster.  Fails if a
 * linked file is newer than STOPPED_NAME.
 */
int file_list_write(struct upgrade_run *run, const struct cluster_pair *pair);
/* The name of one version's directory in a tablespace: PG_18_202506291. */
const char *file_list_version_name(const struct upgrade_side *side,
    char name[32]);

/* ---- one function for each enum upgrade_work ---- */
int work_try(struct upgrade_run *run);	   /* rehearsal.c; also rehearses */
int work_discard(struct upgrade_run *run); /* rehearsal.c */
int work_prepare(struct upgrade_run *run); /* convert.c */
int work_settle(struct upgrade_run *run);  /* convert.c */
int work_convert(struct upgrade_run *run); /* convert.c */
int work_fetch(struct upgrade_run *run);   /* fetch_catalogs.c */
int work_undo(struct upgrade_run *run);	   /* remove.c */
int work_clean(struct upgrade_run *run);   /* remove.c */
int work_switch(struct upgrade_run *run);  /* switch.c */
int work_keep(struct upgrade_run *run);	   /* verify.c */
int work_verify(struct upgrade_run *run);  /* verify.c */
int work_adapt(struct upgrade_run *run);   /* switch.c */
int work_analyze(struct upgrade_run *run); /* analyze.c */

/* ---- fetch_catalogs.c ---- */
/* Fails unless a server answers at the address that work_fetch() will call. */
int fetch_try_address(struct upgrade_run *run);
/* These take a session with the new cluster.  The first lets standbys read it. */
int fetch_allow(struct upgrade_run *run, PGconn *conn);
/* Fails unless a standby's session can read the list of its files. */
int fetch_try_reading(struct upgrade_run *run, PGconn *conn);

/* ---- verify.c ---- */
/* Fails unless the data that is to replace the node's own is there. */
int replacement_check(struct upgrade_run *run);

/* ---- convert.c ---- */
/* Sets up the pair that consists of the node's data directory and WORK_NAME. */
int cluster_pair_of_node(struct upgrade_run *run, struct cluster_pair *pair);
int marker_advance(struct upgrade_run *run, enum upgrade_phase phase);
/* Flushes the file systems of a cluster and its tablespaces. */
int cluster_sync(struct upgrade_run *run, const char *data_dir);

/* ---- remove.c ---- */
/*
 * Stops the pair's private servers, and waits until every program of an earlier
 * run has exited.  From then on, this run's programs hold run->lock_fd.
 */
int leftovers_stop(struct upgrade_run *run, const struct cluster_pair *pair);

#endif
