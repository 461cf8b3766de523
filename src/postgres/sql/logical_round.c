/*
 * logical_round.c - one round of looking after the logical slots of a node.
 *
 * A standby compares its slots with the primary's, and judges its copies.  A
 * primary looks for consumers that it cannot serve completely.  A server that
 * does not answer must never change a verdict, because it may just be failing.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/shorten.h"
#include "core/texts.h"
#include "lib/clock.h"
#include "lib/fail.h"
#include "lib/log.h"
#include "logical_internal.h"
#include "postgres/control_file.h"
#include "postgres/postgres_agent_access.h"

/* A slot must be this old before a standby is restarted for it. */
#define SETTLED_MS 2000
/* Each further restart for the same slot waits four times as long. */
#define RESTART_AGAIN_MS INT64_C(15000)
#define RESTARTS_COUNTED 6
/* Feedback takes up to a second to pass through each cascading standby. */
#define RELAY_MS     INT64_C(2000)
#define FAILURES_MAX 3
/* A pause of the feedback ends after this time even if it has had no effect. */
#define PAUSE_MS 10000

struct local_facts {
	struct logical_list slots;
	bool is_logical, is_recent, sends_feedback, relays_feedback;
	long free_slots;
	lsn_t replayed;
};

static void
disconnect(PGconn **conn)
{
	PQfinish(*conn);
	*conn = NULL;
}

static void
disconnect_upstreams(struct logical_round *round)
{
	for (uint32_t i = 0; i < MEMBERS_MAX; i++)
		disconnect(&round->upstreams[i].conn);
	round->connected_route = 0;
}

/* A session that stayed would keep users from dropping or copying a database. */
static void
leave_users_database(PGconn **conn)
{
	if (*conn != NULL && strcmp(PQdb(*conn), "postgres") != 0)
		disconnect(conn);
}

static int
read_local(struct logical_round *round, struct local_facts *facts, char *errmsg)
{
	PGresult *row;

	if (round->local == NULL)
		round->local = postgres_connect(&round->pg, SESSION_SUPERUSER,
		    errmsg);
	free(facts->slots.each);
	if (logical_list(round->local, &facts->slots, errmsg) != 0)
		return -1;
	row = sql_query_within(round->local,
	    "SELECT current_setting('wal_level'), pg_last_wal_replay_lsn(),"
	    " current_setting('max_replication_slots')::int - count(*),"
	    " current_setting('hot_standby_feedback')::bool,"
	    " bool_or(plugin IS NULL AND catalog_xmin IS NOT NULL)"
	    " FROM pg_get_replication_slots()",
	    NULL, LOGICAL_QUERY_MS, errmsg);
	if (row == NULL)
		return -1;
	facts->is_logical = strcmp(PQgetvalue(row, 0, 0), "logical") == 0;
	facts->is_recent =
	    slot_version_can_copy((uint32_t)PQserverVersion(round->local));
	(void)lsn_parse(PQgetvalue(row, 0, 1), &facts->replayed);
	facts->free_slots = strtol(PQgetvalue(row, 0, 2), NULL, 10);
	facts->sends_feedback = PQgetvalue(row, 0, 3)[0] == 't';
	facts->relays_feedback = PQgetvalue(row, 0, 4)[0] == 't';
	PQclear(row);
	return 0;
}

/* ---- a standby ---- */

