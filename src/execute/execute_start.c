/*
 * execute_start.c - the files of PostgreSQL, and starting it in its guard.
 *
 * Everything a start needs is written in one worker step, in an order in
 * which a crash between any two leaves a server that stays a standby.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "execute_internal.h"
#include "log.h"
#include "password.h"
#include "postgres_good.h"
#include "postgres_others.h"
#include "postgres_way_in.h"

uint64_t
start_hba_hash(const struct execute *ex)
{
	const struct state *state = &ex->local->state;
	uint64_t hash = 14695981039346656037u;
	const char *p;
	uint32_t i;

	for (i = 0; i < state->member_count; i++)
		for (p = state->members[i].pg_address; ; p++) {
			hash = (hash ^ (uint8_t)*p) * 1099511628211u;
			if (*p == '\0')
				break;
		}
	return hash + ex->server->origins.version;
}

static void
add_address(struct work *work, const char *address)
{
	uint32_t i;

	for (i = 0; i < work->address_count; i++)
		if (strcmp(work->addresses[i], address) == 0)
			return;
	if (i < HBA_ADDRESSES_MAX)
		snprintf(work->addresses[work->address_count++],
		    sizeof(work->addresses[0]), "%s", address);
}

/*
 * Numbers where they are known: for a name PostgreSQL asks who the client is,
 * at every connection of anybody, and believes no address that does not lead
 * back to the name.
 */
void
start_fill_addresses(const struct execute *ex, struct work *work)
{
	const struct state *state = &ex->local->state;
	const struct origin_table *table = &ex->server->origins;
	char host[ADDRESS_MAX_LEN + 1], port[16], errmsg[ERRMSG_MAX];
	uint32_t i;

	for (i = 0; i < table->count; i++)
		if (state_member_named(state, table->origins[i].node) != NULL)
			add_address(work, table->origins[i].number);
	for (i = 0; i < state->member_count; i++)
		if (state->members[i].has_data && conf_split_address(
		    state->members[i].pg_address, "5432", host, sizeof(host),
		    port, sizeof(port), errmsg) == 0 &&
		    !origin_replaces(table, state->members[i].name,
		    host))
			add_address(work, host);
	work->hba_hash = start_hba_hash(ex);
}

void
start_fill(struct execute *ex, struct work *work, uint32_t upstream_id,
    const struct ssn *ssn)
{
	const struct member *self = state_member(&ex->local->state,
	    local_self(ex->local));
	const struct member *upstream = state_member(&ex->local->state,
	    upstream_id);
	char errmsg[ERRMSG_MAX];

	work->self_id = local_self(ex->local);
	work->self_incarnation = self != NULL ? self->incarnation : 0;
	work->apply_delay_ms = self != NULL ? self->apply_delay_ms : 0;
	memcpy(work->self_name, ex->local->conf.node, sizeof(work->self_name));
	work->member_count = state_data_members(&ex->local->state);
	work->ssn = *ssn;
	/* Whoever waits for a standby of a new primary waits for this. */
	work->need_not_last = upstream_id != 0;
	sync_text(ex, ssn, work->sync_text, sizeof(work->sync_text));
	slots_of_list(ex, ssn, work->sync_slots, sizeof(work->sync_slots));
	postgres_slot_name(
	    ex->local->conf.node, work->slot, sizeof(work->slot));
	work->upstream_id = upstream_id;
	if (upstream != NULL && conf_split_address(upstream->pg_address,
	    "5432", work->host, sizeof(work->host), work->port,
	    sizeof(work->port), errmsg) != 0)
		log_error("act", "%s", errmsg);
	if (upstream != NULL && password_read(&ex->local->conf, work->password,
	    sizeof(work->password), errmsg) != 0)
		log_warning("act", "%s", errmsg);
	work->password_mark = ex->local->password_mark;
	start_fill_addresses(ex, work);
	work->gated = gate_is_closed(ex);
	work->hba_stands = ex->server->guarded &&
	    ex->in_force.gated == work->gated &&
	    ex->in_force.hba_hash == work->hba_hash;
	archive_fill(ex, work, upstream_id);
	conf_state_path(&ex->local->conf, work->gate_marker,
	    sizeof(work->gate_marker), "markers/gate");
}

