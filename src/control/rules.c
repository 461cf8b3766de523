/*
 * rules.c - the tables of this program, printed.
 *
 * Only shows what the core decides by; failover-rules(7) explains it, and a
 * test compares the two.  Reads no configuration, so that it answers when
 * nothing else works.
 */
#include "control/rules.h"

#include <inttypes.h>
#include <string.h>

#include "control/control_server.h"
#include "core/candidate.h"
#include "core/decide.h"
#include "core/duty.h"
#include "core/report_events.h"
#include "core/run.h"
#include "core/step.h"
#include "execute/hooks.h"
#include "checks/finding_table.h"
#include "lib/conf.h"
#include "lib/fail.h"
#include "lib/log.h"
#include "net/control.h"
#include "net/wire.h"

static const char *
or_dash(const char *text)
{
	return text[0] != '\0' ? text : "-";
}

static void
print_candidates(FILE *out)
{
	int i;

	fprintf(out, "# candidate\trule\ttext\n");
	for (i = 1; candidate_rule(i) != NULL; i++)
		fprintf(out, "candidate\t%d\t%s\n", i, candidate_rule(i));
}

static void
print_decisions(FILE *out)
{
	static const struct { enum reign_phase phase; const char *name; }
	phases[] = {
		{ REIGN_OPEN, "open" },
		{ REIGN_SEALING, "sealing" },
		{ REIGN_PROMOTING, "promoting" },
		{ REIGN_WATCHED, "observed" },
	};
	uint32_t i;
	size_t j;

	fprintf(out, "# decision\trow\tphases\tfact -> wanted\n");
	for (i = 0; i < decide_row_count(); i++) {
		struct decide_row row = decide_row(i);
		const char *comma = "";

		fprintf(out, "decision\t%" PRIu32 "\t", i + 1);
		for (j = 0; j < sizeof(phases) / sizeof(phases[0]); j++) {
			if ((row.phases & 1u << phases[j].phase) == 0)
				continue;
			fprintf(out, "%s%s", comma, phases[j].name);
			comma = ",";
		}
		fprintf(out, "\t%s\n", row.what);
	}
}

static void
print_news(FILE *out)
{
	uint32_t i;

	fprintf(out, "# news\trow\tfact\n");
	for (i = 0; report_events_row(i) != NULL; i++)
		fprintf(out, "news\t%" PRIu32 "\t%s\n", i + 1, report_events_row(i));
}

static void
print_orders(FILE *out)
{
	unsigned i;

	fprintf(out, "# order\ttext\n");
	for (i = 0; i < ORDER_COUNT; i++)
		fprintf(out, "order\t%s\n", order_name(i));
}

/* Rows are numbered within their order. */
static void
print_steps(FILE *out)
{
	unsigned number = 0, order = ORDER_COUNT;
	uint32_t i;

	fprintf(out, "# step\torder\trow\tcondition\tstep\twhy\n");
	for (i = 0; i < step_row_count(); i++) {
		struct step_row row = step_row(i);

		number = row.order == order ? number + 1 : 1;
		order = row.order;
		fprintf(out, "step\t%s\t%u\t%s\t%s\t%s\n",
		    order_name(row.order), number, row.condition,
		    step_name(row.step), or_dash(row.why));
	}
}

/* Rows are numbered within their role. */
static void
print_duties(FILE *out)
{
	const struct duty_row *row;
	enum duty_role role;
	uint32_t i;

	fprintf(out, "# duty\trole\trow\tcondition\ttried\tduty\twhy\n");
	for (role = 0; role < DUTY_ROLE_COUNT; role++)
		for (i = 0; (row = duty_row(role, i)) != NULL; i++)
			fprintf(out, "duty\t%s\t%" PRIu32 "\t%s\t%s\t%s\t%s\n",
			    duty_role_name(role), i + 1, row->condition,
			    duty_is_tried(row->duty) ? "yes" : "no",
			    duty_name(row->duty), or_dash(row->why));
}

