/*
 * pgbouncer.c - configures, starts and pauses the gateway's PgBouncer.
 *
 * PgBouncer connects to HAProxy, which knows the primary.  So it is never pointed
 * anywhere, and a pause only has to end the transactions before a stop.
 * That hop costs processor time.  Without it, every refused connection would make
 * PgBouncer turn requests away, and only KILL, which also drops the waiting clients,
 * could close the sessions to a lost host.
 */
#include "gateway.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "console.h"
#include "core/texts.h"
#include "haproxy_front.h"
#include "haproxy_text.h"
#include "lib/allocate.h"
#include "lib/child.h"
#include "lib/child_process.h"
#include "lib/fail.h"
#include "lib/json_text.h"
#include "lib/log.h"
#include "lib/text_buffer.h"
#include "net/server_ca.h"

#define POOL_FILE      "pool.json"
#define CHECK_EVERY_MS 1000
/* PAUSE answers only when all transactions have ended, and holds without that. */
#define PAUSE_ANSWER_MS 30
/* A planned pause waits this long for logins to the server. */
#define LOGIN_MS	600
#define STALL_S		5
#define HELD_LOGIN_S	(POOL_HOLD_MS / 1000 + 15)
#define STALLED_LOGIN_S 45

/* What the last SHOW POOLS has found. */
enum pool_condition {
	POOL_SILENT,
	POOL_WITHOUT_SERVERS,
	POOL_WITH_SERVERS
};

/* What PgBouncer has yet to take over, as bits. */
enum pool_change {
	CHANGED_FILES = 1,   /* needs RELOAD */
	CHANGED_TLS = 2,     /* needs a RELOAD with the TLS settings */
	CHANGED_DEFAULTS = 4 /* needs RECONNECT */
};

enum pause_state {
	SERVING,
	MAYBE_PAUSED,
	PAUSED
};
enum pause_event {
	HOLD_CLIENTS,
	SERVE_CLIENTS,
	NO_ANSWER
};

/*
 * A PAUSE without an answer may hold clients all the same.  After a whole pause the
 * server may be another, and RECONNECT has no login to abort.
 */
static const struct pause_row {
	enum pause_state state;
	enum pause_event event;
	const char *command;
	int64_t timeout_ms;
	enum pause_state if_answered; /* otherwise MAYBE_PAUSED */
} pause_table[] = {
	{ MAYBE_PAUSED, HOLD_CLIENTS, "PAUSE", PAUSE_ANSWER_MS, PAUSED },
	{ SERVING, HOLD_CLIENTS, "PAUSE", PAUSE_ANSWER_MS, PAUSED },
	{ PAUSED, NO_ANSWER, NULL, 0, MAYBE_PAUSED },
	{ PAUSED, SERVE_CLIENTS, "RECONNECT", POOL_ANSWER_MS, MAYBE_PAUSED },
	{ MAYBE_PAUSED, SERVE_CLIENTS, "RESUME", POOL_ANSWER_MS, SERVING },
};

static struct {
	long version;	   /* 12401 for 1.24.1 */
	json_t *given;	   /* the primary's last message that was stored */
	json_int_t wait_s; /* query_wait_timeout in the file */
	char file_error[ERRMSG_MAX];
	int changes; /* enum pool_change */
	enum pool_condition condition;
	bool has_short_wait; /* see end_stall() */
	int64_t unserved_ms; /* when clients last had to wait for the cluster */
	int64_t primary_ms;  /* when HAProxy last had a primary */
} pool;

static struct {
	enum pause_state state;
	int64_t wanted_ms;  /* since when a planned pause is wanted */
	int64_t checked_ms; /* when its progress was last checked */
} pausing;

static struct console console;

int
pgbouncer_ask(const struct gateway *g, const char *statement,
    int64_t timeout_ms, char *errmsg)
{
	const char *conninfo =
	    PATH_FORMAT("host=%s port=%u dbname=pgbouncer user=pgbouncer",
		g->conf.state_dir, g->conf.port);

	errmsg[0] = '\0';
	return console_ask(&console, conninfo, statement, timeout_ms, errmsg) ==
		0 ?
	    PQntuples(console.rows) :
	    -1;
}

