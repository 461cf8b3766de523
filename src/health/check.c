/*
 * check.c - what the own node is like, collected without waiting for it.
 *
 * Owns one look at everything at a time, which all who ask meanwhile share,
 * and the watch over what the promise rests on.  Judges nothing; must never
 * block the loop, and never wait longer than its deadline: a disk that hangs
 * is a fact, too, and its worker is not started a second time.
 */
#include "health/check.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "check_rows.h"
#include "checker.h"
#include "core/shorten.h"
#include "execute/archiver.h"
#include "execute/member_address.h"
#include "health/check_round.h"
#include "health/check_tls.h"
#include "host/postgres_setting.h"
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

struct asker {
	struct asker *next;
	check_done_fn *done;
	void *arg;
};

struct look {
	bool backups_settled, lacks_backups; /* see check_backups.h */
	bool is_staging;
	struct checker *checker;
	struct local *local;
	struct server *server;
	bool watch; /* SQL alone */
	bool told, has_proofs;
	unsigned pending; /* callbacks that still point here */
	struct check_facts facts;
	bool recalls; /* the server is asked for the rest */
	char *kept;   /* see check_conf_take() */
	int64_t asked_us;
	struct asker *askers;
	uv_timer_t timer;

	/* of the workers, until they have returned */
	struct postgres pg;
	struct conf conf;
	char password[128];
	bool asks_pgbackrest;
	char pgbackrest[32];
	struct check_facts *files, *logins;
};

