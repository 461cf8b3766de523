/*
 * postgres_file.c - the files of the local cluster, written whole or not at
 * all, and PostgreSQL's configuration syntax.
 *
 * Decides nothing.  Must never leave half a file under its final name, and
 * never answer before what it wrote is on disk.
 */
#include "host/postgres_file.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/conf.h"
#include "lib/fail.h"
#include "lib/file.h"

#define INCLUDE_DEPTH_MAX	10	/* as PostgreSQL's */
#define SETTING_MAX		4096

int
postgres_path(char *path, const char *directory, const char *name,
    char *errmsg)
{
	int n = snprintf(path, CONF_PATH_MAX, "%s/%s", directory, name);

	if (n < 0 || n >= CONF_PATH_MAX)
		return fail(errmsg, "path \"%.200s/%.200s\" is longer "
		    "than %d bytes", directory, name, CONF_PATH_MAX - 1);
	return 0;
}

int
postgres_file_read(const char *path, char **text, char *errmsg)
{
	size_t len = 0;
	struct stat st;
	ssize_t n = 0;
	int fd, missing;

	*text = NULL;
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd == -1) {
		missing = errno == ENOENT;
		fail(errmsg, "could not open file \"%.300s\": %s",
		    path, strerror(errno));
		return missing ? 1 : -1;
	}
	if (fstat(fd, &st) == -1 || st.st_size > POSTGRES_FILE_MAX) {
		fail(errmsg, "file \"%.300s\" is larger than %d "
		    "bytes", path, POSTGRES_FILE_MAX);
		goto fail;
	}
	/* Room to grow: it may be appended to while it is read. */
	*text = malloc((size_t)st.st_size + 4096);
	if (*text == NULL) {
		fail(errmsg, "out of memory");
		goto fail;
	}
	while (len < (size_t)st.st_size + 4095) {
		n = read(fd, *text + len, (size_t)st.st_size + 4095 - len);
		if (n == -1 && errno == EINTR)
			continue;
		if (n <= 0)
			break;
		len += (size_t)n;
	}
	if (n == -1) {
		fail(errmsg, "could not read file \"%.300s\": %s",
		    path, strerror(errno));
		goto fail;
	}
	(*text)[len] = '\0';
	close(fd);
	return 0;
fail:
	free(*text);
	*text = NULL;
	close(fd);
	return -1;
}

mode_t
postgres_file_mode(const char *data_dir)
{
	struct stat st;

	return stat(data_dir, &st) == 0 && (st.st_mode & 0750) == 0750 ? 0640 :
	    0600;
}

static int
write_file(const char *path, const char *text, mode_t mode,
    const char *temporary, enum file_sync sync, char *errmsg)
{
	const struct file_writing how = { .bytes = text, .len = strlen(text),
	    .mode = mode, .inherit = true, .temporary = temporary,
	    .sync = sync };

	return file_write(path, &how, errmsg);
}

int
postgres_file_write(const char *path, const char *text, mode_t mode,
    const char *temporary, char *errmsg)
{
	return write_file(path, text, mode, temporary, FILE_SYNC_ALL, errmsg);
}

int
postgres_file_show(const char *path, const char *text, mode_t mode,
    char *errmsg)
{
	return write_file(path, text, mode, NULL, FILE_SYNC_NONE, errmsg);
}

int
postgres_file_share(const char *path, const char *text, mode_t mode,
    const char *temporary, char *errmsg)
{
	return write_file(path, text, mode, temporary, FILE_SYNC_NONE, errmsg);
}

int
postgres_file_remove(const char *path, char *errmsg)
{
	if (unlink(path) == -1 && errno != ENOENT)
		return fail(errmsg, "could not remove file "
		    "\"%.300s\": %s", path, strerror(errno));
	return file_sync_parent(path, errmsg);
}

/* --- The syntax of postgresql.conf --------------------------------------- */

