/*
 * conf_text.c - reads a configuration file and explains its syntax errors.
 *
 * Byte order marks and foreign line endings are accepted silently; other
 * mistakes get an error message.  The syntax analysis runs only on text that
 * libconfig has rejected.
 */
#include "lib/conf_text.h"

#include <errno.h>
#include <fcntl.h>
#include <libconfig.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/texts.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/owner.h"

#define KEY_CHARACTERS                                                         \
	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-*"
#define CONF_FILE_MAX 65536 /* bytes; a real one has about 1500 */
#define BLANKS	      " \t\r\f\v"

static const struct {
	const char *bytes, *name;
	enum {
		SPACE,
		QUOTE,
		DASH
	} kind;
} characters[] = {
	{ "\xc2\xa0", "a no-break space", SPACE },
	{ "\xe2\x80\xaf", "a no-break space", SPACE },
	{ "\xe2\x80\x8b", "an invisible space", SPACE },
	{ "\xef\xbb\xbf", "a byte order mark", SPACE },
	{ "\xe2\x80\x98", "a typographic quote", QUOTE }, /* single */
	{ "\xe2\x80\x99", "a typographic quote", QUOTE },
	{ "\xe2\x80\x9a", "a typographic quote", QUOTE },
	{ "\xe2\x80\x9c", "a typographic quote", QUOTE }, /* double */
	{ "\xe2\x80\x9d", "a typographic quote", QUOTE },
	{ "\xe2\x80\x9e", "a typographic quote", QUOTE },
	{ "\xc2\xab", "a typographic quote", QUOTE }, /* French */
	{ "\xc2\xbb", "a typographic quote", QUOTE },
	{ "\xe2\x80\x93", "a typographic dash instead of \"-\"", DASH },
	{ "\xe2\x80\x94", "a typographic dash instead of \"-\"", DASH },
	{ "'", "a single quote", QUOTE },
	{ "`", "a backquote", QUOTE },
};
#define CHARACTER_COUNT (sizeof(characters) / sizeof(characters[0]))

/* ---- reading ---- */

/*
 * Reads the file without libconfig, whose reader would exit the process if
 * given a directory and would follow @include directives.  Returns the length, or -1.
 */
static ssize_t
read_file(const char *path, char *text, size_t size, char *errmsg)
{
	const int flags = O_RDONLY | O_CLOEXEC | O_NONBLOCK;
	int fd = open(path, flags | O_NOFOLLOW);
	struct stat st;
	ssize_t len;

	if (fd < 0 && errno == ELOOP) {
		const bool has_changed = owner_assume(PATH_PARENT(path));

		fd = open(path, flags);
		owner_return(has_changed);
	}
	if (fd < 0 && errno == ENOENT)
		return fail(errmsg,
		    "could not open file \"%s\": %s; create it with "
		    "\"failoverctl init\" on the first node, or with "
		    "\"failoverctl clone-standby\" for other nodes",
		    path, strerror(errno));
	if (fd < 0)
		return file_fail(errmsg, "open file", path);
	if (fstat(fd, &st) == 0 && !S_ISREG(st.st_mode))
		len = fail(errmsg, "\"%s\" is not a regular file", path);
	else if ((len = file_read_all(fd, text, size)) < 0)
		file_fail(errmsg, "read file", path);
	else if ((size_t)len == size)
		len = fail(errmsg, "file \"%s\" is longer than %zu bytes", path,
		    size - 1);
	close(fd);
	return len;
}

/* Converts Windows ("\r\n") and old Mac ("\r") line endings to "\n". */
static void
normalize_newlines(char *text)
{
	char *to = text;

	for (; *text != '\0'; text++)
		if (*text != '\r')
			*to++ = *text;
		else if (text[1] != '\n')
			*to++ = '\n';
	*to = '\0';
}

int
conf_text_read(const char *path, char *text, size_t size, char *errmsg)
{
	const ssize_t len = read_file(path, text, size, errmsg);

	if (len < 0)
		return -1;
	return conf_text_normalize(path, text, (size_t)len, errmsg);
}

