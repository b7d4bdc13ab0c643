package exposure

import (
	"fmt"
	"io/fs"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// opensData returns an objection if the default mode of a resource would open a private path whose
// contents gyrum does not write, and otherwise "".
func (h Host) opensData(res *drift.Resource, p string) string {
	isRewritten := res.Content != nil && !res.Enables("once")
	if !res.HasDefaultMode || isRewritten {
		return ""
	}

	s, err := h.Tree.StatUnchecked(p)
	if err != nil || !s.Exists {
		return "" // the plugin reports an error
	}

	needed := fs.FileMode(fsys.MayRead)
	if s.Kind == fsys.KindDirectory {
		needed |= fsys.MayEnter
	}
	gained := parseMode(res.Text("mode")) &^ fs.FileMode(s.Mode) & (needed<<3 | needed)
	if gained == 0 || !h.holdsData(res, p, s) || h.HasApplied(res) {
		return ""
	}

	return fmt.Sprintf(`%s is private and not empty, and the default mode would open it; `+
		`write mode: "%04o" to keep it private, or "%s" to open it`, p, s.Mode, res.Text("mode"))
}

// holdsData reports whether a path may have contents that the action on a resource leaves there.
func (h Host) holdsData(res *drift.Resource, p string, s files.Stat) bool {
	if s.Kind != fsys.KindDirectory {
		return s.Kind == fsys.KindFile && s.Size > 0 && res.Enables("once")
	}

	names, _, err := h.Tree.NamesUnchecked(p, 1)
	return err != nil || len(names) > 0
}