static int
read_feedback(struct logical_round *round, struct slot_feedback *feedback,
    char *errmsg)
{
	bool is_complete;

	*feedback = (struct slot_feedback){ .route = round->route,
		.seen_ms = clock_now_ms() };
	if (round->connected_route != round->route) {
		disconnect_upstreams(round);
		round->connected_route = round->route;
		round->route_since_ms = feedback->seen_ms;
	}
	is_complete = feedback->seen_ms - round->route_since_ms >=
	    RELAY_MS * (round->upstream_count - 1);
	for (uint32_t i = 0; i < round->upstream_count; i++) {
		struct logical_upstream *upstream = &round->upstreams[i];
		PGresult *row;
		uint32_t xmin;

		if (upstream->conn == NULL)
			upstream->conn = logical_connect(&round->pg,
			    upstream->conninfo, errmsg);
		row = sql_query_within(upstream->conn,
		    "SELECT catalog_xmin, pg_is_in_recovery(), "
		    "pg_postmaster_start_time()"
		    " FROM pg_get_replication_slots() WHERE slot_name = $1 AND "
		    "active",
		    upstream->slot, LOGICAL_QUERY_MS, errmsg);
		if (row == NULL)
			return -1;
		if (PQntuples(row) != 1 ||
		    (PQgetvalue(row, 0, 1)[0] == 'f') !=
			(i + 1 == round->upstream_count)) {
			PQclear(row);
			return fail(errmsg, "the standby is not streaming");
		}
		xmin = (uint32_t)strtoul(PQgetvalue(row, 0, 0), NULL, 10);
		/* A restart can take the original back, and lose feedback. */
		feedback->route = fnv_add_text(feedback->route,
		    PQgetvalue(row, 0, 2));
		PQclear(row);
		if (i == 0 && xmin == 0)
			round->pause_end_ms = 0;
		is_complete = is_complete && xmin != 0;
		if (i == 0 || (int32_t)(xmin - feedback->catalog_xmin) > 0)
			feedback->catalog_xmin = xmin;
	}
	if (!is_complete)
		feedback->catalog_xmin = 0;
	return 0;
}

static int
read_originals(struct logical_round *round, char *errmsg)
{
	struct logical_list list;

	if (logical_list(round->upstreams[round->upstream_count - 1].conn,
		&list, errmsg) != 0) {
		free(list.each);
		return -1;
	}
	EACH_SLOT(slot, &list) {
		const struct logical_slot *before =
		    logical_find(&round->originals, slot->name);

		if (before != NULL)
			slot->progress = before->progress;
		else
			slot->progress.restart_due_ms = clock_now_ms() +
			    SETTLED_MS;
		slot->progress.consumer_seen = false;
	}
	free(round->originals.each);
	round->originals = list;
	logical_save_names(&round->pg, &list);
	return 0;
}

static void
explain(struct logical_round *round, const char *reason)
{
	if (round->report.reason[0] == '\0')
		shorten_copy(round->report.reason, sizeof(round->report.reason),
		    reason);
}

static bool
is_wanted(const struct logical_round *round,
    const struct logical_slot *original)
{
	return round->copies && original != NULL && !original->is_failover &&
	    original->position.identity != 0;
}

/* An advance reads the WAL up to its target; the rest must at least be there. */
static void
take_advance(struct logical_round *round, const struct local_facts *facts,
    const struct logical_slot *copy, struct logical_progress *progress)
{
	const struct logical_slot *done = logical_find(&round->advanced,
	    copy->name);

	if (done == NULL || done->advanced == ADVANCE_PUT_OFF)
		return;
	progress->proof.has_wal = done->advanced == ADVANCE_DONE &&
	    (progress->proof.has_wal ||
		logical_has_wal(&round->pg, copy->position.restart,
		    facts->replayed));
	progress->failures = progress->proof.has_wal ? 0 :
						       progress->failures + 1;
}

/* Returns why the copy must be dropped, or NULL. */
static const char *
judge_copy(struct logical_round *round, const struct local_facts *facts,
    const struct slot_feedback *feedback, const struct logical_slot *copy,
    const struct slot_mark *mark)
{
	struct logical_slot *original = logical_find(&round->originals,
	    copy->name);
	struct logical_progress *progress;
	enum slot_verdict verdict;
	char errmsg[ERRMSG_MAX];

	if (!is_wanted(round, original) || !facts->is_recent)
		return original == NULL ? "the primary does not have it" :
					  "failoverd keeps no copy of it";
	progress = &original->progress;
	if (mark->kind == SLOT_MARK_NEW) {
		progress->proof = (struct slot_proof){ 0 };
		progress->failures = 0;
		progress->has_paused_feedback = false;
		if (mark->epoch != round->epoch)
			return "it may be ahead of the new primary's WAL";
	} else
		take_advance(round, facts, copy, progress);
	if (copy->position.confirmed.value > facts->replayed.value) {
		explain(round, "replay has not reached the slot yet");
		return NULL;
	}
	if (progress->failures >= FAILURES_MAX)
		return "this standby cannot read the WAL that it needs";
	verdict = slot_copy_judge(&progress->proof, feedback,
	    &original->position, &copy->position);
	if (verdict == SLOT_COPY_USELESS)
		return "it was invalidated, or the primary's slot has changed";
	if (verdict == SLOT_COPY_USABLE) {
		progress->restarts = 0;
		progress->has_paused_feedback = false;
	} else
		explain(round,
		    verdict == SLOT_COPY_NEEDS_FEEDBACK ?
			"hot_standby_feedback has not reached the primary" :
			"the copy has not caught up with the slot");
	original->target = slot_copy_target(&original->position,
	    &copy->position, facts->replayed);
	if (verdict == SLOT_COPY_USABLE &&
	    original->target.value == copy->position.confirmed.value &&
	    copy->position.restart.value >= original->position.restart.value)
		original->target = (lsn_t){ 0 };
	if (logical_write_mark(SLOT_PATH(&round->pg, copy->name),
		verdict == SLOT_COPY_USABLE ? SLOT_MARK_PROVEN :
					      SLOT_MARK_UNPROVEN,
		round->epoch, errmsg) == 0)
		return NULL;
	explain(round, errmsg);
	return mark->kind == SLOT_MARK_PROVEN && verdict != SLOT_COPY_USABLE ?
	    "its state cannot be saved" :
	    NULL;
}

