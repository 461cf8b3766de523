/* format.js - writes sizes, durations and times as text. */
"use strict";

function bytes(count) {
	const units = ["B", "kB", "MB", "GB", "TB", "PB"];
	let unit = 0;

	if (count == null)
		return "?";
	for (; count >= 1024 && unit < units.length - 1; unit++)
		count /= 1024;
	return `${count.toFixed(unit > 0 && count < 10 ? 1 : 0)} ${units[unit]}`;
}

function duration(ms) {
	if (ms == null)
		return "?";
	if (ms < 1000)
		return `${ms} ms`;
	if (ms < 120e3)
		return `${(ms / 1e3).toFixed(ms < 10e3 ? 1 : 0)} s`;
	if (ms < 7200e3)
		return `${Math.round(ms / 60e3)} min`;
	return ms < 172800e3 ? `${Math.round(ms / 3600e3)} h` :
	    `${Math.round(ms / 86400e3)} d`;
}

/* Names the browser's time zone at the given time, as in "UTC+5:30". */
function zone(seconds) {
	const east = -new Date(seconds * 1000).getTimezoneOffset();
	const hours = Math.floor(Math.abs(east) / 60), rest = Math.abs(east) % 60;

	return east === 0 ? "UTC" :
	    `UTC${east > 0 ? "+" : "-"}${hours}${rest > 0 ? `:${rest}` : ""}`;
}

/* Formats "2026-03-01 02:30:15" in the time zone of the browser. */
function localTime(seconds) {
	const time = new Date(seconds * 1000);

	return new Date(time - time.getTimezoneOffset() * 60e3).toISOString()
	    .slice(0, 19).replace("T", " ");
}

function stamp(seconds) {
	return `${localTime(seconds)} ${zone(seconds)}`;
}

function counted(count, noun) {
	return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

/* Adds a full stop to a text that has none. */
function sentence(text) {
	return /[.!?]$/.test(text) ? text : `${text}.`;
}
