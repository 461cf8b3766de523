/*
 * check_judge.h - what the judges of the checks share.  They do no I/O.
 */
#ifndef FAILOVERD_CHECK_JUDGE_H
#define FAILOVERD_CHECK_JUDGE_H

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "checks/check.h"
#include "core/report.h"
#include "core/shorten.h"

#define DAY_S	   INT64_C(86400)
#define RELOAD_TOO " SELECT pg_reload_conf();"

static inline bool
is_set_to(const struct check_facts *f, enum check_setting setting,
    const char *value)
{
	return strcmp(f->setting[setting], value) == 0;
}

static inline long
number_of(const struct check_facts *f, enum check_setting setting)
{
	return strtol(f->setting[setting], NULL, 10);
}

__attribute__((format(printf, 2, 3))) static inline void
pass(struct check_finding *finding, const char *format, ...)
{
	finding->level = CHECK_PASS;
	finding->fix[0] = '\0';
	SHORTEN_ARGUMENTS(finding->text, sizeof(finding->text), format);
}

/* A worse finding replaces a better one; of two alike the first stays. */
__attribute__((format(printf, 4, 5))) static inline void
say(struct check_finding *finding, enum check_level level, const char *fix,
    const char *format, ...)
{
	if (finding->level >= level)
		return;
	finding->level = level;
	snprintf(finding->fix, sizeof(finding->fix), "%s", fix);
	SHORTEN_ARGUMENTS(finding->text, sizeof(finding->text), format);
}

/* Each fills in the findings of one subject.  The first two need the server. */
void check_judge_settings(const struct check_facts *f,
    struct check_finding findings[CHECK_COUNT]);
void check_judge_wal(const struct check_facts *f,
    struct check_finding findings[CHECK_COUNT]);
void check_judge_host(const struct check_facts *f,
    struct check_finding findings[CHECK_COUNT]);

#endif