/*
 * Returns true while the feedback is to be off, so that it can begin again with an
 * older catalog_xmin.  No copy may count as usable meanwhile.  A standby that streams
 * from this one could miss the pause, and rely on feedback that it has not had.
 */
static bool
pauses_feedback(struct logical_round *round, const struct local_facts *facts,
    const struct slot_feedback *feedback)
{
	EACH_SLOT(copy, &facts->slots) {
		struct logical_slot *original = logical_find(&round->originals,
		    copy->name);

		if (facts->relays_feedback || !is_wanted(round, original) ||
		    original->progress.has_paused_feedback ||
		    logical_read_mark(&round->pg, copy->name).kind !=
			SLOT_MARK_UNPROVEN ||
		    !slot_copy_is_overtaken(feedback->catalog_xmin,
			&original->position, &copy->position))
			continue;
		shorten_format(round->event, sizeof(round->event),
		    "turns hot_standby_feedback off for a moment, which may "
		    "cancel queries there, in order to keep slot \"%s\"",
		    copy->name);
		original->progress.has_paused_feedback = true;
		round->pause_end_ms = feedback->seen_ms + PAUSE_MS;
	}
	return feedback->seen_ms < round->pause_end_ms;
}

static void
judge_copies(struct logical_round *round, const struct local_facts *facts,
    const struct slot_feedback *feedback)
{
	char errmsg[ERRMSG_MAX];

	EACH_SLOT(copy, &facts->slots) {
		const struct slot_mark mark = logical_read_mark(&round->pg,
		    copy->name);
		const char *why;

		if (copy->is_synced && copy->is_failover)
			continue;
		if (mark.kind == SLOT_UNMARKED) {
			if (is_wanted(round,
				logical_find(&round->originals, copy->name)))
				explain(round,
				    "the standby has another slot of that "
				    "name, which you must drop");
			continue;
		}
		why = judge_copy(round, facts, feedback, copy, &mark);
		if (why != NULL &&
		    logical_drop(round->local, copy->name, errmsg) == 0)
			log_warning("slots",
			    "dropped logical replication slot \"%s\" on this "
			    "standby, because %s",
			    copy->name, why);
		else if (why != NULL)
			explain(round, errmsg);
	}
}

/* Asks for a restart if that would bring a usable copy; returns the reason. */
static const char *
ask_for_copy(struct logical_round *round, const struct local_facts *facts,
    struct logical_slot *original)
{
	struct logical_progress *progress = &original->progress;

	if (!facts->is_logical)
		return "wal_level is not logical on the standby";
	if (round->pg.major >= 17)
		return "the primary's agent has yet to set failover = true";
	if (!facts->is_recent)
		return "copies need a minor version of PostgreSQL from May "
		       "2025 or later";
	if (!facts->sends_feedback)
		return "hot_standby_feedback is off on the standby";
	if (facts->free_slots <= 0)
		return "max_replication_slots is too low on the standby";
	if (!logical_has_wal(&round->pg, original->position.restart,
		facts->replayed))
		return "the standby lacks the WAL at the slot's restart_lsn, "
		       "which moves on only while its consumer keeps reading";
	progress->awaits_restart = clock_now_ms() >= progress->restart_due_ms;
	round->report.wants_restart |= progress->awaits_restart;
	return progress->restarts == 0 ?
	    "it is restarted to load a copy when commits can do without it, or "
	    "by failoverctl restart" :
	    "a restart has brought no usable copy; see the agent's log";
}