int
conf_text_normalize(const char *path, char *text, size_t len, char *errmsg)
{
	text[len] = '\0';
	if (strlen(text) != len)
		return fail(errmsg,
		    "file \"%s\" contains a zero byte, as UTF-16 does; save it "
		    "as UTF-8",
		    path);
	if (strncmp(text, "\xef\xbb\xbf", 3) == 0)
		memmove(text, text + 3, len - 3 + 1);
	normalize_newlines(text);
	return 0;
}

/* ---- explaining syntax errors ---- */

static size_t
character_at(const char *text)
{
	size_t i;

	for (i = 0; i < CHARACTER_COUNT; i++)
		if (text_starts(text, characters[i].bytes))
			break;
	return i;
}

char *
conf_text_character(const char *text, char out[CHARACTER_TEXT_MAX])
{
	size_t i = character_at(text), len = 1;

	while (((unsigned char)text[len] & 0xc0) == 0x80 && len < 4)
		len++;
	if (i == CHARACTER_COUNT)
		snprintf(out, CHARACTER_TEXT_MAX, "the character \"%.*s\"",
		    (int)len, text);
	else if (characters[i].kind == QUOTE)
		snprintf(out, CHARACTER_TEXT_MAX, "%s (%s)", characters[i].name,
		    characters[i].bytes);
	else
		snprintf(out, CHARACTER_TEXT_MAX, "%s", characters[i].name);
	return out;
}

/*
 * Returns the length of the quote, space or punctuation character at the start
 * of text, or 0 if the character can be part of a value.
 */
static size_t
wrapping(const char *text)
{
	size_t i = character_at(text);

	if (i < CHARACTER_COUNT && characters[i].kind != DASH)
		return strlen(characters[i].bytes);
	return text[0] != '\0' && strchr(BLANKS "\"=:[]();,", text[0]) != NULL;
}

/*
 * Strips quotes, spaces and punctuation from both ends of a value.  Advances
 * *text and returns the remaining length.
 */
static size_t
unwrap(const char **text, size_t len)
{
	const char *end = *text + len, *p = *text, *last;
	size_t n;

	while (p < end && (n = wrapping(p)) > 0)
		p += n;
	for (*text = last = p; p < end;)
		if ((n = wrapping(p)) > 0)
			p += n;
		else
			last = ++p;
	return (size_t)(last - *text);
}

/*
 * Writes a suggested correction of the line, such as "; write node = \"n1\";".
 * Writes "" if the line is not a key with a value.
 */
static void
suggest_correction(const char *line, char *out, size_t size)
{
	size_t key, len, item;
	const char *value;
	bool list;

	out[0] = '\0';
	line += strspn(line, BLANKS);
	key = strspn(line, KEY_CHARACTERS);
	value = line + key;
	len = strcspn(value, "#;\n");
	list = key == 5 && strncasecmp(line, "peers", 5) == 0;
	if (list)
		len = strcspn(value, "#\n");
	len = unwrap(&value, len);
	/* A secret must not get into a log. */
	if (key == 0 || len == 0 || len > 200 ||
	    (key >= 6 && strncasecmp(line + key - 6, "secret", 6) == 0) ||
	    memchr(value, '{', len) != NULL)
		return;
	snprintf(out, size, "; write %.*s = %s\"", (int)key, line,
	    list ? "[ " : "");
	for (; len > 0; len -= item) {
		const char *text = value;
		size_t part;

		item = list ? strcspn(value, ",") : len;
		item = item < len ? item + 1 : len;
		value += item;
		part = unwrap(&text, item);
		text_append(out, size, "%.*s%s", (int)part, text,
		    len > item ? "\", \"" : "");
	}
	text_append(out, size, "\"%s;", list ? " ]" : "");
}

