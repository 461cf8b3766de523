/*
 * report_send.c - the report of this node, and how the primary looks from here.
 *
 * Collects what probe, guard, lease and execute know into one report and
 * sends it to the coordinator.  Judges nothing.
 */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "agent.h"
#include "certificate.h"
#include "check.h"
#include "disks.h"
#include "execute.h"
#include "log.h"
#include "pooler.h"
#include "secrets.h"
#include "sight.h"

static void
fill_guard(const struct agent *agent, struct report *report)
{
	const struct server *node = &agent->server;

	report->guard_present = node->guarded;
	if (node->guarded) {
		report->guard_features = node->status.features;
		report->guard_margin_ms = fence_margin_ms(&agent->lease);
		report->watchdog_missing = node->armed &&
		    agent->local.conf.watchdog[0] != '\0' &&
		    node->status.state == GUARD_RUNNING &&
		    (node->status.features & GUARD_HAS_WATCHDOG) == 0;
	}
	report->pg_state = (uint8_t)guarded_state(&agent->server);
	report->postmaster_died = node->died;
	report->died_epoch = node->released_epoch;
	report->ended_ms = record_elapsed_ms(agent->local.now, node->ended_at);
	report->ended_hung = node->ended_hung;
	report->released = node->released_epoch != 0;
	if (!node->guarded && node->control_known) {
		report->stopped_clean = node->control.shut_down;
		report->shutdown_lsn = node->control.shutdown_end_lsn;
		report->system_identifier = node->control.system_identifier;
		if (report->timeline == 0)
			report->timeline = node->control.timeline;
	}
	/* The answer is given only once the promise is on disk. */
	if (raftio_kept_promise(agent->local.raftio) >= node->seal.sealed_epoch)
		report->sealed_epoch = node->seal.sealed_epoch;
	report->has_position = node->seal.has_position;
	report->position = node->seal.position;
	report->opened_epoch = node->promote.opened_epoch;
	report->opened_timeline = node->promote.opened_timeline;
	report->opened_lsn = node->promote.opened_lsn;
}

static void
fill_lease(const struct agent *agent, struct report *report)
{
	const struct reign *reign = state_reign(&agent->local.state);

	if (lease_holder_is_valid(&agent->lease.holder, agent->local.now)) {
		report->lease_epoch = agent->lease.holder.epoch;
		report->lease_left_ms = (uint32_t)monotime_diff_ms(
		    agent->lease.holder.deadline, agent->local.now);
	}
	report->primary_silence_ms = (uint32_t)monotime_diff_ms(
	    agent->local.now, agent->lease.primary_heard);
	report->primary_port = agent->primary_port;
	report->primary_heard = agent->lease.voter.heard_position;
	/* A state behind the own log may not know of a longer lease. */
	report->clear = reign != NULL && !local_is_behind(&agent->local) &&
	    lease_voter_is_clear(&agent->lease.voter, reign->epoch,
	    (uint32_t)agent->local.state.lease_longest_ms, agent->local.now);
}

void
say_report(struct agent *agent, struct report *report)
{
	const struct member *self;

	memset(report, 0, sizeof(*report));
	if (agent->server.probe != NULL)
		probe_fill_report(
		    agent->server.probe, agent->local.now, report);
	report->member_id = local_self(&agent->local);
	self = state_member(&agent->local.state, report->member_id);
	report->incarnation = self != NULL ? self->incarnation : 0;
	report->agent_start_ns = agent->local.start_ns;
	report->store_generation = raftio_store_generation(agent->local.raftio);
	report->level = LEVEL_NEWEST;
	snprintf(report->agent_version, sizeof(report->agent_version), "%s",
	    FAILOVERD_VERSION);
	report->applied_index = agent->local.state.applied;
	report->leaving = agent->local.leaving;
	pooler_fill_report(agent, report);
	secrets_fill_report(&agent->membership.secrets, report);
	certificate_fill_report(&agent->membership.certificate, report);
	report->promise = raftio_kept_promise(agent->local.raftio);
	if (agent->local.conf.has_postgresql)
		fill_guard(agent, report);
	else
		report->pg_state = PG_ABSENT;
	fill_lease(agent, report);
	execute_fill_report(agent->server.execute, report);
	if (raftio_halted(agent->local.raftio) != NULL)
		snprintf(report->message, sizeof(report->message), "%.200s",
		    raftio_halted(agent->local.raftio));
	check_fill_report(agent, report);
	disks_fill_report(&agent->server.disks, report);
	sight_fill_report(agent, &report->more);
}

