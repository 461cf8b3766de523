/*
 * memory.c - keeps what a gateway knows of its cluster in a file.
 *
 * With it, the gateway outlives all the peers that it began with, and starts while
 * DNS is down.  The file alone never opens a port: that takes news from an agent.
 */
#include "gateway.h"

#include <stdlib.h>
#include <string.h>

#include "core/shorten.h"
#include "lib/background.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "lib/log.h"

#define SAVE_EVERY_MS 1000
#define RETRY_MS      61000

static struct background saving;
static int64_t compared_ms;
static char *saved_text;

static void
recall_ip(struct endpoint *endpoint, const json_t *ips)
{
	struct ip_address ip;

	if (ip_address_parse(json_text(ips, endpoint->address), &ip))
		memcpy(endpoint->ip, ip.text, sizeof(endpoint->ip));
}

void
memory_load(struct gateway *g)
{
	char *text, errmsg[ERRMSG_MAX];
	const int result = file_load(STATE_PATH(g, MEMORY_FILE), &text, errmsg);
	json_t *memory = result == 0 ? json_loads(text, 0, NULL) : NULL;
	struct gateway_news news = { 0 };

	if (json_fields_read(gateway_news_fields, memory, &news, errmsg) == 0)
		g->known.news = g->settled = news;
	else if (result != FILE_MISSING)
		log_warning("gateway",
		    "file \"%s\" is damaged or unreadable; starting from the "
		    "key \"peers\"",
		    STATE_PATH(g, MEMORY_FILE));
	shorten_copy(g->cluster_id, sizeof(g->cluster_id),
	    json_text(memory, "cluster_id"));
	g->keys = json_incref(json_object_get(memory, "keys"));
	follow_set_members(g, json_object_get(memory, "members"));
	for (struct followed *f = g->agents; f < g->agents + AGENTS_MAX; f++) {
		recall_ip(&f->agent, json_object_get(memory, "ips"));
		recall_ip(&f->postgres, json_object_get(memory, "ips"));
		memcpy(f->met_at, f->agent.ip, sizeof(f->met_at));
	}
	json_decref(memory);
	free(text);
}

void
memory_save(struct gateway *g)
{
	const bool failed = saving.error[0] != '\0';
	json_t *ips;
	char *text;

	if (saving.busy || g->settled.epoch == 0 ||
	    g->now_ms - compared_ms < (failed ? RETRY_MS : SAVE_EVERY_MS))
		return;
	compared_ms = g->now_ms;
	ips = json_object();
	for (const struct followed *f = g->agents; f < g->agents + AGENTS_MAX;
	     f++)
		if (f->member[0] != '\0') {
			json_object_set_new(ips, f->agent.address,
			    json_string(f->met_at));
			json_object_set_new(ips, f->postgres.address,
			    json_string(f->postgres.ip));
		}
	text = json_line(json_fields_write(gateway_news_fields, &g->settled, 0,
	    json_pack("{s:s,s:O?,s:O?,s:o}", "cluster_id", g->cluster_id,
		"keys", g->keys, "members", g->members, "ips", ips)));
	if (text == NULL ||
	    (!failed && saved_text != NULL && strcmp(text, saved_text) == 0)) {
		free(text);
		return;
	}
	free(saved_text);
	saved_text = text;
	background_write(g->loop, &saving, "gateway",
	    STATE_PATH(g, MEMORY_FILE), strdup(text));
}
