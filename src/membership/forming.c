/*
 * forming.c - the rounds of an agent with a join secret.
 *
 * A round looks at this host, asks all peers, and takes the step that the rules
 * choose.  The next round must not begin before that step has ended.  Once the
 * cluster is formed, a round only reads the secret again.
 */
#include "forming_internal.h"

#include <openssl/crypto.h>
#include <openssl/rand.h>
#include <stdlib.h>
#include <string.h>

#include "consensus/coordinator.h"
#include "core/primary_health.h"
#include "core/shorten.h"
#include "core/texts.h"
#include "execute/execute.h"
#include "host/service.h"
#include "lib/allocate.h"
#include "lib/background.h"
#include "lib/fail.h"
#include "lib/json_text.h"
#include "lib/log.h"
#include "lib/path.h"
#include "membership/node_defaults.h"

#define BUSY_MS		250 /* between two rounds while forming proceeds */
#define WAITING_MS	1000
#define MEMBER_MS	2000
#define INSPECT_MS	3000
#define RETRY_MS	5000
#define OPENING_MS	30000
#define CREATE_RETRY_MS 60000
#define BACKUP_ATTEMPTS 6

static void begin_round(uv_timer_t *timer);

static void
pause_for(struct forming *f, uint64_t ms)
{
	f->parts->membership->bootstrap.is_forming = f->own.facts.record.stage >
	    FORMING_PROMISED;
	uv_timer_start(&f->timer, begin_round, ms, 0);
}

static void
set_problem(struct forming *f, const char *text, const char *hint,
    int64_t retry_ms)
{
	shorten_copy(f->own.problem, sizeof(f->own.problem), text);
	shorten_copy(f->own.hint, sizeof(f->own.hint), hint);
	f->retry_at = monotime_add_ms(monotime_now(), retry_ms);
}

static void
queue_work(struct forming *f, background_run_fn *run, background_done_fn *done)
{
	struct forming_work *w = &f->work;

	w->conf = f->local->conf;
	w->pg = f->parts->server->pg;
	w->hint[0] = '\0';
	if (!background_try(f->local->loop, NULL, WORKERS_PEERS, run, done, f,
		0))
		pause_for(f, WAITING_MS);
}

/* A node without state takes the name and paths that a worker has found. */
static void
take_defaults(struct forming *f)
{
	struct server *server = f->parts->server;

	forming_describe_self(f);
	if (f->own.facts.has_state ||
	    f->parts->membership->bootstrap.running > 0)
		return;
	if (strcmp(f->local->conf.node, f->work.conf.node) != 0)
		log_info("join", "this node is %s", f->work.conf.node);
	conf_take_live(&f->work.conf, &f->local->conf);
	f->local->conf = f->work.conf;
	server->pg = f->work.pg;
	guarded_forget_control(server);
}

/* ---- steps ---- */

static void
created(void *arg, int exit_status, const char *text, const char *hint)
{
	struct forming *f = arg;

	f->own.facts.record = f->work.stored;
	f->is_created = exit_status == 0;
	if (!f->is_created)
		set_problem(f,
		    PATH_FORMAT("could not create the cluster, and "
				"tries again every minute: %s",
			text),
		    hint, CREATE_RETRY_MS);
	pause_for(f, 0);
}

static void
create(struct forming *f)
{
	struct found_source source = { .until = "",
		.note_data = forming_note_data,
		.note_arg = &f->work };
	struct settings settings;

	settings_init(&settings);
	memcpy(source.site, f->local->conf.site, sizeof(source.site));
	(void)OPENSSL_hexstr2buf_ex(source.cluster_id,
	    sizeof(source.cluster_id), NULL, f->work.stored.attempt, '\0');
	found_cluster(&f->parts->membership->bootstrap, &settings, false,
	    &source, false, false, created, f);
}

static int
step_run(void *job, char *errmsg)
{
	struct forming_work *w = &((struct forming *)job)->work;

	return forming_take_step(w) == 0 ? 0 : fail(errmsg, "%s", w->errmsg);
}

