/*
 * rewind.c - runs pg_rewind without modifying the data directory.
 *
 * pg_rewind reads only the names and sizes of its target's files, pg_control
 * and WAL.  So it is run on a staging tree in which each relation file is a
 * sparse file of the original size, and it fetches all changes into that tree.
 * Then the WAL that the result needs to become consistent is fetched.  Only
 * after that is the stage complete; see stage.h.
 */
#include "copy.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/fail.h"
#include "lib/file.h"
#include "lib/progress.h"
#include "postgres/stage.h"

#define LINE_MAX_LEN 8192

/* A byte range of a relation file that pg_rewind reports having written. */
struct range {
	/* file name; consecutive ranges of one file share the string */
	char *path;
	uint64_t at, len;
};

struct rewind {
	struct copy *copy;
	const char *data_dir;
	/*
	 * "PG_<major>_", the start of this server's directory name in a
	 * tablespace
	 */
	char version_prefix[32];
	struct range *ranges;
	size_t count, capacity;
	bool connected; /* pg_rewind has connected to the source */
	/* pg_rewind has reported at least one received chunk */
	bool saw_chunks;
	char error[ERRMSG_MAX]; /* first error that pg_rewind reported */
};

static int
file_error(const char *what, const char *path, char *errmsg)
{
	return fail(errmsg, "could not %s \"%.300s\": %s", what, path,
	    strerror(errno));
}

/* ---- traversing a data directory ---- */

typedef int visit_fn(struct rewind *rewind, const char *relative,
    const char *path, const struct stat *st, char *errmsg);

static bool
is_tablespace(const char *relative)
{
	return strncmp(relative, "pg_tblspc/", 10) == 0 &&
	    strchr(relative + 10, '/') == NULL;
}

/*
 * Returns true for directory entries that are not part of this database:
 * lost+found, the staging directory, files that belong to the host, and other
 * servers' directories in a tablespace.
 */
static bool
is_excluded(const struct rewind *rewind, const char *directory,
    const char *name)
{
	return strcmp(name, ".") == 0 || strcmp(name, "..") == 0 ||
	    strcmp(name, "lost+found") == 0 ||
	    (directory[0] == '\0' && strcmp(name, STAGE_NAME) == 0) ||
	    (directory[0] == '\0' && tree_is_hosts(rewind->copy, name)) ||
	    (is_tablespace(directory) &&
		strncmp(name, rewind->version_prefix,
		    strlen(rewind->version_prefix)) != 0);
}

/*
 * Calls visit() for every entry below a directory, visiting each subdirectory
 * before its contents.  visit() returns 1 to skip the contents.  Only the
 * symbolic links of tablespaces and pg_wal are followed.
 */
static int
walk(struct rewind *rewind, const char *root, const char *directory,
    visit_fn *visit, char *errmsg)
{
	char path[2 * CONF_PATH_MAX], relative[CONF_PATH_MAX];
	struct dirent *entry;
	struct stat st, target;
	int rc = 0;
	DIR *dir;

	snprintf(path, sizeof(path), "%s/%s", root, directory);
	dir = opendir(path);
	if (dir == NULL)
		return file_error("open directory", path, errmsg);
	while (rc == 0 && (errno = 0, entry = readdir(dir)) != NULL) {
		if (is_excluded(rewind, directory, entry->d_name))
			continue;
		if (snprintf(relative, sizeof(relative), "%s%s%s", directory,
			directory[0] != '\0' ? "/" : "",
			entry->d_name) >= (int)sizeof(relative) ||
		    strchr(relative, '\n') != NULL) {
			rc = fail(errmsg,
			    "file name \"%.300s\" is too long or contains a "
			    "line break",
			    relative);
			break;
		}
		snprintf(path, sizeof(path), "%s/%s", root, relative);
		if (lstat(path, &st) != 0) {
			rc = file_error("stat", path, errmsg);
			break;
		}
		rc = visit(rewind, relative, path, &st, errmsg);
		target = st;
		if (rc == 0 && S_ISLNK(st.st_mode) &&
		    (is_tablespace(relative) ||
			strcmp(relative, "pg_wal") == 0) &&
		    stat(path, &target) != 0)
			rc = file_error("stat", path, errmsg);
		if (rc == 0 && S_ISDIR(target.st_mode))
			rc = walk(rewind, root, relative, visit, errmsg);
		rc = rc > 0 ? 0 : rc;
	}
	if (rc == 0 && errno != 0)
		rc = file_error("read directory", path, errmsg);
	closedir(dir);
	return rc;
}

