/*
 * scenario_rules.c - rules that stand behind others: alone, each of them is
 * never needed while the others hold, so it is asked directly.
 */
#include "scenario.h"

#include <string.h>

#include "core/decide.h"
#include "../../src/core/state/ledger.h"
#include "core/step.h"

/* ---- leases ---- */

/* A voter of configuration 5, by which node 1 is primary of epoch 3. */
static struct lease_message
ask(struct lease_voter *voter, const struct lease_message *request,
    uint64_t config_index, uint32_t primary_id, uint32_t lease_ms)
{
	struct lease_message reply;

	lease_voter_request(voter, request, 2, config_index, primary_id, 3,
	    lease_ms, (monotime_t){ 100 * SECOND }, &reply);
	return reply;
}

static struct lease_message
lease_message(uint8_t type, int64_t stamp_ns)
{
	struct lease_message m;

	memset(&m, 0, sizeof(m));
	m.type = type;
	m.holder_id = 1;
	m.epoch = 3;
	m.config_index = 5;
	m.holder_start_ns = 7;
	m.lease_ms = 2000;
	m.stamp_ns = stamp_ns;
	return m;
}

static void
voter_rules(void)
{
	struct lease_message request = lease_message(LEASE_REQUEST,
	    90 * SECOND);
	struct lease_voter voter;
	monotime_t now = { 100 * SECOND };

	lease_voter_init(&voter, (monotime_t){ SECOND });
	voter.promise = 4;
	expect(ask(&voter, &request, 5, 1, 2000).type == LEASE_DENY,
	    "no grant below the promise");
	voter.promise = 3;
	expect(ask(&voter, &request, 5, 4, 2000).type == LEASE_DENY,
	    "no grant but to the one named");
	expect(ask(&voter, &request, 6, 1, 2000).type == LEASE_DENY,
	    "no grant by other voters");
	expect(ask(&voter, &request, 5, 1, 1999).type == LEASE_DENY,
	    "no grant of a lease that is not agreed on here");
	expect(ask(&voter, &request, 5, 1, 2000).type == LEASE_GRANT,
	    "a grant");
	/* The release of before that request comes late. */
	request = lease_message(LEASE_RELEASE, 89 * SECOND);
	lease_voter_release(&voter, &request, now);
	expect(!lease_voter_is_clear(&voter, 3, 2000, now),
	    "a late release cancels no newer grant");
	request.stamp_ns = 91 * SECOND;
	lease_voter_release(&voter, &request, now);
	expect(lease_voter_is_clear(&voter, 3, 2000, now), "a release");
	lease_voter_init(&voter, (monotime_t){ 99 * SECOND });
	expect(!lease_voter_is_clear(&voter, 3, 2000, now),
	    "a voter that has just started calls nothing clear");
	lease_voter_init(&voter, (monotime_t){ SECOND });
	lease_voter_votes(&voter, true, (monotime_t){ 99 * SECOND });
	expect(!lease_voter_is_clear(&voter, 3, 2000, now),
	    "nor does one that has just become a voter");
}

/* From the first `count` of three voters. */
static void
grant(struct lease_holder *holder, uint64_t config_index, int64_t stamp_ns,
    uint32_t count)
{
	struct lease_message m = lease_message(LEASE_GRANT, stamp_ns);

	m.config_index = config_index;
	for (m.voter_id = 1; m.voter_id <= count; m.voter_id++)
		lease_holder_grant(holder, &m, 2000);
}

static void
holder_rules(void)
{
	static const uint32_t ids[3] = { 1, 2, 3 };
	struct lease_holder holder;

	memset(&holder, 0, sizeof(holder));
	lease_holder_set_voters(&holder, 5, ids, 3);
	lease_holder_begin(&holder, 3, 7, (monotime_t){ 50 * SECOND });
	grant(&holder, 5, 49 * SECOND, 3);
	expect(holder.deadline.ns == 0,
	    "grants asked for before the lease began do not count");
	grant(&holder, 4, 51 * SECOND, 3);
	expect(holder.deadline.ns == 0,
	    "grants of another voter configuration do not count");
	grant(&holder, 5, 51 * SECOND, 1);
	expect(holder.deadline.ns == 0, "one of three is no majority");
	grant(&holder, 5, 51 * SECOND, 2);
	expect(holder.deadline.ns == 53 * SECOND, "two of three are");
}

/* ---- steps ---- */

static bool
does(const struct step_facts *facts, enum step step)
{
	const char *why;

	return step_next(facts, &why) == step;
}

