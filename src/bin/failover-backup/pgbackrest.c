/*
 * pgbackrest.c - builds pgBackRest's command lines, runs them and reads the
 * output.
 */
#include "pgbackrest.h"

#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "core/backup_outcome.h"
#include "core/texts.h"
#include "core/typed.h"
#include "host/postgres_setting.h"
#include "lib/allocate.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "lib/path.h"
#include "lib/stop_point.h"
#include "pgbackrest/repository_conf.h"
#include "postgres/tablespaces.h"

#define IO_TIMEOUT_S 10
#define DAY_S	     86400
/* A member that stores the repository serves only so many connections. */
#define PROCESSES_MAX 32
/* status code in the output of `info` */
#define STATUS_UNREADABLE 99
/* exit status of archive-push if the archive has other contents for the segment */
#define STATUS_DUPLICATE 45

static void
begin(struct arguments *words, const struct pgbackrest *repo,
    const char *command)
{
	memset(words, 0, sizeof(*words));
	ARGUMENTS_ADD(words, PGBACKREST, repo->config);
	if (repo->spec.stanza[0] != '\0' && !text_starts(command, "repo-"))
		arguments_format(words, "--stanza=%s", repo->spec.stanza);
	ARGUMENTS_ADD(words, command);
}

static int
finish(struct pgbackrest *repo, const struct arguments *words)
{
	return program_run(repo->run, words->argv, NULL) == 0 ? 0 : -1;
}

static char *
output_of(struct pgbackrest *repo, const struct arguments *words)
{
	char *output = NULL;

	if (program_run(repo->run, words->argv, &output) == 0)
		return output;
	free(output);
	return NULL;
}

/* ---- configuration ---- */

/*
 * Before a cluster exists there are no members, so a repository host is reached
 * by SSH.
 */
int
pgbackrest_configure(struct pgbackrest *repo)
{
	struct backup_run *run = repo->run;
	const bool by_ssh = json_object_size(json_object_get(run->cluster,
				"members")) == 0;
	SCOPED_FREE char *text = repository_conf_text(&repo->spec,
	    json_text(repo->given, "secret"), &run->conf, by_ssh, run->errmsg);
	char path[CONF_PATH_MAX], name[32];
	static unsigned made;

	snprintf(name, sizeof(name), "engine%u.conf", ++made);
	if (text == NULL || run_scratch(run, name, path) != 0)
		return -1;
	snprintf(repo->config, sizeof(repo->config), "--config=%s", path);
	return file_replace_unsynced(path, text, 0600, run->errmsg);
}

int
pgbackrest_open(struct backup_run *run, size_t number, struct pgbackrest *repo)
{
	repo->run = run;
	repo->database = 0;
	repo->data_dir = NULL;
	repo->given = json_array_get(run->request.repositories, number);
	if (repo->given == NULL)
		return fail(run->errmsg,
		    "%s does not have the repository's settings or its key",
		    run->conf.node);
	if (repository_spec_read(repo->given, &repo->spec, run->errmsg) != 0 ||
	    repository_parse_location(repo->spec.place, &repo->place,
		run->errmsg) != 0)
		return -1;
	return pgbackrest_configure(repo);
}

int
pgbackrest_open_first(struct backup_run *run, struct pgbackrest *repo)
{
	const json_t *all = json_object_get(run->cluster, "repositories");

	*repo = (struct pgbackrest){ .run = run };
	snprintf(repo->config, sizeof(repo->config),
	    "--config=%s/repository1.conf", run->dir);
	return repository_spec_read(json_array_get(all, 0), &repo->spec,
	    run->errmsg);
}

/* ---- version ---- */

int
pgbackrest_version(struct backup_run *run, char version[VERSION_SIZE])
{
	static const char *const argv[] = { PGBACKREST, "version", NULL };
	SCOPED_FREE char *output = NULL;
	const bool known = program_run(run, argv, &output) == 0 &&
	    sscanf(output, "%*s %31s", version) == 1;

	return known ?
	    0 :
	    run_fail_hint(run,
		"Install the pgbackrest package on every data node, and on any "
		"member that stores backups.",
		"could not run " PGBACKREST " on %s", run->conf.node);
}

