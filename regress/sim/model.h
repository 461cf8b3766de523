/*
 * model.h - the model's side of what orders ask of the world: the tasks of
 * work.h, the statements of statement.h, the children of work_copy.h.
 *
 * Takes the time that a host would, makes it true and brings the facts.  Decides
 * nothing.  Its events end with the agent that caused them.
 */
#ifndef FAILOVERD_MODEL_H
#define FAILOVERD_MODEL_H

#include "sim.h"
#include "consensus/statement.h"
#include "execute/work_copy.h"

/* What every node reads as the replication password. */
#define MODEL_PASSWORD		"simulated"
#define MODEL_STATEMENTS_MAX	16

struct model_statement {
	uint64_t number;		/* 0 = none */
	uint64_t agent_life, pg_life;
	enum statement_kind kind;
	char argument[SYNC_TEXT_MAX];	/* $1, or else the text */
	int64_t deadline;
	statement_done_fn *done;
	void *arg;
};

struct model_child {
	uint64_t number;		/* events of another are void */
	struct spawn spawn;		/* what it points to is gone */
	const struct node *source;
	uint64_t source_life;		/* of the PostgreSQL that it reads */
};

/* What a host has besides struct node. */
struct model_host {
	bool clone_whole;		/* says node->clone_marker */
	bool portless_marker;
	bool watched_marker, moving_marker;
	bool given;			/* its files are not ours */
	bool manager_runs;		/* of a scenario: somebody else's */
	bool copies_break;		/* of a scenario: each before its end */
	struct ssn list_before;		/* that its files said last */
	bool restores;			/* its files have a restore_command */
	uint64_t restoring_life;	/* of the PostgreSQL that asks for WAL */
	uint64_t numbers;		/* given to statements and children */
	struct model_statement statements[MODEL_STATEMENTS_MAX];
	struct model_child child;
	struct pg_disk copy;		/* see model_restore.h */
	uint32_t restored;		/* timeline of the last one taken */
};

/* ---- model_tasks.c ---- */
/* Before every run. */
void	model_reset(void);
struct model_host *model_host(const struct node *node);
/* How long a task takes that is begun beside the loop. */
int64_t	model_task_ns(struct node *node, const struct task *task);
/* Its effect, at the end of that time; sets and returns task->result. */
int	model_task(struct node *node, struct task *task);
void	model_write_files(struct node *node, const struct files *files);
/* 0, or -1 with errmsg: a PostgreSQL is at work in its data. */
int	model_check_stopped(const struct node *node, char *errmsg);
/* Does something go wrong by chance, so many times in a thousand? */
bool	model_slips(uint32_t permille);

/* ---- model_sql.c: as the entries of world.h ---- */
void	model_sql(struct node *node, const struct statement *statement);
void	model_cancel(struct node *node);
/* synchronous_standby_names as a session shows that list. */
void	model_sync_text(struct node *node, const struct ssn *ssn, char *text,
	    size_t size);

/* ---- model_probe.c: as the entries of world.h ---- */
void	model_look(struct node *node, struct probe *probe, pid_t postmaster,
	    uint32_t timeout_ms);
int	model_knock(struct node *node, const char *address, uint32_t timeout_ms,
	    void (*done)(void *arg, int answer), void *arg);
/* One that has seen nothing yet; free() ends it. */
struct probe *model_probe_new(void);
/* Carries out a task of server_tasks.h. */
int	model_server_task(struct node *node, struct task *task);

/* ---- model_wal.c ---- */
/* Carries out a task of wal_check.h. */
void	model_wal_task(struct node *node, struct task *task);

/* ---- guard.c: as the entries of world.h ---- */
int	model_attach_guard(struct node *node, struct guard_link *link,
	    const struct guard_callbacks *callbacks, void *arg, char *errmsg);
int	model_tell_guard(struct node *node, unsigned type, char *errmsg);
void	model_detach_guard(struct node *node, struct guard_link *link);

/* ---- model_copy.c ---- */
/* As the entries of world.h. */
struct child *model_spawn(struct node *node, const struct spawn *spawn,
	    char *errmsg);
void	model_stop(struct node *node, struct child *child, bool forget);
/* For model_task(): those of work_copy.h. */
int	model_copy_task(struct node *node, struct task *task);

#endif
