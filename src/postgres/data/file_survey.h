/*
 * file_survey.h - goes through PostgreSQL's own files without reading them.
 *
 * These are the files of relations and transactions, and pg_control.  Left out
 * are the WAL, temporary files, and whatever people and the agent may change
 * while the server is stopped, such as the configuration and the slots.
 */
#ifndef FAILOVERD_FILE_SURVEY_H
#define FAILOVERD_FILE_SURVEY_H

#include <sys/stat.h>

#include "core/doubt.h"

/* All times are Unix times in nanoseconds, by the clock of the file system. */
struct file_survey {
	const char *data_dir;
	/* Later changes are not the server's.  INT64_MAX = none is known to be. */
	int64_t written_after_ns, touched_after_ns;
	/* A time after this one comes from a clock that was set back since. */
	int64_t now_ns;
	bool ignores_directories;

	/* The survey adds to these, which begin as 0. */
	uint64_t digest; /* of the files' names, sizes and modification times */
	bool has_written, has_touched, has_untouched;
	uint32_t files, touched_files; /* without the directories */
	int64_t newest_ns;
	char
	    newest[128]; /* the entry that was changed last, if that was late */
};

static inline int64_t
timespec_ns(struct timespec time)
{
	return time.tv_sec * INT64_C(1000000000) + time.tv_nsec;
}

/*
 * Surveys a directory, which is named relative to data_dir and need not exist.
 * Its own modification time counts only if that is after own_ns.  Returns 0, or
 * -1 with errmsg.  [worker]
 */
int file_survey_add(struct file_survey *survey, const char *directory,
    int64_t own_ns, char *errmsg);
/* Takes only the times of a directory itself. */
void file_survey_note(struct file_survey *survey, const char *directory);
/* Returns true if something other than a write has changed the entry last. */
bool file_is_touched(const struct stat *st);

#endif
