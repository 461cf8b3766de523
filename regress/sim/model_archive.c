/*
 * model_archive.c - simulates WAL files, PostgreSQL's archiver and the archive.
 *
 * A file is identified by its timeline and LSN, and its content is the last
 * record that ends in it.  The model never trusts the cluster's own record of
 * what is archived.
 */
#include "model_archive.h"

#include <string.h>

#define TICK	  (20 * MS)
#define FILES_MAX 16384U
#define ASIDE_MAX 2048U
/* WAL that a server keeps without any slot */
#define KEPT_BYTES  ((uint64_t)8 * MODEL_SEGMENT)
#define FRESH_BYTES ((uint64_t)4 * MODEL_SEGMENT)

struct model_file {
	struct wal_range name;
	uint32_t content;
};

struct archive_host {
	uint64_t wal_from; /* WAL files before this LSN are removed */
	/* LSN of the slot that keeps unarchived WAL; 0 = no slot */
	uint64_t slot;
	bool gated; /* archive_command asks the agent first */
	/* this member and the next two are the archiver's position */
	uint32_t timeline;
	bool history_ready;
	uint64_t ready;
	/* the file for which archive_command is running */
	struct model_file offered;
	/* the run of PostgreSQL that called archive_command */
	uint64_t offered_life;
	uint32_t aside_count;
	struct model_file aside[ASIDE_MAX];
	struct {
		uint64_t number;
		struct spawn spawn;
		struct model_file file;
	} push;
};

struct model_archive model_archive;
static struct archive_host hosts[NODES_MAX];
static struct model_file stored[FILES_MAX];

void
model_archive_reset(void)
{
	if (model_archive.on)
		memset(hosts, 0, sizeof(hosts));
	memset(&model_archive, 0, sizeof(model_archive));
}

/* ---- files ---- */

static uint64_t
segment_of(uint64_t lsn)
{
	return lsn - lsn % MODEL_SEGMENT;
}

/* Returns the disk's WAL segment that starts at from. */
static struct model_file
file_at(const struct pg_disk *disk, uint64_t from)
{
	const uint64_t to = from + MODEL_SEGMENT;
	uint32_t timeline = wal_get(disk->flushed)->timeline;
	uint64_t begin;

	while ((begin = pg_begin_of(disk, timeline)) >= to)
		timeline = wal_get(wal_at(disk->flushed, begin))->timeline;
	return (struct model_file){ { timeline, { from }, { to } },
		wal_at(disk->flushed, to) };
}

static struct model_file
history_of(const struct pg_disk *disk, uint32_t timeline)
{
	return (struct model_file){ wal_history(timeline),
		(uint32_t)pg_begin_of(disk, timeline) };
}

static const struct model_file *
find(const struct model_file *files, uint32_t count, struct wal_range name)
{
	while (count-- > 0)
		if (wal_range_has(files[count].name, name))
			return &files[count];
	return NULL;
}

/*
 * Returns a file from pg_wal; its content is 0 if it is missing or incomplete.
 */
static struct model_file
in_wal(const struct node *node, const struct archive_gap *lack,
    struct wal_range name)
{
	const struct pg_disk *disk = &node->pgdisk;
	const struct model_file none = { name, 0 };
	struct model_file file;

	if (!disk->exists || disk->broken ||
	    (lack != NULL && lack->exact && lsn_is_known(lack->begin) &&
		pg_begin_of(disk, name.timeline) != lack->begin.value))
		return none;
	if (wal_is_history(name))
		return history_of(disk, name.timeline);
	if (name.from.value < hosts[node->index].wal_from ||
	    name.to.value > wal_lsn(disk->flushed))
		return none;
	file = file_at(disk, name.from.value);
	return file.name.timeline == name.timeline ? file : none;
}

static bool
store(const struct node *node, struct model_file file)
{
	const struct model_file *there = find(stored, model_archive.pushes,
	    file.name);

	if (model_archive.away || file.content == 0)
		return false;
	if (there != NULL && there->content != file.content)
		sim_fail("archive",
		    "n%u pushes another file of timeline %u under a name that "
		    "is taken",
		    node->index + 1, file.name.timeline);
	if (there != NULL)
		model_archive.repeats++;
	else if (model_archive.pushes == FILES_MAX)
		sim_fail("model", "the archive is full");
	else
		stored[model_archive.pushes++] = file;
	return true;
}

