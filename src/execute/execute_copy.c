/*
 * execute_copy.c - runs the child processes of a clone.
 *
 * This file chooses the source, reports progress, and decides what happens when
 * a copy fails or its source stops sending.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "core/shorten.h"
#include "execute/member_address.h"
#include "host/provision.h"
#include "lib/log.h"
#include "lib/progress.h"
#include "rejoin_internal.h"

/*
 * Time allowed for the source to add a replication slot and a pg_hba.conf line
 * for this node.
 */
#define SLOT_WAIT_MS   15000
#define TUNNEL_WAIT_MS 60000 /* a new coordinator has to open a new tunnel */
#define COPY_ATTEMPTS  3
/*
 * The source may be silent for this many times clone_timeout.  The limit is
 * doubled before the first byte, because the source must first write a
 * checkpoint.  That checkpoint continues even if the copy is stopped, so the
 * next attempt waits less.
 */
#define COPY_SILENCES 5

/* ---- the child process of a clone or rewind ---- */

int
clone_spawn(struct execute *ex, struct spawn *spawn, char *errmsg)
{
	struct clone_run *clone = &ex->rejoin->clone;

	ex->server->pg.tls = ex->local->state.settings.tls;
	spawn->pg = &ex->server->pg;
	if (ex->local->conf.bin_dir[0] == '\0')
		spawn->major = ex->local->state.pg_major;
	spawn->copy_program = ex->server->copy_program;
	spawn->arg = ex;
	clone->error[0] = '\0';
	clone->source_id = spawn->source_id;
	clone->heard = ex->local->now;
	clone->syncing = clone->cost_wal = false;
	clone->child = ex->local->world->spawn(ex->local->world, spawn, errmsg);
	return clone->child != NULL ? 0 : -1;
}

void
clone_stop_child(struct execute *ex)
{
	ex->local->world->stop_child(ex->local->world, ex->rejoin->clone.child,
	    false);
}

void
clone_child_ended(struct execute *ex)
{
	ex->local->world->stop_child(ex->local->world, ex->rejoin->clone.child,
	    true);
	ex->rejoin->clone.child = NULL;
	ex->local->now = local_clock(ex->local);
}

/* ---- the copy ---- */

static const char *
source_name(const struct execute *ex)
{
	return ex->rejoin->clone.from_backup ?
	    "the backup" :
	    state_name(ex->rejoin->clone.source_id, &ex->local->state);
}

/* Progress changes every second, so it goes into the report but not the log. */
static void
say_progress(struct execute *ex)
{
	struct rejoin_part *part = ex->rejoin;
	char text[PROGRESS_TEXT_MAX];

	snprintf(ex->message, sizeof(ex->message), "%s %s: %s",
	    part->progress.phase == REJOINING_COMPARING ? "comparing with" :
							  "copying from",
	    source_name(ex),
	    progress_format(part->clone.done_bytes, part->clone.total_bytes,
		monotime_diff_ms(local_clock(ex->local), part->progress.since),
		text));
	local_ask_turn(ex->local, TURN_REPORT);
}

/*
 * Keeps only the child's first error, because later ones are its consequences.
 */
static void
note_error(struct execute *ex, const char *line)
{
	struct rejoin_part *part = ex->rejoin;
	const char *at = strstr(line, "error: ");

	if (at != NULL && part->clone.error[0] == '\0')
		shorten_copy(part->clone.error, sizeof(part->clone.error),
		    at + strlen("error: "));
}

static void
copy_line(void *arg, const char *line, bool is_error)
{
	struct execute *ex = arg;
	struct rejoin_part *part = ex->rejoin;

	part->clone.heard = local_clock(ex->local);
	if (strstr(line, PROGRESS_SYNCING) != NULL)
		part->clone.syncing = true;
	if (rejoin_phase_of_line(line) == REJOINING_LISTING)
		part->clone.cost_wal = true;
	if (rejoin_note_line(ex, line)) {
		if (part->progress.done_bytes != 0)
			part->clone.done_bytes = part->progress.done_bytes;
		part->clone.total_bytes = part->progress.total_bytes;
		if (part->progress.done_bytes != 0)
			say_progress(ex);
	} else if (is_error && rejoin_phase_of_line(line) == REJOINING_NONE) {
		const char *copier = part->clone.delta ? "failover-copy" :
							 "pg_basebackup";

		log_info("clone", "%s: %s",
		    part->clone.from_repository ? "failover-backup" : copier,
		    line);
		note_error(ex, line);
	}
}

