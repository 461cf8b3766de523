/*
 * failoverd.c - the agent's main: options, configuration, lock, signals.
 */
#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <unistd.h>
#include <uv.h>

#include "lib/background.h"
#include "lib/notify.h"
#include "control/rules.h"
#include "execute/hooks.h"
#include "guard/cgroup.h"
#include "host/directories.h"
#include "host/launch.h"
#include "host/service.h"
#include "lib/conf.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/log.h"
#include "lib/owner.h"
#include "lib/reserve.h"
#include "lib/secret.h"
#include "lib/secret_file.h"
#include "lib/version.h"
#include "agent/loop_disk.h"
#include "membership/bootstrap.h"
#include "membership/node_defaults.h"
#include "net/control.h"
#include "net/peer.h"
#include "postgres/command_line.h"
#include "postgres/first_data.h"
#include "process_one.h"
#include "server_log.h"
#include "agent/services.h"
#include "agent/shutdown.h"

#define NICENESS	(-10)
#define DRAIN_MS	5000 /* for the workers, when the agent ends */

static struct services services;
static struct agent *const agent = &services.agent;
static bool debugging;			/* -d: whatever log_level says */
static int lock_fd = -1;

static void
usage(FILE *out)
{
	fprintf(out, "usage: failoverd [-c FILE] [-n | -T] [-d]\n"
	    "       failoverd -D rules\n"
	    "  -c FILE  read FILE instead of " FAILOVERD_CONF_PATH "\n"
	    "  -D rules print the built-in rules and settings and exit\n"
	    "  -n       check the configuration and exit\n"
	    "  -T       print every key with its value and exit\n"
	    "  -d       log debug messages\n"
	    "  -V       print the version and exit\n");
}

static int
take_lock(const struct conf *conf)
{
	const char *path = PATH_JOIN(conf->state_dir, "lock");

	lock_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (lock_fd < 0) {
		fprintf(stderr, "failoverd: could not open \"%s\": %s\n",
		    path, strerror(errno));
		return -1;
	}
	if (flock(lock_fd, LOCK_EX | LOCK_NB) != 0) {
		fprintf(stderr, "failoverd: another failoverd is using state "
		    "directory \"%s\"\n", conf->state_dir);
		return -1;
	}
	return 0;
}

/* The other programs stand beside this one, or are installed. */
static void
find_program(const char *installed, const char *name, char *path, size_t size)
{
	char self[CONF_PATH_MAX - 64];

	if (file_read_link("/proc/self/exe", self, sizeof(self))) {
		snprintf(path, size, "%s/%s", path_parent(self), name);
		if (access(path, X_OK) == 0)
			return;
	}
	snprintf(path, size, "%s/%s", installed, name);
}

/* ---- the configuration ---- */

static int
refuse_to_start(const char *errmsg)
{
	fprintf(stderr, "failoverd: %s\n", errmsg);
	return EXIT_BAD_CONFIG;
}

static void
warn_at_start(const char *text)
{
	fprintf(stderr, "failoverd: warning: %s\n", text);
}

/*
 * A mistake stops a machine that would form or join a cluster by itself.  A member
 * only warns of it, because its database has to start.
 */
static int
check_input(const struct conf *conf, bool only_checks, char *errmsg)
{
	char secret[SECRET_TEXT_MAX];
	/* The agent must be able to start while the disk of its data hangs. */
	const uid_t user = geteuid() != 0 ? geteuid() : directories_user(conf);

	if (only_checks)
		(void)owner_assume_agent(conf->state_dir);
	/* The agent that still serves the pool must not be replaced. */
	if (conf->names_pgbouncer) {
		fail(errmsg, CONF_PGBOUNCER_GONE ". " CONF_PGBOUNCER_HINT);
		if (only_checks)
			return -1;
		warn_at_start(errmsg);
	}
	/* Released set-ups have readable secrets, and must keep running. */
	if (secret_files_check(conf, user == (uid_t)-1 ? 0 : user, errmsg,
	    NULL) != 0)
		warn_at_start(errmsg);
	if (conf_check_variables(errmsg) != 0 || (conf->has_join_secret &&
	    conf_join_secret(conf, secret, errmsg) != 0)) {
		if ((conf->has_join_secret || conf->chosen != 0) &&
		    !node_has_certificate(conf))
			return -1;
		warn_at_start(errmsg);
	}
	return 0;
}

/* ---- signals ---- */

/* failoverd.conf is read again by a worker. */
static struct {
	struct background series;
	bool wanted;
	struct conf conf;
} reading;

static void read_again(void);

static int
read_run(void *conf, char *errmsg)
{
	return services_load_conf(conf, agent->local.conf.file, NULL, errmsg);
}

/*
 * Says of every key that differs what becomes of it.  A file that is wrong
 * changes nothing: the agent would not start with it, so it is better known
 * now.
 */