int
postgres_quote_setting(const char *text, char *quoted, size_t size)
{
	size_t len = 0;

	if (size < 3)
		return -1;
	quoted[len++] = '\'';
	for (; *text != '\0'; text++) {
		if (iscntrl((unsigned char)*text) || len + 4 > size) {
			quoted[0] = '\0';
			return -1;
		}
		/* A backslash begins an escape there; both are doubled. */
		if (*text == '\'' || *text == '\\')
			quoted[len++] = *text;
		quoted[len++] = *text;
	}
	quoted[len++] = '\'';
	quoted[len] = '\0';
	return 0;
}

/* After the opening quote; false when the closing one is missing. */
static bool
unquote(const char *at, char *value, size_t size)
{
	size_t len = 0;
	char c;

	for (;; at++) {
		c = *at;
		if (c == '\0' || c == '\n')
			return false;
		if (c == '\'') {
			if (at[1] != '\'')
				break;
			at++;
		} else if (c == '\\' && at[1] != '\0') {
			c = *++at;
			if (c >= '0' && c <= '7') {
				c = (char)(c - '0');
				while (at[1] >= '0' && at[1] <= '7')
					c = (char)(c * 8 + (*++at - '0'));
			} else
				c = (char)(c == 'n' ? '\n' : c == 't' ? '\t' :
				    c == 'r' ? '\r' : c == 'b' ? '\b' :
				    c == 'f' ? '\f' : c);
		}
		if (len + 1 < size)
			value[len++] = c;
	}
	value[len] = '\0';
	return true;
}

bool
postgres_parse_setting(const char *line, char *name, size_t name_size,
    char *value, size_t value_size)
{
	size_t len;

	line += strspn(line, " \t\r");
	/* Most lines end here, and strspn() is slow with the long set below. */
	if (*line == '#' || *line == '\0')
		return false;
	len = strspn(line, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVW"
	    "XYZ0123456789_.$");
	if (len == 0 || len >= name_size)
		return false;
	memcpy(name, line, len);
	name[len] = '\0';
	line += len;
	line += strspn(line, " \t");
	if (*line == '=')
		line++;
	line += strspn(line, " \t");
	if (*line == '\'')
		return unquote(line + 1, value, value_size);
	len = strcspn(line, " \t\r\n#");
	if (len == 0 || len >= value_size)
		return false;
	memcpy(value, line, len);
	value[len] = '\0';
	return true;
}

struct search {
	const char *name;
	const char *skip;
	char *value;
	size_t size;
	bool found;
	int depth;
	void (*visit)(void *arg, const char *name, const char *value);
	void (*needed)(void *arg, const char *path, bool is_directory);
	void (*file_read)(void *arg, const char *file);
	void *arg;
};

static void	search_file(struct search *search, const char *file);

static int
is_config_name(const struct dirent *entry)
{
	size_t len = strlen(entry->d_name);

	return entry->d_name[0] != '.' && len > 5 &&
	    strcmp(entry->d_name + len - 5, ".conf") == 0;
}

static void
search_directory(struct search *search, const char *directory)
{
	struct dirent **entries;
	char path[SETTING_MAX + CONF_PATH_MAX + 260];
	int count, i;

	count = scandir(directory, &entries, is_config_name, NULL);
	if (count < 0)
		return;
	/* strcmp and not alphasort: PostgreSQL orders as in the C locale. */
	for (i = 1; i < count; i++) {
		struct dirent *entry = entries[i];
		int j = i;

		for (; j > 0 && strcmp(entries[j - 1]->d_name,
		    entry->d_name) > 0; j--)
			entries[j] = entries[j - 1];
		entries[j] = entry;
	}
	for (i = 0; i < count; i++) {
		snprintf(path, sizeof(path), "%s/%s", directory,
		    entries[i]->d_name);
		search_file(search, path);
		free(entries[i]);
	}
	free(entries);
}