static void
count_restart(struct logical_progress *progress)
{
	progress->awaits_restart = false;
	progress->restart_due_ms = clock_now_ms() +
	    (RESTART_AGAIN_MS << 2 * progress->restarts);
	progress->restarts += progress->restarts < RESTARTS_COUNTED;
}

static int
run_on_standby(struct logical_round *round, struct local_facts *facts,
    char *errmsg)
{
	const struct slot_wal_end end = { .epoch = round->epoch,
		.is_own = round->was_primary };
	struct slot_feedback feedback = { 0 };

	if (round->originals.count == 0)
		logical_load_names(&round->pg, &round->originals);
	fail(errmsg, "the standby is not streaming");
	round->has_compared = round->upstream_count > 0 &&
	    read_feedback(round, &feedback, errmsg) == 0 &&
	    read_originals(round, errmsg) == 0;
	if (!round->has_compared) {
		disconnect_upstreams(round);
		explain(round, errmsg);
	} else if (facts->slots.count > 0) {
		if (read_local(round, facts, errmsg) != 0)
			return -1;
		round->pauses_feedback = pauses_feedback(round, facts,
		    &feedback);
		if (round->pauses_feedback)
			feedback.catalog_xmin = 0;
		judge_copies(round, facts, &feedback);
	}
	round->own_copies = 0;
	round->uncopied[0] = '\0';
	EACH_SLOT(slot, &round->originals) {
		const struct logical_slot *copy = logical_find(&facts->slots,
		    slot->name);

		round->own_copies += is_wanted(round, slot);
		if (slot->position.identity == 0)
			continue;
		/* PostgreSQL soon drops its copy of a slot without failover. */
		if (logical_is_kept(&round->pg, copy, end) &&
		    !(round->has_compared && copy->is_synced &&
			!slot->is_failover)) {
			round->report.kept++;
			continue;
		}
		round->report.lacking++;
		if (round->copies || slot->is_failover)
			text_join(round->uncopied, sizeof(round->uncopied),
			    ", ", "%s", slot->name);
		if (copy == NULL && round->has_compared &&
		    is_wanted(round, slot))
			explain(round, ask_for_copy(round, facts, slot));
	}
	if (round->uncopied[0] == '\0')
		round->report.reason[0] = '\0';
	return 0;
}

/* ---- a primary ---- */

/*
 * A consumer that has received WAL which this node never got asks to go on from
 * there, and PostgreSQL then skips the new commits below that position.  Only its
 * first connection shows this.
 */
static bool
is_consumer_ahead(struct logical_round *round, struct logical_slot *original,
    const struct logical_slot *slot)
{
	char text[LSN_TEXT_MAX] = "", errmsg[ERRMSG_MAX];
	lsn_t start = { 0 };
	bool is_ahead;

	if (slot->is_active)
		(void)sql_value(round->local,
		    "SELECT substring(query, '(?i)^ *START_REPLICATION .*"
		    "LOGICAL +([0-9A-F]+/[0-9A-F]+)')"
		    " FROM pg_get_replication_slots() JOIN "
		    "pg_stat_get_activity(NULL)"
		    " ON pid = active_pid WHERE slot_name = $1",
		    slot->name, text, sizeof(text), errmsg);
	(void)lsn_parse(text, &start);
	is_ahead = lsn_max(start, original->position.confirmed).value >
	    round->fork.value;
	original->progress.consumer_seen = text[0] != '\0' || is_ahead;
	round->awaits_consumers |= !original->progress.consumer_seen;
	return is_ahead;
}

