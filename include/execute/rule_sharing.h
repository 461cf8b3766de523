/*
 * rule_sharing.h - makes the rules of pg_hba.conf and pg_ident.conf that are in
 * effect on the primary those of all nodes.
 */
#ifndef FAILOVERD_RULE_SHARING_H
#define FAILOVERD_RULE_SHARING_H

#include "configuration/rules_in_effect.h"
#include "execute/configuration_keeper.h"

/* Initialize this by zeroing it and setting keeper, which must outlive it. */
struct rule_sharing {
	struct configuration_keeper *keeper;
	bool busy;
	/* These describe the last look that has succeeded. */
	uint64_t situation, version;
	struct rules_in_effect rules[2];
	/* This is the stamp of the agent's rule files at the last look. */
	uint64_t own_hba_stamp;
	monotime_t retry_at, tell_at;
};

/* A planned change of the primary waits this long for its rules to be shared. */
#define RULE_SHARING_WAIT_MS 3000

void rule_sharing_turn(struct rule_sharing *sharing);
/* Returns true if the rule files may have an edit that is about to be shared. */
bool rule_sharing_is_behind(const struct rule_sharing *sharing);
/* Takes the config_rules in which a standby has sent its digests. */
void rule_sharing_hear(struct rule_sharing *sharing, const json_t *message);

#endif
