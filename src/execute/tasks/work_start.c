/*
 * work_start.c - writes PostgreSQL's files and starts it on a real host.
 *
 * One task writes everything that a start needs, in such an order that a
 * standby remains a standby after a crash at any point.  The restart gate's
 * marker is written before pg_hba.conf, so a crash between the two leaves the
 * gate closed.
 */
#include "execute/work_start.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "configuration/configuration_node.h"
#include "configuration/trial_start.h"
#include "execute/guard_link.h"
#include "host/postgres_setting.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/file_shared.h"
#include "lib/log.h"
#include "lib/marker.h"
#include "lib/stop_point.h"
#include "postgres/control_file.h"
#include "postgres/postgres_agent_access.h"
#include "postgres/postgres_fallback.h"
#include "postgres/postgres_obstacles.h"
#include "postgres/postgres_others.h"
#include "postgres/postgres_tls.h"
#include "postgres/tablespace_disks.h"
#include "work_internal.h"

static unsigned
list_addresses(const struct hba_addresses *addresses,
    const char *list[HBA_ADDRESSES_MAX])
{
	uint32_t i;

	for (i = 0; i < addresses->count; i++)
		list[i] = addresses->list[i];
	return addresses->count;
}

/* Writes the marker with the given text if it is wanted, or else removes it. */
static int
set_marker(const struct postgres *pg, const char *name, bool wanted,
    const char *text, char *errmsg)
{
	return wanted ? marker_write(pg->state_dir, name, text, errmsg) :
			marker_remove(pg->state_dir, name, errmsg);
}

/* Commits wait for a standby's new upstream, so no program is run if possible. */
static int
read_floors(const struct postgres *pg, struct postgres_control *control,
    char *errmsg)
{
	struct control_file file;

	if (control_file_read(pg->data_dir, &file, errmsg) != 0 ||
	    !control_file_parse(&file))
		return postgres_read_control(pg, control, errmsg);
	*control = file.values;
	control->exists = true;
	return 0;
}

int
work_write_files(const struct postgres *pg, const struct files *files,
    char *errmsg)
{
	struct postgres_owned owned = { 0 };
	struct postgres_control control;
	const char *addresses[HBA_ADDRESSES_MAX];

	owned.self_id = files->self_id;
	owned.self_incarnation = files->self_incarnation;
	owned.self_name = files->self_name;
	owned.upstream_host = files->host;
	owned.upstream_address = files->number;
	owned.upstream_port = files->port;
	owned.link_address = files->is_starting ? files->link_address : NULL;
	owned.slot_name = files->slot;
	owned.apply_delay_ms = files->apply_delay_ms;
	owned.synchronous_standby_names = files->sync_text;
	owned.archive_command = files->archives ? files->archive_command : NULL;
	owned.archive_mode = files->archive_mode;
	owned.archive_gate = files->archive_gate;
	owned.restore_command = files->restore_command;
	owned.synchronized_slots = files->sync_slots;
	owned.copies_slots = files->copies_slots;
	owned.has_logical_slots = logical_has_slots(pg);
	owned.pauses_feedback = files->pauses_feedback;
	owned.max_members = files->member_count;
	owned.some_observed = files->some_observed;
	owned.slot_keep_mb = postgres_slot_keep_mb(pg);
	/* A standby's settings must never be lower than its WAL requires. */
	if (files->standby || files->host[0] != '\0') {
		if (read_floors(pg, &control, errmsg) != 0 && files->standby)
			return -1;
		if (control.exists)
			owned.control = &control;
	}
	if (files->host[0] == '\0') {
		if (postgres_remove_passfile(pg, errmsg) != 0)
			return -1;
	} else if (files->password[0] != '\0' &&
	    postgres_write_passfile(pg, files->password, errmsg) != 0)
		return -1;
	owned.new_timeline = files->new_timeline;
	owned.need_not_last = files->need_not_last;
	if (postgres_write_owned(pg, &owned, errmsg) != 0)
		return -1;
	/* Skipping unchanged files saves disk writes during a failover. */
	if (files->hba_stands)
		return 0;
	postgres_tls_save_root(pg);
	if (set_marker(pg, MARKER_GATE, files->gated, "clients stay out\n",
		errmsg) != 0)
		return -1;
	return postgres_write_hba(pg, addresses,
	    list_addresses(&files->addresses, addresses),
	    !files->gated      ? HBA_GATE_OPEN :
		files->rescues ? HBA_GATE_RESCUE :
				 HBA_GATE_CLOSED,
	    errmsg);
}