static bool
obeys(const struct gateway *g, const char *command, int64_t timeout_ms)
{
	char ignored[ERRMSG_MAX];

	return pgbouncer_ask(g, command, timeout_ms, ignored) >= 0;
}

const char *
pgbouncer_cell(int row, const char *column)
{
	const int number = PQfnumber(console.rows, column);

	return number >= 0 ? PQgetvalue(console.rows, row, number) : "";
}

/* Adds up a column of SHOW POOLS for one role, or for all if role is NULL. */
static long
total(const char *column, const char *role)
{
	long sum = 0;

	for (int row = 0; row < PQntuples(console.rows); row++)
		if (role == NULL ||
		    strcmp(pgbouncer_cell(row, "user"), role) == 0)
			sum += strtol(pgbouncer_cell(row, column), NULL, 10);
	return sum;
}

/* Counts the servers that run a client's transaction, or the reset after it. */
static long
count_busy_servers(const char *role)
{
	return total("sv_active", role) + total("sv_tested", role);
}

static int
read_version(const struct gateway *g, char *errmsg)
{
	const char *const argv[] = { g->pgbouncer.program, "--version", NULL };
	char output[256], *rest;

	if (child_run(argv, NULL, NULL, 30000, output, sizeof(output),
		errmsg) != 0)
		return -1;
	rest = output + strcspn(output, "0123456789\n");
	output[strcspn(output, "\n")] = '\0';
	for (int part = 0; part < 3; part++)
		pool.version = 100 * pool.version +
		    strtol(rest + (*rest == '.'), &rest, 10);
	if (pool.version < 11400)
		return fail(errmsg,
		    "%s cannot log in with a SCRAM verifier; install 1.14 or "
		    "later",
		    output);
	if (pool.version == 12501 || pool.version == 12502)
		return fail(errmsg,
		    "%s cannot log in to the server again once a client has "
		    "tried a former password; install 1.26 or later, or 1.24",
		    output);
	if (pool.version < 12100)
		log_warning("gateway",
		    "%s cannot pool prepared statements; install 1.21 or "
		    "later, or turn them off in the driver as \"failoverctl "
		    "uri --gateway --pool\" shows",
		    output);
	return 0;
}

/* The port of a running front is in use, and is the pool's. */
static int
check_port(const struct gateway *g, char *errmsg)
{
	if (proxy_signal(g, &haproxy_front, 0, 0) > 0)
		return 0;
	return proxy_check_port(g->conf.host.text, g->conf.port, "listen",
	    errmsg);
}

int
pgbouncer_open(struct gateway *g, char *errmsg)
{
	const bool is_running = proxy_signal(g, &g->pgbouncer, 0, 0) > 0;
	json_t *stored;

	/* A pool that is serving sessions is never given up. */
	if (read_version(g, errmsg) != 0) {
		if (!is_running)
			return -1;
		log_warning("gateway", "the next start will fail: %s", errmsg);
	}
	fail(g->pgbouncer.error,
	    "PgBouncer waits for the primary to send the roles");
	/* An earlier process may have ended during a pause. */
	pausing.state = is_running ? MAYBE_PAUSED : SERVING;
	/* With the last roles, clients can wait for a primary instead of being refused. */
	stored = json_load_file(STATE_PATH(g, POOL_FILE), 0, NULL);
	if (stored != NULL)
		pgbouncer_take(g, stored);
	json_decref(stored);
	return is_running ? 0 : check_port(g, errmsg);
}

/* ---- the files ---- */

