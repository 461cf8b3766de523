/*
 * point.c - parses the argument of `--to`.
 *
 * Input that was meant as a time must never be silently read as the name of a
 * restore point or as a transaction ID.
 */
#include "point.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "cli.h"
#include "core/lsn.h"
#include "core/typed.h"
#include "lib/clock.h"
#include "lib/fail.h"
#include "lib/json_text.h"
#include "when.h"
#include "when_internal.h"

#define SECOND_US INT64_C(1000000)
#define YEAR_US	  (SECOND_US * 86400 * 365)
#define DIGITS	  "0123456789"
#define TEXT_SIZE 256

/* If the text starts with word, skips it and the following spaces. */
static bool
skip_word(const char **text, const char *word)
{
	const size_t len = strlen(word);

	if (strncasecmp(*text, word, len) != 0)
		return false;
	*text += len + strspn(*text + len, " ");
	return true;
}

static bool
is_number(const char *text)
{
	return text[0] != '\0' && text[strspn(text, DIGITS)] == '\0';
}

/*
 * A pgBackRest label is "20261226-213207F" or
 * "20261226-213207F_20261227-010000I".
 */
static bool
is_label(const char *text)
{
	return strspn(text, DIGITS) == 8 && text[8] == '-' &&
	    strspn(text + 9, DIGITS) == 6 && text[15] == 'F';
}

/*
 * Returns true if a number could be meant as a time, and then writes that time
 * to out.
 */
static bool
resembles_time(const char *number, int64_t now_us, char out[POINT_TEXT_MAX])
{
	const size_t len = strlen(number);
	char errmsg[ERRMSG_MAX];
	int64_t at_us;

	if (len > 6) {
		if (when_read(number, WHEN_SINCE, now_us, &at_us, errmsg) != 0)
			return false;
		point_text(at_us, out);
		return llabs(now_us - at_us) < YEAR_US;
	}
	if (len == 6)
		snprintf(out, POINT_TEXT_MAX, "%.2s:%.2s:%.2s", number,
		    number + 2, number + 4);
	else if (len == 3 || len == 4)
		snprintf(out, POINT_TEXT_MAX, "%.*s:%.2s", (int)len - 2, number,
		    number + len - 2);
	else
		return false;
	return when_read(out, WHEN_SINCE, now_us, &at_us, errmsg) == 0;
}

/*
 * A three-digit number is read as a transaction ID: times are rarely written
 * that way, but the IDs of a new database always have three digits.
 */
static json_t *
read_number(const char *number, int64_t now_us, char *errmsg)
{
	char time[POINT_TEXT_MAX];

	if (strlen(number) == 3 || !resembles_time(number, now_us, time))
		return json_pack("{s:s}", "xid", number);
	fail(errmsg,
	    "\"%s\" is ambiguous; write --to \"%s\" for the time, or --to "
	    "xid:%s for the transaction",
	    number, time, number);
	return NULL;
}

/*
 * A word such as "friday" is not a complete time, and may name a restore point.
 */
static json_t *
read_time_or_name(const char *text, int64_t now_us, char *errmsg)
{
	int64_t at_us;
	const int result = when_read(text, WHEN_PAST, now_us, &at_us, errmsg);

	if (result == 0)
		return json_pack("{s:I}", "time_us", (json_int_t)at_us);
	if (isdigit((unsigned char)text[0]) || typed_is(text, "yesterday") ||
	    typed_is(text, "today") ||
	    (result == WHEN_REFUSED && strpbrk(text, ": ") != NULL))
		return NULL;
	return json_pack("{s:o}", "name", control_text(text));
}

json_t *
point_read(const char *text, int64_t now_us, char *errmsg)
{
	char copy[TEXT_SIZE], *bare, word[LSN_TEXT_MAX];
	const char *rest;
	lsn_t lsn;

	snprintf(copy, sizeof(copy), "%s", text);
	rest = bare = typed_bare(copy);
	if (bare[0] == '\0' || strlen(text) >= sizeof(copy) ||
	    typed_is(bare, "name:")) {
		fail(errmsg,
		    "--to needs a time, or a restore point name of up "
		    "to 63 bytes");
		return NULL;
	}
	if (typed_is(bare, "latest") || typed_is(bare, "now"))
		return json_object();
	if (skip_word(&rest, "name:"))
		return json_pack("{s:o}", "name", control_text(rest));
	if (is_label(bare))
		return json_pack("{s:o}", "label", control_text(bare));
	if (is_number(bare))
		return read_number(bare, now_us, errmsg);
	(void)(skip_word(&rest, "lsn:") || skip_word(&rest, "xid:"));
	if (lsn_parse(rest, &lsn) == 0)
		return json_pack("{s:s}", "lsn", lsn_format(lsn, word));
	if (is_number(rest))
		return json_pack("{s:s}", "xid", rest);
	if (rest == bare)
		return read_time_or_name(bare, now_us, errmsg);
	fail(errmsg, "\"%.100s\" is neither a transaction id nor an LSN", rest);
	return NULL;
}

json_t *
point_read_aloud(const char *text, int64_t now_us, char *errmsg)
{
	json_t *point = point_read(text, now_us, errmsg);
	const int64_t at_us = json_number_of(point, "time_us");
	char time[POINT_TEXT_MAX], ignored[ERRMSG_MAX];
	int64_t past_us;

	if (at_us != 0)
		when_explain("--to", at_us, now_us);
	else if (json_object_get(point, "xid") != NULL)
		cli_note("--to is read as transaction id %s",
		    json_text(point, "xid"));
	else if (json_object_get(point, "lsn") != NULL)
		cli_note("--to is read as LSN %s", json_text(point, "lsn"));
	else if (json_object_get(point, "label") != NULL)
		cli_note("--to is read as the end of backup %s",
		    json_text(point, "label"));
	else if (json_object_get(point, "name") != NULL)
		cli_note("--to is read as the restore point \"%s\"",
		    json_text(point, "name"));
	if (point != NULL && is_number(text) &&
	    resembles_time(text, now_us, time))
		cli_note("if you mean the time, write --to %s", time);
	if (at_us > now_us &&
	    when_read(text, WHEN_SINCE, now_us, &past_us, ignored) == 0 &&
	    past_us <= now_us)
		cli_note("if you mean yesterday, write --to \"%s\"",
		    point_text(past_us, time));
	return point;
}

char *
point_text(int64_t at_us, char out[POINT_TEXT_MAX])
{
	char date[24], offset[16];
	size_t len = (size_t)snprintf(out, POINT_TEXT_MAX, "%s.%06u",
	    clock_local_text(date, sizeof(date), "%F %T", at_us / SECOND_US),
	    (unsigned)((uint64_t)at_us % SECOND_US));

	while (out[len - 1] == '0')
		len--;
	len -= out[len - 1] == '.';
	snprintf(out + len, 8, "%s",
	    when_offset_text(clock_zone_s(at_us), offset));
	return out;
}
