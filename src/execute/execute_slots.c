/*
 * execute_slots.c - the replication slots that keep WAL for the members.
 *
 * One for each of the others on every node with data.  On the primary it
 * follows its standby; on a standby it is moved on by hand to where that
 * member's WAL ends, so that a promotion loses nothing that somebody who is
 * away still needs.  Must never touch a slot that is not failoverd's, but for
 * logical ones on a standby that are left from when it was the primary.
 */
#include <stdio.h>
#include <string.h>

#include "archive_internal.h"
#include "core/sites.h"
#include "core/tags.h"
#include "core/texts.h"
#include "execute/execute.h"
#include "lib/log.h"
#include "postgres/logical_slots.h"

#define AGAIN_MS	1000
#define FAILED_AGAIN_MS	10000	/* no slot may be left: all else goes on */
#define TIMELINES_PER_SEGMENT	3
#define ADVANCE_MS	10000
/* This slot is never created, and no member's slot can have its name. */
#define DUMMY_SLOT	"failoverd__nobody"

static bool
has_slot(const struct execute *ex, const struct member *member)
{
	return member->has_data && member->id != local_self(ex->local) &&
	    member->slot != SLOT_DROPPED && (member->phase != MEMBER_WATCHED ||
	    member->handover == HANDOVER_TAKE);
}

static uint64_t
slots_hash(const struct execute *ex)
{
	const struct state *state = &ex->local->state;
	uint64_t hash = 1 + archiver_has_slot(state);
	uint32_t i;

	for (i = 0; i < state->member_count; i++)
		hash = ((hash * 1000003 + state->members[i].id * 8u +
		    state->members[i].phase) * 1000003 +
		    state->members[i].reclone) * 1000003 +
		    has_slot(ex, &state->members[i]);
	return hash;
}

static void
made(struct execute *ex, const char *error, int row_count, int column_count,
    const char *const *rows)
{
	struct archive_part *part = ex->archive;
	bool again = error != NULL;

	if (error != NULL)
		log_error("act", "could not update the replication slots: %s",
		    error);
	/* Whoever streams by the slot of nobody was just told to end. */
	else if (row_count == 1 && column_count == 2 && rows[0] != NULL)
		again = strcmp(rows[0], "0") != 0;
	if (error == NULL && row_count == 1 && column_count == 2 &&
	    rows[1] != NULL)
		log_warning("act", "dropped logical replication slots left "
		    "from when this node was the primary: %s", rows[1]);
	/* Where there is no room for another, the rest goes on meanwhile. */
	part->slots.hash = slots_hash(ex);
	part->archiver.slot.at = (lsn_t){ 0 };
	part->slots.retry_at = again ? monotime_add_ms(ex->local->now,
	    error != NULL ? FAILED_AGAIN_MS : AGAIN_MS) : monotime_never();
	execute_again(ex, 0);
}

bool
slots_due(const struct execute *ex)
{
	const struct archive_part *part = ex->archive;

	return part->slots.hash != slots_hash(ex) ||
	    (!monotime_is_never(part->slots.retry_at) &&
	    !monotime_before(ex->local->now, part->slots.retry_at));
}

bool
execute_slots_pending(const struct execute *ex)
{
	return ex->order.kind == ORDER_PRIMARY && ex->server->guarded &&
	    (ex->archive->slots.hash != slots_hash(ex) ||
	    !monotime_is_never(ex->archive->slots.retry_at));
}

/*
 * The slots of all others, or of those of them that need no lost one: they are
 * cloned again, or fed from the archive.  That of the archive is among both.
 */
static void
slot_names(const struct execute *ex, bool recloned, char *names, size_t size)
{
	const struct state *state = &ex->local->state;
	char slot[80];
	uint32_t i;

	snprintf(names, size, "{");
	for (i = 0; i < state->member_count; i++) {
		if (!has_slot(ex, &state->members[i]) ||
		    (recloned && state->members[i].reclone == 0 &&
		    state->settings.restore_command[0] == '\0'))
			continue;
		postgres_slot_name(state->members[i].name, slot,
		    sizeof(slot));
		text_append(names, size, "%s%s", names[1] != '\0' ? "," : "",
		    slot);
	}
	/* Last: where slots are scarce, members come first. */
	if (archiver_has_slot(state))
		text_append(names, size, "%s" ARCHIVE_SLOT,
		    names[1] != '\0' ? "," : "");
	text_append(names, size, "}");
}

/*
 * One statement makes those that are missing and drops those of nobody: WAL
 * held back for a member that has been removed, or is away for ever, fills
 * the disk.  One that was lost stays on the primary, as a sign, until its
 * member is cloned again; on a standby it says nothing.
 *
 * Nobody can go on with the logical slot of a former primary: the rows of the
 * catalogs that it needs are not kept for it here.  It holds back WAL for ever,
 * and from 17 on it is in the way of the copy of the present primary's.  The
 * slots that have a mark are left to logical_round.c.
 */