/* Without a CA for clients, PgBouncer fails unless the host has ca-certificates. */
static void
add_tls(struct text_buffer *out, const struct gateway *g, const json_t *given)
{
	text_add(out, "server_tls_sslmode = %s\n",
	    json_flag(given, "verifies") ? "verify-full" : "prefer");
	if (json_text(given, "ca")[0] != '\0')
		text_add(out, "server_tls_ca_file = %s\n",
		    STATE_PATH(g, "ca.crt"));
	if (json_text(given, "certificate")[0] != '\0')
		text_add(out,
		    "client_tls_sslmode = %s\n"
		    "client_tls_ca_file = %s\n"
		    "client_tls_cert_file = %s\n"
		    "client_tls_key_file = %s\n",
		    g->conf.pool_require_tls ? "require" : "prefer",
		    STATE_PATH(g, "ca.crt"), STATE_PATH(g, "gateway.pem"),
		    STATE_PATH(g, "gateway.pem"));
}

/*
 * The reset does the work of DISCARD ALL, which cannot share a query with another
 * statement.  PgBouncer ignores an error in it, such as from the client's
 * statement_timeout, so exit_on_error ends the session instead.
 *
 * PgBouncer 1.21 alone would not prepare the drivers' statements again after
 * DEALLOCATE ALL.  There, a session that has run PREPARE ends.
 */
static void
add_reset(struct text_buffer *out, const struct gateway_conf *conf)
{
	text_add(out,
	    "server_reset_query_always = %d\n"
	    "server_reset_query = SET exit_on_error = on; CLOSE ALL; "
	    "RESET ROLE; UNLISTEN *; DISCARD TEMP; DISCARD SEQUENCES; %s; "
	    "SELECT pg_catalog.pg_advisory_unlock_all(); RESET ALL\n",
	    conf->pool_reset,
	    pool.version / 100 != 121 ?
		"DEALLOCATE ALL" :
		"SELECT pg_catalog.pg_terminate_backend("
		"pg_catalog.pg_backend_pid()) "
		"FROM pg_catalog.pg_prepared_statement() WHERE from_sql");
}

/* last_lines override the others. */
static int
write_ini(const struct gateway *g, const json_t *given, const char *last_lines,
    char *errmsg)
{
	const struct gateway_conf *conf = &g->conf;
	struct text_buffer out = { 0 };
	SCOPED_FREE char *text = NULL;

	text_add(&out,
	    ";; failover-gateway wrote this.\n"
	    "[databases]\n"
	    "* = host=%s port=%u\n\n"
	    "[pgbouncer]\n"
	    "listen_addr = %s\n"
	    "listen_port = %u\n"
	    "listen_backlog = 4096\n"
	    "unix_socket_dir = %s\n"
	    "auth_type = hba\n"
	    "auth_hba_file = %s\n"
	    "auth_file = %s\n"
	    "pool_mode = transaction\n"
	    "default_pool_size = %u\n"
	    "max_user_connections = %u\n"
	    "max_client_conn = %u\n"
	    "ignore_startup_parameters = extra_float_digits\n"
	    "server_login_retry = 0.1\n"
	    "server_connect_timeout = %d\n"
	    "log_connections = 0\n"
	    "log_disconnections = 0\n"
	    "log_stats = 0\n"
	    "so_reuseport = %d\n"
	    "tcp_keepidle = 60\n",
	    SERVER_ONLY_ADDRESS, conf->direct_port, conf->pool_host, conf->port,
	    conf->state_dir, STATE_PATH(g, POOL_HBA_FILE),
	    STATE_PATH(g, POOL_USERS_FILE), conf->pool_size, conf->pool_size,
	    conf->all_clients, HELD_LOGIN_S, conf->is_wildcard);
	text_add(&out,
	    "query_wait_timeout = %lld\n"
	    "client_login_timeout = %lld\n",
	    pool.wait_s, pool.wait_s);
	if (pool.version >= 12100)
		text_add(&out, "max_prepared_statements = 200\n");
	add_reset(&out, conf);
	add_tls(&out, g, given);
	text_add(&out, "%s", last_lines);
	text = text_finish(&out, NULL);
	return proxy_write(g, g->pgbouncer.file, text, errmsg);
}

