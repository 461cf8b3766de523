/*
 * primary.c - the requests that only the primary can carry out: preparing for a
 * backup, archiving the current WAL file, and copying WAL to the second
 * repository.
 */
#include <stdlib.h>
#include <unistd.h>

#include "advisory_lock.h"
#include "copy.h"
#include "lib/file.h"
#include "owner.h"
#include "postgres/lineage.h"
#include "postgres/wal_reader.h"

#define MARK_POLLS   1000
#define MARK_POLL_US 10000
#define FEED_FILES   64 /* files copied before progress is reported */

/* Runs a statement and then gets the current timeline.  Fails on a standby. */
static int
ask_timeline(struct backup_run *run, const char *sql, uint32_t *timeline)
{
	PGconn *conn = postgres_connect(&run->pg, SESSION_MAINTENANCE,
	    run->errmsg);
	char text[16] = "";
	const int result = sql_execute(conn, sql, run->errmsg) == 0 ?
	    sql_value(conn,
		"SELECT left(pg_walfile_name("
		"pg_current_wal_insert_lsn()), 8)",
		NULL, text, sizeof(text), run->errmsg) :
	    -1;

	PQfinish(conn);
	*timeline = (uint32_t)strtoul(text, NULL, 16);
	return result;
}

/*
 * Archives the timeline's history file, which the repository does not have if
 * the timeline started before backups were set up.
 */
static int
push_history(struct pgbackrest *repo, uint32_t timeline)
{
	const char *path = HISTORY_PATH(repo->run->pg.data_dir, timeline);

	return access(path, F_OK) != 0 ? 0 : pgbackrest_push(repo, path);
}

/*
 * Forces a checkpoint, because until its first one a newly promoted primary
 * appears to be on the old timeline.
 */
json_t *
verb_prepare(struct backup_run *run)
{
	struct pgbackrest repo;
	char ended[ERRMSG_MAX];
	uint32_t timeline;
	json_t *facts;

	if (ask_timeline(run, "CHECKPOINT", &timeline) != 0 ||
	    saved_write(run) != 0 || copy_settings_save(run) != 0 ||
	    pgbackrest_open(run, 0, &repo) != 0 ||
	    owner_check_on_primary(&repo) != 0 ||
	    (run->request.new_version && pgbackrest_upgrade(&repo) != 0) ||
	    push_history(&repo, timeline) != 0 ||
	    advisory_lock_free(run, ended) != 0)
		return NULL;
	facts = verb_facts(run);
	if (facts != NULL && ended[0] != '\0')
		json_object_set_new(facts, "ended", control_text(ended));
	return facts;
}

/*
 * Commits a transaction before switching WAL files, because recovery can tell
 * that it has passed a target time only from a later commit.
 */
json_t *
verb_mark(struct backup_run *run)
{
	PGconn *conn = postgres_connect(&run->pg, SESSION_MAINTENANCE,
	    run->errmsg);
	char name[WAL_NAME_MAX] = "", path[PATH_BUFFER_SIZE];
	const bool switched = sql_execute(conn, "SELECT txid_current()",
				  run->errmsg) == 0 &&
	    sql_value(conn, "SELECT pg_walfile_name(pg_switch_wal())", NULL,
		name, sizeof(name), run->errmsg) == 0;
	int polls;

	PQfinish(conn);
	if (!switched)
		return NULL;
	path_format(path, "%s/pg_wal/archive_status/%s.ready", run->pg.data_dir,
	    name);
	for (polls = 0; polls < MARK_POLLS && access(path, F_OK) == 0; polls++)
		(void)usleep(MARK_POLL_US);
	if (polls < MARK_POLLS)
		return backup_result_json(&(struct backup_result){
		    .wal_file = name });
	fail(run->errmsg, "WAL file %s has not been archived yet", name);
	return NULL;
}

/* ---- copying WAL to the second repository ---- */

/*
 * Copies one WAL file to the second repository.  The file in pg_wal is used if
 * it still exists after being copied, which proves that it was not recycled.
 * Otherwise the file comes from the first repository, and is skipped if it is
 * missing there too.
 */
static int
feed_file(struct pgbackrest repos[REPOSITORIES_MAX], const char *name)
{
	struct backup_run *run = repos[0].run;
	const char *own = PATH_FORMAT("%s/pg_wal/%s", run->pg.data_dir, name);
	char path[CONF_PATH_MAX];
	int result = run_scratch(run, name, path);

	if (result == 0 &&
	    (file_copy(own, path, run->errmsg) != 0 || access(own, F_OK) != 0))
		result = pgbackrest_get(&repos[0], name, path);
	if (result == 0)
		result = pgbackrest_push(&repos[1], path);
	(void)unlink(path);
	return result < 0 ? -1 : 0;
}

static int
feed(struct backup_run *run, lsn_t *at, lsn_t to)
{
	const uint32_t bytes = (uint32_t)json_number_of(run->cluster,
	    "segment_bytes");
	static struct pgbackrest repos[REPOSITORIES_MAX];
	static struct lineage lineage;
	char name[WAL_NAME_MAX], *history = NULL;
	uint32_t timeline, files;

	if (pgbackrest_open(run, 0, &repos[0]) != 0 ||
	    pgbackrest_open(run, 1, &repos[1]) != 0 ||
	    ask_timeline(run, "SELECT 1", &timeline) != 0 ||
	    file_load(HISTORY_PATH(run->pg.data_dir, timeline), &history,
		run->errmsg) < 0)
		return -1;
	lineage_read(history != NULL ? history : "", timeline, &lineage);
	free(history);
	if (at->value <= lineage.list[lineage.count - 1].begin.value &&
	    (owner_check(&repos[1]) != 0 ||
		push_history(&repos[1], timeline) != 0))
		return -1;
	if (owner_check_push(&repos[1], 1, "") != 0)
		return -1;
	for (files = 0; files < FEED_FILES && at->value < to.value; files++) {
		if (feed_file(repos,
			wal_name(lineage_file(&lineage, *at, bytes), bytes,
			    name)) != 0)
			return -1;
		at->value += bytes;
	}
	return 0;
}

json_t *
verb_feed(struct backup_run *run)
{
	char text[LSN_TEXT_MAX];
	lsn_t at, to;
	int result;

	if (lsn_parse(run->request.from_lsn, &at) != 0 ||
	    lsn_parse(run->request.to_lsn, &to) != 0) {
		fail(run->errmsg,
		    "the request to archive WAL does not contain a valid WAL "
		    "range");
		return NULL;
	}
	result = feed(run, &at, to);
	return backup_result_json(&(struct backup_result){
	    .lsn = lsn_format(at, text),
	    .text = result == 0 ? "" : run->errmsg });
}
