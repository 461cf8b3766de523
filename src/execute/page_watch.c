/*
 * page_watch.c - gives the record of corrupt pages its facts and its time.
 */
#include "execute/page_watch.h"

#include <stdlib.h>
#include <string.h>

#include "core/corruption.h"
#include "core/texts.h"
#include "execute/member_address.h"
#include "lib/clock.h"
#include "lib/log.h"

#define POLL_MS		 10000
#define RECHECK_MS	 1000 /* during a read; otherwise after each poll */
#define ASK_MS		 2000
#define SLICE_MS	 200
#define QUERY_MS	 1000
#define COMPARE_AGAIN_MS 20000

/*
 * Unlike the number of failures, their time is of use after a reset too.  Before
 * PostgreSQL 15, the query would wait for a statistics collector that could not
 * start, in which case track_counts is off.
 */
static const char poll_sql[] =
    "SELECT (SELECT coalesce(extract(epoch FROM"
    "   max(pg_stat_get_db_checksum_last_failure(id))) * 1e6, 0)::bigint"
    "  FROM unnest(string_to_array($1, ' ')::oid[]) id"
    "  WHERE current_setting('track_counts')::bool),"
    " current_setting('data_checksums') = 'on', database_block_size,"
    " blocks_per_segment, redo_lsn, CASE WHEN pg_is_in_recovery()"
    "  THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END"
    " FROM pg_control_init(), pg_control_checkpoint()";

static void
polled(void *arg, const char *error, int row_count, int column_count,
    const char *const *row)
{
	struct page_watch *watch = arg;
	struct page_round *next = &watch->next;

	watch->is_polling = false;
	if (error != NULL || row_count != 1 || column_count != 6 ||
	    row[5] == NULL || lsn_parse(row[4], &next->redo) != 0 ||
	    lsn_parse(row[5], &next->end) != 0)
		return;
	next->failure_us = strtoll(row[0], NULL, 10);
	next->format = (struct page_format){ .has_checksums = row[1][0] == 't',
		.bytes = (uint32_t)strtoul(row[2], NULL, 10),
		.per_file = (uint32_t)strtoul(row[3], NULL, 10) };
	next->rechecks = true;
	if (watch->is_beginning)
		local_ask_turn(watch->server->local, TURN_STEP);
}

static void
poll_failures(struct page_watch *watch)
{
	const struct data_catalog *catalog =
	    probe_catalog(watch->server->probe);
	char list[11 * DATA_CATALOG_MAX + 2] = "0"; /* the shared relations */
	const char *const params[] = { list };

	for (uint32_t i = 0; i < catalog->count; i++)
		text_append(list, sizeof(list), " %u",
		    catalog->entries[i].database);
	watch->polled = watch->server->local->now;
	watch->is_polling = true;
	probe_command(watch->server->probe, poll_sql, 1, params, QUERY_MS,
	    polled, watch);
}

struct page_job {
	struct page_watch *watch;
	struct postgres pg;
	struct page_round round;
	char password[LOCAL_PASSWORD_MAX];
	struct page_peer peers[MEMBERS_MAX]; /* only as many as are in use */
};

static int
round_run(void *arg, char *errmsg)
{
	struct page_job *job = arg;

	job->round.peers = job->peers;
	job->round.password = job->password;
	return page_record_advance(&job->watch->record, &job->pg, &job->round,
	    errmsg);
}

static void
round_done(void *arg, const char *error)
{
	const struct page_job *job = arg;
	struct page_watch *watch = job->watch;
	const struct report_integrity before = watch->found;
	const char *overwritten = watch->record.comparison.overwritten;

	if (error != NULL && watch->rounds.error_is_new)
		log_warning("pages", "could not verify pages: %s", error);
	if (watch->record.comparison.gap[0] != '\0' &&
	    strcmp(watch->record.comparison.gap, watch->compared.gap) != 0)
		log_info("pages", "%s", watch->record.comparison.gap);
	if (before.pages != PAGES_UNKNOWN && overwritten[0] != '\0' &&
	    strcmp(overwritten, watch->compared.overwritten) != 0)
		server_note_cut_short(watch->server,
		    PATH_FORMAT("has written to a corrupt page, so all nodes "
				"may have lost rows of %s",
			overwritten));
	page_record_report(&watch->record, &watch->found, &watch->compared);
	watch->is_beginning = watch->next.wanted != READ_NONE;
	watch->round_ended = local_clock(watch->server->local);
	if (before.is_reading)
		local_ask_turn(watch->server->local, TURN_STEP);
	watch->found.lacks_checksums = job->round.format.bytes != 0 &&
	    !job->round.format.has_checksums;
	watch->is_routine = watch->record.reading <= READ_ROUTINE &&
	    watch->record.wanted <= READ_ROUTINE;
	if (strcmp(before.text, watch->found.text) != 0 &&
	    (before.pages == PAGES_CORRUPT ||
		watch->found.pages == PAGES_CORRUPT))
		log_warning("pages", "corrupt pages: %s",
		    watch->found.pages == PAGES_CORRUPT ? watch->found.text :
							  "none are left");
	else if (before.verified_us != watch->found.verified_us &&
	    before.pages != PAGES_UNKNOWN)
		log_info("pages", "finished verifying all pages");
	else if (job->round.wanted != READ_NONE && job->round.format.bytes != 0)
		log_info("pages", "started verifying all pages");
}

