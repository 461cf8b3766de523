/*
 * check_senders.c - terminates the walsenders of members that have stopped
 * replying, and of machines that were replaced.
 *
 * A standby sets wal_sender_timeout on its own connection, but one that is only
 * observed does not, and the server-wide value is up to the user.  A
 * walsender that never times out would still hold the member's slot when the
 * member reconnects.  This file must never terminate the walsender of a
 * non-member.
 */
#include "checks/check.h"

#include <stdio.h>

#include "checker.h"
#include "core/texts.h"
#include "lib/log.h"
#include "postgres/probe.h"
#include "postgres/probe_sql.h"

#define SQL_MS 1000

/*
 * A standby replies every second.  $1 is the list of reply times that this
 * statement returned last time, so a walsender whose entry is unchanged has had
 * no reply since.  Base backups are left alone, because their application_name
 * does not end in an incarnation number.  $2 lists the application_name of each
 * member that is being cloned, whose slot an earlier incarnation must give up.
 */
#define SQL_END_SILENT                                                         \
	"WITH senders AS MATERIALIZED (SELECT pid, application_name,"          \
	"  pid || '@' || extract(epoch FROM reply_time) AS reply"              \
	"  FROM " PROBE_SQL_SENDERS "  WHERE usename = '" REPLICATION_ROLE     \
	"'"                                                                    \
	"   AND application_name ~ '[.][0-9]+$')"                              \
	" SELECT (SELECT string_agg(reply, ' ') FROM senders),"                \
	"  (SELECT string_agg(application_name, ', ') FROM senders"            \
	"   WHERE CASE WHEN reply = ANY (string_to_array($1, ' '))"            \
	"    OR EXISTS (SELECT FROM unnest(string_to_array($2, ' ')) n"        \
	"     WHERE n <> application_name AND"                                 \
	"     split_part(n, '.', 1) = split_part(application_name, '.', 1))"   \
	"    THEN pg_terminate_backend(pid) END)"

static void
answered(void *arg, const char *error, int row_count, int column_count,
    const char *const *rows)
{
	struct checker *checker = arg;

	checker->replies[0] = '\0';
	checker->replies_seen = monotime_now();
	if (error != NULL || row_count != 1 || column_count != 2)
		return;
	if (rows[0] != NULL)
		snprintf(checker->replies, sizeof(checker->replies), "%s",
		    rows[0]);
	if (rows[1] != NULL)
		log_warning("check",
		    "terminated the walsender of %s, which has not replied for "
		    "%d s or was replaced",
		    rows[1], POSTGRES_SENDER_TIMEOUT_S);
}

void
check_senders_take(struct checker *checker, const struct check_facts *facts)
{
	const struct state *state = &checker->server->local->state;
	char cloned[MEMBERS_MAX * (NAME_MAX_LEN + 12) + 1] = "";
	const char *const params[] = { checker->replies, cloned };
	monotime_t now = monotime_now();

	if (!facts->has_data ||
	    (!monotime_is_never(checker->replies_seen) &&
		monotime_diff_ms(now, checker->replies_seen) <
		    POSTGRES_SENDER_TIMEOUT_S * INT64_C(1000)))
		return;
	checker->replies_seen = now;
	for (uint32_t i = 0; i < state->member_count; i++)
		if (state->members[i].reclone != 0)
			text_append(cloned, sizeof(cloned), "%s.%u ",
			    state->members[i].name,
			    state->members[i].incarnation);
	probe_command(checker->server->probe, SQL_END_SILENT, 2, params, SQL_MS,
	    answered, checker);
}
