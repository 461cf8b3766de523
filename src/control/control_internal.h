/*
 * control_internal.h - one request, shared by control*.c.
 */
#ifndef FAILOVERD_CONTROL_INTERNAL_H
#define FAILOVERD_CONTROL_INTERNAL_H

#include <jansson.h>

#include "clone/clone_job.h"
#include "consensus/coordinator.h"
#include "control/control_server.h"
#include "control_commands.h"
#include "execute/lease_client.h"
#include "execute/server.h"
#include "lib/json_text.h"
#include "lib/workers.h"
#include "membership/membership.h"
#include "net/control.h"

typedef void request_fn(struct request *r);
typedef void request_failure_fn(struct request *r, const char *why);

struct request {
	struct request *next;
	struct control *control;
	const struct control_parts *parts;
	struct local *local;		/* these four are those of parts */
	struct server *server;
	struct coordinator *coordinator;
	struct membership *membership;
	uv_pipe_t pipe;
	uv_shutdown_t shutdown;
	char *input;
	size_t input_len, input_size;
	bool dispatched, answered, closed, orphaned;
	int pending;			/* callbacks that still point here */
	char cmd[32];
	json_t *args, *data;
	char last_progress[TEXT_MAX_LEN + 1];

	/* asked by another node for one of its clients */
	char remote_node[NAME_MAX_LEN + 1];
	uint32_t remote_id;
	/* asked by this very agent */
	control_answer_fn *done;
	void *done_arg;
	/* asked by this very agent of another node */
	control_answer_fn *answer;
	void *answer_arg;
	json_t *kept_answer;		/* in "answers" of another request */
	/* forwarded to the coordinator, or asked of that node */
	uint32_t forward_id;
	char forwarded_to[NAME_MAX_LEN + 1];
	monotime_t forwarded_at;
	monotime_t said_at;	/* to the node that asked */
	monotime_t seeking_since;	/* a coordinator */

	/* see request_wait.c */
	request_fn *waiting;
	monotime_t waiting_since, retrying_since;
	request_fn *then;
	struct {
		struct command command;
		uint64_t applied, version;	/* of the state that was judged */
		unsigned tries;
		enum proposal_result result;
		request_failure_fn *otherwise;
	} proposal;
	json_t *answers;	/* {command: {node: result line}} */
	const char *awaited_cmd;
	int64_t patience_ms;
	json_t *begun;		/* describes the work that is awaited */
	uv_work_t work;
	void (*work_run)(void *memory);
	void *memory;
	size_t memory_size;

	/* what single commands remember */
	unsigned committed;	/* entries of this request */
	size_t lines_sent;	/* of the restore of init */
	bool has_seen_effect, has_named_differences;
	uint64_t drift_round;
	struct {		/* see control_losses.c */
		uint64_t epoch;		/* in which the nodes were asked */
		json_t *report;		/* is added to the answer */
	} losses;
	struct {		/* see warm_cache.c */
		uint64_t epoch;		/* in which it began; 0 = it has not */
		uint32_t target;
		bool is_interrupted;	/* its client on another node is gone */
	} warming;
	struct {		/* see control_forecast.c */
		char warning[ERRMSG_MAX];	/* is added to the answer */
		monotime_t ask_at;
		void (*then)(struct request *r, const char *danger);
	} forecast;
};

/* ---- control.c ---- */
void	request_progress(struct request *r, const char *text);
/* Answers and ends; data is taken over and may be NULL. */
void	request_result(struct request *r, int exit_status, const char *text,
	    const char *hint, json_t *data);
/* To the coordinator; -1 when there is none. */
int	request_forward(struct request *r);
/* Returns another request from the node that has sent r, or NULL. */
struct request *request_find_sibling(const struct request *r,
	    int64_t remote_id);
bool	request_release(struct request *r);
/*
 * Replaces r->memory by zeroed memory, which is wiped and freed with the request.
 */
void	*request_memory(struct request *r, size_t size);
/* Runs cmd on any node, and copies its result line into "into". */
void	control_ask_into(struct control *control, const char *node,
	    const char *cmd, json_t *args, json_t *into);

