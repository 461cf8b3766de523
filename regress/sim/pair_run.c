/*
 * pair_run.c - runs the two actions of a pair alone and together, and measures
 * how long no client can write.
 *
 * Every run is a child process, which begins with the world as it is then.
 */
#include "pair.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/forecast_change.h"
#include "core/texts.h"
#include "scenario.h"

#define TICK (2 * MS)
/* A real shutdown lasts long enough for an agent to take several steps. */
#define SHUTDOWN_TAKES (250 * MS)
#define ALLOWANCE      (2 * SECOND)
/* A new primary is not replaced for a fault of its clients within 15 s. */
#define WARM_UP_MS 16000
/* Only probes find the blocked port of a primary that has no streams yet. */
#define PROBED_PAUSE (5 * SECOND)
/* Without a step for longer than sync_join, the actions have had their effect. */
#define AT_REST (6 * SECOND)
/* An action alone must let writes resume within this time. */
#define ALONE_MAX (40 * SECOND)
/* So long after the limit, the script gives up and repairs everything. */
#define PATIENCE  (10 * SECOND)
#define PHASE_MAX (65 * SECOND)
/* A step that lasts longer than twice this is also tried so long before its end. */
#define LATE_IN_STEP (100 * MS)
/* Together, they span the time in which an agent probes the primary once. */
#define MOMENTS	      18
#define MOMENTS_APART (700 * MS)
#define STEPS_MAX     400
#define HOST_SETS     256

const struct pair_cluster pair_clusters[] = {
	{ "three", 3, 0, DURABILITY_AUTO },
	{ "witness", 3, 1, DURABILITY_AUTO },
	{ "five", 5, 0, DURABILITY_AUTO },
	{ NULL, 0, 0, 0 },
};

/* What a child process tells its parent. */
struct outcome {
	char failure[sizeof(sim.failure)];
	bool announced, is_unsafe;
	int64_t longest_pause;
	uint32_t step_count;
	int64_t steps[STEPS_MAX]; /* when each began */
};

static struct {
	struct outcome outcome;
	int64_t limit, announced_limit;
	const struct node *only_copy; /* of what is being committed */
	int64_t paused_since, seen_ack;
	uint64_t fingerprint;
	int64_t stepped_at, phase_since;
	bool is_ending; /* pair_actions_end() has been called */
	/* By the set of hosts: the forecast says that writes would stop. */
	bool stop_is_announced[HOST_SETS], loss_is_announced[HOST_SETS];
} run;

/* ---- the world before the first action ---- */

static void
use_default_timers(void)
{
	struct settings usual;

	settings_init(&usual);
	set("promote_timeout", usual.promote_timeout_ms);
	set("clone_timeout", usual.clone_timeout_ms);
	set("hang", usual.hang_ms);
	set("lease", usual.lease_ms);
	set("detect", usual.detect_ms);
	set("election", usual.election_ms);
	set("sync_leave", usual.sync_leave_ms);
	set("sync_join", usual.sync_join_ms);
	set("heartbeat", usual.heartbeat_ms);
	run_ms(1000);
	expect(sim.truth->settings.heartbeat_ms == usual.heartbeat_ms &&
		sim.truth->settings.lease_ms == usual.lease_ms,
	    "the default timers");
}

static bool
loss_stops_writes(const struct decide_input *in,
    const struct forecast_fault *fault, bool has_primary)
{
	struct forecast_commits commits;
	struct forecast forecast;

	if (!has_primary) {
		forecast_others_lost(in, fault, &commits);
		return !commits.has_majority ||
		    commits.list.count < commits.list.k;
	}
	forecast_run(in, fault, &forecast, NULL);
	return forecast.outcome == FORECAST_NO_FAILOVER ||
	    forecast.commits_wait;
}

