/*
 * execute_handover.h - a PostgreSQL that failoverd does not manage.
 *
 * Such a server is observed, is being adopted or handed back, or was started
 * without a guard.
 */
#ifndef FAILOVERD_EXECUTE_HANDOVER_H
#define FAILOVERD_EXECUTE_HANDOVER_H

#include "execute_internal.h"

/* ---- execute_handover.c ---- */
/*
 * Takes the next step of an adoption or of handing PostgreSQL back.  Returns
 * true if the order's own steps must be skipped in this main loop iteration.
 */
bool handover_turn(struct execute *ex);
/* Checks whether the order's new result has completed an adoption. */
void handover_note_result(struct execute *ex);
void handover_fill_report(const struct execute *ex, struct report *report);

/* ---- execute_unmanaged.c ---- */
/* Kills any PostgreSQL that runs in the data directory without a guard. */
void stray_turn(struct execute *ex);

#endif
