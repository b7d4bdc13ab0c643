package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"gyrum.ai/engine"
	"gyrum.ai/fleet/filter"
	"gyrum.ai/fleet/view"
	"gyrum.ai/internal/poll"
)

const (
	// axeVersion is the version of axe-core, which finds what people with disabilities cannot use.
	axeVersion = "4.14.1"
	// picturesEnv is a folder for the pictures of the documentation.
	picturesEnv = "GYRUM_PICTURES"
)

// browser is a window that shows the hub's pages.
type browser struct {
	t *testing.T
	context.Context
	f       *testFleet
	reports *[]string // what the security policy and the console say
}

func newBrowser(t *testing.T, f *testFleet) *browser {
	t.Helper()
	name, err := exec.LookPath("chromium")
	if err != nil {
		t.Skip("needs chromium")
	}
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(name), chromedp.NoSandbox, chromedp.Flag("ignore-certificate-errors", true), chromedp.WindowSize(1280, 900),
		chromedp.WSURLReadTimeout(patience))
	allocator, stop := chromedp.NewExecAllocator(t.Context(), options...)
	t.Cleanup(stop)
	ctx, end := chromedp.NewContext(allocator)
	t.Cleanup(end)
	if err := chromedp.Run(ctx); err != nil { // the window ends with the context of the first call
		t.Fatal(err)
	}
	b := &browser{t: t, Context: ctx, f: f, reports: new([]string)}
	chromedp.ListenTarget(ctx, func(event any) {
		if e, is := event.(*log.EventEntryAdded); is && e.Entry.Source != log.SourceNetwork {
			*b.reports = append(*b.reports, e.Entry.Text)
		}
	})
	b.do(log.Enable(), chromedp.Navigate(f.address+f.signInLink(view.Admin, "/infra")), click("main button"))
	b.shows("nav")
	return b
}

func (b *browser) do(actions ...chromedp.Action) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b, patience)
	defer cancel()
	if err := chromedp.Run(ctx, actions...); err != nil {
		var where, text string
		_ = chromedp.Run(b, chromedp.Location(&where), chromedp.Evaluate(`(document.querySelector("#find")?.value ?? "") + "\n" + document.querySelector("main").innerText`, &text))
		b.t.Fatalf("%v at %s\n%.2000s", err, where, text)
	}
}

func (b *browser) open(path string) {
	b.t.Helper()
	b.do(chromedp.Navigate(b.f.address + path))
	b.shows("h1")
}

// shows waits until a page has loaded that displays an element.
func (b *browser) shows(selector string) {
	b.t.Helper()
	b.await(`document.readyState === "complete" && document.querySelector(` + strconv.Quote(selector) + `).checkVisibility()`)
}

// click and typeInto take a CSS selector. The default query of chromedp also matches text, such as "h1" in a random ID.
func click(selector string) chromedp.Action { return chromedp.Click(selector, chromedp.ByQuery) }

func typeInto(selector, keys string) chromedp.Action {
	return chromedp.SendKeys(selector, keys, chromedp.ByQuery)
}

// tab presses the tab key until an element has the focus.
func (b *browser) tab(selector string) {
	b.t.Helper()
	for range 100 {
		is := false
		if b.do(chromedp.KeyEvent(kb.Tab), chromedp.Evaluate(`document.activeElement.matches(`+strconv.Quote(selector)+`)`, &is)); is {
			return
		}
	}
	b.t.Fatalf("the tab key does not lead to %s", selector)
}

