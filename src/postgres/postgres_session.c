/*
 * postgres_session.c - the settings that all of failoverd's sessions start
 * with.
 *
 * The list covers the server settings that could change the meaning of a
 * statement, cancel it, or block the login.  It must never name a setting that
 * the server does not know or that the role may not set, because either would
 * terminate the session.
 */
#include "postgres/postgres_session.h"

#include <stdio.h>
#include <string.h>

/* The privilege that a role needs in order to change a setting. */
enum right {
	ANYBODY,
	SUPERUSER
};

static const struct session_setting {
	unsigned since; /* first major version with this setting */
	enum right right;
	const char *setting;
} session_settings[] = {
	/*
	 * Transaction modes.  A standby does not support serializable
	 * transactions.
	 */
	{ 13, ANYBODY, "default_transaction_isolation=read\\ committed" },
	{ 13, ANYBODY, "default_transaction_read_only=off" },
	{ 13, ANYBODY, "default_transaction_deferrable=off" },
	/* The current role, name resolution and row security. */
	{ 13, ANYBODY, "role=none" },
	{ 13, ANYBODY, "search_path=pg_catalog" },
	{ 13, ANYBODY, "row_security=on" },
	/* Input and output formats of values. */
	{ 13, ANYBODY, "standard_conforming_strings=on" },
	{ 13, ANYBODY, "bytea_output=hex" },
	{ 13, ANYBODY, "datestyle=ISO,YMD" },
	{ 13, ANYBODY, "intervalstyle=postgres" },
	{ 13, ANYBODY, "extra_float_digits=1" },
	{ 13, ANYBODY, "transform_null_equals=off" },
	{ 13, ANYBODY, "exit_on_error=off" },
	/* Timeouts that would terminate an idle or long-running session. */
	{ 13, ANYBODY, "idle_in_transaction_session_timeout=0" },
	{ 14, ANYBODY, "idle_session_timeout=0" },
	{ 14, ANYBODY, "client_connection_check_interval=0" },
	{ 17, ANYBODY, "transaction_timeout=0" },
	/*
	 * JIT and parallel workers cost too much for ten small queries a
	 * second.
	 */
	{ 13, ANYBODY, "jit=off" },
	{ 13, ANYBODY, "max_parallel_workers_per_gather=0" },
	/*
	 * Third-party code: a missing library blocks every login, and a trigger
	 * may reject statements that it does not expect.
	 */
	{ 13, ANYBODY, "local_preload_libraries=" },
	{ 13, SUPERUSER, "session_preload_libraries=" },
	{ 13, SUPERUSER, "session_replication_role=replica" },
	{ 17, SUPERUSER, "event_triggers=off" },
	/*
	 * Messages must be in English, because failoverd parses some of them.
	 */
	{ 13, SUPERUSER, "lc_messages=C" },
	/*
	 * Keep failoverd's statements out of the server log.  A password
	 * verifier must not be logged, and ten probes a second would flood the
	 * log.
	 */
	{ 13, SUPERUSER, "log_statement=none" },
	{ 13, SUPERUSER, "log_min_duration_statement=-1" },
	{ 13, SUPERUSER, "log_min_duration_sample=-1" },
	{ 13, SUPERUSER, "log_transaction_sample_rate=0" },
	{ 13, SUPERUSER, "log_min_error_statement=panic" },
	{ 13, SUPERUSER, "log_min_messages=fatal" },
	{ 13, SUPERUSER, "log_duration=off" },
};

/*
 * The agent's own statements are frequent and short, so they time out if they
 * hang.  A clone or a rewind may take any amount of time.
 */
static const char *const timeouts[] = { [SESSION_SUPERUSER] =
					    " -c statement_timeout=5000"
					    " -c lock_timeout=1000",
	[SESSION_REPLICATION] =
	    " -c statement_timeout=0 -c lock_timeout=0"
	    " -c wal_sender_timeout=20s" };

void
postgres_session_options(unsigned major, enum postgres_session kind,
    char options[POSTGRES_SESSION_OPTIONS_MAX])
{
	const struct session_setting *option = session_settings;
	const struct session_setting *end = option +
	    sizeof(session_settings) / sizeof(session_settings[0]);
	size_t len = 0;

	for (; option < end; option++) {
		if ((major < option->since && option->since > 13) ||
		    (option->right == SUPERUSER && kind != SESSION_SUPERUSER))
			continue;
		len += (size_t)snprintf(options + len,
		    POSTGRES_SESSION_OPTIONS_MAX - len, "%s-c %s",
		    len == 0 ? "" : " ", option->setting);
	}
	(void)snprintf(options + len, POSTGRES_SESSION_OPTIONS_MAX - len, "%s",
	    timeouts[kind]);
}