static bool
has_changed(const json_t *given, const char *key)
{
	return pool.given == NULL ||
	    json_number_of(given, key) != json_number_of(pool.given, key);
}

void
pgbouncer_take(struct gateway *g, const json_t *given)
{
	char *whole = json_dumps(given, 0), *errmsg = pool.file_error;

	pool_roles_take(given);
	pool.wait_s = json_number_of(given, "pause_max_ms") / 1000 + 90;
	if (has_changed(given, "tls_mark"))
		pool.changes |= CHANGED_TLS;
	if (has_changed(given, "defaults_mark"))
		pool.changes |= CHANGED_DEFAULTS;
	errmsg[0] = '\0';
	if (proxy_write(g, POOL_FILE, whole, errmsg) >= 0 &&
	    proxy_write(g, "ca.crt", json_text(given, "ca"), errmsg) >= 0 &&
	    proxy_write(g, "gateway.pem", json_text(given, "certificate"),
		errmsg) >= 0 &&
	    write_ini(g, given, "", errmsg) >= 0) {
		g->report.pool_mark = (uint64_t)json_number_of(given, "mark");
		json_decref(pool.given);
		pool.given = json_deep_copy(given);
		pool.changes |= CHANGED_FILES;
		g->pgbouncer.checked_ms = 0;
	}
	free(whole);
}

/* ---- the process ---- */

/* Returns true if some clients wait long, and none of their roles has a server. */
static bool
is_stalled(void)
{
	bool found = false;

	for (int row = 0; row < PQntuples(console.rows); row++) {
		const char *role = pgbouncer_cell(row, "user");

		if (strtol(pgbouncer_cell(row, "maxwait"), NULL, 10) <
		    STALL_S - 2)
			continue;
		if (count_busy_servers(role) > 0)
			return false;
		found = true;
	}
	return found;
}

/*
 * PgBouncer logs in with keys from a client's login, which a new password voids.
 * Older versions then leave the clients waiting, although only another login can
 * help.  A short timeout sends them away, and is used only while the primary is up.
 * So is the one for a login, which may hang in an HAProxy that has been replaced.
 */
static void
end_stall(const struct gateway *g)
{
	const bool stalls = g->now_ms - pool.unserved_ms > STALL_S * 1000L &&
	    is_stalled();
	const char *login = PATH_FORMAT("SET server_connect_timeout = '%d'",
	    stalls ? STALLED_LOGIN_S : HELD_LOGIN_S);
	const char *wait = PATH_FORMAT("SET query_wait_timeout = '%lld'",
	    stalls ? STALL_S : pool.wait_s);

	if (stalls && !pool.has_short_wait)
		log_warning("gateway",
		    "a pool cannot log in to the primary, as after a change of "
		    "password; its waiting clients must connect again");
	pool.has_short_wait |= stalls;
	if (pool.has_short_wait && obeys(g, login, POOL_ANSWER_MS) &&
	    obeys(g, wait, POOL_ANSWER_MS))
		pool.has_short_wait = stalls;
}

/*
 * Before 1.24, RELOAD closes all connections to the server, which a pool cannot
 * replace after a new password.  It keeps them only if the file's TLS settings are
 * incomplete, and then keeps its present ones too.
 */
static void
reload(const struct gateway *g, char *errmsg)
{
	const bool keeps_tls = pool.version < 12400 &&
	    (pool.changes & CHANGED_TLS) == 0;
	const char *no_tls =
	    "client_tls_sslmode = prefer\nclient_tls_key_file =\n";
	char ignored[ERRMSG_MAX];

	if (keeps_tls)
		log_info("gateway",
		    "PgBouncer gets the roles but no TLS settings, so that it "
		    "keeps its connections; it will log that as an error");
	if (pool_roles_write(g, true, errmsg) == 0 &&
	    write_ini(g, pool.given, keeps_tls ? no_tls : "", errmsg) >= 0 &&
	    pgbouncer_ask(g, "RELOAD", POOL_ANSWER_MS, errmsg) >= 0)
		pool.changes &= ~(CHANGED_FILES | CHANGED_TLS);
	(void)write_ini(g, pool.given, "", ignored);
}

