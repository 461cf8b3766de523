/*
 * cmd_restore_find.c - failoverctl restore --find: lists the commits that
 * dropped or truncated objects.
 */
#include <string.h>

#include "../backup_cli.h"
#include "../point.h"
#include "../text.h"
#include "../when.h"
#include "lib/clock.h"

#define NAME_SIZE 256

/* Prints a name as an SQL identifier, without control characters. */
static void
print_name(const char *name, json_int_t oid)
{
	const bool plain = name[strspn(name,
			       "abcdefghijklmnopqrstuvwxyz_"
			       "0123456789")] == '\0';
	char clean[NAME_SIZE];

	if (name[0] == '\0')
		printf("(OID %lld)", oid);
	snprintf(clean, sizeof(clean), "%s", name);
	text_clean(clean);
	fputs(plain ? "" : "\"", stdout);
	for (const char *c = clean; *c != '\0'; c++)
		printf("%s%c", *c == '"' ? "\"" : "", *c);
	fputs(plain ? "" : "\"", stdout);
}

static void
print_object(const json_t *object)
{
	const char *action = json_text(object, "action");
	const char *verb = "rewrote";

	if (strcmp(action, "unknown") == 0) {
		printf(
		    "  relations with unknown names that were dropped, "
		    "truncated or rewritten: %lld\n",
		    json_number_of(object, "files"));
		return;
	}
	if (strcmp(action, "drop") == 0)
		verb = "dropped";
	if (strcmp(action, "truncate") == 0)
		verb = "truncated";
	printf("  %s %s ", verb, json_text(object, "type"));
	if (json_text(object, "schema")[0] != '\0') {
		print_name(json_text(object, "schema"), 0);
		putchar('.');
	}
	print_name(json_text(object, "name"), json_number_of(object, "oid"));
	puts(json_flag(object, "unlogged") ?
		" (unlogged: backups do not contain its rows)" :
		"");
}

/*
 * The commit time is rounded down, so that restoring to the printed time
 * excludes the commit.
 */
static void
print_commit(const json_t *commit)
{
	const int64_t before_us = json_number_of(commit, "time_us") - 1;
	char time[POINT_TEXT_MAX];
	const json_t *object;
	size_t i;

	printf("%s  transaction %lld  database ",
	    point_text(before_us - before_us % 1000, time),
	    json_number_of(commit, "xid"));
	print_name(json_text(commit, "database"),
	    json_number_of(commit, "database_oid"));
	putchar('\n');
	json_array_foreach(json_object_get(commit, "objects"), i, object)
		print_object(object);
	if (json_number_of(commit, "more_objects") > 0)
		printf("  and %lld more\n",
		    json_number_of(commit, "more_objects"));
	printf("  To restore to just before this commit:  %s\n\n",
	    json_text(commit, "command"));
}

static void
print_found(const json_t *data, bool has_name)
{
	const struct drop_search found = drop_search_read(data);
	const json_t *commits = found.commits, *commit;
	const int64_t from_us = found.from_us, to_us = found.to_us;
	char from[WHEN_TEXT_MAX], to[WHEN_TEXT_MAX];
	size_t i;

	json_array_foreach(commits, i, commit)
		print_commit(commit);
	if (json_array_size(commits) == 0)
		printf(
		    "Found no commit that dropped or truncated anything%s.\n"
		    "DELETE, UPDATE and dropped columns are not listed.\n",
		    has_name ? " of that name" : "");
	if (found.more_commits > 0)
		printf(
		    "Older commits and table rewrites not shown: %lld. To see "
		    "them, specify a name or\n"
		    "use --until.\n",
		    found.more_commits);
	if (from_us <= to_us)
		printf("Searched the archive from %s to %s.\n",
		    when_text(from_us, from), when_text(to_us, to));
	else
		puts(
		    "No backup covers that period; run failoverctl backup "
		    "list.");
	if (found.gaps > 0)
		puts(
		    "The archive has gaps in that period; run failoverctl "
		    "backup list.");
	if (found.has_older)
		puts(
		    "Older WAL in the archive was not searched; use --since or "
		    "--until to search it.");
}

static int
read_limit(struct cli *cli, const char *option, enum when_side side,
    int64_t *at_us)
{
	const int64_t now_us = clock_wall_us();
	char errmsg[ERRMSG_MAX];

	*at_us = 0;
	if (!cli_has(cli, option))
		return 0;
	if (when_read(cli_value(cli, option), side, now_us, at_us, errmsg) != 0)
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "%s: %s", option,
		    errmsg);
	when_explain(option, *at_us, now_us);
	return 0;
}

int
restore_find(struct cli *cli)
{
	const char *name = cli_value(cli, "--find");
	struct answer answer = { 0 };
	char time[POINT_TEXT_MAX];
	int64_t since_us, until_us;
	json_t *found, *commit;
	size_t i;

	if (read_limit(cli, "--since", WHEN_SINCE, &since_us) != 0 ||
	    read_limit(cli, "--until", WHEN_PAST, &until_us) != 0)
		return EXIT_USAGE_ERROR;
	if (since_us > (until_us != 0 ? until_us : clock_wall_us()))
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL, "--since is %s",
		    until_us != 0 ? "later than --until" : "in the future");
	found = backup_work(cli,
	    &(struct backup_request){ .verb = VERB_FIND,
		.pattern = name,
		.since_us = since_us,
		.until_us = until_us },
	    &answer);
	if (found == NULL)
		return cli_finish(cli, &answer);
	json_array_foreach(drop_search_read(found).commits, i, commit) {
		json_object_set_new(commit, "time",
		    json_string(point_text(json_number_of(commit, "time_us"),
			time)));
		json_object_set_new(commit, "command",
		    json_sprintf("failoverctl%s restore --to xid:%lld",
			cli->paste, json_number_of(commit, "xid")));
	}
	if (!cli->json) {
		print_found(found, name[0] != '\0');
		json_decref(found);
		return EXIT_DONE;
	}
	answer_set(&answer, EXIT_DONE, NULL, "commits found: %zu", i);
	json_object_set_new(answer.object, "data", found);
	return cli_finish(cli, &answer);
}
