/*
 * relay.c - lets pg_rewind share failover-copy's connection to the source.
 *
 * When the application has used up the source's connection slots, only
 * replication connections are available, and they reject the extended query
 * protocol that pg_rewind uses.  So pg_rewind connects to a socket in the
 * staging directory, and a child process forwards its statements as simple
 * queries.  See "Message Formats" in PostgreSQL's documentation.  Only the
 * owner of the staging directory can reach the socket.
 */
#include "copy.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/fail.h"

#define SOCKET_NAME ".s.PGSQL.5432"
#define MESSAGE_MAX ((size_t)64 * 1024 * 1024)
#define PARAMS_MAX  8
#define NULL_LENGTH UINT32_MAX

struct relay_session {
	PGconn *conn;
	FILE *in, *out;
	char *body; /* body of the last message, NUL-terminated */
	size_t len, at;
	/* a read went past the end of the message body */
	bool malformed;
	/* SQL of the unnamed and of the named prepared statement */
	char *prepared[2];
	/* SQL to execute, with the parameters filled in */
	char *bound;
	/* pg_rewind wants the result in binary format */
	bool binary;
	char errmsg[ERRMSG_MAX];
};

/* ---- reading messages from pg_rewind ---- */

/*
 * Reads the length and body of a protocol message.  The caller has already read
 * the type byte, except for the startup message, which has none.
 */
static int
read_body(struct relay_session *s)
{
	unsigned char head[4];
	size_t len;

	if (fread(head, 1, sizeof(head), s->in) != sizeof(head))
		return fail(s->errmsg,
		    "could not read the length of a message from pg_rewind");
	len = (size_t)head[0] << 24 | (size_t)head[1] << 16 |
	    (size_t)head[2] << 8 | head[3];
	free(s->body);
	s->body = len >= 4 && len <= MESSAGE_MAX ? calloc(1, len) : NULL;
	s->len = len - 4;
	s->at = 0;
	if (s->body == NULL || fread(s->body, 1, s->len, s->in) != s->len)
		return fail(s->errmsg,
		    "could not read a message from pg_rewind");
	return 0;
}

static const char *
get_bytes(struct relay_session *s, size_t len)
{
	if (len > s->len - s->at) {
		s->malformed = true;
		return NULL;
	}
	s->at += len;
	return s->body + s->at - len;
}

static uint32_t
get_number(struct relay_session *s, size_t size)
{
	const char *bytes = get_bytes(s, size);
	uint32_t value = 0;
	size_t i;

	for (i = 0; bytes != NULL && i < size; i++)
		value = value << 8 | (unsigned char)bytes[i];
	return value;
}

static const char *
get_string(struct relay_session *s)
{
	const char *text = get_bytes(s, strlen(s->body + s->at) + 1);

	return text != NULL ? text : "";
}

/* Reads a list of format codes and returns true if any code asks for binary. */
static bool
get_is_binary(struct relay_session *s)
{
	uint32_t count = get_number(s, 2);
	bool binary = false;

	while (count-- > 0)
		binary = get_number(s, 2) != 0 || binary;
	return binary;
}

/* ---- writing messages to pg_rewind ---- */

static void
put_number(struct relay_session *s, size_t value, int size)
{
	while (size-- > 0)
		fputc((int)(value >> (8 * size) & 0xff), s->out);
}

static void
put_head(struct relay_session *s, char type, size_t len)
{
	fputc(type, s->out);
	put_number(s, len + 4, 4);
}

static void
put_string(struct relay_session *s, const char *text)
{
	fwrite(text, 1, strlen(text) + 1, s->out);
}

static void
put_ready(struct relay_session *s)
{
	put_head(s, 'Z', 1);
	fputc('I', s->out);
	fflush(s->out);
}

static void
put_error(struct relay_session *s)
{
	static const char severity[] = "SERROR";

	put_head(s, 'E', sizeof(severity) + strlen(s->errmsg) + 3);
	put_string(s, severity);
	fputc('M', s->out);
	put_string(s, s->errmsg);
	fputc('\0', s->out);
	put_ready(s);
}

static void
put_description(struct relay_session *s, const PGresult *res, bool binary)
{
	size_t len = 2;
	int i;

	for (i = 0; i < PQnfields(res); i++)
		len += strlen(PQfname(res, i)) + 19;
	put_head(s, 'T', len);
	put_number(s, (size_t)PQnfields(res), 2);
	for (i = 0; i < PQnfields(res); i++) {
		put_string(s, PQfname(res, i));
		put_number(s, PQftable(res, i), 4);
		put_number(s, (size_t)PQftablecol(res, i), 2);
		put_number(s, PQftype(res, i), 4);
		put_number(s, (size_t)PQfsize(res, i), 2);
		put_number(s, (size_t)PQfmod(res, i), 4);
		put_number(s, binary, 2);
	}
}

