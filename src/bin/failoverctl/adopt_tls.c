/*
 * adopt_tls.c - preserves the TLS that adopted servers require for replication.
 *
 * The cluster gets the strongest TLS settings that are already in use and that
 * work on every data node.  An adoption must never weaken the cluster's
 * settings, and must warn the user before it leaves a node less protected than
 * before.
 */
#include "adopt_tls.h"

#include <string.h>

#include "configuration/configuration_messages.h"
#include "core/shorten.h"
#include "lib/json_text.h"
#include "net/control.h"
#include "postgres/postgres_tls.h"
#include "postgres/tls_in_use.h"

#define BUSY_AGAIN_MS 200

__attribute__((format(printf, 3, 4))) static void
add_note(const struct cli *cli, json_t *report, const char *format, ...)
{
	char text[2 * ERRMSG_MAX];

	SHORTEN_ARGUMENTS(text, sizeof(text), format);
	cli_say(cli_has(cli, "--dry-run") && !cli->json ? stdout : stderr,
	    text);
	json_array_append_new(json_object_get(report, "notes"),
	    control_text(text));
}

static bool
set_tls(struct cli *cli, const struct replication_tls *tls, bool dry_run,
    struct answer *answer)
{
	json_auto_t *set = json_pack("{s:s,s:s}", SETTING_SSLMODE,
	    sslmode_name(tls->mode), SETTING_SSLROOTCERT, tls->rootcert);
	json_t *args = MESSAGE_JSON_OF(config_set, .set = set,
	    .dry_run = dry_run);

	if (cli_call(cli, "config-set", args, dry_run ? NULL : "config show",
		answer) != EXIT_DONE)
		return false;
	answer_clear(answer);
	return true;
}

static bool
is_stronger(const struct replication_tls *a, const struct replication_tls *b)
{
	return replication_tls_strength(a) > replication_tls_strength(b);
}

/*
 * Raises the planned TLS settings towards tls, as far as all members can
 * support.  If the cluster refuses stronger settings, the reason is stored in
 * why.
 */
static void
raise_plan(struct cli *cli, struct tls_plan *plan, struct replication_tls tls,
    char why[ERRMSG_MAX])
{
	SCOPED_ANSWER struct answer answer = { 0 };

	while (is_stronger(&tls, &plan->tls)) {
		if (set_tls(cli, &tls, true, &answer)) {
			plan->tls = tls;
			plan->raises = true;
		} else {
			shorten_copy(why, ERRMSG_MAX, answer_text(&answer));
			replication_tls_weaken(&tls);
		}
	}
}

/*
 * Overrides tls with the values given with --set.  An invalid value is ignored
 * here and is rejected later, when all --set values are checked.
 */
static void
apply_set_options(struct replication_tls *tls, const json_t *typed)
{
	char errmsg[ERRMSG_MAX];

	if (json_object_get(typed, SETTING_SSLMODE) != NULL)
		(void)replication_tls_set(tls, SETTING_SSLMODE,
		    json_text(typed, SETTING_SSLMODE), errmsg);
	if (json_object_get(typed, SETTING_SSLROOTCERT) != NULL)
		(void)replication_tls_set(tls, SETTING_SSLROOTCERT,
		    json_text(typed, SETTING_SSLROOTCERT), errmsg);
}

/*
 * Prints whether one node's TLS settings will be preserved, and updates the
 * plan.  report is the node's answer to "tls-look"; the printed lines are added
 * to it as "notes".  typed holds the values of --set and may be NULL.
 */
static void
adopt_tls_plan(struct cli *cli, struct tls_plan *plan, const char *node,
    json_t *report, const json_t *typed)
{
	const json_t *use = json_object_get(report, "in_use"), *line;
	const json_t *possible = json_object_get(use, "possible");
	const struct replication_tls used = replication_tls_from_json(use);
	struct replication_tls wanted = possible != NULL ?
	    replication_tls_from_json(possible) :
	    used;
	char why[ERRMSG_MAX] = "that sslmode was chosen with --set";
	size_t i;

	json_object_set_new(report, "notes", json_array());
	if (!plan->raises)
		plan->tls = replication_tls_from_json(json_object_get(report,
		    "cluster"));
	if (json_object_get(use, "why") != NULL)
		shorten_format(why, sizeof(why), "on %s, %s", node,
		    json_text(use, "why"));
	apply_set_options(&wanted, typed);
	if (used.mode != SSLMODE_PREFER)
		raise_plan(cli, plan, wanted, why);
	apply_set_options(&plan->tls, typed);
	if (is_stronger(&used, &plan->tls)) {
		plan->loses = true;
		add_note(cli, report,
		    "warn: %s %s, which will not be kept; members will use "
		    "sslmode=%s, because %s. " TLS_HINT_PAGE,
		    node, json_text(use, "evidence"),
		    sslmode_name(plan->tls.mode), why);
	} else if (used.mode != SSLMODE_PREFER)
		add_note(cli, report,
		    "note: %s %s, which is preserved by "
		    "setting " SETTING_SSLMODE "=%s%s%s",
		    node, json_text(use, "evidence"),
		    sslmode_name(plan->tls.mode),
		    plan->tls.rootcert[0] != '\0' ? " " SETTING_SSLROOTCERT
						    "=" :
						    "",
		    plan->tls.rootcert);
	json_array_foreach(json_object_get(use, "not_kept"), i, line) {
		plan->loses = true;
		add_note(cli, report, "warn: on %s, %s", node,
		    json_string_value(line));
	}
}

