/*
 * model_copy.c - simulates clone and rewind: the child processes that fetch
 * data, and the tasks before and after them.
 *
 * A data directory is broken from its first overwritten byte until the last
 * task has completed.  Data fetched into node->stage do not affect the data
 * directory until all of them have arrived.
 */
#include <stdio.h>
#include <string.h>

#include "lib/fail.h"
#include "model.h"
#include "model_archive.h"
#include "model_copy.h"
#include "model_restore.h"
#include "model_upgrade.h"
#include "site.h"

#define NO_SOURCE    "connection to server failed"
#define BROKE_OFF    "server closed the connection unexpectedly"
#define LISTEN_EVERY (100 * MS)

static bool
is_readable(const struct node *source, const struct node *node)
{
	return source != NULL && source->pg.run == PG_OPEN &&
	    pg_answers(source) && !net_is_cut(source, node) &&
	    !net_is_cut(node, source);
}

/*
 * Returns true if nothing arrives from the source, not even a connection reset.
 */
static bool
is_silent(const struct node *source, const struct node *node)
{
	return !source->host_up || source->host_frozen > sim.now ||
	    source->pg.hung_until > sim.now || net_is_cut(source, node) ||
	    net_is_cut(node, source);
}

static void
place_stage(struct node *node)
{
	node->pgdisk = node->stage;
	node->stage.exists = false;
	node->is_outdated &= !model_host(node)->child.compares;
	model_forget_files(node);
	node->rewound_at = sim.now;
	model_archive_replaced(node);
}

/* ---- tasks ---- */

static int
prepare_clone(struct node *node, struct clone_work *clone, char *errmsg)
{
	struct pg_disk *disk = &node->pgdisk;
	bool has_own;

	if (clone->checks_programs &&
	    model_upgrade_major(node) != clone->major) {
		clone->wrong_major = model_upgrade_major(node);
		return fail(errmsg, "the programs are of another version");
	}
	if (clone->source_id != 0 &&
	    !is_readable(node_seen_by(node, clone->source_id), node))
		return fail(errmsg, NO_SOURCE);
	if (model_check_stopped(node, errmsg) != 0)
		return -1;
	model_archive_keep(node, &clone->keep);
	if (node->stage.exists)
		place_stage(node);
	has_own = disk->exists && !node->clone_marker;
	if (has_own && !clone->again && !clone->replace)
		return fail(errmsg, "the data directory is not empty");
	check_copied_over(node);
	check_site_discards(node);
	if (has_own && clone->again && !clone->aside && !clone->send_all) {
		clone->delta = true;
		memcpy(clone->like, clone->work.pg.data_dir,
		    sizeof(clone->like));
		node->rewind_marker = true;
		return 0;
	}
	if (has_own)
		sim_say(node, "sets an older data directory aside");
	/* The other copies may have been destroyed since the order was given. */
	if (!clone->aside || sim.counts.lost_disks == 0)
		check_overwritten(node);
	node->clone_marker = true;
	node->rewind_marker = model_host(node)->clone_whole = false;
	node->is_outdated = false;
	model_forget_files(node);
	pg_no_data(disk);
	disk->exists = disk->broken = true;
	node->rewound_at = sim.now;
	return 0;
}

static int
finish_copy(struct node *node, const struct finish_work *finish)
{
	if (node->stage.exists)
		place_stage(node);
	node->pgdisk.standby_signal = true;
	model_write_files(node, &finish->files);
	node->rewind_marker = false;
	if (!finish->cloned)
		return 0;
	node->pgdisk.broken = false;
	node->damage = DAMAGE_NONE;
	model_copy_pages(node);
	node->clone_marker = model_host(node)->clone_whole = true;
	node->cloned = finish->incarnation;
	return 0;
}

static int
end_clone(struct node *node, const struct end_work *end, char *errmsg)
{
	if (!end->keep) {
		if (!node->clone_marker)
			return fail(errmsg, "there is no marker of a copy");
		if (model_check_stopped(node, errmsg) != 0)
			return -1;
		pg_no_data(&node->pgdisk);
		sim_say(node, "removes its copy");
	}
	node->clone_marker = false;
	return 0;
}

