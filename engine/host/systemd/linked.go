package systemd

import (
	"context"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/internal/format/unitfile"
)

// disableFiles removes the links that enable a unit. systemd would remove all links to its file,
// and so lose a unit whose own file is a link to another directory, as after systemctl link.
func (w *Writer) disableFiles(ctx context.Context, name string) error {
	if _, isReal := w.control.(*Bus); !isReal {
		return w.control.DisableFile(ctx, name)
	}

	disk := unitfile.NewFinder(unitfile.Disk())
	names := []string{name}
	for i := 0; i < len(names); i++ {
		unit := disk.Find(names[i])
		if !isLinked(unit) {
			if err := w.control.DisableFile(ctx, names[i]); err != nil {
				return err
			}
			continue
		}

		for _, link := range enablingLinks(unit) {
			if err := os.Remove(link); err != nil {
				return err
			}
		}

		settings, _ := unit.Settings() // Disable notices if the unit stays enabled
		for _, also := range settings.Expand(unit.Name).Words("Install", "Also") {
			if !slices.Contains(names, also) && disk.Find(also).File != "" {
				names = append(names, also)
			}
		}
	}
	return nil
}

func isLinked(unit unitfile.Unit) bool {
	return unit.File != "" && !unit.Masked && !unitfile.Holds(target(unit.File))
}

// enablingLinks returns the dependencies and aliases of a linked unit in aliasDir.
func enablingLinks(unit unitfile.Unit) []string {
	top, _ := filepath.Glob(aliasDir + "/*") // the patterns are valid
	below, _ := filepath.Glob(aliasDir + "/*/*")

	// An instance needs no link of its own beside that of its template, and would count as
	// enabled with one.
	own := ""
	for _, name := range unitfile.FileNames(unit.Name) {
		link := path.Join(aliasDir, name)
		if target(link) == target(unit.File) {
			own = link
		}
	}

	return slices.DeleteFunc(append(top, below...), func(link string) bool {
		_, err := os.Readlink(link)
		name := path.Base(link)
		isOfUnit := target(link) == target(unit.File) && instanceOf(name) == instanceOf(unit.Name)
		return err != nil || link == own || (!isOfUnit && name != unit.Name)
	})
}

func instanceOf(name string) string {
	_, instance, _ := strings.Cut(strings.TrimSuffix(name, path.Ext(name)), "@")
	return instance
}