struct conf_scanner {
	/* current position, and start of its line */
	const char *at, *line;
	int number; /* line number, counted from 1 */
	/* nesting depth of "{", and line number of the last "{" */
	int depth, opened;
	bool value; /* a value is expected next */
	/* the last token was a string, which another string may continue */
	bool text;
	/* inside a list; the last punctuation was a comma */
	bool in_list, comma;
	/* the error is about the most recent key; no corrected line would help */
	bool blames_key, has_no_correction;
	/* the most recent key, followed by its line and line number */
	const char *key;
	const char *key_line;
	int key_number;
};

static void
next_line(struct conf_scanner *s)
{
	s->line = ++s->at;
	s->number++;
}

/* Skips whitespace, newlines and comments. */
static void
skip_whitespace(struct conf_scanner *s)
{
	for (;;) {
		s->at += strspn(s->at, BLANKS);
		if (*s->at == '\n')
			next_line(s);
		else if (*s->at == '#' || strncmp(s->at, "//", 2) == 0)
			s->at += strcspn(s->at, "\n");
		else if (strncmp(s->at, "/*", 2) == 0) {
			while (*s->at != '\0' && strncmp(s->at, "*/", 2) != 0)
				if (*s->at == '\n')
					next_line(s);
				else
					s->at++;
			s->at += *s->at != '\0' ? 2 : 0;
		} else
			return;
	}
}

/*
 * Advances past the closing quote of a string.  Returns false if the string is
 * not closed on the same line.
 */
static bool
skip_text(struct conf_scanner *s)
{
	for (s->at++; *s->at != '"'; s->at++) {
		if (*s->at == '\\' && s->at[1] != '\0' && s->at[1] != '\n')
			s->at++;
		else if (*s->at == '\0' || *s->at == '\n')
			return false;
	}
	s->at++;
	return true;
}

static bool
is_literal(const char *word, size_t len)
{
	return (len == 4 && strncasecmp(word, "true", 4) == 0) ||
	    (len == 5 && strncasecmp(word, "false", 5) == 0) ||
	    strspn(word, "0123456789+-.") == len;
}

static void
say_no_value(struct conf_scanner *s, char *what, size_t size)
{
	snprintf(what, size, "\"%.*s\" has no value",
	    (int)strspn(s->key, KEY_CHARACTERS), s->key);
	s->blames_key = true;
}

/* Scans a key or an unquoted value.  Writes any error message to "what". */
static void
scan_word(struct conf_scanner *s, char *what, size_t size)
{
	size_t len = s->value ? strcspn(s->at, BLANKS "\"=;,#\n[](){}") :
				strspn(s->at, KEY_CHARACTERS);
	const char *word = s->at,
		   *next = word + len + strspn(word + len, BLANKS);

	if (s->value && *next == '=' &&
	    strncasecmp(s->key, "postgresql", 10) == 0)
		snprintf(what, size,
		    "the group is missing its \"{\"; the syntax is postgresql: "
		    "{ ... };");
	else if (s->value && (*next == '=' || word[len - 1] == ':'))
		say_no_value(s, what, size);
	else if (s->value && !is_literal(word, len))
		snprintf(what, size, "the value is not quoted");
	else if (!s->value && strchr("=:", *next) == NULL)
		snprintf(what, size, "missing \"=\" after \"%.*s\"", (int)len,
		    word);
	if (!s->value) {
		s->key = word;
		s->key_line = s->line;
		s->key_number = s->number;
	}
	s->at += len;
	s->value = false;
}

static void
scan_punctuation(struct conf_scanner *s, char *what, size_t size)
{
	char c = *s->at++;

	if (c == '[' && !s->value)
		snprintf(what, size,
		    "[sections] are not supported; the syntax for a group is "
		    "postgresql: { ... };");
	else if (c == ']' && s->value && s->comma)
		snprintf(what, size, "extra \",\" before \"]\"");
	else if (c == ',' && !s->in_list)
		snprintf(what, size, "multiple values must be enclosed in [ ]");
	else if (c == '}' && s->depth == 0)
		snprintf(what, size, "this \"}\" closes no group");
	else if (c == ';' && s->value)
		say_no_value(s, what, size);
	s->has_no_correction = c == ']' || c == '}';
	if (c == '{') {
		s->depth++;
		s->opened = s->number;
	} else if (c == '}')
		s->depth--;
	if (c == '[' || c == '(' || c == ']' || c == ')')
		s->in_list = c == '[' || c == '(';
	s->comma = c == ',';
	s->value = c == '=' || c == ':' || c == '[' || c == '(' || c == ',';
}

