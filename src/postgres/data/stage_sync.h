/*
 * stage_sync.h - flushes the files that a stage's journal names.
 */
#ifndef FAILOVERD_STAGE_SYNC_H
#define FAILOVERD_STAGE_SYNC_H

/*
 * Flushes the journal, the files that it names below data_dir/tree, and their
 * directories up to data_dir.  tree is "" for the data directory itself.
 * Returns 0, or -1 with errmsg.
 */
int stage_sync(const char *data_dir, const char *tree, const char *journal,
    char *errmsg);

#endif