/*
 * Returns true if the path is a file of a relation's main fork.  pg_rewind
 * copies the files of other forks in full.
 */
static bool
is_relation(const char *relative)
{
	static const char digits[] = "0123456789";
	const char *name = strrchr(relative, '/');
	size_t len;

	if (name == NULL ||
	    (strncmp(relative, "global/", 7) != 0 &&
		strncmp(relative, "base/", 5) != 0 &&
		strncmp(relative, "pg_tblspc/", 10) != 0))
		return false;
	name++;
	len = strspn(name, digits);
	return len > 0 &&
	    (name[len] == '\0' ||
		(name[len] == '.' && name[len + 1] != '\0' &&
		    name[len + 1 + strspn(name + len + 1, digits)] == '\0'));
}

/* ---- building the staging tree for pg_rewind ---- */

static int
copy_small(const char *from, const char *to, char *errmsg)
{
	static char bytes[256 * 1024];
	int in = open(from, O_RDONLY | O_CLOEXEC), rc = 0;
	int out = open(to, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	ssize_t n = 0;

	while (in >= 0 && out >= 0 && (n = read(in, bytes, sizeof(bytes))) > 0)
		if (file_write_all(out, bytes, (size_t)n) != 0)
			break;
	if (in < 0 || out < 0 || n != 0)
		rc = file_error("copy file", from, errmsg);
	if (in >= 0)
		close(in);
	if (out >= 0)
		close(out);
	return rc;
}

/*
 * Writes the staging tree's postgresql.conf, with the restore_command by which
 * pg_rewind gets WAL.  The command first tries pg_wal of the real data
 * directory.  If the file "conf" exists, the quoted restore_command in that
 * file is used as the fallback.
 */
static int
write_conf(const struct rewind *rewind, const char *conf, char *errmsg)
{
	char path[2 * CONF_PATH_MAX], text[8192] = "";
	const char *archive = NULL;
	FILE *file = fopen(conf, "re");
	bool failed;

	if (file != NULL) {
		text[fread(text, 1, sizeof(text) - 1, file)] = '\0';
		archive = strchr(text, '\'');
		fclose(file);
	} else if (errno != ENOENT)
		return file_error("read file", conf, errmsg);
	stage_path(rewind->data_dir, "postgresql.conf", path);
	file = fopen(path, "we");
	if (file == NULL)
		return file_error("create file", path, errmsg);
	fprintf(file,
	    "restore_command = 'p=\"%%p\"; cp \"${p%%%%/*}/../../../"
	    "pg_wal/%%f\" \"%%p\"%s%s",
	    archive != NULL ? " 2>/dev/null || " : "",
	    archive != NULL ? archive + 1 : "'\n");
	failed = ferror(file) != 0;
	return fclose(file) == 0 && !failed ?
	    0 :
	    file_error("write file", path, errmsg);
}

static int
make_empty(const char *path, off_t size, char *errmsg)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	int rc = fd >= 0 && ftruncate(fd, size) == 0 ?
	    0 :
	    file_error("create file", path, errmsg);

	if (fd >= 0)
		close(fd);
	return rc;
}

/*
 * Recreates a symbolic link in the staging tree.  A tablespace link points to a
 * new directory next to the tree, so that the real tablespace is not modified.
 */
static int
make_link(const struct rewind *rewind, const char *relative, const char *path,
    const char *staged, char *errmsg)
{
	char target[2 * CONF_PATH_MAX];
	ssize_t n;

	if (is_tablespace(relative)) {
		snprintf(target, sizeof(target), "%s/" STAGE_NAME "/%s",
		    rewind->data_dir, strrchr(relative, '/') + 1);
		if (mkdir(target, 0700) != 0)
			return file_error("create directory", target, errmsg);
	} else {
		n = readlink(path, target, sizeof(target) - 1);
		if (n < 0)
			return file_error("read link", path, errmsg);
		target[n] = '\0';
	}
	return symlink(target, staged) == 0 ?
	    0 :
	    file_error("create link", staged, errmsg);
}

