/*
 * assessment_states.h - the states whose output assessment_test.c compares.
 *
 * Each function changes a healthy cluster of three, whose coordinator is n2.
 */
#ifndef FAILOVERD_ASSESSMENT_STATES_H
#define FAILOVERD_ASSESSMENT_STATES_H

#include "cluster_agent.h"
#include "core/rejoin_phase.h"
#include "core/remedy.h"
#include "core/texts.h"
#include "execute/archiver.h"

#define HOUR_US		  INT64_C(3600000000)
#define NOW_US		  agent_wall_us(NULL)
#define SET(field, value) shorten_copy(field, sizeof(field), value)

/* what the checks of each member find, by its ID */
static struct check_facts facts[MEMBERS_MAX + 1];
static struct archive_gaps overdue;

static void
healthy(void)
{
}

static void
no_majority(void)
{
	agent.is_cut_off = true;
	agent.server.disks.space[SPACE_STATE] = (struct space){ 1 << 20,
		1 << 30, 0, SPACE_OUT };
}

static void
election(void)
{
	agent.is_cut_off = true;
	agent.local.link_count = 1;
	agent.local.links[0] = (struct agent_link){ .node = "n3",
		.member_id = 3 };
}

static void
removed(void)
{
	agent.is_cut_off = agent.local.removed = true;
}

static void
shut_out(void)
{
	agent.is_cut_off = agent.local.shut_out.is_copy = true;
	agent.local.shut_out.refused = w.now;
}

static void
new_coordinator(void)
{
	view_reset(&w.view, w.now);
	say(2);
}

static void
standby_silent(void)
{
	fall_silent(3, 60000);
}

static void
primary_silent(void)
{
	primary_vanishes(w.state.settings.detect_ms, PORT_ANSWERS);
}

static void
primary_lost(void)
{
	primary_vanishes(60000, PORT_SILENT);
}

static void
sealed(void)
{
	primary_dies();
	seal(2);
}

static void
promoting(void)
{
	sealed();
	promote(2, 2, 1, 3, 0);
}

static void
failed_over(void)
{
	promoting();
	opened(2, HERE);
	be_well_all();
	report_of(1)->receiver_streaming = false;
	report_of(1)->pg_state = PG_REWINDING;
	report_of(1)->more.rejoin = (struct report_rejoin){ 1, 1 << 20, 1 << 24,
		3000 };
	report_of(2)->more.slots.lost = (struct slot_harm){ 2, "orders" };
	say_all();
}

static void
takeover_barred(void)
{
	member_of(2)->no_failover = member_of(3)->no_failover = true;
	primary_lost();
}

static void
switching(void)
{
	start_job(JOB_SWITCHOVER, JOB_STEP_STOP, 2, false);
	report_of(1)->pg_state = PG_STOPPING;
	say_all();
}

static void
paused(void)
{
	pause_until(NOW_US + HOUR_US);
	member_of(3)->maintenance_us = NOW_US + HOUR_US;
	member_of(2)->priority = 5;
}

static void
commits_wait(void)
{
	w.state.settings.durability = DURABILITY_REQUIRED;
	report_of(1)->walsender_count = 0;
	report_of(2)->receiver_streaming = false;
	report_of(3)->receiver_streaming = false;
	SET(report_of(3)->message, "could not connect:\n\"\xff\"");
	say_all();
	pass_ms(11000);
	say_all();
}

static void
asynchronous(void)
{
	sync_begin(0, 0, 0);
	sync_done();
	member_of(2)->no_sync = true;
	member_of(3)->apply_delay_ms = 60000;
	report_of(3)->receiver_streaming = false;
	say_all();
}

static void
sync_changing(void)
{
	sync_begin(1, 2, 0);
}

static void
clients_refused(void)
{
	struct report_more *more = &report_of(1)->more;

	more->clients = CLIENTS_REFUSED;
	SET(more->clients_error, "could not access file \"x\"");
	more->activity = (struct report_activity){ 98, 100, 3, 7, 2000, true };
	report_of(1)->gated = true;
	say_all();
}

