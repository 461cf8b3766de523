/*
 * check.c - what the own node is like, collected without waiting for it.
 *
 * The facts come in parts, each with the age of its last result.  Whoever asks takes
 * the results that are newer than the question, and an older part counts as silent.
 * A part that hangs is not begun a second time, and never blocks the loop.
 */
#include "checks/check.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "check_rows.h"
#include "checker.h"
#include "core/shorten.h"
#include "execute/archiver.h"
#include "execute/member_address.h"
#include "checks/check_round.h"
#include "checks/check_tls.h"
#include "host/postgres_setting.h"
#include "lib/allocate.h"
#include "lib/background.h"
#include "lib/directory.h"
#include "lib/log.h"
#include "lib/secret_file.h"
#include "net/password.h"
#include "pgbackrest/messages.h"
#include "pgbackrest/pgbackrest_version.h"
#include "postgres/postgres_fallback.h"
#include "postgres/postgres_tls.h"

#define SQL_MS	      1000
#define PROGRAM_MS    1000
#define VERSION_MS    20000 /* between two runs of pgbackrest */
#define PORT_MS	      1500
#define LOGIN_MS      300000 /* between two, where they went well */
#define WATCH_MS      60000
#define WATCH_SOON_MS 2000  /* after a look that got no answer */
#define KEEP_MS	      40000 /* what the files say, while all is well */

/* What a worker thread needs, and what it finds. */
struct check_job {
	struct checker *checker;
	struct postgres pg;
	struct conf conf;
	bool backups_settled, lacks_backups; /* see check_backups.h */
	bool is_staging, asks_pgbackrest;
	char pgbackrest[32];
	struct check_facts facts;
};

struct checker *
checker_new(struct server *server, const struct node_asker *asker,
    const struct control_calls *calls)
{
	struct checker *checker = allocate(sizeof(*checker));

	checker->local = server->local;
	checker->server = server;
	checker->asker = asker;
	checker->calls = calls;
	return checker;
}

/* By its name: whoever is to put it right thinks of nodes. */
static void
name_slot_member(const struct state *state, struct check_facts *facts)
{
	char slot[80];
	uint32_t i;

	for (i = 0; i < state->member_count; i++) {
		postgres_slot_name(state->members[i].name, slot, sizeof(slot));
		if (strcmp(slot, facts->slot_lost.name) == 0)
			memcpy(facts->slot_member, state->members[i].name,
			    sizeof(facts->slot_member));
	}
}

/* ---- the parts ---- */

/* Part i has the members of struct check_facts from element i to element i + 1. */
static const size_t bounds[] = {
	[PART_SERVER] = offsetof(struct check_facts, server_answered),
	[PART_SETTINGS] = offsetof(struct check_facts, setting),
	[PART_LOGINS] = offsetof(struct check_facts, login_without),
	[PART_FILES] = offsetof(struct check_facts, files_known),
	[PART_PORTS] = offsetof(struct check_facts, port_count),
	[PART_TLS] = sizeof(struct check_facts),
	[PART_COUNT] = sizeof(struct check_facts)
};

static void
copy_part(struct check_facts *to, const struct check_facts *from,
    enum check_part_id id)
{
	memcpy((char *)to + bounds[id], (const char *)from + bounds[id],
	    bounds[id + 1] - bounds[id]);
}

/* Without a result, the one that the part has counts as new. */
static void
end_part(struct checker *checker, enum check_part_id id,
    const struct check_facts *result)
{
	if (result != NULL)
		copy_part(&checker->facts, result, id);
	checker->parts[id] = (struct check_part){ .ended = monotime_now() };
	local_ask_turn(checker->local, TURN_STEP);
}

