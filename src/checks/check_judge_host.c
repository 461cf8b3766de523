/*
 * check_judge_host.c - judges what else may start PostgreSQL on a node, and
 * the node's disks, certificate, ports and secret files.
 */
#include "check_judge.h"

#include "core/shorten.h"
#include "lib/clock.h"

#define CERTIFICATE_WARN_S (60 * DAY_S)
#define CERTIFICATE_FAIL_S (7 * DAY_S)
#define STUCK_FIX	   "Check the disks of this host with dmesg, df and iostat."

static void
judge_starters(const struct check_facts *f,
    struct check_finding findings[CHECK_COUNT])
{
	struct check_finding *finding = &findings[CHECK_START_CONF];
	char fix[CHECK_FIX_MAX + 1];
	/* Until its data are there nothing of it is taken over. */
	bool ours = f->has_data && f->files_known && f->server_expected;

	if (ours && f->start_conf[0] != '\0') {
		pass(finding,
		    "start.conf is set to \"disabled\", so the operating "
		    "system does not start PostgreSQL");
		shorten_format(fix, sizeof(fix),
		    "On this node: echo disabled > %s", f->start_conf);
		if (strcmp(f->start_word, "disabled") != 0)
			say(finding, CHECK_FAIL, fix,
			    "start.conf says \"%s\": the operating system may "
			    "start this PostgreSQL as a second primary",
			    f->start_word);
	}
	finding = &findings[CHECK_SERVICE];
	if (ours) {
		pass(finding,
		    "no service other than failoverd starts PostgreSQL");
		snprintf(fix, sizeof(fix),
		    "On this node, as root: systemctl disable %s", f->service);
		if (f->service[0] != '\0')
			say(finding, CHECK_FAIL, fix,
			    "%s starts this PostgreSQL when the host boots, "
			    "which could create a second primary",
			    f->service);
	}
	finding = &findings[CHECK_GUARD];
	if (f->has_data && f->server_answered) {
		pass(finding, "PostgreSQL is running under its guard");
		snprintf(fix, sizeof(fix), "failoverctl restart %s", f->node);
		if (!f->guarded)
			say(finding, CHECK_FAIL, fix,
			    "PostgreSQL is running without a guard, so it "
			    "cannot be fenced");
	}
}

/* What makes room there, by what is on it. */
static const char *
room_for(unsigned kind)
{
	if (kind == SPACE_STATE)
		return "Free some disk space: an agent that cannot write the "
		       "cluster state cannot vote.";
	if (kind == SPACE_WAL)
		return "Free some space, or find out what is retaining WAL: "
		       "SELECT slot_name, active, wal_status FROM "
		       "pg_replication_slots; SELECT * FROM pg_stat_archiver;";
	return "Free some disk space: a full disk stops PostgreSQL.";
}

void
check_judge_space(unsigned kind, const struct space *space, const char *path,
    struct check_finding *finding)
{
	char text[TEXT_MAX_LEN + 1];

	if (space->level == SPACE_ENOUGH)
		return;
	space_sentence(kind, space, text, sizeof(text));
	say(finding, space->level >= SPACE_OUT ? CHECK_FAIL : CHECK_WARN,
	    space->level == SPACE_STUCK ? STUCK_FIX : room_for(kind),
	    path != NULL ? "%s (\"%s\")" : "%s%s", text,
	    path != NULL ? path : "");
}

static void
judge_space(const struct check_facts *f, unsigned kind,
    struct check_finding *finding)
{
	const struct disks_place *place = &f->disk[kind];
	struct space space = place->space;

	if (space.total_bytes == 0) {
		say(finding, CHECK_WARN,
		    "Check that the file system is mounted.",
		    "could not determine the free space of \"%.180s\"",
		    place->path);
		return;
	}
	if (space.level != SPACE_STUCK)
		space.level = (uint8_t)space_judge(&space, space.level,
		    kind == SPACE_WAL ? f->wal_needed : 0, f->disk_warn_ms);
	check_judge_space(kind, &space, place->path, finding);
}

static void
judge_disk(const struct check_facts *f, struct check_finding *finding)
{
	unsigned i;

	if (!f->files_known) {
		say(finding, CHECK_FAIL, STUCK_FIX,
		    "a disk did not respond within %d ms", CHECK_DEADLINE_MS);
		return;
	}
	pass(finding, "there is enough free disk space");
	for (i = 0; i < SPACE_COUNT; i++) {
		const enum check_level before = finding->level;

		if (f->disk[i].path[0] != '\0')
			judge_space(f, i, finding);
		if (finding->level > before)
			shorten_copy(finding->topic, sizeof(finding->topic),
			    space_name(i));
	}
}

