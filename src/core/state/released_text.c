/*
 * released_text.c - recognizes the fixed words of released programs.
 */
#include "core/released_text.h"

#include <string.h>

#include "core/shorten.h"
#include "core/state_job.h"
#include "core/texts.h"

/* Returns the length of the text, less that of the words if it ends in them. */
static size_t
length_before(const char *text, const char *words)
{
	const size_t len = strlen(text), end = strlen(words);

	return len >= end && strcmp(text + len - end, words) == 0 ? len - end :
								    len;
}

bool
outcome_is_corrupt(const char *text)
{
	return text_starts(text, OUTCOME_CORRUPT);
}

bool
outcome_is_corrupt_on(const char *text, const char *node)
{
	size_t len;

	if (!outcome_is_corrupt(text))
		return false;
	for (text += strlen(OUTCOME_CORRUPT);; text += len + strlen(", ")) {
		len = strcspn(text, ",:");
		if (len == strlen(node) && strncmp(text, node, len) == 0)
			return true;
		if (strncmp(text + len, ", ", strlen(", ")) != 0)
			return false;
	}
}

bool
outcome_had_no_room(const char *text)
{
	return text_starts(text, OUTCOME_NO_ROOM);
}

bool
outcome_lacks_stanza(const char *text)
{
	return strstr(text, OUTCOME_NO_STANZA) != NULL;
}

bool
outcome_is_unreadable(const char *text)
{
	return strstr(text, OUTCOME_UNREADABLE) != NULL;
}

const char *
outcome_backup_label(const char *text, char label[64])
{
	size_t len = strspn(text, "0123456789DFI_-");

	if (len >= 64 || !text_starts(text + len, " from "))
		len = 0;
	memcpy(label, text, len);
	label[len] = '\0';
	return label;
}

const char *
outcome_warning(const char *text)
{
	return strstr(text, OUTCOME_WARNING);
}

const char *
released_copy_notes(const char *text)
{
	return text_starts(text, RESTORED_READY) ? strstr(text, "; ") : NULL;
}

bool
released_event_is(const char *text, const char *node, const char *words)
{
	return text_starts(text, node) &&
	    text_starts(text + strlen(node), words);
}

bool
job_has_named_transaction(const struct job *job)
{
	return text_starts(job->text, WORDS_WAITS);
}

bool
job_observes(const struct job *job)
{
	return length_before(job->args, "\"observe\":true}") <
	    strlen(job->args);
}

bool
job_has_token(const struct job *job)
{
	return text_starts(job->args, "{\"token\"");
}

int
released_cause_length(const char *message)
{
	const char *end = strstr(message, "; " WORDS_CLONE_AGAIN);

	return end != NULL ? (int)(end - message) : TEXT_MAX_LEN;
}

size_t
released_plan_length(const char *text)
{
	const size_t len = length_before(text, "; nothing was changed");

	return text[len] != '\0' ? len :
				   length_before(text, "\nnothing was changed");
}

bool
released_host_key(const char *text, char type[64], char fingerprint[128])
{
	const char *key = strstr(text, " --accept-host-key SHA256:");
	const char *shown = strstr(text, "it shows the ");

	if (!text_starts(text, "unknown host ") || key == NULL || shown == NULL)
		return false;
	key += strlen(" --accept-host-key ");
	shown += strlen("it shows the ");
	shorten_format(fingerprint, 128, "%.*s", (int)strcspn(key, "\" "), key);
	shorten_format(type, 64, "%.*s", (int)strcspn(shown, " "), shown);
	return true;
}

const char *
released_host_command(const char *text, size_t *len)
{
	const char *end = strstr(text, " --accept-host-key ");

	for (*len = 0; end != NULL && end - *len > text; ++*len)
		if (text_starts(end - *len, "failoverctl "))
			return end - *len;
	return NULL;
}

/* Numbers and reasons, which vary, stand behind the first 30 bytes. */
size_t
released_likeness(const char *old, const char *text)
{
	size_t same = 0;

	for (; old[same] == text[same]; same++)
		if (old[same] == '\0')
			return SIZE_MAX;
	return same >= 30 ? same : 0;
}

bool
released_corrupt_file(const char *text, char file[256])
{
	const char *colon = strchr(text, ':');
	const size_t len = colon != NULL && colon[1] == ' ' ?
	    strcspn(colon + 2, ";, ") :
	    0;

	if (!outcome_is_corrupt(text) || len == 0)
		return false;
	shorten_format(file, 256, "%.*s", (int)len, colon + 2);
	return true;
}

bool
released_names_command(const char *message)
{
	return strstr(message, "failoverctl") != NULL;
}

bool
released_shows_progress(const char *message)
{
	return strstr(message, " %") != NULL;
}

unsigned long
released_missing_mb(const char *text)
{
	unsigned long mb = 0;

	for (text += strcspn(text, "0123456789");
	     *text >= '0' && *text <= '9' && mb < 100000000; text++)
		mb = 10 * mb + (unsigned long)(*text - '0');
	return mb;
}

bool
released_counts_sessions(const char *text)
{
	size_t digits;

	if (text == NULL || !text_starts(text, "NOTICE: "))
		return false;
	text += strlen("NOTICE: ");
	digits = strspn(text, "0123456789");
	return digits > 0 && text_starts(text + digits, " session");
}
