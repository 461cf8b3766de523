/*
 * setup.c - before a repository is set: can every node use it, whose is what is in
 * it, and what is to be expected.
 *
 * Looking changes nothing.  Must never let two databases write into one stanza.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "catalog.h"
#include "core/mutant.h"
#include "lib/clock.h"
#include "option_check.h"
#include "retention.h"

#define MB		(INT64_C(1024) * 1024)
#define OTHER_STANZA	"Name another place, or another stanza with --stanza."

static bool
is_keeper(const struct engine *engine, const char *node)
{
	return engine->place.kind == PLACE_HOST &&
	    strcmp(engine->place.host, node) == 0;
}

/* Every node's answer, by name. */
static int
probe_all(struct engine *engine, const char *witness, bool read, json_t *nodes)
{
	struct run *run = engine->run;
	json_t *member, *facts;
	const char *node;

	json_object_foreach(json_object_get(run->cluster, "members"), node,
	    member) {
		if (!run_has_data(run, node) && !is_keeper(engine, node))
			continue;
		facts = verbs_ask(run, node, json_pack("{s:s,s:[O],s:s,s:b}", "verb",
		    "probe", "repositories", engine->given, "witness", witness,
		    "read", read));
		if (facts == NULL)
			return -1;
		json_object_set_new(nodes, node, facts);
	}
	return 0;
}

static int
check_versions(struct run *run, json_t *nodes)
{
	const unsigned major = (unsigned)json_number_of(run->cluster, "major");
	const char *own = json_text(json_object_get(nodes, run->conf.node),
	    "version"), *node, *version;
	json_t *facts;

	json_object_foreach(nodes, node, facts) {
		version = json_text(facts, "version");
		if (engine_needed(version, major) != NULL)
			return run_refuse(run, "The packages of postgresql.org have "
			    "the newest.", "%s has pgBackRest %s; PostgreSQL %u "
			    "needs %s or later", node, version, major,
			    engine_needed(version, major));
		if (strcmp(version, own) != 0)
			return run_refuse(run, "Install the same version on all.",
			    "%s has pgBackRest %s, and %s has %s", node, version,
			    run->conf.node, own);
	}
	return 0;
}

/* Engines of different versions cannot even say so: that is looked at first. */
static int
look_at_nodes(struct engine *engine, json_t *nodes)
{
	struct run *run = engine->run;
	char witness[PATH_SIZE] = "", there[CONF_PATH_MAX];
	int fd, result;

	if (engine->place.kind == PLACE_HOST &&
	    run_member(run, engine->place.host) == NULL)
		return run_refuse(run, "Make that host a witness with failoverctl "
		    "add-witness, or mount its directory on every data node. If "
		    "it is a member under another name, give NODE:DIRECTORY.",
		    "%s is no member of the cluster", engine->place.host);
	if (probe_all(engine, "", false, nodes) != 0 ||
	    check_versions(run, nodes) != 0 || option_check(engine) != 0)
		return -1;
	if (engine->place.kind == PLACE_MOUNTED) {
		nearest_directory(engine->place.path, there);
		snprintf(witness, sizeof(witness), "%s/.failoverd-%" PRId64, there,
		    clock_wall_us());
		/* An SMB mount may refuse chmod, and fsync of a directory. */
		fd = open(witness, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
		if (fd == -1)
			return fail(run->errmsg, "could not create file \"%s\": "
			    "%s", witness, strerror(errno));
		(void)close(fd);
	}
	result = probe_all(engine, witness, true, nodes);
	if (witness[0] != '\0')
		(void)unlink(witness);
	return result;
}

static int
check_owner(struct run *run, const struct catalog *catalog)
{
	const struct repository_spec *spec = &catalog->engine.spec;
	const json_t *ledger = json_object_get(run->cluster, "ledger");

	if (!catalog->exists || RULE_OFF("backup-own-stanza"))
		return 0;
	if (catalog->system_identifier != strtoull(json_text(run->cluster,
	    "system_identifier"), NULL, 10))
		return run_refuse(run, OTHER_STANZA, "stanza \"%s\" in %s has the "
		    "backups of another database (system identifier %" PRIu64 ")",
		    spec->stanza, spec->place, catalog->system_identifier);
	if (catalog->newest > json_number_of(json_array_get(ledger,
	    json_array_size(ledger) - 1), "timeline"))
		return run_refuse(run, OTHER_STANZA, "stanza \"%s\" in %s has "
		    "timeline %" PRIu32 ", which this cluster never had: another "
		    "copy of the database writes there", spec->stanza, spec->place,
		    catalog->newest);
	return 0;
}

/* Few databases shrink to less than a tenth. */
static int
check_room(struct run *run, const struct catalog *catalog, json_t *nodes)
{
	const json_int_t bytes = json_number_of(json_object_get(nodes,
	    run->conf.node), "bytes");
	const json_t *room;
	const char *node;
	json_t *facts;

	json_object_foreach(nodes, node, facts) {
		room = json_object_get(facts, "free_bytes");
		if (catalog->count == 0 && json_integer_value(room) >= 0 &&
		    room != NULL && json_integer_value(room) < bytes / 10 + 16 * MB)
			return run_refuse(run, "Make room, or name another place.",
			    "%s has %lld MB free, and the database has %lld MB",
			    catalog->engine.spec.place, json_integer_value(room) / MB,
			    bytes / MB);
	}
	return 0;
}

json_t *
verb_look(struct run *run)
{
	static struct catalog catalog;
	json_t *nodes = json_object(), *info = NULL, *found;
	char own[ERRMSG_MAX];

	if (engine_open(run, 0, &catalog.engine) != 0 ||
	    look_at_nodes(&catalog.engine, nodes) != 0 ||
	    catalog_read(&catalog) != 0 || check_owner(run, &catalog) != 0 ||
	    check_room(run, &catalog, nodes) != 0 ||
	    (info = engine_info(&catalog.engine)) == NULL) {
		json_decref(nodes);
		return NULL;
	}
	postgres_user_value(&run->pg, "archive_command", "", own, sizeof(own));
	if (json_text(json_object_get(run->cluster, "settings"),
	    "archive_command")[0] != '\0')
		snprintf(own, sizeof(own), "%s", json_text(json_object_get(
		    run->cluster, "settings"), "archive_command"));
	found = json_pack("{s:o,s:b,s:I,s:o}", "nodes", nodes, "encrypted",
	    strcspn(json_text(catalog.engine.given, "secret"), "\n") > 0,
	    "backups", (json_int_t)catalog.count, "archive_command",
	    control_text(own));
	json_object_update_new(found, retention_predict(&catalog.engine.spec,
	    json_array_get(info, 0), clock_wall_us() / SECOND_US));
	json_decref(info);
	return found;
}

json_t *
verb_create(struct run *run)
{
	struct engine engine;

	return engine_open(run, 0, &engine) == 0 && engine_create(&engine) == 0 ?
	    json_object() : NULL;
}