static void
take_forecasts(void)
{
	struct decide_input in;

	coordinator_input(&coordinator()->agent->coordinator, &in);
	for (uint32_t hosts = 1; hosts < 1U << sim.options.nodes; hosts++) {
		struct change change = { 0 };
		struct forecast_fault *off = &change.stopped;
		struct consequence consequence;

		for (uint32_t i = 0; i < sim.options.nodes; i++)
			if ((hosts >> i & 1) != 0)
				off->lost[off->lost_count++] = sim.nodes[i]->id;
		forecast_change(&in, &change, &consequence);
		run.stop_is_announced[hosts] = consequence.harm != HARM_NONE;
		run.loss_is_announced[hosts] = loss_stops_writes(&in, off,
		    (hosts >> primary()->index & 1) != 0);
	}
}

static bool
is_lost_with(const struct node *node, const struct node *other)
{
	return other == node || (other != primary() && !pair_is_usable(other));
}

/* While its role is passed on, no coordinator can be asked for a forecast. */
static int64_t
wait_by_state_ms(const struct node *node)
{
	const struct sync_list *list = &sim.truth->sync;
	uint32_t left = 0;

	for (uint32_t i = 0; i < list->count; i++)
		left += !is_lost_with(node, node_of(list->names[i].member_id));
	return left < list->k ? sim.truth->settings.sync_leave_ms : 0;
}

/* Commits may wait for a standby that is lost, until another list is in force. */
static int64_t
wait_for_standby_ms(const struct node *node)
{
	struct forecast_fault fault = { 0 };
	struct forecast_commits commits;
	struct decide_input in;

	if (coordinator() == NULL)
		return wait_by_state_ms(node);
	for (uint32_t i = 0; i < sim.options.nodes; i++)
		if (is_lost_with(node, sim.nodes[i]))
			fault.lost[fault.lost_count++] = sim.nodes[i]->id;
	coordinator_input(&coordinator()->agent->coordinator, &in);
	forecast_others_lost(&in, &fault, &commits);
	return commits.has_majority ? commits.wait_ms :
				      sim.truth->settings.sync_leave_ms;
}

/* After a restore, the first standby counts once the primary has confirmed it. */
static bool
lacks_synchronous_standby(void)
{
	const struct cover *cover = state_cover(sim.truth);

	return (cover != NULL && (cover->k == 0 || cover->count == 0)) ||
	    (state_reign(sim.truth)->record.cause == CAUSE_RESTORE &&
		!sim.truth->sync_settled);
}

/* Takes the forecasts that the operator could read just before the action. */
static void
look_ahead(const struct pair_action *action)
{
	const struct node *node = pair_node_of(action);
	int64_t limit;

	if (sim.truth->restore.step == RESTORE_TAKEN) {
		run.only_copy = node_of(sim.truth->restore.member_id);
		return;
	}
	if (node == primary() && lacks_synchronous_standby())
		run.only_copy = node;
	if (node == NULL || node == primary() || !is_open())
		return;
	limit = ALLOWANCE + MS * wait_for_standby_ms(node);
	if (limit > run.limit && run.limit != ALONE_MAX)
		run.announced_limit = limit;
}

static void
make_world(const struct pair *pair)
{
	const struct pair_cluster *cluster = pair->cluster;

	sim_reset(&(struct sim_options){ .seed = 1,
	    .quiet = true,
	    .quick = true,
	    .has_operator = true,
	    .hosts = cluster->nodes + 2 });
	memset(&run, 0, sizeof(run));
	pair_actions_reset();
	world_with(cluster->nodes, cluster->witnesses, cluster->durability,
	    FAILOVER_WAIT_SEAL);
	use_default_timers();
	for (uint32_t i = 0; i < sim.node_count; i++)
		sim.nodes[i]->stop_slow = SHUTDOWN_TAKES;
	run_ms(500);
	if (pair->first->prepare != NULL)
		pair->first->prepare();
	if (pair->second->prepare != NULL)
		pair->second->prepare();
	run_ms(WARM_UP_MS);
	expect(has_coordinator() && is_serving(), "a cluster that serves");
	if (!sim.failed)
		take_forecasts();
	run.paused_since = sim.now;
	run.limit = ALONE_MAX;
}

