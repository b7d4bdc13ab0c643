package overrides

import (
	"fmt"
	"slices"

	"gyrum.ai/internal/format"
	"gyrum.ai/internal/format/ini"
)

// This file knows which INI files a program reads after a given one, and finds the line among them
// that overrides a key.

// LayerFiles is the host on which a program reads its configuration.
type LayerFiles interface {
	// Glob returns the sorted paths that match a pattern. A path without wildcards need not exist.
	Glob(pattern string) ([]string, error)
	// Resolve returns a path without symbolic links.
	Resolve(path string) string
	// Text follows symbolic links. The text is empty if there is no regular file.
	Text(path string) (*format.Text, error)
}

// Override is a line in another file that the program reads after an entry's own.
type Override struct {
	Path string
	Line int
	// Text describes the line and the remedy. It is empty if nothing overrides the entry.
	Text string
	// Certain is set if a present entry has no effect.
	Certain bool
}

// InLaterLayer looks for an entry's key in the later files. text is the entry's own file.
func InLaterLayer(e ini.Entry, text *format.Text, host LayerFiles) (Override, error) {
	own, err := e.Layer(text)
	if err != nil {
		return Override{}, err
	}
	l := &layout{LayerFiles: host}
	for _, c := range l.of(e.Path, own) {
		real := host.Resolve(e.Path)
		at := slices.IndexFunc(c.paths, func(other string) bool { return host.Resolve(other) == real })
		for i := len(c.paths) - 1; at >= 0 && i > at; i-- {
			later, err := host.Text(c.paths[i])
			if l.fail(err); err != nil {
				continue
			}
			v := own.Against(later)
			if v.Line > 0 {
				verb := "overrides"
				if e.Absent {
					verb = "also sets"
				}
				text := fmt.Sprintf("line %d of %s %s %s; declare the setting for that file, or remove that line", v.Line, c.paths[i], verb, e.Key)
				return Override{c.paths[i], v.Line, text, c.certain && v.Certain}, nil
			}
			if v.Final {
				break
			}
		}
	}
	return Override{}, l.err
}
