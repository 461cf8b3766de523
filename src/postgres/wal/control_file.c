/*
 * control_file.c - reads pg_control and backup_label.
 */
#include "postgres/control_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/child.h"
#include "lib/crc32c.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "postgres_timeline.h"

#define CONTROL_TIMEOUT_MS 10000

#define AT_STATE      PG_OFFSET(ControlFileData, state, 16)
#define AT_CHECKPOINT PG_OFFSET(ControlFileData, checkPointCopy, 40)
#define AT_MIN_RECOVERY(major)                                                 \
	PG_OFFSET(ControlFileData, minRecoveryPoint, (major) < 19 ? 136 : 144)
#define AT_MIN_TIMELINE(major)                                                 \
	PG_OFFSET(ControlFileData, minRecoveryPointTLI,                        \
	    (major) < 19 ? 144 : 152)
#define AT_FLOAT_FORMAT(major)                                                 \
	PG_OFFSET(ControlFileData, floatFormat, (major) < 19 ? 208 : 216)
#define AT_CHECKSUMS(major)                                                    \
	PG_OFFSET(ControlFileData, data_checksum_version,                      \
	    (major) < 19 ? 252 : 268)

#define SHUT_DOWN_IN_RECOVERY PG_CONSTANT(DB_SHUTDOWNED_IN_RECOVERY, 2)
#define IN_ARCHIVE_RECOVERY   PG_CONSTANT(DB_IN_ARCHIVE_RECOVERY, 5)

#define INTO(member)                                                           \
	offsetof(struct postgres_control, member),                             \
	    sizeof(((struct postgres_control *)0)->member)

/* Each value has a label in pg_controldata's output, and a place in the file. */
struct control_value {
	size_t member, size;
	const char *label;
	size_t offset, width;
};

/* The value after the last has no label. */
static struct control_value
value_at(size_t number, unsigned major)
{
	const struct control_value values[] = {
		{ INTO(system_identifier), "Database system identifier",
		    PG_MEMBER(ControlFileData, system_identifier, 0, 8) },
		{ INTO(catalog_version), "Catalog version number",
		    PG_MEMBER(ControlFileData, catalog_version_no, 12, 4) },
		{ INTO(checkpoint_lsn), "Latest checkpoint location",
		    PG_MEMBER(ControlFileData, checkPoint, 32, 8) },
		{ INTO(redo_lsn), "Latest checkpoint's REDO location",
		    PG_MEMBER(ControlFileData, checkPointCopy.redo, 40, 8) },
		{ INTO(timeline), "Latest checkpoint's TimeLineID",
		    PG_MEMBER(ControlFileData, checkPointCopy.ThisTimeLineID,
			48, 4) },
		{ INTO(next_oid), "Latest checkpoint's NextOID",
		    PG_MEMBER(ControlFileData, checkPointCopy.nextOid,
			major < 19 ? 72 : 80, 4) },
		{ INTO(min_recovery_lsn), "Minimum recovery ending location",
		    AT_MIN_RECOVERY(major), 8 },
		{ INTO(min_recovery_timeline),
		    "Min recovery ending loc's timeline",
		    AT_MIN_TIMELINE(major), 4 },
		{ INTO(backup_start_lsn), "Backup start location",
		    PG_MEMBER(ControlFileData, backupStartPoint,
			major < 19 ? 152 : 160, 8) },
		{ INTO(wal_log_hints), "wal_log_hints setting",
		    PG_MEMBER(ControlFileData, wal_log_hints,
			major < 19 ? 176 : 184, 1) },
		{ INTO(max_connections), "max_connections setting",
		    PG_MEMBER(ControlFileData, MaxConnections,
			major < 19 ? 180 : 188, 4) },
		{ INTO(max_worker_processes), "max_worker_processes setting",
		    PG_MEMBER(ControlFileData, max_worker_processes,
			major < 19 ? 184 : 192, 4) },
		{ INTO(max_wal_senders), "max_wal_senders setting",
		    PG_MEMBER(ControlFileData, max_wal_senders,
			major < 19 ? 188 : 196, 4) },
		{ INTO(max_prepared_transactions), "max_prepared_xacts setting",
		    PG_MEMBER(ControlFileData, max_prepared_xacts,
			major < 19 ? 192 : 200, 4) },
		{ INTO(max_locks_per_transaction), "max_locks_per_xact setting",
		    PG_MEMBER(ControlFileData, max_locks_per_xact,
			major < 19 ? 196 : 204, 4) },
		{ INTO(commit_timestamps), "track_commit_timestamp setting",
		    PG_MEMBER(ControlFileData, track_commit_timestamp,
			major < 19 ? 200 : 208, 1) },
		{ INTO(block_bytes), "Database block size",
		    PG_MEMBER(ControlFileData, blcksz, major < 19 ? 216 : 224,
			4) },
		{ INTO(blocks_per_file), "Blocks per segment of large relation",
		    PG_MEMBER(ControlFileData, relseg_size,
			major < 19 ? 220 : 228, 4) },
		{ INTO(page_bytes), "WAL block size",
		    PG_MEMBER(ControlFileData, xlog_blcksz,
			major < 19 ? 224 : 236, 4) },
		{ INTO(segment_bytes), "Bytes per WAL segment",
		    PG_MEMBER(ControlFileData, xlog_seg_size,
			major < 19 ? 228 : 240, 4) },
		{ INTO(checksums), "Data page checksum version",
		    AT_CHECKSUMS(major), 4 },
		{ 0 },
	};

	return values[number];
}

