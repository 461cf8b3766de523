/*
 * corrupt_nodes_test.c - every node with corrupt pages is recognized, even if the
 * sentence that names them has been shortened.
 */
#include "backup/backups.h"
#include "cluster_agent.h"
#include "core/backup_outcome.h"
#include "core/texts.h"
#include "pgbackrest/messages.h"
#include "wrap.h"

#define NODES 8

static struct repository *const repository = &w.state.repositories[0];

WRAP(void, raftio_propose, struct raftio *raftio, const struct command *command,
    raftio_done_fn *done, void *arg)
{
	apply(command);
}

static void
start(void)
{
	cluster_start(NODES);
	w.state.level = LEVEL_NEWEST;
	for (uint32_t id = 1; id <= NODES; id++)
		shorten_format(member_of(id)->name, NAME_MAX_LEN + 1,
		    "orders-production-frankfurt-db%u", id);
	say_all();
	shorten_copy(repository->spec.place, PLACE_MAX_LEN, "/mnt/backups");
	w.state.archived.trial = TRIAL_NOT_YET + 1;
	agent_start();
}

/* Ends a verification.  Bit N of corrupt stands for the member with the ID N. */
static void
verify(unsigned corrupt, bool sends_nodes)
{
	char text[ERRMSG_MAX] = OUTCOME_CORRUPT;
	json_t *nodes = json_object(), *report;

	for (uint32_t id = 1; id <= NODES; id++) {
		if ((corrupt >> id & 1) == 0)
			continue;
		text_append(text, sizeof(text), "%s%s",
		    json_object_size(nodes) > 0 ? ", " : "",
		    member_of(id)->name);
		json_object_set_new(nodes, member_of(id)->name, json_true());
	}
	text_append(text, sizeof(text),
	    ": base/5/16384; taking a backup from another node");
	repository->run = (struct backup_job_run){ .id = ++w.state.last_run_id,
		.backup_job = BACKUP_JOB_VERIFY };
	report = backup_report_json(&(struct backup_report){
	    .job_change = BACKUP_JOB_BROKEN,
	    .run = { true, repository->run.id },
	    .job_kind = { true, BACKUP_JOB_VERIFY },
	    .corrupt_nodes = sends_nodes ? nodes : NULL,
	    .text = text });
	/* The node repeats its report, also after that has had its effect. */
	for (int i = 0; i < 3; i++) {
		agent_follow();
		backups_propose_report(&agent.local, report);
	}
	json_decref(report);
	json_decref(nodes);
}

static unsigned
recognized(void)
{
	unsigned found = 0;

	for (uint32_t id = 1; id <= NODES; id++)
		if (outcome_finds_corrupt(&w.state, repository->walk.text,
			member_of(id)->name))
			found |= 1U << id;
	return found;
}

/* Returns the node that the coordinator would back up, or 0. */
static uint32_t
next_source(void)
{
	for (int i = 0; i < 20 && wanted() != CMD_NONE; i++) {
		if (w.decision.command.type == CMD_BACKUP_JOB)
			return w.decision.command.u.backup_job.run.source_id;
		apply(&w.decision.command);
		if (w.decision.command.type == CMD_SYNC_BEGIN)
			sync_done();
		say_all();
	}
	return 0;
}

int
main(void)
{
	const unsigned all = (1U << (NODES + 1)) - 2, seven = all & ~2U;
	char file[256] = "";

	start();
	verify(1U << 2 | 1U << 3, true);
	is_int(recognized(), 1U << 2 | 1U << 3,
	    "two nodes fit into the sentence");

	verify(seven, true);
	ok(strstr(repository->walk.text, "...") != NULL, "seven do not fit");
	is_int(recognized(), seven, "... but all are recognized");
	ok(outcome_corrupt_file(repository->walk.text, file),
	    "the file is known");
	is_text(file, "base/5/16384", "... by its whole name");
	is_int(next_source(), 1, "the next backup comes from the sound node");

	verify(seven & ~(1U << 4), true);
	is_int(recognized(), seven & ~(1U << 4),
	    "a repaired node is forgotten, although the sentence is the same");
	verify(1U << 5, false);
	is_int(recognized(), 1U << 5, "without a list, the sentence counts");
	return done_testing();
}
