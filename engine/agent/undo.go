package agent

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
)

// StartUndo starts the unit that undoes a run under an approval, and does not wait for its end.
func StartUndo(ctx context.Context, stateDir, run, approval string, people []string) error {
	dir := filepath.Join(folder(stateDir), "undo")
	text := ApprovalVariable + "=" + approval + "\n" + PeopleVariable + "=" + strings.Join(people, " ") + "\n"
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o700), os.WriteFile(filepath.Join(dir, run), []byte(text), 0o600)); err != nil {
		return err
	}
	return start(ctx, "gyrum-restore@"+run+".service")
}
