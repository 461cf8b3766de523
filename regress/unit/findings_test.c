/*
 * findings_test.c - tests that findings are counted, formatted and passed to
 * the callback.
 */
#include "lib/findings.h"

#include "tap.h"

static struct findings findings;
static char told[256];

static void
tell(const struct finding *finding)
{
	size_t len = strlen(told);

	snprintf(told + len, sizeof(told) - len, "%s/%s/%s ", finding->level,
	    finding->text, finding->hint != NULL ? finding->hint : "-");
}

int
main(void)
{
	size_t len;
	int i;

	findings.tell = tell;
	finding_pass(&findings, "p%d", 1);
	finding_note(&findings, "n%d", 2);
	finding_warn(&findings, "Look.", "w%d", 3);
	is_int(findings.failed, 0, "none of these is in the way");
	finding_fail(&findings, "Mend.", "f%d", 4);
	finding_fail(&findings, NULL, "f%d", 5);
	ok(findings.failed == 2 && findings.warned == 1, "they are counted");
	is_text(findings.first, "f4", "the first failure is kept");
	is_text(findings.hint, "Mend.", "... with its hint");
	is_text(findings.text,
	    "note: n2\nwarn: w3. Look.\nfail: f4. Mend.\n"
	    "fail: f5\n",
	    "a line for each but what passes");
	is_text(told,
	    "pass/p1/- note/n2/- warn/w3/Look. fail/f4/Mend. "
	    "fail/f5/- ",
	    "each is handed on");

	findings.tell = NULL;
	len = findings.len;
	for (i = 0; i < 40; i++)
		finding_fail(&findings, NULL, "%993s", "");
	is_text(findings.text + len + 32000,
	    "warn: further findings are omitted because the output is too "
	    "long\n",
	    "only whole lines are kept, and one line says so");
	is_int(findings.failed, 42, "the others count all the same");
	return done_testing();
}
