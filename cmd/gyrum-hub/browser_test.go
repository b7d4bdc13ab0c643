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

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/engine"
	"gyrum.ai/internal/util/poll"
)

const (
	// axeVersion is the version of axe-core, which finds what people with disabilities cannot use.
	axeVersion = "4.14.2"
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
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(name), chromedp.NoSandbox,
		chromedp.Flag("ignore-certificate-errors", true), chromedp.WindowSize(1280, 900))
	allocator, stop := chromedp.NewExecAllocator(t.Context(), options...)
	t.Cleanup(stop)
	ctx, end := chromedp.NewContext(allocator)
	t.Cleanup(end)
	if err := chromedp.Do(ctx); err != nil { // the window ends with the context of the first call
		t.Fatal(err)
	}
	b := &browser{t: t, Context: ctx, f: f, reports: new([]string)}
	err = chromedp.Listen(ctx, func(event any) {
		if e, is := event.(*log.EventEntryAdded); is && e.Entry.Source != log.EntrySourceNetwork {
			*b.reports = append(*b.reports, e.Entry.Text)
		}
	})
	noError(t, err)

	b.send(log.Enable, cdp.Empty{})
	b.do(chromedp.Navigate(f.address+f.signInLink(view.Admin, "/infra")), click("main button"))
	b.shows("nav")
	return b
}

// step is an action without a result.
type step = chromedp.Action[chromedp.Void]

// pageText is a script that returns the address of the page and what it says.
const pageText = `[location.href, document.querySelector("#find")?.value ?? "",
	document.querySelector("main").innerText].join("\n")`

// get returns the result of an action. If that fails, it ends the test and shows the page.
func (b *browser) get[T any](action chromedp.Action[T]) T {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b, patience)
	defer cancel()

	result, err := chromedp.Run(ctx, action)
	if err != nil {
		text, _ := chromedp.Run(b, chromedp.Evaluate[string](pageText))
		b.t.Fatalf("%v at %.2000s", err, text)
	}
	return result
}

func (b *browser) do(steps ...step) {
	b.t.Helper()
	b.get(chromedp.Steps(steps...))
}

// eval returns the value of a script. It waits for a promise.
func (b *browser) eval[T any](script string) T {
	b.t.Helper()
	return b.get(chromedp.Evaluate[T](script, chromedp.EvalAwaitPromise))
}

// send sends a command of the DevTools protocol.
func (b *browser) send[P, R any](command cdp.Command[P, R], params P) {
	b.t.Helper()
	b.get[R](func(ctx context.Context, target *chromedp.Target) (R, error) {
		return cdp.Call(ctx, target, command, params)
	})
}

// prefer selects the color scheme "light" or "dark".
func (b *browser) prefer(scheme string) {
	b.t.Helper()
	features := []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}
	b.send(emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: features})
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
func click(selector string) step { return chromedp.Click(chromedp.CSS(selector)) }

func typeInto(selector, keys string) step {
	return chromedp.SendKeys(chromedp.CSS(selector), keys)
}

// tab presses the tab key until an element has the focus.
func (b *browser) tab(selector string) {
	b.t.Helper()
	for range 100 {
		b.do(chromedp.KeyEvent(kb.Tab))
		if b.eval[bool](`document.activeElement.matches(` + strconv.Quote(selector) + `)`) {
			return
		}
	}
	b.t.Fatalf("the tab key does not lead to %s", selector)
}

