/*
 * cmd_backup_setup.c - failoverctl backup setup and backup off.
 *
 * Nothing is changed until every node has been checked and the operator has
 * agreed.  After an interruption, the same command continues where it stopped.
 * A repository must never be encrypted with a key that the operator has not
 * received.
 */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "../backup_adopt.h"
#include "../backup_cli.h"
#include "../primary_change.h"
#include "../text.h"
#include "core/texts.h"
#include "core/typed.h"
#include "lib/file.h"
#include "net/tls.h"
#include "pgbackrest/repository_conf.h"

#define DAY_MS	   INT64_C(86400000)
#define BYTES_A_MS 50000 /* assumed speed of a first backup */
#define KEY_TRIES  3

struct backup_setup {
	struct cli *cli;
	unsigned number;
	json_t *spec, *look;
	struct backup_preview preview; /* parsed form of the JSON in "look" */
	/*
	 * the repository that is currently configured under this number, or
	 * NULL
	 */
	json_t *before;
	bool same;	   /* location and stanza are unchanged */
	const char *other; /* location of the other repository, or "" */
	struct backup_adoption adoption;
	bool resumed; /* a lost cluster used this repository */
	bool restart;
	char key[44]; /* newly generated key, or "" */
	struct answer answer;
};

static int
usage_error(struct backup_setup *s, const char *text)
{
	answer_set(&s->answer, EXIT_USAGE_ERROR, NULL, "%s", text);
	return -1;
}

/* ---- the lost cluster's setup, in a restored cluster ---- */

/*
 * Returns true if spec names the same repository as former.  Node names are not
 * compared, because the node that holds the directory may have a different name
 * in the restored cluster.
 */
static bool
is_same_repository(const json_t *spec, const json_t *former)
{
	const char *place = json_text(spec, "place");
	const char *stanza = json_text(spec, "stanza");

	if (stanza[0] != '\0' &&
	    strcmp(stanza, json_text(former, "stanza")) != 0)
		return false;
	return strcmp(strchrnul(place, '/'),
		   strchrnul(json_text(former, "place"), '/')) == 0 ||
	    strcmp(strchrnul(place, '/'),
		strchrnul(json_text(former, "given_place"), '/')) == 0;
}

/*
 * If spec names a repository of the lost cluster, fills in its missing members
 * (schedule, retention and key) from that cluster's setup and returns true.
 */
static bool
take_former(struct cli *cli, unsigned number, json_t *spec)
{
	struct answer answer = { 0 };
	json_t *data = backup_work(cli,
		   &(struct backup_request){ .verb = VERB_FORMER }, &answer),
	       *one;
	bool found = false;
	size_t i;

	/* Without an answer, the setup is treated as a new one. */
	answer_clear(&answer);
	json_array_foreach(repository_list_read(data).repositories, i, one) {
		found = json_object_get(spec, "place") == NULL ?
		    i == number :
		    is_same_repository(spec, one);
		if (!found)
			continue;
		cli_note("continuing the lost cluster's backups in %s, %s",
		    json_text(one, "place"),
		    json_object_get(one, "full") != NULL ?
			"with the same schedule and retention" :
			"with the default schedule and retention, because the "
			"lost cluster's settings are unknown");
		json_object_del(one, "given_place");
		json_object_update_missing(spec, one);
		break;
	}
	json_decref(data);
	return found;
}

/* ---- reading the arguments ---- */

/*
 * Parses a period such as "14", "14d" or "2 weeks".  Returns -1 if the text is
 * invalid or the period is shorter than a day.
 */
static int
read_days(const char *text, int64_t *ms)
{
	char *unit;
	const long weeks = strtol(text, &unit, 10);

	if (weeks > 0 && weeks < 10000 &&
	    (typed_is(unit, "w") || typed_is(unit, "week") ||
		typed_is(unit, "weeks")))
		*ms = weeks * 7 * DAY_MS;
	else if (typed_time(text, DAY_MS, ms) != 0)
		return -1;
	return *ms >= DAY_MS ? 0 : -1;
}

