/*
 * work_handover.c - adopts or hands back an observed PostgreSQL on a real host.
 *
 * MARKER_WATCHED is removed last in an adoption and written first in a
 * hand-back, so after a crash the work is either repeated or the server is left
 * alone.  This code must never start a server read-write unless it is the
 * primary, and never start one that another cluster manager is running.
 */
#include "execute/work_handover.h"

#include <unistd.h>

#include "host/postgres_setting.h"
#include "lib/clock.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/harmless.h"
#include "lib/log.h"
#include "postgres/control_file.h"
#include "postgres/postgres_agent_access.h"
#include "postgres/postgres_alone.h"
#include "postgres/postgres_plain.h"
#include "takeover/look.h"
#include "work_internal.h"

int
work_find_postmaster(const struct postgres *pg, struct postmaster_work *found,
    char *errmsg)
{
	if (postgres_is_running(pg, &found->pid))
		return found->pid != 0 ?
		    0 :
		    fail(errmsg, "could not read \"%s/postmaster.pid\"",
			pg->data_dir);
	found->crashed = access(PATH_JOIN(pg->data_dir, "postmaster.pid"),
			     F_OK) == 0;
	return 0;
}

/* ---- adopting the server ---- */

static int
check_primary(const struct postgres *pg, const struct take_work *take,
    char *errmsg)
{
	struct postgres_control control;

	if (postgres_read_control(pg, &control, errmsg) != 0)
		return -1;
	if (control.system_identifier != take->state.system_identifier)
		return fail(errmsg, "\"%s\" belongs to another database system",
		    pg->data_dir);
	if (!control.shut_down || control.timeline != take->timeline)
		return fail(errmsg,
		    "PostgreSQL is in state \"%s\" on timeline %u, but should "
		    "be shut down on timeline %u",
		    control.state, control.timeline, take->timeline);
	return 0;
}

/* Checks that the server can be adopted, without changing anything. */
static int
look_before(const struct postgres *pg, const struct take_work *take,
    char *errmsg)
{
	const struct look_for what = { .standby = take->timeline == 0,
		.members = MEMBERS_MAX };
	struct findings found = { 0 };

	look_at_adoption(pg, &what, &found);
	if (found.failed > 0)
		return fail(errmsg, "%s", found.first);
	return what.standby && postgres_is_running(pg, NULL) ?
	    work_check_standby(pg, &take->state, errmsg) :
	    0;
}

/* Runs a checkpoint while clients are still served, to shorten the shutdown. */
static void
write_ahead(const struct postgres *pg)
{
	char errmsg[ERRMSG_MAX];
	PGconn *conn = postgres_connect(pg, SESSION_MAINTENANCE, errmsg);

	(void)sql_execute(conn, "CHECKPOINT", errmsg);
	PQfinish(conn);
}

/*
 * Records how the server was running.  This is done only once, because a second
 * attempt would find the server stopped.
 */
static int
begin_move(const struct postgres *pg, char *errmsg)
{
	int begun = marker_exists(pg->state_dir, MARKER_MOVING, errmsg);

	if (begun != 0)
		return begun < 0 ? -1 : 0;
	return file_record_forget(pg->state_dir, errmsg) != 0 ||
		postgres_note_alone(pg, errmsg) != 0 ||
		former_slots_note(pg, errmsg) != 0 ?
	    -1 :
	    marker_write(pg->state_dir, MARKER_MOVING, "it is being adopted\n",
		errmsg);
}

int
work_take(const struct postgres *pg, struct take_work *take, char *errmsg)
{
	bool primary = take->timeline != 0;
	char changes[2048];

	/*
	 * The checkpoint may take minutes, so it comes before the checks, whose
	 * results would otherwise be outdated.
	 */
	if (postgres_is_running(pg, NULL))
		write_ahead(pg);
	if (look_before(pg, take, errmsg) != 0 || begin_move(pg, errmsg) != 0)
		return -1;
	if (postgres_is_running(pg, NULL))
		take->stopped = monotime_now();
	if (postgres_stop_alone(pg, POSTGRES_ALONE_MS, errmsg) != 0 ||
	    (primary ? check_primary(pg, take, errmsg) :
		       work_check_standby(pg, &take->state, errmsg)) != 0 ||
	    (primary && postgres_make_agent_role(pg, true, errmsg) != 0) ||
	    manager_lock_out(pg->data_dir, pg->state_dir, true, errmsg) != 0 ||
	    work_write_files(pg, &take->files, errmsg) != 0 ||
	    postgres_take_over(pg, false, changes, sizeof(changes), errmsg) !=
		0)
		return -1;
	log_info("adopt", "%s", changes);
	return marker_remove(pg->state_dir, MARKER_WATCHED, errmsg);
}