/* ---- PostgreSQL ---- */

static void
remove_old_wal(const struct node *node, struct archive_host *host)
{
	uint64_t keep = segment_of(wal_lsn(node->pgdisk.flushed)) - KEPT_BYTES;

	if (host->slot != 0 && host->slot < keep)
		keep = segment_of(host->slot);
	if (node->pg.run == PG_OPEN && host->ready < keep)
		keep = host->ready;
	if (keep > host->wal_from)
		host->wal_from = keep;
}

static void
is_done(struct archive_host *host)
{
	if (host->history_ready)
		host->history_ready = false;
	else
		host->ready += MODEL_SEGMENT;
}

static void
end_command(const struct node *node, struct archive_host *host)
{
	const bool stored_it = store(node, host->offered);
	char name[WAL_NAME_MAX];

	if (node_agent_runs(node))
		archiver_tell(node->agent->server.execute,
		    wal_name(host->offered.name, MODEL_SEGMENT, name),
		    MODEL_SEGMENT, stored_it ? "" : "it is away", TRIAL_PASSED,
		    0);
	if (stored_it)
		is_done(host);
	host->offered.content = 0;
}

static void
offer(const struct node *node, struct archive_host *host)
{
	const struct pg_disk *disk = &node->pgdisk;
	char name[WAL_NAME_MAX];
	enum archive_verdict verdict;
	struct model_file file;
	bool twice;

	if (!host->gated || !node_agent_runs(node) ||
	    (!host->history_ready &&
		host->ready + MODEL_SEGMENT > wal_lsn(disk->flushed)))
		return;
	file = host->history_ready ? history_of(disk, host->timeline) :
				     file_at(disk, host->ready);
	verdict = archiver_ask(node->agent->server.execute,
	    wal_name(file.name, MODEL_SEGMENT, name), MODEL_SEGMENT, &twice);
	if (verdict == ARCHIVE_PASS)
		is_done(host);
	if (verdict != ARCHIVE_PUSH)
		return;
	if (state_reign(sim.truth)->opened &&
	    !archived_is_on_line(sim.truth, file.name))
		model_archive.strays++;
	host->offered = file;
	host->offered_life = node->pg.life;
}

static void
run_archiver(const struct node *node, struct archive_host *host)
{
	const uint32_t timeline = wal_get(node->pgdisk.flushed)->timeline;
	const uint64_t begin = pg_begin_of(&node->pgdisk, timeline);

	if (timeline != host->timeline) {
		host->timeline = timeline;
		host->history_ready = begin != 0;
		host->ready = segment_of(begin != 0 ?
			begin :
			wal_lsn(node->pgdisk.flushed));
		host->offered.content = 0;
	}
	if (model_archive.archiver_dead) {
		host->offered.content = 0;
		return;
	}
	if (host->offered.content != 0 && host->offered_life == node->pg.life)
		end_command(node, host);
	offer(node, host);
}

static void
tick(struct sim_event *event)
{
	const struct node *node;
	uint32_t i;

	(void)event;
	sim_plan(TICK, tick, NULL, LAYER_WORLD);
	for (i = 0; i < sim.node_count; i++) {
		node = sim.nodes[i];
		if (!node->has_data || !pg_answers(node))
			continue;
		if (node->pg.run == PG_OPEN)
			run_archiver(node, &hosts[i]);
		/* Like wal_keep_size, keep all WAL until slots can exist. */
		if (lsn_is_known(sim.truth->archived.from))
			remove_old_wal(node, &hosts[i]);
	}
}

void
model_archive_start(void)
{
	model_archive.on = true;
	sim_plan(TICK, tick, NULL, LAYER_WORLD);
}

void
model_archive_files(const struct node *node, const struct files *files)
{
	if (model_archive.on)
		hosts[node->index].gated = files->archive_gate[0] != '\0' &&
		    files->archive_command[0] != '\0';
}

