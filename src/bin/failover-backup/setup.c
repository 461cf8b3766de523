/*
 * setup.c - the checks of `backup setup`: whether every node can use the
 * repository, which database its contents belong to, and what the retention
 * policy will delete.
 *
 * The checks change nothing.  Two databases must never write to the same
 * stanza.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/mutant.h"
#include "core/texts.h"
#include "core/typed.h"
#include "lib/clock.h"
#include "lib/directory.h"
#include "lib/owner.h"
#include "owner.h"
#include "pgbackrest/pgbackrest_version.h"
#include "retention.h"

#define MB (INT64_C(1024) * 1024)
#define OTHER_STANZA                                                           \
	"Choose another location, or another stanza with "                     \
	"--stanza."

/* ---- on each node: its pgBackRest and PostgreSQL ---- */

/*
 * Returns the connection parameters for pgBackRest, which are those of the
 * agent's own sessions.
 */
static json_t *
server_json(struct backup_run *run, struct optional_flag *has_checksums)
{
	PGconn *conn = postgres_connect(&run->pg, SESSION_MAINTENANCE,
	    run->errmsg);
	char text[8];
	json_t *server;

	if (sql_value(conn, "SHOW data_checksums", NULL, text, sizeof(text),
		run->errmsg) != 0) {
		PQfinish(conn);
		run_prefix_error(run, run->conf.node);
		return NULL;
	}
	*has_checksums = (struct optional_flag){ true,
		strcmp(text, "on") == 0 };
	server = backup_server_json(&(struct backup_server){
	    .path = run->pg.data_dir,
	    .socket_path = PQhost(conn),
	    .port = PQport(conn),
	    .user = PQuser(conn),
	    .database = PQdb(conn) });
	PQfinish(conn);
	return server;
}

/*
 * If the request sets needs_server, PostgreSQL must accept a connection too.
 * checks_owner is for the primary only.
 */
json_t *
verb_facts(struct backup_run *run)
{
	char version[VERSION_SIZE];
	struct backup_facts facts = { .node = run->conf.node,
		.version = version };
	struct pgbackrest repo;
	json_t *data;

	if (run->request.checks_owner &&
	    (pgbackrest_open(run, 0, &repo) != 0 ||
		owner_check_on_primary(&repo) != 0))
		return NULL;
	if (pgbackrest_version(run, version) != 0 ||
	    (run->request.needs_server &&
		(facts.server = server_json(run, &facts.has_checksums)) ==
		    NULL))
		return NULL;
	data = backup_facts_json(&facts);
	json_decref(facts.server);
	return data;
}

/* ---- on each node: can it use the repository?  ---- */

static bool
runs_pgbackrest(char *text)
{
	const char *line;

	while ((line = strsep(&text, "\n")) != NULL)
		if (line[strspn(line, " \t")] != '#' &&
		    strstr(line, PGBACKREST) != NULL)
			return true;
	return false;
}

/*
 * Lists the cron jobs and systemd units that run pgBackRest, as far as this
 * user can read them.
 */
static json_t *
schedules_json(struct backup_run *run)
{
	static const char *const crontab[] = { "crontab", "-l", NULL };
	json_t *list = json_array();
	char errmsg[ERRMSG_MAX], *text = NULL;
	struct walk walk = directory_search("/etc/",
	    "{crontab,cron.*/*,systemd/system/*.service}");

	if (program_run(run, crontab, &text) == 0 && runs_pgbackrest(text))
		json_array_append_new(list,
		    json_string("the crontab of PostgreSQL's user"));
	free(text);
	while (walk_next(&walk)) {
		if (file_load(walk.path, &text, errmsg) == 0 &&
		    runs_pgbackrest(text))
			json_array_append_new(list, control_text(walk.path));
		free(text);
	}
	return list;
}

