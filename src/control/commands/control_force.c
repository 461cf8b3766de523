/*
 * control_force.c - force-quorum: one survivor goes on alone.
 *
 * Says what is assumed dead, what this node has, what nobody here can know
 * and, where that is known, how much is at risk; refuses while a majority is
 * there.  What the new generation means for the state is the core's to say
 * (CMD_GENERATION); that it is durable before anything is answered is
 * raftio_force()'s.  A cluster with sites keeps its members instead; see
 * control_site_force.c.
 */
#include <stdio.h>
#include <string.h>

#include "control_sites.h"
#include "core/texts.h"
#include "core/write_rate.h"
#include "execute/execute.h"
#include "membership/link_ping.h"
#include "membership/links.h"
#include "membership/peer_list.h"
#include "membership/site_force.h"
#include "status/status.h"

#define FORCE_DEADLINE_MS	120000

/* What is printed, and what the event says. */
struct loss {
	struct force_answer own;
	struct force_plan plan;
	struct trace trace;
	char gone[96];		/* "n1, n2" */
	char risk[WRITE_RISK_MAX];
};

/* Returns true if this node has stayed behind in a major upgrade. */
static bool
is_kept(const struct local *local)
{
	const struct member *self = state_member(&local->state,
	    local_self(local));

	return self != NULL && state_can_roll_back_to(&local->state, self);
}

static void
tell_gone(const struct local *local, struct loss *loss)
{
	const struct state *state = &local->state;
	uint32_t i;

	for (i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if (member->id == local_self(local))
			continue;
		trace_add(&loss->trace, "assumed permanently lost: %s (%s)%s",
		    member->name, member->address, link_ping_reaches(local,
		    member->name) ? "; it is responding now, and will have to "
		    "be cloned again" : "");
		text_join(loss->gone, sizeof(loss->gone), ", ", "%s",
		    member->name);
	}
}

/* Where this node stands, against what it heard of the primary last. */
static void
tell_position(struct request *r, struct loss *loss)
{
	const struct state *state = &r->local->state;
	const struct reign *reign = state_reign(state);
	struct position heard = r->server->lease->voter.heard_position, own;
	char here[LSN_TEXT_MAX], there[LSN_TEXT_MAX];
	struct report report;

	if (is_kept(r->local)) {
		snprintf(loss->risk, sizeof(loss->risk),
		    "every commit since the upgrade to PostgreSQL %u",
		    state->pg_major);
		trace_add(&loss->trace, "acknowledged commits at risk: %s",
		    loss->risk);
		return;
	}
	r->parts->calls->report(r->parts->calls->arg, &report);
	own = loss->own.position;
	trace_add(&loss->trace, "%s is at epoch %llu, %s; the newest epoch "
	    "known to this node is %llu, with primary %s", r->local->conf.node,
	    (unsigned long long)own.epoch, lsn_is_known(own.lsn) ?
	    lsn_format(own.lsn, here) : "LSN unknown",
	    (unsigned long long)reign->epoch,
	    state_name(reign->primary_id, state));
	if (loss->plan.superseded_by != 0 || loss->plan.has_rival)
		snprintf(loss->risk, sizeof(loss->risk), "every commit that "
		    "followed the other force-quorum");
	else if (reign->primary_id == local_self(r->local) &&
	    state_phase(state) == REIGN_OPEN)
		snprintf(loss->risk, sizeof(loss->risk), "none of the commits "
		    "made on this node");
	else if (heard.epoch == reign->epoch) {
		trace_add(&loss->trace, "the last contact with the primary was "
		    "%lld s ago, at %s",
		    (long long)report.primary_silence_ms / 1000,
		    lsn_format(heard.lsn, there));
		write_rate_risk(heard.epoch == own.epoch &&
		    lsn_is_known(own.lsn) && heard.lsn.value > own.lsn.value ?
		    heard.lsn.value - own.lsn.value : BYTES_UNKNOWN,
		    report.more.writing, loss->risk);
	} else
		write_rate_risk(BYTES_UNKNOWN, (struct report_writing){ 0, 0 },
		    loss->risk);
	trace_add(&loss->trace, "acknowledged commits at risk: %s", loss->risk);
	trace_add(&loss->trace, "this node cannot know what was committed "
	    "after its last contact with the other nodes, or whether they have "
	    "promoted another node since");
}