static void
store(struct postgres_control *control, const struct control_value *value,
    uint64_t number)
{
	void *member = (char *)control + value->member;

	if (value->size == sizeof(uint64_t))
		*(uint64_t *)member = number;
	else if (value->size == sizeof(uint32_t))
		*(uint32_t *)member = (uint32_t)number;
	else
		*(bool *)member = number != 0;
}

/* ---- through pg_controldata ---- */

/* Takes one line of the form "Label:   value". */
static void
parse_line(char *line, struct postgres_control *control)
{
	const char *label = strsep(&line, ":");
	const char *text = line != NULL ? line + strspn(line, " ") : "";
	struct control_value v;
	lsn_t number;

	if (strcmp(label, "Database cluster state") == 0)
		snprintf(control->state, sizeof(control->state), "%s", text);
	if (lsn_parse(text, &number) != 0)
		number.value = strcmp(text, "on") == 0 ?
		    1 :
		    strtoull(text, NULL, 10);
	for (size_t i = 0; (v = value_at(i, 0)).label != NULL; i++)
		if (strcmp(label, v.label) == 0)
			store(control, &v, number.value);
}

int
control_file_ask(const char *data_dir, const char *bin_dir,
    struct postgres_control *control, char *errmsg)
{
	const char *program = PATH_JOIN(bin_dir, "pg_controldata");
	char output[8192], errors[2048];
	const char *argv[] = { program, "-D", data_dir, NULL };
	bool damaged;

	memset(control, 0, sizeof(*control));
	if (child_run_with_stderr(argv, NULL, NULL, CONTROL_TIMEOUT_MS, output,
		sizeof(output), errors, sizeof(errors), errmsg) != 0)
		return -1;
	/*
	 * The file may be torn while it is written, or spoilt by a bad disk.
	 * Newer versions of pg_controldata warn on standard error.
	 */
	damaged = strstr(output, "WARNING") != NULL ||
	    strstr(errors, "untrustworthy") != NULL;
	for (char *rest = output; rest != NULL;)
		parse_line(strsep(&rest, "\n"), control);
	control->shut_down = strcmp(control->state, "shut down") == 0 ||
	    strcmp(control->state, "shut down in recovery") == 0;
	if (damaged)
		return fail(errmsg,
		    "file \"%s/" CONTROL_FILE_PATH
		    "\" is damaged: its checksum does not match",
		    data_dir);
	if (control->system_identifier == 0 || control->state[0] == '\0')
		return fail(errmsg, "could not parse the output of \"%s\"",
		    program);
	return 0;
}

static int
has_file(const struct postgres *pg, const char *name, char *errmsg)
{
	return file_exists(PATH_JOIN(pg->data_dir, name), errmsg);
}

int
postgres_read_control(const struct postgres *pg,
    struct postgres_control *control, char *errmsg)
{
	int found = has_file(pg, CONTROL_FILE_PATH, errmsg);

	memset(control, 0, sizeof(*control));
	if (found <= 0)
		return found;
	if (control_file_ask(pg->data_dir, pg->bin_dir, control, errmsg) != 0)
		return -1;
	found = has_file(pg, "backup_label", errmsg);
	if (found < 0)
		return -1;
	control->exists = true;
	control->backup_label = found == 1;
	if (strcmp(control->state, "shut down") == 0)
		control->shutdown_end_lsn = postgres_checkpoint_end(pg,
		    control);
	return 0;
}

/* ---- from the bytes ---- */

/* Returns 0 for an unknown layout, and 13 for that of PostgreSQL 13 to 16. */
static unsigned
major_of(const struct control_file *control)
{
	const struct slice file = { control->bytes, sizeof(control->bytes) };
	const uint32_t version = slice_number(file,
	    PG_MEMBER(ControlFileData, pg_control_version, 8, 4));
	const uint32_t major = version / 100;
	const uint32_t known = PG_CONSTANT(PG_CONTROL_VERSION,
	    major < 17 ? 1300 : (major < 19 ? major * 100 : 1905));

	return version == known ? major : 0;
}

