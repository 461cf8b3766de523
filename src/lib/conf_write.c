/*
 * conf_write.c - writes failoverd.conf, and the listing of all its keys.
 */
#include "lib/conf.h"

#include <stdio.h>
#include <string.h>

#include "conf_keys.h"
#include "lib/allocate.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/text_buffer.h"

static void
put_quoted(struct text_buffer *out, const char *text)
{
	text_add(out, "\"");
	for (; *text != '\0'; text++)
		text_add(out, "%s%c", *text == '"' || *text == '\\' ? "\\" : "",
		    *text);
	text_add(out, "\"");
}

static void
put_value(struct text_buffer *out, const struct conf *conf,
    const struct conf_key *key)
{
	if (key->type != TYPE_PEERS) {
		put_quoted(out, conf_key_value(conf, key));
		return;
	}
	text_add(out, "[");
	for (unsigned i = 0; i < conf->peer_count; i++) {
		text_add(out, "%s", i == 0 ? " " : ", ");
		put_quoted(out, conf->peers[i]);
	}
	text_add(out, " ]");
}

/* One loop writes the file and the listing, so that both read back the same. */
static void
put_keys(struct text_buffer *out, const struct conf *conf, bool everything)
{
	const struct conf_key *key;
	bool group = false;

	for (unsigned i = 0; (key = conf_key_at(i)) != NULL; i++) {
		const char *name = conf_key_in_group(key);

		if (name != NULL && !conf->has_postgresql)
			continue;
		if (group != (name != NULL))
			text_add(out, "%s",
			    group ? "};\n" : "postgresql:\n{\n");
		group = name != NULL;
		if (!everything && conf_key_is_default(conf, key))
			continue;
		if (everything)
			text_add(out, "%s# %s\n", group ? "  " : "", key->help);
		text_add(out, "%s%s = ", group ? "  " : "",
		    group ? name : key->path);
		put_value(out, conf, key);
		text_add(out, ";\n");
	}
}

char *
conf_describe(const struct conf *conf)
{
	struct text_buffer out = { 0 };

	if (conf->file[0] != '\0')
		text_add(&out, "# %s%s\n", conf->file,
		    conf->uses_environment ?
			", if it exists, and the environment" :
			"");
	if (!conf->has_postgresql)
		text_add(&out,
		    "# no postgresql group: this node is a witness\n");
	put_keys(&out, conf, true);
	return text_finish(&out, NULL);
}

void
conf_print(const struct conf *conf, void *stdio_file)
{
	SCOPED_FREE char *text = conf_describe(conf);

	if (text != NULL)
		(void)fputs(text, stdio_file);
}

int
conf_write(const struct conf *conf, const char *path, char *errmsg)
{
	/* No secret is in the file, and control_group has to find run_dir. */
	struct file_writing how = { .mode = 0644, .unique = true };
	struct text_buffer out = { 0 };
	SCOPED_FREE char *text = NULL;

	if (strlen(path) >= CONF_PATH_MAX)
		return fail(errmsg, "path \"%.200s...\" is too long", path);
	text_add(&out, "# failoverd.conf(5); all keys: failoverd -T\n");
	put_keys(&out, conf, false);
	how.bytes = text = text_finish(&out, errmsg);
	how.len = out.len;
	return text != NULL ? file_write(path, &how, errmsg) : -1;
}