/* ---- request.c ---- */
/* An argument of the request; "" or false when it is missing. */
const char *request_text_arg(const struct request *r, const char *key);
bool	request_flag_arg(const struct request *r, const char *key);
/* Returns the member that "node" names, or else the one that was asked. */
const struct member *request_member(const struct request *r);
/* Returns the member that "node" names, or NULL after refusing the request. */
const struct member *request_named_member(struct request *r);
/* On the coordinator: the member's report, or NULL if it is not reporting. */
const struct report *request_report(const struct request *r, uint32_t id);
bool	request_primary_is_healthy(const struct request *r);
/* On the coordinator: could a planned change make that standby the primary? */
bool	request_may_take_over(const struct request *r, const struct member *member);
bool	request_is_primary(const struct request *r, const struct member *member);
bool	request_has_postgres(const struct request *r);

/*
 * The usual forms of request_result().  An answer may free the request.  Those
 * that take a format return false, for a check that has failed.
 */
bool	request_answer(struct request *r, int exit_status, const char *hint,
	    const char *format, ...) __attribute__((format(printf, 4, 5)));
#define request_done(r, ...)	request_answer(r, EXIT_DONE, __VA_ARGS__)
#define request_refuse(r, ...)	request_answer(r, EXIT_REFUSED, __VA_ARGS__)
#define request_refuse_verdict(r, verdict)				\
	request_refuse(r, (verdict)->hint, "%s", (verdict)->text)
#define request_fail(r, ...)	request_answer(r, EXIT_BEGUN_FAILED, __VA_ARGS__)
/* Sets the data of those four, and takes it over. */
void	request_set_data(struct request *r, json_t *data);
void	request_data(struct request *r, json_t *data);
/* Answers a dry run.  After a "preview", the command itself may follow. */
void	request_planned(struct request *r, const char *plan, json_t *data);
void	request_relay(struct request *r, const json_t *line);
void	request_progress_of(void *request, const char *text);
/* Sends a line of progress that is not repeated as a keepalive. */
void	request_notice(struct request *r, const char *text);
void	request_new_command(struct command *command, uint8_t type);
/* Answers that this node belongs to no cluster yet. */
void	request_not_member(struct request *r);
/* {"trace": [lines]}; the caller owns it. */
json_t	*control_trace(const struct trace *trace);

/* ---- request_wait.c ---- */

/* Calls step on every turn, until the request is answered or waits otherwise. */
void	request_wait(struct request *r, request_fn *step);
bool	request_has_waited(const struct request *r, int64_t ms);
/*
 * A step tells the client what it is waiting for.  After limit_ms, the request
 * fails with that text and the hint.
 */
void	request_still_waits(struct request *r, int64_t limit_ms,
	    const char *hint, const char *format, ...)
	    __attribute__((format(printf, 4, 5)));
/* Runs the command again on the next turn.  False: it has done so for that long. */
bool	request_retries(struct request *r, int64_t limit_ms);
/*
 * Returns true if the command will run again, because the coordinator is restarting
 * a standby by itself.  The operator cannot foresee that job, and it is short.
 */
bool	request_awaits_restart(struct request *r);
/*
 * Returns true if the command will run again, because that standby, or any if id
 * is 0, has only just stopped streaming.  Every change of primary_conninfo makes a
 * standby reconnect, which is no reason to refuse planned work.  This includes
 * request_awaits_restart().
 */
bool	request_awaits_reconnection(struct request *r, uint32_t id);

/*
 * Proposes the entry, and calls "then" when it has had its effect.  If it has had
 * none, request_not_agreed() follows, but a few commands are run again when another
 * entry came first.  "otherwise" replaces both.  The first form also raises the
 * format level if the entry needs that.
 */
void	request_propose(struct request *r, const struct command *command,
	    request_fn *then);
void	request_propose_or(struct request *r, const struct command *command,
	    request_fn *then, request_failure_fn *otherwise);
/*
 * The gate of an upgrade.  Returns true if it has refused a client's request.  What
 * agents ask of each other passes, so the cluster serves, fails over and archives.
 */