/* In the worker: passfile, owned.conf, pg_hba.conf. */
int
start_write_files(struct work *work)
{
	struct postgres_owned owned = { 0 };
	struct postgres_control control;
	const char *addresses[HBA_ADDRESSES_MAX];
	uint32_t i;

	for (i = 0; i < work->address_count; i++)
		addresses[i] = work->addresses[i];
	owned.self_id = work->self_id;
	owned.self_incarnation = work->self_incarnation;
	owned.self_name = work->self_name;
	owned.upstream_host = work->host;
	owned.upstream_port = work->port;
	owned.slot_name = work->slot;
	owned.apply_delay_ms = work->apply_delay_ms;
	owned.synchronous_standby_names = work->sync_text;
	owned.archive_command = work->archives ? work->archive_command : NULL;
	owned.restore_command = work->restore_command;
	owned.synchronized_slots = work->sync_slots;
	owned.max_members = work->member_count;
	owned.slot_keep_mb = postgres_slot_keep_mb(&work->pg);
	/* A standby is never given less than its WAL needs. */
	if (work->standby || work->host[0] != '\0') {
		if (postgres_read_control(&work->pg, &control,
		    work->errmsg) != 0 && work->standby)
			return -1;
		if (control.exists)
			owned.control = &control;
	}
	if (work->host[0] == '\0') {
		if (postgres_remove_passfile(&work->pg, work->errmsg) != 0)
			return -1;
	} else if (work->password[0] != '\0' &&
	    postgres_write_passfile(&work->pg, work->password,
	    work->errmsg) != 0)
		return -1;
	owned.new_timeline = work->new_timeline;
	owned.need_not_last = work->need_not_last;
	if (postgres_write_owned(&work->pg, &owned, work->errmsg) != 0)
		return -1;
	/* What stands there already costs no disk write during a failover. */
	if (work->hba_stands)
		return 0;
	if (gate_write_marker(work) != 0)
		return -1;
	return postgres_write_hba(&work->pg, addresses, work->address_count,
	    work->gated, work->errmsg);
}

/*
 * Others may have changed the user's files since: without its include nothing
 * of ours is in force, and postgresql.auto.conf beats what is.
 */
static int
take_back_files(struct work *work)
{
	char changes[2048];
	const char *line;

	if (postgres_take_over(&work->pg, false, changes, sizeof(changes),
	    work->errmsg) != 0)
		return -1;
	for (line = changes; *line != '\0'; line += strspn(line, "\n")) {
		log_warning("act", "configuration of others: %.*s",
		    (int)strcspn(line, "\n"), line);
		line += strcspn(line, "\n");
	}
	/* Of a running server they are taken back in a session. */
	work->taken_back = strstr(changes, POSTGRES_REMOVED) != NULL;
	return 0;
}

static void
now_in_force(struct work *work)
{
	struct in_force *in_force = &work->ex->in_force;
	const struct member *upstream = state_member(
	    &work->ex->local->state, work->upstream_id);

	in_force->written = work->ex->local->now;
	in_force->upstream_id = work->upstream_id;
	in_force->incarnation = work->self_incarnation;
	in_force->apply_delay_ms = work->apply_delay_ms;
	snprintf(in_force->upstream, sizeof(in_force->upstream), "%s",
	    upstream != NULL ? upstream->pg_address : "");
	memcpy(in_force->sync_before, in_force->sync_text,
	    sizeof(in_force->sync_before));
	memcpy(in_force->sync_text, work->sync_text,
	    sizeof(in_force->sync_text));
	in_force->lines_hash = work->lines_hash;
	in_force->fed = in_force->fed || work->restore_command[0] != '\0';
	in_force->gated = work->gated;
	in_force->password = work->password_mark;
	in_force->new_timeline = work->new_timeline;
	/* One that was under way when the user asked for it had read less. */
	work->ex->reload_wanted = work->ex->reload_wanted && work->hba_stands;
	in_force->hba_hash = work->ex->reload_wanted ? 0 : work->hba_hash;
}

