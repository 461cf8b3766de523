/*
 * failover-upgrade.c - the program that does one node's part of a major upgrade
 * for its agent; see failover-upgrade(8).
 *
 * The program decides nothing about the cluster.  It must never outlive its
 * agent, because the next agent may already be undoing the work.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sysexits.h>

#include "upgrade_run.h"

static const struct {
	int (*run)(struct upgrade_run *run);
	/* The work continues what the marker describes, from these phases. */
	enum upgrade_phase first, last;
} works[UPGRADE_WORK_COUNT] = {
	[UPGRADE_WORK_TRY] = { work_try, UPGRADING_NOT, UPGRADING_NOT },
	[UPGRADE_WORK_REHEARSE] = { work_try, UPGRADING_NOT, UPGRADING_NOT },
	[UPGRADE_WORK_VERIFY] = { work_verify, UPGRADING_NOT,
	    UPGRADING_SWITCHED },
	[UPGRADE_WORK_DISCARD] = { work_discard, UPGRADING_NOT,
	    UPGRADING_SWITCHED },
	[UPGRADE_WORK_PREPARE] = { work_prepare, UPGRADING_NOT, UPGRADING_NOT },
	[UPGRADE_WORK_SETTLE] = { work_settle, UPGRADING_PREPARED,
	    UPGRADING_PREPARED },
	[UPGRADE_WORK_CONVERT] = { work_convert, UPGRADING_PREPARED,
	    UPGRADING_PREPARED },
	[UPGRADE_WORK_FETCH] = { work_fetch, UPGRADING_SETTLED,
	    UPGRADING_SETTLED },
	[UPGRADE_WORK_UNDO] = { work_undo, UPGRADING_PREPARING,
	    UPGRADING_READY },
	[UPGRADE_WORK_SWITCH] = { work_switch, UPGRADING_READY,
	    UPGRADING_PATHS },
	[UPGRADE_WORK_KEEP] = { work_keep, UPGRADING_NOT, UPGRADING_SWITCHED },
	[UPGRADE_WORK_ADAPT] = { work_adapt, UPGRADING_NOT, UPGRADING_NOT },
	[UPGRADE_WORK_CLEAN] = { work_clean, UPGRADING_SWITCHED,
	    UPGRADING_SWITCHED },
	[UPGRADE_WORK_ANALYZE] = { work_analyze, UPGRADING_NOT,
	    UPGRADING_SWITCHED },
};

/* PostgreSQL's programs must print English. */
static void
isolate(void)
{
	child_leave_agent();
	(void)unsetenv("LC_ALL");
	(void)unsetenv("LANGUAGE");
	(void)setenv("LC_MESSAGES", "C", 1);
}

/* New files get the group access that the data directory has, or none. */
static void
follow_group_access(const char *data_dir)
{
	struct stat st;

	(void)umask(stat(data_dir, &st) == 0 && (st.st_mode & S_IRGRP) ? 027 :
									 077);
}

/*
 * A node can leave a version whose programs were removed.  postgres_locate()
 * looks for them last, after ident_file.
 */
static int
locate(struct upgrade_run *run)
{
	const enum upgrade_work work = run->request.work;

	if (postgres_locate(&run->pg, &run->conf, run->errmsg) == 0)
		return 0;
	return run->pg.ident_file[0] != '\0' &&
		(work == UPGRADE_WORK_VERIFY || work == UPGRADE_WORK_ADAPT ||
		    work == UPGRADE_WORK_SWITCH || work == UPGRADE_WORK_UNDO) ?
	    0 :
	    -1;
}

static int
serve(struct upgrade_run *run)
{
	json_auto_t *object = json_loadf(stdin, 0, NULL);
	const int read = upgrade_request_read(object, &run->request, &run->conf,
	    run->errmsg);
	const enum upgrade_work work = run->request.work;

	if (read != 0 ||
	    upgrade_marker_read(run->conf.state_dir, &run->marker,
		run->errmsg) != 0 ||
	    locate(run) != 0)
		return -1;
	if (run->marker.phase < works[work].first ||
	    run->marker.phase > works[work].last)
		return fail(run->errmsg,
		    run->marker.phase == UPGRADING_NOT ?
			"the marker of the upgrade is missing" :
			"an earlier upgrade has not ended on this node yet");
	run->pg.tls = run->request.tls;
	follow_group_access(run->pg.data_dir);
	return works[work].run(run);
}

int
main(int argc, char **argv)
{
	static struct upgrade_run run = { .lock_fd = -1 };
	const bool help = argc == 2 && strcmp(argv[1], "--help") == 0;

	if (argc > 1) {
		fputs(
		    "Usage: failover-upgrade <REQUEST\n"
		    "Started by failoverd; see failover-upgrade(8).\n",
		    help ? stdout : stderr);
		return help ? EXIT_SUCCESS : EX_USAGE;
	}
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	(void)signal(SIGPIPE, SIG_IGN);
	isolate();
	if (serve(&run) == 0)
		return EXIT_SUCCESS;
	for (char *at = run.errmsg; (at = strchr(at, '\n')) != NULL;)
		*at = ' ';
	fprintf(stderr, "%s\n", run.errmsg);
	return EXIT_FAILURE;
}
