/*
 * settings.h - the settings of a cluster: names, defaults, ranges and the rules
 * between them.
 *
 * The settings are part of the replicated state (state.h), and so are the same
 * on every member.  Settings that differ between hosts are in conf.h.
 */
#ifndef FAILOVERD_SETTINGS_H
#define FAILOVERD_SETTINGS_H

#include <stdbool.h>
#include <stdint.h>

#include "core/limits.h"

/* Columns: struct member, name, default, minimum, maximum, unit, help text. */
/* clang-format off */
#define SETTING_LIST(X)							\
	X(heartbeat_ms, "heartbeat", 200, 20, 5000, "ms",		\
	    "how often agents report and the primary renews its lease")	\
	X(election_ms, "election", 1000, 100, 60000, "ms",		\
	    "shortest election timeout; the longest is twice that")	\
	X(lease_ms, "lease", 5000, 2000, 120000, "ms",			\
	    "how long the primary may run without a majority")		\
	X(detect_ms, "detect", 1500, 200, 60000, "ms",			\
	    "how long a primary may be silent before it is suspected")	\
	X(hang_ms, "hang", 5000, 1000, 120000, "ms",			\
	    "how long PostgreSQL may fail to answer before it is fenced") \
	X(promote_timeout_ms, "promote_timeout", 30000, 1000, 3600000, "ms",\
	    "how long a promotion may take before another is tried")	\
	X(sync_leave_ms, "sync_leave", 2000, 100, 600000, "ms",		\
	    "how long a synchronous standby may be silent")		\
	X(sync_join_ms, "sync_join", 5000, 100, 600000, "ms",		\
	    "how long a standby must be healthy to become synchronous")	\
	X(clone_timeout_ms, "clone_timeout", 60000, 5000, 3600000, "ms",\
	    "time allowed for a cloned standby to start streaming")	\
	X(clone_command_timeout_ms, "clone_command_timeout", 21600000,	\
	    1000, 604800000, "ms",				\
	    "how long clone_command may take")				\
	X(sync_standbys, "sync_standbys", 1, 1, SYNC_MAX, "",		\
	    "number of standbys that must acknowledge a commit")	\
	X(pause_wait_ms, "pause_wait", 5000, 0, 600000, "ms",		\
	    "how long a switchover waits for poolers to be paused")	\
	X(on_crash, "on_crash", 0, 0, 2, "",				\
	    "auto, restart or failover: action on a crash of the primary") \
	X(durability, "durability", 1, 0, 2, "",			\
	    "required, preferred or async")				\
	X(failover_wait, "failover_wait", 0, 0, 1, "",			\
	    "seal or lease: lease also waits for the old lease to expire") \
	X(clones, "clones", 2, 1, CLONES_MAX, "",			\
	    "number of new nodes that can be set up at the same time")	\
	X(reclone, "reclone", 0, 0, 1, "",				\
	    "automatic or ask: re-clone a standby that cannot rejoin")	\
	X(slot_ttl_ms, "slot_ttl", 86400000, 1000, INT64_C(31536000000), "ms", \
	    "how long WAL is kept for an absent member")		\
	X(disk_warn_ms, "disk_warn", 14400000, 0, INT64_C(31536000000), "ms",\
	    "warn if a disk will be full within this time")		\
	X(max_lag_bytes, "max_lag_bytes", 1048576, 0, INT64_MAX, "bytes",\
	    "with async, the maximum lag of a standby to be promoted")	\
	X(lag_warn_bytes, "lag_warn", 67108864, 0, INT64_MAX, "bytes",	\
	    "lag in bytes that raises an event; 0 turns it off")	\
	X(lag_warn_ms, "lag_warn_time", 30000, 0, 86400000, "ms",	\
	    "lag in time that raises an event; 0 turns it off")
/* clang-format on */

/*
 * Settings that hold the command of a backup tool; "" if unset.  Columns:
 * struct member, name, the letters allowed after "%" (NULL if the command runs
 * without a shell), help text.
 */
/*
 * maximum length of a command; all command settings must fit into one log entry
 */
#define SETTING_LINE_MAX 263
/* clang-format off */
#define SETTING_LINE_LIST(X)						\
	X(archive_command, "archive_command", "pf",			\
	    "archives each finished WAL file")				\
	X(restore_command, "restore_command", "pfr",			\
	    "fetches WAL that a standby's upstream no longer has")	\
	X(clone_command, "clone_command", NULL,				\
	    "fills the data directory of a new standby from a backup")
/* clang-format on */

/*
 * TLS on PostgreSQL connections between members, from LEVEL_CONFIGURATION on.
 * Both settings are listed and changed as lines of text.
 */
#define SETTING_SSLMODE	    "replication_sslmode"
#define SETTING_SSLROOTCERT "replication_sslrootcert"
enum sslmode {
	SSLMODE_PREFER,
	SSLMODE_REQUIRE,
	SSLMODE_VERIFY_CA,
	SSLMODE_VERIFY_FULL
};
struct replication_tls {
	uint8_t mode; /* enum sslmode */
	/* root certificate file; "" = libpq's default */
	char rootcert[SETTING_LINE_MAX];
};

