/*
 * patroni.c - what Patroni says of a node.
 *
 * Of its own file only a few keys are read, and no secret is kept.
 */
#include "patroni.h"

#include <errno.h>
#include <glob.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

#include "file.h"
#include "json_text.h"
#include "manager.h"
#include "yaml_find.h"

#define PORT	"8008"
#define ASK_MS	1000

json_t *
patroni_dynamic(const char *data_dir)
{
	char path[CONF_PATH_MAX + 32];
	json_t *dynamic;
	FILE *file;

	snprintf(path, sizeof(path), "%s/" PATRONI_DYNAMIC, data_dir);
	file = fopen(path, "re");
	if (file == NULL)
		return NULL;
	dynamic = json_loadf(file, 0, NULL);
	(void)fclose(file);
	return dynamic;
}

bool
patroni_is_true(const json_t *value)
{
	static const char *const words[] = { "true", "on", "yes", "1", "quorum" };
	size_t i;

	for (i = 0; json_is_string(value) && i < sizeof(words) / sizeof(words[0]);
	    i++)
		if (strcasecmp(json_string_value(value), words[i]) == 0)
			return true;
	return json_is_true(value) || json_integer_value(value) != 0;
}

bool
patroni_find_file(const char *data_dir, char path[CONF_PATH_MAX])
{
	char text[PATRONI_FILE_MAX], dir[CONF_PATH_MAX], errmsg[ERRMSG_MAX];
	glob_t found;
	size_t i, count = glob("/etc/patroni{,/*}.{yml,yaml}", GLOB_BRACE, NULL,
	    &found) == 0 ? found.gl_pathc : 0;

	for (i = 0; i < count; i++)
		if (file_read_text(found.gl_pathv[i], text, sizeof(text),
		    errmsg) == 0 && yaml_find(text, "postgresql.data_dir", dir,
		    sizeof(dir)) && file_is_same(dir, data_dir))
			break;
	if (i < count)
		snprintf(path, CONF_PATH_MAX, "%s", found.gl_pathv[i]);
	globfree(&found);
	return i < count;
}

/* ---- its REST interface ---- */

static int
connect_within(const struct addrinfo *address, int timeout_ms)
{
	struct pollfd connected = { .events = POLLOUT };
	int error = 0;
	socklen_t len = sizeof(error);

	connected.fd = socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC |
	    SOCK_NONBLOCK, 0);
	if (connected.fd == -1)
		return -1;
	if (connect(connected.fd, address->ai_addr, address->ai_addrlen) == 0 ||
	    (errno == EINPROGRESS && poll(&connected, 1, timeout_ms) == 1 &&
	    getsockopt(connected.fd, SOL_SOCKET, SO_ERROR, &error, &len) == 0 &&
	    error == 0))
		return connected.fd;
	(void)close(connected.fd);
	return -1;
}

json_t *
patroni_ask(const char *address)
{
	static const char request[] = "GET /patroni HTTP/1.0\r\n\r\n";
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM };
	char host[ADDRESS_MAX_LEN + 1], port[16], answer[16384];
	struct pollfd readable = { .events = POLLIN };
	struct addrinfo *found = NULL;
	const char *body;
	json_t *said;
	size_t len = 0;
	ssize_t n = 1;

	if (conf_split_address(address, PORT, host, sizeof(host), port,
	    sizeof(port), answer) != 0 || getaddrinfo(host, port, &hints,
	    &found) != 0)
		return NULL;
	readable.fd = connect_within(found, ASK_MS);
	freeaddrinfo(found);
	if (readable.fd == -1)
		return NULL;
	if (send(readable.fd, request, sizeof(request) - 1, MSG_NOSIGNAL) > 0)
		while (n > 0 && len < sizeof(answer) - 1 &&
		    poll(&readable, 1, ASK_MS) == 1) {
			n = read(readable.fd, answer + len, sizeof(answer) - 1 - len);
			len += n > 0 ? (size_t)n : 0;
		}
	(void)close(readable.fd);
	answer[len] = '\0';
	body = strstr(answer, "\r\n\r\n");
	said = body != NULL ? json_loads(body, 0, NULL) : NULL;
	if (json_is_object(json_object_get(said, "patroni")))
		return said;
	json_decref(said);
	return NULL;
}

/* ---- its file ---- */

