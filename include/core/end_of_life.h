/*
 * end_of_life.h - when a major version of PostgreSQL gets its last release.
 */
#ifndef FAILOVERD_END_OF_LIFE_H
#define FAILOVERD_END_OF_LIFE_H

#include <stdint.h>

/*
 * Returns the Unix time at which the day of the version's last release begins.
 * By PostgreSQL's versioning policy, that day is the second Thursday in November,
 * five years after the version's first release.
 */
int64_t end_of_life_s(uint32_t major);
/* Returns true if the end of life is within six months, or has passed. */
bool end_of_life_is_near(uint32_t major, int64_t now_s);

#endif