void
slots_make(struct execute *ex, bool standby)
{
	char names[4096], recloned[4096];
	const char *params[3] = { names, standby ? "t" : "f", recloned };

	ex->archive->run.slots_made = ex->local->now;
	slot_names(ex, false, names, sizeof(names));
	slot_names(ex, true, recloned, sizeof(recloned));
	execute_sql(ex, "update the replication slots", SQL_MAKE_SLOTS,
	    "WITH ours AS MATERIALIZED (SELECT slot_name::text AS slot_name, "
	    "active_pid, NOT slot_name::text = ANY ($1::text[]) AS strange, "
	    "CASE WHEN wal_status IS NOT DISTINCT FROM 'lost' THEN $2::bool "
	    "OR slot_name::text = ANY ($3::text[]) "
	    "ELSE restart_lsn IS NULL END AS useless "
	    "FROM pg_get_replication_slots() WHERE slot_type = 'physical' "
	    "AND slot_name LIKE 'failoverd\\_%'), "
	    "stale AS MATERIALIZED (SELECT slot_name, "
	    "pg_drop_replication_slot(slot_name) FROM ours WHERE active_pid "
	    "IS NULL AND (strange OR useless)), "
	    "gone AS MATERIALIZED (SELECT count(*) AS n FROM stale), "
	    "made AS MATERIALIZED (SELECT "
	    "pg_create_physical_replication_slot(name, true) "
	    "FROM gone, unnest($1::text[]) AS name WHERE gone.n >= 0 AND "
	    "(name IN (SELECT slot_name FROM stale) OR NOT EXISTS (SELECT "
	    "FROM pg_get_replication_slots() WHERE slot_name = name))), "
	    "ended AS MATERIALIZED (SELECT pg_terminate_backend(active_pid) "
	    "FROM ours WHERE strange AND active_pid IS NOT NULL), "
	    "left_over AS MATERIALIZED (SELECT slot_name, "
	    "pg_drop_replication_slot(slot_name) "
	    "FROM pg_get_replication_slots() s "
	    "WHERE $2::bool AND slot_type = 'logical' AND active_pid IS NULL "
	    "AND NOT temporary AND "
	    "((current_setting('server_version_num')::int < 160000 AND "
	    "(pg_stat_file('pg_replslot/' || slot_name || '/" SLOT_MARK_FILE
	    "', true)).size IS NULL) OR "
	    "(to_jsonb(s) ->> 'failover' = 'true' AND "
	    "to_jsonb(s) ->> 'synced' = 'false'))) "
	    "SELECT (SELECT count(*) FROM ended) + 0 * (SELECT count(*) FROM "
	    "made), (SELECT string_agg(slot_name, ', ') FROM left_over)", 3,
	    params, 5000, made);
}

static void
add_slot_of(const struct member *member, char *text, size_t size)
{
	char slot[80];

	postgres_slot_name(member->name, slot, sizeof(slot));
	text_join(text, size, ",", "%s", slot);
}

/*
 * Before 17.7 and 18.1, a session ignores a list with a slot that does not
 * exist, and parallel queries fail.
 */
static bool
rejects_missing_slot(const struct execute *ex)
{
	struct report report = { 0 };

	probe_fill_report(ex->server->probe, ex->local->now, &report);
	return report.server_version == 180000 ||
	    (report.server_version >= 170000 && report.server_version < 170007);
}

/*
 * Where the server needs slots that exist, consumers wait for every other node.
 * What all nodes have cannot be lost in a failover.
 */
static void
hold_consumers(const struct execute *ex, char *text, size_t size)
{
	const struct state *state = &ex->local->state;

	text[0] = '\0';
	if (rejects_missing_slot(ex))
		for (uint32_t i = 0; i < state->member_count; i++)
			if (state->members[i].has_data &&
			    state->members[i].id != local_self(ex->local))
				add_slot_of(&state->members[i], text, size);
	if (text[0] == '\0')
		snprintf(text, size, "%s", DUMMY_SLOT);
}

void
slots_of_list(const struct execute *ex, const struct ssn *ssn, char *text,
    size_t size)
{
	const struct member *member;
	uint8_t i, present = 0;

	text[0] = '\0';
	for (i = 0; ssn->kind >= SSN_ANY && i < ssn->list.count; i++) {
		member = state_member(&ex->local->state,
		    ssn->list.names[i].member_id);
		if (member == NULL ||
		    member->incarnation != ssn->list.names[i].incarnation)
			continue;
		add_slot_of(member, text, size);
		present++;
	}
	/* PostgreSQL ignores the setting on a standby. */
	if (ssn_holds_commits(ssn, present) &&
	    (ex->order.kind == ORDER_PRIMARY ||
	    ex->order.kind == ORDER_PROMOTE))
		hold_consumers(ex, text, size);
}

/* ---- those that nobody streams by ---- */

/* On a primary those of members that stream from another standby. */
static bool
is_moved_on(const struct execute *ex, const struct member *member)
{
	const struct state *state = &ex->local->state;
	const struct reign *reign = state_reign(state);

	return has_slot(ex, member) && (ex->order.kind != ORDER_PRIMARY ||
	    (reign != NULL && tag_upstream_of(state, member) !=
	    reign->primary_id));
}