/* Scans the next token.  Writes any error message to "what". */
static void
scan_token(struct conf_scanner *s, char *what, size_t size)
{
	char character[CHARACTER_TEXT_MAX];

	s->has_no_correction = false;
	if (*s->at == '"') {
		if (!s->value && !s->text)
			snprintf(what, size,
			    "a key name is missing before "
			    "this string");
		else if (!skip_text(s))
			snprintf(what, size, "the string has no closing quote");
		s->text = true;
		s->value = false;
		return;
	}
	s->text = false;
	if ((unsigned char)*s->at >= 0x80 || strchr("'`", *s->at) != NULL)
		snprintf(what, size, "%s is not allowed here",
		    conf_text_character(s->at, character));
	else if (strchr("=:;,[](){}", *s->at) != NULL)
		scan_punctuation(s, what, size);
	else if (s->value || strchr(KEY_CHARACTERS, *s->at) != NULL)
		scan_word(s, what, size);
	else
		snprintf(what, size, "\"%c\" is not allowed here", *s->at);
}

int
conf_text_explain(const char *path, const char *text, int line,
    const char *error, char *errmsg)
{
	struct conf_scanner s = { .at = text,
		.line = text,
		.number = 1,
		.key = "",
		.key_line = text,
		.key_number = 1 };
	char what[160] = "", form[ERRMSG_MAX / 2];

	if (strncmp(error, "duplicate", 9) == 0) {
		for (int i = 1; i < line && strchr(text, '\n') != NULL; i++)
			text = strchr(text, '\n') + 1;
		text += strspn(text, BLANKS);
		return fail(errmsg, "%s:%d: duplicate key \"%.*s\"", path, line,
		    (int)strspn(text, KEY_CHARACTERS), text);
	}
	if (strncmp(error, "syntax", 6) != 0)
		return fail(errmsg, "%s:%d: %s", path, line, error);
	for (skip_whitespace(&s); *s.at != '\0' && what[0] == '\0';
	     skip_whitespace(&s)) {
		const char *begun = s.line;
		int number = s.number;

		scan_token(&s, what, sizeof(what));
		if (what[0] == '\0')
			continue;
		if (s.blames_key) {
			begun = s.key_line;
			number = s.key_number;
		}
		suggest_correction(begun, form, sizeof(form));
		return fail(errmsg, "%s:%d: syntax error: %s%s", path, number,
		    what, s.has_no_correction ? "" : form);
	}
	if (s.depth > 0)
		return fail(errmsg,
		    "%s:%d: syntax error: the \"{\" on this line is not "
		    "closed; write \"};\" after the last key of the group",
		    path, s.opened);
	return fail(errmsg, "%s:%d: syntax error; expected KEY = \"VALUE\";",
	    path, line);
}

static int
refuse_include(const char *path, const char *text, char *errmsg)
{
	for (int number = 1; *text != '\0'; number++) {
		if (text_starts(text + strspn(text, BLANKS), "@include"))
			return fail(errmsg,
			    "%s:%d: \"@include\" is not "
			    "supported; all keys must be in one file",
			    path, number);
		text = strchrnul(text, '\n');
		text += *text == '\n';
	}
	return 0;
}

int
conf_text_parse(const char *path, config_t *config, char *errmsg)
{
	char text[CONF_FILE_MAX + 1];

	config_init(config);
	if (conf_text_read(path, text, sizeof(text), errmsg) != 0 ||
	    refuse_include(path, text, errmsg) != 0)
		return -1;
	if (config_read_string(config, text))
		return 0;
	return conf_text_explain(path, text, config_error_line(config),
	    config_error_text(config), errmsg);
}
