/*
 * model_archive.h - WAL in files, PostgreSQL's archiver, and the archive.
 *
 * Off until model_archive_start(); from then on every server removes old WAL as
 * soon as nothing holds it.
 */
#ifndef FAILOVERD_MODEL_ARCHIVE_H
#define FAILOVERD_MODEL_ARCHIVE_H

#include "model.h"

#define MODEL_SEGMENT	512U

struct model_archive {
	bool on;
	bool away;		/* every push fails */
	uint32_t pushes;	/* that have brought something new */
	uint32_t repeats;	/* that have not */
	uint32_t strays;	/* of files that the cluster had left */
};

extern struct model_archive model_archive;

void	model_archive_reset(void);
/* The cluster has, or is given, an archive_command. */
void	model_archive_start(void);

/*
 * Files that lead to the primary and are not in the archive, but for the few
 * that were finished just now; without those that were given up, unless
 * holes is set.  Fails the run if the cluster counts on one that is not there.
 */
uint32_t model_archive_lacks(bool holes);
uint32_t model_archive_aside(const struct node *node);

/* ---- for the other models ---- */
void	model_archive_files(const struct node *node, const struct files *files);
/* Its data directory is another now: a copy has no older WAL, and no slot. */
void	model_archive_replaced(const struct node *node);
/* ... a restored one, which has not archived the WAL of its timeline. */
void	model_archive_restored(const struct node *node);
/* A primary that is stopped for that archives what it has. */
void	model_archive_drain(const struct node *node);
void	model_archive_keep(const struct node *node,
	    struct unarchived_keep *keep);
int	model_archive_search(const struct node *node,
	    struct unarchived_work *work);
void	model_archive_make_slot(const struct node *node, bool wanted);
/* False: there is none. */
bool	model_archive_move_slot(const struct node *node, const char *to);
struct child *model_archive_spawn(struct node *node, const struct spawn *spawn);
/* False: that child is no push. */
bool	model_archive_stop(const struct node *node, const struct child *child);

#endif
