/*
 * control_status.c - the read-only commands "status", "explain" and "curves"
 * (the data for graphs).
 */
#include <stdio.h>

#include "../control_internal.h"
#include "core/sites.h"
#include "status/curves_keep.h"
#include "status/explain.h"
#include "status/status.h"

void
control_status(struct request *r)
{
	struct assessment s;
	json_t *data;

	if (!assess_cluster(r->parts, &s)) {
		request_not_member(r);
		return;
	}
	data = status_render(&s);
	assessment_free(&s);
	if (!s.stale && request_flag_arg(r, "verbose"))
		json_object_set_new(data, "next",
		    explain_next(r->coordinator, false));
	request_result(r, health_exit_status(s.health),
	    s.stale ? PATH_FORMAT("no coordinator is reachable; showing the "
				  "local view of %s.",
			  r->local->conf.node) :
		      health_name(s.health),
	    NULL, data);
}

static void
explain_site(struct request *r)
{
	const struct state *state = &r->local->state;
	char site[NAME_MAX_LEN + 1], names[SITE_TEXT_MAX], errmsg[ERRMSG_MAX];
	char text[SITE_SENTENCE_MAX];
	const char *hint = "Run failoverctl status to list the sites.";

	if (site_parse(request_text_arg(r, "site"), site, errmsg) != 0 ||
	    site_member_count(state, site) == 0)
		request_refuse(r, hint, "no member is in site \"%.64s\"",
		    request_text_arg(r, "site"));
	else if (!sites_in_effect(state))
		request_refuse(r, hint,
		    "sites take effect when every member has one; still "
		    "without a site: %s",
		    sites_missing(state, names));
	else
		request_result(r, EXIT_DONE, text, NULL,
		    explain_site_json(r->coordinator, site, text));
}

void
control_explain(struct request *r)
{
	const struct state *state = &r->local->state;
	const char *node = request_text_arg(r, "node");
	const struct member *member = state_member_named(state, node);
	char text[ERRMSG_MAX] = "";
	json_t *data, *next;

	if (request_text_arg(r, "site")[0] != '\0') {
		explain_site(r);
		return;
	}
	if (node[0] != '\0' && request_named_member(r) == NULL)
		return;
	data = explain_json(r->coordinator, member != NULL ? member->id : 0);
	if (data == NULL)
		request_not_member(r);
	else {
		/* State the conclusion before the reasons. */
		if (member == NULL && state_phase(state) >= REIGN_OPEN) {
			next = explain_next(r->coordinator, true);
			snprintf(text, sizeof(text), "If %s died now: %s.",
			    state_name(state_reign(state)->primary_id, state),
			    json_string_value(json_object_get(next, "text")));
			json_decref(next);
		}
		request_result(r, EXIT_DONE, text, NULL, data);
	}
}

void
control_curves(struct request *r)
{
	request_data(r,
	    curve_keeper_json(r->parts->curves,
		json_number_of(r->args, "minutes")));
}