static void
put_row(struct relay_session *s, const PGresult *res, int row)
{
	size_t len = 2;
	int i;

	for (i = 0; i < PQnfields(res); i++)
		len += 4 + (size_t)PQgetlength(res, row, i);
	put_head(s, 'D', len);
	put_number(s, (size_t)PQnfields(res), 2);
	for (i = 0; i < PQnfields(res); i++) {
		len = (size_t)PQgetlength(res, row, i);
		put_number(s, PQgetisnull(res, row, i) ? NULL_LENGTH : len, 4);
		fwrite(PQgetvalue(res, row, i), 1, len, s->out);
	}
}

/* ---- forwarding statements ---- */

/*
 * Forwards COPY FROM STDIN data to the source.  pg_rewind 13 uses COPY to send
 * the list of file ranges that it needs.
 */
static int
pass_copy(struct relay_session *s, const PGresult *res)
{
	int i, type;

	put_head(s, 'G', 3 + 2 * (size_t)PQnfields(res));
	put_number(s, 0, 1);
	put_number(s, (size_t)PQnfields(res), 2);
	for (i = 0; i < PQnfields(res); i++)
		put_number(s, 0, 2);
	fflush(s->out);
	while ((type = fgetc(s->in)) == 'd')
		if (read_body(s) != 0 ||
		    PQputCopyData(s->conn, s->body, (int)s->len) != 1)
			return copy_blame(s->conn, s->errmsg);
	if (type != 'c' || read_body(s) != 0)
		return fail(s->errmsg,
		    "pg_rewind did not finish sending the "
		    "data for its COPY command");
	return PQputCopyEnd(s->conn, NULL) == 1 ?
	    0 :
	    copy_blame(s->conn, s->errmsg);
}

static int
pass_result(struct relay_session *s, PGresult *res, bool binary,
    bool *described)
{
	const ExecStatusType status = PQresultStatus(res);
	int row;

	if (status == PGRES_COPY_IN)
		return pass_copy(s, res);
	if (status != PGRES_COMMAND_OK && status != PGRES_TUPLES_OK &&
	    status != PGRES_SINGLE_TUPLE)
		return copy_blame(s->conn, s->errmsg);
	if (binary && statement_make_binary(res, s->errmsg) != 0)
		return -1;
	if (status != PGRES_COMMAND_OK && !*described)
		put_description(s, res, binary);
	for (row = 0; row < PQntuples(res); row++)
		put_row(s, res, row);
	*described = status == PGRES_SINGLE_TUPLE;
	if (status != PGRES_SINGLE_TUPLE) {
		put_head(s, 'C', strlen(PQcmdStatus(res)) + 1);
		put_string(s, PQcmdStatus(res));
	}
	return 0;
}

/*
 * Runs a statement on the source and forwards the result to pg_rewind row by
 * row, because a single result may be as large as the database.
 */
static int
pass_statement(struct relay_session *s, const char *sql, bool binary)
{
	bool described = false;
	PGresult *res;
	int rc = 0;

	if (PQsendQuery(s->conn, sql) != 1 || PQsetSingleRowMode(s->conn) != 1)
		return copy_blame(s->conn, s->errmsg);
	while (rc == 0 && (res = PQgetResult(s->conn)) != NULL) {
		rc = pass_result(s, res, binary, &described);
		PQclear(res);
	}
	return rc;
}

static int
handle_parse(struct relay_session *s)
{
	char **sql = &s->prepared[get_string(s)[0] != '\0'];

	if (*sql != NULL && sql != &s->prepared[0])
		return fail(s->errmsg,
		    "pg_rewind created a second named prepared statement, but "
		    "failover-copy supports only one");
	free(*sql);
	*sql = strdup(get_string(s));
	put_head(s, '1', 0);
	return *sql != NULL ? 0 : fail(s->errmsg, "out of memory");
}

static int
handle_bind(struct relay_session *s)
{
	char *params[PARAMS_MAX] = { NULL };
	const char *sql, *bytes;
	uint32_t count, len, i;

	(void)get_string(s); /* skip the portal name */
	sql = s->prepared[get_string(s)[0] != '\0'];
	if (sql == NULL || get_is_binary(s) ||
	    (count = get_number(s, 2)) > PARAMS_MAX)
		return fail(s->errmsg,
		    "pg_rewind sent query parameters that cannot be forwarded "
		    "to the source server");
	for (i = 0; i < count; i++) {
		len = get_number(s, 4);
		if (len == NULL_LENGTH)
			continue;
		bytes = get_bytes(s, len);
		params[i] = bytes != NULL ? strndup(bytes, len) : NULL;
		s->malformed = s->malformed || params[i] == NULL;
	}
	s->binary = get_is_binary(s);
	free(s->bound);
	s->bound = statement_fill(s->conn, sql, (int)count,
	    (const char *const *)params, s->errmsg);
	for (i = 0; i < count; i++)
		free(params[i]);
	put_head(s, '2', 0);
	return s->bound != NULL ? 0 : -1;
}

