/*
 * config_tune.c - config tune: prints settings that fit the nodes, as a file
 * for config apply, and applies that file if the user agrees.
 */
#include <stdlib.h>
#include <unistd.h>

#include "config_change.h"
#include "configuration/tuning.h"
#include "lib/json_text.h"
#include "net/control.h"

/* A node that is left out may be the smallest, and then may not start again. */
static int
measure_node(struct config_change *change, const char *node, json_t *nodes)
{
	const bool runs = json_object_get(change->facts, node) != NULL;
	char *text = runs ? config_read_text(change, node, "config-read",
				(struct config_fetch){ .tuning = true }) :
			    NULL;
	json_t *facts = text != NULL ? json_loads(text, 0, NULL) : NULL;
	const char *why = facts == NULL ? "is down or not reachable" :
					  "cannot read /proc/meminfo";

	free(text);
	if (json_number_of(facts, "memory_mb") > 0)
		return json_object_set_new(nodes, node, facts);
	json_decref(facts);
	if (!cli_has(change->cli, "--force"))
		return config_refuse(change,
		    "Add --force if that node is no smaller than the others, "
		    "and has no values of its own.",
		    "could not measure %s, which %s", node, why);
	fprintf(stderr, "WARNING: %s %s, and was not measured.\n", node, why);
	return 0;
}

static int
measure_nodes(struct config_change *change, json_t *nodes)
{
	for (const struct config_member *member = change->members;
	     member->name != NULL; member++)
		if (member->has_data &&
		    measure_node(change, member->name, nodes) != 0)
			return -1;
	return json_object_size(nodes) > 0 ?
	    0 :
	    config_refuse(change, "Run failoverctl status to see why.",
		"no data node could be measured");
}

static void
print_proposal(const json_t *one)
{
	const char *kept = json_text(one, "kept");

	printf("# %s\n", json_text(one, "reason"));
	if (kept[0] != '\0')
		printf("# Not changed, because %s:\n#", kept);
	printf("%s = '%s'\n\n", json_text(one, "name"),
	    json_text(one, "value"));
}

static int
only_propose(struct config_change *change, bool has_values)
{
	if (change->cli->json)
		config_report(change, NULL);
	else if (has_values)
		printf(
		    "# Nothing was changed. To apply this, run: failoverctl%s "
		    "config tune --yes%s\n",
		    change->cli->paste,
		    cli_has(change->cli, "--force") ? " --force" : "");
	else
		puts("# There is nothing to change.");
	config_close(change);
	return EXIT_DONE;
}

int
config_tune(struct cli *cli)
{
	const bool applies = !cli_has(cli, "--dry-run") &&
	    (cli->yes || (cli_is_asking(cli) && isatty(STDOUT_FILENO)));
	json_auto_t *nodes = json_object();
	json_auto_t *file = NULL;
	json_t *values, *one;
	struct config_change change;
	size_t i;

	if (config_open(&change, cli, false) != 0 ||
	    measure_nodes(&change, nodes) != 0)
		return config_finish(&change, -1);
	change.proposals = tuning_propose(nodes);
	change.confirm = true;
	change.answer.exit = EXIT_DONE;
	file = json_object();
	values = json_child(file, "loose");
	json_array_foreach(change.proposals, i, one) {
		if (!cli->json)
			print_proposal(one);
		if (json_object_get(one, "kept") == NULL)
			json_object_set(values, json_text(one, "name"),
			    json_object_get(one, "value"));
	}
	return applies ?
	    config_finish(&change, config_apply_file(&change, file)) :
	    only_propose(&change, json_object_size(values) > 0);
}
