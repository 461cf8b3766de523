/*
 * model_pages.c - lost pages, which only a comparison of the nodes finds.
 *
 * Every node has a list of its pages.  One that compares has done so with every
 * list, and a clone brings what the primary has lost.
 */
#include "model.h"
#include "scenario.h"

#define LISTED_US 1

void
model_report_pages(const struct node *node, struct report *report)
{
	struct report_comparison *part = &report->more.comparison;
	struct report_integrity *integrity = &report->more.integrity;
	uint8_t lost = 0;

	for (uint32_t i = 0; i < sim.node_count; i++)
		lost |= sim.nodes[i]->lost_pages;
	if (lost == 0 || node->has_corrupt_pages)
		return;
	integrity->pages = PAGES_SOUND;
	integrity->found_us = integrity->verified_us = INT64_MAX;
	part->list_us = LISTED_US;
	part->is_disputed = part->may_be_right = node->disputes_pages;
	for (uint32_t i = 0; i < sim.node_count && node->compares_pages; i++) {
		const struct node *other = sim.nodes[i];
		const bool has_better = (node->lost_pages &
					    ~other->lost_pages) != 0;

		if (other != node)
			part->peers[part->count++] = (struct peer_pages){
				other->id, has_better, LISTED_US
			};
		if (has_better)
			integrity->pages = PAGES_CORRUPT;
	}
}

void
model_copy_pages(struct node *node)
{
	if (node->lost_pages != 0)
		node->lost_pages = primary()->lost_pages;
}
