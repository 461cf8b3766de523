/*
 * bootstrap.c - init: a cluster of one.
 *
 * PKI, secrets, data directory, in a worker; then the first entry of the log.
 * What was made is removed again when any of it fails.
 */
#include "membership/bootstrap.h"

#include <openssl/rand.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "adopt_preview.h"
#include "bootstrap_repository.h"
#include "core/texts.h"
#include "execute/work_handover.h"
#include "lib/allocate.h"
#include "lib/background.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/log.h"
#include "lib/marker.h"
#include "lib/stop_point.h"
#include "membership/bootstrap_backup.h"
#include "membership/certificate.h"
#include "membership/node_defaults.h"
#include "net/server_ca.h"
#include "net/tls.h"
#include "membership/own_files.h"
#include "lib/child.h"
#include "postgres/first_data.h"
#include "postgres/postgres_alone.h"
#include "postgres/postgres_tls.h"
#include "postgres/postgres_agent_access.h"
#include "postgres/tls_in_use.h"
#include "postgres/since_initdb.h"
#include "takeover/adopt.h"
#include "takeover/look.h"
#include "takeover/manager_account.h"

struct found {
	struct bootstrap *bootstrap;
	struct postgres pg;
	struct conf conf;
	bool adopt, made_data, dry_run;
	bool packaged;		/* adopted unasked: nobody has used it */
	bool external_ca;
	bool brought;			/* tls has what is the operator's */
	bool asked;			/* for a certificate of his CA */
	monotime_t stopped_at;
	struct settings settings;
	struct section_row server_ca;
	char until[RECOVER_MAX + 1];	/* from a backup; "" = not */
	json_t *notes;			/* what was turned off in it */
	struct found_source source;
	char restoring[ERRMSG_MAX];	/* what that would bring */
	bool replaced;		/* a restore replaces the data */
	struct postgres_control control;
	uint8_t key_hash[KEY_HASH_LEN];
	int result;
	struct findings look;
	char errmsg[ERRMSG_MAX], hint[ERRMSG_MAX];
	char text[FINDINGS_TEXT_MAX + 4096];	/* dry run, or what is in the way */
	found_done_fn *done;
	void *arg;
};

static int
make_directory(const struct found *f, const char *name, char *errmsg)
{
	return directory_make(PATH_JOIN(f->conf.state_dir, name), 0700, errmsg);
}

static int
make_pki(struct found *f)
{
	const char *ca_key = PATH_JOIN(f->conf.state_dir, "secrets/ca.key");
	const char *ca = PATH_JOIN(f->conf.state_dir, "tls/ca.crt");
	const char *key = PATH_JOIN(f->conf.state_dir, "tls/node.key");
	const char *cert = PATH_JOIN(f->conf.state_dir, "tls/node.crt");
	const char *own_ca = PATH_JOIN(f->conf.state_dir, "secrets/ca.crt");
	char csr[PEM_MAX], pem[PEM_MAX];

	if (tls_make_ca(f->conf.cluster, ca_key, own_ca, f->errmsg) != 0 ||
	    file_read_text(own_ca, pem, sizeof(pem), f->errmsg) != 0 ||
	    file_write_text(ca, pem, f->errmsg) != 0 ||
	    tls_make_request(f->conf.node, key, csr, f->errmsg) != 0 ||
	    tls_sign_request(ca_key, ca, f->conf.node, csr, pem, f->key_hash,
	    f->errmsg) != 0)
		return -1;
	return file_write_text(cert, pem, f->errmsg);
}

