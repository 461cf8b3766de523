/*
 * backup_adopt.c - backup setup --adopt: reads a pgBackRest configuration and
 * prints how each option is handled.
 */
#include "backup_adopt.h"

#include <string.h>

#include "core/typed.h"
#include "pgbackrest/pgbackrest_adopt.h"
#include "pgbackrest/repository_conf.h"

int
backup_adopt_read(struct backup_adoption *adoption, struct cli *cli,
    const char *place, const char *taken, json_t *spec, struct answer *answer)
{
	const char *stanza = cli_value(cli, "--stanza");
	const struct pgbackrest_choice choice = { stanza != NULL ? stanza : "",
		place != NULL ? place : "", taken };
	struct pgbackrest_conf conf;
	char errmsg[ERRMSG_MAX];

	pgbackrest_conf_init(&conf);
	if (pgbackrest_conf_read(&conf, cli_value(cli, "--adopt"), errmsg) == 0)
		adoption->report = pgbackrest_adopt(&conf, &choice, spec,
		    errmsg);
	pgbackrest_conf_free(&conf);
	if (adoption->report == NULL) {
		answer_set(answer, EXIT_USAGE_ERROR, NULL, "%s", errmsg);
		return -1;
	}
	adoption->spec = json_deep_copy(spec);
	adoption->taken = taken;
	return 0;
}

void
backup_adopt_free(struct backup_adoption *adoption)
{
	json_decref(adoption->report);
	json_decref(adoption->spec);
}

static void
warn_of_other_repos(const struct backup_adoption *adoption,
    const struct cli *cli, json_t *warnings)
{
	char file[2 * CONF_PATH_MAX], quoted[2 * PLACE_MAX_LEN];
	const char *name;
	json_t *value;

	typed_quote(cli_value(cli, "--adopt"), file, sizeof(file));
	json_object_foreach(json_object_get(adoption->report, "other_repos"),
	    name, value) {
		const char *place = json_string_value(value);

		if (strcmp(place, adoption->taken) == 0 ||
		    (place[0] == '/' &&
			strcmp(place, strchrnul(adoption->taken, '/')) == 0))
			continue;
		if (adoption->taken[0] != '\0')
			json_array_append_new(warnings,
			    json_sprintf("%s (%s) will receive no more WAL or "
					 "backups; a cluster has at most two "
					 "repositories",
				name, place));
		else
			json_array_append_new(warnings,
			    json_sprintf("%s will receive no more WAL or "
					 "backups. To keep using that "
					 "repository, run this command "
					 "afterwards: failoverctl backup setup "
					 "--also --adopt %s --stanza %s %s",
				name, file, json_text(adoption->spec, "stanza"),
				typed_quote(place, quoted, sizeof(quoted))));
	}
}

void
backup_adopt_finish(struct backup_adoption *adoption, const struct cli *cli,
    const json_t *spec, const json_t *before)
{
	json_t *warnings = json_object_get(adoption->report, "warnings"),
	       *value;
	json_t *options = json_object_get(spec, "options");
	const char *name;

	pgbackrest_adopt_override(adoption->report, adoption->spec, spec);
	json_object_set_new(adoption->report, "defaults",
	    repository_defaults(options));
	warn_of_other_repos(adoption, cli, warnings);
	json_object_foreach(json_object_get(before, "options"), name, value)
		if (!json_equal(value, json_object_get(options, name)))
			json_array_append_new(warnings,
			    json_sprintf("option %s of the current backup "
					 "setup will be %s",
				name,
				json_object_get(options, name) != NULL ?
				    "changed" :
				    "removed"));
}

void
backup_adopt_print(const struct backup_adoption *adoption)
{
	const char *file = "", *section = "", *name;
	json_t *entry;
	size_t i;

	json_array_foreach(json_object_get(adoption->report, "options"), i,
	    entry) {
		const char *note = json_text(entry, "note");

		if (strcmp(file, json_text(entry, "file")) != 0 ||
		    strcmp(section, json_text(entry, "section")) != 0) {
			file = json_text(entry, "file");
			section = json_text(entry, "section");
			cli_note("[%s] in %s", section, file);
		}
		cli_note("  %-10s  %s%s%s%s%s", json_text(entry, "outcome"),
		    json_text(entry, "option"),
		    json_object_get(entry, "value") != NULL ? "=" : "",
		    json_text(entry, "value"), note[0] != '\0' ? ": " : "",
		    note);
	}
	json_object_foreach(json_object_get(adoption->report, "defaults"), name,
	    entry)
		cli_note("failoverd adds its default %s=%s", name,
		    json_string_value(entry));
}
