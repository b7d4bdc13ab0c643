package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
)

// reader is a window on a hub whose simulated hosts a test lets drift and recover.
type reader struct {
	*browser
	s *simulated
	// reports is the number of the last report.
	reports *int64
}

// In the simulated fleet, the host at driftsLike differs in sshd_config, the one at lacksLike lacks
// a package, and the one at syncedLike is in sync.
const driftsLike, lacksLike, syncedLike = 0, 41, 1

// report lets hosts report what another one has, and waits until the hub knows that.
func (r reader) report(like int, hosts ...string) {
	r.t.Helper()
	for _, host := range hosts {
		report := r.s.report(like)
		report.Host, report.Status.Check.Catalog.Digest = host, r.s.digests[host]
		r.send(report)
	}
}

func (r reader) send(report *message.Report) {
	r.t.Helper()
	*r.reports++
	report.Number = *r.reports
	publish(r.t, r.f.broker.Conn, report)
	r.f.await("the report is there", func(*view.Fleet) bool {
		h, _, _ := r.f.fleet.Host(report.Host, time.Now())
		return h.Found.Number == report.Number
	})
}

// says waits until a part of the page contains a text.
func (b *browser) says(selector, text string) {
	b.t.Helper()
	b.await(fmt.Sprintf(`document.querySelector(%q).innerText.includes(%q)`, selector, text))
}

// want fails unless the value of a script, as a string, is the expected one now.
func (b *browser) want(script, expected string) {
	b.t.Helper()
	if got := b.eval[string](`String(` + script + `)`); got != expected {
		b.t.Errorf("%s is %q, not %q", script, got, expected)
	}
}

func (b *browser) script(text string) {
	b.t.Helper()
	b.eval[chromedp.Void]("{" + text + "}")
}

const (
	focusedLink = `document.activeElement.closest("a")?.textContent`
	rowsNotice  = `document.querySelector("#rows:not([hidden]) span")?.textContent`
	greyRows    = `[...document.querySelectorAll("tr.outdated")].map((r) => r.id)`
	ageingTimes = `/just now| ago/.test(document.querySelector("main").innerText)`
)

const sshdConfig = "file:/etc/ssh/sshd_config"

// openChange opens the page of a resource's pending change.
func (r reader) openChange(resource string) {
	changes := r.f.fleet.View(filter.Filter{}, time.Now()).Changes
	at := slices.IndexFunc(changes, func(c view.Change) bool { return c.Resource.ID == resource })
	r.open("/infra/changes/" + changes[at].Key)
}

func TestThePagesInABrowserFollowTheHub(t *testing.T) {
	b := browseEmptyHub(t)
	s, reports := b.f.simulate(4), new(int64(1))
	for _, c := range []struct {
		name string
		test func(reader)
	}{
		{"typed text and options", reader.keepsAForm},
		{"sections, selection and scrolling", reader.keepsSections},
		{"the focus among links", reader.keepsTheFocus},
		{"the focus on a resource", reader.keepsAResource},
		{"rows that leave and return", reader.countsRows},
		{"the button Show", reader.showsRows},
		{"attributes", reader.dropsAttributes},
		{"random pages", reader.morphsAnything},
		{"a subject that goes and returns", reader.outlivesItsSubject},
		{"heartbeats", reader.renewsTimes},
		{"a pause", reader.pauses},
		{"a lost hub and a lost session", reader.losesTheHub},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := reader{b.in(t), s, reports}
			r.report(driftsLike, "web-1", "web-2", "web-3")
			r.report(syncedLike, "db-4")
			c.test(r)
		})
	}
	if len(*b.reports) > 0 {
		t.Errorf("the browser says: %q", *b.reports)
	}
}