/*
 * A retry, possibly from another source, can help with any error except a full
 * disk.  A clone that was explicitly ordered from a backup is not retried from
 * the primary, because the operator had a reason to spare the primary.
 */
static bool
may_try_again(const struct execute *ex, const char *error)
{
	return ex->rejoin->clone.attempt + 1 < COPY_ATTEMPTS &&
	    (!ex->rejoin->clone.from_backup || ex->order.kind != ORDER_CLONE) &&
	    strstr(error, strerror(ENOSPC)) == NULL;
}

/* Returns true if the source or the tunnel to it may still be being set up. */
static bool
is_early(const struct clone_run *clone, monotime_t now)
{
	return clone->done_bytes == 0 &&
	    monotime_diff_ms(now, clone->begun) <
	    (clone->options.tunnel_port != 0 ? TUNNEL_WAIT_MS : SLOT_WAIT_MS);
}

/*
 * When the source rejects this node, its error message names the client address
 * that it saw, which address translation may have changed.  The address is
 * recorded so that the source's agent can be told to accept it.
 */
static void
note_refusal(struct execute *ex, const char *node, const char *words)
{
	struct origin *seen = &ex->server->refused_from;
	const char *at = strstr(words, " host \"");

	if (at == NULL || strstr(words, "pg_hba.conf") == NULL)
		return;
	at += strlen(" host \"");
	snprintf(seen->number, sizeof(seen->number), "%.*s",
	    (int)strcspn(at, "\""), at);
	snprintf(seen->node, sizeof(seen->node), "%s",
	    origin_is_number(seen->number) ? node : "");
}

/* The live node gets all its attempts, and reuses none of the restored files. */
static void
give_up_repository(struct execute *ex, const char *error)
{
	struct clone_run *clone = &ex->rejoin->clone;
	char *event = ex->server->backup_event;

	shorten_format(event, sizeof(ex->server->backup_event),
	    "%s cannot use a backup, and copies a node: %s",
	    ex->local->conf.node, error);
	log_warning("clone", "%s", event);
	clone->repository_failed = clone->whole = true;
	clone->begun = ex->local->now;
}

void
copy_failed(struct execute *ex, const struct child_result *result)
{
	struct clone_run *clone = &ex->rejoin->clone;
	const char *error = clone->error[0] != '\0' ? clone->error :
						      result->error;
	const uint32_t pause_ms = clone->cost_wal && clone->done_bytes == 0 ?
	    5000 :
	    500;

	/* Neither another attempt nor a whole copy may replace the old data. */
	if (!clone->from_backup && result->exit_status == COPY_EXIT_CORRUPT) {
		ex->server->corrupt_source_id = clone->source_id;
		ex->server->has_refused_copy = true;
		clone_fail(ex, "clone", error);
		return;
	}
	if (clone->from_repository) {
		give_up_repository(ex, error);
	} else if (!clone->from_backup && is_early(clone, ex->local->now)) {
		clone->refused++;
		log_info("clone",
		    "could not start copying the data directory "
		    "yet: %s",
		    error);
		note_refusal(ex, source_name(ex), error);
	} else if (may_try_again(ex, error)) {
		clone->attempt++;
		clone->whole = clone->delta &&
		    (clone->done_bytes == 0 ||
			clone->attempt + 1 == COPY_ATTEMPTS) &&
		    !(clone_is_staged(ex) && clone_may_be_last(ex));
		if (clone->done_bytes != 0)
			clone->begun = ex->local->now;
		log_warning("clone", "the copy from %s failed: %s; retrying%s",
		    source_name(ex), error,
		    clone->from_backup ? " from the primary" : "");
	} else {
		execute_result(ex, ORDER_FAILED, "the copy from %s failed: %s",
		    source_name(ex), error);
		/*
		 * The old data directory may be what prevents the copy from
		 * succeeding.
		 */
		clone->whole = clone_is_staged(ex) &&
		    (!clone_may_be_last(ex) ||
			(state_data_members(&ex->local->state) > 2 &&
			    strstr(error, strerror(ENOSPC)) != NULL));
		clone_give_up(ex);
		return;
	}
	clone->retry_at = monotime_add_ms(ex->local->now, pause_ms);
	clone->done_bytes = clone->total_bytes = 0;
	clone->step = CLONE_BEGIN;
	execute_again(ex, pause_ms);
}