struct checker *
checker_new(struct server *server, const struct node_asker *asker,
    const struct control_calls *calls)
{
	struct checker *checker = calloc(1, sizeof(*checker));

	if (checker == NULL)
		return NULL;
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

/* ---- the end of a look ---- */

static void
look_free(struct look *look)
{
	explicit_bzero(look->password, sizeof(look->password));
	free(look->files);
	free(look->logins);
	free(look->kept);
	free(look);
}

static void
look_release(struct look *look)
{
	if (--look->pending == 0)
		look_free(look);
}

static void
on_timer_closed(uv_handle_t *handle)
{
	look_release(handle->data);
}

static void
watch_done(struct checker *checker, const struct check_facts *facts)
{
	struct check_finding findings[CHECK_COUNT];
	uint32_t before = checker->dangers;
	unsigned id;

	checker->watched_well = facts->server_answered;
	if (!facts->server_answered)
		return;
	checker->watched = checker->local->now;
	check_judge(facts, findings);
	checker->dangers = check_dangers(findings);
	checker->commits.some_do_not_wait = check_finds_unawaited(facts);
	checker->lacks_library = findings[CHECK_CANCEL].level == CHECK_WARN;
	checker->slot_count = facts->slot_count;
	memcpy(checker->slots, facts->slots, sizeof(checker->slots));
	for (id = 0; id < CHECK_COUNT && id < 32; id++)
		if ((checker->dangers & ~before) >> id & 1)
			log_warning("check", "%s: %s. %s", check_name(id),
			    findings[id].text, findings[id].fix);
	if (checker->dangers != before)
		local_ask_turn(checker->local, TURN_REPORT);
}

/* "config set" asks as soon as these are known, and may join an older look. */
static void
take_archive_results(struct look *look)
{
	struct check_facts *facts = &look->facts;

	shorten_copy(facts->archive_error, sizeof(facts->archive_error),
	    archiver_error(look->server->execute));
	facts->archive_refuses = look->local->state.archived.trial ==
	    TRIAL_REFUSED;
}

static void
look_tell(struct look *look)
{
	struct checker *checker = look->checker;
	struct asker *asker;

	if (look->told)
		return;
	look->told = true;
	if (checker->look == look)
		checker->look = NULL;
	if (checker->watch == look)
		checker->watch = NULL;
	uv_close((uv_handle_t *)&look->timer, on_timer_closed);
	check_xmin_take(checker, &look->facts);
	check_senders_take(checker, &look->facts);
	take_archive_results(look);
	if (look->watch || look->facts.server_answered)
		watch_done(look->checker, &look->facts);
	while ((asker = look->askers) != NULL) {
		look->askers = asker->next;
		asker->done(asker->arg, &look->facts);
		free(asker);
	}
}

/* One of its parts is there; the timer's own is always the last. */
static void
part_done(struct look *look)
{
	if (look->pending == 2)
		look_tell(look);
	look_release(look);
}

static void
on_timer(uv_timer_t *timer)
{
	look_tell(timer->data);
}

/* ---- its parts ---- */

static void
take_rows(struct look *look, int row_count, const char *const *rows)
{
	struct text_buffer kept = { 0 };
	unsigned *count = &look->checker->restricted_count;

	*count = 0;
	for (int i = 0; i < row_count; i++, rows += 3) {
		const char *kind = rows[0] != NULL ? rows[0] : "";
		const char *name = rows[1] != NULL ? rows[1] : "";
		const char *text = rows[2] != NULL ? rows[2] : "";

		if (strcmp(kind, "restricted") == 0 &&
		    *count < RESTRICTED_MAX) {
			struct restricted_database *one =
			    &look->checker->restricted[(*count)++];

			shorten_copy(one->name, sizeof(one->name), name);
			shorten_copy(one->limit, sizeof(one->limit), text);
		} else if (strcmp(kind, "kept") != 0)
			check_rows_take(&look->facts, kind, name, text);
		else
			postgres_put_setting(&kept, name, text);
	}
	look->kept = text_finish(&kept, NULL);
}

/* The server reads its files for us: now and then, while nothing is wrong. */
static bool
can_recall(const struct checker *checker, int64_t loaded_us)
{
	return checker->kept.size > 0 && checker->kept_loaded_us == loaded_us &&
	    monotime_diff_ms(monotime_now(), checker->kept_since) < KEEP_MS;
}

static void
keep_rows(struct look *look, int row_count, const char *const *rows)
{
	struct checker *checker = look->checker;
	struct check_finding findings[CHECK_COUNT];
	unsigned id;

	memset(findings, 0, sizeof(findings));
	check_judge(&look->facts, findings);
	for (id = 0; id < CHECK_COUNT; id++)
		if (findings[id].level >= CHECK_WARN)
			row_count = 0;
	check_rows_keep(&checker->kept, row_count, rows);
	checker->kept_since = monotime_now();
	checker->kept_loaded_us = look->facts.loaded_us;
}

static void ask_server(struct look *look, bool often);

static void
rows_answered(void *arg, const char *error, int row_count, int column_count,
    const char *const *rows)
{
	struct look *look = arg;
	struct check_facts *facts = &look->facts;

	if (error != NULL)
		shorten_copy(facts->server_error, sizeof(facts->server_error),
		    error);
	else if (column_count == 3) {
		facts->server_answered = true;
		/* Another look may just have found a fault. */
		if (look->recalls &&
		    !check_rows_recall(&look->checker->kept, facts)) {
			ask_server(look, false);
			part_done(look);
			return;
		}
		take_rows(look, row_count, rows);
		name_slot_member(&look->local->state, facts);
		if (!look->recalls) {
			keep_rows(look, row_count, rows);
			check_conf_take(look->checker, facts, look->kept,
			    look->asked_us);
		}
	}
	part_done(look);
}

static void
ask_server(struct look *look, bool often)
{
	struct probe *probe = look->server->probe;
	const char *kept = PATH_JOIN(look->local->conf.state_dir,
	    POSTGRES_KEPT_CONF);
	const char *params[2] = { look->facts.owned_file, kept };

	look->asked_us = clock_wall_us();
	look->facts.loaded_us = probe_loaded_us(probe);
	look->recalls = often &&
	    can_recall(look->checker, look->facts.loaded_us);
	look->pending++;
	probe_command(probe, look->recalls ? check_rows_often : check_rows_all,
	    look->recalls ? 0 : 2, params, SQL_MS, rows_answered, look);
}

static int
files_run(void *job, char *errmsg)
{
	struct look *look = job;

	if (look->asks_pgbackrest)
		(void)pgbackrest_installed_version(look->pgbackrest, PROGRAM_MS,
		    errmsg);
	check_look_at_files(&look->pg, look->facts.has_data,
	    look->conf.state_dir, look->files);
	(void)secret_files_check(&look->conf, geteuid(),
	    look->files->secret_error, look->files->secret_fix);
	look->lacks_backups = look->facts.has_data &&
	    check_backups_look(look->pg.data_dir, look->backups_settled);
	look->is_staging = look->facts.has_data &&
	    entry_exists(look->pg.data_dir, STAGING_FILE);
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
files_done(void *job, const char *error)
{
	struct look *look = job;
	struct check_facts *facts = &look->facts;
	const size_t first = offsetof(struct check_facts, files_known);

	if (look->pgbackrest[0] != '\0') {
		memcpy(look->checker->pgbackrest, look->pgbackrest,
		    sizeof(look->pgbackrest));
		look->checker->pgbackrest_due = monotime_add_ms(monotime_now(),
		    VERSION_MS);
	}
	look->checker->lacks_backups = look->lacks_backups;
	look->checker->is_staging = look->is_staging;
	if (error == NULL && !look->told) {
		memcpy((char *)facts + first, (char *)look->files + first,
		    offsetof(struct check_facts, port_count) - first);
		take_disks(look->server, facts);
		take_archive(look->checker, facts);
	}
	part_done(look);
}

static int
login_run(void *job, char *errmsg)
{
	struct look *look = job;

	if (password_read(&look->local->conf, look->password,
		sizeof(look->password), errmsg) != 0)
		look->password[0] = '\0';
	check_try_logins(&look->pg, look->password, look->logins);
	return 0;
}

static void
login_done(void *job, const char *error)
{
	struct look *look = job;
	struct checker *checker = look->checker;

	checker->login_loaded_us = look->facts.loaded_us;
	checker->login_without = look->logins->login_without;
	checker->login_with = look->logins->login_with;
	if (error == NULL && !look->told) {
		look->facts.login_without = look->logins->login_without;
		look->facts.login_with = look->logins->login_with;
	}
	part_done(look);
}

/* They are as they were; true: that is new enough. */
static bool
knows_logins(const struct checker *checker, struct check_facts *facts)
{
	if (checker->login_without != LOGIN_REFUSED ||
	    checker->login_loaded_us != facts->loaded_us ||
	    checker->login_with != LOGIN_ACCEPTED ||
	    background_age_ms(&checker->logins, monotime_now()) >= LOGIN_MS)
		return false;
	facts->login_without = checker->login_without;
	facts->login_with = checker->login_with;
	return true;
}

/* One of each kind at a time: one that hangs must not take all threads. */
static void
start_workers(struct look *look, bool server, bool often)
{
	struct checker *checker = look->checker;

	look->backups_settled = check_backups_are_settled(checker);
	look->asks_pgbackrest = repository_is_set(&look->local->state, 0) &&
	    !(often &&
		monotime_before(monotime_now(), checker->pgbackrest_due));
	look->pg = look->server->pg;
	look->pg.tls = look->local->state.settings.tls;
	look->conf = look->local->conf;
	look->files = calloc(1, sizeof(*look->files));
	look->logins = calloc(1, sizeof(*look->logins));
	if (look->files != NULL) {
		memcpy(look->files->archive_command,
		    look->facts.archive_command,
		    sizeof(look->files->archive_command));
		memcpy(look->files->restore_command,
		    look->local->state.settings.restore_command,
		    sizeof(look->files->restore_command));
		look->pending += background_try(look->local->loop,
		    &checker->files, WORKERS_INSPECT, files_run, files_done,
		    look, 0);
	}
	if (!server || look->logins == NULL || checker->logins.busy ||
	    (often && knows_logins(checker, &look->facts)))
		return;
	look->pending += background_try(look->local->loop, &checker->logins,
	    WORKERS_NETWORK, login_run, login_done, look, 0);
}

static void
tls_checked(void *arg, const struct tls_verdict *verdict)
{
	struct look *look = arg;

	look->checker->tls_busy = false;
	check_note(look->checker, CHECK_TLS, verdict->level,
	    verdict->level == CHECK_PASS ?
		"" :
		"Correct the problem and run "
		"\"failoverctl reload\", or lower " SETTING_SSLMODE
		". " TLS_HINT_PAGE,
	    "replication needs sslmode=%s, %s %s",
	    sslmode_name(look->pg.tls.mode),
	    verdict->level == CHECK_PASS ? "and" : "but", verdict->text);
	part_done(look);
}

static void
start_tls_check(struct look *look)
{
	struct checker *checker = look->checker;

	if (look->pg.tls.mode == SSLMODE_PREFER || !look->facts.has_data ||
	    !look->facts.server_expected)
		check_note(checker, CHECK_TLS, CHECK_NONE, "", "%s", "");
	else if (!checker->tls_busy &&
	    check_tls(look->server, &look->pg.tls, TLS_WATCH, "", tls_checked,
		look) == 0) {
		checker->tls_busy = true;
		look->pending++;
	}
}

struct port_look {
	struct look *look;
	unsigned number;
};

static void
port_answered(void *arg, int answer)
{
	struct port_look *port = arg;

	if (!port->look->told)
		port->look->facts.ports[port->number].answer = (uint8_t)answer;
	part_done(port->look);
	free(port);
}

/* Silent until something else is heard. */
static struct check_port *
add_port(struct look *look, const char *node, const char *what,
    const char *address)
{
	struct check_facts *facts = &look->facts;
	struct check_port *to = &facts->ports[facts->port_count++];

	snprintf(to->node, sizeof(to->node), "%s", node);
	snprintf(to->address, sizeof(to->address), "%s", address);
	to->what = what;
	to->answer = PORT_SILENT;
	return to;
}

static void
ask_port(struct look *look, const char *node, const char *what,
    const char *address)
{
	struct port_look *port = malloc(sizeof(*port));
	const struct member *member = state_member_named(&look->local->state,
	    node);
	bool postgres = strcmp(what, "PostgreSQL") == 0;
	char text[ADDRESS_MAX_LEN + 1];
	int rc;

	if (port == NULL)
		return;
	port->look = look;
	port->number = look->facts.port_count;
	(void)add_port(look, node, what, address);
	if (member != NULL)
		address = member_address_numeric(look->server, member, address,
		    text);
	rc = postgres ? probe_port(look->local->loop, address, PORT_MS,
			    port_answered, port) :
			probe_listener(look->local->loop, address,
			    strcmp(what, "HTTP") == 0 ? "8008" : "7432",
			    PORT_MS, port_answered, port);
	if (rc == 0)
		look->pending++;
	else
		free(port);
}

/* Has it just answered this agent?  Each connection costs it a process. */
static bool
is_seen(const struct report_more *more, uint32_t member_id)
{
	uint32_t i;

	for (i = 0; i < more->reach_count; i++)
		if (more->reaches[i].member_id == member_id)
			return more->reaches[i].reach == REACH_ANSWERS;
	return false;
}

static void
ask_ports(struct look *look, bool often)
{
	const struct state *state = &look->local->state;
	const struct member *member;
	struct report_more more = { 0 };
	uint32_t i;

	if (often)
		reach_fill_report(&look->server->reach, look->local->now,
		    &more);

	/* Two of each member, and our own HTTP. */
	for (i = 0; i < state->member_count &&
	     look->facts.port_count + 3 <= CHECK_PORTS_MAX;
	     i++) {
		member = &state->members[i];
		if (member->id == local_self(look->local))
			continue;
		ask_port(look, member->name, "agent", member->address);
		if (!member->has_data || member->phase != MEMBER_READY)
			continue;
		if (is_seen(&more, member->id))
			add_port(look, member->name, "PostgreSQL",
			    member->pg_address)
			    ->answer = PORT_ANSWERS;
		else
			ask_port(look, member->name, "PostgreSQL",
			    member->pg_address);
	}
	if (look->local->conf.http[0] != '\0' && !look->server->watched.on)
		ask_port(look, look->local->conf.node, "HTTP",
		    look->local->conf.http);
}

/* ---- a look ---- */

static void
fill_node(struct look *look)
{
	const struct state *state = &look->local->state;
	const struct reign *reign = state_reign(state);
	const struct member *self = state_member(state,
	    local_self(look->local));
	struct check_facts *facts = &look->facts;

	snprintf(facts->node, sizeof(facts->node), "%s",
	    look->local->conf.node);
	if (reign != NULL)
		snprintf(facts->primary, sizeof(facts->primary), "%s",
		    state_name(reign->primary_id, state));
	facts->has_data = look->local->conf.has_postgresql &&
	    !look->server->watched.on && (self == NULL || !self->kept);
	facts->is_primary = reign != NULL &&
	    reign->primary_id == local_self(look->local);
	facts->other_data_members = state_data_members(state);
	if (self != NULL && self->has_data && facts->other_data_members > 0)
		facts->other_data_members--;
	facts->durability = (uint8_t)state->settings.durability;
	memcpy(facts->archive_command, state->settings.archive_command,
	    sizeof(facts->archive_command));
	facts->now_s = clock_wall_us() / 1000000;
	facts->server_expected = self == NULL || self->phase == MEMBER_READY;
	facts->guarded = look->server->guarded;
	memcpy(facts->owned_file, look->server->pg.owned_file,
	    sizeof(facts->owned_file));
	memcpy(facts->config_file, look->server->pg.config_file,
	    sizeof(facts->config_file));
	memcpy(facts->hba_file, look->server->pg.hba_file,
	    sizeof(facts->hba_file));
	shorten_format(facts->server_error, sizeof(facts->server_error),
	    "the server's state is \"%s\"",
	    pg_state_name(guarded_state(look->server)));
}

static struct look *
look_new(struct checker *checker, bool watch)
{
	struct look *look = calloc(1, sizeof(*look));

	if (look == NULL)
		return NULL;
	look->checker = checker;
	look->local = checker->local;
	look->server = checker->server;
	look->watch = watch;
	look->pending = 1; /* the timer's */
	uv_timer_init(checker->local->loop, &look->timer);
	look->timer.data = look;
	uv_timer_start(&look->timer, on_timer, CHECK_DEADLINE_MS, 0);
	fill_node(look);
	return look;
}

/* The report with the new results is sent before the check answers. */
static void
follow_proofs(struct checker *checker)
{
	struct look *look = checker->awaits_proofs;

	if (look == NULL ||
	    (!look->told && proofs_are_hurried(&checker->server->proofs)))
		return;
	if (!look->told && !look->has_proofs) {
		look->has_proofs = true;
		local_ask_turn(checker->local, TURN_REPORT);
		return;
	}
	checker->awaits_proofs = NULL;
	part_done(look);
}

static void
renew_proofs(struct checker *checker, struct look *look)
{
	for (enum proof_id id = 0; id < PROOF_COUNT; id++)
		proof_hurry(&checker->server->proofs, id, checker->local->now);
	if (checker->awaits_proofs == NULL) {
		checker->awaits_proofs = look;
		look->pending++;
	}
	local_ask_turn(checker->local, TURN_STEP);
}

void
check_node(struct checker *checker, bool often, check_done_fn *done, void *arg)
{
	static const struct check_facts nothing;
	struct asker *asker = calloc(1, sizeof(*asker));
	struct look *look = NULL;
	bool server;

	if (asker != NULL)
		look = checker->look != NULL ? checker->look :
					       look_new(checker, false);
	if (look == NULL) {
		free(asker);
		done(arg, &nothing);
		return;
	}
	asker->done = done;
	asker->arg = arg;
	asker->next = look->askers;
	look->askers = asker;
	if (!often)
		renew_proofs(checker, look);
	if (checker->look == look)
		return;
	checker->look = look;
	server = look->facts.has_data && checker->server->probe != NULL &&
	    guarded_is_running(checker->server);
	if (server)
		ask_server(look, often);
	start_workers(look, server, often);
	start_tls_check(look);
	ask_ports(look, often);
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
	struct report report;
	int64_t wait_ms;

	check_watch_turn(checker, view);
	proofs_gather(checker);
	follow_proofs(checker);
	if (checker->server->probe == NULL || local_self(checker->local) == 0 ||
	    !checker->server->was_answering)
		return;
	if (checker->watch != NULL)
		return;
	wait_ms = checker->watched_well ? WATCH_MS : WATCH_SOON_MS;
	memset(&report, 0, sizeof(report));
	probe_fill_report(checker->server->probe, checker->local->now, &report);
	if (report.postmaster_start_us == checker->watched_start_us &&
	    !monotime_is_never(checker->watched) &&
	    monotime_diff_ms(checker->local->now, checker->watched) < wait_ms)
		return;
	checker->watch = look_new(checker, true);
	if (checker->watch == NULL)
		return;
	checker->watched = checker->local->now;
	checker->watched_start_us = report.postmaster_start_us;
	ask_server(checker->watch, false);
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
	*count = checker->slot_count;
	return checker->watched_well &&
		guarded_state(checker->server) == PG_RUNNING ?
	    checker->slots :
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
