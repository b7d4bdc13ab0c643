// Keeps the page up to date, and gives it keys. Without this script, everything works too; the page then shows its state until it is loaded again.
"use strict";

const main = document.querySelector("main");
const stored = (name) => { try { return localStorage.getItem(name); } catch { return null; } };
const store = (name, value) => { try { localStorage.setItem(name, value); } catch { /* private windows may forbid it */ } };

// A notice has a text and perhaps a button. Only what changes is written, so that a screen reader does not begin again.
function notice(id, text, button, act) {
	const p = document.getElementById(id), label = p.querySelector("span"), b = p.querySelector("button");
	p.hidden = !text;
	if (label.textContent !== text) label.textContent = text;
	if (!b) return;
	b.hidden = !button;
	if (b.textContent !== button) b.textContent = button ?? "";
	b.onclick = act;
}

// Live updates. An event only says that something has changed. The page then fetches itself again, and what changed takes its place.
let paused = stored("paused") === "yes";
let shown = document.body.dataset.revision;
let fetching = false, wanted = false, waiting = null;

async function update() {
	if (fetching) { wanted = true; return; }
	fetching = true;
	try {
		const answer = await fetch(location.href, { headers: { "Gyrum-Live": "1" } });
		if (answer.status === 401) {
			notice("trouble", "You are signed out. This page is out of date.", "Sign in", () => location.reload());
			return;
		}
		if (answer.redirected) { location.replace(answer.url); return; }
		if (answer.status === 404) { location.reload(); return; }
		if (answer.status === 503) notice("trouble", "This page is out of date: " + await answer.text());
		if (!answer.ok) return;
		shown = answer.headers.get("Gyrum-Revision");
		place(new DOMParser().parseFromString(await answer.text(), "text/html").body);
	} catch { /* the next event tries again */ } finally {
		fetching = false;
		if (wanted) { wanted = false; setTimeout(update, 500); }
	}
}

const rows = (root) => [...root.querySelectorAll("tr[id]")];

// place puts new content into the page. Rows that exist change where they are. If rows come or go, the reader decides when.
function place(next) {
	const after = new Set(rows(next).map((r) => r.id)), before = rows(main);
	const gone = before.filter((r) => !after.has(r.id)), come = after.size - (before.length - gone.length);
	if (before.length === 0 && !main.contains(document.activeElement)) { // there is nothing to lose
		main.replaceChildren(...next.childNodes);
		return;
	}
	morph(main, next);
	for (const r of gone) r.classList.add("outdated");
	waiting = gone.length + come > 0 ? next : null;
	const n = gone.length + come;
	notice("rows", n === 0 ? "" : n === 1 ? "1 row was added or removed." : n + " rows were added or removed.", "Show", () => {
		const top = scrollY;
		main.replaceChildren(...waiting.childNodes);
		notice("rows", "");
		scrollTo(0, top);
		main.focus({ preventScroll: true });
	});
}

// morph makes one element like another, and leaves alone what is the same, what somebody has opened, and what somebody has selected.
function morph(old, next) {
	if (old.isEqualNode(next) || old.id === "filter" && next.id === "filter" && old.contains(document.activeElement)) return;
	const selection = getSelection();
	if (!selection.isCollapsed && selection.containsNode(old, true) && old.children.length === 0) return;
	for (const a of next.attributes) if (a.name !== "open" && old.getAttribute(a.name) !== a.value) old.setAttribute(a.name, a.value);
	if (old.tagName === "TBODY") {
		for (const r of old.children) {
			const same = next.querySelector("#" + CSS.escape(r.id));
			if (same) morph(r, same);
		}
		return;
	}
	const a = [...old.children], b = [...next.children];
	if (a.length > 0 && a.length === b.length && a.every((e, i) => e.tagName === b[i].tagName) && textOf(old) === textOf(next)) {
		a.forEach((e, i) => morph(e, b[i]));
		return;
	}
	const links = (e) => [...e.querySelectorAll("a, button, summary")], focus = links(old).indexOf(document.activeElement);
	old.replaceChildren(...[...next.childNodes].map((n) => n.cloneNode(true)));
	if (focus >= 0) links(old)[focus]?.focus({ preventScroll: true });
}

