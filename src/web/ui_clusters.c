/*
 * ui_clusters.c - polls the agents of other clusters for their status while a
 * browser shows the web UI.
 *
 * Only the addresses in failoverd.conf are contacted.  A cluster that does not
 * answer must never be shown with its previous status.
 */
#include "ui_clusters.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/allocate.h"
#include "lib/background.h"
#include "lib/http_get.h"
#include "ui_line.h"

#define AGAIN_MS   7000
#define OLD_MS	   30000
#define TIMEOUT_MS 3000
/* ten times the size of the status response of a cluster with 64 members */
#define ANSWER_MAX 1048576

struct cluster_agents {
	/* their addresses, like "10.0.1.11:8008 10.0.1.12:8008" */
	const char *addresses;
	/* number of addresses, and index of the address to try first */
	unsigned count, at;
};

struct cluster_entry {
	struct ui_clusters *clusters;
	struct cluster_agents agents;
	bool asking;
	json_t *line; /* the cluster's summary from the last round of polling */
	monotime_t updated;
};

struct cluster_round {
	struct cluster_entry *entry; /* belongs to the loop */
	struct cluster_agents agents;
	json_t *best;
};

struct ui_clusters {
	const struct local *local;
	/* the value of http_clusters from which the cluster list was built */
	char listed[CONF_LIST_MAX];
	/* copy of listed, split into one string per cluster */
	char agents[CONF_LIST_MAX];
	unsigned count, asking;
	struct cluster_entry entries[CONF_CLUSTERS_MAX];
};

struct ui_clusters *
ui_clusters_new(const struct local *local)
{
	struct ui_clusters *clusters = allocate(sizeof(*clusters));

	clusters->local = local;
	return clusters;
}

static void
read_list(struct ui_clusters *clusters)
{
	char *save = NULL, *agents;
	struct cluster_entry *entry;

	while (clusters->count > 0)
		json_decref(clusters->entries[--clusters->count].line);
	memcpy(clusters->listed, clusters->local->conf.http_clusters,
	    CONF_LIST_MAX);
	memcpy(clusters->agents, clusters->listed, CONF_LIST_MAX);
	for (agents = strtok_r(clusters->agents, ",", &save);
	     agents != NULL && clusters->count < CONF_CLUSTERS_MAX;
	     agents = strtok_r(NULL, ",", &save)) {
		agents += strspn(agents, " ");
		entry = &clusters->entries[clusters->count++];
		*entry = (struct cluster_entry){ .clusters = clusters,
			.agents = { agents, 1, 0 } };
		for (; *agents != '\0'; agents++)
			entry->agents.count += *agents == ' ';
	}
}

static const char *
choose_address(const struct cluster_agents *agents,
    char chosen[ADDRESS_MAX_LEN + 1])
{
	const char *address = agents->addresses;
	unsigned i;

	for (i = 0; i < agents->at; i++)
		address += strcspn(address, " ") + 1;
	snprintf(chosen, ADDRESS_MAX_LEN + 1, "%.*s",
	    (int)strcspn(address, " "), address);
	return chosen;
}

static json_t *
ask(const char *address, char *errmsg)
{
	const struct http_fetch query = {
		.address = address, .path = "/cluster", .timeout_ms = TIMEOUT_MS
	};
	SCOPED_FREE char *response = malloc(ANSWER_MAX);
	const char *body;

	if (response == NULL)
		return ui_line_without(address, "silent", "out of memory");
	body = http_get(&query, response, ANSWER_MAX, errmsg);
	return errmsg[0] != '\0' ? ui_line_without(address, "silent", errmsg) :
				   ui_line_of(address, body, strlen(body));
}

/*
 * If an agent does not answer or is cut off from its coordinator, the cluster's
 * next agent is tried.
 */
static int
round_run(void *job, char *errmsg)
{
	struct cluster_round *round = job;
	struct cluster_agents *agents = &round->agents;
	char address[ADDRESS_MAX_LEN + 1];

	for (unsigned tried = 0; tried < agents->count; tried++) {
		json_auto_t *line = ask(choose_address(agents, address),
		    errmsg);

		if (round->best == NULL ||
		    ui_line_knows(line) > ui_line_knows(round->best)) {
			json_decref(round->best);
			round->best = json_incref(line);
		}
		if (ui_line_knows(round->best) == KNOWS_ALL)
			break;
		agents->at = (agents->at + 1) % agents->count;
	}
	return 0;
}

static void
round_done(void *job, const char *error)
{
	const struct cluster_round *round = job;
	struct cluster_entry *entry = round->entry;

	(void)error;
	/*
	 * Keep the last known name of an unresponsive cluster, so that the user
	 * can recognize it.
	 */
	if (ui_line_knows(round->best) == KNOWS_NOTHING && entry->line != NULL)
		json_object_set(round->best, "cluster",
		    json_object_get(entry->line, "cluster"));
	json_decref(entry->line);
	entry->line = round->best;
	entry->agents = round->agents;
	entry->updated = local_clock(entry->clusters->local);
	entry->asking = false;
	entry->clusters->asking--;
}

static void
round_start(struct cluster_entry *entry)
{
	struct cluster_round round = { entry, entry->agents, NULL };

	entry->asking = background_try(entry->clusters->local->loop, NULL,
	    WORKERS_CLUSTERS, round_run, round_done, &round, sizeof(round));
	entry->clusters->asking += entry->asking;
}

json_t *
ui_clusters_json(struct ui_clusters *clusters)
{
	monotime_t now = local_clock(clusters->local);
	json_t *lines = json_array();
	char address[ADDRESS_MAX_LEN + 1];
	struct cluster_entry *entry;
	bool changed;
	int64_t age_ms;
	unsigned i;

	changed = strcmp(clusters->listed,
		      clusters->local->conf.http_clusters) != 0;
	if (changed && clusters->asking == 0) {
		read_list(clusters);
		changed = false;
	}
	for (i = 0; i < clusters->count; i++) {
		entry = &clusters->entries[i];
		age_ms = entry->line != NULL ?
		    monotime_diff_ms(now, entry->updated) :
		    OLD_MS;
		if (!changed && !entry->asking && age_ms >= AGAIN_MS)
			round_start(entry);
		ui_line_insert(lines,
		    age_ms < OLD_MS ?
			json_incref(entry->line) :
			ui_line_without(choose_address(&entry->agents, address),
			    "asking", NULL));
	}
	return lines;
}
