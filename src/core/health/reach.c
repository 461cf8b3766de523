/*
 * reach.c - determines whether clients can reach a node's PostgreSQL.
 */
#include "core/reach.h"

#include <stdio.h>
#include <string.h>

#include "core/damage.h"
#include "core/liveness.h"
#include "core/mutant.h"
#include "core/paths.h"
#include "core/shorten.h"
#include "core/texts.h"

/* ---- on each agent ---- */

static struct reach_probe *
probe_of(struct reach_log *log, uint32_t member_id)
{
	uint32_t i;

	for (i = 0; i < MEMBERS_MAX; i++)
		if (log->looks[i].member_id == member_id)
			return &log->looks[i];
	return NULL;
}

static struct reach_probe *
add_probe(struct reach_log *log, uint32_t member_id)
{
	struct reach_probe *look = probe_of(log, member_id);

	if (look != NULL || (look = probe_of(log, 0)) == NULL)
		return look;
	memset(look, 0, sizeof(*look));
	look->member_id = member_id;
	look->at = monotime_never();
	return look;
}

static struct reach_probe *
probe_of_primary(struct reach_log *log)
{
	return log->primary_id != 0 ? probe_of(log, log->primary_id) : NULL;
}

static bool
is_doubtful(const struct reach_probe *look)
{
	return look->vain > 0 && look->vain < REACH_FAILURES;
}

/*
 * A primary is replaced for failed probes, so those must be recent.  It gets every
 * second probe, because the answers of its successors are needed as well.
 */
static bool
is_failing_primary(const struct reach_log *log, const struct reach_probe *look)
{
	return look->member_id == log->primary_id &&
	    look->vain >= REACH_FAILURES;
}

void
reach_note_primary(struct reach_log *log, uint32_t primary_id,
    bool lacks_stream, monotime_t now)
{
	struct reach_probe *look;

	log->primary_id = primary_id;
	look = probe_of_primary(log);
	if (lacks_stream && look != NULL && look->vain == 0 &&
	    (monotime_is_never(look->at) ||
		monotime_diff_ms(now, look->at) >= REACH_PROBE_MS) &&
	    !RULE_OFF("standby-suspects"))
		look->suspect = true;
}

int64_t
reach_pause_ms(const struct reach_log *log)
{
	int64_t pause_ms = REACH_CALM_MS;
	uint32_t i;

	for (i = 0; i < MEMBERS_MAX; i++) {
		const struct reach_probe *look = &log->looks[i];

		if (is_doubtful(look) || look->suspect ||
		    is_failing_primary(log, look))
			return REACH_DOUBT_MS;
		if (look->member_id != 0 && look->reach == REACH_UNKNOWN)
			pause_ms = REACH_PROBE_MS;
	}
	return pause_ms;
}

static bool
is_sooner(const struct reach_log *log, const struct reach_probe *a,
    const struct reach_probe *b)
{
	bool a_now = is_doubtful(a) &&
	    monotime_before(a->vain_since, log->answered);
	bool b_now = is_doubtful(b) &&
	    monotime_before(b->vain_since, log->answered);

	if (a_now != b_now)
		return a_now;
	if (a->suspect != b->suspect)
		return a->suspect;
	return monotime_is_never(b->at) ?
	    false :
	    monotime_is_never(a->at) || monotime_before(a->at, b->at);
}

uint32_t
reach_next(struct reach_log *log, const struct state *state, uint32_t self)
{
	const struct reach_probe *best = NULL, *look;
	const struct member *member;
	uint32_t i;

	for (i = 0; i < MEMBERS_MAX; i++)
		if (log->looks[i].member_id != 0 &&
		    state_member(state, log->looks[i].member_id) == NULL)
			memset(&log->looks[i], 0, sizeof(log->looks[i]));
	for (i = 0; i < state->member_count; i++) {
		member = &state->members[i];
		if (member->id == self || !member->has_data ||
		    member->phase != MEMBER_READY ||
		    member->pg_address[0] == '\0')
			continue;
		look = add_probe(log, member->id);
		if (look != NULL &&
		    (best == NULL || is_sooner(log, look, best)))
			best = look;
	}
	look = probe_of_primary(log);
	/* However many nodes there are, a fault of the primary is soon seen. */
	if (look != NULL && log->last_id != log->primary_id &&
	    (is_failing_primary(log, look) ||
		monotime_diff_ms(log->answered, look->at) >= REACH_CALM_MS))
		best = look;
	log->last_id = best != NULL ? best->member_id : 0;
	return log->last_id;
}

