/*
 * argv_split_test.c - a command as one line, split into arguments.
 */
#include "core/argv_split.h"

#include <stdio.h>
#include <string.h>

#include "tap.h"

static struct words words;
static char errmsg[ERRMSG_MAX];

/* want: the words, each in <>. */
static void
splits(const char *line, const char *want)
{
	char got[512] = "";
	size_t len = 0;
	unsigned i;

	if (words_split(line, &words, errmsg) != 0)
		snprintf(got, sizeof(got), "%.500s", errmsg);
	else
		for (i = 0; i < words.count; i++)
			len += (size_t)snprintf(got + len, sizeof(got) - len,
			    "<%s>", words.argv[i]);
	is_text(got, want, line);
}

int
main(void)
{
	char many[2 * WORDS_MAX + 8] = "/a", long_one[WORDS_LINE_MAX + 2];
	int i;

	splits("/usr/bin/pgbackrest --stanza=x restore",
	    "</usr/bin/pgbackrest><--stanza=x><restore>");
	splits("  /a   b  ", "</a><b>");
	splits("/a \"b c\" d\"e f\"g \"\"", "</a><b c><de fg><>");
	splits("/a \"q \\\" \\\\ \\n\" \\\"", "it has an unmatched double "
	    "quote");
	splits("/a \"q \\\" \\\\ \\n\" \\", "</a><q \" \\ \\n><\\>");
	splits("/a $HOME ; rm * > b", "</a><$HOME><;><rm><*><>><b>");
	ok(words.argv[words.count] == NULL, "the end is marked");
	splits("/a \"b", "it has an unmatched double quote");
	splits("pgbackrest restore", "it must start with the absolute path of "
	    "a program, because no shell is used");
	splits("", "it must start with the absolute path of a program, because "
	    "no shell is used");
	for (i = 0; i < WORDS_MAX - 1; i++)
		strcat(many, " b");
	is_int(words_split(many, &words, errmsg), 0, "so many words");
	strcat(many, " b");
	splits(many, "it has more than 32 words");
	memset(long_one, 'a', sizeof(long_one) - 1);
	long_one[sizeof(long_one) - 1] = '\0';
	splits(long_one, "it is longer than 1023 bytes");
	return done_testing();
}
