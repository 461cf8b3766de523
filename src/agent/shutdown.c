/*
 * shutdown.c - an agent that was asked to stop, or to become its new version.
 *
 * Owns the order of the steps; each is somebody else's: the switchover is a
 * job of the coordinator, the synchronous set is decided there too, the stop
 * is execute's.  Must never wait for any of them without a deadline, because
 * the host may be about to go down.
 */
#include "agent/shutdown.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <linux/close_range.h>

#include "control/control_server.h"
#include "core/mutant.h"
#include "core/shorten.h"
#include "execute/execute.h"
#include "guard/procfs.h"
#include "lib/allocate.h"
#include "lib/json_text.h"
#include "lib/log.h"
#include "lib/secret.h"
#include "net/control.h"
#include "lib/child.h"
#include "agent/services.h"

#define LOOK_MS			20
#define OTHERS_MS		500	/* to learn who else is shutting down */
#define PROMOTION_DEADLINE_MS	5000	/* of this node's own promotion */
#define HAND_OVER_DEADLINE_MS	45000	/* of the switchover */
#define RESUME_DEADLINE_MS	3000	/* to stream again after it has failed */
#define STANDBY_DEADLINE_MS	15000	/* of the first standby after a promotion */
#define ASK_AGAIN_MS		1000
#define SET_DEADLINE_MS		5000	/* to leave the synchronous set */
#define TRANSFER_DEADLINE_MS	1000	/* of the coordinator's office */
#define STOP_DEADLINE_MS	60000	/* of PostgreSQL */
#define IDLE_DEADLINE_MS	10000	/* for a step under way */
#define CHECK_DEADLINE_MS	5000	/* of the new binary with -t */

enum phase { PHASE_NONE, PHASE_ANNOUNCE, PHASE_HAND_OVER, PHASE_SET,
	PHASE_STOP, PHASE_CHECK, PHASE_IDLE, PHASE_EXECUTE };

struct leave {
	struct services *services;
	struct agent *agent;
	char **argv;
	char program[CONF_PATH_MAX];
	struct alarm alarm;
	enum phase phase;
	monotime_t since;		/* of the phase */
	uint64_t served_epoch;		/* the last one during the shutdown */
	bool promoted;			/* after the shutdown had begun */
	bool answered;			/* the switchover has ended or not begun */
	bool given_up;			/* it was begun, and has failed */
	bool refused;			/* it was not begun */
	bool passed_on;			/* the coordinator's role */
	monotime_t answered_at;
	uint32_t switchovers;		/* how many were asked for */
	struct child *child;
	char failure[ERRMSG_MAX];	/* of the last replacement */
};

static void
enter(struct leave *leave, enum phase phase)
{
	leave->phase = phase;
	leave->since = leave->agent->local.now;
}

static void
look_again(struct leave *leave, int64_t in_ms)
{
	struct world *world = leave->agent->local.world;

	world->set_alarm(world, &leave->alarm, in_ms);
}

static bool
is_late(const struct leave *leave, int64_t limit_ms)
{
	return monotime_diff_ms(leave->agent->local.now,
	    leave->since) > limit_ms;
}

/* ---- leaving ---- */

static bool
is_serving(const struct agent *agent)
{
	const struct reign *reign = state_reign(&agent->local.state);

	return reign != NULL &&
	    reign->primary_id == local_self(&agent->local) &&
	    state_phase(&agent->local.state) == REIGN_OPEN &&
	    guarded_is_running(&agent->server) && agent->server.armed &&
	    fence_may_write(&agent->lease, reign->epoch);
}

/*
 * A node that stopped in the middle of its promotion would cost another epoch,
 * and would have to be rewound.
 */
static bool
awaits_own_promotion(const struct leave *leave)
{
	const struct local *local = &leave->agent->local;

	return state_phase(&local->state) == REIGN_PROMOTING &&
	    state_reign(&local->state)->primary_id == local_self(local) &&
	    !is_late(leave, PROMOTION_DEADLINE_MS);
}

/* Does the primary wait for this node's acknowledgements, or may it? */
static bool
is_in_set(const struct agent *agent)
{
	const struct state *state = &agent->local.state;
	const struct reign *reign = state_reign(state);

	if (reign == NULL || reign->primary_id == local_self(&agent->local) ||
	    local_coordinator(&agent->local) == 0 || state->watch.on ||
	    agent->server.watched.on)
		return false;
	/* Who is to be primary may need this node's answers, or name it. */
	if (state_phase(state) != REIGN_OPEN)
		return true;
	return sync_list_names(&state->sync, local_self(&agent->local)) ||
	    !state->sync_settled;
}

