/*
 * store.c - what this node must never forget, in one file per generation.
 *
 * Owns STATE_DIR/state.N and STATE_DIR/incarnation and decides one thing:
 * whether what is found there is whole.  It must never take a damaged file
 * for a whole one, never fall back to an older file, never mistake a node
 * that has lost its state for a new one, and never say that something is
 * stored before both the file and its name are on the disk.
 *
 * state.N, all numbers big-endian:
 *	8	"FOVDSTAT"
 *	4	CRC-32C of everything behind this field
 *	4	format version
 *	8	length of the whole file
 *	8	store generation, equal to N
 *	4	only in version 2: forced_by of the identity
 *	...	identity, then the body as u32 length and bytes
 * The first three fields stay where they are in every version, so that a
 * file of a newer program is told from a damaged one.
 */
#include "consensus/store.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/codec.h"
#include "lib/crc32c.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/reserve.h"

#define STORE_MAGIC	"FOVDSTAT"
#define MAGIC_LEN	8
#define CRC_END		12	/* the checksum covers what follows it */
#define FIXED_LEN	32	/* up to the identity */
#define STORE_VERSION	1
#define FORCED_VERSION	2	/* has forced_by before the identity */
/* The most that stands before the body, its length included. */
#define HEAD_MAX	(FIXED_LEN + 4 + 16 + 8 + 4 + 8 + 8 + 2 * (2 + NAME_MAX_LEN) + 4)

#define WITNESS		"incarnation"
#define TMP_SUFFIX	".tmp"	/* of file_write() */
#define FILE_NAME_MAX	48	/* "state.", 20 digits, ".tmp" */

/* ---- the identity ---- */

static void
format_identity(struct codec *codec, void *value)
{
	struct store_identity *identity = value;

	codec_bytes(codec, identity->cluster_id, sizeof(identity->cluster_id));
	codec_u64(codec, &identity->generation);
	codec_u32(codec, &identity->member_id);
	codec_u64(codec, &identity->promise);
	codec_u64(codec, &identity->superseded_by);
	codec_string(codec, identity->cluster, sizeof(identity->cluster));
	codec_string(codec, identity->node, sizeof(identity->node));
}

/* ---- writing ---- */

/* Everything before the body; the checksum is put in afterwards. */
static void
put_head(struct buf *buf, const struct store_identity *identity,
    uint64_t store_generation, size_t body_len)
{
	uint8_t length[8];
	struct buf at;

	buf_put_bytes(buf, STORE_MAGIC, MAGIC_LEN);
	buf_put_u32(buf, 0);
	buf_put_u32(buf, identity->forced_by != 0 ? FORCED_VERSION :
	    STORE_VERSION);
	buf_put_u64(buf, 0);
	buf_put_u64(buf, store_generation);
	if (identity->forced_by != 0)
		buf_put_u32(buf, identity->forced_by);
	codec_write(buf, format_identity, identity);
	buf_put_u32(buf, (uint32_t)body_len);
	if (buf->failed)
		return;
	buf_init(&at, length, sizeof(length));
	buf_put_u64(&at, buf->len + body_len);
	memcpy(buf->data + CRC_END + 4, length, sizeof(length));
}

static void
set_crc(uint8_t *head, size_t head_len, const void *body, size_t body_len)
{
	uint32_t crc;
	struct buf at;

	crc = crc32c_add(~0u, head + CRC_END, head_len - CRC_END);
	crc = ~crc32c_add(crc, body, body_len);
	buf_init(&at, head + MAGIC_LEN, sizeof(crc));
	buf_put_u32(&at, crc);
}

/* Afterwards `name` is both pieces, on the disk, or what it was before. */
static int
put_file(const char *state_dir, const char *name, const void *head,
    size_t head_len, const void *body, size_t body_len, char *errmsg)
{
	const struct file_writing how = { .head = head, .head_len = head_len,
	    .bytes = body, .len = body_len, .mode = 0600,
	    .sync = FILE_SYNC_DATA };

	return file_write(PATH_JOIN(state_dir, name), &how, errmsg);
}

/* Without it a lost state.N would look like a node that never was anybody. */
static int
put_witness(int dir, const char *state_dir,
    const struct store_identity *identity, char *errmsg)
{
	char text[512];
	struct stat st;
	int len;

	if (fstatat(dir, WITNESS, &st, AT_SYMLINK_NOFOLLOW) == 0)
		return 0;
	if (errno != ENOENT)
		return fail(errmsg, "could not stat file \"%s/%s\": %s",
		    state_dir, WITNESS, strerror(errno));
	len = snprintf(text, sizeof(text),
	    "Node %s has been a member of cluster %s.\n"
	    "If the file state.N beside this one is gone or damaged, this "
	    "tells that\nsomething was forgotten: the node does not vote and "
	    "comes back as a new\nmember.  Do not remove this file.\n",
	    identity->node, identity->cluster);
	return put_file(state_dir, WITNESS, text, (size_t)len, "", 0,
	    errmsg);
}

