/*
 * tuning.h - memory and checkpoint settings that fit the smallest data node.
 */
#ifndef FAILOVERD_TUNING_H
#define FAILOVERD_TUNING_H

#include <jansson.h>

struct postgres;

/*
 * Describes this node.  The caller owns the result.  [worker]
 *   "memory_mb", "limit_mb"	of the host and of the cgroup
 *   "shm_mb", "disk_mb"	of /dev/shm and of the WAL's disk; 0 if unknown
 *   "boot_id"			the same for nodes that share a host's memory
 *   "set"			{name: value} that the user has set
 *   "segment_mb", "connections", "major", "huge_pages"
 */
json_t *tuning_facts(const struct postgres *pg);

/* Returns true while shared_buffers is as initdb left it.  [worker] */
bool tuning_is_missing(const struct postgres *pg);

/*
 * Takes {node: tuning_facts()}, and returns [{"name", "value", "reason",
 * "kept"}], which the caller owns.  "kept" is absent, or says why the value must
 * not be applied.
 */
json_t *tuning_propose(json_t *nodes);

#endif