static void
tell_loss(struct request *r, struct loss *loss)
{
	const struct local *local = r->local;

	peer_list_trace_foreign(local, &loss->trace);
	tell_gone(local, loss);
	tell_position(r, loss);
	site_loss_of_history(&local->state, &loss->plan, &loss->trace);
	if (local->state.settings.durability == DURABILITY_REQUIRED)
		trace_add(&loss->trace, "although durability is \"required\", new "
		    "commits exist only on %s until it has a standby",
		    local->conf.node);
	if (!loss->plan.has_rival)
		trace_add(&loss->trace, "the lost nodes must stay off unless they "
		    "can reach %s; otherwise they can run a second primary",
		    local->conf.node);
}

/* Fills in the loss.  0, or the request has been refused. */
static int
check_survivor(struct request *r, struct loss *loss)
{
	const struct member *self = state_member(&r->local->state,
	    local_self(r->local));
	uint32_t voters = raft_voters(&raftio_raft(r->local->raftio)->config);
	enum force_verdict verdict;
	struct report report;

	memset(loss, 0, sizeof(*loss));
	r->parts->calls->report(r->parts->calls->arg, &report);
	site_force_plan_alone(r->local, &report, &loss->own, &loss->plan);
	verdict = loss->plan.verdict;
	if (verdict == FORCE_ALLOWED || verdict == FORCE_TOO_EARLY) {
		tell_loss(r, loss);
		return 0;
	}
	if (verdict == FORCE_HAS_SUCCESSOR)
		control_force_refuse_superseded(r);
	else if (verdict == FORCE_HAS_MAJORITY)
		request_refuse(r, "Run failoverctl status.",
		    "a majority is available: %s can reach %d of %u voters, "
		    "and %u are needed",
		    self->name, status_linked_voters(r->local), voters,
		    quorum_majority(voters));
	else if (verdict == FORCE_NO_STATE)
		request_result(r, EXIT_REFUSED,
		    raftio_halted(r->local->raftio) != NULL ?
			raftio_halted(r->local->raftio) :
			"this node is not a member of a cluster",
		    "Run failoverctl force-quorum on a surviving member.",
		    NULL);
	else if (!self->has_data && report.more.copy != COPY_BROKEN)
		request_refuse(r,
		    "Run failoverctl force-quorum on a node with data; if none "
		    "is left, follow ALL DATA NODES ARE LOST in "
		    "failover-backup(7).",
		    "%s %s, so it cannot form a cluster on its own", self->name,
		    member_why_no_data(self));
	else if (self->phase != MEMBER_READY)
		request_refuse(r,
		    "Run failoverctl force-quorum on another node.",
		    "%s is still being cloned and has no complete copy of the "
		    "data",
		    self->name);
	else
		request_refuse(r,
		    "Run failoverctl force-quorum on a node with a complete "
		    "data directory.",
		    "the data directory of %s is missing or incomplete, so "
		    "PostgreSQL cannot start from it",
		    self->name);
	return -1;
}

