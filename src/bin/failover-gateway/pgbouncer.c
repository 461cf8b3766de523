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

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "clients/pooler_console.h"
#include "core/shorten.h"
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
#define LOGIN_MS 600
#define STALL_S	 5

static struct {
	bool has_prepared_statements, can_kill_clients;
	bool is_configured, needs_reload;
	bool answers, may_be_paused, is_paused;
	int64_t wanted_ms; /* since when a pause is wanted */
	int64_t looked_ms;
	int64_t unserved_ms; /* when clients last had to wait for the cluster */
	json_int_t wait_s;   /* query_wait_timeout in the file */
	bool has_short_wait;
	char file_error[ERRMSG_MAX];
} pool;

/* PgBouncer logs each login to its console, so one session is kept. */
static struct console console = { .stays_open = true };

int
pgbouncer_ask(const struct gateway *g, const char *statement,
    int64_t timeout_ms, char *errmsg)
{
	static char conninfo[PATH_BUFFER_SIZE];

	errmsg[0] = '\0';
	PQclear(console.rows);
	console.rows = NULL;
	console.conninfo = path_format(conninfo,
	    "host=%s port=%u dbname=pgbouncer user=pgbouncer",
	    g->conf.state_dir, g->conf.port);
	shorten_copy(console.statement, sizeof(console.statement), statement);
	console_ask(&console, 1, timeout_ms, errmsg);
	return console.done ? PQntuples(console.rows) : -1;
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

int
pgbouncer_open(struct gateway *g, char *errmsg)
{
	const char *const argv[] = { g->pgbouncer.program, "--version", NULL };
	char output[256], *rest;
	long major, minor;
	json_t *stored;

	if (child_run(argv, NULL, NULL, 30000, output, sizeof(output),
		errmsg) != 0)
		return -1;
	major = strtol(output + strcspn(output, "0123456789"), &rest, 10);
	minor = strtol(rest + (*rest == '.'), NULL, 10);
	pool.has_prepared_statements = major > 1 || minor >= 21;
	pool.can_kill_clients = major > 1 || minor >= 24;
	if (!pool.has_prepared_statements)
		log_warning("gateway",
		    "PgBouncer %ld.%ld cannot pool prepared statements; "
		    "install 1.21 or later, or "
		    "turn them off in the driver as \"failoverctl uri "
		    "--gateway --pool\" shows",
		    major, minor);
	fail(g->pgbouncer.error,
	    "PgBouncer waits for the primary to send the roles");
	/* An earlier process may have ended during a pause. */
	pool.may_be_paused = proxy_signal(g, &g->pgbouncer, 0, 0) > 0;
	/* With the last roles, clients can wait for a primary instead of being refused. */
	stored = json_load_file(STATE_PATH(g, POOL_FILE), 0, NULL);
	if (stored != NULL)
		pgbouncer_take(g, stored);
	json_decref(stored);
	return pool.may_be_paused ?
	    0 :
	    proxy_check_port(g->conf.host.text, g->conf.port, "listen", errmsg);
}

/* ---- the files ---- */

static char *
ini_text(const struct gateway *g, const json_t *given)
{
	const struct gateway_conf *conf = &g->conf;
	struct text_buffer out = { 0 };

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
	    "server_tls_sslmode = %s\n",
	    SERVER_ONLY_ADDRESS, conf->direct_port,
	    strcmp(conf->host.text, "::") == 0 ? "*" : conf->host.text,
	    conf->port, conf->state_dir, STATE_PATH(g, POOL_HBA_FILE),
	    STATE_PATH(g, POOL_USERS_FILE), conf->pool_size, conf->pool_size,
	    conf->max_clients, GATEWAY_HOLD_MS / 1000 + 15,
	    json_flag(given, "verifies") ? "verify-full" : "prefer");
	text_add(&out,
	    "query_wait_timeout = %lld\n"
	    "client_login_timeout = %lld\n",
	    pool.wait_s, pool.wait_s);
	if (pool.has_prepared_statements)
		text_add(&out, "max_prepared_statements = 200\n");
	if (json_text(given, "ca")[0] != '\0')
		text_add(&out, "server_tls_ca_file = %s\n",
		    STATE_PATH(g, "ca.crt"));
	if (json_text(given, "certificate")[0] != '\0')
		text_add(&out,
		    "client_tls_sslmode = prefer\n"
		    "client_tls_cert_file = %s\n"
		    "client_tls_key_file = %s\n",
		    STATE_PATH(g, "gateway.pem"), STATE_PATH(g, "gateway.pem"));
	return text_finish(&out, NULL);
}

void
pgbouncer_take(struct gateway *g, const json_t *given)
{
	char *whole = json_dumps(given, 0);
	char *ini, *errmsg = pool.file_error;

	pool_roles_take(json_object_get(given, "users"));
	pool.wait_s = json_number_of(given, "pause_max_ms") / 1000 + 90;
	ini = ini_text(g, given);
	errmsg[0] = '\0';
	if (proxy_write(g, POOL_FILE, whole, errmsg) >= 0 &&
	    proxy_write(g, "ca.crt", json_text(given, "ca"), errmsg) >= 0 &&
	    proxy_write(g, "gateway.pem", json_text(given, "certificate"),
		errmsg) >= 0 &&
	    proxy_write(g, g->pgbouncer.file, ini, errmsg) >= 0) {
		g->report.pool_mark = (uint64_t)json_number_of(given, "mark");
		pool.is_configured = pool.needs_reload = true;
		g->pgbouncer.checked_ms = 0;
	}
	free(ini);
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
		if (total("sv_active", role) > 0)
			return false;
		found = true;
	}
	return found;
}

