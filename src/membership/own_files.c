/*
 * own_files.c - the names of the files that the agent writes in state_dir.
 */
#include "membership/own_files.h"

#include <fnmatch.h>
#include <string.h>
#include <unistd.h>

#include "core/mutant.h"
#include "core/texts.h"
#include "lib/directory.h"
#include "lib/log.h"
#include "lib/marker.h"
#include "lib/reserve.h"

#define ENDINGS                                                                \
	"*(.tmp|.next|.rotated|.made|.pub|.kept|.own|.tried|.origins|.error|"  \
	".edited)"

/* The CA's key tells whose the certificates are, so it is removed after them. */
static const struct {
	enum own_files kind;
	const char *directory, *names;
} places[] = {
	{ OWN_CERTIFICATES, "tls", "ca.crt|node.@(crt|csr|key)" },
	{ OWN_SECRETS, "secrets",
	    "ca.@(crt|cross|key)|ssh_key|replication_password|replication."
	    "pgpass|repository-+([0-9a-f])" },
	{ OWN_STATE, ".",
	    "@(state|programs).+([0-9])|incarnation|events|outages|last_"
	    "service|member_"
	    "hosts|wal_position|kill_time|"
	    "collations|server.pem|@(replication_root|server_ca).crt|@(alarm|"
	    "manager).json|@"
	    "(ran|slot|postgresql.auto.conf).before-failoverd|"
	    "@(defaults|kept|kept.auto|owned|pg_hba|pg_ident|rewind|shielded|"
	    "way_in).conf" },
	{ OWN_STATE, MARKERS, "*" },
	{ OWN_STATE, RESERVE_NAME, "+([0-9])|next" },
	{ OWN_TRACES, "configuration", "*" },
	{ OWN_TRACES, ".",
	    "@(failoverd|postgresql).log|known_hosts|location|?(*.)lock|*.pid|"
	    "@(control|guard).sock" },
};

bool
own_files_include(const char *name)
{
	/* After an adoption that was not taken back, these are the only originals. */
	if (fnmatch("*.before-failoverd*", name, 0) == 0 &&
	    !RULE_OFF("originals-stay"))
		return false;
	for (size_t i = 0; i < COUNT_OF(places); i++)
		if (strcmp(places[i].directory, ".") != 0 ?
			strcmp(places[i].directory, name) == 0 :
			fnmatch(PATH_FORMAT("@(%s)" ENDINGS, places[i].names),
			    name, FNM_EXTMATCH) == 0)
			return true;
	return false;
}

static bool
is_named_by_key(const struct conf *conf, const char *path)
{
	const char *const files[] = { conf->file, conf->join_secret_file,
		conf->gateway_secret_file, conf->pool_secret_file,
		conf->initial_config, conf->backup_credentials_file,
		conf->backup_key_file, conf->passfile };

	for (size_t i = 0; i < COUNT_OF(files); i++)
		if (file_is_same(files[i], path))
			return !RULE_OFF("named-files-stay");
	return false;
}

int
own_files_remove(const struct conf *conf, unsigned kinds, char *errmsg)
{
	for (size_t i = 0; i < COUNT_OF(places); i++) {
		const char *directory = PATH_JOIN(conf->state_dir,
		    places[i].directory);
		struct walk walk;

		if ((kinds & places[i].kind) == 0)
			continue;
		walk = directory_walk(directory,
		    PATH_FORMAT("@(%s)" ENDINGS,
			RULE_OFF("other-files-stay") ? "*" : places[i].names),
		    errmsg);
		while (walk_next(&walk))
			if (!is_named_by_key(conf, walk.path) &&
			    entry_remove(walk.path, errmsg) != 0)
				log_warning("start", "%s", errmsg);
		if (walk.result != 0 && strcmp(places[i].directory, ".") == 0)
			return -1;
		if (walk.result != 0)
			log_warning("start", "%s", errmsg);
		if (rmdir(directory) != 0)
			(void)file_sync_directory(directory, NULL);
	}
	return 0;
}
