package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"slices"
	"strings"

	"gyrum.ai/cmd/gyrum/internal/change"
	"gyrum.ai/cmd/gyrum/internal/exit"
	"gyrum.ai/cmd/gyrum/internal/filediff"
	"gyrum.ai/cmd/gyrum/internal/local"
	"gyrum.ai/cmd/gyrum/internal/remote"
	"gyrum.ai/engine"
	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/drift/canonical"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/updates"
	"gyrum.ai/internal/advice"
	"gyrum.ai/internal/verdict"
	"gyrum.ai/plugins"
)

func serveLogin(ctx context.Context, p *program, args []string) (err error) {
	s := &remote.Server{Build: buildID(), StateDir: args[0], Handle: serveRequest}
	if len(args) > 1 {
		s.Connection = args[1]
	}
	if s.Self, err = os.Executable(); err != nil {
		return err
	}
	if _, err := exec.LookPath("gyrum"); err != nil { // an installed gyrum shares the cache
		s.CacheDir = p.cacheDir()
	}
	err = s.Serve(ctx, p.in, p.out.f)
	if errors.Is(err, remote.ErrAgain) {
		return exit.With(remote.ExitAgain, nil)
	}
	return err
}

// buildID returns a text that is the same for all platforms' builds of the same sources, or "" if the sources are unknown.
func buildID() string {
	if sourceSum == "" {
		return ""
	}
	sums, _ := fs.ReadFile(plugins.Modules(), "SHA256SUMS") // checkModules reports a build without plugins
	return version + " " + sourceSum + " " + canonical.Digest(sums)
}

// served connects a local command to the controller that asked for it.
type served struct {
	request  *remote.Request
	reply    remote.Reply
	progress func(string)
}

// serveRequest is the remote.Handler. The reply has what the local command would print.
func serveRequest(ctx context.Context, r *remote.Request, progress func(string)) *remote.Reply {
	advice.Serve(advice.Remote{Host: r.Host, Flags: r.Flags})
	if r.Ledger.StoreOnly {
		return storeFailures(r)
	}
	if r.NeedsOwnMachine() {
		// A wrong destination must not report in the name of this host.
		if last, err := journal.Load(local.FS(), r.StateDir); err == nil && !r.Rename && last.CheckHost(journal.Machine(local.FS()), r.Host) != nil {
			return remote.Failure(fmt.Errorf("this destination is host %s, as its last apply recorded; correct the field ssh, or run %s", last.Host, advice.Command("apply", "--rename")))
		}
	}
	s := &served{request: r, progress: progress}
	stdout, finishOut, err := collect(&s.reply.Stdout)
	if err != nil {
		return remote.Failure(err)
	}
	defer finishOut()
	stderr, finishErr, err := collect(&s.reply.Stderr)
	if err != nil {
		return remote.Failure(err)
	}
	defer finishErr()
	p := &program{in: os.Stdin, out: stdout, err: stderr, served: s, decrypted: r.Secrets, getenv: func(name string) string {
		if value, sent := r.Env[name]; sent {
			return value
		}
		return os.Getenv(name)
	}}
	p.flags = commonFlags{catalog: cmp.Or(r.Catalog, local.State(r.StateDir).Catalog(), "."), host: r.Host, stateDir: r.StateDir, format: choice{value: formatText},
		quiet: r.Quiet, verbose: r.Verbose, noCache: r.NoCache}
	p.ownRole = scheduleRole(r)
	if r.JSON {
		p.flags.format.value = formatJSON
	}
	err = p.readLedger(ctx)
	switch {
	case err != nil:
	case r.Change != nil:
		err = p.serveChange(ctx, *r.Change)
	case r.Installed:
		err = remote.RunInstalled(ctx, r.Args, stdout, stderr, progress)
	case r.Inspect:
		err = p.inspect(ctx)
	case r.Args[0] == "adopt" || r.Saves:
		s.reply.Written, err = remote.AdoptInCopy(r, func(catalog string) { p.relay(ctx, catalog) })
	default:
		p.relay(ctx, r.Catalog)
	}
	if err != nil {
		s.reply.Exit = p.report(err)
	}
	return &s.reply
}