bool
reach_note(struct reach_log *log, uint32_t member_id, uint8_t answer, bool calm,
    monotime_t now)
{
	struct reach_probe *look = probe_of(log, member_id);
	uint8_t before;

	if (look == NULL || member_id == 0)
		return false;
	before = look->reach;
	look->at = now;
	look->suspect = false;
	if (answer == PORT_ANSWERS) {
		look->reach = REACH_ANSWERS;
		look->vain = 0;
		log->answered = now;
		return before != look->reach;
	}
	if (answer == PORT_NOT_TRIED || (!calm && !RULE_OFF("reach-calm")))
		return false;
	if (look->vain == 0)
		look->vain_since = now;
	if (look->vain < REACH_FAILURES)
		look->vain++;
	if (look->vain < REACH_FAILURES || look->reach == REACH_NOT)
		return false;
	/*
	 * A failed probe counts only if another node has answered in the
	 * meantime, which shows that this agent's own network works.
	 */
	look->reach = monotime_before(look->vain_since, log->answered) ||
		RULE_OFF("reach-blind") ?
	    REACH_NOT :
	    REACH_BLIND;
	return before != look->reach;
}

void
reach_fill_report(const struct reach_log *log, monotime_t now,
    struct report_more *more)
{
	uint32_t i;

	more->reach_count = 0;
	for (i = 0; i < MEMBERS_MAX; i++) {
		struct peer_reach *entry = &more->reaches[more->reach_count];

		if (log->looks[i].reach == REACH_UNKNOWN ||
		    (log->looks[i].reach == REACH_ANSWERS &&
			monotime_diff_ms(now, log->looks[i].at) >=
			    REACH_FADES_MS))
			continue;
		entry->member_id = log->looks[i].member_id;
		entry->reach = log->looks[i].reach;
		more->reach_count++;
	}
}

/* ---- on the coordinator ---- */

uint8_t
reach_from(const struct report *report, uint32_t member_id)
{
	uint32_t i;

	for (i = 0; i < report->more.reach_count; i++)
		if (report->more.reaches[i].member_id == member_id)
			return report->more.reaches[i].reach;
	return REACH_UNKNOWN;
}

/*
 * Counts the reporting agents whose probes of the member have the given result,
 * and lists them in names: "n1, n3".
 */
static uint32_t
count_results(const struct state *state, const struct view *view,
    monotime_t now, uint32_t member_id, uint8_t reach, char *names, size_t size)
{
	const struct hearing *hearing;
	uint32_t i, count = 0;

	if (size > 0)
		names[0] = '\0';
	for (i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		hearing = view_of(view, member->id);
		if (member->id == member_id ||
		    !liveness_is_reporting(state, view, member->id, now) ||
		    reach_from(&hearing->report, member_id) != reach)
			continue;
		if (size > 0)
			text_join(names, size, ", ", "%s", member->name);
		count++;
	}
	return count;
}

/*
 * The coordinator asks this about every standby after every report, so the
 * search ends at the first agent that has reached the port.
 */
bool
reach_port_answers(const struct state *state, const struct view *view,
    uint32_t member_id, monotime_t now)
{
	bool has_failed = false;

	for (uint32_t i = 0; i < MEMBERS_MAX; i++) {
		const uint32_t id = view->hearings[i].member_id;
		uint8_t reach;

		if (id == 0 || id == member_id)
			continue;
		reach = reach_from(&view->hearings[i].report, member_id);
		if ((reach != REACH_ANSWERS && reach != REACH_NOT) ||
		    state_member(state, id) == NULL ||
		    liveness_of(state, view, id, now) > LIVENESS_LATE)
			continue;
		if (reach == REACH_ANSWERS)
			return true;
		has_failed = true;
	}
	return !has_failed;
}

bool
reach_is_cut(const struct view *view, uint32_t from_id, uint32_t to_id)
{
	const struct hearing *from = view_of(view, from_id);
	const struct hearing *to = view_of(view, to_id);

	return from != NULL && to != NULL &&
	    reach_from(&from->report, to_id) == REACH_NOT &&
	    !monotime_is_never(to->running_since) &&
	    monotime_diff_ms(to->at, to->running_since) >= REACH_FADES_MS;
}

