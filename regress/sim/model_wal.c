/*
 * model_wal.c - simulates the tasks of wal_check.h.
 *
 * A record's number in the simulator's tree of all WAL serves as its CRC.
 */
#include "model.h"

#include <string.h>

#include "../../src/execute/fence/server_tasks.h"
#include "model_upgrade.h"

static struct wal_tail
tail_of(const struct pg_disk *disk, uint32_t record)
{
	const uint32_t timeline = wal_get(record)->timeline;

	return (struct wal_tail){ timeline, { pg_begin_of(disk, timeline) },
		{ wal_lsn(record) }, record };
}

static void
read_tail(const struct node *node, struct wal_tail_work *work)
{
	const struct pg_disk *disk = &node->pgdisk;

	if (!disk->exists || disk->broken)
		return;
	/* postgres_find_wal_tail() skips the files of another database system. */
	if (work->system_identifier != model_upgrade_identifier(disk))
		return;
	work->tail = tail_of(disk, disk->flushed);
	if (work->wanted.timeline != 0)
		work->found = tail_of(disk,
		    wal_at(disk->flushed, work->wanted.end.value));
}

void
model_wal_task(struct node *node, struct task *task)
{
	struct wal_memory_work *file = (struct wal_memory_work *)task;

	if (task->kind == TASK_READ_WAL_TAIL)
		read_tail(node, (struct wal_tail_work *)task);
	else if (task->kind == TASK_LOAD_WAL_MEMORY)
		memcpy(file->text, node->wal_position, sizeof(file->text));
	else if (!node->disk_full)
		memcpy(node->wal_position, file->text, sizeof(file->text));
}
