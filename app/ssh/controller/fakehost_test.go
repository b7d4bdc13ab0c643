package controller_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/changetest"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ssh/serve"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
)

// With the content leaky in its configuration, the service starts, and fails after leakTime.
const (
	leaky    = "leaky"
	leakTime = 30 * time.Second
)

// fakeHost is a model machine on which the real packages serve and change answer the requests.
type fakeHost struct {
	*changetest.Machine
	fleet *fleet
	// catalog is the last one that the host has received, and jobs has the replies of its jobs.
	catalog string
	jobs    map[string]*remote.Reply
	// running is the job that runs, or "".
	running string
	// down is set while the host is off the network. closedByBoot is set once it has booted with a broken firewall.
	down, closedByBoot bool
	// isGoingDown is set while a scheduled shutdown makes PAM refuse logins.
	isGoingDown bool
	// hasLeaked makes the service exit.
	hasLeaked bool
	// leaking orders the timers of leakLater. Those of one apply all fire at the same instant.
	leaking sync.Mutex
	// held has the contents that the files of the catalog have had after any action, as "PATH CONTENT".
	held map[string]bool
	// atDeath is the state directory at the moment at which the host was killed, until it has rebooted.
	atDeath []diskEntry
	// staysUp is set if only gyrum was killed.
	staysUp bool
	// loadsLater is set if a daemon loads networkdSource in the background.
	loadsLater bool
	// unreported is a job whose reply no controller has got, or "".
	unreported string
	// failsNext makes the next request fail before it has any effect.
	failsNext bool
	// script, unless nil, answers requests in place of the host if it returns a reply.
	script func(*remote.Request) *remote.Reply
}

func newFakeHost(f *fleet, name string) *fakeHost {
	h := &fakeHost{Machine: changetest.NewMachine(f.t, f.plugins, name), fleet: f, jobs: map[string]*remote.Reply{}, held: map[string]bool{}}
	f.must(os.MkdirAll(h.StateDir, 0o700))
	exits := h.Units.Exits
	h.Units.Exits = func(unit string) bool { return exits(unit) || (h.hasLeaked && unit == changetest.App) }
	return h
}

func (h *fakeHost) isReachable() bool { return !h.down && !h.closedByBoot && h.IsReachable() }

func (h *fakeHost) admitsLogin() bool { return h.isReachable() && h.AdmitsLogin() }

// crashApp fails the service without a change of its files.
func (h *fakeHost) crashApp() {
	h.hasLeaked = true
	h.fleet.must(h.Units.Set(changetest.App, false))
	h.fleet.must(h.Units.Set(changetest.App, true))
	h.hasLeaked = false
}

// leakLater fails the service after some time, if it then still runs with the leaky configuration.
func (h *fakeHost) leakLater() {
	starts := h.Units.Starts(changetest.App)
	time.AfterFunc(leakTime, func() {
		h.leaking.Lock()
		defer h.leaking.Unlock()

		isLeaky := strings.HasPrefix(h.Content(changetest.AppConfig), leaky)
		if h.Units.Starts(changetest.App) == starts && isLeaky {
			h.crashApp()
		}
	})
}

// serve answers a request as a new process would. Requests and replies travel as JSON.
func (h *fakeHost) serve(sent remote.Request) *remote.Reply {
	var r remote.Request
	h.copyAsJSON(sent, &r)
	if h.failsNext {
		h.failsNext = false
		return remote.Failure(errInjected)
	}
	switch r.Kind {
	case remote.Ping:
		return &remote.Reply{GoingDown: h.isGoingDown}
	case remote.Remove:
		return &remote.Reply{}
	case remote.Await:
		h.unreported = ""
		return cmp.Or(h.jobs[r.Job], remote.Failure(errors.New("the apply did not start")))
	case remote.Change:
		r.Change.Connection = changetest.Connection
	}
	if len(sent.Files) > 0 {
		h.catalog = h.fleet.catalog
		r.Catalog = h.catalog
	}
	r.StateDir = h.StateDir
	r.Program = filepath.Join(h.StateDir, "ssh/gyrum-0/gyrum")
	if r.Job != "" {
		h.running = r.Job
		defer func() { h.running = "" }()
	}
	reply := h.handle(&r)
	if h.atDeath != nil {
		reply = remote.Failure(errors.New("the apply ended without a result"))
	}
	reply.Machine = h.Name
	h.jobs[r.Job] = reply
	if h.loadsLater && r.Ledger.Attempt != nil { // as the server does while its connection is open
		go h.Runner("", change.ViaSSH).WatchCarrier(h.fleet.t.Context())
	}
	received := &remote.Reply{}
	h.copyAsJSON(reply, received)
	return received
}

func (h *fakeHost) handle(r *remote.Request) *remote.Reply {
	if h.script != nil {
		if reply := h.script(r); reply != nil {
			return reply
		}
	}
	return h.handleItself(r)
}

func (h *fakeHost) handleItself(r *remote.Request) *remote.Reply {
	h.Intercept = func(call string) error { return cmp.Or(h.fleet.pass(h, "timer "+call), h.Power.On()) }
	h.Writing = func() error { return h.fleet.pass(h, "write to the journal") }
	defer func() { h.Intercept, h.Writing = nil, nil }()
	start := func(s *serve.Session) serve.Program { return &program{host: h, session: s} }
	return serve.Handler(start)(context.Background(), r, func(string) {})
}

func (h *fakeHost) copyAsJSON(from, to any) {
	raw, err := json.Marshal(from)
	h.fleet.must(err)
	h.fleet.must(json.Unmarshal(raw, to))
}