static void
step_done(void *job, const char *error)
{
	struct forming *f = job;
	const struct bootstrap *bootstrap = &f->parts->membership->bootstrap;
	const struct forming_work *w = &f->work;

	f->own.facts.record = w->stored;
	if (error != NULL) {
		set_problem(f, error, w->hint, RETRY_MS);
		pause_for(f, WAITING_MS);
		return;
	}
	f->inspected = monotime_never();
	if (w->step != FORMING_DISCARD)
		set_problem(f, "", "", 0);
	if (w->step == FORMING_JOIN) {
		f->backup_attempts = 0;
		take_defaults(f);
		bootstrap->founded(bootstrap->arg);
	} else if (w->stored.stage == FORMING_NONE && f->local->peers != NULL) {
		f->is_opening = true;
		f->opening_until = monotime_add_ms(monotime_now(), OPENING_MS);
		execute_reload(f->parts->server->execute);
		local_ask_turn(f->local, TURN_CHANGE);
	}
	if (w->step == FORMING_CREATE)
		create(f);
	else
		pause_for(f, 0);
}

/* A member is discarded by the next process, before that opens the store. */
static void
begin_step(struct forming *f, enum forming_step step,
    const struct forming_record *record)
{
	f->work.step = step == FORMING_DISCARD && f->own.facts.has_state ?
	    FORMING_STORE :
	    step;
	f->work.wanted = *record;
	f->parts->membership->bootstrap.is_forming |= step >= FORMING_CREATE;
	queue_work(f, step_run, step_done);
}

/* ---- after `init --from-repository` ---- */

static int
backups_run(void *job, char *errmsg)
{
	struct forming_work *w = &((struct forming *)job)->work;

	return forming_resume_backups(w) == 0 ? 0 :
						fail(errmsg, "%s", w->errmsg);
}

static void
backups_done(void *job, const char *error)
{
	struct forming *f = job;

	f->backup_attempts = error != NULL ? f->backup_attempts - 1 : 0;
	if (error != NULL)
		log_warning("join", "%s", error);
	pause_for(f, RETRY_MS);
}

/* ---- deciding ---- */

/* Returns true if this agent has just learned which entry leads to it. */
static bool
finds_own_entry(struct forming *f)
{
	const char *before = f->work.own_entry;

	for (unsigned i = 0; i < f->local->conf.peer_count; i++)
		if (f->calls[i].answer.facts.agent == f->own.facts.agent)
			f->work.own_entry = f->calls[i].call.address;
	if (f->work.own_entry == before)
		return false;
	f->inspected = monotime_never();
	return true;
}

/* Also returns a peer of the same cluster that still refuses clients, or NULL. */
static const struct forming_facts *
gather(struct forming *f, struct forming_input *in)
{
	const struct forming_facts *closed = NULL;
	uint8_t id[ATTEMPT_SIZE / 2];

	forming_describe_self(f);
	*in = (struct forming_input){ .self = f->own.facts,
		.peers = f->work.peers,
		.count = f->local->conf.peer_count,
		.round = f->round++,
		.is_removed = f->local->removed };
	RAND_bytes(id, sizeof(id));
	text_hex(in->new_attempt, id, sizeof(id));
	for (unsigned i = 0; i < in->count; i++) {
		const struct forming_answer *answer = &f->calls[i].answer;

		f->work.peers[i] = answer->facts;
		if (strcmp(answer->facts.cluster_id, in->self.cluster_id) != 0)
			continue;
		in->is_settled |= answer->is_settled;
		if (answer->refuses_clients && answer->problem[0] == '\0')
			closed = &in->peers[i];
	}
	return closed;
}

