/*
 * model_archive.h - simulates WAL files, PostgreSQL's archiver and the archive.
 *
 * The model is off until model_archive_start().  From then on, every server
 * removes old WAL as soon as nothing retains it.
 */
#ifndef FAILOVERD_MODEL_ARCHIVE_H
#define FAILOVERD_MODEL_ARCHIVE_H

#include "model.h"

#define MODEL_SEGMENT 512U

struct model_archive {
	bool on;
	bool away;	    /* every push fails */
	bool archiver_dead; /* PostgreSQL archives nothing */
	uint32_t pushes;    /* pushes that added a new file */
	uint32_t repeats;   /* pushes of a file that was already archived */
	/* pushes of files from an abandoned branch of the WAL */
	uint32_t strays;
};

extern struct model_archive model_archive;

void model_archive_reset(void);
/* Starts the model, and sets archive_command if the cluster has none. */
void model_archive_start(void);

/*
 * Counts the unarchived files that lead to the primary, except for the few that
 * were just finished.  Files declared lost count only if holes is set.  Fails
 * the run if the cluster has recorded a file that is not in the archive.
 */
uint32_t model_archive_lacks(bool holes);
uint32_t model_archive_aside(const struct node *node);

/* ---- for the other models ---- */
void model_archive_files(const struct node *node, const struct files *files);
/*
 * Called when a node's data are replaced: a clone has no older WAL and no slot.
 */
void model_archive_replaced(const struct node *node);
/* Called when a restored copy, whose WAL is not archived, replaces the data. */
void model_archive_restored(const struct node *node);
/* Archives all remaining WAL of a primary that is stopped for a restore. */
void model_archive_drain(const struct node *node);
void model_archive_keep(const struct node *node, struct unarchived_keep *keep);
int model_archive_search(const struct node *node, struct unarchived_work *work);
void model_archive_make_slot(const struct node *node, bool wanted);
/*
 * Advances the slot for unarchived WAL.  Returns false if there is no such
 * slot.
 */
bool model_archive_move_slot(const struct node *node, const char *to);
struct child *model_archive_spawn(struct node *node, const struct spawn *spawn);
/* Stops a push.  Returns false if the child is not a push. */
bool model_archive_stop(const struct node *node, const struct child *child);

#endif
