/*
 * children_test.c - tests the inspection of a postmaster's children through
 * /proc.  This program acts as the postmaster, and its children set process
 * titles and signal handlers as PostgreSQL's do.
 */
#include "postgres/postgres.h"

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "lib/path.h"
#include "tap.h"

#define SEGMENT (16ull << 20)

const char *mutant;

/* These stages of a process differ in what it does with SIGINT. */
#define FORKED	  "blocks"
#define BACKEND	  "catches"
#define AUXILIARY "ignores"

static void
on_interrupt(int number)
{
	(void)number;
}

static void
set_up_signals(const char *stage)
{
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, SIGINT);
	signal(SIGINT, strcmp(stage, AUXILIARY) == 0 ? SIG_IGN : on_interrupt);
	sigprocmask(strcmp(stage, FORKED) == 0 ? SIG_BLOCK : SIG_UNBLOCK, &set,
	    NULL);
}

/* Sets the process title by overwriting argv, as set_ps_display() does. */
static void
show_title(char **argv, const char *title)
{
	char *end = argv[2] + strlen(argv[2]);
	size_t size = (size_t)(end - argv[0]);

	memset(argv[0], 0, size);
	memcpy(argv[0], title, strlen(title));
}

/*
 * Runs as a child with the variables STAGE, TITLE and FILE: sets the signals and
 * the title, opens the file, and waits to be killed.
 */
static int
be_a_child(char **argv)
{
	char stage[16], title[128], file[CONF_PATH_MAX];

	snprintf(stage, sizeof(stage), "%s", getenv("STAGE"));
	snprintf(title, sizeof(title), "%s", getenv("TITLE"));
	snprintf(file, sizeof(file), "%s", getenv("FILE"));
	if (file[0] != '\0' && open(file, O_RDONLY | O_CREAT, 0600) == -1)
		return 1;
	set_up_signals(stage);
	if (title[0] != '\0')
		show_title(argv, title);
	if (write(1, "!", 1) != 1)
		return 1;
	for (;;)
		pause();
}

static pid_t
start_with(char *const argv[], const char *stage, const char *title,
    const char *file)
{
	int ready[2];
	char there;
	pid_t pid;

	if (pipe(ready) == -1 || (pid = fork()) == -1)
		return -1;
	if (pid == 0) {
		dup2(ready[1], 1);
		setenv("STAGE", stage, 1);
		setenv("TITLE", title, 1);
		setenv("FILE", file, 1);
		execv("/proc/self/exe", argv);
		_exit(1);
	}
	close(ready[1]);
	ok(read(ready[0], &there, 1) == 1, "a child \"%s\"", title);
	close(ready[0]);
	return pid;
}

static pid_t
start(const char *stage, const char *title, const char *file)
{
	static char room[200];
	char *const argv[] = { room, room, room, NULL };

	memset(room, 'x', sizeof(room) - 1);
	return start_with(argv, stage, title, file);
}

static void
end(pid_t pid)
{
	kill(pid, SIGKILL);
	waitpid(pid, NULL, 0);
}

/*
 * Returns the start LSN of the WAL file that is detected for a startup process
 * with this title.
 */
static uint64_t
place(const char *title, const char *file, uint64_t segment_bytes)
{
	pid_t pid = start(AUXILIARY, title, file);
	lsn_t lsn = postgres_replayed_file(getpid(), segment_bytes);

	end(pid);
	return lsn.value;
}

static void
test_replay(void)
{
	char directory[] = "/tmp/children_test.XXXXXX", file[128];

	is_int(place("postgres: startup recovering 0000000100000A2B000000FF",
		   "", SEGMENT),
	    0xA2BFF000000, "the file that is replayed");
	is_int(place("postgres: 15/main: startup waiting for "
		     "000000030000000000000002",
		   "", SEGMENT),
	    2 * SEGMENT, "... or waited for");
	is_int(place("postgres: startup recovering 000000010000000000000003",
		   "", 64 << 20),
	    3 * (64ull << 20), "of another size");
	is_int(place("postgres: startup recovering 000000010000000000000003",
		   "", 0),
	    3 * SEGMENT, "... that is not known yet");
	is_int(place("postgres: startup", "", SEGMENT), 0, "it says nothing");
	is_int(place("postgres: bob startup recovering "
		     "000000010000000000000003",
		   "", SEGMENT),
	    0, "somebody's session");
	if (mkdtemp(directory) == NULL)
		return;
	snprintf(file, sizeof(file), "%s/000000010000000000000004", directory);
	is_int(place("postgres: startup", file, SEGMENT), 4 * SEGMENT,
	    "with update_process_title off its open file tells");
	unlink(file);
	rmdir(directory);
}

static int
walreceivers(const char *stage, const char *title)
{
	const pid_t pid = start(stage, title, "");
	const int count = postgres_count_walreceivers(getpid());

	end(pid);
	return count;
}

static void
test_walreceiver(void)
{
	is_int(walreceivers(FORKED, "postgres: 15/main: walreceiver "), 1,
	    "one that has not set up its signals");
	is_int(walreceivers(AUXILIARY, "postgres: walreceiver"), 1,
	    "one that connects");
	is_int(walreceivers(AUXILIARY, "postgres: walreceiver connecting"), 1,
	    "in the word of 19");
	is_int(walreceivers(AUXILIARY, "postgres: walreceiver napping"), 1,
	    "in a word of a later version");
	is_int(walreceivers(AUXILIARY,
		   "postgres: walreceiver streaming 0/3000148"),
	    1, "one that streams");
	is_int(walreceivers(BACKEND,
		   "postgres: walreceiver streaming 0/3000148"),
	    0, "a backend is none, even with the very same title");
	is_int(walreceivers(FORKED, "postgres: walreceiver streaming [local] "),
	    0, "nor is one that has just read its client's names");
	is_int(walreceivers(BACKEND,
		   "postgres: autovacuum worker x: walreceiver"),
	    0, "nor a worker in a database with such a name");
}

