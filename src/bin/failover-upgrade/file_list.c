/*
 * file_list.c - lists the new cluster's files, for the standbys.
 *
 * A standby links its own files of the relations that pg_upgrade has linked, and
 * fetches all other files.  That is right only if no linked file has changed
 * since the primary stopped, so this is checked for each of them.
 * upgrade_files.h describes the list.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "core/texts.h"
#include "core/wal_file.h"
#include "lib/directory.h"
#include "lib/text_buffer.h"
#include "postgres/data_rule.h"
#include "upgrade/upgrade_files.h"
#include "upgrade_run.h"

/* This file of a pair has the old paths of relations, each between newlines. */
#define CATALOGS_NAME "linked-catalogs"

struct file_list {
	struct upgrade_run *run;
	const struct cluster_pair *pair;
	struct timespec stopped;
	char wal[WAL_NAME_MAX]; /* the segment with the last checkpoint */
	char *catalogs;		/* the text of CATALOGS_NAME, or NULL */
	FILE *out;
};

static void
add_catalog(void *out, const char *database, const PGresult *rows, int row)
{
	(void)database;
	text_add(out, "\n%s\n", PQgetvalue(rows, row, 0));
}

/*
 * From 19 on, pg_upgrade may link pg_largeobject_metadata (OID 2995) and its index.
 * pg_dump reads them before that, which sets hint bits and prunes pages.
 */
int
file_list_note_catalogs(struct upgrade_run *run,
    const struct cluster_pair *pair, PGconn *conn)
{
	struct text_buffer out = { 0 };

	if (pair->new.major < 19)
		return 0;
	if (session_each_database(run, conn,
		"VALUES (pg_relation_filepath(2995)), "
		"(pg_relation_filepath(2996))",
		add_catalog, &out) == 0)
		return text_finish_file(&out,
		    PATH_JOIN(pair->dir, CATALOGS_NAME), FILE_SYNC_NONE,
		    run->errmsg);
	free(text_finish(&out, NULL));
	return -1;
}

static bool
is_linked_catalog(const struct file_list *list, const char *relative,
    const char *name)
{
	const size_t suffix = strlen(name) - strcspn(name, "._");
	char old[PATH_BUFFER_SIZE];

	upgrade_files_old_path(&list->run->marker, relative, old, sizeof(old));
	return list->catalogs != NULL &&
	    strstr(list->catalogs,
		PATH_FORMAT("\n%.*s\n", (int)(strlen(old) - suffix), old)) !=
	    NULL;
}

const char *
file_list_version_name(const struct upgrade_side *side, char name[32])
{
	snprintf(name, 32, "PG_%" PRIu32 "_%" PRIu32, side->major,
	    side->catalog_version);
	return name;
}

static bool
is_left_out(const struct file_list *list, const char *relative,
    const char *name)
{
	static const struct data_rule rule;
	const char *below = strchr(relative, '/');
	char own[32];

	if (text_starts(relative, "pg_tblspc/") &&
	    strchr(below + 1, '/') == name - 1)
		return strcmp(name,
			   file_list_version_name(&list->run->marker.to,
			       own)) != 0;
	if (text_starts(relative, "pg_wal/"))
		return strcmp(name, list->wal) != 0 &&
		    strcmp(name, "archive_status") != 0 &&
		    strcmp(name, "summaries") != 0;
	return !data_rule_is_database(&rule, relative) ||
	    text_starts(relative, "postmaster.") ||
	    text_starts(relative, "pg_replslot/") ||
	    text_starts(relative, "pg_stat/") ||
	    text_starts(name, "pg_internal.init") ||
	    text_starts(name, "pgsql_tmp");
}

/* Recovery keeps only the init fork of an unlogged relation. */
static bool
is_unlogged_data(const char *directory, const char *name)
{
	const size_t digits = strspn(name, "0123456789");
	char init[64];

	snprintf(init, sizeof(init), "%.*s_init", (int)digits, name);
	return digits > 0 && strcmp(name, init) != 0 &&
	    entry_exists(directory, init);
}

