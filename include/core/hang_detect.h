/*
 * hang_detect.h - does a living PostgreSQL hang, or is it merely busy?
 *
 * Three looks, each with a deadline of its own: a session that is there, a
 * new connection, and the WAL that somebody waits for.  Any one of them that
 * shows life resets its own count only.  What counts is time in which this
 * agent was awake itself: a host that was stunned, or has no CPU to give,
 * hears nobody through its own fault.  Pure.
 */
#ifndef FAILOVERD_HANG_DETECT_H
#define FAILOVERD_HANG_DETECT_H

#include <stdbool.h>
#include <stdint.h>

#include "core/lsn.h"
#include "core/monotime.h"
#include "core/settings.h"

/* Where sessions are silent and a new connection is still taken, it may only
 * be starved: so many times `hang`. */
#define HANG_PATIENCE	3

#define HANG_LIST(X)							\
	X(HANG_NOT, "it answers")					\
	X(HANG_SILENT, "it has answered neither sessions nor new connections " \
	    "for the time set by `hang`")				\
	X(HANG_DOOR, "it has answered no new connection for the time set by " \
	    "`hang`, and its postmaster has been inactive")		\
	X(HANG_WAL, "sessions have been waiting for a WAL flush for the time " \
	    "set by `hang`")

enum hang_why {
#define X(name, text) name,
	HANG_LIST(X)
#undef X
	HANG_COUNT
};

/* What the looks have shown, as of this turn. */
struct hang_facts {
	bool silent;		/* the last look got no answer of a session ... */
	int64_t silent_ms;	/* ... and was begun so long ago */
	uint8_t door;		/* enum port_answer: the last new connection */
	uint64_t activity;	/* what the postmaster has used since its
				 * start; 0 = not known, which is never "it
				 * has not moved" */
	bool wal_waits;		/* somebody waits for WAL to be written, and
				 * the sample that says so is of now */
	lsn_t flush;		/* of that sample */
};

struct hang {			/* all zero: nothing seen yet */
	int64_t soon_ms;	/* less than `hang` for a server that shows no
				 * life at all, see pace.h; 0 = `hang` */
	monotime_t turn;
	int64_t silent_ns, door_ns, wal_ns;
	uint64_t activity;
	bool door_answers;
	lsn_t flush;
};

/* Every turn of the agent, with the settings in force. */
void	hang_turn(struct hang *hang, const struct hang_facts *facts,
	    const struct settings *settings, monotime_t now);
enum hang_why hang_verdict(const struct hang *hang,
	    const struct settings *settings);
/* How long the verdict has been in the making, ms. */
int64_t	hang_elapsed_ms(const struct hang *hang,
	    const struct settings *settings);
const char *hang_text(unsigned why);

#endif
