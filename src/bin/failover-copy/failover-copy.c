/*
 * failover-copy.c - a base backup that sends only what differs.
 *
 * Owns the order of things: the slot keeps the WAL, backup mode begins, files
 * are listed and made alike, pg_control last, backup mode ends, everything is
 * on the disk.  What stands in the data directory before that is no database:
 * the caller marks it, and never starts it.
 */
#include "copy.h"

#include <fcntl.h>
#include <getopt.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/allocate.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/stop_point.h"
#include "net/control.h"
#include "postgres/control_file.h"
#include "postgres/sql_session.h"

#define COMPARISONS_MAX	3

static void
usage(void)
{
	fprintf(stderr, "usage: failover-copy -D DIRECTORY -S SLOT "
	    "[-l DIRECTORY] [-P FILE]\n"
	    "                      [-k FILE] [-r KB] [-s LSN] [-acg] CONNINFO\n"
	    "       failover-copy -b -P FILE CONNINFO PROGRAM "
	    "[ARGUMENT ...]\n"
	    "       failover-copy -D DIRECTORY [-k FILE] [-P FILE] [-s LSN] "
	    "[-Cc]\n"
	    "                      -w FILE CONNINFO\n");
	exit(EXIT_USAGE_ERROR);
}

unsigned
copy_major(const struct copy *copy)
{
	return (unsigned)PQserverVersion(copy->conn) / 10000;
}

void
copy_output_path(const struct copy *copy, const char *relative, char *path)
{
	if (copy->stage != NULL)
		stage_path(copy->data_dir, relative, path);
	else
		path_format(path, "%s/%s", copy->data_dir, relative);
}

int
copy_write_file(const struct copy *copy, const char *relative,
    const void *bytes, size_t len, char *errmsg)
{
	char path[PATH_BUFFER_SIZE];
	int fd, rc = 0;

	copy_output_path(copy, relative, path);
	if (copy->stage != NULL)
		stage_file(copy->stage, relative);
	fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC,
	    COPY_FILE_MODE);
	if (fd < 0 || file_write_all(fd, bytes, len) != 0)
		rc = file_fail(errmsg, "write file", path);
	file_close(fd);
	return rc;
}

PGresult *
copy_ask(struct copy *copy, const char *sql, int param_count,
    const char *const *params, bool binary, char *errmsg)
{
	PGresult *res;
	char *filled;

	if (copy->is_replication) {
		filled = statement_fill(copy->conn, sql, param_count, params,
		    errmsg);
		if (filled == NULL)
			return NULL;
		res = PQexec(copy->conn, filled);
		free(filled);
	} else
		res = PQexecParams(copy->conn, sql, param_count, NULL, params,
		    NULL, NULL, binary);
	if (PQresultStatus(res) != PGRES_TUPLES_OK)
		sql_fail(copy->conn, errmsg);
	else if (!copy->is_replication || !binary ||
	    statement_make_binary(res, errmsg) == 0)
		return res;
	PQclear(res);
	return NULL;
}

static int
copy_connect(struct copy *copy, const char *conninfo, char *errmsg)
{
	struct sql_target target = { .conninfo = conninfo,
		.is_from_agent = true, .kind = SESSION_REPLICATION };

	copy->conn = sql_connect_when_full(&target, errmsg);
	if (copy->conn == NULL)
		return -1;
	copy->is_replication = target.replication != NULL;
	if (copy->is_replication)
		fprintf(stderr, "failover-copy: using a replication connection, "
		    "because it %s\n", errmsg);
	return 0;
}

/*
 * Nothing of it is taken for a backup by anybody before this is written.
 * *from and *to are where its WAL begins and ends.
 */
static int
write_label(struct copy *copy, lsn_t *from, lsn_t *to, char *errmsg)
{
	PGresult *res = copy_ask(copy, PQserverVersion(copy->conn) >= 150000 ?
	    "SELECT labelfile, lsn FROM pg_backup_stop(false)" :
	    "SELECT labelfile, lsn FROM pg_stop_backup(false, false)", 0, NULL,
	    false, errmsg);
	int rc;

	if (res == NULL)
		return -1;
	if (backup_label_start(PQgetvalue(res, 0, 0), from) != 0 ||
	    lsn_parse(PQgetvalue(res, 0, 1), to) != 0)
		rc = fail(errmsg, "could not get the WAL locations of the "
		    "backup from the source server");
	else
		rc = copy_write_file(copy, "backup_label", PQgetvalue(res, 0, 0),
		    (size_t)PQgetlength(res, 0, 0), errmsg);
	PQclear(res);
	return rc;
}

