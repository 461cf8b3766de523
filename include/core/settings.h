/*
 * settings.h - the settings of a cluster: names, defaults, ranges and the rules
 * between them.
 *
 * The settings are part of the replicated state (state.h), and so are the same
 * on every member.  Settings that differ between hosts are in conf.h.
 */
#ifndef FAILOVERD_SETTINGS_H
#define FAILOVERD_SETTINGS_H

#include <stddef.h>
#include <stdint.h>

#include "core/limits.h"

#define SETTING_SSLMODE	    "replication_sslmode"
#define SETTING_SSLROOTCERT "replication_sslrootcert"
#define SETTING_SYNC_SITE   "sync_site"
#define SERVER_NAMES_MAX    64

#define SETTING_SITE_DISTANCE "site_distance"

#define SETTING_COPY_SLOTS "copy_logical_slots"

/* "auto" is on, but unlike "on" it overrides no value of PostgreSQL's. */
enum setting_switch {
	SWITCH_OFF,
	SWITCH_ON,
	SWITCH_AUTO
};

/*
 * The storage of a setting that has no place in a format level.  An agent that does
 * not know the setting only passes it on.
 */
#define SETTING_OPTIONAL 0

/*
 * The columns are the type and name of the member of struct settings, the name
 * for users, the storage, the values (see settings.c) and the help text.  The
 * storage of older settings is the format level that has a place for them; that
 * of a new one is SETTING_OPTIONAL.
 */
