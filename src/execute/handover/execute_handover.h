/*
 * execute_handover.h - a PostgreSQL that is not ours, or is between the two.
 */
#ifndef FAILOVERD_EXECUTE_HANDOVER_H
#define FAILOVERD_EXECUTE_HANDOVER_H

#include <stdbool.h>
#include <stdint.h>

#include "core/limits.h"
#include "core/lsn.h"
#include "core/monotime.h"

struct execute;
struct former_servers;

struct handover_run {
	bool known, watched, moving;	/* the markers */
	uint64_t attempt;		/* entry of the adoption that these are of: */
	char failure[TEXT_MAX_LEN + 1];	/* "" = none */
	monotime_t stopped, taken;
	lsn_t replayed;
	unsigned falls;			/* starts that ended by themselves */
	bool ran, served;
	uint32_t interrupted_ms;
	uint64_t flushed;		/* entry of the checkpoint before a stop */
	monotime_t retry_at;
	bool looking;			/* for its postmaster */
	monotime_t looked;
};

/* ---- execute_handover.c ---- */
/* True: this turn is over, and the table of the order is not to be read. */
bool	handover_turn(struct execute *ex);
/* The order has another result: an adoption may have come to its end. */
void	handover_note_result(struct execute *ex);
/* The other members whose PostgreSQL is ours. */
void	handover_fill_servers(const struct execute *ex,
	    struct former_servers *servers);

/* ---- execute_watch.c ---- */
/* Every turn: is the server here only watched?  Then it is looked for. */
void	watch_turn(struct execute *ex, bool watched);

#endif
