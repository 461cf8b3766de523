/*
 * proof_gather.c - gathers the proofs of logins, commits, replication and sealing.
 *
 * Each attempt does what a client, a standby or a seal would do.  Any answer that
 * is not listed as harmless is a failure, and the want of an answer is never one.
 * Nothing here may delay a step of an order, or keep a session.
 */
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "checker.h"
#include "core/login_check.h"
#include "core/shorten.h"
#include "core/texts.h"
#include "execute/execute.h"
#include "execute/member_address.h"
#include "guard/procfs.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/reason.h"
#include "postgres/postgres_agent_access.h"
#include "postgres/postgres_conninfo.h"
#include "postgres/probe_sql.h"

#define ANSWER_MS     2500
#define PEER_MS	      500
#define PEER_EVERY_MS 180000
/* A new primary first makes its roles and confirms its synchronous standbys. */
#define ORDER_MS 2000
/* See commit_run(). */
#define IDLE_COMMIT_MS 3600000

struct proof_attempt {
	struct checker *checker;
	enum proof_id id;
	monotime_t begun;
	struct postgres pg;
	pid_t postmaster;
	enum proof_state result;
	char sqlstate[6];
	/* PROOF_COMMIT */
	char mark[sizeof(((struct gathering *)NULL)->commit_mark)];
	char database[64]; /* the probe's, which nobody is copying */
	bool has_committed;
	/* PROOF_REPLICATION: the upstream or the primary itself, and one other */
	struct {
		char name[NAME_MAX_LEN + 1], conninfo[POSTGRES_CONNINFO_MAX];
	} servers[2];
	char password[128]; /* "" = that of the passfile */
	bool is_primary, streams;
	/* PROOF_SEAL */
	uint32_t timeline;
	struct run_seal_place place;
};

static struct proof_attempt
attempt_new(struct checker *checker, enum proof_id id)
{
	struct proof_attempt attempt = { .checker = checker,
		.id = id,
		.begun = checker->local->now,
		.pg = checker->server->pg,
		.postmaster = server_postmaster(checker->server),
		.result = PROOF_MISSING };

	attempt.pg.tls = checker->local->state.settings.tls;
	return attempt;
}

static void
conclude(const struct proof_attempt *attempt, const char *error)
{
	proof_note(&attempt->checker->server->proofs, attempt->id,
	    error == NULL ? PROOF_HOLDS : attempt->result,
	    error == NULL ? "" : error, attempt->begun);
	local_ask_turn(attempt->checker->local, TURN_REPORT);
}

static void
launch(struct proof_attempt *attempt, background_run_fn *run,
    background_done_fn *done)
{
	background_start(attempt->checker->local->loop,
	    &attempt->checker->proofs.workers[attempt->id],
	    attempt->id == PROOF_SEAL ? WORKERS_INSPECT : WORKERS_NETWORK, run,
	    done, attempt, sizeof(*attempt));
}

/* ---- commits ---- */

/* The first column changes with each transaction that writes, and each reload. */
#define SQL_COMMIT_MARK                                                        \
	"SELECT CASE WHEN current_setting('archive_timeout') <> '0'"           \
	"  AND current_setting('archive_mode') <> 'off'"                       \
	" THEN concat(pg_snapshot_xmax(pg_current_snapshot()), ' ',"           \
	"  date_part('epoch', pg_conf_load_time())) END"

/*
 * With archive_timeout, each commit on an idle primary would have a segment
 * archived.  There the last commit stands as long as nothing has changed.  The
 * proof is void as soon as too few synchronous standbys answer.
 */
static int
commit_run(void *job, char *errmsg)
{
	struct proof_attempt *attempt = job;
	PGconn *conn = postgres_connect_to(&attempt->pg,
	    (struct sql_target){
		.name = "failoverd_proof", .database = attempt->database },
	    errmsg);
	char mark[sizeof(attempt->mark)];
	struct reason reason = { 0 };
	int result = sql_value(conn, SQL_COMMIT_MARK, NULL, mark, sizeof(mark),
	    errmsg);

	if (result == 0 &&
	    (mark[0] == '\0' || strcmp(mark, attempt->mark) != 0)) {
		PGresult *rows = sql_query_within(conn, PROBE_SQL_OWN_COMMIT,
		    NULL, ANSWER_MS, errmsg);

		attempt->has_committed = rows != NULL;
		result = rows == NULL ?
		    -1 :
		    sql_value(conn, SQL_COMMIT_MARK, NULL, attempt->mark,
			sizeof(mark), errmsg);
		PQclear(rows);
	}
	/* No timeout ends a wait for standbys, and neither does a lost client. */
	if (PQtransactionStatus(conn) == PQTRANS_ACTIVE)
		(void)procfs_signal_child(PQbackendPID(conn),
		    attempt->postmaster, SIGINT);
	reason_add(&reason, conn != NULL ? PQerrorMessage(conn) : "");
	if (reason.code[0] != '\0' && !login_is_passing(reason.code))
		attempt->result = PROOF_FAILED;
	memcpy(attempt->sqlstate, reason.code, sizeof(attempt->sqlstate));
	PQfinish(conn);
	return result;
}

