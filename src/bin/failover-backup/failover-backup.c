/*
 * failover-backup.c - the program that does the slow parts of backups and
 * restores for the agent; see failover-backup(8).
 *
 * The program must never outlive its agent, because the work may by then have
 * been assigned to another node.
 */
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sysexits.h>
#include <unistd.h>

#include "owner.h"

static void *
watch_agent(void *unused)
{
	char byte;

	while (read(STDIN_FILENO, &byte, 1) > 0)
		continue;
	(void)kill(getpgrp() == getpid() ? 0 : getpid(), SIGKILL);
	return unused;
}

static int
read_request(struct backup_run *run)
{
	char *line = NULL;
	size_t size = 0;
	pthread_t thread;

	if (getline(&line, &size, stdin) > 0)
		run->request = backup_request_read(json_loads(line, 0, NULL));
	free(line);
	if (!json_is_object(run->request.received))
		return fail(run->errmsg,
		    "the request is not a line of JSON, "
		    "which failover-backup expects");
	if (!run->request.stdin_closes &&
	    pthread_create(&thread, NULL, watch_agent, NULL) != 0)
		return fail(run->errmsg, "could not start a thread");
	return 0;
}

static int
serve_agent(struct backup_run *run, const char *dir)
{
	json_t *answer = run_init(run, dir) == 0 && read_request(run) == 0 ?
	    verbs_answer(run) :
	    backup_reply_json(&(struct backup_reply){ .error = run->errmsg });
	json_t *warnings = warnings_json(run);

	if (run->warnings[0] != '\0')
		MESSAGE_SET(backup_reply, answer, warnings, warnings);
	json_decref(warnings);
	run_end(run);
	/* The reply is indented because the agent truncates long lines. */
	(void)json_dumpf(answer, stdout, JSON_INDENT(1));
	putchar('\n');
	json_decref(answer);
	return fflush(stdout) == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

/* Runs as part of archive_command, before pgBackRest pushes the file. */
static int
check_push(struct backup_run *run, const char *name)
{
	struct pgbackrest repo;

	if (pgbackrest_open_first(run, &repo) != 0)
		return 0;
	return owner_check_push(&repo, 0, name);
}

static int
serve_clone(struct backup_run *run, const char *dir, const char *timeline)
{
	pthread_t thread;
	const int result = pthread_create(&thread, NULL, watch_agent, NULL) ==
		0 ?
	    standby_restore(run, dir, (uint32_t)strtoul(timeline, NULL, 10)) :
	    fail(run->errmsg, "could not start a thread");

	run_end(run);
	if (result != 0)
		fprintf(stderr, "error: %s\n", run->errmsg);
	return result == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

static int
usage(FILE *out, int status)
{
	fputs(
	    "Usage: failover-backup DIRECTORY [answer | serve | standby "
	    "TIMELINE]\n"
	    "Started by failoverd; see failover-backup(8).\n",
	    out);
	return status;
}

int
main(int argc, char **argv)
{
	static struct backup_run run;
	const char *name = strrchr(argv[0], '/');

	(void)signal(SIGPIPE, SIG_IGN);
	(void)umask(077);
	if (name != NULL && strcmp(name, "/ssh") == 0 && argc > 2) {
		if (run_init(&run, PATH_PARENT(argv[0])) == 0 &&
		    remote_call(&run, argv[argc - 2], argv[argc - 1]) == 0)
			return EXIT_SUCCESS;
	} else if (name != NULL && strcmp(name, "/" OWNER_CHECK_LINK) == 0 &&
	    argc == 2) {
		if (run_init(&run, PATH_PARENT(argv[0])) == 0 &&
		    check_push(&run, argv[1]) == 0)
			return EXIT_SUCCESS;
	} else if (argc == 2 && strcmp(argv[1], "--help") == 0)
		return usage(stdout, EXIT_SUCCESS);
	else if (argc == 2 && argv[1][0] != '-')
		return serve_agent(&run, argv[1]);
	else if (argc == 4 && strcmp(argv[2], "standby") == 0)
		return serve_clone(&run, argv[1], argv[3]);
	else if (argc != 3 || strcmp(argv[2], "answer") != 0)
		return usage(stderr, EX_USAGE);
	else if (run_init(&run, argv[1]) == 0 && remote_serve(&run) == 0)
		return EXIT_SUCCESS;
	if (run.errmsg[0] != '\0')
		fprintf(stderr, "%s\n", run.errmsg);
	return EXIT_FAILURE;
}
