/*
 * execute_start.c - the files of PostgreSQL, and starting it in its guard.
 *
 * Says what they are to be and keeps what is in force; work_start.c writes.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/mutant.h"
#include "core/offered_tls.h"
#include "core/texts.h"
#include "execute/execute.h"
#include "execute/logical_watch.h"
#include "execute/member_address.h"
#include "execute/server_certificate.h"
#include "execute/wal_check.h"
#include "execute_archive.h"
#include "lib/log.h"
#include "start_internal.h"

/* A primary that may write has passed the check of its WAL. */
static bool
must_send_no_wal(const struct execute *ex)
{
	return !ex->server->armed && (!wal_memory_may_send(&ex->local->wal_memory,
	    &ex->local->state, ex->server->wal.end) ||
	    member_address_is_mistaken(ex->local));
}

uint64_t
start_hba_hash(const struct execute *ex)
{
	const struct state *state = &ex->local->state;
	uint64_t hash = FNV_BEGIN;
	uint32_t i;

	for (i = 0; i < state->member_count; i++)
		hash = fnv_add_text(hash, state->members[i].pg_address);
	/* A change of these has primary_conninfo written again as well. */
	hash = fnv_add_text(hash, state->settings.tls.rootcert);
	hash = (hash ^ replication_tls_mode(&state->settings.tls)) * FNV_PRIME;
	hash = (hash ^ replication_tls_uses_server_ca(&state->settings.tls)) *
	    FNV_PRIME;
	hash = (hash ^ member_address_is_taken(ex->server, state_member(state,
	    ex->order.upstream_id))) * FNV_PRIME;
	hash = (hash ^ (uint64_t)state->settings.copy_logical_slots) * FNV_PRIME;
	hash = (hash ^ ex->server->has_logical_slots) * FNV_PRIME;
	hash = (hash ^ ex->server->pauses_feedback) * FNV_PRIME;
	hash += ex->server->origins.version;
	return must_send_no_wal(ex) ? ~hash : hash;
}

static void
add_address(struct hba_addresses *addresses, const char *address)
{
	uint32_t i;

	for (i = 0; i < addresses->count; i++)
		if (strcmp(addresses->list[i], address) == 0)
			return;
	if (i < HBA_ADDRESSES_MAX)
		snprintf(addresses->list[addresses->count++],
		    sizeof(addresses->list[0]), "%s", address);
}

/*
 * Numbers where they are known: for a name PostgreSQL asks who the client is,
 * at every connection of anybody, and believes no address that does not lead
 * back to the name.
 */
void
start_fill_addresses(const struct execute *ex, struct hba_addresses *addresses)
{
	const struct state *state = &ex->local->state;
	const struct origin_table *table = &ex->server->origins;
	char host[ADDRESS_MAX_LEN + 1], port[16], errmsg[ERRMSG_MAX];
	uint32_t i;

	if (must_send_no_wal(ex))
		return;
	for (i = 0; i < table->count; i++)
		if (table->origins[i].kind != ORIGIN_USED &&
		    state_member_named(state, table->origins[i].node) != NULL)
			add_address(addresses, table->origins[i].number);
	for (i = 0; i < state->member_count; i++)
		if (state->members[i].has_data && conf_split_address(
		    state->members[i].pg_address, "5432", host, sizeof(host),
		    port, sizeof(port), errmsg) == 0 &&
		    !origin_replaces(table, state->members[i].name,
		    host))
			add_address(addresses, host);
}

/* The links between agents say nothing of another network for PostgreSQL. */
static void
fill_link_address(const struct execute *ex, struct files *files)
{
	char host[ADDRESS_MAX_LEN + 1], port[16], errmsg[ERRMSG_MAX];

	if (ex->local->peers != NULL && conf_split_address(
	    ex->local->conf.advertise, "7432", host, sizeof(host), port,
	    sizeof(port), errmsg) == 0 && strcmp(host, ex->server->pg.host) == 0)
		peers_own_address(ex->local->peers, files->link_address,
		    sizeof(files->link_address));
}