static bool
refuses_clients(const struct view *view, uint32_t member_id)
{
	const struct hearing *hearing = view_of(view, member_id);

	return hearing != NULL &&
	    (damage_is_reported(&hearing->report) ||
		hearing->report.more.clients == CLIENTS_REFUSED);
}

static int
lasting_full(const struct hearing *hearing)
{
	return hearing != NULL && hearing->full_ms >= SPACE_FULL_MS ?
	    space_find_full(hearing->report.space) :
	    -1;
}

int
reach_full_disk(const struct state *state, const struct view *view,
    uint32_t member_id)
{
	const struct hearing *hearing = view_of(view, member_id);
	const struct reign *reign = state_reign(state);
	const int kind = reign == NULL ?
	    -1 :
	    lasting_full(view_of(view, reign->primary_id));

	if (kind >= 0 && hearing != NULL &&
	    hearing->report.space[kind].level == SPACE_OUT &&
	    !RULE_OFF("successor-has-room"))
		return kind;
	return lasting_full(hearing);
}

static bool
fails_clients(const struct state *state, const struct view *view,
    uint32_t member_id)
{
	return refuses_clients(view, member_id) ||
	    reach_full_disk(state, view, member_id) >= 0;
}

bool
reach_refuses_unlike_primary(const struct state *state, const struct view *view,
    uint32_t member_id)
{
	const uint32_t primary_id = state_reign(state)->primary_id;

	return (refuses_clients(view, member_id) &&
		   !refuses_clients(view, primary_id)) ||
	    (fails_clients(state, view, member_id) &&
		!fails_clients(state, view, primary_id));
}

bool
reach_is_given(const struct state *state, const struct view *view,
    uint32_t member_id, monotime_t now)
{
	return !fails_clients(state, view, member_id) &&
	    !paths_fail_at(state, view, member_id, now) &&
	    reach_port_answers(state, view, member_id, now);
}

/*
 * In a cluster of usual size, all agents probe a new server within this time.
 */
#define SETTLED_MS (5 * (int64_t)REACH_PROBE_MS)
/* The primary gets every second probe once it has failed to answer. */
#define PRIMARY_SETTLED_MS (2 * (int64_t)REACH_PROBE_MS)

bool
reach_is_settled(const struct state *state, const struct view *view,
    uint32_t member_id, monotime_t now)
{
	const struct hearing *hearing = view_of(view, member_id);

	if (fails_clients(state, view, member_id) ||
	    (member_id != state_reign(state)->primary_id &&
		paths_fail_at(state, view, member_id, now)))
		return false;
	return hearing == NULL || monotime_is_never(hearing->running_since) ||
	    monotime_diff_ms(now, hearing->running_since) < SETTLED_MS ||
	    reach_port_answers(state, view, member_id, now);
}

/* Returns when the standby stopped receiving or confirming WAL, or never. */
static monotime_t
stopped_since(const struct hearing *standby)
{
	if (monotime_is_never(standby->unhealthy_since))
		return standby->stalled_since;
	/* A former primary has not missed a stream before it was restarted. */
	return monotime_before(standby->unhealthy_since,
		   standby->running_since) ?
	    standby->running_since :
	    standby->unhealthy_since;
}

/* This much WAL is more than the beginning of a record. */
#define BACKLOG_BYTES (UINT64_C(1) << 20U)

/*
 * PostgreSQL asks for a stream only when it has replayed the WAL that it has.
 * Until then, only the probes of its agent say something about the primary.
 */
static bool
has_not_tried(const struct state *state, const struct report *standby)
{
	return !standby->receiver_streaming &&
	    standby->receive_lsn.value >
	    standby->replay_lsn.value + BACKLOG_BYTES &&
	    reach_from(standby, state_reign(state)->primary_id) ==
	    REACH_ANSWERS;
}

/*
 * Returns true if the member is a running standby whose agent is in contact
 * with the primary's agent.  Without that contact, the fault may be the link or
 * the host rather than the port.  A standby without room for WAL proves nothing.
 */
static bool
hears_primary(const struct state *state, const struct view *view,
    uint32_t member_id, monotime_t now)
{
	const struct hearing *hearing = view_of(view, member_id);

	return liveness_is_reporting(state, view, member_id, now) &&
	    member_id != state_reign(state)->primary_id &&
	    hearing->report.pg_role == PG_ROLE_STANDBY &&
	    hearing->report.pg_state == PG_RUNNING &&
	    !has_not_tried(state, &hearing->report) &&
	    space_takes_wal(&hearing->report.space[SPACE_WAL],
		hearing->report.wal_needed) &&
	    hearing->report.primary_silence_ms <=
	    (uint64_t)(3 * state->settings.heartbeat_ms);
}