static void
run_on_primary(struct logical_round *round, const struct local_facts *facts)
{
	struct slot_harm *ahead = &round->report.ahead;
	char errmsg[ERRMSG_MAX];

	disconnect_upstreams(round);
	logical_save_names(&round->pg, &facts->slots);
	round->own_copies = 0;
	round->uncopied[0] = '\0';
	EACH_SLOT(slot, &facts->slots) {
		struct logical_slot *original = logical_find(&round->originals,
		    slot->name);
		const enum slot_mark_kind kind =
		    logical_read_mark(&round->pg, slot->name).kind;

		if (kind != SLOT_UNMARKED && kind != SLOT_MARK_ORIGINAL)
			(void)logical_write_mark(SLOT_PATH(&round->pg,
						     slot->name),
			    SLOT_MARK_ORIGINAL, 0, errmsg);
		if (slot->position.identity == 0)
			text_join(round->report.invalid,
			    sizeof(round->report.invalid), ", ", "%s",
			    slot->name);
		if (original == NULL || !lsn_is_known(round->fork) ||
		    (!slot->is_synced && kind == SLOT_UNMARKED))
			continue;
		round->report.took_over |= !slot->is_failover;
		if (original->progress.consumer_seen ||
		    !is_consumer_ahead(round, original, slot))
			continue;
		if (ahead->epoch != round->epoch)
			*ahead = (struct slot_harm){ .epoch = round->epoch };
		text_join(ahead->names, sizeof(ahead->names), ", ", "%s",
		    slot->name);
		logical_save_harm(&round->pg, MARKER_SLOTS_AHEAD, ahead->epoch,
		    ahead->names);
		round->ahead_ms = clock_wall_us() / 1000;
	}
	if (round->sets_failover && facts->is_logical)
		logical_set_failover(round, &facts->slots);
}

/* ---- either ---- */

void
logical_run_round(struct logical_round *round)
{
	const struct report_slots before = round->report;
	struct local_facts facts = { 0 };
	char errmsg[ERRMSG_MAX];
	int result;

	if (round->has_restarted)
		disconnect(&round->local);
	EACH_SLOT(slot, &round->originals) {
		slot->target = (lsn_t){ 0 };
		if (round->has_restarted && slot->progress.awaits_restart)
			count_restart(&slot->progress);
	}
	memset(&round->report, 0, sizeof(round->report));
	round->has_compared = round->awaits_consumers = false;
	round->pauses_feedback = false;
	round->event[0] = '\0';
	round->lost_ms = logical_load_harm(&round->pg, MARKER_SLOTS_LOST,
	    &round->report.lost);
	round->ahead_ms = logical_load_harm(&round->pg, MARKER_SLOTS_AHEAD,
	    &round->report.ahead);
	result = read_local(round, &facts, errmsg);
	/* From version 19 on, any server can get a logical slot. */
	round->is_idle = result == 0 && !facts.is_logical &&
	    !(round->copies && control_file_is_logical(round->pg.data_dir)) &&
	    round->pg.major < 19;
	if (result == 0 && (round->is_primary || round->is_idle))
		run_on_primary(round, &facts);
	else if (result == 0)
		result = run_on_standby(round, &facts, errmsg);
	if (result != 0) {
		round->report = before;
		round->report.wants_restart = round->has_compared = false;
	}
	round->has_slots = logical_has_slots(&round->pg);
	if (result != 0 || round->is_idle)
		disconnect(&round->local);
	leave_users_database(&round->local);
	for (uint32_t i = 0; i < round->upstream_count; i++)
		leave_users_database(&round->upstreams[i].conn);
	free(facts.slots.each);
	free(round->advanced.each);
	round->advanced = (struct logical_list){ 0 };
}

void
logical_advance(const struct postgres *pg, struct logical_list *list)
{
	char sql[256], lsn[LSN_TEXT_MAX], value[64], errmsg[ERRMSG_MAX];
	PGconn *conn = NULL;

	EACH_SLOT(slot, list) {
		if (!lsn_is_known(slot->target))
			continue;
		if (conn != NULL && strcmp(PQdb(conn), slot->database) != 0)
			disconnect(&conn);
		if (conn == NULL)
			conn = postgres_connect_to(pg,
			    (struct sql_target){ .kind = SESSION_MAINTENANCE,
				.database = slot->database },
			    errmsg);
		snprintf(sql, sizeof(sql),
		    "SELECT pg_replication_slot_advance($1, '%s')"
		    " WHERE pg_is_in_recovery()",
		    lsn_format(slot->target, lsn));
		if (sql_value(conn, sql, slot->name, value, sizeof(value),
			errmsg) == 0)
			slot->advanced = ADVANCE_DONE;
		else if (sql_error_is(conn, "58P01") ||
		    sql_error_is(conn, "XX000") ||
		    sql_error_is(conn, "XX001")) {
			log_warning("slots",
			    "could not advance the copy of logical replication "
			    "slot \"%s\": %s",
			    slot->name, errmsg);
			slot->advanced = ADVANCE_FAILED;
		}
	}
	PQfinish(conn);
}
