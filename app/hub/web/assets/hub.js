// Keeps the page up to date, and gives it keys. Without this script, everything works too; the page then shows its state until it is loaded again.
import { morph } from "./morph.js";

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

// Live updates. An event names the hub's revision, which changes with the fleet and at least every 20 seconds. The page
// then fetches itself again. So all times are the hub's, and the script never lets one grow older by itself.
let shown = document.body.dataset.revision, shownAt = Date.now(), announced = shown;
let paused = stored("paused") === "yes", fetching = false;
// trouble says why the page cannot follow the hub, and can have a button. It is null while the page can.
let trouble = null;
// place is the element of the content that last had the focus.
let place = main;
main.addEventListener("focusin", (e) => { place = e.target; });

const exact = (time) => new Date(time).toUTCString().replace(/^\w+, 0?(.+) (\d+:\d+):.*/, "$1, $2 UTC");

// explain says whether the page is current. Where it is not, "just now" would become false, so times are exact there.
function explain() {
	const state = ` This page shows the state of ${exact(shownAt)}.`;
	notice("paused", paused ? "Live updates are paused." + state : "", "Resume", togglePause);
	notice("trouble", trouble && !paused ? trouble.text + state : "", trouble?.button, () => location.reload());

	for (const t of main.querySelectorAll(`${paused || trouble ? "" : ".outdated"} time:not(.exact)`)) {
		t.classList.add("exact");
		t.textContent = exact(t.dateTime);
	}
}

// show puts new content into the page. If rows come or go, the reader decides when.
function show(content, holdRows) {
	const n = morph(main, content, holdRows);
	notice("rows", n === 0 ? "" : `${n} ${n === 1 ? "row was" : "rows were"} added or removed.`, "Show", (e) => {
		if (e.target === document.activeElement) (place.isConnected ? place : main).focus({ preventScroll: true });
		show(content, false);
		explain();
	});
}

// load fetches the page and shows it. It returns the trouble, or null.
async function load() {
	const answer = await fetch(location.href, { headers: { "Gyrum-Live": "1" }, signal: AbortSignal.timeout(30000) });
	const page = new DOMParser().parseFromString(await answer.text(), "text/html");
	if (paused) return null;
	if (answer.status === 401) return { text: "You are signed out.", button: "Sign in" };
	if (answer.redirected) {
		if (!document.querySelector("input:focus")) location.replace(answer.url);
		return { text: "This page has moved.", button: "Follow" };
	}

	const revision = answer.headers.get("Gyrum-Revision"); // the error page of a proxy has none
	if (!revision) return { text: page.querySelector("#sentence")?.textContent ?? "No connection to the hub." };
	[shown, shownAt] = [revision, Date.now()];
	show(page.body, true);
	return null;
}

async function update() {
	if (fetching || paused) return;
	fetching = true;
	const before = announced;
	trouble = await load().catch(() => ({ text: "No connection to the hub." }));
	fetching = false;
	explain();
	if (announced !== before && announced !== shown) setTimeout(update, 500);
}

function togglePause() {
	paused = !paused;
	store("paused", paused ? "yes" : "no");
	labelPause();
	explain();
	update();
}

const pause = document.getElementById("pause");
function labelPause() {
	pause.hidden = false;
	pause.textContent = paused ? "Resume live updates" : "Pause live updates";
}

// A browser does not connect again after an error status, and does not notice a connection that has died silently.
// So the page does that itself at the time due, which each event postpones.
const afterSilence = 45000, afterError = 3000;
let source, due;
function listen() {
	source?.close();
	source = new EventSource("/infra/live");
	due = Date.now() + afterSilence;
	source.onmessage = (e) => {
		[announced, due] = [e.data, Date.now() + afterSilence];
		if (announced !== shown || trouble) update();
	};
	source.onerror = () => {
		source.close();
		due = Date.now() + afterError;
	};
}

if (shown) {
	listen();
	setInterval(() => {
		if (Date.now() < due) return;
		listen();
		update();
	}, 1000);

	pause.addEventListener("click", togglePause);
	labelPause();
	explain();
	// A click on "Show" takes neither the focus nor the selection.
	document.querySelector("#rows button").addEventListener("mousedown", (e) => e.preventDefault());
}

setInterval(() => {
	for (const t of paused || trouble ? [] : document.querySelectorAll(".countdown")) {
		const s = Math.max(0, Math.floor((Date.parse(t.dateTime) - Date.now()) / 1000)), m = Math.floor(s / 60), h = Math.floor(m / 60);
		t.textContent = m < 1 ? `${s} s` : h < 1 ? `${m} min ${s % 60} s` : h < 24 ? `${h} h ${m % 60} min` : `${Math.floor(h / 24)} d ${h % 24} h`;
	}
}, 1000);

// A double click sends a form once. Otherwise the browser would show the answer to the second, such as a used link.
let sent = null;
addEventListener("submit", (e) => {
	if (e.target.method !== "post") return;
	if (e.target === sent?.target && e.timeStamp - sent.timeStamp < 2000) e.preventDefault();
	else sent = { target: e.target, timeStamp: e.timeStamp };
});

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
	const at = links.indexOf(place);
	links[Math.min(links.length - 1, Math.max(0, at + by))].focus();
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