/*
 * A pool announces and imposes the parameters of its first login until RECONNECT.
 * That aborts a login to the server, as RELOAD may; see spares_login().
 */
static bool
is_serving(struct gateway *g, char *errmsg)
{
	char reason[ERRMSG_MAX];
	bool logs_in;
	long servers;

	errmsg[0] = '\0';
	if (pgbouncer_ask(g, "SHOW POOLS", POOL_ANSWER_MS, reason) < 0) {
		pool.condition = POOL_SILENT;
		fail(errmsg, "PgBouncer does not answer: %s", reason);
		return false;
	}
	logs_in = total("sv_login", NULL) > 0;
	servers = count_busy_servers(NULL) + total("sv_idle", NULL) +
	    total("sv_used", NULL);
	pool.condition = servers > 0 ? POOL_WITH_SERVERS : POOL_WITHOUT_SERVERS;
	/* Somebody else has paused a PgBouncer that does nothing for its clients. */
	if (servers == 0 && !logs_in && total("cl_waiting", NULL) > 0 &&
	    pausing.state == SERVING)
		pausing.state = MAYBE_PAUSED;
	end_stall(g);
	/* A RELOAD in the same round would abort the logins that RECONNECT causes. */
	if (pool.changes & CHANGED_FILES) {
		if (!logs_in || g->plans[BACKEND_PRIMARY].open[0] != '\0')
			reload(g, errmsg);
	} else if ((pool.changes & CHANGED_DEFAULTS) && !logs_in &&
	    obeys(g, "RECONNECT", POOL_ANSWER_MS))
		pool.changes &= ~CHANGED_DEFAULTS;
	pool_roles_end_sessions(g, pool.version >= 12400);
	if (errmsg[0] != '\0')
		return false;
	if (g->conf.is_shared)
		haproxy_keep_front(g);
	if (haproxy_front.error[0] != '\0')
		fail(errmsg, "%s", haproxy_front.error);
	if ((g->conf.pool_require_tls ||
		json_is_array(json_object_get(pool.given, "clear_rules"))) &&
	    json_text(pool.given, "certificate")[0] == '\0')
		fail(errmsg,
		    "its pool rejects clients that must use TLS, because the "
		    "setting "
		    "server_certificates is off");
	return true;
}

static void
keep_running(struct gateway *g)
{
	struct proxy *proxy = &g->pgbouncer;
	const char *const argv[] = { proxy->program, STATE_PATH(g, proxy->file),
		NULL };
	const char *const env[] = { CHILD_PLAIN_ENV, NULL };
	const struct child_process process = { .argv = argv,
		.env = env,
		.fds = { -1, -1, STDERR_FILENO },
		.has_own_session = true };
	const char *console_socket = PATH_FORMAT("%s/.s.PGSQL.%u",
	    g->conf.state_dir, g->conf.port);

	if (is_serving(g, proxy->error)) {
		proxy->checked_ms = g->now_ms;
	} else if (console.late) {
		/* Waiting for a frozen PgBouncer must leave time for HAProxy. */
		proxy->checked_ms = g->now_ms + 3L * POOL_ANSWER_MS;
	} else if (g->now_ms - proxy->started_ms >= CHECK_EVERY_MS &&
	    proxy_signal(g, proxy, 0, 0) == 0) {
		log_info("gateway", "starting PgBouncer on %s",
		    g->conf.pool_host);
		proxy->started_ms = g->now_ms;
		pausing.state = SERVING;
		pool.changes = 0;
		(void)unlink(console_socket);
		if (check_port(g, proxy->error) == 0 &&
		    write_ini(g, pool.given, "", proxy->error) >= 0 &&
		    pool_roles_write(g, false, proxy->error) == 0)
			(void)child_spawn(&process, proxy->error);
	} else if (g->now_ms - proxy->started_ms > STALL_S * 1000L &&
	    access(console_socket, W_OK) != 0 && errno == ENOENT) {
		/* Without a console, it would serve a role that is dropped. */
		proxy_stop(g, proxy);
	}
}

