/*
 * conf.h - failoverd.conf: the node-local keys (failoverd.conf(5)).
 *
 * One table in conf.c {path, type, default, help} drives parsing, the
 * defaults, `failoverd -T` and the man page's list.  Unknown keys, wrong
 * types and values out of range are errors that name file, line and key.
 */
#ifndef FAILOVERD_CONF_H
#define FAILOVERD_CONF_H

#include <stdbool.h>
#include <stddef.h>

#include "core/limits.h"

#define CONF_PATH_MAX	512
#define CONF_PEERS_MAX	16
#define CONF_LIST_MAX	16384
#define CONF_CLUSTERS_MAX 200

#define CONF_PGBOUNCER_GONE "pgbouncer_admin is set, but the agent no longer " \
	"points a PgBouncer to the primary"
#define CONF_PGBOUNCER_HINT "Move its clients to a pooling gateway (see " \
	"failover-gateway(8)), and remove the keys pgbouncer_* from failoverd.conf."

struct conf {
	char file[CONF_PATH_MAX];	/* where it was read from */
	char cluster[NAME_MAX_LEN + 1];
	char node[NAME_MAX_LEN + 1];
	char listen[ADDRESS_MAX_LEN + 1];
	char advertise[ADDRESS_MAX_LEN + 1];
	unsigned peer_count;
	char peers[CONF_PEERS_MAX][ADDRESS_MAX_LEN + 1];
	char join_secret_file[CONF_PATH_MAX];
	bool has_join_secret;		/* in that file or in the environment */
	char gateway_secret_file[CONF_PATH_MAX];
	char pool_secret_file[CONF_PATH_MAX];
	char site[NAME_MAX_LEN + 1];
	char create[8];			/* "auto", "yes" or "no" */
	char initial_config[CONF_PATH_MAX];
	char backup_repository[CONF_PATH_MAX];
	char backup_credentials_file[CONF_PATH_MAX];
	char backup_key_file[CONF_PATH_MAX];
	char backup_options[1024];	/* "region=eu-west-1, process-max=4" */

	bool has_postgresql;		/* false on a witness */
	char pg_advertise[ADDRESS_MAX_LEN + 1];	/* postgresql.advertise */
	char data_dir[CONF_PATH_MAX];	/* postgresql.data_dir */
	char config_file[CONF_PATH_MAX];	/* "" = found, see postgres.h */
	char bin_dir[CONF_PATH_MAX];	/* "" = found */
	char pg_user[64];
	char passfile[CONF_PATH_MAX];
	char log_file[CONF_PATH_MAX];
	char listen_addresses[256];	/* "" = leave it to postgresql.conf */
	char socket_dir[CONF_PATH_MAX];	/* "" = leave it to postgresql.conf */

	char state_dir[CONF_PATH_MAX];
	char run_dir[CONF_PATH_MAX];
	char control_group[64];
	char http[ADDRESS_MAX_LEN + 1];
	char http_names[1024];		/* "db.example.org, *.example.net" */
	char http_clusters[CONF_LIST_MAX];	/* "a:8008 b:8008, c:8008" */
	char tags[512];			/* "region=eu, noloadbalance" */
	char watchdog[CONF_PATH_MAX];
	char log_level[16];
	char known_hosts[CONF_PATH_MAX];
	char authorized_keys[CONF_PATH_MAX];	/* "" = in ~/.ssh */
	char hooks[CONF_PATH_MAX];	/* "" = none are run */
	bool names_pgbouncer;		/* see CONF_PGBOUNCER_GONE */

	bool uses_environment;		/* a variable has set a key */
	unsigned chosen;		/* which keys node_defaults.h has set */
	char stored_advertise[ADDRESS_MAX_LEN + 1], stored_pg_port[8];
};

/* Every key at its default. */
void	conf_init(struct conf *conf);

/* Reads and checks a file.  0, or -1 with errmsg (file:line, key, hint). */
int	conf_read(struct conf *conf, const char *path, char *errmsg);

/* Sets the keys that a file has, and does not ask for any others. */
int	conf_read_over(struct conf *conf, const char *path, char *errmsg);

