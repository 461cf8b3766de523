/*
 * restore_find.c - `restore --find`: chooses which WAL to read and which
 * commits to list, and looks up the names of databases and schemas.
 *
 * The result must always say how far back the search went and how much was left
 * out.
 */
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "postgres/postgres_agent_access.h"
#include "postgres/wal_drops.h"
#include "wal_scan.h"

#define FIRST_LOOK_BYTES (UINT64_C(2) << 30U)
/* minimum WAL files in the first pass */
#define FIRST_LOOK_FILES 16
#define COMMITS_MAX	 100
#define OBJECTS_MAX	 10	/* objects listed per commit */
#define ANSWER_BYTES	 200000 /* the control socket allows 256 kB */
#define PUBLIC_SCHEMA	 2200
#define KEY_SIZE	 48
#define TEXT_SIZE	 1024

struct drop_finder {
	struct backup_run *run;
	struct timeline_branch branch;
	char pattern[TEXT_SIZE];
	int64_t since_us, until_us; /* 0 = not given */
	/* Names by OID, under the keys "0/DATABASE" and "DATABASE/SCHEMA". */
	json_t *names;
	json_t *commits;	/* newest first */
	size_t losses;		/* number of commits that drop or truncate */
	int64_t from_us, to_us; /* the period that was searched */
	bool has_older;
	int window_count, gaps;
};

/* ---- names ---- */

static const char *
name_key(json_int_t database, json_int_t oid, char key[KEY_SIZE])
{
	snprintf(key, KEY_SIZE, "%lld/%lld", database, oid);
	return key;
}

/*
 * Reads the names of databases or schemas, and closes conn.  If the server is
 * down, only names found in the WAL are known.
 */
static void
ask_names(struct drop_finder *f, PGconn *conn, json_int_t database)
{
	PGresult *rows = sql_query(conn,
	    database == 0 ? "SELECT oid, datname FROM pg_catalog.pg_database" :
			    "SELECT oid, nspname FROM pg_catalog.pg_namespace",
	    NULL, f->run->errmsg);
	char key[KEY_SIZE];

	for (int i = 0; i < PQntuples(rows); i++)
		json_object_set_new(f->names,
		    name_key(database,
			strtoll(PQgetvalue(rows, i, 0), NULL, 10), key),
		    json_message(PQgetvalue(rows, i, 1)));
	PQclear(rows);
	PQfinish(conn);
}

static json_t *
name_of(const struct drop_finder *f, json_int_t database, json_int_t oid)
{
	char key[KEY_SIZE];
	json_t *name = json_object_get(f->names, name_key(database, oid, key));

	return name != NULL			  ? json_incref(name) :
	    database != 0 && oid == PUBLIC_SCHEMA ? json_string("public") :
						    json_null();
}

/*
 * Returns true once for each database, if its schemas still have to be looked
 * up.
 */
static bool
first_visit(struct drop_finder *f, json_int_t database)
{
	char key[KEY_SIZE];

	return json_object_get(f->names, name_key(database, 0, key)) == NULL &&
	    json_object_set_new(f->names, key, json_null()) == 0;
}

/*
 * Adds database and schema names to a commit.  Commits come newest first, so a
 * drop supplies the name for earlier commits.
 */
static void
add_names(struct drop_finder *f, json_t *commit)
{
	json_int_t database = json_number_of(commit, "database_oid");
	json_t *objects = json_object_get(commit, "objects"), *object, *name;
	char key[KEY_SIZE];
	size_t i;

	json_array_foreach(objects, i, object) {
		const json_int_t oid = json_number_of(object, "oid");

		name = json_object_get(object, "name");
		if (strcmp(json_text(object, "type"), "schema") == 0)
			json_object_set(f->names, name_key(database, oid, key),
			    name);
		if (strcmp(json_text(object, "type"), "database") == 0) {
			json_object_set(f->names, name_key(0, oid, key), name);
			(void)first_visit(f, oid);
			database = oid;
		}
	}
	name = name_of(f, 0, database);
	if (json_is_string(name) && first_visit(f, database))
		ask_names(f,
		    postgres_connect_to(&f->run->pg,
			(struct sql_target){
			    .database = json_string_value(name),
			    .encoding = "UTF8" },
			f->run->errmsg),
		    database);
	json_object_set_new(commit, "database", name);
	json_object_set_new(commit, "database_oid", json_integer(database));
	json_array_foreach(objects, i, object)
		if (json_number_of(object, "schema_oid") != 0)
			json_object_set_new(object, "schema",
			    name_of(f, database,
				json_number_of(object, "schema_oid")));
}

/* ---- choosing commits ---- */

