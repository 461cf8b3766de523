/*
 * execute_standby.h - what a running standby is watched for: the archive, a
 * paused replay, ends again and again.
 */
#ifndef FAILOVERD_EXECUTE_STANDBY_H
#define FAILOVERD_EXECUTE_STANDBY_H

#include "core/crash_loop.h"
#include "core/report.h"
#include "execute/work_start.h"

struct execute;

/* What a standby takes from the archive, and a primary's lost slots. */
struct archive_run {
	bool feeds;		/* restore_command is to be in force */
	lsn_t end;		/* so far its WAL reached ... */
	monotime_t moved;	/* ... since then */
	monotime_t broken;	/* it was last seen not to stream */
	monotime_t slots_made;
	uint32_t lost_count;	/* members that have yet to stream again */
	uint32_t lost[LOST_SLOTS_MAX];
};

/* Why the replay of this standby is paused. */
struct pause_run {
	monotime_t looked;
	int32_t postmaster;		/* of whose replay this is said: */
	char why[TEXT_MAX_LEN + 1];	/* only a restart helps; "" = it may */
};

/* A standby that does not get well. */
struct relapse_run {
	struct relapse count;
	uint32_t judged;	/* count.ends when that was judged last ... */
	bool blamed;		/* ... and the data were found to blame */
	bool stuck;		/* it runs, and gets no WAL */
	int64_t log_from;	/* where its log began at the last start */
	char words[TEXT_MAX_LEN + 1];	/* its last, "" = not known */
};

/* ---- execute_archive.c ---- */
/*
 * A standby that follows: is it to be fed from the archive?  True while its
 * PostgreSQL is stopped for that.
 */
bool	archive_turn(struct execute *ex, const struct report *report);
/* Do the files say other commands than they are to? */
bool	archive_is_due(const struct execute *ex);
void	archive_fill(struct execute *ex, struct files *files,
	    uint32_t upstream_id);
/* On a primary: has a slot been lost that is of use when it is made anew? */
bool	archive_slots_due(struct execute *ex);
void	archive_fill_report(const struct execute *ex, struct report *report);

/* ---- execute_pause.c ---- */
/* Is replay paused, and why?  True while that is being found out. */
bool	pause_turn(struct execute *ex, const struct report *report);
/* This PostgreSQL replays no more, and could not be promoted. */
bool	pause_needs_restart(const struct execute *ex);
const char *pause_why(const struct execute *ex);	/* "" = it does */

/* ---- execute_crash_loop.c ---- */
/* A standby that follows: true when its PostgreSQL is started again. */
bool	relapse_turn(struct execute *ex, const struct report *report);
/* Before a start: is it to be found out whether the data are to blame? */
bool	relapse_is_suspected(const struct execute *ex);
void	relapse_judged(struct execute *ex, const struct start_work *start);
/* They are, and no start is tried for now. */
bool	relapse_is_resting(const struct execute *ex);
/* Its data are others now. */
void	relapse_forget(struct execute *ex);

/* ---- execute_damage.c ---- */
/* Before a start.  True: missing files forbid it, and the report says so. */
bool	damaged_stays_down(struct execute *ex);
/* Of a standby that follows.  True: it is being stopped for missing files. */
bool	damaged_standby_stops(struct execute *ex);
/* Adds the damage, and asks for a new copy where that is the remedy. */
void	damaged_fill_report(const struct execute *ex, struct report *report);

#endif