/* Who makes the next one. */
static void
describe_renewal(const struct check_facts *f, bool is_ca, bool is_over,
    char fix[CHECK_FIX_MAX + 1])
{
	const char *over = is_over ?
	    " Existing members stay connected, but new nodes are refused." :
	    "";

	if (f->ca_elsewhere && is_ca)
		snprintf(fix, CHECK_FIX_MAX + 1,
		    "The cluster uses your own CA, so failoverd cannot replace "
		    "the CA certificate.%s",
		    over);
	else if (f->ca_elsewhere)
		snprintf(fix, CHECK_FIX_MAX + 1,
		    "The command \"failoverctl rotate certificate %s\" prints "
		    "a signing request for your CA. Have the request signed, "
		    "then repeat the command with --certificate FILE to "
		    "install the certificate.%s",
		    f->node, over);
	else if (is_ca)
		snprintf(fix, CHECK_FIX_MAX + 1, "failoverctl rotate ca%s%s",
		    is_over ? ";" : "", over);
	else if (is_over)
		snprintf(fix, CHECK_FIX_MAX + 1,
		    "The certificate is renewed automatically once this node "
		    "reaches the coordinator and the clocks are correct.%s",
		    over);
	else
		snprintf(fix, CHECK_FIX_MAX + 1,
		    "failoverctl rotate certificate %s", f->node);
}

static void
judge_certificate(const struct check_facts *f, struct check_finding *finding)
{
	bool is_ca = f->ca_ends_s < f->certificate_ends_s;
	int64_t ends = is_ca ? f->ca_ends_s : f->certificate_ends_s;
	const char *whose = !is_ca ? "the certificate of this node" :
	    f->ca_elsewhere	   ? "the certificate of your CA" :
			      "the certificate of the cluster's built-in CA";
	char fix[CHECK_FIX_MAX + 1], date[32];
	int64_t left = ends - f->now_s;

	if (!f->files_known)
		return;
	if (!f->certificate_known) {
		shorten_format(fix, sizeof(fix),
		    "Restore \"%s/tls\", or remove this node and clone it "
		    "again.",
		    f->disk[SPACE_STATE].path);
		say(finding, CHECK_FAIL, fix,
		    "could not read the certificate: %.180s",
		    f->certificate_error);
		return;
	}
	pass(finding, "%s is valid for %lld days", whose,
	    (long long)(left / DAY_S));
	describe_renewal(f, is_ca, left <= 0, fix);
	clock_utc_text(date, sizeof(date), "%Y-%m-%d", ends);
	if (f->certificate_begins_s > f->now_s)
		say(finding, CHECK_FAIL,
		    "Correct this host's clock: run \"timedatectl set-ntp "
		    "true\" on the host, or use chrony.",
		    "the certificate of this node is not valid yet");
	else if (left <= 0)
		say(finding, CHECK_FAIL, fix, "%s has expired", whose);
	else if (left < CERTIFICATE_WARN_S)
		say(finding,
		    left < CERTIFICATE_FAIL_S ? CHECK_FAIL : CHECK_WARN, fix,
		    "%s expires in %lld days, on %s", whose,
		    (long long)(left / DAY_S), date);
}

static void
judge_ports(const struct check_facts *f, struct check_finding *finding)
{
	char fix[CHECK_FIX_MAX + 1];
	unsigned i, answering = 0;

	for (i = 0; i < f->port_count; i++)
		answering += f->ports[i].answer == PORT_ANSWERS;
	if (f->port_count > 0)
		pass(finding, "%u of %u ports answer", answering,
		    f->port_count);
	for (i = 0; i < f->port_count; i++) {
		const struct check_port *port = &f->ports[i];

		if (port->answer == PORT_ANSWERS)
			continue;
		snprintf(fix, sizeof(fix),
		    port->answer == PORT_REFUSED ?
			"Start the %s of %s, or correct its address: nothing "
			"listens on %s." :
			"Check that the %s of %s is running and that firewalls "
			"and routes let this node reach %s.",
		    port->what, port->node, port->address);
		say(finding, CHECK_FAIL, fix,
		    "%u of %u ports answer from this node; %s of %s at %.120s "
		    "%s",
		    answering, f->port_count, port->what, port->node,
		    port->address, port_answer_name(port->answer));
	}
}

void
check_judge_host(const struct check_facts *f,
    struct check_finding findings[CHECK_COUNT])
{
	char fix[CHECK_FIX_MAX + 1];

	judge_starters(f, findings);
	judge_disk(f, &findings[CHECK_DISK]);
	judge_certificate(f, &findings[CHECK_CERTIFICATE]);
	judge_ports(f, &findings[CHECK_PORTS]);
	if (f->secret_error[0] != '\0') {
		shorten_format(fix, sizeof(fix),
		    "As root on %s, run: %s; then replace the secret, as in "
		    "failover-security(7).",
		    f->node, f->secret_fix);
		say(&findings[CHECK_SECRET_FILES], CHECK_FAIL, fix,
		    "the secret's file %s", f->secret_error);
	}
}
