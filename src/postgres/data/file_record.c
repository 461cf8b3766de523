/*
 * file_record.c - keeps the record of a server's files, and compares them with it.
 *
 * The record is never renewed from files that are in doubt, so a doubt ends by
 * itself when the right disk is back.
 */
#include "postgres/file_record.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "core/mutant.h"
#include "core/shorten.h"
#include "core/texts.h"
#include "file_survey.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/fingerprint.h"
#include "lib/json_text.h"
#include "lib/marker.h"
#include "postgres/control_file.h"
#include "postgres/postgres_late_commits.h"
#include "postgres/tablespace_disks.h"
#include "postgres/tablespaces.h"

#define MS INT64_C(1000000)
/* The server may outlive its last sign of life by so much if ... */
#define ENDED_SLACK_NS	(50 * MS)    /* the guard has seen it end */
#define KILLED_SLACK_NS (1000 * MS)  /* both were killed */
#define BOOT_SLACK_NS	(60000 * MS) /* the sign had not reached the disk */

#define WAL_DIRECTORY "pg_wal"

/* The agent's workers take turns with the record. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static int64_t
clock_ns(clockid_t clock)
{
	struct timespec now;

	clock_gettime(clock, &now);
	return timespec_ns(now);
}

/* Returns 0 if there is no such file in the data directory. */
static int64_t
written_ns(const struct postgres *pg, const char *name)
{
	struct stat st;

	return stat(PATH_JOIN(pg->data_dir, name), &st) == 0 ?
	    timespec_ns(st.st_mtim) :
	    0;
}

/* Containers share this, and the unwritten data, with their host. */
static const char *
read_boot_id(char id[static 37])
{
	(void)file_read_head("/proc/sys/kernel/random/boot_id", id, 37);
	return id;
}

/* Returns the directories that are stamped, as the keys of an object. */
static json_t *
list_directories(const struct postgres *pg, const char *tablespaces)
{
	struct walk walk = directory_walk(pg->data_dir, tablespaces, NULL);
	json_t *list = json_pack("{s:n,s:n}", "global", WAL_DIRECTORY);

	while (walk_next(&walk))
		json_object_set_new(list, walk.path + strlen(pg->data_dir) + 1,
		    json_null());
	return list;
}

/* ---- the marker files ---- */

/* Returns 0 or FILE_MISSING.  *value is NULL unless the marker is valid. */
static int
load(const struct postgres *pg, const char *name, json_t **value, char *errmsg)
{
	char *text;
	const int result = file_load(MARKER_PATH(pg->state_dir, name), &text,
	    errmsg);

	*value = result == 0 ? json_loads(text, 0, NULL) : NULL;
	free(text);
	return result;
}

/* Takes the value over. */
static int
store(const struct postgres *pg, const char *name, json_t *value, char *errmsg)
{
	char *text = json_line(value);
	const int result = text == NULL ?
	    fail(errmsg, "out of memory") :
	    marker_write(pg->state_dir, name, text, errmsg);

	free(text);
	return result;
}

static json_t *
new_record(json_t *stamps, int64_t control_ns)
{
	char boot[37];

	return json_pack("{s:I,s:s,s:I,s:O*}", "time",
	    (json_int_t)clock_ns(CLOCK_REALTIME), "boot", read_boot_id(boot),
	    "control", (json_int_t)control_ns, "stamps", stamps);
}

int
file_record_forget(const char *state_dir, char *errmsg)
{
	int result;

	pthread_mutex_lock(&lock);
	result = marker_remove(state_dir, MARKER_FILES, errmsg) != 0 ?
	    -1 :
	    marker_remove(state_dir, MARKER_DOUBT, errmsg);
	pthread_mutex_unlock(&lock);
	return result;
}

/* A full disk must not keep the server from starting. */
static void
note_unproved(const char *state_dir)
{
	char ignored[ERRMSG_MAX];

	(void)marker_write(state_dir, MARKER_UNPROVED, "", ignored);
}