static int
read_schedule(struct backup_setup *s)
{
	static const struct {
		const char *option, *key, *usual;
	} texts[] = { { "--full", "full", "sun 02:00" },
		{ "--incremental", "incremental", "02:00" },
		{ "--test", "test", "sun 05:00" },
		{ "--test-query", "query", "" },
		{ "--dbname", "database", "" } };
	const struct cli *cli = s->cli;
	const char *text;
	int64_t ms = 14 * DAY_MS;
	size_t i;

	for (i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		text = cli_value(cli, texts[i].option);
		if (text != NULL && text[0] == '\0' &&
		    texts[i].usual[0] != '\0')
			return usage_error(s,
			    "with \"backup setup\", --full, --incremental and "
			    "--test need a schedule, such as \"sun 02:00\" or "
			    "\"off\"");
		if (text != NULL ||
		    json_object_get(s->spec, texts[i].key) == NULL)
			json_object_set_new(s->spec, texts[i].key,
			    control_text(text != NULL ? text : texts[i].usual));
	}
	if (cli_has(cli, "--keep") &&
	    read_days(cli_value(cli, "--keep"), &ms) != 0)
		return usage_error(s,
		    "--keep needs a number of days or weeks, at least one day, "
		    "such as 14d or 2w");
	if (cli_has(cli, "--keep") ||
	    (!cli_has(cli, "--adopt") &&
		json_object_get(s->spec, "keep_days") == NULL))
		json_object_set_new(s->spec, "keep_days",
		    json_integer((ms + DAY_MS - 1) / DAY_MS));
	return 0;
}

/* Normalizes a location: "W1:/srv/backups/" becomes "w1:/srv/backups". */
static json_t *
normalize_location(const char *text)
{
	char place[2 * PLACE_MAX_LEN];
	const size_t before = strcspn(text, ":/");
	size_t i, len;

	snprintf(place, sizeof(place), "%s", text);
	for (len = strlen(place);
	     len > 1 && place[len - 1] == '/' && place[len - 2] != ':'; len--)
		place[len - 1] = '\0';
	for (i = 0; i < before && i < len && text[before] == ':'; i++)
		place[i] = (char)tolower((unsigned char)place[i]);
	return control_text(place);
}

/*
 * Settings that the command does not give are taken from the repository's
 * current setup, or from that of a lost cluster.
 */
static void
find_before(struct backup_setup *s)
{
	json_t *before = json_object_get(s->before, "setup");
	const char *stanza = json_text(s->spec, "stanza");

	s->same = before != NULL &&
	    (json_object_get(s->spec, "place") == NULL ||
		json_equal(json_object_get(s->spec, "place"),
		    json_object_get(before, "place"))) &&
	    (stanza[0] == '\0' ||
		strcmp(stanza, json_text(before, "stanza")) == 0);
	if (s->same)
		json_object_update_missing_new(s->spec, json_deep_copy(before));
	else if (before == NULL && !cli_has(s->cli, "--adopt"))
		s->resumed = take_former(s->cli, s->number, s->spec);
}

/*
 * Returns the repository's current setup, or NULL if the repository is new to
 * the cluster.
 */
static const json_t *
current_setup(const struct backup_setup *s)
{
	return s->same ? json_object_get(s->before, "setup") : NULL;
}

static int
name_stanza(struct backup_setup *s)
{
	if (json_text(s->spec, "stanza")[0] != '\0')
		return 0;
	(void)cli_call(s->cli, "status", NULL, NULL, &s->answer);
	if (json_object_set(s->spec, "stanza",
		json_object_get(answer_data(&s->answer), "cluster")) != 0)
		return -1;
	answer_clear(&s->answer);
	return 0;
}

