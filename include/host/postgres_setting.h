/*
 * postgres_setting.h - reads and writes files in the syntax of postgresql.conf.
 *
 * A function that takes a path may block on a disk.  A JSON object of settings
 * is {name: value}, with names in lower case and values in any encoding.
 */
#ifndef FAILOVERD_POSTGRES_SETTING_H
#define FAILOVERD_POSTGRES_SETTING_H

#include <jansson.h>
#include <linux/limits.h>

#include "lib/text_buffer.h"

#define POSTGRES_AUTO_CONF "postgresql.auto.conf"
#define POSTGRES_DEPTH_MAX 10 /* PostgreSQL's limit for nested includes */
#define POSTGRES_VALUE_MAX 8192
/* The comment that ends each include line of ours begins with this. */
#define POSTGRES_OWN_MARK "# failoverd: "
/* Ends the line by which postgresql.conf includes an owned.conf. */
#define POSTGRES_INCLUDE_MARK "# failoverd: keep this the last line"

/* ---- lines ---- */

enum include_kind {
	INCLUDE_NONE,
	INCLUDE_FILE,
	INCLUDE_IF_EXISTS,
	INCLUDE_DIR
};

struct config_line {
	const char *text, *next; /* this line and the next */
	int len;		 /* without the newline */
	unsigned number;
	const char *word;    /* the first character that is no blank */
	const char *rest;    /* follows the value; NULL if a quote is open */
	const char *literal; /* the value as it is written */
	bool is_comment;     /* also set for a blank line */
	bool is_quoted;
	enum include_kind include;
	char name[128]; /* in lower case; "" if the line sets nothing */
	/* This is unquoted, and cut if longer than any path or shared value. */
	char value[POSTGRES_VALUE_MAX];
};

/* Reads the first line of text.  Returns false if text is empty or NULL. */
bool config_line_read(struct config_line *line, const char *text);
#define CONFIG_EACH_LINE(line, all)                                            \
	for (struct config_line line = { .next = (all) };                      \
	     config_line_read(&(line), (line).next);)
/* Returns the whole value of a line that has a name, to be freed, or NULL. */
char *config_line_value(const struct config_line *line);
bool config_line_has(const struct config_line *line, const char *mark);
/* Finds the last line of text that sets name.  found may be NULL. */
bool config_line_find(const char *text, const char *name,
    struct config_line *found);

/* ---- includes ---- */

enum include_kind postgres_include_kind(const char *word);
/* Resolves a name that stands in file.  path is "" if it does not fit. */
char *postgres_include_path(const char *file, const char *name,
    char path[PATH_MAX]);
/* Returns the array of paths that include_dir reads, or NULL if it fails. */
json_t *postgres_include_dir(const char *directory);

struct config_walk {
	/*
	 * NULL, or a file to leave out.  Then the lines with
	 * POSTGRES_INCLUDE_MARK are left out too: a copy has that of its source.
	 */
	const char *skip;
	/* Gets each file before its lines; text is NULL if it is unreadable. */
	void (*file)(void *arg, const char *path, const char *text);
	/* Gets each line but comments, and an include before what it reads. */
	void (*line)(void *arg, const char *file,
	    const struct config_line *line);
	void *arg;
	unsigned depth;
};

/* Reads a file and all that it includes, in PostgreSQL's order. */
void postgres_walk(struct config_walk *walk, const char *path);
/* Reads only what one line of file includes. */
void postgres_walk_include(struct config_walk *walk, const char *file,
    const struct config_line *line);
/* Finds the last value in such a walk.  Returns false and "" if there is none. */
bool postgres_find_setting(const char *file, const char *name, const char *skip,
    char *value, size_t size);
/* Adds all settings of such a walk to an object, and returns the object. */
json_t *postgres_read_settings(json_t *settings, const char *file,
    const char *skip);

/* ---- writing ---- */

void postgres_put_line(struct text_buffer *out, const struct config_line *line);
/* A value of NULL is written as the empty string. */
void postgres_put_setting(struct text_buffer *out, const char *name,
    const char *value);
/* Writes an object of settings, sorted by name. */
void postgres_put_settings(struct text_buffer *out, json_t *settings);
/* mark is the comment that ends the line, or "". */
void postgres_put_include(struct text_buffer *out, const char *directive,
    const char *path, const char *mark);

struct config_edit {
	/* text is NULL for a missing file.  Any result but 0 ends the edit. */
	int (*rewrite)(void *arg, const char *text, struct text_buffer *out);
	void *arg;
	const char *keep_as;  /* NULL, or where the first original stays */
	unsigned patience_ms; /* how long to wait for somebody who is saving */
	mode_t mode;	      /* of a new file; 0 means 0600 */
	bool at_once;	      /* nobody else saves the file now */
	bool dry_run;
};

/*
 * Rewrites a file, or the target of a link.  Returns 1 if the text changes, 0 if
 * it does not, or with errmsg -1 or FILE_BEING_SAVED.
 */
int postgres_edit(const char *path, struct config_edit edit, char *errmsg);
/* Does for a stopped server what ALTER SYSTEM does.  Returns 0 or -1. */
int postgres_alter_system(const char *data_dir, const char *name,
    const char *value, char *errmsg);

#endif
