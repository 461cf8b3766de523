/*
 * ledger.h - which epochs are remembered.
 */
#ifndef FAILOVERD_LEDGER_H
#define FAILOVERD_LEDGER_H

#include "core/state.h"

/*
 * Makes room for one reign.  What goes is the oldest that nothing agreed on
 * needs: kept are the newest one and its parent, the last that opened, those
 * that a held cover names, and of every member the last that it led in its
 * present incarnation, since it may have been away ever since.  The epochs
 * that went on from the one that goes are then those of its parent.
 */
void	ledger_fold(struct state *state);

#endif
