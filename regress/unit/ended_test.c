/*
 * ended_test.c - a PostgreSQL that ended by itself: its data, or something
 * beside them?  Scratch files stand for what it leaves.
 */
#include "postgres/postgres.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "lib/marker.h"
#include "postgres/postgres_obstacles.h"
#include "postgres/tablespaces.h"
#include "tap.h"

static struct postgres pg;
static char scratch[] = "/tmp/ended_test.XXXXXX";
static char words[TEXT_MAX_LEN + 1], errmsg[ERRMSG_MAX];

static void
put(const char *path, const char *mode, const char *text)
{
	FILE *file = fopen(path, mode);

	if (file == NULL || fputs(text, file) < 0 || fclose(file) != 0) {
		printf("Bail out! could not write %s\n", path);
		exit(1);
	}
}

static const char *
at(const char *name)
{
	static char path[2 * CONF_PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s", scratch, name);
	return path;
}

static void
make(void)
{
	if (mkdtemp(scratch) == NULL) {
		printf("Bail out! no scratch directory\n");
		exit(1);
	}
	snprintf(pg.data_dir, sizeof(pg.data_dir), "%s", at("data"));
	snprintf(pg.state_dir, sizeof(pg.state_dir), "%s", at("state"));
	snprintf(pg.log_file, sizeof(pg.log_file), "%s", at("log"));
	mkdir(pg.data_dir, 0700);
	mkdir(pg.state_dir, 0700);
	mkdir(at("state/markers"), 0700);
}

/* 1: the data; 0: not; -1: no start can succeed. */
static int
judge(int64_t from)
{
	bool data;

	errmsg[0] = '\0';
	if (postgres_judge_end(&pg, from, &data, words, sizeof(words),
	    errmsg) != 0)
		return -1;
	return data;
}

static void
test_data(void)
{
	int64_t from;

	put(at("data/postmaster.opts"), "w", "of an earlier start\n");
	put(at("log"), "w", "PANIC:  of an earlier start\n");
	is_int(postgres_note_start(&pg, &from, errmsg), 0, "a start");
	is_int(judge(from), 0, "it did not get as far as its data");
	is_text(words, "", "what was said before is over");
	put(at("log"), "a", "FATAL:  could not load library\n");
	is_int(judge(from), 0, "nor with a word of it");
	is_text(words, "could not load library", "which is passed on");

	is_int(postgres_note_start(&pg, &from, errmsg), 0, "another start");
	put(at("data/postmaster.opts"), "w", "postgres -D data\n");
	put(at("log"), "a", "x FATAL:  the database system is starting up\n"
	    "x PANIC:  could not locate a valid checkpoint record\n"
	    "x FATAL:  the database system is shutting down\n"
	    "x FATAL:  terminating walreceiver\n");
	is_int(judge(from), 1, "it got as far as its data");
	is_text(words, "could not locate a valid checkpoint record",
	    "the word that counts is passed on");
	put(at("log"), "w", "FATAL:  rotated\n");
	is_int(judge(from), 1, "a new log is no matter");
	is_text(words, "rotated", "... and is read");
	unlink(at("log"));
	is_int(judge(from), 1, "nor is one that is elsewhere");
	is_text(words, "", "... and then nothing is said");
}

/* Its log says what it is about, and what it waits for may come. */
static void
test_host(void)
{
	char line[2 * CONF_PATH_MAX + 64];

	snprintf(line, sizeof(line), "FATAL:  58P01: directory \"%s\" does "
	    "not exist\n", at("ts"));
	put(at("log"), "w", line);
	is_int(judge(0), -1, "the directory of a new tablespace is missing");
	ok(strstr(errmsg, "/ts\" does not exist") != NULL, "it is named: %s",
	    errmsg);
	mkdir(at("ts"), 0700);
	is_int(judge(0), 0, "it is there: to be started, with these data");
	put(at("log"), "w", "LOG:  redirecting log output to logging "
	    "collector process\n");
	mkdir(at("data/log"), 0700);
	put(at("data/log/mon.log"), "w", "FATAL:  53100: could not write\n");
	put(at("data/current_logfiles"), "w", "stderr log/mon.log\n");
	is_int(judge(0), 0, "a full disk, by the log that PostgreSQL keeps");
	is_text(words, "could not write", "... whose words are passed on");
	unlink(at("data/current_logfiles"));
}

static void
test_places(void)
{
	char text[2 * CONF_PATH_MAX + 32];

	snprintf(text, sizeof(text), "16401 %s\n", at("disk"));
	put(at("state/markers/" MARKER_TABLESPACES), "w", text);
	is_int(judge(0), -1, "a tablespace is not there");
	ok(strstr(errmsg, "its disk is mounted") != NULL, "it is asked "
	    "for: %s", errmsg);
	mkdir(at("disk"), 0700);
	is_int(judge(0), 1, "with it the data are to blame");
}

static void
test_port(void)
{
	struct sockaddr_in address = { .sin_family = AF_INET };
	socklen_t len = sizeof(address);
	int fd = socket(AF_INET, SOCK_STREAM, 0);

	address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	ok(fd >= 0 && bind(fd, (struct sockaddr *)&address, len) == 0 &&
	    listen(fd, 1) == 0 && getsockname(fd, (struct sockaddr *)&address,
	    &len) == 0, "another program listens");
	snprintf(pg.port, sizeof(pg.port), "%u", ntohs(address.sin_port));
	put(pg.log_file, "w", "FATAL:  could not create any TCP/IP sockets\n");
	is_int(judge(0), -1, "on its port");
	ok(strstr(errmsg, "is listening on port") != NULL, "%s", errmsg);
	ok(words[0] != '\0' && strstr(errmsg, words) == errmsg,
	    "PostgreSQL's reason comes first");
	snprintf(pg.owned_file, sizeof(pg.owned_file), "%s/owned", scratch);
	put(pg.owned_file, "w", "listen_addresses = 'localhost, 127.0.0.2'\n");
	is_int(judge(0), 1, "it is no obstacle at another address");
	put(pg.owned_file, "w", "listen_addresses = '*'\n");
	is_int(judge(0), -1, "unless PostgreSQL wants all addresses");
	close(fd);
	is_int(judge(0), 1, "it has gone");
}

static void
test_secrets(void)
{
	struct postgres_stall stall = { .log_from = 0 };

	snprintf(pg.config_file, sizeof(pg.config_file), "%s", at("conf"));
	put(pg.config_file, "w", "ssl_passphrase_command = 'say hunter2'\n");
	put(pg.owned_file, "w", "restore_command = '/opt/get -k hush1 %f'\n");
	put(pg.log_file, "w", "FATAL:  command \"say hunter2\" failed\n");
	(void)judge(0);
	is_text(words, "command \"***\" failed", "a command is not quoted");
	put(pg.log_file, "w", "FATAL: the key hush1 has expired\n");
	postgres_examine_stall(&pg, getpid(), &stall);
	is_text(stall.error, "the key *** has expired",
	    "nor is what one prints of its arguments");
}

static void
test_socket_lock(void)
{
	struct sockaddr_un to = { .sun_family = AF_UNIX };
	const char *lock = at(".s.PGSQL.1.lock");
	int fd = socket(AF_UNIX, SOCK_STREAM, 0);

	put(lock, "w", "4711\n");
	postgres_clear_socket_locks(scratch, "1");
	is_int(access(lock, F_OK), 0, "a lock with a pid stays");
	snprintf(to.sun_path, sizeof(to.sun_path), "%s/.s.PGSQL.1", scratch);
	ok(fd >= 0 && bind(fd, (struct sockaddr *)&to, sizeof(to)) == 0 &&
	    listen(fd, 1) == 0, "a server listens");
	put(lock, "w", "");
	postgres_clear_socket_locks(scratch, "1");
	is_int(access(lock, F_OK), 0, "so its empty lock stays");
	close(fd);
	postgres_clear_socket_locks(scratch, "1");
	is_int(access(lock, F_OK), -1, "until it has gone");
}

int
main(void)
{
	char command[64];

	make();
	test_data();
	test_host();
	test_places();
	test_port();
	test_secrets();
	test_socket_lock();
	snprintf(command, sizeof(command), "rm -rf %s", scratch);
	ok(system(command) == 0, "nothing is left");
	return done_testing();
}