/* clang-format off */
#define SETTING_LIST(X)                                                        \
	X(NUMBER, heartbeat_ms, "heartbeat", 1, MS(200, 20, 5000),             \
	    "how often agents report and the primary renews its lease")        \
	X(NUMBER, election_ms, "election", 1, MS(1000, 100, 60000),            \
	    "shortest election timeout; the longest is twice that")            \
	X(NUMBER, lease_ms, "lease", 1, MS(5000, 2000, 120000),                \
	    "how long the primary may run without a majority")                 \
	X(NUMBER, detect_ms, "detect", 1, MS(1500, 200, 60000),                \
	    "how long a primary may be silent before it is suspected")         \
	X(NUMBER, hang_ms, "hang", 1, MS(5000, 1000, 120000),                  \
	    "how long PostgreSQL may fail to answer before it is fenced")      \
	X(NUMBER, promote_timeout_ms, "promote_timeout", 1,                    \
	    MS(30000, 1000, 3600000),                                          \
	    "how long a promotion may take before another is tried")           \
	X(NUMBER, sync_leave_ms, "sync_leave", 1, MS(2000, 100, 600000),       \
	    "how long a synchronous standby may be silent")                    \
	X(NUMBER, sync_join_ms, "sync_join", 1, MS(5000, 100, 600000),         \
	    "how long a standby must be healthy to become synchronous")        \
	X(NUMBER, clone_timeout_ms, "clone_timeout", 1,                        \
	    MS(60000, 5000, 3600000),                                          \
	    "time allowed for a cloned standby to start streaming")            \
	X(NUMBER, clone_command_timeout_ms, "clone_command_timeout", 1,        \
	    MS(21600000, 1000, 604800000),                                     \
	    "how long clone_command may take")                                 \
	X(NUMBER, sync_standbys, "sync_standbys", 1,                           \
	    AUTO(sync_standbys_is_given, COUNT(1, 1, SYNC_MAX)),               \
	    "number of standbys that must acknowledge a commit, or auto")      \
	X(NUMBER, pause_wait_ms, "pause_wait", 1, MS(5000, 0, 600000),         \
	    "how long a switchover waits for pooling gateways to be paused")            \
	X(NUMBER, on_crash, "on_crash", 1,                                     \
	    WORDS(0, "auto", "restart", "failover"),                           \
	    "auto, restart or failover: action on a crash of the primary")     \
	X(NUMBER, durability, "durability", 1,                                 \
	    AUTO(durability_is_given,                                          \
		WORDS(1, "required", "preferred", "async")),                   \
	    "auto, required, preferred or async")                              \
	X(NUMBER, failover_wait, "failover_wait", 1,                           \
	    WORDS(0, "seal", "lease"),                                         \
	    "seal or lease: lease also waits for the old lease to expire")     \
	X(NUMBER, clones, "clones", 1, COUNT(2, 1, CLONES_MAX),                \
	    "number of new nodes that can be set up at the same time")         \
	X(NUMBER, reclone, "reclone", 1, WORDS(0, "automatic", "ask"),         \
	    "automatic or ask: re-clone a standby that cannot rejoin")         \
	X(NUMBER, slot_ttl_ms, "slot_ttl", 1,                                  \
	    MS(86400000, 1000, INT64_C(31536000000)),                          \
	    "how long WAL is kept for an absent member")                       \
	X(NUMBER, disk_warn_ms, "disk_warn", 1,                                \
	    MS(14400000, 0, INT64_C(31536000000)),                             \
	    "warn if a disk will be full within this time")                    \
	X(NUMBER, max_lag_bytes, "max_lag_bytes", 1,                           \
	    BYTES(1048576, 0, INT64_MAX),                                      \
	    "with async, the maximum lag of a standby to be promoted")         \
	X(NUMBER, lag_warn_bytes, "lag_warn", 1,                               \
	    BYTES(67108864, 0, INT64_MAX),                                     \
	    "lag in bytes that raises an event; 0 turns it off")               \
	X(NUMBER, lag_warn_ms, "lag_warn_time", 1, MS(30000, 0, 86400000),     \
	    "lag in time that raises an event; 0 turns it off")                \
	X(TEXT, archive_command, "archive_command", 1, SHELL("pf"),            \
	    "archives each finished WAL file")                                 \
	X(TEXT, restore_command, "restore_command", 1, SHELL("pfr"),           \
	    "fetches WAL that a standby's upstream no longer has")             \
	X(TEXT, clone_command, "clone_command", 1, PROGRAM,                    \
	    "fills the data directory of a new standby from a backup")         \
	X(OTHER, tls.mode, SETTING_SSLMODE, 5,                                 \
	    AUTO(tls.is_given,                                                 \
		WORDS(0, "prefer", "require", "verify-ca", "verify-full")),    \
	    "auto, prefer, require, verify-ca or verify-full: members' TLS")   \
	X(OTHER, tls.rootcert, SETTING_SSLROOTCERT, 5, PATH,                   \
	    "root certificate file for replication_sslmode")                   \
	X(OTHER, sync_site, SETTING_SYNC_SITE, 6, WORDS(0, "any", "remote"),   \
	    "any or remote: the site of the standbys that commits wait for")   \
	X(TEXT, pool_roles, "pool_roles", SETTING_OPTIONAL, .check = NULL,     \
	    "roles that pooling gateways may serve, with commas between them") \
	X(NUMBER, events_kept, "events_kept", SETTING_OPTIONAL,                \
	    COUNT(5000, EVENTS_MAX, 50000),                                    \
	    "number of events that each node keeps")                           \
	X(NUMBER, server_certificates, "server_certificates",                  \
	    SETTING_OPTIONAL, WORDS(SWITCH_AUTO, "off", "on", "auto"),         \
	    "auto, on or off: the cluster issues PostgreSQL's certificates")   \
	X(TEXT, server_names, "server_names", SETTING_OPTIONAL, HOSTS,         \
	    "host names and addresses that applications connect to")           \
	X(NUMBER, copy_logical_slots, SETTING_COPY_SLOTS, SETTING_OPTIONAL,    \
	    WORDS(SWITCH_AUTO, "off", "on", "auto"),                           \
	    "auto, on or off: standbys keep copies of all logical slots")      \
	X(TEXT, verify_schedule, "verify_schedule", SETTING_OPTIONAL,          \
	    SCHEDULE("Sat 02:00"),                                             \
	    "when the nodes begin to verify their pages, in turn; or off")     \
	X(NUMBER, verify_rate_bytes, "verify_rate", SETTING_OPTIONAL,          \
	    BYTES(33554432, 1048576, INT64_C(17179869184)),                    \
	    "how much a node reads per second to verify its pages")            \
	X(NUMBER, copy_corrupt_pages, "copy_corrupt_pages", SETTING_OPTIONAL,  \
	    WORDS(0, "off", "on"),                                             \
	    "off or on: clones and rewinds accept corrupt pages")              \
	X(NUMBER, add_checksums, "add_checksums", SETTING_OPTIONAL,            \
	    WORDS(ADD_CHECKSUMS_AUTO, "auto", "at_once", "off"),               \
	    "auto, at_once or off: when nodes get data checksums")             \
	X(NUMBER, clone_from_backup, "clone_source", SETTING_OPTIONAL,         \
	    WORDS(0, "auto", "backup"),                                        \
	    "auto or backup: where a clone comes from without --source")       \
	X(TEXT, maintenance_window, "maintenance_window", SETTING_OPTIONAL,    \
	    WINDOW, "when patches take effect and hosts reboot; or off")       \
	X(NUMBER, maintenance_timeout_ms, "maintenance_timeout",               \
	    SETTING_OPTIONAL, MS(1800000, 30000, 86400000),                    \
	    "how long a host's turn may take, with its reboot")                \
	X(NUMBER, maintenance_pending, "maintenance_pending",                  \
	    SETTING_OPTIONAL, WORDS(0, "off", "on"),                           \
	    "off or on: the window applies settings that need a restart")      \
	X(NUMBER, maintenance_drill, "maintenance_drill", SETTING_OPTIONAL,    \
	    WORDS(0, "off", "on"), "off or on: every window has a switchover") \
	X(NUMBER, maintenance_gateways, "maintenance_gateways",                \
	    SETTING_OPTIONAL, WORDS(0, "off", "on"),                           \
	    "off or on: the window also reboots hosts that run a gateway")     \
	X(NUMBER, sites_are_near, SETTING_SITE_DISTANCE, SETTING_OPTIONAL,     \
	    WORDS(0, "far", "near"),                                           \
	    "far or near: far waits for the lease before it leaves a site")    \
	X(NUMBER, warm_timeout_ms, "warm_timeout", SETTING_OPTIONAL,           \
	    MS(60000, 0, 86400000),                                            \
	    "how long the standbys may warm their caches for a switchover")    \
	X(NUMBER, warm_rate_bytes, "warm_rate", SETTING_OPTIONAL,              \
	    BYTES(67108864, 8388608, INT64_C(17179869184)),                    \
	    "how much a standby reads per second to warm its cache")