static int
open_dir(const char *state_dir, char *errmsg)
{
	int dir = open(state_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (dir >= 0)
		return dir;
	if (errno == ENOENT)
		return fail(errmsg, "state directory \"%s\" does not exist. "
		    "Create it with: install -d -m 700 %s", state_dir,
		    state_dir);
	return file_fail(errmsg, "open directory", state_dir);
}

static void
file_name(char name[FILE_NAME_MAX], uint64_t store_generation)
{
	snprintf(name, FILE_NAME_MAX, "state.%llu",
	    (unsigned long long)store_generation);
}

int
store_save(const char *state_dir, const struct store_identity *identity,
    uint64_t store_generation, const void *body, size_t body_len,
    char *errmsg)
{
	uint8_t head[HEAD_MAX];
	char name[FILE_NAME_MAX];
	struct buf buf;
	int dir, rc;

	errmsg[0] = '\0';
	buf_init(&buf, head, sizeof(head));
	if (body_len <= STORE_MAX)
		put_head(&buf, identity, store_generation, body_len);
	if (store_generation == 0 || body_len > STORE_MAX || buf.failed ||
	    buf.len + body_len > STORE_MAX)
		return fail(errmsg, "could not write the cluster state (%zu "
		    "bytes, file number %llu) to \"%s\"", body_len,
		    (unsigned long long)store_generation, state_dir);
	set_crc(head, buf.len, body, body_len);
	dir = open_dir(state_dir, errmsg);
	if (dir < 0)
		return -1;
	file_name(name, store_generation);
	rc = put_file(state_dir, name, head, buf.len, body, body_len,
	    errmsg);
	/*
	 * After the file: in the other order a crash between the two would
	 * make a new node look like one that has lost its state.
	 */
	if (rc == 0 && identity->member_id != 0)
		rc = put_witness(dir, state_dir, identity, errmsg);
	if (rc == 0 && store_generation > 1) {
		/* Left behind it does no harm: the newest counts. */
		file_name(name, store_generation - 1);
		(void)reserve_unlink(PATH_JOIN(state_dir, name));
	}
	close(dir);
	return rc;
}

int
store_give_up(const char *state_dir, uint64_t store_generation, char *errmsg)
{
	static const char text[] = "The state of this node had gone back in "
	    "time and was given up.\nThe node comes back as a new member.\n";
	char name[FILE_NAME_MAX];

	file_name(name, store_generation);
	return put_file(state_dir, name, text, sizeof(text) - 1, "", 0, errmsg);
}

/* ---- reading ---- */

/* "state.17" -> 17; 0 for every other name. */
static uint64_t
generation_of(const char *name)
{
	uint64_t value = 0;

	if (strncmp(name, "state.", 6) != 0 || name[6] < '1' || name[6] > '9')
		return 0;
	for (name += 6; *name >= '0' && *name <= '9'; name++) {
		uint64_t digit = (uint64_t)(*name - '0');

		if (value > (UINT64_MAX - digit) / 10)
			return 0;
		value = value * 10 + digit;
	}
	return *name == '\0' ? value : 0;
}

/* A write that never got its name: "state.17.tmp", "incarnation.tmp". */
static bool
is_leftover(const char *name)
{
	static const char suffix[] = TMP_SUFFIX;
	char stem[FILE_NAME_MAX];
	size_t len = strlen(name);

	if (len < sizeof(suffix) || len >= sizeof(stem) ||
	    strcmp(name + len - (sizeof(suffix) - 1), suffix) != 0)
		return false;
	memcpy(stem, name, len);
	stem[len - (sizeof(suffix) - 1)] = '\0';
	return generation_of(stem) != 0 || strcmp(stem, WITNESS) == 0;
}

enum sweep { SWEEP_LEFTOVERS, SWEEP_OLDER };

/*
 * One pass over the directory.  Finds the newest generation (0 = none) and
 * removes leftovers, or all generations older than *newest.
 */
static int
scan_dir(int dir, const char *state_dir, enum sweep sweep, uint64_t *newest,
    char *errmsg)
{
	struct walk walk = directory_walk_existing(state_dir, "*", errmsg);

	while (walk_next(&walk)) {
		uint64_t generation = generation_of(walk.name);
		bool remove;

		if (sweep == SWEEP_OLDER) {
			remove = generation != 0 && generation < *newest;
		} else {
			remove = is_leftover(walk.name);
			if (generation > *newest)
				*newest = generation;
		}
		if (remove && unlinkat(dir, walk.name, 0) != 0 &&
		    errno != ENOENT)
			walk.result = file_fail(errmsg, "remove file",
			    walk.path);
	}
	return walk.result;
}

static int
check_mode(const struct stat *st, const char *path, mode_t widest,
    char *errmsg)
{
	if ((st->st_mode & 07777 & ~widest) == 0)
		return 0;
	return fail(errmsg, "\"%s\" has mode %04o, which is more permissive "
	    "than %04o. Correct it with: chmod %04o %s", path,
	    (unsigned int)(st->st_mode & 07777), (unsigned int)widest,
	    (unsigned int)widest, path);
}

/*
 * The whole file into body.  0; -1 when it cannot be read; 1 when it cannot
 * be a whole one, both with errmsg.
 */
static int
read_file(int dir, const char *name, const char *path, void *body,
    size_t *len, char *errmsg)
{
	ssize_t n;
	struct stat st;
	int fd, rc = -1;

	*len = 0;
	fd = openat(dir, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0 && errno == ELOOP) {
		fail(errmsg, "\"%s\" is damaged: it is a symbolic link", path);
		return 1;
	}
	if (fd < 0)
		return file_fail(errmsg, "open file", path);
	if (fstat(fd, &st) != 0) {
		file_fail(errmsg, "stat file", path);
		goto out;
	}
	if (!S_ISREG(st.st_mode) || st.st_size < FIXED_LEN ||
	    st.st_size > STORE_MAX) {
		fail(errmsg, "\"%s\" is damaged: it is not a regular file with "
		    "a size between %d and %u bytes",
		    path, FIXED_LEN, STORE_MAX);
		rc = 1;
		goto out;
	}
	if (check_mode(&st, path, 0600, errmsg) != 0)
		goto out;
	n = file_read_all(fd, body, (size_t)st.st_size);
	if (n < 0) {
		file_fail(errmsg, "read file", path);
		goto out;
	}
	*len = (size_t)n;
	rc = n < st.st_size;
	if (rc != 0)
		fail(errmsg,
		    "\"%s\" is damaged: it ends after %zu of %lld bytes", path,
		    *len, (long long)st.st_size);
out:
	close(fd);
	return rc;
}

static int
check_head(struct reader *reader, const char *path, uint64_t generation,
    uint32_t *forced_by, char *errmsg)
{
	uint64_t length, written_as;
	uint32_t crc, found, version;
	uint8_t magic[MAGIC_LEN];

	reader_get_bytes(reader, magic, sizeof(magic));
	crc = reader_get_u32(reader);
	found = crc32c_of(reader->data + CRC_END, reader->size - CRC_END);
	version = reader_get_u32(reader);
	length = reader_get_u64(reader);
	written_as = reader_get_u64(reader);
	if (memcmp(magic, STORE_MAGIC, MAGIC_LEN) != 0) {
		fail(errmsg, "\"%s\" is damaged: it has an invalid magic "
		    "number", path);
		return 1;
	}
	if (crc != found) {
		fail(errmsg, "\"%s\" is damaged: its stored checksum is %08x, "
		    "but the calculated checksum is %08x", path, crc, found);
		return 1;
	}
	if (version != STORE_VERSION && version != FORCED_VERSION)
		return fail(errmsg, "\"%s\" has format version %u, but this "
		    "failoverd reads versions up to %d. Install the failoverd "
		    "release that wrote the file, or a newer release.", path,
		    version, FORCED_VERSION);
	*forced_by = version == FORCED_VERSION ? reader_get_u32(reader) : 0;
	if (version == FORCED_VERSION && *forced_by == 0) {
		fail(errmsg, "\"%s\" is damaged: its header does not name the "
		    "member on which the quorum was forced", path);
		return 1;
	}
	if (length != reader->size) {
		fail(errmsg, "\"%s\" is damaged: it was written with %llu "
		    "bytes but now has %zu", path, (unsigned long long)length,
		    reader->size);
		return 1;
	}
	if (written_as != generation) {
		fail(errmsg, "\"%s\" is damaged: its header says that it is "
		    "state file number %llu",
		    path, (unsigned long long)written_as);
		return 1;
	}
	return 0;
}

/* The contents of a file; results as of read_file(). */
static int
parse_file(const char *path, uint64_t generation, void *body, size_t len,
    struct store_identity *identity, size_t *body_len, char *errmsg)
{
	struct reader reader;
	const uint8_t *bytes;
	int rc;

	reader_init(&reader, body, len);
	rc = check_head(&reader, path, generation, &identity->forced_by,
	    errmsg);
	if (rc != 0)
		return rc;
	format_identity(&(struct codec){ .reader = &reader }, identity);
	bytes = reader_get_blob(&reader, body_len);
	if (!reader_is_done(&reader)) {
		fail(errmsg, "\"%s\" is damaged: the member identity in it "
		    "cannot be read",
		    path);
		return 1;
	}
	memmove(body, bytes, *body_len);
	return 0;
}

/* Nothing of the name state.N is there. */
static int
judge_absence(int dir, const char *state_dir, enum store_found *found,
    char *errmsg)
{
	struct stat st;

	if (fstatat(dir, WITNESS, &st, AT_SYMLINK_NOFOLLOW) == 0) {
		*found = STORE_DAMAGED;
		fail(errmsg, "\"%s/%s\" shows that this node has been a "
		    "member, but there is no state file in that directory",
		    state_dir, WITNESS);
		return 0;
	}
	if (errno != ENOENT)
		return fail(errmsg, "could not stat file \"%s/%s\": %s",
		    state_dir, WITNESS, strerror(errno));
	*found = STORE_EMPTY;
	return 0;
}

static int
load_newest(int dir, const char *state_dir, uint64_t generation,
    struct store_identity *identity, enum store_found *found, void *body,
    size_t *body_len, char *errmsg)
{
	char name[FILE_NAME_MAX], path[ERRMSG_MAX / 2];
	size_t len;
	int rc;

	file_name(name, generation);
	snprintf(path, sizeof(path), "%s/%s", state_dir, name);
	rc = read_file(dir, name, path, body, &len, errmsg);
	if (rc == 0)
		rc = parse_file(path, generation, body, len, identity,
		    body_len, errmsg);
	if (rc != 0) {
		memset(identity, 0, sizeof(*identity));
		*body_len = 0;
		*found = STORE_DAMAGED;
		return rc < 0 ? -1 : 0;
	}
	/*
	 * Whoever wrote it may have been killed before its name was on the
	 * disk: what is acted upon now must not be gone after a power failure.
	 */
	if (fsync(dir) != 0) {
		memset(identity, 0, sizeof(*identity));
		*body_len = 0;
		return file_fail(errmsg, "fsync directory", state_dir);
	}
	*found = STORE_WHOLE;
	if (scan_dir(dir, state_dir, SWEEP_OLDER, &generation, errmsg) != 0)
		return -1;
	return identity->member_id == 0 ? 0 :
	    put_witness(dir, state_dir, identity, errmsg);
}

int
store_load(const char *state_dir, struct store_identity *identity,
    uint64_t *store_generation, enum store_found *found, void *body,
    size_t *body_len, char *errmsg)
{
	struct stat st;
	int dir, rc = -1;

	memset(identity, 0, sizeof(*identity));
	*store_generation = 0;
	*found = STORE_DAMAGED;
	*body_len = 0;
	errmsg[0] = '\0';
	dir = open_dir(state_dir, errmsg);
	if (dir < 0)
		return -1;
	if (fstat(dir, &st) != 0)
		file_fail(errmsg, "stat directory", state_dir);
	else if (check_mode(&st, state_dir, 0700, errmsg) == 0 &&
	    scan_dir(dir, state_dir, SWEEP_LEFTOVERS, store_generation,
	    errmsg) == 0)
		rc = *store_generation == 0 ?
		    judge_absence(dir, state_dir, found, errmsg) :
		    load_newest(dir, state_dir, *store_generation, identity,
		    found, body, body_len, errmsg);
	close(dir);
	return rc;
}

int
store_check(const char *state_dir, uint64_t store_generation, char *errmsg)
{
	const char *path = PATH_FORMAT("%s/state.%llu", state_dir,
	    (unsigned long long)store_generation);
	struct store_identity identity;
	void *body = malloc(STORE_MAX);
	size_t len;
	int rc;

	if (body == NULL)
		return fail(errmsg, "out of memory");
	rc = read_file(AT_FDCWD, path, path, body, &len, errmsg);
	if (rc == 0)
		rc = parse_file(path, store_generation, body, len, &identity,
		    &len, errmsg);
	free(body);
	return rc == 0 ? 0 : -1;
}
