/*
 * ui_clusters.c - polls the agents of other clusters for their status while a
 * browser shows the web UI.
 *
 * Only the addresses in failoverd.conf are contacted.  A cluster that does not
 * answer must never be shown with its previous status.
 */
#include "ui_clusters.h"

#include <stdio.h>
#include <string.h>

#include "lib/allocate.h"
#include "lib/http_get.h"
#include "ui_line.h"

#define AGAIN_MS   7000
#define OLD_MS	   30000
#define TIMEOUT_MS 3000
#define ASKING_MAX 16 /* maximum number of concurrent requests */

struct cluster_entry {
	struct ui_clusters *clusters;
	/*
	 * addresses of the cluster's agents, like "10.0.1.11:8008
	 * 10.0.1.12:8008"
	 */
	const char *agents;
	/* number of addresses, and index of the address to try first */
	unsigned count, at;
	unsigned tried; /* addresses tried in this round of polling */
	bool due, asking;
	char address[ADDRESS_MAX_LEN + 1];
	/*
	 * the cluster's summary from the previous round of polling, and the
	 * best summary so far in this round
	 */
	json_t *line, *best;
	monotime_t updated;
};

struct ui_clusters {
	const struct local *local;
	/* the value of http_clusters from which the cluster list was built */
	char listed[CONF_LIST_MAX];
	/* copy of listed, split into one string per cluster */
	char agents[CONF_LIST_MAX];
	unsigned count, asking;
	/*
	 * round-robin index, so that unresponsive clusters cannot occupy all
	 * request slots
	 */
	unsigned next;
	struct cluster_entry entries[CONF_CLUSTERS_MAX];
};

static void ask_due(struct ui_clusters *clusters);
static void answered(void *arg, const char *error, const char *body,
    size_t len);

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
		*entry = (struct cluster_entry){
			.clusters = clusters, .agents = agents, .count = 1
		};
		for (; *agents != '\0'; agents++)
			entry->count += *agents == ' ';
	}
}

static void
choose_address(struct cluster_entry *entry)
{
	const char *address = entry->agents;
	unsigned i;

	for (i = 0; i < entry->at; i++)
		address += strcspn(address, " ") + 1;
	snprintf(entry->address, sizeof(entry->address), "%.*s",
	    (int)strcspn(address, " "), address);
}

static bool
ask(struct cluster_entry *entry)
{
	choose_address(entry);
	entry->tried++;
	return http_get(entry->clusters->local->loop, entry->address,
		   "/cluster", TIMEOUT_MS, answered, entry) == 0;
}

/*
 * Handles the answer of one agent.  If that agent does not answer or is cut off
 * from its coordinator, the cluster's next agent is tried.
 */
static void
answered(void *arg, const char *error, const char *body, size_t len)
{
	struct cluster_entry *entry = arg;
	json_t *line = error != NULL ?
	    ui_line_without(entry->address, "silent", error) :
	    ui_line_of(entry->address, body, len);

	if (entry->best == NULL ||
	    ui_line_knows(line) > ui_line_knows(entry->best)) {
		json_decref(entry->best);
		entry->best = json_incref(line);
	}
	json_decref(line);
	if (ui_line_knows(entry->best) != KNOWS_ALL) {
		entry->at = (entry->at + 1) % entry->count;
		if (entry->tried < entry->count && ask(entry))
			return;
	}
	/*
	 * Keep the last known name of an unresponsive cluster, so that the user
	 * can recognize it.
	 */
	if (ui_line_knows(entry->best) == KNOWS_NOTHING && entry->line != NULL)
		json_object_set(entry->best, "cluster",
		    json_object_get(entry->line, "cluster"));
	json_decref(entry->line);
	entry->line = entry->best;
	entry->best = NULL;
	entry->updated = local_clock(entry->clusters->local);
	entry->asking = false;
	entry->clusters->asking--;
	ask_due(entry->clusters);
}

static void
ask_due(struct ui_clusters *clusters)
{
	struct cluster_entry *entry;
	unsigned i;

	for (i = 0; i < clusters->count && clusters->asking < ASKING_MAX; i++) {
		entry = &clusters->entries[clusters->next++ % clusters->count];
		if (!entry->due)
			continue;
		entry->due = false;
		entry->tried = 0;
		entry->asking = ask(entry);
		clusters->asking += entry->asking;
	}
}

json_t *
ui_clusters_json(struct ui_clusters *clusters)
{
	monotime_t now = local_clock(clusters->local);
	json_t *lines = json_array();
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
		entry->due = !changed && !entry->asking && age_ms >= AGAIN_MS;
		if (!entry->asking && age_ms >= OLD_MS)
			choose_address(entry);
		ui_line_insert(lines,
		    age_ms < OLD_MS ?
			json_incref(entry->line) :
			ui_line_without(entry->address, "asking", NULL));
	}
	ask_due(clusters);
	return lines;
}
