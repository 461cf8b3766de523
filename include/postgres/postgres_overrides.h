/*
 * postgres_overrides.h - finds the user's settings that failoverd overrides.
 *
 * A setting is overridden if postgresql.conf, an included file or ALTER SYSTEM
 * gives it a different value than failoverd does.  The functions that find and
 * predict overrides read those files.  [worker]
 */
#ifndef FAILOVERD_POSTGRES_OVERRIDES_H
#define FAILOVERD_POSTGRES_OVERRIDES_H

#include <stddef.h>

#define POSTGRES_OVERRIDES_MAX	    48
#define POSTGRES_OVERRIDE_VALUE_MAX 400

struct postgres;

/*
 * One overridden setting.  Each value is ready for display: either quoted, or
 * replaced by a description.
 */
struct postgres_override {
	char name[64];
	char users[POSTGRES_OVERRIDE_VALUE_MAX];
	char ours[POSTGRES_OVERRIDE_VALUE_MAX];
	/* removed from postgresql.auto.conf until detach */
	bool removed;
};

struct postgres_overrides {
	unsigned count;
	struct postgres_override each[POSTGRES_OVERRIDES_MAX];
};

/*
 * Finds the settings that are overridden now.  The cluster's restore_command is
 * passed in because it is not always in owned.conf; it is no override if the
 * user has set the same command.
 */
void postgres_find_overrides(const struct postgres *pg,
    const char *restore_command, struct postgres_overrides *overrides);

/* Predicts the overrides after adoption into a cluster with `members` nodes. */
void postgres_predict_overrides(const struct postgres *pg, bool standby,
    unsigned members, struct postgres_overrides *overrides);

/* Describes an override in one sentence, without a final period. */
#define POSTGRES_OVERRIDE_TEXT_MAX (2 * POSTGRES_OVERRIDE_VALUE_MAX + 200)
void postgres_describe_override(const struct postgres_override *override,
    char text[POSTGRES_OVERRIDE_TEXT_MAX]);

#endif
