/*
 * json_text.c - text of any encoding as a JSON string.
 */
#include "json_text.h"

#include <stdlib.h>
#include <string.h>

/*
 * A text that is no UTF-8, because a server writes another encoding or a
 * letter was cut in two, would be no JSON, and the client without an answer.
 */
json_t *
control_text(const char *text)
{
	json_t *string = json_string(text);
	char *plain, *at;

	if (string != NULL)
		return string;
	plain = strdup(text);
	for (at = plain; at != NULL && *at != '\0'; at++)
		if ((unsigned char)*at >= 0x80)
			*at = '?';
	string = json_string(plain != NULL ? plain : "");
	free(plain);
	return string;
}
