/*
 * database_orders.h - the commands of upgrade and restore, as the coordinator
 * judges them.
 *
 * Each function may be called at any time, lets no time pass, and returns true
 * if the command was accepted.  The checkers allow for what it announces as lost.
 */
#ifndef FAILOVERD_DATABASE_ORDERS_H
#define FAILOVERD_DATABASE_ORDERS_H

#include "core/database_commands.h"
#include "sim.h"

/* keep is a node's name, "none" or "". */
bool order_upgrade_start(const char *keep);
bool order_upgrade_finish(void);
bool order_upgrade_rollback(void);
/* The node restores the primary's WAL up to a few records before its end. */
bool order_restore_begin(struct node *node);
bool order_restore_accept(bool accept_data_loss);

/* Returns the remedy that `status` would name now. */
enum database_remedy order_advised(struct database_advice *advice);

#endif
