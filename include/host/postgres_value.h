/*
 * postgres_value.h - reads the value of a setting as PostgreSQL does.
 *
 * A unit is the setting's own, as pg_settings shows it: "ms", "8kB" or "".
 */
#ifndef FAILOVERD_POSTGRES_VALUE_H
#define FAILOVERD_POSTGRES_VALUE_H

#include <stddef.h>
#include <stdint.h>

#define POSTGRES_NO_INTEGER INT64_MIN

/* Returns 1 for on, 0 for off, or -1 if the value is no Boolean. */
int postgres_boolean(const char *value);
/* These two return the value in that unit, or POSTGRES_NO_INTEGER and NAN. */
int64_t postgres_integer(const char *value, const char *unit);
double postgres_real(const char *value, const char *unit);
/* Returns true for the same text, the same Boolean or the same integer. */
bool postgres_same_value(const char *a, const char *b, const char *unit);
/*
 * PostgreSQL rejects "64mb", although it can only mean 64MB.  Returns exact with
 * the unit corrected, or else value.
 */
const char *postgres_exact_unit(const char *value, char *exact, size_t size);
/*
 * Takes the next item, without its quotes, from a list such as 'a, "b,c"'.
 * Returns false at the end.
 */
bool postgres_next_item(const char **list, char *item, size_t size);

#endif
