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

#include "../sites/control_sites.h"
#include "core/sites.h"
#include "core/write_rate.h"
#include "execute/execute.h"
#include "lib/log.h"
#include "membership/link_ping.h"
#include "membership/links.h"
#include "net/control.h"
#include "status/status.h"

#define FORCE_DEADLINE_MS	120000

/* What is printed, and what the event says. */
struct loss {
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

/* Returns true if this kept node is the only reachable node with a database. */
static bool
is_last_way_back(const struct local *local)
{
	return is_kept(local) && status_linked_data_node(local) == NULL;
}

static void
tell_gone(const struct local *local, struct loss *loss)
{
	const struct state *state = &local->state;
	size_t len = 0;
	uint32_t i;

	for (i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if (member->id == local_self(local))
			continue;
		trace_add(&loss->trace, "assumed permanently lost: %s (%s)%s",
		    member->name, member->address, link_ping_reaches(local,
		    member->name) ? "; it is responding now, and will have to "
		    "be cloned again" : "");
		if (len < sizeof(loss->gone))
			len += (size_t)snprintf(loss->gone + len,
			    sizeof(loss->gone) - len, "%s%s", len > 0 ? ", " :
			    "", member->name);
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
	own = report.position;
	if (!report.has_position) {
		own.epoch = state_epoch_of_timeline(state, report.timeline);
		own.lsn = lsn_max(lsn_max(report.receive_lsn,
		    report.replay_lsn), lsn_max(report.flush_lsn,
		    report.shutdown_lsn));
	}
	trace_add(&loss->trace, "%s is at epoch %llu, %s; the newest epoch "
	    "known to this node is %llu, with primary %s", r->local->conf.node,
	    (unsigned long long)own.epoch, lsn_is_known(own.lsn) ?
	    lsn_format(own.lsn, here) : "LSN unknown",
	    (unsigned long long)reign->epoch,
	    state_name(reign->primary_id, state));
	if (reign->primary_id == local_self(r->local) &&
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
refuse(struct request *r, const char *text, const char *hint)
{
	request_result(r, EXIT_REFUSED, text, hint, NULL);
}

/* Data that could be started, as far as is known. */
static bool
has_copy(struct request *r)
{
	struct report report;

	r->parts->calls->report(r->parts->calls->arg, &report);
	return report.more.copy != COPY_BROKEN;
}

/* 0, or the request has been refused. */
static int
check_survivor(struct request *r)
{
	const struct member *self = state_member(&r->local->state,
	    local_self(r->local));
	uint32_t voters = raft_voters(&raftio_raft(r->local->raftio)->config);
	int linked = status_linked_voters(r->local);
	char text[ERRMSG_MAX];

	if (raftio_halted(r->local->raftio) != NULL)
		refuse(r, raftio_halted(r->local->raftio), NULL);
	else if (self == NULL || state_reign(&r->local->state) == NULL)
		refuse(r, "this node is not a member of a cluster",
		    "Run failoverctl force-quorum on a surviving member.");
	else if (!self->has_data && !is_last_way_back(r->local)) {
		snprintf(text, sizeof(text), "%s %s, so it cannot form a "
		    "cluster on its own", self->name, member_why_no_data(self));
		refuse(r, text, "Run failoverctl force-quorum on a node with "
		    "data; if none is left, follow ALL DATA NODES ARE LOST "
		    "in failover-backup(7).");
	} else if (self->phase != MEMBER_READY) {
		snprintf(text, sizeof(text), "%s is still being cloned and has "
		    "no complete copy of the data", self->name);
		refuse(r, text, "Run failoverctl force-quorum on another "
		    "node.");
	} else if (!has_copy(r)) {
		snprintf(text, sizeof(text),
		    "the data directory of %s is missing or incomplete, so "
		    "PostgreSQL cannot start from it",
		    self->name);
		refuse(r, text, "Run failoverctl force-quorum on a node with a "
		    "complete data directory.");
	} else if (linked >= (int)quorum_majority(voters)) {
		snprintf(text, sizeof(text), "a majority is available: %s can "
		    "reach %d of %u voters, and %u are needed", self->name,
		    linked, voters, quorum_majority(voters));
		refuse(r, text, "Run failoverctl status.");
	} else
		return 0;
	return -1;
}

static void
watch_survivor(struct request *r)
{
	struct report report;
	char text[ERRMSG_MAX];

	execute_fill_report(r->server->execute, &report);
	if (is_kept(r->local) && r->local->state.generation ==
	    raftio_identity(r->local->raftio)->generation) {
		r->waiting = NULL;
		snprintf(text, sizeof(text), "%s is the only member, and is "
		    "still stopped on PostgreSQL %u", r->local->conf.node,
		    r->local->state.upgrade.previous.major);
		request_result(r, EXIT_DONE, text, "Run failoverctl upgrade "
		    "--rollback to make it primary.", NULL);
		return;
	}
	if (execute_order(r->server->execute)->kind == ORDER_PRIMARY &&
	    report.order_result == ORDER_DONE && r->local->state.generation ==
	    raftio_identity(r->local->raftio)->generation &&
	    state_phase(&r->local->state) == REIGN_OPEN) {
		r->waiting = NULL;
		snprintf(text, sizeof(text), "%s is primary of epoch %llu and "
		    "the only member of generation %llu", r->local->conf.node,
		    (unsigned long long)state_reign(&r->local->state)->epoch,
		    (unsigned long long)r->local->state.generation);
		request_result(r, EXIT_DONE, text, "Run failoverctl "
		    "clone-standby HOST to add standbys again.", NULL);
		return;
	}
	request_progress(r, report.message);
	if (monotime_diff_ms(r->local->now, r->waiting_since) >
	    FORCE_DEADLINE_MS) {
		r->waiting = NULL;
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
	memset(command, 0, sizeof(*command));
	command->type = CMD_GENERATION;
	command->time_us = clock_wall_us();
	command->u.generation.generation =
	    raftio_identity(local->raftio)->generation + 1;
	command->u.generation.survivor_id = local_self(local);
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

	if (check_survivor(r) != 0)
		return;
	memset(&loss, 0, sizeof(loss));
	tell_gone(r->local, &loss);
	tell_position(r, &loss);
	fill_command(r->local, &loss, &command);
	rc = raftio_force(r->local->raftio, &command, errmsg);
	if (rc == RAFT_E_BUSY && monotime_diff_ms(r->local->now,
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
	/* Nobody of the old generation is heard now that it is durable. */
	links_drop_all(r->local,
	    "this node is the only member after \"failoverctl force-quorum\"");
	r->waiting = watch_survivor;
	local_ask_turn(r->local, TURN_CHANGE);
}

/* Returns false after refusing a request with a wrong confirmation. */
static bool
names_cluster(struct request *r)
{
	char text[ERRMSG_MAX];

	if (strcmp(request_text_arg(r, "cluster"), r->local->conf.cluster) == 0)
		return true;
	snprintf(text, sizeof(text), "\"%.64s\" is not the name of this cluster",
	    request_text_arg(r, "cluster"));
	refuse(r, text, "Specify the cluster's name with --cluster NAME.");
	return false;
}

/* Goes on once every link has answered its ping or is known to be silent. */
static void
await_pings(struct request *r)
{
	char text[ERRMSG_MAX];
	struct loss loss;

	if (link_ping_is_pending(r->local))
		return;
	r->waiting = NULL;
	if (sites_in_effect(&r->local->state) && !is_last_way_back(r->local) &&
	    raftio_halted(r->local->raftio) == NULL &&
	    state_member(&r->local->state, local_self(r->local)) != NULL) {
		if (request_flag_arg(r, "dry_run") || names_cluster(r))
			control_site_force(r);
		return;
	}
	if (check_survivor(r) != 0)
		return;
	if (json_is_true(json_object_get(r->args, "dry_run"))) {
		memset(&loss, 0, sizeof(loss));
		tell_gone(r->local, &loss);
		tell_position(r, &loss);
		snprintf(text, sizeof(text), "would make %s the only member "
		    "of generation %llu; nothing was changed",
		    r->local->conf.node, (unsigned long long)
		    raftio_identity(r->local->raftio)->generation + 1);
		request_result(r, EXIT_DONE, text, NULL,
		    control_trace(&loss.trace));
		return;
	}
	if (!names_cluster(r))
		return;
	r->waiting_since = r->local->now;
	force(r);
}

void
control_force_quorum(struct request *r)
{
	link_ping_all(r->local);
	r->waiting = await_pings;
	await_pings(r);
}
