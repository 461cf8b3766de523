/*
 * private_server.h - runs the program postgres without a guard: as a server that
 * no client can reach, in single-user mode, or only to ask for its version.
 *
 * Settings are JSON objects as in postgres_setting.h.  [worker]
 */
#ifndef FAILOVERD_PRIVATE_SERVER_H
#define FAILOVERD_PRIVATE_SERVER_H

#include <jansson.h>

#include "lib/child_process.h"
#include "postgres/postgres.h"

/* Returns the settings that isolate a server, which the caller releases. */
json_t *private_server_settings(unsigned major);
/*
 * Removes the node's settings that would lead a server to other systems or to
 * the node's files, and those that match the extended shell pattern "also".
 */
void private_server_drop_settings(json_t *settings, const char *also);
/* Sets absolute paths for the TLS files that values, or else the node, names. */
void private_server_locate_tls(json_t *settings, const struct postgres *node,
    json_t *values);
void private_server_set(json_t *settings, const char *name, const char *value);

/* Puts settings on a command line, where they override postgresql.auto.conf. */
void private_server_add_options(struct arguments *args, json_t *settings);

struct private_server {
	const struct postgres *pg;
	const char *config_file, *log;
	/*
	 * If this is set, the server's connections through libpq fail until that
	 * directory has a RESTORED_SERVICE_FILE.
	 */
	const char *service_dir;
	json_t *overrides; /* NULL, or settings for the command line */
	/* In pg_upgrade's mode, not even a wraparound starts autovacuum. */
	bool binary_upgrade;
	struct child_process process; /* needs no argv and no fds */
	int64_t timeout_ms;	      /* 0 = none */
	void (*waiting)(void
		*arg); /* If set, this is called during recovery. */
	void *arg;
};

/*
 * Starts a server, and returns 0 once it accepts connections.  Returns 1 with its
 * reason in errmsg if it exits, or -1 with errmsg.
 */
int private_server_start(struct private_server server, char *errmsg);
bool private_server_is_ready(const struct postgres *pg, pid_t pid);
/* Returns true if a server has run, and the last one's options lack own_path. */
bool private_server_others_ran(const struct postgres *pg, const char *own_path);

/*
 * Runs each line of sql on a stopped server, in a template if database is NULL.
 * Returns 0 or -1.  A statement that fails only sets errmsg.  found gets the
 * first value of a column with that name, or "".
 */
int postgres_single_user(const struct postgres *pg, const char *database,
    const char *sql, uint32_t timeout_ms, char found[64], char *errmsg);
/* Gets a version such as "18.6".  Returns its major part, or 0 with errmsg. */
unsigned postgres_program_version(const char *bin_dir, char version[32],
    char *errmsg);

#endif