static char *
remove_quotes(char *text)
{
	char *quote;

	while ((quote = strchr(text, '"')) != NULL)
		memmove(quote, quote + 1, strlen(quote));
	return text;
}

/*
 * Matches an object against the pattern.  An unknown object name or schema name
 * counts as a match, because it may be the one the user wants.
 */
static bool
matches(const struct drop_finder *f, const json_t *commit, const json_t *object)
{
	const char *database = json_text(commit, "database");
	const char *name = json_text(object, "name");
	const char *dot = strrchr(f->pattern, '.');
	char full[TEXT_SIZE], glob[TEXT_SIZE + 2];

	if (name[0] == '\0' ||
	    (dot != NULL && strcasecmp(name, dot + 1) == 0 &&
		json_is_null(json_object_get(object, "schema"))))
		return true;
	snprintf(full, sizeof(full), "%s.%s.%s\n%s.%s", database,
	    json_text(object, "schema"), name, database, name);
	snprintf(glob, sizeof(glob), "*%s*", f->pattern);
	/*
	 * Databases and schemas must match exactly: "post" should not find
	 * everything in the database postgres.
	 */
	if (dot == NULL) {
		if (strcasecmp(f->pattern, database) == 0 ||
		    strcasecmp(f->pattern, json_text(object, "schema")) == 0)
			return true;
		snprintf(full, sizeof(full), "%s", name);
	}
	return strcasestr(remove_quotes(full), f->pattern) != NULL ||
	    fnmatch(glob, full, FNM_CASEFOLD) == 0;
}

static bool
is_loss(const json_t *commit)
{
	const json_t *object;
	size_t i;

	json_array_foreach(json_object_get(commit, "objects"), i, object)
		if (strcmp(json_text(object, "action"), "rewrite") != 0)
			return true;
	return false;
}

/*
 * Moves the matching objects to the front and shortens the list.  Returns false
 * if no object matches.
 */
static bool
choose_objects(const struct drop_finder *f, json_t *commit)
{
	json_t *objects = json_object_get(commit, "objects"), *object;
	json_t *chosen = json_array();
	size_t matching = 0, i;

	json_array_foreach(objects, i, object) {
		if (matching < OBJECTS_MAX && matches(f, commit, object))
			json_array_insert(chosen, matching++, object);
		else
			json_array_append(chosen, object);
		(void)json_array_remove(chosen, OBJECTS_MAX);
	}
	json_object_set_new(commit, "more_objects",
	    json_integer((json_int_t)(json_array_size(objects) -
		json_array_size(chosen))));
	json_object_set_new(commit, "objects", chosen);
	return matching > 0;
}

static void
choose_commits(struct drop_finder *f, json_t *commits,
    const struct wal_span *span)
{
	for (size_t i = json_array_size(commits); i > 0; i--) {
		json_t *commit = json_array_get(commits, i - 1);
		lsn_t lsn = { 0 };

		(void)lsn_parse(json_text(commit, "lsn"), &lsn);
		if (lsn.value < span->from.value)
			return;
		add_names(f, commit);
		if (choose_objects(f, commit)) {
			json_array_append(f->commits, commit);
			f->losses += is_loss(commit);
		}
	}
}

/* ---- choosing the WAL ---- */

/* Reading begins at the redo point of a checkpoint before the span. */
static int
search_span(struct drop_finder *f, const struct wal_span *span, lsn_t floor)
{
	struct wal_span wider = { &f->branch, floor, span->from, span->reach };
	struct wal_event checkpoint;
	struct wal_drops drops;
	int result;

	if (wal_find_checkpoint(&wider, &checkpoint) < 0)
		return -1;
	if (checkpoint.detail > floor.value)
		wider.from.value = checkpoint.detail;
	wider.to = span->to;
	wal_drops_begin(&drops);
	result = wal_archive_read(&wider, wal_drops_note, &drops);
	if (result == 0)
		choose_commits(f, drops.commits, span);
	wal_drops_free(&drops);
	return result;
}

/*
 * Sets *edge to the first commit after the given time, or to the end of the
 * span.
 */
static int
cut_at(const struct wal_span *span, int64_t time_us, lsn_t *edge)
{
	struct wal_event next;
	const int found = wal_find_time(span, time_us, &next);

	*edge = found == 1 ? next.lsn : span->to;
	return found;
}

static bool
has_enough(const struct drop_finder *f)
{
	return f->since_us == 0 ? f->losses > 0 : f->losses >= COMMITS_MAX;
}

