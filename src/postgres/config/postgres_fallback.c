/*
 * postgres_fallback.c - saves the last working PostgreSQL configuration and falls
 * back to it.
 *
 * This file owns kept.conf, kept.auto.conf and started.conf in the state
 * directory.  It must never change an existing file of the user's, except
 * postgresql.auto.conf, which PostgreSQL always reads.  That file is replaced
 * only if it prevents a start, and the original is kept next to it.
 */
#include "postgres/postgres_fallback.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/shorten.h"
#include "core/texts.h"
#include "host/postgres_setting.h"
#include "lib/allocate.h"
#include "lib/child.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/file_shared.h"
#include "lib/log.h"
#include "lib/marker.h"
#include "lib/path.h"
#include "lib/reason.h"
#include "postgres/postgres.h"
#include "postgres/postgres_log_file.h"
#include "takeover/manager.h"

#define STARTED	   "started.conf" /* config_file of a fallback start */
#define SHIELDED   "shielded.conf"
#define TEST_MS	   5000
#define STAMP_US   20000 /* file timestamps may lag by this much */
#define OUTPUT_MAX 4096

#define KEPT_HEAD                                                              \
	"# Written by failoverd: the last working configuration, which is "    \
	"used\n"                                                               \
	"# while PostgreSQL rejects its own files.\n"

/* ---- hashing the user's files ---- */

struct conf_digest {
	uint64_t hash;
	int64_t changed_us; /* latest change time of any file */
	/* check whether files are open for writing */
	bool check_writers;
	bool written_to; /* some file is open for writing */
};

static void
add(struct conf_digest *sum, const char *text)
{
	sum->hash = fnv_add_text(sum->hash, text) + 1;
}

static void
add_file(void *arg, const char *path, const char *text)
{
	struct conf_digest *sum = arg;
	int64_t changed_us;
	struct stat st;

	add(sum, path);
	if (text == NULL || stat(path, &st) != 0)
		return;
	changed_us = st.st_ctim.tv_sec * INT64_C(1000000) +
	    st.st_ctim.tv_nsec / 1000;
	if (changed_us > sum->changed_us)
		sum->changed_us = changed_us;
	if (sum->check_writers && file_has_writer(path))
		sum->written_to = true;
	add(sum, text);
}

static void
sum_up(const struct postgres *pg, bool check_writers, struct conf_digest *sum)
{
	/* Skip owned.conf, which failoverd rewrites before every start. */
	struct config_walk walk = { pg->owned_file, add_file, .arg = sum };

	memset(sum, 0, sizeof(*sum));
	sum->check_writers = check_writers;
	sum->hash = FNV_BEGIN;
	postgres_walk(&walk, pg->config_file);
	postgres_walk(&walk, PATH_JOIN(pg->data_dir, POSTGRES_AUTO_CONF));
}

/* ---- saving the configuration ---- */

/* Writes a file unless it already has this content. */
static int
write_changed(const char *path, const char *text, char *errmsg)
{
	if (file_has_text(path, text))
		return 0;
	return file_replace(path, text, 0600, errmsg);
}

int
postgres_keep_conf(const struct postgres *pg, const char *lines, bool proven,
    int64_t asked_us, char *errmsg)
{
	const char *kept = PATH_JOIN(pg->state_dir, POSTGRES_KEPT_CONF);
	const char *from = PATH_JOIN(pg->data_dir, POSTGRES_AUTO_CONF);
	const char *to = PATH_JOIN(pg->state_dir, POSTGRES_KEPT_AUTO);
	SCOPED_FREE char *altered = NULL;
	SCOPED_FREE char *text = NULL;
	struct text_buffer out = { 0 };
	struct conf_digest sum;

	sum_up(pg, true, &sum);
	if (sum.changed_us + STAMP_US >= asked_us || sum.written_to)
		return 0;
	text_add(&out, "# %016" PRIx64 "\n" KEPT_HEAD "%s",
	    proven ? sum.hash : 0, lines);
	if ((text = text_finish(&out, errmsg)) == NULL)
		return -1;
	/*
	 * Write kept.conf last: kept.auto.conf is used only if kept.conf
	 * exists.
	 */
	if (file_load(from, &altered, errmsg) < 0 ||
	    (altered != NULL && write_changed(to, altered, errmsg) != 0))
		return -1;
	return write_changed(kept, text, errmsg);
}

