/*
 * argument.c - "KEY=VALUE" lists and addresses on the command line.
 */
#include "argument.h"

#include <stdio.h>
#include <string.h>

#include "core/typed.h"
#include "lib/fail.h"

#define LINE_MAX_LEN	4096

const char *
argument_split(const char *text, char *key, size_t size)
{
	size_t len = strcspn(text, "=");

	snprintf(key, size, "%.*s", (int)len, text);
	/* The directory of a tablespace is none of our names. */
	if (key[0] != '/')
		typed_key(key, key, size);
	return text[len] == '=' ? text + len + 1 : "";
}

int
argument_add(json_t *object, const char *key, const char *value, char *errmsg)
{
	const char *before = json_string_value(json_object_get(object, key));
	char bare[LINE_MAX_LEN];

	/* The shell took one pair of quotes and has left the other. */
	if (strchr("\"'", value[0]) != NULL && strlen(value) < sizeof(bare))
		value = typed_bare(strcpy(bare, value));
	if (before != NULL && strcmp(before, value) != 0)
		return fail(errmsg, "\"%s\" is given twice, as \"%.200s\" "
		    "and as \"%.200s\"", key, before, value);
	if (json_object_set_new(object, key, json_string(value)) == -1)
		return fail(errmsg, "\"%s\" is not valid UTF-8", key);
	return 0;
}

json_t *
argument_object(const struct cli *cli, const char *option, char *errmsg)
{
	json_t *object = json_object();
	char key[CONF_PATH_MAX];
	const char *value;
	unsigned i;

	for (i = 0; (value = cli_value_at(cli, option, i)) != NULL; i++) {
		value = argument_split(value, key, sizeof(key));
		if (argument_add(object, key, value, errmsg) != 0) {
			json_decref(object);
			return NULL;
		}
	}
	return object;
}

int
argument_host_port(const char *text, const char *default_port, char *host,
    size_t host_size, char *port, size_t port_size, char *errmsg)
{
	char address[ADDRESS_MAX_LEN + 1];

	if (conf_read_address(text, default_port, false, address, errmsg) != 0)
		return -1;
	return conf_split_address(address, default_port, host, host_size,
	    port, port_size, errmsg);
}

int
argument_address(const char *text, const char *default_port,
    char out[ADDRESS_MAX_LEN + 1], char *errmsg)
{
	char host[ADDRESS_MAX_LEN + 1], port[16];
	int len;

	out[0] = '\0';
	if (argument_host_port(text, default_port, host, sizeof(host), port,
	    sizeof(port), errmsg) == -1)
		return -1;
	len = snprintf(out, ADDRESS_MAX_LEN + 1, strchr(host, ':') != NULL ?
	    "[%s]:%s" : "%s:%s", host, port);
	if (len > ADDRESS_MAX_LEN)
		return fail(errmsg, "address \"%.200s...\" is too long", text);
	return 0;
}
