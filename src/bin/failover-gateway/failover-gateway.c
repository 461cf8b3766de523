/*
 * failover-gateway.c - gives the applications on a host one address for a cluster.
 *
 * This file has the command line, the start, the signals and the turn.  Once
 * proxies are serving sessions, only a request to stop may end them.
 */
#include "gateway.h"

#include <fcntl.h>
#include <getopt.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/texts.h"
#include "lib/child_process.h"
#include "lib/clock.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/log.h"
#include "lib/notify.h"
#include "lib/owner.h"
#include "net/control.h"

#define USAGE "usage: failover-gateway [-t] [-c FILE]"
#define OWN_FILES                                                              \
	"@(haproxy.*|pgbouncer.ini|users.txt|hba.conf|ca.crt|gateway.pem|"     \
	"cluster.json|pool.json)"
#define TURN_MS	   200
#define FILES_MAX  262144
#define HURRIED_MS 5
/* The start waits this long for the cluster, in order to report a refusal. */
#define START_MS 3000

static struct gateway gateway;
static const char *file;
static char **arguments, program[PATH_BUFFER_SIZE];
static bool has_taken_over, is_ready;
static uv_timer_t timer;
static const int signals[] = { SIGHUP, SIGINT, SIGTERM };

/* A signal must wait while the program is replaced, and has no handlers. */
static void
mask_signals(int how)
{
	sigset_t set;

	sigemptyset(&set);
	for (size_t i = 0; i < COUNT_OF(signals); i++)
		sigaddset(&set, signals[i]);
	(void)sigprocmask(how, &set, NULL);
}

/* Returns only if it fails. */
static void
start_again(char *errmsg)
{
	log_flush();
	mask_signals(SIG_BLOCK);
	execve(program, arguments, secret_whole_environment());
	file_fail(errmsg, "execute", program);
	mask_signals(SIG_UNBLOCK);
}

static void
stop_proxies(const struct gateway *g)
{
	proxy_stop(g, &g->pgbouncer);
	proxy_stop(g, &g->haproxy);
}

static void
finish_start(struct gateway *g)
{
	if (is_ready ||
	    (g->report.reached_epoch == 0 &&
		g->now_ms - g->started_ms < START_MS))
		return;
	if (!has_taken_over && g->refusal[0] != '\0' &&
	    g->known.backed_ms == 0) {
		log_error("gateway", "%s", g->refusal);
		stop_proxies(g);
		/* A rebuilt node may refuse while the others are still booting. */
		exit(g->settled.epoch != 0 ? EXIT_BEGUN_FAILED : EXIT_REFUSED);
	}
	is_ready = true;
	notify_ready();
}

static void
run_turn(uv_timer_t *handle)
{
	struct gateway *g = &gateway;

	g->now_ms = clock_now_ms();
	g->is_hurried = false;
	while (waitpid(-1, NULL, WNOHANG) > 0)
		continue;
	if (start_files_need_start(g, file)) {
		log_warning("gateway",
		    "starting again, because files in \"%s\" are lost",
		    g->conf.state_dir);
		start_again(g->start_error);
	}
	follow_turn(g);
	route_plan(g);
	haproxy_turn(g);
	if (g->conf.pool)
		pgbouncer_turn(g);
	route_settle(g);
	ports_turn(g);
	route_describe(g);
	follow_report(g);
	memory_save(g);
	finish_start(g);
	uv_update_time(g->loop);
	uv_timer_start(handle, run_turn, g->is_hurried ? HURRIED_MS : TURN_MS,
	    0);
}

void
gateway_ask_turn(void)
{
	uv_timer_start(&timer, run_turn, 0, 0);
}

/* Fails unless the running proxies, if any, can go on with that configuration. */
static int
check_reload(const struct gateway *g, const struct gateway_conf *conf,
    char *errmsg)
{
	(void)owner_assume(conf->state_dir);
	if (strcmp(conf->state_dir, g->conf.state_dir) == 0 &&
	    !haproxy_has_other_ports(g, conf))
		return 0;
	return fail(errmsg,
	    "a change of listen, a port, pool or state_dir needs a restart of "
	    "the gateway, which ends its sessions");
}

static void
on_signal(uv_signal_t *handle, int number)
{
	struct gateway_conf conf;
	char errmsg[ERRMSG_MAX];

	(void)handle;
	if (number != SIGHUP) {
		log_info("gateway", "stopping");
		follow_leave(&gateway);
		stop_proxies(&gateway);
		exit(EXIT_DONE);
	}
	if (gateway_conf_load(&conf, file, errmsg) == 0 &&
	    check_reload(&gateway, &conf, errmsg) == 0) {
		log_info("gateway", "reloading");
		start_again(errmsg);
	}
	log_error("gateway", "nothing was reloaded: %s", errmsg);
}

