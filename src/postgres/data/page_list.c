/*
 * page_list.c - writes and compares lists of page LSNs.
 *
 * The numbers have the host's byte order, as the pages themselves have.
 */
#include "postgres/page_list.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "core/shorten.h"

#define FORMAT "lsns 2"

struct page_run {
	struct page_place first;
	uint32_t count; /* of the summaries that follow */
};

bool
page_list_is_complete(const struct page_list_head *head)
{
	return memcmp(head->format, FORMAT, sizeof(FORMAT)) == 0 &&
	    head->ended_us != 0;
}

/* Returns the offset behind the bytes.  A failure must not keep a disk full. */
static int64_t
write_at(const char *data_dir, int64_t offset, const void *bytes, size_t len,
    char *errmsg)
{
	const char *path = PATH_JOIN(data_dir, PAGE_LIST_FILE);
	const int fd = open(path,
	    O_WRONLY | O_NOFOLLOW | O_CLOEXEC |
		(offset == 0 ? O_CREAT | O_TRUNC : 0),
	    file_mode_in(data_dir));

	if (fd != -1 && lseek(fd, offset, SEEK_SET) == offset &&
	    (len > 0 ? file_write_all(fd, bytes, len) == 0 :
		       ftruncate(fd, offset) == 0 && fdatasync(fd) == 0)) {
		(void)close(fd);
		return offset + (int64_t)len;
	}
	file_fail(errmsg, "write file", path);
	file_close(fd);
	(void)unlink(path);
	return -1;
}

int64_t
page_list_begin(const char *data_dir, lsn_t redo, int64_t now_us, char *errmsg)
{
	const struct page_list_head head = { FORMAT, redo, now_us, 0 };

	return write_at(data_dir, 0, &head, sizeof(head), errmsg);
}

int64_t
page_list_add(const char *data_dir, int64_t length,
    const struct page_place *first, const struct page_summary *pages,
    uint32_t count, char *errmsg)
{
	struct page_run run = { .first.block = first->block, .count = count };

	shorten_copy(run.first.file, sizeof(run.first.file), first->file);
	length = write_at(data_dir, length, &run, sizeof(run), errmsg);
	return length < 0 ?
	    -1 :
	    write_at(data_dir, length, pages, count * sizeof(*pages), errmsg);
}

int64_t
page_list_sync(const char *data_dir, int64_t length, int64_t ended_us,
    char *errmsg)
{
	return write_at(data_dir, length, NULL, 0, errmsg) < 0 ||
		write_at(data_dir, offsetof(struct page_list_head, ended_us),
		    &ended_us, sizeof(ended_us), errmsg) < 0 ?
	    -1 :
	    length;
}

int64_t
page_list_read_head(const char *data_dir, struct page_list_head *head)
{
	const int fd = open(PATH_JOIN(data_dir, PAGE_LIST_FILE),
	    O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	int64_t length = -1;

	if (fd != -1 && read(fd, head, sizeof(*head)) == sizeof(*head))
		length = lseek(fd, 0, SEEK_END);
	else
		*head = (struct page_list_head){ 0 };
	file_close(fd);
	return length;
}

/* A name from another host must not lead out of the data directory. */
static bool
begin_run(struct page_cursor *cursor)
{
	struct page_run run;
	const size_t got = fread(&run, 1, sizeof(run), cursor->stream);

	cursor->has_ended = got == 0 && !ferror(cursor->stream);
	if (got != sizeof(run) || run.count == 0 ||
	    memchr(run.first.file, '\0', sizeof(run.first.file)) == NULL ||
	    strstr(run.first.file, "..") != NULL)
		return false;
	cursor->place = run.first;
	cursor->left = run.count;
	return true;
}

static bool
advance(struct page_cursor *cursor)
{
	struct page_summary page;

	cursor->place.block++;
	if ((cursor->left > 0 || begin_run(cursor)) &&
	    fread_unlocked(&page, sizeof(page), 1, cursor->stream) == 1) {
		cursor->lsn = page.lsn;
		cursor->digest = page.digest;
		cursor->left--;
		return true;
	}
	cursor->has_failed = !cursor->has_ended;
	cursor->has_ended = true;
	return false;
}

static int
compare_places(const struct page_place *a, const struct page_place *b)
{
	const int order = strcmp(a->file, b->file);

	return order != 0 ? order :
			    (a->block > b->block) - (a->block < b->block);
}

bool
page_list_find_newer(struct page_cursor *own, struct page_cursor *other,
    lsn_t redo)
{
	while (!own->has_failed && advance(other)) {
		int order = 1;

		if (other->lsn.value == 0 || other->lsn.value > redo.value)
			continue;
		while (!own->has_ended &&
		    (order = compare_places(&own->place, &other->place)) < 0)
			(void)advance(own);
		if (order != 0 || own->lsn.value < other->lsn.value ||
		    (own->lsn.value == other->lsn.value &&
			own->digest != other->digest))
			return !own->has_failed;
	}
	return false;
}
