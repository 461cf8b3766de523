/*
 * postgres_good.h - the configuration that PostgreSQL was last well with.
 *
 * A slip in postgresql.conf, in a file that it includes or by ALTER SYSTEM
 * keeps no running server from going on, but it keeps one from starting, and a
 * failover may have to start one.  So what a server runs with is kept, and it
 * is started with that while its own files are refused.  Everything here may
 * block.  [worker]
 */
#ifndef FAILOVERD_POSTGRES_GOOD_H
#define FAILOVERD_POSTGRES_GOOD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/limits.h"

struct postgres;

/* What stands for the user's files: STATE_DIR/kept.conf. */
#define POSTGRES_KEPT_CONF	"kept.conf"
/* Beside postgresql.auto.conf: the one that no start was possible with. */
#define POSTGRES_REFUSED	".refused"

/*
 * Keeps lines, the settings of a running server's files without failoverd's
 * own, as it says them itself; it found no error there.  proven: all of them
 * are in force, none waits for a restart.  asked_us: unix time in us when it
 * was asked; files that have changed since, or are open for writing, are
 * another matter, and nothing is kept.  0 or -1.
 */
int	postgres_keep_conf(const struct postgres *pg, const char *lines,
	    bool proven, int64_t asked_us, char *errmsg);

/*
 * Before a start: a postgresql.conf that is gone is written anew from what was
 * kept, if there is anything.  0 or -1.
 */
int	postgres_restore_conf(const struct postgres *pg, char *errmsg);

/*
 * Before a start, and before postgres_note_start(): *started is *pg with the
 * config_file to start with.  words: why that is not the user's, "" = it is.
 * log_from: where the log of the start before began.  0 or -1.
 */
int	postgres_pick_conf(const struct postgres *pg, int64_t log_from,
	    struct postgres *started, char *words, size_t size, char *errmsg);

/*
 * After that.  A Patroni that is started rewrites postgresql.conf without our
 * line, and reloads: where one has been, *started gets a file of ours that
 * includes the user's.  0 or -1.
 */
int	postgres_shield_conf(const struct postgres *pg, struct postgres *started,
	    char *errmsg);

/*
 * Of a running server that refuses its files, config_file being what it was
 * started with: 1: a start with what was kept is sure to help.  0: that one has
 * been before, and a reload will do.  -1: no way is known.
 */
int	postgres_go_back(const struct postgres *pg, const char *config_file,
	    char *errmsg);

/*
 * Of a server that was started with what was kept: are the user's files right
 * by now?  0: yes, and it follows them again once it is reloaded.  1: no, and
 * words say why.  -1: that could not be found out.
 */
int	postgres_return_conf(const struct postgres *pg, char *words,
	    size_t size, char *errmsg);

#endif