static void
fill_node(const struct checker *checker, struct check_facts *facts)
{
	const struct state *state = &checker->local->state;
	const struct reign *reign = state_reign(state);
	const struct member *self = state_member(state,
	    local_self(checker->local));

	snprintf(facts->node, sizeof(facts->node), "%s",
	    checker->local->conf.node);
	if (reign != NULL)
		snprintf(facts->primary, sizeof(facts->primary), "%s",
		    state_name(reign->primary_id, state));
	facts->has_data = checker->local->conf.has_postgresql &&
	    !checker->server->watched.on && (self == NULL || !self->kept);
	facts->is_primary = reign != NULL &&
	    reign->primary_id == local_self(checker->local);
	facts->other_data_members = state_data_members(state);
	if (self != NULL && self->has_data && facts->other_data_members > 0)
		facts->other_data_members--;
	facts->durability = (uint8_t)state->settings.durability;
	memcpy(facts->archive_command, state->settings.archive_command,
	    sizeof(facts->archive_command));
	facts->now_s = clock_wall_us() / 1000000;
	facts->server_expected = self == NULL || self->phase == MEMBER_READY;
	facts->guarded = checker->server->guarded;
	memcpy(facts->owned_file, checker->server->pg.owned_file,
	    sizeof(facts->owned_file));
	memcpy(facts->config_file, checker->server->pg.config_file,
	    sizeof(facts->config_file));
	memcpy(facts->hba_file, checker->server->pg.hba_file,
	    sizeof(facts->hba_file));
	if (facts->server_error[0] == '\0')
	shorten_format(facts->server_error, sizeof(facts->server_error),
	    "the server's state is \"%s\"",
	    pg_state_name(guarded_state(checker->server)));
}

/* ---- the server ---- */

static void
take_rows(struct checker *checker, struct check_facts *facts, int row_count,
    const char *const *rows, struct text_buffer *kept)
{
	unsigned *count = &checker->restricted_count;

	*count = 0;
	for (int i = 0; i < row_count; i++, rows += 3) {
		const char *kind = rows[0] != NULL ? rows[0] : "";
		const char *name = rows[1] != NULL ? rows[1] : "";
		const char *text = rows[2] != NULL ? rows[2] : "";

		if (strcmp(kind, "restricted") == 0 &&
		    *count < RESTRICTED_MAX) {
			struct restricted_database *one =
			    &checker->restricted[(*count)++];

			shorten_copy(one->name, sizeof(one->name), name);
			shorten_copy(one->limit, sizeof(one->limit), text);
		} else if (strcmp(kind, "kept") != 0)
			check_rows_take(facts, kind, name, text);
		else
			postgres_put_setting(kept, name, text);
	}
}

/* The server reads its files for us: now and then, while nothing is wrong. */
static void
keep_settings(struct checker *checker, const struct check_finding *findings)
{
	checker->settings_due = monotime_add_ms(monotime_now(), KEEP_MS);
	for (unsigned id = 0; id < CHECK_COUNT; id++)
		if (findings[id].level >= CHECK_WARN)
			checker->settings_due = monotime_now();
}

/* The reports carry what the guarantees rest on. */
static void
note_dangers(struct checker *checker, const struct check_facts *facts,
    const struct check_finding *findings)
{
	const uint32_t before = checker->dangers;

	checker->watched = checker->local->now;
	checker->dangers = check_dangers(findings);
	checker->commits.some_do_not_wait = check_finds_unawaited(facts);
	checker->lacks_library = findings[CHECK_CANCEL].level == CHECK_WARN;
	for (unsigned id = 0; id < CHECK_COUNT && id < 32; id++)
		if ((checker->dangers & ~before) >> id & 1)
			log_warning("check", "%s: %s. %s", check_name(id),
			    findings[id].text, findings[id].fix);
	if (checker->dangers != before)
		local_ask_turn(checker->local, TURN_REPORT);
}

