/*
 * control_fuzz.c - request lines, and control frames of other agents.
 *
 * The first byte says from where: 0 the line of a client, 1 a request frame
 * and 2 a reply frame of another node, and whether this node coordinates.
 * The commands are the product's; consensus, execution and links answer at
 * once, as below.  Every request gets exactly one result, which is a line
 * that a client can read; or it waits for something that will answer it.
 */
#include "../../src/control/control.c"

#include "clone/clones.h"
#include "../fixtures/golden.h"
#include "backup/backups.h"
#include "checks/check.h"
#include "execute/configuration_keeper.h"
#include "execute/drift_watch.h"
#include "core/forecast_run.h"
#include "execute/archiver.h"
#include "execute/execute.h"
#include "fuzz.h"
#include "host/provision.h"
#include "lib/workers.h"
#include "outages/outage_keeper.h"
#include "status/event_log.h"
#include "status/curves_keep.h"

static struct local local;
static struct server server;
static struct lease_client lease;
static struct coordinator coordinator;
static struct outage_keeper outages;
static struct event one_event = { 122, 1, "text" };
static struct event_log events = { .events = &one_event, .count = 1 };
static struct membership membership;
static struct clones clones;
static struct configuration_keeper keeper = { .server = &server };
static struct drift_watch drift = { .keeper = &keeper };
static struct control control;
static bool coordinates;
static unsigned results, progresses, forwarded;

/* ---- what the requests reach ---- */

static void
take_answer(const char *text, size_t len, bool last)
{
	json_t *line = json_loadb(text, len, 0, NULL);
	const char *type;
	json_t *status;

	assert(json_is_object(line));
	type = json_string_value(json_object_get(line, "type"));
	assert(type != NULL);
	assert(json_is_string(json_object_get(line, "text")));
	if (strcmp(type, "progress") == 0) {
		assert(!last);
		progresses++;
	} else {
		assert(last && strcmp(type, "result") == 0);
		status = json_object_get(line, "exit");
		assert(json_is_integer(status));
		results++;
	}
	json_decref(line);
}

static int
send_frame(struct world *world, const char *node, uint8_t type,
    const void *data, size_t len)
{
	struct wire_control message;
	struct reader reader;

	(void)world;
	assert(len <= FRAME_MAX);
	reader_init(&reader, data, len);
	if (type == FRAME_CONTROL) {
		/* The coordinator, or each member for what it alone knows. */
		assert(state_member_named(&local.state, node) != NULL);
		assert(wire_get_control(&reader, &message) == 0);
		forwarded++;
		return 0;
	}
	assert(strcmp(node, "n3") == 0 && type == FRAME_CONTROL_REPLY);
	assert(wire_get_control_reply(&reader, &message) == 0);
	take_answer((const char *)message.text, message.len,
	    message.last);
	return 0;
}

uint32_t
local_coordinator(const struct local *a)
{
	(void)a;
	return coordinates ? 2 : 1;
}

void
local_ask_turn(struct local *a, enum turn_cause cause)
{
	(void)a;
	(void)cause;
}

uint32_t
local_self(const struct local *a)
{
	(void)a;
	return 2;
}

const char *
local_member_name(const struct local *a, uint32_t id)
{
	return state_name(id, &a->state);
}

int64_t
clock_wall_us(void)
{
	return 1700000000000000;
}

monotime_t
monotime_now(void)
{
	return monotime_from_ms(1000000);
}

bool
raftio_may_decide(const struct raftio *raftio)
{
	(void)raftio;
	return coordinates;
}

const char *
raftio_halted(const struct raftio *raftio)
{
	(void)raftio;
	return NULL;
}

uint64_t
raftio_superseded_by(const struct raftio *raftio)
{
	(void)raftio;
	return 0;
}

const struct store_identity *
raftio_identity(const struct raftio *raftio)
{
	static const struct store_identity identity = { .generation = 1 };

	(void)raftio;
	return &identity;
}

monotime_t
local_clock(const struct local *a)
{
	return a->now;
}

const struct raft *
raftio_raft(const struct raftio *raftio)
{
	static struct raft raft;

	(void)raftio;
	if (raft.self == RAFT_NOBODY) {
		golden_raft(&raft);
		raft.applied = raft_last_index(&raft);
		/* The coordinator is heard, for as long as this lasts. */
		raft.bound_until = monotime_add_ms(monotime_now(), 86400000);
	}
	return &raft;
}