/*
 * Reads this node's configuration: the file, if there is one, then the variables
 * FAILOVERD_*, then what conf_store_defaults() has stored.  note, which may be
 * NULL, is told of each variable that is ignored or overrides the file.
 */
int	conf_load(struct conf *conf, const char *path,
	    void (*note)(const char *text), char *errmsg);

/* May the name, the addresses and data_dir be left to node_defaults.h? */
bool	conf_takes_defaults(const struct conf *conf);

/*
 * Stores the name and the paths of such a node in state_dir, so that they outlive
 * a new host name or a newer PostgreSQL package.  Does nothing for other nodes.
 */
int	conf_store_defaults(const struct conf *conf, char *errmsg);

/* Changes the stored data_dir, if there is one. */
int	conf_store_data_dir(const char *state_dir, const char *data_dir,
	    char *errmsg);

/* Sets the keys that have a variable. */
int	conf_take_environment(struct conf *conf, char *errmsg);

/* Fails for a variable FAILOVERD_* that nothing reads, with the nearest name. */
int	conf_check_variables(char *errmsg);

/*
 * Sets one key by its path ("state_dir", "postgresql.data_dir") from text,
 * as `--conf KEY=VALUE` does.  -1 with errmsg for an unknown key.
 */
int	conf_set(struct conf *conf, const char *key, const char *value,
	    char *errmsg);

/* The checks that need all keys: names, addresses, paths inside others. */
int	conf_check(const struct conf *conf, char *errmsg);

/*
 * What this host must have, for whoever asks before a start: the addresses to
 * listen on, each free of the other.  1: an agent would start, but without its
 * health checks, as errmsg says.
 */
int	conf_check_here(const struct conf *conf, char *errmsg);

/*
 * Writes a file that conf_read() reads back to the same values, keys at
 * their default left out: temporary name, fsync, rename, fsync(directory).
 */
int	conf_write(const struct conf *conf, const char *path, char *errmsg);

/* The path of each key, by number from 0 on; NULL behind the last. */
const char *conf_key_name(unsigned number);

/*
 * For a file that is read again: the next key, from *at on, whose value
 * differs; NULL at the end.  *at is 0 for the first.
 */
const char *conf_next_change(const struct conf *before,
	    const struct conf *after, size_t *at);
/* Does that key take effect without a restart of the agent? */
bool	conf_is_live(const char *key);
/* Takes over those that do. */
void	conf_take_live(struct conf *conf, const struct conf *after);

/* Prints every key with its value and help, for `failoverd -T`. */
void	conf_print(const struct conf *conf, void *stdio_file);
/* Returns the same as a text, which the caller frees, or NULL. */
char	*conf_describe(const struct conf *conf);

/*
 * The path to use: option, $FAILOVERD_CONFIG, compiled-in default.  In place of a
 * default that does not exist, it is the file of a single server, if there is one.
 */
const char *conf_default_path(const char *option);
/*
 * A cluster that is restored here sets up backup_repository by itself.  That is not
 * done to an object store, which any copy of the configuration can reach.
 */
bool	conf_resumes_backups(const struct conf *conf);
/* The image's entry script has written this configuration, for a single server. */
bool	conf_is_single(const struct conf *conf);

/* [a-z][a-z0-9-]{0,30} */
bool	conf_is_name(const char *name);

/*
 * "host:port", "[v6]:port", "host" (then default_port) -> host, port.
 * 0, or -1 with errmsg.
 */
int	conf_split_address(const char *address, const char *default_port,
	    char *host, size_t host_size, char *port, size_t port_size,
	    char *errmsg);

/*
 * The same as people type it, into the text that is kept: "7432" and "*:7432"
 * where this host listens, blanks around it.  -1 with errmsg, which says how it
 * is written: a URL, an IPv6 address without brackets, 10.0.0.256.
 */
int	conf_read_address(const char *text, const char *default_port,
	    bool listens, char out[ADDRESS_MAX_LEN + 1], char *errmsg);

/* Adds the missing brackets to "::1" or "2001:db8::1:7432"; copies all else. */
void	conf_add_brackets(const char *text, const char *default_port, char *out,
	    size_t size);

#endif
