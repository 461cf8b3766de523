/*
 * authorized.c - a new SSH key of the cluster in the place of the old one,
 * wherever an operator has let that one in, and its removal at a detach.
 *
 * Must never let a key in where none was, nor change anything else of the
 * operator's file.
 */
#include "authorized.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "host/postgres_setting.h"
#include "lib/file.h"
#include "lib/file_shared.h"
#include "lib/text_buffer.h"

#define DIGITS	"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz" \
	"0123456789+/="
#define KEY_MIN	40		/* shorter is no key */

/* The key itself in "TYPE KEY COMMENT"; its length, 0 = there is none. */
static size_t
find_key(const char *public_key, const char **key)
{
	const char *at = public_key + strcspn(public_key, " ");
	size_t len;

	*key = at + strspn(at, " ");
	len = strspn(*key, DIGITS);
	return len >= KEY_MIN ? len : 0;
}

/* A copy of text with one key for the other; NULL when that one is not in
 * it. */
static char *
exchange(const char *text, const char *old, size_t old_len, const char *new,
    size_t new_len)
{
	struct text_buffer out = { 0 };
	const char *at = text, *found;

	while ((found = memmem(at, strlen(at), old, old_len)) != NULL) {
		at = found + old_len;
		/* Not the beginning of a longer one. */
		if (strspn(at, DIGITS) > 0)
			continue;
		text_add(&out, "%.*s%.*s", (int)(found - text), text,
		    (int)new_len, new);
		text = at;
	}
	if (out.text == NULL)
		return NULL;
	text_add(&out, "%s", text);
	return text_finish(&out, NULL);
}

static int
replace_key(const char *file, const char *old, size_t old_len, const char *new,
    size_t new_len, char *errmsg)
{
	char path[PATH_MAX], *text = NULL, *changed = NULL;
	int result;

	if (realpath(file, path) != NULL && file_load(path, &text, errmsg) < 0)
		return -1;
	if (text != NULL)
		changed = exchange(text, old, old_len, new, new_len);
	/* The old key may be in the part that is yet to be written. */
	if (changed == NULL)
		result = file_await_saved(file, 0, errmsg);
	else if ((result = file_replace_saved(path, text, changed, 0600,
	    errmsg)) == 0)
		result = 1;
	free(changed);
	free(text);
	return result;
}

int
authorized_replace(const char *file, const char *old_key,
    const char *new_key, char *errmsg)
{
	const char *old, *new;
	size_t old_len = find_key(old_key, &old);
	size_t new_len = find_key(new_key, &new);
	unsigned patience_ms = FILE_BRIEFLY_MS; /* other secrets wait */
	int result;

	if (old_len == 0 || new_len == 0 || (old_len == new_len &&
	    memcmp(old, new, old_len) == 0))
		return 0;
	do
		result = replace_key(file, old, old_len, new, new_len, errmsg);
	while (file_try_again(result, &patience_ms));
	/* One that stays away has let nobody in. */
	if (result == FILE_BEING_SAVED)
		return access(file, F_OK) == 0 ? -1 : 0;
	return result;
}

struct removal {
	const char *our_line, *key;
	size_t key_len;
	unsigned *left;
};

static int
put_other_lines(void *arg, const char *text, struct text_buffer *out)
{
	const struct removal *r = arg;
	unsigned number = 0;

	*r->left = 0;
	text_add(out, "%s", "");
	CONFIG_EACH_LINE(line, text) {
		const size_t len = (size_t)line.len;

		if (len > 0 && len == strlen(r->our_line) &&
		    memcmp(line.text, r->our_line, len) == 0)
			continue;
		postgres_put_line(out, &line);
		number++;
		if (*r->left == 0 && !line.is_comment &&
		    memmem(line.text, len, r->key, r->key_len) != NULL)
			*r->left = number;
	}
	return 0;
}

int
authorized_remove(const char *file, const char *our_line,
    const char *public_key, unsigned *left, char *errmsg)
{
	struct removal r = { .our_line = our_line, .left = left };
	const struct config_edit edit = { put_other_lines, &r, .mode = 0600 };
	unsigned patience_ms = FILE_PATIENTLY_MS;
	int result;

	*left = 0;
	r.key_len = find_key(public_key, &r.key);
	if (r.key_len == 0 || access(file, F_OK) != 0)
		return 0;
	do
		result = postgres_edit(file, edit, errmsg);
	while (file_try_again(result, &patience_ms));
	return result;
}
