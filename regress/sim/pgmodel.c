/*
 * pgmodel.c - PostgreSQL as far as replication goes: its data directory, its
 * start and end, replay, promotion, checkpoints.
 *
 * Modelled as seen on PostgreSQL 15: pg_control follows a promotion only at
 * the next checkpoint; the new timeline is the newest contiguous history file
 * plus one; a crash makes commits that were waiting visible.
 */
#include "model_archive.h"

#include <assert.h>
#include <string.h>

#include "core/wal_end.h"

void
pg_no_data(struct pg_disk *disk)
{
	memset(disk, 0, sizeof(*disk));
	disk->flushed = disk->min_recovery = 1;
	disk->timeline = disk->min_recovery_timeline = 1;
}

bool
pg_answers(const struct node *node)
{
	return (node->pg.run == PG_OPEN || (node->pg.run == PG_RECOVERY &&
	    node->pg.consistent)) && node->pg.hung_until <= sim.now &&
	    !node->pg.held && node->host_frozen <= sim.now;
}

uint32_t
pg_timeline(const struct node *node)
{
	return wal_get(node->pg.run == PG_OFF ? node->pgdisk.flushed :
	    node->pg.run == PG_OPEN ? node->pg.inserted :
	    node->pg.written)->timeline;
}

bool
pg_has_history(const struct pg_disk *disk, uint32_t timeline)
{
	uint32_t i;

	for (i = 0; i < disk->history_count; i++)
		if (disk->histories[i].timeline == timeline)
			return true;
	return timeline == 1;
}

uint64_t
pg_begin_of(const struct pg_disk *disk, uint32_t timeline)
{
	uint32_t i;

	for (i = 0; i < disk->history_count; i++)
		if (disk->histories[i].timeline == timeline)
			return disk->histories[i].fork;
	return 0;
}

void
pg_add_history(struct pg_disk *disk, uint32_t timeline, uint32_t parent,
    uint64_t fork)
{
	struct history *history;

	if (pg_has_history(disk, timeline))
		return;
	assert(disk->history_count < HISTORIES_MAX);
	history = &disk->histories[disk->history_count++];
	history->timeline = timeline;
	history->parent = parent;
	history->fork = fork;
	history->reserved = false;
}

static const struct history *
history_of(const struct pg_disk *disk, uint32_t timeline)
{
	uint32_t i;

	for (i = 0; i < disk->history_count; i++)
		if (disk->histories[i].timeline == timeline)
			return &disk->histories[i];
	return NULL;
}

static uint32_t
own_timeline(const struct pg_disk *disk)
{
	return disk->min_recovery_timeline > disk->timeline ?
	    disk->min_recovery_timeline : disk->timeline;
}

/* The one that a standby recovers along. */
static uint32_t
newest_timeline(const struct pg_disk *disk)
{
	uint32_t newest = own_timeline(disk);

	while (pg_has_history(disk, newest + 1))
		newest++;
	return newest;
}

/* Where that timeline's history leaves the one of pg_control; 0 = nowhere. */
static uint64_t
left_at(const struct pg_disk *disk, uint32_t timeline)
{
	const struct history *history = history_of(disk, timeline);

	while (history != NULL && history->parent != own_timeline(disk))
		history = history_of(disk, history->parent);
	return history != NULL ? history->fork : 0;
}

void
pg_drop_dead_ends(struct pg_disk *disk, bool was_ahead)
{
	const lsn_t needed = { wal_lsn(disk->min_recovery) };
	uint32_t newest;

	while ((newest = newest_timeline(disk)) > own_timeline(disk)) {
		const struct history *history = history_of(disk, newest);
		const lsn_t left = { left_at(disk, newest) };

		if (!walend_is_dead_end(history->reserved, left, needed) &&
		    (!was_ahead || wal_get(disk->flushed)->timeline >= newest))
			break;
		disk->histories[history - disk->histories] =
		    disk->histories[--disk->history_count];
	}
}

/* ---- replay ---- */

static void	plan_replay(struct node *node);

/* FATAL or PANIC. */
static void
give_up(struct node *node, const char *why)
{
	sim_say(node, "PostgreSQL ends: %s", why);
	pg_kill(node);
	guard_child_ended(node);
}