// run runs a command line as alice, with a copy of the programs in bin/.
func (f *testFleet) run(line string) (string, error) {
	f.t.Helper()
	dir := f.t.TempDir()
	if out, err := exec.Command("cp", "../../bin/gyrum", "../../bin/gyrum-link", dir).CombinedOutput(); err != nil {
		f.t.Fatalf("run make build first: %s", out)
	}
	key := filepath.Join(dir, "key")
	if err := errors.Join(os.WriteFile(key, f.alice.File(), 0o600), os.WriteFile(key+".pub", []byte(f.alice.Public()+"\n"), 0o600)); err != nil {
		f.t.Fatal(err)
	}
	cmd := exec.Command("sh", "-c", line)
	cmd.Env = append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"), "GYRUM_HUB="+f.address+"#"+f.pin, "GYRUM_KEY="+key)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// text returns what a part of the page says.
func (b *browser) text(selector string) (text string) {
	b.t.Helper()
	// A live update may replace the element, so it is found and read in one step.
	element := "document.querySelector(" + strconv.Quote(selector) + ")"
	b.await(`document.readyState === "complete" && ` + element + " !== null")
	b.do(chromedp.Evaluate(element+".innerText", &text))
	return text
}

// await waits until a script in the page returns true. The page may be another one meanwhile.
func (b *browser) await(script string) {
	b.t.Helper()
	if !poll.Until(func() (is bool) { err := chromedp.Run(b, chromedp.Evaluate(script, &is)); return err == nil && is }) {
		b.do(chromedp.Evaluate(`throw "never: "+`+strconv.Quote(script), nil))
	}
}

// axe returns the script of axe-core. npm installs it once, into a cache folder.
var axe = sync.OnceValues(func() (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(cache, "gyrum-tests", "axe-core-"+axeVersion)
	script := filepath.Join(dir, "node_modules/axe-core/axe.min.js")
	if _, err := os.Stat(script); err != nil {
		if out, err := exec.Command("npm", "install", "--prefix", dir, "--no-audit", "--no-fund", "--ignore-scripts", "axe-core@"+axeVersion).CombinedOutput(); err != nil {
			return "", fmt.Errorf("npm install axe-core: %w: %s", err, out)
		}
	}
	source, err := os.ReadFile(script)
	return string(source), err
})

// accessible fails if axe finds something on the page.
func (b *browser) accessible(where string) {
	b.t.Helper()
	source, err := axe()
	if err != nil {
		b.t.Fatal(err)
	}
	var found []struct {
		ID, Help string
		Nodes    []struct{ HTML string }
	}
	for _, scheme := range []string{"light", "dark"} {
		b.do(emulation.SetEmulatedMedia().WithFeatures([]*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}),
			chromedp.Evaluate(source+";0", nil),
			chromedp.Evaluate(`axe.run(document, {runOnly: ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa", "best-practice"]}).then(r => r.violations.map(v => ({ID: v.id, Help: v.help, Nodes: v.nodes.map(n => ({HTML: n.html}))})))`,
				&found, awaitPromise))
		for _, v := range found {
			b.t.Errorf("%s, %s: %s: %s: %.200s", where, scheme, v.ID, v.Help, v.Nodes[0].HTML)
		}
	}
}

// picture keeps a picture of the page, if somebody wants them.
func (b *browser) picture(name string) {
	b.t.Helper()
	dir := os.Getenv(picturesEnv)
	if dir == "" {
		return
	}
	for _, scheme := range []string{"light", "dark"} {
		var png []byte
		b.do(emulation.SetEmulatedMedia().WithFeatures([]*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}), chromedp.CaptureScreenshot(&png))
		if err := os.WriteFile(filepath.Join(dir, name+"-"+scheme+".png"), png, 0o644); err != nil {
			b.t.Fatal(err)
		}
	}
}

// simulate fills a hub with hosts that only report.
func (f *testFleet) simulate(hosts int) *simulated {
	f.t.Helper()
	s := &simulated{hosts: hosts, now: time.Now().UTC().Truncate(time.Second), types: engine.Types(f.store)}
	bundle, err := s.release(f.alice, f.signers())
	if err != nil {
		f.t.Fatal(err)
	}
	f.send(bundle, nil)
	for i := range hosts {
		if i%97 != 96 { // the others have never joined
			publish(f.t, f.broker.Conn, s.report(i))
		}
	}
	f.await("all reports are there", func(v *view.Fleet) bool { return v.States[filter.New] == hosts/97 })
	return s
}