/*
 * Undoes other people's changes that would override failoverd's settings: a
 * missing include directive in postgresql.conf, and entries in
 * postgresql.auto.conf.
 */
static int
take_back_files(const struct postgres *pg, bool patient, bool *taken_back,
    char *errmsg)
{
	char changes[2048];
	const char *line;
	/* On a running server, such settings are reset through SQL instead. */
	const int result = postgres_take_back(pg, patient, changes,
	    sizeof(changes), taken_back, errmsg);

	if (result != 0)
		return result;
	for (line = changes; *line != '\0'; line += strspn(line, "\n")) {
		log_warning("act", "corrected PostgreSQL's configuration: %.*s",
		    (int)strcspn(line, "\n"), line);
		line += strcspn(line, "\n");
	}
	return 0;
}

/* ---- rewriting the files of a running server ---- */

/*
 * Nothing is written while another program is saving postgresql.conf, because
 * reloading a partial file without the include directive would clear
 * synchronous_standby_names.  The exception is a standby without an upstream,
 * which needs none of failoverd's settings, so a seal never waits for an
 * editor.
 */
static int
write_for_reload(const struct postgres *pg, const struct files *files,
    bool sealing, char *errmsg)
{
	bool taken_back;
	int result = take_back_files(pg, !sealing, &taken_back, errmsg);

	if (result == FILE_BEING_SAVED && !sealing)
		return -1;
	/* This is not fatal: callers verify the settings in effect by SQL. */
	if (result != 0)
		log_error("act", "%s", errmsg);
	else if (!sealing && !files->hba_stands)
		(void)issued_certificate_update(pg, &files->certificate);
	return work_write_files(pg, files, errmsg);
}

int
work_rewrite(const struct postgres *pg, const struct files *files, char *errmsg)
{
	const bool sealing = files->host[0] == '\0' &&
	    postgres_is_standby_configured(pg);

	if (write_for_reload(pg, files, sealing, errmsg) != 0)
		return -1;
	return sealing ? postgres_reload_unchecked(pg, errmsg) :
			 postgres_reload(pg, errmsg);
}

int
work_prepare_promotion(const struct postgres *pg,
    struct promotion_work *promotion, char *errmsg)
{
	int result = 0;

	if (logical_prepare_promotion(pg, promotion->epoch, promotion->wal_end,
		errmsg) != 0 ||
	    write_for_reload(pg, &promotion->files, false, errmsg) != 0)
		return -1;
	if (promotion->expected != 0)
		result = postgres_plant_histories(pg, promotion->timeline,
		    promotion->expected, promotion->replayed, errmsg);
	promotion->is_ahead = result == POSTGRES_HISTORY_AHEAD;
	if (result != 0)
		return -1;
	STOP_POINT(pg->data_dir, "promotion-prepared");
	return postgres_reload(pg, errmsg);
}

/* Makes the include the last line again, so that no setting overrides it. */
static int
restore_include(const struct postgres *pg, char *errmsg)
{
	bool taken_back;
	int result;

	if (postgres_uses_substitute_conf(pg))
		return 0;
	result = take_back_files(pg, false, &taken_back, errmsg);
	if (result == FILE_BEING_SAVED)
		return result;
	if (result != 0)
		log_error("act", "%s", errmsg);
	return postgres_check_include(pg, errmsg);
}

