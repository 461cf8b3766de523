/*
 * execute_work.h - how a step reaches the world.
 */
#ifndef FAILOVERD_EXECUTE_WORK_H
#define FAILOVERD_EXECUTE_WORK_H

#include "consensus/statement.h"
#include "execute/work.h"

struct execute;

/*
 * A task of that kind, zeroed; size is that of its struct, which begins with a
 * struct work.  To be given to execute_work() or free().  NULL: out of memory.
 */
void	*execute_work_new(struct execute *ex, enum task_kind kind, size_t size);
/*
 * Begins it as the step under way.  done is called in the loop, unless the order
 * has changed, in which case only the step is over.  If start_fill() was called
 * and it went wrong or nobody waited, nobody knows what the files say.
 */
void	execute_work(struct work *work, const char *name,
	    void (*done)(struct work *));

/* Looks of work.h, here and now.  0, or -1 with the task's errmsg. */
int	execute_perform(const struct execute *ex, enum task_kind kind,
	    struct work_look *look);
int	execute_ask_postmaster(const struct execute *ex, enum task_kind kind,
	    struct postmaster_look *ask);
int	execute_read_password(const struct execute *ex,
	    char password[WORK_PASSWORD_MAX], char *errmsg);

/* A statement as the step under way; no done when the order has changed. */
typedef void execute_sql_fn(struct execute *ex, const char *error,
	    int row_count, int column_count, const char *const *rows);
void	execute_sql(struct execute *ex, const char *name,
	    enum statement_kind kind, const char *text, int param_count,
	    const char *const *params, uint32_t timeout_ms,
	    execute_sql_fn *done);
/* One that no step waits for; done always comes, and gets the execute. */
void	execute_sql_beside(struct execute *ex, enum statement_kind kind,
	    const char *text, uint32_t timeout_ms, statement_done_fn *done);

#endif