static void
rows_answered(void *arg, const char *error, int row_count, int column_count,
    const char *const *rows)
{
	struct checker *checker = arg;
	struct check_facts facts = { .loaded_us = checker->asked_loaded_us,
		.server_answered = error == NULL && column_count == 3 };
	struct check_finding findings[CHECK_COUNT] = { 0 };
	struct text_buffer settings = { 0 };
	SCOPED_FREE char *lines = NULL;

	shorten_copy(facts.server_error, sizeof(facts.server_error),
	    error != NULL ? error : "");
	fill_node(checker, &facts);
	if (facts.server_answered) {
		copy_part(&facts, &checker->facts, PART_LOGINS);
		copy_part(&facts, &checker->facts, PART_FILES);
		if (checker->recalls)
			copy_part(&facts, &checker->facts, PART_SETTINGS);
		take_rows(checker, &facts, row_count, rows, &settings);
		lines = text_finish(&settings, NULL);
		name_slot_member(&checker->local->state, &facts);
		check_xmin_take(checker, &facts);
		check_senders_take(checker, &facts);
		check_judge(&facts, findings);
		note_dangers(checker, &facts, findings);
	}
	if (facts.server_answered && !checker->recalls) {
		keep_settings(checker, findings);
		check_conf_take(checker, &facts, lines, checker->asked_us);
	}
	end_part(checker, PART_SERVER, &facts);
	end_part(checker, PART_SETTINGS, &facts);
}

static void
ask_server(struct checker *checker, bool often)
{
	struct probe *probe = checker->server->probe;
	const char *params[2] = { checker->server->pg.owned_file,
		PATH_JOIN(checker->local->conf.state_dir, POSTGRES_KEPT_CONF) };

	if (checker->parts[PART_SERVER].is_busy)
		return;
	checker->parts[PART_SERVER].is_busy = true;
	checker->asked_us = clock_wall_us();
	checker->asked_loaded_us = probe_loaded_us(probe);
	checker->recalls = often && checker->facts.server_answered &&
	    checker->facts.loaded_us == checker->asked_loaded_us &&
	    monotime_before(monotime_now(), checker->settings_due);
	probe_command(probe, checker->recalls ? check_rows_often : check_rows_all,
	    checker->recalls ? 0 : 2, params, SQL_MS, rows_answered, checker);
}

/* ---- files and logins ---- */

static int
files_run(void *arg, char *errmsg)
{
	struct check_job *job = arg;
	struct check_facts *facts = &job->facts;

	if (job->asks_pgbackrest)
		(void)pgbackrest_installed_version(job->pgbackrest, PROGRAM_MS,
		    errmsg);
	check_look_at_files(&job->pg, facts->has_data, job->conf.state_dir,
	    facts);
	(void)secret_files_check(&job->conf, geteuid(), facts->secret_error,
	    facts->secret_fix);
	job->lacks_backups = facts->has_data &&
	    check_backups_look(job->pg.data_dir, job->backups_settled);
	job->is_staging = facts->has_data &&
	    entry_exists(job->pg.data_dir, STAGING_FILE);
	return 0;
}

/* How fast they fill only whoever looks all the time knows. */
static void
take_disks(const struct server *server, struct check_facts *facts)
{
	const struct space *known = server->disks.space;

	for (unsigned i = 0; i < SPACE_COUNT; i++) {
		facts->disk[i].space.fill_rate = known[i].fill_rate;
		facts->disk[i].space.level = known[i].level;
	}
	facts->disk_warn_ms = server->local->state.settings.disk_warn_ms;
}

/* It stands still when the next file is the same for a while. */
static void
take_archive(struct checker *checker, struct check_facts *facts)
{
	if (strcmp(checker->unarchived, facts->unarchived_first) != 0 ||
	    strcmp(checker->archive_command, facts->archive_command) != 0) {
		memcpy(checker->archive_command, facts->archive_command,
		    sizeof(checker->archive_command));
		memcpy(checker->unarchived, facts->unarchived_first,
		    sizeof(checker->unarchived));
		checker->unarchived_since = monotime_now();
	}
	checker->unarchived_count = facts->unarchived;
	if (facts->unarchived > 0)
		facts->unarchived_ms = monotime_diff_ms(monotime_now(),
		    checker->unarchived_since);
}

static void
files_done(void *arg, const char *error)
{
	struct check_job *job = arg;
	struct checker *checker = job->checker;

	(void)error;
	if (job->pgbackrest[0] != '\0') {
		memcpy(checker->pgbackrest, job->pgbackrest,
		    sizeof(job->pgbackrest));
		checker->pgbackrest_due = monotime_add_ms(monotime_now(),
		    VERSION_MS);
	}
	checker->lacks_backups = job->lacks_backups;
	checker->is_staging = job->is_staging;
	take_disks(checker->server, &job->facts);
	take_archive(checker, &job->facts);
	end_part(checker, PART_FILES, &job->facts);
}

