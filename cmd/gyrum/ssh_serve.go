package main

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"os/exec"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/local"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ssh/serve"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/plugins"
)

func serveLogin(ctx context.Context, p *program, args []string) (err error) {
	s := &remote.Server{Build: buildID(), StateDir: args[0], Handle: serve.Handler(startSession)}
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

func serveJob(ctx context.Context, _ *program, _ []string) error {
	return remote.ServeJob(ctx, serve.Handler(startSession))
}

// sessionProgram is the serve.Program.
type sessionProgram struct {
	*program
	request *remote.Request
}

// startSession returns a program with the flags and the outputs of a session. It has no standard input, which carries the requests.
func startSession(s *serve.Session) serve.Program {
	r := s.Request
	p := &program{out: &output{f: s.Stdout}, err: &output{f: s.Stderr}, caller: sshCaller{s},
		decrypted: r.Secrets, ownRole: s.OwnRole, unconfirmed: r.Unconfirmed, onStep: s.Progress, reachesTerminal: r.Detail.Terminal}
	p.getenv = func(name string) string {
		if value, sent := r.Env[name]; sent {
			return value
		}
		return os.Getenv(name)
	}
	p.flags = commonFlags{catalog: cmp.Or(r.Catalog, local.State(r.StateDir).Catalog(), "."), host: r.Host, stateDir: r.StateDir,
		format: choice{value: s.Format()}, quiet: r.Quiet, verbose: r.Verbose, noCache: r.NoCache}
	return sessionProgram{program: p, request: r}
}

func (p sessionProgram) Config() engine.Config                      { return p.config() }
func (p sessionProgram) Run(ctx context.Context, args []string) int { return p.run(ctx, args) }
func (p sessionProgram) Say(format string, args ...any)             { p.say(format, args...) }
func (p sessionProgram) ShowFindings(found []catalog.Finding)       { p.showFindings(found) }
func (p sessionProgram) Report(err error) int                       { return p.report(err) }

func (p sessionProgram) Runner(ctx context.Context, q change.Request) change.Runner {
	q.Patch.Fixed = false // for the recommended command: ssh patch has no --versions
	out := p.newPrinter(ctx, &applyFlags{Request: q})
	out.forController = true
	out.planWasShown = true
	return p.runner(out)
}
