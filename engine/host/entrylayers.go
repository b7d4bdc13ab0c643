package host

import (
	"bytes"
	"cmp"

	"gyrum.ai/engine/host/fault"
	"gyrum.ai/engine/host/fsys"
	"gyrum.ai/engine/internal/effect/layers"
	"gyrum.ai/engine/internal/format"
	"gyrum.ai/engine/internal/format/ini"
)

// configFiles reads the files that a program reads besides a declared one.
type configFiles struct{ r *Reader }

func (c configFiles) Glob(pattern string) ([]string, error) { return c.r.expandGlob(pattern) }

func (c configFiles) Resolve(p string) string {
	_, real, _ := c.r.own.Follow(p) // Text reports the error
	return cmp.Or(real, p)
}

func (c configFiles) Text(p string) (*format.Text, error) {
	s, real, err := c.r.own.Follow(p)
	if err != nil || s.Kind != fsys.KindFile {
		return &format.Text{}, err
	}
	return c.r.lineTexts.get(real, s.Info, func(p string) ([]byte, error) {
		var text bytes.Buffer
		err := c.r.own.CopyUncheckedUpTo(p, &text, maxLineFile)
		return text.Bytes(), err
	})
}

// overrideOf returns a note if another file may override an INI entry, and an error if one does. A file that the catalog declares causes
// only the note: the override may be intended, or the plan may end it.
func (r *Reader) overrideOf(e ini.Entry, text *format.Text) (note string, err error) {
	o, err := layers.Find(e, text, configFiles{r})
	switch {
	case err != nil:
		return "cannot tell whether another file overrides the key: " + err.Error(), nil
	case o.Certain && r.byPath[o.Path] == nil && r.byPath[configFiles{r}.Resolve(o.Path)] == nil:
		return "", fault.New(fault.Invalid, "%s", o.Text)
	}
	return o.Text, nil
}
