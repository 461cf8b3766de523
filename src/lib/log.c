/*
 * log.c - one line per fact, on stderr or to the journal.
 *
 * Owns the form of a line and what happens when nobody reads it: the line is
 * lost and counted, never waited for.  The last ones are kept in memory, for
 * a support bundle that another node asks for.  Must never block, never
 * allocate, never change errno, and is never given a secret.
 */
#include "lib/log.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include "core/limits.h"
#include "core/texts.h"
#include "core/typed.h"
#include "log_file.h"

#define LINE_SIZE	2048	/* below PIPE_BUF: a line is written whole */

static const struct {
	const char *name;	/* as configured */
	const char *label;	/* as printed */
	int priority;		/* as syslog(3) counts */
} levels[] = {
	[LOG_LEVEL_ERROR] = { "error", "ERROR", 3 },
	[LOG_LEVEL_WARNING] = { "warning", "WARN", 4 },
	[LOG_LEVEL_INFO] = { "info", "INFO", 6 },
	[LOG_LEVEL_DEBUG] = { "debug", "DEBUG", 7 },
};

static char log_who[NAME_MAX_LEN + 33] = "failoverd";
static enum log_level log_limit = LOG_LEVEL_INFO;
static log_sink_fn *log_sink;
static bool log_to_journal;
static bool log_to_file;	/* of a disk that may hang: log_file.c */
static const char *log_journal = "/run/systemd/journal/socket";
static int log_socket = -1;	/* for the journal's own protocol */
static unsigned long log_lost;	/* lines nobody could take */

/* A worker may log, too. */
static pthread_mutex_t kept_lock = PTHREAD_MUTEX_INITIALIZER;
static char kept[LOG_KEPT];	/* byte n of all that was logged: n % size */
static uint64_t kept_end;

/*
 * systemd names the device and inode of the stream it connected: a program
 * started by a service with its stderr somewhere else must not believe it.
 */
static bool
is_journal(void)
{
	const char *text = getenv("JOURNAL_STREAM");
	unsigned long long device, inode;
	struct stat st;

	if (text == NULL || sscanf(text, "%llu:%llu", &device, &inode) != 2)
		return false;
	return fstat(STDERR_FILENO, &st) == 0 &&
	    (unsigned long long)st.st_dev == device &&
	    (unsigned long long)st.st_ino == inode;
}

void
log_init(const char *who, enum log_level level)
{
	struct stat st;
	int flags;

	snprintf(log_who, sizeof(log_who), "%s", who);
	log_limit = level;
	log_to_journal = is_journal();
	if (log_to_journal && log_socket == -1)
		log_socket = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC |
		    SOCK_NONBLOCK, 0);

	log_to_file = fstat(STDERR_FILENO, &st) == 0 && S_ISREG(st.st_mode) &&
	    log_file_start() == 0;

	/* Not for a terminal: the shell shares its flags with us. */
	if (fstat(STDERR_FILENO, &st) == 0 &&
	    (S_ISFIFO(st.st_mode) || S_ISSOCK(st.st_mode))) {
		flags = fcntl(STDERR_FILENO, F_GETFL);
		if (flags >= 0)
			(void)fcntl(STDERR_FILENO, F_SETFL,
			    flags | O_NONBLOCK);
	}
}

int
log_level_parse(const char *text, enum log_level *level)
{
	for (size_t i = 0; i < sizeof(levels) / sizeof(levels[0]); i++) {
		if (typed_is(text, levels[i].name)) {
			*level = (enum log_level)i;
			return 0;
		}
	}
	return -1;
}

void
log_set_level(enum log_level level)
{
	log_limit = level;
}

bool
log_is_enabled(enum log_level level)
{
	return level <= log_limit;
}

void
log_set_sink(log_sink_fn *sink)
{
	log_sink = sink;
}

void
log_lost_lines(unsigned long count)
{
	__atomic_add_fetch(&log_lost, count, __ATOMIC_RELAXED);
}

/* The beginning of a line, up to and with the tag. */
static size_t
line_head(char *line, size_t size, enum log_level level, const char *tag)
{
	char date[64] = "";
	struct timespec now;
	struct tm tm;
	int len;

	clock_gettime(CLOCK_REALTIME, &now);
	if (localtime_r(&now.tv_sec, &tm) != NULL)
		strftime(date, sizeof(date), "%Y-%m-%d %H:%M:%S", &tm);
	len = snprintf(line, size, "%s.%03ld %s [%ld] %-5s %s: ", date,
	    now.tv_nsec / 1000000, log_who, (long)getpid(),
	    levels[level].label, tag);
	if (len < 0)
		return 0;
	return (size_t)len < size ? (size_t)len : size - 1;
}

static void
keep(const char *line, size_t len)
{
	size_t i;

	pthread_mutex_lock(&kept_lock);
	for (i = 0; i < len; i++)
		kept[(kept_end + i) % LOG_KEPT] = line[i];
	kept_end += len;
	pthread_mutex_unlock(&kept_lock);
}

