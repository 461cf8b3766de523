/*
 * sight.h - how the PostgreSQL of the other nodes looks from here.
 */
#ifndef FAILOVERD_SIGHT_H
#define FAILOVERD_SIGHT_H

#include "consensus/coordinator.h"
#include "core/reach.h"
#include "primary_watch.h"

struct sights {
	struct local *local;
	const struct coordinator *coordinator;
	const struct primary_watch *primary;
	struct reach_log *log;
	monotime_t looked;
	uint32_t asked_id;		/* 0 = nobody is asked now */
};

/* Every beat: looks at one of them when it is time, see reach.h. */
void	sight_beat(struct sights *watch);

#endif