/* The data directory is what it was until the last step. */
int
copy_end_stage(struct copy *copy, char *errmsg)
{
	if (copy_sync(copy, errmsg) != 0 || tree_prune(copy, errmsg) != 0 ||
	    stage_end(copy->stage, errmsg) != 0)
		return -1;
	STOP_POINT(copy->data_dir, "copy-staged");
	return 0;
}

static int
stage_wal(struct copy *copy, lsn_t from, lsn_t to, char *errmsg)
{
	from = wal_segment_begin(from, copy->segment_bytes);
	return room_check(copy, false, wal_room(copy, from, to), errmsg) != 0 ?
	    -1 : wal_fetch(copy, from, to, errmsg);
}

/* A slot that was lost and made anew begins later; from 0: wherever. */
static int
check_slot(struct copy *copy, const char *slot, lsn_t from, const char *error,
    char *errmsg)
{
	char text[LSN_TEXT_MAX];
	const char *const params[] = { slot, lsn_is_known(from) ?
	    lsn_format(from, text) : "FFFFFFFF/FFFFFFFF" };
	PGresult *res;
	int rows;

	/* A rewind fetches its WAL, and fails by itself if the WAL is gone. */
	if (slot == NULL)
		return 0;
	res = copy_ask(copy, "SELECT 1 FROM pg_get_replication_slots() "
	    "WHERE slot_name = $1::name AND restart_lsn <= $2::pg_lsn AND "
	    "wal_status IS DISTINCT FROM 'lost' AND NOT pg_is_in_recovery()", 2,
	    params, false, errmsg);
	rows = res != NULL ? PQntuples(res) : 0;
	if (res != NULL && rows == 0)
		fail(errmsg, "%s", error);
	PQclear(res);
	return rows > 0 ? 0 : -1;
}

static int
begin_backup(struct copy *copy, char *errmsg)
{
	PGresult *res = copy_ask(copy, PQserverVersion(copy->conn) >= 150000 ?
	    "SELECT pg_backup_start('failover-copy', true)" :
	    "SELECT pg_start_backup('failover-copy', true, false)", 0, NULL,
	    false, errmsg);
	int rc = res != NULL ? 0 : -1;

	PQclear(res);
	return rc;
}

/* Finds the differences, and checks that a stage has room for them. */
static int
compare(struct copy *copy, char *errmsg)
{
	lsn_t begun, now;

	if (copy->stage == NULL)
		return backup_list_files(copy, errmsg) != 0 ||
		    tree_shape(copy, errmsg) != 0 ||
		    tree_prune(copy, errmsg) != 0 ||
		    content_measure(copy, errmsg) != 0 ? -1 :
		    content_compare(copy, errmsg);
	if (wal_read_history(copy, errmsg) != 0 ||
	    wal_ask_flushed(copy, &begun, errmsg) != 0 ||
	    backup_list_files(copy, errmsg) != 0 ||
	    stage_begin(copy->stage, copy->data_dir, errmsg) != 0 ||
	    tree_shape(copy, errmsg) != 0 ||
	    content_measure(copy, errmsg) != 0 ||
	    content_compare(copy, errmsg) != 0 ||
	    wal_ask_flushed(copy, &now, errmsg) != 0)
		return -1;
	return room_check(copy, true, wal_room(copy, begun, now), errmsg);
}

static int
fetch_control(struct copy *copy, char *errmsg)
{
	char directory[PATH_BUFFER_SIZE];

	if (fetch_small_file(copy, CONTROL_FILE_PATH, errmsg) != 0)
		return -1;
	copy_output_path(copy, "", directory);
	return copy->drops_checksums && copy->format.has_checksums ?
	    control_file_store_checksums(directory, false, errmsg) : 0;
}