/* ---- reading the repository ---- */

/*
 * pgBackRest's message is "[Kind] unable to load ...:", with the cause on the
 * next line.
 */
static void
explain_unreadable(struct pgbackrest *repo, const char *message)
{
	const char *line = strstr(message, ":\n");

	line = line != NULL && strstr(message, "unable to load") != NULL ?
	    line + 2 :
	    message;
	if ((strstr(message, "CryptoError") != NULL ||
		strstr(message, "FormatError") != NULL) &&
	    strstr(message, "certificate") == NULL &&
	    strstr(message, "TLS") == NULL)
		run_fail_hint(repo->run,
		    "Pass the repository's encryption key with --key-file "
		    "FILE, or omit that option if it is not encrypted.",
		    "could not read %s" OUTCOME_UNREADABLE, repo->spec.place);
	else
		fail(repo->run->errmsg, "could not read %s: %.*s",
		    repo->spec.place, (int)strcspn(line, "\n"), line);
}

json_t *
pgbackrest_info(struct pgbackrest *repo)
{
	const json_t *status;
	struct arguments words;
	char *output, *byte;
	json_t *info;

	begin(&words, repo, "info");
	ARGUMENTS_ADD(&words, "--output=json");
	/* By default pgBackRest retries for a minute, whatever the error is. */
	if (strstr(repo->spec.options, "io-timeout=") == NULL)
		arguments_format(&words, "--io-timeout=%d", IO_TIMEOUT_S);
	output = output_of(repo, &words);
	if (output == NULL)
		return NULL;
	/*
	 * With a wrong key, the output quotes the garbage that decryption
	 * produced.
	 */
	for (byte = output; *byte != '\0'; byte++)
		if ((unsigned char)*byte < ' ' || (unsigned char)*byte > '~')
			*byte = ' ';
	info = json_loads(output, 0, NULL);
	free(output);
	status =
	    json_object_get(json_array_get(json_object_get(json_array_get(info,
							       0),
					       "repo"),
				0),
		"status");
	if (!json_is_array(info))
		fail(repo->run->errmsg,
		    PGBACKREST
		    " did not print a JSON array for its \"info\" "
		    "command");
	else if (json_number_of(status, "code") == STATUS_UNREADABLE)
		explain_unreadable(repo, json_text(status, "message"));
	else
		return info;
	json_decref(info);
	return NULL;
}

char *
pgbackrest_list(struct pgbackrest *repo, const char *directory, bool recurse)
{
	struct arguments words;

	begin(&words, repo, "repo-ls");
	if (recurse)
		ARGUMENTS_ADD(&words, "--recurse");
	arguments_format(&words, "archive/%s/%s", repo->spec.stanza, directory);
	return output_of(repo, &words);
}

int64_t
pgbackrest_written_us(struct pgbackrest *repo, const char *directory,
    const char *name)
{
	const int folder = strchr(name, '.') == NULL ? DIRECTORY_NAME_LEN : 0;
	SCOPED_FREE char *output = NULL;
	json_auto_t *files = NULL;
	struct arguments words;
	json_int_t seconds = 0;
	const char *stored;
	json_t *file;

	begin(&words, repo, "repo-ls");
	ARGUMENTS_ADD(&words, "--output=json");
	arguments_format(&words, "--filter=^%s%s", name, folder > 0 ? "-" : "");
	arguments_format(&words, "archive/%s/%s%s%.*s", repo->spec.stanza,
	    directory, folder > 0 ? "/" : "", folder, name);
	output = output_of(repo, &words);
	if (output == NULL)
		return -1;
	files = json_loads(output, 0, NULL);
	json_object_foreach(files, stored, file)
		if (json_number_of(file, "time") > seconds)
			seconds = json_number_of(file, "time");
	return seconds * SECOND_US;
}