int
file_record_accept(const char *state_dir, char *errmsg)
{
	note_unproved(state_dir);
	return file_record_forget(state_dir, errmsg);
}

int
file_record_read_doubt(const struct postgres *pg, struct file_verdict *verdict,
    char *errmsg)
{
	json_t *doubt;
	const int result = load(pg, MARKER_DOUBT, &doubt, errmsg);
	const json_int_t kind = json_number_of(doubt, "kind");

	*verdict = (struct file_verdict){ 0 };
	if (result != 0)
		return result < 0 ? -1 : 0;
	verdict->doubt = (struct report_doubt){
		kind > DOUBT_NONE && kind < DOUBT_RUN ? (uint8_t)kind :
							DOUBT_RUN,
		(uint32_t)json_number_of(doubt, "id"),
		{ (uint64_t)json_number_of(doubt, "last_commit") }
	};
	shorten_copy(verdict->reason, sizeof(verdict->reason),
	    json_text_or(doubt, "reason",
		"its files were changed while PostgreSQL was stopped"));
	json_decref(doubt);
	return 0;
}

int
file_record_begin(const struct postgres *pg, const struct file_verdict *verdict,
    char *errmsg)
{
	const struct report_doubt *doubt = &verdict->doubt;
	json_t *old;
	int result;

	if (doubt->kind != DOUBT_NONE &&
	    store(pg, MARKER_DOUBT,
		json_pack("{s:i,s:I,s:I,s:o}", "kind", doubt->kind, "id",
		    (json_int_t)doubt->id, "last_commit",
		    (json_int_t)doubt->last_commit.value, "reason",
		    control_text(verdict->reason)),
		errmsg) != 0)
		return -1;
	pthread_mutex_lock(&lock);
	(void)load(pg, MARKER_FILES, &old, errmsg);
	(void)unlink(MARKER_PATH(pg->state_dir, MARKER_ALIVE));
	result = store(pg, MARKER_FILES,
	    new_record(json_object_get(old, "stamps"),
		written_ns(pg, CONTROL_FILE_PATH)),
	    errmsg);
	/* A full disk must not keep the server from starting. */
	if (result != 0)
		result = marker_remove(pg->state_dir, MARKER_FILES, errmsg);
	pthread_mutex_unlock(&lock);
	json_decref(old);
	return result;
}

/* ---- while the server runs ---- */

/* Also returns true for a copy that was made, with its times, after since_ns. */
static bool
is_older(const struct stat *st, const json_t *stamp, int64_t since_ns,
    int64_t until_ns)
{
	const int64_t changed_ns = timespec_ns(st->st_ctim);

	return timespec_ns(st->st_mtim) < json_number_of(stamp, "at") ||
	    (file_is_touched(st) && changed_ns > since_ns &&
		changed_ns <= until_ns);
}

/* Replay makes a tablespace's directory anew, with only the files that it writes. */
static bool
may_be_remade(const struct postgres *pg, const char *name, int64_t stamp_ns)
{
	struct walk walk;
	struct stat st;

	if (!text_starts(name, "pg_tblspc/") ||
	    written_ns(pg, name) <= stamp_ns)
		return false;
	walk = directory_walk(PATH_JOIN(pg->data_dir, name),
	    MATCH_NUMBER "/" MATCH_NUMBER "*", NULL);
	walk.order = WALK_AS_FOUND;
	while (walk_next(&walk))
		walk.result = stat(walk.path, &st) == 0 &&
		    timespec_ns(st.st_mtim) < stamp_ns;
	return walk.result == 0;
}

/*
 * A clock that is set back, or a chown, must not look like an older disk later.  A
 * directory that may have been replaced under the server has the pages compared.
 */
