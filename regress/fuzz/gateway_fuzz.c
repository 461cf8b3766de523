/*
 * gateway_fuzz.c - the reports of gateways, and the signatures and news of agents.
 *
 * What an accepted report says must be safe in a metric and on a terminal.
 */
#include <ctype.h>
#include <string.h>

#include "clients/gateway_message.h"
#include "fuzz.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	json_t *message = json_loadb((const char *)data, size, 0, NULL), *value;
	const uint8_t proof[PROOF_LEN] = { 0 };
	struct gateway_knowledge known = { 0 };
	struct gateway_report report;
	struct gateway_news news;
	char errmsg[ERRMSG_MAX];
	const char *key;

	if (gateway_report_read(message, &report, errmsg) == 0) {
		assert(strpbrk(report.name, "\"\\\n ") == NULL);
		assert(report.pool_size <= GATEWAY_POOL_MAX);
		for (const char *at = report.problem; *at != '\0'; at++)
			assert(isprint((unsigned char)*at));
	}
	if (json_fields_read(gateway_news_fields, message, &news, errmsg) ==
		0 &&
	    gateway_learn(&known, &news, 1) && gateway_may_write(&known, &news))
		assert(strcmp(news.node, news.primary) == 0);
	json_object_foreach(message, key, value)
		(void)gateway_verify(key, proof, message);
	json_decref(message);
	return 0;
}
