/*
 * control_force.c - force-quorum: one survivor goes on alone.
 *
 * Says what is assumed dead, what this node has, what nobody here can know
 * and, where that is known, how much is at risk; refuses while a majority is
 * there.  What the new generation means for the state is the core's to say
 * (CMD_GENERATION); that it is durable before anything is answered is
 * raftio_force()'s.
 */
#include <stdio.h>
#include <string.h>

#include "agent.h"
#include "control.h"
#include "control_internal.h"
#include "execute.h"
#include "log.h"

#define FORCE_DEADLINE_MS	120000

/* What is printed, and what the event says. */
struct loss {
	struct trace trace;
	char gone[96];		/* "n1, n2" */
	char risk[64];		/* "at most 0 bytes of WAL" */
};

static bool
has_link(const struct agent *agent, const char *node)
{
	unsigned i;

	for (i = 0; i < agent->local.link_count; i++)
		if (strcmp(agent->local.links[i].node, node) == 0)
			return true;
	return false;
}

static void
tell_gone(const struct agent *agent, struct loss *loss)
{
	const struct state *state = &agent->local.state;
	size_t len = 0;
	uint32_t i;

	for (i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if (member->id == local_self(&agent->local))
			continue;
		trace_add(&loss->trace, "assumed dead for ever: %s (%s)%s",
		    member->name, member->address, has_link(agent,
		    member->name) ? "; it answers now, and will have to be "
		    "cloned again" : "");
		if (len < sizeof(loss->gone))
			len += (size_t)snprintf(loss->gone + len,
			    sizeof(loss->gone) - len, "%s%s", len > 0 ? ", " :
			    "", member->name);
	}
}

/* Where this node stands, against what it heard of the primary last. */
static void
tell_position(struct agent *agent, struct loss *loss)
{
	const struct state *state = &agent->local.state;
	const struct reign *reign = state_reign(state);
	struct position heard = agent->lease.voter.heard_position, own;
	char here[LSN_TEXT_MAX], there[LSN_TEXT_MAX];
	struct report report;

	say_report(agent, &report);
	own = report.position;
	if (!report.has_position) {
		own.epoch = state_epoch_of_timeline(state, report.timeline);
		own.lsn = lsn_max(lsn_max(report.receive_lsn,
		    report.replay_lsn), lsn_max(report.flush_lsn,
		    report.shutdown_lsn));
	}
	trace_add(&loss->trace, "%s stands at epoch %llu, %s; the newest "
	    "epoch it knows is %llu, of %s", agent->local.conf.node,
	    (unsigned long long)own.epoch, lsn_is_known(own.lsn) ?
	    lsn_format(own.lsn, here) : "an unknown place",
	    (unsigned long long)reign->epoch,
	    state_name(reign->primary_id, state));
	snprintf(loss->risk, sizeof(loss->risk), "WAL of unknown length");
	if (reign->primary_id == local_self(&agent->local) &&
	    state_phase(state) == REIGN_OPEN)
		snprintf(loss->risk, sizeof(loss->risk), "no WAL of its own");
	else if (heard.epoch == own.epoch && heard.epoch == reign->epoch &&
	    lsn_is_known(own.lsn)) {
		snprintf(loss->risk, sizeof(loss->risk), "at least %llu "
		    "bytes of WAL", (unsigned long long)(heard.lsn.value >
		    own.lsn.value ? heard.lsn.value - own.lsn.value : 0));
		trace_add(&loss->trace, "the primary was last heard at %s",
		    lsn_format(heard.lsn, there));
	}
	trace_add(&loss->trace, "at risk: %s, of commits that were "
	    "acknowledged", loss->risk);
	trace_add(&loss->trace, "cannot be known here: what was committed "
	    "after this node last heard of the others, and whether they "
	    "have made another node primary since");
}

static void
refuse(struct request *r, const char *text, const char *hint)
{
	request_result(r, EXIT_REFUSED, text, hint, NULL);
}

/* Data that could be started, as far as is known. */
static bool
has_copy(struct agent *agent)
{
	struct report report;

	say_report(agent, &report);
	return report.more.copy != COPY_BROKEN;
}

/* 0, or the request has been refused. */
static int
check_survivor(struct request *r)
{
	struct agent *agent = r->agent;
	const struct member *self = state_member(&agent->local.state,
	    local_self(&agent->local));
	uint32_t voters =
	    raft_voters(&raftio_raft(agent->local.raftio)->config);
	int linked = status_linked_voters(agent);
	char text[ERRMSG_MAX];

	if (raftio_halted(agent->local.raftio) != NULL)
		refuse(r, raftio_halted(agent->local.raftio), NULL);
	else if (self == NULL || state_reign(&agent->local.state) == NULL)
		refuse(r, "this node is not a member of a cluster",
		    "Run failoverctl force-quorum on a member that has "
		    "survived.");
	else if (!self->has_data) {
		snprintf(text, sizeof(text), "%s is a witness and holds no "
		    "data: alone it would be a cluster without a database",
		    self->name);
		refuse(r, text, "Run failoverctl force-quorum on a node with "
		    "data; if none is left, found a new cluster from a "
		    "backup.");
	} else if (self->phase != MEMBER_READY) {
		snprintf(text, sizeof(text), "%s is still being cloned: it "
		    "has no whole copy of the data", self->name);
		refuse(r, text, "Run failoverctl force-quorum on another "
		    "node.");
	} else if (!has_copy(agent)) {
		snprintf(text, sizeof(text), "the data directory of %s is gone, "
		    "or half a copy: nothing could be started from it",
		    self->name);
		refuse(r, text, "Run failoverctl force-quorum on a node whose "
		    "data are whole.");
	} else if (linked >= (int)quorum_majority(voters)) {
		snprintf(text, sizeof(text), "a majority is there: %s "
		    "reaches %d of %u voters, %u are needed", self->name,
		    linked, voters, quorum_majority(voters));
		refuse(r, text, "Run failoverctl status.");
	} else
		return 0;
	return -1;
}