static bool
needs_stamps(const struct postgres *pg, const json_t *record, json_t *list)
{
	bool is_needed = json_number_of(record, "control") !=
		written_ns(pg, CONTROL_FILE_PATH) ||
	    json_object_get(record, "digest") != NULL;
	const char *name;
	json_t *unused;
	struct stat st;

	json_object_foreach(list, name, unused) {
		const json_t *stamp = json_object_get(json_object_get(record,
							  "stamps"),
		    name);
		const int64_t stamp_ns = json_number_of(stamp, "at");

		is_needed |= stamp == NULL;
		if (stamp_ns == 0 ||
		    stat(PATH_JOIN(pg->data_dir, name), &st) != 0)
			continue;
		is_needed |= is_older(&st, stamp, 0, INT64_MAX) ||
		    (text_starts(name, "pg_tblspc/") &&
			timespec_ns(st.st_mtim) != stamp_ns);
		if ((timespec_ns(st.st_mtim) < stamp_ns ||
			(may_be_remade(pg, name, stamp_ns) &&
			    tablespace_disks_is_needed(pg, name))) &&
		    !RULE_OFF("replaced-is-compared"))
			note_unproved(pg->state_dir);
	}
	return is_needed;
}

/* "ahead" is by how much the clock of a file server is.  Returns NULL on failure. */
static json_t *
put_stamp(const char *directory)
{
	const int fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	const int64_t before_ns = clock_ns(CLOCK_REALTIME);
	json_t *stamp = NULL;
	struct stat st;

	if (fd < 0)
		return NULL;
	if (futimens(fd, NULL) == 0 && fstat(fd, &st) == 0 && fsync(fd) == 0) {
		const json_int_t at_ns = timespec_ns(st.st_mtim);

		stamp = json_pack("{s:I,s:I}", "at", at_ns, "ahead",
		    at_ns > before_ns ? at_ns - before_ns : 0);
	}
	close(fd);
	return stamp;
}

int
file_record_stamp(const struct postgres *pg, char *errmsg)
{
	json_t *stamps = list_directories(pg, MATCH_TABLESPACE_DATA(pg->major));
	json_t *record, *stamp;
	const int64_t control_ns = written_ns(pg, CONTROL_FILE_PATH);
	const char *name;
	int result;

	pthread_mutex_lock(&lock);
	result = load(pg, MARKER_FILES, &record, errmsg) < 0 ? -1 : 0;
	if (result == 0 && needs_stamps(pg, record, stamps) &&
	    postgres_is_running(pg, NULL)) {
		json_object_foreach(stamps, name, stamp)
			json_object_set_new(stamps, name,
			    put_stamp(PATH_JOIN(pg->data_dir, name)));
		result = store(pg, MARKER_FILES, new_record(stamps, control_ns),
		    errmsg);
	}
	pthread_mutex_unlock(&lock);
	json_decref(record);
	json_decref(stamps);
	return result;
}

/* ---- when it is stopped ---- */

struct examination {
	const struct postgres *pg;
	json_t *record;
	/* The guard ran, and did not see the server end. */
	bool end_was_missed;
	bool end_was_seen;
	int64_t alive_ns; /* the last sign of life */
	/* These are for struct file_survey, by this host's clock. */
	int64_t written_after_ns, touched_after_ns;
	struct file_survey survey;
	struct file_evidence evidence;
	char older[128]; /* the directory that is older than its stamp */
};

static int64_t
plus(int64_t time_ns, int64_t ahead_ns)
{
	return time_ns > INT64_MAX - ahead_ns ? INT64_MAX : time_ns + ahead_ns;
}