/* ---- pauses ---- */

/* Follows each row that fits, from the top.  Other events change nothing. */
static void
pause_on(const struct gateway *g, enum pause_event event)
{
	for (size_t i = 0; i < COUNT_OF(pause_table); i++) {
		const struct pause_row *row = &pause_table[i];

		if (row->state != pausing.state || row->event != event)
			continue;
		pausing.state = MAYBE_PAUSED;
		if (row->command != NULL &&
		    obeys(g, row->command, row->timeout_ms))
			pausing.state = row->if_answered;
	}
}

/*
 * PAUSE aborts a login to the server.  PgBouncer counts that as a failure, and after
 * RESUME it turns requests away until a login has succeeded.  In a failover, HAProxy
 * holds that login, and the clients wait behind it without a pause.
 */
static bool
spares_login(const struct gateway *g)
{
	if (g->known.news.pause_step != 0 &&
	    g->now_ms - pausing.wanted_ms >= LOGIN_MS)
		return false;
	return obeys(g, "SHOW POOLS", POOL_ANSWER_MS) &&
	    total("sv_login", NULL) > 0;
}

/* Pauses for planned work, and reports when the last transaction has ended. */
static void
pause_as_planned(struct gateway *g)
{
	const uint64_t step = g->known.news.pause_step;
	/* The longer a transaction has taken, the less often its end is looked for. */
	const int64_t every_ms = (g->now_ms - pausing.wanted_ms) / 10;
	char errmsg[ERRMSG_MAX];

	if (g->now_ms - pausing.checked_ms >= every_ms) {
		pausing.checked_ms = g->now_ms;
		if (pausing.state != PAUSED && !spares_login(g))
			pause_on(g, HOLD_CLIENTS);
		if (pausing.state == PAUSED && g->report.paused_step < step &&
		    pgbouncer_ask(g, "SHOW SERVERS", POOL_ANSWER_MS, errmsg) ==
			0)
			g->report.paused_step = step;
	}
	g->report.pausing_step = step;
	g->is_hurried |= g->report.paused_step < step;
}

/* Returns true if HAProxy will soon give a login up.  Only a pause holds requests then. */
static bool
is_long_outage(const struct gateway *g)
{
	return pool.condition == POOL_WITHOUT_SERVERS &&
	    g->now_ms - pool.primary_ms > POOL_HOLD_MS - 10000;
}

static void
pause_or_resume(struct gateway *g)
{
	if (!g->wants_pause)
		pausing.wanted_ms = 0;
	else if (pausing.wanted_ms == 0)
		pausing.wanted_ms = g->now_ms;
	if (pool.condition != POOL_SILENT && g->wants_pause &&
	    g->now_ms - pausing.wanted_ms < g->known.news.pause_max_ms) {
		pause_as_planned(g);
		return;
	}
	g->report.pausing_step = g->report.paused_step = 0;
	if (pool.condition == POOL_SILENT)
		pause_on(g, NO_ANSWER);
	else
		pause_on(g, is_long_outage(g) ? HOLD_CLIENTS : SERVE_CLIENTS);
}

void
pgbouncer_turn(struct gateway *g)
{
	const struct followed *primary = follow_heard(g, g->known.news.primary);

	if (g->wants_pause || g->served_ms != g->now_ms || primary == NULL ||
	    g->now_ms - primary->heard_ms > POOL_ANSWER_MS)
		pool.unserved_ms = g->now_ms;
	if (pool.primary_ms == 0 || g->plans[BACKEND_PRIMARY].open[0] != '\0')
		pool.primary_ms = g->now_ms;
	if (pool.given != NULL &&
	    g->now_ms - g->pgbouncer.checked_ms >= CHECK_EVERY_MS)
		keep_running(g);
	if (pool.file_error[0] != '\0')
		fail(g->pgbouncer.error, "%s", pool.file_error);
	pause_or_resume(g);
}
