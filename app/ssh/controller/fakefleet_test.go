package controller_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/changetest"
	"gyrum.ai/app/ssh/controller"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/state"
)

const motd = "/etc/motd"

var (
	errTimedOut = &remote.SSHError{Kind: remote.NoAnswer, Reason: "Connection timed out"}
	errDenied   = &remote.SSHError{Kind: remote.Denied, Reason: "Permission denied (publickey)"}
	errInjected = errors.New("an injected failure")
)

// TestMain saves time, since the fake hosts make much garbage and keep little.
func TestMain(m *testing.M) {
	debug.SetGCPercent(400)
	state.OS = records
	m.Run()
}

// fallibleRecords makes each write of a record, such as the ledger, a point of the newest fleet.
type fallibleRecords struct {
	state.Writer
	fleet *fleet
}

var records = &fallibleRecords{Writer: state.OS}

func (r *fallibleRecords) ReplaceOwn(path string, content []byte, mode uint32) error {
	if err := r.fleet.passWrite(path); err != nil {
		return err
	}
	return r.Writer.ReplaceOwn(path, content, mode)
}

func (f *fleet) passWrite(path string) error {
	if strings.HasPrefix(path, f.home+"/") {
		return f.pass(f.hosts[f.names[0]], "write to the controller's ledger")
	}
	for _, h := range f.hosts {
		isServing := h.Writing != nil
		if isServing && filepath.Dir(path) == h.StateDir {
			return f.pass(h, "write to "+filepath.Base(path))
		}
	}
	return nil
}

// fleet is some fake hosts, the network that leads to them, and the catalog of their controllers. It is the controller.Transport.
// The first host has the label rollout: first.
type fleet struct {
	t       *testing.T
	plugins *plugin.Store
	names   []string
	hosts   map[string]*fakeHost
	variety variety
	// settings is the content of catalog.yaml for the next catalog.
	settings, catalog string
	// home is the state directory of the controller.
	home string
	// at, unless nil, is called before and after each call and each step of a host. An error fails that call or step.
	at func(h *fakeHost, point string) error
	// starting, unless nil, is called before a host is added to started.
	starting func()
	// notice, unless empty, is what each host sends during its change.
	notice string

	// These describe the command that runs.
	cancel  context.CancelFunc
	atDeath []diskEntry
	open    map[*remote.Target]bool
	// started has the hosts that were sent a change, in order.
	started []string
}

// withFleet runs a test with the hosts a and b, or those named, in virtual time.
func withFleet(t *testing.T, test func(*fleet), names ...string) {
	synctest.Test(t, func(t *testing.T) { test(newFleet(t, changetest.Plugins(t), names...)) })
}

func newFleet(t *testing.T, plugins *plugin.Store, names ...string) *fleet {
	if len(names) == 0 {
		names = []string{"a", "b"}
	}
	f := &fleet{
		t: t, plugins: plugins, names: names, hosts: map[string]*fakeHost{},
		settings: "undo_on: lockout\n", home: t.TempDir(),
	}
	for _, name := range names {
		f.hosts[name] = newFakeHost(f, name)
	}
	records.fleet = f
	return f
}

func (f *fleet) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

// declare gives all hosts these resources.
func (f *fleet) declare(resources ...string) {
	f.catalog = changetest.Catalog(f.t, f.settings, strings.Join(resources, ""), f.names...)
	f.declareVariety()
	f.makeCanary(f.names[0])
}

// makeCanary gives one host the label rollout: first.
func (f *fleet) makeCanary(canary string) {
	for _, name := range f.names {
		record := "name: " + name + "\n" + f.variety.rolesAndValues(name)
		if name == canary {
			record += "labels: {rollout: first}\n"
		}
		f.must(os.WriteFile(filepath.Join(f.catalog, "hosts", name+".yaml"), []byte(record), 0o644))
	}
}

// handOver lets a controller that has seen none of the earlier rollouts run the next commands.
func (f *fleet) handOver() { f.home = f.t.TempDir() }