static int
prepare_rewind(struct node *node, struct rewind_work *rewind, char *errmsg)
{
	const struct node *source = node_seen_by(node, rewind->source_id);

	rewind->unasked = !is_readable(source, node);
	if (rewind->unasked)
		return fail(errmsg, NO_SOURCE);
	rewind->early = source->pgdisk.timeline != rewind->timeline;
	if (rewind->early)
		return 0;
	rewind->verdict = model_examine(node);
	check_site_discards(node);
	model_archive_keep(node, &rewind->keep);
	node->rewind_marker = true;
	return 0;
}

static int
find_late_commits(const struct node *node, struct late_work *late)
{
	const struct wal_record *record = wal_get(node->pgdisk.flushed);

	late->found.newest_timeline = record->timeline;
	late->found.newest_begin.value = pg_begin_of(&node->pgdisk,
	    record->timeline);
	late->found.is_complete = !model_host(node)->wal_recycled;
	for (; late->found.is_complete && lsn_is_known(late->search.from) &&
	     record->timeline >= late->search.timeline &&
	     record->lsn > late->search.from.value && record->depth > 1;
	     record = wal_get(record->parent))
		late->found.commits += record->commit != 0 &&
		    (late->search.after_us == 0 ||
			sim.commits[record->commit - 1].written_us >
			    late->search.after_us);
	return 0;
}

static int
judge_stage(struct node *node, struct stage_work *stage, char *errmsg)
{
	if (!node->rewind_marker)
		return fail(errmsg, "there is no marker of a rewind");
	stage->whole = node->stage.exists;
	if (stage->whole)
		place_stage(node);
	else if (node->pgdisk.broken)
		stage->changed = true;
	else
		node->rewind_marker = false;
	return 0;
}

int
model_copy_task(struct node *node, struct task *task)
{
	void *work = task;

	switch (task->kind) {
	case TASK_PREPARE_CLONE:
		return prepare_clone(node, work, task->errmsg);
	case TASK_FINISH_COPY:
		return finish_copy(node, work);
	case TASK_END_CLONE:
		return end_clone(node, work, task->errmsg);
	case TASK_FIND_LATE_COMMITS:
		return find_late_commits(node, work);
	case TASK_PREPARE_REWIND:
		return prepare_rewind(node, work, task->errmsg);
	case TASK_PLACE_STAGE:
		return judge_stage(node, work, task->errmsg);
	case TASK_TAKE_RESTORED:
		return model_restore_take(node, work, task->errmsg);
	default:
		sim_fail("model", "n%u: task %d is not modelled",
		    node->index + 1, (int)task->kind);
		return -1;
	}
}

/* ---- children ---- */

static void
plan(struct node *node, int64_t in, void (*run)(struct sim_event *))
{
	sim_plan(in, run, node, LAYER_AGENT)->a =
	    model_host(node)->child.number;
}

/* Returns the event's child process, or NULL if the child has been stopped. */
static struct model_child *
child_of(const struct sim_event *event)
{
	struct model_child *child = &model_host(event->node)->child;

	return child->number == event->a ? child : NULL;
}

/* Reports a child's exit to the agent.  error is NULL on success. */
static void
end_child(struct model_child *child, int exit_status, const char *error)
{
	struct child_result result = { .ok = error == NULL,
		.exit_status = exit_status };

	if (error != NULL)
		snprintf(result.error, sizeof(result.error), "%s", error);
	child->number = 0;
	child->spawn.done(child->spawn.arg, &result);
}

/* Copies the source's data, including its WAL up to the current end. */
static void
take_from(struct pg_disk *disk, const struct pg_disk *source)
{
	disk->flushed = disk->min_recovery = source->flushed;
	disk->timeline = source->timeline;
	disk->upgraded_in = source->upgraded_in;
	disk->min_recovery_timeline = wal_get(disk->flushed)->timeline;
	disk->history_count = source->history_count;
	memcpy(disk->histories, source->histories, sizeof(disk->histories));
	disk->exists = disk->standby_signal = disk->backup_label = true;
	disk->broken = disk->shut_down = false;
	disk->shutdown_lsn = 0;
	disk->crashed = 0;
}

static const struct node *prolonged;

void
model_copy_prolong(const struct node *node)
{
	prolonged = node;
}

