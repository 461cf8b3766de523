/* elements.js - creates elements, and brings the document up to date. */

const SVG = "http://www.w3.org/2000/svg";

/*
 * Creates an element, as in el("p.faint", {ATTRIBUTE: VALUE}, CHILD...).
 * Children that are false or null are omitted.
 */
function el(selector, ...children) {
	const [tag, ...classes] = selector.split(".");
	const element = tag === "svg" || tag === "path" ?
	    document.createElementNS(SVG, tag) : document.createElement(tag);

	element.classList.add(...classes.filter(Boolean));
	for (const child of children.flat(Infinity)) {
		if (typeof child === "string" || child instanceof Node)
			element.append(child);
		else if (child?.style)
			Object.assign(element.style, child.style);
		else if (child)
			for (const [name, value] of Object.entries(child))
				element.setAttribute(name, value);
	}
	return element;
}

/* Updates only the DOM nodes that differ, to preserve focus and selection. */
function update(old, fresh) {
	const children = [...fresh.childNodes];

	children.forEach((child, i) => {
		const there = old.childNodes[i];

		if (!there)
			old.append(child);
		else if (there.nodeName !== child.nodeName)
			there.replaceWith(child);
		else if (child instanceof Element) {
			updateAttributes(there, child);
			update(there, child);
		} else if (there.data !== child.data)
			there.data = child.data;
	});
	while (old.childNodes.length > children.length)
		old.lastChild.remove();
}

function updateAttributes(old, fresh) {
	for (const name of old.getAttributeNames())
		if (!fresh.hasAttribute(name))
			old.removeAttribute(name);
	for (const { name, value } of fresh.attributes) {
		if (name === "style")
			old.style.cssText = value;
		else if (old.getAttribute(name) !== value)
			old.setAttribute(name, value);
	}
}

/* Replaces the content of an element, and hides its section if it is empty. */
function show(id, ...children) {
	const place = document.getElementById(id), fresh = el("div", children);

	if (place.parentNode.localName === "section")
		place.parentNode.hidden = !fresh.hasChildNodes();
	update(place, fresh);
}

function rows(items, draw) {
	return items.length > 0 && el("ul.rows", items.map(draw));
}

/* Fills a details element, which stays open or closed as the user left it. */
function fold(id, summary, content) {
	const place = document.getElementById(id);

	place.hidden = !content;
	update(place, el("div", el("summary", summary), content));
}
