/*
 * work_look.c - the quick checks of small files and of the postmaster.
 *
 * They run in the main loop, so nothing here may wait for PostgreSQL.
 */
#include <stdlib.h>
#include <string.h>

#include "execute/work.h"
#include "execute/work_handover.h"
#include "execute/work_upgrade.h"
#include "lib/fail.h"
#include "lib/marker.h"
#include "net/password.h"

static int
read_markers(const struct postgres *pg, struct markers_look *found,
    char *errmsg)
{
	int clone = marker_exists(pg->state_dir, MARKER_CLONE, errmsg);
	int rewind = clone < 0 ?
	    -1 :
	    marker_exists(pg->state_dir, MARKER_REWIND, errmsg);
	int adopt = rewind < 0 ?
	    -1 :
	    marker_exists(pg->state_dir, MARKER_ADOPT, errmsg);
	size_t len = strlen(CLONE_WHOLE);
	char text[64] = "";

	if (adopt < 0 ||
	    file_record_read_doubt(pg, &found->started, errmsg) != 0 ||
	    marker_read(pg->state_dir, MARKER_RESTORED, text, sizeof(text),
		errmsg) < 0)
		return -1;
	found->restored = (uint32_t)strtoul(text, NULL, 10);
	found->clone = found->clone_half = clone == 1;
	found->rewind = rewind == 1;
	found->adopt = adopt == 1;
	if (!found->clone)
		return 0;
	if (marker_read(pg->state_dir, MARKER_CLONE, text, sizeof(text),
		errmsg) != 0)
		return -1;
	if (strncmp(text, CLONE_WHOLE, len) == 0) {
		found->clone_half = false;
		found->cloned = (uint32_t)strtoul(text + len, NULL, 10);
	}
	return 0;
}

static int
read_gate(const struct postgres *pg, struct gate_look *found, char *errmsg)
{
	int closed = marker_exists(pg->state_dir, MARKER_GATE, errmsg);
	int portless = marker_exists(pg->state_dir, MARKER_PORTLESS, errmsg);

	found->closed = closed != 0;
	found->portless = portless == 1;
	return closed < 0 || portless < 0 ? -1 : 0;
}

static int
read_handover(const struct postgres *pg, struct handover_look *found,
    char *errmsg)
{
	int watched = marker_exists(pg->state_dir, MARKER_WATCHED, errmsg);
	int moving = marker_exists(pg->state_dir, MARKER_MOVING, errmsg);

	found->watched = watched == 1;
	found->moving = moving == 1;
	return watched < 0 || moving < 0 ? -1 : 0;
}

static int
ask_postmaster(const struct postgres *pg, struct postmaster_look *ask,
    char *errmsg)
{
	pid_t pid = ask->pid;

	switch (ask->look.task.kind) {
	case TASK_RELOAD:
		if (postgres_check_include(pg, errmsg) != 0)
			return -1;
		return postgres_reload_pid(pid, errmsg);
	case TASK_END_RECEIVERS:
		ask->receivers = postgres_terminate_walreceivers(pid, errmsg);
		return ask->receivers < 0 ? -1 : 0;
	case TASK_IS_UNSETTLED:
		ask->unsettled = postgres_is_unsettled(pid) != 0 ||
		    (ask->restoring_counts &&
			postgres_is_restoring(pid) != 0) ||
		    (ask->replaying_counts && postgres_is_replaying(pid));
		return 0;
	case TASK_HAS_ACTED:
		ask->acted = postgres_has_acted(pid, ask->since);
		return 0;
	case TASK_FIND_COMMANDS:
		ask->startup_waits = postgres_is_restoring(pid) > 0;
		ask->archiver_waits = postgres_is_archiving(pid);
		return 0;
	case TASK_WAKE_REPLAY:
		postgres_wake_replay(pid);
		return 0;
	case TASK_WAKE_ALL:
		postgres_wake_all(pid);
		return 0;
	case TASK_END_READERS:
		ask->readers = postgres_end_readers(pid);
		return 0;
	case TASK_READ_REPLAYED:
		ask->replayed = postgres_replayed_file(pid, ask->segment_bytes);
		return 0;
	default:
		return fail(errmsg, "unexpected kind of synchronous task: %d",
		    (int)ask->look.task.kind);
	}
}

static int
read_text(struct text_look *found, char *errmsg)
{
	if (found->look.task.kind == TASK_READ_PASSWORD)
		return password_read(found->look.conf, found->text, found->size,
		    errmsg);
	if (marker_read(found->look.pg->state_dir, MARKER_ARGS, found->text,
		found->size, errmsg) != 0)
		return -1;
	return 0;
}

int
work_look(struct task *task)
{
	const struct work_look *look = (struct work_look *)task;
	void *found = task;

	switch (task->kind) {
	case TASK_LOCATE:
		return postgres_locate(look->pg, look->conf, task->errmsg);
	case TASK_READ_MARKERS:
		return read_markers(look->pg, found, task->errmsg);
	case TASK_READ_GATE:
		return read_gate(look->pg, found, task->errmsg);
	case TASK_READ_HANDOVER:
		return read_handover(look->pg, found, task->errmsg);
	case TASK_READ_UPGRADE:
		return work_read_upgrade(look->pg, found, task->errmsg);
	case TASK_READ_PASSWORD:
	case TASK_READ_CLONE_ARGS:
		return read_text(found, task->errmsg);
	default:
		return ask_postmaster(look->pg, found, task->errmsg);
	}
}
