/* graphs.js - the graphs of the last 24 hours. */

const DAY_MINUTES = 1440;
const FEWEST_MINUTES = 10;
const MOST_TICKS = 4;
const TICK_MINUTES = [5, 10, 15, 30, 60, 120, 180, 360];

/*
 * The top of an axis is a round value whose half is round too.  It is at least
 * 1 MB or 1 s, so that a tiny value does not look like a peak.
 */
const SIZE_AXIS = {
	words: bytes,
	top: value => 2 ** Math.max(20, Math.ceil(Math.log2(Math.max(1, value)))),
};
const TIME_AXIS = {
	words: duration,
	top: value => 1e3 * ([1, 2, 4, 10, 20, 60, 240, 600, 1200, 3600, 14400, 43200]
	    .find(seconds => seconds * 1e3 >= value) ?? 86400 * Math.ceil(value / 86400e3)),
};
const GRAPHS = [
	["lag_bytes", "Lag in bytes", SIZE_AXIS],
	["lag_ms", "Lag in time", TIME_AXIS],
	["no_commit_ms", "Time without a commit", TIME_AXIS],
	["unacknowledged_bytes", "WAL not acknowledged", SIZE_AXIS],
];

const minutes = new Map();	/* minute -> { graph: value } */
let cursor = null;		/* the minute selected in the graphs */

function clock(minute) {
	return localTime(minute * 60).slice(11, 16);
}

function storeGraphs(graphs) {
	const first = graphs.from / 60, now = first + graphs.lag_bytes.length - 1;

	for (let minute = first; minute <= now; minute++)
		minutes.set(minute, Object.fromEntries(GRAPHS.map(([key]) =>
		    [key, graphs[key][minute - first]])));
	for (const minute of minutes.keys())
		if (minute > now || minute <= now - DAY_MINUTES)
			minutes.delete(minute);
}

/* Returns the range of minutes to draw: as much of the day as is known. */
function span() {
	const last = Math.max(...minutes.keys());
	const first = Math.min(...minutes.keys(), last - FEWEST_MINUTES + 1);

	return { first, last, count: last - first + 1 };
}

/* Builds SVG step paths, 100 units high.  A minute without data is a gap. */
function outline(values, top) {
	let line = "", area = "";

	values.forEach((value, x) => {
		const y = (100 - 100 * value / top).toFixed(1);

		if (value == null)
			return;
		line += values[x - 1] == null ? `M${x} ${y}h1` : `V${y}h1`;
		area += value > 0 ? `M${x} 100V${y}h1V100z` : "";
	});
	return { line, area };
}

/* Returns the minutes to label, which are round in the browser's time zone. */
function ticks({ first, count }) {
	const step = TICK_MINUTES.find(length => count <= length * MOST_TICKS);

	return Array.from({ length: count }, (_, i) => first + i).filter(minute =>
	    (minute - new Date(minute * 60e3).getTimezoneOffset()) % step === 0);
}

function timeAxis({ first, last, count }, labelled) {
	const zones = new Set([zone(first * 60), zone(last * 60)]);
	const day = minute => localTime(minute * 60).slice(0, 10);

	return [el("p.x-axis", labelled.map(minute => el("span",
	    { style: { left: `${100 * (minute - first) / count}%` } }, clock(minute)))),
	    el("p.zone", `Time in ${[...zones].join(", then ")}`,
		day(first) !== day(last) && ", since yesterday")];
}

function graphFigure([key, title, axis], range, labelled) {
	const { first, last, count } = range;
	const values = Array.from({ length: count }, (_, i) =>
	    minutes.get(first + i)?.[key]);
	const highest = Math.max(...values.map(value => value ?? -1));
	const top = axis.top(highest), { line, area } = outline(values, top);
	const at = minute => `at ${clock(minute)} ${zone(minute * 60)}`;
	let reading = highest < 0 ? "no data" : `highest ${axis.words(highest)}` +
	    (highest > 0 ? `, ${at(first + values.lastIndexOf(highest))}` : "");

	if (cursor != null)
		reading = `${axis.words(values[cursor - first])} ${at(cursor)}`;
	return el("figure", { "data-graph": key },
	    el("figcaption", el("b", title), el("small", reading)),
	    el("p.y-axis", [top, top / 2].map(value =>
		el("span", axis.words(value).replace(".0 ", " "))), el("span", "0")),
	    el("svg", { viewBox: `0 0 ${count} 100`, preserveAspectRatio: "none",
		tabindex: 0, role: "slider", "aria-label": title,
		"aria-valuemin": first, "aria-valuemax": last,
		"aria-valuenow": cursor ?? last, "aria-valuetext": reading },
		el("path.grid", { d: `M0 0H${count}M0 50H${count}` +
		    labelled.map(minute => `M${minute - first} 0V106`).join("") }),
		el("path.area", { d: area }), el("path.value", { d: line }),
		cursor != null && el("path.cursor",
		    { d: `M${cursor - first + .5} 0V100` })),
	    timeAxis(range, labelled));
}

function showGraphs() {
	const range = span(), labelled = ticks(range);

	if (cursor != null)
		cursor = Math.max(range.first, Math.min(range.last, cursor));
	show("graphs", GRAPHS.map(graph => graphFigure(graph, range, labelled)));
}

function pointAt(event) {
	const box = event.target.closest("svg")?.getBoundingClientRect();
	const { first, count } = span();

	cursor = box && event.type !== "pointerleave" ? first +
	    Math.floor(count * (event.clientX - box.left) / box.width) : null;
	showGraphs();
}

function stepCursor(event) {
	const step = { ArrowLeft: -1, ArrowRight: 1, PageDown: -60, PageUp: 60,
	    Home: -DAY_MINUTES, End: DAY_MINUTES, Escape: 0 }[event.key];

	if (step === undefined || event.altKey || event.metaKey)
		return;
	event.preventDefault();
	cursor = step === 0 ? null : (cursor ?? span().last) + step;
	showGraphs();
}
