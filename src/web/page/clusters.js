/* clusters.js - one line for each cluster in http_clusters. */

function clusterRow(line) {
	const { words, sign, tone } = verdictOf(line);
	const name = line.cluster ?? line.address;
	const port = /:\d+$/.test(line.address ?? "") ? "" : ":8008";

	return el(`li.${tone}`,
	    el("p", el("a", { href: line.address ?
		`http://${line.address}${port}/ui` : "#top" }, name),
		!line.address && " (this one)"),
	    el("p.mark", `${sign} ${words}`),
	    el("p", line.nodes == null ? line.cluster && line.address : "primary " +
		`${primaryOf(line)}, ${line.reachable} of ${line.nodes} reachable`),
	    el("p", line.text, line.warnings > 1 && ` (${line.warnings - 1} more)`));
}

function showClusters() {
	show("clusters", data.clusters && [rows(clusters, clusterRow),
	    clusters.some(line => line.health === "silent") && el("p.hint.faint",
		`If a cluster does not answer, check http_clusters on ${data.node} `,
		"and http in that cluster's failoverd.conf: by default an agent ",
		"listens on loopback only.")]);
}

function worstCluster() {
	const worst = clusters[0];

	return data.clusters && worst && el("p.one-line", el("a", { href: "#clusters" },
	    `Worst of ${counted(clusters.length, "cluster")}: `,
	    `${worst.cluster ?? worst.address}, ${verdictOf(worst).words}`));
}
