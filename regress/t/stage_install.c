/*
 * stage_install.c - installs a complete stage, as the agent does after a rewind.
 *
 * usage: stage_install DATA_DIR [STEPS]
 * With STEPS, the program is killed after so many steps of the journal.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#include "postgres/stage.h"

static bool
count_step(void *arg)
{
	long *steps_left = arg;

	if ((*steps_left)-- == 0)
		(void)raise(SIGKILL);
	return true;
}

int
main(int argc, char **argv)
{
	long steps_left = argc > 2 ? strtol(argv[2], NULL, 10) : -1;
	char errmsg[ERRMSG_MAX] = "usage: stage_install DATA_DIR [STEPS]";

	if (argc > 1 &&
	    stage_put_in_place(argv[1], count_step, &steps_left, errmsg) == 0)
		return 0;
	fprintf(stderr, "stage_install: %s\n", errmsg);
	return 1;
}
