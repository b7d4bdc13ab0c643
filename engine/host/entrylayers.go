package host

import (
	"bytes"
	"cmp"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/overrides"
	"gyrum.ai/internal/format"
	"gyrum.ai/internal/format/ini"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/fsys"
)

// configFiles reads the files that a program reads besides a declared one.
type configFiles struct{ r *Reader }

// expandGlob returns no path if it cannot return all.
func (r *Reader) expandGlob(pattern string) ([]string, error) {
	found, err := r.own.Glob(pattern)
	if err != nil {
		return nil, err
	}
	return found, nil
}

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

// addOverride adds to a reply that another file overrides an INI entry, or may. It returns an error
// if an undeclared file does. The plan may still change a declared one.
func (r *Reader) addOverride(reply *lineReply, e ini.Entry, text *format.Text) error {
	files := configFiles{r}
	o, err := overrides.InLaterLayer(e, text, files)
	switch {
	case err != nil:
		reply.Note = "cannot tell whether another file overrides the key: " + err.Error()
		return nil
	case !o.Certain:
		reply.Note = cmp.Or(o.Text, reply.Note)
		return nil
	case r.byPath[o.Path] == nil && r.byPath[files.Resolve(o.Path)] == nil:
		return fault.New(fault.Invalid, "%s", o.Text)
	}

	later, err := files.Text(o.Path)
	if err != nil {
		return err
	}

	reply.Overridden = o.Text
	reply.OverriddenCode = drift.Overridden
	if (liveReader{r}).DeclaresLine(o.Path, later.Bytes, o.Line) {
		reply.OverriddenCode = drift.Overruled
	}
	return nil
}
