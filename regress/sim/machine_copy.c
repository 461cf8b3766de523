/*
 * machine_copy.c - the fault "a machine is copied".
 */
#include "machine_copy.h"

#include <stdio.h>
#include <string.h>

#define COPY_INDEX (NODES_MAX - 1)

struct node *
machine_copy(void)
{
	return sim.node_count <= COPY_INDEX ? sim.nodes[COPY_INDEX] : NULL;
}

void
machine_copy_switch_off(void)
{
	if (machine_copy() != NULL)
		node_crash_host(machine_copy());
}

struct node *
machine_copy_boot(struct node *original)
{
	const struct disk_image *disk = &original->disk;
	const struct store_save_task store = { .identity = disk->identity,
		.generation = disk->generation,
		.body = disk->bytes,
		.len = disk->len };
	struct node *copy;

	if (sim.node_count > COPY_INDEX || disk->identity.member_id == 0)
		return NULL;
	machine_copy_switch_off();
	if (machine_copy() == NULL)
		sim.nodes[COPY_INDEX] = cluster_new_node(COPY_INDEX, true);
	copy = machine_copy();
	copy->original = original;
	copy->installed = copy->data_disk_hangs = true;
	copy->has_data = original->has_data;
	copy->level = original->level;
	copy->pgdisk = original->pgdisk;
	memcpy(copy->name, original->name, sizeof(copy->name));
	memcpy(copy->site, original->site, sizeof(copy->site));
	memcpy(copy->key_hash, original->key_hash, sizeof(copy->key_hash));
	memcpy(copy->advertise, original->advertise, sizeof(copy->advertise));
	memcpy(copy->wal_position, original->wal_position,
	    sizeof(copy->wal_position));
	memcpy(copy->member_hosts, original->member_hosts,
	    sizeof(copy->member_hosts));
	store_model_save(copy, &store);
	sim_say(copy, "is a copy of %s", original->name);
	node_boot_host(copy);
	return copy;
}

bool
machine_copy_is_hidden(const struct node *node, const struct node *caller,
    const struct peer_hello *hello)
{
	/* The hello of an earlier copy may still be on its way. */
	return caller->original != NULL &&
	    (strcmp(hello->node, caller->name) != 0 ||
		state_member_named(node->state, hello->node) == NULL ||
		member_hosts_find(&node->agent->links.callers.hosts, hello) ==
		    NULL);
}