void
start_fill(struct work *work, struct files *files, uint32_t upstream_id,
    const struct ssn *ssn)
{
	struct execute *ex = work->ex;
	const struct member *self = state_member(&ex->local->state,
	    local_self(ex->local));
	const struct member *upstream = state_member(&ex->local->state,
	    upstream_id);
	char errmsg[ERRMSG_MAX];

	work->writes_files = true;
	files->self_id = local_self(ex->local);
	files->self_incarnation = self != NULL ? self->incarnation : 0;
	files->apply_delay_ms = self != NULL ? self->apply_delay_ms : 0;
	memcpy(files->self_name, ex->local->conf.node,
	    sizeof(files->self_name));
	files->member_count = state_data_members(&ex->local->state);
	files->some_observed = state_watched_members(&ex->local->state) > 0;
	files->copies_slots =
	    (enum setting_switch)ex->local->state.settings.copy_logical_slots;
	files->pauses_feedback = ex->server->pauses_feedback;
	files->ssn = *ssn;
	/* Whoever waits for a standby of a new primary waits for this. */
	files->need_not_last = upstream_id != 0;
	sync_text(ex, ssn, files->sync_text, sizeof(files->sync_text));
	slots_of_list(ex, ssn, files->sync_slots, sizeof(files->sync_slots));
	postgres_slot_name(ex->local->conf.node, files->slot,
	    sizeof(files->slot));
	files->upstream_id = upstream_id;
	if (member_address_is_taken(ex->server, upstream))
		upstream = NULL;
	snprintf(files->number, sizeof(files->number), "%s", upstream != NULL ?
	    member_address_number(ex->server, upstream) : "");
	if (upstream != NULL && conf_split_address(upstream->pg_address,
	    "5432", files->host, sizeof(files->host), files->port,
	    sizeof(files->port), errmsg) != 0)
		log_error("act", "%s", errmsg);
	if (upstream != NULL && execute_read_password(ex, files->password,
	    errmsg) != 0)
		log_warning("act", "%s", errmsg);
	files->password_mark = ex->local->password_mark;
	start_fill_addresses(ex, &files->addresses);
	files->hba_hash = start_hba_hash(ex);
	files->gated = gate_is_closed(ex);
	files->rescues = wal_check_has_conflict(ex->server) &&
	    !RULE_OFF("conflict-rescued");
	files->reloads_asked = ex->start->reloads_asked;
	files->hba_stands = ex->server->guarded && ex->in_force.gated ==
	    files->gated && ex->in_force.rescues == files->rescues &&
	    ex->in_force.hba_hash == files->hba_hash;
	server_certificate_order(ex->server, &files->certificate);
	archive_fill(ex, files, upstream_id);
}

static void
now_in_force(struct execute *ex, const struct files *files)
{
	struct start_part *part = ex->start;
	struct in_force *in_force = &ex->in_force;
	const struct member *upstream = state_member(&ex->local->state,
	    files->upstream_id);

	in_force->written = ex->local->now;
	in_force->upstream_id = files->upstream_id;
	in_force->incarnation = files->self_incarnation;
	in_force->apply_delay_ms = files->apply_delay_ms;
	snprintf(in_force->upstream, sizeof(in_force->upstream), "%s",
	    upstream != NULL ? upstream->pg_address : "");
	memcpy(in_force->sync_before, in_force->sync_text,
	    sizeof(in_force->sync_before));
	memcpy(in_force->sync_text, files->sync_text,
	    sizeof(in_force->sync_text));
	in_force->lines_hash = files->lines_hash;
	in_force->fed = in_force->fed || files->restore_command[0] != '\0';
	in_force->started_alone &= files->upstream_id == 0 && !in_force->fed;
	in_force->gated = files->gated;
	in_force->rescues = files->rescues;
	in_force->password = files->password_mark;
	in_force->new_timeline = files->new_timeline;
	/*
	 * If a reload was requested while these files were being written,
	 * PostgreSQL may have got SIGHUP before the request.  The files are
	 * then written again, and PostgreSQL gets another SIGHUP.
	 */
	part->reload_wanted = files->reloads_asked != part->reloads_asked;
	in_force->hba_hash = part->reload_wanted ? 0 : files->hba_hash;
}

void
start_wrote(struct execute *ex, const struct files *files)
{
	now_in_force(ex, files);
	run_sync_wrote(&ex->in_force.sync, &files->ssn);
}

/* What just failed, on a full disk say, is not repeated every 50 ms. */
static bool
has_just_failed(const struct execute *ex, monotime_t failed)
{
	return !monotime_is_never(failed) &&
	    monotime_diff_ms(ex->local->now, failed) < 1000;
}

/* ---- starting ---- */

#define LOOK_AGAIN_MS	50	/* while the WAL is being checked */
#define CONFIGURATION_WAIT_MS	10000
#define VIRTUAL_IP_MS	500	/* for failover-ip to remove the address */

void
start_note_failure(struct execute *ex)
{
	ex->start->start_failed = ex->local->now;
}

bool
start_failed_within(const struct execute *ex, int64_t ms)
{
	return !monotime_is_never(ex->start->start_failed) &&
	    monotime_diff_ms(ex->local->now, ex->start->start_failed) < ms;
}