int
postgres_restore_conf(const struct postgres *pg, char *errmsg)
{
	char *text;
	int result;

	/*
	 * Errors other than a missing file are reported when the file is read.
	 */
	if (access(pg->config_file, F_OK) == 0 || errno != ENOENT)
		return 0;
	result = file_load(PATH_JOIN(pg->state_dir, POSTGRES_KEPT_CONF), &text,
	    errmsg);
	if (result != 0)
		return result < 0 ? -1 : 0;
	/* An editor may have renamed the file and be about to recreate it. */
	(void)file_await_saved(pg->config_file, FILE_PATIENTLY_MS, errmsg);
	result = file_replace_saved(pg->config_file, NULL, text, 0600, errmsg);
	free(text);
	if (result == 0)
		log_warning("act",
		    "\"%s\" was missing and has been recreated from the last "
		    "working configuration",
		    pg->config_file);
	return result == -1 ? -1 : 0;
}

/* ---- testing a configuration ---- */

int
postgres_test_conf(const struct postgres *pg, const char *config_file,
    unsigned timeout_ms, char *errmsg)
{
	const char *const argv[] = { PATH_JOIN(pg->bin_dir, "postgres"), "-D",
		pg->data_dir, "-c", PATH_FORMAT("config_file=%s", config_file),
		"-C", "data_directory", NULL };
	char errors[OUTPUT_MAX];
	const int result = child_run_with_stderr(argv, NULL, NULL, timeout_ms,
	    NULL, 0, errors, sizeof(errors), errmsg);

	if (result > 0 && errors[0] != '\0')
		reason_find(errors, errmsg, ERRMSG_MAX);
	return result > 0 ? 1 : result;
}

/* Also tests the log file.  The reason for a rejection is put in words. */
static int
test_config(const struct postgres *pg, const char *config_file, char *words,
    size_t size, char *errmsg)
{
	const int result = postgres_test_conf(pg, config_file, TEST_MS, errmsg);
	struct postgres tested = *pg;

	shorten_copy(tested.config_file, sizeof(tested.config_file),
	    config_file);
	if (result <= 0 && postgres_check_log_file(&tested, NULL, errmsg) == 0)
		return result;
	shorten_copy(words, size, errmsg);
	return 1;
}

/* ---- choosing the configuration for a start ---- */

/*
 * A "way" to start is a combination of these flags, which select the saved
 * version of postgresql.conf and of postgresql.auto.conf.
 */
#define KEPT_MAIN   1u
#define KEPT_SYSTEM 2u
#define WAYS	    4u

/* Records which configuration the last start used. */
struct start_attempt {
	uint64_t hash; /* hash of the user's files */
	unsigned way;
	/*
	 * PostgreSQL's error when it was started with the user's files, or ""
	 */
	char words[TEXT_MAX_LEN + 1];
};

static void
read_attempt(const char *path, struct start_attempt *attempt)
{
	char errmsg[ERRMSG_MAX], *text;
	const char *line;

	memset(attempt, 0, sizeof(*attempt));
	if (file_load(path, &text, errmsg) != 0)
		return;
	line = strchr(text, '\n');
	if (line != NULL &&
	    sscanf(text, "%" SCNx64 " %u", &attempt->hash, &attempt->way) == 2)
		snprintf(attempt->words, sizeof(attempt->words), "%.*s",
		    (int)strcspn(line + 1, "\n"), line + 1);
	free(text);
}

static int
write_attempt(const char *path, const struct start_attempt *attempt,
    char *errmsg)
{
	char text[TEXT_MAX_LEN + 64];

	snprintf(text, sizeof(text), "%016" PRIx64 " %u\n%s\n", attempt->hash,
	    attempt->way % WAYS, attempt->words);
	return file_replace_unsynced(path, text, 0600, errmsg);
}

static uint64_t
kept_hash(const char *kept)
{
	SCOPED_FREE char *text = NULL;
	uint64_t hash;

	if (file_load(kept, &text, NULL) != 0 ||
	    sscanf(text, "# %" SCNx64, &hash) != 1)
		return 0;
	return hash;
}

/*
 * Returns the first combination of user's and saved files to try.  If the
 * previous start used the same files and failed before it read the data, with
 * no other known cause, the next combination is tried.
 */
static unsigned
first_way(const struct postgres *pg, int64_t log_from,
    struct start_attempt *attempt, uint64_t hash)
{
	char errmsg[ERRMSG_MAX], words[TEXT_MAX_LEN + 1] = "";
	bool data = true;

	if (attempt->hash == hash &&
	    postgres_judge_end(pg, log_from, &data, words, sizeof(words),
		errmsg) == 0 &&
	    !data) {
		if (attempt->words[0] == '\0')
			snprintf(attempt->words, sizeof(attempt->words), "%s",
			    words[0] != '\0' ? words :
					       "PostgreSQL exited immediately");
		return (attempt->way + 1) % WAYS;
	}
	attempt->words[0] = '\0';
	return 0;
}

