/*
 * cmd_detach.c - failoverctl detach: stops managing this node with failoverd,
 * or takes the node out of a cluster that has been lost.
 */
#include <string.h>

#include "../backup_cli.h"
#include "../cli_command.h"
#include "core/repository.h"
#include "core/typed.h"

static void
print_option(const char *option, const char *value)
{
	char quoted[4 * CONF_PATH_MAX];

	if (value[0] != '\0')
		printf(" \\\n    %s %s", option,
		    typed_quote(value, quoted, sizeof(quoted)));
}

/*
 * Prints an object store option as --option NAME=VALUE.  If values is an array,
 * the option is printed once for each element.
 */
static void
print_store_option(const char *name, const json_t *values)
{
	const size_t count = json_is_array(values) ? json_array_size(values) :
						     1;
	char text[2 * CONF_PATH_MAX];

	for (size_t i = 0; i < count; i++) {
		snprintf(text, sizeof(text), "%s=%s", name,
		    json_string_value(json_is_array(values) ?
			    json_array_get(values, i) :
			    values));
		print_option("--option", text);
	}
}

static void
print_init_command(const json_t *data, const json_t *repository)
{
	const char *place = json_text(repository, "place"), *name;
	char text[2 * CONF_PATH_MAX], errmsg[ERRMSG_MAX];
	struct repository_location parts;
	json_t *value;
	bool here;

	(void)repository_parse_location(place, &parts, errmsg);
	here = strcmp(parts.host, json_text(data, "node")) == 0;
	printf(
	    "\n"
	    "To restore from %s%s, run on a new host:\n"
	    "  failoverctl init --cluster %s --node NAME --advertise HOST",
	    place,
	    parts.kind == LOCATION_HOST && !here ? ", if it has survived" : "",
	    json_text(data, "cluster"));
	if (parts.kind == LOCATION_HOST && here) {
		snprintf(text, sizeof(text), "%s:%s", json_text(data, "login"),
		    parts.path);
		place = text;
	}
	print_option("--from-repository", place);
	if (strcmp(json_text(repository, "stanza"),
		json_text(data, "cluster")) != 0)
		print_option("--stanza", json_text(repository, "stanza"));
	if (parts.kind == LOCATION_STORE)
		json_object_foreach(json_object_get(repository, "options"),
		    name, value)
			print_store_option(name, value);
	print_option("--key-file", basename(json_text(repository, "key_file")));
	print_option("--credentials",
	    basename(json_text(repository, "credentials_file")));
	putchar('\n');
}

static void
print_repositories(const json_t *data, bool lost)
{
	const json_t *one;
	size_t i;

	json_array_foreach(json_object_get(data, "repositories"), i, one) {
		if (lost)
			print_init_command(data, one);
		if (json_text(one, "key_file")[0] != '\0')
			printf(
			    "Restoring from %s requires a copy of its key:\n"
			    "  %s\n",
			    json_text(one, "place"),
			    json_text(one, "key_file"));
		if (json_text(one, "credentials_file")[0] != '\0')
			printf(
			    "Restoring from %s requires a copy of its "
			    "credentials:\n"
			    "  %s\n",
			    json_text(one, "place"),
			    json_text(one, "credentials_file"));
	}
	if (lost)
		puts(
		    "\n"
		    "For the full procedure, see ALL DATA NODES ARE LOST in "
		    "failover-backup(7).");
}

static int
confirm(struct cli *cli, json_t *args, struct answer *answer)
{
	if (!cli_has(cli, "--cluster-lost"))
		return cli_confirm(cli,
		    "failoverd will stop managing this node permanently, and "
		    "will stop PostgreSQL unless the node is only observed. "
		    "Any setting that PostgreSQL needs to start without "
		    "failoverd will be added to postgresql.auto.conf and "
		    "printed. Continue?",
		    answer);
	if (cli_is_asking(cli) &&
	    cli_preview(cli, "detach", json_copy(args), answer) != 0)
		return -1;
	return cli_confirm(cli,
	    "This node will leave its cluster permanently. If other members "
	    "come back, this node will no longer vote with them. Backups and "
	    "data are kept. Continue?",
	    answer);
}

static int
cmd_detach(struct cli *cli)
{
	const bool dry_run = cli_has(cli, "--dry-run");
	const bool lost = cli_has(cli, "--cluster-lost");
	json_auto_t *args = json_pack("{s:b}", "dry_run", dry_run);
	json_auto_t *data = NULL;
	struct answer answer = { 0 };
	int status;

	if (lost)
		json_object_set_new(args, "cluster_lost", json_true());
	if (dry_run || confirm(cli, args, &answer) == 0)
		cli_call(cli, "detach", json_incref(args),
		    dry_run ? NULL : "status", &answer);
	data = json_incref(answer_data(&answer));
	status = cli_finish(cli, &answer);
	if (data != NULL && !cli->json)
		print_repositories(data, lost);
	return status;
}

static const struct option_rule detach_options[] = {
	{ "--cluster-lost",
	    .help = "leave a cluster whose data nodes are all lost" },
	{ "--dry-run", .help = "only show what would be done" }, { 0 }
};

const struct cli_command command_detach = {
	.name = "detach",
	.run = cmd_detach,
	.usage = "[--cluster-lost] [--dry-run]",
	.help = "stop using failoverd on this node, and keep its data",
	.example = "detach --dry-run",
	.about =
	    "Use this on a node that was removed, on the last node of a "
	    "cluster, or, with --cluster-lost, on a surviving node that is to "
	    "join a restored cluster. It stops PostgreSQL, removes failoverd's "
	    "line from PostgreSQL's configuration, restores start.conf, and "
	    "stops the agent permanently. Data and backups are kept. Asks for "
	    "confirmation; without a terminal, --yes is required.",
	.options = detach_options,
};