static void
cannot_start(struct execute *ex, const char *what, const char *why)
{
	execute_result(ex, ORDER_RUNNING, "could not %s: %s", what, why);
	ex->cannot_start = true;
}

static void
start_done(struct work *work)
{
	const struct start_work *start = (struct start_work *)work;
	struct execute *ex = work->ex;
	struct start_part *part = ex->start;
	char errmsg[ERRMSG_MAX];

	guarded_take_verdict(ex->server, &start->verdict);
	if (start->is_refused) {
		local_ask_turn(ex->local, TURN_REPORT);
		return;
	}
	if (start->taken_back) {
		part->taken_back++;
		part->taken_back_us = local_wall_us(ex->local);
	}
	gate_started(ex, start);
	ex->server->was_stopped = false;
	part->restarting = 0;
	part->refusal.refused = false;
	if (work->task.result != 0) {
		start_note_failure(ex);
		cannot_start(ex, "start PostgreSQL", work->task.errmsg);
		return;
	}
	if (start->suspected)
		relapse_judged(ex, start);
	if (start->blamed)
		return;
	part->relapse.log_from = start->log_from;
	ex->server->configuration.start = start->fallback;
	if (guarded_attach(ex->server, errmsg) != 0) {
		start_note_failure(ex);
		cannot_start(ex, "reach the guard of PostgreSQL", errmsg);
		return;
	}
	/*
	 * What the one before could not make, a primary is asked for again; of
	 * a standby nobody wants it.
	 */
	ex->server->role_error[0] = '\0';
	ex->in_force.fed = false;
	ex->in_force.started_alone = true;
	now_in_force(ex, &start->files);
	run_sync_started(&ex->in_force.sync, &start->files.ssn);
	log_info("act", "PostgreSQL started as %s%s%s, postmaster %d",
	    start->files.standby ? "standby" : "primary", start->files.gated ?
	    " behind the restart gate" : "", start->portless ?
	    ", without a TCP port"
	    : "", (int)ex->server->status.postmaster_pid);
	/* It has begun: a failure of the past is over. */
	local_ask_turn(ex->local, TURN_REPORT);
}

static bool
wal_allows_start(struct execute *ex, bool standby, uint32_t upstream_id)
{
	const char *error = ex->server->wal.start.error;
	const enum start_verdict verdict = wal_check_start(ex->server,
	    &ex->order, !standby, upstream_id != 0);

	if (verdict == START_WAITS_FOR_MAJORITY)
		execute_result(ex, ORDER_RUNNING, "not starting PostgreSQL "
		    "until a majority of the agents is reachable, because this "
		    "node's WAL must first be compared with the WAL of the "
		    "standbys");
	if (verdict == START_WAITS && error[0] != '\0')
		cannot_start(ex, "start PostgreSQL", error);
	else if (verdict != START_ALLOWED)
		execute_again(ex, LOOK_AGAIN_MS);
	return verdict == START_ALLOWED;
}

/*
 * A node that was away learns the cluster's configuration before it lets
 * clients in.  A failover does not wait for that, and no start waits for ever.
 */
static bool
awaits_configuration(struct execute *ex)
{
	struct server *server = ex->server;

	if (!server->configuration.awaited) {
		server->configuration.since = monotime_never();
		return false;
	}
	if (monotime_is_never(server->configuration.since))
		server->configuration.since = ex->local->now;
	if (ex->order.kind == ORDER_SEAL || ex->order.kind == ORDER_PROMOTE ||
	    monotime_diff_ms(ex->local->now, server->configuration.since) >
	    CONFIGURATION_WAIT_MS)
		return false;
	execute_again(ex, LOOK_AGAIN_MS);
	return true;
}

/*
 * A client that reached the standby by the virtual IP would hang when the
 * address goes.  The wait is short, because failover-ip may be dead.
 */
static bool
awaits_virtual_ip(struct execute *ex, bool standby)
{
	struct server *server = ex->server;

	if (!standby || !server->has_virtual_ip) {
		server->standby_due = monotime_never();
		return false;
	}
	if (monotime_is_never(server->standby_due))
		server->standby_due = ex->local->now;
	if (monotime_diff_ms(ex->local->now, server->standby_due) >=
	    VIRTUAL_IP_MS)
		server->has_virtual_ip = false;
	execute_again(ex, LOOK_AGAIN_MS);
	return true;
}