/* No server of the agent's outlives a boot, even if its guard has left no sign. */
static void
find_end(struct examination *exam)
{
	const int64_t boot_ns = clock_ns(CLOCK_REALTIME) -
	    clock_ns(CLOCK_BOOTTIME);
	int64_t end_ns = INT64_MAX, sign_ns;
	char boot[37], sign[48], *rest;
	const bool is_same_boot = strcmp(json_text(exam->record, "boot"),
				      read_boot_id(boot)) == 0;

	exam->alive_ns = json_number_of(exam->record, "time");
	(void)file_read_head(MARKER_PATH(exam->pg->state_dir, MARKER_ALIVE),
	    sign, sizeof(sign));
	sign_ns = strtoll(sign, &rest, 10);
	/* An older sign is that of an earlier server, or of a guard that hangs. */
	if (sign_ns > 0 && plus(sign_ns, KILLED_SLACK_NS) > exam->alive_ns) {
		exam->alive_ns = sign_ns;
		exam->end_was_seen = text_starts(rest, " 1");
		exam->end_was_missed = !exam->end_was_seen;
		end_ns = plus(sign_ns,
		    !exam->end_was_missed ? ENDED_SLACK_NS :
			is_same_boot	  ? KILLED_SLACK_NS :
					    BOOT_SLACK_NS);
	}
	if (!is_same_boot && boot_ns > exam->alive_ns && boot_ns < end_ns)
		end_ns = boot_ns;
	exam->written_after_ns = end_ns;
	/* PostgreSQL only writes to its files, so this needs no slack. */
	exam->touched_after_ns = is_same_boot && end_ns != INT64_MAX ?
	    exam->alive_ns :
	    end_ns;
}

/* Examines the file system that has the named directory. */
static int
examine_disk(struct examination *exam, const char *name, char *errmsg)
{
	static const char *const beside_global[] = { "base", "pg_xact",
		"pg_multixact", "pg_commit_ts", "pg_twophase" };
	const json_t *stamp = json_object_get(json_object_get(exam->record,
						  "stamps"),
	    name);
	const int64_t ahead_ns = json_number_of(stamp, "ahead");
	struct file_survey *survey = &exam->survey;
	struct file_evidence *evidence = &exam->evidence;
	const bool is_global = strcmp(name, "global") == 0;
	struct stat st;

	survey->written_after_ns = plus(exam->written_after_ns, ahead_ns);
	survey->touched_after_ns = plus(exam->touched_after_ns, ahead_ns);
	survey->now_ns = plus(clock_ns(CLOCK_REALTIME) + KILLED_SLACK_NS,
	    ahead_ns);
	survey->has_touched = survey->has_untouched = false;
	survey->files = survey->touched_files = 0;
	/* A tablespace for temporary files may be made anew at every boot. */
	survey->ignores_directories = text_starts(name, "pg_tblspc/") &&
	    !tablespace_disks_is_needed(exam->pg, name);
	if (stamp != NULL && !survey->ignores_directories &&
	    stat(PATH_JOIN(survey->data_dir, name), &st) == 0 &&
	    is_older(&st, stamp,
		plus(json_number_of(exam->record, "time"), ahead_ns),
		json_object_get(exam->record, "digest") != NULL ?
		    0 :
		    exam->alive_ns))
		shorten_copy(exam->older, sizeof(exam->older), name);
	if (strcmp(name, WAL_DIRECTORY) == 0)
		return 0;
	if (file_survey_add(survey, name, json_number_of(stamp, "at"),
		errmsg) != 0)
		return -1;
	if (is_global)
		file_survey_note(survey, "pg_tblspc");
	for (size_t i = 0; is_global && i < COUNT_OF(beside_global); i++)
		if (file_survey_add(survey, beside_global[i], 0, errmsg) != 0)
			return -1;
	evidence->has_touched_file |= survey->has_touched;
	evidence->has_untouched_neighbor |= survey->has_touched &&
	    survey->has_untouched;
	evidence->has_hidden_change |= survey->touched_files > 0 &&
	    survey->touched_files < survey->files;
	return 0;
}

/* Returns the latest time at which the agent's server can have written pg_control. */
static int64_t
control_end_ns(const struct examination *exam)
{
	const json_t *stamps = json_object_get(exam->record, "stamps");

	return plus(exam->written_after_ns,
	    json_number_of(json_object_get(stamps, "global"), "ahead"));
}

