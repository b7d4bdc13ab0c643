// Package updated finds the Compose projects whose images a run has updated, from the items of that
// run.
package updated

import (
	"path"
	"slices"

	"gyrum.ai/engine/patch"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/util/tool"
)

// Select returns the items of the updated projects that some values of --project stand for, and the
// values that stand for one.
func Select(items []drift.Item, names []string) (selected []drift.Item, known []string) {
	for _, it := range items {
		updates := patch.UpdatesIn([]drift.Item{it}, nil)
		if len(updates) == 0 {
			continue
		}

		own := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
			isDirectory := it.Resource.Type+":"+path.Clean(name) == it.Resource.ID
			return name != updates[0].Project && name != it.Resource.ID && !isDirectory
		})
		if len(own) > 0 {
			selected = append(selected, it)
			known = append(known, own...)
		}
	}
	return selected, known
}

// Projects returns the sorted names of the updated projects. down is as for patch.UpdatesIn.
func Projects(items []drift.Item, down []string) (names []string) {
	for _, u := range patch.UpdatesIn(items, down) {
		names = append(names, u.Project)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Failed returns the names of the updated projects whose action has failed, or that some findings
// are about. If the findings are about none of them, any may be the cause.
func Failed(items []drift.Item, findings []verdict.Finding) []string {
	var down []string
	for _, f := range findings {
		down = append(down, f.Subject, f.Resource)
	}
	for _, it := range items {
		if it.Result != nil && it.Result.Status == drift.Failed {
			down = append(down, it.Resource.ID)
		}
	}

	if len(down) == 0 {
		return nil
	}
	return Projects(items, down)
}

// Arguments returns those that restrict a command to some projects.
func Arguments(names []string) (args []string) {
	for _, name := range names {
		args = append(args, "--project", name)
	}
	return args
}

// Flags returns the Arguments, quoted for a shell.
func Flags(names []string) (args []string) {
	for _, arg := range Arguments(names) {
		args = append(args, tool.ShellQuote(arg))
	}
	return args
}