static int
stage_one(struct rewind *rewind, const char *relative, const char *path,
    const struct stat *st, char *errmsg)
{
	char staged[2 * CONF_PATH_MAX];
	const char *dot = strrchr(relative, '.');
	const char *slash = strrchr(relative, '/');

	stage_path(rewind->data_dir, relative, staged);
	if (S_ISDIR(st->st_mode) || strcmp(relative, "pg_wal") == 0)
		return mkdir(staged,
			   S_ISDIR(st->st_mode) ? st->st_mode & 0777 : 0700) ==
			0 ?
		    0 :
		    file_error("create directory", staged, errmsg);
	if (S_ISLNK(st->st_mode))
		return make_link(rewind, relative, path, staged, errmsg);
	if (!S_ISREG(st->st_mode))
		return 0;
	/*
	 * Copy the files whose contents are needed.  That includes each
	 * database's PG_VERSION, because not every version of pg_rewind fetches
	 * it.
	 */
	if (strcmp(slash != NULL ? slash + 1 : relative, "PG_VERSION") == 0 ||
	    strcmp(relative, "global/pg_control") == 0 ||
	    (strncmp(relative, "pg_wal/", 7) == 0 && dot != NULL &&
		strcmp(dot, ".history") == 0))
		return copy_small(path, staged, errmsg);
	return is_relation(relative) ? make_empty(staged, st->st_size, errmsg) :
				       0;
}

/* ---- running pg_rewind ---- */

static int
note_range(struct rewind *rewind, const char *path, uint64_t at, uint64_t len)
{
	struct range *last = rewind->count > 0 ?
	    &rewind->ranges[rewind->count - 1] :
	    NULL,
		     *more;
	bool same = last != NULL && strcmp(last->path, path) == 0;

	if (len == 0 || !is_relation(path))
		return 0;
	if (same && last->at + last->len == at) {
		last->len += len;
		return 0;
	}
	if (rewind->ranges == NULL || rewind->count == rewind->capacity) {
		rewind->capacity = rewind->capacity * 2 + 1024;
		more = realloc(rewind->ranges,
		    rewind->capacity * sizeof(*more));
		if (more == NULL)
			return -1;
		rewind->ranges = more;
		last = same ? &more[rewind->count - 1] : NULL;
	}
	rewind->ranges[rewind->count] = (struct range){
		same ? last->path : strdup(path), at, len
	};
	return rewind->ranges[rewind->count++].path != NULL ? 0 : -1;
}

/*
 * Handles one line of pg_rewind's output.  Debug lines are parsed for the
 * ranges that pg_rewind wrote; errors and progress lines are forwarded to
 * stderr.
 */
static int
parse_line(struct rewind *rewind, const char *line)
{
	static const char chunk[] = "received chunk for file \"";
	static const char *const forwarded[] = { "error: ", "fatal: ",
		"detail: ", "hint: ", "warning: ", "connected to", "diverged",
		"rewinding", "reading ", "need to copy",
		"creating backup label", "no rewind", " kB (" };
	/*
	 * Warnings from the server arrive on the same pipe, but without the
	 * "pg_rewind: " prefix.
	 */
	const bool has_prefix = strncmp(line, "pg_rewind: ", 11) == 0;
	const char *at = has_prefix ? strstr(line, chunk) : NULL, *end;
	char path[CONF_PATH_MAX];
	unsigned long long offset, len;
	size_t i;

	if (at != NULL) {
		at += strlen(chunk);
		end = strstr(at, "\", offset ");
		if (end == NULL || end - at >= CONF_PATH_MAX ||
		    sscanf(end, "\", offset %llu, size %llu", &offset, &len) !=
			2)
			return -1;
		snprintf(path, sizeof(path), "%.*s", (int)(end - at), at);
		rewind->saw_chunks = true;
		return note_range(rewind, path, offset, len);
	}
	if (strcmp(line, "pg_rewind: connected to server\n") == 0)
		rewind->connected = true;
	for (i = 0; i < 2 && has_prefix && rewind->error[0] == '\0'; i++)
		if ((at = strstr(line, forwarded[i])) != NULL)
			fail(rewind->error, "%.*s",
			    (int)strcspn(at + strlen(forwarded[i]), "\n"),
			    at + strlen(forwarded[i]));
	for (i = 0; i < sizeof(forwarded) / sizeof(forwarded[0]); i++)
		if (strstr(line, forwarded[i]) != NULL) {
			fputs(line, stderr);
			break;
		}
	/*
	 * Also forward lines without the prefix: they continue a multi-line
	 * message.
	 */
	if (i == sizeof(forwarded) / sizeof(forwarded[0]) && !has_prefix)
		fputs(line, stderr);
	return 0;
}