static void
handed_over(void *arg, json_t *line)
{
	struct leave *leave = arg;
	const char *text = line != NULL ? json_text(line, "text") :
	    "out of memory";
	json_int_t exit_status = line != NULL ? json_number_of(line, "exit") :
	    EXIT_CANNOT_TELL;

	if (exit_status == EXIT_DONE)
		log_info("stop", "handed over the primary role before shutting "
		    "down: %s", text);
	else
		log_warning("stop", "could not hand over the primary role "
		    "before shutting down: %s", text);
	leave->answered = true;
	leave->answered_at = leave->agent->local.now;
	leave->given_up = exit_status == EXIT_BEGUN_FAILED;
	leave->refused = !leave->given_up && exit_status != EXIT_DONE;
	leave->switchovers -= leave->refused;
}

/*
 * Once for each standby: one that hangs has fallen behind by the time that its
 * switchover is given up, so the next request chooses another.
 */
static void
ask_for_switchover(struct leave *leave)
{
	const struct agent *agent = leave->agent;

	leave->given_up = leave->refused = false;
	if (!is_serving(agent) ||
	    leave->switchovers + 1 >= state_data_members(&agent->local.state))
		return;
	log_info("stop", "requesting %s", leave->switchovers == 0 ?
	    "a switchover before shutting down"
	    : "a switchover to another standby");
	leave->switchovers++;
	leave->answered = false;
	control_ask(leave->services->control, "switchover", json_object(),
	    handed_over, leave);
}

/*
 * When all hosts are rebooted, their agents are asked to stop at about the same
 * time, so a primary waits a moment before it chooses a successor.
 */
static void
look_at_announcement(struct leave *leave)
{
	const struct local *local = &leave->agent->local;

	if (awaits_own_promotion(leave)) {
		leave->promoted = true;
		return;
	}
	if (is_serving(leave->agent) && state_data_members(&local->state) > 1 &&
	    !is_late(leave, OTHERS_MS))
		return;
	if (is_serving(leave->agent))
		leave->served_epoch = state_reign(&local->state)->epoch;
	leave->answered = true;
	ask_for_switchover(leave);
	enter(leave, PHASE_HAND_OVER);
}

/*
 * An abandoned switchover starts the primary again.  If that server were stopped
 * before a standby has reconnected, no other node would get its shutdown
 * checkpoint, and the node would have to be rewound.
 */
static bool
awaits_resumption(const struct leave *leave)
{
	const struct agent *agent = leave->agent;
	struct report report;
	uint32_t i;

	if (state_reign(&agent->local.state)->primary_id !=
	    local_self(&agent->local) || monotime_diff_ms(agent->local.now,
	    leave->answered_at) > RESUME_DEADLINE_MS)
		return false;
	if (!is_serving(agent))
		return true;
	memset(&report, 0, sizeof(report));
	probe_fill_report(agent->server.probe, agent->local.now, &report);
	for (i = 0; i < report.walsender_count; i++)
		if (report.walsenders[i].member_id != 0 &&
		    report.walsenders[i].streaming)
			return false;
	return true;
}

static bool
is_switching_over(const struct local *local)
{
	const struct job *job = state_running_job(&local->state, JOB_SWITCHOVER);
	const struct reign *reign = state_reign(&local->state);

	return job != NULL && job->epoch == reign->epoch &&
	    reign->primary_id == local_self(local) &&
	    state_phase(&local->state) == REIGN_OPEN &&
	    !RULE_OFF("leaving-releases");
}

/* A node that has just been promoted may not have a standby yet. */
static bool
awaits_standby(struct leave *leave)
{
	if (!leave->refused || !leave->promoted || !is_serving(leave->agent) ||
	    is_late(leave, STANDBY_DEADLINE_MS) || RULE_OFF("promoted-hands-over"))
		return false;
	if (monotime_diff_ms(leave->agent->local.now, leave->answered_at) >=
	    ASK_AGAIN_MS)
		ask_for_switchover(leave);
	return true;
}

