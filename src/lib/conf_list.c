/*
 * conf_list.c - parses the keys http_clusters and http_names of failoverd.conf.
 *
 * An address may be pasted from a browser, including "http://" and "/ui".
 */
#include "conf_list.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "core/texts.h"
#include "core/typed.h"
#include "lib/fail.h"

#define NAME_CHARACTERS                                                        \
	"abcdefghijklmnopqrstuvwxyz"                                           \
	"ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."

typedef int word_fn(char *word, char kept[ADDRESS_MAX_LEN + 1], char *errmsg);

static int
append(char text[CONF_LIST_MAX], const char *between, const char *word,
    char *errmsg)
{
	if (!text_join(text, CONF_LIST_MAX, between, "%s", word))
		return fail(errmsg, "must not be longer than %d bytes",
		    CONF_LIST_MAX - 1);
	return 0;
}

int
conf_list_join(const config_setting_t *list, char text[CONF_LIST_MAX],
    char *errmsg)
{
	const char *entry;
	char *comma;
	size_t len;
	int i;

	text[0] = '\0';
	for (i = 0; i < config_setting_length(list); i++) {
		entry = config_setting_get_string_elem(list, i);
		if (entry == NULL)
			return fail(errmsg,
			    "must contain quoted strings, like [ "
			    "\"a.example.org b.example.org\", "
			    "\"c.example.org\" ]");
		len = strlen(text);
		if (append(text, ",", entry, errmsg) != 0)
			return -1;
		for (comma = text + len + (len > 0);
		     (comma = strchr(comma, ',')) != NULL;)
			*comma = ' ';
	}
	return 0;
}

/* Reduces a URL such as "http://host:8008/ui" to "host:8008". */
static char *
without_url(char *word)
{
	char *scheme = strstr(word, "://");

	if (scheme != NULL)
		word = scheme + strlen("://");
	word[strcspn(word, "/")] = '\0';
	return word;
}

static int
read_agent(char *word, char kept[ADDRESS_MAX_LEN + 1], char *errmsg)
{
	if (strstr(word, "://") != NULL && strncasecmp(word, "http://", 7) != 0)
		return fail(errmsg,
		    "\"%.200s\" is not supported: agents serve only plain HTTP",
		    word);
	return conf_read_address(without_url(word), "8008", false, kept,
	    errmsg);
}

static int
read_name(char *word, char kept[ADDRESS_MAX_LEN + 1], char *errmsg)
{
	char *name = without_url(word), *port = strrchr(name, ':'), *labels;
	size_t len;

	if (port != NULL && port[1 + strspn(port + 1, "0123456789")] == '\0')
		*port = '\0';
	len = strlen(name);
	if (len > 0 && name[len - 1] == '.')
		name[--len] = '\0';
	labels = strncmp(name, "*.", 2) == 0 ? name + 2 : name;
	if (labels[0] == '\0' || labels[0] == '.' || len > ADDRESS_MAX_LEN ||
	    labels[strspn(labels, NAME_CHARACTERS)] != '\0' ||
	    name[len - 1] == '.')
		return fail(errmsg,
		    "\"%.200s\" is not a valid host name; write "
		    "\"db.example.org\", or \"*.example.org\" for all "
		    "subdomains",
		    name);
	memcpy(kept, name, len + 1);
	return 0;
}

/*
 * Parses a comma-separated list into its normalized form.  Returns the number
 * of entries, or -1.
 */
static int
read_list(const char *text, word_fn *read_word, const char *within,
    char kept[CONF_LIST_MAX], char *errmsg)
{
	char copy[CONF_LIST_MAX], value[ADDRESS_MAX_LEN + 1];
	char *entries = NULL, *words, *entry, *word;
	const char *between;
	int count = 0;

	kept[0] = '\0';
	snprintf(copy, sizeof(copy), "%s", text);
	typed_bare(copy);
	for (entry = strtok_r(copy, ",", &entries); entry != NULL;
	     entry = strtok_r(NULL, ",", &entries)) {
		between = ", ";
		count += entry[strspn(entry, " ")] != '\0';
		for (word = strtok_r(entry, " ", &words); word != NULL;
		     word = strtok_r(NULL, " ", &words)) {
			if (read_word(word, value, errmsg) != 0 ||
			    append(kept, between, value, errmsg) != 0)
				return -1;
			between = within;
		}
	}
	return count;
}

int
conf_list_read_clusters(const char *text, char kept[CONF_LIST_MAX],
    char *errmsg)
{
	int count = read_list(text, read_agent, " ", kept, errmsg);

	if (count > CONF_CLUSTERS_MAX)
		return fail(errmsg, "must not have more than %d clusters",
		    CONF_CLUSTERS_MAX);
	return count < 0 ? -1 : 0;
}

int
conf_list_read_names(const char *text, char kept[CONF_LIST_MAX], char *errmsg)
{
	return read_list(text, read_name, ", ", kept, errmsg) < 0 ? -1 : 0;
}
