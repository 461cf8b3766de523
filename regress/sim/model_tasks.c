/*
 * model_tasks.c - simulates the agent's tasks and checks: configuration files,
 * starting PostgreSQL, the archive, and the contents of /proc.
 */
#include "model.h"

#include <stdio.h>
#include <string.h>

#include "lib/fail.h"
#include "model_archive.h"
#include "model_handover.h"
#include "model_lock.h"
#include "model_upgrade.h"
#include "snapshot.h"

#define RESTORE_EVERY (50 * MS)

static struct model_host hosts[NODES_MAX];

void
model_reset(void)
{
	memset(hosts, 0, sizeof(hosts));
	model_archive_reset();
	model_lock_timeline(0);
	model_upgrade_reset();
	snapshot_reset();
}

struct model_host *
model_host(const struct node *node)
{
	return &hosts[node->index];
}

bool
model_slips(uint32_t permille)
{
	return !sim.calm && !sim.options.quiet && sim_chance(permille);
}

static bool
has_guard(const struct node *node)
{
	return node->guard.run != GUARD_NONE && node->guard.run != GUARD_GONE;
}

int
model_check_stopped(const struct node *node, char *errmsg)
{
	if (node->pg.run != PG_OFF || has_guard(node))
		return fail(errmsg, "the data directory is in use");
	return 0;
}

struct file_verdict
model_examine(const struct node *node)
{
	if (node->lacks_disk)
		return (struct file_verdict){ .is_unreadable = true,
			.reason = "a tablespace is empty" };
	if (node->doubt.kind == DOUBT_NONE)
		return (struct file_verdict){ 0 };
	return (struct file_verdict){ .doubt = node->doubt,
		.reason = "its files were changed" };
}

void
model_forget_files(struct node *node)
{
	node->doubt = (struct report_doubt){ 0 };
	node->was_started_in_doubt = false;
}

/* ---- the archive ---- */

/*
 * Restores WAL from the archive, which holds everything that the last primary
 * wrote, even WAL that no standby received.  The model restores all of it at
 * once, whereas restore_command would fetch it file by file.
 */
static void
restore(struct sim_event *event)
{
	struct node *node = event->node;
	struct pg *pg = &node->pg;

	if (!model_host(node)->restores) {
		model_host(node)->restoring_life = 0;
		return;
	}
	sim_plan(RESTORE_EVERY, restore, node, LAYER_PG);
	if (sim.archive == 0 || !pg_is_parked(node) ||
	    pg->receiver == RECEIVER_STREAMING || pg->written == sim.archive ||
	    !wal_contains(sim.archive, pg->written))
		return;
	sim_say(node, "takes WAL from the archive, up to %llu",
	    (unsigned long long)wal_lsn(sim.archive));
	check_archived(node, sim.archive);
	pgstream_drop_receiver(node);
	pg->written = sim.archive;
	pg_take_flushed(node, sim.archive);
}

static void
begin_restoring(struct node *node)
{
	struct model_host *host = model_host(node);

	if (!host->restores || host->restoring_life == node->pg.life)
		return;
	host->restoring_life = node->pg.life;
	sim_plan(MS, restore, node, LAYER_PG);
}

/* ---- files ---- */

/* Returns the list as written, in which a former member has a dummy name. */
static struct ssn
as_written(const struct node *node, const struct files *files)
{
	struct ssn ssn = files->ssn;
	char name[NAME_MAX_LEN + 16];
	uint8_t i;

	for (i = 0; ssn.kind >= SSN_ANY && i < ssn.list.count; i++) {
		const struct node *named = node_seen_by(node,
		    ssn.list.names[i].member_id);

		snprintf(name, sizeof(name), "\"%s.%u\"",
		    named != NULL ? named->name : "",
		    ssn.list.names[i].incarnation);
		if (strstr(files->sync_text, name) == NULL)
			ssn.list.names[i].member_id = 0;
	}
	return ssn;
}

/*
 * Finds the list that matches the text in the files.  When the agent writes
 * back a list that it found in effect, it passes only the text, and the files
 * may have had another list by then.
 */