static void
look_at_hand_over(struct leave *leave)
{
	const struct agent *agent = leave->agent;
	const struct reign *reign = state_reign(&agent->local.state);
	/* It need not be started as a standby only to be stopped again. */
	bool over = reign != NULL && !agent->server.guarded &&
	    reign->primary_id != local_self(&agent->local);
	/* No majority hears it: nobody could take over, or somebody will. */
	bool unheard = reign != NULL && reign->primary_id ==
	    local_self(&agent->local) &&
	    state_phase(&agent->local.state) == REIGN_OPEN &&
	    monotime_diff_ms(agent->local.now,
	    agent->lease.holder.majority_heard) >
	    agent->local.state.settings.detect_ms;

	/* Somebody else's switchover is awaited, and repeated if it fails. */
	if (leave->answered && !unheard && is_switching_over(&agent->local) &&
	    !is_late(leave, HAND_OVER_DEADLINE_MS)) {
		leave->given_up = true;
		leave->served_epoch = reign->epoch;
		leave->answered_at = agent->local.now;
		return;
	}
	if (!unheard && (leave->given_up ? awaits_resumption(leave) :
	    awaits_standby(leave)))
		return;
	if (leave->given_up && !unheard &&
	    !is_late(leave, HAND_OVER_DEADLINE_MS))
		ask_for_switchover(leave);
	if (!leave->answered && unheard) {
		log_warning("stop", "could not hand over the primary role "
		    "before shutting down: a majority of the voters is not "
		    "reachable");
		leave->answered = true;
	}
	if (!leave->answered && !over &&
	    !is_late(leave, HAND_OVER_DEADLINE_MS))
		return;
	if (!leave->answered && !over)
		log_warning("stop", "the switchover did not finish in time");
	enter(leave, PHASE_SET);
}

static void
look_at_set(struct leave *leave)
{
	struct agent *agent = leave->agent;

	/* A node that was promoted meanwhile hands over like any primary. */
	if (is_serving(agent) &&
	    leave->served_epoch != state_reign(&agent->local.state)->epoch) {
		leave->promoted = true;
		leave->switchovers = 0;
		enter(leave, PHASE_ANNOUNCE);
		return;
	}
	if (awaits_own_promotion(leave) ||
	    (is_in_set(agent) && !is_late(leave, SET_DEADLINE_MS)))
		return;
	if (is_in_set(agent))
		log_warning("stop", "this node is still a synchronous standby; "
		    "commits may wait until it has been removed from "
		    "synchronous_standby_names");
	enter(leave, PHASE_STOP);
}

static void
look_at_stop(struct leave *leave)
{
	struct agent *agent = leave->agent;
	bool down = execute_shut_down(agent->server.execute);

	/* Another agent that leaves may have passed the role to this one. */
	if (!leave->passed_on && raftio_is_leader(agent->local.raftio)) {
		leave->passed_on = true;
		links_hand_over(&agent->local);
	}
	/* The release and the last report must be on their way. */
	if (down && !agent->say_at_once) {
		if ((agent->lease.holder.epoch == 0 || !agent->server.armed) &&
		    (!raftio_is_leader(agent->local.raftio) ||
		    is_late(leave, TRANSFER_DEADLINE_MS)))
			services_end(leave->services, 0);
		return;
	}
	if (down)
		return;
	if (is_late(leave, STOP_DEADLINE_MS)) {
		log_error("stop", "PostgreSQL did not stop in time");
		guarded_kill(&agent->server, "the agent is shutting down");
		services_end(leave->services, 1);
	}
}

/* ---- replacing ---- */

static void
give_up(struct leave *leave, const char *why)
{
	log_error("start", "the agent was not restarted: %s", why);
	snprintf(leave->failure, sizeof(leave->failure), "%s", why);
	enter(leave, PHASE_NONE);
}

static void
checked(void *arg, const struct child_result *result)
{
	struct leave *leave = arg;
	char text[ERRMSG_MAX];

	child_free(leave->child);
	leave->child = NULL;
	if (leave->phase != PHASE_CHECK)
		return;
	if (result->ok) {
		links_hand_over(&leave->agent->local);
		enter(leave, PHASE_IDLE);
		return;
	}
	shorten_format(text, sizeof(text), "\"%.200s -t\" failed: %s",
	    leave->program, result->last_line[0] != '\0' ?
	    result->last_line : result->error);
	give_up(leave, text);
}

static void
look_at_idle(struct leave *leave)
{
	struct agent *agent = leave->agent;
	const char *busy = execute_busy(agent->server.execute);
	char text[ERRMSG_MAX];

	if (busy != NULL || agent->server.killing ||
	    agent->server.writing_kill_time || agent->server.wal.writing) {
		if (!is_late(leave, IDLE_DEADLINE_MS))
			return;
		snprintf(text, sizeof(text), "\"%.200s\" is in progress; try "
		    "again when it has finished", busy != NULL ? busy :
		    "killing PostgreSQL");
		give_up(leave, text);
		return;
	}
	if (raftio_is_leader(agent->local.raftio) &&
	    !is_late(leave, TRANSFER_DEADLINE_MS))
		return;
	/* Stops the loop: run() in failoverd.c comes back to us. */
	enter(leave, PHASE_EXECUTE);
	uv_stop(agent->local.loop);
}

