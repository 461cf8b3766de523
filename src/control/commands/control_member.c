/*
 * control_member.c - requests that another member's agent makes on its own
 * behalf: to renew its certificate, to update its addresses, and to learn what
 * it needs to clone this node.
 */
#include "../control_internal.h"
#include "membership/clone_facts.h"
#include "net/control.h"

void
control_sign(struct request *r)
{
	const struct member *member = state_member_named(&r->local->state,
	    r->remote_node);
	char cert[PEM_MAX], errmsg[ERRMSG_MAX];

	if (member == NULL) {
		request_result(r, EXIT_REFUSED,
		    "certificates are issued only to members of the cluster",
		    NULL, NULL);
		return;
	}
	switch (certificate_renew(&r->membership->certificate, member,
	    request_text_arg(r, "csr"), cert, errmsg)) {
	case SIGNED:
		request_result(r, EXIT_DONE, "", NULL,
		    json_pack("{s:s}", "cert", cert));
		break;
	case SIGN_LATER:
		request_result(r, EXIT_DONE, "", NULL, NULL);
		break;
	case SIGN_REFUSED:
		request_result(r, EXIT_REFUSED, errmsg, NULL, NULL);
		break;
	}
}

static void
address_committed(void *arg, bool effect, const char *why)
{
	struct request *r = arg;

	if (!request_release(r))
		request_result(r, effect ? EXIT_DONE : EXIT_REFUSED,
		    effect ? "" : why, NULL, NULL);
}

void
control_address(struct request *r)
{
	const char *address = request_text_arg(r, "address");
	const char *pg_address = request_text_arg(r, "pg_address");
	char errmsg[ERRMSG_MAX];
	const struct member *member = address_judge(&r->local->state,
	    r->remote_node, address, pg_address, errmsg);

	if (member == NULL) {
		request_result(r, EXIT_REFUSED, errmsg, NULL, NULL);
		return;
	}
	r->pending++;
	address_propose(r->local, member, address, pg_address,
	    address_committed, r);
}

void
control_origin(struct request *r)
{
	const char *number = request_text_arg(r, "number");

	if (state_member_named(&r->local->state, r->remote_node) == NULL ||
	    !origin_is_number(number)) {
		request_result(r, EXIT_REFUSED,
		    "the reported IP address is invalid, or the sender is not "
		    "a member of the cluster",
		    NULL, NULL);
		return;
	}
	origins_reported(&r->membership->origins, r->remote_node, number);
	request_result(r, EXIT_DONE, "", NULL, NULL);
}

static void
send_facts(void *arg, const json_t *facts)
{
	struct request *r = arg;

	if (request_release(r))
		return;
	if (facts == NULL)
		request_result(r, EXIT_CANNOT_TELL,
		    "PostgreSQL is not responding on this node", NULL, NULL);
	else
		request_result(r, EXIT_DONE, "", NULL,
		    json_pack("{s:O}", "facts", facts));
}

void
control_clone_facts(struct request *r)
{
	r->pending++;
	clone_facts_here(r->server, send_facts, r);
}
