/* nodes.js - the replication tree, and the connection string. */

const SYNC_LABELS = {
	sync: "synchronous", joining: "becoming synchronous", async: "asynchronous",
};
const DISK_LABELS = {
	data: "Disk", wal: "WAL disk", tablespace: "Tablespace", state: "Agent's disk",
};
/* Connections are highlighted when this share of the usable ones is in use. */
const MANY_CONNECTIONS = 0.9;

function gauge(share, isHigh, ...text) {
	return el(isHigh ? "span.mark.care" : "span", el("span.gauge", el("i",
	    { style: { width: `${Math.min(100, Math.round(100 * share))}%` } })), text);
}

function connectionGauge({ used, max, reserved }) {
	return gauge(used / max, used >= MANY_CONNECTIONS * (max - reserved),
	    `${used} of ${max}`);
}

/* Returns a fact for each disk.  Directories on one disk are shown once. */
function diskFacts(disks) {
	const isSame = (a, b) => a.total_bytes === b.total_bytes &&
	    a.level === b.level &&
	    Math.abs(a.free_bytes - b.free_bytes) < a.total_bytes / 100;

	return Object.entries(disks ?? {}).filter(([, disk], i, all) =>
	    !all.slice(0, i).some(([, other]) => isSame(disk, other)))
	    .map(([kind, disk]) => {
		const share = 1 - disk.free_bytes / disk.total_bytes;

		return [DISK_LABELS[kind] ?? kind, gauge(share, disk.level !== "enough",
		    `${Math.round(100 * share)} % used, ${bytes(disk.free_bytes)} free`,
		    disk.level !== "enough" && `, ${disk.level}`)];
	    });
}

function versionText({ server_version: server, agent_version: agent }) {
	return [server && `PostgreSQL ${Math.floor(server / 1e4)}.${server % 1e4}`,
	    agent && `failoverd ${agent}`].filter(Boolean).join(", ");
}

function nodeFacts(node) {
	const rate = node.write_transactions_per_s;

	return el("dl.facts", [
	    ["Connections", node.connections && connectionGauge(node.connections)],
	    ["Writes", rate != null &&
		`${rate.toFixed(rate > 0 && rate < 10 ? 1 : 0)} transactions a second`],
	    ...diskFacts(node.reachable ? node.disks : null),
	    ["WAL", node.lsn && `${node.lsn}, timeline ${node.timeline ?? "?"}`],
	    ["Versions", versionText(node)],
	].map(([name, value]) => value && [el("dt", name), el("dd", value)]));
}

function nodeCard(status, node) {
	const tags = Object.entries(node.tags ?? {}).map(([name, value]) =>
	    value === true ? name : `${name}=${value}`);
	const maintenance = status.maintenance?.[node.name];

	return el(`div.node.${node.reachable ? node.role : "alarm"}`,
	    { "data-node": node.name },
	    el("p", el("b", node.name), ` ${node.role}, ${node.state}`),
	    !node.reachable && el("p.mark", "✕ not reporting",
		node.age_ms != null && ` for ${duration(node.age_ms)}`),
	    el("p.faint", el("small", `${node.host}:${node.port}`,
		node.voter ? ", votes" : ", has no vote",
		!status.stale && node.name === status.coordinator && ", coordinator",
		node.observed && ", only observed")),
	    nodeFacts(node),
	    [tags.join(", "), node.message,
		maintenance && `in maintenance until ${stamp(maintenance)}`,
		node.pending_restart && `restart pending: ${node.pending ?? "?"}`,
	    ].map(remark => remark && el("p", el("small", remark))));
}

function lagText(node) {
	return `lag ${bytes(node.lag_bytes)}, ${duration(node.lag_ms)}`;
}

function edge(node, source) {
	return el(`p.edge.${node.sync ?? ""}`,
	    el("span", SYNC_LABELS[node.sync] ?? "streaming",
		source && ` from ${source}`, ", "),
	    el("span", lagText(node)));
}

/*
 * Draws a node and those of "nodes" that stream from it.  Reports from
 * different moments can form a cycle, so each node is drawn only once.
 */
function branch(status, nodes, node, drawn, depth) {
	drawn.set(node, depth);
	const below = nodes.filter(other => other.reachable &&
	    other.upstream === node.name && !drawn.has(other));

	return [nodeCard(status, node), below.length > 0 && el("ul",
	    { "aria-label": `streaming from ${node.name}` },
	    below.map(other => el("li", edge(other),
		branch(status, nodes, other, drawn, depth + 1))))];
}