/*
 * No other server has run while the lock file is that of the agent's, and a server
 * that was killed together with its guard cannot have shut down and removed it.
 */
static bool
has_other_control(const struct examination *exam,
    const struct postgres_control *control)
{
	const int64_t end_ns = control_end_ns(exam);
	const int64_t known_ns = json_number_of(exam->record, "control");
	const int64_t control_ns = written_ns(exam->pg, CONTROL_FILE_PATH);
	const int64_t lock_ns = written_ns(exam->pg, "postmaster.pid");

	if (exam->evidence.was_listed)
		return control_ns > known_ns;
	if (control_ns == known_ns || (lock_ns != 0 && lock_ns <= end_ns))
		return false;
	return control_ns > end_ns ||
	    (exam->end_was_missed && control->shut_down);
}

static int
gather_evidence(struct examination *exam,
    const struct postgres_control *control, char *errmsg)
{
	const json_t *digest = json_object_get(exam->record, "digest");
	/* The major version is not known if the disk has only just come back. */
	json_t *list = list_directories(exam->pg,
	    PATH_FORMAT(MATCH_TABLESPACES "/PG_*_%u",
		control->catalog_version));
	json_t *unused;
	struct file_evidence *evidence = &exam->evidence;
	const char *name;
	int result = 0;

	exam->survey.data_dir = exam->pg->data_dir;
	json_object_foreach(list, name, unused)
		if (result == 0)
			result = examine_disk(exam, name, errmsg);
	json_decref(list);
	evidence->was_listed = digest != NULL;
	evidence->is_as_listed = digest != NULL &&
	    (uint64_t)json_integer_value(digest) == exam->survey.digest;
	evidence->may_lack_writes = !json_flag(exam->record, "shut_down");
	evidence->has_older_directory = exam->older[0] != '\0';
	evidence->has_written_file = exam->survey.has_written;
	evidence->has_other_control = has_other_control(exam, control);
	return result;
}

static void
describe(const struct examination *exam, const struct postgres_control *control,
    struct file_verdict *verdict)
{
	struct report_doubt *doubt = &verdict->doubt;
	char *text = verdict->reason;
	const size_t size = sizeof(verdict->reason);
	const int64_t times[] = { exam->alive_ns, exam->survey.newest_ns };

	doubt->id = (uint32_t)fnv_add(exam->survey.digest, times,
	    sizeof(times));
	if (doubt->kind == DOUBT_RUN) {
		doubt->last_commit = postgres_find_last_commit(exam->pg,
		    control, exam->alive_ns / 1000);
		shorten_format(text, size, "%s",
		    lsn_is_known(doubt->last_commit) ?
			"a server that was started by hand has made commits in "
			"its data directory" :
			"another program, such as postgres or pg_resetwal, has "
			"run on its data directory");
	} else if (doubt->kind == DOUBT_TOUCHED)
		shorten_copy(text, size,
		    "all its files were copied, or got another owner or mode, "
		    "after PostgreSQL had crashed");
	else if (exam->older[0] != '\0')
		shorten_format(text, size,
		    "its directory \"%s\" is an older copy", exam->older);
	else if (exam->survey.newest[0] != '\0')
		shorten_format(text, size,
		    "\"%s\" in its data directory was changed while PostgreSQL "
		    "was stopped",
		    exam->survey.newest);
	else
		shorten_copy(text, size,
		    "its files differ from those that PostgreSQL left, as "
		    "after a return to a snapshot");
}

/* Without this digest, the next examination goes by the times. */
static void
store_digest(const struct examination *exam,
    const struct postgres_control *control)
{
	json_t *record = json_incref(exam->record);
	char ignored[ERRMSG_MAX];

	json_object_update_new(record,
	    json_pack("{s:I,s:I,s:b}", "digest",
		(json_int_t)exam->survey.digest, "control",
		(json_int_t)written_ns(exam->pg, CONTROL_FILE_PATH),
		"shut_down", control->shut_down));
	(void)store(exam->pg, MARKER_FILES, record, ignored);
}