/* What is missing for a certificate of the operator's own CA. */
static int
ask_for_certificate(struct found *f, const char *key, const char *cert,
    const char *ca)
{
	const char *csr_file = PATH_JOIN(f->conf.state_dir, "tls/node.csr");
	char csr[PEM_MAX];

	if ((access(key, F_OK) == 0 ? tls_repeat_request(f->conf.node, key,
	    csr, f->errmsg) : tls_make_request(f->conf.node, key, csr,
	    f->errmsg)) != 0 || file_write_text(csr_file, csr, f->errmsg) != 0)
		return -1;
	f->brought = f->asked = true;
	fail(f->hint, "Save the certificate, followed by any intermediate "
	    "certificates, as \"%s\", and the CA certificate as \"%s\". Then "
	    "run the same command again.", cert, ca);
	return fail(f->errmsg, "a certificate is needed: have your CA sign "
	    "\"%s\" for the name \"%s\", for use as TLS client and server",
	    csr_file, f->conf.node);
}

/* The operator's own: nobody here ever has its key. */
static int
take_pki(struct found *f)
{
	const char *ca = PATH_JOIN(f->conf.state_dir, "tls/ca.crt");
	const char *key = PATH_JOIN(f->conf.state_dir, "tls/node.key");
	const char *cert = PATH_JOIN(f->conf.state_dir, "tls/node.crt");
	const char *own_ca = PATH_JOIN(f->conf.state_dir, "secrets/ca.crt");
	const char *ca_key = PATH_JOIN(f->conf.state_dir, "secrets/ca.key");
	char pem[PEM_MAX], ca_pem[PEM_MAX];
	char errmsg[ERRMSG_MAX];
	SSL_CTX *ctx;

	if (access(key, F_OK) != 0 || access(cert, F_OK) != 0 ||
	    access(ca, F_OK) != 0)
		return ask_for_certificate(f, key, cert, ca);
	f->brought = true;
	if (file_read_text(cert, pem, sizeof(pem), errmsg) != 0 ||
	    tls_judge_certificate(ca, f->conf.node, pem, f->key_hash,
	    errmsg) != 0)
		return fail(f->errmsg, "\"%s\": %s", cert, errmsg);
	ctx = tls_context(ca, cert, key, f->conf.node, f->errmsg);
	if (ctx == NULL || file_read_text(ca, ca_pem, sizeof(ca_pem),
	    f->errmsg) != 0 || file_write_text(own_ca, ca_pem,
	    f->errmsg) != 0 || file_write_text(ca_key, CERTIFICATE_ELSEWHERE,
	    f->errmsg) != 0) {
		SSL_CTX_free(ctx);
		return -1;
	}
	SSL_CTX_free(ctx);
	return 0;
}

static int
make_secrets(struct found *f)
{
	char secret[44], comment[64];
	const char *const argv[] = { f->bootstrap->provision_program,
		"--make-key", PATH_JOIN(f->conf.state_dir, "secrets/ssh_key"),
		comment, NULL };

	if (tls_random_secret(secret, f->errmsg) != 0 ||
	    file_write_text(PATH_JOIN(f->conf.state_dir,
	    "secrets/replication_password"), secret, f->errmsg) != 0)
		return -1;
	explicit_bzero(secret, sizeof(secret));
	snprintf(comment, sizeof(comment), "failoverd:%s", f->conf.cluster);
	return child_run(argv, NULL, NULL, 20000, NULL, 0, f->errmsg) == 0 ?
	    0 : -1;
}

/* Of a server that is adopted: from now on they are the cluster's. */
static void
take_commands(struct found *f)
{
	static const char *const names[] = { "archive_command",
		"restore_command" };
	char value[2 * SETTING_LINE_MAX], errmsg[ERRMSG_MAX];
	struct settings taken;
	size_t i;

	for (i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		if (!postgres_user_command(&f->pg, names[i], value,
		    sizeof(value)) || !setting_is_default(
		    setting_named(names[i]), &f->settings))
			continue;
		taken = f->settings;
		if (settings_set_line(&taken, names[i], value, errmsg) == 0 &&
		    settings_check_commands(&taken, f->pg.major, errmsg) == 0)
			f->settings = taken;
		else
			log_warning("init", "could not make %s a cluster "
			    "setting: %s", names[i], errmsg);
	}
}