// wait lets time pass, and the hosts' timers finish what they have begun.
func wait(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func (f *fleet) pass(h *fakeHost, point string) error {
	if f.at == nil {
		return nil
	}
	return f.at(h, point)
}

// once calls do when a host next reaches a point.
func (f *fleet) once(host, point string, do func()) {
	f.at = func(h *fakeHost, reached string) error {
		if h.Name == host && reached == point {
			f.at = nil
			do()
		}
		return nil
	}
}

// killController ends the command. Nothing that it does afterwards has an effect.
func (f *fleet) killController() {
	f.atDeath = f.copyDirectory(f.home)
	f.cancel()
}

func nameOf(r remote.Request) string {
	switch {
	case r.Kind == remote.Change && r.Change.Reject:
		return "reject"
	case r.Kind == remote.Change:
		return string(r.Change.Kind)
	case r.Kind == remote.Command:
		return r.Args[0]
	}
	return string(r.Kind)
}

func (f *fleet) hostOf(t *remote.Target) *fakeHost {
	return f.hosts[t.Destination[strings.LastIndex(t.Destination, "@")+1:]]
}

// Call implements controller.Transport.
func (f *fleet) Call(ctx context.Context, t *remote.Target, r remote.Request) (*remote.Reply, error) {
	h := f.hostOf(t)
	isOpen := f.open[t]
	delete(f.open, t)
	t.Detached = false
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	t.Progress("running")
	defer t.Progress("")
	cut := f.pass(h, "before "+nameOf(r))
	wasKilled := h.rebootIfKilled()
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case cut != nil || wasKilled || !h.isReachable():
		return nil, errTimedOut
	case !isOpen && h.isGoingDown:
		return nil, &remote.SSHError{Kind: remote.AccountRefused, Reason: "Connection closed"}
	case !isOpen && !h.admitsLogin():
		return nil, errDenied
	}
	if h.running != "" {
		t.Earlier = map[string]remote.Job{h.running: {ID: h.running}}
	}
	if h.unreported != "" && r.Kind != remote.Await {
		t.Earlier = map[string]remote.Job{h.unreported: {ID: h.unreported, Reply: h.jobs[h.unreported]}}
		h.unreported = ""
	}
	if r.Ledger.Attempt != nil {
		if f.starting != nil {
			f.starting()
		}
		f.started = append(f.started, h.Name)
		if f.notice != "" {
			t.Progress(remote.NoticePrefix + f.notice)
		}
	}
	reply := h.serve(r)
	if h.atDeath == nil {
		cut = f.pass(h, "after "+nameOf(r))
	}
	isLost := h.rebootIfKilled() || cut != nil || !h.isReachable()
	t.Detached = r.Job != "" && (isLost || ctx.Err() != nil)
	if t.Detached {
		h.unreported = r.Job
	}
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case isLost:
		return nil, errTimedOut
	}
	f.open[t] = r.Keep
	return reply, nil
}

// Run implements controller.Transport.
func (f *fleet) Run(ctx context.Context, t *remote.Target, r remote.Request, reconnect time.Duration) (*remote.Reply, error) {
	reply, err := f.Call(ctx, t, r)
	if !t.Detached || ctx.Err() != nil {
		return reply, err
	}
	reply, failed := f.Reconnect(ctx, t, remote.Request{Kind: remote.Await, Host: r.Host, Job: r.Job, Keep: r.Keep}, reconnect)
	t.Detached = failed != nil
	if failed != nil {
		return nil, err
	}
	return reply, nil
}

// Reconnect implements controller.Transport.
func (f *fleet) Reconnect(ctx context.Context, t *remote.Target, r remote.Request, within time.Duration) (*remote.Reply, error) {
	wasOpen := f.open[t]
	const pause = 31 * time.Second
	for waited := time.Duration(0); ; waited += pause {
		delete(f.open, t)
		reply, err := f.Call(ctx, t, r)
		if err == nil {
			return reply, nil
		}
		mayRetry := remote.Unanswered(err) && waited < within
		if !mayRetry || remote.Sleep(ctx, pause) != nil {
			f.open[t] = wasOpen
			return nil, err
		}
	}
}

// Release implements controller.Transport.
func (f *fleet) Release(t *remote.Target) { delete(f.open, t) }

// Trial implements controller.Transport. The sshd of a fake host accepts any configuration.
func (f *fleet) Trial(_ context.Context, t *remote.Target) error {
	return f.pass(f.hostOf(t), "trial of sshd")
}

// Exec implements controller.Transport. A fake host has no programs.
func (*fleet) Exec(context.Context, *remote.Target, remote.Exec) (remote.Executed, error) {
	return remote.Executed{}, errors.ErrUnsupported
}

// Follow and Limit have nothing to do, because the sshd of a fake host never moves.
func (*fleet) Follow(context.Context, *remote.Target, *remote.Access) {}
func (*fleet) Limit(time.Duration)                                    {}

// ending is how a command has ended.
type ending struct {
	t      *testing.T
	code   int
	output string
	// started has the hosts that were sent a change, separated by spaces.
	started string
}