static int
login_run(void *arg, char *errmsg)
{
	struct check_job *job = arg;
	char password[128];

	if (password_read(&job->conf, password, sizeof(password), errmsg) != 0)
		password[0] = '\0';
	check_try_logins(&job->pg, password, &job->facts);
	explicit_bzero(password, sizeof(password));
	return 0;
}

static void
login_done(void *arg, const char *error)
{
	struct check_job *job = arg;
	struct checker *checker = job->checker;
	struct check_finding findings[CHECK_COUNT] = { 0 };

	(void)error;
	checker->login_loaded_us = job->facts.loaded_us;
	end_part(checker, PART_LOGINS, &job->facts);
	/* Only a login may show that the replication role needs no password. */
	if (!checker->facts.server_answered)
		return;
	fill_node(checker, &checker->facts);
	check_judge(&checker->facts, findings);
	note_dangers(checker, &checker->facts, findings);
}

/* The server may log each login, so a good result stands until a reload. */
static bool
knows_logins(const struct checker *checker, int64_t loaded_us)
{
	return checker->facts.login_without == LOGIN_REFUSED &&
	    checker->facts.login_with == LOGIN_ACCEPTED &&
	    checker->login_loaded_us == loaded_us &&
	    background_age_ms(&checker->logins, monotime_now()) < LOGIN_MS;
}

static void
start_workers(struct checker *checker, struct check_job *job, bool server,
    bool often)
{
	const struct local *local = checker->local;

	job->backups_settled = check_backups_are_settled(checker);
	job->asks_pgbackrest = repository_is_set(&local->state, 0) &&
	    !(often &&
		monotime_before(monotime_now(), checker->pgbackrest_due));
	memcpy(job->facts.restore_command, local->state.settings.restore_command,
	    sizeof(job->facts.restore_command));
	checker->parts[PART_FILES].is_busy |= background_try(local->loop,
	    &checker->files, WORKERS_INSPECT, files_run, files_done, job,
	    sizeof(*job));
	if (!server || checker->logins.busy)
		return;
	job->facts.loaded_us = probe_loaded_us(checker->server->probe);
	if (often && knows_logins(checker, job->facts.loaded_us))
		end_part(checker, PART_LOGINS, NULL);
	else
		checker->parts[PART_LOGINS].is_busy = background_try(local->loop,
		    &checker->logins, WORKERS_NETWORK, login_run, login_done, job,
		    sizeof(*job));
}

/* ---- TLS ---- */

static void
tls_checked(void *arg, const struct tls_verdict *verdict)
{
	struct checker *checker = arg;

	check_note(checker, CHECK_TLS, verdict->level,
	    verdict->level == CHECK_PASS ?
		"" :
		"Correct the problem and run "
		"\"failoverctl reload\", or lower " SETTING_SSLMODE
		". " TLS_HINT_PAGE,
	    "replication needs sslmode=%s, %s %s",
	    sslmode_name(checker->local->state.settings.tls.mode),
	    verdict->level == CHECK_PASS ? "and" : "but", verdict->text);
	end_part(checker, PART_TLS, NULL);
}

static void
start_tls_check(struct checker *checker, const struct check_facts *facts)
{
	const struct replication_tls *tls = &checker->local->state.settings.tls;
	bool *is_busy = &checker->parts[PART_TLS].is_busy;

	if (tls->mode == SSLMODE_PREFER || !facts->has_data ||
	    !facts->server_expected)
		check_note(checker, CHECK_TLS, CHECK_NONE, "", "%s", "");
	else if (!*is_busy)
		*is_busy = check_tls(checker->server, tls, TLS_WATCH, "",
			       tls_checked, checker) == 0;
}

/* ---- ports ---- */

static void
end_ports_if_answered(struct checker *checker)
{
	struct check_facts *facts = &checker->facts;

	for (unsigned i = 0; i < checker->port_count; i++)
		if (checker->ports[i].is_awaited)
			return;
	facts->port_count = checker->port_count;
	for (unsigned i = 0; i < checker->port_count; i++)
		facts->ports[i] = checker->ports[i].port;
	end_part(checker, PART_PORTS, NULL);
}

