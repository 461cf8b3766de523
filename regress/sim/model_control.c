/*
 * model_control.c - gives each simulated agent the control server that ships,
 * without its socket.
 *
 * The linker sends the calls that would leave the simulated world to the
 * functions at the end of this file; see SIM_WRAPPED in regress/tests.mk.
 */
#include "operator.h"

/* NOLINTNEXTLINE(bugprone-suspicious-include) */
#include "../../src/control/control.c"

#include "../../src/control/commands/control_upgrade.h"
#include "../../src/control/control_losses.h"
#include "../../src/control/control_pending.h"
#include "../../src/control/warm_cache.h"
#include "checks/check.h"
#include "site.h"

static struct control_host {
	struct control control;
	struct membership membership;
	struct control_calls calls;
} hosts[NODES_MAX];

/* Only the answer to the latest request is kept. */
static struct {
	char requests[256];
	uint8_t latest;
	json_t *answer;
} client;

static void
make_report(void *agent, struct report *report)
{
	say_report(agent, report);
}

static void
link_down(void *arg, const char *name)
{
	const struct agent *agent = arg;

	control_link_down(&hosts[world_node(agent->local.world)->index].control,
	    name);
}

void
model_control_start(struct node *node)
{
	static const struct links_callbacks callbacks = { .down = link_down };
	struct control_host *host = &hosts[node->index];
	struct agent *agent = node->agent;

	agent->links.callbacks = &callbacks;
	host->calls = (struct control_calls){ .arg = agent,
		.report = make_report };
	host->control.parts = (struct control_parts){ .local = &agent->local,
		.server = &agent->server,
		.coordinator = &agent->coordinator,
		.membership = &host->membership,
		.checker = checker_new(&agent->server, NULL, &host->calls),
		.calls = &host->calls };
}

void
model_control_free(const struct node *node)
{
	struct control *control = &hosts[node->index].control;

	for (struct request *r = control->requests, *next; r != NULL;
	     r = next) {
		next = r->next;
		request_free(r);
	}
	free(control->parts.checker);
	memset(control, 0, sizeof(*control));
}

void
model_control_turn(const struct node *node)
{
	control_turn(&hosts[node->index].control);
}

void
model_control_frame(const struct node *node, const char *from, uint8_t type,
    const uint8_t *data, size_t len)
{
	control_frame(&hosts[node->index].control, from, type, data, len);
}

static void
take_answer(void *request, json_t *line)
{
	if (request == &client.requests[client.latest] && client.answer == NULL)
		client.answer = json_incref(line);
}

struct control *
model_control_of(const struct node *node)
{
	return &hosts[node->index].control;
}

void
model_control_send(struct node *node, const char *cmd, json_t *args,
    void (*answer)(void *arg, json_t *line), void *arg)
{
	sim.running = node;
	node->agent->local.now = local_clock(&node->agent->local);
	control_ask(model_control_of(node), cmd, args, answer, arg);
	consensus_observe(node);
	sim.running = NULL;
}

const json_t *
model_control_ask(struct node *node, const char *cmd, json_t *args,
    int64_t patience_ms)
{
	const int64_t end = sim.now + patience_ms * MS;

	json_decref(client.answer);
	client.answer = NULL;
	if (!node_agent_runs(node)) {
		json_decref(args);
		return NULL;
	}
	model_control_send(node, cmd, args, take_answer,
	    &client.requests[++client.latest]);
	while (!sim.failed && client.answer == NULL && sim.now < end)
		sim_run_until(sim.now + 5 * MS);
	return client.answer;
}

/* ---- calls that would leave the simulated world ---- */

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
__typeof__(clock_wall_us) __wrap_clock_wall_us;
__typeof__(request_awaits_losses) __wrap_request_awaits_losses;
__typeof__(request_names_differences) __wrap_request_names_differences;
__typeof__(request_awaits_warm_cache) __wrap_request_awaits_warm_cache;
__typeof__(upgrade_awaits_trial) __wrap_upgrade_awaits_trial;
__typeof__(pending_ask) __wrap_pending_ask;
__typeof__(raftio_force) __wrap_raftio_force, __real_raftio_force;

/* The checkers have to learn of a force-quorum that a request has run. */
int
__wrap_raftio_force(struct raftio *raftio, const struct command *command,
    char *errmsg)
{
	const int result = __real_raftio_force(raftio, command, errmsg);

	if (result == 0 && sim.running != NULL) {
		sim.counts.forces++;
		check_site_forced(sim.running);
		check_forced(sim.running);
	}
	return result;
}

int64_t
__wrap_clock_wall_us(void)
{
	struct node *node = sim.running != NULL ? sim.running : sim.nodes[0];

	return node->world.wall_us(&node->world);
}

/* The model of PostgreSQL has no slots, unlogged tables or settings. */
bool
__wrap_request_awaits_losses(struct request *r, enum losses_method method,
    uint32_t target)
{
	(void)r;
	(void)method;
	(void)target;
	return false;
}

bool
__wrap_request_names_differences(struct request *r)
{
	(void)r;
	return false;
}

bool
__wrap_request_awaits_warm_cache(struct request *r, uint32_t target)
{
	(void)r;
	(void)target;
	return false;
}

bool
__wrap_upgrade_awaits_trial(struct request *r, uint32_t major,
    const struct member *holder)
{
	(void)r;
	(void)major;
	(void)holder;
	return false;
}

bool
__wrap_pending_ask(struct request *r)
{
	(void)r;
	return false;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