static int
lock_directory(const struct gateway *g, char *errmsg)
{
	int fd;

	if (geteuid() == 0)
		return fail(errmsg,
		    "must not run as root; the unit failover-gateway@.service "
		    "runs it as another user");
	if (directory_make_all(g->conf.state_dir, 0700, errmsg) != 0)
		return -1;
	if (!entry_exists(g->conf.state_dir, LOCK_FILE) &&
	    directory_count(g->conf.state_dir, OWN_FILES) != 0)
		return fail(errmsg,
		    "state_dir \"%s\" is unreadable, or has files that the "
		    "gateway would overwrite; choose an empty directory",
		    g->conf.state_dir);
	fd = open(STATE_PATH(g, LOCK_FILE), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0)
		return file_fail(errmsg, "write in state_dir",
		    g->conf.state_dir);
	return flock(fd, LOCK_EX | LOCK_NB) == 0 ?
	    0 :
	    fail(errmsg, "another gateway is using state_dir \"%s\"",
		g->conf.state_dir);
}

static int
serve(struct gateway *g, char *errmsg)
{
	static uv_signal_t handles[COUNT_OF(signals)];
	struct rlimit files;

	if (lock_directory(g, errmsg) != 0)
		return -1;
	/* PgBouncer does not raise the limit by itself. */
	if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
		files.rlim_cur = files.rlim_max < FILES_MAX ? files.rlim_max :
							      FILES_MAX;
		(void)setrlimit(RLIMIT_NOFILE, &files);
	}
	g->loop = uv_default_loop();
	g->now_ms = clock_now_ms();
	g->report.port = g->conf.port;
	g->report.pool_size = g->conf.pool ? g->conf.pool_size : 0;
	memcpy(g->report.name, g->conf.name, sizeof(g->report.name));
	for (size_t i = 0; i < COUNT_OF(signals); i++) {
		uv_signal_init(g->loop, &handles[i]);
		uv_signal_start(&handles[i], on_signal, signals[i]);
	}
	mask_signals(SIG_UNBLOCK);
	if (haproxy_has_other_ports(g, &g->conf))
		stop_proxies(g);
	has_taken_over = proxy_signal(g, &g->haproxy, 0, 0) > 0;
	memory_load(g);
	if ((g->conf.pool && pgbouncer_open(g, errmsg) != 0) ||
	    haproxy_open(g, errmsg) != 0)
		return -1;
	/* A slow start of HAProxy must not use up the time for the agents. */
	g->started_ms = clock_now_ms();
	notify_alive(g->loop);
	uv_timer_init(g->loop, &timer);
	gateway_ask_turn();
	return uv_run(g->loop, UV_RUN_DEFAULT);
}

int
main(int argc, char **argv)
{
	static const struct option options[] = { { "help", no_argument, NULL,
						     'h' },
		{ "version", no_argument, NULL, 'V' }, { NULL, 0, NULL, 0 } };
	struct gateway *g = &gateway;
	char errmsg[ERRMSG_MAX];
	bool only_tests = false;
	int option;

	while ((option = getopt_long(argc, argv, "c:thV", options, NULL)) ==
		'c' ||
	    option == 't') {
		file = option == 'c' ? optarg : file;
		only_tests |= option == 't';
	}
	if (option == 'h' || option == 'V') {
		puts(option == 'h' ? USAGE :
				     "failover-gateway " FAILOVERD_VERSION);
		return EXIT_DONE;
	}
	if (option != -1 || optind != argc) {
		(void)fputs(USAGE "\n", stderr);
		return EXIT_USAGE_ERROR;
	}
	umask(0077);
	(void)signal(SIGPIPE, SIG_IGN);
	secret_hide(GATEWAY_SECRET_VARIABLE);
	child_unset_variables("PG*");
	arguments = argv;
	(void)file_read_link("/proc/self/exe", program, sizeof(program));
	log_init("failover-gateway", LOG_LEVEL_INFO);
	g->haproxy = (struct proxy){ .name = "haproxy", .file = "haproxy.cfg" };
	g->pgbouncer = (struct proxy){ .name = "pgbouncer",
		.file = "pgbouncer.ini" };
	if (gateway_conf_load(&g->conf, file, errmsg) != 0 ||
	    proxy_find(&g->haproxy, errmsg) != 0 ||
	    (g->conf.pool && proxy_find(&g->pgbouncer, errmsg) != 0) ||
	    (only_tests ? check_reload(g, &g->conf, errmsg) :
			  serve(g, errmsg)) != 0) {
		/* At boot, the address to listen on may still be missing. */
		const bool may_pass = has_taken_over || errno == EADDRNOTAVAIL;

		log_error("gateway", "%s", errmsg);
		return may_pass ? EXIT_BEGUN_FAILED : EXIT_BAD_CONFIG;
	}
	return EXIT_DONE;
}
