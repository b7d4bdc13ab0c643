package host

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/failedprobes"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/util/canonical"
)

const (
	healthCommandPause = time.Second
	// healthOutputLines is how many of the last lines of each stream a failure shows.
	healthOutputLines = 5
	// firstShellStatus is the lowest exit status with which a shell reports that a program could
	// not be run, or was killed.
	firstShellStatus = 126
)

// HealthFailure is how a health command has failed.
type HealthFailure struct {
	// Lines say why, and end with the command's output without the known secrets.
	Lines []string
	// IsAnswer is set if the command has run to its end, and has said that the service does not
	// work.
	IsAnswer bool
}

// RunHealthCommand runs the health command of a resource, and returns nil if it passes. With wait,
// it repeats the command until the probe's timeout is over. It belongs to the write side, so no
// check can reach it.
func (w *Writer) RunHealthCommand(ctx context.Context, res *drift.Resource, wait bool) *HealthFailure {
	spec, err := w.healthSpec(ctx, res)
	if err != nil {
		return &HealthFailure{Lines: []string{"its command cannot be run: " + err.Error()}}
	}

	for end := time.Now().Add(spec.Timeout); ; {
		failure := w.tryHealthCommand(ctx, spec)
		if failure == nil || !wait || ctx.Err() != nil || !time.Now().Before(end) {
			return failure
		}
		select {
		case <-ctx.Done():
		case <-time.After(healthCommandPause):
		}
	}
}

func (w *Writer) healthSpec(ctx context.Context, res *drift.Resource) (CommandSpec, error) {
	health := canonical.Members(res.Field("health"))
	timeout, err := time.ParseDuration(cmp.Or(health.Text("timeout"), defaultHealthTimeout))
	if err != nil {
		return CommandSpec{}, err
	}
	user, home, err := w.commandUser(health.Text("user"))
	if err != nil {
		return CommandSpec{}, err
	}

	var env map[string]string
	if user != nil {
		env = map[string]string{"HOME": home}
	}
	return CommandSpec{
		Argv: declares.HealthCommand(res), Env: w.cfg.CommandEnv(env), Dir: "/",
		Timeout: timeout, User: user, Secrets: w.r.knowSecrets(ctx),
	}, nil
}

func (w *Writer) tryHealthCommand(ctx context.Context, spec CommandSpec) *HealthFailure {
	ended, err := w.cfg.Commands.Run(ctx, spec)
	wrong := commandFault(ended, spec.Timeout)
	switch {
	case err == nil && wrong == nil:
		return nil
	case ctx.Err() != nil:
		return &HealthFailure{Lines: []string{"its command was interrupted"}}
	case err != nil:
		return &HealthFailure{Lines: []string{"its command cannot be run: " + err.Error()}}
	}

	return &HealthFailure{
		Lines:    slices.Concat([]string{"its command: " + wrong.Text}, lastLines(ended.Stdout), lastLines(ended.Stderr)),
		IsAnswer: !ended.TimedOut && ended.Exit < firstShellStatus,
	}
}

func lastLines(o CommandOutput) []string {
	lines := strings.FieldsFunc(cmp.Or(o.Tail, o.Head), func(r rune) bool { return r == '\n' })
	return lines[max(0, len(lines)-healthOutputLines):]
}

// RecordHealthCommand records whether the health command of a resource counts as failed.
func (w *Writer) RecordHealthCommand(res *drift.Resource, hasFailed bool) error {
	return failedprobes.Set(w.own, w.r.cfg.StateDir, res, hasFailed)
}