int
work_keep_taken(const struct postgres *pg, const struct give_work *keep,
    char *errmsg)
{
	if (!keep->leads)
		former_slots_drop(pg, &keep->servers);
	return marker_remove(pg->state_dir, MARKER_MOVING, errmsg);
}

/* ---- handing the server back ---- */

/*
 * Removes failoverd's files for this server, which would be out of date at the
 * next adoption.
 */
static int
forget_files(const struct postgres *pg, char *errmsg)
{
	static const char *const names[] = { "pg_hba.conf.kept",
		"pg_hba.conf.own", "kept.conf", MARKERS "/" MARKER_GATE,
		MARKERS "/" MARKER_PORTLESS, MARKERS "/" MARKER_CLONE,
		"owned.conf" };
	size_t i;

	for (i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		if (file_remove(PATH_JOIN(pg->state_dir, names[i]), errmsg) !=
		    0)
			return -1;
	return 0;
}

static int
give_files(const struct postgres *pg, const struct give_work *give,
    char *errmsg)
{
	struct postgres_plain plain = {
		.keeps_certificate = give->keeps_certificate
	};
	char command[POSTGRES_VALUE_MAX];

	(void)postgres_find_setting(pg->owned_file, "archive_command", NULL,
	    command, sizeof(command));
	/*
	 * After a failed start, the primary may have been started as a standby.
	 */
	if ((give->leads && postgres_set_standby(pg, false, errmsg) != 0) ||
	    postgres_make_plain(pg, &plain, errmsg) != 0)
		return -1;
	harmless_output(plain.changes, command);
	log_info("adopt", "PostgreSQL was handed back: %s", plain.changes);
	if (!give->leads && plain.slots[0] != '\0')
		log_warning("adopt",
		    "these replication slots remain on this standby, "
		    "and retain WAL as long as they are unused: %s",
		    plain.slots);
	if (!give->leads)
		former_slots_recreate(pg, &give->servers);
	return forget_files(pg, errmsg);
}

static bool
may_start(const struct postgres *pg, const struct give_work *give)
{
	struct manager manager = { 0 };

	look_for_manager(pg, &manager);
	/*
	 * A paused Patroni does not start PostgreSQL, and repmgrd never does.
	 */
	if (manager.is.runs && !manager.is.paused &&
	    manager.is.kind != MANAGER_REPMGR)
		return false;
	return give->leads || postgres_is_standby_configured(pg);
}

/*
 * pg_rewind takes pg_control from its source.  Another node without checksums
 * would be unreadable after a rewind from this node.
 */
static int
drop_checksums(const struct postgres *pg, char *errmsg)
{
	struct postgres_control control;

	if (postgres_read_control(pg, &control, errmsg) != 0)
		return -1;
	if (!control.checksums)
		return 0;
	log_warning("act",
	    "turning data checksums off, because another node has none");
	return control_file_store_checksums(pg->data_dir, false, errmsg);
}

int
work_give_back(const struct postgres *pg, const struct give_work *give,
    char *errmsg)
{
	int moving = marker_exists(pg->state_dir, MARKER_MOVING, errmsg);
	bool ours = access(pg->owned_file, F_OK) == 0;

	/*
	 * On a new node that has no owned.conf yet, there is nothing to undo.
	 */
	if (moving < 0 || file_record_forget(pg->state_dir, errmsg) != 0 ||
	    (ours &&
		marker_write(pg->state_dir, MARKER_MOVING,
		    "it is being given back\n", errmsg) != 0) ||
	    marker_write(pg->state_dir, MARKER_WATCHED, WATCHED_TEXT, errmsg) !=
		0)
		return -1;
	if (!ours && moving == 0)
		return 0;
	/*
	 * A running server is stopped whoever started it, because it uses
	 * failoverd's files.
	 */
	if (ours &&
	    (postgres_stop_alone(pg, POSTGRES_ALONE_MS, errmsg) != 0 ||
		(give->drops_checksums && drop_checksums(pg, errmsg) != 0) ||
		give_files(pg, give, errmsg) != 0))
		return -1;
	if (manager_lock_out(pg->data_dir, pg->state_dir, false, errmsg) != 0 ||
	    (!postgres_is_running(pg, NULL) && may_start(pg, give) &&
		postgres_start_alone(pg, errmsg) != 0))
		return -1;
	return marker_remove(pg->state_dir, MARKER_MOVING, errmsg);
}
