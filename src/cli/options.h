/*
 * options.h - the command line of failoverctl.
 *
 * An option means the same for every command and may stand before or after
 * the command and its arguments; "--" ends the options.  Long names are
 * never abbreviated, so that an option added later cannot change what an
 * old script does.
 */
#ifndef FAILOVERCTL_OPTIONS_H
#define FAILOVERCTL_OPTIONS_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#define ARGUMENTS_MAX	64
#define SETTINGS_MAX	64

/*
 * name, long name, letter, argument (NULL for a switch), may be repeated,
 * help.
 */
#define CLI_OPTIONS(X)							\
	X(CONFIG, NULL, 'c', "FILE", false,				\
	    "configuration file (else $FAILOVERD_CONFIG)") \
	X(SOCKET, NULL, 'S', "SOCKET", false,				\
	    "control socket (else control.sock in run_dir)")		\
	X(FORMAT, "format", 0, "table|json", false,			\
	    "text for people (default) or one JSON object")		\
	X(YES, "yes", 0, NULL, false,					\
	    "do not ask before service is interrupted")			\
	X(WAIT, "wait", 0, NULL, false,					\
	    "wait until it is done (default)")				\
	X(NO_WAIT, "no-wait", 0, NULL, false,				\
	    "return as soon as the job is accepted")			\
	X(TIMEOUT, "timeout", 0, "TIME", false,				\
	    "give up waiting after this time, in seconds or 2min")	\
	X(HELP, "help", 'h', NULL, false,				\
	    "this help; after a command, help for it")			\
	X(VERSION, "version", 'V', NULL, false,				\
	    "print the version")					\
	X(CLUSTER, "cluster", 0, "NAME", false,				\
	    "name of the cluster, the same on every node")		\
	X(NODE, "node", 0, "NAME", false,				\
	    "name of this node")					\
	X(NAME, "name", 0, "NAME", false,				\
	    "name of the new node (else the first label of HOST)")	\
	X(ADVERTISE, "advertise", 0, "HOST[:PORT]", false,		\
	    "how the other agents reach this agent (port 7432)")	\
	X(PG_ADVERTISE, "pg-advertise", 0, "HOST[:PORT]", false,	\
	    "how standbys and clients reach PostgreSQL (port 5432)")	\
	X(DATA_DIR, "data-dir", 0, "DIR", false,			\
	    "data directory of PostgreSQL")				\
	X(ADOPT, "adopt", 0, "DIR", false,				\
	    "take over this data directory, or pgbackrest.conf")		\
	X(OBSERVE, "observe", 0, "DIR", false,				\
	    "only watch this data directory; see adopt")		\
	X(UNDO, "undo", 0, NULL, false,					\
	    "give the node back")					\
	X(FROM_BACKUP, "from-backup", 0, "end|immediate|TIME", false,	\
	    "recover the data from a backup, so far")			\
	X(EXTERNAL_CA, "external-ca", 0, NULL, false,			\
	    "certificates come from your own CA")			\
	X(CERTIFICATE, "certificate", 0, "FILE", false,			\
	    "what your own CA has signed")				\
	X(CONF, "conf", 0, "KEY=VALUE", true,				\
	    "a key of failoverd.conf")					\
	X(SET, "set", 0, "SETTING=VALUE", true,				\
	    "a setting of the cluster")					\
	X(ACCEPT_HOST_KEY, "accept-host-key", 0, "SHA256:...", false,	\
	    "host key to accept when known_hosts has none")	\
	X(REPLACE, "replace", 0, NULL, false,				\
	    "give up what was a member's data directory")				\
	X(REPLACE_NODE, "replace-node", 0, NULL, false,			\
	    "the member of this name is gone: it goes first")	\
	X(WAL_DIR, "wal-dir", 0, "DIR", false,				\
	    "the new node's WAL there, pg_wal becomes a link")		\
	X(TABLESPACE_MAPPING, "tablespace-mapping", 0, "OLD=NEW", true,	\
	    "a tablespace of the source goes to NEW")			\
	X(SOURCE, "source", 0, "auto|NODE|command", false,		\
	    "copy from it (else a standby close to the primary)")	\
	X(MAX_RATE, "max-rate", 0, "RATE", false,			\
	    "at most so much a second: 32M, 512k")			\
	X(COMPRESS, "compress", 0, "zstd|gzip|none", false,		\
	    "compress the copy on its way (none)")			\
	X(VIA, "via", 0, "direct|ssh", false,				\
	    "ssh: the copy goes through port 22 as well")		\
	X(VERIFY, "verify", 0, NULL, false,				\
	    "compare every byte copied with the manifest")		\
	X(CANCEL, "cancel", 0, "JOB", false,				\
	    "call off a clone, what waits, or a restore")		\
	X(DRY_RUN, "dry-run", 0, NULL, false,				\
	    "only check, and say what would be done")			\
	X(ACCEPT_DATA_LOSS, "accept-data-loss", 0, NULL, false,		\
	    "promote even if commits may be lost")			\
	X(FORCE, "force", 0, NULL, false,				\
	    "also to an unreachable standby, or with other roles")	\
	X(WATCH, "watch", 0, NULL, false,				\
	    "redraw every second until interrupted")			\
	X(FOLLOW, "follow", 0, NULL, false,				\
	    "go on with new events until interrupted")			\
	X(AFTER, "after", 0, "ID", false,				\
	    "only events after this one")				\
	X(FOR, "for", 0, "TIME", false,					\
	    "how long: 90s, 30min, 2h, 1d")				\
	X(AT, "at", 0, "TIME", false,					\
	    "when: \"2026-03-01 02:30\" in local time, or in 2h")	\
	X(WITNESS, "witness", 0, NULL, false,				\
	    "the new node only votes, and has no PostgreSQL")		\
	X(READ_ONLY, "read-only", 0, NULL, false,			\
	    "for reading: a standby if there is one")			\
	X(DBNAME, "dbname", 0, "NAME", false,				\
	    "database in the connection string")			\
	X(ROLLING, "rolling", 0, NULL, false,				\
	    "one node after the other, the primary last")		\
	X(PENDING, "pending", 0, NULL, false,				\
	    "only where changed settings wait for it")			\
	X(OUTPUT, "output", 'o', "FILE", false,				\
	    "write this file")						\
	X(NAGIOS, "nagios", 0, NULL, false,				\
	    "one line and an exit status as monitoring wants them")	\
	X(VERBOSE, "verbose", 'v', NULL, false,				\
	    "more about each node")					\
	X(KEEP, "keep", 0, "DAYS", false,				\
	    "how far back a restore can go (14d)")			\
	X(FULL, "full", 0, "WHEN", false,				\
	    "full backups (\"sun 02:00\"), or off")			\
	X(INCREMENTAL, "incremental", 0, "WHEN", false,			\
	    "incremental backups (\"02:00\"), or off")			\
	X(TEST, "test", 0, "WHEN", false,				\
	    "tests of a restore (\"sun 05:00\"), or off")		\
	X(TEST_QUERY, "test-query", 0, "SQL", false,			\
	    "a test fails unless this is true, in --dbname")		\
	X(ENCRYPT, "encrypt", 0, NULL, false,				\
	    "make a key, and encrypt all with it")			\
	X(KEY_FILE, "key-file", 0, "FILE", false,			\
	    "the key of the repository")				\
	X(CREDENTIALS, "credentials", 0, "FILE", false,			\
	    "of the object store: s3-key=, s3-key-secret=")		\
	X(OPTION, "option", 0, "NAME=VALUE", true,			\
	    "of pgBackRest: endpoint, region, process-max")		\
	X(STANZA, "stanza", 0, "NAME", false,				\
	    "name in the repository (else the cluster's)")		\
	X(ALSO, "also", 0, NULL, false,					\
	    "it is about the second repository")			\
	X(FROM_REPOSITORY, "from-repository", 0, "REPOSITORY", false,	\
	    "data and settings come from these backups")		\
	X(TO, "to", 0, "POINT", false,					\
	    "a time, latest, an LSN, a transaction, a name")		\
	X(ACCEPT, "accept", 0, NULL, false,				\
	    "the cluster goes on from the restored copy")