static void
add_peers(const struct server *server, struct page_job *job)
{
	const struct state *state = &server->local->state;

	job->round.system_identifier = state->system_identifier;
	job->round.timeline = state_reign(state)->timeline;
	memcpy(job->password, server->local->password, sizeof(job->password));
	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];
		struct page_peer *peer = &job->peers[job->round.peer_count];

		if (!member->has_data || member->phase != MEMBER_READY ||
		    member->id == local_self(server->local))
			continue;
		peer->member_id = member->id;
		peer->is_delayed = member->apply_delay_ms != 0;
		memcpy(peer->name, member->name, sizeof(peer->name));
		member_address_conninfo(server, member, peer->conninfo);
		job->round.peer_count++;
	}
}

static void
find_own_wal(const struct local *local, struct page_round *round)
{
	const struct state *state = &local->state;
	lsn_t end = { UINT64_MAX };

	for (uint32_t i = state->reign_count; i-- > 0;) {
		if (!state->reigns[i].opened)
			continue;
		if (state->reigns[i].primary_id == local_self(local)) {
			round->wrote_from = state->reigns[i].begin_lsn;
			round->wrote_to = end;
			return;
		}
		end = state->reigns[i].begin_lsn;
	}
}

static void
start_round(struct page_watch *watch)
{
	const struct local *local = watch->server->local;
	const int64_t rate = local->state.settings.verify_rate_bytes;
	const int64_t ms = monotime_diff_ms(local->now, watch->rounds.begun);
	struct page_job job = { watch, watch->server->pg,
		.round = watch->next };
	bool is_started;

	if (job.round.format.bytes != 0)
		add_peers(watch->server, &job);
	find_own_wal(local, &job.round);
	job.round.rechecks |= monotime_diff_ms(local->now, watch->rechecked) >=
	    RECHECK_MS;
	job.round.is_scheduled = strcmp(local->state.settings.verify_schedule,
				     "off") != 0;
	job.round.backup_us = corruption_in_backup(&local->state,
	    local->conf.node, NULL);
	/* The standbys begin only when the primary's first round has ended. */
	if (job.round.wanted == READ_NONE &&
	    (!watch->is_routine || !corruption_read_must_wait(&local->state)))
		job.round.budget = rate / 1000 * (ms < 1000 ? ms : 1000);
	is_started = background_try(local->loop, &watch->rounds,
	    WORKERS_INSPECT, round_run, round_done, &job,
	    offsetof(struct page_job, peers) +
		job.round.peer_count * sizeof(job.peers[0]));
	explicit_bzero(job.password, sizeof(job.password));
	watch->next.accepts_overwritten &= !is_started;
	if (!is_started || job.round.format.bytes == 0)
		return;
	if (job.round.rechecks)
		watch->rechecked = local->now;
	watch->found.is_reading |= job.round.wanted != READ_NONE ||
	    job.round.compares;
	watch->next.compares = watch->next.has_new_database = false;
	watch->next.wanted = READ_NONE;
	watch->next.rechecks = false;
}

static void
ask_node(const struct page_watch *watch, uint32_t member_id, json_t *args)
{
	const struct local *local = watch->server->local;

	node_ask(watch->asker,
	    member_id == local_self(local) ?
		NULL :
		state_name(member_id, &local->state),
	    "verify-start", args, NULL, NULL);
}

/* A copy that has met a corrupt page has its source read at once. */
static void
ask_others(struct page_watch *watch, const struct view *view)
{
	struct server *server = watch->server;
	const struct local *local = server->local;
	const struct state *state = &local->state;
	const int64_t now_us = clock_wall_us();
	struct page_turn turn;

	watch->asked = local->now;
	if (server->corrupt_source_id != 0)
		ask_node(watch, server->corrupt_source_id,
		    json_pack("{s:b}", "suspected", true));
	server->corrupt_source_id = 0;
	if (local->raftio == NULL || !raftio_may_decide(local->raftio))
		return;
	turn = corruption_next_reader(state, view, local->now, now_us,
	    clock_zone_s(now_us));
	if (turn.member_id != 0)
		ask_node(watch, turn.member_id,
		    json_pack("{s:b,s:I}", "urgent", turn.is_urgent, "due_us",
			(json_int_t)turn.due_us));
	for (uint32_t i = 0; i < state->member_count; i++)
		if (corruption_is_to_compare(state, view, local->now,
			&state->members[i]))
			ask_node(watch, state->members[i].id,
			    json_pack("{s:b}", "compare", true));
}

