/*
 * init.h - what the parts of "failoverctl init" share.
 */
#ifndef FAILOVERCTL_INIT_H
#define FAILOVERCTL_INIT_H

#include "../cli.h"
#include "lib/conf.h"

struct init {
	struct cli *cli;
	struct conf conf;
	char path[CONF_PATH_MAX]; /* of failoverd.conf, absolute */
	bool wrote;		  /* we wrote it */
	bool started;		  /* we started the agent, or the
					 * file we wrote did */
	json_t *repository, *to;  /* --from-repository */
	struct answer answer;
};

/* ---- init_conf.c; a result of -1 leaves the reason in init->answer ---- */
int init_fail(struct init *init, int exit, const char *hint, const char *text);
int init_find_path(struct init *init);
int init_settle_conf(struct init *init);

/* ---- init_text.c ---- */
void init_print_next_steps(const struct init *init);
void init_print_notes(const json_t *result);
void init_print_restored(const json_t *restored);
void init_print_steps_to_backups(const struct init *init,
    const json_t *restored);

#endif