static struct ssn
list_of(struct node *node, const struct files *files)
{
	const struct ssn lists[] = { as_written(node, files),
		node->pg.session_ssn, node->pgdisk.ssn,
		model_host(node)->list_before, node->pgdisk.altered.list };
	char text[SYNC_TEXT_MAX];
	size_t i;

	for (i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
		model_sync_text(node, &lists[i], text, sizeof(text));
		if (strcmp(text, files->sync_text) == 0)
			return lists[i];
	}
	sim_fail("files", "n%u writes a list that nobody has made: %s",
	    node->index + 1, files->sync_text);
	return files->ssn;
}

void
model_write_files(struct node *node, const struct files *files)
{
	struct ssn ssn = list_of(node, files);

	if (!ssn_equal(&ssn, &node->pgdisk.ssn))
		model_host(node)->list_before = node->pgdisk.ssn;
	pg_write_files(node, files->host[0] != '\0' ? files->upstream_id : 0,
	    &ssn, files->self_incarnation);
	memcpy(model_host(node)->awaited_slots, files->sync_slots,
	    sizeof(files->sync_slots));
	model_host(node)->restores = files->restore_command[0] != '\0';
	model_archive_files(node, files);
	if (!files->hba_stands) {
		node->gate_marker = files->gated;
		node->hba_rescues = files->rescues;
		node->hba_without_members = files->addresses.count == 0;
	}
}

static int
reload(struct node *node, char *errmsg)
{
	if (node->pg.run == PG_OFF)
		return fail(errmsg, "PostgreSQL is not running");
	if (node->pgdisk.lacks_include)
		return fail(errmsg, "postgresql.conf lacks the include");
	node->pg.gated = node->gate_marker;
	node->pg.refuses_members = node->hba_without_members;
	pg_reload(node);
	begin_restoring(node);
	return 0;
}

static int
rewrite(struct node *node, struct files_work *work, char *errmsg)
{
	const struct files *files = &work->files;

	/*
	 * Under a seal, a standby uses a slot only to follow the next primary.
	 */
	if (files->new_timeline && files->upstream_id != 0 &&
	    files->slot[0] != '\0')
		check_joins(node, node_seen_by(node, files->upstream_id));
	node->pgdisk.lacks_include = false;
	model_write_files(node, files);
	return reload(node, errmsg);
}

static int
prepare_promotion(struct node *node, struct promotion_work *promotion,
    char *errmsg)
{
	model_write_files(node, &promotion->files);
	/* PostgreSQL would skip a timeline for which a history file exists. */
	if (promotion->expected != 0 &&
	    pg_has_history(&node->pgdisk, promotion->expected))
		return fail(errmsg, "timeline %u has a history already",
		    promotion->expected);
	promotion->is_ahead = !pg_plant_histories(node, promotion->expected);
	if (promotion->is_ahead)
		return fail(errmsg, "it follows a timeline without WAL");
	return reload(node, errmsg);
}

static int
go_back(struct node *node, struct go_back_work *back, char *errmsg)
{
	back->needs_restart = !node->pg.kept;
	return back->needs_restart ? 0 : reload(node, errmsg);
}

static int
read_history(const struct node *node, struct history_work *history,
    char *errmsg)
{
	if (!pg_has_history(&node->pgdisk, history->timeline))
		return fail(errmsg, "timeline %u has no history file",
		    history->timeline);
	history->begin.value = pg_begin_of(&node->pgdisk, history->timeline);
	return 0;
}

/* ---- starting PostgreSQL, and servers started by others ---- */

/*
 * The guard's page was filled when the task began; the lease may have expired.
 */