void
start_postgres(struct execute *ex, bool standby, uint32_t upstream_id,
    const struct ssn *ssn, const struct wal_cut *cut)
{
	const bool drops_slots = state_is_rolling_back(&ex->local->state);
	struct start_work *start;

	/* A rollback in an old state may be long over, and the slots new. */
	if (drops_slots && local_is_behind(ex->local))
		return;
	if (has_just_failed(ex, ex->start->start_failed) ||
	    damaged_stays_down(ex) || awaits_configuration(ex) ||
	    !wal_allows_start(ex, standby, upstream_id) ||
	    awaits_virtual_ip(ex, standby))
		return;
	start = execute_work_new(ex, TASK_START, sizeof(*start));
	if (wal_check_awaits_link(ex->server, &ex->order))
		upstream_id = 0;
	start_fill(&start->work, &start->files, upstream_id, ssn);
	start->files.is_starting = true;
	fill_link_address(ex, &start->files);
	start->files.standby = start->files.new_timeline = standby;
	start->work.outlasts_order = true;
	start->drops_slots = drops_slots;
	start->configuration = ex->local->state.configuration;
	start->suspected = standby && relapse_is_suspected(ex);
	start->log_from = ex->start->relapse.log_from;
	start->was_stopped = ex->server->was_stopped;
	start->knows_files = doubt_is_ruled_out(ex);
	start->verdict = ex->server->files;
	if (ex->order.kind == ORDER_FOLLOW && upstream_id != 0) {
		start->slots_epoch = ex->order.epoch;
		logical_watch_source(ex->server, start->slots_source);
	}
	if (cut != NULL) {
		start->cut_timeline = cut->timeline;
		start->cut = cut->lsn;
	}
	if (!gate_for_start(ex, start)) {
		free(start);
		return;
	}
	start->was_ahead = ex->server->promote.is_ahead;
	ex->server->promote.is_ahead = false;
	start->page.margin_ms = fence_margin_ms(ex->lease);
	start->page.lease_ms = (uint32_t)ex->local->state.settings.lease_ms;
	memcpy(start->watchdog, ex->local->conf.watchdog,
	    sizeof(start->watchdog));
	if (!standby) {
		start->page.armed = 1;
		start->page.epoch = ex->order.epoch;
		start->page.deadline_ns = ex->lease->holder.deadline.ns;
	}
	snprintf(start->guard_program, sizeof(start->guard_program), "%s",
	    ex->server->guard_program);
	wal_check_started(ex->server);
	execute_work(&start->work, "start PostgreSQL", start_done);
}

/* ---- rewriting under a running server ---- */

struct files_work *
start_rewrite_new(struct execute *ex, uint32_t upstream_id,
    const struct ssn *ssn)
{
	struct files_work *rewrite = execute_work_new(ex, TASK_REWRITE,
	    sizeof(*rewrite));

	start_fill(&rewrite->work, &rewrite->files, upstream_id, ssn);
	return rewrite;
}

static void
rewrite_done(struct work *work)
{
	if (work->task.result == 0)
		start_wrote(work->ex, &((struct files_work *)work)->files);
	else {
		work->ex->start->rewrite_failed = work->ex->local->now;
		log_error("act", "%s", work->task.errmsg);
	}
	local_ask_turn(work->ex->local, TURN_CHANGE);
}

void
start_rewrite(struct execute *ex, uint32_t upstream_id, const struct ssn *ssn)
{
	struct files_work *rewrite;

	if (has_just_failed(ex, ex->start->rewrite_failed))
		return;
	rewrite = start_rewrite_new(ex, upstream_id, ssn != NULL ? ssn :
	    &ex->in_force.sync.files);
	/* It may be one that this program did not write. */
	if (ssn == NULL)
		memcpy(rewrite->files.sync_text, ex->in_force.sync_text,
		    sizeof(rewrite->files.sync_text));
	execute_work(&rewrite->work, "configuration", rewrite_done);
}

void
execute_reload(struct execute *ex)
{
	struct start_part *part = ex->start;

	part->reload_wanted = true;
	part->reloads_asked++;
	part->hba.asked = true;
	ex->in_force.hba_hash = 0;
}

bool
execute_is_reloaded(const struct execute *ex)
{
	const struct start_part *part = ex->start;

	return !part->reload_wanted && (ex->in_force.gated ||
	    (!part->hba.asked && !part->hba.answering));
}

/* ---- state ---- */

void
start_fill_report(const struct execute *ex, struct report *report)
{
	const struct start_part *part = ex->start;

	report->taken_back = part->taken_back;
	report->more.counted.taken_back_us = part->taken_back_us;
	memcpy(report->hba_error, part->hba.error, sizeof(report->hba_error));
	/*
	 * The gate counts as closed until PostgreSQL has been told to open it.
	 */
	report->gated = ex->in_force.gated || part->gate.closed ||
	    gate_is_portless(ex);
}