static void
take_conf(const struct conf *conf)
{
	enum log_level level;
	const char *key;
	size_t at = 0, changes = 0;
	char unit[UNIT_NAME_MAX], command[SERVICE_COMMAND_MAX];

	launch_unit(conf->file, unit);
	service_command(SERVICE_RESTART_AGENT, unit, command);
	while (
	    (key = conf_next_change(&agent->local.conf, conf, &at)) != NULL) {
		changes++;
		if (conf_is_live(key))
			log_info("conf", "\"%s\" has changed and is now in "
			    "effect",
			    key);
		else
			log_warning("conf", "\"%s\" has changed and needs a "
			    "restart of the agent; run \"%s\" on this host",
			    key, command);
	}
	if (changes == 0)
		log_info("conf", "reloaded \"%s\", nothing has changed",
		    conf->file);
	conf_take_live(&agent->local.conf, conf);
	if (log_level_parse(conf->log_level, &level) == 0 && !debugging)
		log_set_level(level);
}

static void
read_done(void *conf, const char *error)
{
	if (error == NULL)
		take_conf(conf);
	else
		log_error("conf", "%s; nothing was changed", error);
	if (reading.wanted)
		read_again();
}

static void
read_again(void)
{
	reading.wanted = reading.series.busy;
	if (!reading.wanted)
		background_start(agent->local.loop, &reading.series,
		    WORKERS_CONFIG, read_run, read_done, &reading.conf, 0);
}

static void
on_signal(uv_signal_t *handle, int signum)
{
	(void)handle;
	if (signum == SIGHUP)
		read_again();
	else if (signum == SIGUSR2)
		leave_replace(services.leave);
	else
		leave_begin(services.leave, strsignal(signum));
}

static int
watch_signals(uv_loop_t *loop)
{
	static const int signals[] = { SIGTERM, SIGINT, SIGHUP, SIGUSR2 };
	static uv_signal_t handles[sizeof(signals) / sizeof(signals[0])];
	size_t i;

	for (i = 0; i < sizeof(signals) / sizeof(signals[0]); i++) {
		if (uv_signal_init(loop, &handles[i]) != 0 ||
		    uv_signal_start(&handles[i], on_signal, signals[i]) != 0)
			return -1;
	}
	return 0;
}

static int
dump(const char *topic)
{
	char errmsg[ERRMSG_MAX];

	if (rules_print(topic, stdout, errmsg) != 0) {
		fprintf(stderr, "failoverd: %s\n", errmsg);
		return EXIT_USAGE_ERROR;
	}
	if (fflush(stdout) != 0) {
		fprintf(stderr, "failoverd: could not write to standard "
		    "output: %s\n",
		    strerror(errno));
		return EXIT_FAILURE;
	}
	return 0;
}

/*
 * An agent that waits for a processor behind a hundred backends is late when
 * it counts.  For this thread alone: what it starts is as nice as any other.
 */
static void
go_first(void)
{
	const struct sched_param param = { .sched_priority = 0 };

	if (sched_setscheduler(0, SCHED_OTHER | SCHED_RESET_ON_FORK,
	    &param) == 0)
		(void)setpriority(PRIO_PROCESS, 0, NICENESS);
}

/*
 * Ends or replaces an agent of which a worker is stuck.  Nothing is freed,
 * because the worker may still use it, and no file is touched.
 */
__attribute__((noreturn)) static void
end_without_workers(void)
{
	enum workers_kind kind;

	for (kind = 0; kind < WORKERS_KIND_COUNT; kind++)
		if (workers_busy_ms(kind) > 0)
			log_warning("stop",
			    "the agent is exiting and abandoning an operation "
			    "that has been waiting for %s for %lld s",
			    workers_resource(kind),
			    (long long)(workers_busy_ms(kind) / 1000));
	peers_flush(agent->local.peers);
	hooks_free(agent->server.hooks);
	leave_execute(services.leave);
	log_info("stop", "stopped");
	server_log_finish();
	/*
	 * A thread that the kernel cannot interrupt would keep the lock and the
	 * ports of this process from the next agent.
	 */
	(void)close_range(3, ~0U, 0);
	log_flush();
	_exit(services.exit_status);
}

static int
run(const struct conf *conf, char **argv)
{
	char errmsg[ERRMSG_MAX];
	uv_loop_t *loop = uv_default_loop();

	if (services_start(&services, conf, loop, errmsg) != 0)
		return refuse_to_start(errmsg);
	services.leave = leave_new(&services, &services.agent, argv);
	if (watch_signals(loop) != 0) {
		fprintf(stderr, "failoverd: could not install signal "
		    "handlers\n");
		return EXIT_FAILURE;
	}
	log_info("start", "failoverd " FAILOVERD_VERSION ", node %s of "
	    "cluster %s", conf->node, conf->cluster);
	notify_ready();
	notify_alive(loop);
	loop_disk_watch(loop);
	uv_run(loop, UV_RUN_DEFAULT);
	(void)file_watch(NULL);
	if (!workers_drain(DRAIN_MS))
		end_without_workers();
	services_stop(&services);
	leave_execute(services.leave);
	bootstrap_forget(conf);		/* what it was detached from */
	log_info("stop", "stopped");
	return services.exit_status;
}

