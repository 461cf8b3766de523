/*
 * look_config.c - checks whether PostgreSQL would restart with its current
 * configuration.
 *
 * Some settings are read only at startup, so a running server can have errors
 * in its configuration that nobody has noticed.  The files are first tested
 * with "postgres -C".  This file then checks the things that PostgreSQL only
 * examines during a real start.
 */
#include <errno.h>
#include <openssl/ssl.h>
#include <string.h>
#include <unistd.h>

#include "core/typed.h"
#include "host/memory.h"
#include "host/postgres_setting.h"
#include "host/postgres_value.h"
#include "lib/secret_file.h"
#include "postgres/postgres_fallback.h"
#include "postgres/postgres_log_file.h"
#include "takeover/look.h"

#define PROGRAM_MS 20000
#define VALUE_MAX  4096

/* Returns the value that a setting would have after a restart. */
static const char *
value_of(const struct postgres *pg, const char *name, const char *builtin,
    char value[VALUE_MAX])
{
	return postgres_next_value(pg, NULL, name, builtin, value, VALUE_MAX);
}

/* ---- TLS ---- */

static int
no_passphrase(char *buf, int size, int writing, void *arg)
{
	(void)buf;
	(void)size;
	(void)writing;
	*(bool *)arg = true;
	return 0;
}

/*
 * Loads the certificate and key as PostgreSQL's be_tls_init() does at startup.
 */
static void
look_at_key_pair(const char *cert, const char *key, struct findings *look)
{
	SSL_CTX *ctx = SSL_CTX_new(TLS_method());
	char errmsg[ERRMSG_MAX], fix[ERRMSG_MAX];
	bool encrypted = false;

	if (ctx == NULL)
		return;
	SSL_CTX_set_default_passwd_cb(ctx, no_passphrase);
	SSL_CTX_set_default_passwd_cb_userdata(ctx, &encrypted);
	if (SSL_CTX_use_certificate_chain_file(ctx, cert) != 1)
		finding_fail(look,
		    "Install a valid certificate, or set ssl = off.",
		    "ssl is on, but \"%s\" is not a readable certificate; "
		    "PostgreSQL would not start again",
		    cert);
	else if (access(key, R_OK) != 0)
		finding_fail(look, "Install the private key, or set ssl = off.",
		    "ssl is on, but the key \"%s\" cannot be read: %s; "
		    "PostgreSQL would not start again",
		    key, strerror(errno));
	else if (secret_file_check(key, geteuid(), SECRET_FILE_STRICT, errmsg,
		     fix) != 0)
		finding_fail(look, PATH_FORMAT("Run: %s", fix),
		    "the key %s; PostgreSQL would not start again", errmsg);
	else if (SSL_CTX_use_PrivateKey_file(ctx, key, SSL_FILETYPE_PEM) != 1 &&
	    !encrypted)
		finding_fail(look,
		    "Install the matching key, then run \"pg_ctl reload\" and "
		    "check the server log.",
		    "the key \"%s\" does not match the certificate "
		    "\"%s\"; PostgreSQL would not start again",
		    key, cert);
	SSL_CTX_free(ctx);
}

static void
look_at_tls(const struct postgres *pg, struct findings *look)
{
	static const char *const optional[] = { "ssl_ca_file", "ssl_crl_file",
		"ssl_dh_params_file" };
	char value[VALUE_MAX], cert[PATH_BUFFER_SIZE], key[PATH_BUFFER_SIZE];
	size_t i;

	if (postgres_boolean(value_of(pg, "ssl", "off", value)) != 1)
		return;
	path_from(cert, pg->data_dir,
	    value_of(pg, "ssl_cert_file", "server.crt", value));
	value_of(pg, "ssl_key_file", "server.key", value);
	look_at_key_pair(cert, path_from(key, pg->data_dir, value), look);
	for (i = 0; i < sizeof(optional) / sizeof(optional[0]); i++)
		if (*value_of(pg, optional[i], "", value) != '\0' &&
		    access(path_from(key, pg->data_dir, value), R_OK) != 0)
			finding_fail(look,
			    "Install the missing file, or reset the setting "
			    "that names it.",
			    "%s \"%s\" cannot be read: %s; PostgreSQL "
			    "would not start again",
			    optional[i], key, strerror(errno));
}

/* ---- libraries ---- */

/* Finds PostgreSQL's library directory by searching for plpgsql.so. */
static bool
find_libraries(const struct postgres *pg, char dir[PATH_BUFFER_SIZE])
{
	static const char *const places[] = { "lib", "lib/postgresql", "lib64",
		"lib64/pgsql", "lib64/postgresql" };
	size_t i;

	for (i = 0; i < sizeof(places) / sizeof(places[0]); i++) {
		path_format(dir, "%s/../%s", pg->bin_dir, places[i]);
		if (access(PATH_JOIN(dir, "plpgsql.so"), R_OK) == 0)
			return true;
	}
	return false;
}