/* ---- watching ---- */

static uint64_t
mix(uint64_t hash, uint64_t value)
{
	return (hash ^ value) * UINT64_C(1099511628211);
}

static uint64_t
take_fingerprint(void)
{
	const struct state *state = sim.truth;
	uint64_t hash = mix(state->version, state->repositories[0].run.id);

	for (uint32_t i = 0; i < state->job_count; i++)
		hash = mix(hash, state->jobs[i].step_index);
	for (uint32_t i = 0; i < SECRET_COUNT; i++)
		hash = mix(hash, state->secrets[i].index);
	for (uint32_t i = 0; i < sim.node_count; i++) {
		const struct node *node = sim.nodes[i];

		hash = mix(mix(hash, node->pg.run), node->agent_up);
		if (node->agent_up)
			hash = mix(mix(hash, consensus_is_leader(node)),
			    node->agent->server.execute->order.kind);
	}
	return hash;
}

static void
note_step(int64_t at)
{
	if (run.outcome.step_count == STEPS_MAX)
		sim_fail("pair", "the cluster does not come to rest");
	else
		run.outcome.steps[run.outcome.step_count++] = at;
}

static void
look_for_step(void)
{
	const uint64_t fingerprint = take_fingerprint();

	if (fingerprint == run.fingerprint)
		return;
	if (sim.now - run.stepped_at > 2 * LATE_IN_STEP)
		note_step(sim.now - LATE_IN_STEP);
	note_step(sim.now);
	run.fingerprint = fingerprint;
	run.stepped_at = sim.now;
}

static void
end_actions(void)
{
	pair_actions_end();
	run.is_ending = true;
	run.stepped_at = run.phase_since = sim.now;
}

/*
 * A primary with a blocked port is like a lost one: only the other nodes can tell,
 * and none can fetch its WAL.  So the forecast for its loss applies.
 */
static bool
stop_prevents_failover(void)
{
	const struct pair_absent absent = pair_absent();
	const struct forecast_fault fault = { .lost_count = 1,
		.lost = { primary()->id } };
	const uint32_t hosts = (absent.stopped | 1U << primary()->index) %
	    HOST_SETS;
	struct decide_input in;

	if ((!primary()->port_shut && !primary()->port_cut) ||
	    hosts == 1U << primary()->index || !run.loss_is_announced[hosts] ||
	    coordinator() == NULL)
		return false;
	coordinator_input(&coordinator()->agent->coordinator, &in);
	return loss_stops_writes(&in, &fault, true);
}

/* From three data nodes on, commits wait while no other node can take them. */
static bool
lacks_second_copy(void)
{
	for (uint32_t i = 0; i < sim.options.nodes; i++) {
		const struct node *node = sim.nodes[i];
		const struct member *member = member_of_node(node);

		if (node != primary() && member != NULL && node->has_data &&
		    (pair_is_usable(node) || member->maintenance_us != 0))
			return false;
	}
	return !durability_lets_primary_go_alone(sim.truth);
}

static bool
is_announced(void)
{
	const struct pair_absent absent = pair_absent();
	const uint32_t hosts = (absent.stopped | absent.lost) % HOST_SETS;
	uint32_t usable = 0;

	if (run.only_copy != NULL && !pair_is_usable(run.only_copy))
		return true;
	for (uint32_t i = 0; i < sim.options.nodes; i++)
		usable += sim.nodes[i]->has_data &&
		    pair_is_usable(sim.nodes[i]);
	if (usable == 0 || lacks_second_copy() || stop_prevents_failover())
		return true;
	return absent.lost != 0 ? run.loss_is_announced[hosts] :
				  run.stop_is_announced[hosts];
}

