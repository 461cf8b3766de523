/*
 * work_archive.c - finds or abandons WAL files that are not archived yet.
 */
#include "execute/work_archive.h"

#include "work_internal.h"

int
work_find_unarchived(const struct postgres *pg, struct unarchived_work *work,
    char *errmsg)
{
	work->search.has_aside = postgres_tidy_unarchived(pg, &work->lacking,
	    work->crowded);
	return work->search.wanted.count == 0 ?
	    0 :
	    postgres_find_unarchived(pg, &work->search, errmsg);
}

int
work_give_up_wal(const struct postgres *pg, const struct give_up_work *work,
    char *errmsg)
{
	return postgres_give_up_archiving(pg, work->end, work->segment_bytes,
	    errmsg);
}