// atConsole runs a command as a person who is logged in on the host, and who confirms any plan.
func (h *fakeHost) atConsole(q change.Request) ending {
	runner := h.Runner(h.catalog, "terminal")
	transcript := &changetest.Transcript{}
	runner.Observer = transcript
	runner.Ask = func(*change.Outcome) (bool, error) { return true, nil }
	_, err := runner.Do(h.fleet.t.Context(), q)
	code, message := exit.Split(err)
	if message != nil {
		transcript.Note("%v", message)
	}
	return ending{t: h.fleet.t, code: code, output: transcript.String()}
}

// diskEntry is a file or a directory of a state directory.
type diskEntry struct {
	path    string
	mode    fs.FileMode
	content []byte
}

// copyDirectory returns what is below a directory, so that the writes of a process after its death can be taken back.
func (f *fleet) copyDirectory(dir string) (entries []diskEntry) {
	f.must(filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err != nil {
			return err
		}
		entry := diskEntry{path: path, mode: info.Mode()}
		if !info.IsDir() {
			entry.content, err = os.ReadFile(path)
		}
		entries = append(entries, entry)
		return err
	}))
	return entries
}

func (f *fleet) restoreDirectory(entries []diskEntry) {
	f.must(os.RemoveAll(entries[0].path))
	for _, entry := range entries {
		if entry.mode.IsDir() {
			f.must(os.Mkdir(entry.path, entry.mode.Perm()))
		} else {
			f.must(os.WriteFile(entry.path, entry.content, entry.mode.Perm()))
		}
	}
}

// killProcess is kill without the reboot, so services keep running with the files that they have read.
func (h *fakeHost) killProcess() {
	h.kill()
	h.staysUp = true
}

// kill cuts the power.
func (h *fakeHost) kill() {
	h.staysUp = false
	h.atDeath = h.fleet.copyDirectory(h.StateDir)
	h.Power.Cut(0)
	if h.Power.Effect() == nil {
		h.fleet.t.Fatal("the host still has power")
	}
}

// rebootIfKilled reports whether the host had been killed.
func (h *fakeHost) rebootIfKilled() bool {
	if h.atDeath == nil {
		return false
	}
	h.fleet.restoreDirectory(h.atDeath)
	h.atDeath = nil
	h.Power.Restore()
	if h.staysUp {
		return true
	}
	h.fleet.must(h.Reboot())
	h.closedByBoot = h.Content(changetest.BootFirewall) == changetest.Broken
	h.leakLater()
	return true
}

// program is the serve.Program of a fakeHost, and the observer of its changes.
type program struct {
	changetest.Transcript
	host    *fakeHost
	session *serve.Session
}

func (p *program) Config() engine.Config { return p.host.Runner(p.host.catalog, change.ViaSSH).Config }

func (p *program) Say(format string, args ...any) {
	fmt.Fprintf(p.session.Stderr, format+"\n", args...)
}

func (p *program) Note(format string, args ...any) { p.Say(format, args...) }

func (p *program) List(title string, lines []string) {
	for _, line := range lines {
		p.Say("%s %s", title, line)
	}
}

func (p *program) ShowFindings(found []catalog.Finding) { p.Say("%v", found) }

func (p *program) Report(err error) int {
	code, message := exit.Split(err)
	if message != nil {
		p.Say("%v", message)
	}
	return code
}

func (p *program) Runner(context.Context, change.Request) change.Runner {
	runner := p.host.Runner(p.host.catalog, change.ViaSSH)
	runner.Observer = p
	runner.AlwaysPlan = true
	return runner
}

// Run knows check and status. It prints any other command line.
func (p *program) Run(ctx context.Context, args []string) int {
	switch args[0] {
	case "check":
		return p.Report(p.check(ctx, args))
	case "status":
		p.Say("failed rollouts: %v", p.session.FailedRollouts())
	default:
		p.Say("ran %s", strings.Join(args, " "))
	}
	return drift.ExitOK
}

func (p *program) check(ctx context.Context, args []string) error {
	e, err := engine.Open(p.Config())
	if err != nil {
		return err
	}
	defer e.Close()
	var selection change.Selection
	for i, arg := range args {
		switch arg {
		case "--only":
			selection.Only = append(selection.Only, args[i+1])
		case "--skip":
			selection.Skip = append(selection.Skip, args[i+1])
		}
	}
	report, err := e.Check(ctx, engine.CheckOptions{Selection: selection.Plan()})
	if err != nil {
		return change.RunError(err, e.Target())
	}
	p.session.SetPlan(ctx, e, report)
	return exit.For(report)
}

func (p *program) Planned(o *change.Outcome) {
	p.session.SetPlan(context.Background(), o.Engine, o.Plan)
}

// Working lets the next write fail if the fleet fails the step.
func (p *program) Working(step string) {
	if !strings.Contains(step, ":") { // it is no action
		return
	}
	if err := p.host.fleet.pass(p.host, "before an action"); err != nil {
		p.host.FS.Inject = func(call, _ string) error {
			if call != "rename" {
				return nil
			}
			return err
		}
	}
}

func (p *program) Executed(_ *change.Outcome, it drift.Item) {
	h := p.host
	h.FS.Inject = nil
	if path, isFile := strings.CutPrefix(it.Resource.ID, "file:"); isFile {
		h.held[path+" "+h.Content(path)] = true
	}
	if it.Resource.ID == "file:"+networkdSource {
		time.AfterFunc(loadTime, func() { h.FS.AddFile(changetest.NetworkConfig, h.Content(networkdSource), 0o644) })
	}
	h.leakLater()
	if err := h.fleet.pass(h, "after an action"); err != nil {
		h.crashApp()
	}
}