/*
 * A stopped replication stream counts as evidence of an unreachable primary
 * from STOPPED_MS after it stops until LOOKED_MS.  By then the standby's agent
 * has probed the primary itself.
 */
#define STOPPED_MS 500
#define LOOKED_MS  20000

/* Returns true if the member's stream from the primary has stopped recently. */
static bool
has_lost_stream(const struct state *state, const struct view *view,
    uint32_t member_id, monotime_t now)
{
	monotime_t since;

	if (!hears_primary(state, view, member_id, now))
		return false;
	since = stopped_since(view_of(view, member_id));
	return !monotime_is_never(since) &&
	    monotime_diff_ms(now, since) >= STOPPED_MS &&
	    monotime_diff_ms(now, since) < LOOKED_MS;
}

/* A server that does not answer its own agent either is busy, or hangs. */
static bool
has_answered_for(const struct hearing *hearing, monotime_t now, int64_t ms)
{
	return hearing != NULL && !monotime_is_never(hearing->running_since) &&
	    monotime_diff_ms(now, hearing->running_since) >= ms &&
	    (monotime_is_never(hearing->timed_out) ||
		monotime_diff_ms(now, hearing->timed_out) >= ms ||
		RULE_OFF("busy-is-not-shut"));
}

bool
reach_is_shut(const struct state *state, const struct view *view,
    uint32_t member_id, monotime_t now)
{
	bool leads = member_id == state_reign(state)->primary_id;
	uint32_t i, not = 0, others = 0;

	if (!has_answered_for(view_of(view, member_id), now,
		leads ? PRIMARY_SETTLED_MS : SETTLED_MS))
		return false;
	for (i = 0; i < state->member_count; i++) {
		uint32_t id = state->members[i].id;
		uint8_t reach;

		if (id == member_id ||
		    !liveness_is_reporting(state, view, id, now))
			continue;
		reach = reach_from(&view_of(view, id)->report, member_id);
		if (reach == REACH_NOT)
			not ++;
		/*
		 * A lost replication stream outweighs a successful probe,
		 * because the probe may be older.
		 */
		else if (reach == REACH_BLIND ||
		    (leads && has_lost_stream(state, view, id, now)))
			others++;
		else if (reach == REACH_ANSWERS)
			return false;
	}
	return not > 0 && (not +others > 1 || RULE_OFF("shut-for-two"));
}

static bool
is_suspect(const struct state *state, const struct view *view,
    uint32_t member_id, monotime_t now)
{
	uint32_t i, healthy = 0, lost = 0;

	if (count_results(state, view, now, member_id, REACH_NOT, NULL, 0) > 0)
		return true;
	if (member_id != state_reign(state)->primary_id)
		return false;
	for (i = 0; i < state->member_count; i++) {
		uint32_t id = state->members[i].id;

		healthy += hears_primary(state, view, id, now);
		lost += has_lost_stream(state, view, id, now);
	}
	return lost > 0 && lost == healthy;
}

/*
 * All agents may have failed to reach a server that was not running yet.  Their
 * next probes of that server can be later than SETTLED_MS.
 */
static bool
failed_before_start(const struct reach_probe *look, const struct view *view)
{
	const struct hearing *hearing = view_of(view, look->member_id);

	return (look->reach == REACH_NOT || look->reach == REACH_BLIND) &&
	    hearing != NULL && !monotime_is_never(hearing->running_since) &&
	    monotime_before(look->at, hearing->running_since) &&
	    !RULE_OFF("started-is-probed");
}

static bool
is_doubted(const struct reach_probe *look, const struct state *state,
    const struct view *view, monotime_t now)
{
	return look->reach == REACH_ANSWERS &&
	    monotime_diff_ms(now, look->at) >= REACH_PROBE_MS &&
	    is_suspect(state, view, look->member_id, now);
}

uint32_t
reach_suspect(struct reach_log *log, const struct state *state,
    const struct view *view, monotime_t now)
{
	struct reach_probe *look;
	uint32_t i;

	if (state_reign(state) == NULL)
		return 0;
	for (i = 0; i < MEMBERS_MAX; i++) {
		look = &log->looks[i];
		if (look->member_id == 0 || look->suspect ||
		    !(failed_before_start(look, view) ||
			is_doubted(look, state, view, now)))
			continue;
		look->suspect = true;
		return look->member_id;
	}
	return 0;
}

