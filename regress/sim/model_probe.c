/*
 * model_probe.c - simulates an agent's probes of its own PostgreSQL, of a port,
 * and of a stopped server's pg_control.
 */
#include "sim.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../../src/execute/fence/server_tasks.h"
#include "../../src/postgres/sql/probe_internal.h"
#include "agent/path_watch.h"
#include "lib/fail.h"
#include "model_handover.h"
#include "model_lock.h"
#include "model_upgrade.h"

#define AGAIN (25 * MS) /* how often a frozen server is polled */

static bool
stands_still(const struct node *node)
{
	return node->host_frozen > sim.now || node->pg.held ||
	    (node->pg.run != PG_OFF && node->pg.hung_until > sim.now);
}

/* ---- probing the local server ---- */

static lsn_t
lsn_of(uint32_t record)
{
	return (lsn_t){ record != 0 ? wal_lsn(record) : 0 };
}

static void
sample_standby(const struct node *node, struct ask *ask)
{
	const struct pg *pg = &node->pg;
	struct sample *s = &ask->next;
	struct walend_timelines timelines = {
		.checkpoint = node->pgdisk.timeline,
		.min_recovery = node->pgdisk.min_recovery_timeline,
		.files = wal_get(node->pgdisk.flushed)->timeline
	};

	s->role = PG_ROLE_STANDBY;
	s->receive_lsn = lsn_of(pg->received);
	s->replay_lsn = lsn_of(pg->replayed);
	s->replay_paused = pg->paused;
	s->receiver_streaming = pg->receiver == RECEIVER_STREAMING;
	s->upstream_id = s->receiver_streaming ? pg->receiver_from : 0;
	if (s->receiver_streaming &&
	    wal_get(pg->written)->timeline > ask->timeline)
		ask->timeline = wal_get(pg->written)->timeline;
	/* An agent that has just started has not seen a walreceiver yet. */
	timelines.received = ask->timeline;
	s->timeline = walend_timeline(&timelines);
	if (ask->parked < 2)
		ask->parked = pg_is_parked(node) ? ask->parked + 1 : 0;
}

static void
sample_primary(const struct node *node, struct sample *s)
{
	const struct pg *pg = &node->pg;
	uint32_t i;

	s->role = PG_ROLE_PRIMARY;
	s->timeline = wal_get(pg->inserted)->timeline;
	s->insert_lsn = lsn_of(pg->inserted);
	s->flush_lsn = lsn_of(node->pgdisk.flushed);
	for (i = 0; i < NODES_MAX; i++) {
		const struct sender *sender = &pg->senders[i];
		struct walsender *w = &s->walsenders[s->walsender_count];

		if (!sender->used)
			continue;
		w->member_id = sender->member_id;
		w->incarnation = sender->incarnation;
		w->streaming = sender->streaming;
		w->sent = lsn_of(sender->sent);
		w->write = w->flush = lsn_of(sender->flush);
		w->replay = lsn_of(sender->replay);
		w->sync_priority = sender->priority;
		s->walsender_count++;
	}
}

static void
try_login(const struct node *node, struct probe *probe)
{
	const struct sample *s = &probe->ask.sample;
	struct login_round round = { .role = (uint8_t)s->role,
		.lsn = s->role == PG_ROLE_PRIMARY ? s->flush_lsn :
						    s->replay_lsn };

	round.count[node->refuses_logins ? LOGIN_BROKEN : LOGIN_ADMITTED] = 1;
	if (!node->tries_no_login)
		login_note(&probe->clients.check, &round, s->sent);
	if (node->bars_clients)
		probe->clients.check.answer = CLIENTS_REFUSED;
}