/* Sets postgresql.auto.conf aside and replaces it with the saved version. */
static int
put_system_aside(const char *path, const char *kept, char *errmsg)
{
	const char *aside = PATH_FORMAT("%s" POSTGRES_REFUSED, path);
	SCOPED_FREE char *refused = NULL;
	SCOPED_FREE char *good = NULL;

	/* An operator may be saving a corrected file right now. */
	(void)file_await_saved(path, FILE_PATIENTLY_MS, errmsg);
	if (file_load(path, &refused, errmsg) < 0 ||
	    file_load(kept, &good, errmsg) < 0 ||
	    (refused != NULL && write_changed(aside, refused, errmsg) != 0) ||
	    (good != NULL &&
		file_replace_saved(path, refused, good, 0600, errmsg) != 0))
		return -1;
	return 0;
}

static bool
is_same(const char *path, const char *other)
{
	char *text;
	const bool same = file_load(path, &text, NULL) == 0 &&
	    file_has_text(other, text);

	free(text);
	return same;
}

bool
postgres_conf_is_untried(const struct postgres *pg, const char *lines)
{
	char errmsg[ERRMSG_MAX];
	char *text = NULL;
	const char *head;
	struct conf_digest sum;
	struct stat st;
	bool is_saved;

	sum_up(pg, false, &sum);
	/* The postmaster writes postmaster.opts when it starts. */
	if (stat(PATH_JOIN(pg->data_dir, "postmaster.opts"), &st) == 0 &&
	    sum.changed_us < st.st_mtim.tv_sec * INT64_C(1000000) +
		    st.st_mtim.tv_nsec / 1000)
		return false;
	if (!is_same(PATH_JOIN(pg->data_dir, POSTGRES_AUTO_CONF),
		PATH_JOIN(pg->state_dir, POSTGRES_KEPT_AUTO)) ||
	    file_load(PATH_JOIN(pg->state_dir, POSTGRES_KEPT_CONF), &text,
		errmsg) != 0)
		return true;
	head = strstr(text, KEPT_HEAD);
	is_saved = head != NULL && strcmp(head + strlen(KEPT_HEAD), lines) == 0;
	free(text);
	return !is_saved;
}

/*
 * Writes a substitute for postgresql.conf that includes the given file and
 * owned.conf.
 */
static int
write_instead(const struct postgres *pg, const char *name, const char *because,
    const char *includes, char *path, char *errmsg)
{
	struct text_buffer out = { 0 };

	if (path_store(path, pg->state_dir, name, errmsg) != 0)
		return -1;
	text_add(&out,
	    "# Written by failoverd: PostgreSQL was started with this file, "
	    "because\n# %s.\n",
	    because);
	postgres_put_include(&out, "include", includes, "");
	postgres_put_include(&out, "include", pg->owned_file, "");
	return text_finish_file(&out, path, FILE_SYNC_ALL, errmsg);
}

static int
write_started(const struct postgres *pg, const char *includes, char *path,
    char *errmsg)
{
	return write_instead(pg, STARTED,
	    "it rejected its own configuration, which the next restart tries "
	    "again",
	    includes, path, errmsg);
}

int
postgres_shield_conf(const struct postgres *pg, struct postgres *started,
    char *errmsg)
{
	if (strcmp(started->config_file, pg->config_file) != 0 ||
	    manager_by_traces(pg->data_dir) != MANAGER_PATRONI)
		return 0;
	return write_instead(pg, SHIELDED,
	    "Patroni would rewrite your file if it came back.  Edit your file, "
	    "not this one",
	    pg->config_file, started->config_file, errmsg);
}

bool
postgres_uses_substitute_conf(const struct postgres *pg)
{
	char *command;
	bool uses;

	if (file_load(PATH_JOIN(pg->data_dir, "postmaster.opts"), &command,
		NULL) != 0)
		return false;
	uses = strstr(command, PATH_JOIN(pg->state_dir, STARTED)) != NULL ||
	    strstr(command, PATH_JOIN(pg->state_dir, SHIELDED)) != NULL;
	free(command);
	return uses;
}

/*
 * Sets up the files for one combination of user's and saved configuration.
 * Returns 0, -1 on error, or 1 if the combination would change nothing.
 */
static int
prepare(const struct postgres *pg, unsigned way, const char *kept,
    struct postgres *started, char *errmsg)
{
	const char *path = PATH_JOIN(pg->data_dir, POSTGRES_AUTO_CONF);
	const char *system = PATH_JOIN(pg->state_dir, POSTGRES_KEPT_AUTO);

