/*
 * control_compare.c - reads a pg_control in both ways, and compares the values.
 *
 * usage: control_compare DATA_DIR BIN_DIR
 */
#include <err.h>
#include <string.h>

#include "postgres/control_file.h"

int
main(int argc, char **argv)
{
	static struct control_file file;
	struct postgres_control printed;
	const unsigned char *one = (const unsigned char *)&printed;
	const unsigned char *other = (const unsigned char *)&file.values;
	char errmsg[ERRMSG_MAX] = "two arguments are needed";

	if (argc != 3 || control_file_read(argv[1], &file, errmsg) != 0 ||
	    control_file_ask(argv[1], argv[2], &printed, errmsg) != 0)
		errx(1, "%s", errmsg);
	if (!control_file_parse(&file))
		errx(1, "the layout is unknown");
	memset(printed.state, 0, sizeof(printed.state));
	printed.shut_down = false;
	for (size_t at = 0; at < sizeof(printed); at++)
		if (one[at] != other[at])
			errx(1, "struct postgres_control differs at byte %zu",
			    at);
	return 0;
}