/* What is proposed must fit in an entry; it is applied to a copy. */
void
raftio_propose(struct raftio *raftio, const struct command *command,
    raftio_done_fn *done, void *arg)
{
	static struct state state;
	static struct raft_entry entry;
	char why[TEXT_MAX_LEN + 1];
	bool unknown, effect;
	struct buf buf;

	(void)raftio;
	entry.type = RAFT_ENTRY_COMMAND;
	buf_init(&buf, entry.data, sizeof(entry.data));
	command_encode(command, &buf);
	assert(!buf.failed);
	entry.len = (uint16_t)buf.len;
	state = local.state;
	effect = state_apply(&state, &entry, state.applied + 1, why,
	    &unknown);
	assert(!unknown);
	done(arg, effect ? PROPOSAL_APPLIED : PROPOSAL_REFUSED, why);
}

void
coordinator_input(const struct coordinator *a, struct decide_input *in)
{
	static struct forecast_scratch scratch;

	memset(in, 0, sizeof(*in));
	in->scratch = &scratch;
	in->state = &local.state;
	in->view = &a->view;
	in->config = &raftio_raft(NULL)->snapshot_config;
	in->self = 2;
	in->now = in->phase_since = local.now;
	in->time_us = clock_wall_us();
}

static void
own_report(void *a, struct report *report)
{
	(void)a;
	golden_report(report);
}

void
execute_fill_report(const struct execute *execute, struct report *report)
{
	(void)execute;
	golden_report(report);
}

enum archive_verdict
archiver_ask(struct execute *ex, const char *name, uint64_t bytes, bool *twice)
{
	(void)ex;
	*twice = bytes != 0;
	return name[0] != '\0' ? ARCHIVE_PUSH : ARCHIVE_WAIT;
}

void
archiver_tell(struct execute *ex, const char *name, uint64_t bytes,
    const char *error, enum archive_trial trial, uint64_t command_mark)
{
	(void)ex;
	(void)name;
	(void)bytes;
	(void)error;
	(void)trial;
	(void)command_mark;
}

int64_t
local_wall_us(const struct local *a)
{
	(void)a;
	return clock_wall_us();
}

bool
execute_list_is_lost(const struct execute *execute)
{
	(void)execute;
	return false;
}

const struct order *
execute_order(const struct execute *execute)
{
	static struct order order;

	(void)execute;
	return &order;
}

void
found_cluster(struct bootstrap *a, const struct settings *settings, bool adopt,
    const struct found_source *source, bool external_ca, bool dry_run,
    found_done_fn *done, void *arg)
{
	char errmsg[ERRMSG_MAX];

	(void)a;
	(void)adopt;
	(void)source;
	(void)external_ca;
	assert(settings_check(settings, errmsg) == 0);
	done(arg, dry_run ? EXIT_DONE : EXIT_REFUSED, "refused", "");
}

bool
backups_files_follow(struct backups *backups)
{
	(void)backups;
	return true;
}

void
backups_keep_secret(struct backups *backups, const char *secret,
    backups_kept_fn *done, void *arg)
{
	(void)backups;
	(void)secret;
	done(arg, 0, "no file is written here");
}

int
backups_prepare(struct backups *backups, const char *argv[2], char *errmsg)
{
	(void)backups;
	argv[0] = argv[1] = "";
	errmsg[0] = '\0';
	return 0;
}

struct backup_process *
backup_process_start(struct backups *backups,
    const struct backup_request *request,
    const struct backup_process_callbacks *callbacks, void *arg, char *errmsg)
{
	(void)backups;
	(void)callbacks;
	(void)arg;
	json_decref(backup_request_json(request));
	snprintf(errmsg, ERRMSG_MAX, "no program is run here");
	return NULL;
}

bool
backups_has_copy(const struct backups *backups)
{
	(void)backups;
	return false;
}

static void
ask_node(void *arg, const char *node, const char *cmd, json_t *args,
    node_answer_fn *answer, void *answer_arg)
{
	(void)arg;
	control_ask_node(&control, node, cmd, args, answer, answer_arg);
}

/* There is no loop: what a worker does is done at once. */
int
workers_queue(uv_loop_t *loop, enum workers_kind kind, uv_work_t *work,
    uv_work_cb run, uv_after_work_cb after)
{
	(void)loop;
	(void)kind;
	run(work);
	after(work, 0);
	return 0;
}

struct check_question
check_begin(struct checker *a, bool often)
{
	(void)a;
	return (struct check_question){ .awaits_proofs = !often };
}