static void
commit_done(void *job, const char *error)
{
	const struct proof_attempt *attempt = job;
	struct gathering *proofs = &attempt->checker->proofs;

	shorten_copy(proofs->commit_mark, sizeof(proofs->commit_mark),
	    error == NULL ? attempt->mark : "");
	/* These are the classes of system errors and internal errors. */
	attempt->checker->server->cannot_store = text_starts(attempt->sqlstate,
						     "58") ||
	    text_starts(attempt->sqlstate, "XX");
	if (attempt->has_committed) {
		proofs->committed = attempt->begun;
		probe_note_own_commit(attempt->checker->server->probe);
	}
	conclude(attempt, error);
}

static void
try_commit(struct checker *checker)
{
	const struct proof_record *record =
	    &checker->server->proofs.each[PROOF_COMMIT];
	struct proof_attempt attempt = attempt_new(checker, PROOF_COMMIT);

	if (record->state == PROOF_HOLDS && !record->is_hurried &&
	    monotime_diff_ms(attempt.begun, checker->proofs.committed) <
		IDLE_COMMIT_MS)
		memcpy(attempt.mark, checker->proofs.commit_mark,
		    sizeof(attempt.mark));
	shorten_copy(attempt.database, sizeof(attempt.database),
	    probe_database(checker->server->probe));
	launch(&attempt, commit_run, commit_done);
}

/* ---- logins for replication ---- */

/* Returns true if the login has failed.  It holds a walsender only for a moment. */
static bool
is_refused(struct proof_attempt *attempt, unsigned server, char *errmsg)
{
	struct sql_target target = {
		.conninfo = attempt->servers[server].conninfo,
		.password = attempt->password,
		.replication = "true",
		.kind = SESSION_REPLICATION,
		.major = attempt->pg.major,
		.connect_ms = server == 0 ? ANSWER_MS : PEER_MS
	};
	char why[ERRMSG_MAX];
	PGconn *conn = sql_connect(&target, why);

	PQfinish(conn);
	if (conn != NULL)
		return false;
	shorten_copy(attempt->sqlstate, sizeof(attempt->sqlstate),
	    target.timed_out ? "57014" : target.refusal);
	fail(errmsg, "at %s: %s", attempt->servers[server].name, why);
	return true;
}

/*
 * A standby that reconnects gives back its own walsender, so a lack of them is
 * harmless.  The primary needs no way to itself, and asks only about the password.
 * Another standby may lag or be down, so only its pg_hba.conf counts.
 */
static int
replication_run(void *job, char *errmsg)
{
	struct proof_attempt *attempt = job;
	const char *state = attempt->sqlstate;

	if (is_refused(attempt, 0, errmsg) && strcmp(state, "53300") != 0 &&
	    (!attempt->is_primary || strcmp(state, "28P01") == 0)) {
		if (state[0] != '\0' ? !login_is_passing(state) :
				       attempt->streams)
			attempt->result = PROOF_FAILED;
		return -1;
	}
	if (attempt->servers[1].name[0] == '\0' ||
	    !is_refused(attempt, 1, errmsg) || strcmp(state, "28000") != 0)
		return 0;
	attempt->result = PROOF_FAILED;
	return -1;
}

/* A password that has worked before is right, so the other side has changed. */
static void
replication_done(void *job, const char *error)
{
	struct proof_attempt *attempt = job;
	struct checker *checker = attempt->checker;
	const struct local *local = checker->local;
	const uint64_t epoch = state_reign(&local->state)->epoch;
	const bool has_wrong_password = error != NULL &&
	    strcmp(attempt->sqlstate, "28P01") == 0;

	if (error != NULL)
		checker->proofs.peer_due = attempt->begun;
	else if (attempt->servers[1].name[0] != '\0') {
		checker->proofs.peer++;
		checker->proofs.peer_due = monotime_add_ms(attempt->begun,
		    PEER_EVERY_MS);
	}
	if (error == NULL)
		checker->proofs.restored_epoch = 0;
	/* The check "password" then logs in anew, and has the advice. */
	if (has_wrong_password)
		checker->facts.login_with = LOGIN_NOT_TRIED;
	if (error == NULL && attempt->sqlstate[0] == '\0')
		checker->proofs.good_password = local->password_mark;
	if (has_wrong_password &&
	    local->state.secrets[SECRET_PASSWORD].next != 0)
		attempt->result = PROOF_MISSING;
	else if (has_wrong_password &&
	    checker->proofs.good_password == local->password_mark &&
	    checker->proofs.restored_epoch != epoch) {
		checker->proofs.restored_epoch = epoch;
		execute_restore_password(checker->server->execute);
	}
	conclude(attempt, error);
}

static void
aim_at(struct proof_attempt *attempt, unsigned server,
    const struct member *member)
{
	char host[ADDRESS_MAX_LEN + 1], port[16], errmsg[ERRMSG_MAX];

	if (member != NULL && member_address_host(member, host, port) &&
	    !member_address_is_taken(attempt->checker->server, member) &&
	    postgres_conninfo(&attempt->pg, host,
		member_address_number(attempt->checker->server, member), port,
		"failoverd_check", NULL, attempt->servers[server].conninfo,
		errmsg) == 0)
		memcpy(attempt->servers[server].name, member->name,
		    sizeof(member->name));
}