	memcpy(started->config_file, pg->config_file,
	    sizeof(started->config_file));
	if (way & KEPT_SYSTEM) {
		if (way == KEPT_SYSTEM && is_same(path, system))
			return 1;
		if (!is_same(path, system) &&
		    put_system_aside(path, system, errmsg) != 0)
			return -1;
	}
	return way & KEPT_MAIN ?
	    write_started(pg, kept, started->config_file, errmsg) :
	    0;
}

/*
 * Finds the first combination of files that PostgreSQL accepts, starting at
 * `first`.  *way is set to WAYS if PostgreSQL rejects them all.
 */
static int
find_way(const struct postgres *pg, const char *kept, unsigned first,
    struct postgres *started, unsigned *way, char *words, size_t size,
    char *errmsg)
{
	char found[TEXT_MAX_LEN + 1];
	unsigned i;
	int result;

	for (i = 0; i < WAYS; i++) {
		*way = (first + i) % WAYS;
		result = prepare(pg, *way, kept, started, errmsg);
		if (result < 0)
			return -1;
		if (result > 0)
			continue;
		/* If the test itself fails, try to start the server anyway. */
		if (test_config(pg, started->config_file, found, sizeof(found),
			errmsg) <= 0)
			return 0;
		if (words[0] == '\0')
			snprintf(words, size, "%s", found);
	}
	*way = WAYS;
	return 0;
}

int
postgres_forget_attempt(const struct postgres *pg, char *errmsg)
{
	const char *tried = MARKER_PATH(pg->state_dir, MARKER_ATTEMPT);

	if (unlink(tried) != 0 && errno != ENOENT)
		return file_fail(errmsg, "remove", tried);
	return 0;
}

int
postgres_pick_conf(const struct postgres *pg, int64_t log_from,
    struct postgres *started, char *words, size_t size, char *errmsg)
{
	const char *kept = PATH_JOIN(pg->state_dir, POSTGRES_KEPT_CONF);
	const char *tried = MARKER_PATH(pg->state_dir, MARKER_ATTEMPT);
	struct start_attempt attempt;
	struct conf_digest sum;
	unsigned way;

	*started = *pg;
	words[0] = '\0';
	sum_up(pg, false, &sum);
	/*
	 * No test is needed if nothing is saved to fall back to, or if the
	 * server has already run with exactly these files.
	 */
	if (access(kept, F_OK) != 0 || kept_hash(kept) == sum.hash)
		return 0;
	read_attempt(tried, &attempt);
	way = first_way(pg, log_from, &attempt, sum.hash);
	snprintf(words, size, "%s", attempt.words);
	if (find_way(pg, kept, way, started, &way, words, size, errmsg) != 0)
		return -1;
	/*
	 * If no combination works, start with the user's files so that
	 * PostgreSQL reports the error itself.
	 */
	if (way == WAYS || way == 0) {
		*started = *pg;
		words[0] = '\0';
	}
	/*
	 * Hash the files again, as postgresql.auto.conf may have been replaced.
	 */
	sum_up(pg, false, &sum);
	attempt.hash = sum.hash;
	attempt.way = way;
	return write_attempt(tried, &attempt, errmsg);
}

int
postgres_fall_back_conf(const struct postgres *pg, const char *config_file,
    char *errmsg)
{
	const char *kept = PATH_JOIN(pg->state_dir, POSTGRES_KEPT_CONF);
	char path[CONF_PATH_MAX];
	char words[TEXT_MAX_LEN + 1] = "";
	int result;

	if (access(kept, F_OK) != 0)
		return fail(errmsg,
		    "no previous configuration has been saved "
		    "for PostgreSQL");
	if (write_started(pg, kept, path, errmsg) != 0)
		return -1;
	result = test_config(pg, path, words, sizeof(words), errmsg);
	if (result > 0)
		return fail(errmsg,
		    "the previous configuration is not usable either: %s",
		    words);
	if (result < 0)
		return -1;
	return strcmp(config_file, path) != 0;
}

int
postgres_return_conf(const struct postgres *pg, char *words, size_t size,
    char *errmsg)
{
	const char *tried = MARKER_PATH(pg->state_dir, MARKER_ATTEMPT);
	char path[CONF_PATH_MAX];
	struct start_attempt attempt;
	struct conf_digest sum;
	int result;

	words[0] = '\0';
	sum_up(pg, false, &sum);
	result = test_config(pg, pg->config_file, words, size, errmsg);
	if (result != 0)
		return result;
	/*
	 * Files that pass the test but made the last start fail count as
	 * invalid until they change.
	 */
	read_attempt(tried, &attempt);
	if (attempt.hash == sum.hash && attempt.words[0] != '\0') {
		snprintf(words, size, "%s", attempt.words);
		return 1;
	}
	return write_started(pg, pg->config_file, path, errmsg);
}
