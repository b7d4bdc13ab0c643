package text

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/outcome"
)

// Proved returns what a converged apply has proved besides the state of its resources: the tests that its files have passed, and the
// services that run with them.
func Proved(executed, after *drift.Report) (proofs []string) {
	proofs = summarize(after.Passed, "passed", "tests")
	services := map[string][]string{}
	var healthy, reached []string
	for _, it := range executed.Items {
		done := serviceChange(it)
		if done == "" || !wasApplied(it) {
			continue
		}
		service := strings.TrimSuffix(name(it.Resource), ".service")
		if !slices.Contains(services[done], service) {
			services[done] = append(services[done], service)
		}
		switch network, command := probesOf(it); {
		case network && !command && !slices.Contains(healthy, service):
			healthy = append(healthy, service)
		case network && command && !slices.Contains(reached, "network probe of "+service):
			reached = append(reached, "network probe of "+service)
		}
	}
	for _, done := range []string{"started", "restarted", "reloaded", "is up"} {
		proofs = append(proofs, summarize(services[done], done, "services")...)
	}
	proofs = append(proofs, summarize(reached, "passed", "network probes")...)
	switch {
	case len(healthy) == 1:
		proofs = append(proofs, "health check passed")
	case len(healthy) > 1:
		proofs = append(proofs, fmt.Sprintf("%d health checks passed", len(healthy)))
	}
	return proofs
}

// summarize returns a phrase for each of a few subjects, or one that counts many.
func summarize(subjects []string, done, plural string) (phrases []string) {
	if len(subjects) > fewAlike {
		return []string{fmt.Sprintf("%d %s %s", len(subjects), plural, strings.Replace(done, "is ", "are ", 1))}
	}
	for _, subject := range subjects {
		phrases = append(phrases, subject+" "+done)
	}
	return phrases
}

// Applied returns a line with the first resources that an apply has changed, or "".
func Applied(executed *drift.Report) string {
	var ids []string
	for _, it := range executed.Items {
		if wasApplied(it) {
			ids = append(ids, it.Resource.ID)
		}
	}
	if len(ids) == 0 {
		return ""
	}
	return "applied: " + SomeNames(ids)
}

func wasApplied(it drift.Item) bool { return it.Result != nil && it.Result.Status == drift.Applied }

// serviceChange returns what an item does to a service, as a participle, or "".
func serviceChange(it drift.Item) string {
	var params struct{ Restart, Reload bool }
	_ = json.Unmarshal(it.Action.Params, &params) // an action need not have these
	switch {
	case it.Action.Verb != drift.Start || it.Reason.Code == "reload-needed": // that one reloads only systemd
		return ""
	case strings.HasPrefix(name(it.Resource), "/"): // a project is named by its directory
		return "is up"
	case params.Restart:
		return "restarted"
	case params.Reload:
		return "reloaded"
	}
	return "started"
}

// probesOf reports which parts the health probe of an item has. Its action waits only for the one
// over the network. The command is among the passed tests, if it was run.
func probesOf(it drift.Item) (network, command bool) {
	var declared struct{ Health map[string]json.RawMessage }
	_ = json.Unmarshal(it.Declared, &declared) // an item need not have it
	return declared.Health["tcp"] != nil || declared.Health["http"] != nil, declared.Health["run"] != nil
}

// CanUndo reports whether some executed items may have changed anything that an undo restores. Commands and successful restarts leave
// nothing of the kind.
func CanUndo(items []drift.Item) bool {
	return slices.ContainsFunc(items, func(it drift.Item) bool {
		wasBegun := it.Result != nil && it.Result.Status == drift.Failed && !outcome.IsNotChanged(it.Result.Error)
		return it.Action.Verb != drift.Run && (wasBegun || (wasApplied(it) && !restarts(it)))
	})
}
