/*
 * checksums.h - gives data checksums to the files of a stopped server.
 *
 * This is the work of pg_checksums, which cannot be used: it refuses a base backup
 * and a server that has crashed, and it overwrites pages that it does not understand.
 */
#ifndef FAILOVERD_CHECKSUMS_H
#define FAILOVERD_CHECKSUMS_H

#include <stdatomic.h>
#include <stdint.h>

/* Another thread may use this while the files are converted. */
struct checksum_progress {
	atomic_bool must_stop;
	_Atomic uint64_t done_bytes, total_bytes;
};

/*
 * Returns 0 once the data directory has checksums, or -1 with errmsg.  pg_control
 * changes last, so after a failure, a stop or a power cut, the server runs as before.
 * [worker]
 */
int checksums_add(const char *data_dir, struct checksum_progress *progress,
    char *errmsg);

#endif
