/*
 * workers_test.c - tests that one kind of work never waits for another kind.
 */
#include "lib/workers.h"

#include <netdb.h>

#include "tap.h"

#define STUCK_EACH 20 /* more jobs than any kind has threads */
#define IN_ORDER   5

static uv_sem_t disk;
static unsigned ended, cancelled;
static char order[IN_ORDER + 1];

static void
hang(uv_work_t *request)
{
	(void)request;
	uv_sem_wait(&disk);
}

static void
note(uv_work_t *request)
{
	if (request->data != NULL)
		order[strlen(order)] = *(char *)request->data;
}

static void
count(uv_work_t *request, int status)
{
	(void)request;
	ended++;
	cancelled += status == UV_ECANCELED;
}

static void
resolved(uv_getaddrinfo_t *request, int status, struct addrinfo *addresses)
{
	*(bool *)request->data = status == 0 && addresses != NULL;
	uv_freeaddrinfo(addresses);
	ended++;
}

static void
await_ended(uv_loop_t *loop, unsigned wanted)
{
	while (ended < wanted)
		uv_run(loop, UV_RUN_ONCE);
	ended = 0;
}

static bool
resolves(uv_loop_t *loop, const char *host)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM };
	bool found = false;
	uv_getaddrinfo_t request = { .data = &found };

	if (workers_resolve(loop, &request, resolved, host, "5432", &hints) ==
	    0)
		await_ended(loop, 1);
	return found;
}

static void
test_order(uv_loop_t *loop)
{
	static char letters[] = "abcde";
	static uv_work_t requests[IN_ORDER];
	unsigned i;

	for (i = 0; i < IN_ORDER; i++) {
		requests[i].data = &letters[i];
		workers_queue(loop, WORKERS_STATE, &requests[i], note, count);
	}
	await_ended(loop, IN_ORDER);
	is_text(order, letters, "state files are written in order");
}

static void
test_stuck(uv_loop_t *loop)
{
	static uv_work_t stuck[WORKERS_KIND_COUNT][STUCK_EACH], store, kill;
	enum workers_kind kind;
	unsigned i, queued = 0;

	for (kind = WORKERS_STATE; kind < WORKERS_KIND_COUNT; kind++)
		for (i = 0; i < STUCK_EACH; i++)
			queued += workers_queue(loop, kind, &stuck[kind][i],
				      hang, count) == 0;
	workers_queue(loop, WORKERS_STORE, &store, note, count);
	workers_queue(loop, WORKERS_KILL, &kill, note, count);
	await_ended(loop, 2);
	is_int(cancelled, 0, "the store and the kill run while all else hangs");
	ok(resolves(loop, "127.0.0.1"), "a numeric address needs no thread");

	while (workers_busy_ms(WORKERS_DATA) == 0)
		uv_sleep(1);
	ok(!workers_drain(20), "draining gives up on stuck work");
	is_int(workers_busy_ms(WORKERS_STORE), 0, "an idle kind is not busy");
	ok(!workers_cancel(&stuck[WORKERS_DATA][0]), "begun work goes on");
	ok(workers_cancel(&stuck[WORKERS_DATA][STUCK_EACH - 1]),
	    "queued work can be called off");
	await_ended(loop, 1);
	is_int(cancelled, 1, "and its caller hears of that");

	for (i = 1; i < queued; i++)
		uv_sem_post(&disk);
	await_ended(loop, queued - 1);
	ok(workers_drain(20), "all work ends when the disk answers");
}

int
main(void)
{
	uv_loop_t *loop = uv_default_loop();

	uv_sem_init(&disk, 0);
	test_order(loop);
	ok(resolves(loop, "localhost"), "a name is resolved");
	test_stuck(loop);
	uv_run(loop, UV_RUN_DEFAULT);
	is_int(uv_loop_close(loop), 0, "no handle is left in the loop");
	return done_testing();
}