/* Repeats the backup until its WAL, from *from to *to, can be replayed. */
static int
take_backup(struct copy *copy, lsn_t *from, lsn_t *to, char *errmsg)
{
	const char *hazard;
	int count;

	for (count = 1;; count++) {
		backup_check_begin(copy);
		if (begin_backup(copy, errmsg) != 0)
			return -1;
		STOP_POINT(copy->data_dir, "copy-backup-begun");
		if (compare(copy, errmsg) != 0 ||
		    fetch_differences(copy, errmsg) != 0 ||
		    fetch_control(copy, errmsg) != 0 ||
		    write_label(copy, from, to, errmsg) != 0 ||
		    backup_check_end(copy, *from, *to, &hazard, errmsg) != 0)
			return -1;
		if (hazard == NULL)
			return 0;
		if (count == COMPARISONS_MAX)
			return fail(errmsg, "the copy was spoiled %d times, "
			    "last because %s; avoid that until the copy is "
			    "complete", count, hazard);
		fprintf(stderr, "failover-copy: the files are compared again, "
		    "because %s\n", hazard);
		if (copy->stage != NULL)
			stage_close(copy->stage);
		tree_free(copy);
		copy_begin_phase(copy, REJOINING_CHECKPOINT, 0);
	}
}

static int
run(struct copy *copy, const char *slot, char *errmsg)
{
	static const char lost[] = "the source has removed WAL that this copy "
	    "needs: max_slot_wal_keep_size is too small";
	const lsn_t anywhere = { 0 };
	lsn_t from = { 0 }, to = { 0 };

	copy_begin_phase(copy, REJOINING_CHECKPOINT, 0);
	if (check_slot(copy, slot, anywhere, "the replication slot on the "
	    "source server is not yet retaining WAL for this copy",
	    errmsg) != 0 || take_backup(copy, &from, &to, errmsg) != 0 ||
	    (copy->stage == NULL && copy_sync(copy, errmsg) != 0) ||
	    check_slot(copy, slot, copy->archived ? anywhere : from, lost,
	    errmsg) != 0)
		return -1;
	if (copy->stage == NULL)
		return 0;
	return stage_wal(copy, from, to, errmsg) != 0 ? -1 :
	    copy_end_stage(copy, errmsg);
}

static int
run_rewind(struct copy *copy, const char *conf, char *errmsg)
{
	const int rc = copy->trusts_nothing ? REWIND_MUST_COMPARE :
	    rewind_stage(copy, conf, errmsg);

	return rc == REWIND_MUST_COMPARE ? run(copy, NULL, errmsg) : rc;
}

/*
 * New files get group access if the data directory has it.  A new copy also
 * takes it from the source, as one by pg_basebackup does.
 */
static void
set_umask(struct copy *copy)
{
	char ignored[ERRMSG_MAX];
	PGresult *res = copy->stage != NULL ? NULL : copy_ask(copy, "SELECT "
	    "WHERE current_setting('data_directory_mode') = '0750'", 0, NULL,
	    false, ignored);

	if (PQntuples(res) == 1 ||
	    (file_mode_in(copy->data_dir) & S_IRGRP) != 0)
		umask(027);
	PQclear(res);
}

static void
print_summary(const struct copy *copy)
{
	fprintf(stderr, "%llu of %llu kB had to be sent by the source server",
	    (unsigned long long)(copy->sent / 1024),
	    (unsigned long long)(copy->total / 1024));
	if (copy->stage != NULL)
		fprintf(stderr, ", and %llu kB of WAL",
		    (unsigned long long)(copy->wal_sent / 1024));
	fputc('\n', stderr);
}

/* ---- what pg_basebackup has to be told ---- */

/* OLD=NEW, where "=" is written "\\="; to be freed. */
static char *
mapping(const char *from, const char *to)
{
	const char *const parts[] = { from, to };
	char *text = allocate(2 * (strlen(from) + strlen(to)) + 2), *out = text;
	const char *p;
	int i;

	for (i = 0; i < 2; i++) {
		for (p = parts[i]; *p != '\0'; p++) {
			if (*p == '=')
				*out++ = '\\';
			*out++ = *p;
		}
		*out++ = i == 0 ? '=' : '\0';
	}
	return text;
}