static int
read_spec(struct backup_setup *s, const char *place)
{
	const struct cli *cli = s->cli;
	json_t *secrets;
	struct repository_spec spec;
	char errmsg[ERRMSG_MAX];

	if (cli_has(cli, "--stanza"))
		json_object_set_new(s->spec, "stanza",
		    control_text(cli_value(cli, "--stanza")));
	if (cli_has(cli, "--adopt") &&
	    backup_adopt_read(&s->adoption, s->cli, place, s->other, s->spec,
		&s->answer) != 0)
		return -1;
	if (place != NULL || cli_has(cli, "--adopt"))
		json_object_set_new(s->spec, "place",
		    normalize_location(place != NULL ?
			    place :
			    json_text(s->spec, "place")));
	find_before(s);
	if (json_object_get(s->spec, "place") == NULL)
		return usage_error(s,
		    "specify where to store backups: NODE:/directory, "
		    "/directory or s3://bucket/path");
	/*
	 * If the adopted configuration has expire-auto=n, --keep would have no
	 * effect.
	 */
	if (cli_has(cli, "--keep"))
		json_object_del(json_child(s->spec, "options"), "expire-auto");
	if (read_schedule(s) != 0 ||
	    backup_read_access(s->cli, s->spec, &s->answer) != 0)
		return -1;
	if (repository_spec_read(s->spec, &spec, errmsg) != 0)
		return usage_error(s, errmsg);
	secrets = json_child(s->spec, "secrets");
	if (cli_has(s->cli, "--encrypt") && !s->same && !s->resumed &&
	    json_object_get(secrets, REPOSITORY_KEY) == NULL) {
		if (tls_random_secret(s->key, errmsg) != 0)
			return usage_error(s, errmsg);
		json_object_set_new(secrets, REPOSITORY_KEY,
		    json_string(s->key));
	}
	if (json_flag(s->adoption.report, "encrypted") && !s->same &&
	    json_object_get(secrets, REPOSITORY_KEY) == NULL)
		return usage_error(s,
		    "the configuration sets cipher-type but no cipher-pass; "
		    "pass the key with --key-file");
	if (cli_has(cli, "--adopt"))
		backup_adopt_finish(&s->adoption, cli, s->spec,
		    current_setup(s));
	return name_stanza(s);
}

/* ---- what the retention will delete ---- */

static json_t *
retention_options(const json_t *spec)
{
	json_t *found = json_object(), *value;
	const char *name;

	json_object_foreach(json_object_get(spec, "options"), name, value)
		if (strstr(name, "retention-") == name ||
		    strcmp(name, "expire-auto") == 0)
			json_object_set(found, name, value);
	return found;
}

static void
print_deletions(const struct backup_expiry *expiry, const char *subject)
{
	const json_t *one;
	size_t i;

	json_array_foreach(expiry->backups, i, one)
		cli_note("%s will delete %s", subject, json_string_value(one));
	json_array_foreach(expiry->wal, i, one) {
		const struct wal_expiry wal = wal_expiry_read(one);

		if (wal.before_backup != NULL)
			cli_note(
			    "%s will delete the WAL in archive %s from before "
			    "backup %s, so earlier times can no longer be "
			    "restored",
			    subject, wal.archive, wal.before_backup);
		else
			cli_note(
			    "%s will delete all WAL that is now in archive %s, "
			    "so those times can no longer be restored",
			    subject, wal.archive);
	}
}

/*
 * Prints the predicted deletions on stderr.  before is the current setup of the
 * same repository, or NULL.  Returns the sentence that needs consent, followed
 * by a space, or "".  No consent is needed if the retention is unchanged.
 */
static const char *
print_expiry(const json_t *look, const json_t *spec, const json_t *before)
{
	const struct backup_expiry expiry = backup_expiry_read(look);
	json_auto_t *now = retention_options(spec);
	json_auto_t *then = retention_options(before);
	const bool same_options = before != NULL && json_equal(now, then);
	const bool unchanged = same_options &&
	    json_number_of(spec, "keep_days") ==
		json_number_of(before, "keep_days");

	if (expiry.retention != NULL)
		cli_note("%s", expiry.retention);
	print_deletions(&expiry,
	    before != NULL ? "the next full backup (or an earlier backup)" :
			     "the next backup");
	if (unchanged)
		return "";
	if (json_array_size(expiry.backups) > 0)
		return "Old backups will be deleted. ";
	/*
	 * If the pgBackRest options are unchanged, --keep deletes only WAL that
	 * no backup can use, so no confirmation is needed.
	 */
	if (!same_options && json_array_size(expiry.wal) > 0)
		return "Old WAL will be deleted. ";
	return "";
}