static void
step_rules(void)
{
	struct step_facts f;

	memset(&f, 0, sizeof(f));
	f.order.kind = ORDER_PRIMARY;
	f.order.epoch = f.armed_epoch = 3;
	f.promise = 4;
	f.guarded = f.answering = f.armed = f.may_write = true;
	expect(does(&f, STEP_KILL),
	    "a primary below its own promise is killed");
	f.order.kind = ORDER_SEAL;
	f.order.seal_epoch = 4;
	expect(does(&f, STEP_KILL),
	    "a seal kills the primary of an older epoch");
	expect(!step_log_applied(10, 10, 10, 0) &&
	    !step_log_applied(10, 10, 10, 12),
	    "a log that no leader has agreed with is no order to write");
	memset(&f, 0, sizeof(f));
	f.order.kind = ORDER_FOLLOW;
	f.control_known = f.data_exists = f.shut_down = f.end_known = true;
	f.plan = REJOIN_REWIND;
	expect(does(&f, STEP_REWIND), "divergent WAL is rewound");
	f.counted_on = true;
	expect(does(&f, STEP_RENEW),
	    "not under an incarnation that a cover rests on");
}

/* ---- covers, the ledger, lists ---- */

static const char *
name_of(uint32_t member_id, const void *arg)
{
	(void)member_id;
	(void)arg;
	return "";
}

static struct cover
cover_of(uint8_t k, uint32_t first, uint8_t count)
{
	struct sync_list list = { .k = k, .count = count };
	struct cover cover;
	uint8_t i;

	for (i = 0; i < count; i++)
		list.names[i].member_id = list.names[i].incarnation =
		    first + i;
	cover_from_list(&cover, 3, 99, &list);
	return cover;
}

/* Sealed: members first to last. */
static bool
is_met(const struct cover *cover, uint32_t first, uint32_t last)
{
	struct sealed_node q[SYNC_MAX * 2];
	uint32_t count = 0;

	memset(q, 0, sizeof(q));
	for (; first <= last; first++, count++)
		q[count].member_id = q[count].incarnation = first;
	return quorum_cover_is_met(cover, q, count, NULL, name_of, NULL);
}

static void
cover_rules(void)
{
	struct cover cover = cover_of(2, 1, SYNC_MAX), newer;
	struct sync_list more = { .k = 2, .count = 1, .names = { { 17, 17 } } };

	expect(is_met(&cover, 2, 16), "fifteen of sixteen for K = 2");
	cover_widen(&cover, &more);
	/* n1 and n17 may have acknowledged together. */
	expect(!is_met(&cover, 2, 16), "a name without room makes K smaller");
	cover = cover_of(1, 2, 2);
	newer = cover_of(1, 3, 2);
	cover_fold(&newer, &cover);
	expect(!is_met(&newer, 3, 4), "a folded cover is met by what meets "
	    "both");
	expect(is_met(&newer, 2, 4), "by all of both it is");
}

/* The list of an older version is confirmed late. */
static void
list_rules(void)
{
	static struct raft_entry entry;
	struct state state;
	struct command c;
	char why[TEXT_MAX_LEN + 1];
	struct buf buf;
	bool unknown;

	state = *sim.truth;
	state.sync_settled = false;
	memset(&c, 0, sizeof(c));
	memset(&entry, 0, sizeof(entry));
	c.type = CMD_SYNC_DONE;
	c.based_on = state.version;
	c.u.sync_done.epoch = state_reign(&state)->epoch;
	c.u.sync_done.version = state.sync_version - 1;
	entry.type = RAFT_ENTRY_COMMAND;
	buf_init(&buf, entry.data, sizeof(entry.data));
	command_encode(&c, &buf);
	entry.len = (uint16_t)buf.len;
	expect(!state_apply(&state, &entry, state.applied + 1, why,
	    &unknown), "only the newest list can be confirmed");
}

/* An agent that has just begun finds a list; the looks would, later. */
static void
found_rules(void)
{
	struct ssn empty = { .kind = SSN_EMPTY };
	struct run_sync run;

	run_sync_forget(&run);
	run_sync_learn(&run, &empty, state_cover(sim.truth));
	expect(run.lost && run.repair, "a list below the cover is not ours");
}

static void
ledger_rules(void)
{
	static struct state state;
	uint32_t i;

	state = *sim.truth;
	state.reign_count = LEDGER_MAX;
	for (i = 0; i < LEDGER_MAX; i++) {
		memset(&state.reigns[i], 0, sizeof(state.reigns[i]));
		state.reigns[i].epoch = i + 1;
	}
	state.covers[0].epoch = 1;
	ledger_fold(&state);
	expect(state_reign_of(&state, 1) != NULL &&
	    state_reign_of(&state, 2) == NULL,
	    "no epoch of a held cover is forgotten");
}

static bool
would_act(struct decide_input *in, bool late)
{
	static struct decision d;
	struct trace trace;

	trace_reset(&trace);
	in->late = late;
	decide(in, &d, &trace);
	return d.action != DECIDE_NOTHING;
}