/* A commit counts only on a server that a new client could write to. */
static void
look_at_writes(void)
{
	const int64_t pause = sim.now - run.paused_since;

	if (sim.last_ack != run.seen_ack && !pair_fails_clients(primary())) {
		if (pause > SECOND)
			sim_say(NULL, "pair: writes resume after %.3f s",
			    (double)pause / 1e9);
		if (pause > run.outcome.longest_pause)
			run.outcome.longest_pause = pause;
		run.paused_since = sim.now;
	} else if (pause > run.limit && is_announced()) {
		sim_say(NULL, "pair: writes have stopped, as was announced");
		run.outcome.announced = true;
		run.limit = ALONE_MAX;
		run.paused_since = sim.now;
		end_actions();
	} else if (pause > run.limit && pause <= run.announced_limit)
		run.outcome.announced = true;
	else if (pause > run.limit && run.outcome.failure[0] == '\0') {
		/* The run goes on, to tell how long the pause lasts. */
		snprintf(run.outcome.failure, sizeof(run.outcome.failure),
		    "%.3f s: writes do not resume within %.1f s",
		    (double)sim.now / 1e9, (double)run.limit / 1e9);
		sim_say(NULL, "pair: FAILED %s", run.outcome.failure);
	}
	if (pause > run.limit + PATIENCE && !run.is_ending) {
		run.outcome.longest_pause = PAIR_NO_END;
		end_actions();
	}
	run.seen_ack = sim.last_ack;
}

/* Lets a moment pass.  Returns false once the run is over. */
static bool
tick(void)
{
	bool writes;

	sim_run_until(sim.now + TICK);
	look_for_step();
	look_at_writes();
	writes = sim.now - run.paused_since < SECOND / 4;
	if (!run.is_ending &&
	    ((writes && sim.now - run.stepped_at > AT_REST) ||
		sim.now - run.phase_since > PHASE_MAX))
		end_actions();
	else if (run.is_ending && writes && sim.now - run.stepped_at > SECOND &&
	    check_is_healthy())
		return false;
	else if (sim.now - run.phase_since > PHASE_MAX)
		check_say_sick();
	return !sim.failed;
}

static void
start(const struct pair_action *action)
{
	look_ahead(action);
	pair_action_start(action);
	run.is_ending = false;
	run.paused_since = run.stepped_at = run.phase_since = sim.now;
	run.fingerprint = take_fingerprint();
	run.outcome.step_count = 0;
	note_step(sim.now);
}

/* ---- one run ---- */

static void
run_to_end(const struct pair_action *action, int64_t delay,
    struct outcome *outcome)
{
	char *failure = run.outcome.failure;

	sim_run_until(sim.now + delay);
	start(action);
	while (tick())
		;
	if (!sim.failed)
		check_end();
	run.outcome.is_unsafe = sim.failed;
	if (sim.failed)
		memcpy(failure, sim.failure, sizeof(sim.failure));
	else if (run.outcome.longest_pause == PAIR_NO_END)
		text_append(failure, sizeof(sim.failure), ", nor %d s later",
		    (int)(PATIENCE / SECOND));
	else if (failure[0] != '\0')
		text_append(failure, sizeof(sim.failure), ", but after %.1f s",
		    (double)run.outcome.longest_pause / 1e9);
	*outcome = run.outcome;
}

static void
run_in_child(const struct pair_action *action, int64_t delay,
    struct outcome *outcome)
{
	static struct outcome *shared;
	int status;
	pid_t pid;