char *
pgbackrest_read(struct pgbackrest *repo, const char *directory,
    const char *name)
{
	struct arguments words;

	begin(&words, repo, "repo-get");
	arguments_format(&words, "archive/%s/%s/%s", repo->spec.stanza,
	    directory, name);
	return output_of(repo, &words);
}

char *
pgbackrest_read_backup(struct pgbackrest *repo, const char *path)
{
	struct arguments words;

	begin(&words, repo, "repo-get");
	arguments_format(&words, "backup/%s/%s", repo->spec.stanza, path);
	return output_of(repo, &words);
}

json_t *
pgbackrest_list_backup(struct pgbackrest *repo, const char *label)
{
	struct arguments words;
	json_t *list;
	SCOPED_FREE char *output = NULL;

	begin(&words, repo, "repo-ls");
	ARGUMENTS_ADD(&words, "--recurse", "--output=json");
	arguments_format(&words, "backup/%s/%s", repo->spec.stanza, label);
	output = output_of(repo, &words);
	list = output != NULL ? json_loads(output, 0, NULL) : NULL;
	if (output != NULL && list == NULL)
		fail(repo->run->errmsg, "could not list backup %s", label);
	return list;
}

/*
 * Old versions of pgBackRest list corrupt files only in the text form of
 * `info`.
 */
json_t *
pgbackrest_corrupt_files(struct pgbackrest *repo, const char *label)
{
	static const char mark[] = "  error list: ";
	char *output, *list, *name;
	struct arguments words;
	json_t *files;

	begin(&words, repo, "info");
	arguments_format(&words, "--set=%s", label);
	output = output_of(repo, &words);
	if (output == NULL)
		return NULL;
	files = json_array();
	list = strstr(output, mark);
	if (list != NULL) {
		list += strlen(mark);
		list[strcspn(list, "\n")] = '\0';
	}
	while ((name = strsep(&list, ", ")) != NULL)
		if (name[0] != '\0')
			json_array_append_new(files, control_text(name));
	free(output);
	return files;
}

/* ---- WAL ---- */

int
pgbackrest_create(struct pgbackrest *repo)
{
	struct arguments words;

	begin(&words, repo, "stanza-create");
	ARGUMENTS_ADD(&words, "--no-online");
	return finish(repo, &words);
}

int
pgbackrest_upgrade(struct pgbackrest *repo)
{
	struct arguments words;

	begin(&words, repo, "stanza-upgrade");
	ARGUMENTS_ADD(&words, "--no-online");
	return finish(repo, &words);
}

static int
push(struct pgbackrest *repo, const char *path)
{
	struct arguments words;

	begin(&words, repo, "archive-push");
	ARGUMENTS_ADD(&words, path);
	return program_run(repo->run, words.argv, NULL);
}

int
pgbackrest_push(struct pgbackrest *repo, const char *path)
{
	return push(repo, path) == 0 ? 0 : -1;
}

/* pgBackRest only compares the checksum of a segment that it already has. */
bool
pgbackrest_differs(struct pgbackrest *repo, const char *path)
{
	return push(repo, path) == STATUS_DUPLICATE;
}

int
pgbackrest_get(struct pgbackrest *repo, const char *name, const char *path)
{
	struct arguments words;
	int status;

	begin(&words, repo, "archive-get");
	if (repo->data_dir != NULL)
		arguments_format(&words, "--pg1-path=%s", repo->data_dir);
	ARGUMENTS_ADD(&words, name, path);
	status = program_run(repo->run, words.argv, NULL);
	return status == 0 || status == 1 ? status : -1;
}

/*
 * PostgreSQL reads an exit status up to 125 as "file not found", so real errors
 * are mapped to 126.
 */