static void
test_impostors(void)
{
	const pid_t children[] = {
		start(BACKEND,
		    "postgres: startup recovering 000000010000000000000009",
		    ""),
		start(BACKEND, "postgres: archiver last was 1 [local] idle",
		    ""),
		start(BACKEND, "postgres: walreceiver idle [local] idle", ""),
		start(AUXILIARY,
		    "postgres: startup recovering 000000010000000000000003",
		    "")
	};
	char errmsg[ERRMSG_MAX];

	is_int(postgres_replayed_file(getpid(), SEGMENT).value, 3 * SEGMENT,
	    "the startup process is found beside a client of that name");
	is_int(postgres_terminate_walreceivers(getpid(), errmsg), 0,
	    "no client is terminated as a walreceiver");
	(void)postgres_end_archiver(getpid(), true);
	for (size_t i = 0; i < 4; i++) {
		int status = 0;

		/* The first fatal signal decides the status. */
		kill(children[i], SIGKILL);
		waitpid(children[i], &status, 0);
		is_int(WTERMSIG(status), SIGKILL, "no signal has reached it");
	}
}

static void
test_copiers(void)
{
	char program[] = "/bin/pg_rewind", option[] = "-D";
	char errmsg[ERRMSG_MAX];
	struct postgres pg = { 0 };
	char *const argv[] = { program, option, pg.data_dir, NULL };
	pid_t copier, backend;
	int status = 0;

	snprintf(pg.data_dir, sizeof(pg.data_dir), "/none/%d", (int)getpid());
	copier = start_with(argv, BACKEND, "", "");
	backend = start(BACKEND,
	    PATH_FORMAT("postgres: /pg_rewind -D %s x [local]", pg.data_dir),
	    "");
	is_int(postgres_end_copiers(&pg, errmsg), 0, "copiers are ended");
	ok(waitpid(copier, &status, 0) == copier && WTERMSIG(status) == SIGKILL,
	    "a program with these arguments is killed");
	is_int(waitpid(backend, NULL, WNOHANG), 0,
	    "a backend with them in its title is not");
	end(backend);
}

/*
 * Forks a busy child that has no title yet, acting as a client's backend or as
 * an auxiliary process.  Either way, the child inherits a listening socket.
 */
static pid_t
fork_busy(bool client)
{
	volatile int spin = 1;
	int ends[2];
	pid_t pid;

	if (client && socketpair(AF_UNIX, SOCK_STREAM, 0, ends) != 0)
		return -1;
	pid = fork();
	while (pid == 0 && spin)
		;
	if (client) {
		close(ends[0]);
		close(ends[1]);
	}
	return pid;
}

static bool
becomes(int wanted)
{
	const struct timespec moment = { 0, 1000000 };
	int i;

	for (i = 0; i < 20000 && postgres_is_unsettled(getpid()) != wanted; i++)
		nanosleep(&moment, NULL);
	return i < 20000;
}

static monotime_t
boot_time(void)
{
	struct timespec ts;

	clock_gettime(CLOCK_BOOTTIME, &ts);
	return (monotime_t){ ts.tv_sec * INT64_C(1000000000) + ts.tv_nsec };
}

static void
test_crowd(void)
{
	const struct timespec ticks = { 0, 30000000 };
	int listener = socket(AF_UNIX, SOCK_STREAM, 0), i;
	pid_t clients[10], other;
	monotime_t since;

	for (i = 0; i < 5; i++)
		clients[i] = fork_busy(true);
	ok(becomes(0),
	    "clients that have just been let in are no walreceivers");
	other = fork_busy(false);
	ok(becomes(1), "one among them may be");
	end(other);
	ok(becomes(0), "it is gone");
	since = boot_time();
	ok(!postgres_has_acted(getpid(), since),
	    "a postmaster that runs may have to do what it was told");
	nanosleep(&ticks, NULL);
	for (; i < 10; i++)
		clients[i] = fork_busy(true);
	ok(postgres_has_acted(getpid(), since),
	    "but not after it has let in others since");
	while (i > 0)
		end(clients[--i]);
	close(listener);
}

static void
test_silent(void)
{
	const struct timespec moment = { 0, 1000000 };
	const pid_t busy = fork_busy(true);
	const monotime_t begun = boot_time();
	const pid_t silent = start(BACKEND, "postgres -D data", "");
	int ended = 0, status = 0;

	for (int i = 0; i < 20000 && ended == 0; i++) {
		ended = postgres_end_silent_connections(getpid());
		nanosleep(&moment, NULL);
	}
	ok(monotime_diff_ms(boot_time(), begun) >= 150,
	    "a new connection is given time for its handshake");
	ok(ended == 1 && waitpid(silent, &status, 0) == silent &&
		WIFSIGNALED(status) && WTERMSIG(status) == SIGTERM,
	    "then a silent connection is terminated");
	ok(postgres_end_silent_connections(getpid()) == 0 &&
		waitpid(busy, NULL, WNOHANG) == 0,
	    "a child that is still computing is not interrupted");
	end(busy);
}

int
main(int argc, char **argv)
{
	if (argc == 3 && getenv("TITLE") != NULL)
		return be_a_child(argv);
	mutant = getenv("MUTANT");
	test_replay();
	test_walreceiver();
	test_impostors();
	test_copiers();
	test_crowd();
	test_silent();
	return done_testing();
}