static void
port_answered(void *arg, int answer)
{
	struct asked_port *asked = arg;

	asked->port.answer = (uint8_t)answer;
	asked->is_awaited = false;
	end_ports_if_answered(asked->checker);
}

/* Each connection costs PostgreSQL a process, so an answer that was just seen counts. */
static void
ask_port(struct checker *checker, const struct member *member, const char *what,
    const char *address, bool is_seen)
{
	struct asked_port *asked = &checker->ports[checker->port_count++];
	uv_loop_t *loop = checker->local->loop;
	char text[ADDRESS_MAX_LEN + 1];

	*asked = (struct asked_port){ .checker = checker,
		.port = { .what = what,
		    .answer = is_seen ? PORT_ANSWERS : PORT_SILENT } };
	shorten_copy(asked->port.node, sizeof(asked->port.node), member->name);
	shorten_copy(asked->port.address, sizeof(asked->port.address), address);
	if (is_seen)
		return;
	address = member_address_numeric(checker->server, member, address, text);
	asked->is_awaited = (strcmp(what, "PostgreSQL") == 0 ?
		probe_port(loop, address, PORT_MS, port_answered, asked) :
		probe_listener(loop, address,
		    strcmp(what, "HTTP") == 0 ? "8008" : "7432", PORT_MS,
		    port_answered, asked)) == 0;
}

static bool
has_answered(const struct report_more *more, uint32_t member_id)
{
	uint32_t i;

	for (i = 0; i < more->reach_count; i++)
		if (more->reaches[i].member_id == member_id)
			return more->reaches[i].reach == REACH_ANSWERS;
	return false;
}

static void
ask_ports(struct checker *checker, bool often)
{
	const struct local *local = checker->local;
	const struct member *self = state_member(&local->state,
	    local_self(local));
	struct report_more more = { 0 };

	if (checker->parts[PART_PORTS].is_busy)
		return;
	checker->parts[PART_PORTS].is_busy = true;
	checker->port_count = 0;
	if (often)
		reach_fill_report(&checker->server->reach, local->now, &more);
	for (uint32_t i = 0; i < local->state.member_count; i++) {
		const struct member *member = &local->state.members[i];

		if (member == self)
			continue;
		ask_port(checker, member, "agent", member->address, false);
		if (member->has_data && member->phase == MEMBER_READY)
			ask_port(checker, member, "PostgreSQL",
			    member->pg_address, has_answered(&more, member->id));
	}
	if (self != NULL && local->conf.http[0] != '\0' &&
	    !checker->server->watched.on)
		ask_port(checker, self, "HTTP", local->conf.http, false);
	end_ports_if_answered(checker);
}

/* ---- a question ---- */

struct check_question
check_begin(struct checker *checker, bool often)
{
	const struct check_question question = { monotime_now(), clock_wall_us(),
		!often };
	struct check_job job = { .checker = checker,
		.pg = checker->server->pg,
		.conf = checker->local->conf };
	bool server;

	job.pg.tls = checker->local->state.settings.tls;
	fill_node(checker, &job.facts);
	server = job.facts.has_data && checker->server->probe != NULL &&
	    guarded_is_running(checker->server);
	if (server)
		ask_server(checker, often);
	start_workers(checker, &job, server, often);
	start_tls_check(checker, &job.facts);
	ask_ports(checker, often);
	for (enum proof_id id = 0; !often && id < PROOF_COUNT; id++)
		proof_hurry(&checker->server->proofs, id, checker->local->now);
	local_ask_turn(checker->local, TURN_STEP);
	return question;
}

static bool
is_awaited(struct checker *checker, struct check_question *question)
{
	/* The report with the new proofs is sent before the check answers. */
	if (question->awaits_proofs) {
		question->awaits_proofs =
		    proofs_are_hurried(&checker->server->proofs);
		if (!question->awaits_proofs)
			local_ask_turn(checker->local, TURN_REPORT);
		return true;
	}
	for (enum check_part_id id = 0; id < PART_COUNT; id++)
		if (checker->parts[id].is_busy &&
		    monotime_before(checker->parts[id].ended, question->asked))
			return true;
	return false;
}

