/*
 * harmless_test.c - tests what is shown of commands, their output and settings.
 */
#include "lib/harmless.h"

#include <stdlib.h>
#include <string.h>

#include "core/texts.h"
#include "tap.h"

static const struct {
	const char *command, *shown;
} commands[] = {
	{ "", "" },
	{ "test ! -f /mnt/wal/%f && cp %p /mnt/wal/%f",
	    "test ! -f /mnt/wal/%f && cp %p /mnt/wal/%f" },
	{ "pgbackrest --config=\"$FAILOVERD_BACKUP/repository1.conf\" "
	  "--stanza=Sales archive-get %f \"%p\"",
	    "pgbackrest --config=\"$FAILOVERD_BACKUP/repository1.conf\" "
	    "--stanza=Sales archive-get %f \"%p\"" },
	{ "envdir /etc/wal-g /usr/bin/wal-g wal-push %p >>/tmp/log 2>&1",
	    "envdir /etc/wal-g /usr/bin/wal-g wal-push %p >>/tmp/log 2>&1" },
	{ "AWS_ACCESS_KEY_ID=AKIA1 TOKEN=x wal-g wal-push %p",
	    "[secret] wal-g wal-push %p" },
	{ "PGPASSWORD='correct horse' barman-wal-archive vault sales %p",
	    "[secret] barman-wal-archive [secret] %p" },
	{ "curl -T %p -u me:hush sftp://me:hush@vault/%f",
	    "curl -T %p -u [secret]" },
	{ "/opt/push -phush --key hush --key=hush %p",
	    "/opt/push [secret] --key [secret] %p" },
	{ "/opt/push /wJalrXUtnFEMI/K7MDENG KEY=/wJalrXUtn c2VjcmV0== 123456",
	    "/opt/push [secret]" },
	{ "KEY=/abc123 ssh -p /hunter2", "[secret] ssh -p [secret]" },
	{ "cp\t'%p\nh\xc3\xbcsh", "cp '%p [secret]" },
	{ "host=/run/postgresql port=6432; host=::1 password = 'a b' user=me",
	    "host=/run/postgresql port=6432; host=::1 [secret] user=me" },
	{ "host=a;password=hush user=me:hush host=me:hush@a", "[secret]" },
	{ "postgresql://me@a/shop?sslpassword=hush", "[secret]" },
};

static const struct {
	const char *name, *value, *shown;
} settings[] = {
	{ "log_line_prefix", "%m user=%u key=%p ", "%m user=%u key=%p " },
	{ "password_encryption", "md5", "md5" },
	{ "clone_command_timeout", "6h", "6h" },
	{ "recovery_end_command", "curl https://a/hush", "curl [secret]" },
	{ "SSL_Passphrase_Command", "echo hush", "[secret]" },
	{ "citus.node_conninfo", "sslpassword=hush", "[secret]" },
	{ "pg_stat_statements.track", "all", "all" },
	{ "shop.stripe", "sk_live_hush", "[secret]" },
	{ "shop.pin", "1234", "[secret]" },
	{ "shop.workers", "16", "16" },
	{ "shop.cache", "1024MB", "1024MB" },
	{ "shop.is_open", "ON", "ON" },
	{ "shop.unset", "", "" },
};

static const struct {
	const char *command, *output, *shown;
} outputs[] = {
	{ "cp %p /mnt/wal/000000010000000000000003",
	    "cp: no room for '/mnt/wal/000000010000000000000003'\n",
	    "cp: no room for '/mnt/wal/000000010000000000000003'\n" },
	{ "/opt/push sftp://me:hush@vault/wal", "no sftp://me:hush@vault/wal!",
	    "no ***!" },
	{ "/opt/push sftp://me:p$s-w0rd@a", "p$s-w0rd is wrong",
	    "*** is wrong" },
	{ "KEY='correct horse' /opt/push", "+ KEY=correct horse\n",
	    "+ ******\n" },
	{ "/opt/push -phunter2", "wrong: hunter2.", "wrong: ***." },
	{ "KEY=0123456789abcdef /opt/push", "cut: 012345...cdef",
	    "cut: ***...***" },
	{ "/opt/push production", "no connection", "no connection" },
};

/* Writes 12 random characters of the kinds that generated passwords have. */
static void
make_password(char password[13], unsigned *seed)
{
	static const char characters[] =
	    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
	    "+/=-_.:@$%&!'\"\\;";

	for (int i = 0; i < 12; i++)
		password[i] =
		    characters[(size_t)rand_r(seed) % (sizeof(characters) - 1)];
	password[12] = '\0';
}

static void
test_random_passwords(void)
{
	static const char *const places[] = { "", "KEY=", "KEY='", "-p",
		"--key=", "--key ", "s3://me:", "password=", "$(echo " };
	char password[13], command[128], output[128], shown[HARMLESS_SIZE];
	unsigned seed = 1, leaks = 0;

	for (unsigned i = 0; i < 300; i++) {
		make_password(password, &seed);
		snprintf(command, sizeof(command), "cp %s%s %%p",
		    places[i % COUNT_OF(places)], password);
		snprintf(output, sizeof(output), "denied: %s\n", password);
		harmless_output(output, command);
		leaks += strstr(harmless_command(command, shown), password) !=
			NULL ||
		    strcmp(output, "denied: ***\n") != 0;
	}
	is_int(leaks, 0, "no random password is shown, wherever it stands");
}

int
main(void)
{
	char shown[HARMLESS_SIZE], output[128];

	for (size_t i = 0; i < COUNT_OF(commands); i++)
		is_text(harmless_command(commands[i].command, shown),
		    commands[i].shown, "a command");
	for (size_t i = 0; i < COUNT_OF(settings); i++)
		is_text(harmless_setting(settings[i].name, settings[i].value,
			    shown),
		    settings[i].shown, settings[i].name);
	for (size_t i = 0; i < COUNT_OF(outputs); i++) {
		snprintf(output, sizeof(output), "%s", outputs[i].output);
		harmless_output(output, outputs[i].command);
		is_text(output, outputs[i].shown, outputs[i].command);
	}
	test_random_passwords();
	return done_testing();
}
