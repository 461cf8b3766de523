/*
 * stage.c - stages changes to a data directory and applies them crash-safely.
 *
 * The journal has one line per step: a letter, two numbers and a path.  Any
 * step can safely be repeated after any other.  The data directory must never
 * be changed before the journal and the staged files are flushed to disk.
 */
#include "postgres/stage.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/allocate.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "stage_sync.h"

#define JOURNAL	   STAGE_NAME "/journal"
#define UNFINISHED JOURNAL ".new"
#define LAST_LINE  "end\n"
#define BLOCK	   ((size_t)1024 * 1024)

void
stage_path(const char *data_dir, const char *relative,
    char path[PATH_BUFFER_SIZE])
{
	path_format(path, "%s/" STAGE_NAME "/" STAGE_TREE "%s%s", data_dir,
	    relative[0] != '\0' ? "/" : "", relative);
}

/* ---- writing ---- */

int
stage_begin(struct stage_journal *journal, const char *data_dir, char *errmsg)
{
	const char *path = PATH_JOIN(data_dir, STAGE_NAME);
	char tree[PATH_BUFFER_SIZE];
	struct stat st;

	memset(journal, 0, sizeof(*journal));
	snprintf(journal->data_dir, sizeof(journal->data_dir), "%s", data_dir);
	if (stage_forget(data_dir, errmsg) != 0)
		return -1;
	stage_path(data_dir, "", tree);
	/*
	 * Give the tree the data directory's permissions, because programs that
	 * write into the tree derive their file modes from them.
	 */
	if (stat(data_dir, &st) != 0 || mkdir(path, 0700) != 0 ||
	    mkdir(tree, 0700) != 0 || chmod(tree, st.st_mode & 0777) != 0)
		return file_fail(errmsg, "create directory", path);
	path = PATH_JOIN(data_dir, UNFINISHED);
	journal->out = fopen(path, "we");
	return journal->out != NULL ? 0 :
				      file_fail(errmsg, "create file", path);
}

static void
write_range(struct stage_journal *journal)
{
	if (journal->len != 0)
		fprintf(journal->out, "p %llu %llu %s\n",
		    (unsigned long long)journal->at,
		    (unsigned long long)journal->len, journal->path);
	journal->len = 0;
}

static void
write_step(struct stage_journal *journal, char step, const char *path)
{
	write_range(journal);
	fprintf(journal->out, "%c 0 0 %s\n", step, path);
}

void
stage_remove(struct stage_journal *journal, const char *path)
{
	write_step(journal, 'r', path);
}

void
stage_directory(struct stage_journal *journal, const char *path)
{
	write_step(journal, 'd', path);
}

void
stage_file(struct stage_journal *journal, const char *path)
{
	write_step(journal, 'f', path);
}

void
stage_range(struct stage_journal *journal, const char *path, uint64_t at,
    uint64_t len)
{
	if (journal->len != 0 && journal->at + journal->len == at &&
	    strcmp(journal->path, path) == 0) {
		journal->len += len;
		return;
	}
	write_range(journal);
	snprintf(journal->path, sizeof(journal->path), "%s", path);
	journal->at = at;
	journal->len = len;
}

void
stage_length(struct stage_journal *journal, const char *path, uint64_t len)
{
	write_range(journal);
	fprintf(journal->out, "s %llu 0 %s\n", (unsigned long long)len, path);
}

void
stage_close(struct stage_journal *journal)
{
	if (journal->out != NULL)
		fclose(journal->out);
	journal->out = NULL;
}

int
stage_end(struct stage_journal *journal, char *errmsg)
{
	const char *path = PATH_JOIN(journal->data_dir, UNFINISHED);
	bool failed;

	write_range(journal);
	fputs(LAST_LINE, journal->out);
	failed = ferror(journal->out) != 0;
	failed = fclose(journal->out) != 0 || failed;
	journal->out = NULL;
	if (failed)
		return file_fail(errmsg, "write file", path);
	if (stage_sync(journal->data_dir, STAGE_NAME "/" STAGE_TREE, path,
		errmsg) != 0 ||
	    file_rename(path, PATH_JOIN(journal->data_dir, JOURNAL), errmsg) !=
		0)
		return -1;
	return 0;
}

