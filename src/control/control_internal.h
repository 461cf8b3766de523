/*
 * control_internal.h - one request, shared by control*.c.
 */
#ifndef FAILOVERD_CONTROL_INTERNAL_H
#define FAILOVERD_CONTROL_INTERNAL_H

#include <jansson.h>

#include "consensus/coordinator.h"
#include "control/control_server.h"
#include "execute/lease_client.h"
#include "execute/server.h"
#include "lib/json_text.h"
#include "membership/membership.h"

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
	json_t *args;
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
	/* forwarded to the coordinator, or asked of that node */
	uint32_t forward_id;
	char forwarded_to[NAME_MAX_LEN + 1];
	monotime_t forwarded_at;
	monotime_t said_at;	/* to the node that asked */
	/* looked at every turn until it answers */
	void (*waiting)(struct request *r);
	monotime_t waiting_since;
	uint32_t job_id;
	uint64_t judged_version;	/* of the state, for what it proposed */
	unsigned committed;	/* entries of this request */
	bool tls_checked;	/* see control_tls.c */
	struct {		/* see control_drift.c */
		uint64_t round;
		unsigned unanswered;
		int64_t patience_ms;
		void (*then)(struct request *r);
	} comparing;
	struct {		/* see control_losses.c */
		json_t *inventories;	/* by node, taken in this epoch */
		uint64_t epoch;
		json_t *report;		/* is added to the answer */
		unsigned unanswered;
		monotime_t asked_at;
		void (*again)(struct request *r);
	} losses;
	struct {		/* see control_forecast.c */
		char warning[ERRMSG_MAX];	/* is added to the answer */
		char danger[ERRMSG_MAX];
		bool is_final;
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
bool	request_release(struct request *r);

/* ---- request.c ---- */
/* An argument of the request; "" or false when it is missing. */
const char *request_text_arg(const struct request *r, const char *key);
bool	request_flag_arg(const struct request *r, const char *key);
/* Returns the member that "node" names, or else the one that was asked. */
const struct member *request_member(const struct request *r);
/* Whether the client is of this node and waits for the end of the work. */
bool	request_awaits_end(const struct request *r);
void	request_new_command(struct command *command, uint8_t type);
/* Answers that this node belongs to no cluster yet. */
void	request_not_member(struct request *r);
/* {"trace": [lines]}; the caller owns it. */
json_t	*control_trace(const struct trace *trace);

/* ---- control_dispatch.c ---- */
void	control_dispatch(struct request *r, json_t *line);
void	control_forward_answered(struct request *r, json_t *line);
void	control_without_coordinator(struct request *r);
/* Runs the command from its start, on whichever node coordinates now. */
void	request_run_at_coordinator(struct request *r);
/* Asks the next coordinator, or answers without one after a moment. */
void	control_await_coordinator(struct request *r);
/*
 * A command calls this after waiting for other nodes, before it changes anything.
 * Returns true if the coordinator has changed meanwhile.  The new coordinator
 * then runs the command from its start, and the caller must not use r any more.
 */
bool	request_starts_over(struct request *r);
/*
 * For an entry of the request that had no effect; why is raftio_propose()'s.
 * If the office has moved meanwhile, the next coordinator runs the command.
 */
void	request_not_agreed(struct request *r, const char *why);
/*
 * False: the cluster is at that level, or for a dry run could be.  Else the request
 * is refused, or run again once the level has risen.
 */
bool	request_awaits_level(struct request *r, uint32_t level);

/* ---- control_adopt.c ---- */
void	control_adopt(struct request *r);
void	control_adopt_look(struct request *r);
void	control_adopt_state(struct request *r);

/* ---- control_tls.c ---- */
void	control_tls_check(struct request *r);
void	control_tls_look(struct request *r);
/*
 * False: config-set may put those settings in force.  Otherwise the request is
 * refused, or is run again once every data node has tried them.
 */
bool	request_awaits_tls(struct request *r,
	    const struct replication_tls *wanted);

/* ---- control_jobs.c ---- */
/* Proposes a job; answers with it, or with its end. */
void	request_start_job(struct request *r, const struct command *command);
/* Answers with the end of that job, as this node learns of it. */
void	request_watch_job(struct request *r, uint32_t job_id);
void	control_jobs(struct request *r);

/* ---- control_init.c ---- */
void	control_init(struct request *r);
/* The line for hosts that are to become nodes; the caller owns it. */
json_t	*control_authorized_keys(const struct local *local);

/* ---- control_status.c ---- */
void	control_status(struct request *r);
void	control_curves(struct request *r);
void	control_explain(struct request *r);

/* ---- control_alarm.c ---- */
void	control_alarm_test(struct request *r);
void	control_alarm_send(struct request *r);
void	control_alarm_state(struct request *r);

/* ---- control_archive.c ---- */
void	control_lease(struct request *r);
void	control_archive(struct request *r);
void	control_archived(struct request *r);

/* ---- virtual_ip.c ---- */
void	control_virtual_ip(struct request *r);

/* ---- control_backup.c ---- */
void	control_backup(struct request *r);
void	control_backup_set(struct request *r);
void	control_backup_state(struct request *r);
void	control_backup_work(struct request *r);
void	control_backup_secret(struct request *r);
void	control_backup_news(struct request *r);
/* True: there is none, and the request has its answer. */
bool	request_lacks_repository(struct request *r);
/* As the program wants it, with its secret.  NULL: it was refused. */
json_t	*request_repository(struct request *r, json_t *given);
/* Proposes it, and answers when it is applied. */
void	request_agree(struct request *r, const struct command *command);

/* ---- control_restore.c ---- */
void	control_restore(struct request *r);

/* ---- control_pause.c ---- */
void	control_pause(struct request *r);
void	control_resume(struct request *r);

/* ---- control_remove.c ---- */
void	control_remove(struct request *r);
/* Answers when that member is none any more. */
void	control_await_removal(struct request *r, uint32_t member_id);

/* ---- control_switchover.c ---- */
void	control_switchover(struct request *r);
void	control_failover(struct request *r);
/* Whichever of the two the primary is in a state for. */
void	control_promote(struct request *r);

/* ---- control_member.c: of the member that asks ---- */
void	control_sign(struct request *r);
/* Where it is reached now, and from where it connects to this node. */
void	control_address(struct request *r);
void	control_origin(struct request *r);
/* Of this node's PostgreSQL, for the coordinator. */
void	control_clone_facts(struct request *r);

/* ---- control_detach.c ---- */
void	control_detach(struct request *r);

/* ---- control_clone.c ---- */
/* clone-standby and add-witness: the job of a new node. */
void	control_clone(struct request *r);
/* "copy" of a request, sound and with a source; NULL: it was refused. */
json_t	*control_copy_options(struct request *r, bool witness);
/* What a job remembers of them, to be freed; takes args.  NULL: refused. */
char	*control_job_args(struct request *r, json_t *args);
void	control_cancel(struct request *r);
void	control_await_cancel(struct request *r, uint32_t job_id);

/* ---- check_control.c ---- */
void	control_check(struct request *r);

/* ---- control_support.c ---- */
/* A part of what this node gives to a support bundle. */
void	control_support(struct request *r);

/* ---- control_haproxy.c ---- */
void	control_haproxy(struct request *r);

/* ---- control_reload.c ---- */
void	control_reload(struct request *r);

/* ---- control_node.c ---- */
/* True: "node" names another member; its agent's answer will be given. */
bool	request_is_for_another(struct request *r);
void	control_ping(struct request *r);
void	control_agent_restart(struct request *r);
void	control_set(struct request *r);

/* ---- control_join.c ---- */
void	control_invite(struct request *r);
/* What a guest asks: first what there is, then for a certificate. */
void	control_join(struct request *r);

/* ---- control_rotate.c ---- */
void	control_rotate(struct request *r);
/* Not the coordinator's: a certificate of a CA that is kept elsewhere. */
bool	control_rotates_here(const struct request *r);
/* Watches what has been begun, in this node's own copy of the state. */
void	control_await_rotation(struct request *r, json_t *rotation);
/* To a coordinator that lacks some. */
void	control_secrets(struct request *r);

/* ---- control_history.c ---- */
void	control_history(struct request *r);
void	control_events(struct request *r);

/* ---- control_force.c ---- */
void	control_force_quorum(struct request *r);

/* ---- control_rejoin.c ---- */
void	control_rejoin(struct request *r);
void	control_reclone(struct request *r);

/* ---- control_restart.c ---- */
void	control_restart(struct request *r);

/* ---- control_maintenance.c ---- */
void	control_maintenance(struct request *r);
/* Answers when that member may be stopped. */
void	control_await_maintenance(struct request *r, uint32_t member_id);

/* ---- control_tag.c ---- */
void	control_tag(struct request *r);

/* ---- control_config.c ---- */
void	control_config_show(struct request *r);
void	control_config_set(struct request *r);

/* ---- control_configuration.c ---- */
void	control_config_state(struct request *r);
void	control_config_read(struct request *r);
void	control_config_store(struct request *r);
void	control_config_commit(struct request *r);
void	control_config_install(struct request *r);

/* ---- control_drift.c ---- */
void	control_config_summary(struct request *r);
void	control_config_compare(struct request *r);
void	control_config_differences(struct request *r);
/* Has every standby compare itself with the primary, and then goes on. */
void	request_compare(struct request *r, void (*then)(struct request *));
/*
 * For the coordinator.  True: the standbys are comparing, and again is called
 * afterwards.  False: the client has been told of any differences.
 */
bool	request_names_differences(struct request *r,
	    void (*again)(struct request *));

/* ---- control_parameters.c ---- */
void	control_config_parameters(struct request *r);

#endif
