/*
 * server_certificate.c - watches the certificate that this node's PostgreSQL
 * presents.
 *
 * This file changes nothing on disk.  It asks for a reload, which updates the
 * certificate together with owned.conf.
 */
#include "execute/server_certificate.h"

#include <string.h>
#include <time.h>

#include "core/command.h"
#include "core/texts.h"
#include "execute/execute.h"
#include "host/postgres_value.h"
#include "lib/background.h"
#include "lib/file.h"
#include "lib/log.h"
#include "net/server_ca.h"
#include "postgres/postgres_conninfo.h"
#include "postgres/postgres_tls.h"

#define LOOK_MS	    30000
#define PROPOSAL_MS 2000

static void
ca_proposed(void *arg, enum proposal_result result, const char *why)
{
	((struct server_certificate *)arg)->proposing = false;
	if (result == PROPOSAL_REFUSED)
		log_warning("conf", "could not create the server CA: %s", why);
}

/* An entry that is yet to be applied could hold a CA, which must stay. */
static void
make_ca(struct local *local, struct server_certificate *watch)
{
	struct command command = { .type = CMD_SECTION,
		.time_us = local_wall_us(local),
		.why = "a CA for server certificates was created" };
	char errmsg[ERRMSG_MAX];

	if (watch->proposing || !raftio_may_decide(local->raftio) ||
	    monotime_before(local->now, watch->next_proposal) ||
	    local->state.applied != raft_last_index(raftio_raft(local->raftio)))
		return;
	watch->proposing = true;
	watch->next_proposal = monotime_add_ms(local->now, PROPOSAL_MS);
	if (server_ca_create(local->state.cluster, &command.u.row, errmsg) == 0)
		raftio_propose(local->raftio, &command, ca_proposed, watch);
	else
		ca_proposed(watch, PROPOSAL_REFUSED, errmsg);
}

void
server_certificate_order(const struct server *server,
    struct certificate_order *order)
{
	const struct state *state = &server->local->state;
	struct section_row row;

	memset(order, 0, sizeof(*order));
	if (state->settings.server_certificates &&
	    section_find(&state->sections, SECTION_SECRETS, SERVER_CA_ROW,
		&row))
		memcpy(order->ca, row.value, sizeof(order->ca));
	order->overrides_off = state->settings.server_certificates == SWITCH_ON;
	memcpy(order->node, server->local->conf.node, sizeof(order->node));
	memcpy(order->names, state->settings.server_names,
	    sizeof(order->names));
	memcpy(order->virtual_ip, server->certificate.virtual_ip,
	    sizeof(order->virtual_ip));
}

struct certificate_look {
	struct server *server;
	struct postgres pg;
	struct certificate_order order;
	struct certificate_facts facts;
};

/* Only the configuration can say that there is no TLS; a handshake may just fail. */
static struct report_tls
find_offer(const struct certificate_look *look, bool is_on)
{
	const struct certificate_facts *facts = &look->facts;

	if (!is_on)
		return (struct report_tls){ .is_unknown = facts->is_due };
	if (facts->presented == NULL ||
	    facts->is_served != postgres_tls_is_issued(&look->pg))
		return (struct report_tls){ .is_unknown = true };
	return (struct report_tls){ .mode = facts->is_served &&
			strlen(look->pg.state_dir) <= TLS_STATE_DIR_MAX &&
			server_ca_is_valid_now(look->order.ca) &&
			postgres_tls_names_host(facts->presented,
			    look->pg.host) ?
		    SSLMODE_VERIFY_FULL :
		    SSLMODE_REQUIRE,
		.hour = (uint32_t)(time(NULL) / 3600) };
}

static int
look_run(void *job, char *errmsg)
{
	struct certificate_look *look = job;
	struct certificate_facts *facts = &look->facts;
	char ssl[16];
	bool is_on;

	postgres_tls_save_ca(&look->pg);
	postgres_user_value(&look->pg, "ssl", "off", ssl, sizeof(ssl));
	is_on = postgres_boolean(ssl) == 1 || postgres_tls_is_issued(&look->pg);
	facts->is_users = postgres_tls_source(&look->pg) == TLS_SOURCE_USER;
	facts->is_due = issued_certificate_is_due(&look->pg, &look->order);
	if (facts->is_due && look->order.ca[0] != '\0')
		(void)file_read_text(PATH_JOIN(look->pg.run_dir,
					 ISSUED_ERROR_FILE),
		    facts->error, sizeof(facts->error), errmsg);
	if (is_on)
		facts->presented = postgres_tls_presented(&look->pg);
	facts->is_served = server_ca_has_signed(look->order.ca,
	    facts->presented);
	facts->offer = find_offer(look, is_on);
	return 0;
}

static void
look_done(void *job, const char *error)
{
	struct certificate_look *look = job;
	struct server *server = look->server;
	struct server_certificate *watch = &server->certificate;

	(void)error;
	X509_free(watch->facts.presented);
	watch->facts = look->facts;
	if (!watch->facts.is_due ||
	    monotime_before(server->local->now, watch->next_reload))
		return;
	watch->next_reload = monotime_add_ms(server->local->now,
	    watch->facts.error[0] != '\0' ? 10 * LOOK_MS : LOOK_MS);
	execute_reload(server->execute);
}

void
server_certificate_beat(struct server *server)
{
	struct server_certificate *watch = &server->certificate;
	struct local *local = server->local;
	struct certificate_order order;
	struct certificate_look look;
	uint64_t hash;

	server_certificate_order(server, &order);
	if (local->state.settings.server_certificates && order.ca[0] == '\0')
		make_ca(local, watch);
	if (watch->look.busy || !guarded_is_running(server) ||
	    !server->was_answering || local_is_behind(local))
		return;
	hash = fnv_add(FNV_BEGIN, &order, sizeof(order));
	if (hash != watch->facts.order_hash)
		watch->next_reload = local->now;
	else if (watch->loaded_us == probe_loaded_us(server->probe) &&
	    !background_is_due(&watch->look, local->now,
		watch->facts.offer.is_unknown ? PROPOSAL_MS : LOOK_MS))
		return;
	look = (struct certificate_look){ .server = server,
		.pg = server->pg,
		.order = order,
		.facts.order_hash = hash };
	look.pg.tls = local->state.settings.tls;
	watch->loaded_us = probe_loaded_us(server->probe);
	(void)background_try(local->loop, &watch->look, WORKERS_INSPECT,
	    look_run, look_done, &look, sizeof(look));
}

const struct certificate_facts *
server_certificate_facts(const struct server *server)
{
	const struct certificate_facts *facts = &server->certificate.facts;
	struct certificate_order order;

	server_certificate_order(server, &order);
	if (!guarded_is_running(server) ||
	    facts->order_hash != fnv_add(FNV_BEGIN, &order, sizeof(order)) ||
	    (facts->is_due && facts->error[0] == '\0'))
		return NULL;
	return facts;
}

void
server_certificate_fill_report(const struct server *server,
    struct report *report)
{
	const struct settings *settings = &server->local->state.settings;
	const struct certificate_facts *facts;

	if (!server->local->conf.has_postgresql)
		report->more.tls.mode = SSLMODE_VERIFY_FULL;
	else if ((settings->server_certificates &&
		     settings->tls.ca[0] == '\0') ||
	    (facts = server_certificate_facts(server)) == NULL)
		report->more.tls.is_unknown = true;
	else
		report->more.tls = facts->offer;
}

bool
server_certificate_is_served(const struct server *server)
{
	return server->certificate.facts.is_served;
}
