/*
 * cli_site.c - the option --site, which several commands have.
 */
#include "cli.h"
#include "core/sites.h"
#include "net/control.h"

bool
cli_check_site(struct cli *cli)
{
	const char *text = cli_value(cli, "--site");
	char site[NAME_MAX_LEN + 1], errmsg[ERRMSG_MAX];

	if (text == NULL)
		return true;
	if (site_parse(text, site, errmsg) != 0)
		cli_fail(cli, EXIT_USAGE_ERROR, NULL, "--site: %s", errmsg);
	else if (site[0] == '\0')
		cli_fail(cli, EXIT_USAGE_ERROR, NULL, "--site needs a name");
	return site[0] != '\0';
}

json_t *
cli_add_site(const struct cli *cli, json_t *args)
{
	if (cli_has(cli, "--site"))
		json_object_set_new(args, "site",
		    json_string(cli_value(cli, "--site")));
	return args;
}
