/*
 * logical_internal.h - what the files behind logical_slots.h share.
 */
#ifndef FAILOVERD_LOGICAL_INTERNAL_H
#define FAILOVERD_LOGICAL_INTERNAL_H

#include "lib/marker.h"
#include "postgres/logical_slots.h"
#include "postgres/wal_decode.h"

#define LOGICAL_QUERY_MS 3000
#define SLOT_PATH(pg, slot)                                                    \
	PATH_FORMAT("%s/pg_replslot/%s", (pg)->data_dir, slot)
#define SLOT_DIRECTORIES "pg_replslot/!(*.*)"

/* These are offsets in a slot's file "state", which slot.c declares privately. */
#define STATE_AT_CHECKSUM 4
#define STATE_AT_CHECKED  8 /* The checksum covers the rest from here. */
#define STATE_AT_DATABASE 80
#define STATE_AT_RESTART  96
#define STATE_AT_SYNCED                                                        \
	(16 + PG_OFFSET(ReplicationSlotPersistentData, synced, 177))

#define EACH_SLOT(slot, list)                                                  \
	for (struct logical_slot * (slot) = (list)->each;                      \
	     (slot) != NULL && (slot) < (list)->each + (list)->count;          \
	     (slot)++)

/* ---- logical_list.c ---- */

PGconn *logical_connect(const struct postgres *pg, const char *conninfo,
    char *errmsg);
/* Lists a server's slots.  An invalidated slot has no identity. */
int logical_list(PGconn *conn, struct logical_list *list, char *errmsg);
struct logical_slot *logical_find(const struct logical_list *list,
    const char *name);
/* Ends any session that uses the slot, and drops it, but only on a standby. */
int logical_drop(PGconn *conn, const char *slot, char *errmsg);
/* Saves the names of the primary's slots, or reads them into an empty list. */
void logical_save_names(const struct postgres *pg,
    const struct logical_list *list);
void logical_load_names(const struct postgres *pg, struct logical_list *list);

/* ---- logical_failover.c ---- */

/* Gives one of a primary's slots failover = true, and writes round->event. */
void logical_set_failover(struct logical_round *round,
    const struct logical_list *slots);

/* ---- logical_marks.c ---- */

/* Writes the mark in a slot's directory, or only renews its time. */
int logical_write_mark(const char *directory, enum slot_mark_kind kind,
    uint64_t epoch, char *errmsg);
/* Drops the slot in that directory of a stopped server. */
int logical_remove(const char *directory, char *errmsg);
/* Returns true if a promotion would keep the slot.  copy may be NULL. */
bool logical_is_kept(const struct postgres *pg, const struct logical_slot *copy,
    struct slot_wal_end end);
/* Returns true if pg_wal has every segment of that range. */
bool logical_has_wal(const struct postgres *pg, lsn_t from, lsn_t to);
/* Saves names for the report, in MARKER_SLOTS_LOST or MARKER_SLOTS_AHEAD. */
void logical_save_harm(const struct postgres *pg, const char *marker,
    uint64_t epoch, const char *names);
/* Returns the Unix time at which they were saved, in ms, or 0. */
int64_t logical_load_harm(const struct postgres *pg, const char *marker,
    struct slot_harm *harm);

#endif
