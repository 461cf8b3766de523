/*
 * wal_memory_file.c - stores struct wal_memory in a file in the state
 * directory.
 *
 * The file is rewritten at most once a second, and nothing waits for the write.
 * If the file is outdated or missing, the only effect is that some WAL loss may
 * go undetected.
 */
#include "execute/wal_check.h"

#include <stdlib.h>
#include <string.h>

#include "core/mutant.h"
#include "core/texts.h"
#include "lib/allocate.h"
#include "lib/file.h"
#include "lib/log.h"
#include "lib/path.h"
#include "server_tasks.h"

#define SAVE_EVERY_MS 1000
#define FILE_VERSION  1U

/* The file has one line per field, with its name and a hexadecimal number. */
/* clang-format off */
#define FIELD_LIST(X)							\
	X(version) X(cluster_high) X(cluster_low)			\
	X(acknowledged_epoch) X(acknowledged_lsn) X(acknowledged_promised) \
	X(acknowledged_revision)					\
	X(incarnation) X(own_epoch) X(own_lsn) X(own_promised)		\
	X(needed_epoch) X(needed_lsn) X(conflict_lsn)
/* clang-format on */

struct fields {
#define X(name) uint64_t name;
	FIELD_LIST(X)
#undef X
};

static uint64_t
number_of(const uint8_t bytes[8])
{
	uint64_t number = 0;
	int i;

	for (i = 0; i < 8; i++)
		number = number << 8U | bytes[i];
	return number;
}

static void
bytes_of(uint64_t number, uint8_t bytes[8])
{
	int i;

	for (i = 7; i >= 0; i--, number >>= 8U)
		bytes[i] = (uint8_t)number;
}

static void
put_line(char *text, const char *name, uint64_t number)
{
	text_append(text, WAL_MEMORY_TEXT_MAX, "%s %llX\n", name,
	    (unsigned long long)number);
}

void
wal_memory_format(const struct wal_memory *memory,
    char text[WAL_MEMORY_TEXT_MAX])
{
	const struct fields fields = { .version = FILE_VERSION,
		.cluster_high = number_of(memory->cluster_id),
		.cluster_low = number_of(memory->cluster_id + 8),
		.acknowledged_epoch = memory->cluster.position.epoch,
		.acknowledged_lsn = memory->cluster.position.lsn.value,
		.acknowledged_promised = memory->cluster.promised,
		.acknowledged_revision = memory->cluster.revision,
		.incarnation = memory->incarnation,
		.own_epoch = memory->own.position.epoch,
		.own_lsn = memory->own.position.lsn.value,
		.own_promised = memory->own.promised,
		.needed_epoch = memory->needed.epoch,
		.needed_lsn = memory->needed.lsn.value,
		.conflict_lsn = memory->conflict_end.value };

	text[0] = '\0';
#define X(name) put_line(text, #name, fields.name);
	FIELD_LIST(X)
#undef X
	if (memory->in_doubt)
		put_line(text, "in_doubt", 1);
}

/*
 * Returns the start of the next line, or NULL if this line is not the expected
 * field.
 */
static const char *
get_line(const char *text, const char *name, uint64_t *number)
{
	const size_t len = strlen(name);
	size_t digits;

	if (text == NULL || strncmp(text, name, len) != 0 || text[len] != ' ')
		return NULL;
	text += len + 1;
	digits = strspn(text, "0123456789ABCDEF");
	if (digits == 0 || digits > 16 || text[digits] != '\n')
		return NULL;
	*number = strtoull(text, NULL, 16);
	return text + digits + 1;
}

int
wal_memory_parse(const char *text, struct wal_memory *memory)
{
	struct fields fields = { 0 };
	uint64_t in_doubt = 0;

	memset(memory, 0, sizeof(*memory));
	/* A later release may append more lines. */
#define X(name) text = get_line(text, #name, &fields.name);
	FIELD_LIST(X)
#undef X
	if (text == NULL || fields.version != FILE_VERSION ||
	    fields.incarnation > UINT32_MAX)
		return -1;
	bytes_of(fields.cluster_high, memory->cluster_id);
	bytes_of(fields.cluster_low, memory->cluster_id + 8);
	memory->cluster = (struct acknowledged){
		{ fields.acknowledged_epoch, { fields.acknowledged_lsn } },
		fields.acknowledged_promised != 0,
		(uint32_t)fields.acknowledged_revision
	};
	memory->incarnation = (uint32_t)fields.incarnation;
	memory->own = (struct acknowledged){ { fields.own_epoch,
						 { fields.own_lsn } },
		fields.own_promised != 0, 0 };
	memory->needed = (struct position){ fields.needed_epoch,
		{ fields.needed_lsn } };
	memory->conflict_end.value = fields.conflict_lsn;
	(void)get_line(text, "in_doubt", &in_doubt);
	memory->in_doubt = in_doubt != 0;
	return 0;
}

