/*
 * execute_archive.h - keeps the WAL that the archive and other members need.
 */
#ifndef FAILOVERD_EXECUTE_ARCHIVE_H
#define FAILOVERD_EXECUTE_ARCHIVE_H

#include "execute/work_archive.h"
#include "execute_internal.h"

/* ---- execute_archive.c ---- */
/* Discards the state that applied only to the previous postmaster. */
void archive_forget(struct execute *ex);
/*
 * Decides whether a following standby has to fetch WAL from the archive.
 * Returns true if PostgreSQL is being stopped so that restore_command can be
 * set.
 */
bool archive_turn(struct execute *ex, const struct report *report);
/* Returns true if this standby should have a restore_command. */
bool archive_is_feeding(const struct execute *ex);
/* Leaves restore_command out at the next start. */
void archive_stop_feeding(struct execute *ex);
/* Returns true if archive_command or restore_command has to be rewritten. */
bool archive_is_due(const struct execute *ex);
void archive_fill(struct execute *ex, struct files *files,
    uint32_t upstream_id);
/*
 * Returns true if the primary should now recreate a standby's replication slot.
 * That is the case if the slot has lost WAL that the standby needs, and either
 * the cluster has a restore_command or that standby is to be cloned again.
 * Attempts are at least SLOTS_EVERY_MS apart.
 */
bool archive_slots_due(struct execute *ex);
void archive_fill_report(const struct execute *ex, struct report *report);

/* ---- archiver.c ---- */
/* Must be called in every main loop iteration, whatever the order is. */
void archiver_turn(struct execute *ex);
/* Stops the process that is pushing a WAL file, if there is one. */
void archiver_end(struct execute *ex);

/* ---- archiver_stop.c ---- */
/*
 * Returns true while a primary that is to be stopped waits for its archiver, or
 * if the order has failed because of the archiver.
 */
bool archiver_delays_stop(struct execute *ex);

/* ---- archiver_push.c ---- */
/* Lists the unarchived WAL that must be set aside before a rewind or clone. */
void archiver_fill_keep(const struct execute *ex, struct unarchived_keep *keep);
/* Logs how much unarchived WAL was set aside, and remembers to look for it. */
void archiver_kept(struct execute *ex, const struct unarchived_keep *keep);

/* ---- archiver_slot.c ---- */
/* Advances ARCHIVE_SLOT when that is due.  Returns true if a step started. */
bool archiver_slot_turn(struct execute *ex);
/*
 * Switches WAL on the primary, so that an untested archive_command gets a file
 * to archive.  Returns true if a step started.
 */
bool archiver_trial_turn(struct execute *ex);

/* ---- execute_slots.c ---- */
/* Returns true if a replication slot may have to be created or dropped. */
bool slots_due(const struct execute *ex);
void slots_make(struct execute *ex, bool standby);
/*
 * Formats synchronized_standby_slots for that list: "failoverd_n2,failoverd_n3".
 * Whenever the list makes commits wait, the result makes logical consumers wait.
 */
void slots_of_list(const struct execute *ex, const struct ssn *ssn, char *text,
    size_t size);
/* Returns true if it is time to advance inactive slots or to switch WAL. */
bool slots_advance_due(const struct execute *ex);
void slots_advance(struct execute *ex);

#endif
