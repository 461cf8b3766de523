/* history.js - the availability, and failovers and outages in one list. */

const PHASES = ["detect", "seal", "promote", "first_commit"];
const HISTORY_OPEN = 3;		/* entries that are not folded away */

function measured(item) {
	return PHASES.reduce((sum, phase) => sum + item.phases[`${phase}_ms`], 0);
}

/* Describes the length of an outage, of which only bounds may be known. */
function outageLength({ outage_ms, least_ms, most_ms, ongoing }) {
	if (ongoing)
		return `${least_ms === 0 ? "possibly " : ""}${duration(outage_ms)} so far`;
	if (most_ms == null)
		return `at least ${duration(least_ms)}`;
	return duration(least_ms) === duration(most_ms) ? duration(outage_ms) :
	    `${duration(least_ms)} to ${duration(most_ms)}`;
}

function lossText(item) {
	if (!item.opened)
		return el("span.mark.care", "The node has not become read-write.");
	/* A restore gives up commits on purpose, whatever lost_bytes says. */
	if (item.cause === "restore")
		return item.loss && el("span.mark.care", sentence(item.loss));
	if (item.lost_bytes === 0)
		return "Nothing lost.";
	return el("span.mark.alarm", "✕ ", item.lost_bytes == null ?
	    "An unknown number of commits may be lost" :
	    `At least ${bytes(item.lost_bytes)} of WAL may be lost`,
	    item.lossy && ", which the operator accepted", ".");
}

function phaseBar(item, longest) {
	const ms = phase => item.phases[`${phase}_ms`];
	const name = phase => phase === "detect" && item.cause === "switchover" ?
	    "stop" : phase.replace("_", " ");

	return [el("div.bar", { "aria-hidden": true },
		{ style: { width: `${100 * measured(item) / longest}%` } },
		PHASES.filter(phase => ms(phase) != null).map(phase =>
		    el(`i.${phase}`, { style: { flexGrow: ms(phase) } }))),
	    el("ul.phases", PHASES.map(phase => el("li", el(`i.${phase}`),
		`${name(phase)} ${duration(ms(phase))}`)))];
}

/* "outage" is the outage that the failover ended, if the agent recorded one. */
function failoverRow(item, outage, longest) {
	const length = outage ? outageLength(outage) :
	    item.opened && item.outage_ms != null && duration(item.outage_ms);
	/* The outage may have begun earlier or for another reason. */
	const prolonged = outage && outage.cause !== item.cause;

	return el("li", { "data-epoch": item.epoch },
	    el("p", el("b", `${item.from ?? "none"} → ${item.to ?? "none"}`,
		length && `, outage ${length}`),
		el("span.faint", ` at ${stamp(item.time)}, epoch ${item.epoch}`)),
	    el("p", `Cause: ${sentence(prolonged ? outage.why : item.why)} `, lossText(item)),
	    measured(item) > 0 && phaseBar(item, longest));
}

function outageRow(outage) {
	return el("li", el("p", el(outage.ongoing ? "b.mark.alarm" : "b",
	    `Outage ${outageLength(outage)}`),
	    el("span.faint", ` at ${stamp(outage.time)}`)),
	    el("p", `Cause: ${sentence(outage.why)}`));
}

function observedRow(item) {
	return el("li", el("p", el("b", `${item.from} → ${item.to ?? "none"}`,
	    item.to && `, outage ${duration(item.gone_ms)}`),
	    el("span.faint", ` at ${stamp(item.time)}, only observed`)),
	    el("p", `Cause: ${item.cause}.`, item.would && " failoverd would have " +
		`started to promote ${item.would} after ${duration(item.detect_ms)}.`));
}

function availabilityLine({ since, percent, outages, outage_ms, longest }) {
	/* A cluster that had an outage must not be rounded up to 100 %. */
	const shown = Math.min(outages > 0 ? 99.999 : 100, Number(percent.toFixed(3)));
	const isBound = data.outages.some(one => one.ongoing && one.least_ms === 0);

	return el("p", { id: "availability" }, isBound && "At least ",
	    el("b", `${shown} % available`),
	    ` since ${stamp(since)}: `, outages === 0 ? "no outage" :
		`${counted(outages, "outage")}, ${duration(outage_ms)} in total`, ".",
	    longest && ` The longest lasted ${outageLength(longest)}, at ` +
		`${stamp(longest.time)}.`);
}

function showHistory() {
	const failovers = data.history.filter(item => item.cause !== "founded");
	const longest = Math.max(1, ...failovers.map(measured));
	const outages = data.outages ?? [];
	const ended = failovers.map(item =>
	    outages.find(outage => outage.epoch === item.epoch));
	const entries = [
	    ...failovers.map((item, i) => [item.time, failoverRow(item, ended[i], longest)]),
	    ...outages.filter(outage => !ended.includes(outage)).map(outage =>
		[outage.time, outageRow(outage)]),
	    ...data.observed.map(item => [item.time, observedRow(item)]),
	].sort((a, b) => b[0] - a[0]).map(([, row]) => row);
	const rest = entries.splice(HISTORY_OPEN);

	show("history", data.availability?.percent != null &&
	    availabilityLine(data.availability),
	    rows(entries, row => row) || el("p", "None yet."));
	fold("more-history", `${rest.length} earlier`, rows(rest, row => row));
}
