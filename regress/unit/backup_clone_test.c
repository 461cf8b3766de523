/*
 * backup_clone_test.c - simulates a machine and its clone that archive to one stanza.
 *
 * Each of the two either completes a WAL file, or crashes and begins a new timeline.
 * In every order of these steps, a restore must go on giving what it gave before.
 */
#define pgbackrest_info		     test_pgbackrest_info
#define pgbackrest_list		     test_pgbackrest_list
#define pgbackrest_read		     test_pgbackrest_read
#define pgbackrest_differs	     test_pgbackrest_differs
#define wal_find_last		     test_wal_find_last
#define wal_archive_begins_otherwise test_begins_otherwise
/* NOLINTBEGIN(bugprone-suspicious-include) */
#include "../../src/bin/failover-backup/catalog.c"
#include "../../src/bin/failover-backup/owner.c"
#include "../../src/bin/failover-backup/timeline_branch.c"
/* NOLINTEND(bugprone-suspicious-include) */

#include "core/texts.h"
#include "tap.h"

#define STEPS	      5U
#define FILES_MAX     (STEPS + 1)
#define SEGMENT_BYTES 0x1000000U
#define FIRST_SEGMENT 3U
#define RESTORED      "# failoverd: restored, in the place of timeline 1 0/0 5\n"

const char *mutant;

/* A segment contains its writer's name, and a history file has segment 0. */
struct model_file {
	uint32_t timeline, segment;
	char name[WAL_NAME_MAX], text[256];
};

struct model_files {
	struct model_file list[FILES_MAX];
	size_t count;
};

static struct machine {
	struct backup_run run;
	uint32_t timeline, segment;
	char history[256];
	struct model_files wal;
	size_t pushed;
} machines[2], *pusher;

static struct model_files archive;
/* The archived WAL after a fork has only the beginning of a long record. */
static bool is_unfinished;
/* The clone has written other WAL than the archive has before its fork. */
static bool has_diverged;

static struct model_file *
find(struct model_files *files, const char *name)
{
	for (size_t i = 0; i < files->count; i++)
		if (strcmp(files->list[i].name, name) == 0)
			return &files->list[i];
	return NULL;
}

/* ---- pgBackRest ---- */

json_t *
test_pgbackrest_info(struct pgbackrest *repo)
{
	(void)repo;
	return json_pack("[{s:[{s:i,s:i,s:s}]}]", "db", "id", 1, "system-id", 7,
	    "version", "15");
}

char *
test_pgbackrest_list(struct pgbackrest *repo, const char *directory,
    bool recurse)
{
	char text[1024] = "";

	(void)repo;
	(void)directory;
	for (size_t i = 0; i < archive.count; i++) {
		const char *name = archive.list[i].name;

		text_append(text, sizeof(text), "%.16s\n", name);
		if (recurse && archive.list[i].segment != 0)
			text_append(text, sizeof(text), "%.16s/%s-0.zst\n",
			    name, name);
	}
	return strdup(text);
}

char *
test_pgbackrest_read(struct pgbackrest *repo, const char *directory,
    const char *name)
{
	(void)repo;
	(void)directory;
	return strdup(find(&archive, name)->text);
}

bool
test_pgbackrest_differs(struct pgbackrest *repo, const char *path)
{
	const char *name = strrchr(path, '/') + 1;
	const struct model_file *there = find(&archive, name);

	(void)repo;
	return there != NULL &&
	    strcmp(there->text, find(&pusher->wal, name)->text) != 0;
}

int
test_wal_find_last(const struct wal_span *span, struct wal_record *found)
{
	*found = (struct wal_record){ .lsn = { span->to.value - 100 } };
	return !is_unfinished;
}

bool
test_begins_otherwise(const struct wal_span *span, const char *path)
{
	(void)span;
	return has_diverged &&
	    strstr(path, "/pg_wal/000000020000000000000004") != NULL;
}

/* Lists the segments that a restore of the newest timeline replays. */
static void
restore(char *text, size_t size)
{
	const struct model_file *newest = NULL, *file;
	static struct lineage lineage;
	char name[WAL_NAME_MAX];
	lsn_t at = { (uint64_t)FIRST_SEGMENT * SEGMENT_BYTES };

	for (file = archive.list; file < archive.list + archive.count; file++)
		if (file->segment == 0 &&
		    (newest == NULL || file->timeline > newest->timeline))
			newest = file;
	lineage_read(newest != NULL ? newest->text : "",
	    newest != NULL ? newest->timeline : 1, &lineage);
	text[0] = '\0';
	while ((file = find(&archive,
		    wal_name(lineage_file(&lineage, at, SEGMENT_BYTES),
			SEGMENT_BYTES, name))) != NULL) {
		text_append(text, size, "%s of %s, ", name, file->text);
		at.value += SEGMENT_BYTES;
	}
}

/* ---- the machines ---- */

static void
write_file(struct machine *machine, uint32_t segment, const char *text)
{
	struct model_file *file = &machine->wal.list[machine->wal.count++];

	*file = (struct model_file){ .timeline = machine->timeline,
		.segment = segment };
	snprintf(file->name, sizeof(file->name),
	    segment == 0 ? "%08X.history" : "%08X00000000%08X", file->timeline,
	    segment);
	snprintf(file->text, sizeof(file->text), "%s", text);
	if (file_replace_unsynced(PATH_FORMAT("%s/pg_wal/%s", machine->run.dir,
				      file->name),
		text, 0600, machine->run.errmsg) != 0)
		abort();
}