static int
start(struct node *node, struct start_work *work, char *errmsg)
{
	struct pg_disk *disk = &node->pgdisk;
	bool standby = work->files.standby;

	if (model_check_stopped(node, errmsg) != 0)
		return -1;
	if (!disk->exists)
		return fail(errmsg, "there is no data directory");
	if (model_upgrade(node)->lost_major == model_upgrade_major(node))
		return fail(errmsg, "the programs are missing");
	/* The version may change while a new host is being cloned. */
	if (node->agent->server.execute->order.job_id != 0 &&
	    node->clone_marker &&
	    model_upgrade(node)->has_new_programs != (disk->upgraded_in != 0))
		return fail(errmsg, "database files are incompatible");
	work->is_refused = node->doubt.kind != work->verdict.doubt.kind;
	work->verdict = model_examine(node);
	if (work->is_refused)
		return 0;
	node->was_started_in_doubt = node->doubt.kind != DOUBT_NONE;
	model_upgrade_check_start(node);
	if (model_slips(20))
		return fail(errmsg, "a file could not be written");
	work->blamed = work->suspected && disk->damaged;
	if (work->blamed)
		return 0;
	disk->standby_signal = standby;
	if (standby)
		pg_drop_dead_ends(disk, work->was_ahead);
	work_judge_gate(work, disk->ssn.kind != SSN_EMPTY,
	    lsn_is_known(work->gate_end.fork) &&
		(pg_has_history(disk, work->gate_timeline + 1) ||
		    wal_lsn(disk->flushed) > work->gate_end.fork.value));
	model_host(node)->portless_marker = work->portless;
	model_host(node)->has_slot_copy &= !work->drops_slots;
	work->taken_back = disk->altered.has_upstream || disk->altered.has_list;
	model_write_files(node, &work->files);
	if (node->is_outdated && (!standby || !node->gate_marker))
		sim_fail("files", "n%u serves outdated files", node->index + 1);
	guard_begin(node, work->page.armed != 0, work->page.epoch,
	    work->page.deadline_ns);
	node->pg.gated = node->gate_marker;
	node->pg.refuses_members = node->hba_without_members;
	node->pg.portless = work->portless;
	disk->backup_label = false;
	begin_restoring(node);
	return 0;
}

static int
find_stray(const struct node *node, struct stray_work *stray)
{
	stray->facts.at_work = node->pg.run != PG_OFF;
	stray->facts.guard_answers = stray->facts.at_work && has_guard(node);
	stray->facts.guard_absent = stray->facts.at_work && !has_guard(node);
	return 0;
}

/* ---- checks ---- */

static int
read_markers(const struct node *node, struct markers_look *found)
{
	found->clone = node->clone_marker;
	found->clone_half = found->clone && !model_host(node)->clone_whole;
	found->cloned = found->clone && !found->clone_half ? node->cloned : 0;
	found->rewind = node->rewind_marker;
	if (node->was_started_in_doubt)
		found->started = model_examine(node);
	found->restored = model_host(node)->restored;
	return 0;
}

static int
read_gate(const struct node *node, struct gate_look *found)
{
	found->closed = node->gate_marker;
	found->portless = model_host(node)->portless_marker;
	return 0;
}

static int
read_text(struct text_look *found, const char *text)
{
	snprintf(found->text, found->size, "%s", text);
	return 0;
}

static int
ask_postmaster(struct node *node, struct postmaster_look *ask)
{
	switch (ask->look.task.kind) {
	case TASK_END_RECEIVERS:
		ask->receivers = pgstream_terminate_receivers(node);
		break;
	case TASK_IS_UNSETTLED:
		ask->unsettled = node->pg.startup_reloads > 0;
		break;
	case TASK_HAS_ACTED:
		/* The simulated postmaster forwards signals at once. */
		ask->acted = true;
		break;
	default:
		/*
		 * Simulated processes have no titles, so the result is unknown.
		 */
		break;
	}
	return 0;
}

/* ---- running a task ---- */

