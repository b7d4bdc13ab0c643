//go:build linux

package agent

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"gyrum.ai/engine"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/engine/plugin/tape"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/built"
	"gyrum.ai/plugins"
)

const newsRole = `role: site
version: 1
resources:
  - {type: file, path: /etc/public, content: "a\n"}
  - {type: file, path: /etc/private, content: "a\n", mode: "0600"}
  - {type: file, path: /etc/quiet, content: "a\n"}
  - {type: file, path: /etc/ignored, content: "a\n"}
  - {type: line, path: /etc/shared, key: port, line: "port 1", match: "^port "}
  - {type: package, name: tiny}
  - {type: package, name: missing}
  - {type: systemd_unit, name: app.service, enabled: true}
`

// watchedHost is a simulated host that the agent checks. It counts the calls of Found.
type watchedHost struct {
	*hosttest.Host
	t       *testing.T
	machine *thisMachine
	known   []status.Difference
	calls   int
}

func (h *watchedHost) Reading() host.ReadConfig  { r, _ := h.Configs(); return r }
func (h *watchedHost) Writing() host.WriteConfig { _, w := h.Configs(); return w }
func (h *watchedHost) Close()                    {}

// newWatchedHost returns a host after a check of everything, which has found one package missing.
func newWatchedHost(t *testing.T) *watchedHost {
	built.NeedModules(t)
	h := &watchedHost{Host: hosttest.NewHost(), t: t}
	for name, mode := range map[string]uint32{"public": 0o644, "private": 0o600, "quiet": 0o644, "ignored": 0o644} {
		h.FS.AddFile("/etc/"+name, "a\n", mode)
	}
	h.FS.AddFile("/etc/shared", "port 1\n", 0o644)
	h.FS.AddFile("/etc/systemd/system/app.service",
		"[Service]\nExecStart=/bin/app\n[Install]\nWantedBy=multi-user.target\n", 0o644)
	h.Units.SetEnabled("app.service", true)
	h.setUnit(true)
	h.Packages.Offer(hosttest.Package{Name: "tiny", Version: "1"}, hosttest.Package{Name: "tiny", Version: "2"},
		hosttest.Package{Name: "missing", Version: "1"})
	h.Packages.Set("tiny", "1")

	const settings = "ignore: [{resource: 'file:/etc/ignored', reason: test, until: '2999-01-01'}]\n"
	catalog := t.TempDir()
	err := os.CopyFS(catalog, fstest.MapFS{
		"catalog.yaml":         {Data: []byte(settings)},
		"hosts/web.yaml":       {Data: []byte("name: web\nroles: [site]\n")},
		"host-roles/site.yaml": {Data: []byte(newsRole)},
	})
	if err != nil {
		t.Fatal(err)
	}

	config := engine.Config{Catalog: catalog, Host: "web", StateDir: t.TempDir(),
		Plugins: plugins.Modules(), Machine: h}
	if cache, err := os.UserCacheDir(); err == nil {
		config.CacheDir = filepath.Join(cache, "gyrum-package-tests")
	}
	found := func(context.Context, *engine.Engine, []drift.Item, *tape.Tape) { h.calls++ }
	opened, err := ThisMachine(config, found)(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(opened.Close)

	h.machine = opened.(*thisMachine)
	h.machine.due, h.machine.looked = newDue(), func() []string { return nil }
	h.check(nil)
	return h
}

func (h *watchedHost) setUnit(isUp bool) {
	if err := h.Units.Set("app.service", isUp); err != nil {
		h.t.Fatal(err)
	}
}

// check checks the resources whose files have changed, and reports whether that was passed on.
func (h *watchedHost) check(ids map[string]bool) bool {
	h.t.Helper()
	before := h.calls
	result, err := h.machine.Check(h.t.Context(), ids, h.known)
	if err != nil {
		h.t.Fatal(err)
	}

	h.known = result.Known
	return h.calls > before
}

func (h *watchedHost) wantStates(states map[string]drift.State) {
	h.t.Helper()
	for id, want := range states {
		if got := h.machine.Observed.StateOf(id); got != want {
			h.t.Errorf("%s is %v, want %v", id, got, want)
		}
	}
}

func TestEachEditOfAFileIsPassedOn(t *testing.T) {
	h := newWatchedHost(t)
	for _, c := range []struct {
		id, path string
		mode     uint32
	}{
		{"file:/etc/public", "/etc/public", 0o644},
		{"file:/etc/private", "/etc/private", 0o600},
	} {
		for edit := 2; edit <= 4; edit++ {
			h.FS.AddFile(c.path, fmt.Sprintf("port %d\n", edit), c.mode)
			if !h.check(map[string]bool{c.id: true}) {
				t.Errorf("%s: the edit to port %d is not passed on", c.id, edit)
			}
		}

		if h.check(map[string]bool{"file:/etc/quiet": true}) {
			t.Errorf("%s: a check that finds the same again is passed on", c.id)
		}
	}

	h.FS.AddFile("/etc/public", "without an event\n", 0o644)
	if !h.check(map[string]bool{}) {
		t.Error("another change digest is not passed on")
	}
}

func TestAStateThatIsNoDriftIsPassedOn(t *testing.T) {
	h := newWatchedHost(t)
	states := map[string]drift.State{
		"file:/etc/quiet": {Word: "present"}, "file:/etc/ignored": {}, "line:/etc/shared#port": {Word: "present"},
		"package:tiny": {Word: "installed", Version: "1"}, "package:missing": {Word: "absent"},
		"systemd_unit:app.service": {Word: "running"},
	}
	h.wantStates(states)
	if h.check(map[string]bool{}) {
		t.Error("a partial check that finds the same as the full one is passed on")
	}

	h.setUnit(false)
	if !h.check(map[string]bool{}) {
		t.Error("the stop of the unit is not passed on")
	}
	states["systemd_unit:app.service"] = drift.State{Word: "stopped"}
	h.wantStates(states)

	h.Packages.Set("tiny", "2")
	if !h.check(map[string]bool{}) {
		t.Error("the upgrade is not passed on")
	}
	states["package:tiny"] = drift.State{Word: "installed", Version: "2"}
	h.wantStates(states)

	if len(h.known) != 1 {
		t.Errorf("only the missing package should differ: %v", h.known)
	}
}

func TestAFileThatChangesAllTheTimeCausesFewReports(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, due := newNews(), newDue()
		passOn := func(id string, edit int) bool {
			findings := map[string]finding{id: {digest: fmt.Sprint(edit)}}
			isDue := n.isDue(findings, nil, due)
			if isDue {
				n.told = findings
			}
			return isDue
		}

		const edits = 3599
		reports := 0
		for edit := range edits {
			time.Sleep(time.Second)
			if passOn("busy", edit) {
				reports++
			} else if edit < newsAtOnce {
				t.Errorf("edit %d has to wait", edit)
			}
		}
		if most := newsAtOnce + int(time.Hour/newsEvery); reports > most {
			t.Errorf("an edit in each second of an hour causes %d reports, want at most %d", reports, most)
		}
		if !passOn("quiet", 1) {
			t.Error("another file has to wait too")
		}

		due.take()
		lastEdit := time.Now()
		<-due.wake
		if !due.take().ids["busy"] || !passOn("busy", edits) || time.Since(lastEdit) > newsEvery {
			t.Errorf("the last edit is not passed on after %v", time.Since(lastEdit))
		}
	})
}