static pid_t
start(const struct rewind *rewind, const char *program, const char *conninfo,
    int out)
{
	char tree[2 * CONF_PATH_MAX], source[4096];
	const char *const argv[] = { program, "-D", tree, source, "--progress",
		"--debug", "--no-sync", "--no-ensure-shutdown",
		"--restore-target-wal", NULL };
	pid_t parent = getpid(), pid;

	stage_path(rewind->data_dir, "", tree);
	snprintf(source, sizeof(source), "--source-server=%s", conninfo);
	pid = fork();
	if (pid != 0)
		return pid;
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (getppid() != parent)
		_exit(1);
	dup2(out, STDOUT_FILENO);
	dup2(out, STDERR_FILENO);
	execv(program, (char *const *)(uintptr_t)argv);
	fprintf(stderr, "could not execute \"%s\": %s\n", program,
	    strerror(errno));
	_exit(127);
}

static int
run(struct rewind *rewind, const char *program, const char *conninfo,
    char *errmsg)
{
	static char line[LINE_MAX_LEN];
	int fds[2], status = 0, rc = 0;
	pid_t pid = -1;
	FILE *in;

	if (pipe2(fds, O_CLOEXEC) != 0 ||
	    (pid = start(rewind, program, conninfo, fds[1])) < 0)
		return file_error("start", program, errmsg);
	close(fds[1]);
	in = fdopen(fds[0], "r");
	while (in != NULL && rc == 0 && fgets(line, sizeof(line), in) != NULL)
		rc = parse_line(rewind, line);
	if (in == NULL || rc != 0)
		kill(pid, SIGKILL);
	if (in != NULL)
		fclose(in);
	while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
		;
	if (rc != 0)
		return fail(errmsg,
		    "could not parse the output of pg_rewind: %s", line);
	if (status != 0 && rewind->error[0] != '\0')
		return fail(errmsg, "%s", rewind->error);
	if (status != 0)
		return fail(errmsg,
		    WIFSIGNALED(status) ?
			"pg_rewind was terminated by signal %d" :
			"pg_rewind exited with status %d",
		    WIFSIGNALED(status) ? WTERMSIG(status) :
					  WEXITSTATUS(status));
	return 0;
}

/*
 * Returns true if pg_rewind failed because it could not connect.  Before
 * version 14, libpq reports only the server's FATAL message, without
 * "connection to server".
 */
static bool
was_refused(const struct rewind *rewind)
{
	return !rewind->connected &&
	    (strstr(rewind->error, "FATAL: ") != NULL ||
		strstr(rewind->error, "connection to server") != NULL);
}

/*
 * Runs pg_rewind.  If the source has no free connection slot for pg_rewind,
 * failover-copy's own connection is relayed to it.
 */
static int
run_with_fallback(struct rewind *rewind, const char *program,
    const char *conninfo, char *errmsg)
{
	struct rewind_relay relay;
	int rc;

	if (!rewind->copy->is_replication) {
		rc = run(rewind, program, conninfo, errmsg);
		if (rc == 0 || !was_refused(rewind))
			return rc;
		rewind->error[0] = '\0';
	}
	if (rewind_relay_start(rewind->copy, &relay, errmsg) != 0)
		return -1;
	rc = run(rewind, program, relay.conninfo, errmsg);
	rewind_relay_stop(&relay);
	return rc;
}

/* ---- recording the changes in the stage's journal ---- */

static int
by_path(const void *a, const void *b)
{
	const struct range *x = a, *y = b;
	int order = strcmp(x->path, y->path);

	return order != 0 ? order : x->at < y->at ? -1 : x->at > y->at;
}

/*
 * Searches the sorted ranges and returns the index of the first whose path is
 * not less than the given path, or rewind->count if there is none.
 */