/* clang-format on */

enum add_checksums {
	ADD_CHECKSUMS_AUTO,
	ADD_CHECKSUMS_AT_ONCE,
	ADD_CHECKSUMS_OFF
};

enum sslmode {
	SSLMODE_PREFER,
	SSLMODE_REQUIRE,
	SSLMODE_VERIFY_CA,
	SSLMODE_VERIFY_FULL
};
struct replication_tls {
	uint8_t mode; /* enum sslmode */
	/* root certificate file; "" = libpq's default */
	char rootcert[ROOTCERT_MAX_LEN + 1];
	bool is_given; /* Without this, "prefer" stands for "auto". */
	/* The rest comes from the sections; see offered_tls.h. */
	uint8_t offered; /* the strictest enum sslmode that all members serve */
	char ca[1024];	 /* the certificate of the server CA, or "" */
};

enum sync_site {
	SYNC_SITE_ANY,
	SYNC_SITE_REMOTE
};

#define SETTING_MEMBER_NUMBER(field) int64_t field;
#define SETTING_MEMBER_TEXT(field)   char field[SETTING_LINE_MAX + 1];
#define SETTING_MEMBER_OTHER(field)
struct settings {
#define X(type, field, ...) SETTING_MEMBER_##type(field)
	SETTING_LIST(X)
#undef X
	struct replication_tls tls;
	uint8_t sync_site; /* enum sync_site */
	/* Without these the default stands for "auto"; see durability.h. */
	bool durability_is_given, sync_standbys_is_given;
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

/* A row of SETTING_LIST. */
struct setting_row {
	const char *name, *help;
	size_t offset, size; /* within struct settings */
	int storage;
	bool is_command;
	const char *unit; /* "ms", "bytes" or ""; NULL for a text */
	int64_t def, min, max;
	/*
	 * If this is not 0, the default stands for "auto" unless the bool at this
	 * offset is true.  The setting's format level has no place for that bool,
	 * so a row of SECTION_SETTINGS with the setting's name stores it.
	 */
	size_t given_offset;
	const char *words[8]; /* the names of the values from 0 on, if any */
	const char *escapes;  /* what may follow "%" in a shell command */
	const char *unset;    /* what an empty text stands for, or NULL */
	int (*check)(const struct setting_row *row, const char *text,
	    char *errmsg);
};
/* The table ends with a row that has no name. */
extern const struct setting_row setting_rows[];
#define SETTING_EACH(row)                                                      \
	for (const struct setting_row *(row) = setting_rows;                   \
	     (row)->name != NULL; (row)++)

/* Returns NULL if there is no such setting. */
const struct setting_row *setting_named(const char *name);
/* Returns true if the setting is stored as a row of SECTION_SETTINGS. */
bool setting_is_keyed(const struct setting_row *row);
/* Returns true if commands and JSON treat the setting as a text. */
bool setting_is_line(const struct setting_row *row);
bool setting_is_default(const struct setting_row *row,
    const struct settings *settings);
/* Returns true if the setting has the bool of given_offset, and that is set. */
bool setting_is_given(const struct setting_row *row,
    const struct settings *settings);
void setting_mark_given(const struct setting_row *row,
    struct settings *settings, bool is_given);
/* Returns true if the value needs a row of SECTION_SETTINGS. */
bool setting_needs_row(const struct setting_row *row,
    const struct settings *settings);
bool setting_differs(const struct setting_row *row, const struct settings *a,
    const struct settings *b);
/* Returns 0 for a text. */
int64_t setting_number(const struct setting_row *row,
    const struct settings *settings);
/* These return a value as users type it, such as "16MB".  They may use text. */
#define SETTING_TEXT_MAX 32
const char *setting_text(const struct setting_row *row,
    const struct settings *settings, char text[SETTING_TEXT_MAX]);
const char *settings_format(const char *name, int64_t value,
    char text[SETTING_TEXT_MAX]);
const char *settings_format_unit(const char *unit, int64_t value,
    char text[SETTING_TEXT_MAX]);
/* Parses a value that is not a text: "500ms", "1min", "preferred" or "3". */
int settings_parse(const char *name, const char *text, int64_t *value,
    char *errmsg);

void settings_init(struct settings *settings);
/* The next three functions return -1 and change nothing for an invalid value. */
int settings_set(struct settings *settings, const char *name, int64_t value,
    char *errmsg);
/* Takes what setting_text() returns, or "" for the default. */
int settings_set_line(struct settings *settings, const char *name,
    const char *line, char *errmsg);
/* Takes the name and the value as a user typed them. */
int settings_set_text(struct settings *settings, const char *typed,
    const char *text, char *errmsg);
/*
 * Returns the setting to change next on the way from `now` to `wanted`, so that
 * the settings stay valid.  Returns NULL if no such change is left.
 */
const struct setting_row *settings_next_change(const struct settings *now,
    const struct settings *wanted);
/* Returns the lowest format level that can store these values. */
uint32_t settings_level(const struct settings *settings);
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
/*
 * Returns -1 with errmsg if that version of PostgreSQL would cut one of the
 * commands short.
 */
int settings_check_commands(const struct settings *settings, unsigned pg_major,
    char *errmsg);
/* Takes the next name from a list like server_names.  Returns false at its end. */
bool settings_next_name(const char **list, char name[ADDRESS_MAX_LEN + 1]);
const char *durability_name(int64_t durability);
const char *sslmode_name(unsigned mode);

/* This is settings_set_line() for the two TLS settings. */
int replication_tls_set(struct replication_tls *tls, const char *name,
    const char *line, char *errmsg);
/*
 * Returns true if a connection that works with the current TLS settings could
 * fail with the settings in `wanted`.
 */
bool replication_tls_asks_more(const struct replication_tls *now,
    const struct replication_tls *wanted);

#endif
