// Package failedprobes remembers the services whose health command has failed since an apply last
// started them. Otherwise a repeated apply would find nothing to do, and go on to the next host.
package failedprobes

import (
	"context"
	"fmt"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/util/canonical"
)

// record has the digests of the failed commands, by the id of their service. Its file exists only
// while there is one.
type record struct {
	Commands map[string]string `json:"commands"`
}

// digestOf identifies the health command of a resource. With other words or another user, it is
// another probe.
func digestOf(res *drift.Resource) string {
	user := canonical.Members(res.Field("health")).Text("user")
	return canonical.Digest(fmt.Appendf(nil, "%q %q", user, declares.HealthCommand(res)))
}

type passedKey struct{}

// AfterPass returns a context for a caller that has just seen a command pass. Why then finds
// nothing.
func AfterPass(ctx context.Context) context.Context { return context.WithValue(ctx, passedKey{}, true) }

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
func Why(ctx context.Context, from files.Tree, stateDir string, res *drift.Resource) (string, error) {
	if declares.HealthCommand(res) == nil || ctx.Value(passedKey{}) != nil {
		return "", nil
	}
	failed, err := read(from, stateDir)
	if failed.Commands[res.ID] != digestOf(res) {
		return "", err
	}
	return "its command failed in an earlier apply, and the next apply runs it again", nil
}

// Set records whether the command of a resource counts as failed.
func Set(to files.WriteTree, stateDir string, res *drift.Resource, hasFailed bool) error {
	failed, err := read(to.Tree, stateDir)
	switch {
	case err != nil || !hasFailed && failed.Commands[res.ID] == "":
		return err
	case hasFailed && failed.Commands == nil:
		failed.Commands = map[string]string{res.ID: digestOf(res)}
	case hasFailed:
		failed.Commands[res.ID] = digestOf(res)
	case len(failed.Commands) == 1:
		return state.FailedProbes.Remove(to, stateDir)
	default:
		delete(failed.Commands, res.ID)
	}
	return state.FailedProbes.WriteWith(to, stateDir, failed, canonical.Marshal)
}