// run runs a command of a new controller.
func (f *fleet) run(command func(*controller.Controller) error) ending {
	ctx, cancel := context.WithCancel(f.t.Context())
	defer cancel()
	f.cancel, f.open, f.started = cancel, map[*remote.Target]bool{}, nil
	var out strings.Builder
	env := map[string]string{"XDG_STATE_HOME": f.home, "GYRUM_KEY": filepath.Join(f.home, "no-key")}
	o := controller.Options{Catalog: f.catalog, StateDir: "/var/lib/gyrum", Forks: 1, ConnectTimeout: 10 * time.Second, Modules: f.plugins,
		Transport: f, Getenv: func(name string) string { return env[name] }}
	console := controller.Console{Out: &out, Err: &out, Say: func(format string, args ...any) { fmt.Fprintf(&out, format+"\n", args...) },
		PrintJSON: func(document any) { fmt.Fprintf(&out, "%+v\n", document) }}
	code, message := exit.Split(controller.Run(ctx, o, console, command))
	if message != nil {
		fmt.Fprintln(&out, message)
	}
	if f.atDeath != nil {
		f.restoreDirectory(f.atDeath)
		f.atDeath = nil
		code = drift.ExitError
	}
	return ending{t: f.t, code: code, output: out.String(), started: strings.Join(f.started, " ")}
}

// options are the flags of a command that changes hosts.
type options struct {
	change.Request
	controller.Rollout
	filters string
	// atTerminal is set if a person answers yes to each question.
	atTerminal bool
}

type flag func(*options)

func on(filters string) flag      { return func(o *options) { o.filters = filters } }
func soak(d time.Duration) flag   { return func(o *options) { o.Soak = d } }
func only(term string) flag       { return func(o *options) { o.Selection.Only = []string{term} } }
func within(d time.Duration) flag { return func(o *options) { o.ConfirmWithin = d } }
func retryFailed(o *options)      { o.RetryFailed = true }
func undoOnFailure(o *options)    { o.UndoOnFailure = true }
func typesYes(o *options)         { o.atTerminal = true }
func allowRollback(o *options)    { o.AllowRollback = true }
func tolerant(o *options)         { o.MaxFailures = 9 }

func parse(kind change.Kind, flags []flag) options {
	o := options{Request: change.New(kind), Rollout: controller.Rollout{Waves: []string{"1", "100%"}}}
	o.AutoConfirm = true
	for _, set := range flags {
		set(&o)
	}
	return o
}

func (f *fleet) apply(flags ...flag) ending {
	o := parse(change.Apply, flags)
	return f.run(func(c *controller.Controller) error {
		return c.Apply(o.filters, o.Request, o.Rollout)
	})
}

func (f *fleet) cleanup(flags ...flag) ending {
	o := parse(change.Cleanup, flags)
	return f.run(func(c *controller.Controller) error { return c.Cleanup(o.filters, o.Request, o.Rollout) })
}

// undo undoes a rollout, or the last one.
func (f *fleet) undo(rollout string, flags ...flag) ending {
	o := parse(change.Undo, flags)
	o.Run = rollout
	return f.run(func(c *controller.Controller) error {
		if o.atTerminal {
			o.AutoConfirm = false
			c.Ask = func(_ context.Context, question string) (bool, error) {
				c.Say("%s", question)
				return true, nil
			}
		}
		return c.Undo(o.filters, o.Request, o.Rollout, rollout != "last")
	})
}

func (f *fleet) check(filters string) ending {
	return f.run(func(c *controller.Controller) error { return c.Check(filters, change.Selection{}, nil) })
}

func (f *fleet) relay(command, filters string) ending {
	return f.run(func(c *controller.Controller) error { return c.Relay(command, filters, change.Selection{}) })
}

func (f *fleet) send(filters string, q change.Request) ending {
	return f.run(func(c *controller.Controller) error { return c.Send(filters, q) })
}

// want asserts the exit code, and phrases of the output.
func (e ending) want(code int, phrases ...string) ending {
	e.t.Helper()
	if e.code != code {
		e.t.Fatalf("exit code %d, want %d:\n%s", e.code, code, e.output)
	}
	for _, phrase := range phrases {
		if !strings.Contains(strings.Join(strings.Fields(e.output), " "), phrase) {
			e.t.Fatalf("%q is missing:\n%s", phrase, e.output)
		}
	}
	return e
}

func (e ending) lacks(phrase string) ending {
	e.t.Helper()
	if strings.Contains(e.output, phrase) {
		e.t.Fatalf("the output has %q:\n%s", phrase, e.output)
	}
	return e
}

// changed asserts which hosts were sent a change, and in which order.
func (e ending) changed(hosts string) ending {
	e.t.Helper()
	if e.started != hosts {
		e.t.Fatalf("the change went to %q, want %q:\n%s", e.started, hosts, e.output)
	}
	return e
}

// wantContents asserts the content of a file on each host.
func (f *fleet) wantContents(file string, want ...string) {
	f.t.Helper()
	var got []string
	for _, name := range f.names {
		got = append(got, f.hosts[name].Content(file))
	}
	if !slices.Equal(got, want) {
		f.t.Fatalf("%s has the contents %q, want %q", file, got, want)
	}
}
