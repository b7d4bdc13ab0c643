package undo

import (
	"errors"
	"fmt"
	"io"
	"path"
	"path/filepath"
	"strings"
	"time"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/history/reversal"
)

// Copies writes a content that a run replaced to w, by its digest. For a content that not every
// user may read, it returns a reference instead; the catalog then has only the reference.
type Copies func(digest string, w io.Writer) (private string, err error)

// lostInCopy returns what does not come back if a file is replaced by a copy in order to restore only its owner and mode.
func (t *thing) lostInCopy(r *reversal.Restored) string {
	if r.Declared["type"] != "file" || r.Declared["state"] == "absent" || r.Content != "" || len(t.Effects) == 0 {
		return ""
	}
	tree, was := t.on.tree(), t.Effects[0].Was
	now, err := tree.Stat(t.Name)
	if foreign, _ := tree.Foreign(t.Name, was.UID); err != nil || !foreign {
		return ""
	}
	var lost []string
	if now.CTime > t.at.Add(time.Millisecond).UnixNano() { // a user cannot set the ctime, and the journal's times are truncated
		lost = append(lost, "it has changed since that run, perhaps by another user, and keeps its present content")
	}
	if now.Nlink > 1 {
		lost = append(lost, "its other hard links keep their present owner and mode")
	}
	return strings.Join(lost, "; ")
}

// addContent writes the content of a file to the role's folder.
func (result *Result) addContent(dir string, number int, r *reversal.Restored, contents Copies) error {
	name := fmt.Sprintf("%d-%s", number, path.Base(r.Declared["path"].(string)))
	file := filepath.Join(dir, "host-roles", result.roleOf(drift.File, nil), "files", name)
	f, err := create(file)
	if err != nil {
		return err
	}
	private, err := contents(r.Content, f)
	if private != "" {
		r.Declared["content"] = map[string]string{"secret_ref": private}
	} else {
		r.Declared["source"] = name
	}
	return errors.Join(err, f.Close())
}
