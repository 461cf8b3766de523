/*
 * point.c - what `--to` takes.
 *
 * Must never take what was meant as a time for the name of a restore point, nor
 * the name of a zone that it cannot be sure of.
 */
#include "point.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "fail.h"
#include "json_text.h"
#include "lsn.h"
#include "typed.h"
#include "when.h"

#define SECOND_US	INT64_C(1000000)
#define DAY_S		86400
#define DIGITS		"0123456789"
#define TEXT_SIZE	160

/* Passes that word and the blanks behind it. */
static bool
skip_word(const char **text, const char *word)
{
	const size_t len = strlen(word);

	if (strncasecmp(*text, word, len) != 0)
		return false;
	*text += len + strspn(*text + len, " ");
	return true;
}

/* Takes ".25" out from behind the seconds. */
static int64_t
cut_fraction(char *text)
{
	char *dot = strpbrk(text, ".,"), digits[7] = "000000";
	size_t len;

	if (dot == NULL || dot - text < 6 || dot[-3] != ':' || dot[-6] != ':')
		return 0;
	len = strspn(dot + 1, DIGITS);
	memcpy(digits, dot + 1, len < 6 ? len : 6);
	memmove(dot, dot + 1 + len, strlen(dot + 1 + len) + 1);
	return strtol(digits, NULL, 10);
}

/* "CET", as the log of PostgreSQL has it, if that is this host's in some season. */
static void
spell_zone(char *text, size_t size, time_t now)
{
	char *zone = strrchr(text, ' ');
	struct tm tm;
	time_t then;

	for (then = now; zone != NULL && isalpha((unsigned char)zone[1]) &&
	    then > now - 366 * (time_t)DAY_S; then -= 30 * (time_t)DAY_S)
		if (localtime_r(&then, &tm) != NULL &&
		    strcasecmp(zone + 1, tm.tm_zone) == 0)
			(void)strftime(zone + 1, size - (size_t)(zone + 1 - text),
			    "%z", &tm);
}

/* day: of a time that has none. */
static int
read_clock(const char *text, time_t day, int64_t *at_us, char *errmsg)
{
	const size_t hour = strspn(text, DIGITS);
	char whole[TEXT_SIZE + 32] = "", *blank;
	int64_t fraction;
	struct tm tm;

	if (text[hour] == ':' && localtime_r(&day, &tm) != NULL)
		(void)strftime(whole, sizeof(whole), "%Y-%m-%d ", &tm);
	snprintf(whole + strlen(whole), TEXT_SIZE, "%s", text);
	blank = strchr(whole, ' ');
	if (blank != NULL && blank[1] != '\0' && blank[2] == ':') {
		memmove(blank + 2, blank + 1, strlen(blank));
		blank[1] = '0';
	}
	fraction = cut_fraction(whole);
	spell_zone(whole, sizeof(whole), day);
	if (strchr(whole, '-') == NULL || when_read(whole, day, at_us, errmsg) != 0)
		return strchr(whole, '-') != NULL && strstr(errmsg, "from now") ==
		    NULL ? -1 : fail(errmsg, "\"%.100s\" is no time; write one such "
		    "as \"2026-03-01 02:30:07\", \"02:30\" or \"10 min ago\"", text);
	*at_us += fraction;
	return *at_us > 0 ? 0 : fail(errmsg, "no backup is that old");
}

static int
read_time(char *text, int64_t now_us, int64_t *at_us, char *errmsg)
{
	const time_t now = (time_t)(now_us / SECOND_US);
	const size_t len = strlen(text);
	const char *clock = text;
	int64_t ms;

	if (len > 4 && strcasecmp(text + len - 4, " ago") == 0)
		text[len - 4] = '\0';
	if (typed_time(text, 0, &ms) == 0 && ms < now_us / 1000) {
		*at_us = now_us - ms * 1000;
		return 0;
	}
	if (skip_word(&clock, "yesterday "))
		return read_clock(clock, now - DAY_S, at_us, errmsg);
	if (skip_word(&clock, "today "))
		return read_clock(clock, now, at_us, errmsg);
	if (read_clock(text, now, at_us, errmsg) != 0)
		return -1;
	/* "23:50", typed at ten past midnight */
	return *at_us - now_us > DAY_S / 2 * SECOND_US ? read_clock(text,
	    now - DAY_S, at_us, errmsg) : 0;
}

json_t *
point_read(const char *text, int64_t now_us, char *errmsg)
{
	char copy[TEXT_SIZE], *bare, word[LSN_TEXT_MAX];
	const char *rest;
	int64_t at_us = 0;
	lsn_t lsn;

	snprintf(copy, sizeof(copy), "%s", text);
	rest = bare = typed_bare(copy);
	if (bare[0] == '\0') {
		fail(errmsg, "--to needs a time");
		return NULL;
	}
	if (typed_is(bare, "latest") || typed_is(bare, "now"))
		return json_object();
	if (skip_word(&rest, "name:"))
		return json_pack("{s:o}", "name", control_text(rest));
	(void)(skip_word(&rest, "lsn:") || skip_word(&rest, "xid:"));
	if (lsn_parse(rest, &lsn) == 0)
		return json_pack("{s:s}", "lsn", lsn_format(lsn, word));
	if (rest[0] != '\0' && rest[strspn(rest, DIGITS)] == '\0')
		return json_pack("{s:s}", "xid", rest);
	if (rest == bare && !isdigit((unsigned char)bare[0]) &&
	    !skip_word(&rest, "today ") && !skip_word(&rest, "yesterday "))
		return json_pack("{s:o}", "name", control_text(bare));
	return read_time(bare, now_us, &at_us, errmsg) != 0 ? NULL :
	    json_pack("{s:I}", "time_us", (json_int_t)at_us);
}

char *
point_text(int64_t at_us, char out[POINT_TEXT_MAX])
{
	const time_t seconds = (time_t)(at_us / SECOND_US);
	struct tm tm = { 0 };
	size_t len;
	long minutes;

	(void)localtime_r(&seconds, &tm);
	len = strftime(out, POINT_TEXT_MAX - 16, "%Y-%m-%d %H:%M:%S", &tm);
	len += (size_t)snprintf(out + len, 8, ".%06u",
	    (unsigned)((uint64_t)at_us % SECOND_US));
	while (out[len - 1] == '0')
		len--;
	len -= out[len - 1] == '.';
	minutes = labs(tm.tm_gmtoff) / 60;
	snprintf(out + len, 8, "%c%02u:%02u", tm.tm_gmtoff < 0 ? '-' : '+',
	    (unsigned)(minutes / 60) % 100U, (unsigned)minutes % 60U);
	return out;
}