func TestThePagesInABrowser(t *testing.T) {
	if testing.Short() {
		t.Skip("drives a browser")
	}
	f := newTestFleet(t, small)
	f.stop()
	<-f.end
	f.heartbeat = time.Hour // simulated hosts send none, and must not turn silent on a slow machine
	f.start(f.state)
	b := newBrowser(t, f)
	b.accessible("an empty fleet")
	b.picture("empty")
	s := f.simulate(600)
	b.await(`document.querySelector("h1").textContent !== "No host has joined yet."`)

	t.Run("every page", func(t *testing.T) {
		b := b.in(t)
		for _, p := range []struct{ name, path, want string }{
			{"changes", "/infra", "/etc/ssh/sshd_config"}, {"hosts", "/infra/hosts", "web-1"}, {"host", "/infra/hosts/web-1", "ssh.service"},
			{"rollouts", "/infra/rollouts", "No rollout is running."}, {"events", "/infra/events", "catalog 4f2c91a"}, {"health", "/infra/health", "The hub is healthy."},
		} {
			b.open(p.path)
			if text := b.text("main"); !strings.Contains(text, p.want) {
				t.Errorf("%s: %s", p.path, text)
			}
			b.accessible(p.path)
			b.picture(p.name)
		}
		b.open("/infra")
		b.do(chromedp.Click(`//a[contains(text(), "/etc/ssh/sshd_config")]`, chromedp.BySearch))
		b.shows(".diff")
		if text := b.text("main"); !strings.Contains(text, "+PermitRootLogin no") || !strings.Contains(text, "gyrum fleet approve --change ") {
			t.Errorf("the change: %s", text)
		}
		wantText(t, b.text(".commit"), "Disable root logins over SSH", "personal accounts")
		b.accessible("a change")
		b.picture("change")
	})

	t.Run("filters", func(t *testing.T) {
		b := b.in(t)
		b.open("/infra")
		b.do(chromedp.KeyEvent("/"))
		b.await(`document.activeElement.id === "find"`)
		b.do(typeInto("#find", "role:db state:error"+kb.Enter))
		b.shows(`a[href*="hosts.csv"]`)
		if text := b.text("h1"); !strings.Contains(text, "match") {
			t.Error(text)
		}
		var rows int
		b.do(chromedp.Evaluate(`document.querySelectorAll("tbody tr").length`, &rows))
		if rows == 0 || strings.Contains(b.text("table"), "web-") {
			var query string
			b.do(chromedp.Evaluate(`location.search`, &query))
			t.Errorf("%s: %d rows: %s", query, rows, b.text("main"))
		}
	})

	t.Run("live", func(t *testing.T) {
		b := b.in(t)
		b.open("/infra/hosts?q=host:web-2")
		b.do(chromedp.Focus("tbody a", chromedp.ByQuery))
		r := s.report(0) // what web-1 has
		r.Host, r.Number = "web-2", 2
		begun := time.Now()
		publish(t, f.broker.Conn, r)
		b.await(`document.querySelector("#host-web-2").textContent.includes("differs")`)
		t.Logf("visible after %v", time.Since(begun))
		var focused bool
		if b.do(chromedp.Evaluate(`document.activeElement.textContent === "web-2"`, &focused)); !focused {
			t.Error("the reader's place was lost")
		}
		b.accessible("after a change")
	})

	t.Run("an approval with the keyboard only", func(t *testing.T) {
		b := b.in(t)
		b.open("/infra")
		for at := ""; at != "/etc/ssh/sshd_config"; {
			b.do(chromedp.KeyEvent("j"), chromedp.Evaluate(`document.activeElement.textContent`, &at))
		}
		b.do(chromedp.KeyEvent(kb.Enter))
		b.await(`document.querySelector(".command") !== null`)
		b.tab(".command")
		var command string
		b.do(chromedp.Evaluate(`document.activeElement.textContent`, &command))
		if out, err := f.run(command + " --yes --why 'no root logins' --soak 0s --waves 1,50%,100%"); err != nil || !strings.Contains(out, "the rollout has begun") {
			t.Fatalf("%s: %v: %s", command, err, out)
		}
		b.await(`document.querySelector(".stop") !== null`) // the same page shows the rollout now
		b.accessible("an approved change")
		b.tab("section h2 a")
		b.do(chromedp.KeyEvent(kb.Enter))
		b.await(`document.querySelector("caption")?.textContent === "Waves"`)
		if text := b.text("main"); !strings.Contains(text, "file:/etc/ssh/sshd_config: content") || !strings.Contains(text, "role:base") {
			t.Errorf("the rollout: %s", text)
		}
		b.accessible("a rollout")
		b.picture("rollout")
		b.tab(".stop")
		b.do(chromedp.KeyEvent(kb.Enter))
		b.await(`document.querySelector("main").textContent.includes("Stopped by alice")`)
	})

	t.Run("health apart from sync", func(t *testing.T) { b.in(t).degradedHost(s) })
	t.Run("a failed rollout", func(t *testing.T) { b.in(t).failedRollout(s) })

	t.Run("a long diff", func(t *testing.T) {
		b := b.in(t)
		r := s.report(12)
		r.Number = 5
		r.Diffs[r.Items[0].Resource.ID] = "@@ -1,10000 +1,10000 @@\n" + strings.Repeat("-old\n+new\n", 5000)
		publish(t, f.broker.Conn, r)
		f.await("it is there", func(v *view.Fleet) bool {
			return slices.ContainsFunc(v.Changes, func(c view.Change) bool { return len(c.Diff) > 10_000 })
		})
		b.open("/infra/hosts/" + r.Host)
		b.do(chromedp.Evaluate(`document.querySelector("#item-0 a").click()`, nil))
		b.await(`document.readyState === "complete" && document.querySelector("#what") !== null`)
		var took float64
		var open bool
		b.do(chromedp.Evaluate(`performance.getEntriesByType("navigation")[0].domContentLoadedEventEnd`, &took), chromedp.Evaluate(`document.querySelector("details").open`, &open))
		t.Logf("the page was there after %.0f ms", took)
		if text := b.text("details summary"); open || text != "10000 changed lines" {
			t.Errorf("%s, open: %v", text, open)
		}
	})

	t.Run("small and large screens", func(t *testing.T) {
		b := b.in(t)
		for _, width := range []int64{320, 3840} {
			b.do(emulation.SetDeviceMetricsOverride(width, 800, 1, width < 500))
			for _, path := range []string{"/infra", "/infra/hosts", "/infra/hosts/web-1", "/infra/hosts/web-2", "/infra/events", "/infra/rollouts"} {
				b.open(path)
				var wider int
				if b.do(chromedp.Evaluate(`document.documentElement.scrollWidth - innerWidth`, &wider)); wider > 0 {
					t.Errorf("%s is %d pixels wider than a screen of %d", path, wider, width)
				}
			}
			b.picture(fmt.Sprintf("wide-%d", width))
		}
		b.do(emulation.ClearDeviceMetricsOverride())
	})

	t.Run("without scripts", func(t *testing.T) {
		b := b.in(t)
		b.do(emulation.SetScriptExecutionDisabled(true))
		defer b.do(emulation.SetScriptExecutionDisabled(false))
		b.open("/infra/hosts?q=state:drift")
		b.do(click("tbody a"))
		b.shows("aside")
		if text := b.text("main"); !strings.Contains(text, "Roles") {
			t.Errorf("the host: %s", text)
		}
	})

	if len(*b.reports) > 0 {
		t.Errorf("the browser says: %q", *b.reports)
	}
}

// in returns the same window for a subtest.
func (b *browser) in(t *testing.T) *browser {
	other := *b
	other.t = t
	return &other
}

func awaitPromise(p *runtime.EvaluateParams) *runtime.EvaluateParams { return p.WithAwaitPromise(true) }
