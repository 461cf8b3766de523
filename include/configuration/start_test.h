/*
 * start_test.h - tests whether PostgreSQL would start with the programs, settings,
 * keys and rules that the node has now.
 */
#ifndef FAILOVERD_START_TEST_H
#define FAILOVERD_START_TEST_H

#include "lib/fingerprint.h"
#include "postgres/postgres.h"

/* What earlier tests have found.  It is all zero at first. */
struct start_test {
	struct fingerprint_result files;
	uint64_t
	    libraries; /* fingerprint of those that were last loaded well */
};

/*
 * Tests beside the given postmaster.  Returns 0, or -1 with errmsg.  No program
 * runs while the files stay the same.  [worker]
 */
int start_test_run(struct start_test *test, const struct postgres *pg,
    pid_t postmaster, char *errmsg);

#endif