static void
watch_survivor(struct request *r)
{
	struct report report = { 0 };

	execute_fill_report(r->server->execute, &report);
	if (is_kept(r->local) && r->local->state.generation ==
	    raftio_identity(r->local->raftio)->generation) {
		request_done(r,
		    "Run failoverctl upgrade --rollback to make it primary.",
		    "%s is the only member, and is still stopped on PostgreSQL "
		    "%u",
		    r->local->conf.node,
		    r->local->state.upgrade.previous.major);
		return;
	}
	if (execute_order(r->server->execute)->kind == ORDER_PRIMARY &&
	    report.order_result == ORDER_DONE && r->local->state.generation ==
	    raftio_identity(r->local->raftio)->generation &&
	    state_phase(&r->local->state) == REIGN_OPEN) {
		request_done(r,
		    "Run failoverctl clone-standby HOST to add standbys again, "
		    "and failoverctl remove NODE for each host that will never "
		    "be back.",
		    "%s is primary of epoch %llu and the only member of "
		    "generation %llu",
		    r->local->conf.node,
		    (unsigned long long)state_reign(&r->local->state)->epoch,
		    (unsigned long long)r->local->state.generation);
		return;
	}
	request_progress(r, report.message);
	if (request_has_waited(r, FORCE_DEADLINE_MS)) {
		request_result(r, EXIT_BEGUN_FAILED, report.message[0] != '\0'
		    ? report.message : "this node is now the only member of "
		    "the cluster, but PostgreSQL does not accept writes yet",
		    "Run failoverctl status.", NULL);
	}
}

static void
fill_command(struct local *local, const struct loss *loss,
    struct command *command)
{
	force_plan_command(&local->state, &loss->plan, command);
	command->time_us = clock_wall_us();
	snprintf(command->why, sizeof(command->why), "force-quorum: %s "
	    "continues alone in generation %llu; at risk: %.84s; dropped: "
	    "%.55s",
	    local->conf.node,
	    (unsigned long long)command->u.generation.generation, loss->risk,
	    loss->gone);
}

static void
force(struct request *r)
{
	struct command command;
	char errmsg[ERRMSG_MAX];
	struct loss loss;
	int rc;

	if (check_survivor(r, &loss) != 0 ||
	    loss.plan.verdict == FORCE_TOO_EARLY)
		return;
	fill_command(r->local, &loss, &command);
	rc = site_force_run(r->local, &command, errmsg);
	if (rc == RAFT_E_BUSY && !request_has_waited(r, FORCE_DEADLINE_MS))
		return;
	if (rc != 0) {
		request_refuse(r, NULL, "%s", errmsg);
		return;
	}
	/* Nobody of the old generation is heard now that it is durable. */
	links_drop_all(r->local,
	    "this node is the only member after \"failoverctl force-quorum\"");
	request_wait(r, watch_survivor);
	local_ask_turn(r->local, TURN_CHANGE);
}

/* Returns false after refusing a request with a wrong confirmation. */
static bool
names_cluster(struct request *r)
{
	if (strcmp(request_text_arg(r, "cluster"), r->local->conf.cluster) == 0)
		return true;
	return request_refuse(r,
	    "Specify the cluster's name with --cluster NAME.",
	    "\"%.64s\" is not the name of this cluster",
	    request_text_arg(r, "cluster"));
}

/* Goes on once every link has answered its ping or is known to be silent. */
static void
await_pings(struct request *r)
{
	char text[ERRMSG_MAX];
	struct loss loss;

	if (link_ping_is_pending(r->local))
		return;
	if (site_force_keeps_members(r->local)) {
		if (request_flag_arg(r, "dry_run") || names_cluster(r))
			control_site_force(r);
		return;
	}
	if (check_survivor(r, &loss) != 0)
		return;
	if (request_flag_arg(r, "dry_run")) {
		struct command command;

		fill_command(r->local, &loss, &command);
		snprintf(text, sizeof(text), "would make %s the only member "
		    "of generation %llu",
		    r->local->conf.node, (unsigned long long)
		    command.u.generation.generation);
		request_planned(r, text, control_trace(&loss.trace));
		return;
	}
	if (!names_cluster(r))
		return;
	site_loss_announce(r, &loss.trace);
	request_wait(r, force);
	force(r);
}

void
control_force_quorum(struct request *r)
{
	link_ping_all(r->local);
	request_wait(r, await_pings);
	await_pings(r);
}
