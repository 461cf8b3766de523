/*
 * start_files.c - notices damage to the files that the gateway reads or creates only
 * when it starts.
 */
#include "gateway.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "core/texts.h"
#include "haproxy_text.h"
#include "lib/directory.h"
#include "lib/fail.h"

#define CHECK_EVERY_MS 5000
/* Whoever changes the file has this long to reload the gateway. */
#define RELOAD_S 30

/* The unit gives the gateway a copy, because only root can read the original. */
static int
compare_original(const char *copy, char *errmsg)
{
	const char *path = secret_variable("FAILOVERD_ORIGINAL_FILE");
	struct stat original, loaded;

	if (path[0] == '\0' || copy == NULL || stat(copy, &loaded) != 0)
		return 0;
	if (stat(path, &original) != 0)
		return errno == ENOENT ? file_fail(errmsg, "find", path) : 0;
	if (original.st_mtime <= loaded.st_mtime ||
	    time(NULL) - original.st_mtime < RELOAD_S)
		return 0;
	return fail(errmsg,
	    "\"%s\" has changed; reload the gateway, which checks it", path);
}

static int
make_directory(const struct gateway *g, char *errmsg)
{
	const char *lock = STATE_PATH(g, LOCK_FILE);
	int fd;

	if (directory_make_all(g->conf.state_dir, 0700, errmsg) != 0)
		return -1;
	fd = open(lock, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0)
		return file_fail(errmsg, "open", lock);
	file_close(fd);
	return 0;
}

bool
start_files_need_start(struct gateway *g, const char *file)
{
	static const char *const names[] = { LOCK_FILE, CHECK_SOCKET,
		CANCEL_SOCKET };
	static int64_t checked_ms;
	struct gateway_conf conf;
	bool is_whole = true;

	if (g->now_ms - checked_ms < CHECK_EVERY_MS)
		return false;
	checked_ms = g->now_ms;
	g->start_error[0] = '\0';
	for (size_t i = 0; i < COUNT_OF(names); i++)
		is_whole &= access(STATE_PATH(g, names[i]), W_OK) == 0;
	return gateway_conf_load(&conf, file, g->start_error) == 0 &&
	    compare_original(file, g->start_error) == 0 && !is_whole &&
	    make_directory(g, g->start_error) == 0;
}