static void
decide_round(struct forming *f)
{
	struct forming_input in;
	const struct forming_facts *closed = gather(f, &in);
	struct forming_verdict verdict = forming_decide(&in);
	const bool rests = monotime_before(monotime_now(), f->retry_at);
	const struct forming_call *about = NULL;

	/* libpq gives up at a host that rejects it, so status awaits them all. */
	if (verdict.reason == FORMING_formed && closed != NULL &&
	    monotime_before(monotime_now(), f->opening_until)) {
		verdict.reason = FORMING_opening;
		verdict.peer = closed;
	}
	f->is_active = verdict.reason != FORMING_formed;
	if (verdict.peer != NULL && verdict.peer != &in.self) {
		about = &f->calls[verdict.peer - in.peers];
		f->work.member = about->call.address;
		f->work.cluster_major = about->answer.cluster_major;
	}
	if (verdict.step == FORMING_WAIT && !rests)
		f->own.problem[0] = '\0';
	forming_explain(f, &verdict, about);
	if (verdict.step == FORMING_WAIT || f->local->leaving ||
	    f->parts->membership->bootstrap.running > 0 ||
	    (rests &&
		(verdict.step == FORMING_PROMISE ||
		    verdict.step == FORMING_FINISH)))
		pause_for(f,
		    strcmp(f->code, "problem") == 0 ||
			    verdict.reason < FORMING_promise ?
			WAITING_MS :
			BUSY_MS);
	else
		begin_step(f, verdict.step, &verdict.record);
}

/* ---- asking ---- */

static int
call_run(void *job, char *errmsg)
{
	struct forming_call *peer = job;
	json_t *question = json_pack("{s:s}", "ask", "facts");
	json_t *answer = secret_call(&peer->call, question);

	(void)errmsg;
	(void)forming_answer_read(answer, &peer->answer, peer->call.errmsg);
	json_decref(answer);
	json_decref(question);
	return 0;
}

static void
count_answer(struct forming *f)
{
	if (--f->pending > 0)
		return;
	if (finds_own_entry(f))
		pause_for(f, 0);
	else
		decide_round(f);
}

static void
call_done(void *job, const char *error)
{
	(void)error;
	count_answer(((struct forming_call *)job)->forming);
}

static void
ask_peers(struct forming *f)
{
	f->pending = 1;
	for (unsigned i = 0; i < f->local->conf.peer_count; i++) {
		struct forming_call *peer = &f->calls[i];

		*peer = (struct forming_call){ .forming = f,
			.call = { .address = f->work.conf.peers[i],
			    .purpose = SECRET_FOR_JOINING,
			    .secret = f->work.secret,
			    .errmsg = "could not start a worker thread" } };
		f->pending += background_try(f->local->loop, NULL,
		    WORKERS_PEERS, call_run, call_done, peer, 0);
	}
	count_answer(f);
}

static int
look_run(void *job, char *errmsg)
{
	struct forming_work *w = &((struct forming *)job)->work;

	return forming_look(w) == 0 ? 0 : fail(errmsg, "%s", w->errmsg);
}

static void
look_done(void *job, const char *error)
{
	struct forming *f = job;
	const struct forming_work *w = &f->work;

	if (!f->is_active && error != NULL && f->secret[0] != '\0')
		log_warning("join", "%s", error);
	memcpy(f->secret, w->secret, sizeof(f->secret));
	f->own.facts.is_listed = error == NULL && w->own_entry != NULL;
	if (error == NULL && w->inspects) {
		f->inspected = monotime_now();
		f->own.facts.major = w->major;
		memcpy(f->own.data, w->data, sizeof(f->own.data));
		take_defaults(f);
	}
	if (f->local->state.settings.archive_command[0] != '\0')
		f->backup_attempts = 0;
	if (!f->is_active && f->backup_attempts > 0 && forming_has_all_peers(f))
		queue_work(f, backups_run, backups_done);
	else if (!f->is_active)
		pause_for(f, MEMBER_MS);
	else if (error == NULL)
		ask_peers(f);
	else {
		set_problem(f, error, "", 0);
		forming_explain(f, &(struct forming_verdict){ 0 }, NULL);
		pause_for(f, WAITING_MS);
	}
}

static void
begin_round(uv_timer_t *timer)
{
	struct forming *f = timer->data;
	const struct control_calls *calls = f->parts->calls;
	struct forming_record record = f->own.facts.record;

	if (f->is_active)
		forming_describe_self(f);
	if (record.stage == FORMING_DISCARDING) {
		if (execute_shut_down(f->parts->server->execute))
			calls->replace(calls->arg);
		pause_for(f, WAITING_MS);
	} else if (record.stage != FORMING_CREATING || !f->is_created) {
		f->work.inspects = !f->own.facts.has_state &&
		    record.stage != FORMING_CREATING &&
		    monotime_diff_ms(monotime_now(), f->inspected) >=
			INSPECT_MS;
		queue_work(f, look_run, look_done);
	} else if (state_phase(&f->local->state) == REIGN_OPEN &&
	    primary_is_healthy(&f->local->state, &f->parts->coordinator->view,
		f->local->now)) {
		record.stage = FORMING_STARTED;
		begin_step(f, FORMING_STORE, &record);
	} else
		pause_for(f, BUSY_MS);
}

