/*
 * check.h - the checks of the target, split over files.
 */
#ifndef FAILOVERD_PROVISION_CHECK_H
#define FAILOVERD_PROVISION_CHECK_H

#include "job.h"

/* ---- check.c ---- */

/* The pid of a server that runs in this directory, whoever's; 0 = none. */
int	check_postmaster(const char *data_dir);

/* ---- check_source.c ---- */
/* Has this host what the data of the source need? */
void	check_source(const struct job *job, struct findings *findings);
/* A certificate counts from now on, by the coordinator's clock. */
void	check_clock(const struct job *job, struct findings *findings);

#endif
