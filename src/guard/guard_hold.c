/*
 * guard_hold.c - holds the processes of a primary that may have been replaced.
 *
 * A voter lets no other node be promoted for a short time after each of its
 * grants.  When that time is over, PostgreSQL must answer nobody.  While the agent
 * gets no grants, as during its restart, the guard asks the voters itself.  That
 * only puts off the hold, and never extends the lease.
 */
#include "guardrun.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include "guard/procfs.h"

#define MS 1000000LL
/* A shutdown is looked at this often until the postmaster has begun it. */
#define STOP_LOOK_MS 2

static void
hang_up(struct pollfd *call)
{
	if (call->fd != -1)
		close(call->fd);
	call->fd = -1;
}

/* Begins to connect, and returns the socket or -1. */
static int
call_voter(const struct guard_voter *voter)
{
	struct sockaddr_in v4 = { .sin_family = AF_INET,
		.sin_port = htons(voter->port) };
	struct sockaddr_in6 v6 = { .sin6_family = AF_INET6,
		.sin6_port = htons(voter->port) };
	const bool is_v4 = inet_pton(AF_INET, voter->host, &v4.sin_addr) == 1;
	int fd;

	if (!is_v4 && inet_pton(AF_INET6, voter->host, &v6.sin6_addr) != 1)
		return -1;
	fd = socket(is_v4 ? AF_INET : AF_INET6,
	    SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd == -1 ||
	    connect(fd, is_v4 ? (void *)&v4 : (void *)&v6,
		is_v4 ? sizeof(v4) : sizeof(v6)) == 0 ||
	    errno == EINPROGRESS)
		return fd;
	close(fd);
	return -1;
}

static void
ask_voters(struct guard_hold *hold, const struct guard_page_voters *voters,
    int64_t now)
{
	hold->asked = *voters;
	hold->asked_ns = now;
	guard_grant_own(&hold->asked, now);
	guard_put_off_hold(&hold->time_ns, &hold->asked);
	for (uint32_t i = 0; i < VOTERS_MAX; i++) {
		hang_up(&hold->calls[i]);
		if (i < voters->count)
			hold->calls[i] = (struct pollfd){
				.fd = call_voter(&voters->list[i]),
				.events = POLLOUT
			};
	}
}

/* Sends the request once the connection is made, and then reads the answer. */
static void
talk_to_voter(struct guard_hold *hold, uint32_t i)
{
	struct guard_voter *voter = &hold->asked.list[i];
	struct pollfd *call = &hold->calls[i];
	struct guard_answer answer;

	if (call->events == POLLOUT) {
		call->events = POLLIN;
		if (send(call->fd, voter->request, voter->request_len,
			MSG_NOSIGNAL) == voter->request_len)
			return;
	} else if (recv(call->fd, &answer, sizeof(answer), 0) ==
		sizeof(answer) &&
	    ntohl(answer.magic) == GUARD_ANSWER_MAGIC) {
		voter->until_ns = hold->asked_ns +
		    ntohl(answer.hold_after_ms) * MS;
	}
	hang_up(call);
}

/*
 * A postmaster that sleeps again after its SIGINT has told every backend to exit.
 * None of them answers another query, so they may all run.
 */
static bool
has_begun_shutdown(struct guard *guard)
{
	struct procfs_entry entry;

	if (guard->half.features & GUARD_IS_HOLDING)
		kill(guard->postmaster, SIGCONT);
	guard->hold.shuts_down = procfs_read(guard->postmaster, &entry) == 0 &&
	    entry.state == 'S';
	return guard->hold.shuts_down;
}

/* Returns whether the server must be held now, and sets hold->next_ns. */
static bool
must_hold(struct guard *guard, int64_t now)
{
	struct guard_hold *hold = &guard->hold;
	struct guard_page_voters voters;
	int64_t ask_ns;

	hold->next_ns = INT64_MAX;
	if (!guard->agent.armed || !guard->agent.has_voters ||
	    hold->shuts_down || !guard_page_read_voters(guard->page, &voters))
		return false;
	guard_put_off_hold(&hold->time_ns, &voters);
	guard_put_off_hold(&hold->time_ns, &hold->asked);
	ask_ns = guard_ask_time_ns(&voters, hold->time_ns, hold->asked_ns);
	if (ask_ns <= now) {
		ask_voters(hold, &voters, now);
		ask_ns = guard_ask_time_ns(&voters, hold->time_ns, now);
	}
	hold->next_ns = now < hold->time_ns && hold->time_ns < ask_ns ?
	    hold->time_ns :
	    ask_ns;
	if (now < hold->time_ns || guard->half.state != GUARD_STOPPING)
		return now >= hold->time_ns;
	if (has_begun_shutdown(guard))
		return false;
	hold->next_ns = now + STOP_LOOK_MS * MS;
	return true;
}

bool
guard_hold_look(struct guard *guard)
{
	struct guard_hold *hold = &guard->hold;
	const bool was_held = (guard->half.features & GUARD_IS_HOLDING) != 0;

	if (guard->half.state >= GUARD_KILLING)
		return false;
	for (uint32_t i = 0; i < VOTERS_MAX; i++)
		if (hold->calls[i].fd != -1 && poll(&hold->calls[i], 1, 0) == 1)
			talk_to_voter(hold, i);
	if (must_hold(guard, guard_now_ns()) == was_held)
		return false;
	guard_signal_all(guard, was_held ? SIGCONT : SIGSTOP);
	guard->half.features ^= GUARD_IS_HOLDING;
	return true;
}
