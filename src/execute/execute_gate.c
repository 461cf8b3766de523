/*
 * execute_gate.c - the restart gate of this node.
 *
 * Owns the marker that outlives the agent: while it is there, clients of a
 * primary stay out.  When it opens is core/gate.c's to say.  The marker is
 * made before the gate closes and removed when it opens, so a crash between
 * the two leaves it closed.
 */
#include "gate.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "execute_internal.h"
#include "fail.h"
#include "file.h"
#include "log.h"
#include "postgres_file.h"
#include "wal_end.h"

int
execute_marker_exists(const struct execute *ex, const char *what, char *errmsg)
{
	char path[CONF_PATH_MAX + 64];

	execute_marker_path(ex, what, path, sizeof(path));
	return file_exists(path, errmsg);
}

bool
gate_is_closed(struct execute *ex)
{
	char errmsg[ERRMSG_MAX];
	int found, portless;

	if (!ex->gate.known) {
		found = execute_marker_exists(ex, "gate", errmsg);
		portless = execute_marker_exists(ex, "portless", errmsg);
		ex->gate.known = found >= 0 && portless >= 0;
		ex->gate.portless = portless == 1;
		ex->gate.closed = found != 0;
	}
	return ex->gate.closed;
}

bool
gate_is_portless(const struct execute *ex)
{
	return ex->server->guarded && ex->gate.portless;
}

/* Where the next primary went on, unless pg_control is beyond that already. */
static bool
find_fork(struct execute *ex, struct work *work)
{
	const struct postgres_control *control = &ex->server->control;
	struct walend_timelines timelines = { .checkpoint = control->timeline,
	    .min_recovery = control->min_recovery_timeline };
	struct rejoin_wal wal = { .timeline = walend_timeline(&timelines) };
	struct rejoin_found found = { 0 };

	wal.end = lsn_max((lsn_t){ control->checkpoint_lsn.value + 1 },
	    control->min_recovery_lsn);
	if (!plan_history(ex, wal.timeline, &wal.begin))
		return false;
	if (rejoin_plan(&ex->local->state, &wal, &found) == REJOIN_ATTACH)
		work->gate_end.fork = found.fork;
	work->gate_timeline = wal.timeline;
	return true;
}

bool
gate_for_start(struct execute *ex, struct work *work)
{
	const struct server *server = ex->server;
	const struct postgres_control *control = &server->control;
	struct gate_end *end = &work->gate_end;

	execute_marker_path(ex, "portless", work->path, sizeof(work->path));
	end->closed = gate_is_closed(ex);
	end->clean = server->control_known && control->shut_down;
	if (!work->standby || !server->control_known)
		return true;
	/* A copy, or a standby that crashed, never was read-write. */
	end->copied = control->backup_label;
	end->clean = end->clean ||
	    strcmp(control->state, "in archive recovery") == 0;
	work->portless = gate_shuts_port(&ex->order,
	    raftio_kept_promise(ex->local->raftio));
	if (ex->order.kind != ORDER_FOLLOW || end->copied ||
	    (end->clean && !end->closed))
		return true;
	return find_fork(ex, work);
}

/* Makes it with that text, or removes it. */
static int
set_marker(const char *path, bool wanted, const char *text, char *errmsg)
{
	if (wanted)
		return execute_write_marker(path, text, errmsg);
	if (unlink(path) == 0 || errno == ENOENT || errno == ENOTDIR)
		return 0;
	return fail(errmsg, "could not remove file \"%s\": %s", path,
	    strerror(errno));
}

int
gate_judge(struct work *work)
{
	struct gate_end *end = &work->gate_end;
	struct postgres_control control;
	char names[SYNC_TEXT_MAX];

	/* Its own files still say it.  If they are gone, nobody knows. */
	end->waited = !postgres_find_setting(work->pg.owned_file,
	    "synchronous_standby_names", NULL, names, sizeof(names)) ||
	    names[0] != '\0';
	if (lsn_is_known(end->fork)) {
		if (postgres_read_control(&work->pg, &control,
		    work->errmsg) != 0)
			return -1;
		end->beyond = postgres_has_wal_beyond(&work->pg, &control,
		    work->gate_timeline, end->fork);
	}
	work->gated = gate_is_needed(end);
	work->portless = work->portless && work->gated;
	return set_marker(work->path, work->portless, "started without TCP\n",
	    work->errmsg);
}

void
gate_started(struct execute *ex, const struct work *work)
{
	/* One that did not start may have got as far as the markers. */
	ex->gate.known = work->result == 0 && !work->blamed;
	ex->gate.closed = work->gated;
	ex->gate.portless = work->portless;
	ex->gate.recovered = (lsn_t){ 0 };
}

int
gate_write_marker(struct work *work)
{
	return set_marker(work->gate_marker, work->gated, "clients stay out\n",
	    work->errmsg);
}

void
gate_follow(struct execute *ex)
{
	struct ssn ssn = ssn_of_standby();

	ex->gate.closed = false;
	log_info("act", "restart gate: open, it streams from %s",
	    state_name(ex->order.upstream_id, &ex->local->state));
	start_rewrite(ex, ex->order.upstream_id, &ssn);
}

void
gate_look(struct execute *ex)
{
	struct report report;
	char text[LSN_TEXT_MAX];

	if (!gate_is_closed(ex) || local_is_behind(ex->local))
		return;
	memset(&report, 0, sizeof(report));
	probe_fill_report(ex->server->probe, ex->local->now, &report);
	if (report.probe != PROBE_OK || report.pg_role != PG_ROLE_PRIMARY)
		return;
	if (!lsn_is_known(ex->gate.recovered)) {
		ex->gate.recovered = report.flush_lsn;
		log_info("act", "restart gate: clients stay out until %u of "
		    "the synchronous standbys have flushed %s",
		    ex->order.sync.k, lsn_format(report.flush_lsn, text));
	}
	if (!gate_may_open(&ex->order.sync, report.walsenders,
	    report.walsender_count, ex->gate.recovered))
		return;
	ex->gate.closed = false;
	log_info("act", "restart gate: open");
}