/*
 * A standby that replays CREATE DATABASE again, after a crash, copies its template
 * as that is by then.  Such pages would pass for the newest, so a restartpoint follows.
 */
static void
watch_databases(struct page_watch *watch)
{
	const struct server *server = watch->server;
	const struct data_catalog *catalog = probe_catalog(server->probe);
	uint64_t sum = 0;

	for (uint32_t i = 0; i < catalog->count; i++)
		sum += catalog->entries[i].database;
	if (sum != watch->databases && sum != 0 && watch->databases != 0 &&
	    state_reign(&server->local->state)->primary_id !=
		local_self(server->local))
		watch->next.has_new_database = watch->next.rechecks = true;
	if (sum != 0)
		watch->databases = sum;
}

/*
 * The files of a disk that is not mounted must not count as dropped.  DROP DATABASE
 * raises a suspicion for seconds, which must not keep a sound node from reading.
 */
static bool
may_lack_disk(const struct page_watch *watch)
{
	const struct damage *damage = &watch->server->disks.files.damage;
	const bool may_be_dropped = damage->suspected.from_catalog &&
	    damage->suspected.kind == DAMAGE_REMOVED;

	return damage->certain.kind != DAMAGE_NONE ||
	    (damage->suspected.kind != DAMAGE_NONE &&
		(!may_be_dropped || watch->found.pages != PAGES_SOUND));
}

static bool
is_round_due(const struct page_watch *watch, monotime_t now)
{
	const struct page_round *next = &watch->next;
	const bool is_asked = next->accepts_overwritten ||
	    (next->format.bytes != 0 &&
		(next->compares || next->wanted != READ_NONE));

	return background_is_due(&watch->rounds, now,
		   is_asked ? 0 : SLICE_MS) &&
	    (is_asked || watch->found.pages == PAGES_UNKNOWN ||
		(next->format.bytes != 0 &&
		    (next->rechecks || watch->found.is_reading)));
}

void
page_watch_turn(struct page_watch *watch, const struct view *view)
{
	const struct server *server = watch->server;
	const monotime_t now = server->local->now;
	const pid_t postmaster = guarded_is_running(server) &&
		server->was_answering && !may_lack_disk(watch) ?
	    server_postmaster(server) :
	    0;

	if (monotime_diff_ms(now, watch->asked) >= ASK_MS)
		ask_others(watch, view);
	if (server->probe == NULL || watch->is_polling ||
	    local_self(server->local) == 0)
		return;
	if (postmaster != watch->postmaster) {
		watch->postmaster = postmaster;
		watch->next.format.bytes = 0;
		watch->polled = (monotime_t){ 0 };
	}
	if (postmaster != 0)
		watch_databases(watch);
	/* The query must not delay a promotion. */
	if (postmaster != 0 &&
	    state_phase(&server->local->state) == REIGN_OPEN &&
	    monotime_diff_ms(now, watch->polled) >= POLL_MS)
		poll_failures(watch);
	else if (is_round_due(watch, now))
		start_round(watch);
}

void
page_watch_ask(struct page_watch *watch, enum page_read reason, int64_t at_us)
{
	if ((int)reason > watch->next.wanted)
		watch->next.wanted = reason;
	watch->next.asked_us = at_us;
	watch->polled = (monotime_t){ 0 };
	watch->is_beginning = true;
	local_ask_turn(watch->server->local, TURN_STEP);
}

void
page_watch_compare(struct page_watch *watch, bool is_routine)
{
	const monotime_t now = watch->server->local->now;

	if (is_routine && watch->compared.gap[0] != '\0' &&
	    monotime_diff_ms(now, watch->comparison_asked) < COMPARE_AGAIN_MS)
		return;
	watch->comparison_asked = now;
	watch->next.compares = true;
	local_ask_turn(watch->server->local, TURN_STEP);
}

void
page_watch_fill_report(const struct page_watch *watch, struct report *report)
{
	memcpy(&report->more.integrity, &watch->found,
	    offsetof(struct report_integrity, sorts_otherwise));
	report->more.integrity.is_reading |= watch->next.wanted != READ_NONE ||
	    watch->next.compares;
	report->more.comparison = watch->compared;
	report->more.comparison.has_refused_copy =
	    watch->server->has_refused_copy;
	if (watch->next.format.bytes == 0)
		report->more.checksums.state = CHECKSUMS_UNKNOWN;
	else
		report->more.checksums.state =
		    watch->next.format.has_checksums ? CHECKSUMS_ON :
						       CHECKSUMS_OFF;
}
