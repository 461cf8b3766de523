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
#include "haproxy_front.h"
#include "haproxy_text.h"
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

static struct {
	long version;  /* 12401 for 1.24.1 */
	json_t *given; /* the primary's last message that was stored */
	bool needs_reload, needs_tls, needs_reconnect;
	bool answers, has_servers, may_be_paused, is_paused;
	int64_t wanted_ms; /* since when a pause is wanted */
	int64_t looked_ms;
	int64_t unserved_ms; /* when clients last had to wait for the cluster */
	int64_t primary_ms;  /* when HAProxy last had a primary */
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
		    "tried "
		    "a former password; install 1.26 or later, or 1.24",
		    output);
	if (pool.version < 12100)
		log_warning("gateway",
		    "%s cannot pool prepared statements; install 1.21 or "
		    "later, or "
		    "turn them off in the driver as \"failoverctl uri "
		    "--gateway --pool\" shows",
		    output);
	return 0;
}

/* The port of a running front is in use, and is the pool's. */
static int
check_port(const struct gateway *g, char *errmsg)
{
	return proxy_signal(g, &haproxy_front, 0, 0) > 0 ?
	    0 :
	    proxy_check_port(g->conf.host.text, g->conf.port, "listen", errmsg);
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
	pool.may_be_paused = is_running;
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

/* last_lines override the others. */
static int
write_ini(const struct gateway *g, const json_t *given, const char *last_lines,
    char *errmsg)
{
	const struct gateway_conf *conf = &g->conf;
	struct text_buffer out = { 0 };
	char *text;
	int result;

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
	    "tcp_keepidle = 60\n"
	    "server_reset_query = RESET ALL; RESET ROLE\n"
	    "server_reset_query_always = %d\n",
	    SERVER_ONLY_ADDRESS, conf->direct_port, conf->pool_host, conf->port,
	    conf->state_dir, STATE_PATH(g, POOL_HBA_FILE),
	    STATE_PATH(g, POOL_USERS_FILE), conf->pool_size, conf->pool_size,
	    conf->all_clients, HELD_LOGIN_S, conf->is_wildcard,
	    conf->pool_reset);
	text_add(&out,
	    "query_wait_timeout = %lld\n"
	    "client_login_timeout = %lld\n",
	    pool.wait_s, pool.wait_s);
	if (pool.version >= 12100)
		text_add(&out, "max_prepared_statements = 200\n");
	add_tls(&out, g, given);
	text_add(&out, "%s", last_lines);
	text = text_finish(&out, NULL);
	result = proxy_write(g, g->pgbouncer.file, text, errmsg);
	free(text);
	return result;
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

	pool_roles_take(json_object_get(given, "users"));
	pool.wait_s = json_number_of(given, "pause_max_ms") / 1000 + 90;
	/* An agent of version 0.3.0 sends neither of these marks. */
	pool.needs_tls |= has_changed(given, "tls_mark") ||
	    json_number_of(given, "tls_mark") == 0;
	pool.needs_reconnect |= has_changed(given, "defaults_mark");
	errmsg[0] = '\0';
	if (proxy_write(g, POOL_FILE, whole, errmsg) >= 0 &&
	    proxy_write(g, "ca.crt", json_text(given, "ca"), errmsg) >= 0 &&
	    proxy_write(g, "gateway.pem", json_text(given, "certificate"),
		errmsg) >= 0 &&
	    write_ini(g, given, "", errmsg) >= 0) {
		g->report.pool_mark = (uint64_t)json_number_of(given, "mark");
		json_decref(pool.given);
		pool.given = json_deep_copy(given);
		pool.needs_reload = true;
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
 * So is the one for a login, which may hang in an HAProxy that has been replaced.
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
		PATH_FORMAT("SET server_connect_timeout = '%d'",
		    stalls ? STALLED_LOGIN_S : HELD_LOGIN_S),
		POOL_ANSWER_MS, errmsg) >= 0 &&
	    pgbouncer_ask(g,
		PATH_FORMAT("SET query_wait_timeout = '%lld'",
		    stalls ? STALL_S : pool.wait_s),
		POOL_ANSWER_MS, errmsg) >= 0)
		pool.has_short_wait = stalls;
	pool.has_short_wait |= stalls;
}

/*
 * Before 1.24, RELOAD closes all connections to the server, which a pool cannot
 * replace after a new password.  It keeps them only if the file's TLS settings are
 * incomplete, and then keeps its present ones too.
 */