int
pgbackrest_restore_command(struct pgbackrest *repo, const char *data_dir,
    char *command, size_t size)
{
	char quoted[2][2 * PATH_BUFFER_SIZE];

	if (strchr(repo->config, '%') != NULL ||
	    strchr(data_dir, '%') != NULL ||
	    (size_t)snprintf(command, size,
		PGBACKREST " %s --pg1-path=%s "
			   "--stanza=%s archive-get %%f \"%%p\" || exit $(($? "
			   "== 1 ? 1 : 126))",
		typed_quote(repo->config, quoted[0], sizeof(quoted[0])),
		typed_quote(data_dir, quoted[1], sizeof(quoted[1])),
		repo->spec.stanza) >= size)
		return fail(repo->run->errmsg,
		    "a path contains \"%%\" or is too long for "
		    "restore_command");
	return 0;
}

/* ---- backups ---- */

static void
add_server(struct arguments *words, const struct backup_run *run, int number,
    const json_t *answer)
{
	const struct backup_facts facts = backup_facts_read(answer);
	const struct backup_server server = backup_server_read(facts.server);

	arguments_format(words, "--pg%d-path=%s", number, server.path);
	arguments_format(words, "--pg%d-socket-path=%s", number,
	    server.socket_path);
	arguments_format(words, "--pg%d-port=%s", number, server.port);
	arguments_format(words, "--pg%d-user=%s", number, server.user);
	arguments_format(words, "--pg%d-database=%s", number, server.database);
	if (strcmp(facts.node, run->conf.node) != 0)
		arguments_format(words, "--pg%d-host=%s", number, facts.node);
}

/*
 * Returns how many seconds the backup label in pgBackRest's error message is
 * ahead of UTC, or 0.
 */
static int
label_lead_s(const char *error)
{
	static const char mark[] = "not later than latest backup label '";
	const char *at = strstr(error, mark);
	struct tm tm = { 0 };
	time_t latest = 0;
	int64_t lead_s;

	/*
	 * A label is "20260301-020000F" or "20260301-020000F_20260302-020000I".
	 */
	for (at = at != NULL ? at + strlen(mark) : "";
	     (at = strptime(at, "%Y%m%d-%H%M%S", &tm)) != NULL;
	     at += strspn(at, "F_"))
		if (timegm(&tm) > latest)
			latest = timegm(&tm);
	lead_s = latest + 1 - clock_wall_us() / SECOND_US;
	return lead_s > 0 && lead_s < DAY_S ? (int)lead_s : 0;
}

/*
 * Backup labels are in local time and must increase, so every node uses UTC.
 * If the last label was made east of UTC, a zone just far enough ahead is used
 * until UTC has caught up.  Only pgBackRest's error message reliably gives that
 * label, because expired and unfinished backups count too.
 */
static int
run_backup(struct pgbackrest *repo, const struct arguments *words)
{
	char zone[32];
	int lead_s;

	(void)setenv("TZ", "UTC0", 1);
	if (finish(repo, words) == 0)
		return 0;
	lead_s = label_lead_s(repo->run->errmsg);
	if (lead_s == 0)
		return -1;
	snprintf(zone, sizeof(zone), "EAST-%d:%02d:%02d", lead_s / 3600,
	    lead_s / 60 % 60, lead_s % 60);
	(void)setenv("TZ", zone, 1);
	return finish(repo, words);
}

int
pgbackrest_backup(struct pgbackrest *repo,
    const struct pgbackrest_backup_options *how)
{
	struct arguments words;

	begin(&words, repo, "backup");
	arguments_format(&words, "--type=%s", how->full ? "full" : "incr");
	ARGUMENTS_ADD(&words, "--start-fast", "--no-expire-auto");
	arguments_format(&words, "--annotation=node=%s",
	    backup_facts_read(how->standby != NULL ? how->standby :
						     how->primary)
		.node);
	if (how->delta)
		ARGUMENTS_ADD(&words, "--delta");
	add_server(&words, repo->run, 1, how->primary);
	if (how->standby != NULL) {
		ARGUMENTS_ADD(&words, "--backup-standby");
		add_server(&words, repo->run, 2, how->standby);
	}
	STOP_POINT(repo->run->conf.state_dir, "backup-prepared");
	return run_backup(repo, &words);
}