int
work_reload_again(const struct postgres *pg, char *errmsg)
{
	return restore_include(pg, errmsg) != 0 ? -1 :
						  postgres_reload(pg, errmsg);
}

/*
 * pg_ident.conf is handled first, because its reload must not happen while an
 * unvalidated pg_hba.conf is installed.
 */
static int
take_ident(const struct postgres *pg, char *errmsg)
{
	if (file_exists(pg->ident_file, errmsg) == 1 &&
	    file_await_saved(pg->ident_file, FILE_BRIEFLY_MS, errmsg) != 0)
		return FILE_BEING_SAVED;
	return postgres_write_ident(pg, errmsg) == 1 ?
	    postgres_reload(pg, errmsg) :
	    0;
}

int
work_hba(const struct postgres *pg, const struct hba_work *hba, char *errmsg)
{
	const char *addresses[HBA_ADDRESSES_MAX];
	unsigned count = list_addresses(&hba->addresses, addresses), first_line;
	int result;

	switch (hba->work.task.kind) {
	case TASK_TRY_HBA:
		/* A tool often replaces postgresql.conf in the same run. */
		result = restore_include(pg, errmsg);
		if (result == 0)
			result = take_ident(pg, errmsg);
		return result != 0 ?
		    result :
		    postgres_try_hba(pg, addresses, count, &first_line, errmsg);
	case TASK_KEEP_HBA:
		/* Rules that have been kept are not tried again. */
		return postgres_reload(pg, errmsg) != 0 ?
		    -1 :
		    postgres_keep_hba(pg, errmsg);
	default:
		/* A file that is newer than the last reload is a finding. */
		result = postgres_write_hba(pg, addresses, count, HBA_GATE_OPEN,
		    errmsg);
		return result != 0 ? result : postgres_reload(pg, errmsg);
	}
}

/* ---- starting ---- */

void
work_judge_gate(struct start_work *start, bool waited, bool beyond)
{
	start->gate_end.waited = waited;
	start->gate_end.beyond = beyond;
	start->files.gated = gate_is_needed(&start->gate_end);
	start->portless = start->portless && start->files.gated;
}

/*
 * Decides whether the restart gate is closed.  This must run before owned.conf
 * is rewritten.
 */
static int
find_gate(const struct postgres *pg, struct start_work *start, char *errmsg)
{
	struct postgres_control control;
	char names[SYNC_TEXT_MAX];
	bool waited, beyond = false;

	/*
	 * owned.conf still shows whether the previous server waited for
	 * standbys.  If the file is gone, assume that it did.
	 */
	waited = !postgres_find_setting(pg->owned_file,
		     "synchronous_standby_names", NULL, names, sizeof(names)) ||
	    names[0] != '\0';
	if (lsn_is_known(start->gate_end.fork)) {
		if (postgres_read_control(pg, &control, errmsg) != 0)
			return -1;
		beyond = postgres_has_wal_beyond(pg, &control,
		    start->gate_timeline, start->gate_end.fork);
	}
	work_judge_gate(start, waited, beyond);
	return set_marker(pg, MARKER_PORTLESS, start->portless,
	    "started without TCP\n", errmsg);
}

/*
 * Removes the WAL and history files that would lead PostgreSQL onto another
 * timeline than the upstream's.
 */
static int
drop_dead_ends(const struct postgres *pg, const struct start_work *start,
    char *errmsg)
{
	struct postgres_control control;

	/* If pg_control cannot be read now, the start is retried later. */
	if (postgres_read_control(pg, &control, errmsg) != 0)
		return -1;
	/* If pg_control is missing, let PostgreSQL report the problem. */
	if (!control.exists)
		return 0;
	if (lsn_is_known(start->cut) &&
	    postgres_cut_wal(pg, control.segment_bytes, start->cut_timeline,
		start->cut, errmsg) != 0)
		return -1;
	if (postgres_drop_dead_ends(pg, &control, start->was_ahead, errmsg) !=
	    0)
		return -1;
	/* PostgreSQL may be able to start even if this repair fails. */
	if (postgres_mend_first_files(pg, &control, errmsg) != 0)
		log_warning("act", "%s", errmsg);
	return 0;
}

