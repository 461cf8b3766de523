/*
 * postgres_fallback.h - saves the last working PostgreSQL configuration and falls
 * back to it.
 *
 * An error in postgresql.conf, in an included file or in ALTER SYSTEM does not
 * stop a running server, but prevents a start, and a failover may need one.  So
 * the settings of a running server are saved, and the server is started with
 * them while it rejects its own files.  All functions may block.  [worker]
 */
#ifndef FAILOVERD_POSTGRES_FALLBACK_H
#define FAILOVERD_POSTGRES_FALLBACK_H

#include <stddef.h>
#include <stdint.h>

#include "core/limits.h"

struct postgres;

/* The saved configuration in STATE_DIR, which replaces the user's files. */
#define POSTGRES_KEPT_CONF "kept.conf"
#define POSTGRES_KEPT_AUTO "kept.auto.conf"
/*
 * The suffix of a postgresql.auto.conf that prevented a start and was set
 * aside.
 */
#define POSTGRES_REFUSED ".refused"

/*
 * Returns true if the running server has only reloaded its present files, and
 * they are not the saved ones.  A reload survives errors that a start does not,
 * so such files must pass a trial start before they are saved.
 */
bool postgres_conf_is_untried(const struct postgres *pg, const char *lines);

/*
 * Saves a working configuration.  lines holds the settings from the user's
 * files, as reported by a running server that found no error in them.  proven
 * means that all of them are in effect and none is pending a restart.  asked_us
 * is the Unix time of the query, in microseconds; nothing is saved if a file
 * has changed since then or is open for writing.  Returns 0 or -1.
 */
int postgres_keep_conf(const struct postgres *pg, const char *lines,
    bool proven, int64_t asked_us, char *errmsg);

/*
 * Recreates a missing postgresql.conf from the saved configuration, if there is
 * one.  Call this before a start.  Returns 0 or -1.
 */
int postgres_restore_conf(const struct postgres *pg, char *errmsg);

/*
 * Keeps postgres_pick_conf() from blaming the configuration for the end of the
 * previous server.  Call this after a requested stop, which may have come
 * before the server read its data.  Returns 0 or -1.
 */
int postgres_forget_attempt(const struct postgres *pg, char *errmsg);

/*
 * Chooses the configuration for the next start; call this before
 * postgres_note_start().  *started becomes a copy of *pg with the chosen
 * config_file.  words gets the reason why the user's files are not used, or "".
 * log_from is the log offset of the previous start.  Returns 0 or -1.
 */
int postgres_pick_conf(const struct postgres *pg, int64_t log_from,
    struct postgres *started, char *words, size_t size, char *errmsg);

/*
 * Protects the configuration from Patroni; call this after
 * postgres_pick_conf().  A Patroni that is started again rewrites
 * postgresql.conf without failoverd's include and reloads.  So if Patroni has
 * managed this server, *started gets a config_file of failoverd's that includes
 * the user's file.  Returns 0 or -1.
 */
int postgres_shield_conf(const struct postgres *pg, struct postgres *started,
    char *errmsg);

/*
 * Prepares a running server that rejects its files to fall back to the saved
 * configuration.  config_file is the file that the server was started with.
 * Returns 1 if a restart with the saved configuration will help, 0 if the
 * server was already started that way so that a reload is enough, or -1 if no
 * fallback is available.
 */
int postgres_fall_back_conf(const struct postgres *pg, const char *config_file,
    char *errmsg);

/*
 * For a server that was started with the saved configuration, tests whether the
 * user's files have been corrected.  Returns 0 if so, and the next reload uses
 * them again; 1 if not, with the reason in words; or -1 if the test failed.
 */
int postgres_return_conf(const struct postgres *pg, char *words, size_t size,
    char *errmsg);

/*
 * Has "postgres -C" read config_file.  Returns 0 if PostgreSQL accepts it, or
 * with errmsg 1 if it does not, and -1 if it could not be run.  [worker]
 */
int postgres_test_conf(const struct postgres *pg, const char *config_file,
    unsigned timeout_ms, char *errmsg);

/*
 * Returns whether the server was started with a substitute for postgresql.conf,
 * which includes owned.conf whatever the user's file says.
 */
bool postgres_uses_substitute_conf(const struct postgres *pg);

#endif
