/*
 * table_observed.c - prints the outages that failoverd observed while another
 * manager ran the cluster, and what failoverd would have done about them.
 *
 * Only the detection time was measured, so the table makes no claim about how
 * long a failover would have taken.
 */
#include "table_internal.h"

#include <inttypes.h>
#include <string.h>

static const struct column columns[] = {
	{ .title = "Began" },
	{ .title = "From -> to", .shrink_to = 10, .cut = 1 },
	{ .title = "Down", .right = true },
	{ .title = "failoverd would have" },
};

static void
fill_verdict(struct cell *cell, const json_t *item)
{
	const char *cause = table_text(item, "cause");
	char would[NAME_MAX_LEN + 1], after[48] = "", risk[48] = "";
	int64_t value;

	table_value(item, "would", "", would, sizeof(would));
	if (table_number(item, "detect_ms", &value))
		snprintf(after, sizeof(after), " after %.1f s",
		    (double)value / 1000);
	if (table_number(item, "risk_bytes", &value))
		snprintf(risk, sizeof(risk), ", %" PRId64 " bytes at risk",
		    value);
	if (cause == NULL || strcmp(cause, "unknown") == 0)
		snprintf(cell->text, CELL_MAX, "? (no agent saw the failure)");
	else if (strcmp(cause, "stopped") == 0)
		snprintf(cell->text, CELL_MAX, "- (stopped on purpose)");
	else if (would[0] == '\0')
		snprintf(cell->text, CELL_MAX,
		    "waited: no standby was known to have every commit");
	else
		snprintf(cell->text, CELL_MAX, "started promoting %s%s%s",
		    would, after, risk);
}

void
table_observed(FILE *out, const json_t *outages,
    const struct table_style *style)
{
	char from[NAME_MAX_LEN + 1], to[NAME_MAX_LEN + 1], stamp[64];
	const json_t *item;
	struct grid grid;
	int64_t ms;
	size_t i;

	if (json_array_size(outages) == 0) {
		fputs("No outage or failover has been observed yet.\n", out);
		return;
	}
	grid_init(&grid, columns, sizeof(columns) / sizeof(*columns),
	    json_array_size(outages), style);
	json_array_foreach(outages, i, item) {
		table_stamp(item, "time", stamp, sizeof(stamp));
		table_value(item, "from", "?", from, sizeof(from));
		table_value(item, "to", "-", to, sizeof(to));
		snprintf(grid.cell[i][0].text, CELL_MAX, "%.16s", stamp);
		snprintf(grid.cell[i][1].text, CELL_MAX, "%s -> %s", from, to);
		if (table_number(item, "gone_ms", &ms))
			snprintf(grid.cell[i][2].text, CELL_MAX, "%.1f s",
			    (double)ms / 1000);
		else
			snprintf(grid.cell[i][2].text, CELL_MAX, "%s",
			    table_text(item, "to") == NULL ? "ongoing" : "?");
		fill_verdict(&grid.cell[i][3], item);
	}
	grid_print(out, &grid);
}