void
start_wrote(struct work *work)
{
	now_in_force(work);
	run_sync_wrote(&work->ex->in_force.sync, &work->ssn);
}

/* What just failed, on a full disk say, is not repeated every 50 ms. */
static bool
has_just_failed(const struct execute *ex, monotime_t failed)
{
	return !monotime_is_never(failed) &&
	    monotime_diff_ms(ex->local->now, failed) < 1000;
}

/* ---- starting ---- */

/* What PostgreSQL would follow, and not the upstream. */
static int
drop_dead_ends(struct work *work)
{
	struct postgres_control control;

	/* One that could not be read this time is asked for again. */
	if (postgres_read_control(&work->pg, &control, work->errmsg) != 0)
		return -1;
	/* Without one PostgreSQL says what is wrong. */
	if (!control.exists)
		return 0;
	if (lsn_is_known(work->lsn) && postgres_cut_wal(&work->pg,
	    control.segment_bytes, work->timeline, work->lsn,
	    work->errmsg) != 0)
		return -1;
	if (postgres_drop_dead_ends(&work->pg, &control, work->errmsg) != 0)
		return -1;
	/* PostgreSQL may start all the same. */
	if (postgres_mend_first_files(&work->pg, &control,
	    work->errmsg) != 0)
		log_warning("act", "%s", work->errmsg);
	return 0;
}

/* Its own files, or what it ran with before where it refuses them. */
static int
fill_argv(struct work *work, struct postgres_argv *argv)
{
	char words[TEXT_MAX_LEN + 1];
	struct postgres started;

	if (postgres_pick_conf(&work->pg, work->log_from, &started, words,
	    sizeof(words), work->errmsg) != 0)
		return -1;
	if (words[0] != '\0')
		log_warning("act", "PostgreSQL refuses its configuration and is "
		    "started with the one of before: %s", words);
	started.portless = work->portless;
	return postgres_start_argv(&started, argv, work->errmsg);
}

static int
start_run(struct work *work)
{
	struct postgres_argv argv;
	struct guard_options options = { 0 };

	/* One that this agent does not know of may be streaming into the very
	 * files that are put in order here. */
	if (postgres_check_stopped(&work->pg, work->errmsg) != 0)
		return -1;
	postgres_tidy(&work->pg);
	if (work->suspected && postgres_judge_end(&work->pg, work->log_from,
	    &work->blamed, work->words, sizeof(work->words),
	    work->errmsg) != 0)
		return -1;
	if (work->blamed)
		return 0;
	/* standby.signal first: whatever else is lost, it stays a standby. */
	if (postgres_set_standby(&work->pg, work->standby, work->errmsg) != 0)
		return -1;
	if (work->standby && drop_dead_ends(work) != 0)
		return -1;
	if (gate_judge(work) != 0 ||
	    postgres_open_way_in(&work->pg, work->errmsg) != 0 ||
	    postgres_restore_conf(&work->pg, work->errmsg) != 0 ||
	    start_write_files(work) != 0 || take_back_files(work) != 0)
		return -1;
	/* Of use when it has to be copied again, and to nobody before. */
	if (postgres_note_places(&work->pg, work->errmsg) != 0)
		log_warning("act", "%s", work->errmsg);
	if (postgres_free_pidfile(&work->pg, work->errmsg) != 0)
		return -1;
	if (fill_argv(work, &argv) != 0 || postgres_note_start(&work->pg,
	    &work->log_from, work->errmsg) != 0)
		return -1;
	options.program = work->guard_program;
	options.socket_path = work->socket_path;
	options.log_file = work->pg.log_file;
	options.data_dir = work->pg.data_dir;
	options.agent = work->page;
	options.watch_standby_signal = work->standby;
	options.watchdog = work->watchdog;
	options.postgres_argv = argv.argv;
	return guard_start(&options, work->errmsg);
}

