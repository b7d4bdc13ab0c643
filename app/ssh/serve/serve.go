// Package serve is the host's side of gyrum ssh. It has a handler for each kind of request that remote.Server passes on. The reply has
// what the local command would print. The package knows no flags: a Program runs the command lines.
package serve

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/local"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/util/advice"
)

// Program is the local gyrum, with the flags and the outputs of a session.
type Program interface {
	Config() engine.Config
	// Run executes a command line and returns its exit code.
	Run(ctx context.Context, args []string) int
	// Runner returns a runner that prints a change as the local command does.
	Runner(ctx context.Context, q change.Request) change.Runner
	Say(format string, args ...any)
	ShowFindings([]catalog.Finding)
	// Report prints an error and returns its exit code.
	Report(error) int
}

// Session is a request while it is served.
type Session struct {
	Request *remote.Request
	// Stdout and Stderr end up in the reply.
	Stdout, Stderr *os.File
	// Progress tells the controller the current step.
	Progress func(string)
	// OwnRole is the role that gyrum adds to the catalog, or "".
	OwnRole string

	program Program
	reply   remote.Reply
}

var handlers = map[remote.Kind]func(*Session, context.Context) error{
	remote.Command:   (*Session).runCommand,
	remote.Adopt:     (*Session).adopt,
	remote.Inspect:   (*Session).inspect,
	remote.Change:    (*Session).change,
	remote.Facts:     (*Session).facts,
	remote.Edits:     (*Session).edits,
	remote.Installed: (*Session).runInstalled,
	remote.Record:    (*Session).record,
}

// Handler returns the handler for all requests. start is called once for each.
func Handler(start func(*Session) Program) remote.Handler {
	return func(ctx context.Context, r *remote.Request, progress func(string)) *remote.Reply {
		advice.Serve(advice.Remote{Host: r.Host, Flags: r.Flags})
		s := &Session{Request: r, Progress: progress, OwnRole: scheduleRole(r)}
		if err := s.serve(ctx, start); err != nil {
			return remote.Failure(err)
		}
		return &s.reply
	}
}

// serve fills in the reply. It returns an error only if it could not run the request's handler.
func (s *Session) serve(ctx context.Context, start func(*Session) Program) error {
	handle := handlers[s.Request.Kind]
	if handle == nil {
		return fmt.Errorf("unknown kind of request %q", s.Request.Kind)
	}
	if err := checkMachine(s.Request); err != nil {
		return err
	}
	stdout, finishOut, err := collect(&s.reply.Stdout)
	if err != nil {
		return err
	}
	defer finishOut()
	stderr, finishErr, err := collect(&s.reply.Stderr)
	if err != nil {
		return err
	}
	defer finishErr()
	s.Stdout, s.Stderr = stdout, stderr
	s.program = start(s)

	err = s.readLedger(ctx)
	if err == nil {
		err = handle(s, ctx)
	}
	if err != nil {
		s.reply.Exit = s.program.Report(err)
	}
	return nil
}

func (s *Session) state() local.State { return local.State(s.Request.StateDir) }

// checkMachine keeps a wrong destination from reporting in the name of the request's host.
func checkMachine(r *remote.Request) error {
	if r.Rename || !needsOwnMachine(r) {
		return nil
	}
	last, err := journal.Load(local.FS(), r.StateDir)
	if err == nil && last.CheckHost(journal.Machine(local.FS()), r.Host) != nil {
		return fmt.Errorf("this destination is host %s, as its last apply recorded; correct the field ssh, or run %s", last.Host, advice.Command("apply", "--rename"))
	}
	return nil
}

// needsOwnMachine reports whether the host must refuse a request if its last apply was for another host record. An apply does that itself.
func needsOwnMachine(r *remote.Request) bool {
	switch r.Kind {
	case remote.Change:
		return slices.Contains([]change.Kind{change.Patch, change.Cleanup, change.Pause}, r.Change.Kind)
	case remote.Command:
		return r.Args[0] != "rehearse"
	}
	return r.Kind == remote.Edits || r.Kind == remote.Inspect
}

// collect returns a file whose text is in into after finish has returned.
func collect(into *string) (w *os.File, finish func(), err error) {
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
	return w, func() {
		w.Close()
		*into = string(<-text)
	}, nil
}
