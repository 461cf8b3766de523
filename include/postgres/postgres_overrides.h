/*
 * postgres_overrides.h - the user's settings that failoverd overrides.
 *
 * A setting counts if postgresql.conf, a file that it includes, or ALTER SYSTEM
 * gives it another value than failoverd does.  Both functions read those files.
 * [worker]
 */
#ifndef FAILOVERD_POSTGRES_OVERRIDES_H
#define FAILOVERD_POSTGRES_OVERRIDES_H

#include <stdbool.h>
#include <stddef.h>

#define POSTGRES_OVERRIDES_MAX		48
#define POSTGRES_OVERRIDE_VALUE_MAX	400

struct postgres;

/* The values are quoted and fit to be shown, or are words in place of a value. */
struct postgres_override {
	char name[64];
	char users[POSTGRES_OVERRIDE_VALUE_MAX];
	char ours[POSTGRES_OVERRIDE_VALUE_MAX];
	bool removed;		/* from postgresql.auto.conf, until detach */
};

struct postgres_overrides {
	unsigned count;
	struct postgres_override each[POSTGRES_OVERRIDES_MAX];
};

/*
 * Finds what is overridden now.  restore_command is the cluster's: it is not in
 * owned.conf at all times, but overrides nothing if the user has set the same.
 */
void	postgres_find_overrides(const struct postgres *pg,
	    const char *restore_command, struct postgres_overrides *overrides);

/* Finds what an adoption into a cluster of that many nodes would override. */
void	postgres_predict_overrides(const struct postgres *pg, bool standby,
	    unsigned members, struct postgres_overrides *overrides);

/* A sentence with the name and both values, without a full stop. */
#define POSTGRES_OVERRIDE_TEXT_MAX	(2 * POSTGRES_OVERRIDE_VALUE_MAX + 200)
void	postgres_describe_override(const struct postgres_override *override,
	    char text[POSTGRES_OVERRIDE_TEXT_MAX]);

#endif
