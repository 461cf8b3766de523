/*
 * disks.h - how much room this node has left, looked at every few seconds.
 */
#ifndef FAILOVERD_DISKS_H
#define FAILOVERD_DISKS_H

#include <stdatomic.h>

#include "core/report.h"
#include "lib/background.h"
#include "lib/conf.h"
#include "postgres/data_files.h"

struct local;
struct postgres;

struct disks_place {
	char path[CONF_PATH_MAX];	/* "" = there is none */
	struct space space;		/* without rate and level */
};

/* What one look asks for and finds. */
struct disks_look {
	atomic_uint at;			/* enum space_kind: being looked at */
	struct disks_place places[SPACE_COUNT];
	uint64_t segment_bytes;		/* of WAL; 0 = not known */
	lsn_t wal_from;			/* its first byte that is there; 0 */
	uint64_t own_hba_stamp;		/* of the one that failoverd writes */
	uint64_t hba_stamp;		/* of the user's pg_hba.conf: another
					 * when it has changed, 0 = not known */
};

/* Looks at the data directory too if has_data.  [worker] */
void	disks_measure(const struct postgres *pg, bool has_data,
	    const char *state_dir, struct disks_look *look);

struct disks {
	struct local *local;
	const struct postgres *pg;
	struct background looks;
	struct background stamps;	/* see file_record.h */
	monotime_t asked;
	struct space space[SPACE_COUNT];
	struct space_meter meters[SPACE_COUNT];
	uint64_t wal_needed, hba_stamp, own_hba_stamp;
	lsn_t wal_from;
	struct data_files files;
};

/* Both must outlive it. */
void	disks_init(struct disks *disks, struct local *local,
	    const struct postgres *pg);
/* Every turn: begins a look when one is due. */
void	disks_turn(struct disks *disks);
void	disks_fill_report(const struct disks *disks, struct report *report);

#endif