void
model_archive_replaced(const struct node *node)
{
	struct archive_host *host = &hosts[node->index];

	if (!model_archive.on)
		return;
	host->wal_from = segment_of(wal_lsn(node->pgdisk.flushed));
	host->slot = 0;
	host->timeline = 0;
}

void
model_archive_restored(const struct node *node)
{
	model_archive_replaced(node);
	hosts[node->index].wal_from = segment_of(pg_begin_of(&node->pgdisk,
	    node->pgdisk.timeline));
}

void
model_archive_drain(const struct node *node)
{
	struct archive_host *host = &hosts[node->index];

	if (!model_archive.on || state_replacing_job(sim.truth) == NULL)
		return;
	do
		run_archiver(node, host);
	while (host->offered.content != 0 && !model_archive.away);
}

void
model_archive_make_slot(const struct node *node, bool wanted)
{
	struct archive_host *host = &hosts[node->index];
	const uint64_t redo = wal_lsn(node->pgdisk.flushed) - KEPT_BYTES;

	if (model_archive.on && (!wanted || host->slot == 0))
		host->slot = !wanted	  ? 0 :
		    redo > host->wal_from ? redo :
					    host->wal_from;
}

bool
model_archive_move_slot(const struct node *node, const char *to)
{
	struct archive_host *host = &hosts[node->index];
	const uint64_t end = wal_lsn(node->pgdisk.flushed);
	lsn_t lsn;

	if (host->slot == 0 || lsn_parse(to, &lsn) != 0)
		return false;
	if (lsn.value > host->slot)
		host->slot = lsn.value < end ? lsn.value : end;
	return true;
}

/* ---- the agent's tasks ---- */

/*
 * Returns the next file of the range after name.  A name with timeline 0 starts
 * the iteration, and a result with timeline 0 ends it.
 */
static struct wal_range
next_in(struct wal_range run, struct wal_range name, uint64_t end)
{
	if (name.timeline != 0)
		run.from = name.to;
	if (run.from.value >= run.to.value || run.from.value >= end)
		return (struct wal_range){ 0 };
	return wal_is_history(run) ?
	    run :
	    wal_segment_at(run.timeline, run.from, MODEL_SEGMENT);
}

void
model_archive_keep(const struct node *node, struct unarchived_keep *keep)
{
	struct archive_host *host = &hosts[node->index];
	const struct archive_gap *lack = keep->lacking.list;
	struct wal_range name = { 0 };
	struct model_file file;

	while (node->pgdisk.exists &&
	    lack < keep->lacking.list + keep->lacking.count) {
		name = next_in(lack->wal, name, wal_lsn(node->pgdisk.flushed));
		if (name.timeline == 0) {
			lack++;
			continue;
		}
		file = in_wal(node, lack, name);
		if (file.content == 0 || host->aside_count == ASIDE_MAX ||
		    find(host->aside, host->aside_count, name) != NULL)
			continue;
		host->aside[host->aside_count++] = file;
		keep->kept++;
	}
}

static void
tidy(struct archive_host *host, const struct archive_gaps *lacking)
{
	uint32_t i, j, kept = 0;
	bool wanted;

	for (i = 0; i < host->aside_count; i++) {
		wanted = lacking->count == ARCHIVE_GAPS_MAX;
		for (j = 0; j < lacking->count; j++)
			wanted |= wal_range_has(lacking->list[j].wal,
			    host->aside[i].name);
		if (wanted)
			host->aside[kept++] = host->aside[i];
	}
	host->aside_count = kept;
}

static void
consider(const struct node *node, const struct archive_gap *lack,
    struct wal_range name, struct unarchived_search *search)
{
	const struct archive_host *host = &hosts[node->index];
	const bool here = in_wal(node, lack, name).content != 0;

	if (archived_is_noted(&search->pushed, name))
		return;
	if (!here && find(host->aside, host->aside_count, name) == NULL)
		return;
	if (here && !lsn_is_known(search->needed))
		search->needed = name.from;
	if (search->first.timeline == 0)
		search->first = name;
	if (search->next.timeline == 0 && wal_is_before(search->after, name)) {
		search->next = name;
		search->next_is_aside = !here;
	}
}

