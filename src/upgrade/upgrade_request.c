/*
 * upgrade_request.c - encodes a request for failover-upgrade, and starts the
 * program with it.
 *
 * The request includes the paths that the agent is running with, because
 * failoverd.conf may have been edited since the agent read it.
 */
#include "upgrade/upgrade_request.h"

#include <string.h>
#include <unistd.h>

#include "configuration/configuration.h"
#include "core/shorten.h"
#include "core/state.h"
#include "lib/allocate.h"
#include "lib/fail.h"
#include "lib/json_fields.h"
#include "lib/json_text.h"

#define TEXT(member)   JSON_FIELD(BYTES, struct upgrade_request, member)
#define NUMBER(member) JSON_FIELD(DIGITS, struct upgrade_request, member)
#define CONF(member)   JSON_FIELD(BYTES, struct conf, member)

static const struct json_field request_fields[] = { NUMBER(job_id),
	NUMBER(major), TEXT(bin_dir), NUMBER(is_primary), NUMBER(reindex_later),
	NUMBER(has_backups), TEXT(directory), NUMBER(checkpoint),
	NUMBER(system_identifier), NUMBER(catalog_version),
	NUMBER(previous_identifier), TEXT(source), NUMBER(tls.mode),
	TEXT(tls.rootcert), TEXT(commands), { 0 } };

/* An agent that was started before an update of the package leaves these out. */
static const struct json_field optional_fields[] = { NUMBER(previous_major),
	NUMBER(previous_catalog_version), NUMBER(restored_timeline),
	NUMBER(is_way_back), NUMBER(tls.is_given), NUMBER(tls.offered), { 0 } };

static const struct json_field conf_fields[] = { CONF(file), CONF(node),
	CONF(pg_advertise), CONF(data_dir), CONF(config_file), CONF(bin_dir),
	CONF(pg_user), CONF(passfile), CONF(log_file), CONF(listen_addresses),
	CONF(socket_dir), CONF(state_dir), CONF(run_dir), { 0 } };

const char *
upgrade_work_name(enum upgrade_work work)
{
	static const char *const names[] = {
#define X(name, text) text,
		UPGRADE_WORK_LIST(X)
#undef X
	};

	return names[work];
}

void
upgrade_request_from_state(const struct state *state, uint32_t self_id,
    struct upgrade_request *request)
{
	const struct settings *settings = &state->settings;
	const struct member *kept = state_kept_member(state);

	request->is_primary = state_reign(state)->primary_id == self_id;
	request->is_way_back = kept != NULL && kept->id == self_id &&
	    request->major != state->pg_major;
	request->has_backups = repository_is_set(state, 0);
	request->configuration = state->configuration;
	request->system_identifier = state->system_identifier;
	request->catalog_version = state->upgrade.catalog_version;
	request->previous_identifier =
	    state->upgrade.previous.system_identifier;
	request->previous_major = state->upgrade.previous.major;
	request->previous_catalog_version =
	    state->upgrade.previous.catalog_version;
	if (state->restore.step != RESTORE_NONE &&
	    state->restore.member_id == self_id)
		request->restored_timeline = state->restore.timeline;
	if (request->work >= UPGRADE_WORK_VERIFY &&
	    request->major == state->upgrade.plan.major)
		shorten_copy(request->bin_dir, sizeof(request->bin_dir),
		    state->upgrade.plan.bin_dir);
	request->tls = settings->tls;
	shorten_format(request->commands, sizeof(request->commands),
	    "%s\n%s\n%s", settings->archive_command, settings->restore_command,
	    settings->clone_command);
}

int
upgrade_request_read(const json_t *object, struct upgrade_request *request,
    struct conf *conf, char *errmsg)
{
	const char *work = json_text(object, "work");

	memset(request, 0, sizeof(*request));
	for (unsigned i = 1; i < UPGRADE_WORK_COUNT; i++)
		if (strcmp(work, upgrade_work_name(i)) == 0)
			request->work = i;
	if (request->work == UPGRADE_WORK_NONE)
		return fail(errmsg, "unrecognized request \"%s\"", work);
	(void)json_fields_read(optional_fields, object, request, errmsg);
	(void)configuration_id_parse(json_object_get(object, "configuration"),
	    &request->configuration);
	conf_init(conf);
	conf->has_postgresql = true;
	if (json_fields_read(request_fields, object, request, errmsg) != 0)
		return -1;
	return json_fields_read(conf_fields, json_object_get(object, "conf"),
	    conf, errmsg);
}

struct child *
upgrade_request_start(uv_loop_t *loop, const char *program,
    const struct upgrade_request *request, const struct conf *conf,
    struct child_spec spec, char *errmsg)
{
	const char *const argv[] = { program, NULL };
	json_t *object = json_fields_write(request_fields, request, 0,
	    json_object());
	SCOPED_FREE char *line = NULL;

	json_object_set_new(object, "work",
	    json_string(upgrade_work_name(request->work)));
	json_object_set_new(object, "conf",
	    json_fields_write(conf_fields, conf, 0, json_object()));
	json_fields_write(optional_fields, request, 0, object);
	json_object_set_new(object, "configuration",
	    configuration_id_json(&request->configuration));
	line = json_line(object);
	spec.argv = argv;
	spec.env = (const char *const *)environ;
	spec.stdin_text = line;
	if (line != NULL)
		return child_start(loop, &spec, errmsg);
	fail(errmsg, "out of memory");
	return NULL;
}
