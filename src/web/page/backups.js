/* backups.js - the points in time that each repository can restore. */

function windowLines(listed) {
	const error = data.restorable?.error ?? listed?.error;

	if (error)
		return el("p.mark.alarm", `✕ Could not read the repository: ${error}`);
	if (!listed)
		return el("p", "The repository is being read.");
	return [listed.windows.length === 0 && el("p.mark", "Nothing can be restored."),
	    listed.windows.map(({ from_us, to_us }, i) => el("p",
		i === 0 ? "Any point in time from " : "After a gap, from ",
		el("b", stamp(Math.min(Math.ceil(from_us / 1e6), to_us / 1e6))),
		" to ", el("b", stamp(to_us / 1e6)), ".")),
	    el("p.faint", `${counted(listed.backups, "backup")}, as of `,
		`${stamp(data.restorable.time)}.`)];
}

function outcomeLine(title, outcome) {
	return el("p", `${title}: ${outcome.time ? stamp(outcome.time) : "none yet"}.`,
	    outcome.failures > 0 && el("span.mark.alarm",
		` ✕ The last attempt failed: ${outcome.text}`));
}

function showBackups(status) {
	show("backups", rows(status.backups?.repositories ?? [], (repository, i) =>
	    el("li", el("h3", repository.setup.place),
		windowLines(data.restorable?.repositories[i]),
		repository.missing && el("p.mark.alarm",
		    `✕ The last backup was not found whole: ${repository.walk.text}`),
		outcomeLine("Last backup", repository.backup),
		outcomeLine("Last successful restore test", repository.test),
		repository.running && el("p", `In progress: ${repository.running.what} `,
		    `on ${repository.running.node}.`))));
}