int
main(int argc, char **argv)
{
	static const struct option words[] = {
		{ "help", no_argument, NULL, 'h' },
		{ "version", no_argument, NULL, 'V' },
		{ NULL, 0, NULL, 0 }
	};
	char errmsg[ERRMSG_MAX], version[VERSION_TEXT_MAX];
	const char *file = NULL;
	bool check = false, print = false;
	enum log_level level;
	struct conf conf;
	int here = 0, option;

	while ((option = getopt_long(argc, argv, "c:D:ntTdVh", words,
	    NULL)) != -1) {
		switch (option) {
		case 'c':
			file = optarg;
			break;
		case 'D':
			return dump(optarg);
		case 'n':
		case 't':
			check = true;
			break;
		case 'T':
			print = true;
			break;
		case 'd':
			debugging = true;
			break;
		case 'V':
			printf("failoverd %s\n", version_format(
			    FAILOVERD_VERSION, version_commit, version));
			return 0;
		case 'h':
			usage(stdout);
			return 0;
		default:
			usage(stderr);
			return EXIT_USAGE_ERROR;
		}
	}
	umask(0077);
	signal(SIGPIPE, SIG_IGN);
	signal(SIGXFSZ, SIG_IGN);	/* a limit is an error, no death */
	secret_hide(JOIN_SECRET_VARIABLE);
	secret_hide(GATEWAY_SECRET_VARIABLE);
	secret_hide(POOL_SECRET_VARIABLE);
	secret_hide("POSTGRES_PASSWORD");
	if (services_load_conf(&conf, conf_default_path(file), warn_at_start,
	    errmsg) != 0 ||
	    (!print && (command_line_check(errmsg) != 0 ||
	    check_input(&conf, check, errmsg) != 0)))
		return refuse_to_start(errmsg);
	if (print) {
		conf_print(&conf, stdout);
		return 0;
	}
	/* Also what an agent asks before it lets this program replace it. */
	if (check && (directories_check(&conf, directories_user(&conf), false,
	    errmsg) != 0 || (here = conf_check_here(&conf, errmsg)) < 0))
		return refuse_to_start(errmsg);
	if (check) {
		if (here > 0)
			warn_at_start(errmsg);
		printf("%s: no errors\n", conf.file);
		return 0;
	}
	if (geteuid() == 0) {
		fprintf(stderr, "failoverd: must not run as root, because "
		    "PostgreSQL cannot; run it as the user that owns the data "
		    "directory\n");
		return EXIT_BAD_CONFIG;
	}
	process_one();
	if (log_level_parse(conf.log_level, &level) != 0)
		level = LOG_LEVEL_INFO;
	log_init(conf.node, debugging ? LOG_LEVEL_DEBUG : level);
	if ((conf.has_join_secret && !node_has_certificate(&conf) &&
	    (first_data_check_volume(&conf, errmsg) != 0 ||
	    node_check(&conf, 0, errmsg) != 0)) ||
	    directories_check(&conf, geteuid(), true, errmsg) != 0)
		return refuse_to_start(errmsg);
	if (take_lock(&conf) != 0)
		return EXIT_BAD_CONFIG;
	reserve_open(conf.state_dir);
	if (node_has_certificate(&conf) && conf_store_defaults(&conf, errmsg) != 0)
		log_warning("conf", "%s", errmsg);
	find_program(FAILOVERD_BINDIR, "failoverd-archive",
	    agent->server.archive_program,
	    sizeof(agent->server.archive_program));
	find_program(FAILOVERD_PKGLIBDIR, "failover-guard",
	    agent->server.guard_program, sizeof(agent->server.guard_program));
	find_program(FAILOVERD_PKGLIBDIR, "failover-provision",
	    services.membership.provision_program,
	    sizeof(services.membership.provision_program));
	find_program(FAILOVERD_PKGLIBDIR, "failover-copy",
	    agent->server.copy_program, sizeof(agent->server.copy_program));
	find_program(FAILOVERD_PKGLIBDIR, "failover-upgrade",
	    agent->server.upgrade_program,
	    sizeof(agent->server.upgrade_program));
	find_program(FAILOVERD_PKGLIBDIR, "failover-backup",
	    agent->server.backup_program, sizeof(agent->server.backup_program));
	find_program(FAILOVERD_BINDIR, "failoverctl", services.failoverctl,
	    sizeof(services.failoverctl));
	(void)cgroup_enter();
	server_log_follow(&conf);
	go_first();
	return run(&conf, argv);
}