/* Nobody but a coordinator can make it an event. */
__attribute__((format(printf, 3, 4)))
static void
note(struct agent *agent, const struct report *report, const char *format,
    ...)
{
	struct command command;
	char text[TEXT_MAX_LEN + 1];
	va_list ap;

	if (!raftio_is_leader(agent->local.raftio))
		return;
	va_start(ap, format);
	vsnprintf(text, sizeof(text), format, ap);
	va_end(ap);
	memset(&command, 0, sizeof(command));
	command.type = CMD_EVENT;
	command.time_us = clock_wall_us();
	snprintf(command.why, sizeof(command.why), "%s: %.200s",
	    state_name(report->member_id, &agent->local.state), text);
	raftio_propose(agent->local.raftio, &command, NULL, NULL);
}

static void
note_divergence(struct agent *agent, const struct report *report)
{
	char commits[48] = "";

	if (report->divergent_commits != UINT64_MAX)
		snprintf(commits, sizeof(commits), "%llu transactions, ",
		    (unsigned long long)report->divergent_commits);
	note(agent, report, "%s%llu bytes of WAL were never on the new "
	    "primary and are rewound", commits,
	    (unsigned long long)report->divergent_bytes);
}

/* Every time that it gets worse, and when it is over. */
static void
note_space(struct agent *agent, const struct report *before,
    const struct report *report)
{
	char text[TEXT_MAX_LEN + 1];
	unsigned i;

	for (i = 0; i < SPACE_COUNT; i++) {
		const struct space *space = &report->space[i];
		uint8_t was = before->space[i].level;

		if (space->level == was || (space->level < was &&
		    space->level != SPACE_ENOUGH) ||
		    space_is_repeated(report->space, i))
			continue;
		space_sentence(i, space, text, sizeof(text));
		note(agent, report, "%s", text);
	}
}

#define STRAY_KILLED "a PostgreSQL without a guard, started outside failoverd " \
	"or left over, was killed"
#define TOLD_US		60000000	/* an event this old is another one */
#define TAKEN_BACK "what was set by ALTER SYSTEM, where failoverd's own " \
	"settings stand, was taken back"

/* A new coordinator hears of it for the first time; others may have told. */
static bool
is_told(const struct agent *agent, const struct report *report,
    const char *what, int64_t within_us)
{
	const struct state *state = &agent->local.state;
	char text[EVENT_TEXT_MAX + 1];
	uint32_t i;

	snprintf(text, sizeof(text), "%s: %s", state_name(report->member_id,
	    state), what);
	for (i = 0; i < EVENTS_MAX; i++)
		if (strcmp(state->events[i].text, text) == 0 &&
		    state->events[i].time_us > clock_wall_us() - within_us)
			return true;
	return false;
}

/* What is new since its last report, and worth an event. */
static void
note_news(struct agent *agent, const struct report *report)
{
	const struct hearing *hearing = view_of(&agent->coordinator.view,
	    report->member_id);
	const struct report *before;

	if (report->strays != 0 && (hearing == NULL ? !is_told(agent, report,
	    STRAY_KILLED, TOLD_US) : hearing->report.strays != report->strays))
		note(agent, report, STRAY_KILLED);
	/* Found before a start, it may have been taken back before anybody
	 * heard of this agent. */
	if (report->taken_back != 0 && (hearing == NULL ? !is_told(agent,
	    report, TAKEN_BACK, INT64_MAX) :
	    hearing->report.taken_back != report->taken_back ||
	    hearing->report.agent_start_ns != report->agent_start_ns))
		note(agent, report, TAKEN_BACK);
	if (hearing == NULL)
		return;
	before = &hearing->report;
	if (report->divergences != 0 &&
	    before->divergences != report->divergences)
		note_divergence(agent, report);
	if (strcmp(report->hba_error, before->hba_error) != 0)
		note(agent, report, "%s", report->hba_error[0] != '\0' ?
		    report->hba_error : "pg_hba.conf is right again, and in "
		    "force");
	note_space(agent, before, report);
}

void
say_hear(struct agent *agent, const struct report *report)
{
	note_news(agent, report);
	state_hear(&agent->coordinator.view, report, agent->local.now);
}

void
say_send(struct agent *agent)
{
	static uint8_t memory[sizeof(struct report) * 2];
	uint32_t coordinator = local_coordinator(&agent->local);
	struct report report;
	struct buf buf;

	if (local_self(&agent->local) == 0 || coordinator == 0)
		return;
	say_report(agent, &report);
	if (coordinator == local_self(&agent->local)) {
		say_hear(agent, &report);
		return;
	}
	standing_speak(agent);
	buf_init(&buf, memory, sizeof(memory));
	wire_put_report(&buf, &report);
	if (!buf.failed)
		(void)local_send(&agent->local, coordinator, FRAME_REPORT,
		    buf.data, buf.len);
	buf_init(&buf, memory, sizeof(memory));
	wire_put_more(&buf, &report.more);
	if (!buf.failed)
		(void)local_send(
		    &agent->local, coordinator, FRAME_MORE, buf.data, buf.len);
}