/* The agent itself may have stood still since the end, and a script is quick. */
static bool
seems_unchanged(const struct postgres *pg)
{
	const int64_t control_ns = written_ns(pg, CONTROL_FILE_PATH);
	struct examination exam = { .pg = pg };
	char ignored[ERRMSG_MAX];
	bool result;

	(void)load(pg, MARKER_FILES, &exam.record, ignored);
	find_end(&exam);
	if (json_object_get(exam.record, "digest") != NULL)
		result = control_ns == json_number_of(exam.record, "control");
	else
		result = control_ns <= control_end_ns(&exam) &&
		    clock_ns(CLOCK_REALTIME) - JUST_ENDED_MS * MS <=
			exam.written_after_ns;
	json_decref(exam.record);
	return result;
}

static int
examine(struct examination *exam, enum file_scrutiny scrutiny,
    struct file_verdict *verdict, char *errmsg)
{
	const struct postgres *pg = exam->pg;
	const int loaded = load(pg, MARKER_FILES, &exam->record, errmsg);
	struct postgres_control control;

	if (loaded != 0)
		return loaded < 0 ? -1 : 0;
	find_end(exam);
	if (postgres_read_control(pg, &control, errmsg) != 0)
		return -1;
	if (!control.exists)
		return 0;
	if (!json_is_object(exam->record)) {
		verdict->doubt.kind = DOUBT_TOUCHED;
		verdict->doubt.id = (uint32_t)
		    fingerprint_file(MARKER_PATH(pg->state_dir, MARKER_FILES));
		shorten_copy(verdict->reason, sizeof(verdict->reason),
		    "the agent's record of its files is damaged");
		return 0;
	}
	if (gather_evidence(exam, &control, errmsg) != 0)
		return -1;
	if (scrutiny == FILES_EXAMINE)
		verdict->doubt.kind = doubt_judge(&exam->evidence);
	if (verdict->doubt.kind != DOUBT_NONE) {
		describe(exam, &control, verdict);
		return 0;
	}
	if (exam->evidence.has_touched_file ||
	    (!exam->evidence.was_listed && !exam->end_was_seen &&
		!control.shut_down))
		note_unproved(pg->state_dir);
	if (!exam->evidence.is_as_listed)
		store_digest(exam, &control);
	return 0;
}

bool
file_record_examine(const struct postgres *pg, enum file_scrutiny scrutiny,
    struct file_verdict *verdict)
{
	struct examination exam = { .pg = pg };
	char errmsg[ERRMSG_MAX];
	int result;

	*verdict = (struct file_verdict){ 0 };
	/* pg_upgrade runs servers of its own. */
	if (marker_exists(pg->state_dir, MARKER_UPGRADE, errmsg) == 1)
		return true;
	if (scrutiny != FILES_EXAMINE && !seems_unchanged(pg))
		scrutiny = FILES_EXAMINE;
	if (scrutiny != FILES_SKIP && postgres_is_running(pg, NULL))
		return false;
	result = file_record_read_doubt(pg, verdict, errmsg);
	/* A clone may not have filled the tablespaces yet. */
	if (result == 0 &&
	    marker_exists(pg->state_dir, MARKER_CLONE, errmsg) == 0)
		result = tablespace_disks_check(pg, errmsg);
	if (result == 0 && verdict->doubt.kind == DOUBT_NONE &&
	    scrutiny != FILES_SKIP) {
		pthread_mutex_lock(&lock);
		result = examine(&exam, scrutiny, verdict, errmsg);
		pthread_mutex_unlock(&lock);
		json_decref(exam.record);
	}
	if (result != 0) {
		*verdict = (struct file_verdict){ .is_unreadable = true };
		shorten_copy(verdict->reason, sizeof(verdict->reason), errmsg);
	}
	return true;
}