static int
list_linked(struct file_list *list, const char *relative, const char *name,
    const struct stat *st)
{
	struct upgrade_run *run = list->run;
	char before[PATH_BUFFER_SIZE];
	struct stat old;

	upgrade_files_old_path(&run->marker, relative, before, sizeof(before));
	if (lstat(PATH_JOIN(list->pair->old.data_dir, before), &old) != 0 ||
	    old.st_ino != st->st_ino)
		return fail(run->errmsg,
		    "pg_upgrade has given the file %s another name than it had",
		    relative);
	if (st->st_mtim.tv_sec != list->stopped.tv_sec ?
		st->st_mtim.tv_sec > list->stopped.tv_sec :
		st->st_mtim.tv_nsec > list->stopped.tv_nsec)
		return fail(run->errmsg,
		    "the file %s of a table or index changed while pg_upgrade "
		    "ran, so the standbys would differ from the primary",
		    relative);
	if (name[strspn(name, "0123456789")] == '\0')
		fprintf(list->out, "%c 0 %s\n", UPGRADE_FILE_LINKED, relative);
	return 0;
}

static int
list_directory(struct file_list *list, const char *directory)
{
	struct walk walk = directory_walk(directory, MATCH_CONTENTS,
	    list->run->errmsg);
	const char *relative = walk.path + strlen(list->pair->new.data_dir) + 1;
	struct stat st;

	while (walk_next(&walk)) {
		if (is_left_out(list, relative, walk.name))
			continue;
		if (lstat(walk.path, &st) != 0)
			walk.result = file_fail(list->run->errmsg, "stat",
			    walk.path);
		else if (!S_ISREG(st.st_mode)) {
			fprintf(list->out, "%c 0 %s\n",
			    S_ISLNK(st.st_mode) ? UPGRADE_FILE_TABLESPACE :
						  UPGRADE_FILE_DIRECTORY,
			    relative);
			walk.result = list_directory(list, walk.path);
		} else if (is_unlogged_data(directory, walk.name))
			continue;
		else if (st.st_nlink > 1 &&
		    !is_linked_catalog(list, relative, walk.name))
			walk.result = list_linked(list, relative, walk.name,
			    &st);
		else
			fprintf(list->out, "%c %jd %s\n", UPGRADE_FILE_NEW,
			    (intmax_t)st.st_size, relative);
	}
	return walk.result;
}

int
file_list_write(struct upgrade_run *run, const struct cluster_pair *pair)
{
	const char *dir = pair->new.data_dir;
	struct file_list list = { .run = run, .pair = pair };
	const char *stamp = PATH_JOIN(pair->dir, STOPPED_NAME);
	const char *path = PATH_JOIN(dir, FILE_LIST_NAME);
	struct postgres_control control;
	struct stat st;
	int result;

	if (stat(stamp, &st) != 0)
		return file_fail(run->errmsg, "stat", stamp);
	list.stopped = st.st_mtim;
	if (postgres_read_control(&pair->new, &control, run->errmsg) != 0)
		return -1;
	if (!control.shut_down)
		return fail(run->errmsg,
		    "pg_upgrade did not shut the new cluster down");
	run->marker.to.system_identifier = control.system_identifier;
	run->marker.to.checkpoint = control.checkpoint_lsn;
	(void)wal_name((struct wal_range){ control.timeline, control.redo_lsn,
			   control.redo_lsn },
	    (uint32_t)control.segment_bytes, list.wal);
	list.out = fopen(path, "we");
	if (list.out == NULL)
		return file_fail(run->errmsg, "create", path);
	result = file_load(PATH_JOIN(pair->dir, CATALOGS_NAME), &list.catalogs,
	    run->errmsg);
	if (result >= 0)
		result = list_directory(&list, dir);
	free(list.catalogs);
	if (fclose(list.out) != 0 && result == 0)
		result = file_fail(run->errmsg, "write", path);
	/*
	 * The standbys get pg_control as pg_upgrade left it.  With that of a
	 * running server, they would sync every file at their first start.
	 */
	return result != 0 ?
	    -1 :
	    file_copy(PATH_JOIN(dir, "global/pg_control"),
		PATH_JOIN(dir, CONTROL_COPY_NAME), run->errmsg);
}
