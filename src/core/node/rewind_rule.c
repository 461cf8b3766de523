/*
 * rewind_rule.c - decides whether a node's WAL names every page that a rewind
 * must fetch.
 */
#include "core/rewind_rule.h"

#include <stddef.h>

#include "core/mutant.h"

bool
rewind_rule_source_is_flushed(const struct rewind_facts *facts)
{
	return facts->source_redo.value >= facts->redo.value ||
	    RULE_OFF("source-flushed");
}

/* Returns why the WAL that was read may not be all of the node's WAL. */
static const char *
gap_in_wal(const struct rewind_facts *facts)
{
	if (RULE_OFF("whole-wal-read"))
		return NULL;
	if (facts->wal_end.value < facts->flushed_to.value ||
	    facts->wal_after_end)
		return "part of this node's WAL is missing or damaged";
	if (facts->wal_end.value >= facts->fork.value &&
	    !facts->fork_between_records)
		return "the source's timeline begins inside a WAL record of "
		       "this node";
	return NULL;
}

/* Returns why pages may have changed without a trace in the WAL. */
static const char *
unlogged_change(const struct rewind_facts *facts)
{
	if (RULE_OFF("changes-logged"))
		return NULL;
	if (facts->inconsistent)
		return "this node has not finished replaying its last copy";
	if (!facts->hints_logged)
		return "this node has run without data checksums and "
		       "wal_log_hints";
	if (facts->loses_checksums)
		return "only this node has data checksums";
	if (!facts->full_page_writes)
		return "full_page_writes has been off";
	if (facts->unknown_record)
		return "the WAL has a record of an unknown kind";
	if (facts->file_name_reused)
		return "the source has created a file with the name of a "
		       "leftover file on this node";
	/* A standby sets hint bits without writing WAL. */
	if (facts->was_standby && facts->ends_old_transaction)
		return "the diverged WAL ends a transaction that is older than "
		       "the last common checkpoint";
	return NULL;
}

const char *
rewind_rule_obstacle(const struct rewind_facts *facts)
{
	const char *why = gap_in_wal(facts);

	if (why == NULL)
		why = unlogged_change(facts);
	if (why == NULL)
		why = facts->replay_hazard;
	if (why == NULL && facts->commit_timestamps_differ)
		why = "only one of the two nodes has track_commit_timestamp";
	if (why == NULL && !rewind_rule_source_is_flushed(facts))
		why = "the source has not completed a checkpoint";
	return why;
}