static int
add_database(struct backup_run *run, json_t *data)
{
	PGconn *conn = postgres_connect(&run->pg, SESSION_MAINTENANCE,
	    run->errmsg);
	char text[ERRMSG_MAX];
	int result = sql_value(conn,
	    "SELECT "
	    "sum(pg_database_size(oid)) FROM pg_database",
	    NULL, text, sizeof(text), run->errmsg);

	if (result == 0) {
		MESSAGE_SET(backup_facts, data, database_bytes,
		    { true, strtoll(text, NULL, 10) });
		result = sql_value(conn, "SHOW archive_mode", NULL, text,
		    sizeof(text), run->errmsg);
	}
	PQfinish(conn);
	if (result == 0)
		MESSAGE_SET(backup_facts, data, archive_mode,
		    { true, strcmp(text, "off") != 0 });
	return result;
}

/*
 * Checks a repository directory.  If the request names a shared_file, which
 * another node has created there, that file must be visible on this node.
 */
static int
check_directory(struct backup_run *run, const char *path, json_t *data)
{
	char quoted[PATH_BUFFER_SIZE];
	const char *shared_file = run->request.shared_file;
	const char *there = PATH_EXISTING(path);
	char hint[ERRMSG_MAX];

	snprintf(hint, sizeof(hint),
	    "Run as root on %s: install -d -o %s -m 750 %s", run->conf.node,
	    owner_name("postgres"), typed_quote(path, quoted, sizeof(quoted)));
	if (access(there, R_OK | W_OK | X_OK) != 0)
		return run_fail_hint(run, hint, "could not write to \"%s\": %s",
		    there, strerror(errno));
	if (run->conf.data_dir[0] != '\0' &&
	    text_starts(path, run->conf.data_dir) &&
	    strchr("/", path[strlen(run->conf.data_dir)]) != NULL)
		return fail(run->errmsg, "\"%s\" is inside the data directory",
		    path);
	if (shared_file[0] != '\0' && access(shared_file, F_OK) != 0)
		return run_fail_hint(run,
		    "Mount the directory on every data node, or store the "
		    "backups on one member with NODE:DIRECTORY.",
		    "\"%s\" is not the same directory as on the other nodes; "
		    "the backup directory must be shared",
		    path);
	MESSAGE_SET(backup_facts, data, free_bytes, { true, free_bytes(path) });
	return 0;
}

static bool
stores_repository(const struct pgbackrest *repo, const char *node)
{
	return repo->place.kind == LOCATION_HOST &&
	    strcmp(repo->place.host, node) == 0;
}

static bool
is_readable(struct pgbackrest *repo)
{
	json_auto_t *info = pgbackrest_info(repo);

	return info != NULL;
}

json_t *
verb_probe(struct backup_run *run)
{
	json_t *data = verb_facts(run);
	json_auto_t *schedules = NULL;
	struct pgbackrest repo;

	if (data == NULL)
		return NULL;
	schedules = schedules_json(run);
	MESSAGE_SET(backup_facts, data, schedules, schedules);
	if (pgbackrest_open(run, 0, &repo) != 0 ||
	    ((repo.place.kind == LOCATION_MOUNTED ||
		 stores_repository(&repo, run->conf.node)) &&
		check_directory(run, repo.place.path, data) != 0) ||
	    (run->request.reads_repository && !is_readable(&repo)) ||
	    (run->conf.has_postgresql && add_database(run, data) != 0)) {
		run_prefix_error(run, run->conf.node);
		json_decref(data);
		return NULL;
	}
	return data;
}

/* ---- on the node that leads the setup ---- */

/*
 * Probes every node that will use the repository, and stores the answers in
 * nodes by name.
 */
static int
probe_all(struct pgbackrest *repo, const char *shared_file, bool read,
    json_t *nodes)
{
	json_auto_t *repositories = json_pack("[O]", repo->given);
	const struct backup_request request = { .verb = VERB_PROBE,
		.repositories = repositories,
		.shared_file = shared_file,
		.reads_repository = read };
	struct backup_run *run = repo->run;
	json_t *member, *facts;
	const char *node;

	json_object_foreach(json_object_get(run->cluster, "members"), node,
	    member) {
		if (!run_has_data(run, node) && !stores_repository(repo, node))
			continue;
		facts = verbs_ask(run, node, &request);
		if (facts == NULL)
			return -1;
		json_object_set_new(nodes, node, facts);
	}
	return 0;
}

