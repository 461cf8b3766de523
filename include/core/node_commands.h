/*
 * node_commands.h - the rules by which commands about one node are accepted.
 *
 * Each command and each hint that names it call the same function here.  A judge
 * returns true if the command may go on to the forecast, and otherwise gives the
 * reason and a hint in the verdict.  Pure.
 */
#ifndef FAILOVERD_NODE_COMMANDS_H
#define FAILOVERD_NODE_COMMANDS_H

#include "core/database_commands.h"

/* For a standby that reports.  Only "reclone" discards WAL that is being kept. */
bool node_judge_clone(const struct decide_input *in,
    const struct member *member, bool may_discard,
    struct database_verdict *verdict);
bool node_judge_source(const struct decide_input *in, uint32_t source_id,
    struct database_verdict *verdict);
bool node_judge_restart(const struct decide_input *in,
    const struct member *member, struct database_verdict *verdict);
/* Judges the node that a switchover or a failover names. */
bool node_judge_named(const struct decide_input *in,
    const struct member *member, struct database_verdict *verdict);
/* Refuses a new primary whose collation versions would damage indexes. */
bool node_judge_collation(const struct decide_input *in,
    const struct member *member, struct database_verdict *verdict);
/* Judges the target of a switchover; 0 means that none was found. */
bool node_judge_target(const struct decide_input *in, uint32_t target_id,
    bool at_once, bool is_forced, struct database_verdict *verdict);
/* Returns true if a failover is accepted although the primary may be running. */
bool node_primary_has_failed(const struct decide_input *in);

/*
 * Returns false if "failoverctl VERB [NODE]" would be refused now, by its rule or by
 * the forecast.  Other verbs than reclone, remove, restart, switchover and failover
 * pass.  member may be NULL.
 */
bool node_judge_hint(const struct decide_input *in, const char *verb,
    const struct member *member, struct database_verdict *verdict);

#endif