/*
 * It knows a tablespace by where the source has it, and that is another place
 * on every node.  Returns only when it could not be executed.
 */
static int
execute_basebackup(struct copy *copy, char **words, int count, char *errmsg)
{
	PGresult *res = copy_ask(copy, "SELECT oid, pg_tablespace_location("
	    "oid) FROM pg_tablespace WHERE pg_tablespace_location(oid) LIKE "
	    "'/%'", 0, NULL, false, errmsg);
	int i, rows = res != NULL ? PQntuples(res) : 0;
	char **argv = calloc((size_t)(count + 2 * rows + 3), sizeof(*argv));
	char path[CONF_PATH_MAX];

	if (res == NULL || argv == NULL)
		return res == NULL ? -1 : fail(errmsg, "out of memory");
	memcpy(argv, words, (size_t)count * sizeof(*argv));
	for (i = 0; i < rows; i++)
		if (places_find(copy->places, PQgetvalue(res, i, 0), path) &&
		    strcmp(path, PQgetvalue(res, i, 1)) != 0) {
			argv[count++] = "-T";
			argv[count++] = mapping(PQgetvalue(res, i, 1), path);
		}
	if (places_find(copy->places, PLACES_WAL, path)) {
		argv[count++] = "--waldir";
		argv[count] = path;
	}
	PQclear(res);
	PQfinish(copy->conn);
	copy->conn = NULL;
	execv(argv[0], argv);
	return file_fail(errmsg, "execute", argv[0]);
}

int
main(int argc, char **argv)
{
	static struct stage_journal stage;
	static struct copy copy;
	static struct data_rule rule;
	const char *slot = NULL, *places = NULL, *conf = NULL, *keep = NULL;
	char errmsg[ERRMSG_MAX] = "";
	bool whole = false;
	int option, rc;

	while ((option = getopt(argc, argv, "+CD:S:abcgk:l:r:s:P:w:")) != -1) {
		if (option == 'D')
			copy.data_dir = optarg;
		else if (option == 'C')
			copy.trusts_nothing = true;
		else if (option == 'S')
			slot = optarg;
		else if (option == 'a')
			copy.archived = true;
		else if (option == 'b')
			whole = true;
		else if (option == 'c')
			copy.accepts_corrupt = true;
		else if (option == 'k')
			keep = optarg;
		else if (option == 'l')
			copy.like = optarg;
		else if (option == 'r')
			copy.rate_kb = strtoull(optarg, NULL, 10);
		else if (option == 'P')
			places = optarg;
		else if (option == 'g')
			copy.stage = &stage;
		else if (option == 'w') {
			conf = optarg;
			copy.stage = &stage;
		} else if (option != 's' ||
		    lsn_parse(optarg, &copy.shared_end) != 0)
			usage();
	}
	if (whole ? argc - optind < 2 || places == NULL :
	    copy.data_dir == NULL || (conf == NULL && slot == NULL) ||
	    optind != argc - 1)
		usage();
	signal(SIGPIPE, SIG_IGN);
	umask(077);
	rc = places != NULL ? file_read_text(places, copy.places,
	    sizeof(copy.places), errmsg) : 0;
	if (rc == 0 && keep != NULL) {
		rc = file_read_text(keep, rule.text, sizeof(rule.text), errmsg);
		copy.rule = &rule;
	}
	if (rc == 0)
		rc = copy_connect(&copy, argv[optind], errmsg);
	if (rc == 0 && !whole)
		set_umask(&copy);
	if (rc == 0)
		rc = whole ? execute_basebackup(&copy, argv + optind + 1,
		    argc - optind - 1, errmsg) : conf != NULL ?
		    run_rewind(&copy, conf, errmsg) : run(&copy, slot, errmsg);
	if (rc == 0)
		print_summary(&copy);
	else
		fprintf(stderr, "failover-copy: error: %s\n", errmsg);
	PQfinish(copy.conn);
	tree_free(&copy);
	free(copy.history_text);
	return rc == 0 ? 0 : copy.met_corrupt ? COPY_EXIT_CORRUPT : 1;
}