/* ---- checking the nodes and asking the operator ---- */

static void
print_nodes(struct backup_setup *s, FILE *out)
{
	char text[3][TEXT_NUMBER_MAX];
	json_int_t bytes = 0, room = -1;
	json_t *answer, *file;
	const char *node;
	size_t i;

	json_object_foreach(s->preview.nodes, node, answer) {
		const struct backup_facts facts = backup_facts_read(answer);

		s->restart |= facts.archive_mode.present &&
		    !facts.archive_mode.value;
		if (facts.database_bytes.value > bytes)
			bytes = facts.database_bytes.value;
		if (facts.free_bytes.present)
			room = facts.free_bytes.value;
		json_array_foreach(facts.schedules, i, file)
			fprintf(out,
			    "pgBackRest is also run on %s by %s; remove that "
			    "job if it backs up this database\n",
			    node, json_string_value(file));
	}
	fprintf(out,
	    "the database size is %s; at 50 MB/s a full backup takes "
	    "%s%s%s%s\n",
	    text_bytes(text[0], bytes),
	    text_duration(text[1], 1000 + bytes / BYTES_A_MS),
	    room >= 0 ? "; " : "", room >= 0 ? text_bytes(text[2], room) : "",
	    room >= 0 ? " free in the repository" : "");
}

static void
print_warnings(const json_t *warnings)
{
	const json_t *warning;
	size_t i;

	json_array_foreach(warnings, i, warning)
		cli_note("warning: %s", json_string_value(warning));
}

/*
 * Prints the preview and returns the consequences that need confirmation:
 * sentences that each end with a space, or "".
 */
static const char *
print_preview(struct backup_setup *s, FILE *out, char question[ERRMSG_MAX])
{
	const bool replaces = s->number == 0 && s->before == NULL &&
	    s->preview.archive_command[0] != '\0';
	const char *deletion;

	backup_adopt_print(&s->adoption);
	print_nodes(s, out);
	fprintf(out,
	    "%s, stanza %s: %lld backups so far; full: %s, incremental: %s, "
	    "test: %s\n",
	    json_text(s->spec, "place"), json_text(s->spec, "stanza"),
	    s->preview.backups, json_text(s->spec, "full"),
	    json_text(s->spec, "incremental"), json_text(s->spec, "test"));
	deletion = print_expiry(s->look, s->spec, current_setup(s));
	print_warnings(json_object_get(s->adoption.report, "warnings"));
	print_warnings(backup_expiry_read(s->look).warnings);
	if (replaces)
		fprintf(out, "the current archive_command is: %s\n",
		    s->preview.archive_command);
	question[0] = '\0';
	if (cli_has(s->cli, "--take-over"))
		text_append(question, ERRMSG_MAX,
		    "Any other cluster that uses this stanza can no longer "
		    "archive or back up to it. ");
	if (s->restart)
		text_append(question, ERRMSG_MAX,
		    "Enabling archive_mode needs a rolling restart, with the "
		    "primary last. ");
	if (replaces)
		text_append(question, ERRMSG_MAX,
		    "The current archive_command will no longer run. ");
	if (s->number == 0 && s->before == NULL &&
	    s->preview.archive_library[0] != '\0') {
		fprintf(out, "the current archive_library is: %s\n",
		    s->preview.archive_library);
		text_append(question, ERRMSG_MAX,
		    "The current archive_library will be turned off. ");
	}
	text_append(question, ERRMSG_MAX, "%s", deletion);
	if (s->before != NULL && !s->same)
		text_append(question, ERRMSG_MAX,
		    "The previous repository is kept, but receives no more "
		    "backups or WAL. ");
	return question;
}