static void
finish_promotion(struct sim_event *event)
{
	struct node *node = event->node;
	struct pg *pg = &node->pg;
	struct pg_disk *disk = &node->pgdisk;
	uint32_t timeline = wal_get(pg->written)->timeline;
	uint32_t parent = timeline;
	uint64_t fork = wal_lsn(pg->written);

	if (disk->full) {
		give_up(node, "no space left on device");
		return;
	}
	/* The target is the timeline it recovers along, or a later file. */
	while (pg_has_history(disk, timeline + 1))
		timeline++;
	timeline++;
	pg_add_history(disk, timeline, parent, fork);
	check_promoted(node, timeline, pg->written);
	pg->inserted = pg->written = wal_append(pg->written, timeline, 48, 0,
	    pg->epoch);
	pg->replayed = pg->written;
	disk->flushed = pg->written;
	/* The end-of-recovery record is noted in pg_control. */
	disk->min_recovery = pg->written;
	disk->min_recovery_timeline = timeline;
	disk->standby_signal = false;
	disk->shut_down = false;
	pg->run = PG_OPEN;
	sim.counts.failovers++;
	sim_say(node, "PostgreSQL is read-write on timeline %u from %llu",
	    timeline, (unsigned long long)fork);
	check_opens(node);
	pgstream_push(node);
	pg_checkpoint(node, sim_delay(200 * MS, 4 * SECOND));
}

static void
promote_when_replayed(struct node *node)
{
	struct pg *pg = &node->pg;

	if (!pg->promote_asked || pg->run != PG_RECOVERY ||
	    pg->replayed != node->pgdisk.flushed)
		return;
	pg->promote_asked = false;
	pgstream_drop_receiver(node);
	if (pg->replayed != pg->written) {
		pg->promote_asked = true;
		plan_replay(node);
		return;
	}
	sim_plan(sim_delay(15 * MS, 200 * MS), finish_promotion, node,
	    LAYER_PG);
}

static void
replay(struct sim_event *event)
{
	struct node *node = event->node;
	struct pg *pg = &node->pg;

	pg->replay_planned = false;
	if (pg->run != PG_RECOVERY || (pg->paused && pg->consistent))
		return;
	if (pg->consistent && !pg->promote_asked && (pg->replay_stands ||
	    node->pgdisk.replay_stands || node->replay_stands))
		return;
	/* After a start, readers come before the end of what lies there. */
	if (!pg->consistent && wal_lsn(pg->replayed) <
	    wal_lsn(node->pgdisk.min_recovery))
		pg->replayed = wal_at(node->pgdisk.flushed,
		    wal_lsn(node->pgdisk.min_recovery));
	/* Only what is flushed is replayed. */
	else if (pg->consistent)
		pg->replayed = pg->replay_step == 0 ? node->pgdisk.flushed :
		    wal_at(node->pgdisk.flushed, wal_lsn(pg->replayed) +
		    pg->replay_step);
	if (!pg->consistent && wal_lsn(pg->replayed) >=
	    wal_lsn(node->pgdisk.min_recovery)) {
		pg->consistent = true;
		node->pgdisk.timeline = wal_get(pg->replayed)->timeline;
		sim_say(node, "PostgreSQL accepts readers");
		pg->replay_planned = true;
		sim_plan(sim_delay(40 * MS, 2 * SECOND), replay, node,
		    LAYER_PG);
	}
	promote_when_replayed(node);
	pgstream_look(node, MS);
	if (pg->replayed != node->pgdisk.flushed && pg->replay_step > 0)
		plan_replay(node);
}

static void
plan_replay(struct node *node)
{
	struct pg *pg = &node->pg;

	if (pg->replay_planned || pg->run != PG_RECOVERY)
		return;
	pg->replay_planned = true;
	sim_plan(pg->lag > 0 ? pg->lag : sim_delay(MS, 20 * MS), replay,
	    node, LAYER_PG);
}

/* The walreceiver has written up to `record` and flushed it. */
void
pg_take_flushed(struct node *node, uint32_t record)
{
	if (wal_lsn(record) > wal_lsn(node->pgdisk.flushed) ||
	    !wal_contains(node->pgdisk.flushed, record))
		node->pgdisk.flushed = record;
	node->pg.received = record;
	plan_replay(node);
}

bool
pg_is_parked(const struct node *node)
{
	const struct pg *pg = &node->pg;

	/* A pause takes effect at the next record only. */
	return pg->run == PG_RECOVERY && !pg->promote_asked &&
	    pg->replayed == node->pgdisk.flushed;
}

void
pg_set_replay(struct node *node, bool paused, int64_t lag)
{
	node->pg.paused = paused;
	node->pg.lag = lag;
	plan_replay(node);
}