/* A failure must not keep standby.signal from being written. */
static void
undo_promotion(const struct postgres *pg)
{
	struct postgres_control control;
	char errmsg[ERRMSG_MAX];

	if (postgres_read_control(pg, &control, errmsg) != 0 ||
	    (control.exists &&
		postgres_undo_promotion(pg, &control, errmsg) != 0))
		log_warning("act", "%s", errmsg);
}

/*
 * Installs the cluster-wide configuration.  A failure does not prevent the
 * start; the agent warns and tries again later.
 */
static void
install_configuration(const struct postgres *pg, struct start_work *start)
{
	struct configuration_install install = { .id = start->configuration,
		.node = start->files.self_name,
		.member_id = start->files.self_id,
		.starting = true };
	char errmsg[ERRMSG_MAX];

	if (configuration_install(pg, &install, errmsg) != 0)
		log_warning("conf", "%s", errmsg);
	if (install.untried)
		start->fallback.suspect_version = install.id.version;
}

/*
 * A server starts without the library rather than not at all.  The guard passes it
 * on, because the guard's child must be PostgreSQL from its first exec; see
 * is_orphan() in guard_link.c.
 */
static void
add_library(const struct postgres *pg, const struct start_work *start,
    struct arguments *argv)
{
	const char *library = PATH_JOIN(PATH_PARENT(start->guard_program),
	    "failover-commit.so");
	char errmsg[ERRMSG_MAX];

	if (trial_start_library(pg, library, argv, errmsg) != 0)
		log_warning("act",
		    "starting PostgreSQL without failover-commit.so: %s",
		    errmsg);
}

/*
 * Builds the command line.  If PostgreSQL rejects its configuration files, it
 * is started with the last configuration that worked.
 */
static int
fill_argv(const struct postgres *pg, struct start_work *start,
    struct arguments *argv, char *errmsg)
{
	char words[TEXT_MAX_LEN + 1] = "";
	struct postgres started;

	if (postgres_pick_conf(pg, start->log_from, &started, words,
		sizeof(words), errmsg) != 0 ||
	    postgres_shield_conf(pg, &started, errmsg) != 0)
		return -1;
	if (words[0] != '\0')
		log_warning("act",
		    "PostgreSQL rejects its configuration; starting it with "
		    "the previous one: %s",
		    words);
	memcpy(start->fallback.start_error, words, sizeof(words));
	started.portless = start->portless;
	return postgres_start_argv(&started, argv, errmsg);
}

/* The file is pg_subscription, unless VACUUM FULL has given that another one. */
static int
hold_subscriptions(const struct postgres *pg, bool rolls_back,
    struct arguments *argv, char *errmsg)
{
	struct stat file;
	int held;

	if (rolls_back &&
	    (stat(PATH_JOIN(pg->data_dir, "global/6100"), &file) != 0 ||
		file.st_size > 0) &&
	    marker_write(pg->state_dir, MARKER_SUBSCRIPTIONS, "", errmsg) != 0)
		return -1;
	held = marker_exists(pg->state_dir, MARKER_SUBSCRIPTIONS, errmsg);
	if (held > 0)
		ARGUMENTS_ADD(argv, "--max_logical_replication_workers=0",
		    "--" SUBSCRIPTIONS_HELD "=on");
	return held < 0 ? -1 : 0;
}