static void
lagging(void)
{
	struct report *primary = report_of(1);

	primary->insert_lsn = primary->flush_lsn = LSN(UINT64_C(2) * HERE);
	primary->walsenders[0].flush = primary->flush_lsn;
	primary->walsenders[1].replay_lag_ms = 70000;
	member_of(3)->lagging = true;
	report_of(2)->replay_paused = REPLAY_PAUSED;
	say_all();
}

static void
needs_clone(void)
{
	report_of(3)->receiver_streaming = false;
	report_of(3)->order_result = ORDER_FAILED;
	SET(report_of(3)->message,
	    "the rewind failed; it has to be cloned again: failoverctl "
	    "reclone n3");
	member_of(2)->reclone = 7;
	say_all();
}

static void
damaged(void)
{
	report_of(3)->more.health.damage = DAMAGE_REMOVED;
	SET(report_of(3)->more.health.damage_text, "base/5 is missing");
	report_of(3)->more.copy = COPY_BROKEN;
	report_of(2)->more.wal_state = (struct report_wal_state){
		WAL_FAULT_CONFLICT, LSN(HERE), LSN(0)
	};
	say_all();
}

static void
disks(void)
{
	report_of(1)->space[SPACE_WAL] = (struct space){ 1 << 20, 1 << 30, 500,
		SPACE_OUT };
	report_of(3)->space[SPACE_STATE] = (struct space){ 1 << 26, 1 << 30, 0,
		SPACE_LOW };
	facts[1].disk[SPACE_WAL].space = report_of(1)->space[SPACE_WAL];
	say_all();
}

static void
host_troubles(void)
{
	struct report *report = report_of(3);

	report->watchdog_missing = report->secrets_missing = true;
	report->pending_restart = report->more.program.replaced = true;
	report->more.manager = (struct report_manager){
		.kind = MANAGER_PATRONI, .enabled = true, .unit = "patroni"
	};
	SET(report->pending, "max_connections 100 -> 200");
	SET(report->agent_version, "0.2+c45ce67");
	SET(report->more.libraries.collations, "en_US");
	report_of(1)->more.wraparound = (struct report_wraparound){
		"transaction IDs", 5000, "shop", "slot a"
	};
	say_all();
}

static void
settings_wrong(void)
{
	SET(facts[1].setting[SETTING_fsync], "off");
	SET(facts[1].setting[SETTING_max_connections], "200");
	SET(facts[2].setting[SETTING_holds_cancel], "");
	SET(facts[2].setting[SETTING_wal_keep_size], "0");
	SET(facts[3].setting[SETTING_recovery_end_command], "true");
	facts[1].subscription = (struct check_remark){ "feed", "shop", 1 };
	facts[2].overridden = (struct check_remark){ "port", "/a.conf", 1 };
	facts[3].hba_has_reject = false;
	report_of(1)->dangers = 1 << CHECK_FSYNC;
	say_all();
}

static void
checks_fail(void)
{
	facts[1].certificate_ends_s = facts[1].now_s + 86400;
	SET(facts[1].service, "postgresql.service");
	SET(facts[2].role.value, "md5");
	facts[2].port_count = 1;
	facts[2].ports[0] = (struct check_port){ "n3", "10.0.0.3:5432",
		"PostgreSQL", PORT_SILENT };
	facts[3].server_answered = false;
	SET(facts[3].server_error, "timeout");
}

static void
read_only_database(void)
{
	SET(agent.checker.restricted[0].name, "\"a\\b\"");
	SET(agent.checker.restricted[1].name, "shop");
	agent.checker.restricted_count = 2;
}

