/*
 * control_member.c - requests that another member's agent makes on its own
 * behalf: to renew its certificate, to update its addresses, and to learn what
 * it needs to clone this node.
 */
#include "../control_internal.h"
#include "clone/clone_facts.h"

void
control_sign(struct request *r)
{
	const struct member *member = state_member_named(&r->local->state,
	    r->remote_node);
	char cert[PEM_MAX], errmsg[ERRMSG_MAX];

	if (member == NULL) {
		request_refuse(r, NULL,
		    "certificates are issued only to members of the cluster");
		return;
	}
	switch (certificate_renew(&r->membership->certificate, member,
	    request_text_arg(r, "csr"), cert, errmsg)) {
	case SIGNED:
		request_data(r, json_pack("{s:s}", "cert", cert));
		break;
	case SIGN_LATER:
		request_data(r, NULL);
		break;
	case SIGN_REFUSED:
		request_refuse(r, NULL, "%s", errmsg);
		break;
	}
}

static void
address_committed(struct request *r)
{
	request_data(r, NULL);
}

void
control_address(struct request *r)
{
	const char *address = request_text_arg(r, "address");
	const char *pg_address = request_text_arg(r, "pg_address");
	struct command command;
	char errmsg[ERRMSG_MAX];
	const struct member *member = address_judge(r->local, r->remote_node,
	    address, pg_address, errmsg);

	if (member == NULL) {
		request_refuse(r, NULL, "%s", errmsg);
		return;
	}
	address_command(member, address, pg_address, &command);
	request_propose(r, &command, address_committed);
}

void
control_origin(struct request *r)
{
	const char *number = request_text_arg(r, "number");

	if (state_member_named(&r->local->state, r->remote_node) == NULL ||
	    !origin_is_number(number)) {
		request_refuse(r, NULL,
		    "the reported IP address is invalid, or the sender is not "
		    "a member of the cluster");
		return;
	}
	origins_reported(&r->membership->origins, r->remote_node, number);
	request_data(r, NULL);
}

static void
send_facts(void *arg, const json_t *facts)
{
	struct request *r = arg;

	if (request_release(r))
		return;
	if (facts == NULL)
		request_answer(r, EXIT_CANNOT_TELL, NULL,
		    "PostgreSQL is not responding on this node");
	else
		request_data(r, json_pack("{s:O}", "facts", facts));
}

void
control_clone_facts(struct request *r)
{
	r->pending++;
	clone_facts_here(r->server, send_facts, r);
}
