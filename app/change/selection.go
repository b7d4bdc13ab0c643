package change

import (
	"errors"
	"fmt"
	"strings"

	"gyrum.ai/app/ui/exit"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/suggest"
)

// Selection names resources as the flags of check and apply do.
type Selection struct {
	Only, Skip, Ignore, Rerun []string
	// KeepEdits also skips what only the host has changed, once KeptEdits.Find has found it.
	KeepEdits bool
}

// Terms splits lists of roles and types, such as nginx,docker. An id may have a comma itself.
func Terms(given []string) []string {
	var all []string
	for _, term := range given {
		if strings.Contains(term, ":") {
			all = append(all, term)
		} else {
			all = append(all, strings.Split(term, ",")...)
		}
	}
	return all
}

// Plan returns the selection for the engine.
func (s Selection) Plan() plan.Selection {
	selection := plan.Selection{Only: Terms(s.Only), Skip: Terms(s.Skip), Rerun: s.Rerun}
	for _, id := range s.Ignore {
		selection.Ignore = append(selection.Ignore, drift.Ignored{Resource: id, Reason: "named by --ignore"})
	}
	return selection
}

// Arguments returns the flags that select the same resources in another command.
func (s Selection) Arguments() []string {
	var args []string
	for _, v := range s.Only {
		args = append(args, "--only", v)
	}
	for _, v := range s.Skip {
		args = append(args, "--skip", v)
	}
	for _, v := range s.Ignore {
		args = append(args, "--ignore", v)
	}
	for _, v := range s.Rerun {
		args = append(args, "--rerun="+v)
	}
	if s.KeepEdits {
		args = append(args, "--keep-edits")
	}
	return args
}

// RunError returns the error for a check or an apply that failed as a whole. If --only or --skip has an unknown name, it adds
// the most similar one.
func RunError(err error, t plan.Target) error {
	if wrong, is := errors.AsType[*plan.SelectionError](err); is {
		var known []string
		for _, r := range t.Roles {
			known = append(known, r.Name)
		}
		for _, r := range t.Resources {
			known = append(known, r.Type, r.ID)
		}
		if n := suggest.Nearest(wrong.Term, known); n != "" && n != wrong.Term {
			err = fmt.Errorf("%w; did you mean %s?", err, n)
		}
	}
	return exit.With(drift.ErrorCode(err), err)
}
