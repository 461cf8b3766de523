/*
 * job.c - from the words of a request to the configuration of this host.
 *
 * Decides the target's own defaults.  Must never change anything.
 */
#include "job.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <openssl/sha.h>

#include "core/texts.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "membership/node_defaults.h"
#include "takeover/manager_account.h"

#define PORT_POSTGRES	"5432"

/* conf_set() takes lists as "a, b". */
static int
value_text(const json_t *value, char *text, size_t size)
{
	const json_t *entry;
	size_t i, len = 0;

	text[0] = '\0';
	if (json_is_string(value)) {
		if (json_string_length(value) >= size)
			return -1;
		strcpy(text, json_string_value(value));
		return 0;
	}
	if (!json_is_array(value))
		return -1;
	json_array_foreach(value, i, entry) {
		if (!json_is_string(entry) ||
		    len + json_string_length(entry) + 3 > size)
			return -1;
		len += (size_t)snprintf(text + len, size - len, "%s%s",
		    i == 0 ? "" : ", ", json_string_value(entry));
	}
	return 0;
}

static void
set_keys(struct job *job, const json_t *keys, struct findings *findings)
{
	char text[2 * CONF_LIST_MAX], errmsg[ERRMSG_MAX];
	const json_t *value;
	const char *key;

	json_object_foreach((json_t *)(uintptr_t)keys, key, value) {
		if (value_text(value, text, sizeof(text)) != 0)
			finding_fail(findings, NULL, "configuration key \"%s\" "
			    "must be a string or a list of strings", key);
		else if (conf_set(&job->conf, key, text, errmsg) != 0)
			finding_fail(findings, "See failoverd.conf(5) for the "
			    "valid keys.", "%s", errmsg);
	}
}

/*
 * A file that stands here already is the operator's: it is used as it is, so
 * what was asked for must agree with it.
 */
static void
compare_keys(const struct job *job, const json_t *keys,
    struct findings *findings)
{
	char text[2 * CONF_LIST_MAX], errmsg[ERRMSG_MAX];
	const json_t *value;
	const char *key;
	struct conf copy;

	json_object_foreach((json_t *)(uintptr_t)keys, key, value) {
		copy = job->conf;
		if (strcmp(key, "peers") == 0)
			continue;
		if (value_text(value, text, sizeof(text)) != 0 ||
		    conf_set(&copy, key, text, errmsg) != 0)
			finding_fail(findings, "See failoverd.conf(5) for the "
			    "valid keys.", "invalid setting \"%s\" = \"%s\"",
			    key, text);
		else if (memcmp(&copy, &job->conf, sizeof(copy)) != 0)
			finding_fail(findings, "Move the file away, edit the "
			    "file, or request the value that the file already "
			    "contains.",
			    "\"%s\" already exists, and its key \"%s\" differs "
			    "from the requested value \"%s\"",
			    job->conf.file, key, text);
	}
}

static void
fill_defaults(struct job *job, const json_t *keys, struct findings *findings)
{
	struct conf *conf = &job->conf;
	const bool has_http = json_object_get(keys, "http") != NULL;
	char errmsg[ERRMSG_MAX];

	/* Data that a copy replaces have no say in its port. */
	if (!job->adopt)
		strcpy(conf->stored_pg_port, PORT_POSTGRES);
	if (node_defaults_fill(conf, PATH_FORMAT(strchr(job->host, ':') != NULL ?
	    "[%s]" : "%s", job->host), (unsigned)job->pg_major, errmsg) != 0)
		finding_fail(findings, "Set the key with --conf KEY=VALUE; "
		    "failoverd.conf(5) lists the keys.", "%s", errmsg);
	if (job->adopt)
		manager_keep_health_checks(conf, !has_http);
	job->inherits_http = !has_http &&
	    node_defaults_inherit_http(conf, json_text_or(job->facts, "http", NULL));
}

static void
load_marker(struct job *job, struct findings *findings)
{
	struct problem problem;

	if (marker_load(&job->marker, job->conf.state_dir, &problem) != 0)
		finding_fail(findings, problem.hint, "%s", problem.text);
}