static size_t
crc_offset(unsigned major)
{
	return PG_OFFSET(ControlFileData, crc,
	    major < 18 ? 288 : (major < 19 ? 292 : 308));
}

bool
control_file_parse(struct control_file *control)
{
	const struct slice file = { control->bytes, sizeof(control->bytes) };
	const struct slice copy = { file.data + AT_CHECKPOINT,
		file.len - AT_CHECKPOINT };
	const uint32_t state = slice_number(file, AT_STATE, 4);
	const unsigned major = major_of(control);
	const size_t crc = crc_offset(major);
	struct control_value v;
	double float_format;

	for (size_t i = 0; (v = value_at(i, major)).label != NULL; i++)
		store(&control->values, &v,
		    v.width == 8 ? slice_number64(file, v.offset) :
				   slice_number(file, v.offset, v.width));
	control->checkpoint =
	    wal_decode_checkpoint(control->values.checkpoint_lsn, copy, major);
	control->is_standby = state == SHUT_DOWN_IN_RECOVERY ||
	    state == IN_ARCHIVE_RECOVERY;
	memcpy(&float_format, file.data + AT_FLOAT_FORMAT(major),
	    sizeof(float_format));
	return major != 0 && control->values.blocks_per_file != 0 &&
	    float_format == PG_CONSTANT(FLOATFORMAT_VALUE, 1234567.0) &&
	    crc32c_of(file.data, crc) == slice_number(file, crc, 4);
}

int
control_file_read(const char *data_dir, struct control_file *control,
    char *errmsg)
{
	const char *path = PATH_JOIN(data_dir, CONTROL_FILE_PATH);
	int fd, result = 0;

	memset(control, 0, sizeof(*control));
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0 || read(fd, control->bytes, sizeof(control->bytes)) < 0) {
		result = errno == ENOENT ? 1 : -1;
		file_fail(errmsg, "read file", path);
	}
	file_close(fd);
	(void)control_file_parse(control);
	return result;
}

bool
control_file_is_logical(const char *data_dir)
{
	struct control_file control;
	const struct slice file = { control.bytes, sizeof(control.bytes) };
	char errmsg[ERRMSG_MAX];
	unsigned major;

	(void)control_file_read(data_dir, &control, errmsg);
	major = major_of(&control);
	return slice_number(file,
		   PG_MEMBER(ControlFileData, wal_level, major < 19 ? 172 : 180,
		       4)) == PG_CONSTANT(WAL_LEVEL_LOGICAL, 2);
}

static void
renew_crc(struct control_file *control)
{
	const size_t offset = crc_offset(major_of(control));
	const uint32_t crc = crc32c_of(control->bytes, offset);

	memcpy(control->bytes + offset, &crc, sizeof(crc));
}

void
control_file_set_standby(struct control_file *control, lsn_t min_recovery,
    uint32_t timeline)
{
	const uint32_t state = SHUT_DOWN_IN_RECOVERY;
	const unsigned major = major_of(control);

	memcpy(control->bytes + AT_STATE, &state, sizeof(state));
	memcpy(control->bytes + AT_MIN_RECOVERY(major), &min_recovery.value,
	    sizeof(min_recovery.value));
	memcpy(control->bytes + AT_MIN_TIMELINE(major), &timeline,
	    sizeof(timeline));
	renew_crc(control);
}

void
control_file_set_checksums(struct control_file *control, bool is_on)
{
	const uint32_t version = is_on;

	memcpy(control->bytes + AT_CHECKSUMS(major_of(control)), &version,
	    sizeof(version));
	renew_crc(control);
}

/* All values are in the first sector, so PostgreSQL too writes the file in place. */
int
control_file_store_checksums(const char *data_dir, bool is_on, char *errmsg)
{
	const char *path = PATH_JOIN(data_dir, CONTROL_FILE_PATH);
	struct control_file control;
	int fd, result = 0;

	if (control_file_read(data_dir, &control, errmsg) != 0)
		return -1;
	if (!control_file_parse(&control))
		return fail(errmsg, "file \"%s\" has an unknown format", path);
	control_file_set_checksums(&control, is_on);
	fd = open(path, O_WRONLY | O_CLOEXEC);
	if (fd < 0 ||
	    file_write_all(fd, control.bytes, sizeof(control.bytes)) != 0 ||
	    fsync(fd) != 0)
		result = file_fail(errmsg, "write file", path);
	file_close(fd);
	return result;
}

int
backup_label_start(const char *label, lsn_t *start)
{
	char text[LSN_TEXT_MAX] = "";

	(void)sscanf(label, "START WAL LOCATION: %17s", text);
	return lsn_parse(text, start);
}