/* Searches a window backwards, in parts that double in size. */
static int
search_window(struct drop_finder *f, const struct recovery_window *window)
{
	const uint64_t least = (uint64_t)FIRST_LOOK_FILES *
	    f->branch.catalog->segments.segment_bytes;
	uint64_t bytes = least > FIRST_LOOK_BYTES ? least : FIRST_LOOK_BYTES;
	struct wal_span rest = { &f->branch, window->first->stop, window->reach,
		window->reach },
			part;
	const int64_t begin_us = window->first->ready_us;
	struct wal_record last;

	if ((f->until_us != 0 && cut_at(&rest, f->until_us, &rest.to) < 0) ||
	    (f->since_us != 0 &&
		cut_at(&rest, f->since_us - 1, &rest.from) < 0))
		return -1;
	f->gaps += f->window_count > 1 && rest.to.value == window->reach.value;
	for (; rest.from.value < rest.to.value && !has_enough(f); bytes *= 2) {
		part = rest;
		if (part.to.value - part.from.value > bytes)
			part.from.value = part.to.value - bytes;
		if (search_span(f, &part, window->first->start) != 0)
			return -1;
		rest.to = part.from;
	}
	if (wal_find_last(&rest, &last) < 0)
		return -1;
	f->has_older = last.at_us != 0 || f->since_us > begin_us;
	f->from_us = last.at_us != 0 ? last.at_us :
	    f->has_older	     ? f->since_us :
				       begin_us;
	return 0;
}

static int
search_repository(struct drop_finder *f, size_t number)
{
	static struct catalog catalog;
	struct recovery_window window = { 0 };

	json_array_clear(f->commits);
	f->losses = 0;
	f->window_count = f->gaps = 0;
	f->has_older = false;
	if (catalog_open(f->run, number, &catalog) != 0 ||
	    branch_current(&catalog, &f->branch) < 0)
		return -1;
	while (!f->has_older && catalog.newest != 0 &&
	    branch_next_window(&f->branch, &window)) {
		f->has_older = has_enough(f);
		if (f->has_older)
			break;
		if (f->window_count++ == 0) {
			if (branch_measure(&f->branch, &window) != 0)
				return -1;
			f->to_us = window.to_us != 0 ? window.to_us :
						       window.from_us;
		}
		if (search_window(f, &window) != 0)
			return -1;
	}
	return f->window_count > 0 ?
	    0 :
	    run_fail_hint(f->run, "Run \"failoverctl backup list\".",
		"%s has no backup that can be restored",
		catalog.repo.spec.place);
}

/*
 * Builds the result.  Rewrites are listed only as far as drops and truncations
 * leave space.
 */
static json_t *
answer_of(const struct drop_finder *f)
{
	size_t spare = f->losses < COMMITS_MAX ? COMMITS_MAX - f->losses : 0;
	const bool ends_early = f->until_us != 0 && f->until_us < f->to_us;
	json_auto_t *list = json_array();
	json_t *commit;
	size_t bytes = 0, i;

	json_array_foreach(f->commits, i, commit) {
		if (!is_loss(commit) && spare == 0)
			continue;
		spare -= !is_loss(commit);
		bytes += json_dumpb(commit, NULL, 0, JSON_ENSURE_ASCII);
		if (bytes > ANSWER_BYTES ||
		    json_array_size(list) == COMMITS_MAX)
			break;
		json_array_insert(list, 0, commit);
	}
	return drop_search_json(&(struct drop_search){ .commits = list,
	    .more_commits = (json_int_t)(json_array_size(f->commits) -
		json_array_size(list)),
	    .from_us = f->from_us,
	    .to_us = ends_early ? f->until_us : f->to_us,
	    .has_older = f->has_older,
	    .gaps = f->gaps });
}

json_t *
verb_find(struct backup_run *run)
{
	static struct drop_finder f;
	json_t *answer;
	int result;

	f = (struct drop_finder){ .run = run,
		.names = json_object(),
		.commits = json_array(),
		.since_us = run->request.since_us,
		.until_us = run->request.until_us };
	snprintf(f.pattern, sizeof(f.pattern), "%s", run->request.pattern);
	(void)remove_quotes(f.pattern);
	archive_current_wal(run);
	ask_names(&f,
	    postgres_connect(&run->pg, SESSION_SUPERUSER, run->errmsg), 0);
	result = search_repository(&f, 0);
	if (result != 0 && json_array_size(run->request.repositories) > 1) {
		run_progress(run, "%s; trying the second repository",
		    run->errmsg);
		wal_archive_release();
		result = search_repository(&f, 1);
	}
	answer = result == 0 ? answer_of(&f) : NULL;
	json_decref(f.names);
	json_decref(f.commits);
	return answer;
}
