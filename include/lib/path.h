/*
 * path.h - builds paths and takes them apart.
 */
#ifndef FAILOVERD_PATH_H
#define FAILOVERD_PATH_H

#include <limits.h>
#include <stddef.h>

/*
 * The kernel refuses a path that fills this buffer.  A path that was cut
 * therefore never names another file, and its user gets ENAMETOOLONG.
 */
#define PATH_BUFFER_SIZE (PATH_MAX + 1)

/* These paths are valid until the end of the enclosing block. */
#define PATH_FORMAT(...)	   path_format((char[PATH_BUFFER_SIZE]){ 0 }, __VA_ARGS__)
#define PATH_JOIN(directory, name) PATH_FORMAT("%s/%s", directory, name)
#define PATH_PARENT(path)	   path_parent(PATH_FORMAT("%s", path))
/* The path itself, or the innermost of its directories that exists. */
#define PATH_EXISTING(path) path_existing(PATH_FORMAT("%s", path))

char *path_format(char path[PATH_BUFFER_SIZE], const char *format, ...)
    __attribute__((format(printf, 2, 3), returns_nonnull));
/* Stores name in path, with the directory in front if name is relative. */
char *path_from(char path[PATH_BUFFER_SIZE], const char *directory,
    const char *name);
/* These two shorten the path in place, and return it. */
char *path_parent(char *path);
char *path_existing(char *path);

/* Keeps directory/name in path[CONF_PATH_MAX], or returns -1 with errmsg. */
int path_store(char *path, const char *directory, const char *name,
    char *errmsg);

/* Returns true if the text of path begins with the directory and a slash. */
bool path_is_below(const char *path, const char *directory);

/* Finds a program in the absolute directories of the variable PATH. */
bool path_find_program(const char *name, char path[PATH_BUFFER_SIZE]);

#endif
