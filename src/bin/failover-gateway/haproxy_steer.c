/*
 * haproxy_steer.c - brings HAProxy's servers in line with the plans.
 *
 * It compares with what HAProxy says of itself, so it needs no memory of earlier
 * commands.  A server keeps its address for as long as it has sessions.
 */
#include "gateway.h"

#include <stdlib.h>
#include <string.h>

#include "core/shorten.h"
#include "core/texts.h"
#include "lib/clock.h"
#include "lib/log.h"

/* The columns of "show stat" never move; see section 9.1 of HAProxy's management guide. */
enum {
	COLUMN_BACKEND = 0,
	COLUMN_SERVER = 1,
	COLUMN_SESSIONS = 4,
	COLUMN_STATUS = 17,
	COLUMN_ADDRESS = 73
};

#define UNREACHABLE_MS 120000
/* The pool has a backend of its own, which follows the plan for the primary. */
#define BACKEND_POOL  BACKEND_COUNT
#define STEERED_COUNT (BACKEND_COUNT + 1)

const char *const backend_names[BACKEND_COUNT] = { "primary", "standbys",
	"health" };

struct backend_slot {
	char address[SERVER_TEXT_SIZE];
	bool is_enabled, has_sessions, is_given_up;
	int64_t disabled_ms, reached_ms;
};

static struct backend_slot slots[STEERED_COUNT][MEMBERS_MAX];

static const char *
name_of(int backend)
{
	return backend == BACKEND_POOL ? "pool" : backend_names[backend];
}

static const struct backend_plan *
plan_of(const struct gateway *g, int backend)
{
	return &g->plans[backend == BACKEND_POOL ? BACKEND_PRIMARY : backend];
}

static void
read_slot(char *line)
{
	const char *columns[COLUMN_ADDRESS + 1];
	long number;

	for (size_t i = 0; i < COUNT_OF(columns); i++)
		if ((columns[i] = strsep(&line, ",")) == NULL)
			return;
	number = columns[COLUMN_SERVER][0] == 's' ?
	    strtol(columns[COLUMN_SERVER] + 1, NULL, 10) :
	    0;
	for (int i = 0;
	     i < STEERED_COUNT && number >= 1 && number <= MEMBERS_MAX; i++)
		if (strcmp(columns[COLUMN_BACKEND], name_of(i)) == 0) {
			struct backend_slot *slot = &slots[i][number - 1];

			(void)snprintf(slot->address, sizeof(slot->address),
			    "%s ", columns[COLUMN_ADDRESS]);
			slot->is_enabled = !text_starts(columns[COLUMN_STATUS],
			    "MAINT");
			slot->has_sessions = strcmp(columns[COLUMN_SESSIONS],
						 "0") != 0;
		}
}

static bool
is_listed(const char *list, const struct backend_slot *slot)
{
	int len;

	LIST_EACH(list, address, len) {
		if (text_starts(address, slot->address))
			return true;
	}
	return false;
}

/* address is followed by a blank. */
static int
open_server(const struct gateway *g, int backend, const char *address, int len)
{
	const char *port = memrchr(address, ':', (size_t)len), *name, *command;
	const int bracket = address[0] == '[';
	struct backend_slot *all = slots[backend];
	int chosen = -1;

	for (int i = 0; i < MEMBERS_MAX && all[i].address[0] != '\0'; i++) {
		if (text_starts(address, all[i].address)) {
			chosen = i;
			break;
		}
		if (chosen < 0 && !all[i].is_enabled && !all[i].has_sessions)
			chosen = i;
	}
	if (chosen < 0 || all[chosen].is_enabled)
		return 0;
	all[chosen].is_enabled = true;
	(void)snprintf(all[chosen].address, SERVER_TEXT_SIZE, "%.*s ", len,
	    address);
	name = PATH_FORMAT("%s/s%d", name_of(backend), chosen + 1);
	command = PATH_FORMAT(
	    "set server %s addr %.*s port %ld; set server %s state ready\n",
	    name, (int)(port - address) - 2 * bracket, address + bracket,
	    strtol(port + 1, NULL, 10), name);
	return haproxy_ask(g, command) != NULL ? 0 : -1;
}