void
say_heard(struct agent *agent, const char *from, const uint8_t *data,
    size_t len)
{
	const struct member *member =
	    state_member_named(&agent->local.state, from);
	const struct hearing *hearing;
	struct report report;
	struct reader reader;
	bool news;

	reader_init(&reader, data, len);
	if (wire_get_report(&reader, &report) != 0) {
		log_warning("say", "report of %s is damaged", from);
		return;
	}
	if (member == NULL || member->id != report.member_id)
		return;
	standing_heard(agent, report.member_id, report.agent_start_ns,
	    report.store_generation);
	if (!raftio_is_leader(agent->local.raftio))
		return;
	hearing = view_of(&agent->coordinator.view, report.member_id);
	/* The frame behind this one says what has changed of it. */
	if (hearing != NULL &&
	    hearing->report.agent_start_ns == report.agent_start_ns)
		report.more = hearing->report.more;
	news = hearing == NULL || report_tells_news(&report,
	    &hearing->report);
	say_hear(agent, &report);
	local_ask_turn(&agent->local, news ? TURN_STEP : TURN_ROUTINE);
}

/* ---- the primary, seen from here ---- */

static void
port_answered(void *arg, int answer)
{
	struct agent *agent = arg;

	agent->port_asking = false;
	if (agent->primary_port != answer)
		log_info("look", "the primary's PostgreSQL port %s",
		    port_answer_name((unsigned)answer));
	agent->primary_port = (uint8_t)answer;
	local_ask_turn(&agent->local, TURN_REPORT);
}

/* Silence after which the primary is suspected from here. */
static int64_t
detect_ms(const struct agent *agent)
{
	return pace_detect_ms(&agent->lease.pace, &agent->local.state.settings,
	    agent->local.now);
}

/* A port that says nothing is known to be silent when its agent is. */
static uint32_t
port_patience_ms(int64_t silence_ms, int64_t most_ms)
{
	int64_t left_ms = most_ms - silence_ms;

	return (uint32_t)(left_ms > most_ms / 4 ? left_ms : most_ms / 2);
}

/*
 * Leases are asked of voters: who has no vote hears no primary, and would ask
 * its port without end.  Whether it is gone the voters say; but who has lost its
 * stream has something to add.
 */
static bool
has_no_reason_to_look(const struct agent *agent)
{
	return !raft_is_voter(&raftio_raft(agent->local.raftio)->config,
	    local_self(&agent->local)) && (agent->server.probe == NULL ||
	    agent->server.looked.receiver_streaming);
}

static void
look_at_port(struct agent *agent, int64_t silence_ms)
{
	const struct reign *reign = state_reign(&agent->local.state);
	const struct member *primary;

	if (reign == NULL || reign->epoch != agent->primary_heard_epoch)
		return;
	if (silence_ms < detect_ms(agent) / 2 ||
	    has_no_reason_to_look(agent)) {
		agent->primary_port = PORT_NOT_TRIED;
		return;
	}
	primary = state_member(&agent->local.state, reign->primary_id);
	if (agent->port_asking || primary == NULL ||
	    primary->id == local_self(&agent->local))
		return;
	if (probe_port(agent->local.loop, primary->pg_address, port_patience_ms(
	    silence_ms, detect_ms(agent)), port_answered, agent) == 0)
		agent->port_asking = true;
}

void
say_silence(struct agent *agent)
{
	int64_t silence_ms = monotime_diff_ms(agent->local.now,
	    agent->lease.primary_heard);
	bool silent = silence_ms >= detect_ms(agent);

	/* Not with the next beat: by then it may have to be known. */
	if (!silent)
		look_at_port(agent, silence_ms);
	/* The moment it becomes news, not with the next beat. */
	if (silent && !agent->silence_said)
		agent->say_at_once = true;
	agent->silence_said = silent;
}

void
say_look_at_primary(struct agent *agent)
{
	const struct reign *reign = state_reign(&agent->local.state);

	if (reign == NULL)
		return;
	sight_beat(agent);
	if (reign->epoch != agent->primary_heard_epoch) {
		agent->primary_heard_epoch = reign->epoch;
		agent->lease.primary_heard = agent->local.now;
		agent->primary_port = PORT_NOT_TRIED;
	}
	look_at_port(agent, monotime_diff_ms(agent->local.now,
	    agent->lease.primary_heard));
}