func (p *program) serveChange(ctx context.Context, q change.Request) error {
	if p.served.request.Ledger.FindUndo {
		needsPlan, err := p.findUndo(&q)
		if !needsPlan || err != nil {
			return err
		}
	}
	outcome, err := p.doWithSchedule(ctx, p.runner(p.newPrinter(ctx, &applyFlags{Request: q})), q)
	p.served.reply.Login, p.served.reply.Undone = outcome.Login, outcome.Undone
	p.recordOutcome(ctx, outcome, err)
	if p.served.reply.Pending = outcome.Pending; outcome.Result != nil && outcome.Result.After != nil {
		p.served.reply.Patch, p.served.reply.Run = outcome.Result.After.Patch, outcome.Result.Executed.RunID
	}
	if code, _ := exit.Split(err); outcome.Plan != nil && q.ConfirmPlan == "" { // the controller asked only for the plan
		return exit.With(code, nil)
	}
	return err
}

// relay runs the request's command line.
func (p *program) relay(ctx context.Context, catalog string) {
	f := p.flags
	args := append(slices.Clone(p.served.request.Args), "--state-dir="+f.stateDir, "--host="+f.host, "--output="+f.format.value,
		fmt.Sprint("--quiet=", f.quiet), fmt.Sprint("--verbose=", f.verbose), fmt.Sprint("--no-cache=", f.noCache))
	if catalog != "" {
		args = append(args, "--catalog="+catalog)
	}
	if command := p.served.request.Command; command != nil {
		p.served.reply.CommandExit = uint8(p.run(ctx, append(append(args, "--"), command...)))
		return
	}
	p.served.reply.Exit = p.run(ctx, args)
}

// inspect adds the host's condition to the reply of a check. It leaves out the check while a reboot is not complete.
func (p *program) inspect(ctx context.Context) error {
	id, up := change.BootState(ctx)
	if old := p.served.request.OldBoot; old != "" {
		if why := verdict.Judge(verdict.Snapshot{BootID: old}, verdict.Snapshot{BootID: id, Booting: !up}, verdict.Change{Reboot: true}).Why(); why != "" {
			return errors.New(why)
		}
	}
	e, err := engine.Open(p.config())
	if err != nil {
		return err
	}
	now := e.Snapshot(ctx)
	e.Close()
	now.BootID, now.Booting, now.RebootDue = id, !up, updates.RebootDue()
	p.served.reply.Snapshot = &now
	p.relay(ctx, p.flags.catalog)
	return nil
}

// collect returns an output whose text is in into after finish has returned.
func collect(into *string) (o *output, finish func(), err error) {
	r, w, err := os.Pipe()
	if err != nil {
		return nil, nil, err
	}
	text := make(chan []byte)
	go func() {
		defer r.Close()
		all, _ := io.ReadAll(r)
		text <- all
	}()
	return &output{f: w}, func() {
		w.Close()
		*into = string(<-text)
	}, nil
}

// replyWithPlan hands a plan to the controller, which prints it together with those of other hosts.
func (p *program) replyWithPlan(ctx context.Context, e *engine.Engine, sel *selectionFlags, report *drift.Report) {
	reply := &p.served.reply
	changes, _, err := plan.ChangeDigests(engine.Types(e.Plugins()), report.Items)
	if err != nil {
		fmt.Fprintln(p.err, err) // a reply without a plan is an error
		return
	}
	reply.Machine = machineIdentity()
	reply.SetPlan(report)
	reply.Ledger.Interrupted = p.interruptedKinds(report)
	reply.Changes, reply.Diffs = changes, map[string]string{}
	if sel.diff {
		for _, it := range report.Items {
			lines, remark := filediff.Lines(ctx, e, it, sel.showPrivate)
			reply.Diffs[it.Resource.ID] = strings.TrimSuffix(strings.Join(append(lines, remark), "\n"), "\n")
		}
	}
	if reply.Access = remote.AccessOf(ctx, e, report); p.served.request.ListLost || reply.Access != nil {
		reply.Lost = e.Lost(ctx, report)
	}
	if reply.Paused, err = p.runner(nil).Blocked(); err != nil {
		reply.Paused = err.Error()
	}
}

// machineIdentity is the same for all logins to one running system. The machine ID would not do: clones share it.
func machineIdentity() string {
	boot := updates.BootID()
	namespace, err := os.Readlink("/proc/self/ns/pid") // containers may share the boot ID
	if err != nil || boot == "" {
		return ""
	}
	return canonical.Digest([]byte(boot + namespace + journal.Machine(local.FS())))
}
