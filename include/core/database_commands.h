/*
 * database_commands.h - whether a command that replaces the database is accepted,
 * and which command leads on if such a change has left no primary.  Pure.
 *
 * Each function with a verdict returns true and the entry to propose, or false
 * and a refusal.
 */
#ifndef FAILOVERD_DATABASE_COMMANDS_H
#define FAILOVERD_DATABASE_COMMANDS_H

#include "core/decide.h"

#define DATABASE_TEXT_MAX 512
/* Before version 15, pg_upgrade gives the files of tables new names. */
#define UPGRADE_TARGET_MIN 15

struct database_verdict {
	struct command command;
	const struct member *member; /* whose data is promoted or overwritten */
	char text[DATABASE_TEXT_MAX], hint[TEXT_MAX_LEN + 1];
};

/* ---- judge_upgrade.c ---- */
/* Returns true if a member may only seem unfit because an agent has restarted. */
bool upgrade_is_early(const struct decide_input *in);
/* Checks only the version, which is all that a rehearsal needs. */
bool upgrade_judge_target(const struct state *state, int64_t major,
    struct database_verdict *verdict);
/*
 * Gives UPGRADE_PLAN, which the entry of upgrade_make_job() must follow.  keep
 * is a member's name, "none", or "" for the default.  No commit is lost.
 */
bool upgrade_judge_start(const struct decide_input *in,
    const struct upgrade_plan *plan, const char *keep,
    struct database_verdict *verdict);
void upgrade_make_job(const struct decide_input *in, int64_t at_us,
    struct database_verdict *verdict);
bool upgrade_judge_cancel(const struct decide_input *in,
    struct database_verdict *verdict);
/* The kept member's data is lost. */
bool upgrade_judge_finish(const struct decide_input *in,
    struct database_verdict *verdict);
/* Returns true if enough other standbys remain to acknowledge commits. */
bool upgrade_can_spare(const struct state *state, const struct member *member);
bool upgrade_has_backup(const struct state *state);

/* ---- decide_rollback.c ---- */
/* Every commit that verdict->member lacks is lost. */
bool upgrade_judge_rollback(const struct decide_input *in,
    struct database_verdict *verdict);

/* ---- decide_restore.c ---- */
/* Every commit that the copy lacks is lost, but is archived first by default. */
bool restore_judge_accept(const struct decide_input *in, bool accept_data_loss,
    struct database_verdict *verdict);

/* ---- database_advice.c ---- */
enum database_remedy {
	ADVICE_NONE,
	ADVICE_FINISH,
	ADVICE_REMOVE,
	/* With the next two, there is no primary until somebody acts. */
	ADVICE_ROLL_BACK,
	ADVICE_PROMOTE
};

struct database_advice {
	enum database_remedy remedy;
	bool no_rollback; /* the member that stayed behind is of no use */
	const struct member *member;
	char text[DATABASE_TEXT_MAX];
	/* A refusal of this command names the one that has to come first. */
	char command[TEXT_MAX_LEN + 1];
};

/* Returns false if there is nothing to say. */
bool database_advise(const struct decide_input *in,
    struct database_advice *advice);

#endif
