/*
 * execute_work.h - runs a step as a worker task or as an SQL statement.
 */
#ifndef FAILOVERD_EXECUTE_WORK_H
#define FAILOVERD_EXECUTE_WORK_H

#include "consensus/statement.h"
#include "execute/work.h"

struct execute;

/*
 * Allocates a zeroed task of the given kind.  size is the size of the task's
 * struct, which must begin with a struct work.  Pass the result to
 * execute_work() or free().
 */
void *execute_work_new(struct execute *ex, enum task_kind kind, size_t size);
/*
 * Starts the task as the running step.  done is called in the main loop, unless
 * the order has changed in the meantime.  If the task writes PostgreSQL's files
 * (see start_fill()) and either fails or is outdated by a new order, the
 * contents of those files are treated as unknown.
 */
void execute_work(struct work *work, const char *name,
    void (*done)(struct work *));

/*
 * Runs one of the quick checks of work.h synchronously.  Returns 0, or -1 with
 * the error in the task's errmsg.
 */
int execute_perform(const struct execute *ex, enum task_kind kind,
    struct work_look *look);
int execute_ask_postmaster(const struct execute *ex, enum task_kind kind,
    struct postmaster_look *ask);
int execute_read_password(const struct execute *ex,
    char password[WORK_PASSWORD_MAX], char *errmsg);

/*
 * execute_sql() runs a statement as the current step.  Its callback is not
 * called if the order has changed in the meantime.
 */
typedef void execute_sql_fn(struct execute *ex, const char *error,
    int row_count, int column_count, const char *const *rows);
void execute_sql(struct execute *ex, const char *name, enum statement_kind kind,
    const char *text, int param_count, const char *const *params,
    uint32_t timeout_ms, execute_sql_fn *done);
/*
 * Runs a statement in the background, without making it a step.  done is always
 * called, with ex as its argument.
 */
void execute_sql_beside(struct execute *ex, enum statement_kind kind,
    const char *text, uint32_t timeout_ms, statement_done_fn *done);

#endif
