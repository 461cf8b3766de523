/*
 * era.c - the times to which the backups and the WAL of a repository lead.
 *
 * Must never offer a time beyond the last commit that it has seen, unless the
 * database is known to have ended there.
 */
#include <stdlib.h>

#include "../wal/wal_scan.h"
#include "core/mutant.h"

static bool
has_history(const struct catalog *catalog, uint32_t timeline)
{
	size_t i;

	for (i = 0; i < catalog->stock.count; i++)
		if (wal_range_has(catalog->stock.ranges[i], wal_history(timeline)))
			return true;
	return false;
}

int
era_read(struct era *era, uint32_t timeline)
{
	struct catalog *catalog = era->catalog;
	char name[WAL_NAME_MAX], *text = NULL;

	if (has_history(catalog, timeline)) {
		text = engine_read(&catalog->engine, catalog->directory, wal_name(
		    wal_history(timeline), catalog->stock.segment_bytes, name));
		if (text == NULL)
			return -1;
	}
	era->timeline = timeline;
	lineage_read(text != NULL ? text : "", timeline, &era->lineage);
	free(text);
	return 1;
}

int
era_first(struct catalog *catalog, struct era *era)
{
	era->catalog = catalog;
	era->end = (struct lineage_turn){ 0 };
	return catalog->newest == 0 ? 0 : era_read(era, catalog->newest);
}

int
era_before(struct era *era)
{
	era->end = era->lineage.turn;
	return era->end.at_us == 0 || era->end.left >= era->timeline ? 0 :
	    era_read(era, era->end.left);
}

static lsn_t
reach_of(const struct era *era, const struct backup *backup)
{
	return lineage_reach(&era->lineage, &era->catalog->stock, backup->start);
}

bool
era_can_use(const struct era *era, const struct backup *backup)
{
	return (lineage_has(&era->lineage, backup->timeline, backup->stop) ||
	    RULE_OFF("backup-of-line")) &&
	    reach_of(era, backup).value >= backup->stop.value;
}

bool
era_next_stretch(const struct era *era, struct stretch *stretch)
{
	const struct backup *all = era->catalog->backups;
	size_t i = stretch->first != NULL ? (size_t)(stretch->first - all) :
	    era->catalog->count;

	*stretch = (struct stretch){ 0 };
	while (i-- > 0) {
		if (!era_can_use(era, &all[i]))
			continue;
		if (stretch->first != NULL &&
		    reach_of(era, &all[i]).value != stretch->reach.value)
			break;
		stretch->first = &all[i];
		stretch->reach = reach_of(era, &all[i]);
	}
	return stretch->first != NULL;
}

bool
era_ends_in_gap(const struct era *era, const struct stretch *stretch,
    char name[WAL_NAME_MAX])
{
	const struct wal_stock *stock = &era->catalog->stock;

	if (stretch->reach.value >= lineage_end(&era->lineage, stock).value ||
	    RULE_OFF("backup-names-gap"))
		return false;
	wal_name(lineage_file(&era->lineage, stretch->reach, stock->segment_bytes),
	    stock->segment_bytes, name);
	return true;
}

int
era_measure(const struct era *era, struct stretch *stretch)
{
	const struct wal_stock *stock = &era->catalog->stock;
	const int64_t begin_us = era->lineage.turn.at_us;
	const struct wal_span span = { era, stretch->first->stop,
		stretch->reach, stretch->reach };

	if (wal_find_last(&span, &stretch->last) < 0)
		return -1;
	stretch->from_us = stretch->first->ready_us > begin_us ?
	    stretch->first->ready_us : begin_us;
	stretch->to_us = stretch->last.at_us > stretch->from_us ?
	    stretch->last.at_us : stretch->from_us;
	if (lsn_is_known(era->end.left_end) && stretch->reach.value >=
	    wal_segment_begin(era->end.left_end, stock->segment_bytes).value &&
	    era->end.at_us > stretch->to_us)
		stretch->to_us = era->end.at_us;
	/* All of it lies before the restore with which the era began. */
	else if (stretch->to_us == begin_us)
		stretch->to_us = 0;
	return 0;
}