static void
fetched(struct sim_event *event)
{
	struct model_child *child = child_of(event);
	struct node *node = event->node;
	struct pg_disk *disk = &node->stage;
	bool rewinds;

	if (child == NULL)
		return;
	if (is_silent(child->source, node)) {
		plan(node, LISTEN_EVERY, fetched);
		return;
	}
	rewinds = child->spawn.kind == SPAWN_REWIND;
	if (!is_readable(child->source, node) ||
	    child->source->pg.life != child->source_life ||
	    (!rewinds &&
		(model_host(node)->copies_break || model_slips(150)))) {
		end_child(child, 1, BROKE_OFF);
		return;
	}
	if (!rewinds && node == prolonged) {
		char line[60];

		snprintf(line, sizeof(line),
		    "%lld/1000000 kB (0%%), 0/1 "
		    "tablespace",
		    (long long)(sim.now / SECOND));
		plan(node, SECOND, fetched);
		child->spawn.line(child->spawn.arg, line, true);
		return;
	}
	if (!rewinds && !child->spawn.staged) {
		disk = &node->pgdisk;
		node->rewound_at = sim.now;
	}
	if (rewinds)
		*disk = node->pgdisk;
	else
		memset(disk, 0, sizeof(*disk));
	take_from(disk, &child->source->pgdisk);
	/* A rewind leaves a stopped standby, unless it has compared all files. */
	disk->shut_down = rewinds && disk->flushed % 4 != 0;
	if (disk == &node->pgdisk)
		model_archive_replaced(node);
	node->pgdisk.broken = true;
	sim_say(node, "has fetched all from n%u", child->source->index + 1);
	end_child(child, 0, NULL);
}

static void
connected(struct sim_event *event)
{
	struct model_child *child = child_of(event);
	struct node *node = event->node;
	const struct spawn *spawn;

	if (child == NULL)
		return;
	spawn = &child->spawn;
	if (!is_readable(child->source, node)) {
		end_child(child, 1, NO_SOURCE);
		return;
	}
	child->source_life = child->source->pg.life;
	if (spawn->kind != SPAWN_REWIND) {
		plan(node, sim_delay(300 * MS, 4 * SECOND), fetched);
		spawn->line(spawn->arg, "1/1000 kB (0%), 0/1 tablespace", true);
		return;
	}
	if (!spawn->staged || node->rewinds_in_place) {
		node->pgdisk.broken = true;
		check_overwritten(node);
	}
	plan(node, sim_delay(400 * MS, 4 * SECOND), fetched);
	spawn->line(spawn->arg, "failover-copy: fetching data from the source",
	    true);
}

static void
verified(struct sim_event *event)
{
	struct model_child *child = child_of(event);

	if (child != NULL)
		end_child(child, 0, NULL);
}

static void
stopped(struct sim_event *event)
{
	struct model_child *child = child_of(event);

	if (child != NULL)
		end_child(child, -1, "it was ended by a signal");
}

struct child *
model_spawn(struct node *node, const struct spawn *spawn, char *errmsg)
{
	struct model_host *host = model_host(node);

	if (spawn->kind == SPAWN_PUSH)
		return model_archive_spawn(node, spawn);
	if (spawn->kind == SPAWN_UPGRADE)
		return model_upgrade_spawn(node, spawn);
	if (spawn->kind == SPAWN_BACKUP || spawn->kind == SPAWN_RESTORE) {
		(void)fail(errmsg, "the model has no backups");
		return NULL;
	}
	host->child.number = ++host->numbers;
	host->child.spawn = *spawn;
	host->child.compares = spawn->kind != SPAWN_REWIND ||
	    spawn->copy->compares;
	host->child.source = node_seen_by(node, spawn->source_id);
	plan(node, sim_delay(2 * MS, 50 * MS),
	    spawn->kind == SPAWN_VERIFY ? verified : connected);
	return (struct child *)&host->child;
}

void
model_stop(struct node *node, struct child *child, bool forget)
{
	struct model_child *own = (struct model_child *)child;

	if (model_archive_stop(node, child) ||
	    model_upgrade_stop(node, child, forget))
		return;
	own->number = forget ? 0 : ++model_host(node)->numbers;
	if (!forget)
		plan(node, sim_delay(MS, 50 * MS), stopped);
}