static void
reload(const struct gateway *g, char *errmsg)
{
	const bool keeps_tls = pool.version < 12400 && !pool.needs_tls;
	char ignored[ERRMSG_MAX];
	bool is_loaded;

	if (keeps_tls)
		log_info("gateway",
		    "PgBouncer gets the roles but no TLS settings, so that it "
		    "keeps its connections; it will log that as an error");
	is_loaded = pool_roles_write(g, true, errmsg) == 0 &&
	    write_ini(g, pool.given,
		keeps_tls ?
		    "client_tls_sslmode = prefer\nclient_tls_key_file =\n" :
		    "",
		errmsg) >= 0 &&
	    pgbouncer_ask(g, "RELOAD", POOL_ANSWER_MS, errmsg) >= 0;
	(void)write_ini(g, pool.given, "", ignored);
	pool.needs_reload = !is_loaded;
	pool.needs_tls &= !is_loaded;
}

/* A PgBouncer that version 0.3.0 has started has the pooled port itself. */
static bool
is_behind_front(const struct gateway *g)
{
	static bool has_warned;
	char errmsg[ERRMSG_MAX];
	const int count = pgbouncer_ask(g, "SHOW CONFIG", POOL_ANSWER_MS,
	    errmsg);

	for (int row = 0; row < count; row++)
		if (strcmp(pgbouncer_cell(row, "value"), g->conf.pool_host) ==
		    0)
			return true;
	if (count > 0 && !has_warned)
		log_warning("gateway",
		    "the pooled port has no limits for each host until the "
		    "gateway is restarted");
	has_warned |= count > 0;
	return false;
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

	errmsg[0] = '\0';
	pool.answers = pgbouncer_ask(g, "SHOW POOLS", POOL_ANSWER_MS, reason) >=
	    0;
	if (!pool.answers) {
		fail(errmsg, "PgBouncer does not answer: %s", reason);
		return false;
	}
	logs_in = total("sv_login", NULL) > 0;
	pool.has_servers = total("sv_active", NULL) + total("sv_idle", NULL) +
		total("sv_used", NULL) >
	    0;
	end_stall(g);
	/* A RELOAD in the same round would abort the logins that this one causes. */
	if (pool.needs_reconnect && !pool.needs_reload && !logs_in)
		pool.needs_reconnect = pgbouncer_ask(g, "RECONNECT",
					   POOL_ANSWER_MS, reason) < 0;
	if (pool.needs_reload &&
	    (!logs_in || g->plans[BACKEND_PRIMARY].open[0] != '\0'))
		reload(g, errmsg);
	pool_roles_end_sessions(g, pool.version >= 12400);
	if (errmsg[0] != '\0')
		return false;
	if (g->conf.is_shared && is_behind_front(g))
		haproxy_keep_front(g);
	if (haproxy_front.error[0] != '\0')
		fail(errmsg, "%s", haproxy_front.error);
	if (g->conf.pool_require_tls &&
	    json_text(pool.given, "certificate")[0] == '\0')
		fail(errmsg,
		    "its pool admits nobody, because pool_require_tls needs "
		    "the setting server_certificates");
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
		pool.is_paused = pool.may_be_paused = false;
		(void)unlink(PATH_FORMAT("%s/.s.PGSQL.%u", g->conf.state_dir,
		    g->conf.port));
		pool.needs_reload = pool.needs_tls = pool.needs_reconnect =
		    false;
		if (check_port(g, proxy->error) == 0 &&
		    write_ini(g, pool.given, "", proxy->error) >= 0 &&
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

/* Returns true if HAProxy will soon give a login up.  Only a pause holds requests then. */
static bool
is_long_outage(const struct gateway *g)
{
	return !pool.has_servers &&
	    g->now_ms - pool.primary_ms > POOL_HOLD_MS - 10000;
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
	if (pool.primary_ms == 0 || g->plans[BACKEND_PRIMARY].open[0] != '\0')
		pool.primary_ms = g->now_ms;
	if (pool.given != NULL &&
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
	if (pool.answers && is_long_outage(g)) {
		pool.may_be_paused = true;
		pool.is_paused = pool.is_paused ||
		    pgbouncer_ask(g, "PAUSE", PAUSE_ANSWER_MS, errmsg) >= 0;
		return;
	}
	/* The server may now be another, and a paused pool has no login to abort. */
	if (pool.answers && pool.is_paused)
		(void)pgbouncer_ask(g, "RECONNECT", POOL_ANSWER_MS, errmsg);
	pool.is_paused = false;
	if (pool.answers && pool.may_be_paused)
		pool.may_be_paused = pgbouncer_ask(g, "RESUME", POOL_ANSWER_MS,
					 errmsg) < 0;
}