/*
 * PgBouncer logs in with keys from a client's login, which a new password voids.
 * Older versions then leave the clients waiting, although only another login can
 * help.  A short timeout sends them away, and is used only while the primary is up.
 */
static void
end_stall(const struct gateway *g)
{
	const bool stalls = g->now_ms - pool.unserved_ms > STALL_S * 1000L &&
	    is_stalled();
	char errmsg[ERRMSG_MAX];

	if (stalls && !pool.has_short_wait)
		log_warning("gateway",
		    "a pool cannot log in to the primary, as after a change of "
		    "password; its waiting clients must connect again");
	if ((stalls || pool.has_short_wait) &&
	    pgbouncer_ask(g,
		PATH_FORMAT("SET query_wait_timeout = '%lld'",
		    stalls ? STALL_S : pool.wait_s),
		POOL_ANSWER_MS, errmsg) >= 0)
		pool.has_short_wait = stalls;
	pool.has_short_wait |= stalls;
}

static bool
is_serving(struct gateway *g, char *errmsg)
{
	char reason[ERRMSG_MAX];
	bool is_loaded;

	errmsg[0] = '\0';
	pool.answers = pgbouncer_ask(g, "SHOW POOLS", POOL_ANSWER_MS, reason) >=
	    0;
	if (!pool.answers) {
		fail(errmsg, "PgBouncer does not answer: %s", reason);
		return false;
	}
	end_stall(g);
	is_loaded = !pool.needs_reload ||
	    (pool_roles_write(g, true, errmsg) == 0 &&
		pgbouncer_ask(g, "RELOAD", POOL_ANSWER_MS, errmsg) >= 0);
	pool_roles_end_sessions(g, pool.can_kill_clients);
	return is_loaded;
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

	if (is_serving(g, proxy->error)) {
		pool.needs_reload = false;
		proxy->checked_ms = g->now_ms;
	} else if (console.late) {
		/* Waiting for a frozen PgBouncer must leave time for HAProxy. */
		proxy->checked_ms = g->now_ms + 3L * POOL_ANSWER_MS;
	} else if (g->now_ms - proxy->started_ms >= CHECK_EVERY_MS &&
	    proxy_signal(g, proxy, 0, 0) == 0) {
		log_info("gateway", "starting PgBouncer on %s",
		    g->conf.host.text);
		proxy->started_ms = g->now_ms;
		pool.is_paused = pool.may_be_paused = false;
		(void)unlink(PATH_FORMAT("%s/.s.PGSQL.%u", g->conf.state_dir,
		    g->conf.port));
		if (proxy_check_port(g->conf.host.text, g->conf.port, "listen",
			proxy->error) == 0 &&
		    pool_roles_write(g, false, proxy->error) == 0)
			(void)child_spawn(&process, proxy->error);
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
	char errmsg[ERRMSG_MAX];

	return (g->belief.news.pause_step == 0 ||
		   g->now_ms - pool.wanted_ms < LOGIN_MS) &&
	    pgbouncer_ask(g, "SHOW POOLS", POOL_ANSWER_MS, errmsg) > 0 &&
	    total("sv_login", NULL) > 0;
}

static void
pause_pool(struct gateway *g)
{
	const uint64_t step = g->belief.news.pause_step;
	char errmsg[ERRMSG_MAX];
	/* The longer a transaction has taken, the less often its end is looked for. */
	const bool is_due = g->now_ms - pool.looked_ms >=
	    (g->now_ms - pool.wanted_ms) / 10;

	pool.may_be_paused = true;
	pool.looked_ms = is_due ? g->now_ms : pool.looked_ms;
	if (is_due && !pool.is_paused && !spares_login(g))
		pool.is_paused = pgbouncer_ask(g, "PAUSE", PAUSE_ANSWER_MS,
				     errmsg) >= 0;
	g->report.pausing_step = step;
	if (is_due && pool.is_paused && g->report.paused_step < step &&
	    pgbouncer_ask(g, "SHOW SERVERS", POOL_ANSWER_MS, errmsg) == 0)
		g->report.paused_step = step;
	g->is_hurried |= g->report.paused_step < step;
}

void
pgbouncer_turn(struct gateway *g)
{
	const struct followed *primary = follow_heard(g,
	    g->belief.news.primary);
	char errmsg[ERRMSG_MAX];

	if (g->wants_pause || g->served_ms != g->now_ms || primary == NULL ||
	    g->now_ms - primary->heard_ms > POOL_ANSWER_MS)
		pool.unserved_ms = g->now_ms;
	if (pool.is_configured &&
	    g->now_ms - g->pgbouncer.checked_ms >= CHECK_EVERY_MS)
		keep_running(g);
	if (pool.file_error[0] != '\0')
		fail(g->pgbouncer.error, "%s", pool.file_error);
	if (!g->wants_pause || pool.wanted_ms == 0)
		pool.wanted_ms = g->wants_pause ? g->now_ms : 0;
	if (pool.answers && g->wants_pause &&
	    g->now_ms - pool.wanted_ms < g->belief.news.pause_max_ms) {
		pause_pool(g);
		return;
	}
	g->report.pausing_step = g->report.paused_step = 0;
	pool.is_paused = false;
	if (pool.answers && pool.may_be_paused)
		pool.may_be_paused = pgbouncer_ask(g, "RESUME", POOL_ANSWER_MS,
					 errmsg) < 0;
}