int
pgbackrest_expire(struct pgbackrest *repo)
{
	struct arguments words;

	if (strstr(repo->spec.options, "expire-auto=n") != NULL)
		return 0;
	begin(&words, repo, "expire");
	return finish(repo, &words);
}

/* ---- restoring ---- */

/* Cuts off pgBackRest's last block of recovery settings. */
static int
cut_recovery_settings(void *errmsg, const char *text, struct text_buffer *out)
{
	const char *end = NULL;

	CONFIG_EACH_LINE(line, text)
		if (text_starts(line.text,
			"# Recovery settings generated by pgBackRest"))
			end = line.text;
	if (end == NULL)
		return fail(errmsg,
		    "could not find the recovery settings of pgBackRest in "
		    "the restored " POSTGRES_AUTO_CONF);
	text_add(out, "%.*s", (int)(end - text), text);
	return 0;
}

/*
 * Removes pgBackRest's recovery settings, because failover-backup writes its
 * own.
 */
static int
remove_recovery_settings(const char *data_dir, char *errmsg)
{
	const struct config_edit edit = { cut_recovery_settings, errmsg,
		.at_once = true };
	const char *path = PATH_JOIN(data_dir, POSTGRES_AUTO_CONF);

	(void)unlink(PATH_JOIN(data_dir, "recovery.signal"));
	return postgres_edit(path, edit, errmsg) < 0 ? -1 : 0;
}

/* The exit codes are from pgBackRest's src/build/error/error.yaml. */
static bool
means_damage(int status)
{
	enum {
		CHECKSUM = 26,
		FORMAT = 29,
		READ = 42,
		MISSING = 55,
		CRYPTO = 95
	};

	return status == CHECKSUM || status == FORMAT || status == READ ||
	    status == MISSING || status == CRYPTO;
}

/*
 * A standby is restored with all cores, to this node's own locations.  pgBackRest
 * refuses the location of a tablespace that is newer than the backup, which is
 * right: replay would create that tablespace at the primary's path.
 */
static int
add_clone_options(struct pgbackrest *repo, struct arguments *words)
{
	char places[PLACES_SIZE] = "", name[PLACE_NAME_MAX],
	     path[CONF_PATH_MAX];
	const char *rest = places;
	cpu_set_t cores;

	if (strstr(repo->spec.options, "process-max=") == NULL &&
	    sched_getaffinity(0, sizeof(cores), &cores) == 0)
		arguments_format(words, "--process-max=%d",
		    CPU_COUNT(&cores) < PROCESSES_MAX ? CPU_COUNT(&cores) :
							PROCESSES_MAX);
	if (marker_read(repo->run->conf.state_dir, MARKER_TABLESPACES, places,
		sizeof(places), repo->run->errmsg) < 0)
		return -1;
	while ((rest = places_next(rest, name, path)) != NULL)
		arguments_format(words, "--%s-map=%s=%s",
		    strcmp(name, PLACES_WAL) == 0 ? "link" : "tablespace", name,
		    path);
	return 0;
}

/*
 * Since 2.55, pgBackRest refuses every restore type but "immediate" unless the
 * backup is an ancestor of the newest timeline.  A restore empties the spool
 * directory, and since 2.56 it locks the stanza, so each restore gets its own
 * spool and lock directories.
 */
int
pgbackrest_restore(struct pgbackrest *repo, const char *label,
    const char *data_dir, const char *tablespaces)
{
	char locks[CONF_PATH_MAX], spool[CONF_PATH_MAX];
	struct arguments words;
	int status;

	if (run_scratch(repo->run, "lock", locks) != 0 ||
	    run_scratch(repo->run, "spool", spool) != 0)
		return -1;
	begin(&words, repo, "restore");
	arguments_format(&words, "--set=%s", label);
	ARGUMENTS_ADD(&words, "--type=immediate");
	arguments_format(&words, "--lock-path=%s", locks);
	arguments_format(&words, "--spool-path=%s", spool);
	arguments_format(&words, "--pg1-path=%s", data_dir);
	if (tablespaces != NULL)
		arguments_format(&words, "--tablespace-map-all=%s",
		    tablespaces);
	if (repo->run->is_clone && add_clone_options(repo, &words) != 0)
		return -1;
	status = program_run(repo->run, words.argv, NULL);
	if (status != 0)
		return means_damage(status) ? 1 : -1;
	STOP_POINT(repo->run->conf.state_dir, "restore-fetched");
	return remove_recovery_settings(data_dir, repo->run->errmsg);
}