/* Patroni listens on "*" with both IPv4 and IPv6 if the host has IPv6. */
static const char *
every_address(void)
{
	const struct sockaddr_in6 loopback = { .sin6_family = AF_INET6,
		.sin6_addr = IN6ADDR_LOOPBACK_INIT };
	const int fd = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
	bool has_ipv6 = false;

	if (fd != -1) {
		has_ipv6 = bind(fd, (const struct sockaddr *)&loopback,
		    sizeof(loopback)) == 0;
		(void)close(fd);
	}
	return has_ipv6 ? "[::]" : "0.0.0.0";
}

/* The variable counts before the file, as for Patroni. */
static bool
find_key(const struct manager *manager, const char *text, const char *variable,
    const char *path, char *value, size_t size)
{
	return (manager->pid != 0 && manager_environment(manager->pid, variable,
	    value, size)) || (yaml_find(text, path, value, size) &&
	    value[0] != '\0');
}

static json_t *
read_tags(const char *text)
{
	static const char *const names[] = { "nofailover", "failover_priority",
		"nosync", "noloadbalance", "clonefrom", "replicatefrom",
		"nostream" };
	json_t *tags = json_object();
	char path[64], value[128];
	size_t i;

	for (i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		snprintf(path, sizeof(path), "tags.%s", names[i]);
		if (yaml_find(text, path, value, sizeof(value)) && value[0] != '\0')
			json_object_set_new(tags, names[i], control_text(value));
	}
	return tags;
}

static json_t *
read_callbacks(const char *text)
{
	static const char *const paths[] = { "postgresql.callbacks.on_start",
		"postgresql.callbacks.on_stop", "postgresql.callbacks.on_restart",
		"postgresql.callbacks.on_reload",
		"postgresql.callbacks.on_role_change", "postgresql.pre_promote",
		"postgresql.before_stop" };
	json_t *callbacks = json_array();
	char value[8];
	size_t i;

	for (i = 0; i < sizeof(paths) / sizeof(paths[0]); i++)
		if (yaml_find(text, paths[i], value, sizeof(value)))
			json_array_append_new(callbacks, json_string(strrchr(
			    paths[i], '.') + 1));
	return callbacks;
}

json_t *
patroni_describe(const struct manager *manager)
{
	char text[PATRONI_FILE_MAX] = "", errmsg[ERRMSG_MAX], value[8];
	char listen[ADDRESS_MAX_LEN - 8] = "", http[ADDRESS_MAX_LEN + 1] = "";
	json_t *said, *answer = NULL;
	bool tls;

	if (manager->config[0] == '\0' || file_read_text(manager->config, text,
	    sizeof(text), errmsg) != 0)
		text[0] = '\0';
	if (manager->pid != 0 && text[0] == '\0')
		(void)manager_environment(manager->pid, "PATRONI_CONFIGURATION",
		    text, sizeof(text));
	if (find_key(manager, text, "PATRONI_RESTAPI_LISTEN", "restapi.listen",
	    listen, sizeof(listen)))
		snprintf(http, sizeof(http), "%s%s", strchr("*:", listen[0]) != NULL ?
		    every_address() : "", listen + (listen[0] == '*'));
	tls = find_key(manager, text, "PATRONI_RESTAPI_CERTFILE",
	    "restapi.certfile", value, sizeof(value));
	said = json_pack("{s:o,s:b,s:b,s:o,s:o}", "http", control_text(http),
	    "tls", tls, "citus", yaml_find(text, "citus", value, sizeof(value)),
	    "tags", read_tags(text), "callbacks", read_callbacks(text));
	if (manager->pid != 0 && http[0] != '\0' && !tls)
		answer = patroni_ask(http);
	json_object_set(said, "version", json_object_get(json_object_get(answer,
	    "patroni"), "version"));
	json_object_update(json_object_get(said, "tags"), json_object_get(answer,
	    "tags"));
	json_decref(answer);
	return said;
}

void
patroni_keep_http(struct conf *conf)
{
	struct manager manager = { 0 };
	char errmsg[ERRMSG_MAX];
	struct conf usual;
	json_t *said;

	conf_init(&usual);
	if (strcmp(conf->http, usual.http) != 0 ||
	    manager_by_traces(conf->data_dir) != MANAGER_PATRONI)
		return;
	manager_find(conf->data_dir, &manager);
	said = patroni_describe(&manager);
	/* What was behind TLS is not opened in plain text unasked. */
	if (json_text(said, "http")[0] != '\0' &&
	    !json_is_true(json_object_get(said, "tls")) &&
	    conf_set(&usual, "http", json_text(said, "http"), errmsg) == 0)
		memcpy(conf->http, usual.http, sizeof(conf->http));
	json_decref(said);
}