	if (shared == NULL)
		shared = mmap(NULL, sizeof(*shared), PROT_READ | PROT_WRITE,
		    MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	fflush(stdout);
	if (shared == MAP_FAILED || (pid = fork()) < 0)
		abort();
	if (pid == 0) {
		run_to_end(action, delay, shared);
		fflush(stdout);
		_exit(0);
	}
	if (waitpid(pid, &status, 0) != pid)
		abort();
	*outcome = *shared;
	outcome->is_unsafe |= status != 0;
	if (status != 0)
		snprintf(outcome->failure, sizeof(outcome->failure),
		    "the simulator died with status %d", status);
}

static void
count(struct pair_result *result, const struct outcome *outcome,
    const char *what, uint32_t step)
{
	result->runs++;
	result->announced += outcome->announced;
	if (outcome->failure[0] == '\0')
		return;
	result->failed++;
	if (result->is_unsafe ||
	    (!outcome->is_unsafe &&
		outcome->longest_pause <= result->worst_pause))
		return;
	result->is_unsafe = outcome->is_unsafe;
	result->worst_pause = outcome->longest_pause;
	snprintf(result->failure, sizeof(result->failure), "%s%.0u: %s", what,
	    step, outcome->failure);
}

/* The steps are those of a start at this very moment. */
static void
run_alone(const struct pair_action *action, struct outcome *outcome)
{
	static struct outcome later;

	run_in_child(action, 0, outcome);
	if (action->kind == KIND_PROBED_FAULT &&
	    outcome->longest_pause < PROBED_PAUSE)
		outcome->longest_pause = PROBED_PAUSE;
	for (int64_t i = 1; action->kind == KIND_PROBED_FAULT && i < MOMENTS;
	     i++) {
		run_in_child(action, i * MOMENTS_APART, &later);
		if (later.longest_pause > outcome->longest_pause)
			outcome->longest_pause = later.longest_pause;
		if (later.failure[0] != '\0')
			memcpy(outcome->failure, later.failure,
			    sizeof(later.failure));
	}
}

/* The pair with the primary's own fault makes this very run, and has its time. */
static bool
repeats_fault_of_primary(const struct pair_action *action)
{
	return action->role == ROLE_COORDINATOR &&
	    action->kind != KIND_OPERATION && coordinator() == primary();
}

void
pair_run(const struct pair *pair, struct pair_result *result)
{
	static struct outcome first, second, both;
	const uint32_t stride = pair->stride != 0 ? pair->stride : 1;

	memset(result, 0, sizeof(*result));
	make_world(pair);
	run_alone(pair->first, &first);
	count(result, &first, "the first alone", 0);
	run_alone(pair->second, &second);
	count(result, &second, "the second alone", 0);
	if (result->failed > 0)
		return;
	sim.options.verbose = pair->traced_step != 0;
	sim_say(NULL, "pair: alone, writes pause for %.3f s and %.3f s",
	    (double)first.longest_pause / 1e9,
	    (double)second.longest_pause / 1e9);
	run.limit = ALLOWANCE +
	    (first.longest_pause > second.longest_pause ? first.longest_pause :
							  second.longest_pause);
	start(pair->first);
	for (uint32_t step = pair->traced_step != 0 ? pair->traced_step : 1;
	     step <= first.step_count; step += stride) {
		while (sim.now < first.steps[step - 1] && tick())
			;
		if (!repeats_fault_of_primary(pair->second)) {
			run_in_child(pair->second, 0, &both);
			count(result, &both, "step ", step);
		}
		if (pair->traced_step != 0)
			break;
	}
	pair_actions_reset();
}

static const struct pair_action *
find_action(const char *name)
{
	for (const struct pair_action *one = pair_actions; one->name != NULL;
	     one++)
		if (strcmp(one->name, name) == 0)
			return one;
	return NULL;
}

bool
pair_parse(const char *name, struct pair *pair)
{
	char cluster[32], first[32], second[32], step[8] = "0";

	memset(pair, 0, sizeof(*pair));
	if (sscanf(name, "%31[^/]/%31[^/]/%31[^/]/%7[0-9]", cluster, first,
		second, step) < 3)
		return false;
	for (const struct pair_cluster *one = pair_clusters; one->name != NULL;
	     one++)
		if (strcmp(one->name, cluster) == 0)
			pair->cluster = one;
	pair->first = find_action(first);
	pair->second = find_action(second);
	pair->traced_step = (uint32_t)strtoul(step, NULL, 10);
	return pair->cluster != NULL && pair->first != NULL &&
	    pair->second != NULL;
}