static void
start_done(struct work *work)
{
	struct execute *ex = work->ex;
	char errmsg[ERRMSG_MAX];

	ex->taken_back += work->taken_back;
	gate_started(ex, work);
	ex->restarting = 0;
	ex->refusal.refused = false;
	if (work->result != 0) {
		ex->start_failed = ex->local->now;
		execute_result(ex, ORDER_RUNNING,
		    "could not start PostgreSQL: %.200s", work->errmsg);
		return;
	}
	if (work->suspected)
		relapse_judged(ex, work);
	if (work->blamed)
		return;
	ex->relapse.log_from = work->log_from;
	if (guarded_attach(ex->server, errmsg) != 0) {
		ex->start_failed = ex->local->now;
		execute_result(ex, ORDER_RUNNING, "could not reach the guard "
		    "of PostgreSQL: %.200s", errmsg);
		return;
	}
	/* What the one before could not make, a primary is asked for again; of a
	 * standby nobody wants it. */
	ex->server->role_error[0] = '\0';
	ex->in_force.fed = false;
	now_in_force(work);
	run_sync_started(&ex->in_force.sync, &work->ssn);
	log_info("act", "PostgreSQL started as %s%s%s, postmaster %d",
	    work->standby ? "standby" : "primary", work->gated ?
	    " behind the restart gate" : "", work->portless ?
	    ", without its port" : "",
	    (int)ex->server->status.postmaster_pid);
	/* It has begun: a failure of the past is over. */
	local_ask_turn(ex->local, TURN_REPORT);
}

void
start_postgres(struct execute *ex, bool standby, uint32_t upstream_id,
    const struct ssn *ssn)
{
	struct work *work;

	if (has_just_failed(ex, ex->start_failed))
		return;
	work = execute_work_new(ex);
	if (work == NULL)
		return;
	start_fill(ex, work, upstream_id, ssn);
	work->standby = work->new_timeline = standby;
	work->start = true;
	work->suspected = standby && relapse_is_suspected(ex);
	work->log_from = ex->relapse.log_from;
	if (upstream_id != 0 && ex->end_known && ex->plan == REJOIN_ATTACH) {
		work->timeline = ex->end.timeline;
		work->lsn = ex->found.fork;
	}
	if (!gate_for_start(ex, work)) {
		free(work);
		return;
	}
	work->page.margin_ms = fence_margin_ms(ex->lease);
	work->page.lease_ms = (uint32_t)ex->local->state.settings.lease_ms;
	memcpy(
	    work->watchdog, ex->local->conf.watchdog, sizeof(work->watchdog));
	if (!standby) {
		work->page.armed = 1;
		work->page.epoch = ex->order.epoch;
		work->page.deadline_ns = ex->lease->holder.deadline.ns;
	}
	snprintf(work->guard_program, sizeof(work->guard_program), "%s",
	    ex->server->guard_program);
	snprintf(work->socket_path, sizeof(work->socket_path),
	    "%s/guard.sock", ex->local->conf.run_dir);
	execute_work(work, "start PostgreSQL", start_run, start_done);
}

/* ---- rewriting under a running server ---- */

int
start_rewrite_files(struct work *work)
{
	if (start_write_files(work) != 0)
		return -1;
	/* Whoever needs to know what is in force asks a session. */
	if (take_back_files(work) != 0)
		log_error("act", "%s", work->errmsg);
	return postgres_reload(&work->pg, work->errmsg);
}

static void
rewrite_done(struct work *work)
{
	if (work->result == 0)
		start_wrote(work);
	else {
		work->ex->rewrite_failed = work->ex->local->now;
		log_error("act", "%s", work->errmsg);
	}
	local_ask_turn(work->ex->local, TURN_NEWS);
}

void
start_rewrite(struct execute *ex, uint32_t upstream_id, const struct ssn *ssn)
{
	struct work *work;

	if (has_just_failed(ex, ex->rewrite_failed) ||
	    (work = execute_work_new(ex)) == NULL)
		return;
	start_fill(ex, work, upstream_id, ssn != NULL ? ssn :
	    &ex->in_force.sync.files);
	/* It may be one that this program did not write. */
	if (ssn == NULL)
		memcpy(work->sync_text, ex->in_force.sync_text,
		    sizeof(work->sync_text));
	execute_work(work, "configuration", start_rewrite_files,
	    rewrite_done);
}
