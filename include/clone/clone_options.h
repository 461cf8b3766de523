/*
 * clone_options.h - how a copy is to be made, as the operator asked for it.
 */
#ifndef FAILOVERD_CLONE_OPTIONS_H
#define FAILOVERD_CLONE_OPTIONS_H

#include <stdbool.h>
#include <stdint.h>

#include "clone/clone_job.h"
#include "core/limits.h"
#include "core/state.h"
#include "postgres/postgres.h"

/* The value of --source that means the cluster's first repository. */
#define SOURCE_BACKUP	"backup"

/* Whether the operator has asked for a clone from the repository. */
enum backup_choice { BACKUP_BY_SETTING, BACKUP_ASKED, BACKUP_DECLINED };

struct clone_options {
	struct postgres_copy copy;	/* without host, port and slot */
	char source[NAME_MAX_LEN + 1];	/* "" = the primary */
	uint16_t tunnel_port;		/* of 127.0.0.1; 0 = no tunnel */
	enum backup_choice backup;	/* source is used if that fails */
	bool replace;			/* old data may be set aside */
	bool adopt;			/* they are a standby's, and stay */
	bool verify;			/* every byte against the manifest */
};

/* From the arguments of a job.  What is missing or wrong is the default. */
void	clone_options_read(const char *args, struct clone_options *options);

/*
 * Makes the row in which "reclone --source" tells a member its choice.  The row
 * counts only for the reclone that gives the member that incarnation.
 */
void	clone_choice_row(const struct member *member, uint32_t incarnation,
	    enum backup_choice choice, struct section_row *row);
enum backup_choice clone_choice_find(const struct state *state,
	    const struct member *member, uint32_t incarnation);
/*
 * Returns true if the member is to try the repository before a live node.
 * may_be_last says that its old data may be all that survives the primary.
 */
bool	clone_tries_repository(const struct state *state,
	    const struct member *self, enum backup_choice choice,
	    bool may_be_last);

/* 0, or -1 with errmsg: one of them cannot be. */
int	clone_options_check(const struct clone_copy *copy, char *errmsg);

#endif
