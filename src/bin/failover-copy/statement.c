/*
 * statement.c - emulates query parameters and binary results on top of the
 * simple query protocol.
 *
 * A replication connection does not count against the source's max_connections.
 * It can run SQL, but only as simple queries, which take no parameters and
 * return text.
 */
#include "copy.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "lib/fail.h"
#include "lib/text_buffer.h"

/* Type OIDs, from PostgreSQL's pg_type.dat. */
#define BYTEAOID 17
#define INT8OID	 20
#define INT4OID	 23
#define TEXTOID	 25

static bool
put_value(PGconn *conn, struct text_buffer *out, const char *value)
{
	char *literal = value != NULL ?
	    PQescapeLiteral(conn, value, strlen(value)) :
	    NULL;

	text_add(out, "%s", literal != NULL ? literal : "NULL");
	PQfreemem(literal);
	return value == NULL || literal != NULL;
}

char *
statement_fill(PGconn *conn, const char *sql, int param_count,
    const char *const *params, char *errmsg)
{
	bool quoted = false, good = true;
	struct text_buffer out = { 0 };
	char *text, *end;
	long number;

	while (good && *sql != '\0') {
		if (*sql == '\'')
			quoted = !quoted;
		if (quoted || *sql != '$' || !isdigit((unsigned char)sql[1])) {
			text_add(&out, "%c", *sql++);
			continue;
		}
		number = strtol(sql + 1, &end, 10);
		sql = end;
		good = number >= 1 && number <= param_count &&
		    put_value(conn, &out, params[number - 1]);
	}
	text = text_finish(&out, NULL);
	if (text != NULL && good)
		return text;
	free(text);
	fail(errmsg,
	    "could not substitute the parameter values into an SQL "
	    "statement");
	return NULL;
}

static bool
set_integer(PGresult *res, int row, int column, int size)
{
	const uint64_t value = (uint64_t)strtoll(PQgetvalue(res, row, column),
	    NULL, 10);
	char bytes[8];
	int i;

	for (i = 0; i < size; i++)
		bytes[i] = (char)(value >> (8 * (size - 1 - i)));
	return PQsetvalue(res, row, column, bytes, size) != 0;
}

static bool
set_binary(PGresult *res, int row, int column)
{
	unsigned char *bytes;
	size_t len;
	bool good;

	switch (PQftype(res, column)) {
	case TEXTOID:
		return true;
	case INT4OID:
		return set_integer(res, row, column, 4);
	case INT8OID:
		return set_integer(res, row, column, 8);
	case BYTEAOID:
		bytes = PQunescapeBytea((unsigned char *)PQgetvalue(res, row,
					    column),
		    &len);
		good = bytes != NULL &&
		    PQsetvalue(res, row, column, (char *)bytes, (int)len) != 0;
		PQfreemem(bytes);
		return good;
	default:
		return false;
	}
}

int
statement_make_binary(PGresult *res, char *errmsg)
{
	int row, column;

	for (row = 0; row < PQntuples(res); row++)
		for (column = 0; column < PQnfields(res); column++)
			if (!PQgetisnull(res, row, column) &&
			    !set_binary(res, row, column))
				return fail(errmsg,
				    "could not convert a query result value "
				    "with type OID %u to binary format",
				    PQftype(res, column));
	return 0;
}