/*
 * Returns true if confirmation is needed although nothing is deleted yet: for
 * --adopt, or if there are warnings about retention.  Only an interactive user
 * is asked in these cases, never a script.
 */
static bool
deserves_question(const struct backup_setup *s)
{
	return cli_is_asking(s->cli) &&
	    (cli_has(s->cli, "--adopt") ||
		json_array_size(backup_expiry_read(s->look).warnings) > 0);
}

static int
check_and_confirm(struct backup_setup *s)
{
	char question[ERRMSG_MAX], whole[ERRMSG_MAX + 16];

	s->look = backup_work(s->cli,
	    &(struct backup_request){ .verb = VERB_LOOK,
		.spec = s->spec,
		.take_over = cli_has(s->cli, "--take-over") },
	    &s->answer);
	if (s->look == NULL) {
		print_warnings(json_object_get(s->adoption.report, "warnings"));
		return -1;
	}
	MESSAGE_SET(backup_preview, s->look, adopted, s->adoption.report);
	s->preview = backup_preview_read(s->look);
	if (s->preview.backups == 0)
		json_array_append_new(json_object_get(s->adoption.report,
					  "warnings"),
		    json_string("the repository has no backups of this "
				"database; check its location and the stanza"));
	if (cli_has(s->cli, "--encrypt") && !s->preview.encrypted) {
		answer_set(&s->answer, EXIT_REFUSED, "Choose another location.",
		    "encryption cannot be enabled for a repository that is "
		    "already in use");
		return -1;
	}
	snprintf(whole, sizeof(whole), "%sContinue?",
	    print_preview(s, stderr, question));
	if (s->restart &&
	    primary_change_preview_restart(s->cli, &s->answer) != 0)
		return -1;
	if (cli_has(s->cli, "--dry-run")) {
		answer_set(&s->answer, EXIT_DONE, NULL,
		    "%sNothing was changed.", question);
		json_object_set(s->answer.object, "data", s->look);
		return -1;
	}
	if ((question[0] == '\0' && !deserves_question(s)) ||
	    cli_confirm(s->cli, whole, &s->answer) == 0)
		return 0;
	json_object_set(s->answer.object, "data", s->look);
	return -1;
}

/* ---- making the change ---- */

static int
hand_over_key(struct backup_setup *s)
{
	const char *path = cli_value(s->cli, "--key-file");
	char line[256], errmsg[ERRMSG_MAX];
	const struct file_writing how = { .head = s->key,
		.head_len = strlen(s->key),
		.bytes = "\n",
		.len = 1,
		.mode = 0600,
		.exclusive = true };
	int tries;

	if (path != NULL && file_write(path, &how, errmsg) != 0)
		return usage_error(s, errmsg);
	cli_note(
	    "No backup can be read without the encryption key. Keep a copy "
	    "away from these hosts. The key is %s\n"
	    "  %s",
	    path != NULL ? "in" : "shown only once:",
	    path != NULL ? path : s->key);
	if (path != NULL || !cli_is_asking(s->cli))
		return 0;
	for (tries = 0; tries < KEY_TRIES &&
	     cli_ask("Enter the key from your saved copy: ", line,
		 sizeof(line)) == 0;
	     tries++)
		if (strcmp(typed_bare(line), s->key) == 0)
			return 0;
	answer_set(&s->answer, EXIT_REFUSED, NULL,
	    "the key does not match; nothing was changed");
	return -1;
}