/*
 * Which standbys commits wait for, from LEVEL_SITES on.  This setting is also
 * listed and changed as a line of text.
 */
#define SETTING_SYNC_SITE "sync_site"
enum sync_site {
	SYNC_SITE_ANY,
	SYNC_SITE_REMOTE
};

struct settings {
#define X(field, name, def, min, max, unit, help) int64_t field;
	SETTING_LIST(X)
#undef X
#define X(field, name, escapes, help) char field[SETTING_LINE_MAX + 1];
	SETTING_LINE_LIST(X)
#undef X
	struct replication_tls tls;
	uint8_t sync_site; /* enum sync_site */
};

enum durability {
	DURABILITY_REQUIRED,
	DURABILITY_PREFERRED,
	DURABILITY_ASYNC
};
enum reclone {
	RECLONE_AUTOMATIC,
	RECLONE_ASK
};
enum on_crash {
	ON_CRASH_AUTO,
	ON_CRASH_RESTART,
	ON_CRASH_FAILOVER
};
enum failover_wait {
	FAILOVER_WAIT_SEAL,
	FAILOVER_WAIT_LEASE
};

/*
 * Parses the value of the named setting: "500ms", "1min", "preferred" or "3".
 */
int settings_parse(const char *name, const char *text, int64_t *value,
    char *errmsg);
int settings_set(struct settings *settings, const char *name, int64_t value,
    char *errmsg);
void settings_init(struct settings *settings);
/*
 * Describes a numeric setting.  settings_info() numbers these settings from 0
 * and returns false past the last one.
 */
struct setting_info {
	const char *name, *unit, *help;
	int64_t def, min, max;
};
bool settings_info(unsigned number, struct setting_info *info);
int64_t settings_value(const struct settings *settings, unsigned number);
/*
 * settings_format() writes a value as settings_parse() reads it, e.g. "16MB".
 */
#define SETTING_TEXT_MAX 32
const char *settings_format(const char *name, int64_t value,
    char text[SETTING_TEXT_MAX]);
/*
 * Finds the next single change that leads from `now` towards `wanted` and keeps
 * the settings valid.  Returns 1 and sets *name and *value; returns 0 if both
 * are already equal, or -1 if no valid change exists.
 */
int settings_next_change(const struct settings *now,
    const struct settings *wanted, const char **name, int64_t *value);
/*
 * Applies the timeouts of a profile: "lan" (the defaults) or "cloud" (for
 * virtual machines that may freeze for seconds).  Returns -1 for an unknown
 * profile.
 */
int settings_set_profile(struct settings *settings, const char *name,
    char *errmsg);
/*
 * Checks the ranges and the rules between the timeouts.  Returns -1 with errmsg
 * if a setting is invalid.
 */
int settings_check(const struct settings *settings, char *errmsg);
const char *durability_name(int64_t durability);
/*
 * Parses a value such as "2s", "16MB" or "7" for the unit "ms", "bytes" or "".
 * Returns -1 if the text is invalid.
 */
int settings_parse_unit(const char *unit, const char *text, int64_t *value);
const char *settings_format_unit(const char *unit, int64_t value,
    char text[SETTING_TEXT_MAX]);

/*
 * Describes a text setting.  settings_line() numbers these settings from 0 and
 * returns false past the last one.
 */
struct setting_line {
	const char *name, *help, *value, *def;
};
bool settings_line(const struct settings *settings, unsigned number,
    struct setting_line *line);
/* Returns the value of a text setting, or NULL if none has that name. */
const char *settings_line_named(const struct settings *settings,
    const char *name);
/*
 * Sets a text setting; "" unsets it.  Returns -1 and changes nothing if the
 * value is invalid.
 */
int settings_set_line(struct settings *settings, const char *name,
    const char *value, char *errmsg);
/* Validates all text settings.  Called by settings_check(). */
int settings_check_lines(const struct settings *settings, char *errmsg);
/* Sets a numeric or text setting from the text that the user typed. */
int settings_set_text(struct settings *settings, const char *name,
    const char *text, char *errmsg);

/* ---- settings_tls.c ---- */
const char *sslmode_name(unsigned mode);
/*
 * These set one TLS setting; "" sets the default.  They return -1 and change
 * nothing if the value is invalid.
 */
int replication_tls_set_mode(struct replication_tls *tls, const char *text,
    char *errmsg);
int replication_tls_set_rootcert(struct replication_tls *tls, const char *path,
    char *errmsg);
/* Returns true if either TLS setting differs from its default. */
bool replication_tls_is_set(const struct replication_tls *tls);
/*
 * Returns true if a connection that works with the current TLS settings could
 * fail with the settings in `wanted`.
 */
bool replication_tls_asks_more(const struct replication_tls *now,
    const struct replication_tls *wanted);

#endif
