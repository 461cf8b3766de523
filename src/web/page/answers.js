/*
 * answers.js - the first screen: the verdict and the four answers.
 */

/* Maps each health value to its label, its symbol and its CSS class. */
const VERDICTS = {
	"healthy": ["healthy", "✓", "good"],
	"degraded": ["degraded", "▲", "care"],
	"no-primary": ["NO PRIMARY", "✕", "alarm"],
	"unknown": ["health unknown", "?", "alarm"],
	"silent": ["no answer", "?", "alarm"],
	"asking": ["loading", "…", ""],
};
const SIGNS = { good: "✓", care: "▲", alarm: "✕" };
const WIDE_SCREEN = matchMedia("(min-width: 1200px)");

function verdictOf(status) {
	const [words, sign, tone] = VERDICTS[status.health] ?? VERDICTS.unknown;

	if (status.primary && (status.writes ? status.writes.possible === false :
	    status.health === "no-primary"))
		return { words: "NO WRITES", sign: SIGNS.alarm, tone: "alarm" };
	if (status.stale && status.quorum?.reachable < status.quorum?.needed)
		return { words: "NO MAJORITY", sign: SIGNS.alarm, tone: "alarm" };
	return { words, sign, tone };
}

/* An agent without a coordinator cannot tell whether there is a primary. */
function primaryOf(status) {
	return status.primary ?? (status.health === "no-primary" ? "none" : "?");
}

function showVerdict(status, isOld) {
	const { words, sign, tone } = isOld ?
	    { words: "OUT OF DATE", sign: "?", tone: "alarm" } : verdictOf(status);
	const manager = status.observed?.manager;

	document.getElementById("top").className = tone;
	show("verdict", el("h1", { "aria-live": "polite" },
	    el("span", `${sign} ${status.cluster}:`), el("span", ` ${words}`)),
	    cutText(".short", status.stale ? `This is the local view of ${data.node}` :
		`Primary ${primaryOf(status)}`, `, as of ${stamp(data.time)}.`,
		status.observed && [" Only observed",
		    manager && `, managed by ${manager}`, ": failoverd makes no changes."]),
	    worstCluster());
}

/* Creates a paragraph that is cut after a few lines until it is clicked. */
function cutText(classes, ...children) {
	return el(`p.cut${classes}`, { tabindex: -1 }, children);
}

/* Shows an answer in a few words, followed by its details. */
function showAnswer(id, tone, words, ...details) {
	document.getElementById(id).parentNode.className = tone;
	show(id, el("p.answer.mark.one-line", tone && `${SIGNS[tone]} `, words),
	    details);
}

function showUnknown(id, text) {
	showAnswer(id, "", "? Cannot tell", cutText("", text));
}

/* ---- Can the application write? ---- */

function showWrites({ writes }, isOld) {
	if (isOld)
		showUnknown("writes", "This page has lost its agent. Open the web UI " +
		    "of another node.");
	else if (writes.possible == null)
		showUnknown("writes", writes.text);
	else
		showAnswer("writes", writes.possible ? "good" : "alarm",
		    writes.possible ? "Yes" : "No", cutText("", writes.text));
}

/* ---- What is wrong? ---- */

/*
 * Critical warnings come first, then those that degrade the cluster.  Among
 * these, a warning about the whole cluster or its primary precedes one about
 * another node.  What is silenced, or under way and on time, comes last.
 */
function mostSeriousFirst({ warnings, primary }) {
	const rank = ({ severity, degrades, node, in_progress, silenced_until }) =>
	    in_progress || silenced_until ? 4 : severity === "critical" ? 0 :
	    !degrades ? 3 : node && node !== primary ? 2 : 1;

	return [...warnings].sort((a, b) => rank(a) - rank(b));
}

function commandLine(status, { command, run_on }) {
	const host = status.nodes.find(node => node.name === run_on)?.host;

	return [run_on ? ["Run on ", el("b", run_on),
	    host && host !== run_on && ` (${host})`, ": "] : "Run: ",
	    el("code", command)];
}

function warningRows(status, warnings, paragraph) {
	return rows(warnings, warning => el(warning.degrades ? "li.degrades" : "li",
	    { title: warning.code ? `${warning.code} ${warning.subject}` : "" },
	    paragraph(warning.in_progress ? el("b", "In progress: ") :
		warning.silenced_until ?
		el("b", `Silenced until ${stamp(warning.silenced_until)}: `) :
		el("span.mark", warning.degrades ? "▲ " : "● "), warning.text),
	    warning.command && paragraph(commandLine(status, warning))));
}

