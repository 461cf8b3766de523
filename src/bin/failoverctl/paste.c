/*
 * paste.c - makes the failoverctl commands suggested in messages safe to paste.
 *
 * A host may run the agents of two clusters.  If the user selected one of them
 * with -c or -S, a suggested command without that option would act on the other
 * cluster.
 */
#include "paste.h"

#include <stdio.h>
#include <string.h>

#include "cli.h"
#include "core/texts.h"
#include "core/typed.h"

#define PROGRAM	  "failoverctl "
#define TEXT_SIZE 4096

static bool
is_command(const char *text)
{
	const struct cli_command *command;
	size_t len = strspn(text, "abcdefghijklmnopqrstuvwxyz-");
	unsigned i;

	for (i = 0; (command = cli_command(i)) != NULL; i++)
		if (strlen(command->name) == len &&
		    memcmp(command->name, text, len) == 0)
			return true;
	return false;
}

const char *
paste_options(const char *text, const char *options, char *out, size_t size)
{
	const size_t program = strlen(PROGRAM) - 1;
	const char *from = text, *at;
	size_t len = 0, part;

	if (options[0] == '\0')
		return text;
	while ((at = strstr(from, PROGRAM)) != NULL) {
		part = (size_t)(at - from) + program;
		if (len + part + strlen(options) >= size)
			return text;
		memcpy(out + len, from, part);
		len += part;
		if (is_command(at + program + 1)) {
			memcpy(out + len, options, strlen(options) + 1);
			len += strlen(options);
		}
		from = at + program;
	}
	if (len + strlen(from) >= size)
		return text;
	memcpy(out + len, from, strlen(from) + 1);
	return out;
}

void
paste_answer(json_t *answer, const char *options)
{
	char out[TEXT_SIZE];
	const char *key, *text;
	json_t *value;
	size_t i;

	json_object_foreach(answer, key, value)
		paste_answer(value, options);
	json_array_foreach(answer, i, value)
		paste_answer(value, options);
	text = json_string_value(answer);
	if (text != NULL && strstr(text, PROGRAM) != NULL)
		json_string_set(answer,
		    paste_options(text, options, out, sizeof(out)));
}

const char *
paste_line(int argc, char *const *argv, char *out, size_t size)
{
	char word[TEXT_SIZE];
	int i;

	snprintf(out, size, "failoverctl");
	for (i = 1; i < argc; i++) {
		typed_quote(argv[i], word, sizeof(word));
		if (!text_append(out, size, " %s", word)) {
			snprintf(out, size, "failoverctl ...");
			break;
		}
	}
	return out;
}