function syncText(status) {
	const names = status.nodes.filter(node => node.sync === "sync" ||
	    node.sync === "joining").map(node => node.name).join(", ");

	if (status.observed)
		return "The cluster's own manager controls synchronous replication.";
	if (status.sync_needed === 0 || (!names && status.sync_needed == null))
		return "Commits do not wait for a standby.";
	return `Commits wait for ${status.sync_needed ?? "some"} of: ` +
	    `${names || "no standby yet"}.`;
}

function voterText(status) {
	const { voters, reachable, needed } = status.quorum;
	const names = status.nodes.filter(node => node.voter).map(node => node.name);

	return [`Voters: ${names.join(", ")}; `,
	    el(reachable < voters ? "span.mark.care" : "span",
		`${reachable} of ${voters} reachable, ${needed} needed`),
	    status.stale ? `. No coordinator, epoch ${status.epoch}.` :
		`. Coordinator ${status.coordinator ?? "unknown"}, epoch ${status.epoch}.`];
}

/* Draws some of the nodes.  A tree may begin with a standby of another site. */
function forest(status, nodes) {
	const drawn = new Map(), trees = [];
	const feeds = node => nodes.some(other => other.reachable &&
	    other.upstream === node.name && !drawn.has(other));
	const isFedFromOutside = node => node.reachable && node.upstream &&
	    nodes !== status.nodes && !nodes.some(other => other.name === node.upstream);

	for (const isRoot of [node => node.role === "primary", isFedFromOutside,
	    node => !node.upstream && feeds(node), feeds])
		for (const node of nodes)
			if (!drawn.has(node) && isRoot(node))
				trees.push([isFedFromOutside(node) && edge(node, node.upstream),
				    el("li", branch(status, nodes, node, drawn, 0))]);
	const loose = nodes.filter(node => !drawn.has(node));

	return [trees.map(([above, tree]) => [above,
		el(`ul.tree.${Math.max(...drawn.values()) < 2 ? "wide" : ""}`, tree)]),
	    loose.length > 0 && el("ul.loose", { "aria-label": "not streaming" },
		loose.map(node => el("li", nodeCard(status, node),
		    node.lag_bytes != null && el("p", el("small", lagText(node))))))];
}

function siteGroup(status, { name, votes, if_lost: lost }) {
	return el("div.site", { "data-site": name },
	    el("h3", `Site ${name}, ${votes} ${votes === 1 ? "vote" : "votes"}`),
	    el(lost.stops_writes || lost.loses_commits ? "p.mark.care" : "p",
		`If it is lost: ${lost.text}.`),
	    forest(status, status.nodes.filter(node => node.site === name)));
}

function windowText({ open, opens, closes, steps, held, stopped }) {
	return el("p", { id: "window" },
	    opens && (open ? `Maintenance window: open until ${stamp(closes)}. ` :
		`Next maintenance window: ${stamp(opens)} until ${stamp(closes)}. `),
	    steps && (steps.length > 0 ? `It will ${steps.join("; ")}. ` : "Nothing is due. "),
	    (stopped ?? held) && `No step can begin now: ${stopped ?? held}.`);
}

function showNodes(status) {
	show("nodes", el("p", `Durability ${status.durability}. `, syncText(status)),
	    el("p", voterText(status)),
	    status.paused_until && el("p.mark.care", "Paused: no automatic failover ",
		`until ${stamp(status.paused_until)}.`),
	    status.window && windowText(status.window),
	    status.sites?.length > 0 ? status.sites.map(site => siteGroup(status, site)) :
		forest(status, status.nodes));
}

function showUri({ uri, gateways }) {
	const ports = [...new Set((gateways ?? []).map(gateway => gateway.port))];

	if (ports.length > 0) {
		show("uri", [...ports.map(port =>
		    el("p", el("code", `postgresql://127.0.0.1:${port}/postgres`))),
		    el("p.hint.faint", "This string is for the host of a gateway. For another ",
			"address, database, role or driver, run ",
			el("code", "failoverctl uri --gateway"), " with more options.")]);
		return;
	}
	show("uri", uri && [el("p", el("code", uri)), el("p.hint.faint",
	    "This string follows the primary. For another database, role or driver, ",
	    "run ", el("code", "failoverctl uri --help"), ".")]);
}

function showGateways(status) {
	show("gateways", rows(status.gateways ?? [], gateway =>
	    el("li", el("b", gateway.name),
		` at ${gateway.address}, port ${gateway.port}`,
		gateway.pool_size > 0 && ", with pooling",
		!gateway.problem && gateway.path !== "ok" && `, ${gateway.path ?? "unchecked"}`,
		gateway.problem && el("span.mark.alarm", ` ✕ ${gateway.problem}`))));
}