size_t
log_kept(uint64_t *from, char *text, size_t size)
{
	uint64_t at = *from, end;
	size_t len = 0;

	pthread_mutex_lock(&kept_lock);
	end = kept_end;
	if (end > LOG_KEPT && at < end - LOG_KEPT) {
		/* Half a line is none. */
		at = end - LOG_KEPT;
		while (at < end && kept[at++ % LOG_KEPT] != '\n')
			;
	}
	for (; at + len < end && len < size; len++)
		text[len] = kept[(at + len) % LOG_KEPT];
	pthread_mutex_unlock(&kept_lock);
	while (len > 0 && text[len - 1] != '\n')
		len--;
	*from = at + len;
	return len;
}

/*
 * True when the line went out.  poll() first: a pipe without a reader would
 * answer a write with SIGPIPE, a stopped terminal would not answer at all.
 */
static bool
line_write(const char *line, size_t len)
{
	struct pollfd pfd = { .fd = STDERR_FILENO, .events = POLLOUT };
	ssize_t n;

	if (poll(&pfd, 1, 0) != 1 || (pfd.revents & POLLOUT) == 0 ||
	    (pfd.revents & (POLLERR | POLLNVAL)) != 0)
		return false;
	do {
		n = write(STDERR_FILENO, line, len);
	} while (n < 0 && errno == EINTR);
	return n == (ssize_t)len;
}

/* Whoever sent us this text must not be able to write lines of our log. */
static size_t
one_line(char *text, size_t len)
{
	while (len > 0 && (text[len - 1] == '\n' || text[len - 1] == ' '))
		len--;
	text[len] = '\0';
	text_clean(text);
	return len;
}

/*
 * With fields, so that a tag can be asked for by name.  False: the journal
 * does not take it this way.
 */
static bool
journal_send(enum log_level level, const char *tag, const char *text,
    size_t len)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	char message[LINE_SIZE + 256];
	int n;

	if (log_socket == -1)
		return false;
	snprintf(address.sun_path, sizeof(address.sun_path), "%s",
	    log_journal);
	n = snprintf(message, sizeof(message), "PRIORITY=%d\n"
	    "SYSLOG_IDENTIFIER=failoverd\nFAILOVERD_NODE=%s\n"
	    "FAILOVERD_TAG=%s\nMESSAGE=%s: %.*s\n", levels[level].priority,
	    log_who, tag, tag, (int)len, text);
	return n > 0 && (size_t)n < sizeof(message) && sendto(log_socket,
	    message, (size_t)n, MSG_DONTWAIT | MSG_NOSIGNAL,
	    (const struct sockaddr *)&address, sizeof(address)) == n;
}

/* True when somebody took it. */
static bool
line_out(enum log_level level, const char *tag, const char *text, size_t len)
{
	char line[LINE_SIZE];
	size_t head = line_head(line, sizeof(line), level, tag);
	int n;

	if (len > sizeof(line) - head - 1)
		len = sizeof(line) - head - 1;
	memcpy(line + head, text, len);
	line[head + len] = '\n';
	keep(line, head + len + 1);
	if (log_to_file) {
		log_file_line();
		return true;
	}
	if (!log_to_journal)
		return line_write(line, head + len + 1);
	if (journal_send(level, tag, text, len))
		return true;
	/* It adds date, program and pid itself. */
	n = snprintf(line, sizeof(line), "<%d>%s: %.*s\n",
	    levels[level].priority, tag, (int)len, text);
	return n > 0 && line_write(line, (size_t)n < sizeof(line) ?
	    (size_t)n : sizeof(line) - 1);
}

__attribute__((format(printf, 3, 0)))
static void
log_line(enum log_level level, const char *tag, const char *format, va_list ap)
{
	int saved_errno = errno;
	char text[LINE_SIZE - 256];	/* leaves room for any head */
	unsigned long lost;
	size_t len;
	int n;

	if (!log_is_enabled(level))
		return;
	if (log_sink != NULL) {
		log_sink(tag, format, ap);
		goto out;
	}

	/* A worker may log too: whoever takes the count says it. */
	lost = __atomic_exchange_n(&log_lost, 0, __ATOMIC_RELAXED);
	if (lost > 0) {
		n = snprintf(text, sizeof(text), "%lu lines were lost because "
		    "the log output was blocked", lost);
		if (!line_out(LOG_LEVEL_WARNING, "log", text, (size_t)n)) {
			log_lost_lines(lost + 1);
			goto out;
		}
	}

	errno = saved_errno;	/* for %m */
	n = vsnprintf(text, sizeof(text), format, ap);
	if (n < 0)
		goto out;
	len = (size_t)n;
	if (len > sizeof(text) - 1) {
		len = sizeof(text) - 1;
		memcpy(text + len - 3, "...", 3);
	}
	len = one_line(text, len);
	if (!line_out(level, tag, text, len))
		log_lost_lines(1);
out:
	errno = saved_errno;
}

#define LOG_FUNCTION(name, level)			\
void							\
name(const char *tag, const char *format, ...)		\
{							\
	va_list ap;					\
							\
	va_start(ap, format);				\
	log_line(level, tag, format, ap);		\
	va_end(ap);					\
}

LOG_FUNCTION(log_error, LOG_LEVEL_ERROR)
LOG_FUNCTION(log_warning, LOG_LEVEL_WARNING)
LOG_FUNCTION(log_info, LOG_LEVEL_INFO)
LOG_FUNCTION(log_debug, LOG_LEVEL_DEBUG)
