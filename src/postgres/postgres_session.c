/*
 * postgres_session.c - what every session of ours begins with.
 *
 * Decides which settings of a server could change what our statements mean,
 * end them, or keep us out.  Must never name one that the server does not
 * know, or that the role may not set: either would end the session.
 */
#include "postgres/postgres_session.h"

#include <stdio.h>
#include <string.h>

/* Who may set it: anybody, or a superuser alone. */
enum right { ANYBODY, SUPERUSER };

static const struct option {
	unsigned since;		/* major version */
	enum right right;
	const char *setting;
} options_of_ours[] = {
	/* What a transaction may do.  A standby has no serializable ones. */
	{ 13, ANYBODY, "default_transaction_isolation=read\\ committed" },
	{ 13, ANYBODY, "default_transaction_read_only=off" },
	{ 13, ANYBODY, "default_transaction_deferrable=off" },
	/* Who we are, and what a name means. */
	{ 13, ANYBODY, "role=none" },
	{ 13, ANYBODY, "search_path=pg_catalog" },
	{ 13, ANYBODY, "row_security=on" },
	/* How values are written and read. */
	{ 13, ANYBODY, "standard_conforming_strings=on" },
	{ 13, ANYBODY, "bytea_output=hex" },
	{ 13, ANYBODY, "datestyle=ISO,YMD" },
	{ 13, ANYBODY, "intervalstyle=postgres" },
	{ 13, ANYBODY, "extra_float_digits=1" },
	{ 13, ANYBODY, "transform_null_equals=off" },
	{ 13, ANYBODY, "exit_on_error=off" },
	/* What would end a session of ours that is silent or takes long. */
	{ 13, ANYBODY, "idle_in_transaction_session_timeout=0" },
	{ 14, ANYBODY, "idle_session_timeout=0" },
	{ 14, ANYBODY, "client_connection_check_interval=0" },
	{ 17, ANYBODY, "transaction_timeout=0" },
	/* Not worth a process of its own, ten times a second. */
	{ 13, ANYBODY, "jit=off" },
	{ 13, ANYBODY, "max_parallel_workers_per_gather=0" },
	/* Code of others: a library that is missing lets nobody in, and a
	 * trigger may refuse what it does not expect. */
	{ 13, ANYBODY, "local_preload_libraries=" },
	{ 13, SUPERUSER, "session_preload_libraries=" },
	{ 13, SUPERUSER, "session_replication_role=replica" },
	{ 17, SUPERUSER, "event_triggers=off" },
	/* English, because we read some of it. */
	{ 13, SUPERUSER, "lc_messages=C" },
	/* Nothing of ours in the server's log: a role's verifier must not be
	 * there, and ten looks a second would drown the rest. */
	{ 13, SUPERUSER, "log_statement=none" },
	{ 13, SUPERUSER, "log_min_duration_statement=-1" },
	{ 13, SUPERUSER, "log_min_duration_sample=-1" },
	{ 13, SUPERUSER, "log_transaction_sample_rate=0" },
	{ 13, SUPERUSER, "log_min_error_statement=panic" },
	{ 13, SUPERUSER, "log_min_messages=fatal" },
	{ 13, SUPERUSER, "log_duration=off" },
};

/*
 * The agent's own sessions are many and short: what hangs is ended.  A copy
 * or a rewind takes as long as it takes.
 */
static const char *const timeouts[] = {
	[SESSION_SUPERUSER] = " -c statement_timeout=5000"
	    " -c lock_timeout=1000",
	[SESSION_REPLICATION] = " -c statement_timeout=0 -c lock_timeout=0"
	    " -c wal_sender_timeout=20s"
};

void
postgres_session_options(unsigned major, enum postgres_session kind,
    char options[POSTGRES_SESSION_OPTIONS_MAX])
{
	const struct option *option = options_of_ours;
	const struct option *end = option + sizeof(options_of_ours) /
	    sizeof(options_of_ours[0]);
	size_t len = 0;

	for (; option < end; option++) {
		if ((major < option->since && option->since > 13) ||
		    (option->right == SUPERUSER && kind != SESSION_SUPERUSER))
			continue;
		len += (size_t)snprintf(options + len,
		    POSTGRES_SESSION_OPTIONS_MAX - len, "%s-c %s",
		    len == 0 ? "" : " ", option->setting);
	}
	(void)snprintf(options + len, POSTGRES_SESSION_OPTIONS_MAX - len,
	    "%s", timeouts[kind]);
}