static void
take_sample(struct node *node, struct probe *probe)
{
	struct sample *s = &probe->ask.next;
	struct pg *pg = &node->pg;

	memset(s, 0, sizeof(*s));
	s->known = true;
	s->sent = probe->look_began;
	s->postmaster_start_us = probe->postmaster;
	if (probe->renews)
		pg->stale.is = probe->renews = false;
	s->loaded_us = 1 + (pg->stale.is ? pg->stale.reloads : pg->reloads);
	model_sync_text(node, pg->stale.is ? &pg->stale.ssn : &pg->session_ssn,
	    s->sync_names, sizeof(s->sync_names));
	if (node->pg.run == PG_RECOVERY)
		sample_standby(node, &probe->ask);
	else
		sample_primary(node, s);
	probe->ask.due = 0;
	(void)ask_next(&probe->ask);
	try_login(node, probe);
}

static void
look_at_files(const struct node *node, struct server *server)
{
	struct damage_check look = { .running = guarded_is_running(server),
		.finding = { .kind = node->damage,
		    .bars_sessions = true,
		    .text = "a file is missing" } };

	(void)damage_note(&server->disks.files.damage, &look,
	    (monotime_t){ node_local(node) });
}

/* event->a identifies the probe, and event->b is its deadline. */
static void
look_ends(struct sim_event *event)
{
	struct node *node = event->node;
	struct server *server = &node->agent->server;
	struct probe *probe = server->probe;
	bool runs = probe->postmaster != 0 && node->pg.run != PG_OFF &&
	    probe->postmaster ==
		(node->pg.plain ? model_plain_postmaster(node) :
				  node->guard.status.postmaster_pid);
	struct sim_event *next;

	if (event->a != node->looks)
		return;
	if (runs && stands_still(node) && sim.now < (int64_t)event->b) {
		next = sim_plan(AGAIN, look_ends, node, LAYER_AGENT);
		next->a = event->a;
		next->b = event->b;
		return;
	}
	probe->look = LOOK_NONE;
	probe->layer = !runs   ? PROBE_SOCKET :
	    stands_still(node) ? PROBE_QUERY_TIMEOUT :
	    pg_answers(node)   ? PROBE_OK :
				 PROBE_REFUSED;
	probe->locks.is_locked_out = runs && model_is_locked(node);
	if (probe->locks.is_locked_out)
		probe->layer = PROBE_QUERY;
	if (probe->layer == PROBE_OK)
		take_sample(node, probe);
	if (probe->layer == PROBE_OK || probe->layer == PROBE_REFUSED ||
	    probe->layer == PROBE_QUERY)
		probe_note_answer(probe);
	else if (probe->postmaster != 0 &&
	    monotime_is_never(probe->silent_since))
		probe->silent_since = probe->look_began;
	look_at_files(node, server);
	server_looked(server);
}

void
model_look(struct node *node, struct probe *probe, pid_t postmaster,
    uint32_t timeout_ms)
{
	struct sim_event *event;

	if (postmaster != probe->postmaster) {
		probe->postmaster = postmaster;
		probe->look = LOOK_NONE;
		probe->silent_since = monotime_never();
		memset(&probe->clients, 0, sizeof(probe->clients));
		ask_forget(&probe->ask);
		locks_forget(&probe->locks);
		model_cancel(node);
	}
	if (probe->look != LOOK_NONE)
		return;
	probe->look = LOOK_UNDER_WAY;
	probe->look_began.ns = node_local(node);
	event = sim_plan(sim_delay(MS, 50 * MS), look_ends, node, LAYER_AGENT);
	event->a = ++node->looks;
	event->b = (uint64_t)(sim.now + (int64_t)timeout_ms * MS);
}

struct probe *
model_probe_new(void)
{
	struct probe *probe = calloc(1, sizeof(*probe));

	if (probe == NULL)
		abort();
	probe->layer = PROBE_NOT_TRIED;
	probe->located = true;
	probe_login_reset(&probe->way, "/run/failoverd", "/run/postgresql",
	    "5432");
	return probe;
}

/* ---- ports ---- */

struct knock {
	const struct node *to;
	int64_t deadline;
	void (*done)(void *arg, int answer);
	void *arg;
};

