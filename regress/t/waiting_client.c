/*
 * waiting_client.c - simulates application clients and logs how long they
 * wait.  Each client has one connection and runs a transaction at regular
 * intervals.  A failed transaction is retried on a new connection until it
 * commits.
 *
 * Usage: waiting_client FILE CLIENTS RATE CONNINFO [ACCOUNTS]
 *
 * RATE is the number of transactions per second of all clients together, which
 * are spread evenly so that some client notices an outage from its start.  Each
 * commit adds a line "START WAIT FAILED REFUSED CLIENT WORDS" to FILE.  START
 * is when the transaction was due, in microseconds of CLOCK_REALTIME, and WAIT
 * is the time from then until the commit.  FAILED counts errors on an
 * established connection, and REFUSED counts failed connection attempts.
 * WORDS holds the distinct error messages.
 *
 * The table "visits" needs a row for each client, numbered from 0.  If ACCOUNTS
 * is given, the transaction is pgbench's simple-update instead, on that many
 * rows of pgbench_accounts.  This program must never ask more of libpq than an
 * application does: only CONNINFO decides which server is used.
 */
#include <errno.h>
#include <fcntl.h>
#include <libpq-fe.h>
#include <signal.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define CLIENTS_MAX 500
#define AGAIN_US    10000 /* pause before a retry, as in connection pools */

static long accounts; /* 0 if the clients use the table "visits" */

static int64_t
now_us(void)
{
	struct timespec ts;

	clock_gettime(CLOCK_REALTIME, &ts);
	return (int64_t)ts.tv_sec * 1000000 + ts.tv_nsec / 1000;
}

static void
sleep_us(int64_t left)
{
	struct timespec wait = { left / 1000000, left % 1000000 * 1000 };

	if (left > 0)
		(void)nanosleep(&wait, NULL);
}

/* Appends an error message to "words", on one line and without duplicates. */
static void
keep_words(char *words, size_t size, const char *error)
{
	size_t len = strlen(words), i;

	if (error[0] == '\0' || strlen(error) + 4 > size - len)
		return;
	snprintf(words + len, size - len, "%s", error);
	for (i = len; words[i] != '\0'; i++)
		if (words[i] == '\n')
			words[i] = ' ';
	/* Remove the message again if the buffer already contained it. */
	if (len > 0 && strstr(words, words + len) != words + len)
		words[len] = '\0';
}

static bool __attribute__((format(printf, 2, 3)))
execute(PGconn *conn, const char *format, ...)
{
	char sql[192];
	PGresult *result;
	va_list ap;
	bool done;

	va_start(ap, format);
	vsnprintf(sql, sizeof(sql), format, ap);
	va_end(ap);
	result = PQexec(conn, sql);
	done = PQresultStatus(result) == PGRES_COMMAND_OK ||
	    PQresultStatus(result) == PGRES_TUPLES_OK;
	PQclear(result);
	return done;
}

static bool
simple_update(PGconn *conn)
{
	const long aid = 1 + random() % accounts;
	const long delta = random() % 10001 - 5000;

	return execute(conn, "BEGIN") &&
	    execute(conn,
		"UPDATE pgbench_accounts SET abalance = abalance + %ld "
		"WHERE aid = %ld",
		delta, aid) &&
	    execute(conn,
		"SELECT abalance FROM pgbench_accounts WHERE aid = %ld", aid) &&
	    execute(conn,
		"INSERT INTO pgbench_history (tid, bid, aid, delta, mtime) "
		"VALUES (1, 1, %ld, %ld, CURRENT_TIMESTAMP)",
		aid, delta) &&
	    execute(conn, "END");
}

static bool
commit_one(PGconn *conn, unsigned client)
{
	if (accounts > 0)
		return simple_update(conn);
	return execute(conn, "UPDATE visits SET n = n + 1 WHERE client = %u",
	    client);
}

static void
run(int out, unsigned client, int64_t due, int64_t period, const char *conninfo)
{
	PGconn *conn = NULL;

	srandom((unsigned)getpid());
	for (;; due += period) {
		unsigned failed = 0, refused = 0;
		char words[2000] = "";

		sleep_us(due - now_us());
		for (;;) {
			if (conn == NULL)
				conn = PQconnectdb(conninfo);
			if (PQstatus(conn) != CONNECTION_OK)
				refused++;
			else if (commit_one(conn, client))
				break;
			else
				failed++;
			keep_words(words, sizeof(words), PQerrorMessage(conn));
			PQfinish(conn);
			conn = NULL;
			sleep_us(AGAIN_US);
		}
		if (dprintf(out, "%lld %lld %u %u %u %s\n", (long long)due,
			(long long)(now_us() - due), failed, refused, client,
			words) < 0)
			_exit(1);
		/* Skip the transactions that fell due during an outage. */
		while (due + period < now_us())
			due += period;
	}
}

int
main(int argc, char **argv)
{
	const bool enough = argc == 5 || argc == 6;
	const int64_t begun = now_us();
	long clients, rate, i;
	int out;

	clients = enough ? strtol(argv[2], NULL, 10) : 0;
	rate = enough ? strtol(argv[3], NULL, 10) : 0;
	accounts = argc == 6 ? strtol(argv[5], NULL, 10) : 0;
	if (clients < 1 || clients > CLIENTS_MAX || rate < 1 || rate > 10000) {
		fprintf(stderr,
		    "usage: waiting_client FILE CLIENTS RATE "
		    "CONNINFO [ACCOUNTS]\n");
		return 64;
	}
	out = open(argv[1], O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
	if (out < 0) {
		fprintf(stderr,
		    "waiting_client: could not open file \"%s\": %s\n", argv[1],
		    strerror(errno));
		return 1;
	}
	for (i = 0; i < clients; i++)
		if (fork() == 0) {
			(void)prctl(PR_SET_PDEATHSIG, SIGTERM);
			run(out, (unsigned)i, begun + i * 1000000 / rate,
			    clients * 1000000 / rate, argv[4]);
		}
	while (wait(NULL) > 0 || errno == EINTR)
		;
	return 0;
}