static void
search_line(struct search *search, const char *file, const char *line)
{
	char name[128], value[SETTING_MAX], path[SETTING_MAX + CONF_PATH_MAX];
	char directory[CONF_PATH_MAX];

	if (!postgres_parse_setting(line, name, sizeof(name), value,
	    sizeof(value)))
		return;
	if (strcasecmp(name, search->name) == 0) {
		search->found = true;
		snprintf(search->value, search->size, "%s", value);
		return;
	}
	if (search->visit != NULL && strncasecmp(name, "include", 7) != 0)
		search->visit(search->arg, name, value);
	if (strncasecmp(name, "include", 7) != 0 || (search->skip != NULL &&
	    strstr(line, POSTGRES_INCLUDE_MARK) != NULL))
		return;
	file_directory_of(file, directory, sizeof(directory));
	if (value[0] == '/')
		snprintf(path, sizeof(path), "%s", value);
	else
		snprintf(path, sizeof(path), "%s/%s", directory, value);
	if (search->needed != NULL && strstr(line, POSTGRES_OWN_MARK) == NULL &&
	    strcasecmp(name, "include_if_exists") != 0)
		search->needed(search->arg, path,
		    strcasecmp(name, "include_dir") == 0);
	if (strcasecmp(name, "include_dir") == 0)
		search_directory(search, path);
	else if (strcasecmp(name, "include") == 0 ||
	    strcasecmp(name, "include_if_exists") == 0)
		search_file(search, path);
}

static void
search_file(struct search *search, const char *file)
{
	char errmsg[ERRMSG_MAX], *text, *line, *next;

	if (search->depth >= INCLUDE_DEPTH_MAX ||
	    (search->skip != NULL && strcmp(search->skip, file) == 0) ||
	    postgres_file_read(file, &text, errmsg) != 0)
		return;
	search->depth++;
	for (line = text; line != NULL; line = next) {
		next = strchr(line, '\n');
		if (next != NULL)
			*next++ = '\0';
		search_line(search, file, line);
	}
	search->depth--;
	free(text);
	if (search->file_read != NULL)
		search->file_read(search->arg, file);
}

bool
postgres_find_setting(const char *file, const char *name, const char *skip,
    char *value, size_t size)
{
	struct search search;

	memset(&search, 0, sizeof(search));
	search.name = name;
	search.skip = skip;
	search.value = value;
	search.size = size;
	value[0] = '\0';
	search_file(&search, file);
	return search.found;
}

void
postgres_each_setting(const char *file, const char *skip,
    void (*visit)(void *arg, const char *name, const char *value), void *arg)
{
	struct search search = { .name = "", .skip = skip, .visit = visit,
	    .arg = arg };

	search_file(&search, file);
}

void
postgres_each_include(const char *file, const char *skip,
    void (*needed)(void *arg, const char *path, bool is_directory), void *arg)
{
	struct search search = { .name = "", .skip = skip, .needed = needed,
	    .arg = arg };

	search_file(&search, file);
}

void
postgres_each_file(const char *file,
    void (*visit)(void *arg, const char *file), void *arg)
{
	struct search search = { .name = "", .file_read = visit, .arg = arg };

	search_file(&search, file);
}

int
postgres_file_copy(const char *from, const char *to, char *errmsg)
{
	char *block = malloc(65536);
	int in = open(from, O_RDONLY | O_CLOEXEC), result = -1;
	int out = open(to, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	ssize_t n = -1;

	if (block == NULL || in == -1 || out == -1)
		goto out;
	while ((n = read(in, block, 65536)) > 0)
		if (file_write_all(out, block, (size_t)n) != 0)
			goto out;
	if (n == 0 && fsync(out) == 0)
		result = 0;
out:
	if (result != 0)
		fail(errmsg, "could not copy file \"%.300s\": %s", from,
		    strerror(errno));
	if (in != -1)
		close(in);
	if (out != -1)
		close(out);
	free(block);
	return result;
}