/* The kernel can refuse a connection, but only a running server answers. */
static int
answer_of(const struct node *from, const struct node *to)
{
	if (to != NULL && to->port_proxied)
		return PORT_ANSWERS;
	if (to == NULL || stands_still(to))
		return PORT_SILENT;
	if (to != from &&
	    (to->port_shut || to->port_cut || from->ports_cut ||
		net_is_cut(from, to) || net_is_cut(to, from) ||
		sim_chance(sim.loss_permille)))
		return PORT_SILENT;
	return to->pg.run == PG_OFF || (to != from && to->pg.portless) ?
	    PORT_REFUSED :
	    PORT_ANSWERS;
}

static void
knock_ends(struct sim_event *event)
{
	const struct knock *knock = event->data;
	int64_t left = knock->deadline - sim.now;
	int answer = answer_of(event->node, knock->to);

	if (answer != PORT_SILENT || left <= 0) {
		knock->done(knock->arg, answer);
		return;
	}
	/* An unanswered connection attempt is repeated until its deadline. */
	sim_plan(left < 4 * AGAIN ? left : 4 * AGAIN, knock_ends, event->node,
	    LAYER_AGENT)
	    ->data = event->data;
	event->data = NULL;
}

/*
 * Unix sockets and the loopback address belong to the node itself.  Any other
 * address ends in the number of its node.
 */
static const struct node *
node_at(const struct node *node, const char *address)
{
	unsigned long number;

	if (address[0] == '/' || strncmp(address, "127.", 4) == 0)
		return node;
	number = strtoul(strrchr(address, '.') + 1, NULL, 10);
	return number >= 1 && number <= sim.node_count ? sim.nodes[number - 1] :
							 NULL;
}

int
model_knock(struct node *node, const char *address, uint32_t timeout_ms,
    void (*done)(void *arg, int answer), void *arg)
{
	struct knock *knock;

	if (strchr(address, '.') == NULL)
		return -1;
	knock = malloc(sizeof(*knock));
	if (knock == NULL)
		abort();
	*knock = (struct knock){ node_at(node, address),
		sim.now + (int64_t)timeout_ms * MS, done, arg };
	sim_plan(sim_delay(MS, 20 * MS), knock_ends, node, LAYER_AGENT)->data =
	    knock;
	return 0;
}

static void
large_knock_ends(struct sim_event *event)
{
	const struct knock *knock = event->data;

	knock->done(knock->arg, (int)event->a);
}

int
model_knock_large(struct node *node, const char *address, uint32_t timeout_ms,
    void (*done)(void *arg, int answer), void *arg)
{
	const struct node *to = node_at(node, address);
	struct knock *knock = malloc(sizeof(*knock));
	struct sim_event *event;
	int answer = PORT_ANSWERS;

	if (knock == NULL)
		abort();
	if (to == NULL || net_is_cut(node, to) || net_is_cut(to, node))
		answer = PORT_NOT_TRIED;
	else if (node->large_loss_permille > 0 &&
	    sim_chance(node->large_loss_permille))
		answer = PORT_SILENT;
	*knock = (struct knock){ to, 0, done, arg };
	event = sim_plan(answer == PORT_ANSWERS ? MS : (int64_t)timeout_ms * MS,
	    large_knock_ends, node, LAYER_AGENT);
	event->data = knock;
	event->a = (uint64_t)answer;
	return 0;
}

/* The kernel has retransmitted twice after this time. */
#define RETRANSMITTED (650 * MS)

static void
read_sockets(const struct node *node, struct socket_work *work)
{
	for (uint32_t i = 0; i < MEMBERS_MAX; i++) {
		const char *dot = strrchr(work->peers[i].address, '.');
		const unsigned long number = dot == NULL ?
		    0 :
		    strtoul(dot + 1, NULL, 10);
		const struct node *to;

		if (number < 1 || number > sim.node_count)
			continue;
		to = sim.nodes[number - 1];
		work->peers[i].is_stuck = node->pg.senders[to->index].used &&
		    sim.now - node->pg.senders[to->index].heard >=
			RETRANSMITTED &&
		    (net_is_cut(node, to) || net_is_cut(to, node) ||
			node->port_cut || to->port_cut ||
			node->large_loss_permille > 0 || sim.loss_permille > 0);
	}
}

