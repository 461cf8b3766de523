/*
 * work_internal.h - the functions that carry out the larger tasks on a real
 * host.
 *
 * All of them may block.  They return 0, or -1 with errmsg.
 */
#ifndef FAILOVERD_WORK_INTERNAL_H
#define FAILOVERD_WORK_INTERNAL_H

#include "execute/work_archive.h"
#include "execute/work_copy.h"
#include "execute/work_handover.h"
#include "lib/marker.h"

/* ---- work_start.c ---- */
/* Writes the passfile, owned.conf and pg_hba.conf. */
int work_write_files(const struct postgres *pg, const struct files *files,
    char *errmsg);
int work_rewrite(const struct postgres *pg, const struct files *files,
    char *errmsg);
int work_prepare_promotion(const struct postgres *pg,
    struct promotion_work *promotion, char *errmsg);
int work_start(const struct postgres *pg, struct start_work *start,
    char *errmsg);
int work_reload_again(const struct postgres *pg, char *errmsg);
int work_hba(const struct postgres *pg, const struct hba_work *hba,
    char *errmsg);

/* ---- work_archive.c ---- */
int work_find_unarchived(const struct postgres *pg,
    struct unarchived_work *work, char *errmsg);
int work_give_up_wal(const struct postgres *pg, const struct give_up_work *work,
    char *errmsg);

/* ---- work_copy.c ---- */
int work_prepare_clone(const struct postgres *pg, struct clone_work *clone,
    char *errmsg);
int work_finish_copy(const struct postgres *pg, struct finish_work *finish,
    char *errmsg);
int work_end_clone(const struct postgres *pg, const struct end_work *end,
    char *errmsg);

/* ---- work_restored.c ---- */
int work_take_restored(const struct postgres *pg, struct restored_work *work,
    char *errmsg);

/* ---- work_handover.c ---- */
int work_find_postmaster(const struct postgres *pg,
    struct postmaster_work *found, char *errmsg);
int work_take(const struct postgres *pg, struct take_work *take, char *errmsg);
int work_keep_taken(const struct postgres *pg, const struct give_work *keep,
    char *errmsg);
int work_give_back(const struct postgres *pg, const struct give_work *give,
    char *errmsg);

/* ---- work_adopt.c ---- */
/*
 * Checks that the data directory is a standby whose WAL is part of the
 * cluster's timeline history.  Changes nothing.
 */
int work_check_standby(const struct postgres *pg, const struct state *state,
    char *errmsg);
int work_adopt(const struct postgres *pg, const struct adopt_work *adopt,
    char *errmsg);
int work_end_adoption(const struct postgres *pg, const struct end_work *end,
    char *errmsg);

/* ---- work_rewind.c ---- */
int work_prepare_rewind(const struct postgres *pg, struct rewind_work *rewind,
    char *errmsg);
int work_place_stage(const struct postgres *pg, struct stage_work *stage,
    char *errmsg);

#endif
