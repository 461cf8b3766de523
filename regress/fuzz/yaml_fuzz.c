/*
 * yaml_fuzz.c - fuzzes the handling of Patroni's configuration, from parsing
 * the YAML text to printing the summary of its settings.
 */
#include "../../src/takeover/yaml_json.h"
#include "fuzz.h"
#include "takeover/manager_account.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct conf conf = { .data_dir = "/nonexistent" };
	char errmsg[ERRMSG_MAX];
	json_t *config = yaml_to_json(size > 0 ? (const char *)data : "", size,
	    errmsg);
	json_t *description, *account, *entry;
	size_t i;

	if (config == NULL) {
		assert(errmsg[0] != '\0');
		return 0;
	}
	description = json_pack("{s:O?,s:o}", "tags",
	    json_object_get(config, "tags"), "config", config);
	account = manager_account(&(struct manager_account_input){
	    MANAGER_PATRONI, description, &conf, NULL });
	json_array_foreach(account, i, entry)
		json_decref(manager_account_lines(entry));
	json_decref(account);
	json_decref(description);
	return 0;
}
