/*
 * job_kinds_test.c - every kind of job keeps the encoding of released agents.
 */
#include "cluster.h"

static void
test_encoding(uint8_t kind, const char *args)
{
	static uint8_t bytes[2][ENTRY_DATA_MAX];
	struct command own = command_of(CMD_JOB_START), released = own;
	struct buf ours, theirs;
	struct reader reader;

	own.u.job.kind = kind;
	released.u.job.kind = JOB_SWITCHOVER;
	snprintf(released.u.job.args, sizeof(released.u.job.args), "%s", args);
	buf_init(&ours, bytes[0], sizeof(bytes[0]));
	buf_init(&theirs, bytes[1], sizeof(bytes[1]));
	command_encode(&own, &ours);
	command_encode(&released, &theirs);
	ok(ours.len == theirs.len &&
		memcmp(ours.data, theirs.data, ours.len) == 0,
	    "kind %u is written as a switchover with \"%s\"", kind, args);
	reader_init(&reader, theirs.data, theirs.len);
	ok(command_decode(&released, &reader) == 0 &&
		released.u.job.kind == kind && released.u.job.args[0] == '\0',
	    "and is read back as that kind");
}

int
main(void)
{
	struct command force;

	cluster_start(3);
	test_encoding(JOB_SWITCHOVER, "");
	test_encoding(JOB_RESTORE, "restore");
	test_encoding(JOB_UPGRADE, "upgrade");
	test_encoding(JOB_ROLLBACK, "rollback");

	start_job(JOB_UPGRADE, JOB_STEP_PREPARE, 1, false);
	force = command_of(CMD_GENERATION);
	force.u.generation.generation = w.state.generation + 1;
	force.u.generation.survivor_id = 1;
	ok(apply(&force) && state_replacing_job(&w.state) == NULL,
	    "force-quorum ends an upgrade");
	is_text(job_kind_name(&w.state.jobs[w.state.job_count - 1]), "upgrade",
	    "which is still listed as one");
	return done_testing();
}
