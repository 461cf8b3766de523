/*
 * log_test.c - the form of a line, on a pipe, in a file and in the journal.
 *
 * A datagram socket of the test stands in for that of systemd-journald.
 */
#include "../../src/lib/log.c"

#include <sys/wait.h>

#include "tap.h"

static char root[] = "/tmp/log_test.XXXXXX";
static int pipe_read;

/* What has come out since, in a buffer of this function. */
static const char *
got(int fd)
{
	static char text[8192];
	ssize_t len = read(fd, text, sizeof(text) - 1);

	text[len > 0 ? len : 0] = '\0';
	return text;
}

static bool
ends_in(const char *text, const char *end)
{
	size_t len = strlen(text), tail = strlen(end);

	return len >= tail && strcmp(text + len - tail, end) == 0;
}

/* From here on stderr is a pipe of this test. */
static int
take_stderr(void)
{
	int ends[2];

	if (pipe2(ends, O_CLOEXEC | O_NONBLOCK) != 0 ||
	    dup2(ends[1], STDERR_FILENO) == -1) {
		printf("Bail out! no pipe\n");
		exit(1);
	}
	close(ends[1]);
	return ends[0];
}

static void
test_pipe(void)
{
	const char *line;

	log_init("n1", LOG_LEVEL_INFO);
	log_info("seal", "%s of epoch %d", "promise", 2);
	line = got(pipe_read);
	ok(line[0] == '2' && ends_in(line, " INFO  seal: promise of epoch "
	    "2\n"), "date, node, pid, level, tag, text");
	log_debug("seal", "more");
	is_text(got(pipe_read), "", "nothing below the level");
	log_info("act", "a\nb");
	ok(ends_in(got(pipe_read), " act: a b\n"), "one fact, one line");
}

/* Whoever cannot speak the protocol of the journal is understood, too. */
static void
test_prefix(void)
{
	char stream[64];
	struct stat st;

	fstat(STDERR_FILENO, &st);
	snprintf(stream, sizeof(stream), "%llu:%llu",
	    (unsigned long long)st.st_dev, (unsigned long long)st.st_ino + 1);
	setenv("JOURNAL_STREAM", stream, 1);
	log_init("n1", LOG_LEVEL_INFO);
	ok(!log_to_journal, "the journal of somebody else is not ours");
	snprintf(stream, sizeof(stream), "%llu:%llu",
	    (unsigned long long)st.st_dev, (unsigned long long)st.st_ino);
	setenv("JOURNAL_STREAM", stream, 1);
	log_journal = "/nonexistent/socket";
	log_init("n1", LOG_LEVEL_INFO);
	log_warning("fence", "late");
	is_text(got(pipe_read), "<4>fence: late\n", "no socket: on stderr, "
	    "with the priority");
}

static void
test_journal(void)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0);

	snprintf(address.sun_path, sizeof(address.sun_path), "%s/socket",
	    root);
	ok(bind(fd, (struct sockaddr *)&address, sizeof(address)) == 0,
	    "a journal");
	log_journal = address.sun_path;
	log_error("fence", "gone\nMESSAGE=forged");
	is_text(got(fd), "PRIORITY=3\nSYSLOG_IDENTIFIER=failoverd\n"
	    "FAILOVERD_NODE=n1\nFAILOVERD_TAG=fence\n"
	    "MESSAGE=fence: gone MESSAGE=forged\n", "fields");
	is_text(got(pipe_read), "", "and nothing on stderr");
	close(fd);
	unlink(address.sun_path);
	log_info("act", "on");
	is_text(got(pipe_read), "<6>act: on\n", "a journal that ends loses "
	    "nothing");
	unsetenv("JOURNAL_STREAM");
	log_init("n1", LOG_LEVEL_INFO);
}

static void
test_kept(void)
{
	static char text[LOG_KEPT + 1];
	uint64_t at = 0, first;
	size_t len, total = 0;
	int i;

	len = log_kept(&at, text, sizeof(text) - 1);
	text[len] = '\0';
	ok(strstr(text, " INFO  seal: promise of epoch 2\n") != NULL &&
	    strstr(text, " ERROR fence: gone ") != NULL,
	    "what was logged is kept, with its date, wherever it went");
	is_int((long long)log_kept(&at, text, sizeof(text)), 0, "once");
	for (i = 0; i < 5000; i++) {
		log_info("act", "line %d of many, and some more words", i);
		(void)got(pipe_read);
	}
	at = 0;
	len = log_kept(&at, text, 1000);
	first = at - len;
	ok(first > 0 && text[0] == '2', "from a whole line on");
	for (; len > 0; len = log_kept(&at, text, 1000)) {
		total += len;
		if (text[len - 1] != '\n')
			break;
	}
	is_int((long long)len, 0, "in pieces of whole lines");
	ok(total > LOG_KEPT - LINE_SIZE && total <= LOG_KEPT,
	    "the last %zu bytes", total);
}

