/*
 * host.c - what a host may do to its programs: a wall clock that is wrong, a
 * disk that is slow, a kernel that is old.  To be preloaded.
 *
 * $HOST_SHIM is a file of three numbers (int64_t): seconds that the wall clock
 * is ahead, milliseconds that every fsync takes longer, and whether there are
 * no pidfds.  It is mapped, so that whatever is written there counts at once
 * for all that run already.  The other clocks stay as they are: no host can set
 * those.
 *
 * A fourth number and a path may follow.  Calls on files whose name begins with
 * that path take so many milliseconds longer, or wait for as long as the number
 * is -1.  If such a call hangs in the main thread of failoverd, it is recorded
 * in the file $HOST_SHIM.loop.
 *
 * With $HOST_SHIM_KILL_AT, the process is killed when it has made so many calls
 * on files.  $HOST_SHIM_LIBC is the version that the C library claims to have.
 */
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <gnu/libc-version.h>
#include <limits.h>
#include <signal.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

struct host {
	int64_t ahead_s;
	int64_t fsync_ms;
	int64_t no_pidfds;
	int64_t delay_ms;
	char delayed[256];
};

static const struct host nothing;
static const volatile struct host *host = &nothing;
static int (*next_clock_gettime)(clockid_t, struct timespec *);
static int (*next_fsync)(int), (*next_fdatasync)(int);
static long (*next_syscall)(long, ...);

/* ISO C has no conversion from an object pointer to a function's. */
static void
find(void *function, const char *name)
{
	*(void **)function = dlsym(RTLD_NEXT, name);
}

/* The constructors of others come first and ask for the time. */
__attribute__((constructor)) static void
begin(void)
{
	const char *path = getenv("HOST_SHIM");
	void *mapped;
	int fd;

	if (next_fdatasync != NULL)
		return;
	find(&next_clock_gettime, "clock_gettime");
	find(&next_syscall, "syscall");
	find(&next_fsync, "fsync");
	find(&next_fdatasync, "fdatasync");
	fd = path != NULL ? open(path, O_RDONLY | O_CLOEXEC) : -1;
	if (fd == -1)
		return;
	mapped = mmap(NULL, sizeof(*host), PROT_READ, MAP_SHARED, fd, 0);
	close(fd);
	if (mapped != MAP_FAILED)
		host = mapped;
}

int
clock_gettime(clockid_t clock, struct timespec *ts)
{
	int result;

	begin();
	result = next_clock_gettime(clock, ts);
	if (result == 0 && (clock == CLOCK_REALTIME ||
	    clock == CLOCK_REALTIME_COARSE))
		ts->tv_sec += host->ahead_s;
	return result;
}

const char *
gnu_get_libc_version(void)
{
	const char *claimed = getenv("HOST_SHIM_LIBC");
	const char *(*next)(void);

	find(&next, "gnu_get_libc_version");
	return claimed != NULL ? claimed : next();
}

time_t
time(time_t *seconds)
{
	struct timespec ts;

	clock_gettime(CLOCK_REALTIME, &ts);
	if (seconds != NULL)
		*seconds = ts.tv_sec;
	return ts.tv_sec;
}

int
gettimeofday(struct timeval *restrict tv, void *restrict zone)
{
	struct timespec ts;

	(void)zone;
	clock_gettime(CLOCK_REALTIME, &ts);
	tv->tv_sec = ts.tv_sec;
	tv->tv_usec = ts.tv_nsec / 1000;
	return 0;
}

static void
pause_ms(int64_t ms)
{
	struct timespec ts = { ms / 1000, ms % 1000 * 1000000 };

	begin();
	while (ms > 0 && nanosleep(&ts, &ts) != 0)
		;
}

static bool
is_delayed(const char *path)
{
	size_t i;

	for (i = 0; host->delayed[i] != '\0'; i++)
		if (path[i] != host->delayed[i])
			return false;
	return true;
}

static void
record_loop(const char *call, const char *path)
{
	char text[2 * PATH_MAX + 64];
	long fd;

	if (gettid() != getpid() ||
	    strcmp(program_invocation_short_name, "failoverd") != 0)
		return;
	snprintf(text, sizeof(text), "%s.loop", getenv("HOST_SHIM"));
	fd = next_syscall(SYS_openat, AT_FDCWD, text, O_WRONLY | O_APPEND);
	snprintf(text, sizeof(text), "%s %s\n", call, path);
	next_syscall(SYS_write, fd, text, strlen(text));
	next_syscall(SYS_close, fd);
}