static int
apply_setup(struct backup_setup *s)
{
	json_auto_t *made = backup_work(s->cli,
	    &(struct backup_request){ .verb = VERB_CREATE,
		.spec = s->spec,
		.take_over = cli_has(s->cli, "--take-over") },
	    &s->answer);
	struct answer restart = { 0 };

	if (made == NULL ||
	    cli_call(s->cli, "backup-secret", json_incref(s->spec), NULL,
		&s->answer) != EXIT_DONE)
		return -1;
	json_object_update(s->spec, answer_data(&s->answer));
	json_object_del(s->spec, "secrets");
	if (cli_call(s->cli, "backup-set",
		json_pack("{s:i,s:O}", "number", (int)s->number, "spec",
		    s->spec),
		"backup list", &s->answer) != EXIT_DONE)
		return -1;
	if (s->restart &&
	    primary_change_restart(s->cli, false, &restart) != 0) {
		answer_clear(&s->answer);
		s->answer = restart;
		return -1;
	}
	if (s->same && s->preview.backups == 0 &&
	    json_number_of(json_object_get(s->before, "backup"), "run") != 0) {
		cli_call(s->cli, "backup",
		    json_pack("{s:s,s:i}", "what", "full", "number",
			(int)s->number),
		    "backup list", &s->answer);
	} else if (s->same && s->preview.backups > 0)
		return 0;
	if (!s->cli->wait)
		return -1;
	return backup_await(s->cli, "backup", s->number, &s->answer);
}

/*
 * Returns true if a dry run with two repositories should continue with the
 * second.
 */
static bool
continue_dry_run(struct backup_setup *s, json_t *previews)
{
	json_t *first = json_array_get(previews, 0);

	if (!cli_has(s->cli, "--dry-run") || s->answer.exit != EXIT_DONE ||
	    cli_argument(s->cli, 3) == NULL)
		return false;
	if (s->number == 0) {
		cli_note("%s", answer_text(&s->answer));
		return true;
	}
	MESSAGE_SET(backup_preview, first, also, s->look);
	json_object_set(s->answer.object, "data", first);
	return false;
}

/* This is the dry run on a node that waits for its peers to form a cluster. */
static void
check_unused(struct backup_setup *s, const char *place)
{
	json_t *data;

	answer_clear(&s->answer);
	json_object_set_new(s->spec, "place", normalize_location(place));
	if (read_schedule(s) != 0 ||
	    backup_read_access(s->cli, s->spec, &s->answer) != 0)
		return;
	data = backup_work(s->cli,
	    &(struct backup_request){ .verb = VERB_UNUSED, .spec = s->spec },
	    &s->answer);
	if (data != NULL)
		answer_set(&s->answer, EXIT_DONE, NULL,
		    "the repository holds nothing of this cluster");
	json_decref(data);
}

/*
 * Sets up one repository, and appends its preview to previews.  Returns 0, or
 * -1 if the command is finished and should exit with *status.
 */
static int
set_up(struct cli *cli, unsigned number, const char *place, json_t *previews,
    int *status)
{
	struct backup_setup s = {
		.cli = cli, .number = number, .spec = json_object()
	};
	json_auto_t *state = backup_state(cli, NULL, &s.answer);
	const json_t *all = json_object_get(state, "repositories");
	int result = state != NULL ? 0 : -1;

	if (json_object_get(s.answer.object, "forming") != NULL &&
	    place != NULL && cli_has(cli, "--dry-run"))
		check_unused(&s, place);
	s.before = json_array_get(all, number);
	s.other = json_text(json_object_get(json_array_get(all, 1 - number),
				"setup"),
	    "place");
	if (result == 0 && json_array_size(all) < number &&
	    json_array_size(previews) == 0)
		result = usage_error(&s,
		    "--also sets up a second repository, but there is no first "
		    "one yet");
	if (result != 0 || read_spec(&s, place) != 0 ||
	    check_and_confirm(&s) != 0 ||
	    (s.key[0] != '\0' && hand_over_key(&s) != 0) ||
	    apply_setup(&s) != 0)
		result = continue_dry_run(&s, previews) ? 0 : -1;
	json_array_append(previews, s.look);
	if (result != 0) {
		/*
		 * The previews are normally output with the list of backups.
		 * With --no-wait there is no such list, so add them to this
		 * answer.
		 */
		if (s.answer.exit == EXIT_DONE && !cli_has(cli, "--dry-run"))
			json_object_set(answer_data(&s.answer), "previews",
			    previews);
		*status = cli_finish(cli, &s.answer);
	}
	answer_clear(&s.answer);
	backup_adopt_free(&s.adoption);
	json_decref(s.spec);
	json_decref(s.look);
	return result;
}