/*
 * Each timeline has a file of its own of the segment that it began in, and all
 * are kept as long as that segment is: failovers of an idle cluster would pile
 * them up.
 */
static bool
timelines_pile_up(const struct execute *ex)
{
	const struct state *state = &ex->local->state;
	const uint64_t segment = ex->server->disks.wal_needed / SPACE_SEGMENTS;

	return segment == 0 || (state->reign_count > TIMELINES_PER_SEGMENT &&
	    state->reigns[state->reign_count - TIMELINES_PER_SEGMENT].
	    begin_lsn.value / segment ==
	    state_reign(state)->begin_lsn.value / segment);
}

/*
 * After a WAL switch, commits wait until a standby has the whole segment, and
 * this is the moment at which all clients come back.  So the new primary only
 * switches to end such a pile, or to get its timeline into the archive at once.
 * The archive is not worth the wait if the segment has to cross to another site.
 */
static bool
is_switch_due(const struct execute *ex)
{
	return ex->order.kind == ORDER_PRIMARY &&
	    execute_is_checkpointed(ex) &&
	    ex->server->promote.opened_epoch == ex->order.epoch &&
	    ex->archive->slots.switched_epoch != ex->order.epoch &&
	    (timelines_pile_up(ex) ||
	    (ex->local->state.settings.archive_command[0] != '\0' &&
	    !sites_list_is_remote(&ex->local->state)));
}

bool
slots_advance_due(const struct execute *ex)
{
	return is_switch_due(ex) ||
	    monotime_diff_ms(ex->local->now, ex->archive->slots.advanced) >=
	    ADVANCE_MS;
}

static void
advanced(struct execute *ex, const char *error, int row_count,
    int column_count, const char *const *rows)
{
	if (error != NULL)
		log_warning("act", "could not advance the replication slots: "
		    "%s", error);
	/* Somebody has dropped a slot, or a standby's retains no WAL. */
	else if (row_count == 1 && column_count == 2 && rows[1] != NULL &&
	    strcmp(rows[1], "t") == 0)
		ex->archive->slots.retry_at = ex->local->now;
	execute_again(ex, 0);
}

static void
advance(struct execute *ex)
{
	const struct state *state = &ex->local->state;
	char names[4096] = "{", lsns[4096] = "{", slot[80];
	char lsn[LSN_TEXT_MAX], all[4096];
	const char *params[3] = { names, lsns, all };
	uint32_t i;

	ex->archive->slots.advanced = ex->local->now;
	slot_names(ex, false, all, sizeof(all));
	for (i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];
		lsn_t wal = local_reported_wal(ex->local, member->id);

		if (!is_moved_on(ex, member) || !lsn_is_known(wal))
			continue;
		postgres_slot_name(member->name, slot, sizeof(slot));
		text_append(names, sizeof(names), "%s%s",
		    names[1] != '\0' ? "," : "", slot);
		text_append(lsns, sizeof(lsns), "%s%s",
		    lsns[1] != '\0' ? "," : "", lsn_format(wal, lsn));
	}
	text_append(names, sizeof(names), "}");
	text_append(lsns, sizeof(lsns), "}");
	/* Its own WAL may end before that of the others. */
	execute_sql(ex, "advance the replication slots", SQL_ADVANCE_SLOTS,
	    "SELECT count(pg_replication_slot_advance(slot_name, upto)), "
	    "pg_is_in_recovery() AND EXISTS (SELECT "
	    "FROM pg_get_replication_slots() "
	    "WHERE wal_status = 'lost' AND slot_name = ANY ($1::text[])) "
	    "OR NOT $3::text[] <@ ARRAY(SELECT slot_name::text "
	    "FROM pg_get_replication_slots()) "
	    "FROM (SELECT s.slot_name, s.restart_lsn, least(t.lsn::pg_lsn, "
	    "CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() "
	    "ELSE pg_current_wal_flush_lsn() END) AS upto "
	    "FROM unnest($1::text[], $2::text[]) AS t (name, lsn) "
	    "JOIN pg_get_replication_slots() s ON s.slot_name = t.name "
	    "WHERE s.active_pid IS NULL) AS behind WHERE restart_lsn < upto", 3,
	    params, 5000, advanced);
}

static void
switched(struct execute *ex, const char *error, int row_count,
    int column_count, const char *const *rows)
{
	(void)row_count;
	(void)column_count;
	(void)rows;
	if (error != NULL)
		log_warning("act", "could not switch to a new WAL file: %s",
		    error);
	execute_again(ex, 0);
}

void
slots_advance(struct execute *ex)
{
	if (is_switch_due(ex)) {
		ex->archive->slots.switched_epoch = ex->order.epoch;
		execute_sql(ex, "switch WAL file", SQL_SWITCH_WAL,
		    "SELECT pg_switch_wal()", 0, NULL, 2000, switched);
		return;
	}
	advance(ex);
}