const char *
leave_failure(const struct leave *leave)
{
	return leave->failure;
}

void
leave_execute(struct leave *leave)
{
	char *old = leave->argv[0];

	if (leave->phase != PHASE_EXECUTE)
		return;
	log_info("start", "restarting the agent by executing \"%s\" in place",
	    leave->program);
	leave->argv[0] = leave->program;
	/* Whatever some library has opened stays here. */
	(void)close_range(3, ~0U, CLOSE_RANGE_CLOEXEC);
	execve(leave->program, leave->argv, secret_whole_environment());
	leave->argv[0] = old;
	log_error("start", "could not execute \"%s\": %s", leave->program,
	    strerror(errno));
	leave->services->exit_status = 1;
}

/* ---- both ---- */

static void
on_look(void *arg)
{
	struct leave *leave = arg;

	if (leave->phase != PHASE_NONE)
		look_again(leave, LOOK_MS);
	leave->agent->local.now = local_clock(&leave->agent->local);
	switch (leave->phase) {
	case PHASE_ANNOUNCE:
		look_at_announcement(leave);
		break;
	case PHASE_HAND_OVER:
		look_at_hand_over(leave);
		break;
	case PHASE_SET:
		look_at_set(leave);
		break;
	case PHASE_STOP:
		look_at_stop(leave);
		break;
	case PHASE_IDLE:
		look_at_idle(leave);
		break;
	case PHASE_NONE:
	case PHASE_CHECK:
	case PHASE_EXECUTE:
		break;
	}
}

struct leave *
leave_new(struct services *services, struct agent *agent, char **argv)
{
	struct leave *leave = allocate(sizeof(*leave));

	leave->services = services;
	leave->agent = agent;
	leave->argv = argv;
	/* Now: once a package has replaced it, the name says "(deleted)". */
	if (procfs_link(getpid(), "exe", leave->program,
		sizeof(leave->program)) != 0)
		leave->program[0] = '\0';
	leave->alarm = (struct alarm){ .ring = on_look, .arg = leave };
	return leave;
}

/* A signal cannot be refused, but the log can say what follows from it. */
static void
log_forecast(void *arg, json_t *line)
{
	(void)arg;
	if (json_number_of(line, "exit") == EXIT_DONE &&
	    json_text(line, "text")[0] != '\0')
		log_warning("stop", "without this node, %s",
		    json_text(line, "text"));
}

void
leave_begin(struct leave *leave, const char *why)
{
	struct agent *agent = leave->agent;

	if (agent->local.leaving)
		return;
	log_info("stop", "shutdown of the agent requested (%s)", why);
	agent->local.leaving = true;
	agent->local.now = local_clock(&agent->local);
	local_ask_turn(&agent->local, TURN_REPORT);
	if (leave->services->control != NULL &&
	    agent->local.state.member_count > 1)
		control_ask(leave->services->control, "stop-forecast",
		    json_object(), log_forecast, NULL);
	enter(leave, PHASE_ANNOUNCE);
	look_again(leave, 0);
}

/* A new program would wait for that disk, and the node would lose its vote. */
static bool
has_hung_disk(const struct agent *agent, char *text, size_t size)
{
	const struct space *space = agent->server.disks.space;
	unsigned i;

	for (i = 0; i < SPACE_COUNT; i++)
		if (space[i].level == SPACE_STUCK) {
			space_sentence(i, &space[i], text, size);
			return true;
		}
	return false;
}

void
leave_replace(struct leave *leave)
{
	const char *argv[] = { leave->program, "-t", "-c",
		leave->agent->local.conf.file, NULL };
	const char *const *env = (const char *const *)secret_whole_environment();
	struct child_spec spec = { .argv = argv, .env = env,
	    .timeout_ms = CHECK_DEADLINE_MS, .done = checked, .arg = leave };
	char errmsg[ERRMSG_MAX];

	if (leave->agent->local.leaving || leave->phase != PHASE_NONE)
		return;
	leave->failure[0] = '\0';
	log_info("start", "restart of the agent requested, using program "
	    "\"%s\"", leave->program);
	leave->agent->local.now = monotime_now();
	if (has_hung_disk(leave->agent, errmsg, sizeof(errmsg))) {
		give_up(leave, errmsg);
		return;
	}
	enter(leave, PHASE_CHECK);
	leave->child = child_start(leave->agent->local.loop, &spec, errmsg);
	if (leave->child == NULL) {
		give_up(leave, errmsg);
		return;
	}
	look_again(leave, LOOK_MS);
}

const char *
leave_program(const struct leave *leave)
{
	return leave->program;
}