int
backup_setup(struct cli *cli)
{
	const char *first = cli_argument(cli, 2),
		   *second = cli_argument(cli, 3);
	const bool also = cli_has(cli, "--also");
	int status = EXIT_DONE;
	json_auto_t *previews = json_array();

	if (second != NULL && !also)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL,
		    "unexpected argument \"%.100s\"; put a schedule in quotes, "
		    "and use --also for a second repository",
		    second);
	if (set_up(cli, also && second == NULL, first, previews, &status) ==
		0 &&
	    (second == NULL ||
		set_up(cli, 1, second, previews, &status) == 0)) {
		if (second != NULL)
			backup_await_first_test(cli, 0);
		backup_await_first_test(cli, also);
		json_decref(cli_settled_status(cli, NULL));
		status = backup_list(cli, previews);
	}
	return status;
}

/*
 * Asks the user to confirm "backup off".  Returns 0 to continue, or -1 with the
 * answer set.  repository is NULL if it is not configured.
 */
static int
confirm_off(struct cli *cli, const json_t *repository, bool last,
    struct answer *answer)
{
	const bool dry_run = cli_has(cli, "--dry-run");
	char text[ERRMSG_MAX];

	if (repository == NULL && !dry_run)
		return 0;
	if (repository == NULL) {
		answer_set(answer, EXIT_REFUSED, NULL,
		    "the specified backup repository is not configured");
		return -1;
	}
	if (last && primary_change_preview_restart(cli, answer) != 0)
		return -1;
	snprintf(text, sizeof(text),
	    "%s will receive no more backups or WAL; its contents are kept.%s "
	    "%s",
	    json_text(json_object_get(repository, "setup"), "place"),
	    last ? " If archive_mode was off before, resetting it needs a "
		   "rolling restart, with the "
		   "primary last." :
		   "",
	    dry_run ? "Nothing was changed." : "Continue?");
	if (!dry_run)
		return cli_confirm(cli, text, answer);
	answer_set(answer, EXIT_DONE, NULL, "%s", text);
	return -1;
}

/* Returns true if every node has reloaded, and so knows whether it must restart. */
static bool
reload_all(struct cli *cli)
{
	SCOPED_ANSWER struct answer answer = { 0 };
	json_auto_t *names = json_array();
	json_t *name;
	bool has_reloaded = cli_find_data_nodes(cli, NULL, names, &answer) == 0;
	size_t i;

	json_array_foreach(names, i, name)
		has_reloaded &= cli_call(cli, "reload",
				    json_pack("{s:O}", "node", name), "status",
				    &answer) == EXIT_DONE;
	return has_reloaded;
}

int
backup_off(struct cli *cli)
{
	const unsigned number = cli_has(cli, "--also");
	struct answer answer = { 0 };
	json_t *state = backup_state(cli, NULL, &answer);
	const json_t *all = json_object_get(state, "repositories");
	const bool last = json_array_size(all) == 1;

	if (state != NULL &&
	    confirm_off(cli, json_array_get(all, number), last, &answer) == 0 &&
	    cli_call(cli, "backup-set",
		json_pack("{s:i}", "number", (int)number), "backup list",
		&answer) == EXIT_DONE &&
	    json_array_size(all) > 0) {
		answer_clear(&answer);
		if (!last ||
		    primary_change_restart(cli, reload_all(cli), &answer) == 0)
			answer_set(&answer, EXIT_DONE, NULL, "%s",
			    last ? "backups are turned off" :
				   "one repository remains in use for backups");
	}
	json_decref(state);
	return cli_finish_settled(cli, NULL, &answer);
}