// run runs a command line as alice, with a copy of the programs.
func (f *testFleet) run(line string) (string, error) {
	f.t.Helper()
	dir := f.t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(programs(f.t))); err != nil {
		f.t.Fatal(err)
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
func (b *browser) text(selector string) string {
	b.t.Helper()
	// A live update may replace the element, so it is found and read in one step.
	element := "document.querySelector(" + strconv.Quote(selector) + ")"
	b.await(`document.readyState === "complete" && ` + element + " !== null")
	return b.eval[string](element + ".innerText")
}

// await waits until a script in the page returns true. The page may be another one meanwhile.
func (b *browser) await(script string) {
	b.t.Helper()
	holds := func() bool {
		is, err := chromedp.Run(b, chromedp.Evaluate[bool](script))
		return err == nil && is
	}
	if !poll.Until(holds) {
		b.eval[chromedp.Void](`throw "never: "+` + strconv.Quote(script))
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

// axeRun is a script that returns a promise of the violations on the page.
const axeRun = `axe.run(document, {runOnly: ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa", "best-practice"]})
	.then(r => r.violations.map(v => ({ID: v.id, Help: v.help, Nodes: v.nodes.map(n => ({HTML: n.html}))})))`

// accessible fails if axe finds something on the page, or if the page does not fit on a phone.
func (b *browser) accessible(where string) {
	b.t.Helper()
	b.fits(where, 380)
	source, err := axe()
	if err != nil {
		b.t.Fatal(err)
	}
	type violation struct {
		ID, Help string
		Nodes    []struct{ HTML string }
	}
	for _, scheme := range []string{"light", "dark"} {
		b.prefer(scheme)
		b.eval[chromedp.Void](source + ";0")
		for _, v := range b.eval[[]violation](axeRun) {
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
		b.prefer(scheme)
		png := b.get(chromedp.CaptureScreenshot())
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

// browseEmptyHub returns a window in which an admin has signed in to a hub for simulated hosts.
func browseEmptyHub(t *testing.T) *browser {
	t.Helper()
	if testing.Short() {
		t.Skip("drives a browser")
	}

	f := newTestFleet(t, small)
	f.stop()
	<-f.end
	f.heartbeat = time.Hour // simulated hosts send none, and must not turn silent on a slow machine
	f.start(f.state)
	return newBrowser(t, f)
}

func TestThePagesInABrowser(t *testing.T) {
	b := browseEmptyHub(t)
	f := b.f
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
		b.do(chromedp.Click(chromedp.Search(`//a[contains(text(), "/etc/ssh/sshd_config")]`)))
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
		rows := b.eval[int](`document.querySelectorAll("tbody tr").length`)
		if rows == 0 || strings.Contains(b.text("table"), "web-") {
			query := b.eval[string](`location.search`)
			t.Errorf("%s: %d rows: %s", query, rows, b.text("main"))
		}
	})

	t.Run("live", func(t *testing.T) {
		b := b.in(t)
		b.open("/infra/hosts?q=host:web-2")
		b.do(chromedp.Focus(chromedp.CSS("tbody a")))
		r := s.report(0) // what web-1 has
		r.Host, r.Number = "web-2", 2
		begun := time.Now()
		publish(t, f.broker.Conn, r)
		b.await(`document.querySelector("#host-web-2").textContent.includes("differs")`)
		t.Logf("visible after %v", time.Since(begun))
		if !b.eval[bool](`document.activeElement.textContent === "web-2"`) {
			t.Error("the reader's place was lost")
		}
		b.accessible("after a change")
	})

	t.Run("an approval with the keyboard only", func(t *testing.T) {
		b := b.in(t)
		b.open("/infra")
		for at := ""; at != "/etc/ssh/sshd_config"; {
			b.do(chromedp.KeyEvent("j"))
			at = b.eval[string](`document.activeElement.textContent`)
		}
		b.do(chromedp.KeyEvent(kb.Enter))
		b.await(`document.querySelector(".command") !== null`)
		b.tab(".command")
		command := b.eval[string](`document.activeElement.textContent`)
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
		b.eval[chromedp.Void](`document.querySelector("tr[id^=item-] a").click()`)
		b.await(`document.readyState === "complete" && document.querySelector("#what") !== null`)
		took := b.eval[float64](`performance.getEntriesByType("navigation")[0].domContentLoadedEventEnd`)
		open := b.eval[bool](`document.querySelector("details").open`)
		t.Logf("the page was there after %.0f ms", took)
		if text := b.text("details summary"); open || text != "10000 changed lines" {
			t.Errorf("%s, open: %v", text, open)
		}
	})

	t.Run("small and large screens", func(t *testing.T) {
		b := b.in(t)
		for _, path := range []string{"", "/hosts", "/hosts/web-1", "/hosts/web-2", "/events", "/rollouts"} {
			b.open("/infra" + path)
			b.fits(path, 320, 3840)
		}
	})

	t.Run("without scripts", func(t *testing.T) {
		b := b.in(t)
		b.send(emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: true})
		defer b.send(emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: false})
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