/* Until so many lines have come out of a pipe that blocks. */
static void
read_lines(int fd, int count, char *text, size_t size)
{
	size_t len = 0;
	ssize_t n;

	while (count > 0 && len + 1 < size &&
	    (n = read(fd, text + len, 1)) == 1)
		if (text[len++] == '\n')
			count--;
	text[len] = '\0';
}

static bool
file_ends_in(int fd, const char *end)
{
	char text[4096] = "";

	return pread(fd, text, sizeof(text) - 1, 0) > 0 && ends_in(text, end);
}

/* On a busy machine the writing thread may take longer than a caller waits. */
static void
check_line_is_awaited(int fd)
{
	struct timespec began, ended;
	long waited_ms;

	clock_gettime(CLOCK_MONOTONIC, &began);
	log_info("act", "in a file");
	clock_gettime(CLOCK_MONOTONIC, &ended);
	waited_ms = (ended.tv_sec - began.tv_sec) * 1000 +
	    (ended.tv_nsec - began.tv_nsec) / 1000000;
	ok(file_ends_in(fd, " act: in a file\n") ||
	    waited_ms >= LOG_FILE_PATIENCE_MS,
	    "the caller waits for its line, as long as its patience lasts");
	for (int i = 0; i < 30 && !file_ends_in(fd, "\n"); i++)
		log_flush();
	ok(file_ends_in(fd, " act: in a file\n"), "the file gets the line");
}

static void
test_file(void)
{
	char path[64], filler[4096], text[4096] = "";
	int ends[2], flags, fd, filled = 0;
	const char *first, *last;

	snprintf(path, sizeof(path), "%s/log", root);
	fd = open(path, O_RDWR | O_CREAT | O_APPEND, 0600);
	dup2(fd, STDERR_FILENO);
	log_init("n1", LOG_LEVEL_INFO);
	check_line_is_awaited(fd);

	/* A full pipe that blocks is as good as a disk that hangs. */
	ok(pipe(ends) == 0, "a pipe");
	flags = fcntl(ends[1], F_GETFL);
	fcntl(ends[1], F_SETFL, flags | O_NONBLOCK);
	memset(filler, '-', sizeof(filler));
	while (write(ends[1], filler, sizeof(filler)) > 0)
		filled += (int)sizeof(filler);
	fcntl(ends[1], F_SETFL, flags);
	dup2(ends[1], STDERR_FILENO);
	log_info("act", "first");
	log_info("act", "last");
	ok(true, "nobody waits for a disk that hangs");
	for (; filled > 0; filled -= (int)sizeof(filler))
		if (read(ends[0], filler, sizeof(filler)) !=
		    (ssize_t)sizeof(filler))
			break;
	read_lines(ends[0], 2, text, sizeof(text));
	first = strstr(text, " act: first\n");
	last = strstr(text, " act: last\n");
	ok(first != NULL && last != NULL && first < last,
	    "once it goes on it gets them all, in their order");
	unlink(path);
	close(fd);
}

/* Logs more than the pipe holds, closes "logged" and exits. */
static void
log_and_exit(int disk, int logged)
{
	FILE *regular = tmpfile();

	if (regular == NULL)
		_exit(1);
	dup2(fileno(regular), STDERR_FILENO);
	log_init("n1", LOG_LEVEL_INFO);
	dup2(disk, STDERR_FILENO);
	for (int i = 0; i < 20; i++)
		log_info("act", "%1000d", i);
	log_error("act", "the reason");
	close(logged);
	exit(0);
}

/* A small pipe that is read byte by byte stands for a slow disk. */
static void
test_exit(void)
{
	static char text[32768];
	int disk[2] = { -1, -1 }, logged[2] = { -1, -1 };
	size_t len = 0;
	pid_t pid;

	ok(pipe(disk) == 0 && pipe(logged) == 0 &&
	    fcntl(disk[1], F_SETPIPE_SZ, 4096) > 0, "a small pipe");
	fflush(stdout);
	if ((pid = fork()) == 0)
		log_and_exit(disk[1], logged[1]);
	close(disk[1]);
	close(logged[1]);
	if (read(logged[0], text, 1) == 0)
		while (len < sizeof(text) - 1 && read(disk[0], text + len, 1) == 1)
			len++;
	ok(waitpid(pid, NULL, 0) == pid && ends_in(text, " act: the reason\n"),
	    "a slow disk gets the last line of a program that exits");
	close(disk[0]);
	close(logged[0]);
}

int
main(void)
{
	if (mkdtemp(root) == NULL) {
		printf("Bail out! %s\n", root);
		return 1;
	}
	pipe_read = take_stderr();
	test_pipe();
	test_prefix();
	test_journal();
	test_kept();
	test_exit();
	test_file();
	rmdir(root);
	return done_testing();
}