/* The others take turns, but not in the first attempt, which commands wait for. */
static void
try_replication(struct checker *checker)
{
	const struct state *state = &checker->local->state;
	const struct server *server = checker->server;
	const uint32_t self = local_self(checker->local);
	struct proof_attempt attempt = attempt_new(checker, PROOF_REPLICATION);
	const struct proof_record *record =
	    &server->proofs.each[PROOF_REPLICATION];
	const bool asks_other = record->state != PROOF_AWAITED &&
	    (record->is_hurried ||
		!monotime_before(attempt.begun, checker->proofs.peer_due));
	uint32_t first = server->order->upstream_id;

	attempt.streams = server->looked.receiver_streaming;
	attempt.is_primary = state_reign(state)->primary_id == self;
	if (attempt.is_primary) {
		first = self;
		shorten_copy(attempt.password, sizeof(attempt.password),
		    checker->local->password);
	}
	aim_at(&attempt, 0, state_member(state, first));
	for (uint32_t i = 0; asks_other && i < state->member_count;
	     i++, checker->proofs.peer++) {
		const struct member *other =
		    &state->members[checker->proofs.peer % state->member_count];

		if (other->id != self && other->id != first &&
		    other->has_data && other->phase == MEMBER_READY &&
		    !other->no_failover) {
			aim_at(&attempt, 1, other);
			break;
		}
	}
	if (attempt.servers[0].name[0] != '\0')
		launch(&attempt, replication_run, replication_done);
}

/* ---- the seal ---- */

/* A seal writes owned.conf, ends the walreceiver and reads a history file. */
static int
seal_run(void *job, char *errmsg)
{
	struct proof_attempt *attempt = job;
	const char *directory = PATH_PARENT(attempt->pg.owned_file);
	char ignored[ERRMSG_MAX];
	uint32_t parent;

	attempt->result = PROOF_FAILED;
	if (access(directory, W_OK | X_OK) != 0)
		return file_fail(errmsg, "write to directory", directory);
	if (postgres_count_walreceivers(attempt->postmaster) < 1)
		return fail(errmsg, "its walreceiver is not found in /proc");
	(void)postgres_timeline_begin(&attempt->pg, attempt->timeline, &parent,
	    &attempt->place.begin, ignored);
	return 0;
}

static void
seal_done(void *job, const char *error)
{
	struct proof_attempt *attempt = job;
	struct run_seal run = { .step = SEAL_POSITION,
		.timeline = attempt->timeline,
		.has_parked = true };

	(void)run_seal_take_position(&run, &attempt->place,
	    &attempt->checker->local->state);
	conclude(attempt,
	    error != NULL || (run.has_position && run.position.epoch != 0) ?
		error :
		PATH_FORMAT("pg_wal has a timeline %u that is not the "
			    "cluster's",
		    run.timeline));
}

static void
place_read(void *arg, const char *error, int row_count, int column_count,
    const char *const *rows)
{
	struct checker *checker = arg;
	struct proof_attempt attempt = attempt_new(checker, PROOF_SEAL);

	attempt.begun = checker->proofs.place_asked;
	checker->proofs.place_asked = monotime_never();
	if (error != NULL) {
		if (!login_is_passing(error))
			attempt.result = PROOF_FAILED;
		conclude(&attempt, error);
		return;
	}
	execute_parse_place(&attempt.place, row_count, column_count, rows);
	attempt.timeline = walend_timeline(&attempt.place.timelines);
	if (checker->server->looked.timeline > attempt.timeline)
		attempt.timeline = checker->server->looked.timeline;
	launch(&attempt, seal_run, seal_done);
}

/* ---- all of them ---- */

static bool
is_due(struct checker *checker, enum proof_id id)
{
	struct server *server = checker->server;
	const monotime_t now = checker->local->now;

	return !checker->proofs.workers[id].busy &&
	    server->looked.probe == PROBE_OK &&
	    (execute_is_at_rest(server->execute) ||
		monotime_diff_ms(now, server->proofs.each[id].since) >=
		    ORDER_MS) &&
	    proof_begin(&server->proofs, id, now);
}

void
proofs_gather(struct checker *checker)
{
	struct server *server = checker->server;
	const monotime_t now = checker->local->now;

	if (server->probe == NULL || !guarded_is_running(server))
		return;
	probe_prove_login(server->probe, &server->proofs, now);
	if (state_phase(&checker->local->state) != REIGN_OPEN)
		return;
	if (is_due(checker, PROOF_COMMIT))
		try_commit(checker);
	if (is_due(checker, PROOF_REPLICATION))
		try_replication(checker);
	if (monotime_is_never(checker->proofs.place_asked) &&
	    is_due(checker, PROOF_SEAL)) {
		checker->proofs.place_asked = now;
		probe_command(server->probe, PROBE_SQL_PLACE "true", 0, NULL,
		    1000, place_read, checker);
	}
}