/* ---- start and end ---- */

static void
recovered(struct sim_event *event)
{
	struct node *node = event->node;
	struct pg *pg = &node->pg;
	struct pg_disk *disk = &node->pgdisk;

	if (disk->damaged) {
		give_up(node, "could not locate a valid checkpoint record");
		return;
	}
	if (disk->standby_signal && newest_timeline(disk) >
	    own_timeline(disk) && left_at(disk, newest_timeline(disk)) <
	    wal_lsn(disk->min_recovery)) {
		give_up(node, "the requested timeline does not contain the "
		    "minimum recovery point");
		return;
	}
	if (disk->standby_signal) {
		pg->run = PG_RECOVERY;
		pg->consistent = false;
		pg->replayed = disk->min_recovery;
		if (!wal_contains(pg->written, pg->replayed))
			pg->replayed = wal_common(pg->written,
			    pg->replayed);
		plan_replay(node);
		return;
	}
	pg->run = PG_OPEN;
	pg->consistent = true;
	pg->replayed = pg->inserted = pg->written = disk->flushed;
	disk->shut_down = false;
	disk->timeline = wal_get(pg->inserted)->timeline;
	sim_say(node, "PostgreSQL is read-write again on timeline %u",
	    disk->timeline);
	check_opens(node);
	check_resumes(node);
}

void
pg_start(struct node *node)
{
	struct pg *pg = &node->pg;
	struct pg_disk *disk = &node->pgdisk;
	uint64_t life = pg->life + 1;

	assert(pg->run == PG_OFF && disk->exists);
	if (disk->broken)
		sim_fail("rejoin", "n%u starts a data directory that a "
		    "rewind or clone left half-written", node->id);
	memset(pg, 0, sizeof(*pg));
	pg->life = life;
	pg->run = PG_BOOTING;
	pg->kept = disk->slip;
	pg->written = disk->flushed;
	pg->epoch = node->guard.armed ? node->guard.epoch : 0;
	pg->startup_upstream = pg->session_upstream = pg_upstream(disk);
	pg->startup_incarnation = disk->incarnation;
	pgsync_start(node);
	/* A crash is replayed; a clean stop is not. */
	sim_plan(disk->shut_down ? sim_delay(20 * MS, 300 * MS) :
	    sim_delay(150 * MS, 2 * SECOND), recovered, node, LAYER_PG);
}

/* A standby's pg_control says up to where its data may reach. */
static void
note_replayed(struct node *node)
{
	struct pg *pg = &node->pg;

	if (wal_lsn(pg->replayed) > wal_lsn(node->pgdisk.min_recovery) &&
	    pg->consistent) {
		node->pgdisk.min_recovery = pg->replayed;
		node->pgdisk.min_recovery_timeline =
		    wal_get(pg->replayed)->timeline;
	}
}

/* What the operating system has, a kill does not take. */
static void
end_processes(struct node *node)
{
	struct pg *pg = &node->pg;

	if (pg->run == PG_RECOVERY)
		note_replayed(node);
	pg->run = PG_OFF;
	pg->life++;
	pg->receiver = RECEIVER_NONE;
	memset(pg->senders, 0, sizeof(pg->senders));
	pg->waiter_count = 0;
	memset(pg->waiters, 0, sizeof(pg->waiters));
	pg->hung_until = 0;
	pg->held = false;
}

void
pg_kill(struct node *node)
{
	struct pg *pg = &node->pg;

	if (pg->run == PG_OFF)
		return;
	node->pgdisk.shut_down = pg->run == PG_BOOTING ?
	    node->pgdisk.shut_down : false;
	if (pg->run == PG_OPEN || pg->run == PG_CLOSING) {
		/* WAL that was written, but not flushed, is in the cache. */
		if (pg->inserted != 0 && sim_chance(500))
			node->pgdisk.flushed = pg->inserted;
		if (pg->inserted != 0)
			node->pgdisk.crashed = node->pgdisk.flushed;
	} else if (pg->run == PG_RECOVERY) {
		node->pgdisk.flushed = pg->written;
	}
	end_processes(node);
}

void
pg_power_cut(struct node *node)
{
	if (node->pg.run == PG_OFF)
		return;
	if (node->pg.run != PG_BOOTING)
		node->pgdisk.shut_down = false;
	if (node->pg.run == PG_OPEN || (node->pg.run == PG_CLOSING &&
	    node->pg.inserted != 0))
		node->pgdisk.crashed = node->pgdisk.flushed;
	end_processes(node);
}