/* ---- the look before anything is touched ---- */

/*
 * A new one needs an empty directory, or one in which nobody has made
 * anything, as the packages of PostgreSQL leave it: that is used.
 */
static void
look_at_data(struct found *f)
{
	char why[ERRMSG_MAX], hint[CONF_PATH_MAX + 256];

	if (f->source.order != NULL && !postgres_is_empty(f->conf.data_dir) &&
	    found_repository_owns_data(&f->pg))
		return;
	f->replaced = found_repository_refreshes(&f->source, &f->pg);
	if (f->replaced)
		return;
	if (!f->adopt && !postgres_is_empty(f->conf.data_dir)) {
		f->packaged = f->until[0] == '\0' && is_unused_since_initdb(
		    f->conf.data_dir, f->pg.bin_dir, f->pg.superuser, why);
		f->replaced = f->packaged && f->source.order != NULL;
		if (f->replaced) {
			f->packaged = false;
			return;
		}
		f->adopt = f->packaged;
		if (!f->packaged) {
			snprintf(hint, sizeof(hint), "%sTo take over the "
			    "existing PostgreSQL, run failoverctl init --adopt "
			    "%s.", f->source.order == NULL ? "" :
			    "To restore a backup, stop PostgreSQL and move the "
			    "data directory away, or choose another directory "
			    "with --data-dir. ",
			    f->conf.data_dir);
			finding_fail(&f->look, hint,
			    "data directory \"%.300s\" "
			    "is not empty%s%s",
			    f->conf.data_dir, f->until[0] != '\0' ? "" : ": ",
			    f->until[0] != '\0' ? "" : why);
			return;
		}
	}
	if (f->adopt && postgres_is_empty(f->conf.data_dir))
		finding_fail(&f->look, NULL, "data directory \"%.300s\" is "
		    "empty: there is nothing to adopt", f->conf.data_dir);
	else if (f->adopt)
		look_at_adoption(&f->pg, &(struct look_for){ 0 }, &f->look);
	else {
		node_check_host(&f->conf, 0, &f->look);
		look_at_new(&f->pg, &f->look);
	}
}

static void
keep_durability(struct found *f)
{
	struct manager manager = { 0 };
	char value[SETTING_TEXT_MAX];
	const char *name;

	look_for_manager(&f->pg, &manager);
	name = adopt_keep_durability(&(struct preview){ .pg = &f->pg,
	    .manager = &manager }, &f->settings);
	if (name != NULL)
		finding_note(&f->look, "PostgreSQL replicates synchronously, so "
		    "%s becomes %s", name, setting_text(setting_named(name),
		    &f->settings, value));
}

static void
look_at_settings(struct found *f)
{
	char errmsg[ERRMSG_MAX];

	if (settings_check_commands(&f->settings, f->pg.major, errmsg) != 0)
		finding_fail(&f->look, NULL, "%s", errmsg);
	/* The files of a server that is yet to be restored cannot be checked. */
	if (f->source.order != NULL || f->until[0] != '\0')
		return;
	if (f->adopt && !f->source.observe)
		tls_in_use_adopt_primary(&f->pg, f->source.sslmode_given,
		    &f->settings.tls, &f->look);
	if (f->adopt && !f->source.observe && !f->source.durability_given)
		keep_durability(f);
	f->pg.tls = f->settings.tls;
	if (f->settings.server_certificates &&
	    f->settings.tls.rootcert[0] == '\0' &&
	    postgres_tls_source(&f->pg) == TLS_SOURCE_NONE)
		return;
	if (postgres_tls_check_files(&f->pg, errmsg) != 0)
		finding_fail(&f->look, "Omit the setting now, and set it after "
		    "the cluster has been created. "
		    TLS_HINT_PAGE, SETTING_SSLMODE "=%s would not work: %s",
		    sslmode_name(f->pg.tls.mode), errmsg);
}

