package host

import (
	"fmt"
	"path"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/crontab"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// handOverCrontab sets a table's owner to its user's present uid, if it has the former one. usermod
// does not, and cron ignores a table with another owner. It must keep ignoring one that never was
// the user's.
func (w *Writer) handOverCrontab(user string, former uint32) error {
	w.r.cfg.Accounts.Forget()
	now, err := w.r.cfg.Accounts.UserEntry(user)
	if err != nil || now.UID == former {
		return err
	}

	table := path.Join(crontab.UserDir, user)
	s, err := w.r.tree.Stat(table)
	if err != nil || s.Kind != fsys.KindFile || s.UID != former || s.Nlink != 1 {
		return err
	}

	// Unlike a chown, a new file makes the running cron read the table and the account again.
	content, err := w.r.tree.Read(table, drift.MaxContentSize)
	if err == nil {
		err = w.tree.Replace(table, content, files.Owner{Mode: s.Mode, UID: now.UID, GID: s.GID})
	}
	if err != nil {
		return fmt.Errorf("cron ignores the jobs of %s until you run chown %[1]s %s: %w", user, table, err)
	}
	return nil
}