static void
load_conf(struct job *job, const json_t *keys, struct findings *findings)
{
	const char *file = conf_default_path(NULL);
	char errmsg[ERRMSG_MAX];
	struct conf found;

	node_defaults_begin(&job->conf);
	set_keys(job, keys, findings);
	if (job->pg_major != 0)
		job->conf.has_postgresql = true;
	snprintf(job->conf.file, sizeof(job->conf.file), "%s", file);
	load_marker(job, findings);
	if (job->by_agent || access(file, F_OK) != 0 ||
	    marker_has(&job->marker, file)) {
		fill_defaults(job, keys, findings);
		return;
	}
	if (conf_read(&found, file, errmsg) != 0) {
		finding_fail(findings, "Correct the file or move it away.",
		    "%s",
		    errmsg);
		return;
	}
	if (found.has_join_secret) {
		finding_fail(findings, "Start the agent on this host, or move "
		    "the file away.", "\"%s\" names a join secret, with which "
		    "the agent joins by itself", file);
		return;
	}
	if (strcmp(found.cluster, job->conf.cluster) != 0 ||
	    strcmp(found.node, job->conf.node) != 0) {
		finding_fail(findings, "Check that this is the right host. If "
		    "the cluster named in the file is lost, run \"failoverctl "
		    "detach --cluster-lost\" on this host, or move the file "
		    "away.",
		    "\"%s\" already "
		    "exists and belongs to node \"%s\" of cluster \"%s\"", file,
		    found.node, found.cluster);
		return;
	}
	/* The keys of a witness are those of PostgreSQL that are not there. */
	if (found.has_postgresql != job->conf.has_postgresql)
		finding_fail(findings, "Move the file away.", found.
		    has_postgresql ? "\"%s\" already exists and has a "
		    "\"postgresql\" group, which a witness must not have" :
		    "\"%s\" already exists and configures a witness: it has no "
		    "\"postgresql\" group", file);
	job->conf = found;
	job->keeps_conf = true;
	compare_keys(job, keys, findings);
	marker_free(&job->marker);
	load_marker(job, findings);
}

static void
hash_text(const char *text, char hex[MARKER_HASH_MAX])
{
	unsigned char hash[SHA256_DIGEST_LENGTH];

	hex[0] = '\0';
	if (text[0] == '\0')
		return;
	SHA256((const unsigned char *)text, strlen(text), hash);
	text_hex(hex, hash, sizeof(hash));
}

void
job_load(struct job *job, const json_t *request, struct findings *findings)
{
	const json_t *keys = json_object_get(request, "conf");
	const json_t *facts = json_object_get(request, "facts");

	memset(job, 0, sizeof(*job));
	job->marker.lock_fd = -1;
	snprintf(job->owner.job, sizeof(job->owner.job), "%s",
	    json_text(request, "job"));
	snprintf(job->owner.cluster, sizeof(job->owner.cluster), "%s",
	    json_text(keys, "cluster"));
	snprintf(job->owner.node, sizeof(job->owner.node), "%s",
	    json_text(keys, "node"));
	snprintf(job->host, sizeof(job->host), "%s",
	    json_text(request, "host"));
	job->ca = json_text(request, "ca");
	hash_text(job->ca, job->owner.ca);
	job->pg_major = (int)json_number_of(facts, "pg_major");
	job->system_identifier = strtoull(json_text_or(facts,
					      "system_identifier", "0"),
	    NULL, 10);
	job->facts = facts;
	job->copy = clone_copy_read(clone_job_read(request).copy);
	job->now_us = json_number_of(request, "now_us");
	job->external_ca = json_flag(facts, "external_ca");
	job->keeps_conf = job->by_agent = json_flag(request, "by_agent");
	job->with_data = json_flag(facts, "with_data");
	job->replace = json_flag(facts, "replace");
	job->adopt = json_flag(facts, "adopt");
	job->observe = json_flag(facts, "observe");
	if (job->owner.job[0] == '\0' || !json_is_object(keys)) {
		finding_fail(findings, NULL, "the provisioning request is "
		    "missing the field \"job\" or \"conf\"");
		return;
	}
	load_conf(job, keys, findings);
	job->resumed = marker_is_of(&job->marker, &job->owner);
}

bool
job_is_of_member(const struct job *job, int agent)
{
	const char *node = job->marker.owner.node;
	const json_t *member;
	size_t i;

	if (job->marker.content == NULL || strcmp(node, job->owner.node) == 0)
		return false;
	json_array_foreach(json_object_get(job->facts, "members"), i, member)
		if (json_is_string(member) &&
		    strcmp(json_string_value(member), node) == 0)
			return true;
	return agent != 0;
}

void
job_tls_path(const struct job *job, const char *name,
    char path[CONF_PATH_MAX])
{
	snprintf(path, CONF_PATH_MAX, "%.400s/tls/%.64s", job->conf.state_dir,
	    name);
}

int
job_tablespace(const struct job *job, const json_t *tablespace,
    char path[CONF_PATH_MAX])
{
	const char *location = json_text(tablespace, "location");
	const char *mapped = json_text_or(job->copy.tablespaces,
	    location, location);

	if (mapped[0] != '/' || strlen(mapped) >= CONF_PATH_MAX)
		return -1;
	strcpy(path, mapped);
	return 0;
}

int
job_find_bin_dir(const struct job *job, char dir[CONF_PATH_MAX])
{
	return node_find_programs(&job->conf, (unsigned)job->pg_major, dir);
}