/* -1: something is in the way, and everything that is has been said. */
static int
look(struct found *f)
{
	const char *path = PATH_JOIN(f->conf.state_dir, "tls/node.crt");
	char errmsg[ERRMSG_MAX];

	if (access(path, F_OK) == 0 && !f->external_ca)
		finding_fail(&f->look, PATH_FORMAT("If this node's previous "
		    "cluster is no longer in use, move the contents of \"%s\" "
		    "elsewhere.", f->conf.state_dir), "this node already has a "
		    "certificate from a cluster: \"%s\" exists", path);
	/* The agent may have looked before anything was installed. */
	if (postgres_locate(&f->pg, &f->conf, errmsg) != 0)
		finding_fail(&f->look, NULL, "%s", errmsg);
	else if (f->source.observe)
		look_at_observing(&f->pg, &f->look);
	else
		look_at_data(f);
	if (f->look.failed == 0)
		look_at_settings(f);
	if (f->look.failed == 0)
		return 0;
	if (f->look.failed == 1) {
		memcpy(f->errmsg, f->look.first, sizeof(f->errmsg));
		snprintf(f->hint, sizeof(f->hint), "%.*s",
		    (int)sizeof(f->hint) - 1, f->look.hint);
	} else
		snprintf(f->text, sizeof(f->text), "%u problems were found, "
		    "and nothing was changed\n%s", f->look.failed,
		    f->look.text);
	return -1;
}

/* ---- the data ---- */

/* As one of ours has them. */
static int
enable_checksums(struct found *f)
{
	const char *program = PATH_JOIN(f->pg.bin_dir, "pg_checksums");
	const char *const argv[] = { program, "--enable", "-D",
		f->pg.data_dir, NULL };
	char output[1024], errmsg[ERRMSG_MAX];

	if (!f->packaged || f->control.checksums ||
	    child_run(argv, NULL, NULL, 20000, output, sizeof(output),
	    errmsg) == 0)
		return 0;
	return fail(f->errmsg, "could not enable checksums: %s", errmsg);
}

/* The marker is there before any order is. */
static int
mark_data(struct found *f)
{
	return postgres_read_control(&f->pg, &f->control, f->errmsg) != 0 ?
	    -1 :
	    marker_write(f->conf.state_dir, MARKER_WATCHED, WATCHED_TEXT,
		f->errmsg);
}

static int
run_initdb(struct found *f)
{
	if (f->source.note_data == NULL)
		return postgres_initdb(&f->pg, NULL, f->errmsg);
	return f->source.note_data(f->source.note_arg, 0, f->errmsg) != 0 ? -1 :
	    first_data_initdb(&f->pg, f->errmsg);
}

static int
run_first_scripts(struct found *f)
{
	if (f->source.note_data == NULL)
		return 0;
	STOP_POINT(f->conf.state_dir, "forming-initdb");
	if (f->source.note_data(f->source.note_arg,
	    f->control.system_identifier, f->errmsg) != 0)
		return -1;
	return first_data_fill(&f->pg, f->errmsg);
}