/* Rows are numbered within their machine. */
static void
print_machines(FILE *out)
{
	const struct run_table *table;
	uint32_t number, i;

	fprintf(out, "# machine\tname\trow\tstep\tevent\tnext\tafter ms\t"
	    "why\n");
	for (number = 0; (table = run_table(number)) != NULL; number++)
		for (i = 0; i < table->row_count; i++) {
			const struct run_row *row = &table->rows[i];

			fprintf(out, "machine\t%s\t%" PRIu32
			    "\t%s\t%s\t%s\t%u\t%s\n", table->name, i + 1,
			    table->step_name(row->step),
			    table->event_name(row->event),
			    table->step_name(row->next), row->wait_ms,
			    or_dash(row->why));
		}
}

/* As it is typed; some settings take words. */
static void
print_value(FILE *out, const struct setting_row *row, int64_t value)
{
	if (row->words[0] != NULL)
		fprintf(out, "\t%s", row->words[value]);
	else if (row->unit != NULL)
		fprintf(out, "\t%" PRId64, value);
	else
		fprintf(out, "\t%s", row->unset != NULL ? row->unset : "unset");
}

static void
print_settings(FILE *out)
{
	fprintf(out, "# setting\tname\tdefault\tleast\tmost\tunit\thelp\n");
	SETTING_EACH(row) {
		fprintf(out, "setting\t%s", row->name);
		if (row->given_offset != 0)
			fprintf(out, "\tauto");
		else
			print_value(out, row, row->def);
		if (setting_is_line(row)) {
			fprintf(out, "\t-\t-\t-\t%s\n", row->help);
			continue;
		}
		print_value(out, row, row->min);
		print_value(out, row, row->max);
		fprintf(out, "\t%s\t%s\n", or_dash(row->unit), row->help);
	}
}

static void
print_findings(FILE *out)
{
	fprintf(out, "# check, finding\tcode\tseverity\ttext\tremedy\n");
	for (unsigned id = 0; id < FINDING_COUNT; id++) {
		const struct finding_row *row = &finding_rows[id];

		fprintf(out, "%s\t%s\t%s\t%s\t%s\n", id < CHECK_COUNT ? "check" :
		    "finding", row->code, severity_name(row->severity),
		    row->text, or_dash(row->remedy));
	}
}

static void
print_exits(FILE *out)
{
	fprintf(out, "# exit\tstatus\ttext\n");
#define X(name, status, text) fprintf(out, "exit\t%d\t%s\n", status, text);
	CONTROL_EXIT_LIST(X)
#undef X
}

static void
print_hooks(FILE *out)
{
	unsigned i;

	fprintf(out, "# hook\tname\tdeadline ms\twhen\n");
	for (i = 0; i < HOOK_COUNT; i++)
		fprintf(out, "hook\t%s\t%" PRIu32 "\t%s\n", hook_name(i),
		    hook_deadline_ms(i), hook_help(i));
}

static void
print_tags(FILE *out)
{
	fprintf(out, "# tag\tname\ttext\n");
#define X(name, text) fprintf(out, "tag\t%s\t%s\n", name, text);
	LOG_TAG_LIST(X)
#undef X
}

static void
print_protocol(FILE *out)
{
	unsigned i;

	fprintf(out, "# frame\tnumber\tname\n");
#define X(symbol, number, name) fprintf(out, "frame\t%d\t%s\n", number, name);
	FRAME_LIST(X)
#undef X
	fprintf(out, "# entry\tnumber\tname\n");
	for (i = CMD_NONE + 1; i < CMD_COUNT; i++)
		fprintf(out, "entry\t%u\t%s\n", i, command_name((uint8_t)i));
	fprintf(out, "# request\tname\n");
	for (i = 0; control_command(i) != NULL; i++)
		fprintf(out, "request\t%s\n", control_command(i));
}

static void
print_keys(FILE *out)
{
	unsigned i;

	fprintf(out, "# key\tname\n");
	for (i = 0; conf_key_name(i) != NULL; i++)
		fprintf(out, "key\t%s\n", conf_key_name(i));
}

int
rules_print(const char *topic, FILE *out, char *errmsg)
{
	if (strcmp(topic, "rules") != 0)
		return fail(errmsg,
		    "unknown topic \"%s\" for -D; the only topic is \"rules\"",
		    topic);
	print_candidates(out);
	print_decisions(out);
	print_news(out);
	print_orders(out);
	print_steps(out);
	print_duties(out);
	print_machines(out);
	print_settings(out);
	print_findings(out);
	print_exits(out);
	print_hooks(out);
	print_tags(out);
	print_keys(out);
	print_protocol(out);
	return 0;
}