/*
 * How long commits wait after all streams have stopped: for two probes by the
 * coordinator's agent or, if the port is known to be unreachable, until another
 * node can take over.
 */
#define DOUBT_MS 10000
#define SHUT_MS	 60000

static bool
stopped_lately(const struct hearing *standby, monotime_t now, int64_t ms)
{
	monotime_t since = stopped_since(standby);

	return !monotime_is_never(since) && monotime_diff_ms(now, since) < ms;
}

/*
 * If the only standby cannot reach the port, the verdict depends on a witness.  That
 * knows of no suspicion, and so probes the primary only in its usual turn.
 */
static int64_t
doubt_ms(const struct state *state, const struct report *standby)
{
	const uint8_t reach = reach_from(standby,
	    state_reign(state)->primary_id);

	return state_data_members(state) < state->member_count &&
		(reach == REACH_NOT || reach == REACH_BLIND) &&
		!RULE_OFF("witness-has-time") ?
	    LOOKED_MS :
	    DOUBT_MS;
}

bool
reach_is_in_doubt(const struct state *state, const struct view *view,
    monotime_t now)
{
	uint32_t primary_id = state_reign(state)->primary_id, i, count = 0;
	bool shut = reach_is_shut(state, view, primary_id, now);
	const struct hearing *hearing;

	for (i = 0; i < state->member_count; i++) {
		uint32_t id = state->members[i].id;

		hearing = view_of(view, id);
		if (id == primary_id ||
		    !liveness_is_reporting(state, view, id, now))
			continue;
		if (hearing->report.primary_port == PORT_ANSWERS)
			return false;
		if (!hears_primary(state, view, id, now))
			continue;
		if (!stopped_lately(hearing, now,
			shut ? SHUT_MS : doubt_ms(state, &hearing->report)))
			return false;
		count++;
	}
	return count > 0 && !RULE_OFF("port-in-doubt");
}

bool
reach_is_seen_instead(const struct state *state, const struct view *view,
    uint32_t lost_id, uint32_t member_id, monotime_t now)
{
	const struct hearing *hearing;
	uint32_t i;

	for (i = 0; i < state->member_count; i++) {
		uint32_t id = state->members[i].id;

		hearing = view_of(view, id);
		if (id != lost_id && id != member_id &&
		    liveness_is_reporting(state, view, id, now) &&
		    (reach_from(&hearing->report, lost_id) == REACH_NOT ||
			has_lost_stream(state, view, id, now)) &&
		    reach_from(&hearing->report, member_id) == REACH_ANSWERS)
			return true;
	}
	return false;
}

const char *
reach_problem(const struct state *state, const struct view *view,
    uint32_t member_id, monotime_t now, char text[TEXT_MAX_LEN + 1])
{
	const struct member *member = state_member(state, member_id);
	const struct hearing *hearing = view_of(view, member_id);
	const int full = reach_full_disk(state, view, member_id);
	char names[96];

	text[0] = '\0';
	if (hearing != NULL && damage_is_reported(&hearing->report))
		snprintf(text, TEXT_MAX_LEN + 1, "%s",
		    hearing->report.more.health.damage_text);
	else if (hearing != NULL && full >= 0)
		space_sentence((enum space_kind)full,
		    &hearing->report.space[full], text, TEXT_MAX_LEN + 1);
	else if (refuses_clients(view, member_id))
		shorten_format(text, TEXT_MAX_LEN + 1,
		    "its PostgreSQL refuses clients: %s",
		    hearing->report.more.clients_error);
	else if (member != NULL &&
	    (!reach_port_answers(state, view, member_id, now) ||
		reach_is_shut(state, view, member_id, now))) {
		(void)count_results(state, view, now, member_id, REACH_NOT,
		    names, sizeof(names));
		snprintf(text, TEXT_MAX_LEN + 1,
		    "its PostgreSQL at %.80s is unreachable from %s",
		    member->pg_address, names);
	} else if (paths_count_failed(state, view, member_id, now, names,
		       sizeof(names)) >= 2)
		snprintf(text, TEXT_MAX_LEN + 1,
		    "its packets do not arrive at %s", names);
	return text;
}
