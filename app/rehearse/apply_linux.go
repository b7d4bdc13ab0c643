package rehearse

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/systemctl"
	"gyrum.ai/internal/util/tool"
)

// apply runs the command line of an apply in the copy, and records its end in r. It applies again as
// long as all that failed are units that only a container cannot run, and leaves those out.
func (m *machine) apply(ctx context.Context, r *Result, argv []string, input []byte) error {
	var earlier []drift.Item
	for {
		out := runWith(ctx, bytes.NewReader(input), m.enter(argv))
		if err := ctx.Err(); err != nil {
			return err
		}
		r.Exit = out.exit
		r.Messages = out.err
		r.Executed, r.After = readReports(out.out)
		if r.Executed == nil {
			return nil
		}
		r.Executed.Items = append(earlier, r.Executed.Items...)
		r.Executed.Schema = drift.SchemaFor(r.Executed.Items)

		units, areAllFailures := FindUncontainable([]byte(out.out), system(ctx, m.enter(nil)), thisMachine(ctx))
		for _, unit := range units {
			isEarlierNote := func(line string) bool { return strings.HasPrefix(line, unit.Name+": ") }
			r.NotStarted = slices.DeleteFunc(r.NotStarted, isEarlierNote)
			r.NotStarted = append(r.NotStarted, unit.ID+" is not tested, because "+unit.Reason)
			argv = append(argv, "--ignore="+unit.ID)
		}
		if !areAllFailures {
			return nil
		}

		earlier = slices.DeleteFunc(r.Executed.Items, func(it drift.Item) bool {
			return it.Result == nil || it.Result.Status != drift.Applied
		})
	}
}

func thisMachine(ctx context.Context) *RealMachine {
	return &RealMachine{Run: system(ctx, nil), IsActive: func(unit string) bool {
		state, _ := tool.Systemctl(ctx, time.Minute, "is-active", "--", unit) // an unknown state excuses no unit
		return systemctl.IsActive(state)
	}}
}

// system returns the copy that a command enters, or this machine if there is no command.
func system(ctx context.Context, enter []string) Runner {
	return func(argv ...string) (string, int) {
		out := run(ctx, slices.Concat(enter, argv)...)
		return out.out, out.exit
	}
}