static void
closed(struct sim_event *event)
{
	struct node *node = event->node;
	struct pg *pg = &node->pg;
	struct pg_disk *disk = &node->pgdisk;
	uint32_t i;

	/* Senders hold the end until their standby has it all, or is gone. */
	if (pg->inserted != 0 && event->a > 0) {
		for (i = 0; i < NODES_MAX; i++)
			if (pg->senders[i].used &&
			    pg->senders[i].flush != pg->inserted)
				break;
		if (i < NODES_MAX) {
			event = sim_plan(20 * MS, closed, node, LAYER_PG);
			event->a = 1;
			pgstream_push(node);
			return;
		}
	}
	if (pg->inserted != 0) {
		disk->flushed = disk->crashed = pg->inserted;
		disk->timeline = wal_get(pg->inserted)->timeline;
		disk->shutdown_lsn = wal_lsn(pg->inserted);
		model_archive_drain(node);
	} else {
		/* Where its WAL ends is not told, only what was replayed. */
		note_replayed(node);
		disk->flushed = pg->written;
		disk->shutdown_lsn = 0;
		disk->timeline = wal_get(pg->replayed)->timeline;
	}
	disk->shut_down = true;
	end_processes(node);
	sim_say(node, "PostgreSQL has stopped");
	guard_child_ended(node);
}

void
pg_stop_fast(struct node *node)
{
	struct pg *pg = &node->pg;
	struct sim_event *event;

	if (pg->run == PG_OFF || pg->run == PG_CLOSING)
		return;
	if (pg->run == PG_BOOTING) {
		pg->run = PG_OFF;
		pg->life++;
		guard_child_ended(node);
		return;
	}
	pgstream_drop_receiver(node);
	if (pg->run == PG_OPEN)
		/* The shutdown checkpoint. */
		pg->inserted = wal_append(pg->inserted,
		    wal_get(pg->inserted)->timeline, 120, 0, pg->epoch);
	else
		pg->inserted = 0;
	pg->run = PG_CLOSING;
	pg->waiter_count = 0;
	memset(pg->waiters, 0, sizeof(pg->waiters));
	if (pg->inserted != 0) {
		node->pgdisk.flushed = pg->inserted;
		pgstream_push(node);
	}
	event = sim_plan(sim_delay(30 * MS, SECOND) + node->stop_slow, closed,
	    node, LAYER_PG);
	event->a = pg->inserted != 0;
}

/* ---- configuration ---- */

uint32_t
pg_upstream(const struct pg_disk *disk)
{
	return disk->altered.has_upstream ? disk->altered.upstream :
	    disk->upstream;
}

void
pg_alter_upstream(struct node *node, uint32_t upstream)
{
	sim_say(node, "ALTER SYSTEM SET primary_conninfo");
	node->pgdisk.altered.has_upstream = true;
	node->pgdisk.altered.upstream = upstream;
}

const struct ssn *
pg_list(const struct pg_disk *disk)
{
	return disk->altered.has_list ? &disk->altered.list : &disk->ssn;
}

void
pg_alter_list(struct node *node, const struct ssn *ssn)
{
	sim_say(node, "ALTER SYSTEM SET synchronous_standby_names");
	node->pgdisk.altered.has_list = node->pgdisk.was_altered = true;
	node->pgdisk.altered.list = *ssn;
}

void
pg_reset_list(struct node *node)
{
	sim_say(node, "ALTER SYSTEM RESET synchronous_standby_names");
	node->pgdisk.altered.has_list = false;
}

/* Lines of ours in postgresql.auto.conf go only while nobody runs it. */
void
pg_write_files(struct node *node, uint32_t upstream, const struct ssn *ssn,
    uint32_t incarnation)
{
	node->pgdisk.upstream = upstream;
	node->pgdisk.ssn = *ssn;
	node->pgdisk.owner = node->id;
	node->pgdisk.incarnation = incarnation;
	if (node->pg.run == PG_OFF)
		memset(&node->pgdisk.altered, 0,
		    sizeof(node->pgdisk.altered));
}

static void
startup_reloads(struct sim_event *event)
{
	struct pg *pg = &event->node->pg;

	pg->startup_reloads--;
	pg->startup_upstream = pg_upstream(&event->node->pgdisk);
	pg->startup_incarnation = event->node->pgdisk.incarnation;
	sim_say(event->node, "startup process: upstream n%u",
	    pg->startup_upstream);
	pgstream_look(event->node, MS / 10);
}