/* ---- checking the options ---- */

/*
 * pgBackRest only warns of an unknown option, and checks a value only in the
 * commands that use it.  So a backup is started with a stop file in a private
 * lock directory: pgBackRest reads all its options and exits before it does
 * anything.
 */

/* These are exit statuses of pgBackRest. */
#define STATUS_STOPPED	  62
#define STATUS_WRONG_HOST 72

#define FIRST_WITH_SFTP "2.46"
#define UNKNOWN_OPTION	"contains invalid option '"
#define SFTP_HINT                                                              \
	"SFTP needs --option sftp-private-key-file=FILE and "                  \
	"--option sftp-host-key-hash-type=sha256; see "                        \
	"failover-backup(7)."

/* Returns pgBackRest's exit status, or -1. */
static int
run_stopped_backup(struct pgbackrest *repo)
{
	struct backup_run *run = repo->run;
	char directory[CONF_PATH_MAX];
	char lock_path[PATH_BUFFER_SIZE], pg_path[PATH_BUFFER_SIZE];
	const char *const argv[] = { PGBACKREST, repo->config,
		"--stanza=option-check", lock_path, pg_path, "backup", NULL };

	if (run_scratch(run, "option-check", directory) != 0)
		return -1;
	(void)mkdir(directory, 0700);
	if (file_replace_unsynced(PATH_JOIN(directory, "all.stop"), "\n", 0600,
		run->errmsg) != 0)
		return -1;
	path_format(lock_path, "--lock-path=%s", directory);
	path_format(pg_path, "--pg1-path=%s", directory);
	return program_run(run, argv, NULL);
}

static int
refuse_unknown(struct backup_run *run, const char *version, const char *name)
{
	char hint[ERRMSG_MAX];
	int len;

	if (text_starts(name, "repo1-"))
		name += strlen("repo1-");
	len = (int)strcspn(name, "'");
	snprintf(hint, sizeof(hint),
	    "Check the spelling, or install a newer pgBackRest. To remove a "
	    "stored or adopted option, add --option %.*s=",
	    len < 200 ? len : 200, name);
	return run_fail_hint(run, hint,
	    "pgBackRest %s does not recognize the option \"%.*s\"", version,
	    len, name);
}

int
pgbackrest_check_options(struct pgbackrest *repo)
{
	struct backup_run *run = repo->run;
	const bool sftp = strcmp(repo->place.type, "sftp") == 0;
	char version[VERSION_SIZE];
	const char *unknown;
	int status;

	if (pgbackrest_version(run, version) != 0)
		return -1;
	if (sftp && strverscmp(version, FIRST_WITH_SFTP) < 0)
		return run_fail_hint(run,
		    "The latest version is available from "
		    "postgresql.org. " SFTP_HINT,
		    "sftp:// needs pgBackRest " FIRST_WITH_SFTP
		    " or later, but %s has %s",
		    run->conf.node, version);
	status = run_stopped_backup(repo);
	unknown = strstr(run->warnings, UNKNOWN_OPTION);
	if (unknown != NULL)
		return refuse_unknown(run, version,
		    unknown + strlen(UNKNOWN_OPTION));
	/* Any other warnings concern the dummy backup, and are dropped. */
	run->warnings[0] = '\0';
	if (status == STATUS_STOPPED || status == STATUS_WRONG_HOST)
		return 0;
	if (status < 0)
		return -1;
	return run_fail_hint(run,
	    sftp ? SFTP_HINT :
		   "Set an option with --option NAME=VALUE, or remove it with "
		   "--option NAME=",
	    "pgBackRest %s rejects the options: %s", version, run->errmsg);
}
