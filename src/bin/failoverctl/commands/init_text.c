/*
 * init_text.c - tells the user what to do after "failoverctl init".
 */
#include "init.h"

#include <ctype.h>
#include <libconfig.h>
#include <stdlib.h>
#include <string.h>

#include "../argument.h"
#include "../point.h"
#include "core/shorten.h"
#include "core/typed.h"

/* "n1" -> "n2": the name a reader expects next. */
static void
next_name(const char *node, char out[NAME_MAX_LEN + 8])
{
	size_t len = strlen(node), digits = len;

	while (digits > 0 && isdigit((unsigned char)node[digits - 1]))
		digits--;
	if (digits < len && len - digits < 6)
		snprintf(out, NAME_MAX_LEN + 8, "%.*s%ld", (int)digits, node,
		    strtol(node + digits, NULL, 10) + 1);
	else
		snprintf(out, NAME_MAX_LEN + 8, "NAME");
}

/*
 * The line with which a new host takes this cluster's key.  One of several
 * clusters of a host has its file beside the usual one, and so it has there.
 */
static void
print_key(const struct init *init, const char *key, int len)
{
	static const char command[] = "command=\"";
	const char *usual = FAILOVERD_CONF_PATH;
	const char *at = strstr(key, command);
	size_t dir = (size_t)(strrchr(usual, '/') - usual) + 1;
	int before = at != NULL ? (int)(at - key) + (int)strlen(command) : 0;

	if (at == NULL || strcmp(init->path, usual) == 0 ||
	    strncmp(init->path, usual, dir) != 0 ||
	    strpbrk(init->path + dir, "/ \"'\\$`") != NULL)
		printf("%.*s", len, key);
	else
		printf("%.*sFAILOVERD_CONFIG=%s %.*s", before, key, init->path,
		    len - before, key + before);
}

void
init_print_next_steps(const struct init *init)
{
	const struct cli *cli = init->cli;
	const char *key =
	    json_string_value(json_object_get(answer_data(&init->answer),
		"authorized_keys"));
	char name[NAME_MAX_LEN + 8];
	size_t len;

	if (conf_is_single(&init->conf))
		return;
	if (init->conf.has_join_secret) {
		puts(
		    "\nThe other peers join by themselves. To wait for them, "
		    "run \"failoverctl wait\".");
		return;
	}
	if (key == NULL)
		return;
	len = strcspn(key, "\r\n");
	next_name(init->conf.node, name);
	printf(
	    "\nOn each new host, as postgres:\n"
	    "  install -d -m 700 ~/.ssh\n"
	    "  echo '");
	print_key(init, key, (int)len);
	printf(
	    "' >> ~/.ssh/authorized_keys\n\n"
	    "Then, on this host:\n"
	    "  failoverctl%s%s clone-standby HOST --name %s%s%s\n",
	    cli_has(cli, "-c") ? " -c " : "",
	    cli_has(cli, "-c") ? cli_value(cli, "-c") : "", name,
	    cli_has(cli, "--observe") ? " --observe " : "",
	    cli_has(cli, "--observe") ? init->conf.data_dir : "");
}

void
init_print_notes(const json_t *result)
{
	const json_t *note;
	size_t i;

	json_array_foreach(json_object_get(result, "notes"), i, note)
		cli_say(stdout, json_string_value(note));
}

void
init_print_restored(const json_t *restored)
{
	const int64_t commit_us = json_number_of(restored, "last_commit_us");
	char time[POINT_TEXT_MAX];

	if (restored == NULL)
		return;
	printf("the database is restored up to %s, %s\n",
	    point_text(commit_us != 0 ? commit_us :
					json_number_of(restored, "taken_us"),
		time),
	    commit_us != 0 ? "the time of its last commit" :
			     "the end of the backup");
	init_print_notes(restored);
}

void
init_print_steps_to_backups(const struct init *init, const json_t *restored)
{
	struct cli *cli = init->cli;
	char host[ADDRESS_MAX_LEN + 1], port[16], errmsg[ERRMSG_MAX];
	char quoted[4 * CONF_PATH_MAX];
	const char *name;
	json_t *one;
	size_t i;

	if (restored == NULL)
		return;
	if (cli_has(cli, "-c"))
		shorten_format(cli->paste, sizeof(cli->paste), " -c %s",
		    typed_quote(cli_value(cli, "-c"), quoted, sizeof(quoted)));
	json_object_foreach(json_object_get(restored, "witnesses"), name, one)
		if (init->conf.has_join_secret)
			printf(
			    "\nIf the host of witness %s has survived, run "
			    "\"failoverctl detach --cluster-lost\"\nthere, and "
			    "set it up like a new machine.\n",
			    name);
		else if (json_is_string(one) &&
		    argument_host_port(json_string_value(one), PORT_AGENT, host,
			sizeof(host), port, sizeof(port), errmsg) == 0)
			printf(
			    "\n"
			    "If the host of witness %s has survived, log in to "
			    "that host as postgres and\n"
			    "run the \"install\" and \"echo\" commands shown "
			    "above. Also run\n"
			    "\"failoverctl detach --cluster-lost\" there, if "
			    "you have not done so yet.\n"
			    "Then, on this host:\n"
			    "  failoverctl%s add-witness %s --name %s\n",
			    name, cli->paste,
			    typed_quote(host, quoted, sizeof(quoted)), name);
	if (conf_resumes_backups(&init->conf))
		printf(
		    "\nBackups to %s resume when all peers have joined, which "
		    "restarts PostgreSQL\nonce. \"failoverctl status\" warns "
		    "until then.\n",
		    init->conf.backup_repository);
	if (conf_resumes_backups(&init->conf) &&
	    json_array_size(json_object_get(restored, "repositories")) < 2)
		return;
	puts(
	    "\n"
	    "This cluster is not being backed up yet. Once the old cluster is "
	    "permanently\n"
	    "shut down, you can resume backups to the same repository. On this "
	    "host, run:");
	json_array_foreach(json_object_get(restored, "repositories"), i, one)
		printf("  failoverctl%s backup setup %s%s\n", cli->paste,
		    i > 0 ? "--also " : "",
		    typed_quote(json_text(one, "place"), quoted,
			sizeof(quoted)));
}
