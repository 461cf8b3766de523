/*
 * pooler_inspect.c - checks the output of PgBouncer's SHOW commands for
 * problems.
 *
 * Columns are found by name, because their order differs between versions.
 */
#include "pooler_inspect.h"

#include <stdlib.h>
#include <string.h>

#include "core/shorten.h"
#include "core/texts.h"

/* Longest acceptable time for a client to wait on a lost host. */
#define HANG_MAX_MS 10000

/*
 * Returns the named column of the row whose first column equals key, or NULL if
 * there is no such row or column.
 */
static const char *
value_of(const PGresult *rows, const char *key, const char *column)
{
	int number = PQfnumber(rows, column), row;

	for (row = 0; number >= 0 && row < PQntuples(rows); row++)
		if (strcmp(PQgetvalue(rows, row, 0), key) == 0)
			return PQgetvalue(rows, row, number);
	return NULL;
}

void
pooler_inspect_database(struct pooler_work *work, const struct console *shown,
    const char *database)
{
	const char *host = value_of(shown->rows, database, "host");
	const char *port = value_of(shown->rows, database, "port");

	if (work->misdirected[0] != '\0')
		return;
	if (host == NULL || port == NULL)
		shorten_format(work->misdirected, sizeof(work->misdirected),
		    "PgBouncer at %s has not loaded the database \"%s\"",
		    shown->address, database);
	else if (strcmp(host, work->host) != 0 ||
	    strtol(port, NULL, 10) != strtol(work->port, NULL, 10))
		shorten_format(work->misdirected, sizeof(work->misdirected),
		    "PgBouncer at %s points \"%s\" at %s:%s, but the primary "
		    "is at %s:%s",
		    shown->address, database, host, port, work->host,
		    work->port);
}

void
pooler_inspect_timeouts(struct pooler_work *work, const struct console *shown)
{
	const double limit_ms = (double)(2 * work->detect_ms > HANG_MAX_MS ?
		2 * work->detect_ms :
		HANG_MAX_MS);
	const int64_t advised_ms = work->detect_ms > 1500 ?
	    work->detect_ms + 1000 :
	    2500;
	/*
	 * tcp_user_timeout closes a connection whose query was never received,
	 * and keepalives close a connection that is waiting for an answer.  A
	 * value of 0 selects the kernel's default, which is minutes or hours.
	 */
	const struct {
		const char *name;
		double min, max, advised;
	} rules[] = {
		{ "tcp_user_timeout", 1, limit_ms, (double)advised_ms },
		{ "tcp_keepalive", 1, 1, 1 },
		{ "tcp_keepidle", 1, limit_ms / 2000, 1 },
		{ "tcp_keepintvl", 1, limit_ms / 2000, 1 },
		{ "server_login_retry", 0, limit_ms / 2000, 0.1 },
	};
	size_t i;

	if (work->slow[0] != '\0')
		return;
	for (i = 0; i < sizeof(rules) / sizeof(rules[0]); i++) {
		const char *text = value_of(shown->rows, rules[i].name,
		    "value");
		const double value = text != NULL ? strtod(text, NULL) : 0;

		if (value < rules[i].min || value > rules[i].max)
			text_join(work->settings, sizeof(work->settings), ", ",
			    "%s = %g", rules[i].name, rules[i].advised);
	}
	if (work->settings[0] != '\0')
		shorten_format(work->slow, sizeof(work->slow),
		    "PgBouncer at %s would keep clients waiting for a long "
		    "time if the primary's host went down",
		    shown->address);
}