func (r reader) keepsAForm() {
	record := func(kind string) {
		noError(r.t, r.f.hub.store.Record(r, view.Event{Kind: kind, Text: "an event of the kind " + kind}))
		r.f.fleet.Refresh()
		r.says("h1", kind)
	}
	r.open("/infra/events")
	record("kind-m")
	r.do(typeInto("#find", "role:"), typeInto(`[name="host"]`, "web"), typeInto(`[name="kind"]`, "kind-m"),
		typeInto(`[name="text"]`, "harden"+kb.ArrowLeft+kb.ArrowLeft))

	const fields = `[...document.querySelectorAll("input, select")].map((e) => e.value)`
	record("kind-a")
	r.do(chromedp.KeyEvent("X"))
	r.want(fields, "role:,web,kind-m,hardXen")
	r.want(`document.querySelector("select").textContent.includes("kind-a")`, "true")

	r.do(click("#rows button"), chromedp.KeyEvent("Y"))
	r.says("table", "kind-a")
	r.want(fields, "role:,web,kind-m,hardXYen")

	r.do(click("h1"))
	record("kind-b")
	r.want(fields, "role:,web,kind-m,hardXYen")
}

func (r reader) keepsSections() {
	defer r.resize(320)()
	r.openChange(sshdConfig)
	const sections = `[...document.querySelectorAll("details")].map((d) => d.open)`
	r.want(sections, "true,true,false")
	r.script(`const [diff, hosts, declared] = document.querySelectorAll("details");
		hosts.open = false; declared.open = true;
		diff.querySelector(".diff").scrollLeft = 10;
		getSelection().selectAllChildren(diff.querySelector(".a"));`)

	// The rollout adds a section before those that the reader has changed.
	r.report(driftsLike, "db-4")
	r.says("main", "4 hosts")
	v := r.f.fleet.View(filter.Filter{}, time.Now())
	id := r.f.approve(v, "", nil, func(x *approval.Text) {
		for _, c := range v.Changes {
			x.What = append(x.What, approval.What{Key: c.Key, Digest: c.Digest, Text: c.Resource.ID})
		}
	})
	r.shows("#rollout-" + id)
	r.want(sections, "true,false,true")
	r.want(`document.querySelector(".diff").scrollLeft`, "10")
	r.want(`getSelection().toString().trim()`, "+PermitRootLogin no")
	r.f.must(http.MethodPost, "/infra/rollouts/"+id+"/stop", nil, nil)

	// The page of an applied change gives way to that of its rollout, but not while somebody types.
	r.do(typeInto("#find", "role:"))
	r.report(syncedLike, "web-1", "web-2", "web-3", "db-4")
	r.says("#trouble", "This page has moved.")
	r.want(`document.activeElement.value`, "role:")
	r.do(click("#trouble button"))
	r.says("caption", "Waves")

	// A selection keeps no text from changing.
	r.report(driftsLike, "web-1", "web-2", "web-3", "db-4")
	r.open("/infra/hosts?q=state:drift")
	r.script(`const text = document.querySelector("h1").firstChild; getSelection().setBaseAndExtent(text, 2, text, 7)`)
	r.report(syncedLike, "db-4")
	r.says("h1", "3 hosts")
	r.want(`getSelection()`, "hosts")
}

func (r reader) keepsTheFocus() {
	r.openChange(sshdConfig)
	r.do(chromedp.Focus(chromedp.CSS(`details a[href$="/web-2"]`)))
	r.report(syncedLike, "web-1")
	r.says("main", "2 hosts")
	r.want(focusedLink, "web-2")

	r.report(syncedLike, "web-2")
	r.await(`document.querySelector('details a[href$="/web-2"]') === null`)
	r.want(focusedLink, "undefined")
}

// The link of a resource names the report and the position in it, which both change.
func (r reader) keepsAResource() {
	r.open("/infra/hosts/web-1")
	const link = `[...document.querySelectorAll("tr[id^=item-] a")].find((a) => a.textContent === "ssh.service")`
	r.script(link + `.focus(); document.querySelector("details").open = true`)
	before := r.eval[string](link + ".href")

	report := r.s.report(driftsLike)
	slices.Reverse(report.Items)
	r.send(report)
	r.await(fmt.Sprintf(`%s.href !== %q`, link, before))
	r.want(focusedLink, "ssh.service")
	r.want(`document.querySelector("details").open`, "true")
}

