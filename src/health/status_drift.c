/*
 * status_drift.c - warnings about nodes whose configuration differs from the
 * primary's.  Standbys that differ in the same way share one warning.
 */
#include <string.h>

#include "configuration/drift.h"
#include "core/texts.h"
#include "health/status_warn.h"

/*
 * Returns the differences that a member reported, or NULL if it has not
 * compared itself with the current primary.
 */
static const struct report_differences *
found_by(const struct assessment *s, uint32_t index)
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
node_to_share(const struct assessment *s)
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
warn_of_group(struct assessment *s, uint32_t first, bool named[MEMBERS_MAX])
{
	const struct report_differences *found = found_by(s, first);
	const char *name = s->state->members[first].name;
	char names[TEXT_MAX_LEN + 1] = "", text[ERRMSG_MAX];
	uint32_t group[MEMBERS_MAX], count = 0, i;

	for (i = first; i < s->state->member_count; i++)
		if (found_by(s, i) != NULL &&
		    report_differences_equal(found, found_by(s, i))) {
			group[count++] = i;
			named[i] = true;
		}
	for (i = 0; i < count; i++)
		text_append(names, sizeof(names), "%s%s",
		    i == 0	      ? "" :
			i + 1 < count ? ", " :
					" and ",
		    s->state->members[group[i]].name);
	if (drift_describe(found, s->reign->name, names, count, text))
		status_add(s,
		    (struct warning){ .id = CHECK_DIFFERENCES,
			.command = FAILOVERCTL("config share %s",
			    node_to_share(s)),
			.topic = name },
		    "%s", text);
	if (drift_describe_missing(found, names, text))
		status_warn_about(s, CHECK_EXTENSIONS, name, "%s", text);
}

/*
 * pgBackRest talks only to its own version: on the host of a repository, and
 * on the primary during a backup from a standby.
 */
static void
warn_of_pgbackrest(struct assessment *s, const char *version, unsigned number)
{
	const struct member *host = repository_host(s->state, number);
	const uint32_t id = host != NULL ? host->id : s->reign->primary_id;
	const struct hearing *peer = view_of(s->view, id);
	const char *wanted = peer != NULL ?
	    peer->report.more.libraries.pgbackrest :
	    "";

	if (version[0] != '\0' && wanted[0] != '\0' &&
	    strcmp(version, wanted) != 0)
		status_warn(s, FINDING_pgbackrest_version,
		    "the version of pgBackRest is %s on %s, but %s on %s, so "
		    "%s. "
		    "Install the same version on all hosts",
		    version, s->subject->name, wanted, state_name(id, s->state),
		    host != NULL ?
			"the former cannot archive WAL as the primary" :
			"backups that involve both fail");
}

static void
warn_of_libraries(struct assessment *s, const struct member *member)
{
	const struct hearing *hearing = view_of(s->view, member->id);
	struct check_finding finding = { 0 };

	if (hearing == NULL || !member->has_data)
		return;
	s->subject = member;
	check_judge_collations(&hearing->report, &finding);
	status_add_check(s, CHECK_COLLATION, NULL, &finding);
	for (unsigned i = 0; repository_is_set(s->state, i); i++)
		warn_of_pgbackrest(s, hearing->report.more.libraries.pgbackrest,
		    i);
	s->subject = NULL;
}

void
status_warn_of_differences(struct assessment *s)
{
	bool named[MEMBERS_MAX] = { false };
	uint32_t i;

	for (i = 0; i < s->state->member_count; i++) {
		if (!named[i] && found_by(s, i) != NULL)
			warn_of_group(s, i, named);
		warn_of_libraries(s, &s->state->members[i]);
	}
}