/* There is something to decide: one of three members votes so far. */
static void
late_rules(void)
{
	static struct state state;
	static struct view view;
	struct raft_config config = { .index = 1, .count = 1 };
	struct decide_input in = { .state = &state, .view = &view,
	    .config = &config };

	state = *sim.truth;
	in.now = (monotime_t){ 1000 * SECOND };
	in.leader_since = in.phase_since = in.config_since =
	    (monotime_t){ SECOND };
	in.self = config.servers[0].id = state.members[1].id;
	config.servers[0].voter = true;
	view_reset(&view, in.leader_since);
	expect(would_act(&in, false), "one voter of three: others become "
	    "voters");
	expect(!would_act(&in, true), "but not by who comes late");
}

/* After a restart of its agent nobody knows how far a promotion got. */
static void
promote_rules(void)
{
	struct run_promote run = { 0 };
	struct run_seal seal = { 0 };

	expect(run_promote_next(&run, 5, 3, &seal, true,
	    (monotime_t){ SECOND }) == PROMOTE_FAILED,
	    "who has not sealed an epoch itself is not promoted in it");
}

/* The primary's agent has lost its state: it is a member under another id. */
static void
remove_rules(void)
{
	static struct state state;
	static struct raft_entry entry;
	struct command c;
	struct buf buf;
	char why[TEXT_MAX_LEN + 1];
	bool unknown;
	uint32_t i;

	state = *sim.truth;
	for (i = 0; i < state.member_count; i++)
		state.members[i].phase = MEMBER_READY;
	state.reigns[state.reign_count - 1].primary_id = 99;
	memset(&c, 0, sizeof(c));
	c.type = CMD_MEMBER_REMOVE;
	c.u.member_id = state.members[1].id;
	buf_init(&buf, entry.data, sizeof(entry.data));
	command_encode(&c, &buf);
	entry.type = RAFT_ENTRY_COMMAND;
	entry.len = (uint16_t)buf.len;
	expect(!state_apply(&state, &entry, state.applied + 1, why, &unknown),
	    "nobody with data is removed before there is a primary again");
}

/* ---- who is counted under a seal ---- */

/* Epoch 1 of n1 is sealed; any 1 of n2 and n3 could acknowledge in it. */
static void
fill_sealed(struct state *state, struct view *view, monotime_t now)
{
	struct cover *cover = &state->covers[0];
	uint32_t i;

	state_init(state);
	state->seal = 2;
	state->reign_count = state->cover_count = 1;
	state->reigns[0].epoch = cover->epoch = 1;
	state->reigns[0].primary_id = cover->primary_id = 1;
	state->reigns[0].primary_incarnation = 1;
	state->reigns[0].timeline = 1;
	state->reigns[0].opened = true;
	cover->k = 1;
	cover->count = 2;
	state->member_count = 3;
	view_reset(view, now);
	for (i = 0; i < 3; i++) {
		struct member *member = &state->members[i];
		struct hearing *hearing = &view->hearings[i];

		member->id = member->incarnation = i + 1;
		member->phase = MEMBER_READY;
		member->voter = member->has_data = true;
		if (i == 0)
			continue;
		cover->names[i - 1].member_id = member->id;
		cover->names[i - 1].incarnation = member->incarnation;
		hearing->member_id = hearing->report.member_id = member->id;
		hearing->at = now;
		hearing->report.incarnation = member->incarnation;
		hearing->report.pg_state = PG_RUNNING;
		hearing->report.pg_role = PG_ROLE_STANDBY;
		hearing->report.sealed_epoch = hearing->report.promise = 2;
		hearing->report.has_position = true;
		hearing->report.position.epoch = 1;
		hearing->report.position.lsn.value = 1000;
	}
}

static void
sealed_rules(void)
{
	static struct state state;
	static struct view view;
	static struct trace trace;
	struct raft_config config = { .count = 0 };
	struct decide_input input = { .state = &state, .view = &view,
	    .config = &config, .self = 2, .now = { 100 * SECOND } };

	fill_sealed(&state, &view, input.now);
	expect(decide_dry_run(&input, 0, false, &trace) != 0,
	    "both have sealed: one of them");
	view.hearings[2].report.incarnation = 9;
	expect(decide_dry_run(&input, 0, false, &trace) == 0,
	    "what an earlier life of it has said is not counted");
}

void
scenario_rules(void)
{
	sim.options.nodes = 3;
	cluster_found();
	voter_rules();
	holder_rules();
	step_rules();
	cover_rules();
	list_rules();
	found_rules();
	ledger_rules();
	late_rules();
	promote_rules();
	remove_rules();
	sealed_rules();
}