func (r reader) countsRows() {
	r.open("/infra/hosts?q=state:drift")
	r.report(syncedLike, "web-2")
	r.says("h1", "2 hosts")
	r.want(greyRows, "host-web-2")
	r.want(rowsNotice, "1 row was added or removed.")
	r.want(`/just now| ago/.test(document.querySelector("#host-web-2").innerText)`, "false")

	r.report(driftsLike, "web-2")
	r.says("h1", "3 hosts")
	r.want(greyRows, "")
	r.want(rowsNotice, "undefined")

	// A table comes and goes as a whole, so no row of it waits.
	r.report(syncedLike, "web-1", "web-2", "web-3")
	r.says("h1", "No host")
	r.want(rowsNotice, "undefined")
	r.report(driftsLike, "web-3")
	r.shows("#host-web-3")
	r.want(rowsNotice, "undefined")
}

func (r reader) showsRows() {
	const rows = `[...document.querySelectorAll("tbody th > a")].map((a) => a.textContent)`
	r.open("/infra/hosts?q=state:drift")
	r.script(`const sheet = new CSSStyleSheet(); sheet.replaceSync("table { min-width: 3000px }");
		document.adoptedStyleSheets = [sheet];
		document.querySelector("details").open = true;`)
	r.do(chromedp.KeyEvent("jj"))
	r.script(`document.querySelector(".table").scrollLeft = 30;
		getSelection().selectAllChildren(document.activeElement)`)

	r.report(syncedLike, "web-1")
	r.report(driftsLike, "db-4")
	r.says("#rows", "2 rows were added or removed.")
	r.want(rows, "web-1,web-2,web-3")
	r.do(click("#rows button"))
	r.want(rows, "db-4,web-2,web-3")
	r.want(rowsNotice, "undefined")
	r.want(focusedLink, "web-2")
	r.want(`getSelection()`, "web-2")
	r.want(`[document.querySelector(".table").scrollLeft, document.querySelector("details").open]`, "30,true")

	// With the keyboard, the focus returns from the button, unless its host has gone.
	for _, c := range []struct{ leaves, focus string }{{"db-4", "web-2"}, {"web-2", "undefined"}} {
		r.report(syncedLike, c.leaves)
		r.says("#rows", "1 row")
		r.do(chromedp.Focus(chromedp.CSS("#rows button")), chromedp.KeyEvent(kb.Enter))
		r.want(focusedLink, c.focus)
	}
	r.want(rows, "web-3")
}

func (r reader) dropsAttributes() {
	const count = `document.querySelector('#counts a[href$="state:drift"] b')`
	r.open("/infra")
	r.want("(window.count = "+count+").className", "drift")
	r.report(syncedLike, "web-1", "web-2", "web-3")
	r.await(count + `.textContent === "0"`)
	r.want(`[count.isConnected, count.hasAttribute("class")]`, "true,false")
}

// randomMorphs is a script that morphs random trees, in which ids also change their parents. It
// returns the first case in which the result is wrong, or the focus is on another link.
const randomMorphs = `import("/assets/morph.js").then(({ morph }) => {
	let seed = 1;
	const pick = (all) => all[(seed = seed * 48271 % 2147483647) % all.length];
	const fill = (parent, ids, depth) => {
		for (let n = pick([0, 1, 2, 3, 4]); n > 0; n--) {
			const e = document.createElement(pick(depth ? ["div", "section", "a"] : ["a"])), id = pick([..."uvwxyz"]);
			if (ids.delete(id)) e.id = id;
			if (pick([true, false])) e.className = pick(["good", "error"]);
			if (e.tagName === "A") [e.href, e.textContent] = [pick(["/1", "/2", "/3"]), pick(["one", "two"])];
			else fill(e, ids, depth - 1);
			parent.append(pick(["", ", ", "1 host", "21 hosts"]), e);
		}
		return parent;
	};

	const root = document.body.appendChild(document.createElement("div"));
	for (let i = 0; i < 200; i++) {
		const next = fill(document.createElement("div"), new Set("uvwx"), 3), before = root.innerHTML;
		const link = pick([...root.querySelectorAll("a")]), href = link?.href;
		const stays = link?.id && next.querySelector("a#" + link.id);
		link?.focus();
		morph(root, next, false);

		const focus = document.activeElement.closest("a");
		const wrong = stays ? focus !== link : focus && focus.href !== href;
		if (wrong || !root.isEqualNode(next)) return [before, next.innerHTML, root.innerHTML].join("\n");
	}
	return "";
})`