static size_t
find_ranges(const struct rewind *rewind, const char *path)
{
	size_t low = 0, high = rewind->count, middle;

	while (low < high) {
		middle = (low + high) / 2;
		if (strcmp(rewind->ranges[middle].path, path) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static int
note_new(struct rewind *rewind, const char *relative, const char *staged,
    const struct stat *st, char *errmsg)
{
	char path[2 * CONF_PATH_MAX];
	struct stat local;
	bool exists;
	size_t i;

	(void)staged;
	snprintf(path, sizeof(path), "%s/%s", rewind->data_dir, relative);
	exists = lstat(path, &local) == 0;
	if (exists && strcmp(relative, "pg_wal") == 0)
		return 0;
	if (exists && (local.st_mode & S_IFMT) != (st->st_mode & S_IFMT))
		return fail(errmsg,
		    "\"%.300s\" has a different file type on the source server "
		    "than on this node",
		    relative);
	if (S_ISLNK(st->st_mode)) {
		if (!exists)
			stage_link(rewind->copy->stage, relative);
		/*
		 * Do not descend into a new link: pg_rewind has already written
		 * those files to their final location.
		 */
		return !exists;
	}
	if (S_ISDIR(st->st_mode)) {
		if (!exists)
			stage_directory(rewind->copy->stage, relative);
		return 0;
	}
	if (!exists || !is_relation(relative)) {
		stage_file(rewind->copy->stage, relative);
		return 0;
	}
	for (i = find_ranges(rewind, relative);
	     i < rewind->count && strcmp(rewind->ranges[i].path, relative) == 0;
	     i++)
		stage_range(rewind->copy->stage, relative, rewind->ranges[i].at,
		    rewind->ranges[i].len);
	if (local.st_size != st->st_size)
		stage_length(rewind->copy->stage, relative,
		    (uint64_t)st->st_size);
	return 0;
}

/*
 * Records the removal of a data directory entry that is no longer in the
 * staging tree.  A dropped tablespace is descended into, so that this server's
 * files in it are removed too.
 */
static int
note_removed(struct rewind *rewind, const char *relative, const char *path,
    const struct stat *st, char *errmsg)
{
	char staged[2 * CONF_PATH_MAX];
	struct stat staged_st;

	(void)path;
	(void)errmsg;
	stage_path(rewind->data_dir, relative, staged);
	if (lstat(staged, &staged_st) == 0)
		return 0;
	stage_remove(rewind->copy->stage, relative);
	return !(S_ISLNK(st->st_mode) && is_tablespace(relative));
}

static int
write_journal(struct rewind *rewind, char *errmsg)
{
	char tree[2 * CONF_PATH_MAX];

	if (rewind->count > 0)
		qsort(rewind->ranges, rewind->count, sizeof(struct range),
		    by_path);
	stage_path(rewind->data_dir, "", tree);
	if (walk(rewind, tree, "", note_new, errmsg) != 0 ||
	    walk(rewind, rewind->data_dir, "", note_removed, errmsg) != 0)
		return -1;
	fprintf(stderr, "failover-copy: " PROGRESS_SYNCING "\n");
	return stage_end(rewind->copy->stage, errmsg);
}

int
rewind_stage(struct copy *copy, const char *conf, const char *conninfo,
    const char *program, char *errmsg)
{
	struct rewind rewind = { .copy = copy, .data_dir = copy->data_dir };
	char label[2 * CONF_PATH_MAX];
	bool idle;
	lsn_t from;
	int rc;

	snprintf(rewind.version_prefix, sizeof(rewind.version_prefix), "PG_%d_",
	    PQserverVersion(copy->conn) / 10000);
	if (wal_ask_flushed(copy, &from, errmsg) != 0 ||
	    stage_begin(copy->stage, copy->data_dir, errmsg) != 0)
		return -1;
	rc = walk(&rewind, copy->data_dir, "", stage_one, errmsg) != 0 ||
		write_conf(&rewind, conf, errmsg) != 0 ||
		run_with_fallback(&rewind, program, conninfo, errmsg) != 0 ?
	    -1 :
	    0;
	/*
	 * pg_rewind writes a backup_label unless it found that no rewind is
	 * needed.
	 */
	stage_path(copy->data_dir, "backup_label", label);
	idle = rc == 0 && access(label, F_OK) != 0 && errno == ENOENT;
	if (idle)
		rc = stage_end(copy->stage, errmsg);
	/*
	 * pg_rewind always copies some files in full, so it must have reported
	 * chunks.  If none were seen, this version uses a different debug
	 * format, and the journal would miss changes.
	 */
	else if (rc == 0 && !rewind.saw_chunks)
		rc = fail(errmsg,
		    "pg_rewind did not report which files it wrote; this "
		    "version of pg_rewind is not supported");
	else if (rc == 0)
		rc = copy_connect(copy, conninfo, errmsg) != 0 ||
			wal_fetch(copy, from, errmsg) != 0 ||
			write_journal(&rewind, errmsg) != 0 ?
		    -1 :
		    0;
	stage_close(copy->stage);
	/* The ranges are not freed, because the process is about to exit. */
	return rc;
}