int
model_archive_search(const struct node *node, struct unarchived_work *work)
{
	struct unarchived_search *search = &work->search;
	const struct archive_gap *lack = search->wanted.list;
	struct wal_range name = { 0 };

	tidy(&hosts[node->index], &work->lacking);
	search->has_aside = hosts[node->index].aside_count > 0;
	while (lack < search->wanted.list + search->wanted.count &&
	    (search->next.timeline == 0 || !lsn_is_known(search->needed))) {
		name = next_in(lack->wal, name, UINT64_MAX);
		if (name.timeline == 0)
			lack++;
		else
			consider(node, lack, name, search);
	}
	return 0;
}

static void
push_ends(struct sim_event *event)
{
	struct archive_host *host = &hosts[event->node->index];
	struct child_result result = { .last_line = "it is away" };

	if (host->push.number != event->a)
		return;
	result.ok = store(event->node, host->push.file);
	result.exit_status = !result.ok;
	host->push.spawn.done(host->push.spawn.arg, &result);
}

struct child *
model_archive_spawn(struct node *node, const struct spawn *spawn)
{
	struct archive_host *host = &hosts[node->index];
	const struct model_file *aside;
	struct wal_range name;

	(void)wal_parse_name(spawn->wal_name, MODEL_SEGMENT, &name);
	aside = find(host->aside, host->aside_count, name);
	host->push.file = spawn->wal_is_aside && aside != NULL ?
	    *aside :
	    in_wal(node, NULL, name);
	if (state_reign(sim.truth)->opened &&
	    file_at(&node_of(state_reign(sim.truth)->primary_id)->pgdisk,
		name.from.value)
		    .name.timeline > name.timeline &&
	    !wal_is_history(name))
		model_archive.strays++;
	host->push.spawn = *spawn;
	sim_plan(sim_delay(2 * MS, 50 * MS), push_ends, node, LAYER_AGENT)->a =
	    ++host->push.number;
	return (struct child *)&host->push;
}

bool
model_archive_stop(const struct node *node, const struct child *child)
{
	struct archive_host *host = &hosts[node->index];

	if (child != (const struct child *)&host->push)
		return false;
	host->push.number++;
	return true;
}

/* ---- checking the archive ---- */

static bool
is_given_up(struct wal_range name)
{
	const struct archived *archived = &sim.truth->archived;
	uint32_t i;

	for (i = 0; i < archived->count; i++)
		if (archived->ranges[i].lost_us != 0 &&
		    wal_range_has(archived->ranges[i].wal, name))
			return true;
	return false;
}

static bool
is_lacking(struct model_file file, bool holes)
{
	const struct model_file *there = find(stored, model_archive.pushes,
	    file.name);

	if (there != NULL && there->content == file.content)
		return false;
	if (is_given_up(file.name))
		return holes;
	if (archived_knows(&sim.truth->archived, file.name))
		sim_fail("archive",
		    "the cluster counts on a file of timeline %u at %llu that "
		    "is not there",
		    file.name.timeline,
		    (unsigned long long)file.name.from.value);
	return true;
}

uint32_t
model_archive_lacks(bool holes)
{
	const struct pg_disk *disk =
	    &node_of(state_reign(sim.truth)->primary_id)->pgdisk;
	const uint64_t from = sim.truth->archived.from.value;
	uint32_t count = 0, timeline = wal_get(disk->flushed)->timeline;
	uint64_t at;

	if (from == 0)
		return 0;
	for (at = from; at + FRESH_BYTES < wal_lsn(disk->flushed);
	     at += MODEL_SEGMENT)
		count += is_lacking(file_at(disk, at), holes);
	while ((at = pg_begin_of(disk, timeline)) >= from) {
		count += is_lacking(history_of(disk, timeline), holes);
		timeline = wal_get(wal_at(disk->flushed, at))->timeline;
	}
	return count;
}

uint32_t
model_archive_aside(const struct node *node)
{
	return hosts[node->index].aside_count;
}