static int
make_data(struct found *f)
{
	char changes[2048];

	if (f->source.order != NULL) {
		if (f->replaced && found_repository_clear(&f->pg, f->errmsg) != 0)
			return -1;
		if (found_repository(&f->source, &f->pg, &f->settings,
		    &f->server_ca, f->errmsg, f->hint) != 0 ||
		    postgres_locate(&f->pg, &f->conf, f->errmsg) != 0)
			return -1;
	} else if (!f->adopt) {
		f->made_data = true;
		if (f->until[0] != '\0' ? found_backup(&f->pg, &f->conf,
		    &f->settings, f->until, f->notes, f->errmsg) != 0 :
		    run_initdb(f) != 0 ||
		    postgres_locate(&f->pg, &f->conf, f->errmsg) != 0)
			return -1;
	} else {
		take_commands(f);
		if (adopt_stop(&f->pg, &f->stopped_at, f->errmsg) != 0)
			return -1;
		STOP_POINT(f->conf.state_dir, "adopt-stopped");
	}
	if (postgres_read_control(&f->pg, &f->control, f->errmsg) != 0)
		return -1;
	if (!f->control.shut_down)
		return fail(f->errmsg, "\"%.300s\" was not stopped cleanly "
		    "(pg_control says \"%s\")", f->conf.data_dir,
		    f->control.state);
	if (enable_checksums(f) != 0 || run_first_scripts(f) != 0)
		return -1;
	/* Whoever its users let in, the agent has a role of its own. */
	if (postgres_make_agent_role(&f->pg, true, f->errmsg) != 0)
		return -1;
	if (postgres_take_over(&f->pg, false, changes, sizeof(changes),
	    f->errmsg) != 0)
		return -1;
	return f->packaged || (f->made_data && f->until[0] == '\0') ?
	    postgres_set_up_new(&f->pg, f->errmsg) : 0;
}

/* With a CA in the first entry, PostgreSQL offers TLS from its first start. */
static int
make_server_ca(struct found *f)
{
	return f->settings.server_certificates && f->server_ca.value[0] == '\0' ?
	    server_ca_create(f->conf.cluster, &f->server_ca, f->errmsg) : 0;
}

/* ---- the way back ---- */

static void
undo(struct found *f)
{
	char errmsg[ERRMSG_MAX], said[ERRMSG_MAX];

	(void)own_files_remove(&f->conf, OWN_SECRETS |
	    (f->brought ? 0 : OWN_CERTIFICATES), errmsg);
	(void)marker_remove(f->conf.state_dir, MARKER_WATCHED, errmsg);
	/* An adoption that failed leaves what was there: a running server. */
	(void)adopt_undo(&f->pg, said);
	if (said[0] != '\0')
		text_append(f->errmsg, sizeof(f->errmsg), "; %s", said);
	if (!f->made_data || postgres_is_empty(f->conf.data_dir))
		return;
	if (postgres_give_back(&f->pg, f->text, sizeof(f->text),
	    errmsg) != 0 || postgres_remove_data(&f->pg, errmsg) != 0)
		log_error("init", "%s", errmsg);
	f->text[0] = '\0';
}

/* The interruption in words, as it would be now. */
static void
describe_stop(struct found *f, char *text, size_t size)
{
	char errmsg[ERRMSG_MAX];
	struct adopt_cost cost;

	if (adopt_measure(&f->pg, &cost, errmsg) == 0)
		snprintf(text, size, "would stop PostgreSQL in fast mode and "
		    "restart it under the guard: this interrupts service for "
		    "about %.1f s (a checkpoint just took %lld ms) and "
		    "terminates %ld client session%s\n",
		    (double)cost.expected_ms / 1000,
		    (long long)cost.checkpoint_ms, cost.sessions,
		    cost.sessions == 1 ? "" : "s");
	else
		snprintf(text, size, "would stop PostgreSQL in fast mode and "
		    "restart it under the guard: this interrupts service, but "
		    "the duration could not be estimated: %.200s\n", errmsg);
}