static int
handle_message(struct relay_session *s, int type)
{
	if (read_body(s) != 0)
		return -1;
	if (type == 'P')
		return handle_parse(s);
	if (type == 'B')
		return handle_bind(s);
	/*
	 * Describe needs no reply here: the row description is sent just before
	 * the rows.
	 */
	if (type == 'D')
		return 0;
	if (type == 'E' && s->bound != NULL)
		return pass_statement(s, s->bound, s->binary);
	if (type != 'Q' && type != 'S')
		return fail(s->errmsg,
		    "pg_rewind sent a protocol message of unsupported type %d",
		    type);
	if (type == 'Q' && pass_statement(s, s->body, false) != 0)
		return -1;
	put_ready(s);
	return 0;
}

static void
send_startup_reply(struct relay_session *s)
{
	static const char *const names[] = { "server_version",
		"client_encoding", "standard_conforming_strings" };
	const char *value;
	size_t i;

	put_head(s, 'R', 4);
	put_number(s, 0, 4);
	for (i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		value = PQparameterStatus(s->conn, names[i]);
		if (value == NULL)
			continue;
		put_head(s, 'S', strlen(names[i]) + strlen(value) + 2);
		put_string(s, names[i]);
		put_string(s, value);
	}
	put_ready(s);
}

/*
 * Main loop of the relay's child process.  Serves a single client, pg_rewind,
 * and exits when that client disconnects.
 */
static void
serve(PGconn *conn, int listener)
{
	static struct relay_session s;
	const int fd = accept(listener, NULL, NULL);
	int type, rc = 0;

	close(listener);
	s.conn = conn;
	s.in = fdopen(fd, "r");
	s.out = fdopen(fd, "w");
	if (s.in == NULL || s.out == NULL || read_body(&s) != 0)
		_exit(1);
	send_startup_reply(&s);
	while (rc == 0 && (type = fgetc(s.in)) != EOF && type != 'X') {
		rc = handle_message(&s, type);
		if (s.malformed)
			rc = fail(s.errmsg,
			    "received a malformed message from pg_rewind");
	}
	if (rc != 0)
		put_error(&s);
	PQfinish(conn);
	_exit(rc != 0);
}

/* ---- starting and stopping the relay process ---- */

/*
 * Creates the listening socket in the given directory.  The socket is addressed
 * through /proc/self/fd, because the directory's real path may be too long for
 * a Unix socket.
 */
static int
listen_in(int directory_fd)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	snprintf(address.sun_path, sizeof(address.sun_path),
	    "/proc/self/fd/%d/" SOCKET_NAME, directory_fd);
	if (fd < 0 ||
	    (bind(fd, (struct sockaddr *)&address, sizeof(address)) == 0 &&
		listen(fd, 1) == 0))
		return fd;
	close(fd);
	return -1;
}

int
rewind_relay_start(struct copy *copy, struct rewind_relay *relay, char *errmsg)
{
	const pid_t parent = getpid();
	char path[2 * CONF_PATH_MAX];
	int listener;

	/*
	 * No O_CLOEXEC: pg_rewind inherits the directory's descriptor and
	 * reaches the socket through it.
	 */
	tree_path(copy->data_dir, STAGE_NAME, path);
	relay->directory_fd = open(path, O_RDONLY | O_DIRECTORY);
	listener = relay->directory_fd < 0 ? -1 :
					     listen_in(relay->directory_fd);
	relay->pid = listener < 0 ? -1 : fork();
	if (relay->pid < 0)
		return fail(errmsg,
		    "could not listen for pg_rewind in \"%s\": %s", path,
		    strerror(errno));
	if (relay->pid == 0) {
		if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 ||
		    getppid() != parent)
			_exit(1);
		serve(copy->conn, listener);
	}
	close(listener);
	/*
	 * The child process now owns the database session.  Replace the
	 * parent's socket, so that the Terminate message of PQfinish() does not
	 * reach the server.
	 */
	(void)dup2(relay->directory_fd, PQsocket(copy->conn));
	PQfinish(copy->conn);
	copy->conn = NULL;
	snprintf(relay->conninfo, sizeof(relay->conninfo),
	    "host=/proc/self/fd/%d port=5432 user=relay dbname=relay",
	    relay->directory_fd);
	return 0;
}

void
rewind_relay_stop(const struct rewind_relay *relay)
{
	kill(relay->pid, SIGKILL);
	while (waitpid(relay->pid, NULL, 0) < 0 && errno == EINTR)
		continue;
	(void)unlinkat(relay->directory_fd, SOCKET_NAME, 0);
	close(relay->directory_fd);
}