static int
check_versions(struct backup_run *run, json_t *nodes)
{
	const unsigned major = (unsigned)json_number_of(run->cluster, "major");
	const char *own = backup_facts_read(json_object_get(nodes,
						run->conf.node))
			      .version,
		   *node, *version;
	json_t *facts;

	json_object_foreach(nodes, node, facts) {
		version = backup_facts_read(facts).version;
		if (pgbackrest_required_version(version, major) != NULL)
			return run_fail_hint(run,
			    "Install the latest version from postgresql.org.",
			    "%s has pgBackRest %s; PostgreSQL %u needs %s or "
			    "later",
			    node, version, major,
			    pgbackrest_required_version(version, major));
		if (strcmp(version, own) != 0)
			return run_fail_hint(run,
			    "Install the same version on all nodes.",
			    "%s has pgBackRest %s, but %s has %s", node,
			    version, run->conf.node, own);
	}
	return 0;
}

/*
 * The nodes' pgBackRest versions are compared before the repository is read,
 * because different versions cannot even report the mismatch to each other.
 */
static int
check_nodes(struct pgbackrest *repo, json_t *nodes)
{
	struct backup_run *run = repo->run;
	char shared_file[PATH_BUFFER_SIZE] = "";
	int fd, result;

	if (repo->place.kind == LOCATION_HOST &&
	    run_member(run, repo->place.host) == NULL)
		return run_fail_hint(run,
		    "Make that host a witness with \"failoverctl "
		    "add-witness\", or mount its directory on every data node. "
		    "If the host is already a member under another name, use "
		    "that name in NODE:DIRECTORY.",
		    "%s is not a member of the cluster", repo->place.host);
	if (probe_all(repo, "", false, nodes) != 0 ||
	    check_versions(run, nodes) != 0 ||
	    pgbackrest_check_options(repo) != 0)
		return -1;
	if (repo->place.kind == LOCATION_MOUNTED) {
		snprintf(shared_file, sizeof(shared_file),
		    "%s/.failoverd-%" PRId64, PATH_EXISTING(repo->place.path),
		    clock_wall_us());
		/* An SMB mount may refuse chmod, and fsync of a directory. */
		fd = open(shared_file, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
		    0600);
		if (fd == -1)
			return file_fail(run->errmsg, "create file",
			    shared_file);
		(void)close(fd);
	}
	result = probe_all(repo, shared_file, true, nodes);
	if (shared_file[0] != '\0')
		(void)unlink(shared_file);
	return result;
}

static int
check_owner(struct backup_run *run, const struct catalog *catalog)
{
	const struct repository_spec *spec = &catalog->repo.spec;

	if (entry_exists(run->conf.data_dir, STAGING_FILE))
		return run_fail_hint(run,
		    "To make it an ordinary cluster, see A STAGING COPY in "
		    "failover-backup(7).",
		    "this cluster is a staging copy, which writes to no "
		    "repository");
	if (!catalog->exists || RULE_OFF("backup-own-stanza"))
		return 0;
	if (catalog->system_identifier !=
	    strtoull(json_text(run->cluster, "system_identifier"), NULL, 10))
		return run_fail_hint(run, OTHER_STANZA,
		    "stanza \"%s\" in %s contains backups of another database "
		    "(system identifier %" PRIu64 ")",
		    spec->stanza, spec->place, catalog->system_identifier);
	return owner_check_setup(catalog);
}

/*
 * Checks the free space for a first backup, assuming compression to a tenth at
 * best.
 */