/* ---- the tasks of server_tasks.h ---- */

static void
read_control(const struct pg_disk *disk, struct postgres_control *control)
{
	memset(control, 0, sizeof(*control));
	control->exists = disk->exists;
	if (!disk->exists)
		return;
	control->system_identifier = model_upgrade_identifier(disk);
	control->checksums = true;
	control->shut_down = disk->shut_down;
	control->backup_label = disk->backup_label;
	control->timeline = disk->timeline;
	control->min_recovery_timeline = disk->min_recovery_timeline;
	control->min_recovery_lsn = lsn_of(disk->min_recovery);
	control->shutdown_end_lsn.value = disk->shutdown_lsn;
	if (!disk->shut_down && !disk->standby_signal && !disk->backup_label)
		control->crash_end_lsn.value = lsn_of(disk->flushed).value;
	snprintf(control->state, sizeof(control->state), "%s",
	    disk->shut_down ?
		(disk->standby_signal ? "shut down in recovery" : "shut down") :
		disk->standby_signal ? "in archive recovery" :
				       "in production");
}

/*
 * The simulated server writes its shutdown checkpoint at once, and then waits
 * for its standbys.
 */
static void
watch_stop(struct node *node, struct stop_work *work)
{
	uint32_t i;

	work->checkpointed = node->pg.run == PG_CLOSING && !stands_still(node);
	if (work->checkpointed && node->pg.inserted != 0 && node->exits_slowly)
		work->last_wal.value = wal_lsn(node->pg.inserted);
	for (i = 0; i < NODES_MAX && work->checkpointed && work->end; i++) {
		work->ended += node->pg.senders[i].used;
		node->pg.senders[i].used = false;
	}
}

int
model_server_task(struct node *node, struct task *task)
{
	switch (task->kind) {
	case TASK_READ_CONTROL:
		if (node->control_unreadable)
			return fail(task->errmsg, "pg_control is unreadable");
		read_control(&node->pgdisk,
		    &((struct control_work *)task)->control);
		((struct control_work *)task)->has_verdict = true;
		((struct control_work *)task)->files = model_examine(node);
		/* Only an upgrade asks where the last checkpoint begins. */
		if (model_upgrade(node)->marker.phase == UPGRADING_PREPARED)
			((struct control_work *)task)->control.checkpoint_lsn =
			    (lsn_t){ wal_lsn(node->pgdisk.flushed) - 1 };
		/* An agent that rewinds in place does not look for the end. */
		if (node->hides_crash_end || node->rewinds_in_place)
			((struct control_work *)task)->control.crash_end_lsn =
			    (lsn_t){ 0 };
		break;
	case TASK_KEEP_KILL_TIME:
		memcpy(node->kill_time, ((struct kill_time_work *)task)->text,
		    sizeof(node->kill_time));
		break;
	case TASK_RECALL_KILL_TIME:
		memcpy(((struct kill_time_work *)task)->text, node->kill_time,
		    sizeof(node->kill_time));
		break;
	case TASK_LOAD_WAL_MEMORY:
	case TASK_SAVE_WAL_MEMORY:
	case TASK_READ_WAL_TAIL:
		model_wal_task(node, task);
		break;
	case TASK_KILL_ALL:
		pg_kill(node);
		break;
	case TASK_WATCH_STOP:
		watch_stop(node, (struct stop_work *)task);
		break;
	case TASK_CLOSE_GATE:
		node->gate_marker = true;
		break;
	case TASK_READ_SOCKETS:
		read_sockets(node, (struct socket_work *)task);
		break;
	case TASK_READ_ACTIVITY:
		((struct activity_work *)task)->activity = stands_still(node) ?
		    1 :
		    (uint64_t)sim.now;
		break;
	default:
		abort();
	}
	return 0;
}