// textOf returns the text that is directly in an element.
const textOf = (e) => [...e.childNodes].filter((n) => n.nodeType === 3).map((n) => n.data.trim()).join(" ");

if (shown && window.EventSource) {
	let lost = null, timer = null;
	const source = new EventSource("/infra/live");
	source.addEventListener("message", (e) => {
		clearTimeout(timer);
		lost = timer = null;
		notice("trouble", "");
		if (e.data !== shown && !paused) update();
	});
	source.addEventListener("error", () => {
		lost ??= new Date().toLocaleTimeString([], { hour: "2-digit", minute: "2-digit" });
		timer ??= setTimeout(async () => {
			const answer = await fetch("/infra/live", { method: "HEAD" }).catch(() => null);
			if (answer?.status === 401) notice("trouble", "You are signed out. This page is out of date.", "Sign in", () => location.reload());
			else notice("trouble", "No connection to the hub since " + lost + ". This page is out of date.");
		}, 3000);
	});
	const pause = document.getElementById("pause");
	const label = () => { pause.hidden = false; pause.textContent = paused ? "Resume live updates" : "Pause live updates"; };
	pause.addEventListener("click", () => {
		paused = !paused;
		store("paused", paused ? "yes" : "no");
		label();
		if (!paused) update();
	});
	label();
}

// Times grow older while somebody looks at them.
setInterval(() => {
	for (const t of document.querySelectorAll("time")) {
		const seconds = (Date.now() - Date.parse(t.dateTime)) / 1000, past = Math.abs(seconds);
		const [n, unit] = past < 3600 ? [past / 60, "minute"] : past < 172800 ? [past / 3600, "hour"] : [past / 86400, "day"];
		const text = past < 60 ? "just now" : Math.floor(n) + " " + unit + (Math.floor(n) === 1 ? "" : "s") + (seconds < 0 ? " from now" : " ago");
		if (!t.classList.contains("exact") && t.textContent !== text) t.textContent = text;
	}
}, 30000);

setInterval(() => {
	for (const t of paused ? [] : document.querySelectorAll(".countdown")) {
		const s = Math.max(0, Math.floor((Date.parse(t.dateTime) - Date.now()) / 1000)), m = Math.floor(s / 60), h = Math.floor(m / 60);
		t.textContent = m < 1 ? `${s} s` : h < 1 ? `${m} min ${s % 60} s` : h < 24 ? `${h} h ${m % 60} min` : `${Math.floor(h / 24)} d ${h % 24} h`;
	}
}, 1000);

// Keys, as in other tools for operators. They can be switched off, because some people speak to their computer.
const keys = document.getElementById("keys");
let on = stored("keys") !== "no", first = "";
const pages = { c: "/infra", h: "/infra/hosts", r: "/infra/rollouts", e: "/infra/events", x: "/infra/health" };
const describe = () => { keys.hidden = false; keys.textContent = on ? "Disable shortcuts" : "Enable shortcuts"; };
keys?.addEventListener("click", () => { on = !on; store("keys", on ? "yes" : "no"); describe(); });
if (keys) describe();

function step(by) {
	const links = [...main.querySelectorAll("tbody th a")];
	if (links.length === 0) return;
	const at = links.findIndex((a) => a === document.activeElement || a.closest("tr").classList.contains("at"));
	main.querySelector("tr.at")?.classList.remove("at");
	const next = links[Math.min(links.length - 1, Math.max(0, at + by))];
	next.closest("tr").classList.add("at");
	next.focus();
}

addEventListener("keydown", (e) => {
	if (!on || e.ctrlKey || e.metaKey || e.altKey || e.target.closest?.("input, textarea, select")) return;
	if (first === "g" && pages[e.key]) { location.href = pages[e.key]; return; }
	first = e.key;
	switch (e.key) {
	case "j": step(1); break;
	case "k": step(-1); break;
	case "/": e.preventDefault(); addEventListener("keyup", () => document.getElementById("find").select(), { once: true }); break; // not to type it there
	case "?": notice("help", "Shortcuts: j and k move, Enter opens, / searches, g then c, h, r, e or x goes to a page.", "Close", () => notice("help", "")); break;
	}
});