enum option {
#define X(id, name, letter, argument, many, help) OPTION_##id,
	CLI_OPTIONS(X)
#undef X
	OPTION_COUNT
};

#define OPTION_BIT(id)	(UINT64_C(1) << OPTION_##id)

/* The options that every command takes. */
#define OPTIONS_GLOBAL	(OPTION_BIT(CONFIG) | OPTION_BIT(SOCKET) |	\
	OPTION_BIT(FORMAT) | OPTION_BIT(YES) | OPTION_BIT(WAIT) |	\
	OPTION_BIT(NO_WAIT) | OPTION_BIT(TIMEOUT) | OPTION_BIT(HELP) |	\
	OPTION_BIT(VERSION))

struct settings {
	unsigned count;
	const char *text[SETTINGS_MAX];	/* "KEY=VALUE" */
};

#define OPTION_WORDS	7

struct options {
	uint64_t given;			/* OPTION_BIT()s */
	const char *value[OPTION_COUNT];
	struct settings conf, set, mapping, engine;
	char word[OPTION_WORDS][64];	/* values that are names or words */
	unsigned words;
	char rate[32];
	char joined[64], point[128];
	unsigned count;			/* arguments, the command first */
	const char *argument[ARGUMENTS_MAX];
};

/*
 * Reads the command line; the texts stay argv's.  0, or -1 with errmsg.
 * Whether an option belongs to the command is options_check()'s business.
 */
int	options_read(struct options *options, int argc, char *const *argv,
	    char *errmsg);

/* -1 with errmsg if an option is given that is neither global nor allowed. */
int	options_check(const struct options *options, const char *command,
	    uint64_t allowed, char *errmsg);

/* The words by which the options of the set are given, one a line. */
void	options_words(FILE *out, uint64_t set);

/* Prints name, argument and help of each option in the set. */
void	options_print(FILE *out, uint64_t set);

#endif