/*
 * A hung source keeps its connection open, so without this timeout the child
 * would wait forever.
 */
void
clone_stop_if_silent(struct execute *ex, bool awaits_checkpoint)
{
	struct clone_run *clone = &ex->rejoin->clone;
	const int64_t limit_ms = ex->local->state.settings.clone_timeout_ms *
	    COPY_SILENCES * (awaits_checkpoint ? 2 : 1);

	if (clone->syncing ||
	    monotime_diff_ms(ex->local->now, clone->heard) < limit_ms)
		return;
	snprintf(clone->error, sizeof(clone->error),
	    "the source has sent nothing for %lld s",
	    (long long)limit_ms / 1000);
	clone->heard = ex->local->now;
	clone_stop_child(ex);
}

static void
copy_done(void *arg, const struct child_result *result)
{
	struct execute *ex = arg;
	struct rejoin_part *part = ex->rejoin;

	clone_child_ended(ex);
	rejoin_begin_phase(ex, REJOINING_NONE);
	if (!result->ok) {
		copy_failed(ex, result);
		return;
	}
	/*
	 * Only pg_basebackup needs verification: a backup is checked by the
	 * backup tool, and a delta copy is checked page by page.
	 */
	part->clone.step = part->clone.from_backup || part->clone.delta ?
	    CLONE_FINISH :
	    CLONE_VERIFY;
	execute_again(ex, 0);
}

/*
 * Returns the source that the operator asked for.  Falls back to the primary
 * after a failed attempt, for a delta copy, or if that source is no longer a
 * usable member.
 */
static const struct member *
choose_source(const struct execute *ex)
{
	const struct rejoin_part *part = ex->rejoin;
	const struct state *state = &ex->local->state;
	const struct member *named = state_member_named(state,
	    part->clone.options.source);

	if (part->clone.attempt == 0 && !part->clone.delta && named != NULL &&
	    named->has_data && named->phase == MEMBER_READY && !named->leaving)
		return named;
	return state_member(state, ex->order.source_id);
}

static bool
address_of(struct execute *ex, const struct member *source, char *host,
    size_t host_size, char *port, size_t port_size)
{
	char errmsg[ERRMSG_MAX];

	if (source == NULL ||
	    conf_split_address(source->pg_address, "5432", host, host_size,
		port, port_size, errmsg) != 0) {
		clone_fail(ex, "clone",
		    "the node to clone from has no valid "
		    "PostgreSQL address");
		return false;
	}
	if (member_address_is_taken(ex->server, source)) {
		execute_result(ex, ORDER_RUNNING,
		    "waiting for the new address of %s, "
		    "because another node has its old one",
		    source->name);
		return false;
	}
	return true;
}

bool
clone_source(struct execute *ex, char *host, size_t host_size, char *port,
    size_t port_size)
{
	return address_of(ex,
	    state_member(&ex->local->state, ex->order.source_id), host,
	    host_size, port, port_size);
}

static void
start_restore(struct execute *ex)
{
	const struct settings *settings = &ex->local->state.settings;
	struct spawn spawn = { .kind = SPAWN_RESTORE,
		.source_id = ex->order.source_id,
		.backup_program = ex->server->backup_program,
		.timeline = state_reign(&ex->local->state)->timeline,
		.timeout_ms = (uint32_t)settings->clone_command_timeout_ms,
		.line = copy_line,
		.done = copy_done };
	struct child_result failure = { 0 };

	if (clone_spawn(ex, &spawn, failure.error) != 0) {
		copy_failed(ex, &failure);
		return;
	}
	rejoin_begin_phase(ex, REJOINING_FETCHING);
	ex->rejoin->clone.step = CLONE_COPYING;
	execute_result(ex, ORDER_RUNNING, "copying from the backup");
}