func (r reader) morphsAnything() {
	r.open("/infra/health")
	if wrong := r.eval[string](randomMorphs); wrong != "" {
		r.t.Errorf("the old tree, the new one and the result:\n%s", wrong)
	}
}

func (r reader) outlivesItsSubject() {
	r.report(lacksLike, "db-4")
	r.openChange("package:gyrum-prober")
	r.do(typeInto("#find", "role:"))
	r.report(syncedLike, "db-4")
	r.says("main", "Go to the overview")
	r.report(lacksLike, "db-4")
	r.says("h1", "gyrum-prober")
	r.want(`document.activeElement.value`, "role:")
}

func (r reader) renewsTimes() {
	report := r.s.report(syncedLike)
	report.At = r.s.now.Add(-2 * time.Hour)
	r.send(report)
	r.open("/infra/hosts/" + report.Host)
	r.says(".facts", "2 hours ago")

	before, _ := r.f.fleet.News()
	beat, err := json.Marshal(message.Beat{Number: report.Number, Checked: time.Now().Add(-30 * time.Minute)})
	noError(r.t, err)
	noError(r.t, r.f.broker.Conn.Publish(message.BeatPrefix+report.Host, beat))
	var seen time.Time
	r.f.await("the heartbeat is there", func(*view.Fleet) bool {
		_, row, _ := r.f.fleet.Host(report.Host, time.Now())
		seen = row.Seen
		return row.Reported.After(report.At)
	})
	if after, _ := r.f.fleet.News(); after != before {
		r.t.Error("a heartbeat has made every page load again")
	}

	r.await(`/3\d minutes ago/.test(document.querySelector(".facts").innerText)`)
	r.want(`document.querySelector("#seen time").dateTime`, seen.UTC().Format(time.RFC3339))
}

func (r reader) pauses() {
	r.open("/infra/hosts?q=state:drift")
	r.want(ageingTimes, "true")
	r.do(click("#pause"))
	r.says("#paused", "Live updates are paused. This page shows the state of ")
	r.want(ageingTimes, "false")
	r.accessible("a paused page")

	r.open("/infra/hosts?q=state:drift") // the pause holds for the next page too
	r.want(ageingTimes, "false")
	r.report(driftsLike, "db-4")
	r.do(click("#paused button"))
	r.says("h1", "4 hosts")
	r.want(ageingTimes, "true")
}

func (r reader) losesTheHub() {
	r.open("/infra/hosts")
	r.f.stop()
	<-r.f.end
	r.says("#trouble", "No connection to the hub. This page shows the state of ")
	r.want(ageingTimes, "false")

	r.f.start(r.f.state)
	r.await(`document.querySelector("#trouble").hidden && ` + ageingTimes)

	r.eval[int](`fetch("/signout", { method: "POST" }).then((answer) => answer.status)`)
	r.f.fleet.Refresh()
	r.says("#trouble", "You are signed out.")
	r.want(ageingTimes, "false")

	r.do(click("#trouble button"))
	r.says("h1", "Sign in")
	r.accessible("the sign-in page")
	r.do(chromedp.Navigate(r.f.address + r.f.signInLink(view.Viewer, "/infra")))
	r.shows("main button")
	r.script(`const form = document.querySelector("main form");
		let sent = 0;
		addEventListener("submit", (e) => { sessionStorage.sent = sent += e.defaultPrevented ? 0 : 1; });
		form.requestSubmit(); form.requestSubmit();`)
	r.shows("nav")
	r.want(`[location.pathname, sessionStorage.sent]`, "/infra/hosts,1")
}