int64_t
model_task_ns(struct node *node, const struct task *task)
{
	switch (task->kind) {
	case TASK_START:
		return sim_delay(20 * MS, 300 * MS);
	case TASK_READ_CONTROL:
		return sim_delay(2 * MS, 50 * MS) + node->control_slow;
	case TASK_PREPARE_PROMOTION:
		return sim_delay(3 * MS, 60 * MS);
	case TASK_TAKE:
		model_take_begins(node);
		return 200 * MS;
	case TASK_SAVE_WAL_MEMORY:
	case TASK_SAVE_MEMBER_HOSTS:
	case TASK_READ_WAL_TAIL:
	case TASK_FIND_UNARCHIVED:
		return 5 * MS;
	case TASK_READ_HISTORY:
	case TASK_FIND_STRAY:
		return sim_delay(MS, 60 * MS);
	case TASK_KILL_STRAY:
		return sim_delay(5 * MS, 100 * MS);
	case TASK_PLACE_STAGE:
	case TASK_FINISH_COPY:
		if (node->stage.exists)
			return sim_delay(20 * MS, SECOND);
		return sim_delay(2 * MS, 300 * MS);
	case TASK_END_CLONE:
		return sim_delay(2 * MS, 300 * MS);
	default:
		return sim_delay(2 * MS, 50 * MS);
	}
}

static int
carry_out(struct node *node, struct task *task)
{
	char *errmsg = task->errmsg;
	void *work = task;

	switch (task->kind) {
	case TASK_START:
		return node->lacks_disk ?
		    fail(errmsg, "a tablespace is empty") :
		    start(node, work, errmsg);
	case TASK_REWRITE:
		return rewrite(node, work, errmsg);
	case TASK_PREPARE_PROMOTION:
		return prepare_promotion(node, work, errmsg);
	case TASK_TRY_HBA:
		/* The simulator never edits the user's pg_hba.conf. */
		return 1;
	case TASK_RELOAD_AGAIN:
		node->pgdisk.lacks_include = false;
		return reload(node, errmsg);
	case TASK_KEEP_HBA:
	case TASK_RELOAD:
		return reload(node, errmsg);
	case TASK_READ_HISTORY:
		return read_history(node, work, errmsg);
	case TASK_FIND_UNARCHIVED:
		return model_archive_search(node, work);
	case TASK_FIND_REPLAY_END:
	case TASK_SIGNAL_PROMOTION:
		return model_lock_task(node, task);
	case TASK_GO_BACK:
		return go_back(node, work, errmsg);
	case TASK_FIND_STRAY:
		return find_stray(node, work);
	case TASK_KILL_STRAY:
		pg_kill(node);
		return 0;
	case TASK_ADD_CHECKSUMS:
		if (((struct checksum_work *)work)->progress->must_stop)
			return fail(errmsg, "the work was interrupted");
		node->checksums = CHECKSUMS_ON;
		return 0;
	case TASK_ACCEPT_FILES:
		if (node->is_outdated)
			sim_fail("files", "n%u goes on with outdated files",
			    node->index + 1);
		model_forget_files(node);
		return 0;
	case TASK_READ_MARKERS:
		return read_markers(node, work);
	case TASK_READ_GATE:
		return read_gate(node, work);
	case TASK_READ_PASSWORD:
		return read_text(work, MODEL_PASSWORD);
	case TASK_READ_CLONE_ARGS:
		return read_text(work, "");
	case TASK_END_RECEIVERS:
	case TASK_IS_UNSETTLED:
	case TASK_HAS_ACTED:
	case TASK_FIND_COMMANDS:
	case TASK_WAKE_REPLAY:
	case TASK_WAKE_ALL:
	case TASK_END_READERS:
	case TASK_READ_REPLAYED:
		return ask_postmaster(node, work);
	case TASK_READ_HANDOVER:
	case TASK_FIND_POSTMASTER:
	case TASK_TAKE:
	case TASK_KEEP_TAKEN:
	case TASK_GIVE_BACK:
		return model_handover_task(node, task);
	case TASK_READ_UPGRADE:
		*((struct upgrade_look *)work)->marker =
		    model_upgrade(node)->marker;
		return 0;
	case TASK_LOCATE:
		node->agent->server.pg.major = model_upgrade_major(node);
		return 0;
	case TASK_RESTORE_HBA:
	case TASK_READ_NEEDS:
	case TASK_EXAMINE_STALL:
	case TASK_MAKE_VERIFIER:
		/* The results of these tasks are used only as text. */
		return 0;
	default:
		return model_copy_task(node, task);
	}
}

int
model_task(struct node *node, struct task *task)
{
	task->result = carry_out(node, task);
	return task->result;
}
