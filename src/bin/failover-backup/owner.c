/*
 * owner.c - keeps two copies of a database from writing to one stanza.
 *
 * Copies have the same system identifier, so pgBackRest accepts them all.  The
 * checks must never change the repository.
 */
#include "owner.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/mutant.h"
#include "lib/allocate.h"
#include "lib/clock.h"
#include "lib/directory.h"
#include "lib/file.h"
#include "new_cluster.h"
#include "postgres/wal_reader.h"
#include "wal_scan.h"

/* After a check, segments are pushed unchecked for this many times as long. */
#define PAUSE_FACTOR 20
#define PAUSE_MAX_MS 30000

#define OTHER_WRITER "another cluster writes to stanza \"%s\""
#define WAY_ON                                                                 \
	"; to go on, run \"failoverctl backup setup\" with a new --stanza"

/* ---- whose timeline is it? ---- */

/* Returns false if this node does not have the timeline's history file. */
static bool
read_own_lineage(const struct backup_run *run, uint32_t timeline,
    struct lineage *lineage)
{
	SCOPED_FREE char *text = NULL;

	if (run->conf.has_postgresql)
		(void)file_load(HISTORY_PATH(run->conf.data_dir, timeline),
		    &text, NULL);
	lineage_read(text != NULL ? text : "", timeline, lineage);
	return lineage->count > 1;
}

static uint32_t
cluster_timeline(const struct backup_run *run)
{
	return (uint32_t)json_number_of(run->cluster, "newest_timeline");
}

/* Returns NULL unless the timeline is in this cluster's epoch history. */
static const char *
primary_of(const struct backup_run *run, uint32_t timeline)
{
	const char *primary = NULL;
	const json_t *reign;
	size_t i;

	json_array_foreach(json_object_get(run->cluster, "ledger"), i, reign)
		if (json_number_of(reign, "timeline") == timeline)
			primary = json_text(reign, "primary");
	return primary;
}

static bool
is_same_lineage(const struct lineage *a, const struct lineage *b)
{
	bool same = a->count == b->count && a->turn.at_us == b->turn.at_us;

	for (size_t i = 0; same && i < a->count; i++)
		same = a->list[i].timeline == b->list[i].timeline &&
		    a->list[i].begin.value == b->list[i].begin.value;
	return same;
}

bool
owner_has_timeline(const struct timeline_branch *branch)
{
	const struct backup_run *run = branch->catalog->repo.run;
	const json_t *first = json_array_get(json_object_get(run->cluster,
						 "ledger"),
	    0);
	const uint32_t timeline = branch->timeline;
	static struct lineage own;
	bool is_known, is_ancestor;
	int64_t restored_us;

	if (first == NULL || RULE_OFF("backup-own-timeline"))
		return true;
	is_known = read_own_lineage(run, cluster_timeline(run), &own);
	is_ancestor = lineage_has(&own, timeline, (lsn_t){ 0 });
	restored_us = own.turn.at_us;
	/*
	 * Two copies that were restored from one archive get the same number.  A
	 * history file that is no ancestor's may only reserve its number.
	 */
	if ((is_ancestor || timeline > cluster_timeline(run)) &&
	    read_own_lineage(run, timeline, &own))
		return branch->lineage.count == 1 ||
		    is_same_lineage(&own, &branch->lineage) ||
		    RULE_OFF("backup-same-number");
	if (timeline > cluster_timeline(run))
		return false;
	/* `backup setup` has judged the timelines from before this cluster. */
	if (timeline < json_number_of(first, "timeline") ||
	    primary_of(run, timeline) != NULL)
		return true;
	/*
	 * This cluster has skipped the number.  The side that force-quorum gave up
	 * may have used it, but a restored copy has a restore in its history that
	 * this cluster does not have.
	 */
	return !is_known || restored_us == branch->lineage.turn.at_us;
}

/* ---- the writers' checks ---- */

static int
check_timeline(const struct pgbackrest *repo, uint32_t *newest)
{
	static struct timeline_branch branch;
	struct catalog catalog = { .repo = *repo };
	int result = -1;

	branch.catalog = &catalog;
	if (catalog_read_timelines(&catalog) == 0 &&
	    branch_read(&branch, catalog.newest) == 1)
		result = owner_has_timeline(&branch) ? 0 : OWNER_OTHER;
	*newest = catalog.newest;
	branch.catalog = NULL;
	free(catalog.backups);
	free(catalog.segments.ranges);
	if (result != OWNER_OTHER)
		return result;
	fail(repo->run->errmsg,
	    OTHER_WRITER " on timeline %" PRIu32
			 ", so this cluster must not" WAY_ON,
	    repo->spec.stanza, catalog.newest);
	return OWNER_OTHER;
}