static void
look_at_libraries(const struct postgres *pg, struct findings *look)
{
	char value[VALUE_MAX], item[VALUE_MAX], dir[PATH_BUFFER_SIZE],
	    path[PATH_BUFFER_SIZE];
	const char *rest = value_of(pg, "shared_preload_libraries", "", value);

	if (strcmp(value_of(pg, "dynamic_library_path", "$libdir", item),
		"$libdir") != 0 ||
	    !find_libraries(pg, dir))
		return;
	while (postgres_next_item(&rest, item, sizeof(item))) {
		const char *name = item;

		if (strncmp(name, "$libdir/", 8) == 0)
			name += 8;
		if (name[0] == '\0' ||
		    access(path_from(path, dir, name), R_OK) == 0 ||
		    access(PATH_FORMAT("%s.so", path), R_OK) == 0)
			continue;
		finding_fail(look,
		    "Install the library's package, or remove the library from "
		    "the setting.",
		    "shared_preload_libraries names \"%s\", which is not "
		    "installed; PostgreSQL would not start again",
		    name);
	}
}

/* ---- memory ---- */

/* Returns a value from /proc/meminfo in kB, or 0 if the label is missing. */
static unsigned long long
meminfo(const char *label)
{
	return (unsigned long long)memory_info("/proc", label);
}

void
look_at_memory(const struct postgres *pg, struct findings *look)
{
	char value[VALUE_MAX];
	unsigned long long buffers, pages, all;

	if (meminfo("MemTotal:") == 0)
		return;
	value_of(pg, "shared_buffers", "128MB", value);
	buffers = (unsigned long long)postgres_integer(value, "8kB") * 8;
	all = meminfo("MemTotal:") + meminfo("SwapTotal:");
	if (buffers > all)
		finding_fail(look,
		    "Set shared_buffers to a quarter of this host's memory.",
		    "shared_buffers is %llu MB, but this host has only %llu MB "
		    "of memory and swap; PostgreSQL would not start again",
		    buffers / 1024, all / 1024);
	if (postgres_boolean(value_of(pg, "huge_pages", "try", value)) != 1)
		return;
	pages = meminfo("HugePages_Total:") * meminfo("Hugepagesize:");
	if (pages < buffers)
		finding_fail(look,
		    "Raise vm.nr_hugepages, or set huge_pages = try.",
		    "huge_pages is on, but this host has only %llu MB of huge "
		    "pages for %llu MB of shared_buffers; PostgreSQL would not "
		    "start again",
		    pages / 1024, buffers / 1024);
}

/* ---- directories ---- */

static void
look_at_log_directory(const struct postgres *pg, struct findings *look)
{
	char quoted[PATH_BUFFER_SIZE], value[VALUE_MAX], errmsg[ERRMSG_MAX],
	    path[PATH_BUFFER_SIZE];

	if (postgres_check_log_file(pg, NULL, errmsg) == 0)
		return;
	path_from(path, pg->data_dir,
	    value_of(pg, "log_directory", "log", value));
	finding_fail(look,
	    PATH_FORMAT("As root, run \"install -d -o postgres %s\".",
		typed_quote(path, quoted, sizeof(quoted))),
	    "%s; PostgreSQL would not start again", errmsg);
}

/* failoverd extends these lists, and would lose the end of a longer one. */
static void
look_at_length(const struct postgres *pg, const char *name, size_t size,
    struct findings *look)
{
	char value[POSTGRES_VALUE_MAX];

	postgres_user_value(pg, name, "", value, sizeof(value));
	if (strlen(value) >= size)
		finding_fail(look, "Shorten the list.",
		    "the value of %s is longer than %zu bytes", name, size - 1);
}

void
look_at_config(const struct postgres *pg, struct findings *look)
{
	char errmsg[ERRMSG_MAX];

	if (postgres_test_conf(pg, pg->config_file, PROGRAM_MS, errmsg) != 0) {
		finding_fail(look,
		    "Correct the configuration, then run \"pg_ctl reload\" and "
		    "check the server log.",
		    "PostgreSQL would not start again: %s", errmsg);
		return;
	}
	look_at_length(pg, "listen_addresses", POSTGRES_LISTEN_MAX / 2, look);
	look_at_length(pg, "unix_socket_directories", VALUE_MAX, look);
	look_at_length(pg, "shared_preload_libraries", VALUE_MAX, look);
	look_at_tls(pg, look);
	look_at_libraries(pg, look);
	look_at_memory(pg, look);
	look_at_log_directory(pg, look);
}
