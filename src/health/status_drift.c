/*
 * status_drift.c - warnings about nodes whose configuration differs from the
 * primary's.  Standbys that differ in the same way share one warning.
 */
#include <stdio.h>
#include <string.h>

#include "configuration/drift.h"
#include "consensus/coordinator.h"
#include "core/shorten.h"
#include "health/status_warn.h"

/*
 * Returns the differences that a member reported, or NULL if it has not
 * compared itself with the current primary.
 */
static const struct report_differences *
found_by(const struct status *s, uint32_t index)
{
	const struct hearing *hearing = view_of(s->view,
	    s->state->members[index].id);

	return hearing != NULL &&
		hearing->report.more.differences.epoch == s->reign->epoch ?
	    &hearing->report.more.differences :
	    NULL;
}

/*
 * Returns the node to suggest for `failoverctl config share`.  Normally that is
 * the primary.  Right after a failover it is the former primary, whose
 * configuration the clients rely on, unless the new primary's files have been
 * edited since.
 */
static const char *
node_to_share(const struct status *s)
{
	const struct reign *before = s->state->reign_count > 1 ? s->reign - 1 :
								 NULL;
	const struct report_differences *found;
	uint32_t i;

	for (i = 0; before != NULL && i < s->state->member_count; i++) {
		found = found_by(s, i);
		if (s->state->members[i].id == before->primary_id &&
		    found != NULL && found->predates_primary &&
		    (found->rules != RULES_SAME || found->setting_count > 0))
			return s->state->members[i].name;
	}
	return s->reign->name;
}

static void
warn_of_group(struct status *s, uint32_t first, bool named[MEMBERS_MAX])
{
	const struct report_differences *found = found_by(s, first);
	const char *name = s->state->members[first].name;
	char names[TEXT_MAX_LEN + 1] = "", text[ERRMSG_MAX], command[80];
	uint32_t group[MEMBERS_MAX], count = 0, i;

	for (i = first; i < s->state->member_count; i++)
		if (found_by(s, i) != NULL &&
		    report_differences_equal(found, found_by(s, i))) {
			group[count++] = i;
			named[i] = true;
		}
	for (i = 0; i < count; i++)
		shorten_format(names + strlen(names),
		    sizeof(names) - strlen(names), "%s%s",
		    i == 0	      ? "" :
			i + 1 < count ? ", " :
					" and ",
		    s->state->members[group[i]].name);
	snprintf(command, sizeof(command), "failoverctl config share %s",
	    node_to_share(s));
	if (drift_describe(found, s->reign->name, names, count, text))
		status_add(s,
		    (struct warning){ .id = CHECK_DIFFERENCES,
			.command = command,
			.topic = name },
		    "%s", text);
	if (drift_describe_missing(found, names, text))
		status_warn_about(s, CHECK_EXTENSIONS, name, "%s", text);
}

void
status_warn_of_differences(struct status *s)
{
	bool named[MEMBERS_MAX] = { false };
	uint32_t i;

	for (i = 0; i < s->state->member_count; i++)
		if (!named[i] && found_by(s, i) != NULL)
			warn_of_group(s, i, named);
}

json_t *
status_differences(const struct coordinator *coordinator)
{
	struct status s = { .state = &coordinator->local->state,
		.reign = state_reign(&coordinator->local->state),
		.view = &coordinator->view,
		.warnings = json_array() };

	if (s.reign != NULL)
		status_warn_of_differences(&s);
	return s.warnings;
}
