package agent

import (
	"context"
	"errors"
	"os"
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
	dir := filepath.Join(folder(stateDir), "undo")
	text := "GYRUM_CATALOG=" + catalog + "\n" + ApprovalVariable + "=" + approval + "\n" + PeopleVariable + "=" + strings.Join(people, " ") + "\n"
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o700), os.WriteFile(filepath.Join(dir, run), []byte(text), 0o600)); err != nil {
		return err
	}
	return start(ctx, "gyrum-restore@"+run+".service")
}
