/*
 * store_model.c - simulates the disk of an agent's state files, which can be
 * slow, full, wiped or reverted.
 *
 * A write is durable only when it has completed.  A write interrupted by a
 * crash may or may not have reached the disk.
 */
#include "sim.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "lib/fail.h"

static void
put(struct disk_image *image, const struct store_identity *identity,
    uint64_t generation, const void *body, size_t len)
{
	if (len > image->room) {
		free(image->bytes);
		image->room = 2 * len;
		image->bytes = malloc(image->room);
		if (image->bytes == NULL)
			abort();
	}
	if (len > 0)
		memcpy(image->bytes, body, len);
	image->len = len;
	image->identity = *identity;
	image->generation = generation;
}

void
store_model_save(struct node *node, const struct store_save_task *write)
{
	put(&node->disk, &write->identity, write->generation, write->body,
	    write->len);
	node->store_lost = false;
}

/* ---- background writes ---- */

static void
written(struct sim_event *event)
{
	struct node *node = event->node;
	struct store_save_task *write = event->subject;

	node->writing = NULL;
	if (event->a != 0) {
		write->task.result = fail(write->task.errmsg,
		    "its disk refuses a write");
	} else {
		write->task.result = 0;
		store_model_save(node, write);
		check_entries(node);
	}
	write->task.done(&write->task);
}

void
store_model_begin(struct node *node, struct store_save_task *write)
{
	bool fickle = !sim.options.quiet && !sim.calm;
	int64_t takes = sim_delay(MS, 30 * MS);

	assert(node->writing == NULL);
	if (node->original == NULL)
		check_changed(node);
	if (fickle && sim_chance(2))
		takes = sim_between(SECOND / 2, 2 * SECOND);
	if (node->disk_slow > takes)
		takes = node->disk_slow;
	node->writing = sim_plan(takes, written, node, LAYER_AGENT);
	node->writing->subject = write;
	node->writing->a = node->disk_full || (fickle && sim_chance(1));
}

void
store_model_cut_short(struct node *node)
{
	if (node->writing == NULL)
		return;
	/* The rename may have happened. */
	if (sim_chance(500))
		store_model_save(node, node->writing->subject);
	sim_cancel(node->writing);
	node->writing = NULL;
}

/* ---- synchronous tasks ---- */

static int
load(const struct node *node, struct store_load_task *read)
{
	const struct disk_image *disk = &node->disk;

	read->generation = disk->generation;
	if (disk->identity.generation != 0) {
		read->found = STORE_WHOLE;
		read->identity = disk->identity;
		read->len = disk->len;
		memcpy(read->body, disk->bytes, disk->len);
	} else if (node->store_lost) {
		read->found = STORE_DAMAGED;
		(void)fail(read->task.errmsg, "its store is damaged");
	} else {
		read->found = STORE_EMPTY;
	}
	return 0;
}

static int
keep_hosts(struct node *node, struct member_hosts_work *file)
{
	if (file->task.kind == TASK_LOAD_MEMBER_HOSTS)
		memcpy(file->text, node->member_hosts, sizeof(file->text));
	else if (!node->disk_full)
		memcpy(node->member_hosts, file->text, sizeof(file->text));
	return 0;
}

int
store_model_perform(struct node *node, struct task *task)
{
	if (task->kind >= TASK_LOAD_MEMBER_HOSTS)
		return keep_hosts(node, (struct member_hosts_work *)task);
	if (task->kind == TASK_LOAD_STORE)
		return load(node, (struct store_load_task *)task);
	assert(node->writing == NULL);
	if (node->disk_full)
		return fail(task->errmsg, "its disk refuses a write");
	store_model_save(node, (struct store_save_task *)task);
	node->store_lost = task->kind == TASK_DISCARD_STORE;
	return 0;
}

/* ---- disk faults ---- */

void
store_model_wipe(struct node *node, bool noticed)
{
	assert(!node->agent_up);
	memset(&node->disk.identity, 0, sizeof(node->disk.identity));
	node->disk.generation = 0;
	node->store_lost = noticed;
}

static void
copy(struct disk_image *to, const struct disk_image *from)
{
	put(to, &from->identity, from->generation, from->bytes, from->len);
}

void
store_model_back_up(struct node *node)
{
	copy(&node->backup, &node->disk);
}

void
store_model_roll_back(struct node *node)
{
	assert(!node->agent_up &&
	    node->backup.identity.member_id == node->disk.identity.member_id);
	sim_say(node, "its store goes back from write %llu to %llu",
	    (unsigned long long)node->disk.generation,
	    (unsigned long long)node->backup.generation);
	node->set_back_at = sim.now;
	node->forgotten = node->disk.identity.promise;
	copy(&node->disk, &node->backup);
}