static void
count_call(void)
{
	static long calls;
	const char *limit = getenv("HOST_SHIM_KILL_AT");

	if (limit != NULL && ++calls > strtol(limit, NULL, 10))
		raise(SIGKILL);
}

/* The file is name in the directory fd, or fd itself if name is "". */
static void
delay(const char *call, int fd, const char *name)
{
	char link[32], path[2 * PATH_MAX] = "";
	const int saved_errno = errno;
	ssize_t len = 0;

	count_call();
	if (host->delay_ms == 0)
		return;
	if (fd == AT_FDCWD)
		strcpy(link, "/proc/self/cwd");
	else
		snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	if (name[0] != '/')
		len = readlink(link, path, PATH_MAX - 1);
	if (len >= 0)
		snprintf(path + len, PATH_MAX, "%s%s", len > 0 ? "/" : "", name);
	if (is_delayed(path)) {
		if (host->delay_ms < 0)
			record_loop(call, path);
		pause_ms(host->delay_ms);
		while (host->delay_ms < 0 && is_delayed(path))
			pause_ms(20);
	}
	errno = saved_errno;
}

/* Defines a function that is delayed for that file and then does its work. */
#define DELAYED(type, name, parameters, arguments, fd, path)		\
	type name parameters						\
	{								\
		static __typeof__(name) *next;				\
									\
		if (next == NULL)					\
			find(&next, #name);				\
		delay(#name, fd, path);					\
		return next arguments;					\
	}

DELAYED(int, access, (const char *p, int m), (p, m), AT_FDCWD, p)
DELAYED(int, stat, (const char *p, struct stat *s), (p, s), AT_FDCWD, p)
DELAYED(int, lstat, (const char *p, struct stat *s), (p, s), AT_FDCWD, p)
DELAYED(int, statvfs, (const char *p, struct statvfs *s), (p, s), AT_FDCWD, p)
DELAYED(int, mkdir, (const char *p, mode_t m), (p, m), AT_FDCWD, p)
DELAYED(int, unlink, (const char *p), (p), AT_FDCWD, p)
DELAYED(int, rename, (const char *p, const char *q), (p, q), AT_FDCWD, p)
DELAYED(DIR *, opendir, (const char *p), (p), AT_FDCWD, p)
DELAYED(FILE *, fopen, (const char *p, const char *m), (p, m), AT_FDCWD, p)
DELAYED(ssize_t, write, (int f, const void *b, size_t n), (f, b, n), f, "")
DELAYED(ssize_t, pwrite, (int f, const void *b, size_t n, off_t o),
    (f, b, n, o), f, "")

static int
open_delayed(int directory, const char *path, int flags, va_list ap)
{
	mode_t mode = 0;

	if ((flags & O_CREAT) != 0 || (flags & O_TMPFILE) == O_TMPFILE)
		mode = va_arg(ap, mode_t);
	if (next_syscall == NULL)
		find(&next_syscall, "syscall");
	delay("open", directory, path);
	return (int)next_syscall(SYS_openat, directory, path, flags, mode);
}

int
open(const char *path, int flags, ...)
{
	va_list ap;
	int fd;

	va_start(ap, flags);
	fd = open_delayed(AT_FDCWD, path, flags, ap);
	va_end(ap);
	return fd;
}

int
openat(int directory, const char *path, int flags, ...)
{
	va_list ap;
	int fd;

	va_start(ap, flags);
	fd = open_delayed(directory, path, flags, ap);
	va_end(ap);
	return fd;
}

int
fsync(int fd)
{
	pause_ms(host->fsync_ms);
	delay("fsync", fd, "");
	return next_fsync(fd);
}

int
fdatasync(int fd)
{
	pause_ms(host->fsync_ms);
	delay("fdatasync", fd, "");
	return next_fdatasync(fd);
}

long
syscall(long number, ...)
{
	long a[6];
	va_list ap;
	int i;

	begin();
#ifdef SYS_pidfd_open
	if (number == SYS_pidfd_open && host->no_pidfds) {
		errno = ENOSYS;
		return -1;
	}
#endif
	/* Six are read, however many were given, as the kernel does it. */
	va_start(ap, number);
	for (i = 0; i < 6; i++)
		a[i] = va_arg(ap, long);
	va_end(ap);
	return next_syscall(number, a[0], a[1], a[2], a[3], a[4], a[5]);
}