bool
adopt_tls_plan_observed(struct cli *cli, struct tls_plan *plan,
    const char *node, bool all, json_t *previews, const json_t *typed,
    struct answer *answer)
{
	json_t *preview, *report;
	const char *name;

	json_object_foreach(previews, name, preview) {
		if (!all && strcmp(name, node) != 0)
			continue;
		if (cli_call(cli, "tls-look",
			json_pack("{s:s,s:b}", "node", name, "dry_run", 1),
			NULL, answer) == EXIT_DONE) {
			json_object_set(preview, "tls", answer_data(answer));
			adopt_tls_plan(cli, plan, name, answer_data(answer),
			    typed);
		} else
			add_note(cli, NULL,
			    "warn: could not find out which sslmode %s uses "
			    "for replication, so its TLS settings will not be "
			    "carried over: %s",
			    name, answer_text(answer));
	}
	answer_clear(answer);
	report = json_object_get(json_object_get(previews, node), "tls");
	if (json_text(report, "problem")[0] == '\0' || plan->raises ||
	    json_object_get(typed, SETTING_SSLMODE) != NULL ||
	    json_object_get(typed, SETTING_SSLROOTCERT) != NULL)
		return true;
	answer_set(answer, EXIT_REFUSED, TLS_HINT_PAGE,
	    SETTING_SSLMODE "=%s would not work on %s: %s",
	    sslmode_name(plan->tls.mode), node, json_text(report, "problem"));
	return false;
}

bool
adopt_tls_apply(struct cli *cli, const struct tls_plan *plan,
    struct answer *answer)
{
	return !plan->raises || set_tls(cli, &plan->tls, false, answer);
}

/*
 * Checks the new host with a dry run of clone-standby.  The coordinator checks
 * only one host at a time, so the request is repeated while it is busy.
 */
static void
check_host(struct cli *cli, json_t *args, struct answer *answer)
{
	json_auto_t *check = json_copy(args);

	json_object_set_new(check, "dry_run", json_true());
	json_object_set_new(check, "quiet",
	    json_boolean(!cli_has(cli, "--dry-run")));
	for (struct polling polling = { .every_ms = BUSY_AGAIN_MS };
	     cli_poll(cli, &polling);) {
		(void)cli_call(cli, "clone-standby", json_incref(check), NULL,
		    answer);
		if (!json_flag(answer_data(answer), "busy"))
			break;
	}
}

int
adopt_tls_clone(struct cli *cli, json_t *args, struct answer *answer)
{
	const char *node = json_text(args, "name");
	struct tls_plan plan = { 0 };
	json_t *report, *line;
	size_t i;

	check_host(cli, args, answer);
	if (answer->exit != EXIT_DONE)
		return answer->exit;
	report = json_object_get(answer_data(answer), "tls");
	if (json_is_object(report))
		adopt_tls_plan(cli, &plan, node, report, NULL);
	else
		add_note(cli, NULL,
		    "warn: could not find out which sslmode %s uses for "
		    "replication, so its TLS settings will not be carried over",
		    node);
	if (cli_has(cli, "--dry-run"))
		return answer->exit;
	json_array_foreach(json_object_get(answer_data(answer), "not_kept"), i,
	    line)
		add_note(cli, NULL, "warn: %s", json_string_value(line));
	answer_clear(answer);
	if (((plan.loses || i > 0) && cli_is_asking(cli) &&
		cli_confirm(cli,
		    plan.loses ? "Replication will be less protected than it "
				 "is now. Continue?" :
				 "These TLS settings will not be kept. "
				 "Continue?",
		    answer) != 0) ||
	    !adopt_tls_apply(cli, &plan, answer))
		return answer->exit;
	return cli_call(cli, "clone-standby", json_incref(args), "jobs",
	    answer);
}
