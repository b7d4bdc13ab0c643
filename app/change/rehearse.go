package change

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"

	"gyrum.ai/app/rehearse"
	"gyrum.ai/app/rehearse/copyjob"
	"gyrum.ai/app/rehearse/watched"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/engine"
	"gyrum.ai/internal/drift"
)

// SecretsArgument precedes a command line whose decrypted secrets are on standard input.
const SecretsArgument = "serve-ssh-rehearsal"

// Rehearse executes an engine's plan on a copy of this machine, which never reboots. It returns an error unless the copy converged.
func Rehearse(ctx context.Context, e *engine.Engine, c engine.Config, s Selection, observer Observer) error {
	return rehearsePlan(ctx, e, c, s, observer, nil)
}

// RehearseAndWatch is like Rehearse, but also reports what the services read while they start.
func RehearseAndWatch(ctx context.Context, e *engine.Engine, c engine.Config, s Selection, observer Observer, adoptCommand string) error {
	host := watched.HostOf(e, adoptCommand)
	return rehearsePlan(ctx, e, c, s, observer, &host)
}

// rehearsePlan records nothing if host is nil.
func rehearsePlan(ctx context.Context, e *engine.Engine, c engine.Config, s Selection, observer Observer, host *watched.Host) error {
	o := rehearse.Options{Arguments: []string{"apply", "--undo-on=never"}}
	var skipped []string
	o.Units, skipped = withoutDocker(e, s)
	if patch := e.PlannedPatch(); patch != nil {
		o.Arguments = []string{"patch", "--no-refresh", VersionsFlag(patch.Versions)}
	} else {
		s.Ignore = slices.Concat(s.Ignore, skipped)
		s.Rerun = slices.DeleteFunc(slices.Clone(s.Rerun), func(id string) bool { return slices.Contains(skipped, id) })
	}
	o.Arguments = slices.Concat(o.Arguments, []string{"--auto-confirm", "--rename", "--output=json", "--catalog=" + c.Catalog, "--host=" + e.Target().Host,
		"--state-dir=" + c.StateDir}, s.Arguments())
	if len(c.Decrypted) > 0 {
		o.Arguments = append([]string{SecretsArgument}, o.Arguments...)
		o.Input, _ = json.Marshal(c.Decrypted) // it has only bytes
	}
	if host != nil {
		o.Watch = true
		o.Resolve = watched.Paths(host.Resources)
	}
	var err error
	if o.Program, err = os.Executable(); err != nil {
		return err
	}
	observer.Working("rehearsing on a copy of this machine")
	r, err := InCopy(ctx, o)
	if err != nil {
		return err
	}
	r.Skipped = skipped
	if r.Opened != nil {
		r.Reads = host.Judge(r.Opened)
		r.Opened = nil
	}
	if observer.Rehearsed(r); r.Exit != drift.ExitOK {
		return exit.With(r.Exit, errors.New("the plan did not converge on a copy of this machine; the machine was not changed"))
	}
	return nil
}

// withoutDocker returns the declared units that a copy can start, and the ids of the selected resources that it has to skip.
func withoutDocker(e *engine.Engine, s Selection) (units, skipped []string) {
	units = e.Target().Units()
	keeps := s.Plan().Keeper()
	for _, id := range copyjob.NeedDocker(e.Target().Resources) {
		res, _ := e.Resource(id)
		_, name := res.Owned()
		units = slices.DeleteFunc(units, func(unit string) bool { return unit == name })
		if keeps(res) {
			skipped = append(skipped, id)
		}
	}
	return units, skipped
}

// InCopy runs a program in a copy of this machine, in the current directory.
func InCopy(ctx context.Context, o rehearse.Options) (*rehearse.Result, error) {
	if missing := rehearse.Missing(); missing != "" {
		return nil, fmt.Errorf("this machine cannot rehearse: %s", missing)
	}
	var err error
	if o.Dir, err = os.Getwd(); err != nil {
		return nil, err
	}
	return rehearse.Run(ctx, o)
}