function showWarnings(status) {
	const warnings = mostSeriousFirst(status);
	const rest = warnings.splice(WIDE_SCREEN.matches ? 3 : 1);
	const problems = status.warnings.filter(warning => !warning.in_progress);
	const tone = verdictOf(status).tone === "alarm" ? "alarm" : "care";

	if (warnings.length > 0)
		showAnswer("warnings", problems.length > 0 ? tone : "",
		    problems.length > 0 ? counted(problems.length, "warning") : "In progress",
		    warningRows(status, warnings, (...text) => cutText("", text)));
	else if (status.writes?.possible === false)
		showAnswer("warnings", "alarm", "Writes fail",
		    el("p", "There are no other warnings."));
	else if (status.health === "healthy")
		showAnswer("warnings", "good", "Nothing", el("p", "There are no warnings."));
	else
		showUnknown("warnings", "The cluster is not healthy, but has no warnings.");
	fold("more-warnings", `${rest.length} more`,
	    warningRows(status, rest, (...text) => el("p", text)));
}

/* ---- If the primary died now? ---- */

function showForecasts({ crash, host_lost }) {
	const [tone, words] = crash.fails_over ?
	    host_lost.fails_over ? ["good", "Failover"] : ["care", "Crash only"] :
	    host_lost.fails_over ? ["care", "Host only"] : ["alarm", "No failover"];

	showAnswer("next", tone, words,
	    cutText(".short", el("b", "Crash: "), sentence(crash.text)),
	    cutText("", el("b", "Host lost: "), sentence(host_lost.text)));
}

function showNext({ next, primary, observed }) {
	if (!next)
		showUnknown("next", `${data.node} has no coordinator. A failover needs ` +
		    "a majority of the voters.");
	else if (!primary)
		showAnswer("next", "", "No primary",
		    cutText("", "Open “Why” to see what the failover is waiting for."));
	else if (observed)
		showAnswer("next", "", "Not managed", cutText("", "failoverd would " +
		    `not act. If it managed the cluster: ${sentence(next.text)}`));
	else if (next.crash && next.host_lost)
		showForecasts(next);
	else
		showAnswer("next", next.node ? "good" : "alarm",
		    next.node ? "Failover" : "No failover", cutText("", sentence(next.text)));
}

function showExplain({ trace, last }) {
	show("explain", el("pre", trace?.join("\n") ?? "No coordinator is reachable."),
	    last && [el("h3", "The last decision",
		last.time && `, ${stamp(last.time)}`, `: ${last.what}`),
		el("pre", last.trace.join("\n"))]);
}

/* ---- Last backup? ---- */

function showLastBackup(status) {
	const repositories = status.backups?.repositories ?? [];
	const newest = kind => Math.max(0, ...repositories.map(repository =>
	    repository[kind].time ?? 0));
	const lost = repositories.find(({ missing }) => missing);
	const time = newest("backup"), tested = newest("test");
	const trouble = repositories.some(({ backup }) => backup.failures > 0) ?
	    "The last attempt failed. " : data.backup_is_late ?
	    "The next backup is overdue. " : repositories.some(({ test }) =>
	    test.failures > 0) ? "The last restore test failed. " : "";
	const ago = seconds => `${duration(Math.max(1, Math.round(data.time - seconds)) *
	    1000).replace(".0 ", " ")} ago`;

	if (repositories.length === 0)
		showAnswer("last-backup", "care", "None", cutText(".short",
		    "failoverd takes no backups. Run: ", el("code", "failoverctl backup setup")));
	else if (lost)
		showAnswer("last-backup", "alarm", "Not found", cutText(".short",
		    el("b", `${lost.setup.place}: `), lost.walk.text));
	else if (time === 0)
		showAnswer("last-backup", trouble ? "alarm" : "care", "None yet",
		    cutText(".short", trouble || "The first backup has not finished."));
	else
		showAnswer("last-backup", trouble ? "care" : "good", ago(time),
		    cutText(".short", trouble && el("b", trouble), `Taken ${stamp(time)}. `,
			tested ? `A restore was tested ${ago(tested)}.` :
			    "No restore has been tested."));
}