static void
watch_survivor(struct request *r)
{
	struct agent *agent = r->agent;
	struct report report;
	char text[ERRMSG_MAX];

	execute_fill_report(agent->server.execute, &report);
	if (execute_order(agent->server.execute)->kind == ORDER_PRIMARY &&
	    report.order_result == ORDER_DONE &&
	    agent->local.state.generation ==
		raftio_identity(agent->local.raftio)->generation &&
	    state_phase(&agent->local.state) == REIGN_OPEN) {
		r->waiting = NULL;
		snprintf(text, sizeof(text),
		    "%s is primary of epoch %llu and "
		    "the only member of generation %llu",
		    agent->local.conf.node,
		    (unsigned long long)state_reign(&agent->local.state)->epoch,
		    (unsigned long long)agent->local.state.generation);
		request_result(r, EXIT_DONE, text, "Run failoverctl "
		    "clone-standby HOST to have standbys again.", NULL);
		return;
	}
	request_progress(r, report.message);
	if (monotime_diff_ms(agent->local.now, r->waiting_since) >
	    FORCE_DEADLINE_MS) {
		r->waiting = NULL;
		request_result(r, EXIT_BEGUN_FAILED, report.message[0] != '\0'
		    ? report.message : "the new generation has begun, but "
		    "PostgreSQL does not take writes yet",
		    "Run failoverctl status.", NULL);
	}
}

static void
fill_command(struct agent *agent, const struct loss *loss,
    struct command *command)
{
	memset(command, 0, sizeof(*command));
	command->type = CMD_GENERATION;
	command->time_us = clock_wall_us();
	command->u.generation.generation =
	    raftio_identity(agent->local.raftio)->generation + 1;
	command->u.generation.survivor_id = local_self(&agent->local);
	snprintf(command->why, sizeof(command->why), "force-quorum: %s goes "
	    "on alone in generation %llu; at risk: %.50s; given up: %.70s",
	    agent->local.conf.node,
	    (unsigned long long)command->u.generation.generation, loss->risk,
	    loss->gone);
}

/* Nobody of the old generation is heard from the moment it is durable. */
static void
end_links(struct agent *agent)
{
	unsigned i;

	agent_set_hello(agent);
	for (i = agent->local.link_count; agent->local.peers != NULL && i > 0;
	     i--)
		peers_drop(agent->local.peers, agent->local.links[i - 1].node,
		    REFUSED_OTHER,
		    "this node goes on alone: failoverctl force-quorum");
}

static void
force(struct request *r)
{
	struct agent *agent = r->agent;
	struct command command;
	char errmsg[ERRMSG_MAX];
	struct loss loss;
	int rc;

	if (check_survivor(r) != 0)
		return;
	memset(&loss, 0, sizeof(loss));
	tell_gone(agent, &loss);
	tell_position(agent, &loss);
	fill_command(agent, &loss, &command);
	rc = raftio_force(agent->local.raftio, &command, errmsg);
	if (rc == RAFT_E_BUSY && monotime_diff_ms(agent->local.now,
	    r->waiting_since) < FORCE_DEADLINE_MS) {
		r->waiting = force;
		return;
	}
	r->waiting = NULL;
	if (rc != 0) {
		refuse(r, errmsg, NULL);
		return;
	}
	log_warning("agree", "%s", command.why);
	end_links(agent);
	r->waiting = watch_survivor;
	local_ask_turn(&agent->local, TURN_NEWS);
}

void
control_force_quorum(struct request *r)
{
	struct agent *agent = r->agent;
	const char *cluster = json_string_value(json_object_get(r->args,
	    "cluster"));
	char text[ERRMSG_MAX];
	struct loss loss;

	if (check_survivor(r) != 0)
		return;
	if (json_is_true(json_object_get(r->args, "dry_run"))) {
		memset(&loss, 0, sizeof(loss));
		tell_gone(agent, &loss);
		tell_position(agent, &loss);
		snprintf(text, sizeof(text), "would make %s the only member "
		    "of generation %llu; nothing was changed",
		    agent->local.conf.node, (unsigned long long)
		    raftio_identity(agent->local.raftio)->generation + 1);
		request_result(r, EXIT_DONE, text, NULL,
		    control_trace(&loss.trace));
		return;
	}
	if (cluster == NULL ||
	    strcmp(cluster, agent->local.conf.cluster) != 0) {
		snprintf(text, sizeof(text), "\"%.64s\" is not the name of "
		    "this cluster", cluster != NULL ? cluster : "");
		refuse(r, text, "Give its name with --cluster NAME.");
		return;
	}
	r->waiting_since = agent->local.now;
	force(r);
}