static void
add_timeline(struct machine *machine)
{
	json_t *cluster = machine->run.cluster;

	machine->timeline++;
	json_object_set_new(cluster, "newest_timeline",
	    json_integer(machine->timeline));
	json_array_append_new(json_object_get(cluster, "ledger"),
	    json_pack("{s:i,s:s}", "timeline", (int)machine->timeline,
		"primary", machine->run.conf.node));
}

static void
crash(struct machine *machine)
{
	text_append(machine->history, sizeof(machine->history),
	    "%u\t0/%X\tno reason\n", machine->timeline,
	    machine->segment * SEGMENT_BYTES + machine->timeline * 0x100 +
		(machine == machines ? 0 : 8));
	add_timeline(machine);
	/* PostgreSQL archives a history file before the segments that wait. */
	if (machine->pushed < machine->wal.count &&
	    machine->wal.list[machine->pushed].segment != 0)
		machine->pushed = machine->wal.count;
	write_file(machine, 0, machine->history);
}

/* Returns false if a file is refused.  pgBackRest accepts every history file. */
static bool
push_files(struct machine *machine)
{
	const struct pgbackrest repo = { .run = &machine->run };

	for (pusher = machine; machine->pushed < machine->wal.count;
	     machine->pushed++) {
		const struct model_file *file =
		    &machine->wal.list[machine->pushed];
		struct model_file *there = find(&archive, file->name);

		if (check_before_push(&repo, file->name) == OWNER_OTHER ||
		    (there != NULL && file->segment != 0 &&
			strcmp(there->text, file->text) != 0))
			return false;
		if (there == NULL)
			there = &archive.list[archive.count++];
		*there = *file;
	}
	return true;
}

static void
begin(void)
{
	archive.count = 0;
	for (struct machine *m = machines; m < machines + 2; m++) {
		const char *wal = PATH_JOIN(m->run.dir, "pg_wal");

		json_decref(m->run.cluster);
		m->run.cluster = json_pack("{s:s,s:i,s:[]}",
		    "system_identifier", "7", "major", 15, "ledger");
		strcpy(m->run.conf.node, "n1");
		m->timeline = 0;
		m->segment = FIRST_SEGMENT;
		m->history[0] = '\0';
		m->wal.count = m->pushed = 0;
		add_timeline(m);
		for (struct walk w = directory_walk(wal, "*", NULL);
		     walk_next(&w);)
			(void)unlink(w.path);
		write_file(m, m->segment++, "both");
		(void)push_files(m);
	}
}

/*
 * Each step takes two bits of the number.  The first machine to archive something
 * keeps the stanza, so it must never be refused.
 */
static bool
play(unsigned steps)
{
	const struct machine *owner = &machines[steps & 1U];
	char before[1024], after[1024];

	begin();
	for (unsigned i = 0; i < STEPS; i++, steps >>= 2U) {
		struct machine *machine = &machines[steps & 1U];

		restore(before, sizeof(before));
		if ((steps & 2U) != 0)
			crash(machine);
		else
			write_file(machine, machine->segment++,
			    machine == machines ? "original" : "clone");
		if (push_files(machine) != (machine == owner))
			return false;
		restore(after, sizeof(after));
		if (!text_starts(after, before))
			return false;
	}
	return true;
}

/* The machine has archived the segment in which its new timeline begins. */
static bool
may_fork_earlier(const char *primary, const char *remark, bool has_opened)
{
	begin();
	write_file(machines, machines->segment, "original");
	(void)push_files(machines);
	snprintf(machines->run.conf.node, NAME_MAX_LEN, "%s", primary);
	snprintf(machines->history, sizeof(machines->history), "%s", remark);
	crash(machines);
	if (!has_opened) {
		json_array_remove(json_object_get(machines->run.cluster,
				      "ledger"),
		    1);
		json_object_set_new(machines->run.cluster, "newest_timeline",
		    json_integer(1));
	}
	return push_files(machines);
}

int
main(void)
{
	unsigned wrong = 0;

	mutant = getenv("MUTANT");
	for (struct machine *m = machines; m < machines + 2; m++) {
		struct backup_run *run = &m->run;

		snprintf(run->dir, sizeof(run->dir),
		    "/tmp/backup_clone.XXXXXX");
		if (mkdtemp(run->dir) == NULL ||
		    directory_make(PATH_JOIN(run->dir, "pg_wal"), 0700,
			run->errmsg) != 0)
			return 1;
		memcpy(run->conf.data_dir, run->dir, sizeof(run->dir));
		run->conf.has_postgresql = true;
	}
	for (unsigned steps = 0; steps < 1U << (2 * STEPS); steps++)
		if (!play(steps) && wrong++ == 0)
			printf("# the steps %#x go wrong\n", steps);
	is_int(wrong, 0,
	    "the first to archive keeps the stanza, in every order");
	for (int opened = 0; opened <= 1; opened++) {
		ok(may_fork_earlier("n2", "", opened),
		    "a failover may lose archived commits");
		ok(may_fork_earlier("n1", RESTORED, opened),
		    "so may a restore");
		ok(!may_fork_earlier("n1", "", opened), "a restart may not");
	}
	is_unfinished = true;
	ok(may_fork_earlier("n1", "", true),
	    "... but it may lose an unfinished record");
	has_diverged = true;
	ok(!may_fork_earlier("n1", "", true),
	    "a clone that has written past the last archived commit is "
	    "refused");
	for (struct machine *m = machines; m < machines + 2; m++)
		ok(entry_remove(m->run.dir, m->run.errmsg) == 0, "removed");
	return done_testing();
}
