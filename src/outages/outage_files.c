/*
 * outage_files.c - keeps the list of outages and the last known service in the
 * state directory.
 *
 * The file last_service, the "stamp", is all that tells when a power cut of all
 * hosts began.  It is therefore written every second while WAL is being
 * written, and overwritten in place, which costs the file system least.  A
 * damaged file is ignored: no decision depends on either file.
 */
#include "outage_internal.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/shorten.h"
#include "core/texts.h"
#include "execute/server.h"
#include "guard/procfs.h"
#include "lib/background.h"
#include "lib/crc32c.h"
#include "lib/file.h"
#include "lib/log.h"

#define LOG_FILE      "outages"
#define STAMP_FILE    "last_service"
#define STAMP_BUSY_MS 1000
#define STAMP_IDLE_MS 10000
#define RETRY_MS      10000
/* A file begins with the checksum and the length of what follows. */
#define HEAD_BYTES 8

struct outage_write {
	struct outage_file *file;
	bool in_place;
	char path[PATH_BUFFER_SIZE];
	size_t len;
	uint8_t bytes[];
};

static uint8_t memory[FRAME_MAX];
static struct outages_message outages;

/* ---- writing ---- */

static int
write_in_place(const struct outage_write *job, char *errmsg)
{
	const int fd = open(job->path,
	    O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	int result = 0;

	if (fd < 0 || file_write_all(fd, job->bytes, job->len) != 0 ||
	    fdatasync(fd) != 0)
		result = file_fail(errmsg, "write file", job->path);
	if (fd >= 0)
		(void)close(fd);
	return result;
}

static int
write_run(void *arg, char *errmsg)
{
	const struct outage_write *job = arg;
	const struct file_writing how = { .bytes = job->bytes,
		.len = job->len,
		.mode = 0600,
		.sync = FILE_SYNC_ALL };

	return job->in_place ? write_in_place(job, errmsg) :
			       file_write(job->path, &how, errmsg);
}

static void
write_done(void *arg, const char *error)
{
	struct outage_write *job = arg;

	if (error != NULL && !job->file->failed)
		log_warning("store", "%s; outages may go unrecorded", error);
	job->file->failed = error != NULL;
	job->file->changed |= error != NULL;
	free(job);
}

static void
begin_write(struct outage_keeper *keeper, struct outage_file *file,
    const char *name, const struct buf *body)
{
	struct local *local = keeper->parts->local;
	struct outage_write *job = calloc(1,
	    sizeof(*job) + HEAD_BYTES + body->len);
	struct buf buf;

	if (job == NULL)
		return;
	buf_init(&buf, job->bytes, HEAD_BYTES + body->len);
	buf_put_u32(&buf, crc32c_of(body->data, body->len));
	buf_put_blob(&buf, body->data, body->len);
	job->len = buf.len;
	job->file = file;
	job->in_place = file == &keeper->stamp_file;
	path_format(job->path, "%s/%s", local->conf.state_dir, name);
	file->changed = false;
	file->written_ms = outage_now_ms(keeper);
	background_start(local->loop, &file->writing, WORKERS_STATE, write_run,
	    write_done, job, 0);
}

static void
write_log(struct outage_keeper *keeper)
{
	struct buf buf;

	memcpy(outages.cluster_id, keeper->cluster_id,
	    sizeof(outages.cluster_id));
	outages.log = keeper->log;
	buf_init(&buf, memory, sizeof(memory));
	wire_put_outages(&buf, &outages);
	begin_write(keeper, &keeper->log_file, LOG_FILE, &buf);
}

static void
write_stamp(struct outage_keeper *keeper, int64_t due_ms)
{
	const int64_t offset_ms = outage_wall_offset_ms(keeper);
	const int64_t now_ms = outage_now_ms(keeper);
	struct service_stamp stamp = { .due_ms = now_ms + due_ms + offset_ms,
		.memory = keeper->memory };
	struct last_service *last = &stamp.memory.last;
	struct buf buf;

	memcpy(stamp.cluster_id, keeper->cluster_id, sizeof(stamp.cluster_id));
	memcpy(stamp.boot_id, keeper->boot_id, sizeof(stamp.boot_id));
	/* A period that goes on can last until the next stamp. */
	if (last->end < SERVICE_PORT_SILENT && last->until.latest > now_ms)
		last_service_extend(last, &keeper->parts->local->state.settings,
		    last->until.earliest, due_ms);
	stamp.memory.gap = (struct majority_gap){
		.from_ms = keeper->majority.heard_ms != 0 ?
		    keeper->majority.heard_ms :
		    now_ms
	};
	service_memory_shift(&stamp.memory, offset_ms);
	buf_init(&buf, memory, sizeof(memory));
	wire_put_stamp(&buf, &stamp);
	keeper->stamp_due_ms = due_ms;
	begin_write(keeper, &keeper->stamp_file, STAMP_FILE, &buf);
}

static bool
may_write(const struct outage_file *file)
{
	return background_is_due(&file->writing, monotime_now(),
	    file->failed ? RETRY_MS : 0);
}

void
outage_files_turn(struct outage_keeper *keeper)
{
	const struct local *local = keeper->parts->local;
	const struct report *looked = &keeper->parts->server->looked;
	const lsn_t lsn = lsn_max(looked->flush_lsn, looked->receive_lsn);
	const bool busy = lsn.value != keeper->stamped_lsn.value;
	/* The next iteration of the main loop may come a heartbeat later. */
	const int64_t age_ms = outage_now_ms(keeper) -
	    keeper->stamp_file.written_ms +
	    local->state.settings.heartbeat_ms / 2;

	/* A failover must not wait for the disk because of these files. */
	if (state_phase(&local->state) < REIGN_OPEN &&
	    age_ms < keeper->stamp_due_ms + STAMP_BUSY_MS)
		return;
	if (keeper->log_file.changed && may_write(&keeper->log_file))
		write_log(keeper);
	if (may_write(&keeper->stamp_file) &&
	    (keeper->stamp_file.changed ||
		age_ms >= (busy ? STAMP_BUSY_MS : keeper->stamp_due_ms))) {
		keeper->stamped_lsn = lsn;
		write_stamp(keeper, busy ? STAMP_BUSY_MS : STAMP_IDLE_MS);
	}
}

/* ---- reading ---- */

/* Sets the reader to the body of a file.  Returns false if there is none. */
static bool
read_body(const struct local *local, const char *name, struct reader *reader)
{
	const char *path = PATH_JOIN(local->conf.state_dir, name);
	const uint8_t *body;
	ssize_t size;
	uint32_t crc;
	size_t len;
	int fd;

	fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	if (fd < 0)
		return false;
	size = read(fd, memory, sizeof(memory));
	(void)close(fd);
	reader_init(reader, memory, size > 0 ? (size_t)size : 0);
	crc = reader_get_u32(reader);
	body = reader_get_blob(reader, &len);
	if (body == NULL || crc != crc32c_of(body, len)) {
		log_warning("store", "ignoring the damaged file \"%s\"", path);
		return false;
	}
	reader_init(reader, body, len);
	return true;
}

/*
 * Returns true if an agent ran long after the stamp was written, as an agent of
 * an earlier release would.  The stamp then says nothing about an outage.
 */
static bool
is_outdated(const struct local *local, const struct service_stamp *stamp)
{
	char name[32];
	struct stat st;

	(void)snprintf(name, sizeof(name), "state.%llu",
	    (unsigned long long)raftio_store_generation(local->raftio));
	return stat(PATH_JOIN(local->conf.state_dir, name), &st) != 0 ||
	    (int64_t)st.st_mtime * 1000 > stamp->due_ms + STAMP_IDLE_MS;
}

static void
load_stamp(struct outage_keeper *keeper)
{
	const struct local *local = keeper->parts->local;
	struct last_service *last = &keeper->memory.last;
	struct service_stamp stamp;
	struct reader reader;

	if (!read_body(local, STAMP_FILE, &reader) ||
	    wire_get_stamp(&reader, &stamp) != 0 ||
	    is_outdated(local, &stamp) ||
	    memcmp(stamp.cluster_id, keeper->cluster_id,
		sizeof(stamp.cluster_id)) != 0)
		return;
	/* A boot keeps a name without an invocation ID, or the host's turn would end. */
	if (text_starts(keeper->boot_id, PATH_FORMAT("%s ", stamp.boot_id)))
		memcpy(keeper->boot_id, stamp.boot_id, sizeof(keeper->boot_id));
	service_memory_shift(&stamp.memory, -outage_wall_offset_ms(keeper));
	/* A stamp from the future means that the clock was set back. */
	if (stamp.memory.gap.from_ms > outage_now_ms(keeper))
		return;
	*last = stamp.memory.last;
	keeper->majority = (struct majority_watch){
		.heard_ms = stamp.memory.gap.from_ms, .restarted = true
	};
	/* PostgreSQL cannot have outlived its host. */
	if (last->end == SERVICE_OWN_AGENT &&
	    strcmp(stamp.boot_id, keeper->boot_id) != 0)
		last->until.latest = 2 * last->until.likely -
		    last->until.earliest;
}

/*
 * A container shares the kernel's boot ID with its host, so the start time of
 * process 1 is part of the result.  A soft reboot of systemd keeps both.  It shows
 * in the invocation ID of a unit that runs at each boot and cannot be restarted.
 */
static void
identify_boot(char *boot_id, size_t size)
{
	char kernel[64], invocation[64], errmsg[ERRMSG_MAX];
	struct procfs_entry init;

	if (file_read_text("/proc/sys/kernel/random/boot_id", kernel,
		sizeof(kernel), errmsg) != 0)
		kernel[0] = '\0';
	if (procfs_read(1, &init) != 0)
		init.start = 0;
	if (!file_read_link("/run/systemd/units/"
			    "invocation:systemd-tmpfiles-setup.service",
		invocation, sizeof(invocation)))
		invocation[0] = '\0';
	shorten_format(boot_id, size, "%.36s %llu%s%.12s", kernel,
	    (unsigned long long)init.start, invocation[0] != '\0' ? " " : "",
	    invocation);
}

void
outage_keeper_load(struct outage_keeper *keeper)
{
	struct reader reader;

	identify_boot(keeper->boot_id, sizeof(keeper->boot_id));
	if (!read_body(keeper->parts->local, LOG_FILE, &reader) ||
	    wire_get_outages(&reader, &outages) != 0)
		return;
	memcpy(keeper->cluster_id, outages.cluster_id,
	    sizeof(keeper->cluster_id));
	(void)outage_log_merge(&keeper->log, &outages.log);
	keeper->log_digest = outage_log_digest(&keeper->log);
	load_stamp(keeper);
}