static int
load_run(struct task *task)
{
	struct wal_memory_work *work = (struct wal_memory_work *)task;
	const int exists = file_exists(work->path, task->errmsg);

	return exists <= 0 ? exists :
			     file_read_text(work->path, work->text,
				 sizeof(work->text), task->errmsg);
}

void
wal_memory_load(struct server *server)
{
	struct local *local = server->local;
	struct wal_memory_work work = { .task = { .kind = TASK_LOAD_WAL_MEMORY,
					    .run = load_run } };

	path_format(work.path, "%s/%s", local->conf.state_dir, WAL_MEMORY_FILE);
	if (local->world->perform(local->world, &work.task) != 0) {
		log_warning("look", "%s", work.task.errmsg);
		return;
	}
	if (work.text[0] == '\0' || RULE_OFF("position-stored"))
		return;
	if (wal_memory_parse(work.text, &local->wal_memory) != 0)
		log_warning("look",
		    "file \"%s\" is damaged and will be replaced", work.path);
	else
		memcpy(server->wal.written, work.text, sizeof(work.text));
}

static int
save_run(struct task *task)
{
	struct wal_memory_work *work = (struct wal_memory_work *)task;

	return file_write_text(work->path, work->text, task->errmsg);
}

static void
save_done(struct task *task)
{
	struct wal_memory_work *work = (struct wal_memory_work *)task;
	struct wal_check *wal = &work->server->wal;

	wal->writing = false;
	if (task->result == 0)
		memcpy(wal->written, work->text, sizeof(wal->written));
	else if (!wal->write_failed)
		log_warning("look", "%s", task->errmsg);
	wal->write_failed = task->result != 0;
	free(work);
}

void
wal_memory_save(struct server *server)
{
	struct local *local = server->local;
	struct wal_check *wal = &server->wal;
	char text[WAL_MEMORY_TEXT_MAX];
	struct wal_memory_work *work;

	if (wal->writing ||
	    (!wal->urgent && !monotime_is_never(wal->written_at) &&
		monotime_diff_ms(local->now, wal->written_at) < SAVE_EVERY_MS))
		return;
	wal->urgent = false;
	/* Padding that differs only costs the comparison of the texts. */
	if (wal->is_saved &&
	    memcmp((const char *)&wal->compared,
		(const char *)&local->wal_memory, sizeof(wal->compared)) == 0)
		return;
	wal_memory_format(&local->wal_memory, text);
	memcpy(&wal->compared, &local->wal_memory, sizeof(wal->compared));
	wal->is_saved = strcmp(text, wal->written) == 0;
	if (wal->is_saved)
		return;
	work = allocate(sizeof(*work));
	work->server = server;
	path_format(work->path, "%s/%s", local->conf.state_dir,
	    WAL_MEMORY_FILE);
	memcpy(work->text, text, sizeof(text));
	wal->written_at = local->now;
	wal->writing = local_begin(local, &work->task, TASK_SAVE_WAL_MEMORY,
	    save_run, save_done);
	if (!wal->writing)
		free(work);
}

bool
wal_memory_save_doubt(struct server *server)
{
	struct local *local = server->local;
	struct wal_memory doubt = { .in_doubt = local->conf.has_postgresql &&
		    !RULE_OFF("history-wal-kept") };
	char text[WAL_MEMORY_TEXT_MAX];

	memcpy(doubt.cluster_id, raftio_identity(local->raftio)->cluster_id,
	    sizeof(doubt.cluster_id));
	local->wal_memory = doubt;
	wal_memory_save(server);
	wal_memory_format(&doubt, text);
	return !server->wal.writing && strcmp(text, server->wal.written) == 0;
}