static void
differences(void)
{
	report_of(2)->more.differences = report_of(3)->more.differences =
	    (struct report_differences){ .epoch = 1,
		    .setting_count = 1,
		    .settings = "work_mem",
		    .missing = "postgis" };
	report_of(1)->more.callers = (struct report_callers){ 1,
		{ { "10.0.0.9", 3, true } } };
	report_of(1)->more.haproxy = (struct report_haproxy){ 1,
		{ { "10.0.0.8", 2 } } };
	say_all();
}

static void
add_silence(const char *key)
{
	struct command command = command_of(CMD_SECTION);

	w.state.level = LEVEL_RECOVERY;
	command.u.row = (struct section_row){ .tag = SECTION_SILENCES,
		.until_us = NOW_US + HOUR_US,
		.value = "planned" };
	SET(command.u.row.key, key);
	apply(&command);
}

static void
silenced(void)
{
	standby_silent();
	add_silence("agent n3");
	add_silence("from_a_later_version n1");
}

static void
partly_silenced(void)
{
	disks();
	read_only_database();
	settings_wrong();
	add_silence("disk n1/wal");
	add_silence("read_only database/shop");
	add_silence("wal_kept sales");
}

static void
growing(void)
{
	set_phase(add_member("w1", false), MEMBER_READY, false);
	be_well(4);
	add_member("n5", true);
	start_job(JOB_CLONE, 0, 0, false);
	say(4);
}

static void
observed(void)
{
	w.state.watch.on = true;
	for (uint32_t id = 1; id <= 3; id++) {
		member_of(id)->phase = MEMBER_WATCHED;
		report_of(id)->more.manager.kind = MANAGER_PATRONI;
		report_of(id)->more.manager.runs = true;
	}
	report_of(3)->pg_state = PG_STARTING;
	report_of(3)->probe = PROBE_REFUSED;
	SET(report_of(3)->message, "28P01: password authentication failed");
	say_all();
}

static void
stayed_behind(void)
{
	member_of(3)->has_data = false;
	member_of(3)->kept = true;
	w.state.upgrade.previous.major = 11;
	w.state.pg_major = 12;
}

static void
two_sites(void)
{
	SET(member_of(1)->site, "east");
	SET(member_of(2)->site, "east");
	SET(member_of(3)->site, "west");
	w.state.settings.sync_site = SYNC_SITE_REMOTE;
}

static void
site_lost(void)
{
	two_sites();
	no_majority();
}

static void
late_commits(void)
{
	two_sites();
	member_of(3)->given_up = true;
	report_of(3)->more.site = (struct report_site){ 0, LATE_COMMITS_HELD,
		12 };
	say_all();
}

static void
virtual_ip(void)
{
	for (uint32_t id = 1; id <= 2; id++)
		report_of(id)->more.virtual_ip = (struct report_virtual_ip){
			.address = "10.0.0.100", .prefix = 24, .held = id == 1
		};
	say_all();
}

static void
virtual_ip_missing(void)
{
	virtual_ip();
	report_of(1)->more.virtual_ip.held = false;
	report_of(2)->more.virtual_ip.no_listener = true;
	say_all();
}

static void
backed_up(void)
{
	struct repository *repository = &w.state.repositories[0];

	w.state.level = LEVEL_RECOVERY;
	SET(w.state.settings.archive_command, "pgbackrest archive-push %p");
	w.state.archived.segment_bytes = 1 << 24;
	SET(repository->spec.place, "/mnt/backups");
	SET(repository->spec.stanza, "sales");
	repository->backup = repository->test = (struct backup_job_outcome){ 1,
		NOW_US - HOUR_US, 60, NOW_US - HOUR_US, 0, "done" };
}

static void
backups_fail(void)
{
	struct repository *repository = &w.state.repositories[0];

	backed_up();
	repository->backup.failures = repository->test.failures = 2;
	SET(repository->backup.text, "the disk is full");
	SET(repository->test.text, "there is no room for a test: 1 MB");
	repository->run = (struct backup_job_run){ 3, BACKUP_JOB_FULL, 3, 3, 1,
		NOW_US };
	w.state.restore.step = RESTORE_READY;
	w.state.restore.timeline = w.state.restore.member_id = 3;
	SET(report_of(1)->more.libraries.pgbackrest, "2.45");
	SET(report_of(3)->more.libraries.pgbackrest, "2.55");
	say_all();
}

