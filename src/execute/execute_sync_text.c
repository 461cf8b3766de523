/*
 * execute_sync_text.c - formats a list of synchronous standbys for PostgreSQL.
 */
#include <stdio.h>

#include "core/texts.h"
#include "execute_start.h"

struct ssn
sync_of_order(const struct execute *ex)
{
	struct ssn ssn;

	ssn_from_list(&ssn, &ex->order.sync);
	return ssn;
}

/* Appends "n2.2","n3.3" to text.  Removed members get a dummy name. */
static void
add_names(const struct execute *ex, const struct ssn *ssn, char *text,
    size_t size)
{
	const struct member *member;
	char name[80];
	uint8_t i;

	for (i = 0; i < ssn->list.count; i++) {
		member = state_member(&ex->local->state,
		    ssn->list.names[i].member_id);
		postgres_application_name(member != NULL ? member->name :
							   SSN_DUMMY_NAME,
		    ssn->list.names[i].incarnation, name, sizeof(name));
		text_append(text, size, "%s\"%s\"", i > 0 ? "," : "", name);
	}
}

void
sync_text(const struct execute *ex, const struct ssn *ssn, char *text,
    size_t size)
{
	text[0] = '\0';
	if (ssn->kind == SSN_EMPTY || ssn->kind == SSN_OTHER)
		return;
	if (ssn->kind == SSN_DUMMY) {
		snprintf(text, size, "ANY 1 (\"%s\")", SSN_DUMMY_NAME);
		return;
	}
	if (ssn->kind == SSN_ANY)
		snprintf(text, size, "ANY %u (", ssn->list.k);
	else
		snprintf(text, size, "FIRST %u (\"%s\",", ssn->list.k,
		    SSN_DUMMY_NAME);
	add_names(ex, ssn, text, size);
	text_append(text, size, ")");
}

void
sync_names(const struct execute *ex, const struct ssn *ssn, char *text,
    size_t size)
{
	snprintf(text, size, "{");
	add_names(ex, ssn, text, size);
	text_append(text, size, "}");
}