int
owner_check(const struct pgbackrest *repo)
{
	uint32_t newest;

	return check_timeline(repo, &newest);
}

static int
refuse_segment(const struct pgbackrest *repo, const char *name)
{
	fail(repo->run->errmsg,
	    OTHER_WRITER ": WAL file %s there is not this cluster's" WAY_ON,
	    repo->spec.stanza, name);
	return OWNER_OTHER;
}

/* Returns true if this primary has not written the archive's segment `name`. */
static bool
is_foreign_segment(struct pgbackrest *repo, const char *name)
{
	const char *wal = PATH_JOIN(repo->run->conf.data_dir, "pg_wal");
	bool is_past = false;
	struct walk walk;

	/* A file that is gone after the comparison was recycled during it. */
	if (entry_exists(wal, name))
		return pgbackrest_differs(repo, PATH_JOIN(wal, name)) &&
		    entry_exists(wal, name);
	walk = directory_walk(wal, "*", NULL);
	while (walk_next(&walk))
		is_past |= wal_name_timeline(walk.name) != 0 &&
		    strcmp(walk.name, name) > 0;
	return !is_past && walk.result == 0;
}

int
owner_check_on_primary(const struct pgbackrest *repo)
{
	static struct catalog catalog;
	char name[WAL_NAME_MAX];
	const int result = owner_check(repo);
	struct wal_range last;

	catalog.repo = *repo;
	if (result != 0)
		return result;
	if (catalog_read(&catalog) != 0)
		return -1;
	last = catalog_last_file(&catalog);
	wal_name(last, catalog.segments.segment_bytes, name);
	if (wal_is_history(last) ||
	    last.timeline != cluster_timeline(repo->run) ||
	    catalog_is_of_other_version(&catalog) ||
	    RULE_OFF("backup-own-wal") ||
	    !is_foreign_segment(&catalog.repo, name))
		return 0;
	return refuse_segment(repo, name);
}

/*
 * A primary that takes over from itself has all that it has archived, except for an
 * unfinished record or after a restore.  So a later commit on its former timeline,
 * or other WAL before the fork, is that of a machine from which this one was copied.
 */
static int
check_restart(struct catalog *catalog, const struct lineage *own, size_t i)
{
	const struct backup_run *run = catalog->repo.run;
	const char *before = primary_of(run, own->list[i - 1].timeline);
	const char *after = primary_of(run, own->list[i].timeline);
	const uint32_t bytes = catalog->segments.segment_bytes;
	static struct timeline_branch former;
	struct wal_span span = { &former, .from = own->list[i].begin };
	char name[WAL_NAME_MAX];
	struct wal_record commit;

	/* The history file is archived as the epoch opens. */
	if (after == NULL)
		after = i + 1 == own->count ? run->conf.node : "";
	former.catalog = catalog;
	if (before == NULL || strcmp(before, after) != 0 ||
	    branch_read(&former, own->list[i - 1].timeline) != 1 ||
	    former.lineage.turn.at_us != own->turn.at_us)
		return 0;
	span.to = span.reach = lineage_reach(&former.lineage,
	    &catalog->segments, span.from);
	if (span.reach.value <= span.from.value ||
	    RULE_OFF("backup-own-restart"))
		return 0;
	/* The first segment of a timeline begins as a copy of its parent's. */
	wal_name(lineage_file(own, span.from, bytes), bytes, name);
	if (wal_archive_begins_otherwise(&span,
		PATH_FORMAT("%s/pg_wal/%s", run->conf.data_dir, name)) &&
	    !RULE_OFF("backup-own-fork"))
		commit.lsn = span.from;
	else if (wal_find_last(&span, &commit) != 1)
		return 0;
	return refuse_segment(&catalog->repo,
	    wal_name(lineage_file(&former.lineage, commit.lsn, bytes), bytes,
		name));
}

/*
 * pgBackRest refuses the segments of a cloned machine, but not its history file,
 * with which the clone would take the stanza.  So before a timeline is archived for
 * the first time, the last archived segment that it builds on is compared.
 */
static int
check_ancestry(const struct pgbackrest *repo, uint32_t timeline)
{
	const char *wal = PATH_JOIN(repo->run->conf.data_dir, "pg_wal");
	static struct catalog catalog;
	static struct lineage own;
	char name[WAL_NAME_MAX];
	struct wal_range file;
	uint32_t bytes;

	catalog.repo = *repo;
	if (!read_own_lineage(repo->run, timeline, &own) ||
	    catalog_read(&catalog) != 0 ||
	    catalog_is_of_other_version(&catalog))
		return 0;
	for (size_t i = own.count - 1;
	     i > 0 && own.list[i].timeline > catalog.newest; i--)
		if (check_restart(&catalog, &own, i) != 0)
			return OWNER_OTHER;
	bytes = catalog.segments.segment_bytes;
	file.from = wal_segment_begin(own.list[own.count - 1].begin, bytes);
	do {
		file = lineage_file(&own, (lsn_t){ file.from.value - 1 },
		    bytes);
		if (!entry_exists(wal, wal_name(file, bytes, name)))
			return 0;
	} while (!catalog_has_file(&catalog, file));
	if (pgbackrest_differs(&catalog.repo, PATH_JOIN(wal, name)) &&
	    entry_exists(wal, name) && !RULE_OFF("backup-own-ancestry"))
		return refuse_segment(repo, name);
	return 0;
}

