package agent

import (
	"context"
	"path/filepath"
	"strings"
)

// StartUndo starts the unit that undoes a run under an approval, and does not wait for its end. The unit takes custom types from the
// catalog to which the path leads now, even if a new release replaces that link before it starts.
func StartUndo(ctx context.Context, stateDir, catalog, run, approval string, people []string) error {
	catalog, err := filepath.EvalSymlinks(catalog)
	if err != nil {
		return err
	}
	text := "GYRUM_CATALOG=" + catalog + "\n" + ApprovalVariable + "=" + approval + "\n" + PeopleVariable + "=" + strings.Join(people, " ") + "\n"
	return startWith(ctx, "gyrum-restore", run, filepath.Join(folder(stateDir), "undo"), text)
}
