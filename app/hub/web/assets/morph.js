// Makes the page like a newer version of itself. Every node that stands for the same thing stays, and with it what the
// reader has typed, chosen, opened, selected, scrolled and focused.

// identity returns what two nodes must have in common to stand for the same thing.
function identity(node) {
	if (!(node instanceof Element)) return node.nodeName;

	const names = ["id", "name", "action", "aria-label"].map((name) => node.getAttribute(name));
	const values = node.matches("option") ? [node] : node.matches("form") ? node.querySelectorAll("[type=hidden]") : [];
	return JSON.stringify([node.nodeName, names, [...values].map((v) => v.value)]);
}

// clues tell nodes of the same identity apart, the surest first. A link is never recognised by its position alone,
// because Enter would then open something else.
const address = (node) => node?.getAttribute?.("href");
const clues = [
	(node) => address(node) + node.textContent,
	(node) => address(node) ?? address(node.querySelector?.("a")),
	// The link of a row or item has a new address after each report.
	(node) => node.matches?.("tr[id] > th > a, li[id] > a") ? node.textContent : null,
	(node) => node.querySelector?.("summary")?.textContent.replace(/\d+|s\b/g, ""), // without counts and plurals
	(node) => node.nodeName === "A" ? null : node.getAttribute?.("class") ?? "",
	(node) => node.nodeName === "A" ? null : "",
];

// pair returns a map from the children of next to those of old that stand for the same thing.
function pair(old, next) {
	const pairs = new Map(), free = new Set(old.childNodes);
	for (const clue of clues) {
		const key = (node) => {
			const found = clue(node);
			return found == null ? null : identity(node) + found;
		};
		const candidates = Map.groupBy(free, key);
		candidates.delete(null);

		for (const node of next.childNodes) {
			const same = !pairs.has(node) && candidates.get(key(node))?.shift();
			if (!same) continue;
			pairs.set(node, same);
			free.delete(same);
		}
	}
	return pairs;
}

// copyText replaces only the part of a text that differs, so that a selection in the rest stays.
function copyText(old, next) {
	const a = old.data, b = next.data, shorter = Math.min(a.length, b.length);
	let start = 0, end = 0;
	while (start < shorter && a[start] === b[start]) start++;
	while (start + end < shorter && a.at(-1 - end) === b.at(-1 - end)) end++;
	old.replaceData(start, a.length - start - end, b.slice(start, b.length - end));
}

// copyAttributes leaves only "open" alone, which belongs to the reader.
function copyAttributes(old, next) {
	for (const name of new Set([...old.getAttributeNames(), ...next.getAttributeNames()])) {
		const value = next.getAttribute(name);
		if (name === "open" || value === old.getAttribute(name)) continue;
		if (value === null) old.removeAttribute(name);
		else old.setAttribute(name, value);
	}
}

// arrange makes nodes the children of parent. It moves the others around the one that has the focus.
function arrange(parent, nodes) {
	const wanted = new Set(nodes);
	for (const node of [...parent.childNodes]) if (!wanted.has(node)) node.remove();

	let at = parent.firstChild;
	for (const node of nodes) {
		const stays = node === at || node.parentNode === parent && node.contains(document.activeElement);
		if (stays) at = node.nextSibling;
		else parent.insertBefore(node, at);
	}
}

// remember returns a function that restores what a browser forgets when a node moves.
function remember(root) {
	const focus = document.activeElement, selection = getSelection();
	const { anchorNode, anchorOffset, focusNode, focusOffset, isCollapsed } = selection;
	const scrolled = [...root.querySelectorAll("[tabindex]")].map((e) => [e, e.scrollLeft, e.scrollTop]);
	const within = (node, offset) => [node, Math.min(offset, node.length ?? node.childNodes.length)];

	return () => {
		if (focus !== document.activeElement) focus.focus({ preventScroll: true });
		for (const [e, left, top] of scrolled) if (e.scrollLeft !== left || e.scrollTop !== top) e.scrollTo(left, top);

		const moved = selection.anchorNode !== anchorNode || selection.focusNode !== focusNode;
		if (!isCollapsed && moved && anchorNode.isConnected && focusNode.isConnected) {
			selection.setBaseAndExtent(...within(anchorNode, anchorOffset), ...within(focusNode, focusOffset));
		}
	};
}

// morph gives root the content of target. With holdRows, the rows of a table that stays keep their places: those that
// target lacks get the class "outdated", and new ones are left out. It returns the number of both.
export function morph(root, target, holdRows) {
	const restore = remember(root);
	// An element with an id is also found in another parent, such as a rollout that moves up among the failures.
	const named = new Map([...root.querySelectorAll("[id]")].map((e) => [identity(e), e]));

	function change(old, next) {
		if (old.isEqualNode(next)) return;
		if (!(old instanceof Element)) return copyText(old, next);
		copyAttributes(old, next);
		changeChildren(old, next);
	}

	function changeChildren(old, next) {
		const pairs = pair(old, next);
		for (const same of pairs.values()) named.delete(identity(same));

		if (holdRows && old.querySelector(":scope > tr[id]")) {
			const kept = new Set(pairs.values());
			for (const row of old.children) if (!kept.has(row)) row.classList.add("outdated");
		} else {
			for (const node of next.childNodes) if (!pairs.has(node)) pairs.set(node, fromElsewhere(node, old));
			arrange(old, [...next.childNodes].map((node) => pairs.get(node)));
		}
		for (const [node, same] of pairs) change(same, node);
	}

	function fromElsewhere(node, parent) {
		const same = named.get(identity(node));
		named.delete(identity(node));
		return same && !same.contains(parent) ? same : document.importNode(node);
	}

	changeChildren(root, target);
	restore();

	const missing = [...target.querySelectorAll("tr[id]")].filter((row) => !document.getElementById(row.id));
	return missing.length + root.querySelectorAll("tr.outdated").length;
}
