/*
 * starting_server_test.c - tests that the agent finds the socket of a starting
 * server, whenever it reads postmaster.pid.
 */
#include <stdlib.h>

#include "../../src/postgres/sql/probe_login.h"
#include "lib/file.h"
#include "postgres/postgres.h"
#include "tap.h"

#define HEAD	      "4711\n/data\n1700000000\n5433\n"
#define SHARED_MEMORY " 10978653   1572866\n"
#define SOCKET_DIR    "/var/lib/postgresql/run"

/* The versions of postmaster.pid that PostgreSQL writes when it starts. */
static const char *const versions[] = {
	HEAD "\n",
	HEAD "\n\n" SHARED_MEMORY,
	HEAD "\n*\n" SHARED_MEMORY,
	HEAD SOCKET_DIR "\n*\n" SHARED_MEMORY,
	HEAD SOCKET_DIR "\n*\n" SHARED_MEMORY "starting\n",
};
enum {
	VERSIONS = sizeof(versions) / sizeof(versions[0]),
	FIRST_WITH_SOCKET = 3
};

/* The next read begins in versions[present] and ends in versions[coming]. */
static size_t present, coming;

/* The linker redirects file reads here, and requires the reserved name. */
/* NOLINTNEXTLINE(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
__typeof__(file_load) __wrap_file_load;

int
__wrap_file_load(const char *path, char **text, char *errmsg)
{
	const char *beginning = versions[present];

	(void)path;
	errmsg[0] = '\0';
	present = coming;
	return asprintf(text, "%s%s", beginning,
		   versions[coming] + strlen(beginning)) < 0 ?
	    -1 :
	    0;
}

static void
test_rewritten_during_read(size_t from, size_t to)
{
	static const struct postgres pg = { .data_dir = "/data" };
	char host[CONF_PATH_MAX], port[16], errmsg[ERRMSG_MAX];
	pid_t pid;

	present = from;
	coming = to;
	ok(postgres_read_pidfile(&pg, &pid, host, sizeof(host), port,
	       sizeof(port), errmsg) == 0,
	    "postmaster.pid changes from version %zu to %zu", from, to);
	is_text(host, to >= FIRST_WITH_SOCKET ? SOCKET_DIR : "",
	    "... and the host is that of the later version");
}

/* Returns after a connection attempt in which the server refused every role. */
static void
refuse_all_roles(struct probe_login *way)
{
	uint8_t tried[PROBE_LOGIN_PARTS] = { 0 };

	while (probe_login_try_next(way, "28000", tried))
		continue;
}

static void
test_own_socket_comes_later(void)
{
	uint8_t tried[PROBE_LOGIN_PARTS] = { 0 };
	struct probe_login way, client;

	probe_login_reset(&way, "/run/failoverd", SOCKET_DIR, "5433");
	ok(probe_login_try_next(&way, NULL, tried),
	    "the agent's socket is not open yet");
	is_text(probe_login_socket(&way), SOCKET_DIR,
	    "... so the user's is tried");
	probe_login_as_client(&client, &way);
	refuse_all_roles(&way);
	is_text(probe_login_socket(&way), "/run/failoverd/pg",
	    "after a refusal there, the agent's socket is tried again");
	refuse_all_roles(&client);
	is_text(probe_login_socket(&client), SOCKET_DIR,
	    "the check of the clients' login stays on the user's socket");
}

int
main(void)
{
	for (size_t from = 0; from < VERSIONS; from++)
		for (size_t to = from; to < VERSIONS; to++)
			test_rewritten_during_read(from, to);
	test_own_socket_comes_later();
	return done_testing();
}
