/*
 * check_judge_member.c - judges a member by comparing it with the others.
 */
#include "check_judge.h"

#include "host/service.h"

#define CLOCK_WARN_US INT64_C(1000000)
#define CLOCK_FAIL_US INT64_C(60000000)

static void
judge_clock(const struct check_member *m, struct check_finding *finding)
{
	int64_t off = m->offset_us < 0 ? -m->offset_us : m->offset_us;

	/* What the way there and back may explain is not held against it. */
	off = off > m->error_us ? off - m->error_us : 0;
	pass(finding, "this node's clock is in sync");
	if (off > CLOCK_WARN_US)
		say(finding, off > CLOCK_FAIL_US ? CHECK_FAIL : CHECK_WARN,
		    "Synchronize the clocks: run \"timedatectl set-ntp true\" "
		    "on both hosts, or use chrony.",
		    "this node's clock is %lld.%lld s %s the clock of %s",
		    (long long)(off / 1000000), (long long)(off / 100000 % 10),
		    m->offset_us < 0 ? "behind" : "ahead of", m->our_name);
}

static void
judge_version(const struct check_member *m, struct check_finding *finding)
{
	uint32_t mine = m->server_version, primary = m->primary_version;

	if (mine != 0)
		pass(finding, "PostgreSQL %u.%u, failoverd %s", mine / 10000,
		    mine % 10000, m->agent_version);
	else
		pass(finding, "failoverd %s", m->agent_version);
	if (mine != 0 && primary != 0 && mine / 10000 != primary / 10000)
		say(finding, CHECK_FAIL,
		    "Install the primary's major version on this host and "
		    "clone the node again.",
		    "this node runs PostgreSQL %u and cannot replicate from "
		    "the primary, which runs version %u",
		    mine / 10000, primary / 10000);
	else if (mine != 0 && primary != 0 && mine != primary)
		say(finding, CHECK_WARN,
		    "Bring every host to the same minor version: update the "
		    "standbys first, run \"failoverctl switchover\", and then "
		    "update the former primary.",
		    "this node runs PostgreSQL %u.%u, but the primary runs "
		    "%u.%u",
		    mine / 10000, mine % 10000, primary / 10000,
		    primary % 10000);
	if (strcmp(m->agent_version, m->our_version) != 0)
		say(finding, CHECK_WARN,
		    "Install the same version of failoverd on every host, then "
		    "run \"failoverctl agent-restart --rolling\".",
		    "this node runs failoverd %s, but %s has %s",
		    m->agent_version, m->our_name, m->our_version);
}

static void
judge_limits(const struct check_member *m, struct check_finding *finding)
{
	static const char *const names[] = {
#define X(name) #name,
		CHECK_SETTING_LIST(X)
#undef X
	};
	char fix[CHECK_FIX_MAX + 1];
	unsigned i;

	if (!m->limits_known || !m->primary_known || m->is_primary)
		return;
	pass(finding,
	    "max_connections and related limits are at least as high as on the "
	    "primary");
	for (i = 0; i < CHECK_LIMIT_COUNT; i++) {
		const char *name = names[CHECK_LIMIT_FIRST + i];

		if (m->limits[i] >= m->primary_limits[i])
			continue;
		snprintf(fix, sizeof(fix),
		    "Run \"ALTER SYSTEM SET %s = %u\" on this node, then run "
		    "\"failoverctl restart %s\".",
		    name, m->primary_limits[i], m->name);
		say(finding, CHECK_FAIL, fix,
		    "%s is %u here and %u on the primary: this standby will "
		    "pause replay or fail to start",
		    name, m->limits[i], m->primary_limits[i]);
	}
}

/* Clients and standbys would not get there either, once it is primary. */
static void
judge_reached(const struct check_member *m, struct check_finding *finding)
{
	char fix[CHECK_FIX_MAX + 1];

	if (!m->answers)
		return;
	pass(finding, "the other nodes can reach PostgreSQL on this node");
	snprintf(fix, sizeof(fix),
	    "Check that listen_addresses on this node covers %s, and that no "
	    "firewall blocks the other nodes.",
	    m->pg_address);
	if (m->unreached_from[0] != '\0')
		say(finding, CHECK_FAIL, fix,
		    "PostgreSQL is running, but cannot be reached from %.80s: "
		    "%.100s %s",
		    m->unreached_from, m->pg_address, m->port_answer);
}

static void
judge_archives(const struct check_member *m, struct check_finding *finding)
{
	char fix[CHECK_FIX_MAX + 1];

	if (!m->limits_known || !m->primary_known || m->is_primary ||
	    !m->primary_archives)
		return;
	pass(finding, "archive_mode is on, as on the primary");
	snprintf(fix, sizeof(fix),
	    "Run \"ALTER SYSTEM SET archive_mode = on\" on this node, then run "
	    "\"failoverctl restart %s\".",
	    m->name);
	if (!m->archives)
		say(finding, CHECK_WARN, fix,
		    "archive_mode is off here but enabled on the primary: "
		    "after a failover to this node, no WAL would be archived");
}

void
check_judge_member(const struct check_member *m,
    struct check_finding findings[CHECK_COUNT])
{
	struct check_finding *agent = &findings[CHECK_AGENT];
	char fix[CHECK_FIX_MAX + 1];
	unsigned id;

	for (id = 0; id < CHECK_COUNT; id++)
		if (finding_rows[id].judge == JUDGE_MEMBER)
			memset(&findings[id], 0, sizeof(findings[id]));
	if (!m->heard) {
		char start[SERVICE_COMMAND_MAX];

		snprintf(fix, sizeof(fix),
		    "Start its agent by running \"%s\" on the host of %s, or "
		    "check the network. If the node is permanently lost, run "
		    "\"failoverctl remove %s\".",
		    service_command(SERVICE_START, "failoverd", start), m->name,
		    m->name);
		say(agent, CHECK_FAIL, fix,
		    "this node could not be checked because its agent did not "
		    "answer");
		return;
	}
	pass(agent, "this node's agent answers");
	if (!m->is_self)
		judge_clock(m, &findings[CHECK_CLOCK]);
	judge_version(m, &findings[CHECK_VERSION]);
	if (!m->has_data)
		return;
	judge_limits(m, &findings[CHECK_LIMITS]);
	judge_reached(m, &findings[CHECK_REACHED]);
	judge_archives(m, &findings[CHECK_ARCHIVES]);
}
