package change

import (
	"context"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/drift/canonical"
	"gyrum.ai/internal/tool"
)

// stopAgain stops and disables the units that could not be put back. They would otherwise keep
// restarting, and could take the port of a successor at the next boot.
func (r *run) stopAgain(ctx context.Context, host string, units []drift.Item) error {
	if len(units) == 0 {
		return nil
	}

	var resources []map[string]any
	for _, it := range units {
		declared := canonical.Members(it.Declared)
		stopped := map[string]any{"type": it.Resource.Type, "name": declared.Text("name"), "state": "stopped"}
		if string(declared.Get("enabled")) == "true" {
			stopped["enabled"] = false
		}
		resources = append(resources, stopped)
	}

	dir, err := r.workDir()
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)

	role := units[0].Role // its name makes this run a part of the failed apply
	for file, document := range map[string]map[string]any{
		"hosts/" + host:      {"name": host, "roles": []string{role}},
		"host-roles/" + role: {"role": role, "version": 1, "resources": resources},
	} {
		err = writeDocument(filepath.Join(dir, file+".yaml"), document)
		if err != nil {
			return err
		}
	}

	r.Selection.Skip = nil
	r.Observer = newResults(r.Observer)
	err = r.apply(ctx, r.partial(dir, host))
	if err != nil {
		// The stop is blocked if a unit has reached its start limit since the plan. That state lasts.
		err = r.apply(ctx, r.partial(dir, host))
	}

	if err == nil {
		r.forgetAttempts(ctx, units)
	}
	return err
}

// forgetAttempts clears the failures of stopped units that gyrum's own attempts have caused. Their
// start limits would otherwise refuse an apply that returns to the old catalog.
func (r *run) forgetAttempts(ctx context.Context, units []drift.Item) {
	if r.Config.Machine != nil {
		return // systemctl reaches only this machine
	}

	for _, it := range units {
		name := canonical.Members(it.Declared).Text("name")
		_, _ = tool.Systemctl(ctx, time.Minute, "reset-failed", name) // systemd may have unloaded it
	}
}

func writeDocument(file string, document map[string]any) error {
	text, err := json.Marshal(document)
	if err != nil {
		return err
	}

	err = os.MkdirAll(filepath.Dir(file), 0o700)
	if err != nil {
		return err
	}
	return os.WriteFile(file, text, 0o600)
}

// failedReturns returns the items of those units that an apply has pruned, and that are down after
// the attempt to put them back.
func (s *results) failedReturns(executed []drift.Item) (units []drift.Item) {
	for _, id := range slices.Sorted(maps.Keys(s.last)) {
		it := s.last[id]
		isItsRemoval := func(other drift.Item) bool { return other.Resource.ID == id && hasPruned(other) }
		hasFailed := it.Resource.Type == "systemd_unit" && s.down[id] && slices.ContainsFunc(executed, isItsRemoval)
		if hasFailed {
			units = append(units, it)
		}
	}
	return units
}