static int
check_before_push(const struct pgbackrest *repo, const char *name)
{
	const uint32_t timeline = strstr(name, ".history") != NULL ?
	    (uint32_t)strtoul(name, NULL, 16) :
	    cluster_timeline(repo->run);
	uint32_t newest;
	const int result = check_timeline(repo, &newest);

	return result != 0 || newest == 0 || timeline <= newest ?
	    result :
	    check_ancestry(repo, timeline);
}

/*
 * A segment that is pushed just after a takeover does no harm, because the new
 * owner has another timeline.  A history file could replace the new owner's.  If
 * the repository cannot be read, the push is left to report that.
 */
int
owner_check_push(const struct pgbackrest *repo, unsigned number,
    const char *name)
{
	const char *path = PATH_FORMAT("%s/" OWNER_CHECK_LINK ".%u",
	    repo->run->dir, number + 1);
	const int64_t begun_ms = clock_now_ms();
	char text[32] = "", errmsg[ERRMSG_MAX];
	int64_t pause_ms;

	(void)file_read_head(path, text, sizeof(text));
	pause_ms = strtoll(text, NULL, 10) - begun_ms;
	if (pause_ms > 0 && pause_ms <= PAUSE_MAX_MS &&
	    strstr(name, ".history") == NULL)
		return 0;
	if (check_before_push(repo, name) == OWNER_OTHER) {
		(void)unlink(path);
		return -1;
	}
	pause_ms = PAUSE_FACTOR * (clock_now_ms() - begun_ms);
	snprintf(text, sizeof(text), "%" PRId64,
	    begun_ms + (pause_ms < PAUSE_MAX_MS ? pause_ms : PAUSE_MAX_MS));
	(void)file_replace_unsynced(path, text, 0600, errmsg);
	return 0;
}

/* ---- a change of owner ---- */

/*
 * Returns true if the archive has grown since this cluster was restored from it.
 * Without a record of that restore, any WAL that this cluster lacks counts.
 */
static bool
has_grown(const struct catalog *catalog, const json_t *former)
{
	const struct backup_run *run = catalog->repo.run;
	const struct wal_range last = catalog_last_file(catalog);
	static struct lineage own;
	struct wal_range seen;

	if (wal_parse_name(json_text(former, "last_file"),
		catalog->segments.segment_bytes, &seen) != WAL_OTHER)
		return wal_is_before(seen, last);
	(void)read_own_lineage(run, cluster_timeline(run), &own);
	return !lineage_has(&own, last.timeline,
	    (lsn_t){ last.from.value + 1 });
}

static int
check_takeover(const struct catalog *catalog)
{
	static const char hint[] =
	    "A copy needs another location, or another stanza with --stanza. "
	    "If this cluster replaces the other one, stop that cluster and add "
	    "--take-over; a restore then no longer gives its later commits.";
	const struct repository_spec *spec = &catalog->repo.spec;
	struct backup_run *run = catalog->repo.run;
	json_auto_t *former = former_backups_read(run);
	const char *node = former_running_node(run, former);

	if (node != NULL)
		return run_fail_hint(run, hint,
		    "stanza \"%s\" in %s belongs to another cluster, whose "
		    "node %s is still running",
		    spec->stanza, spec->place, node);
	if (has_grown(catalog, former))
		return run_fail_hint(run, hint,
		    "stanza \"%s\" in %s belongs to another cluster, which has "
		    "archived WAL since this copy of the database was made",
		    spec->stanza, spec->place);
	return 0;
}

int
owner_check_setup(const struct catalog *catalog)
{
	struct backup_run *run = catalog->repo.run;
	const char *primary = json_text(run->cluster, "primary");
	const struct backup_request request = { .verb = VERB_FACTS,
		.checks_owner = true,
		.repositories = run->request.repositories };
	json_auto_t *facts = NULL;

	if (owner_check(&catalog->repo) != 0)
		return -1;
	if (primary[0] != '\0') {
		facts = verbs_ask(run, primary, &request);
		if (facts == NULL)
			return -1;
	}
	if (catalog->newest == 0 || primary_of(run, catalog->newest) != NULL ||
	    run->request.take_over || RULE_OFF("backup-take-over"))
		return 0;
	return check_takeover(catalog);
}