/* ---- applying the journal ---- */

struct stage_apply {
	const char *data_dir;
	bool (*go_on)(void *arg);
	void *arg;
	/*
	 * The open file that byte ranges are copied to, and its staged version.
	 */
	char path[PATH_BUFFER_SIZE];
	int from, to;
	char *block;
};

static int
close_files(struct stage_apply *apply, char *errmsg)
{
	int rc = 0;

	file_close(apply->from);
	if (apply->to >= 0 && close(apply->to) != 0)
		rc = file_fail(errmsg, "write file", apply->path);
	apply->from = apply->to = -1;
	apply->path[0] = '\0';
	return rc;
}

static int
open_files(struct stage_apply *apply, const char *relative, int flags,
    char *errmsg)
{
	char from[PATH_BUFFER_SIZE], to[PATH_BUFFER_SIZE];
	struct stat st;

	if (apply->to >= 0 && strcmp(apply->path, relative) == 0)
		return 0;
	if (close_files(apply, errmsg) != 0)
		return -1;
	stage_path(apply->data_dir, relative, from);
	path_format(to, "%s/%s", apply->data_dir, relative);
	apply->from = open(from, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	if (apply->from < 0 || fstat(apply->from, &st) != 0)
		return file_fail(errmsg, "open file", from);
	apply->to = open(to, O_WRONLY | O_NOFOLLOW | O_CLOEXEC | flags,
	    st.st_mode & 0777);
	if (apply->to < 0)
		return file_fail(errmsg, "open file", to);
	snprintf(apply->path, sizeof(apply->path), "%s", relative);
	return 0;
}

/* Copies a byte range; a len of UINT64_MAX means up to the end of the file. */
static int
copy_range(struct stage_apply *apply, uint64_t at, uint64_t len, char *errmsg)
{
	ssize_t n, put;

	while (len > 0) {
		n = pread(apply->from, apply->block,
		    len < BLOCK ? (size_t)len : BLOCK, (off_t)at);
		if (n < 0)
			return file_fail(errmsg, "read file", apply->path);
		if (n == 0)
			break;
		put = pwrite(apply->to, apply->block, (size_t)n, (off_t)at);
		if (put <= 0)
			return file_fail(errmsg, "write file", apply->path);
		at += (uint64_t)put;
		len -= (uint64_t)put;
	}
	return len == 0 || len > UINT64_MAX / 2 ?
	    0 :
	    fail(errmsg,
		"the temporary copy of file \"%s\" fetched from "
		"the source server is too short",
		apply->path);
}

/*
 * Moves a staged file into place, or copies it to another file system.  If only
 * the destination exists, an earlier attempt has already moved the file.
 */
static int
put_file(struct stage_apply *apply, const char *relative, char *errmsg)
{
	const char *to = PATH_JOIN(apply->data_dir, relative);
	char from[PATH_BUFFER_SIZE];

	stage_path(apply->data_dir, relative, from);
	if (rename(from, to) == 0)
		return 0;
	if (errno == ENOENT && access(to, F_OK) == 0)
		return 0;
	if (errno != EXDEV)
		return file_fail(errmsg, "move a staged file to", to);
	if (open_files(apply, relative, O_CREAT | O_TRUNC, errmsg) != 0 ||
	    copy_range(apply, 0, UINT64_MAX, errmsg) != 0)
		return -1;
	return close_files(apply, errmsg);
}

static int
put_link(struct stage_apply *apply, const char *relative, char *errmsg)
{
	const char *to = PATH_JOIN(apply->data_dir, relative);
	char from[PATH_BUFFER_SIZE];
	char target[PATH_BUFFER_SIZE];

	stage_path(apply->data_dir, relative, from);
	if (!file_read_link(from, target, sizeof(target)))
		return file_fail(errmsg, "read symbolic link", from);
	return symlink(target, to) == 0 || errno == EEXIST ?
	    0 :
	    file_fail(errmsg, "create symbolic link", to);
}

static int
put_directory(struct stage_apply *apply, const char *relative, char *errmsg)
{
	char from[PATH_BUFFER_SIZE];
	struct stat st;

	stage_path(apply->data_dir, relative, from);
	if (stat(from, &st) != 0)
		return file_fail(errmsg, "stat", from);
	return directory_make_unsynced(PATH_JOIN(apply->data_dir, relative),
	    st.st_mode & 0777, errmsg);
}

static int
do_step(struct stage_apply *apply, char step, uint64_t a, uint64_t b,
    const char *path, char *errmsg)
{
	switch (step) {
	case 'r':
		return entry_remove(PATH_JOIN(apply->data_dir, path), errmsg);
	case 'd':
		return put_directory(apply, path, errmsg);
	case 'l': /* Only an earlier release writes this step. */
		return put_link(apply, path, errmsg);
	case 'f':
		return put_file(apply, path, errmsg);
	case 'p':
		return open_files(apply, path, 0, errmsg) != 0 ?
		    -1 :
		    copy_range(apply, a, b, errmsg);
	case 's':
		return open_files(apply, path, 0, errmsg) != 0 ?
		    -1 :
		    ftruncate(apply->to, (off_t)a) == 0 ?
		    0 :
		    file_fail(errmsg, "truncate file", path);
	default:
		return fail(errmsg,
		    "the list of pending file changes in " STAGE_NAME
		    " contains an unknown operation");
	}
}

/*
 * Runs the journal steps whose letter is in `letters` or, if `others` is set,
 * all the other steps.
 */
static int
do_steps(struct stage_apply *apply, FILE *in, const char *letters, bool others,
    char *errmsg)
{
	char line[PATH_BUFFER_SIZE];
	unsigned long long a, b;
	int path, rc = 0;
	char step;

	if (fseek(in, 0, SEEK_SET) != 0)
		return file_fail(errmsg, "read the list in", STAGE_NAME);
	while (rc == 0 && fgets(line, sizeof(line), in) != NULL) {
		if (strcmp(line, LAST_LINE) == 0)
			return close_files(apply, errmsg);
		line[strcspn(line, "\n")] = '\0';
		if (sscanf(line, "%c %llu %llu %n", &step, &a, &b, &path) != 3)
			return fail(errmsg,
			    "could not parse the list of pending file changes "
			    "in " STAGE_NAME);
		if ((strchr(letters, step) != NULL) == others)
			continue;
		if (apply->go_on != NULL && !apply->go_on(apply->arg))
			return fail(errmsg,
			    "interrupted while applying the staged changes to "
			    "the data directory");
		rc = do_step(apply, step, a, b, line + path, errmsg);
	}
	return rc != 0 ? rc :
			 fail(errmsg,
			     "the list of pending file changes in " STAGE_NAME
			     " is truncated");
}

int
stage_is_complete(const char *data_dir, char *errmsg)
{
	return file_exists(PATH_JOIN(data_dir, JOURNAL), errmsg);
}

int
stage_put_in_place(const char *data_dir, bool (*go_on)(void *arg), void *arg,
    char *errmsg)
{
	SCOPED_FREE char *block = allocate(BLOCK);
	struct stage_apply apply = { data_dir, go_on, arg, "", -1, -1, block };
	const char *path = PATH_JOIN(data_dir, JOURNAL);
	FILE *in = fopen(path, "re");
	int rc;

	if (in == NULL)
		return file_fail(errmsg, "open file", path);
	/*
	 * Directories and links come first, since other steps write into them.
	 * Removals come with them, to make room.
	 */
	rc = do_steps(&apply, in, "dlr", false, errmsg) != 0 ||
		do_steps(&apply, in, "dlr", true, errmsg) != 0 ||
		stage_sync(data_dir, "", path, errmsg) != 0 ?
	    -1 :
	    0;
	(void)close_files(&apply, NULL);
	fclose(in);
	if (rc == 0)
		rc = file_remove(path, errmsg);
	return rc == 0 ? stage_forget(data_dir, errmsg) : -1;
}

int
stage_forget(const char *data_dir, char *errmsg)
{
	int whole = stage_is_complete(data_dir, errmsg);

	if (whole != 0)
		return whole < 0 ?
		    -1 :
		    fail(errmsg,
			"the changes staged in \"%s/" STAGE_NAME
			"\" must be applied first; they are part of an "
			"unfinished clone or rewind",
			data_dir);
	return entry_remove(PATH_JOIN(data_dir, STAGE_NAME), errmsg);
}