/* ---- answering ---- */

static const char *
secret_for(void *arg, unsigned purpose, unsigned choice)
{
	const struct forming *f = arg;

	if (purpose == SECRET_FOR_TOKEN)
		return joining_token_key(&f->parts->membership->joining,
		    choice);
	return choice == 0 && purpose == SECRET_FOR_JOINING &&
		f->secret[0] != '\0' ?
	    f->secret :
	    NULL;
}

static void
answer_question(void *arg, uint64_t id, unsigned purpose, const char *host,
    json_t *question)
{
	struct forming *f = arg;
	struct joining *joining = &f->parts->membership->joining;

	(void)host;
	if (purpose == SECRET_FOR_TOKEN)
		joining_relay(joining, id, "join", question);
	else if (strcmp(json_text(question, "ask"), "facts") == 0) {
		forming_describe_self(f);
		peers_answer(f->peers, id, forming_answer_json(&f->own));
	} else if (f->local->peers != NULL) {
		json_object_set_new(question, "hash", joining_hash(f->secret));
		joining_relay(joining, id, "admit", question);
	}
}

/* ---- starting ---- */

static int
resume(struct forming_work *w)
{
	if (forming_record_load(w) != 0)
		return -1;
	if (w->stored.stage == FORMING_CREATING ||
	    w->stored.stage == FORMING_DISCARDING)
		return forming_discard(w);
	if (w->stored.stage == FORMING_NONE || w->conf.has_join_secret)
		return 0;
	log_warning("join",
	    "this node has no join secret any more, so it stops "
	    "waiting for its peers to form the cluster, and will not apply "
	    "initial_config or backup_repository");
	return forming_record_store(w, &(struct forming_record){ 0 });
}

struct forming *
forming_new(const struct control_parts *parts, const char *failoverctl,
    char *errmsg)
{
	struct forming *f = allocate(sizeof(*f));

	f->parts = parts;
	f->local = parts->local;
	f->work.conf = f->local->conf;
	f->work.agent_start = f->local->start_ns;
	f->work.failoverctl = failoverctl;
	f->work.provision = parts->membership->provision_program;
	if (resume(&f->work) != 0) {
		fail(errmsg, "%s", f->work.errmsg);
		free(f);
		return NULL;
	}
	f->own.facts.record = f->work.stored;
	if (service_is_container() && !f->work.conf.has_join_secret &&
	    !node_has_certificate(&f->work.conf))
		log_warning("join",
		    "waiting: this node is no member of a cluster, and has no "
		    "join secret. " NO_JOIN_SECRET_HINT);
	return f;
}

void
forming_listen(struct forming *f, struct peers *peers)
{
	static const struct secret_callbacks callbacks = { secret_for,
		answer_question, NULL };

	f->peers = peers;
	peers_take_calls(peers, &callbacks, f);
}

void
forming_start(struct forming *f)
{
	struct forming_facts *facts = &f->own.facts;

	f->peers_json = json_array();
	RAND_bytes((unsigned char *)&facts->agent, sizeof(facts->agent));
	facts->agent |= 1;
	(void)forming_look(&f->work);
	memcpy(f->secret, f->work.secret, sizeof(f->secret));
	forming_describe_self(f);
	f->is_active = !facts->has_state || facts->record.stage != FORMING_NONE;
	if (f->is_active)
		forming_explain(f, &(struct forming_verdict){ 0 }, NULL);
	if (!facts->has_state && conf_resumes_backups(&f->local->conf))
		f->backup_attempts = BACKUP_ATTEMPTS;
	uv_timer_init(f->local->loop, &f->timer);
	f->timer.data = f;
	pause_for(f, 0);
}
