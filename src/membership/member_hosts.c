/*
 * member_hosts.c - remembers where the members were met.
 *
 * The file has one line per member, with the four texts of struct member_host.  If
 * it is missing or damaged, the first agent that calls for a member is believed.
 */
#include "membership/member_hosts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/texts.h"
#include "lib/allocate.h"
#include "lib/file.h"
#include "lib/log.h"
#include "lib/path.h"

#define FILE_NAME "member_hosts"

static_assert(NAME_MAX_LEN == 31 && PEER_HOST_SIZE == 48,
    "the widths in member_hosts_load() must fit struct member_host");

static struct member_host
new_entry(const struct peer_hello *hello)
{
	struct member_host host = { .answered_at = "-", .called_from = "-" };

	memcpy(host.node, hello->node, sizeof(host.node));
	text_hex(host.key, hello->key_hash, 4);
	return host;
}

const struct member_host *
member_hosts_find(const struct member_hosts *hosts,
    const struct peer_hello *hello)
{
	const struct member_host wanted = new_entry(hello);

	for (unsigned i = 0; i < MEMBERS_MAX; i++)
		if (strcmp(hosts->list[i].node, wanted.node) == 0 &&
		    strcmp(hosts->list[i].key, wanted.key) == 0)
			return &hosts->list[i];
	return NULL;
}

const char *
member_hosts_last(const struct member_hosts *hosts, const char *node)
{
	for (unsigned i = 0; i < MEMBERS_MAX; i++) {
		const struct member_host *host = &hosts->list[i];

		if (strcmp(host->node, node) == 0)
			return host->answered_at[0] != '-' ? host->answered_at :
							     host->called_from;
	}
	return "-";
}

/* Returns the node's entry, or else a free one, or else that of a former member. */
static struct member_host *
entry_for(struct member_hosts *hosts, const struct state *state,
    const char *node)
{
	struct member_host *former = &hosts->list[0];

	for (unsigned i = 0; i < MEMBERS_MAX; i++) {
		struct member_host *host = &hosts->list[i];

		if (host->node[0] == '\0' || strcmp(host->node, node) == 0)
			return host;
		if (state_member_named(state, host->node) == NULL)
			former = host;
	}
	return former;
}

void
member_hosts_note(struct member_hosts *hosts, const struct state *state,
    const struct peer_hello *hello)
{
	struct member_host *host = entry_for(hosts, state, hello->node);
	char *number = hello->dialled ? host->answered_at : host->called_from;

	/* Once a member has moved, its former host is no longer believed. */
	if (member_hosts_find(hosts, hello) != host ||
	    (host->agent_start != hello->agent_start &&
		strcmp(host->answered_at, hello->host) != 0 &&
		strcmp(host->called_from, hello->host) != 0))
		*host = new_entry(hello);
	host->agent_start = hello->agent_start;
	if (strcmp(number, hello->host) == 0)
		return;
	memcpy(number, hello->host, PEER_HOST_SIZE);
	hosts->unsaved = true;
}

static int
load_run(struct task *task)
{
	struct member_hosts_work *work = (struct member_hosts_work *)task;

	return file_read_text(work->path, work->text, sizeof(work->text),
	    task->errmsg);
}

void
member_hosts_load(struct member_hosts *hosts, struct local *local)
{
	struct member_hosts_work work = { .task.kind = TASK_LOAD_MEMBER_HOSTS,
		.task.run = load_run };
	struct member_host host = { 0 };
	const char *text = work.text;
	int len = 0;

	path_format(work.path, "%s/%s", local->conf.state_dir, FILE_NAME);
	if (local->world->perform(local->world, &work.task) != 0)
		return;
	for (unsigned i = 0; i < MEMBERS_MAX; i++, text += len) {
		if (sscanf(text, "%31s %8s %47s %47s%n", host.node, host.key,
			host.answered_at, host.called_from, &len) != 4)
			return;
		hosts->list[i] = host;
	}
}

static int
save_run(struct task *task)
{
	struct member_hosts_work *work = (struct member_hosts_work *)task;

	return file_write_text(work->path, work->text, task->errmsg);
}

static void
save_done(struct task *task)
{
	struct member_hosts_work *work = (struct member_hosts_work *)task;

	work->hosts->saving = false;
	if (task->result != 0)
		log_warning("link", "%s", task->errmsg);
	free(work);
}

void
member_hosts_save(struct member_hosts *hosts, struct local *local)
{
	struct member_hosts_work *work;

	if (!hosts->unsaved || hosts->saving)
		return;
	work = allocate(sizeof(*work));
	work->hosts = hosts;
	path_format(work->path, "%s/%s", local->conf.state_dir, FILE_NAME);
	for (unsigned i = 0; i < MEMBERS_MAX; i++) {
		const struct member_host *host = &hosts->list[i];

		if (host->node[0] != '\0')
			text_append(work->text, sizeof(work->text),
			    "%s %s %s %s\n", host->node, host->key,
			    host->answered_at, host->called_from);
	}
	hosts->saving = local_begin(local, &work->task, TASK_SAVE_MEMBER_HOSTS,
	    save_run, save_done);
	hosts->unsaved = !hosts->saving;
	if (!hosts->saving)
		free(work);
}
