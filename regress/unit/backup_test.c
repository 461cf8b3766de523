/*
 * backup_test.c - what clone_command is started with.
 */
#include "execute/backup.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "tap.h"

static const char *
text_of(json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text != NULL ? text : "(none)";
}

static bool
has_variable(const struct backup_child *child, const char *wanted)
{
	unsigned i;

	for (i = 0; child->env.argv[i] != NULL; i++)
		if (strcmp(child->env.argv[i], wanted) == 0)
			return true;
	return false;
}

int
main(void)
{
	struct postgres_copy copy = { .wal_dir = "/wal",
		.tablespaces = "{\"/old\":\"/new\"}" };
	struct backup_order order = { .purpose = "clone", .cluster = "sales",
		.node = "n2", .data_dir = "/data", .major = 15,
		.system_identifier = 7000000000000000001u, .host = "10.0.0.1",
		.port = "5432", .copy = &copy };
	static struct backup_child child;
	char errmsg[ERRMSG_MAX];
	json_t *request;

	is_int(backup_child("/bin/restore \"a b\"", &order, &child, errmsg), 0,
	    "a command");
	ok(child.words.count == 2 && strcmp(child.words.argv[1], "a b") == 0,
	    "its words");
	ok(has_variable(&child, "PGDATA=/data"), "the directory");
	request = json_loads(child.request, 0, NULL);
	is_text(text_of(request, "purpose"), "clone", "what for");
	is_text(text_of(request, "system_identifier"), "7000000000000000001",
	    "an identifier is text: it does not fit in a double");
	is_text(text_of(request, "wal_dir"), "/wal", "where the WAL goes");
	is_text(text_of(json_object_get(request, "tablespaces"), "/old"),
	    "/new", "where a tablespace goes");
	is_text(text_of(json_object_get(request, "primary"), "host"),
	    "10.0.0.1", "who is primary");
	json_decref(request);
	free(child.request);
	order.host = NULL;
	order.copy = NULL;
	is_int(backup_child("/bin/restore", &order, &child, errmsg), 0,
	    "without a primary");
	request = json_loads(child.request, 0, NULL);
	ok(json_is_object(request) && json_object_get(request, "primary") ==
	    NULL, "none is named");
	json_decref(request);
	free(child.request);
	is_int(backup_child("restore", &order, &child, errmsg), -1,
	    "no command");
	ok(strncmp(errmsg, "clone_command: ", 15) == 0, "  as it says");
	return done_testing();
}