bool	request_refuses_mixed_versions(struct request *r);
/*
 * Answers that the work has begun which data names, such as {"job": 7}; data is
 * taken over.  If the client waits, its own agent follows the work to the end.
 */
void	request_begun(struct request *r, const char *text, json_t *data);
bool	request_follows(struct request *r, json_t *data);
request_fn follow_job, follow_cancel, follow_rotation, follow_maintenance,
	    follow_removal;

/*
 * Asks a node, which may be this one, and takes over args.  Returns false if the
 * request has asked it before.  r stays valid.
 */
bool	request_ask(struct request *r, const char *node, const char *cmd,
	    json_t *args);
/*
 * Returns {node: result line}, or NULL if nobody was asked.  The line of a node
 * without an answer has the status EXIT_CANNOT_TELL and says so.  Its "type" is
 * "awaited" or "silence" instead of "result".
 */
json_t	*request_answers(const struct request *r, const char *cmd);
bool	request_lacks_answers(const struct request *r, const char *cmd);
void	request_forget_answers(struct request *r, const char *cmd);
/* Calls "then" when no answer is awaited any more, or after patience_ms. */
void	request_await_answers(struct request *r, const char *cmd,
	    int64_t patience_ms, request_fn *then);

/*
 * Calls run with r->memory in a thread, and afterwards "then", even if the client
 * has gone.  Returns false after answering the request.
 */
bool	request_in_worker(struct request *r, enum workers_kind kind,
	    void (*run)(void *memory), request_fn *then);

/* ---- control_dispatch.c ---- */
void	control_dispatch(struct request *r, json_t *line);
void	control_forward_answered(struct request *r, json_t *line);
void	control_without_coordinator(struct request *r);
/*
 * Runs the command from its start, on the agent that is responsible now.  A
 * command that has waited goes on with this before it changes anything.
 */
void	request_run(struct request *r);
/* Asks the next coordinator, or answers without one after a moment. */
void	control_await_coordinator(struct request *r);
/*
 * For an entry of the request that had no effect; why is raftio_propose()'s.
 * If the office has moved meanwhile, the next coordinator runs the command.
 */
void	request_not_agreed(struct request *r, const char *why);

/*
 * False: config-set may put those settings in force.  Otherwise the request is
 * refused, or is run again once every data node has tried them.
 */
bool	request_awaits_tls(struct request *r, const struct settings *settings);
request_fn control_rotate_server_ca;

/* ---- control_jobs.c ---- */
/* Proposes a job; answers with it, or with its end. */
void	request_start_job(struct request *r, const struct command *command);

/* The line for hosts that are to become nodes; the caller owns it. */
json_t	*control_authorized_keys(const struct local *local);

/* True: there is none, and the request has its answer. */
bool	request_lacks_repository(struct request *r);
/* As the program wants it, with its secret.  NULL: it was refused. */
json_t	*request_repository(struct request *r, json_t *given);
/* Proposes it, and answers when it is applied. */
void	request_agree(struct request *r, const struct command *command);

/* ---- control_clone.c ---- */
/* Returns false after refusing a name that no node can have. */
bool	request_checks_name(struct request *r, const char *name);
/* Returns false after refusing "--source backup" for lack of a repository. */
bool	request_checks_repository(struct request *r);
/*
 * Completes what was asked for by a site and a source, and makes that the arguments
 * of the job, which has its name.  Returns false after refusing the request.
 */
bool	request_plans_clone(struct request *r, struct clone_job asked,
	    struct job *job);

/* ---- control_admit.c ---- */
request_fn control_rotate_join_secret;
/* Returns true if "rotate" has yet to read this node's join secret. */
bool	control_reads_join_secret(const struct request *r);

/* ---- control_node.c ---- */
/* True: "node" names another member; its agent's answer will be given. */
bool	request_is_for_another(struct request *r);

/* Not the coordinator's: a certificate of a CA that is kept elsewhere. */
bool	control_rotates_here(const struct request *r);

/* True: the standbys compare themselves with the primary; r is run again. */
bool	request_awaits_comparison(struct request *r);
/* The same, but briefly.  False: the client has been told of any differences. */
bool	request_names_differences(struct request *r);

#endif