static int
close_sessions(const struct gateway *g, int backend, int number)
{
	log_info("gateway",
	    "closing the sessions to %sthat were meant for the %s",
	    slots[backend][number].address, name_of(backend));
	return haproxy_ask(g,
		   PATH_FORMAT("shutdown sessions server %s/s%d\n",
		       name_of(backend), number + 1)) != NULL ?
	    0 :
	    -1;
}

/* A host that refuses connections also resets the sessions that it has lost. */
static bool
is_unreachable(const struct gateway *g, const struct backend_slot *slot)
{
	for (const struct followed *f = g->agents; f < g->agents + AGENTS_MAX;
	     f++) {
		const struct endpoint *server = &f->postgres;
		char address[SERVER_TEXT_SIZE];

		shorten_format(address, sizeof(address),
		    strchr(server->ip, ':') != NULL ? "[%s]:%u " : "%s:%u ",
		    server->ip, server->port);
		if (f->member[0] != '\0' && strcmp(address, slot->address) == 0)
			return server->error[0] != '\0' &&
			    strcmp(server->error,
				uv_strerror(UV_ECONNREFUSED)) != 0;
	}
	return false;
}

/*
 * Linux sends no keepalives while data are unacknowledged.  TCP_USER_TIMEOUT would
 * cover that, but also ends a COPY whose server waits for a lock and reads nothing.
 */
static void
give_up_server(struct gateway *g, int backend, int number)
{
	struct backend_slot *slot = &slots[backend][number];

	if (slot->reached_ms == 0 || !is_unreachable(g, slot)) {
		slot->reached_ms = g->now_ms;
		slot->is_given_up = false;
	}
	if (slot->is_given_up || g->now_ms - slot->reached_ms < UNREACHABLE_MS)
		return;
	slot->is_given_up = !slot->has_sessions ||
	    close_sessions(g, backend, number) == 0;
	if (backend == BACKEND_PRIMARY &&
	    is_listed(plan_of(g, backend)->kept, slot))
		haproxy_end_former(g);
}

/* Returns 1 if the server still has sessions to be closed; or -1. */
static int
retire_server(const struct gateway *g, int backend, int number)
{
	const struct backend_plan *plan = plan_of(g, backend);
	struct backend_slot *slot = &slots[backend][number];
	const bool was_enabled = slot->is_enabled;

	if (was_enabled) {
		if (haproxy_ask(g,
			PATH_FORMAT("set server %s/s%d state maint\n",
			    name_of(backend), number + 1)) == NULL)
			return -1;
		slot->disabled_ms = clock_now_ms();
	}
	if (plan->keeps_all || is_listed(plan->kept, slot) ||
	    (!slot->has_sessions && !was_enabled))
		return 0;
	/* Attempts to connect would be closed too, so they get time to move on. */
	if (clock_now_ms() - slot->disabled_ms <
	    g->connect_ms + g->connect_ms / 5)
		return 1;
	return close_sessions(g, backend, number);
}

int
haproxy_steer(struct gateway *g)
{
	char *table = haproxy_ask(g, "show stat -1 4 -1\n");
	int pending = 0, result, len;

	g->has_former_sessions = true;
	if (table == NULL)
		return -1;
	while (table != NULL)
		read_slot(strsep(&table, "\n"));
	for (int backend = 0; backend < STEERED_COUNT; backend++) {
		const char *open = plan_of(g, backend)->open;

		for (int i = 0;
		     i < MEMBERS_MAX && slots[backend][i].address[0] != '\0';
		     i++) {
			give_up_server(g, backend, i);
			result = is_listed(open, &slots[backend][i]) ?
			    0 :
			    retire_server(g, backend, i);
			if (result < 0)
				return -1;
			pending |= result;
		}
		LIST_EACH(open, address, len) {
			if (open_server(g, backend, address, len) != 0)
				return -1;
		}
	}
	g->has_former_sessions = pending != 0;
	return pending;
}

void
haproxy_list_readers(char *list, size_t size)
{
	for (int i = 0; i < MEMBERS_MAX; i++) {
		const struct backend_slot *slot = &slots[BACKEND_STANDBYS][i];

		if (slot->is_enabled || slot->has_sessions)
			text_append(list, size, "%s", slot->address);
	}
}