/* What init would do, one line a thing; nothing is changed. */
static int
list_changes(struct found *f)
{
	char changes[2048] = "", stop[ERRMSG_MAX + 256] = "";
	struct manager manager = { 0 };
	pid_t pid;

	if (f->adopt && !f->source.observe) {
		look_for_manager(&f->pg, &manager);
		manager_account_report(&manager, &f->conf, &f->settings,
		    &f->look);
	}
	if (f->adopt && postgres_take_over(&f->pg, true, changes,
	    sizeof(changes), f->errmsg) != 0)
		return -1;
	if (f->adopt && postgres_is_running(&f->pg, &pid))
		describe_stop(f, stop, sizeof(stop));
	snprintf(f->text, sizeof(f->text), "%swould create a CA, keys and "
	    "secrets in \"%s\"\n"
	    "%s%s%s%s", f->look.text,
	    f->conf.state_dir, f->packaged ?
	    "would use the existing, unused cluster in the data directory\n" :
	    f->replaced ? "would remove "
	    "the unused cluster in the data directory\n" : "", changes,
	    changes[0] != '\0' && changes[strlen(changes) - 1] != '\n' ?
	    "\n" : "", f->restoring[0] != '\0' ? f->restoring :
	    f->source.observe ?
	    "would monitor PostgreSQL in observe mode, without changing it\n" :
	    f->until[0] != '\0' ? "would fill the data directory with "
	    "clone_command and run recovery\n" :
	    !f->adopt ? "would create the data directory\n" :
	    stop[0] != '\0' ? stop :
	    "would start PostgreSQL under the guard\n");
	return 0;
}

static int
found_run(void *job, char *errmsg)
{
	struct found *f = job;

	(void)errmsg;
	if (look(f) != 0)
		return -1;
	if (f->source.order != NULL && found_repository_look(&f->source,
	    &f->pg, f->restoring, f->errmsg, f->hint) != 0)
		return -1;
	if (f->dry_run)
		return list_changes(f);
	if (conf_store_defaults(&f->conf, f->errmsg) == 0 &&
	    make_directory(f, "tls", f->errmsg) == 0 &&
	    make_directory(f, "secrets", f->errmsg) == 0 &&
	    make_directory(f, "markers", f->errmsg) == 0 &&
	    (f->external_ca ? take_pki(f) : make_pki(f)) == 0 &&
	    make_secrets(f) == 0 && (f->source.observe ? mark_data(f) :
	    make_data(f)) == 0 && make_server_ca(f) == 0 &&
	    found_repository_end(&f->conf, f->errmsg) == 0)
		return 0;
	undo(f);
	return -1;
}

static void
fill_bootstrap(const struct found *f, struct command *command,
    struct store_identity *identity)
{
	struct member *first = &command->u.bootstrap.first;

	memset(command, 0, sizeof(*command));
	memset(identity, 0, sizeof(*identity));
	command->type = CMD_BOOTSTRAP;
	command->time_us = clock_wall_us();
	snprintf(command->why, sizeof(command->why),
	    "cluster %s created by %s", f->conf.cluster, f->conf.node);
	if (f->source.note_data != NULL)
		memcpy(command->u.bootstrap.cluster_id, f->source.cluster_id, 16);
	else
		RAND_bytes(command->u.bootstrap.cluster_id, 16);
	memcpy(command->u.bootstrap.cluster, f->conf.cluster,
	    sizeof(command->u.bootstrap.cluster));
	command->u.bootstrap.system_identifier =
	    f->control.system_identifier;
	command->u.bootstrap.pg_major = f->pg.major;
	command->u.bootstrap.timeline = f->control.timeline;
	command_set_settings(command, &f->settings, &f->server_ca);
	first->has_data = true;
	if (f->source.observe)
		first->phase = MEMBER_WATCHED;
	memcpy(first->name, f->conf.node, sizeof(first->name));
	memcpy(first->site, f->source.site, sizeof(first->site));
	memcpy(first->address, f->conf.advertise, sizeof(first->address));
	memcpy(first->pg_address, f->conf.pg_advertise,
	    sizeof(first->pg_address));
	memcpy(first->key_hash, f->key_hash, sizeof(first->key_hash));
	memcpy(identity->cluster_id, command->u.bootstrap.cluster_id, 16);
	identity->generation = 1;
	identity->member_id = 1;
	memcpy(identity->cluster, f->conf.cluster,
	    sizeof(identity->cluster));
	memcpy(identity->node, f->conf.node, sizeof(identity->node));
}