bool
check_collect(struct checker *a, struct check_question *question,
    struct check_facts *facts)
{
	(void)a;
	(void)question;
	*facts = (struct check_facts){ 0 };
	return true;
}

static void
replace(void *arg)
{
	(void)arg;
}

static const char *
replace_failure(void *arg)
{
	(void)arg;
	return "";
}

static const struct control_calls calls = { .report = own_report,
	.replace = replace, .replace_failure = replace_failure };

/* ---- the run ---- */

static void
start_once(void)
{
	static struct world world = { .send = send_frame };
	static bool started;
	struct report report;
	uint32_t i;

	if (started)
		return;
	started = true;
	golden_state(&local.state);
	local.state.seal = local.state.reigns[2].epoch;
	for (i = 0; i < local.state.job_count; i++)
		local.state.jobs[i].status = JOB_DONE;
	golden_text(local.conf.node, sizeof(local.conf.node), "n2");
	golden_text(local.conf.cluster, sizeof(local.conf.cluster),
	    "sales");
	local.world = &world;
	local.peers = (struct peers *)&local;	/* asked for NULL only */
	golden_text(local.conf.state_dir,
	    sizeof(local.conf.state_dir), "/nowhere");
	coordinator.local = server.local = &local;
	server.lease = &lease;
	lease.server = &server;
	membership_init(&membership, &server, &coordinator);
	membership.asker.ask = ask_node;
	json_decref(clones.refused_keys);
	clones = (struct clones){ .server = &server,
		.coordinator = &coordinator, .membership = &membership };
	outages.parts = &control.parts;
	control.parts = (struct control_parts){
		.local = &local, .server = &server, .coordinator = &coordinator,
		.membership = &membership, .clones = &clones, .calls = &calls,
		.configuration = &keeper, .drift = &drift,
		.curves = curve_keeper_new(&coordinator, &membership.asker,
		    &outages),
		.outages = &outages,
		.events = &events,
		.checker = checker_new(&server, &membership.asker, &calls)
	};
	local.now = monotime_now();
	golden_report(&report);
	report.pg_role = PG_ROLE_STANDBY;
	report.receiver_streaming = true;
	for (i = 0; i < local.state.member_count; i++) {
		report.member_id = local.state.members[i].id;
		report.incarnation = local.state.members[i].incarnation;
		state_hear(&coordinator.view, &report, local.now);
	}
}

/* A client's request; its answers take the way of another node's. */
static struct request *
new_request(void)
{
	struct request *r = calloc(1, sizeof(*r));

	assert(r != NULL);
	request_link(r, &control);
	r->closed = true;
	golden_text(r->remote_node, sizeof(r->remote_node), "n3");
	return r;
}

/* Whoever still waits is told that the coordinator's link is gone. */
static void
end_requests(void)
{
	struct request *r, *next;
	uint32_t i;

	control_turn(&control);
	for (i = 0; i < local.state.member_count; i++)
		control_link_down(&control, local.state.members[i].name);
	for (r = control.requests; r != NULL; r = next) {
		next = r->next;
		assert(!r->answered && r->waiting != NULL);
		results += r->done == NULL;
		request_free(r);
	}
	assert(control.requests == NULL);
}

static void
reply_to_forwarded(const uint8_t *data, size_t size)
{
	struct request *r = new_request();

	r->remote_node[0] = '\0';	/* so that it may be forwarded */
	r->args = json_object();
	golden_text(r->cmd, sizeof(r->cmd), "status");
	assert(request_forward(r) == (coordinates ? -1 : 0));
	golden_text(r->remote_node, sizeof(r->remote_node), "n3");
	if (r->forward_id == 0) {
		request_free(r);
		return;
	}
	control_frame(&control, "n1", FRAME_CONTROL_REPLY, data, size);
	end_requests();
	assert(results == 1);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	if (size == 0)
		return -1;
	start_once();
	results = progresses = forwarded = 0;
	control.next_id = 0;
	coordinates = (data[0] & 4) == 0;
	switch (data[0] & 3) {
	case 0:
		take_line(new_request(), (const char *)data + 1, size - 1);
		end_requests();
		assert(results == 1);
		break;
	case 1:
		control_frame(&control, "n3", FRAME_CONTROL, data + 1,
		    size - 1);
		end_requests();
		assert(results <= 1);
		break;
	case 2:
		reply_to_forwarded(data + 1, size - 1);
		break;
	default:
		return -1;
	}
	return 0;
}