static void
session_reloads(struct sim_event *event)
{
	event->node->pg.reloads++;
	event->node->pg.session_ssn = *pg_list(&event->node->pgdisk);
	event->node->pg.session_upstream = pg_upstream(&event->node->pgdisk);
}

void
pg_reload(struct node *node)
{
	if (node->pg.run == PG_OFF || node->pg.run == PG_CLOSING ||
	    (node->pgdisk.slip && !node->pg.kept))
		return;
	if (node->pg.run != PG_OPEN) {
		node->pg.startup_reloads++;
		sim_plan(sim_delay(MS, 200 * MS), startup_reloads, node,
		    LAYER_PG);
	}
	sim_plan(sim_delay(MS, 20 * MS), session_reloads, node, LAYER_PG);
	pgsync_reload(node);
}

bool
pg_plant_histories(struct node *node, uint32_t below)
{
	uint32_t own = wal_get(node->pg.written)->timeline, timeline;
	struct pg_disk *disk = &node->pgdisk;

	for (timeline = own + 1; timeline < below; timeline++) {
		if (pg_begin_of(disk, timeline) >= wal_lsn(node->pg.written))
			return false;
		if (pg_has_history(disk, timeline))
			continue;
		pg_add_history(disk, timeline, own, 1);
		disk->histories[disk->history_count - 1].reserved = true;
	}
	return true;
}

void
pg_promote(struct node *node, uint64_t epoch)
{
	if (node->pg.run != PG_RECOVERY)
		return;
	node->pg.epoch = epoch;
	node->pg.promote_asked = true;
	pg_set_replay(node, false, node->pg.lag);
}

/* ---- checkpoints ---- */

static void
checkpoint_ends(struct sim_event *event)
{
	struct node *node = event->node;
	struct pg *pg = &node->pg;

	if (pg->run == PG_OPEN)
		node->pgdisk.timeline = wal_get(pg->inserted)->timeline;
	else if (pg->run == PG_RECOVERY)
		node->pgdisk.timeline = wal_get(pg->replayed)->timeline;
	pgsync_checkpointer_wakes(node);
}

void
pg_checkpoint(struct node *node, int64_t duration)
{
	struct pg *pg = &node->pg;

	if (pg->run != PG_OPEN && pg->run != PG_RECOVERY)
		return;
	if (pg->checkpoint_until < sim.now + duration)
		pg->checkpoint_until = sim.now + duration;
	sim_plan(duration, checkpoint_ends, node, LAYER_PG);
}

/* ---- commits ---- */

static void
commit_flushed(struct sim_event *event)
{
	struct node *node = event->node;
	struct waiter waiter = { true, event->b != 0, (uint32_t)event->c,
		(uint32_t)event->a };

	if (node->pg.run != PG_OPEN)
		return;
	if (wal_lsn(waiter.record) > wal_lsn(node->pgdisk.flushed))
		node->pgdisk.flushed = waiter.record;
	pgstream_push(node);
	pgsync_commit_flushed(node, waiter);
}

bool
pg_commit(struct node *node, bool probe)
{
	struct pg *pg = &node->pg;
	struct sim_event *event;
	uint32_t number = 0;

	if (node->commits_fail)
		return false;
	/* Clients never take the connections that are kept for our own. */
	if (pg->run != PG_OPEN || pg->waiter_count + (probe ? 1 : 16) >
	    WAITERS_MAX)
		return false;
	if (!probe) {
		struct commit *commit;

		if (sim.commit_count == sim.commit_room)
			return false;
		commit = &sim.commits[sim.commit_count++];
		memset(commit, 0, sizeof(*commit));
		commit->node = node->index;
		commit->epoch = pg->epoch;
		commit->calm = sim.calm;
		commit->written_us = node->world.wall_us(&node->world);
		number = sim.commit_count;
		sim.counts.commits++;
	}
	pg->inserted = wal_append(pg->inserted,
	    wal_get(pg->inserted)->timeline, 120, number, pg->epoch);
	if (number > 0)
		sim.commits[number - 1].wal = pg->inserted;
	event = sim_plan(sim_delay(MS / 2, 20 * MS), commit_flushed, node,
	    LAYER_PG);
	event->a = pg->inserted;
	event->b = probe;
	event->c = number;
	return true;
}