static void
answer(struct found *f)
{
	f->bootstrap->running--;
	json_decref(f->bootstrap->notes);
	f->bootstrap->notes = f->notes;
	/* The key has been made, so it is begun. */
	if (f->result == 0)
		f->done(f->arg, 0, f->text, "");
	else
		f->done(f->arg, f->asked ? 4 : 3, f->text[0] != '\0' ?
		    f->text : f->errmsg, f->hint);
	local_ask_turn(f->bootstrap->local, TURN_CHANGE);
	json_decref(f->source.order);
	free(f);
}

static int
undo_run(void *job, char *errmsg)
{
	(void)errmsg;
	undo(job);
	return 0;
}

static void
undone(void *job, const char *error)
{
	(void)error;
	answer(job);
}

/* In the loop: the first entry of the log. */
static int
begin_log(struct found *f)
{
	struct bootstrap *bootstrap = f->bootstrap;
	struct store_identity identity;
	struct command command;

	bootstrap->server->pg = f->pg;
	/* Of one that nobody has used nobody misses anything. */
	if (!f->packaged)
		bootstrap->adopt_stopped = f->stopped_at;
	guarded_forget_control(bootstrap->server);
	postgres_take_environment(&bootstrap->server->pg);
	fill_bootstrap(f, &command, &identity);
	if (raftio_bootstrap(bootstrap->local->raftio, &identity, &command,
	    f->errmsg) != 0)
		return -1;
	bootstrap->founded(bootstrap->arg);
	return 0;
}

static void
adoption_ended(void *arg, const char *text)
{
	struct found *f = arg;

	if (text != NULL) {
		f->result = -1;
		snprintf(f->text, sizeof(f->text), "%s", text);
	}
	answer(f);
}

static void
found_done(void *job, const char *error)
{
	struct found *f = job;

	f->result = error != NULL ? -1 : 0;
	if (f->result == 0 && !f->dry_run && begin_log(f) != 0) {
		f->result = -1;
		if (background_try(f->bootstrap->local->loop, NULL,
		    WORKERS_DATA, undo_run, undone, f, 0))
			return;
	}
	/* Until it serves its clients it may still be given back. */
	if (f->result != 0 || f->dry_run || !bootstrap_monitor(f->bootstrap,
	    adoption_ended, f))
		answer(f);
}

void
found_cluster(struct bootstrap *bootstrap, const struct settings *settings,
    bool adopt, const struct found_source *source, bool external_ca,
    bool dry_run, found_done_fn *done, void *arg)
{
	struct found *f;

	if (local_self(bootstrap->local) != 0) {
		done(arg, 3, "this node is already a member of a cluster",
		    "");
		return;
	}
	if (!bootstrap->local->conf.has_postgresql) {
		done(arg, 3, "failoverd.conf has no postgresql section, but "
		    "the first node of a cluster must hold the database", "");
		return;
	}
	if (bootstrap->is_forming && source->note_data == NULL) {
		done(arg, 3, "this node is forming or joining a cluster with "
		    "its peers", "Run failoverctl status.");
		return;
	}
	f = allocate(sizeof(*f));
	f->bootstrap = bootstrap;
	f->pg = bootstrap->server->pg;
	f->conf = bootstrap->local->conf;
	f->adopt = adopt;
	snprintf(f->until, sizeof(f->until), "%s", source->until);
	f->notes = json_array();
	f->source = *source;
	json_incref(f->source.order);
	f->dry_run = dry_run;
	f->external_ca = external_ca;
	f->settings = *settings;
	f->done = done;
	f->arg = arg;
	if (!background_try(bootstrap->local->loop, NULL, WORKERS_DATA,
	    found_run, found_done, f, 0)) {
		done(arg, 4, "could not start a worker thread", "");
		json_decref(f->notes);
		free(f);
	} else
		bootstrap->running++;
}