static int
start_server(const struct postgres *pg, struct start_work *start, char *errmsg)
{
	struct arguments argv, prefix = { 0 };
	struct guard_options options = { 0 };
	char socket_path[CONF_PATH_MAX + 32];
	bool standby = start->files.standby;

	postgres_remove_lost_found(pg);
	postgres_clear_obstacles(pg);
	if (start->suspected &&
	    postgres_judge_end(pg, start->log_from, &start->blamed,
		start->words, sizeof(start->words), errmsg) != 0)
		return -1;
	if (start->blamed)
		return 0;
	if (standby && !postgres_is_standby_configured(pg)) {
		logical_mark_originals(pg);
		undo_promotion(pg);
	}
	/*
	 * standby.signal comes first, so that a standby remains one after a
	 * crash.
	 */
	if (postgres_set_standby(pg, standby, errmsg) != 0)
		return -1;
	if (standby && drop_dead_ends(pg, start, errmsg) != 0)
		return -1;
	install_configuration(pg, start);
	if (postgres_check_listen(pg, start->files.link_address,
		start->files.member_count <= 1, errmsg) != 0 ||
	    find_gate(pg, start, errmsg) != 0 ||
	    postgres_prepare_agent_access(pg, errmsg) != 0 ||
	    postgres_restore_conf(pg, errmsg) != 0 ||
	    work_write_files(pg, &start->files, errmsg) != 0 ||
	    take_back_files(pg, true, &start->taken_back, errmsg) != 0)
		return -1;
	/* The trial of a certificate needs the other files to be in place. */
	if (issued_certificate_update(pg, &start->files.certificate) &&
	    work_write_files(pg, &start->files, errmsg) != 0)
		return -1;
	if (start->drops_slots && logical_remove_all(pg, errmsg) != 0)
		return -1;
	if (start->slots_epoch != 0)
		logical_fetch(pg, start->slots_source, start->slots_epoch);
	/* The list of tablespaces is needed only for a later reclone. */
	if (postgres_note_places(pg, errmsg) != 0)
		log_warning("act", "%s", errmsg);
	if (postgres_free_pidfile(pg, errmsg) != 0)
		return -1;
	if (fill_argv(pg, start, &argv, errmsg) != 0 ||
	    hold_subscriptions(pg, start->drops_slots, &argv, errmsg) != 0 ||
	    postgres_note_start(pg, &start->log_from, errmsg) != 0)
		return -1;
	snprintf(socket_path, sizeof(socket_path), "%s/guard.sock",
	    pg->run_dir);
	options.program = start->guard_program;
	options.socket_path = socket_path;
	options.log_file = pg->log_file;
	options.data_dir = pg->data_dir;
	options.agent = start->page;
	options.watch_standby_signal = standby;
	options.watchdog = start->watchdog;
	options.alive_file = MARKER_PATH(pg->state_dir, MARKER_ALIVE);
	add_library(pg, start, &prefix);
	options.prefix = prefix.argv;
	options.postgres_argv = argv.argv;
	return guard_start(&options, errmsg);
}

int
work_start(const struct postgres *pg, struct start_work *start, char *errmsg)
{
	const uint8_t known = start->verdict.doubt.kind;
	struct file_verdict found, unchanged;
	int result;

	if (start->was_stopped && postgres_forget_attempt(pg, errmsg) != 0)
		log_warning("act", "%s", errmsg);
	/*
	 * A server that this agent does not know about could be streaming into
	 * the files that are about to be changed.
	 */
	if (postgres_check_stopped(pg, errmsg) != 0 ||
	    tablespace_disks_check(pg, errmsg) != 0)
		return -1;
	if (!file_record_examine(pg,
		start->knows_files ? FILES_SKIP : FILES_EXAMINE, &found))
		return fail(errmsg, "another server has started meanwhile");
	start->verdict = found;
	start->is_refused = found.is_unreadable || found.doubt.kind != known;
	if (start->is_refused)
		return 0;
	if (file_record_begin(pg, &found, errmsg) != 0)
		return -1;
	result = start_server(pg, start, errmsg);
	/* A server that does not start invites people to work on its files. */
	if (result != 0 || start->blamed)
		(void)file_record_examine(pg, FILES_ONLY_RECORD, &unchanged);
	return result;
}
