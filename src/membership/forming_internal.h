/*
 * forming_internal.h - what the files of forming.h share.
 */
#ifndef FAILOVERD_FORMING_INTERNAL_H
#define FAILOVERD_FORMING_INTERNAL_H

#include "core/forming_rule.h"
#include "lib/secret.h"
#include "membership/forming.h"
#include "membership/membership.h"
#include "net/secret_call.h"

/* What an agent tells its peers. */
struct forming_answer {
	struct forming_facts facts;
	uint32_t cluster_major;
	bool is_settled; /* only the coordinator says so */
	bool refuses_clients;
	char peers[ERRMSG_MAX / 2], data[ERRMSG_MAX]; /* for messages */
	char problem[ERRMSG_MAX], hint[ERRMSG_MAX];   /* of its last step */
};

struct forming_call {
	struct forming *forming;
	struct secret_call call;
	struct forming_answer answer;
};

/* A worker uses nothing but this, and one step runs at a time. */
struct forming_work {
	struct conf conf;
	struct postgres pg;
	const char *failoverctl, *provision;
	uint64_t agent_start;
	char secret[SECRET_TEXT_MAX];
	bool inspects; /* the look is also at PostgreSQL */
	uint32_t major;
	char data[ERRMSG_MAX]; /* why the data directory is in use, or "" */
	const char *own_entry, *member;
	uint32_t cluster_major;
	struct forming_facts peers[CONF_PEERS_MAX];
	enum forming_step step;
	struct forming_record stored, wanted;
	char errmsg[ERRMSG_MAX], hint[ERRMSG_MAX];
};

struct forming {
	const struct control_parts *parts;
	struct local *local;
	struct peers *peers;
	uv_timer_t timer;
	char secret[SECRET_TEXT_MAX]; /* "" = there is none to use */
	struct forming_answer own;
	struct forming_work work;
	bool is_active;	 /* this node or a peer refuses applications */
	bool is_created; /* the primary is starting for the first time */
	bool is_opening; /* PostgreSQL has yet to reload pg_hba.conf */
	monotime_t inspected, retry_at, opening_until;

	/* Only the agent that may have restored the cluster resumes its backups. */
	unsigned backup_attempts;

	unsigned round, pending;
	struct forming_call calls[CONF_PEERS_MAX];

	/* for status and the log */
	const char *code;
	char text[2 * ERRMSG_MAX], hint[ERRMSG_MAX];
	json_t *peers_json;
	uint64_t logged_hash;
	monotime_t logged;
};

/* ---- forming_facts.c ---- */
json_t *forming_answer_json(const struct forming_answer *answer);
/* After a failure, the answer is that of a silent peer. */
int forming_answer_read(const json_t *json, struct forming_answer *answer,
    char *errmsg);
int forming_record_load(struct forming_work *w);
int forming_record_store(struct forming_work *w,
    const struct forming_record *record);
/* Every peer is a ready member, and a standby is synchronous. */
bool forming_has_all_peers(const struct forming *f);
/* Brings f->own up to date. */
void forming_describe_self(struct forming *f);

/* ---- forming_steps.c: these block, and return 0 or -1 with w->errmsg ---- */
int forming_look(struct forming_work *w);
int forming_take_step(struct forming_work *w);
int forming_discard(struct forming_work *w);
/* Sets up backup_repository, if the data were restored and have no backups. */
int forming_resume_backups(struct forming_work *w);
/* This is the callback of struct found_source.  arg is the work. */
int forming_note_data(void *arg, uint64_t system_identifier, char *errmsg);

/* ---- forming_status.c ---- */
/* The reason is about the peer of that call, or else about this node or none. */
void forming_explain(struct forming *f, const struct forming_verdict *verdict,
    const struct forming_call *about);

#endif
