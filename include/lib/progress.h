/*
 * progress.h - how far something long is, in words.
 */
#ifndef FAILOVERD_PROGRESS_H
#define FAILOVERD_PROGRESS_H

#include <stddef.h>
#include <stdint.h>

#define PROGRESS_TEXT_MAX	256

/* As pg_basebackup says it: from then on it needs its source no more. */
#define PROGRESS_SYNCING	"syncing data to disk"

/*
 * "412 MB of 1.9 GB, 22 %, 95 MB/s, 16 s left": bytes done of a total (0 =
 * not known) in elapsed_ms milliseconds.  The total may be an estimate: never
 * more than 100 % are shown, and no time left that does not follow.
 * Returns text.
 */
const char *progress_format(uint64_t done_bytes, uint64_t total_bytes,
	    int64_t elapsed_ms, char text[PROGRESS_TEXT_MAX]);

/* Returns -1 if the progress so far is too little for an estimate. */
int64_t	progress_seconds_left(uint64_t done_bytes, uint64_t total_bytes,
	    int64_t elapsed_ms);

/* 0 to 100, -1 while the total is not known. */
int	progress_percent(uint64_t done_bytes, uint64_t total_bytes);

#endif
