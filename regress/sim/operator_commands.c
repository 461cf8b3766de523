/*
 * operator_commands.c - turns a command line into the request that failoverctl
 * would send, or into a call of the model.
 */
#include "operator.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "database_orders.h"
#include "lib/json_text.h"

/* Among the faults, the operator does not wait long for a command. */
#define HURRIED_MS 300
#define PATIENT_MS 20000

/* Adds a host, after moving away what an earlier member has left there. */
static void
add_host(struct node *node, const json_t *args)
{
	struct node *host = member_node(json_text(args, "node"));

	if (host == NULL)
		return;
	if (member_order_clone_at(node, host) &&
	    host->guard.run == GUARD_RUNNING)
		guard_stop(host);
}

static void
rotate(struct node *node, const json_t *args)
{
	struct command command = { .type = CMD_SECRET };

	(void)args;
	command.u.secret.kind = (uint8_t)(sim_random() % SECRET_COUNT);
	command.u.secret.change = SECRET_OFFER;
	command.u.secret.mark = sim_random();
	consensus_propose(node, &command, NULL);
}

static void
rotate_certificate(struct node *node, const json_t *args)
{
	const struct member *member = state_member_named(node->state,
	    json_text(args, "node"));
	struct command command = { .type = CMD_MEMBER_KEY };

	if (member == NULL)
		return;
	command.u.key.id = member->id;
	command.u.key.change = KEY_ORDER;
	consensus_propose(node, &command, NULL);
	command.u.key.change = KEY_OFFER;
	memcpy(command.u.key.hash, &(uint64_t){ sim_random() },
	    sizeof(uint64_t));
	if (member->key_ordered == 0)
		consensus_propose(node, &command, NULL);
}

/* A second attempt may do without a way back. */
static void
start_upgrade(struct node *node, const json_t *args)
{
	(void)node;
	(void)args;
	if (order_upgrade_start(""))
		return;
	sim_run_until(sim.now + 100 * MS);
	(void)order_upgrade_start(sim_chance(800) ? "" : "none");
}

static void
start_restore(struct node *node, const json_t *args)
{
	(void)node;
	(void)args;
	(void)order_restore_begin(sim.nodes[sim_random() % sim.node_count]);
}

static const struct typed_command {
	const char *words;
	const char *request; /* NULL = the model runs it on the coordinator */
	void (*model)(struct node *coordinator, const json_t *args);
} commands[] = {
	{ "cancel", "cancel", NULL },
	{ "config set", "config-set", NULL },
	{ "failover", "failover", NULL },
	{ "force-quorum", "force-quorum", NULL },
	{ "maintenance", "maintenance", NULL },
	{ "pause", "pause", NULL },
	{ "reclone", "reclone", NULL },
	{ "rejoin", "rejoin", NULL },
	{ "remove", "remove", NULL },
	{ "restart", "restart", NULL },
	{ "resume", "resume", NULL },
	{ "set", "tag", NULL },
	{ "switchover", "switchover", NULL },
	{ "promote", "promote", NULL },
	{ "restore --accept", "restore", NULL },
	{ "restore --cancel", "restore", NULL },
	{ "upgrade --cancel", "upgrade", NULL },
	{ "upgrade --finish", "upgrade", NULL },
	{ "upgrade --rollback", "upgrade", NULL },
	{ "add-witness", NULL, add_host },
	{ "clone-standby", NULL, add_host },
	{ "rotate certificate", NULL, rotate_certificate },
	{ "rotate", NULL, rotate },
	{ "restore --to", NULL, start_restore },
	{ "upgrade --to", NULL, start_upgrade },
};

static const struct typed_command *
find_command(const char *line)
{
	for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++) {
		const size_t len = strlen(commands[i].words);

		if (strncmp(line, commands[i].words, len) == 0 &&
		    (line[len] == '\0' || line[len] == ' '))
			return &commands[i];
	}
	return NULL;
}