static int
check_space(struct backup_run *run, const struct catalog *catalog,
    json_t *nodes)
{
	const json_int_t bytes = backup_facts_read(json_object_get(nodes,
						       run->conf.node))
				     .database_bytes.value;
	struct optional_number room;
	const char *node;
	json_t *facts;

	json_object_foreach(nodes, node, facts) {
		room = backup_facts_read(facts).free_bytes;
		if (catalog->count == 0 && room.present && room.value >= 0 &&
		    room.value < bytes / 10 + 16 * MB)
			return run_fail_hint(run,
			    "Free some disk space, or choose another location.",
			    "%s has only %lld MB free for a database of %lld "
			    "MB",
			    catalog->repo.spec.place, room.value / MB,
			    bytes / MB);
	}
	return 0;
}

json_t *
verb_look(struct backup_run *run)
{
	static struct catalog catalog;
	const char *shared = json_text(json_object_get(run->cluster,
					   "settings"),
	    "archive_command");
	json_auto_t *nodes = json_object();
	json_auto_t *info = NULL;
	json_t *found;
	char own[ERRMSG_MAX], library[ERRMSG_MAX];

	if (pgbackrest_open(run, 0, &catalog.repo) != 0 ||
	    check_nodes(&catalog.repo, nodes) != 0 ||
	    catalog_read(&catalog) != 0 || check_owner(run, &catalog) != 0 ||
	    check_space(run, &catalog, nodes) != 0 ||
	    (info = pgbackrest_info(&catalog.repo)) == NULL)
		return NULL;
	postgres_user_command(&run->pg, "archive_command", own, sizeof(own));
	if (shared[0] != '\0')
		snprintf(own, sizeof(own), "%s", shared);
	postgres_user_value(&run->pg, "archive_library", "", library,
	    sizeof(library));
	found = backup_preview_json(&(struct backup_preview){ .nodes = nodes,
	    .encrypted = strcspn(json_text(catalog.repo.given, "secret"),
			     "\n") > 0,
	    .backups = (json_int_t)catalog.count,
	    .archive_command = own,
	    .archive_library = library });
	json_object_update_new(found,
	    retention_predict(&catalog.repo.spec, json_array_get(info, 0),
		clock_wall_us() / SECOND_US));
	return found;
}

json_t *
verb_create(struct backup_run *run)
{
	static struct catalog catalog;

	/* The operator may have taken a long time to answer. */
	return pgbackrest_open(run, 0, &catalog.repo) == 0 &&
		catalog_read(&catalog) == 0 &&
		check_owner(run, &catalog) == 0 &&
		pgbackrest_create(&catalog.repo) == 0 ?
	    json_object() :
	    NULL;
}

/* ---- before the peers create a cluster ---- */

/* A missing directory may be a file system that has not been mounted. */
json_t *
verb_unused(struct backup_run *run)
{
	json_auto_t *data = json_object();
	json_auto_t *info = NULL;
	const char *cluster = run->conf.cluster;
	char version[VERSION_SIZE];
	struct pgbackrest repo;
	const char *path = repo.place.path;
	int result = pgbackrest_version(run, version) != 0 ||
		pgbackrest_open(run, 0, &repo) != 0 ?
	    -1 :
	    pgbackrest_check_options(&repo);

	if (result == 0 && repo.place.kind != LOCATION_STORE)
		result = access(path, F_OK) == 0 ?
		    check_directory(run, path, data) :
		    run_fail_hint(run, "Mount or create the directory.",
			"could not access \"%s\": %s", path, strerror(errno));
	if (result != 0 || (info = pgbackrest_info(&repo)) == NULL)
		return NULL;
	if (json_find(info, "name", cluster) == NULL &&
	    (repo.place.kind == LOCATION_STORE ||
		!entry_exists(PATH_JOIN(path, "archive"), cluster)))
		return json_object();
	run_fail_hint(run,
	    "To restore that cluster, run failoverctl init --from-repository "
	    "REPOSITORY on one data node; the other peers then join. For a new "
	    "cluster, choose another location.",
	    "%s already holds backups or WAL of cluster \"%s\"",
	    repo.spec.place, cluster);
	return NULL;
}
