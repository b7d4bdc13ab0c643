package change

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/app/rollout/updated"
	"gyrum.ai/engine"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/util/advice"
	"gyrum.ai/internal/util/canonical"
)

// failedBefore returns the services that a run was to start, and that had failed before it. Its undo
// does not start them, so no item of that undo shows that they are down.
func failedBefore(log *journal.Log) (services []string) {
	for _, it := range log.Items {
		declared := canonical.Members(it.Declared)
		name := declared.Text("name")
		if declared.Text("state") != "started" || !strings.HasSuffix(name, ".service") {
			continue
		}

		before := canonical.Members(log.Before(it.Resource.ID))
		hadFailed := slices.Contains([]string{"failed", "activating"}, before.Text("active_state"))
		hadFile := string(before.Get("unit_file_present")) == "true"
		if hadFailed && hadFile && !slices.Contains(services, name) {
			services = append(services, name)
		}
	}
	return services
}

// projectsOf returns the ids of the Compose projects that a run was to bring up, apart from those
// that Request.Projects leaves out.
func (r *run) projectsOf(log *journal.Log) (ids []string) {
	items := log.Items
	if len(r.Projects) > 0 {
		items, _ = updated.Select(items, r.Projects)
	}

	for _, it := range items {
		if canonical.Members(it.Declared).Text("state") == "up" && !slices.Contains(ids, it.Resource.ID) {
			ids = append(ids, it.Resource.ID)
		}
	}
	return ids
}

// noteLeftDown sets Outcome.LeftDown.
func (r *run) noteLeftDown(ctx context.Context, e *engine.Engine) {
	if len(r.mayStayDown) == 0 {
		return
	}

	now := e.Judge().Snapshot(ctx)
	var down []string
	for _, name := range r.mayStayDown {
		isBroken := slices.ContainsFunc(now.Findings, func(f verdict.Finding) bool {
			return f.ServiceDown() == name || (f.ServiceDown() != "" && f.Resource == name)
		})
		isUnit := strings.HasSuffix(name, ".service")
		if isBroken || (isUnit && !slices.Contains(now.Active, name)) {
			down = append(down, name)
		}
	}

	if len(down) > 0 {
		r.outcome.LeftDown = fmt.Sprintf("the undo leaves %s down; correct the catalog and apply, "+
			"or undo the change that caused the failure, which %s lists",
			strings.Join(down, " and "), advice.Command("history", "-v"))
	}
}