bool
operator_can_type(const char *line)
{
	return find_command(line) != NULL &&
	    find_command(line)->request != NULL;
}

/* Returns false for a word that is no argument: the sentence goes on there. */
static bool
add_argument(json_t *args, char *word)
{
	char *value = strchr(word, '=');

	if (strncmp(word, "--", 2) == 0) {
		for (char *dash; (dash = strchr(word + 2, '-')) != NULL;)
			*dash = '_';
		json_object_set_new(args, word + 2, json_true());
	} else if (value != NULL) {
		*value++ = '\0';
		json_object_set_new(args, "tag", json_string(word));
		json_object_set_new(args, "value", json_string(value));
		json_object_set_new(json_object_get(args, "set"), word,
		    json_string(value));
	} else if (member_node(word) != NULL)
		json_object_set_new(args, "node", json_string(word));
	else if (word[0] >= '1' && word[0] <= '9')
		json_object_set_new(args, "job",
		    json_integer(strtol(word, NULL, 10)));
	else {
		json_object_set_new(args, "on",
		    json_boolean(strcmp(word, "on") == 0));
		return json_object_get(args, "node") != NULL &&
		    strcmp(word, "on") == 0;
	}
	return true;
}

static json_t *
parse_arguments(char *text)
{
	json_t *args = json_pack("{s:s,s:i,s:{}}", "cluster", "c", "for", 100,
	    "set");
	char *word;

	while ((word = strtok_r(text, " ", &text)) != NULL &&
	    add_argument(args, word))
		;
	/* Whoever is sent to a dry run goes on to the command itself. */
	json_object_del(args, "dry_run");
	return args;
}

static void
tell_checkers(const char *words, const json_t *args)
{
	const bool clones = strcmp(words, "reclone") == 0 ||
	    strcmp(words, "rejoin") == 0;
	struct node *named;

	if (json_object_get(args, "node") == NULL ||
	    (!clones && strcmp(words, "remove") != 0))
		return;
	named = member_node(json_text(args, "node"));
	named->reclone_typed |= clones && member_of_node(named) != NULL &&
	    member_of_node(named)->given_up;
	named->loss_forced |= json_is_true(json_object_get(args, "force"));
}

static struct node *
coordinator_of(const struct node *node)
{
	struct node *leader = node_agent_runs(node) ?
	    node_seen_by(node, local_coordinator(&node->agent->local)) :
	    NULL;

	return leader != NULL && node_agent_runs(leader) &&
		consensus_may_decide(leader) && !net_is_cut(node, leader) ?
	    leader :
	    NULL;
}

const json_t *
operator_type(struct node *node, const char *format, ...)
{
	const struct typed_command *command;
	char line[OPERATOR_LINE_MAX];
	const json_t *answer;
	json_t *args;
	va_list ap;

	va_start(ap, format);
	vsnprintf(line, sizeof(line), format, ap);
	va_end(ap);
	command = find_command(line);
	if (command == NULL) {
		sim_fail("operator", "there is no command \"%s\"", line);
		return NULL;
	}
	sim_say(node, "operator: failoverctl %s", line);
	sim.counts.typed++;
	args = parse_arguments(line + strlen(command->words));
	tell_checkers(command->words, args);
	if (command->request == NULL) {
		if (coordinator_of(node) != NULL)
			command->model(coordinator_of(node), args);
		json_decref(args);
		return NULL;
	}
	if (strstr(command->words, "--") != NULL)
		json_object_set_new(args, "what",
		    json_string(strstr(command->words, "--") + 2));
	answer = model_control_ask(node, command->request, args,
	    sim.calm || sim.options.quiet ? PATIENT_MS : HURRIED_MS);
	if (answer != NULL)
		sim_say(node, "operator reads (%d): %s. %s",
		    (int)json_number_of(answer, "exit"),
		    json_text(answer, "text"), json_text(answer, "hint"));
	return answer;
}