void
clone_start_copy(struct execute *ex)
{
	struct clone_run *clone = &ex->rejoin->clone;
	struct postgres_copy *how = &clone->options.copy;
	const struct member *source = choose_source(ex);
	char host[ADDRESS_MAX_LEN + 1], port[16], slot[80];
	char errmsg[ERRMSG_MAX];
	struct spawn spawn = {
		.copy = how, .line = copy_line, .done = copy_done
	};

	clone->from_backup = backup_is_wanted(ex);
	if (clone->from_repository) {
		start_restore(ex);
		return;
	}
	if (clone->from_backup) {
		if (backup_begin(ex, copy_done, errmsg) != 0)
			clone_fail(ex, "clone", errmsg);
		else
			clone->step = CLONE_COPYING;
		return;
	}
	if (!address_of(ex, source, host, sizeof(host), port, sizeof(port)))
		return;
	how->address = member_address_number(ex->server, source);
	if (clone->options.tunnel_port != 0) {
		/*
		 * The certificate is still checked against the source's name.
		 */
		how->address = "127.0.0.1";
		snprintf(port, sizeof(port), "%u",
		    clone->options.tunnel_port +
			clone->refused % PROVISION_TUNNEL_PORTS);
	}
	/*
	 * The slot is used only on the primary, which retains the WAL that is
	 * needed later.  A standby source supplies only the WAL of the copy
	 * itself.
	 */
	slot[0] = '\0';
	if (source->id == ex->order.source_id)
		postgres_slot_name(ex->local->conf.node, slot, sizeof(slot));
	how->host = host;
	how->port = port;
	how->slot = slot;
	how->accepts_corrupt = ex->local->state.settings.copy_corrupt_pages;
	how->shared_end = plan_shared_end(ex);
	ex->server->has_refused_copy = false;
	how->archived = ex->local->state.settings.restore_command[0] != '\0';
	spawn.kind = clone->delta ? SPAWN_DELTA : SPAWN_BASEBACKUP;
	spawn.source_id = source->id;
	spawn.staged = clone_is_staged(ex);
	if (clone->like[0] != '\0' && !spawn.staged)
		spawn.like = clone->like;
	if (clone_spawn(ex, &spawn, errmsg) != 0) {
		clone_fail(ex, "clone", errmsg);
		return;
	}
	rejoin_begin_phase(ex, REJOINING_FETCHING);
	clone->step = CLONE_COPYING;
	execute_result(ex, ORDER_RUNNING, "copying from %s",
	    state_name(clone->source_id, &ex->local->state));
}

/* ---- verifying the copy against its manifest ---- */

static void
verify_line(void *arg, const char *line, bool is_error)
{
	struct execute *ex = arg;

	(void)is_error;
	log_info("clone", "pg_verifybackup: %s", line);
	note_error(ex, line);
}

static void
verified(void *arg, const struct child_result *result)
{
	struct execute *ex = arg;
	struct rejoin_part *part = ex->rejoin;

	clone_child_ended(ex);
	if (!result->ok) {
		clone_fail(ex, "the copy does not match its backup manifest",
		    part->clone.error[0] != '\0' ? part->clone.error :
						   result->error);
		return;
	}
	part->clone.step = CLONE_FINISH;
	execute_again(ex, 0);
}

void
clone_start_verify(struct execute *ex)
{
	struct rejoin_part *part = ex->rejoin;
	struct spawn spawn = { .kind = SPAWN_VERIFY,
		.source_id = part->clone.source_id,
		.every_byte = part->clone.options.verify,
		.line = verify_line,
		.done = verified };
	char errmsg[ERRMSG_MAX];

	if (clone_spawn(ex, &spawn, errmsg) != 0) {
		clone_fail(ex, "clone", errmsg);
		return;
	}
	part->clone.step = CLONE_VERIFYING;
	execute_result(ex, ORDER_RUNNING,
	    "verifying the copy against its backup manifest%s",
	    part->clone.options.verify ? ", including all checksums" : "");
}