static void
corrupt_pages(void)
{
	backed_up();
	SET(w.state.repositories[0].backup.text,
	    "corrupt pages on n3: base/5/1, in backup 1F");
	SET(w.state.repositories[0].walk.text,
	    "corrupt pages on n2, n3: base/5/1");
}

static void
archive_gaps(void)
{
	struct archived *archived = &w.state.archived;

	backed_up();
	archived->count = 2;
	for (uint64_t i = 0; i < 2; i++)
		archived->ranges[i] = (struct archived_range){
			{ 1, LSN(i << 25), LSN((2 * i + 1) << 24) },
			NOW_US - HOUR_US
		};
	overdue.segment_bytes = 1 << 24;
	overdue.count = 1;
	overdue.list[0].wal = (struct wal_range){ 1, LSN(1 << 24),
		LSN(1 << 25) };
}

static void
backups_missing(void)
{
	agent.checker.lacks_backups = true;
}

/* n3 does not stream, and a restart has not helped. */
static void
clone_advised(void)
{
	struct command order = command_of(CMD_SECTION);

	w.state.level = LEVEL_NEWEST;
	order.u.row = (struct section_row){ .tag = SECTION_REMEDIES,
		.until_us = NOW_US + REMEDY_KEPT_US / 2,
		.key = "3 1" };
	snprintf(order.u.row.value, sizeof(order.u.row.value), "%d %u",
	    REMEDY_RESTART, member_of(3)->incarnation);
	apply(&order);
	w.state.settings.reclone = RECLONE_ASK;
	report_of(3)->receiver_streaming = false;
	report_of(3)->more.remedy = (struct report_remedy){
		.trouble = TROUBLE_STALLED,
		.lasted_ms = 50000,
		.taken_us = order.u.row.until_us,
		.reason = "invalid magic number 0000"
	};
	pass_ms(50000);
	say_all();
}

/* The primary lacks files, so reclone would be refused. */
static void
clone_refused(void)
{
	clone_advised();
	report_of(1)->more.health.damage = DAMAGE_REMOVED;
	SET(report_of(1)->more.health.damage_text, "base/5 is missing");
	say_all();
}

/* clang-format off */
#define STATE(function) { #function, function, 3 }
static const struct {
	const char *name;
	void (*enter)(void);
	uint32_t members;
} states[] = {
	STATE(healthy), { "one_node", healthy, 1 }, { "two_nodes", healthy, 2 },
	STATE(no_majority), STATE(election), STATE(removed), STATE(shut_out),
	STATE(new_coordinator), STATE(standby_silent), STATE(silenced),
	STATE(primary_silent), STATE(primary_lost), STATE(primary_dies),
	STATE(sealed), STATE(promoting), STATE(failed_over),
	STATE(takeover_barred), STATE(switching), STATE(paused),
	STATE(commits_wait), STATE(asynchronous), STATE(sync_changing),
	STATE(clients_refused), STATE(lagging), STATE(needs_clone),
	STATE(damaged), STATE(disks), STATE(partly_silenced),
	STATE(host_troubles), STATE(settings_wrong), STATE(checks_fail),
	STATE(read_only_database), STATE(differences), STATE(growing),
	STATE(observed), STATE(stayed_behind), STATE(two_sites),
	STATE(site_lost), STATE(late_commits), STATE(virtual_ip),
	STATE(virtual_ip_missing), STATE(backed_up), STATE(backups_fail),
	STATE(corrupt_pages), STATE(archive_gaps), STATE(backups_missing),
	STATE(clone_advised), STATE(clone_refused)
};
/* clang-format on */

#endif