bool
check_collect(struct checker *checker, struct check_question *question,
    struct check_facts *facts)
{
	if (monotime_diff_ms(monotime_now(), question->asked) <
		CHECK_DEADLINE_MS &&
	    is_awaited(checker, question))
		return false;
	*facts = (struct check_facts){ 0 };
	for (enum check_part_id id = 0; id < PART_COUNT; id++)
		if (!monotime_before(checker->parts[id].ended, question->asked))
			copy_part(facts, &checker->facts, id);
	fill_node(checker, facts);
	/* "config set" asks as soon as these are known. */
	shorten_copy(facts->archive_error, sizeof(facts->archive_error),
	    archiver_error(checker->server->execute));
	facts->archive_refuses = checker->local->state.archived.trial ==
	    TRIAL_REFUSED;
	return true;
}

/* ---- what others have met ---- */

void
check_note(struct checker *checker, enum check_id id, enum check_level level,
    const char *fix, const char *format, ...)
{
	struct check_finding *note;

	note = &checker->notes[id];
	note->level = level;
	snprintf(note->fix, sizeof(note->fix), "%s", fix);
	SHORTEN_ARGUMENTS(note->text, sizeof(note->text), format);
}

void
check_put_notes(struct checker *checker,
    struct check_finding findings[CHECK_COUNT])
{
	const char *error = checker->server->role_error;
	unsigned id;

	check_note(checker, CHECK_PASSWORD,
	    error[0] != '\0' ? CHECK_FAIL : CHECK_NONE, "", "%s", error);
	if (checker->local->conf.names_pgbouncer)
		check_note(checker, CHECK_PGBOUNCER, CHECK_FAIL, CONF_PGBOUNCER_HINT, CONF_PGBOUNCER_GONE);
	for (id = 0; id < CHECK_COUNT; id++)
		if (checker->notes[id].level > findings[id].level)
			findings[id] = checker->notes[id];
}

/* ---- the watch ---- */

void
check_turn(struct checker *checker, const struct view *view)
{
	struct report report = { 0 };

	check_watch_turn(checker, view);
	proofs_gather(checker);
	if (checker->server->probe == NULL || local_self(checker->local) == 0 ||
	    !checker->server->was_answering ||
	    checker->parts[PART_SERVER].is_busy)
		return;
	probe_fill_report(checker->server->probe, checker->local->now, &report);
	if (report.postmaster_start_us == checker->watched_start_us &&
	    !monotime_is_never(checker->watched) &&
	    monotime_diff_ms(checker->local->now, checker->watched) <
		(checker->facts.server_answered ? WATCH_MS : WATCH_SOON_MS))
		return;
	checker->watched = checker->local->now;
	checker->watched_start_us = report.postmaster_start_us;
	ask_server(checker, false);
}

void
check_fill_report(const struct checker *checker, struct report *report)
{
	const struct reign *reign = state_reign(&checker->local->state);

	if (report->pg_state == PG_RUNNING)
		report->dangers = checker->dangers;
	report->more.commits = checker->commits;
	if (checker->lacks_library && reign != NULL &&
	    reign->primary_id == local_self(checker->local))
		report->more.commits.some_do_not_wait = true;
	memcpy(report->more.libraries.pgbackrest, checker->pgbackrest,
	    sizeof(checker->pgbackrest));
}

const struct check_slot *
check_slots(const struct checker *checker, unsigned *count)
{
	*count = checker->facts.slot_count;
	return checker->facts.server_answered &&
		guarded_state(checker->server) == PG_RUNNING ?
	    checker->facts.slots :
	    NULL;
}

uint32_t
check_unarchived(const struct checker *checker, int64_t *still_ms)
{
	*still_ms = checker->unarchived_count == 0 ?
	    0 :
	    monotime_diff_ms(checker->local->now, checker->unarchived_since);
	return checker->unarchived_count;
}
