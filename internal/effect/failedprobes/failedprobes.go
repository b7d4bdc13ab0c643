// Package failedprobes remembers the services whose health command has failed since an apply last
// started them. Otherwise a repeated apply would find nothing to do, and go on to the next host.
package failedprobes

import (
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/util/canonical"
)

// record has the ids of those services. Its file exists only while there is one.
type record struct {
	Resources []string `json:"resources"`
}

func read(from files.Tree, stateDir string) (failed record, err error) {
	if !state.FailedProbes.Exists(from, stateDir) {
		return failed, nil
	}
	_, err = state.FailedProbes.Read(from, stateDir, &failed)
	if err != nil && fault.Of(err).Code == fault.PermissionDenied {
		err = nil // only root can read the record
	}
	return failed, err
}

// Why returns why a resource counts as unhealthy without a run of its command, or "".
func Why(from files.Tree, stateDir string, res *drift.Resource) (string, error) {
	if declares.HealthCommand(res) == nil {
		return "", nil
	}
	failed, err := read(from, stateDir)
	if !slices.Contains(failed.Resources, res.ID) {
		return "", err
	}
	return "its command failed in an earlier apply, and the next apply runs it again", nil
}

// Set records whether the command of a resource counts as failed.
func Set(to files.WriteTree, stateDir, id string, hasFailed bool) error {
	failed, err := read(to.Tree, stateDir)
	switch {
	case err != nil || slices.Contains(failed.Resources, id) == hasFailed:
		return err
	case hasFailed:
		failed.Resources = append(failed.Resources, id)
	case len(failed.Resources) == 1:
		return state.FailedProbes.Remove(to, stateDir)
	default:
		failed.Resources = slices.DeleteFunc(failed.Resources, func(other string) bool { return other == id })
	}
	return state.FailedProbes.WriteWith(to, stateDir, failed, canonical.Marshal)
}
